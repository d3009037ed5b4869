//! The balance that the bank's reports support: the last closing balance, plus the credits reported since, less every debit that
//! the bank has reported or is going to.

use serde::{Deserialize, Serialize};

use super::{Cash, Day, Error, Item, Kind, RETURNS, STATED};
use crate::workflow::books::{incoming_account, rail_account};

/// The minor units of the cash account that orders must leave alone, as of the last poll.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Blocked {
    pub(crate) for_moves: i128,
    /// Payouts may also use an overdraft, and funding that an operator has recorded.
    pub(crate) for_payouts: i128,
}

impl Item {
    /// The credit that the bank has booked after the last statement, and the ledger too. A return notice is no booking.
    fn confirmed_credit(&self, stated_until: Day) -> i128 {
        if self.bank_day <= stated_until || self.suspended != 0 {
            return 0;
        }
        let credits = self
            .views
            .iter()
            .filter(|(view, _)| *view != RETURNS)
            .map(|(_, flow)| flow.credit);
        (credits.max().unwrap_or(0).min(self.expected().credit) - self.view(STATED).credit).max(0)
    }

    /// What it adds to the closing balance.
    fn confirmed(&self, stated_until: Day) -> i128 {
        let reported = self.reported().debit;
        let booked = match self.kind {
            Kind::Opening | Kind::Gap => return 0,
            Kind::Accrual => return -self.difference().max(0),
            _ if self.is_rejected => 0,
            Kind::Order | Kind::Payout => self.booked.debit,
            _ => -self.booked.net(),
        };
        // Its reservation still stands for this debit.
        let is_reserved =
            (self.is_due || self.is_booking) && self.booked.debit == 0 && !self.is_rejected;
        let reserved = if is_reserved {
            self.amount.min(reported)
        } else {
            0
        };
        if self.is_final(stated_until) {
            return reserved;
        }
        reserved + self.confirmed_credit(stated_until)
            - (reported.max(booked) - self.view(STATED).debit)
    }

    fn unreported_funding(&self, stated_until: Day) -> i128 {
        if self.kind != Kind::Transfer || self.is_final(stated_until) {
            return 0;
        }
        (-self.difference() - self.confirmed_credit(stated_until)).max(0)
    }

    /// A return that a worker is about to book, although no entry shows it yet.
    fn announced_return(&self) -> i128 {
        let entries = self
            .views
            .iter()
            .filter(|(view, _)| *view != RETURNS)
            .map(|(_, flow)| flow.credit);
        let unlisted = self.view(RETURNS).credit - entries.fold(self.booked.credit, i128::max);
        if self.is_due { unlisted.max(0) } else { 0 }
    }
}

impl Cash<'_> {
    fn sum(&self, amount: impl Fn(&Item, Day) -> i128) -> i128 {
        self.open_items()
            .map(|(_, item)| amount(item, self.head.statements.day))
            .sum()
    }

    fn confirmed(&self) -> Option<i128> {
        Some(self.head.statements.closing()? + self.sum(Item::confirmed))
    }

    /// The part of our balance that no report supports, without the money that is on its way in.
    pub(crate) async fn unconfirmed(&self) -> Result<i128, Error> {
        let balance = self
            .balance_of(|account, ledger| account != incoming_account(self.rail, ledger))
            .await?;
        Ok((balance - self.confirmed().unwrap_or(0)).max(0))
    }

    /// How much less the bank has than timing explains.
    pub(crate) fn missing(&self) -> i128 {
        let statements = &self.head.statements;
        let gap = statements
            .closing()
            .map_or(0, |closing| closing - statements.running);
        let exceptions = self.sum(|item, day| {
            if item.is_moving() {
                0
            } else {
                item.exception(day)
            }
        });
        (-gap - exceptions).max(0)
    }

    /// Puts [`Blocked`] into the head, so that sending an order does not need the open items.
    pub(crate) async fn publish_blocked(&mut self) -> Result<(), Error> {
        let Some(confirmed) = self.confirmed() else {
            return Ok(());
        };
        let balance = self
            .balance_of(|account, ledger| account == rail_account(self.rail, ledger))
            .await?;
        // The figure must still hold once these credits are booked, because the next update can be far away.
        let coming = self.sum(|item, _| item.announced_return() + item.unbooked_arrival().max(0));
        let unconfirmed = balance + coming - confirmed;
        let allowance = self.sum(Item::unreported_funding) + i128::from(self.head.overdraft);
        self.head.blocked = Blocked {
            for_moves: unconfirmed.max(0),
            for_payouts: (unconfirmed - allowance).max(0),
        };
        Ok(())
    }
}
