//! Reads the changes that events are made of.

use farthing_ledger::billing::BillingEvent;
use farthing_ledger::{AccountId, EventBody, EventFilter, Record, Transfer};
use farthing_proofs::Change;

use super::wait::Page;
use crate::storage::events::{self, Asked, Part};
use crate::storage::query::Scope;
use crate::storage::{Error, Reader};

/// Sequences examined for one response.
pub(super) const SCANNED_MAX: u64 = 65_536;
/// Changes read on each side of one that a batch lacks. This many of the largest records fit in a [`Part`].
const NEIGHBOURS: u64 = 32;

/// With more changes than this for each event, a tenant's own lists cost less than a scan.
const SPARSE: u64 = 64;

/// Supplies the changes of one page. It leaves out none that concern the account or the tenant, and may have others.
pub(super) struct Feed {
    pub(super) account: Option<AccountId>,
    pub(super) tenant: Vec<Scope>,
    /// The sequence before the page.
    pub(super) after: u64,
}

impl Feed {
    /// The next changes in order, and the last sequence examined. The page must not have reached the newest sequence.
    pub(super) fn next<T>(
        &mut self,
        reader: &Reader,
        page: &Page<T>,
    ) -> Result<(Vec<Change>, u64), Error> {
        // Only the lists can show that archived history has nothing for this page.
        let is_archived = page.last < reader.pruned_sequence();
        let scopes = match self.account {
            // Near the end of the log, a scan costs less than opening lists.
            _ if !is_archived && page.newest - page.last <= NEIGHBOURS => Vec::new(),
            Some(account) => vec![Scope::of_account(account)],
            None if is_archived || page.last - self.after > SPARSE * page.events.len() as u64 => {
                self.tenant.clone()
            }
            None => Vec::new(),
        };
        if !scopes.is_empty() {
            match reader.changes_within(&scopes, page.last + 1, page.newest)? {
                Some(found) => return Ok((found.changes, found.last)),
                None => self.tenant.clear(),
            }
        }
        let part = read(
            reader,
            page.last + 1,
            (!self.tenant.is_empty()).then_some(page.last + 4 * SPARSE),
        )?;
        Ok((part.changes, part.last))
    }
}

pub(super) fn involves(transfer: &Transfer, account: AccountId) -> bool {
    transfer.debit_account_id == account || transfer.credit_account_id == account
}

fn read(reader: &Reader, from: u64, until: Option<u64>) -> Result<Part, Error> {
    let part = events::read(
        reader,
        &Asked {
            from,
            until,
            filter: EventFilter::default(),
            packed: false,
        },
    )?;
    if part.last < from {
        return Err(missing(from));
    }
    Ok(part)
}

pub(super) fn missing(sequence: u64) -> Error {
    Error::Broken(format!("event {sequence} is missing"))
}

/// Changes by sequence: from a batch if it has them, and otherwise from storage.
pub(super) struct Log<'a> {
    reader: &'a Reader,
    batch: &'a [Change],
    neighbours: Vec<Change>,
}

impl<'a> Log<'a> {
    pub(super) fn new(reader: &'a Reader, batch: &'a [Change]) -> Self {
        Self {
            reader,
            batch,
            neighbours: Vec::new(),
        }
    }

    /// `None` for an archived change, and after the newest.
    pub(super) fn get(&mut self, sequence: u64) -> Result<Option<&Change>, Error> {
        if let Some(change) = find(self.batch, sequence) {
            return Ok(Some(change));
        }
        let oldest = self.reader.pruned_sequence() + 1;
        if sequence < oldest {
            // Pruning keeps some changes, such as the details of an account.
            self.neighbours = self.reader.change(sequence)?.into_iter().collect();
            return Ok(self.neighbours.first());
        }
        if sequence > self.reader.applied().clock.sequence {
            return Ok(None);
        }
        if find(&self.neighbours, sequence).is_none() {
            let from = sequence.saturating_sub(NEIGHBOURS).max(oldest);
            self.neighbours = read(self.reader, from, Some(sequence + NEIGHBOURS))?.changes;
        }
        find(&self.neighbours, sequence)
            .map(Some)
            .ok_or_else(|| missing(sequence))
    }

    pub(super) fn transfer(&mut self, sequence: u64) -> Result<Option<&Transfer>, Error> {
        Ok(match self.get(sequence)? {
            Some(Change::Transfer(row)) => Some(&row.transfer),
            _ => None,
        })
    }

    pub(super) fn billing(&mut self, sequence: u64) -> Result<Option<BillingEvent<'_>>, Error> {
        Ok(match self.get(sequence)? {
            Some(Change::Event(event)) => BillingEvent::of(event),
            _ => None,
        })
    }

    /// The record at a sequence, if the command that opened the account wrote it. It directly follows the account's creation.
    pub(super) fn opening_details(
        &mut self,
        account: AccountId,
        sequence: u64,
    ) -> Result<Option<Record>, Error> {
        let Some(Change::Event(event)) = self.get(sequence)? else {
            return Ok(None);
        };
        Ok(match (&event.body, BillingEvent::of(event)) {
            (EventBody::RecordWritten { record, .. }, Some(BillingEvent::Account(id, details)))
                if id == account && record.version == 1 && details.opened_by.is_some() =>
            {
                Some(record.clone())
            }
            _ => None,
        })
    }
}

/// Finds a change if no gap precedes it.
fn find(changes: &[Change], sequence: u64) -> Option<&Change> {
    let offset = sequence.checked_sub(changes.first()?.sequence())?;
    changes
        .get(usize::try_from(offset).ok()?)
        .filter(|change| change.sequence() == sequence)
}
