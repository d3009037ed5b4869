//! What the liabilities report needs beyond balances: how an account was first used, and a stream at a past time.

use farthing_ledger::billing::{
    BillingEvent, CLOSURE_ACCOUNT_CODE, Freeze, Row, Stream, marks_freeze,
};
use farthing_ledger::{AccountId, Order, Transfer, TransferFlags};

use super::Span;
use super::walk::{Source, Step, Walk};
use crate::reader::Change;
use crate::rows::catalog::Topic;
use crate::window::ListKey;
use crate::{Error, Reader};

impl Reader {
    /// `None` if the account has no transfer, or if its first is archived.
    pub fn first_transfer_of(&self, account: AccountId) -> Result<Option<Transfer>, Error> {
        let span = Span {
            low: 1,
            high: self.applied().clock.sequence,
        };
        let mut walk = Walk::open(self, &[ListKey::History(account.0)], Order::Forward, span)?;
        let Step::Found(posting) = walk.next(u64::MAX)? else {
            return Ok(None);
        };
        Ok(match self.change_at(posting)? {
            Change::Transfer(row) => Some(row.transfer),
            Change::Event(_) => None,
        })
    }

    /// The stream as it was last written by `written_by`, with what it had accrued at `time`. Both are in ns.
    pub fn stream_at(
        &self,
        id: AccountId,
        written_by: u64,
        time: u64,
    ) -> Result<Option<Stream>, Error> {
        let current = self.billing_row(Row::Stream(id.0), |row| {
            Some((Stream::from_bytes(&row.value)?, row.timestamp))
        })?;
        let written = match current {
            Some((stream, timestamp)) if timestamp <= written_by => Some(stream),
            Some(_) => self.earlier_stream(id, written_by)?,
            None => None,
        };
        let Some(stream) = written else {
            return Ok(None);
        };
        let payer = AccountId(stream.payer);
        let mut freeze = self.freeze(payer)?;
        let now = self.applied().clock.timestamp.max(time);
        let total_ns = freeze.total_ns(now);
        if total_ns > stream.frozen_ns {
            let later_ns = self.frozen_between(payer, freeze.since.is_some(), time, now)?;
            freeze = Freeze {
                earlier_ns: total_ns.saturating_sub(later_ns),
                ..Freeze::default()
            };
        }
        Ok(Some(stream.under(&freeze, time)))
    }

    /// Every change of a stream has an event with its whole state, and pruning keeps those events.
    fn earlier_stream(&self, id: AccountId, written_by: u64) -> Result<Option<Stream>, Error> {
        let high = self
            .first_transfer_at(written_by + 1)?
            .unwrap_or(self.applied().clock.sequence);
        let events = [ListKey::Catalog(Topic::Party(id))];
        let mut walk = Walk::open(self, &events, Order::Reversed, Span { low: 1, high })?;
        while let Some(posting) = walk.next_posting()? {
            if let Change::Event(event) = self.change_at(posting)?
                && event.timestamp <= written_by
                && let Some(BillingEvent::Stream(changed, stream)) = BillingEvent::of(&event)
                && changed == id
            {
                return Ok(Some(stream));
            }
        }
        Ok(None)
    }

    /// ns. How long the account was frozen from `start` to `now`. Its row has only a total, so this reads its freezes, newest first.
    fn frozen_between(
        &self,
        account: AccountId,
        is_frozen_now: bool,
        start: u64,
        now: u64,
    ) -> Result<u64, Error> {
        if start >= now {
            return Ok(0);
        }
        let closures = self.accounts_with_codes(std::iter::once(CLOSURE_ACCOUNT_CODE))?;
        let closures = Source::any(self, closures.iter().map(|id| ListKey::History(id.0)));
        let span = Span {
            low: 1,
            high: self.applied().clock.sequence,
        };
        let mut walk = Walk::open(self, &[ListKey::History(account.0)], Order::Reversed, span)?
            .and(Some(closures));
        let of_holds = TransferFlags::PENDING.with(TransferFlags::VOID_PENDING_TRANSFER);
        let (mut total_ns, mut end, mut was_frozen) = (0, now, is_frozen_now);
        while let Step::Found(posting) = walk.next(u64::MAX)? {
            let Change::Transfer(row) = self.change_at(posting)? else {
                continue;
            };
            if !marks_freeze(&row.transfer) || row.transfer.flags.intersects(of_holds) {
                continue;
            }
            let changed_at = row.transfer.timestamp.clamp(start, end);
            let freezes = row.transfer.credit_account_id == account;
            if freezes {
                total_ns += end - changed_at;
            }
            if changed_at == start {
                return Ok(total_ns);
            }
            (end, was_frozen) = (changed_at, !freezes);
        }
        // The freeze that was in force at `start`, if any, is archived.
        Ok(total_ns + if was_frozen { end - start } else { 0 })
    }
}
