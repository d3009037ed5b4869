//! The state machine without a node around it: entries are applied one after the other, up to a moment if need be.

use std::collections::HashSet;

use bytes::Bytes;
use farthing_ledger::billing::wallet::Notice;
use farthing_ledger::{EntryReader, ItemResult, SectionKind};
use farthing_rules::Applied;

use super::backend::{Backend, Stored};
use super::{Error, Input};
use crate::{AppliedState, LogId, SealTicket, Writer};

/// How far to go; what is absent does not limit.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Until {
    /// The last change that is wanted.
    pub sequence: Option<u64>,
    /// ns. Nothing that happened later is wanted.
    pub timestamp: Option<u64>,
}

impl Until {
    /// Whether a state has nothing that is not wanted.
    pub fn allows(&self, applied: &AppliedState) -> bool {
        let clock = &applied.clock;
        self.sequence.is_none_or(|last| clock.sequence <= last)
            && self.timestamp.is_none_or(|last| clock.timestamp <= last)
    }

    /// Whether a state has all that is wanted.
    fn is_reached(&self, applied: &AppliedState) -> bool {
        let is_last = |last| applied.clock.sequence >= last;
        self.sequence.is_some_and(is_last)
    }
}

/// A state that no node runs on.
pub struct Offline {
    stored: Stored,
}

impl Offline {
    pub fn new(writer: Writer) -> Self {
        Self {
            stored: Stored::new(writer),
        }
    }

    pub fn applied(&self) -> &AppliedState {
        self.stored.applied()
    }

    /// Applies an entry, or its beginning if only that is wanted; false when nothing behind it is.
    ///
    /// A chain, and the transfers that expire together, are one thing: of what would be cut in two nothing is applied.
    ///
    /// # Errors
    /// See [`Error`].
    pub fn take(&mut self, log_id: LogId, input: Input, until: &Until) -> Result<bool, Error> {
        if until.is_reached(self.applied()) {
            return Ok(false);
        }
        let bytes = match input {
            Input::Blank => {
                self.stored.push_empty(log_id, None)?;
                return Ok(true);
            }
            Input::Membership(bytes) => {
                self.stored.push_empty(log_id, Some(bytes))?;
                return Ok(true);
            }
            Input::Command(bytes) => bytes,
        };
        let malformed = |error: farthing_ledger::EntryError| Error::Entry {
            index: log_id.index,
            why: error.to_string(),
        };
        let entry = EntryReader::new(&bytes).map_err(malformed)?;
        if *until == Until::default() {
            self.stored.apply(log_id, &bytes, &entry)?;
            return Ok(true);
        }
        let applied = self
            .stored
            .work_out(log_id.index, &entry, crate::Reach::Disk)?;
        let wanted = wanted(self.applied(), &entry, &applied, until);
        if wanted == entry.item_count() {
            self.stored.apply(log_id, &bytes, &entry)?;
            return Ok(true);
        }
        let beginning = Bytes::from(entry.beginning(wanted).map_err(malformed)?);
        let entry = EntryReader::new(&beginning).map_err(malformed)?;
        if entry.item_count() != 0 {
            self.stored.apply(log_id, &beginning, &entry)?;
        }
        Ok(false)
    }

    /// Ends what is gathered for the disk, as a snapshot.
    ///
    /// # Errors
    /// When storage failed, or nothing was applied yet.
    pub fn seal(&mut self) -> Result<SealTicket, Error> {
        Ok(self.stored.seal()?)
    }
}

/// How many items of an entry are wanted.
fn wanted(before: &AppliedState, entry: &EntryReader<'_>, did: &Applied, until: &Until) -> usize {
    let results = did.results.iter().flat_map(|request| &request.sections);
    let sections = entry.requests().flat_map(|request| request.sections());
    // Wallet events come in addition to an item's own change, at its tick of the clock.
    let (notices, events): (Vec<_>, Vec<_>) = did
        .changes
        .events
        .iter()
        .partition(|event| Notice::of(event).is_some());
    let mut notices = notices.into_iter().peekable();
    // An item can succeed without a change, as the legs of a replay do. A change carries its item's timestamp.
    let transfer_times = did
        .changes
        .transfers
        .iter()
        .map(|row| row.transfer.timestamp);
    let times: HashSet<u64> = transfer_times
        .chain(events.iter().map(|event| event.timestamp))
        .collect();
    let items = sections.zip(results).flat_map(|(section, results)| {
        let is_pulse = section.kind() == SectionKind::Pulse;
        let made = |position| {
            let result: Option<&ItemResult> = results.get(position);
            u64::from(
                !is_pulse
                    && result.is_some_and(|result| {
                        result.status == 0 && times.contains(&result.timestamp)
                    }),
            )
        };
        let items = (0..section.count()).map(|position| (is_pulse, made(position)));
        items.collect::<Vec<_>>()
    });
    let items: Vec<(bool, u64)> = items.collect();
    // There is one pulse in an entry at most: what the others have not changed, it has.
    let changes = did.changes.transfers.len() + events.len();
    let made: u64 = items.iter().map(|(_, made)| made).sum();
    let expired = (changes as u64).saturating_sub(made);
    let (mut sequence, mut now) = (before.clock.sequence, before.clock.timestamp);
    now = now.max(entry.proposed_time().saturating_sub(1));
    for (position, (is_pulse, made)) in items.iter().enumerate() {
        let mut changed = if *is_pulse { expired } else { *made };
        // Each item takes a tick of the clock, and a pulse one for each transfer that it expires.
        now += if *is_pulse { expired.max(1) } else { 1 };
        while notices.next_if(|notice| notice.timestamp <= now).is_some() {
            changed += 1;
        }
        sequence += changed;
        if until.sequence.is_some_and(|last| sequence > last)
            || until.timestamp.is_some_and(|last| now > last)
        {
            return position;
        }
        if changed != 0 && until.sequence == Some(sequence) {
            return position + 1;
        }
    }
    items.len()
}
