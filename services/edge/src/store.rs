//! What was accepted, on this machine's disk before anybody is told.

mod lookups;
mod migration;
pub(crate) mod scorer;
mod tables;
mod writer;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use farthing_client::edge::Terms;

pub(crate) use self::lookups::{Account, Lookups};
use self::tables::{KEYS_MAX, Table, Tables, sequence};
pub use self::writer::Lost;
pub(crate) use self::writer::{Turnstile, Write, Writer};
use crate::accepted::Accepted;
use crate::call::Call;
use crate::engine::Engine;
use crate::lesson::Taught;
use crate::note::Note;

const VERSION: &[u8] = b"2";

/// Why the disk cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The library says why; a directory that another process uses is among the reasons.
    #[error("{0}")]
    Disk(Box<dyn std::error::Error + Send + Sync>),
    /// The directory cannot be made.
    #[error("{0}")]
    Io(#[from] std::io::Error),
    /// Another edge's, or of another version.
    #[error("it belongs to edge {found:?}, expected {expected:?}")]
    Other {
        /// What is in the directory.
        found: String,
        /// What was expected there.
        expected: String,
    },
    /// A row that cannot be read.
    #[error("cannot read a row of {0}")]
    Damaged(String),
}

/// Everything that was there at the start.
#[derive(Debug, Default)]
pub(crate) struct Kept {
    pub(crate) allowances: Vec<Vec<u8>>,
    pub(crate) prefixes: Vec<Terms>,
    /// Whether each went another way than through a turn.
    pub(crate) payments: Vec<(Accepted, bool)>,
    pub(crate) calls: Vec<Call>,
    pub(crate) endings: Vec<Vec<u8>>,
    pub(crate) lessons: Vec<Taught>,
    pub(crate) notes: BTreeMap<u64, Note>,
}

/// The directory of an edge.
pub(crate) struct Store {
    tables: Tables,
}

impl Store {
    /// Opens the directory, or makes it; `name` is the edge's identity, and the result also holds what it signs rights with.
    pub(crate) fn open(
        dir: &Path,
        name: &str,
        cache_bytes: usize,
    ) -> Result<(Self, [u8; 32]), StoreError> {
        std::fs::create_dir_all(dir)?;
        let tables = Tables::open(&dir.join("store"), cache_bytes, KEYS_MAX)?;
        std::fs::File::open(dir)?.sync_all()?;
        migration::run(dir, &tables)?;
        let mut batch = tables.batch();
        for (key, own) in [("version", VERSION), ("name", name.as_bytes())] {
            match tables.read(Table::About, key.as_bytes(), |row| Some(row.to_vec()))? {
                Some(found) if found != own => {
                    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
                    return Err(StoreError::Other {
                        found: text(&found),
                        expected: text(own),
                    });
                }
                Some(_) => {}
                None => batch.put(Table::About, key.as_bytes(), own),
            }
        }
        let mut seed = [0; 32];
        match tables.read(Table::About, b"seed", |row| row.try_into().ok())? {
            Some(found) => seed = found,
            None => {
                getrandom::fill(&mut seed)
                    .map_err(|error| std::io::Error::other(error.to_string()))?;
                batch.put(Table::About, b"seed", &seed);
            }
        }
        batch.commit()?;
        Ok((Self { tables }, seed))
    }

    pub(crate) fn read(&self) -> Result<Kept, StoreError> {
        let tables = &self.tables;
        let apart = BTreeSet::from_iter(tables.all(Table::Apart, |key, _| sequence(key))?);
        let notes = tables.all(Table::Notes, |_, row| Note::from_bytes(row))?;
        Ok(Kept {
            allowances: tables.all(Table::Allowances, |_, row| Some(row.to_vec()))?,
            prefixes: tables.all(Table::Prefixes, |_, row| serde_json::from_slice(row).ok())?,
            payments: tables.all(Table::Payments, |key, row| {
                let accepted = Accepted::from_bytes(sequence(key)?, row.try_into().ok()?);
                Some((accepted, apart.contains(&accepted.sequence)))
            })?,
            calls: tables.all(Table::Calls, |_, row| Call::from_bytes(row))?,
            endings: tables.all(Table::Endings, |_, row| Some(row.to_vec()))?,
            lessons: tables.all(Table::Lessons, |_, row| Taught::from_bytes(row))?,
            notes: notes.into_iter().map(|it| (it.sequence, it)).collect(),
        })
    }

    /// Gives the list and the details to an engine that has its payments back.
    pub(crate) fn restore_unpaid(
        &self,
        kept: &Kept,
        engine: &mut Engine,
    ) -> Result<(), StoreError> {
        for (accepted, _) in &kept.payments {
            let key = accepted.sequence.to_be_bytes();
            if engine.is_unsettled(accepted)
                && let Some(row) = self
                    .tables
                    .read(Table::Details, &key, |row| Some(row.to_vec()))?
            {
                engine.describe(accepted, row);
            }
        }
        let restore =
            |key: &[u8], row: &[u8]| engine.restore_unpaid(sequence(key)?, row).then_some(());
        self.tables.all(Table::Unpaid, restore).map(drop)
    }
}
