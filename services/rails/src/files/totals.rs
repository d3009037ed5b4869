//! Finds payment files by their total, for debits that name neither a file nor an order.
//!
//! A file is listed under the day on which it was recorded, so a search costs the same however many files a rail has sent.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::Error;
use super::records::{Chain, Key, load, load_all, load_or_new, update};
use crate::adapter::Now;
use crate::cash::{Day, day_of};
use crate::workflow::store::Store;

/// Fits a record. A full list may lack files.
const FILES_MAX: usize = 200;
/// A debit is compared with the files of this many days before it.
const SEARCH_DAYS: Day = 14;

/// A file that the bank may have.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct SentFile {
    pub(crate) rail: String,
    pub(crate) id: String,
    pub(crate) recorded: Now,
    /// The last day on which the bank is expected to debit it.
    pub(crate) last_day: Day,
}

fn file_key(rail: &str, file: &str) -> Key {
    Key::hashed(&["sent file", rail, file])
}

fn list_key(rail: &str, day: Day, total: i128) -> Key {
    Key::hashed(&["file total", rail, &format!("{day} {total}")])
}

fn insert(files: &mut BTreeSet<String>, file: &str) {
    if files.len() < FILES_MAX {
        files.insert(file.to_owned());
    }
}

/// Lists a new file under its total in minor units, in the chain that records the file.
pub(super) async fn add(
    store: &dyn Store,
    chain: &mut Chain,
    file: &SentFile,
    total: i128,
) -> Result<(), Error> {
    let key = list_key(&file.rail, day_of(file.recorded), total);
    let mut files = load_or_new(store, key).await?;
    insert(&mut files.value, &file.id);
    chain.put(&files);
    chain.create(file_key(&file.rail, &file.id), file);
    Ok(())
}

/// Also lists a file of one of these rails under the total of the orders that the bank has not rejected.
pub(super) async fn add_accepted(
    store: &dyn Store,
    rails: &[String],
    id: &str,
    total: i128,
) -> Result<(), Error> {
    for rail in rails {
        if let Some(file) = load::<SentFile>(store, file_key(rail, id)).await? {
            let key = list_key(rail, day_of(file.value.recorded), total);
            update(store, key, |files| insert(files, id)).await?;
        }
    }
    Ok(())
}

/// The files of these rails that a debit of this total on one of these days may be for. `None` if there are too many to list.
pub(crate) async fn find(
    store: &dyn Store,
    rails: &[String],
    total: i128,
    debit_days: &[Day],
) -> Result<Option<Vec<SentFile>>, Error> {
    let days: BTreeSet<_> = debit_days
        .iter()
        .flat_map(|day| day.saturating_sub(SEARCH_DAYS)..=*day)
        .collect();
    let mut keys = Vec::new();
    for rail in rails {
        let lists: Vec<_> = days.iter().map(|day| list_key(rail, *day, total)).collect();
        let lists = load_all::<BTreeSet<String>>(store, &lists).await?;
        for files in lists.into_iter().flatten() {
            if files.value.len() >= FILES_MAX {
                return Ok(None);
            }
            keys.extend(files.value.iter().map(|id| file_key(rail, id)));
        }
    }
    let files = load_all::<SentFile>(store, &keys).await?;
    Ok(Some(
        files.into_iter().flatten().map(|file| file.value).collect(),
    ))
}
