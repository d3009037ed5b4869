//! What workers have learned stands in the ledger, so that a new one need not begin anew.

use std::sync::Mutex;

use farthing_client::{Client, Error, RecordFlags, RecordItem, RecordKey, VERSION_ABSENT, ids};

use super::directory::DIRECTORY_NAMESPACE;
use super::lessons::Lessons;
use super::worker::lock;

const KEY: &[u8] = b"lessons";

/// Puts together what this worker and all others know. When two do so at once, one of them tries again next time.
pub(crate) async fn exchange(client: &Client, lessons: &Mutex<Lessons>) -> Result<(), Error> {
    let Some(key) = RecordKey::new(DIRECTORY_NAMESPACE, KEY) else {
        return Ok(());
    };
    let found = client.lookup_records(&[key]).await?.pop().flatten();
    let version = found
        .as_ref()
        .map_or(VERSION_ABSENT, |record| record.version);
    let known = found.and_then(|record| serde_json::from_slice::<Lessons>(&record.value).ok());
    let value = {
        let mut own = lock(lessons);
        if let Some(known) = &known {
            own.merge(known);
        }
        let own = own.rounded();
        if own.is_empty() || known.is_some_and(|known| known == own) {
            return Ok(());
        }
        own.to_bytes()
    };
    let item = RecordItem {
        operation_id: ids::new(),
        expected_version: version,
        namespace: DIRECTORY_NAMESPACE,
        flags: RecordFlags::default(),
        reserved: 0,
        key: KEY,
        value: &value,
    };
    client.write_records(&[item]).await?;
    Ok(())
}
