//! Ledger records that tie a position to its destination. They have the same owners as the cursor of their name.

use farthing_client::events::CURSOR_NAMESPACE;
use farthing_client::{
    Client, RecordFlags, RecordItem, RecordKey, VERSION_ABSENT, WriteRecordStatus, ids,
};
use sha2::{Digest as _, Sha256};

use crate::cause::Cause;
use crate::error::Error;
use crate::source::from_client;

/// A record whose value is a list of little-endian 64-bit words.
#[derive(Debug)]
pub(crate) struct Record {
    client: Client,
    key: String,
}

pub(crate) struct Content {
    /// Empty if there is no record.
    pub(crate) words: Vec<u64>,
    pub(crate) version: u64,
}

impl Record {
    /// Holds the fingerprint of the destination that a cursor belongs to.
    pub(crate) fn target(client: &Client, name: &str) -> Self {
        Self {
            client: client.clone(),
            key: format!("target/{name}"),
        }
    }

    /// Holds a broker's offsets, for when retention has removed the messages.
    pub(crate) fn checkpoint(client: &Client, name: &str) -> Self {
        Self {
            client: client.clone(),
            key: format!("resume/{name}"),
        }
    }

    pub(crate) async fn read(&self) -> Result<Content, Error> {
        let key = RecordKey::new(CURSOR_NAMESPACE, self.key.as_bytes())
            .ok_or_else(|| Error::permanent("the sink's name is too long", "use 1 to 52 bytes"))?;
        let mut found = self
            .client
            .lookup_records(&[key])
            .await
            .map_err(from_client)?;
        let Some(record) = found.pop().flatten() else {
            return Ok(Content {
                words: Vec::new(),
                version: VERSION_ABSENT,
            });
        };
        let (words, _) = record.value.as_chunks();
        Ok(Content {
            words: words.iter().copied().map(u64::from_le_bytes).collect(),
            version: record.version,
        })
    }

    pub(crate) async fn write(&self, words: &[u64], expected_version: u64) -> Result<(), Error> {
        let value: Vec<u8> = words.iter().flat_map(|word| word.to_le_bytes()).collect();
        let item = RecordItem {
            operation_id: ids::new(),
            expected_version,
            namespace: CURSOR_NAMESPACE,
            flags: RecordFlags::default(),
            reserved: 0,
            key: self.key.as_bytes(),
            value: &value,
        };
        for outcome in self
            .client
            .write_records(&[item])
            .await
            .map_err(from_client)?
        {
            if !matches!(
                outcome.status,
                WriteRecordStatus::Written | WriteRecordStatus::Exists
            ) {
                return Err(
                    Cause::Ledger.error(format!("cannot write {}: {}", self.key, outcome.status))
                );
            }
        }
        Ok(())
    }
}

/// Identifies a destination without storing its address, which may contain a secret. Stored values depend on this function.
pub(crate) fn fingerprint(parts: &[&str]) -> u64 {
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
