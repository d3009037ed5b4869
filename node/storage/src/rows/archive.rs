//! The record that says where an archive is.

use farthing_ledger::Record;
use serde::{Deserialize, Serialize};

/// The record namespace that only nodes write.
pub const NAMESPACE: u32 = 2;
/// An archive's record has this key, followed by its last sequence as `u64` BE.
pub const KEY_PREFIX: &[u8] = b"archive/";
/// Bytes of a location. It must fit a record and an error message.
pub const LOCATION_BYTES_MAX: usize = 512;

/// The value of an archive's record, as JSON.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Archive {
    /// The last change that it stands for. It follows the previous archive.
    pub last_sequence: u64,
    /// ns. A time after each transfer up to that change.
    pub until: u64,
    /// A directory or URL.
    pub location: String,
    /// The Merkle root that identifies its history. Release 0.4.0 stored none.
    #[serde(default)]
    pub root: String,
    /// ns. When it was first recorded. A stored 0 stands for the timestamp of the record.
    #[serde(default)]
    pub archived_at: u64,
}

impl Archive {
    /// The key of its record.
    pub fn key(&self) -> Vec<u8> {
        [KEY_PREFIX, &self.last_sequence.to_be_bytes()].concat()
    }

    /// The value of its record.
    pub fn to_bytes(&self) -> Vec<u8> {
        serde_json::to_vec(self).unwrap_or_default()
    }

    /// Reads [`Archive::to_bytes`].
    pub(crate) fn from_record(record: &Record) -> Option<Self> {
        let stored: Self = serde_json::from_slice(&record.value).ok()?;
        Some(Self {
            location: public_location(&stored.location),
            archived_at: match stored.archived_at {
                0 => record.timestamp,
                first => first,
            },
            ..stored
        })
    }
}

/// A location as clients may see it. Release 0.4.0 stored URLs with their credentials. It also appended the archive's folder to
/// a URL's query or fragment, so that the archive went to the URL's own path.
pub fn public_location(location: &str) -> String {
    let Some((scheme, rest)) = location.split_once("://") else {
        return location.to_owned();
    };
    let rest = match rest.split_once('@') {
        Some((user, rest))
            if user
                .split('/')
                .next()
                .is_some_and(|name| name.contains(':')) =>
        {
            rest
        }
        _ => rest,
    };
    let rest = match rest.split_once(['?', '#']) {
        Some((path, query)) if query.contains("/archives/") => path,
        _ => rest,
    };
    format!("{scheme}://{rest}")
}

#[cfg(test)]
mod tests {
    use super::public_location;

    #[test]
    fn a_location_shows_no_secret_and_names_the_real_folder() {
        for (stored, shown) in [
            (
                "s3://KEY:SECRET@ledger/archives/1",
                "s3://ledger/archives/1",
            ),
            ("az://ledger/prod?sig=SECRET/archives/1", "az://ledger/prod"),
        ] {
            assert_eq!(public_location(stored), shown);
        }
        for location in [
            "/mnt/a?b/archives/1",
            "abfs://ledger@account.dfs.core.windows.net/archives/1",
            "s3://ledger/archives/1?region=us-east-1",
        ] {
            assert_eq!(public_location(location), location);
        }
    }
}
