//! Small JSON records in the allowance namespace.

use farthing_client::edge::ALLOWANCE_NAMESPACE;
use farthing_client::{Client, RecordFlags, RecordItem, RecordKey, WriteRecordStatus, ids};
use farthing_proto::error::Reason;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::feed::{Feed, Source};
use crate::error::Error;

pub(crate) fn failed(why: impl std::fmt::Display) -> Error {
    Error::Risk {
        what: "shared risk history".to_owned(),
        why: why.to_string(),
    }
}

pub(crate) fn is_denied(error: &Error) -> bool {
    matches!(error, Error::Ledger(error) if error.reason() == Some(Reason::PermissionDenied))
}

/// Longer than the keys of feedback and settlements, which readers recognise by their length.
pub(crate) fn key(kind: &str, source: Source) -> Vec<u8> {
    [b"risk/", kind.as_bytes(), b"/", &source.to_be_bytes()].concat()
}

pub(crate) fn item<'a>(key: &'a [u8], value: &'a [u8], expected_version: u64) -> RecordItem<'a> {
    RecordItem {
        operation_id: ids::new(),
        expected_version,
        namespace: ALLOWANCE_NAMESPACE,
        flags: RecordFlags::default(),
        reserved: 0,
        key,
        value,
    }
}

pub(crate) async fn write(client: &Client, items: &[RecordItem<'_>]) -> Result<(), Error> {
    let outcomes = client.write_records(items).await?;
    match outcomes
        .iter()
        .find(|outcome| outcome.status != WriteRecordStatus::Written)
    {
        Some(refused) => Err(failed(format!(
            "the ledger rejected a record: {}",
            refused.status
        ))),
        None => Ok(()),
    }
}

pub(crate) async fn get<T: DeserializeOwned>(
    client: &Client,
    key: &[u8],
) -> Result<Option<T>, Error> {
    let key = RecordKey::new(ALLOWANCE_NAMESPACE, key);
    let found = client.lookup_records(key.as_slice()).await?.pop().flatten();
    found
        .map(|record| serde_json::from_slice(&record.value).map_err(failed))
        .transpose()
}

/// Writes the value unless the record exists, and returns what it holds.
pub(crate) async fn get_or_insert<T: Serialize + DeserializeOwned>(
    client: &Client,
    key: &[u8],
    value: &T,
) -> Result<T, Error> {
    let value = serde_json::to_vec(value).map_err(failed)?;
    client.write_records(&[item(key, &value, 0)]).await?;
    get(client, key)
        .await?
        .ok_or_else(|| failed("the ledger rejected a record"))
}

/// The newest event, if the client may follow the records up to it.
pub(crate) async fn followable(client: &Client) -> Result<u64, Error> {
    let newest = client.newest_sequence().await?;
    Feed::new(client, newest.saturating_sub(1), Some(newest))
        .next()
        .await?;
    Ok(newest)
}
