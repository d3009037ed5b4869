//! Moves a store of version 1, the redb database `edge.redb`, into the tables.

use std::path::Path;

use farthing_ledger::AccountId;
use farthing_risk::VERDICT_BYTES;
use redb::{
    Database, Key, ReadOnlyTable, ReadTransaction, ReadableDatabase as _, ReadableTable as _,
    TableDefinition, TableError, Value,
};

use super::lookups::{self, Account};
use super::tables::{Batch, Table, Tables};
use super::{StoreError, VERSION, scorer};
use crate::accepted::Accepted;
use crate::answer::{Answer, Refusal};
use crate::finish::is_paid;
use crate::key::{PaidKey, UsedKey};
use crate::scorer::Progress;
use crate::service::PROBED_CLIENT;
use crate::suspense;
use crate::unpaid::{Entry, Goal, Hold};

/// In `about` from the end of the copy until the file is gone.
const COPIED: &[u8] = b"copied";
const BATCH_ROWS: usize = 100_000;

/// Payee, amount, code, refusal (its index in [`Refusal::ALL`]), sequence and verdict.
type KeyRow = (
    u128,
    u128,
    u16,
    Option<u8>,
    u64,
    Option<[u8; VERDICT_BYTES]>,
);
type Failure = Box<dyn std::error::Error + Send + Sync>;

/// It starts over after a crash, and deletes the file only once all of it is copied.
pub(super) fn run(dir: &Path, tables: &Tables) -> Result<(), StoreError> {
    let path = dir.join("edge.redb");
    let has = |key| Ok::<_, StoreError>(tables.read(Table::About, key, |_| Some(()))?.is_some());
    if path.is_file() {
        if !has(b"version")? {
            tracing::info!("converting the edge's store");
            copy(&path, tables).map_err(StoreError::Disk)?;
        } else if !has(COPIED)? {
            let why = "an older edge has written edge.redb since the store was converted; release its allowances with that edge, then delete the file";
            return Err(StoreError::Disk(why.into()));
        }
        std::fs::remove_file(&path)?;
        // An older edge would otherwise start with an empty store, and forget what this one has accepted.
        std::fs::create_dir(&path)?;
        std::fs::File::open(dir)?.sync_all()?;
    }
    let mut batch = tables.batch();
    if has(COPIED)? {
        batch.set(Table::About, COPIED, None);
    }
    batch.commit()
}

/// Earlier releases lack some tables.
fn table<K: Key, V: Value>(
    old: &ReadTransaction,
    name: &str,
) -> Result<Option<ReadOnlyTable<K, V>>, Failure> {
    match old.open_table(TableDefinition::new(name)) {
        Err(TableError::TableDoesNotExist(_)) => Ok(None),
        table => Ok(Some(table?)),
    }
}

fn each<K: Key + 'static, V: Value + 'static>(
    old: &ReadTransaction,
    name: &str,
    tables: &Tables,
    mut put: impl FnMut(&mut Batch<'_>, K::SelfType<'_>, V::SelfType<'_>) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let Some(table) = table::<K, V>(old, name)? else {
        return Ok(());
    };
    let mut batch = tables.batch();
    for (count, row) in (1..).zip(table.iter()?) {
        let (key, value) = row?;
        put(&mut batch, key.value(), value.value())?;
        if count % BATCH_ROWS == 0 {
            std::mem::replace(&mut batch, tables.batch()).commit()?;
        }
    }
    Ok(batch.commit()?)
}

fn copy(path: &Path, tables: &Tables) -> Result<(), Failure> {
    let database = Database::open(path)?;
    let old = &database.begin_read()?;
    for (name, new) in [
        ("payments", Table::Payments),
        ("details", Table::Details),
        ("lessons", Table::Lessons),
        ("notes", Table::Notes),
        ("marks", Table::Marks),
        ("unpaid", Table::Unpaid),
    ] {
        each::<u64, &[u8]>(old, name, tables, |batch, sequence, row| {
            batch.put(new, &sequence.to_be_bytes(), row);
            Ok(())
        })?;
    }
    each::<u128, &[u8]>(old, "allowances", tables, |batch, id, row| {
        batch.put(Table::Allowances, &id.to_be_bytes(), row);
        Ok(())
    })?;
    each::<u128, ()>(old, "reports", tables, |batch, id, ()| {
        lookups::put_report(batch, id);
        Ok(())
    })?;
    each::<u128, (u32, u8, &str)>(
        old,
        "accounts",
        tables,
        |batch, id, (ledger, scale, name)| {
            let account = Account {
                id: AccountId(id),
                ledger,
                scale,
                name: name.to_owned(),
            };
            lookups::put_account(batch, &account);
            Ok(())
        },
    )?;
    each::<(), (u64, Vec<u64>)>(old, "sharing", tables, |batch, (), (cursor, seeds)| {
        scorer::Change::Progress(Progress { cursor, seeds }).put(batch);
        Ok(())
    })?;
    copy_apart(old, tables)?;
    copy_keys(old, tables)?;
    let about = table::<&str, &[u8]>(old, "about")?.ok_or("edge.redb is not an edge's store")?;
    if about.get("version")?.is_none_or(|it| it.value() != b"1") {
        return Err("edge.redb has an unknown version".into());
    }
    let mut batch = tables.batch();
    for key in ["name", "seed"] {
        let row = about.get(key)?;
        batch.set(
            Table::About,
            key.as_bytes(),
            row.as_ref().map(|it| it.value()),
        );
    }
    // So that it pays by key even if it starts during a partition.
    lookups::put_key_space(&mut batch, PROBED_CLIENT, None);
    batch.put(Table::About, b"version", VERSION);
    batch.put(Table::About, COPIED, &[]);
    Ok(batch.commit()?)
}

