//! The ledger's queries and the bank's directories, in memory.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex};

use farthing_client::places::Place;
use farthing_ledger::billing::Row;
use farthing_ledger::{
    Account, AccountId, Balances, Pending, Transfer, TransferFilter, TransferId,
};
use farthing_rules::{MemoryState, View as _};
use farthing_testkit::Random;

use super::super::ledger::Ledger;
use crate::files::store::FileStore;
use crate::files::{Listed, Transport};
use crate::workflow::store::{Call, Store as _};
use crate::workflow::worker::lock;

impl Ledger {
    fn read<'a, T: Send + 'a>(
        &'a self,
        query: impl FnOnce(&MemoryState) -> T + Send + 'a,
    ) -> Call<'a, T> {
        self.call(move || query(&lock(&self.state)))
    }
}

impl FileStore for Ledger {
    fn slots(&self, namespace: u32) -> Call<'_, Vec<Place>> {
        self.read(move |state| {
            let rows = state.records().filter(|(key, row)| {
                key.namespace() == namespace && key.key().len() == 4 && !row.deleted
            });
            rows.map(|(key, row)| Place {
                number: u32::from_be_bytes(key.key().try_into().unwrap()),
                version: row.version,
                value: row.value.clone().into(),
            })
            .collect()
        })
    }

    fn vacancy(&self, _: u32, _: bool) -> Call<'_, Option<u32>> {
        self.free_slot()
    }

    fn pendings(&self, ids: Vec<TransferId>) -> Call<'_, Vec<Option<Pending>>> {
        self.read(move |state| ids.into_iter().map(|id| state.pending(id)).collect())
    }

    fn ledgers(&self) -> Call<'_, Vec<farthing_ledger::Ledger>> {
        self.read(|state| state.ledgers().copied().collect())
    }

    fn account_named<'a>(&'a self, name: &'a str) -> Call<'a, Option<AccountId>> {
        self.read(move |state| {
            Some(AccountId(u128::from_le_bytes(
                state
                    .record(&Row::names_from(name))?
                    .value
                    .try_into()
                    .ok()?,
            )))
        })
    }

    fn account_created_at(&self, timestamp: u64) -> Call<'_, Option<Account>> {
        self.read(move |state| {
            state
                .accounts()
                .iter()
                .find(|account| account.timestamp == timestamp)
                .copied()
        })
    }

    fn has_longer_name<'a>(&'a self, prefix: &'a str) -> Call<'a, bool> {
        let prefix = Row::names_from(prefix);
        self.read(move |state| {
            state
                .records()
                .any(|(key, _)| *key != prefix && key.key().starts_with(prefix.key()))
        })
    }

    fn transfer(&self, id: u128) -> Call<'_, Option<Transfer>> {
        self.read(move |state| {
            state
                .transfers()
                .iter()
                .map(|row| row.transfer)
                .find(|transfer| transfer.id.0 == id)
        })
    }

    fn transfers(&self, filter: TransferFilter, limit: usize) -> Call<'_, Vec<Transfer>> {
        self.read(move |state| {
            state
                .transfers()
                .iter()
                .map(|row| row.transfer)
                .filter(|transfer| filter.matches(transfer))
                .take(limit)
                .collect()
        })
    }

    fn balance_at(&self, id: AccountId, timestamp: u64) -> Call<'_, Balances> {
        self.read(move |state| {
            let rows = state
                .transfers()
                .iter()
                .rev()
                .filter(|row| row.transfer.timestamp <= timestamp);
            let mut sides = rows.flat_map(|row| {
                [
                    (row.transfer.debit_account_id, row.debit_after),
                    (row.transfer.credit_account_id, row.credit_after),
                ]
            });
            sides
                .find(|(account, _)| *account == id)
                .map(|(_, balances)| balances)
                .unwrap_or_default()
        })
    }
}

pub(super) struct Directories {
    pub(super) files: BTreeMap<String, Vec<u8>>,
    /// The server takes a file as soon as it is closed.
    pub(super) takes_on_close: bool,
    /// Uploads and renames fail at any point.
    pub(super) is_faulty: bool,
    pub(super) random: Random,
}

impl Directories {
    pub(super) fn new(seed: u64) -> Arc<Mutex<Self>> {
        Arc::new(Mutex::new(Self {
            files: BTreeMap::new(),
            takes_on_close: false,
            is_faulty: false,
            random: Random::new(seed),
        }))
    }

    /// Takes the files out of these directories.
    pub(super) fn take(&mut self, directories: &[&str]) -> Vec<String> {
        let taken = self.files.extract_if(.., |path, _| {
            directories
                .iter()
                .any(|directory| path.starts_with(directory))
        });
        taken
            .map(|(_, bytes)| String::from_utf8(bytes).unwrap())
            .collect()
    }

    /// How far an operation gets before it fails, from 0 to 2. A higher number means success.
    fn progress(&mut self) -> u64 {
        if self.is_faulty {
            self.random.below(12)
        } else {
            3
        }
    }
}

fn outcome(progress: u64) -> io::Result<()> {
    (progress > 2)
        .then_some(())
        .ok_or(io::ErrorKind::ConnectionReset.into())
}

impl Transport for Mutex<Directories> {
    fn list(&self, directory: &str) -> io::Result<Vec<Listed>> {
        let listed = |(path, bytes): (&String, &Vec<u8>)| {
            Some(Listed {
                name: path.strip_prefix(directory)?[1..].to_owned(),
                bytes: bytes.len() as u64,
                modified_s: 0,
            })
        };
        Ok(lock(self).files.iter().filter_map(listed).collect())
    }

    fn read(&self, path: &str, _: u64) -> io::Result<Vec<u8>> {
        Ok(lock(self)
            .files
            .get(path)
            .ok_or(io::ErrorKind::NotFound)?
            .clone())
    }

    fn write(&self, path: &str, bytes: &[u8]) -> io::Result<()> {
        let mut bank = lock(self);
        let (progress, number) = (bank.progress(), bank.random.number());
        match progress {
            0 => None,
            1 => bank
                .files
                .insert(path.to_owned(), bytes[..bytes.len() / 2].to_vec()),
            _ if bank.takes_on_close => {
                bank.files.insert(format!("taken/{number}"), bytes.to_vec())
            }
            _ => bank.files.insert(path.to_owned(), bytes.to_vec()),
        };
        outcome(progress)
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        let bytes = self.read(from, 0)?;
        let mut bank = lock(self);
        let progress = bank.progress();
        if progress > 0 {
            bank.files.insert(to.to_owned(), bytes);
        }
        if progress > 1 {
            bank.files.remove(from);
        }
        outcome(progress)
    }

    fn remove(&self, path: &str) -> io::Result<()> {
        Ok(lock(self)
            .files
            .remove(path)
            .map(drop)
            .ok_or(io::ErrorKind::NotFound)?)
    }
}
