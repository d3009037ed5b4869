//! Predicts each result of one wallet from the ledger's order alone.

use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Terms {
    pub(super) amount: i64,
    pub(super) by_spender: bool,
    pub(super) cash_only: bool,
    /// No grant names its payee.
    pub(super) pays_unlisted: bool,
    /// 0 = no share. A hold has none.
    pub(super) share_percent: i64,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Settlement {
    pub(super) of: u64,
    pub(super) cost: i64,
    pub(super) is_incurred: bool,
    pub(super) share_percent: i64,
}

/// `of` is the time of the charge or hold.
#[derive(Clone, Copy, Debug)]
pub(super) enum Action {
    Charge(Terms),
    Incurred(Terms),
    Hold(Terms),
    Void {
        of: u64,
    },
    Settle(Settlement),
    /// Without an amount, it refunds the rest.
    Refund {
        of: u64,
        amount: Option<i64>,
        payee_bears: bool,
    },
    /// With a suspense account.
    TopUp(i64),
    /// The same for a wallet that does not exist.
    StrayTopUp(i64),
    /// An incurred refund of part of the first top-up.
    Chargeback(i64),
    SetFrozen(bool),
}

#[derive(Debug)]
pub(super) struct Call {
    pub(super) action: Action,
    pub(super) time: u64,
    pub(super) status: String,
    pub(super) cause: String,
    /// Of the transfers that are no shares.
    pub(super) amounts: Vec<i64>,
    pub(super) shares: Vec<i64>,
    pub(super) shortfall: i64,
    /// How much of each grant the ledger reported.
    pub(super) credit: [i64; 2],
    pub(super) names_spender: bool,
    pub(super) is_suspended: bool,
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Grant {
    pub(super) free: i64,
    pub(super) held: i64,
    /// What charges have taken from holds, in exchange for cash.
    pub(super) exchanged: i64,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Payment {
    terms: Terms,
    /// What it still has of the two grants.
    credit: [i64; 2],
    /// The grant that it used last, and so gives back first.
    last_grant: usize,
    unrefunded: i64,
    is_held: bool,
}

#[derive(Debug, Default)]
pub(super) struct Model {
    pub(super) cash: i64,
    /// The expiring grant, which was sold, and the lasting one.
    pub(super) grants: [Grant; 2],
    pub(super) expires_at: u64,
    /// What the account's limit and the spender's still admit.
    pub(super) room: [i64; 2],
    pub(super) is_frozen: bool,
    /// By the time of the charge or hold.
    pub(super) paid: BTreeMap<u64, Payment>,
    pub(super) reached: BTreeSet<&'static str>,
}

type Finding = Result<(), &'static str>;

fn require(holds: bool, finding: &'static str) -> Finding {
    holds.then_some(()).ok_or(finding)
}

fn share(terms: Terms) -> Option<i64> {
    (terms.share_percent > 0).then_some(terms.amount * terms.share_percent / 100)
}

impl Model {
    fn reach(&mut self, point: &'static str, is_reached: bool) {
        self.reached.extend(is_reached.then_some(point));
    }

    pub(super) fn apply(&mut self, call: &Call) -> Finding {
        self.reach(
            "wallets.expired",
            call.time >= self.expires_at && self.grants[0].free > 0,
        );
        match call.action {
            Action::Charge(_) | Action::Hold(_) if self.is_frozen => {
                self.reached.insert("wallets.declined_while_frozen");
                return require(
                    call.status == "debit_account_already_closed" && call.cause == "freeze",
                    "a freeze was ignored",
                );
            }
            Action::Charge(terms) | Action::Hold(terms) => return self.admit(call, terms),
            Action::Refund { .. } => {}
            _ => require(call.status == "ok", "what has happened was not recorded")?,
        }
        match call.action {
            Action::Charge(terms) | Action::Hold(terms) | Action::Incurred(terms) => {
                self.pay(call, terms)?
            }
            Action::Void { of } => _ = self.release(of)?,
            Action::Settle(settlement) => self.settle(call, settlement)?,
            Action::Refund {
                of,
                amount,
                payee_bears,
            } => self.refund(call, of, amount, payee_bears)?,
            Action::TopUp(amount) => {
                require(!call.is_suspended, "a top-up reached the wrong account")?;
                self.reach("wallets.topped_up_while_frozen", self.is_frozen);
                self.cash += amount;
            }
            Action::StrayTopUp(amount) => {
                require(
                    call.is_suspended && call.amounts == [amount],
                    "a top-up was lost",
                )?;
                self.reached.insert("wallets.suspended");
            }
            Action::Chargeback(amount) => {
                self.reach("wallets.charged_back_while_frozen", self.is_frozen);
                self.cash -= amount;
            }
            Action::SetFrozen(is_frozen) => self.is_frozen = is_frozen,
        }
        Ok(())
    }

    fn give_back(&mut self, amount: i64, credit: [i64; 2]) {
        self.cash += amount - credit[0] - credit[1];
        self.grants[0].free += credit[0];
        self.grants[1].free += credit[1];
    }

    fn rooms(&mut self, terms: Terms) -> &mut [i64] {
        &mut self.room[..=usize::from(terms.by_spender)]
    }

    fn first_usable(&self, call: &Call, terms: Terms) -> usize {
        if terms.cash_only || terms.pays_unlisted {
            2
        } else {
            usize::from(call.time >= self.expires_at)
        }
    }

    fn free_credit(&self, first: usize) -> i64 {
        self.grants[first..].iter().map(|grant| grant.free).sum()
    }

    fn admit(&mut self, call: &Call, terms: Terms) -> Finding {
        let has_room = self.rooms(terms).iter().all(|room| terms.amount <= *room);
        let has_funds =
            terms.amount <= self.free_credit(self.first_usable(call, terms)) + self.cash.max(0);
        if call.status != "ok" {
            self.reached.insert(if has_room {
                "wallets.drained"
            } else {
                "wallets.limited"
            });
            require(call.status == "exceeds_credits", "unexpected status")?;
            require(!has_room || !has_funds, "an affordable charge was declined")?;
            let unexpired = self.free_credit(self.first_usable(call, Terms::default()));
            let cause = if has_funds {
                "limit"
            } else if terms.amount <= unexpired + self.cash.max(0) {
                "unusable_credit"
            } else {
                "funds"
            };
            self.reach("wallets.unusable_credit", cause == "unusable_credit");
            return require(call.cause == cause, "a decline named the wrong cause");
        }
        require(has_room, "a limit was exceeded")?;
        require(has_funds, "more was spent than there was")?;
        self.pay(call, terms)
    }

    /// Ends a hold, unless it has ended. Returns its terms, and the amount and credit that it still reserved.
    fn release(&mut self, of: u64) -> Result<(Terms, i64, [i64; 2]), &'static str> {
        let hold = self
            .paid
            .get_mut(&of)
            .ok_or("a hold ends before it begins")?;
        let (terms, mut credit) = (hold.terms, hold.credit);
        if !std::mem::take(&mut hold.is_held) {
            return Ok((terms, 0, [0; 2]));
        }
        for (grant, part) in self.grants.iter_mut().zip(&mut credit) {
            let cash = grant.exchanged.min(*part);
            grant.exchanged -= cash;
            *part -= cash;
            grant.held -= *part;
        }
        self.give_back(terms.amount, credit);
        self.rooms(terms)
            .iter_mut()
            .for_each(|room| *room += terms.amount);
        Ok((terms, terms.amount, credit))
    }

    /// It takes the hold, and then what funds and limits allow.
    fn settle(&mut self, call: &Call, settlement: Settlement) -> Finding {
        let (cost, (hold, held, credit)) = (settlement.cost, self.release(settlement.of)?);
        // Held credit outlives its grant.
        let kept = if call.time >= self.expires_at {
            credit[0].min(cost)
        } else {
            0
        };
        self.grants[0].free -= kept;
        let captured = cost.min(held);
        let from_hold = self.take(call, hold, captured - kept, [kept, 0]);
        let mut rest = cost - captured;
        if !settlement.is_incurred {
            let funds = self.free_credit(self.first_usable(call, hold)) + self.cash.max(0);
            let rooms = self.rooms(hold).iter().map(|room| (room - captured).max(0));
            rest = rooms.fold(rest.min(funds), i64::min);
        }
        let credit = self.take(call, hold, rest, from_hold);
        let terms = Terms {
            amount: captured + rest,
            share_percent: settlement.share_percent,
            ..hold
        };
        require(
            call.shortfall == cost - terms.amount,
            "the wrong shortfall was reported",
        )?;
        self.reach("wallets.settled_while_frozen", self.is_frozen);
        self.reach("wallets.settled_below_hold", cost < held);
        self.reach("wallets.settled_above_hold", held > 0 && rest > 0);
        self.reach("wallets.settled_after_hold", held == 0);
        self.reach("wallets.shortfall", terms.amount < cost);
        let last_grant = usize::from(from_hold[0] > 0 || from_hold[1] == 0);
        self.record(call, settlement.of, terms, credit, last_grant)
    }

    /// Cash comes back before credit. A share is worth its proportion of the unrefunded payment, rounded down.
    fn refund(&mut self, call: &Call, of: u64, amount: Option<i64>, payee_bears: bool) -> Finding {
        let payment = self
            .paid
            .get_mut(&of)
            .ok_or("a refund precedes its charge")?;
        let (terms, before) = (payment.terms, payment.unrefunded);
        let amount = amount.unwrap_or(before);
        if amount > before || before == 0 {
            return require(
                call.status == "exceeds_refundable",
                "more was refunded than was paid",
            );
        }
        require(
            call.status == "ok" && call.amounts == [amount],
            "a refund was not made",
        )?;
        payment.unrefunded -= amount;
        let mut credit = [0; 2];
        for grant in [payment.last_grant, 1 - payment.last_grant] {
            let excess = payment.credit[0] + payment.credit[1] - payment.unrefunded;
            credit[grant] = excess.clamp(0, payment.credit[grant]);
            payment.credit[grant] -= credit[grant];
        }
        self.give_back(amount, credit);
        self.reach("wallets.credit_refunded", credit != [0; 2]);
        require(call.credit == credit, "credit became cash")?;

        let share = share(terms).filter(|_| !payee_bears);
        let returned = share
            .map(|share| share * before / terms.amount - share * (before - amount) / terms.amount);
        self.reach(
            "wallets.share_refunded_in_part",
            Some(0) < returned && returned < share,
        );
        require(
            call.shares == returned.as_slice(),
            "the wrong part of a share came back",
        )
    }

    fn pay(&mut self, call: &Call, terms: Terms) -> Finding {
        let credit = self.take(call, terms, terms.amount, [0; 2]);
        self.record(call, call.time, terms, credit, 1)
    }

    /// Pays `amount` unit by unit, and adds what each grant gave to `credit`.
    fn take(&mut self, call: &Call, terms: Terms, amount: i64, mut credit: [i64; 2]) -> [i64; 2] {
        let (first, is_hold) = (
            self.first_usable(call, terms),
            matches!(call.action, Action::Hold(_)),
        );
        for left in (1..=amount).rev() {
            let may_exchange = !is_hold && (self.cash > 0 || self.free_credit(first) < left);
            let mut usable = self.grants.iter_mut().zip(&mut credit).skip(first);
            let Some((grant, taken)) =
                usable.find(|(grant, _)| grant.free > 0 || (may_exchange && grant.held > 0))
            else {
                self.cash -= 1;
                continue;
            };
            *taken += 1;
            if grant.free > 0 {
                grant.free -= 1;
                grant.held += i64::from(is_hold);
            } else {
                grant.held -= 1;
                grant.exchanged += 1;
                self.cash -= 1;
                self.reached.insert("wallets.held_credit_spent");
            }
        }
        credit
    }

    fn record(
        &mut self,
        call: &Call,
        of: u64,
        terms: Terms,
        credit: [i64; 2],
        last_grant: usize,
    ) -> Finding {
        let is_held = matches!(call.action, Action::Hold(_));
        let share = share(terms).filter(|_| !is_held);
        require(
            call.amounts == [terms.amount],
            "the wrong amount was charged",
        )?;
        require(call.shares == share.as_slice(), "the wrong share was paid")?;
        self.reach("wallets.shared", share > Some(0));
        require(call.credit <= credit, "expired or absent credit was spent")?;
        require(call.credit == credit, "usable credit was passed over")?;
        require(
            call.names_spender == terms.by_spender,
            "the wrong spender was named",
        )?;
        self.rooms(terms)
            .iter_mut()
            .for_each(|room| *room -= terms.amount);
        let payment = Payment {
            terms,
            credit,
            last_grant,
            unrefunded: terms.amount,
            is_held,
        };
        self.paid.insert(of, payment);
        self.reach(
            "wallets.split",
            (1..terms.amount).contains(&(credit[0] + credit[1])),
        );
        self.reach(
            "wallets.incurred_above_limit",
            self.room.iter().any(|room| *room < 0),
        );
        self.reach("wallets.debt", self.cash < 0);
        Ok(())
    }
}
