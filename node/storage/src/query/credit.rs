//! The granted credit in a wallet's balance at a past point of the log.

use std::ops::ControlFlow;

use farthing_ledger::billing::Row;
use farthing_ledger::billing::wallet::{DrawKind, Notice, PostedCredit, Wallet};
use farthing_ledger::{Account, AccountId, Order, Record};

use super::sums::is_settled;
use super::walk::Walk;
use super::{BalanceRow, Mark, Paging, Span};
use crate::reader::Change;
use crate::rows::catalog::Topic;
use crate::rows::current::record_key;
use crate::window::ListKey;
use crate::{Error, Reader};

/// Whether no hold or sweep can keep credit of a grant that has ended.
fn is_at_rest(account: &Account, wallet: &Wallet) -> bool {
    account.debits_pending == 0 && wallet.lapsed == 0
}

impl Reader {
    /// The newest row of a wallet that applies once it has these posted debits, at this sequence.
    pub(crate) fn posted_credit_row(
        &self,
        account: AccountId,
        sequence: u64,
        debits_posted: u128,
    ) -> Result<Option<PostedCredit>, Error> {
        let key = |sequence, time| record_key(&Row::PostedCredit(account, sequence, time).key());
        let read =
            |_: &[u8], value: &[u8]| PostedCredit::from_bytes(&Record::from_bytes(value)?.value);
        // A point can lie within an edge's settlement, whose row describes its end.
        self.current_rows_between(&key(sequence, u64::MAX), key(0, 0), read)?
            .find(|row| {
                !row.as_ref()
                    .is_ok_and(|row| row.debits_posted > debits_posted)
            })
            .transpose()
    }

    /// The credit after one of the account's changes. `None` if that is from below feature level 4, and needs a replay.
    pub fn posted_credit(
        &self,
        account: &Account,
        change: &BalanceRow,
    ) -> Result<Option<PostedCredit>, Error> {
        let debits = change.balances.debits_posted;
        if let Some(row) = self.posted_credit_row(account.id, change.sequence, debits)? {
            return Ok(Some(row.after(debits)));
        }
        // A wallet that has been idle since then may never get a row.
        let (wallet, extension) = self.whole_wallet(account)?;
        let is_idle = account.balances() == change.balances && is_at_rest(account, &wallet);
        Ok(is_idle.then(|| PostedCredit::of(account, &wallet, &extension)))
    }

    /// The credit now, without reading any history. `None` if the wallet's row is from below feature level 4, and does not tell.
    pub fn current_credit(&self, account: &Account) -> Result<Option<PostedCredit>, Error> {
        let (wallet, extension) = self.whole_wallet(account)?;
        let is_known = extension.ended_held.is_some() || is_at_rest(account, &wallet);
        Ok(is_known.then(|| PostedCredit::of(account, &wallet, &extension)))
    }

    /// Continues to replay the account's draws up to sequence `high`, and returns where to go on.
    pub fn replay_credit(
        &self,
        account: AccountId,
        credit: &mut PostedCredit,
        high: u64,
        paging: &Paging,
    ) -> Result<Option<Mark>, Error> {
        let low = match paging.after {
            Some(mark) => Some(mark.sequence.saturating_add(1)),
            None => self.first_grant(account, high)?,
        };
        let Some(low) = low else { return Ok(None) };
        let history = [ListKey::History(account.0)];
        let walk = Walk::open(self, &history, Order::Forward, Span { low, high })?;
        let page = self.walk_changes(walk, paging, |change| {
            ControlFlow::Continue(match change {
                Change::Transfer(row) if is_settled(&row.transfer) => Some(row.transfer),
                _ => None,
            })
        })?;
        for transfer in page.rows {
            let draw = self.draw(transfer.id)?.unwrap_or_default();
            let wallet = match draw.kind {
                DrawKind::Granted | DrawKind::Restored => transfer.credit_account_id,
                _ => transfer.debit_account_id,
            };
            if wallet == account {
                credit.replay(&draw);
            }
        }
        Ok(page.next)
    }

    /// The sequence of the transfer of the account's first grant, if it is at most `high`. Its event follows it.
    fn first_grant(&self, account: AccountId, high: u64) -> Result<Option<u64>, Error> {
        let events = [ListKey::Catalog(Topic::Party(account))];
        let span = Span {
            low: 1,
            high: high + 1,
        };
        let mut walk = Walk::open(self, &events, Order::Forward, span)?;
        while let Some(posting) = walk.next_posting()? {
            if let Change::Event(event) = self.change_at(posting)?
                && matches!(Notice::of(&event), Some((wallet, Notice::Granted(_))) if wallet == account)
            {
                return Ok(Some(event.sequence - 1));
            }
        }
        Ok(None)
    }
}