/// A store without the unpaid list may have refused payments. They wait for an operator, who may have settled them by other means.
fn copy_apart(old: &ReadTransaction, tables: &Tables) -> Result<(), Failure> {
    let has_list = table::<u64, &[u8]>(old, "unpaid")?.is_some();
    each::<u64, u32>(old, "apart", tables, |batch, sequence, code| {
        let (key, status) = (sequence.to_be_bytes(), suspense::status(code));
        batch.put(Table::Apart, &key, &code.to_le_bytes());
        let read = |row: &[u8]| Some(Accepted::from_bytes(sequence, row.try_into().ok()?));
        if !has_list
            && !is_paid(status)
            && let Some(accepted) = tables.read(Table::Payments, &key, read)?
        {
            let mut entry = Entry::new(accepted, Vec::new(), status, Hold::None);
            entry.state.goal = Goal::Ask;
            batch.put(Table::Unpaid, &key, &entry.to_bytes());
        }
        Ok(())
    })
}

fn copy_keys(old: &ReadTransaction, tables: &Tables) -> Result<(), Failure> {
    let Some(keys) = table::<u128, KeyRow>(old, "keys")? else {
        return Ok(());
    };
    let hashes = table::<u128, u64>(old, "key_metadata")?;
    each::<u64, u128>(old, "key_order", tables, |batch, _, id| {
        let Some(row) = keys.get(id)? else {
            return Ok(());
        };
        let (payee, amount, code, refusal, sequence, verdict) = row.value();
        let answer = match refusal.map(|index| Refusal::ALL.get(usize::from(index))) {
            None => Answer::Accepted { sequence, verdict },
            Some(Some(&why)) => Answer::Refused { why, verdict },
            Some(None) => return Err(Table::Keys.damaged().into()),
        };
        let hash = hashes.as_ref().map(|hashes| hashes.get(id)).transpose()?;
        let paid = PaidKey {
            payee,
            amount,
            code,
            content: hash.flatten().map(|hash| hash.value()),
            answer,
        };
        lookups::put_key(batch, id, &UsedKey::Payment(paid));
        Ok(())
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use farthing_ledger::{CreateTransferStatus as Status, TransferId};

    use super::super::Store;
    use super::*;
    use crate::engine::{Engine, Settings};

    fn write_version_1(dir: &Path) {
        let database = Database::create(dir.join("edge.redb")).unwrap();
        let old = database.begin_write().unwrap();
        macro_rules! insert {
            ($name:literal, $key:ty, $value:ty, $($row:expr),+) => {{
                let mut table = old.open_table(TableDefinition::<$key, $value>::new($name)).unwrap();
                for (key, value) in [$($row),+] {
                    table.insert(key, value).unwrap();
                }
            }};
        }
        let payment = &[0; Accepted::BYTES][..];
        insert!(
            "about",
            &str,
            &[u8],
            ("version", &b"1"[..]),
            ("name", b"berlin"),
            ("seed", &[7; 32])
        );
        insert!("payments", u64, &[u8], (1, payment), (2, payment));
        insert!(
            "apart",
            u64,
            u32,
            (1, Status::Exists.code()),
            (2, Status::ExceedsCredits.code())
        );
        insert!("accounts", u128, (u32, u8, &str), (5, (840, 6, "users:1")));
        insert!("keys", u128, KeyRow, (9, (6, 100, 1, Some(4), 0, None)));
        insert!("key_order", u64, u128, (0, 9));
        insert!("key_metadata", u128, u64, (9, 77));
        insert!("reports", u128, (), (3, ()));
        insert!("sharing", (), (u64, Vec<u64>), ((), (12, vec![1, 2])));
        old.commit().unwrap();
    }

    #[test]
    fn a_store_of_version_1_is_converted_once() {
        let dir = tempfile::tempdir().unwrap();
        write_version_1(dir.path());
        for _ in 0..2 {
            let (store, seed) = Store::open(dir.path(), "berlin", 1 << 20).unwrap();
            let (lookups, kept) = (store.lookups(), store.read().unwrap());
            assert_eq!((seed, kept.payments.len()), ([7; 32], 2));
            assert_eq!(lookups.account("users:1").unwrap().unwrap().scale, 6);
            assert!(lookups.is_reported(TransferId(3)).unwrap());
            assert_eq!(store.progress().unwrap().seeds, [1, 2]);
            let paid = PaidKey {
                payee: 6,
                amount: 100,
                code: 1,
                content: Some(77),
                answer: Answer::refused(Refusal::OverCap),
            };
            assert_eq!(
                lookups.key(TransferId(9)).unwrap(),
                Some(UsedKey::Payment(paid))
            );
            let mut engine = Engine::new(Settings::new("berlin"), None);
            store.restore_unpaid(&kept, &mut engine).unwrap();
            let listed = engine
                .unpaid
                .after(0)
                .map(|it| (it.accepted.sequence, it.state.goal));
            assert_eq!(Vec::from_iter(listed), [(2, Goal::Ask)]);
        }
        assert!(Database::create(dir.path().join("edge.redb")).is_err());
        std::fs::remove_dir(dir.path().join("edge.redb")).unwrap();
        write_version_1(dir.path());
        let refused = Store::open(dir.path(), "berlin", 1 << 20).err().unwrap();
        assert!(refused.to_string().contains("an older edge"), "{refused}");
    }
}
