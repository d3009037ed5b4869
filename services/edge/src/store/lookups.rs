//! Tables that are read on demand instead of at startup: accounts, idempotency keys and fraud reports.

use std::collections::BTreeSet;
use std::sync::Arc;

use farthing_client::parse_id;
use farthing_ledger::{AccountId, Transfer, TransferId};
use farthing_risk::VERDICT_BYTES;
use redb::{
    Database, ReadableDatabase as _, ReadableTable as _, ReadableTableMetadata as _,
    TableDefinition, WriteTransaction,
};

use super::{Store, StoreError};
use crate::answer::{Answer, Refusal};

/// Ledger, scale and name by account id.
const ACCOUNTS: TableDefinition<'_, u128, (u32, u8, &str)> = TableDefinition::new("accounts");
const NAMES: TableDefinition<'_, &str, u128> = TableDefinition::new("names");
/// Payee, amount, code, refusal (its index in [`Refusal::ALL`]), sequence and verdict.
type KeyRow = (
    u128,
    u128,
    u16,
    Option<u8>,
    u64,
    Option<[u8; VERDICT_BYTES]>,
);
const KEYS: TableDefinition<'_, u128, KeyRow> = TableDefinition::new("keys");
/// The ids in `keys`, oldest first.
const KEY_ORDER: TableDefinition<'_, u64, u128> = TableDefinition::new("key_order");
/// For the ids in `keys` that have metadata, its hash.
const METADATA: TableDefinition<'_, u128, u64> = TableDefinition::new("key_metadata");
pub(super) const REPORTS: TableDefinition<'_, u128, ()> = TableDefinition::new("reports");

/// Older keys are forgotten. The ledger still has the ids of those that were paid.
pub(super) const KEYS_MAX: u64 = 10_000_000;

/// The facts of an account that never change once they are set.
#[derive(Debug, Clone)]
pub(crate) struct Account {
    pub(crate) id: AccountId,
    pub(crate) ledger: u32,
    pub(crate) scale: u8,
    /// Empty if it had none when it was read.
    pub(crate) name: String,
}

/// The first payment under a key, and its answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct UsedKey {
    pub(crate) transfer: Transfer,
    pub(crate) answer: Answer,
}

pub(super) fn create(transaction: &WriteTransaction) -> Result<(), StoreError> {
    transaction.open_table(ACCOUNTS)?;
    transaction.open_table(NAMES)?;
    transaction.open_table(KEYS)?;
    transaction.open_table(METADATA)?;
    transaction.open_table(REPORTS)?;
    Ok(())
}

pub(super) fn put_account(
    transaction: &WriteTransaction,
    account: &Account,
) -> Result<(), StoreError> {
    let name = account.name.as_str();
    transaction
        .open_table(ACCOUNTS)?
        .insert(account.id.0, (account.ledger, account.scale, name))?;
    if !name.is_empty() {
        transaction.open_table(NAMES)?.insert(name, account.id.0)?;
    }
    Ok(())
}

pub(super) fn put_key(
    transaction: &WriteTransaction,
    used: &UsedKey,
    keys_max: u64,
) -> Result<(), StoreError> {
    let (refusal, sequence, verdict) = match used.answer {
        Answer::Accepted { sequence, verdict } => (None, sequence, verdict),
        Answer::Refused { why, verdict } => (Some(why as u8), 0, verdict),
    };
    let Transfer {
        id,
        credit_account_id,
        amount,
        code,
        ..
    } = used.transfer;
    let mut keys = transaction.open_table(KEYS)?;
    keys.insert(
        id.0,
        (
            credit_account_id.0,
            amount,
            code,
            refusal,
            sequence,
            verdict,
        ),
    )?;
    let mut order = transaction.open_table(KEY_ORDER)?;
    let next = order.last()?.map_or(0, |(number, _)| number.value() + 1);
    order.insert(next, id.0)?;
    if order.len()? > keys_max
        && let Some((_, oldest)) = order.pop_first()?
    {
        keys.remove(oldest.value())?;
        transaction.open_table(METADATA)?.remove(oldest.value())?;
    }
    Ok(())
}

