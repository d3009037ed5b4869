//! Replays a transaction of typed legs.

use farthing_ledger::billing::wallet::Payee;
use farthing_ledger::billing::{
    self, Intent, Leg, Pay, Refund, Route, Settle, Share, ShareSize, Shortfall, Transaction,
};
use farthing_ledger::{AMOUNT_MAX, ItemResult, Transfer, TransferFlags, TransferId};

use super::NAMES;
use super::model::{Coin, Credit, Uses};
use super::replay::{Replay, Step, Terms, require};

/// `ticks` has one result for each transfer.
pub(super) fn replay(
    replay: &mut Replay<'_>,
    transaction: &Transaction<'_>,
    ticks: &[ItemResult],
) -> Step {
    let spenders = transaction.spenders.join(" ");
    let mut legs = Legs {
        replay,
        transaction,
        spenders: &spenders,
        ticks,
        count: 0,
    };
    transaction.legs.iter().try_for_each(|leg| legs.leg(leg))
}

struct Legs<'a, 'b> {
    replay: &'a mut Replay<'b>,
    transaction: &'a Transaction<'a>,
    spenders: &'a str,
    ticks: &'a [ItemResult],
    /// Transfers so far.
    count: usize,
}

fn terms(spender: &str, credit: billing::Credit, shortfall: Shortfall) -> Terms<'_> {
    Terms {
        spender,
        uses: match credit {
            billing::Credit::None => Uses::CashOnly,
            billing::Credit::Named => Uses::NamedGrants,
            billing::Credit::Any => Uses::AnyGrant,
        },
        up_to: matches!(shortfall, Shortfall::Collect | Shortfall::Debt),
        debt: shortfall == Shortfall::Debt,
        is_incurred: shortfall == Shortfall::Incurred,
        ..Terms::default()
    }
}

impl Legs<'_, '_> {
    /// The next transfer and its time.
    fn next(&mut self, route: Route, amount: u128) -> (Transfer, u64) {
        let transfer = Transfer {
            id: TransferId(self.transaction.id + self.count as u128),
            ..route.transfer(amount)
        };
        self.count += 1;
        (transfer, self.ticks[self.count - 1].timestamp)
    }

    fn leg(&mut self, leg: &Leg) -> Step {
        let route = leg.route;
        match &leg.intent {
            Intent::Pay(pay) => self.pay(route, pay),
            Intent::Settle(settle) => self.settle(route, settle),
            Intent::Refund(refund) => self.refund(route, refund),
            Intent::Hold(hold) => {
                let (mut transfer, now) = self.next(route, hold.amount);
                transfer.flags = TransferFlags::PENDING;
                let terms = Terms {
                    up_to: hold.collects,
                    ..terms(self.spenders, hold.credit, Shortfall::Decline)
                };
                self.replay.debit(&transfer, terms, now).map(drop)
            }
            Intent::Capture(capture) => {
                let ((transfer, now), amount) = (self.next(route, 0), capture.amount as usize);
                let hold = &self.replay.model.payments[&capture.hold.0];
                require(
                    hold.is_held && amount <= hold.amount,
                    "more captured than held",
                )?;
                self.replay
                    .capture(transfer.id, capture.hold, amount, now)?;
                self.shares(route, &capture.shares, amount, Shortfall::Decline)
            }
            Intent::Void(hold) => {
                let (transfer, now) = self.next(route, 0);
                self.replay.capture(transfer.id, *hold, 0, now)
            }
            Intent::Grant(grant) => {
                let (transfer, now) = self.next(route, grant.amount);
                let is_listed = |(id, name): &(u128, &str)| {
                    grant.payees.iter().any(|payee| match payee {
                        Payee::Account(account) => account.0 == *id,
                        Payee::Prefix(prefix) => name.starts_with(prefix),
                    })
                };
                let terms = Credit {
                    priority: grant.priority,
                    ends_at: grant.expiry + if grant.is_relative { now } else { 0 },
                    payees: NAMES
                        .into_iter()
                        .filter(is_listed)
                        .map(|(id, _)| id)
                        .collect(),
                    ..Credit::default()
                };
                self.replay.grant(&transfer, terms)
            }
            Intent::Revoke(grant) => {
                let (transfer, _) = self.next(route, 0);
                self.replay.revoke(transfer.id, *grant)
            }
            Intent::Expire(sweep) => {
                let (transfer, now) = self.next(route, 0);
                self.replay.sweep(transfer.id, sweep.grant, now)
            }
            Intent::Freeze => {
                let (_, now) = self.next(route, 0);
                self.replay.model.set_frozen(route.payee.0, true, now);
                Ok(())
            }
            Intent::Unfreeze => {
                let (_, now) = self.next(route, 0);
                self.replay.model.set_frozen(route.payer.0, false, now);
                Ok(())
            }
            Intent::Close(_) => panic!("the workloads close accounts with a closing hold"),
        }
    }

