//! What one step deletes in the indexes and among the events.

use std::collections::BTreeSet;

use farthing_ledger::{EventBody, Transfer};

use super::Edits;
use crate::blocks::Stored;
use crate::reader::Change;
use crate::rows::compact::{Encoded, Encoder};
use crate::rows::pruned::is_permanent;
use crate::rows::user_data::{Field, Of};
use crate::rows::{billing, events, family, history, log_index, postings, u64_key};
use crate::{Error, Reader};

/// The transfer or expired hold by which a change moves balances.
pub(crate) fn moved(change: &Change) -> Option<&Transfer> {
    match change {
        Change::Transfer(row) => Some(&row.transfer),
        Change::Event(event) => match &event.body {
            EventBody::TransferExpired { transfer, .. } => Some(transfer),
            _ => None,
        },
    }
}

/// A row that spans `last` is cut, so the next step finds no row that begins before it.
pub(super) fn histories(
    reader: &Reader,
    changes: &[Change],
    after: u64,
    last: u64,
) -> Result<Edits, Error> {
    let malformed = || Error::damaged(family::HISTORY, "malformed row");
    let sides = changes
        .iter()
        .filter_map(moved)
        .flat_map(|it| [it.debit_account_id, it.credit_account_id]);
    let mut accounts: BTreeSet<_> = sides.collect();
    for account in reader.accounts_with_whole_history()? {
        accounts.remove(&account);
    }
    let (mut rows, mut edits) = (reader.iterator(family::HISTORY, false)?, Edits::new());
    for account in accounts {
        let end = history::key(account.0, last + 1);
        rows.seek(history::key(account.0, after + 1));
        while let Some((key, value)) = rows.item().filter(|(key, _)| *key < &end[..]) {
            let (_, first) = history::split_key(key).ok_or_else(malformed)?;
            let mut rest = postings::read_value(first, value).ok_or_else(malformed)?;
            rest.retain(|posting| posting.sequence > last);
            edits.insert(key.to_vec(), None);
            if let Some(next) = rest.first().map(|posting| posting.sequence) {
                let mut row = Vec::new();
                match postings::is_compact(value) {
                    true => postings::write_compact(rest, &mut row),
                    false => postings::write_value(
                        log_index(value).ok_or_else(malformed)?,
                        rest,
                        &mut row,
                    ),
                }
                edits.insert(history::key(account.0, next).to_vec(), Some(row));
            }
            rows.next();
        }
        rows.status().map_err(Error::database("scan history"))?;
    }
    Ok(edits)
}

/// A row of these lists holds changes of one log entry, and has the sequence of one of them in its key.
pub(super) fn lists(changes: &[Change]) -> impl Iterator<Item = (&'static str, Edits)> {
    Field::ALL.into_iter().map(move |field| {
        let mut edits = Edits::new();
        for change in changes {
            let values = match (change, field) {
                (Change::Transfer(row), Field::Bits128) => {
                    vec![
                        (Of::Transfers, row.transfer.user_data_128),
                        (Of::Holds, row.transfer.pending_id.0),
                    ]
                }
                (Change::Transfer(row), _) => {
                    vec![(Of::Transfers, field.of_transfer(&row.transfer))]
                }
                (Change::Event(event), Field::Bits64) => billing::pruned_terms(event)
                    .into_iter()
                    .map(|term| (Of::Terms, term))
                    .collect(),
                (Change::Event(_), _) => continue,
            };
            for (of, value) in values.into_iter().filter(|(_, value)| *value != 0) {
                let (key, length) = field.key(of, value, change.sequence());
                edits.insert(key[..length].to_vec(), None);
            }
        }
        (field.family(), edits)
    })
}

pub(super) fn events(reader: &Reader, after: u64, last: u64) -> Result<Edits, Error> {
    let malformed = || Error::damaged(family::EVENTS, "malformed row");
    let (mut rows, mut edits) = (reader.iterator(family::EVENTS, false)?, Edits::new());
    rows.seek((after + 1).to_be_bytes());
    while let Some((key, value)) = rows
        .item()
        .filter(|(key, _)| *key <= &last.to_be_bytes()[..])
    {
        let event = u64_key(key)
            .and_then(|sequence| events::read_value(sequence, value))
            .ok_or_else(malformed)?;
        if !is_permanent(&event) {
            edits.insert(key.to_vec(), None);
        }
        rows.next();
    }
    rows.status().map_err(Error::database("scan events"))?;
    Ok(edits)
}

/// The key and value of what remains of the block that has the last pruned change.
pub(super) fn rest_of_block(reader: &Reader, last: u64) -> Result<Option<Encoded>, Error> {
    let mut encoder = Encoder::new(reader.lookup().hash.seed());
    if let Some(Stored::Compact(block)) = reader.blocks().at(last)? {
        let rest = block.rows.iter().filter(|row| row.row.sequence > last);
        rest.for_each(|row| encoder.add(row));
    }
    Ok(encoder.finish())
}
