//! What an account's balances were: every change of them, and how they stood at a time.

use std::ops::ControlFlow;
use std::time::Instant;

use farthing_ledger::billing::closed_accounts;
use farthing_ledger::{AccountId, Balances as Amounts, EventBody, Order, Transfer};

use super::walk::{Step, Walk};
use super::{Page, Paging, Span};
use crate::error::{Error, unless_archived};
use crate::reader::{Change, Reader};
use crate::window::ListKey;

/// Why balances changed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Cause {
    /// A transfer was carried out.
    Transfer,
    /// A pending transfer reached its timeout.
    Expiry,
}

/// An account's balances after one change of them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct BalanceRow {
    /// Place of the change in the dense sequence.
    pub sequence: u64,
    /// ns. When it changed.
    pub timestamp: u64,
    /// Why.
    pub cause: Cause,
    /// The transfer that was carried out, or the pending one that expired.
    pub transfer: Transfer,
    /// The account's balances after it.
    pub balances: Amounts,
}

impl Reader {
    /// The balances of `account` after each change.
    pub fn balance_changes(
        &self,
        account: AccountId,
        paging: &Paging,
    ) -> Result<Page<BalanceRow>, Error> {
        let span = self.transfer_span(0, None)?.behind(paging);
        let walk = Walk::open(self, &[ListKey::History(account.0)], paging.order, span)?;
        self.walk_changes(walk, paging, |change| {
            ControlFlow::Continue(balance_row(account, change))
        })
    }

    /// How an account's balances stood at `time` (ns): after its last change, in the order of the log, that is not later.
    /// `None` when it did not exist at this cut, or was created later than that and has no imported history by then.
    ///
    /// # Errors
    /// As [`Reader::account`]; [`Error::Cancelled`] when `until` comes first.
    pub fn balances_at(
        &self,
        account: AccountId,
        time: u64,
        until: Instant,
    ) -> Result<Option<Amounts>, Error> {
        let Some(found) = self.account(account)? else {
            return Ok(None);
        };
        let high = self.transfer_span(0, Some(time))?.high;
        // Only expiries can be later than what stands behind them in the log.
        let last = self.last_change_where(account, high, |row| {
            row.timestamp <= time || Instant::now() >= until
        })?;
        match last {
            Some(row) if row.timestamp <= time => return Ok(Some(row.balances)),
            Some(_) => return Err(Error::Cancelled("the query timed out")),
            None => {}
        }
        Ok((found.timestamp <= time).then(Amounts::default))
    }

    /// An account's balances before the change with a sequence, leaving out what lies at `time` or later when that is
    /// not 0.
    pub(super) fn balances_before(
        &self,
        account: AccountId,
        sequence: u64,
        time: u64,
    ) -> Result<Amounts, Error> {
        let is_early = |row: &BalanceRow| time == 0 || row.timestamp < time;
        let last = self.last_change_where(account, sequence.saturating_sub(1), is_early)?;
        Ok(last.map(|row| row.balances).unwrap_or_default())
    }

    /// The account's last change up to sequence `high`.
    pub fn last_change(&self, account: AccountId, high: u64) -> Result<Option<BalanceRow>, Error> {
        self.last_change_where(account, high, |_| true)
    }

    /// The hold that had closed the account at sequence `high`. `None` if it was created closed, or the hold lies far back.
    pub fn closing_hold_at(
        &self,
        account: AccountId,
        high: u64,
    ) -> Result<Option<Transfer>, Error> {
        /// A closed account changes little: mostly its older holds end.
        const CHANGES_MAX: usize = 64;
        let mut left = CHANGES_MAX;
        let closes = |hold: &Transfer| closed_accounts(hold).any(|id| id == account);
        let last = self.last_change_where(account, high, |row| {
            left -= 1;
            left == 0 || closes(&row.transfer)
        });
        Ok(unless_archived(last)?
            .flatten()
            .map(|row| row.transfer)
            .filter(closes))
    }

    fn last_change_where(
        &self,
        account: AccountId,
        high: u64,
        mut matches: impl FnMut(&BalanceRow) -> bool,
    ) -> Result<Option<BalanceRow>, Error> {
        let span = Span { low: 1, high };
        let keys = [ListKey::History(account.0)];
        let mut walk = Walk::open(self, &keys, Order::Reversed, span)?;
        loop {
            match walk.next(u64::MAX)? {
                Step::Found(posting) => {
                    if let Some(row) =
                        balance_row(account, self.change_at(posting)?).filter(&mut matches)
                    {
                        return Ok(Some(row));
                    }
                }
                Step::Archived(sequence) => {
                    let last = self
                        .opening(account)?
                        .and_then(|opening| balance_row(account, opening.last));
                    let last = last.filter(|row| row.sequence == sequence && matches(row));
                    return last.map(Some).ok_or(Error::Archived(sequence));
                }
                Step::Weary | Step::End => return Ok(None),
            }
        }
    }
}

/// What a change did to an account; `None` when it is not one of its changes.
pub(super) fn balance_row(account: AccountId, change: Change) -> Option<BalanceRow> {
    let (sequence, timestamp, cause, transfer, debit_after, credit_after) = match change {
        Change::Transfer(row) => (
            row.sequence,
            row.transfer.timestamp,
            Cause::Transfer,
            row.transfer,
            row.debit_after,
            row.credit_after,
        ),
        Change::Event(event) => match event.body {
            EventBody::TransferExpired {
                transfer,
                debit_after,
                credit_after,
            } => (
                event.sequence,
                event.timestamp,
                Cause::Expiry,
                transfer,
                debit_after,
                credit_after,
            ),
            _ => return None,
        },
    };
    let balances = match (transfer.debit_account_id, transfer.credit_account_id) {
        (debit, _) if debit == account => debit_after,
        (_, credit) if credit == account => credit_after,
        _ => return None,
    };
    Some(BalanceRow {
        sequence,
        timestamp,
        cause,
        transfer,
        balances,
    })
}
