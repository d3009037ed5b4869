//! Balances at a fixed point of the log, for reports that take several pages.

use farthing_ledger::billing::LEGS_MAX;
use farthing_ledger::{Account, Balances, Transfer, TransferFlags, TransferRow};

use crate::error::Error;
use crate::reader::{Change, Reader};

/// The changes up to a sequence, without the expiries after a time.
#[derive(Clone, Copy)]
pub struct Point {
    pub sequence: u64,
    pub time: Option<u64>,
}

/// Whether a time inside a chain of plain transfers includes the rest of it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Chains {
    Whole,
    /// Each plain transfer has its own timestamp in its result.
    Split,
}

impl Reader {
    /// `time`, or the time of the last transfer of the transaction, stream command or chain that had begun by then. Each transfer
    /// has its own nanosecond, after that of the receipt.
    pub fn end_of_transaction(&self, time: u64, chains: Chains) -> Result<u64, Error> {
        let mut end = time;
        while let Some(sequence) = self.first_transfer_at(end.saturating_add(1))?
            && let Some(Change::Transfer(next)) = self.change(sequence)?
            && self.began_by(&next, end, chains)?
        {
            end = next.transfer.timestamp;
        }
        Ok(end)
    }

    fn began_by(&self, row: &TransferRow, time: u64, chains: Chains) -> Result<bool, Error> {
        let Transfer { id, timestamp, .. } = row.transfer;
        if chains == Chains::Whole
            && let Some(Change::Transfer(before)) = self.change(row.sequence - 1)?
            && before.transfer.flags.contains(TransferFlags::LINKED)
            && before.transfer.timestamp + 1 == timestamp
        {
            return Ok(true);
        }
        let receipt = match self.transaction_of(id, row.sequence)? {
            Some((details, _)) => Some(details.timestamp),
            None => self.stream_receipt(id.0 & !1)?.map(|(_, time)| time),
        };
        Ok(
            receipt
                .is_some_and(|receipt| receipt <= time && timestamp - receipt <= LEGS_MAX as u64),
        )
    }

    /// The point of a time, or of now.
    pub fn point(&self, time: Option<u64>) -> Result<Point, Error> {
        Ok(Point {
            sequence: self.transfer_span(0, time)?.high,
            time,
        })
    }

    /// The balances that an account of this read view had at an earlier or equal point.
    pub fn balances_at_point(&self, account: &Account, point: Point) -> Result<Balances, Error> {
        if point.time.is_none() && point.sequence == self.applied().clock.sequence {
            return Ok(account.balances());
        }
        self.balances_before(
            account.id,
            point.sequence + 1,
            point.time.map_or(0, |it| it.saturating_add(1)),
        )
    }
}
