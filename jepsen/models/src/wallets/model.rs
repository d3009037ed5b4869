//! A naive model of wallets. Every unit of money is a coin that knows its grant, and limits are recounted from all payments.

use std::collections::{BTreeMap, BTreeSet};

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

#[derive(Clone, Default, Debug)]
pub(super) struct Credit {
    pub(super) id: u128,
    pub(super) wallet: u128,
    pub(super) left: usize,
    pub(super) refundable: usize,
    pub(super) priority: u8,
    /// ns. Zero once it was revoked or swept.
    pub(super) ends_at: u64,
    /// Empty if it may pay any account.
    pub(super) payees: Vec<u128>,
    /// Coins that holds list, but that charges have exchanged for cash.
    pub(super) exchanged: usize,
    /// What its remainder account has.
    pub(super) forfeited: usize,
    /// Cash that its refunds took.
    pub(super) paid_back: usize,
}

/// The grants that a payment may use.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub(super) enum Uses {
    CashOnly,
    NamedGrants,
    #[default]
    AnyGrant,
}

#[derive(Clone, Default, Debug)]
pub(super) struct Payment {
    pub(super) payer: u128,
    pub(super) payee: u128,
    /// Spaces separate its labels.
    pub(super) spender: String,
    pub(super) time: u64,
    pub(super) uses: Uses,
    /// What it moved or reserved, before any refund.
    pub(super) amount: usize,
    /// What it counts against limits.
    pub(super) counted: usize,
    /// In spending order, without those that were given back.
    pub(super) coins: Vec<Coin>,
    pub(super) is_held: bool,
    /// While it is held, its payee is closed.
    pub(super) closes: bool,
}

#[derive(Clone, Default, Debug)]
pub(super) struct Model {
    pub(super) cash: BTreeMap<u128, i128>,
    pub(super) overdrafts: BTreeMap<u128, i128>,
    /// In spending order.
    pub(super) credits: Vec<Credit>,
    /// When each was first set, and its amount.
    pub(super) limits: BTreeMap<(u128, String, Period), (u64, usize)>,
    /// When each limit's counter was last set, and to what.
    pub(super) counters: BTreeMap<(u128, String, Period), (u64, usize)>,
    pub(super) payments: BTreeMap<u128, Payment>,
    /// The start and end of each account's freezes, ns. The current one ends at `u64::MAX`.
    pub(super) freezes: BTreeMap<u128, Vec<(u64, u64)>>,
    /// The holds that a typed leg has settled.
    pub(super) settled: BTreeSet<u128>,
    pub(super) reached: BTreeSet<&'static str>,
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

    pub(super) fn reach(&mut self, point: &'static str, is_reached: bool) {
        self.reached.extend(is_reached.then_some(point));
    }

    pub(super) fn is_closed(&self, account: u128) -> bool {
        self.payments
            .values()
            .any(|hold| hold.is_held && hold.closes && hold.payee == account)
    }

    pub(super) fn is_frozen(&self, account: u128) -> bool {
        let last = self.freezes.get(&account).and_then(|all| all.last());
        last.is_some_and(|(_, end)| *end == u64::MAX)
    }

    pub(super) fn set_frozen(&mut self, account: u128, is_frozen: bool, now: u64) {
        let was_frozen = self.is_frozen(account);
        let freezes = self.freezes.entry(account).or_default();
        match (was_frozen, is_frozen) {
            (false, true) => freezes.push((now, u64::MAX)),
            (true, false) => freezes.last_mut().unwrap().1 = now,
            _ => {}
        }
    }

    /// How long an account was frozen between two times, ns.
    pub(super) fn frozen_ns(&self, account: u128, from: u64, to: u64) -> u64 {
        let freezes = self.freezes.get(&account).into_iter().flatten();
        freezes
            .map(|(start, end)| to.min(*end).saturating_sub(from.max(*start)))
            .sum()
    }

    /// Takes ended credit out of its wallet, and returns how much of it the wallet does not keep as cash.
    pub(super) fn forfeit(&mut self, id: u128, count: usize) -> usize {
        let credit = self.credit(id);
        let (wallet, kept) = (credit.wallet, count.min(credit.paid_back));
        credit.left -= count;
        credit.paid_back -= kept;
        credit.forfeited += count - kept;
        self.receive(wallet, vec![Coin::Cash; kept]);
        count - kept
    }

