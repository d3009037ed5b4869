//! Ledger records that tie a position to its destination. They have the same owners as the cursor of their name.

use farthing_client::events::CURSOR_NAMESPACE;
use farthing_client::{Client, RecordKey};
use sha2::{Digest as _, Sha256};

use crate::error::Error;
use crate::source::from_client;

/// The key of the record with the fingerprint of the destination that a cursor belongs to.
pub(crate) fn target_key(cursor: &str) -> String {
    format!("target/{cursor}")
}

/// The key of the record that says where the destination ended when a cursor was saved.
pub fn checkpoint_key(cursor: &str) -> String {
    format!("resume/{cursor}")
}

/// A record's value as little-endian 64-bit words; empty if there is no record.
pub async fn read(client: &Client, key: &str) -> Result<Vec<u64>, Error> {
    let key = RecordKey::new(CURSOR_NAMESPACE, key.as_bytes())
        .ok_or_else(|| Error::permanent("the sink's name is too long", "use 1 to 52 bytes"))?;
    let mut found = client.lookup_records(&[key]).await.map_err(from_client)?;
    let Some(record) = found.pop().flatten() else {
        return Ok(Vec::new());
    };
    let (words, _) = record.value.as_chunks();
    Ok(words.iter().copied().map(u64::from_le_bytes).collect())
}

pub fn value(words: &[u64]) -> Vec<u8> {
    words.iter().flat_map(|word| word.to_le_bytes()).collect()
}

/// Identifies a destination without storing its address, which may contain a secret. Stored values depend on this function.
pub fn fingerprint(parts: &[&str]) -> u64 {
    let digest = Sha256::digest(parts.join("\n"));
    digest
        .iter()
        .take(8)
        .fold(0, |word, byte| (word << 8) | u64::from(*byte))
}

#[cfg(test)]
mod tests {
    #[test]
    fn fingerprints_are_frozen() {
        // printf 'webhook\nhttps://example.com/\n' | sha256sum
        assert_eq!(
            super::fingerprint(&["webhook", "https://example.com/", ""]),
            0x60a9_1af3_6421_3902
        );
    }
}
