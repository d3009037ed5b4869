//! Checks the changes after a point, in order and in batches. What it reads of other rows never changes again, so a point stays valid.

use farthing_ledger::{
    Event, EventBody, Pending, PendingStatus, Transfer, TransferFlags, TransferId, TransferRow,
};
use farthing_rules::invariants::BillingAudit;
use xxhash_rust::xxh3::xxh3_128_with_seed;

use super::billing::Draws;
use super::point::Point;
use super::replay::{Movement, Replay};
use super::tree::Regrown;
use super::{Report, Verification, Watch};
use crate::Lead;
use crate::error::Error;
use crate::reader::{Change, Reader};
use crate::rows::pruned::Replayed;

/// Changes whose lookups are sorted together. Their results pin blocks in the block cache.
pub(super) const BATCH_ROWS: usize = if cfg!(test) { 64 } else { 1_024 };

/// A hold's term in [`Replayed::open_holds`].
pub(super) fn hold_term(hold: &Transfer, sequence: u64) -> u128 {
    xxh3_128_with_seed(&hold.to_bytes(), sequence)
}

/// Returns the point at the last change.
pub(super) fn replay(
    verification: &Verification,
    reader: &Reader,
    point: Point,
    report: &mut Report,
    watch: &mut Watch<'_>,
) -> Result<Point, Error> {
    let clock = reader.applied().clock;
    let Point {
        replayed,
        is_scanned,
    } = point;
    watch.begin("history", replayed.sequence, clock.sequence);
    let mut changes = reader.changes(replayed.sequence + 1)?;
    let mut saved = replayed.sequence;
    let mut history = History::after(
        reader,
        replayed,
        verification.accounts_in_memory_max,
        report,
    )?;
    // Otherwise the scan follows, which checks the whole index.
    history.checks_ids = is_scanned;
    loop {
        let batch = changes.by_ref().take(BATCH_ROWS);
        let batch: Vec<Change> = batch.collect::<Result<_, _>>()?;
        history.batch(&batch, watch)?;
        if batch.is_empty() || history.point.sequence >= saved + verification.save_interval {
            history.complete_point()?;
            let point = Point {
                replayed: history.point.clone(),
                is_scanned,
            };
            verification.save(reader, &point, history.report);
            saved = history.point.sequence;
        }
        if batch.is_empty() {
            break;
        }
    }
    let point = history.point;
    report.expect(point.sequence == clock.sequence, || {
        format!(
            "the last sequence is {}, the clock says {}",
            point.sequence, clock.sequence
        )
    });
    report.expect(point.transfers == clock.transfer_count, || {
        format!(
            "{} transfers, the clock counted {}",
            point.transfers, clock.transfer_count
        )
    });
    report.transfers = point.transfers;
    report.pendings = point.holds;
    report.events = point.sequence.saturating_sub(point.transfers);
    Ok(Point {
        replayed: point,
        is_scanned,
    })
}

/// Continues a replay over the next changes, which are about to be pruned.
pub(super) fn replay_part(
    reader: &Reader,
    replayed: Replayed,
    changes: &[Change],
    report: &mut Report,
    watch: &mut Watch<'_>,
) -> Result<Replayed, Error> {
    let mut history = History::after(reader, replayed, usize::MAX, report)?;
    for batch in changes.chunks(BATCH_ROWS) {
        history.batch(batch, watch)?;
    }
    history.complete_point()?;
    Ok(history.point)
}

/// The hold that a change ends.
pub(crate) fn ended_hold(change: &Change) -> Option<TransferId> {
    match change {
        Change::Transfer(row) => {
            let ends = row.transfer.flags.resolves_pending();
            ends.then_some(row.transfer.pending_id)
        }
        Change::Event(event) => match &event.body {
            EventBody::TransferExpired { transfer, .. } => Some(transfer.id),
            _ => None,
        },
    }
}

struct History<'a> {
    reader: &'a Reader,
    replay: Replay<'a>,
    tree: Regrown<'a>,
    audit: BillingAudit,
    draws: Draws<'a>,
    holds_indexed_after: u64,
    checks_ids: bool,
    point: Replayed,
    report: &'a mut Report,
}

impl<'a> History<'a> {
    fn after(
        reader: &'a Reader,
        point: Replayed,
        cached_max: usize,
        report: &'a mut Report,
    ) -> Result<Self, Error> {
        Ok(Self {
            reader,
            replay: Replay::after(reader, point.sequence, point.balances, cached_max),
            tree: Regrown::after(reader, point.sequence)?,
            audit: BillingAudit::from_sums(point.billing),
            draws: Draws::new(reader)?,
            holds_indexed_after: reader.holds_indexed_after()?,
            checks_ids: false,
            point,
            report,
        })
    }

    fn batch(&mut self, batch: &[Change], watch: &mut Watch<'_>) -> Result<(), Error> {
        let ended: Vec<TransferId> = batch.iter().filter_map(ended_hold).collect();
        let mut holds = self.reader.pendings(&ended)?.into_iter();
        for change in batch {
            watch.row(TransferRow::BYTES as u64)?;
            self.tree.add(change)?;
            let (found, expected) = (change.sequence(), self.point.sequence + 1);
            self.report.expect(found == expected, || {
                format!("found sequence {found}, expected {expected}")
            });
            self.point.sequence = found;
            let hold = ended_hold(change).and_then(|_| holds.next().flatten());
            match change {
                Change::Transfer(row) => self.transfer(row, hold)?,
                Change::Event(event) => self.event(event, hold)?,
            }
        }
        self.draws.check(&mut self.audit)?;
        if self.checks_ids {
            self.check_ids(batch)?;
        }
        Ok(())
    }

