//! What a cluster says of roles and of those who have them: records under their names.

use farthing_client::access::NAMESPACE;
use farthing_client::{Client, RecordFlags, RecordItem, RecordKey, WriteRecordStatus, ids};

use crate::connect::failure;
use crate::failure::{Code, Failure};

fn record_key(namespace: u32, key: &str) -> Result<RecordKey, Failure> {
    let found = RecordKey::new(namespace, key.as_bytes());
    found.ok_or_else(|| Failure::new(Code::Usage, format!("{key:?} is too long")))
}

/// The version and the text of a record.
///
/// # Errors
/// [`Code::NotReachable`] and the like.
pub async fn read(client: &Client, key: &str) -> Result<Option<(u64, Vec<u8>)>, Failure> {
    read_in(client, NAMESPACE, key).await
}

async fn read_in(
    client: &Client,
    namespace: u32,
    key: &str,
) -> Result<Option<(u64, Vec<u8>)>, Failure> {
    let found = client.lookup_records(&[record_key(namespace, key)?]).await;
    let found = found.map_err(failure)?.into_iter().flatten().next();
    Ok(found.map(|record| (record.version, record.value.to_vec())))
}

/// Writes a record, or deletes it, unless somebody else does so at the same time.
///
/// # Errors
/// [`Code::ItemRefused`] when somebody does, [`Code::NotReachable`] and the like.
pub async fn write(client: &Client, key: &str, value: Option<&[u8]>) -> Result<(), Failure> {
    write_in(client, NAMESPACE, key, value).await
}

/// The same in another namespace.
pub async fn write_in(
    client: &Client,
    namespace: u32,
    key: &str,
    value: Option<&[u8]>,
) -> Result<(), Failure> {
    let version = read_in(client, namespace, key)
        .await?
        .map_or(0, |(version, _)| version);
    let flags = match value {
        Some(_) => RecordFlags::default(),
        None => RecordFlags::DELETE,
    };
    let item = RecordItem {
        operation_id: ids::new(),
        expected_version: version,
        namespace,
        flags,
        reserved: 0,
        key: key.as_bytes(),
        value: value.unwrap_or_default(),
    };
    let outcomes = client.write_records(&[item]).await.map_err(failure)?;
    match outcomes.first().map(|outcome| outcome.status) {
        Some(WriteRecordStatus::Written | WriteRecordStatus::Exists) => Ok(()),
        status => Err(
            Failure::new(Code::ItemRefused, format!("{key} was not written"))
                .because(status.map_or_else(String::new, |status| status.to_string()))
                .advise("check it with `farthing role show`, then retry"),
        ),
    }
}
