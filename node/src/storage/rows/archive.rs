//! The record that says where an archive is.

use serde::{Deserialize, Serialize};

/// The record namespace that only nodes write.
pub(crate) const NAMESPACE: u32 = 2;
/// An archive's record has this key, followed by its last sequence as `u64` BE.
pub(crate) const KEY_PREFIX: &[u8] = b"archive/";
/// Bytes of a location. It must fit a record and an error message.
pub(crate) const LOCATION_BYTES_MAX: usize = 512;

/// The value of an archive's record, as JSON.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Archive {
    /// The last change that it stands for. It follows the previous archive.
    pub(crate) last_sequence: u64,
    /// ns. A time after each transfer up to that change.
    pub(crate) until: u64,
    /// A directory or URL.
    pub(crate) location: String,
}

impl Archive {
    /// The key of its record.
    pub(crate) fn key(&self) -> Vec<u8> {
        [KEY_PREFIX, &self.last_sequence.to_be_bytes()].concat()
    }

    /// The value of its record.
    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        serde_json::to_vec(self).unwrap_or_default()
    }

    /// Reads [`Archive::to_bytes`].
    pub(crate) fn from_bytes(bytes: &[u8]) -> Option<Self> {
        serde_json::from_slice(bytes).ok()
    }
}
