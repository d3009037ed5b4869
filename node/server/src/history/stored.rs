//! Decides whether the stored changes pass through a position.

use farthing_ledger::billing::LEGS_MAX;
use farthing_ledger::{AccountFlags, EventBody, TransferFlags};
use farthing_proofs::Change;
use farthing_proto::history::Position;

use crate::storage::events::{self, Asked};
use crate::storage::{self, Reader};

pub(super) fn contains(reader: &Reader, position: Position) -> Result<bool, storage::Error> {
    let Position {
        sequence,
        timestamp,
        ..
    } = position;
    let clock = reader.applied().clock;
    if sequence > clock.sequence || timestamp > clock.timestamp {
        return Ok(false);
    }
    let oldest = reader.pruned_sequence() + 1;
    if oldest > 1 && sequence < oldest {
        // Only the order of the times is left to check.
        let next = changes(reader, oldest, oldest + 1)?;
        return Ok(next
            .iter()
            .any(|change| change.timestamp() >= timestamp || is_backdated(change)));
    }
    // A decoded event has the sequence of its last change and the time of its first.
    let before = changes(
        reader,
        sequence.saturating_sub(LEGS_MAX as u64 + 1).max(oldest),
        sequence,
    )?;
    if before.iter().any(|change| change.timestamp() == timestamp) {
        return Ok(true);
    }
    // Otherwise it is a reading of the clock, and must fall between this change and the next. Imports are backdated, so the
    // first change counts too, and so does the transfer that follows an import's details.
    let first = changes(reader, oldest, oldest)?;
    let after = changes(reader, sequence + 1, sequence + 2)?;
    Ok(first
        .iter()
        .chain(&before)
        .all(|change| change.timestamp() < timestamp)
        && (after
            .first()
            .is_none_or(|change| change.timestamp() >= timestamp)
            || after.iter().any(is_backdated)))
}

fn changes(reader: &Reader, from: u64, until: u64) -> Result<Vec<Change>, storage::Error> {
    let until = until.min(reader.applied().clock.sequence);
    let mut asked = Asked {
        from,
        until: Some(until),
        filter: Default::default(),
        packed: false,
    };
    let mut changes = Vec::new();
    loop {
        let part = events::read(reader, &asked)?;
        if part.changes.is_empty() {
            return Ok(changes);
        }
        asked.from = part.last + 1;
        changes.extend(part.changes);
    }
}

fn is_backdated(change: &Change) -> bool {
    match change {
        Change::Transfer(row) => row.transfer.flags.contains(TransferFlags::IMPORTED),
        Change::Event(event) => {
            matches!(event.body, EventBody::AccountCreated(account) if account.flags.contains(AccountFlags::IMPORTED))
        }
    }
}
