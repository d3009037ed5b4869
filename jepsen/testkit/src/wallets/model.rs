//! A naive model of wallets. Every unit of money is a coin that knows its grant, and limits are recounted from all payments.

use std::collections::BTreeMap;

use farthing_ledger::NS_PER_S;
use farthing_ledger::billing::wallet::Period;

use super::{TEAM, WALLET};

/// More than any amount of the workload.
pub(super) const PLENTY: usize = 1 << 30;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Coin {
    Cash,
    Credit(u128),
}

#[derive(Clone, Debug)]
pub(super) struct Credit {
    pub(super) id: u128,
    pub(super) wallet: u128,
    pub(super) left: usize,
    pub(super) priority: u8,
    /// ns. Zero once it was revoked or displaced.
    pub(super) ends_at: u64,
    pub(super) payee: Option<u128>,
}

#[derive(Clone, Default, Debug)]
pub(super) struct Payment {
    pub(super) payer: u128,
    pub(super) payee: u128,
    pub(super) spender: String,
    pub(super) time: u64,
    /// What it counts against limits.
    pub(super) counted: usize,
    /// In spending order, without those that were given back.
    pub(super) coins: Vec<Coin>,
    pub(super) is_held: bool,
}

#[derive(Clone, Default, Debug)]
pub(super) struct Model {
    pub(super) cash: BTreeMap<u128, i128>,
    pub(super) overdrafts: BTreeMap<u128, i128>,
    /// In spending order.
    pub(super) credits: Vec<Credit>,
    /// When each was first set, and its amount.
    pub(super) limits: BTreeMap<(u128, String, Period), (u64, usize)>,
    pub(super) payments: BTreeMap<u128, Payment>,
}

fn window(period: Period, time: u64) -> u64 {
    match period {
        Period::Hour => time / NS_PER_S / 3_600,
        Period::Day => time / NS_PER_S / 86_400,
        Period::Lifetime => 0,
        Period::Week | Period::Month => panic!("the workload has no limit per {period:?}"),
    }
}

impl Model {
    pub(super) fn credit(&mut self, id: u128) -> &mut Credit {
        self.credits
            .iter_mut()
            .find(|credit| credit.id == id)
            .unwrap()
    }

    pub(super) fn grant(&mut self, new: Credit, now: u64) {
        let mut live = self
            .credits
            .iter()
            .filter(|credit| credit.wallet == new.wallet && now < credit.ends_at);
        let is_held = |id| {
            self.payments
                .values()
                .any(|payment| payment.is_held && payment.coins.contains(&Coin::Credit(id)))
        };
        if live.clone().count() == 16
            && let Some(spent) = live.find(|credit| credit.left == 0 && !is_held(credit.id))
        {
            self.credit(spent.id).ends_at = 0;
        }
        self.credits.push(new);
        self.credits
            .sort_by_key(|credit| (credit.priority, credit.ends_at));
    }

    pub(super) fn usable_credit(&self, payment: &Payment) -> Vec<Coin> {
        self.credits
            .iter()
            .filter(|credit| credit.wallet == payment.payer && payment.time < credit.ends_at)
            .filter(|credit| credit.payee.is_none_or(|payee| payee == payment.payee))
            .flat_map(|credit| vec![Coin::Credit(credit.id); credit.left])
            .collect()
    }

    pub(super) fn usable_cash(&self, account: u128) -> usize {
        let of = |amounts: &BTreeMap<u128, i128>| amounts.get(&account).copied().unwrap_or(0);
        match account {
            WALLET | TEAM => (of(&self.cash) + of(&self.overdrafts)).max(0) as usize,
            _ => PLENTY,
        }
    }

    /// The most that all limits admit.
    pub(super) fn room(&self, new: &Payment) -> usize {
        let rooms =
            self.limits
                .iter()
                .filter_map(|((account, spender, period), (since, amount))| {
                    let binds = |payment: &&Payment| {
                        payment.payer == *account
                            && (spender.is_empty() || payment.spender == *spender)
                            && payment.time >= *since
                            && window(*period, payment.time) == window(*period, new.time)
                    };
                    let counted = self
                        .payments
                        .values()
                        .filter(binds)
                        .map(|payment| payment.counted);
                    binds(&new).then(|| amount.saturating_sub(counted.sum()))
                });
        rooms.min().unwrap_or(PLENTY)
    }

    pub(super) fn pay(&mut self, id: u128, payment: Payment) {
        for coin in &payment.coins {
            match coin {
                Coin::Cash => *self.cash.entry(payment.payer).or_default() -= 1,
                Coin::Credit(grant) => self.credit(*grant).left -= 1,
            }
        }
        self.payments.insert(id, payment);
    }

    pub(super) fn receive(&mut self, account: u128, coins: Vec<Coin>) {
        for coin in coins {
            match coin {
                Coin::Cash => *self.cash.entry(account).or_default() += 1,
                Coin::Credit(grant) => self.credit(grant).left += 1,
            }
        }
    }

    /// Returns the last `count` coins of a payment to its payer.
    pub(super) fn give_back(&mut self, id: u128, count: usize) {
        let payment = self.payments.get_mut(&id).unwrap();
        let (payer, coins) = (
            payment.payer,
            payment.coins.split_off(payment.coins.len() - count),
        );
        self.receive(payer, coins);
    }

    /// Ends a hold, and returns its capture.
    pub(super) fn end_hold(&mut self, id: u128, captured: usize) -> Payment {
        self.give_back(id, self.payments[&id].coins.len() - captured);
        self.receive(self.payments[&id].payee, vec![Coin::Cash; captured]);
        let hold = self.payments.get_mut(&id).unwrap();
        (hold.is_held, hold.counted) = (false, captured);
        Payment {
            counted: 0,
            ..hold.clone()
        }
    }
}