    fn transfer(&mut self, row: &TransferRow, hold: Option<Pending>) -> Result<(), Error> {
        let (transfer, id) = (&row.transfer, row.transfer.id);
        let is_in_order = transfer.timestamp > self.point.last_transfer_timestamp;
        self.report
            .require(is_in_order, 7, || format!("transfer {id} is out of order"));
        self.point.last_transfer_timestamp = transfer.timestamp;
        self.point.transfers += 1;

        let mut movement = Movement::of(transfer);
        if transfer.flags.resolves_pending() {
            let status = match transfer
                .flags
                .contains(TransferFlags::POST_PENDING_TRANSFER)
            {
                true => PendingStatus::Posted,
                false => PendingStatus::Voided,
            };
            movement = movement.releasing(self.end(transfer, transfer.pending_id, hold, status));
        }
        if transfer.flags.contains(TransferFlags::PENDING) {
            let term = hold_term(transfer, row.sequence);
            self.point.open_holds = self.point.open_holds.wrapping_add(term);
            self.point.holds += 1;
            self.point.unindexed_holds += u64::from(row.sequence <= self.holds_indexed_after);
        } else {
            self.draws.add(transfer, row.sequence);
        }
        let stored = [row.debit_after, row.credit_after];
        let agrees = self
            .replay
            .change(row.sequence, transfer, movement, stored)?;
        self.report.require(agrees, 8, || {
            format!("balances stored with transfer {id} differ from the replay")
        });
        Ok(())
    }

    fn event(&mut self, event: &Event, hold: Option<Pending>) -> Result<(), Error> {
        match &event.body {
            EventBody::AccountCreated(account) => {
                let is_in_order = account.timestamp > self.point.last_account_timestamp;
                self.report.require(is_in_order, 7, || {
                    format!("account {} is out of order", account.id)
                });
                self.point.last_account_timestamp = account.timestamp;
            }
            EventBody::TransferExpired {
                transfer,
                debit_after,
                credit_after,
            } => {
                let is_whole = hold.is_none_or(|hold| hold.transfer == *transfer);
                let released = self.end(transfer, transfer.id, hold, PendingStatus::Expired);
                let movement = Movement::default().releasing(released);
                let stored = [*debit_after, *credit_after];
                let agrees = self
                    .replay
                    .change(event.sequence, transfer, movement, stored)?;
                self.report.require(is_whole && agrees, 8, || {
                    format!("the expiry of {} differs from the replay", transfer.id)
                });
            }
            _ => self.audit.event(event, self.reader)?,
        }
        Ok(())
    }

    /// Checks the row of the hold `id`, which the current change ends, and returns the amount that it reserved.
    fn end(
        &mut self,
        change: &Transfer,
        id: TransferId,
        hold: Option<Pending>,
        status: PendingStatus,
    ) -> u128 {
        let accounts =
            |transfer: &Transfer| (transfer.debit_account_id, transfer.credit_account_id);
        let hold = hold.filter(|hold| {
            hold.sequence < self.point.sequence && accounts(&hold.transfer) == accounts(change)
        });
        self.report.require(hold.is_some(), 5, || {
            format!("pending transfer {id} has no row that fits its end")
        });
        let Some(hold) = hold else { return 0 };
        self.report.require(hold.status == status, 5, || {
            format!(
                "pending transfer {id} is {:?}, should be {status:?}",
                hold.status
            )
        });
        let term = hold_term(&hold.transfer, hold.sequence);
        self.point.open_holds = self.point.open_holds.wrapping_sub(term);
        let is_unindexed = u64::from(hold.sequence <= self.holds_indexed_after);
        self.point.unindexed_holds = self.point.unindexed_holds.saturating_sub(is_unindexed);
        // A hold's draw changes until the hold ends.
        self.draws.add(&hold.transfer, hold.sequence);
        hold.transfer.amount
    }

    /// Invariant 4: a repeat of each transfer would find it.
    fn check_ids(&mut self, batch: &[Change]) -> Result<(), Error> {
        let rows = batch.iter().filter_map(|change| match change {
            Change::Transfer(row) => Some(row),
            Change::Event(_) => None,
        });
        let ids: Vec<TransferId> = rows.clone().map(|row| row.transfer.id).collect();
        for (row, lead) in rows.zip(self.reader.transfers(&ids)?) {
            self.report
                .require(lead == Some(Lead::Transfer(*row)), 4, || {
                    format!("the id index does not lead to transfer {}", row.transfer.id)
                });
        }
        Ok(())
    }

    /// Brings into the point and the report what the other parts have gathered.
    fn complete_point(&mut self) -> Result<(), Error> {
        if let Some(finding) = self.tree.finding()? {
            self.report.expect(false, || finding);
        }
        self.point.balances = self.replay.sum;
        match self.audit.sums() {
            Ok(sums) => self.point.billing = sums,
            Err(violation) => self.report.invariant(Err(violation)),
        }
        Ok(())
    }
}
