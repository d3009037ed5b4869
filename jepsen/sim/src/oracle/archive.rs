//! Checks the results of requests that refer to sealed history. It derives what is archived from the changes of each entry, and
//! does not call the ledger's rule.

use std::collections::{BTreeMap, BTreeSet};

use farthing_ledger::archive::{
    ARCHIVED, ORIGINAL_ARCHIVED, SETTING_ARCHIVED, SETTING_SEALED, SETTING_SEALED_TIME,
};
use farthing_ledger::billing::wallet::GRANT_CODE;
use farthing_ledger::billing::{BillingStatus, Command, decode};
use farthing_ledger::custody::RAIL_CODE;
use farthing_ledger::{
    AccountId, Changes, CreateTransferStatus as Status, EntryReader, PendingStatus, SettingStatus,
    Transfer, TransferFlags, TransferId,
};
use farthing_rules::Applied;

use crate::trace;

/// The end of a log entry, where an operator may seal.
#[derive(Clone, Copy, Default, Debug)]
pub struct Boundary {
    /// The entry's last change.
    pub sequence: u64,
    /// ns. Later than every change up to it.
    pub time: u64,
}

/// How far a transfer has come.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    Open,
    /// ns. The hold's deadline.
    Expired(u64),
    /// The sequence of the transfer, or of the post or void of a hold.
    Final(u64),
}

struct Known {
    sequence: u64,
    stage: Stage,
    /// A grant or a transfer of a rail account.
    is_exempt: bool,
}

/// Follows the history.
#[derive(Default)]
pub(super) struct Checker {
    transfers: BTreeMap<TransferId, Known>,
    refused: BTreeSet<TransferId>,
    rails: BTreeSet<AccountId>,
    seal: Boundary,
    archived: u64,
    pub(super) boundaries: Vec<Boundary>,
}

impl Checker {
    /// Takes each entry once, in order. A seal takes effect with the next entry.
    pub(super) fn follow(
        &mut self,
        entry: &EntryReader<'_>,
        applied: &Applied,
    ) -> Result<(), String> {
        let changes = &applied.changes;
        let mut created = BTreeSet::new();
        for id in changes.transfers.iter().map(|row| row.transfer.id) {
            if self.is_used(id) || !created.insert(id) {
                return Err(format!("{id:?} is applied twice"));
            }
        }
        for (request, results) in entry.requests().zip(&applied.results) {
            for (section, results) in request.sections().zip(&results.sections) {
                for (item, result) in section.transfers().zip(results) {
                    self.transfer(&item, result.status, changes)
                        .map_err(|why| format!("{why}: {item:?} got {}", result.status))?;
                }
                for (_, result) in section.settings().zip(results) {
                    if result.status == SettingStatus::ValueOutOfRange.code() {
                        trace::reached("archive setting refused");
                    }
                }
            }
            let mut first = 0;
            for decoded in decode(&request) {
                let status = results.sections[0][first].status;
                first += decoded.item_count;
                let (key, originals): (_, Vec<_>) = match &decoded.command {
                    Some(Command::Transaction(it)) => {
                        let mut originals = Vec::new();
                        it.plan(|planned| {
                            originals.push((planned.refund_of, planned.transfer.pending_id))
                        });
                        (it.id, originals)
                    }
                    Some(Command::Legacy(it)) => {
                        let legs = it.legs.iter();
                        (
                            it.id,
                            legs.map(|leg| (leg.refund_of, leg.transfer.pending_id))
                                .collect(),
                        )
                    }
                    other if [ARCHIVED, ORIGINAL_ARCHIVED].contains(&status) => {
                        return Err(format!("{other:?} got {status}"));
                    }
                    _ => continue,
                };
                self.transaction(TransferId(key), &originals, status, changes)
                    .map_err(|why| format!("{why}: {:?} got {status}", decoded.command))?;
            }
        }
        self.note_transfers(changes);
        self.note_settings(changes)
    }

    fn is_used(&self, id: TransferId) -> bool {
        self.transfers.contains_key(&id) || self.refused.contains(&id)
    }

    fn sealed(&self, id: TransferId) -> Option<&Known> {
        let known = self.transfers.get(&id);
        known.filter(|known| known.sequence <= self.seal.sequence)
    }

    fn is_archived(&self, id: TransferId) -> bool {
        self.sealed(id).is_some_and(|known| match known.stage {
            _ if known.is_exempt => false,
            Stage::Open => false,
            Stage::Expired(deadline) => deadline < self.seal.time,
            Stage::Final(sequence) => sequence <= self.seal.sequence,
        })
    }

