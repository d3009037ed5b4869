//! Bank files that are malformed or have unusable notices, and uploads whose delivery was interrupted.

use farthing_client::Client;
use serde::{Deserialize, Serialize};

use super::records::{Chain, Key, QUARANTINE, Stored, excerpt, load, slots};
use super::store::FileStore;
use super::{Error, Listed};
use crate::workflow::store::Cluster;

/// A quarantined file.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Quarantined {
    /// Its rail.
    pub rail: String,
    /// Its name.
    pub file: String,
    /// Its size.
    pub bytes: u64,
    /// When it was modified, in seconds since 1970.
    pub modified_s: u64,
    /// What is wrong.
    pub reason: String,
}

/// What became of one version of a file.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Receipt {
    pub(super) verdict: Verdict,
    /// Its slot in the quarantine list.
    slot: Option<u32>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Verdict {
    #[default]
    Open,
    /// An operator wants its matching entries booked, or the upload delivered.
    Released,
    Done,
}

impl Receipt {
    pub(crate) fn key(rail: &str, file: &Listed) -> Key {
        let version = format!("{} {}", file.bytes, file.modified_s);
        Key::hashed(&["report", rail, &excerpt(&file.name, 255), &version])
    }
}

/// Returns false if another writer was first.
pub(crate) async fn add(
    store: &dyn FileStore,
    rail: &str,
    file: &Listed,
    mut receipt: Stored<Receipt>,
    reason: String,
) -> Result<bool, Error> {
    let mut chain = Chain::default();
    if receipt.value.slot.is_none() {
        let slot = store.vacancy(QUARANTINE, true).await?;
        let slot = slot.ok_or_else(|| Error::Refused("the quarantine list is full".to_owned()))?;
        let item = Quarantined {
            rail: rail.to_owned(),
            file: excerpt(&file.name, 255),
            bytes: file.bytes,
            modified_s: file.modified_s,
            reason,
        };
        chain.create(Key::slot(QUARANTINE, slot), &item);
        receipt.value.slot = Some(slot);
    } else if receipt.value.verdict == Verdict::Open {
        return Ok(true);
    }
    receipt.value.verdict = Verdict::Open;
    chain.put(&receipt);
    Ok(chain.commit(store).await?)
}

/// Marks a file as done, together with `chain`. Returns false if another writer was first.
pub(crate) async fn close(
    store: &dyn FileStore,
    mut receipt: Stored<Receipt>,
    mut chain: Chain,
) -> Result<bool, Error> {
    if let Some(slot) = receipt.value.slot.take()
        && let Some(item) = load::<Quarantined>(store, Key::slot(QUARANTINE, slot)).await?
    {
        chain.delete(&item);
    }
    receipt.value.verdict = Verdict::Done;
    chain.put(&receipt);
    Ok(chain.commit(store).await?)
}

/// The quarantined files of all rails, oldest first.
///
/// # Errors
/// When a call fails.
pub async fn list(client: &Client) -> Result<Vec<Quarantined>, Error> {
    list_in(&Cluster::new(client)).await
}

pub(crate) async fn list_in(store: &dyn FileStore) -> Result<Vec<Quarantined>, Error> {
    let found = slots::<Quarantined>(store, QUARANTINE).await?;
    let mut all: Vec<_> = found.into_iter().map(|it| it.value).collect();
    all.sort_by(|a, b| (a.modified_s, &a.file).cmp(&(b.modified_s, &b.file)));
    Ok(all)
}

/// Lets workers read a file once more and skip what is unusable. A malformed file stays quarantined. An upload is delivered.
///
/// # Errors
/// [`Error::NotFound`] if the file is not quarantined.
pub async fn release(client: &Client, rail: &str, file: &str) -> Result<(), Error> {
    release_in(&Cluster::new(client), rail, file).await
}

pub(crate) async fn release_in(store: &dyn FileStore, rail: &str, file: &str) -> Result<(), Error> {
    let mut chain = Chain::default();
    for mut receipt in receipts(store, rail, file).await? {
        if receipt.value.verdict == Verdict::Open {
            receipt.value.verdict = Verdict::Released;
            chain.put(&receipt);
        }
    }
    chain.commit(store).await?.then_some(()).ok_or_else(busy)
}

/// Takes a file off the list without booking it. An upload counts as delivered.
///
/// # Errors
/// [`Error::NotFound`] if the file is not quarantined.
pub async fn dismiss(client: &Client, rail: &str, file: &str) -> Result<(), Error> {
    dismiss_in(&Cluster::new(client), rail, file).await
}

pub(crate) async fn dismiss_in(store: &dyn FileStore, rail: &str, file: &str) -> Result<(), Error> {
    for receipt in receipts(store, rail, file).await? {
        if !close(store, receipt, Chain::default()).await? {
            return Err(busy());
        }
    }
    Ok(())
}

fn busy() -> Error {
    Error::Refused("the file's status changed meanwhile: check it and try again".to_owned())
}

async fn receipts(
    store: &dyn FileStore,
    rail: &str,
    name: &str,
) -> Result<Vec<Stored<Receipt>>, Error> {
    let mut found = Vec::new();
    for item in list_in(store).await? {
        if item.rail == rail && item.file == name {
            let file = Listed {
                name: item.file,
                bytes: item.bytes,
                modified_s: item.modified_s,
            };
            found.extend(load::<Receipt>(store, Receipt::key(rail, &file)).await?);
        }
    }
    if found.is_empty() {
        return Err(Error::NotFound(format!(
            "rail {rail} has no quarantined file {name:?}"
        )));
    }
    Ok(found)
}
