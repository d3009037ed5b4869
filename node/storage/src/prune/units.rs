//! A transaction is kept or deleted as a whole, because readers expect its details and all of its legs.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, HashSet};
use std::ops::Range;

use farthing_ledger::billing::wallet::Draw;
use farthing_ledger::billing::{BillingEvent, Row, TransactionDetails};
use farthing_ledger::{Record, TransferFlags, TransferId, TransferRow};

use crate::reader::Change;
use crate::rows::current;
use crate::rows::pruned::Kept;
use crate::verify::ended_hold;
use crate::{Error, Found, Lead, Reader};

/// A transaction's details and legs, or a plain transfer.
pub(super) struct Unit {
    pub(super) rows: Vec<Kept>,
}

impl Unit {
    pub(super) fn legs(&self) -> impl Iterator<Item = &TransferRow> {
        self.rows.iter().filter_map(|kept| match &kept.change {
            Change::Transfer(row) => Some(row),
            Change::Event(_) => None,
        })
    }

    /// Notes which of its holds have ended.
    pub(super) fn end(&mut self, ended: &HashSet<TransferId>) {
        for kept in &mut self.rows {
            kept.is_open &=
                !matches!(&kept.change, Change::Transfer(row) if ended.contains(&row.transfer.id));
        }
    }
}

/// The units among these changes, with every hold open.
pub(super) fn of_changes(changes: &[Change]) -> impl Iterator<Item = Unit> {
    let mut changes = changes.iter().peekable();
    std::iter::from_fn(move || {
        loop {
            let first = changes.next()?;
            let legs = match first {
                Change::Transfer(_) => 0,
                Change::Event(event) => match BillingEvent::of(event) {
                    Some(BillingEvent::Transaction(_, details)) => details.refunds.len(),
                    _ => continue,
                },
            };
            let legs = std::iter::from_fn(|| {
                changes.next_if(|change| matches!(change, Change::Transfer(_)))
            })
            .take(legs);
            let kept = |change: &Change| Kept {
                is_open: matches!(change, Change::Transfer(row) if row.transfer.flags.contains(TransferFlags::PENDING)),
                change: change.clone(),
            };
            return Some(Unit {
                rows: std::iter::once(first).chain(legs).map(kept).collect(),
            });
        }
    })
}

/// The units that earlier steps have kept and that these changes end, settle or refund, with the holds that those have ended. Oldest first.
pub(super) fn referred_to(reader: &Reader, changes: &[Change]) -> Result<Vec<Unit>, Error> {
    let (mut own, mut ids) = (HashSet::new(), Vec::new());
    for change in changes {
        ids.extend(ended_hold(change));
        match change {
            Change::Transfer(row) => drop(own.insert(row.transfer.id)),
            Change::Event(event) => {
                if let Some(BillingEvent::Transaction(_, details)) = BillingEvent::of(event) {
                    ids.extend(details.refunds.into_iter().flatten().map(TransferId));
                }
            }
        }
    }
    let transfers = changes.iter().filter_map(|change| match change {
        Change::Transfer(row) => Some(row),
        Change::Event(_) => None,
    });
    ids.extend(settled_holds(reader, transfers)?);
    ids.retain(|id| !own.contains(id));
    let mut units = BTreeMap::new();
    while !ids.is_empty() {
        for found in reader.find_ids(&std::mem::take(&mut ids))? {
            let Some(Found::Lead(Lead::Transfer(row))) = found else {
                continue;
            };
            let sequences = sequences_of_unit(reader, &row)?;
            if let Entry::Vacant(place) = units.entry(sequences.start) {
                let read = |sequence| {
                    reader.kept(sequence)?.ok_or_else(|| {
                        Error::damaged("kept change", format!("{sequence} is missing"))
                    })
                };
                let unit = place.insert(Unit {
                    rows: sequences.map(read).collect::<Result<_, Error>>()?,
                });
                ids.extend(settled_holds(reader, unit.legs())?);
                ids.extend(
                    unit.legs()
                        .map(|row| row.transfer.pending_id)
                        .filter(|id| *id != TransferId::ZERO),
                );
            }
        }
    }
    Ok(units.into_values().collect())
}

/// The holds that these transfers settle without posting them. Only their draws name those holds.
fn settled_holds<'a>(
    reader: &Reader,
    rows: impl Iterator<Item = &'a TransferRow>,
) -> Result<Vec<TransferId>, Error> {
    let mut keys: Vec<_> = rows
        .map(|row| &row.transfer)
        .filter(|transfer| {
            !transfer.flags.contains(TransferFlags::PENDING) && !transfer.flags.resolves_pending()
        })
        .map(|transfer| current::record_key(&Row::Draw(transfer.id).key()))
        .collect();
    keys.sort_unstable();
    Ok(reader
        .rows(&keys)?
        .into_iter()
        .filter_map(|row| Draw::from_bytes(&Record::from_bytes(&row?)?.value)?.settlement)
        .map(TransferId)
        .collect())
}

fn sequences_of_unit(reader: &Reader, row: &TransferRow) -> Result<Range<u64>, Error> {
    let Some((record, leg)) = reader.transaction_of(row.transfer.id, row.sequence)? else {
        return Ok(row.sequence..row.sequence + 1);
    };
    let legs =
        TransactionDetails::from_bytes(&record.value).map_or(0, |details| details.refunds.len());
    let first = row.sequence - leg as u64;
    Ok(first - 1..first + legs as u64)
}
