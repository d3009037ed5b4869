//! The families that repeat what others say: ids, history and lists by user data, compared as sets.

use farthing_ledger::{AccountId, Event, EventBody, TransferId, TransferRow};
use xxhash_rust::xxh3::xxh3_128;

use super::Report;
use crate::error::Error;
use crate::id_lists::IdLists;
use crate::reader::{Change, Reader, chunk_changes};
use crate::rows::history::EXPIRY;
use crate::rows::ids::Place;
use crate::rows::postings::Posting;
use crate::rows::transfers::packed_id;
use crate::rows::user_data::{Field, Of};
use crate::scrub::Pace;

/// An order-independent sum over rows, to compare two ways of finding the same set.
#[derive(Default, PartialEq, Eq)]
pub(super) struct SetSum {
    sum: u128,
    count: u64,
}

impl From<(u128, u64)> for SetSum {
    fn from((sum, count): (u128, u64)) -> Self {
        Self { sum, count }
    }
}

impl From<SetSum> for (u128, u64) {
    fn from(set: SetSum) -> Self {
        (set.sum, set.count)
    }
}

impl SetSum {
    fn add(&mut self, parts: [u128; 4]) {
        let bytes = parts.map(u128::to_le_bytes);
        self.sum = self.sum.wrapping_add(xxh3_128(bytes.as_flattened()));
        self.count += 1;
    }

    /// Rows that were added.
    pub(super) fn count(&self) -> u64 {
        self.count
    }

    /// What stands at a place in an order by time.
    pub(super) fn add_place(&mut self, place: (u64, u64), id: u128) {
        self.add([place.0.into(), place.1.into(), id, 2]);
    }

    /// An id, and where it leads.
    pub(super) fn add_id(&mut self, id: u128, sequence: u64, offset: u8) {
        self.add([id, sequence.into(), offset.into(), 0]);
    }

    fn add_value(&mut self, field: Field, of: Of, value: u128, at: Posting) {
        if value != 0 {
            let kind = (field as u128) << 8 | of as u128;
            self.add_posting(value, at, kind << 8 | 1);
        }
    }

    fn add_posting(&mut self, of: u128, at: Posting, kind: u128) {
        let place = u128::from(at.side) << 8 | u128::from(at.offset);
        self.add([of, at.sequence.into(), place, kind]);
    }

    /// What carries which user data; a transfer's row has `offset` rows before it in its block.
    pub(super) fn add_values(&mut self, change: &Change, offset: u8, holds_after: u64) {
        match change {
            Change::Transfer(row) if row.sequence > holds_after => self.add_value(
                Field::Bits128,
                Of::Holds,
                row.transfer.pending_id.0,
                posting(row.sequence, 0, offset),
            ),
            Change::Transfer(_) => {}
            Change::Event(event) => {
                for term in crate::rows::billing::terms(event) {
                    self.add_value(
                        Field::Bits64,
                        Of::Terms,
                        term,
                        posting(event.sequence, 0, 0),
                    );
                }
            }
        }
        for field in Field::ALL {
            match change {
                Change::Transfer(row) => {
                    let value = field.of_transfer(&row.transfer);
                    let at = posting(row.sequence, 0, offset);
                    self.add_value(field, Of::Transfers, value, at);
                }
                Change::Event(event) => {
                    if let EventBody::AccountCreated(account) = &event.body {
                        let value = field.of_account(account);
                        let at = posting(event.sequence, 0, 0);
                        self.add_value(field, Of::Accounts, value, at);
                    }
                }
            }
        }
    }

    /// The lists that still have a change up to the pruned sequence, other than those of terms, and without offsets.
    pub(super) fn add_old(&mut self, touches: &mut Self, change: &Change, whole: &[AccountId]) {
        let (transfer, kind) = match change {
            Change::Transfer(row) => (&row.transfer, 0),
            Change::Event(event) => match &event.body {
                EventBody::TransferExpired { transfer, .. } => (transfer, EXPIRY),
                EventBody::AccountCreated(_) => return self.add_values(change, 0, 0),
                _ => return,
            },
        };
        for (side, account) in (kind..).zip([transfer.debit_account_id, transfer.credit_account_id])
        {
            if whole.binary_search(&account).is_ok() {
                touches.add_touch(account.0, posting(change.sequence(), side, 0));
            }
        }
    }

    fn add_touch(&mut self, account: u128, at: Posting) {
        self.add_posting(account, at, 0);
    }

    /// What a transfer touches.
    pub(super) fn add_transfer(&mut self, row: &TransferRow, offset: u8) {
        let at = |side| posting(row.sequence, side, offset);
        self.add_touch(row.transfer.debit_account_id.0, at(0));
        self.add_touch(row.transfer.credit_account_id.0, at(1));
    }