    fn pay(&mut self, route: Route, pay: &Pay) -> Step {
        let payers = std::iter::once(&route.payer).chain(&pay.fallbacks);
        let mut collected = 0;
        for (number, payer) in payers.enumerate() {
            let shortfall = match number < pay.fallbacks.len() {
                true => Shortfall::Collect,
                false => pay.shortfall,
            };
            let terms = Terms {
                suspense: pay.suspense.map(|account| account.0),
                ..terms(self.spenders, pay.credit, shortfall)
            };
            let rest = pay.amount - collected as u128;
            let (transfer, now) = self.next(route.between(*payer, route.payee), rest);
            collected += self.replay.debit(&transfer, terms, now)?;
            let model = &mut *self.replay.model;
            let coins = model.payments[&transfer.id.0].coins.clone();
            let is_listed =
                |coin| matches!(coin, Coin::Credit(id) if model.credit(id).payees.len() > 1);
            let is_listed = coins.into_iter().any(is_listed);
            model.reach("listed payee paid by credit", is_listed);
        }
        let model = &mut *self.replay.model;
        model.reach("frozen wallet paid", model.is_frozen(route.payee.0));
        self.shares(route, &pay.shares, collected, pay.shortfall)
    }

    /// One transfer: what an open hold covers, and then free funds.
    fn settle(&mut self, route: Route, settle: &Settle) -> Step {
        let ((transfer, now), cost) = (self.next(route, 0), settle.cost as usize);
        let model = &mut *self.replay.model;
        let hold = model.payments[&settle.hold.0].clone();
        require(
            model.settled.insert(settle.hold.0),
            "a hold was settled twice",
        )?;
        let mut coins = match hold.is_held {
            true => {
                model
                    .end_hold(settle.hold.0, cost.min(hold.amount), now)
                    .coins
            }
            false => Vec::new(),
        };
        let from_hold = coins.len();
        let mut terms = Terms {
            is_owed: true,
            spares_frozen: !settle.despite_freeze,
            ..terms(&hold.spender, settle.credit, settle.shortfall)
        };
        if hold.uses == Uses::CashOnly {
            terms.uses = Uses::CashOnly;
        }
        let (mut payment, room) = self.replay.draw(&transfer, cost - from_hold, terms, now)?;
        // The coins of each grant lie together, in the order of their first use, and cash is last.
        coins.append(&mut payment.coins);
        payment.coins.clone_from(&coins);
        let first_use = |coin: &Coin| coins.iter().position(|other| other == coin);
        payment
            .coins
            .sort_by_key(|coin| (*coin == Coin::Cash, first_use(coin)));
        let collected = coins.len();
        payment.amount = collected;
        self.replay
            .record(transfer.id, payment, from_hold + room, None)?;

        let model = &mut *self.replay.model;
        model.reach("settled below the hold", hold.is_held && cost < hold.amount);
        model.reach(
            "settled above the hold",
            hold.is_held && collected > hold.amount,
        );
        model.reach("settled after the hold", !hold.is_held && collected > 0);
        model.reach("settled with a shortfall", collected < cost);
        model.reach(
            "settled while frozen",
            model.is_frozen(hold.payer) && collected > 0,
        );
        self.shares(route, &settle.shares, collected, settle.shortfall)
    }

    /// Each share is rounded down, and gets at most what the earlier ones have left.
    fn shares(
        &mut self,
        route: Route,
        shares: &[Share],
        collected: usize,
        shortfall: Shortfall,
    ) -> Step {
        let mut left = collected as u128;
        for share in shares {
            let amount = left.min(match share.size {
                ShareSize::Percent(millionths) => {
                    collected as u128 * u128::from(millionths) / 100_000_000
                }
                ShareSize::Amount(amount) => amount,
            });
            left -= amount;
            let terms = Terms {
                uses: Uses::CashOnly,
                is_incurred: shortfall == Shortfall::Incurred,
                is_unlimited: true,
                is_owed: true,
                ..Terms::default()
            };
            let (transfer, now) = self.next(route.between(route.payee, share.recipient), amount);
            self.compare(&transfer, "wrong share")?;
            self.replay.debit(&transfer, terms, now)?;
            self.replay.model.reach("share paid", amount > 0);
        }
        Ok(())
    }

    /// A share is worth its proportion of the unrefunded payment, rounded down. Its recipient returns the difference.
    fn refund(&mut self, route: Route, refund: &Refund) -> Step {
        let asked = refund.amount.unwrap_or(AMOUNT_MAX);
        if refund.remainder.is_some() {
            let (transfer, now) = self.next(route, asked);
            self.count += 1;
            return self.replay.reverse(&transfer, refund.original.0, now);
        }
        let payment = &self.replay.model.payments[&refund.original.0];
        let (whole, before) = (payment.amount, payment.coins.len());
        let after = before - asked.min(before as u128) as usize;
        let terms = terms(self.spenders, billing::Credit::None, refund.shortfall);
        for share in &refund.shares {
            let paid = self.replay.model.payments[&share.transfer.0].amount;
            let worth = |unrefunded: usize| paid * unrefunded / whole.max(1);
            let amount = worth(before) - worth(after);
            let terms = Terms {
                refund_of: Some(share.transfer),
                is_unlimited: true,
                is_owed: amount == 0,
                ..terms
            };
            let (transfer, now) =
                self.next(route.between(share.recipient, route.payer), amount as u128);
            self.compare(&transfer, "wrong part of a share refunded")?;
            self.replay.debit(&transfer, terms, now)?;
            self.replay
                .model
                .reach("share refunded in part", (1..paid).contains(&amount));
        }
        let terms = Terms {
            refund_of: Some(refund.original),
            is_unlimited: refund.skips_limits,
            ..terms
        };
        let (transfer, now) = self.next(route, asked);
        self.replay.debit(&transfer, terms, now).map(drop)
    }

    fn compare(&self, expected: &Transfer, finding: &'static str) -> Step {
        let booked = self.replay.booked(expected.id);
        require(
            booked.is_none_or(|booked| booked.amount == expected.amount),
            finding,
        )
    }
}
