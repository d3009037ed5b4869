//! Open holds, and what ended a hold. Holds from below feature level 2 are not indexed, and are found in account histories.

use std::ops::ControlFlow;
use std::time::Instant;

use farthing_ledger::{
    AccountFlags, AccountId, Order, Pending, PendingStatus, Transfer, TransferFlags, TransferId,
};

use super::balances::balance_row;
use super::walk::Walk;
use super::{Cause, Effort, Mark, Page, Paging, Span};
use crate::error::Error;
use crate::reader::{Change, Reader};
use crate::rows::pruned::Kept;
use crate::rows::user_data::{Field, Of};
use crate::rows::{billing, current, family, u64_key};
use crate::window::ListKey;

impl Reader {
    /// The post or void of a hold. The search for an unindexed one gives up at `until`.
    pub fn resolver(&self, hold: &Pending, until: Instant) -> Result<Option<Transfer>, Error> {
        let Transfer {
            id,
            debit_account_id,
            credit_account_id,
            ..
        } = hold.transfer;
        let index = [ListKey::UserData(Field::Bits128, Of::Holds, id.0)];
        let histories = [debit_account_id, credit_account_id].map(|it| ListKey::History(it.0));
        let whole = Span {
            low: hold.sequence + 1,
            high: self.applied().clock.sequence,
        };
        let retained = Span {
            low: whole.low.max(self.pruned_sequence() + 1),
            ..whole
        };
        let pruned = Span {
            high: self.pruned_sequence(),
            ..whole
        };
        let mut searches = vec![
            (&index[..], retained),
            (&histories, retained),
            (&histories, pruned),
        ];
        if hold.sequence > self.holds_indexed_after()? {
            searches.remove(1);
        }
        for (lists, span) in searches {
            let mut paging = Paging {
                order: Order::Forward,
                after: None,
                limit: 16,
                until,
            };
            loop {
                let mut found = None;
                let walk = Walk::open(self, lists, paging.order, span.behind(&paging))?;
                let page = self.walk_changes(walk, &paging, |change| match change {
                    Change::Transfer(row) if row.transfer.pending_id == id => {
                        found = Some(row.transfer);
                        ControlFlow::Break(())
                    }
                    _ => ControlFlow::Continue(None::<()>),
                })?;
                if found.is_some() {
                    return Ok(found);
                }
                paging.after = page.next;
                if page.next.is_none() || Instant::now() >= until {
                    break;
                }
            }
        }
        Ok(None)
    }

    /// An account's open holds. `paging` must be reversed.
    pub fn open_holds(&self, account: AccountId, paging: &Paging) -> Result<Page<Pending>, Error> {
        let flushed = self.committed_sequence();
        let unindexed = self.holds_indexed_after()?.min(flushed);
        let pruned = self.pruned_sequence().min(unindexed);
        let mut high = Span {
            low: 1,
            high: self.applied().clock.sequence,
        }
        .behind(paging)
        .high;
        let mut rows = vec![];
        while high > 0 {
            let part = Paging {
                limit: paging.limit - rows.len(),
                ..*paging
            };
            let low = [flushed, unindexed, pruned]
                .into_iter()
                .find(|end| *end < high)
                .unwrap_or(0)
                + 1;
            let page = match high > unindexed && high <= flushed {
                true => self.indexed_holds(account, high, part.limit)?,
                false if high <= pruned => self.kept_holds(account, high, &part)?,
                false => self.holds_in_history(account, Span { low, high }, &part)?,
            };
            let holds = self.pendings(&page.rows)?.into_iter().flatten();
            rows.extend(holds.filter(|it| it.status == PendingStatus::Pending));
            high = page.next.map_or(low, |it| it.sequence).saturating_sub(1);
            if rows.len() >= paging.limit || Instant::now() >= paging.until {
                break;
            }
        }
        Ok(Page {
            rows,
            next: (high > 0).then(|| Mark::at(high + 1)),
        })
    }

    fn indexed_holds(
        &self,
        account: AccountId,
        high: u64,
        limit: usize,
    ) -> Result<Page<TransferId>, Error> {
        let malformed = || Error::damaged("open holds", "malformed row");
        let mut options = self.options();
        // Without a bound the iterator would step over the deleted rows of other accounts.
        options.set_iterate_lower_bound(billing::open_hold_key(account, 0));
        let mut rows = self
            .database()
            .db()?
            .raw_iterator_cf_opt(self.database().family(family::CURRENT)?, options);
        rows.seek_for_prev(billing::open_hold_key(account, high));
        let mut page = Page::empty();
        while let Some((key, value)) = rows.item() {
            page.rows.push(TransferId(u128::from_le_bytes(
                value.try_into().map_err(|_| malformed())?,
            )));
            if page.rows.len() >= limit {
                page.next = Some(Mark::at(
                    key.get(17..).and_then(u64_key).ok_or_else(malformed)?,
                ));
                break;
            }
            rows.prev();
        }
        rows.status().map_err(Error::database("read open holds"))?;
        Ok(page)
    }

    /// The unindexed holds up to the pruned sequence `high` that were open when they were pruned.
    fn kept_holds(
        &self,
        account: AccountId,
        high: u64,
        paging: &Paging,
    ) -> Result<Page<TransferId>, Error> {
        let (mut page, mut effort) = (Page::empty(), Effort::new(paging));
        if self.pruned().replayed.unindexed_holds == 0 {
            return Ok(page);
        }
        let mut rows = self.iterator(family::CURRENT, false)?;
        rows.seek_for_prev(Kept::key(high));
        while let Some((key @ [current::TAG_KEPT, ..], value)) = rows.item() {
            let kept = Kept::read(key, value)
                .ok_or_else(|| Error::damaged("kept change", "malformed row"))?;
            let sequence = kept.change.sequence();
            page.rows.extend(
                balance_row(account, kept.change)
                    .filter(|_| kept.is_open)
                    .map(|row| row.transfer.id),
            );
            if page.rows.len() >= paging.limit || effort.spent(1) {
                page.next = Some(Mark::at(sequence));
                break;
            }
            rows.prev();
        }
        rows.status().map_err(Error::database("read open holds"))?;
        Ok(page)
    }

    fn holds_in_history(
        &self,
        account: AccountId,
        span: Span,
        paging: &Paging,
    ) -> Result<Page<TransferId>, Error> {
        let walk = Walk::open(self, &[ListKey::History(account.0)], Order::Reversed, span)?;
        // Flushed history is unbounded, so the walk stops where nothing was pending. That can miss only holds without an amount,
        // which matter when they close the account.
        let may_stop = span.high <= self.committed_sequence()
            && self
                .account(account)?
                .is_some_and(|it| !it.flags.contains(AccountFlags::CLOSED));
        let mut is_done = false;
        let page = self.walk_changes(walk, paging, |change| {
            let Some(row) = balance_row(account, change) else {
                return ControlFlow::Continue(None);
            };
            let is_hold =
                row.cause == Cause::Transfer && row.transfer.flags.contains(TransferFlags::PENDING);
            is_done = may_stop
                && !is_hold
                && row.balances.debits_pending == 0
                && row.balances.credits_pending == 0;
            match is_done {
                true => ControlFlow::Break(()),
                false => ControlFlow::Continue(is_hold.then_some(row.transfer.id)),
            }
        })?;
        Ok(Page {
            next: page.next.filter(|_| !is_done),
            ..page
        })
    }
}
