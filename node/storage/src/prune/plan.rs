//! What one step changes in the family `current`.

use std::collections::{BTreeMap, HashMap, HashSet};

use farthing_ledger::archive::{Seal, is_grant};
use farthing_ledger::billing::wallet::Draw;
use farthing_ledger::billing::{NAMESPACE, Row};
use farthing_ledger::{AccountId, Pending, Record, RecordKey, Transfer, TransferFlags, TransferId};
use farthing_rules::invariants::BillingAudit;

use super::Edits;
use super::sweep::moved;
use super::units::{self, Unit};
use crate::reader::Change;
use crate::rows::compact::Final;
use crate::rows::current;
use crate::rows::pruned::{Kept, Opening, Pruned, event_term, is_permanent, term};
use crate::{Error, Pace, Reader, digest, verify};

type RowOf = fn(TransferId) -> Row<'static>;

/// Units or accounts whose rows are read together.
const BATCH: usize = 1_024;
/// The rows that belong to a transfer, with their tags, and whether only a hold has them.
const ROWS: [(u8, RowOf, bool); 4] = [
    (b'u', Row::Draw, false),
    (b'r', Row::Refunds, false),
    (b'h', Row::HoldControl, true),
    (b'm', Row::Supplement, true),
];

/// `changes` follow the pruned ones and end a log entry. `seal` is the flushed one.
pub(super) fn plan(
    reader: &Reader,
    changes: &[Change],
    seal: Seal,
    pace: Pace<'_>,
) -> Result<Edits, Error> {
    let mut pruned = Pruned {
        previous: reader.pruned_sequence(),
        ..reader.pruned().clone()
    };
    verify::carry_over(reader, changes, &mut pruned, pace)?;
    let mut tags = Vec::new();
    for (tag, ..) in ROWS {
        tags.extend(
            reader
                .records_with_prefix(NAMESPACE, &[tag])?
                .next()
                .transpose()?
                .map(|_| tag),
        );
    }
    // Final rows move to `current`, unless their transfers are deleted.
    let (mut edits, first) = (Edits::new(), reader.pruned_sequence() + 1);
    reader.each_final(first..=pruned.sequence(), |row| {
        if matches!(row, Final::Draw(..)) && !tags.contains(&b'u') {
            tags.push(b'u');
        }
        edits.insert(row.key(), Some(row.value()));
        Ok(())
    })?;
    let mut plan = Plan {
        reader,
        seal,
        whole: reader.accounts_with_whole_history()?,
        tags,
        audit: BillingAudit::from_sums(pruned.refund_totals),
        pruned,
        resolved: HashSet::new(),
        edits,
    };
    changes.iter().for_each(|change| plan.add_change(change));
    plan.write_openings(changes, pace)?;
    let ended: HashSet<TransferId> = changes.iter().filter_map(verify::ended_hold).collect();
    let older = units::referred_to(reader, changes)?;
    for kept in older.iter().flat_map(|unit| &unit.rows) {
        plan.delete(&Kept::key(kept.change.sequence()), &kept.to_bytes());
    }
    let mut units: Vec<Unit> = older
        .into_iter()
        .chain(units::of_changes(changes))
        .collect();
    // Newest first, so that a capture is decided before its hold.
    units.reverse();
    for batch in units.chunks_mut(BATCH) {
        batch.iter_mut().for_each(|unit| unit.end(&ended));
        plan.decide(batch)?;
        pace(0)?;
    }
    plan.finish()
}

struct Plan<'a> {
    reader: &'a Reader,
    seal: Seal,
    /// The accounts that keep their history, ascending.
    whole: Vec<AccountId>,
    /// Those of [`ROWS`] of which any row exists.
    tags: Vec<u8>,
    audit: BillingAudit,
    pruned: Pruned,
    /// The holds of kept settlements and voids, which show their spender and find the settlement by key.
    resolved: HashSet<TransferId>,
    edits: Edits,
}

/// The rows of some transfers in `current`.
struct Attached {
    holds: HashMap<TransferId, Pending>,
    records: HashMap<RecordKey, Record>,
}