    fn transfer(
        &self,
        item: &Transfer,
        status: u32,
        changes: &Changes,
    ) -> Result<(), &'static str> {
        if status == Status::LinkedEventFailed.code() {
            return Ok(());
        }
        require(
            (status == ARCHIVED) == self.is_archived(item.id),
            "exactly the archived ids must get `archived`",
        )?;
        let is_new = !self.is_used(item.id);
        require(
            (status == ORIGINAL_ARCHIVED) == (is_new && self.is_archived(item.pending_id)),
            "exactly the archived holds must get `original_archived`",
        )?;
        if status == ARCHIVED {
            trace::reached("archived id repeated");
            return require_no_effect(item.id, changes);
        }
        if status == ORIGINAL_ARCHIVED {
            trace::reached("archived hold refused");
            return require_no_effect(item.id, changes);
        }
        if self.sealed(item.id).is_some() {
            trace::reached("retained id repeated");
        }
        let hold = self.sealed(item.pending_id);
        if is_new && hold.is_some_and(|hold| hold.stage == Stage::Open) {
            // Another request of the entry may have ended it first.
            let mut ended = changes.pendings.iter();
            let has_ended = ended.any(|hold| hold.after.transfer.id == item.pending_id);
            require(
                has_ended || status == Status::PendingTransferExpired.code(),
                "a hold that was open at the seal cannot end",
            )?;
        }
        Ok(())
    }

    /// `originals` has, for each transfer, the payment that it refunds and the hold that it ends.
    fn transaction(
        &self,
        key: TransferId,
        originals: &[(Option<TransferId>, TransferId)],
        status: u32,
        changes: &Changes,
    ) -> Result<(), &'static str> {
        if self.is_used(key) {
            if self.is_archived(key) {
                trace::reached("archived key repeated");
            }
            return require(
                status == BillingStatus::Repeated.code(),
                "a used key must get `repeated`",
            );
        }
        let mut refunded = originals.iter().filter_map(|(payment, _)| *payment);
        let is_refund = refunded.any(|id| self.is_archived(id));
        let is_settlement = originals.iter().any(|(_, hold)| self.is_archived(*hold));
        require(
            status != ARCHIVED && (status == ORIGINAL_ARCHIVED) == (is_refund || is_settlement),
            "exactly the archived originals must get `original_archived`",
        )?;
        if status != ORIGINAL_ARCHIVED {
            return Ok(());
        }
        trace::reached(match is_refund {
            true => "archived refund refused",
            false => "archived settlement refused",
        });
        (key.0..)
            .take(originals.len())
            .try_for_each(|id| require_no_effect(TransferId(id), changes))
    }

    fn note_transfers(&mut self, changes: &Changes) {
        let accounts = changes.accounts.iter().map(|change| change.after);
        let rails = accounts.filter(|account| account.code == RAIL_CODE);
        self.rails.extend(rails.map(|account| account.id));
        self.refused.extend(&changes.refused);
        for row in &changes.transfers {
            let transfer = &row.transfer;
            let known = Known {
                sequence: row.sequence,
                stage: match transfer.flags.contains(TransferFlags::PENDING) {
                    true => Stage::Open,
                    false => Stage::Final(row.sequence),
                },
                is_exempt: transfer.code == GRANT_CODE
                    || self.rails.contains(&transfer.debit_account_id)
                    || self.rails.contains(&transfer.credit_account_id),
            };
            self.transfers.insert(transfer.id, known);
            if let Some(hold) = self.transfers.get_mut(&transfer.pending_id) {
                hold.stage = Stage::Final(row.sequence);
                if hold.sequence <= self.archived {
                    trace::reached("hold resolved after archiving");
                }
            }
        }
        for hold in changes.pendings.iter().map(|change| change.after) {
            if hold.status == PendingStatus::Expired
                && let Some(deadline) = hold.transfer.expires_at()
                && let Some(known) = self.transfers.get_mut(&hold.transfer.id)
            {
                known.stage = Stage::Expired(deadline);
                if known.sequence <= self.archived {
                    trace::reached("hold expired after archiving");
                }
            }
        }
        let transfers = changes.transfers.iter().map(|row| row.transfer.timestamp);
        let events = changes.events.iter().map(|event| event.timestamp);
        if let Some(last) = transfers.chain(events).max() {
            self.boundaries.push(Boundary {
                sequence: changes.clock_after.sequence,
                time: last + 1,
            });
        }
    }

    fn note_settings(&mut self, changes: &Changes) -> Result<(), String> {
        for change in &changes.settings {
            let (value, point) = match change.setting {
                SETTING_SEALED_TIME => (&mut self.seal.time, None),
                SETTING_SEALED => (&mut self.seal.sequence, Some("history sealed")),
                SETTING_ARCHIVED => (&mut self.archived, Some("history archived")),
                _ => continue,
            };
            if change.after < *value {
                return Err(format!("a setting fell: {change:?}"));
            }
            if let Some(point) = point.filter(|_| change.after > *value) {
                trace::reached(point);
            }
            *value = change.after;
        }
        if self.archived > self.seal.sequence {
            return Err(format!("{} is archived and not sealed", self.archived));
        }
        Ok(())
    }
}

/// Balances change only with transfers, which the ledger's invariants check.
fn require_no_effect(id: TransferId, changes: &Changes) -> Result<(), &'static str> {
    require(
        changes.transfers.iter().all(|row| row.transfer.id != id),
        "a refused request moved money",
    )?;
    require(
        !changes.refused.contains(&id),
        "a refused request used up its id",
    )
}

fn require(holds: bool, finding: &'static str) -> Result<(), &'static str> {
    holds.then_some(()).ok_or(finding)
}
