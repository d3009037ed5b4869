//! Tables that are read on demand instead of at startup: accounts, key spaces, idempotency keys and fraud reports.

use std::collections::BTreeSet;

use farthing_client::parse_id;
use farthing_ledger::{AccountId, TransferId};

use super::tables::{Batch, Table, Tables};
use super::{Store, StoreError};
use crate::key::{KeySpace, UsedKey};
use crate::service::payees::Payees;

/// The facts of an account that never change once they are set.
#[derive(Debug, Clone)]
pub(crate) struct Account {
    pub(crate) id: AccountId,
    pub(crate) ledger: u32,
    pub(crate) scale: u8,
    /// Empty if it had none when it was read.
    pub(crate) name: String,
}

pub(super) fn put_account(batch: &mut Batch<'_>, account: &Account) {
    let (id, name) = (account.id.0.to_be_bytes(), account.name.as_bytes());
    let row = [&account.ledger.to_le_bytes()[..], &[account.scale], name].concat();
    batch.put(Table::Accounts, &id, &row);
    if !name.is_empty() {
        batch.put(Table::Names, name, &id);
    }
}

pub(super) fn put_key(batch: &mut Batch<'_>, id: u128, used: &UsedKey) {
    batch.put_key(id, &serde_json::to_vec(used).unwrap_or_default());
}

pub(super) fn put_key_space(batch: &mut Batch<'_>, principal: &str, space: Option<&KeySpace>) {
    let row = serde_json::to_vec(&space).unwrap_or_default();
    batch.put(Table::KeySpaces, principal.as_bytes(), &row);
}

pub(super) fn put_payees(batch: &mut Batch<'_>, principal: &str, payees: &Payees) {
    let row = serde_json::to_vec(payees).unwrap_or_default();
    batch.put(Table::Payees, principal.as_bytes(), &row);
}

pub(super) fn put_report(batch: &mut Batch<'_>, transfer: u128) {
    batch.put(Table::Reports, &transfer.to_be_bytes(), &[]);
}

impl Store {
    pub(crate) fn lookups(&self) -> Lookups {
        Lookups(self.tables.clone())
    }

    /// Notes the frauds that rebuilt baselines already count.
    pub(crate) fn restore_reports(&self, transfers: &BTreeSet<u128>) -> Result<(), StoreError> {
        let mut batch = self.tables.batch();
        for transfer in transfers {
            put_report(&mut batch, *transfer);
        }
        batch.commit()
    }
}

/// Reads what is durable.
pub(crate) struct Lookups(pub(super) Tables);

fn id(bytes: &[u8]) -> Option<u128> {
    bytes.try_into().ok().map(u128::from_be_bytes)
}

impl Lookups {
    pub(crate) fn account(&self, id_or_name: &str) -> Result<Option<Account>, StoreError> {
        let id = match parse_id(id_or_name) {
            Ok(id) => Some(id),
            Err(_) => self.0.read(Table::Names, id_or_name.as_bytes(), id)?,
        };
        let Some(id) = id else { return Ok(None) };
        self.0.read(Table::Accounts, &id.to_be_bytes(), |row| {
            let (ledger, [scale, name @ ..]) = row.split_first_chunk()? else {
                return None;
            };
            Some(Account {
                id: AccountId(id),
                ledger: u32::from_le_bytes(*ledger),
                scale: *scale,
                name: String::from_utf8(name.to_vec()).ok()?,
            })
        })
    }

    /// The first use of the key with this id.
    pub(crate) fn key(&self, id: TransferId) -> Result<Option<UsedKey>, StoreError> {
        let decode = |row: &[u8]| serde_json::from_slice(row.get(8..)?).ok();
        self.0.read(Table::Keys, &id.0.to_be_bytes(), decode)
    }

    /// What the ledger last said about a client's key space.
    pub(crate) fn key_space(
        &self,
        principal: &str,
    ) -> Result<Option<Option<KeySpace>>, StoreError> {
        let decode = |row: &[u8]| serde_json::from_slice(row).ok();
        self.0.read(Table::KeySpaces, principal.as_bytes(), decode)
    }

    pub(crate) fn payees(&self, principal: &str) -> Result<Option<Payees>, StoreError> {
        let decode = |row: &[u8]| serde_json::from_slice(row).ok();
        self.0.read(Table::Payees, principal.as_bytes(), decode)
    }

    pub(crate) fn is_reported(&self, transfer: TransferId) -> Result<bool, StoreError> {
        let key = transfer.0.to_be_bytes();
        Ok(self.0.read(Table::Reports, &key, |_| Some(()))?.is_some())
    }

    pub(crate) fn reports(&self) -> Result<BTreeSet<u128>, StoreError> {
        Ok(BTreeSet::from_iter(
            self.0.all(Table::Reports, |key, _| id(key))?,
        ))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::answer::{Answer, Refusal};
    use crate::key::PaidKey;

    #[test]
    fn every_answer_is_read_back_and_the_oldest_key_is_forgotten() {
        let dir = tempfile::tempdir().unwrap();
        let accepted = Answer::Accepted {
            sequence: 7,
            verdict: Some([3; farthing_risk::VERDICT_BYTES]),
        };
        let answers = [accepted; 2]
            .into_iter()
            .chain(Refusal::ALL.map(Answer::refused));
        let used = Vec::from_iter(answers.map(|answer| {
            UsedKey::Payment(PaidKey {
                payee: u128::MAX - 1,
                amount: u128::MAX,
                code: 1,
                content: None,
                answer,
            })
        }));
        for (id, used) in (0..).zip(&used) {
            let tables = Tables::open(dir.path(), 1 << 20, 13).unwrap();
            let mut batch = tables.batch();
            put_key(&mut batch, id, used);
            batch.commit().unwrap();
            tables.compact();
        }
        let lookups = Lookups(Tables::open(dir.path(), 1 << 20, 13).unwrap());
        for (id, used) in (0..).zip(used) {
            assert_eq!(
                lookups.key(TransferId(id)).unwrap(),
                (id > 0).then_some(used)
            );
        }
    }
}