impl Attached {
    /// For a hold, its late settlement. For a transfer that is part of a settlement, its hold.
    fn settlement(&self, transfer: &Transfer) -> Option<TransferId> {
        let row = self.records.get(&Row::Draw(transfer.id).key())?;
        Draw::from_bytes(&row.value)?.settlement.map(TransferId)
    }
}

impl Plan<'_> {
    fn is_whole(&self, account: AccountId) -> bool {
        self.whole.binary_search(&account).is_ok()
    }

    fn has_whole_account(&self, transfer: &Transfer) -> bool {
        self.is_whole(transfer.debit_account_id) || self.is_whole(transfer.credit_account_id)
    }

    /// Notes that a row with this term of the digest is gone.
    fn carry(&mut self, term: u128) {
        self.pruned.digest = self.pruned.digest.wrapping_add(term);
    }

    /// Writes a kept or opening row.
    fn put(&mut self, key: &[u8], value: Vec<u8>) {
        self.carry(term(key, &value).wrapping_neg());
        self.edits.insert(key.to_vec(), Some(value));
    }

    /// Deletes one.
    fn delete(&mut self, key: &[u8], value: &[u8]) {
        self.carry(term(key, value));
        self.edits.insert(key.to_vec(), None);
    }

    /// Deletes a hold or a record. A final row goes with its block.
    fn remove(&mut self, key: Vec<u8>) {
        if self.edits.remove(&key).is_none() {
            self.edits.insert(key, None);
        }
    }

    fn keep(&mut self, kept: &Kept) {
        self.put(&Kept::key(kept.change.sequence()), kept.to_bytes());
    }

    fn add_change(&mut self, change: &Change) {
        if moved(change).is_some() {
            self.pruned.time = self.pruned.time.max(change.timestamp());
        }
        match change {
            Change::Transfer(row) => {
                self.carry(digest::transfer(row.sequence, &row.to_bytes()));
                if self.pruned.first_transfer.0 == 0 {
                    self.pruned.first_transfer = (row.sequence, row.transfer.timestamp);
                }
            }
            Change::Event(event) if is_permanent(event) => {
                self.carry(event_term(event.clone()).wrapping_neg())
            }
            Change::Event(event) => {
                self.carry(digest::event(event));
                if moved(change).is_some_and(|hold| self.has_whole_account(hold)) {
                    self.keep(&Kept {
                        is_open: false,
                        change: change.clone(),
                    });
                }
            }
        }
    }

    fn write_openings(&mut self, changes: &[Change], pace: Pace<'_>) -> Result<(), Error> {
        let mut touched: BTreeMap<AccountId, (u64, &Change)> = BTreeMap::new();
        for change in changes {
            for account in moved(change)
                .into_iter()
                .flat_map(|it| [it.debit_account_id, it.credit_account_id])
            {
                touched
                    .entry(account)
                    .or_insert((change.sequence(), change))
                    .1 = change;
            }
        }
        for (account, (mut first, last)) in touched {
            let key = Opening::key(account);
            if let Some(old) = self.reader.opening(account)? {
                first = old.first;
                self.delete(&key, &old.to_bytes());
            }
            self.put(
                &key,
                Opening {
                    first,
                    is_whole: self.is_whole(account),
                    last: last.clone(),
                }
                .to_bytes(),
            );
            pace(0)?;
        }
        Ok(())
    }

    fn record_keys(&self, transfer: &Transfer) -> impl Iterator<Item = RecordKey> {
        let (id, is_hold) = (transfer.id, transfer.flags.contains(TransferFlags::PENDING));
        let rows = ROWS
            .into_iter()
            .filter(move |(tag, _, of_holds)| (is_hold || !of_holds) && self.tags.contains(tag));
        rows.map(move |(_, row, _)| row(id).key())
    }

    fn attached(&self, units: &[Unit]) -> Result<Attached, Error> {
        let (reader, legs) = (
            self.reader,
            units.iter().flat_map(Unit::legs).map(|row| &row.transfer),
        );
        let (mut holds, mut keys) = (Vec::new(), Vec::new());
        for transfer in legs {
            holds.extend(
                transfer
                    .flags
                    .contains(TransferFlags::PENDING)
                    .then_some(transfer.id),
            );
            keys.extend(
                self.record_keys(transfer)
                    .map(|key| (current::record_key(&key), key)),
            );
        }
        keys.sort_unstable_by(|one, next| one.0.cmp(&next.0));
        let (encoded, keys): (Vec<_>, Vec<_>) = keys.into_iter().unzip();
        let mut records = HashMap::new();
        for (key, row) in keys.into_iter().zip(reader.rows(&encoded)?) {
            if let Some(row) = row {
                records.insert(
                    key,
                    Record::from_bytes(&row)
                        .ok_or_else(|| Error::damaged("record", "malformed row"))?,
                );
            }
        }
        let holds = reader
            .pendings(&holds)?
            .into_iter()
            .flatten()
            .map(|hold| (hold.transfer.id, hold));
        Ok(Attached {
            holds: holds.collect(),
            records,
        })
    }

    /// Whether the seal may not cover the transfer, or a transfer that stays reads it. An open hold is known from its unit.
    fn is_needed(&self, transfer: &Transfer, attached: &Attached) -> bool {
        let record = |row: Row<'_>| attached.records.get(&row.key());
        let is_retained =
            |row: &Record| row.timestamp > self.pruned.replayed.last_transfer_timestamp;
        // A settlement after the hold's expiry or void rewrites its draw.
        let is_settled_later = transfer.flags.contains(TransferFlags::PENDING)
            && attached.settlement(transfer).is_some()
            && record(Row::Draw(transfer.id)).is_some_and(is_retained);
        self.has_whole_account(transfer)
            || self.resolved.contains(&transfer.id)
            || attached
                .holds
                .get(&transfer.id)
                .is_some_and(|hold| self.seal.may_outlast(hold))
            || record(Row::Draw(transfer.id))
                .and_then(|row| Draw::from_bytes(&row.value))
                .is_some_and(|draw| is_grant(&draw))
            || is_settled_later
            || record(Row::Refunds(transfer.id)).is_some_and(is_retained)
    }

    fn decide(&mut self, units: &[Unit]) -> Result<(), Error> {
        let attached = self.attached(units)?;
        for unit in units {
            let is_open = unit.rows.iter().any(|kept| kept.is_open);
            if is_open
                || unit
                    .legs()
                    .any(|row| self.is_needed(&row.transfer, &attached))
            {
                unit.rows.iter().for_each(|kept| self.keep(kept));
                for transfer in unit.legs().map(|row| &row.transfer) {
                    self.resolved.insert(transfer.pending_id);
                    if !transfer.flags.contains(TransferFlags::PENDING) {
                        self.resolved.extend(attached.settlement(transfer));
                    }
                }
            } else {
                unit.legs()
                    .try_for_each(|row| self.delete_attached(&row.transfer, &attached))?;
            }
        }
        Ok(())
    }

    fn delete_attached(&mut self, transfer: &Transfer, attached: &Attached) -> Result<(), Error> {
        if let Some(hold) = attached.holds.get(&transfer.id) {
            self.carry(digest::pending(hold));
            self.pruned.deleted_holds += 1;
            self.remove(current::pending_key(transfer.id).to_vec());
        }
        for key in self.record_keys(transfer).collect::<Vec<_>>() {
            let Some(record) = attached.records.get(&key) else {
                continue;
            };
            if key == Row::Refunds(transfer.id).key() {
                self.audit.record(&key, record, self.reader)?;
            }
            self.carry(digest::record(&key, record));
            self.remove(current::record_key(&key));
        }
        Ok(())
    }

    fn finish(mut self) -> Result<Edits, Error> {
        self.pruned.refund_totals = self
            .audit
            .sums()
            .map_err(|violation| Error::Broken(violation.to_string()))?;
        let record = self.pruned.to_bytes()?;
        self.edits.insert(vec![current::TAG_PRUNED], Some(record));
        Ok(self.edits)
    }
}