    /// What an event touches: only an expiry changes accounts' balances.
    pub(super) fn add_event(&mut self, event: &Event) {
        if let EventBody::TransferExpired { transfer, .. } = &event.body {
            let at = |side| posting(event.sequence, side, 0);
            self.add_touch(transfer.debit_account_id.0, at(EXPIRY));
            self.add_touch(transfer.credit_account_id.0, at(EXPIRY + 1));
        }
    }
}

fn posting(sequence: u64, side: u8, offset: u8) -> Posting {
    Posting {
        sequence,
        side,
        offset,
    }
}

/// The id index is exactly the transfers and the refused ids.
pub(super) fn check_ids(
    reader: &Reader,
    pace: Pace<'_>,
    report: &mut Report,
    transfers: &SetSum,
) -> Result<(), Error> {
    let mut indexed = SetSum::default();
    let mut refused_count = reader.pruned().expired.refused;
    let mut outside = 0_u64;
    let mut recent = vec![];
    for chunk in reader.recent_chunks() {
        refused_count += chunk.refused().len() as u64;
        recent.extend_from_slice(chunk.refused());
        for (sequence, _, row) in chunk.packed_rows() {
            indexed.add_id(packed_id(row), sequence, 0);
            recent.push(packed_id(row));
        }
    }
    recent.sort_unstable();
    // Keys are unique within a family, so a repeat is in two of the windows, the lists and the rows.
    let twice = recent.windows(2).find(|pair| pair[0] == pair[1]);
    let mut repeated = twice.map(|pair| pair[0]);
    let lookup = reader.lookup();
    let mut add = |id, place: Place, is_also_listed: bool| {
        // A run that was committed a moment ago is still among the cut's windows, and not yet in its ranges.
        let is_found = lookup.id_ranges.may_contain(id) || lookup.window_id(id).is_some();
        outside += u64::from(!is_found);
        if is_also_listed || recent.binary_search(&id).is_ok() {
            repeated.get_or_insert(id);
        }
        match place.refused() {
            true => refused_count += 1,
            false if place.dated_legs != 0 && place.sequence <= reader.pruned_sequence() => {}
            false => indexed.add_id(id, place.sequence, place.offset),
        }
    };
    reader.each_listed_id(pace, |id, place| add(id, place, false))?;
    let mut lists = IdLists::new(reader.database())?;
    reader.each_unlisted_id(0..=u128::MAX, pace, |id, place| {
        let listed = lists.reaching(id)?.and_then(|list| list.find(id));
        let committed = reader.committed_sequence();
        add(
            id,
            place,
            listed.is_some_and(|listed| listed.sequence <= committed),
        );
        Ok(())
    })?;
    if let Some(id) = repeated.map(TransferId) {
        report.require(false, 4, || format!("transfer id {id} occurs twice"));
    }
    report.expect(outside == 0, || {
        format!("{outside} ids lie outside of the known ranges")
    });
    let agrees = &indexed == transfers && refused_count == report.refused;
    report.expect(agrees, || {
        format!(
            "the id index has {} transfers, expected {}",
            indexed.count, transfers.count
        )
    });
    Ok(())
}

/// The lists by user data are exactly what transfers and accounts carry.
pub(super) fn check_values(
    reader: &Reader,
    pace: Pace<'_>,
    report: &mut Report,
    expected: &SetSum,
) -> Result<(), Error> {
    let mut found = SetSum::default();
    for field in Field::ALL {
        reader.each_value_on_disk(field, pace, |of, value, postings| {
            let is_checked = |posting: &Posting| {
                of == Of::Accounts || posting.sequence > reader.pruned_sequence()
            };
            for posting in postings.into_iter().filter(is_checked) {
                found.add_value(field, of, value, posting);
            }
        })?;
    }
    let holds_after = reader.holds_indexed_after()?;
    for chunk in reader.recent_chunks() {
        for change in chunk_changes(chunk)? {
            found.add_values(&change, 0, holds_after);
        }
    }
    report.expect(&found == expected, || {
        format!(
            "the user data index has {} values, expected {}",
            found.count, expected.count
        )
    });
    Ok(())
}

/// The history is exactly what the transfers and expiries touched.
pub(super) fn check_history(
    reader: &Reader,
    pace: Pace<'_>,
    report: &mut Report,
    expected: SetSum,
) -> Result<(), Error> {
    let (mut found, whole) = (SetSum::default(), reader.accounts_with_whole_history()?);
    reader.each_history_on_disk(pace, |account, _, touches| {
        for touch in touches {
            if touch.sequence > reader.pruned_sequence() {
                found.add_touch(account, touch);
            } else if whole.binary_search(&AccountId(account)).is_ok() {
                found.add_touch(account, Posting { offset: 0, ..touch });
            }
        }
    })?;
    for chunk in reader.recent_chunks() {
        for change in chunk_changes(chunk)? {
            match change {
                Change::Transfer(row) => found.add_transfer(&row, 0),
                Change::Event(event) => found.add_event(&event),
            }
        }
    }
    report.expect(found == expected, || {
        format!(
            "the history has {} account changes, expected {}",
            found.count, expected.count
        )
    });
    Ok(())
}