    pub(super) fn grant(&mut self, new: Credit) {
        self.credits.push(new);
        self.credits
            .sort_by_key(|credit| (credit.priority, credit.ends_at));
    }

    pub(super) fn usable_grants(&self, payment: &Payment) -> Vec<u128> {
        self.credits
            .iter()
            .filter(|credit| credit.wallet == payment.payer && payment.time < credit.ends_at)
            .filter(|credit| match payment.uses {
                Uses::CashOnly => false,
                Uses::AnyGrant if credit.payees.is_empty() => true,
                _ => credit.payees.contains(&payment.payee),
            })
            .map(|credit| credit.id)
            .collect()
    }

    pub(super) fn free_credit(&mut self, grants: &[u128]) -> usize {
        grants.iter().map(|id| self.credit(*id).left).sum()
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
                            && (spender.is_empty()
                                || payment.spender.split(' ').any(|label| label == spender))
                            && payment.time >= *since
                            && window(*period, payment.time) == window(*period, new.time)
                    };
                    let counted = self
                        .payments
                        .values()
                        .filter(binds)
                        .map(|payment| payment.counted);
                    let set = self.counters.get(&(*account, spender.clone(), *period));
                    let set = set.filter(|(time, _)| {
                        time == since && window(*period, *time) == window(*period, new.time)
                    });
                    let counted = counted.chain(set.map(|(_, spent)| *spent));
                    binds(&new).then(|| amount.saturating_sub(counted.sum()))
                });
        rooms.min().unwrap_or(PLENTY)
    }

    /// Adds coins to a payment, one by one, until it has `amount`.
    pub(super) fn pay(&mut self, payment: &mut Payment, grants: &[u128], amount: usize) {
        for id in grants {
            let holds = self.payments.values().filter(|hold| hold.is_held);
            let listed = holds
                .flat_map(|hold| &hold.coins)
                .filter(|coin| **coin == Coin::Credit(*id))
                .count();
            while payment.coins.len() < amount {
                let needs_cash = self.free_credit(grants) < amount - payment.coins.len();
                let has_cash = self.cash.get(&payment.payer) > Some(&0);
                let credit = self.credit(*id);
                if credit.left > 0 {
                    credit.left -= 1;
                } else if !payment.is_held && credit.exchanged < listed && (has_cash || needs_cash)
                {
                    credit.exchanged += 1;
                    *self.cash.entry(payment.payer).or_default() -= 1;
                } else {
                    break;
                }
                payment.coins.push(Coin::Credit(*id));
            }
        }
        *self.cash.entry(payment.payer).or_default() -= (amount - payment.coins.len()) as i128;
        payment.coins.resize(amount, Coin::Cash);
        payment.amount = amount;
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
        for mut coin in coins {
            if let Coin::Credit(grant) = coin
                && self.credit(grant).paid_back > 0
            {
                self.credit(grant).paid_back -= 1;
                coin = Coin::Cash;
            }
            self.receive(payer, vec![coin]);
        }
    }

    /// Ends a hold, and returns its capture: a new charge that may also use the held credit of ended grants.
    pub(super) fn end_hold(&mut self, id: u128, captured: usize, now: u64) -> Payment {
        let hold = self.payments.get_mut(&id).unwrap();
        (hold.is_held, hold.counted) = (false, captured);
        let held = std::mem::take(&mut hold.coins);
        let mut capture = Payment {
            counted: 0,
            time: now,
            ..hold.clone()
        };
        for mut coin in held {
            if let Coin::Credit(grant) = coin {
                let credit = self.credit(grant);
                if credit.exchanged > 0 {
                    credit.exchanged -= 1;
                    coin = Coin::Cash;
                } else if credit.ends_at <= now && capture.coins.len() < captured {
                    capture.coins.push(coin);
                    continue;
                }
            }
            self.receive(capture.payer, vec![coin]);
        }
        let grants = self.usable_grants(&capture);
        self.pay(&mut capture, &grants, captured);
        capture
    }
}
