//! Predicts each result of one wallet from the ledger's order alone.

use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Terms {
    pub(super) amount: i64,
    pub(super) by_spender: bool,
    pub(super) cash_only: bool,
}

/// `of` is the time of the original.
#[derive(Clone, Copy, Debug)]
pub(super) enum Action {
    Charge(Terms),
    Incurred(Terms),
    Hold(Terms),
    /// An incurred settlement.
    Settle {
        of: u64,
        cost: i64,
    },
    /// In full.
    Refund {
        of: u64,
    },
    /// With a suspense account.
    TopUp(i64),
    /// An incurred refund of part of the first top-up.
    Chargeback(i64),
    SetFrozen(bool),
}

#[derive(Debug)]
pub(super) struct Call {
    pub(super) action: Action,
    pub(super) time: u64,
    pub(super) status: String,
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

#[derive(Debug, Default)]
pub(super) struct Model {
    pub(super) cash: i64,
    /// The expiring grant, which was sold, and the lasting one.
    pub(super) grants: [Grant; 2],
    pub(super) expires_at: u64,
    /// What the account's limit and the spender's still admit.
    pub(super) room: [i64; 2],
    pub(super) is_frozen: bool,
    /// Each charge and hold, with what it took from the two grants.
    pub(super) paid: BTreeMap<u64, (Terms, [i64; 2])>,
    pub(super) reached: BTreeSet<&'static str>,
}

type Finding = Result<(), &'static str>;

fn require(holds: bool, finding: &'static str) -> Finding {
    holds.then_some(()).ok_or(finding)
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
            Action::Charge(_) | Action::Hold(_) | Action::Refund { .. } if self.is_frozen => {
                return require(
                    call.status.ends_with("_account_already_closed"),
                    "a freeze was ignored",
                );
            }
            Action::Charge(terms) | Action::Hold(terms) => return self.admit(call, terms),
            _ => require(call.status == "ok", "what has happened was not recorded")?,
        }
        match call.action {
            Action::Charge(terms) | Action::Hold(terms) | Action::Incurred(terms) => {
                self.pay(call, terms)?
            }
            Action::Settle { of, cost } => self.settle(call, of, cost)?,
            Action::Refund { of } => {
                let (terms, credit) = self
                    .paid
                    .remove(&of)
                    .ok_or("a refund precedes its charge")?;
                self.give_back(terms.amount, credit);
                self.reach("wallets.credit_refunded", credit != [0; 2]);
                require(call.credit == credit, "credit became cash")?;
            }
            Action::TopUp(amount) => {
                require(
                    call.is_suspended == self.is_frozen,
                    "a top-up reached the wrong account",
                )?;
                self.reach("wallets.suspended", self.is_frozen);
                self.cash += if self.is_frozen { 0 } else { amount };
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
        if terms.cash_only {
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
            return require(!has_room || !has_funds, "an affordable charge was declined");
        }
        require(has_room, "a limit was exceeded")?;
        require(has_funds, "more was spent than there was")?;
        self.pay(call, terms)
    }

    fn settle(&mut self, call: &Call, of: u64, cost: i64) -> Finding {
        let (hold, mut credit) = self
            .paid
            .remove(&of)
            .ok_or("a settlement precedes its hold")?;
        for (grant, part) in self.grants.iter_mut().zip(&mut credit) {
            let cash = grant.exchanged.min(*part);
            grant.exchanged -= cash;
            *part -= cash;
            grant.held -= *part;
        }
        self.give_back(hold.amount, credit);
        self.rooms(hold)
            .iter_mut()
            .for_each(|room| *room += hold.amount);
        self.reach("wallets.settled_while_frozen", self.is_frozen);
        // Held credit outlives its grant.
        let kept = if call.time >= self.expires_at {
            credit[0].min(cost)
        } else {
            0
        };
        self.grants[0].free -= kept;
        let captured = cost.min(hold.amount);
        let credit = self.take(call, hold, captured - kept, [kept, 0]);
        let credit = self.take(call, hold, cost - captured, credit);
        self.record(
            call,
            Terms {
                amount: cost,
                ..hold
            },
            credit,
        )
    }

    fn pay(&mut self, call: &Call, terms: Terms) -> Finding {
        let credit = self.take(call, terms, terms.amount, [0; 2]);
        self.record(call, terms, credit)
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

    fn record(&mut self, call: &Call, terms: Terms, credit: [i64; 2]) -> Finding {
        require(call.credit <= credit, "expired or absent credit was spent")?;
        require(call.credit == credit, "usable credit was passed over")?;
        require(
            call.names_spender == terms.by_spender,
            "the wrong spender was named",
        )?;
        self.rooms(terms)
            .iter_mut()
            .for_each(|room| *room -= terms.amount);
        self.paid.insert(call.time, (terms, credit));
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