pub(super) fn put_metadata(
    transaction: &WriteTransaction,
    id: u128,
    hash: u64,
) -> Result<(), StoreError> {
    transaction.open_table(METADATA)?.insert(id, hash)?;
    Ok(())
}

pub(super) fn put_report(transaction: &WriteTransaction, transfer: u128) -> Result<(), StoreError> {
    transaction.open_table(REPORTS)?.insert(transfer, ())?;
    Ok(())
}

impl Store {
    pub(crate) fn lookups(&self) -> Lookups {
        Lookups(Arc::clone(&self.database))
    }

    /// Notes the frauds that rebuilt baselines already count.
    pub(crate) fn restore_reports(&self, transfers: &BTreeSet<u128>) -> Result<(), StoreError> {
        let transaction = self.database.begin_write()?;
        for transfer in transfers {
            put_report(&transaction, *transfer)?;
        }
        Ok(transaction.commit()?)
    }
}

/// Reads what is durable.
pub(crate) struct Lookups(pub(super) Arc<Database>);

impl Lookups {
    pub(crate) fn account(&self, id_or_name: &str) -> Result<Option<Account>, StoreError> {
        let transaction = self.0.begin_read()?;
        let id = match parse_id(id_or_name) {
            Ok(id) => Some(id),
            Err(_) => transaction
                .open_table(NAMES)?
                .get(id_or_name)?
                .map(|id| id.value()),
        };
        let Some(id) = id else { return Ok(None) };
        Ok(transaction.open_table(ACCOUNTS)?.get(id)?.map(|row| {
            let (ledger, scale, name) = row.value();
            Account {
                id: AccountId(id),
                ledger,
                scale,
                name: name.to_owned(),
            }
        }))
    }

    /// The first use of this payment's key. The id already stands for the payer.
    pub(crate) fn key(&self, payment: &Transfer) -> Result<Option<UsedKey>, StoreError> {
        let keys = self.0.begin_read()?.open_table(KEYS)?;
        let Some(row) = keys.get(payment.id.0)? else {
            return Ok(None);
        };
        let (payee, amount, code, refusal, sequence, verdict) = row.value();
        let answer = match refusal.map(|index| Refusal::ALL.get(usize::from(index))) {
            None => Answer::Accepted { sequence, verdict },
            Some(Some(&why)) => Answer::Refused { why, verdict },
            Some(None) => return Err(StoreError::Damaged(format!("keys/{}", payment.id.0))),
        };
        let transfer = Transfer {
            credit_account_id: AccountId(payee),
            amount,
            code,
            ..*payment
        };
        Ok(Some(UsedKey { transfer, answer }))
    }

    pub(crate) fn metadata(&self, id: TransferId) -> Result<Option<u64>, StoreError> {
        Ok(self
            .0
            .begin_read()?
            .open_table(METADATA)?
            .get(id.0)?
            .map(|hash| hash.value()))
    }

    pub(crate) fn is_reported(&self, transfer: TransferId) -> Result<bool, StoreError> {
        Ok(self
            .0
            .begin_read()?
            .open_table(REPORTS)?
            .get(transfer.0)?
            .is_some())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn every_answer_is_read_back_and_the_oldest_key_is_forgotten() {
        let dir = tempfile::tempdir().unwrap();
        let (store, _) = Store::open(dir.path(), "berlin", 1 << 20).unwrap();
        let accepted = Answer::Accepted {
            sequence: 7,
            verdict: Some([3; VERDICT_BYTES]),
        };
        let answers = [accepted; 2]
            .into_iter()
            .chain(Refusal::ALL.map(Answer::refused));
        let used: Vec<UsedKey> = answers
            .zip(1..)
            .map(|(answer, amount)| UsedKey {
                transfer: Transfer {
                    id: TransferId(100 - amount),
                    amount,
                    ..Transfer::default()
                },
                answer,
            })
            .collect();
        let transaction = store.database.begin_write().unwrap();
        for key in &used {
            put_key(&transaction, key, 13).unwrap();
        }
        transaction.commit().unwrap();
        for (index, key) in used.iter().enumerate() {
            let changed = Transfer {
                amount: 0,
                ..key.transfer
            };
            assert_eq!(
                store.lookups().key(&changed).unwrap(),
                (index > 0).then_some(*key)
            );
        }
    }
}
