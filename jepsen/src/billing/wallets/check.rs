//! Predicts each result of one wallet from the ledger's order alone.

use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Copy, Debug)]
pub(super) enum Action {
    Charge {
        amount: u64,
        by_spender: bool,
        cash_only: bool,
    },
    /// Refunds the charge at this time in full.
    Refund { of: u64 },
}

#[derive(Debug)]
pub(super) struct Call {
    pub(super) action: Action,
    pub(super) time: u64,
    pub(super) status: String,
    /// How much of it the ledger reported as credit.
    pub(super) credit: u64,
}

#[derive(Debug, Default)]
pub(super) struct Model {
    pub(super) cash: u64,
    /// Of the expiring grant, and of the lasting one.
    pub(super) credit: [u64; 2],
    pub(super) expires_at: u64,
    /// What the account's limit and the spender's still admit.
    pub(super) room: [u64; 2],
    /// What each charge took from the two grants and from cash.
    pub(super) paid: BTreeMap<u64, [u64; 3]>,
    pub(super) reached: BTreeSet<&'static str>,
}

fn require(holds: bool, finding: &'static str) -> Result<(), &'static str> {
    holds.then_some(()).ok_or(finding)
}

impl Model {
    pub(super) fn apply(&mut self, call: &Call) -> Result<(), &'static str> {
        if call.time >= self.expires_at && std::mem::take(&mut self.credit[0]) > 0 {
            self.reached.insert("wallets.expired");
        }
        match call.action {
            Action::Charge {
                amount,
                by_spender,
                cash_only,
            } => self.charge(call, amount, 1 + usize::from(by_spender), cash_only),
            Action::Refund { of } => {
                let [expiring, lasting, cash] = self
                    .paid
                    .remove(&of)
                    .ok_or("a refund precedes its charge")?;
                require(call.status == "ok", "a refund was declined")?;
                self.credit = [self.credit[0] + expiring, self.credit[1] + lasting];
                self.cash += cash;
                self.reached
                    .extend((call.credit > 0).then_some("wallets.credit_refunded"));
                require(call.credit == expiring + lasting, "credit became cash")
            }
        }
    }

    fn charge(
        &mut self,
        call: &Call,
        amount: u64,
        limits: usize,
        cash_only: bool,
    ) -> Result<(), &'static str> {
        let usable = if cash_only { [0, 0] } else { self.credit };
        let expiring = usable[0].min(amount);
        let lasting = usable[1].min(amount - expiring);
        let cash = amount - expiring - lasting;
        let has_room = self.room[..limits].iter().all(|room| amount <= *room);
        if call.status != "ok" {
            self.reached.insert(if has_room {
                "wallets.drained"
            } else {
                "wallets.limited"
            });
            require(call.status == "exceeds_credits", "unexpected status")?;
            return require(
                !has_room || cash > self.cash,
                "an affordable charge was declined",
            );
        }
        require(has_room, "a limit was exceeded")?;
        require(
            call.credit <= expiring + lasting,
            "expired or absent credit was spent",
        )?;
        require(
            call.credit == expiring + lasting,
            "cash was spent before credit",
        )?;
        self.cash = self
            .cash
            .checked_sub(cash)
            .ok_or("more cash was spent than there was")?;
        self.credit = [self.credit[0] - expiring, self.credit[1] - lasting];
        self.room[..limits]
            .iter_mut()
            .for_each(|room| *room -= amount);
        self.paid.insert(call.time, [expiring, lasting, cash]);
        self.reached
            .extend((cash > 0 && cash < amount).then_some("wallets.split"));
        Ok(())
    }
}
