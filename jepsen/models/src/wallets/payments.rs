//! Seeded typed commands, as a node builds them at feature level 5. They share the accounts of the other wallet workload.

use farthing_ledger::billing::wallet::{
    Alert, LimitChange, LimitEdit, Payee, Percents, Period, RETURN_CODE, UpdateWallet,
    WalletSetting,
};
use farthing_ledger::billing::{
    Capture, Command, Credit, FREEZE_CODE, Grant, Hold, Intent, LEGS_MAX, PaidShare, Pay, Refund,
    Settle, Share, ShareSize, Shortfall,
};
use farthing_ledger::{AccountId, NS_PER_S, Transfer, TransferId};
use farthing_testkit::Random;

use super::order::returning;
use super::{BANK, Order, PROMOTIONS, REVENUE, TEAM, WALLET, payment};
use crate::billing::Batch;

/// A transfer that later legs can name, with its shares.
type Original = (Transfer, Vec<PaidShare>);

/// Generates the batches. They may be lost, repeated or reordered.
#[derive(Debug)]
pub struct Payments {
    random: Random,
    sent: Vec<Order>,
    grants: Vec<Original>,
    top_ups: Vec<Original>,
    charges: Vec<Original>,
    holds: Vec<Original>,
    frozen: Vec<u128>,
}

impl Payments {
    /// Starts the sequence for `seed`. Its ids differ from those of a [`crate::billing::Workload`] with the same seed.
    pub fn new(seed: u64) -> Self {
        Self {
            random: Random::new(seed ^ (1 << 63)),
            sent: Vec::new(),
            grants: Vec::new(),
            top_ups: Vec::new(),
            charges: Vec::new(),
            holds: Vec::new(),
            frozen: Vec::new(),
        }
    }

    /// The next batch. It names recent originals, or those of any age.
    pub fn batch(&mut self, is_any_age: bool) -> Batch {
        loop {
            let orders: Vec<_> = (0..3 + self.random.below(4))
                .filter_map(|_| self.order(is_any_age))
                .collect();
            self.sent.extend_from_slice(&orders);
            if !orders.is_empty() {
                return orders.into_iter().collect();
            }
        }
    }

    /// `None` if the chosen command has nothing to refer to yet.
    fn order(&mut self, is_any_age: bool) -> Option<Order> {
        use Shortfall::{Collect, Debt, Decline, Incurred};
        let random = &mut self.random;
        let id = (u128::from(random.number()) << 40) + LEGS_MAX as u128;
        let (wallet, other) = random.pick(&[(WALLET, TEAM), (WALLET, TEAM), (TEAM, WALLET)]);
        let amount = u128::from(1 + random.below(60));
        let spender = random.pick(&["", "", "agent", "model agent", "model"]);
        let credit = random.pick(&[Credit::Any, Credit::Any, Credit::Any, Credit::None]);
        let age = random.index(if is_any_age { usize::MAX } else { 4 });
        let recent = |list: &[Original]| {
            let age = if is_any_age {
                age.checked_rem(list.len())?
            } else {
                age
            };
            list.iter().rev().nth(age).cloned()
        };
        let remember = |list: &mut Vec<Original>, transfer, shares: &[Share]| {
            let paid = (id + 1..).zip(shares).map(|(id, share)| PaidShare {
                transfer: TransferId(id),
                recipient: share.recipient,
            });
            let id = TransferId(id);
            list.push((Transfer { id, ..transfer }, paid.collect()));
        };
        let pay = Pay {
            amount,
            credit,
            ..Pay::default()
        };
        let charge = payment(wallet, REVENUE, amount);
        let entry = |debit, credit| Transfer {
            code: FREEZE_CODE,
            ..payment(debit, credit, 0)
        };
        let order = match random.below(48) {
            // A long freeze would decline nearly everything. One whose end was lost ends with the next.
            _ if !self.frozen.is_empty() && random.one_in(6) => {
                Order::typed("", [(entry(self.frozen.pop()?, BANK), Intent::Unfreeze)])
            }
            0 | 1 => return random.choose(&self.sent).cloned(),
            2 => return self.sent.iter().rev().nth(random.index(30)).cloned(),
            3 => {
                self.frozen.push(wallet);
                Order::typed("", [(entry(BANK, wallet), Intent::Freeze)])
            }
            4 => Order::typed("", [(entry(wallet, BANK), Intent::Unfreeze)]),
            5..10 => {
                let top_up = payment(BANK, wallet, amount);
                let suspense = random.one_in(3).then_some(AccountId(PROMOTIONS));
                if suspense.is_none() {
                    remember(&mut self.top_ups, top_up, &[]);
                }
                Order::typed("", [(top_up, Intent::Pay(Pay { suspense, ..pay }))])
            }
            10..14 => {
                let remainder = random.one_in(2).then_some(AccountId(REVENUE));
                let transfer = payment(PROMOTIONS, wallet, amount);
                let sold = Transfer {
                    user_data_128: remainder.map_or(0, |account| account.0),
                    ..transfer
                };
                remember(&mut self.grants, sold, &[]);
                let (account, prefix) = (
                    |id| Payee::Account(AccountId(id)),
                    |text: &str| Payee::Prefix(text.into()),
                );
                let grant = Grant {
                    amount,
                    expiry: random.pick(&[4, NS_PER_S / 5, 2 * NS_PER_S, 60 * NS_PER_S]),
                    is_relative: true,
                    priority: random.pick(&[10, 50]),
                    payees: random.pick(&[
                        vec![account(REVENUE)],
                        vec![prefix("rev")],
                        vec![account(other), prefix("rev")],
                        vec![prefix("card"), account(other)],
                    ]),
                    remainder,
                    suspense: None,
                    starts_at: 0,
                };
                Order::typed("", [(transfer, Intent::Grant(grant.into()))])
            }
            14 => {
                let (grant, _) = recent(&self.grants)?;
                Order::typed("", [(returning(&grant), Intent::Revoke(grant.id.0))])
            }
            15 => {
                let change = LimitChange {
                    period: Period::Day,
                    amount: random.one_in(2).then_some(amount),
                    schedule: None,
                };
                let edit = LimitEdit {
                    spent: change
                        .amount
                        .filter(|_| random.one_in(3))
                        .map(|amount| amount / 2),
                    thresholds: change.amount.and(Percents::new(&[50, 100])),
                };
                let alert = Alert {
                    threshold: amount,
                    rearm_at: amount,
                    is_low: false,
                };
                let limit = WalletSetting::Limit(random.pick(&["agent", "model"]), change, edit);
                Order::from(Command::Wallet(UpdateWallet {
                    id,
                    fingerprint: 0,
                    account: AccountId(wallet),
                    setting: random.pick(&[limit, limit, WalletSetting::Alert(alert)]),
                }))
            }
            16..21 => {
                let shares = shares(random, other);
                remember(&mut self.charges, charge, &shares);
                let shortfall = random.pick(&[Decline, Decline, Collect, Collect, Incurred]);
                Order::typed(
                    spender,
                    [(
                        charge,
                        Intent::Pay(Pay {
                            shortfall,
                            shares,
                            ..pay
                        }),
                    )],
                )
            }
            21 => {
                let pay = Pay {
                    fallbacks: [other, BANK].map(AccountId)[..=random.index(2)].to_vec(),
                    shortfall: random.pick(&[Decline, Collect]),
                    ..pay
                };
                Order::typed(spender, [(charge, Intent::Pay(pay))])
            }
            22 | 23 => {
                let legs = [payment(wallet, random.pick(&[other, BANK]), 0), charge];
                let pay = Pay {
                    amount: amount / 2,
                    ..pay
                };
                Order::typed(spender, legs.map(|leg| (leg, Intent::Pay(pay.clone()))))
            }
            24..31 => {
                let hold = Hold {
                    amount: amount / 2,
                    credit,
                    collects: random.one_in(4),
                    timeout_s: 1,
                    payee_controls: false,
                };
                remember(&mut self.holds, charge, &[]);
                Order::typed(spender, [(charge, Intent::Hold(hold))])
            }
            31 => {
                let (hold, _) = recent(&self.holds)?;
                Order::typed("", [(hold, Intent::Void(hold.id))])
            }
            32..40 => {
                let (hold, _) = recent(&self.holds)?;
                let shares = shares(random, WALLET + TEAM - hold.debit_account_id.0);
                remember(&mut self.charges, hold, &shares);
                let shortfall = random.pick(&[Collect, Collect, Debt, Incurred]);
                let intent = match random.one_in(5) {
                    true => Intent::Capture(Capture {
                        hold: hold.id,
                        amount: amount / 6,
                        credit: Credit::Any,
                        shares,
                    }),
                    false => Intent::Settle(Settle {
                        hold: hold.id,
                        cost: amount / 2,
                        credit: Credit::Any,
                        shortfall,
                        despite_freeze: shortfall == Incurred || random.one_in(2),
                        shares,
                    }),
                };
                Order::typed("", [(hold, intent)])
            }
            40 => {
                let (grant, _) =
                    recent(&self.grants).filter(|(grant, _)| grant.user_data_128 != 0)?;
                let sale = Transfer {
                    code: RETURN_CODE,
                    ..grant
                };
                let terms = Refund {
                    amount: Some(amount / 2),
                    shortfall: Incurred,
                    remainder: Some(AccountId(grant.user_data_128)),
                    ..Refund::default()
                };
                refund(&sale, terms)
            }
            41 => {
                let shortfall = random.pick(&[Decline, Collect, Debt, Incurred]);
                let terms = Refund {
                    amount: random.one_in(2).then_some(amount / 2),
                    shortfall,
                    skips_limits: shortfall != Decline && random.one_in(2),
                    ..Refund::default()
                };
                refund(&recent(&self.top_ups)?.0, terms)
            }
            _ => {
                let (charge, mut shares) = recent(&self.charges)?;
                if random.one_in(5) {
                    shares.clear();
                }
                let terms = Refund {
                    amount: (!random.one_in(4)).then_some(1 + amount / 8),
                    shortfall: random.pick(&[Decline, Decline, Debt, Incurred]),
                    shares,
                    ..Refund::default()
                };
                refund(&charge, terms)
            }
        };
        Some(order.keyed(id))
    }
}

/// Up to three. A wallet can spend its share before a refund wants it back.
fn shares(random: &mut Random, wallet: u128) -> Vec<Share> {
    let sizes = [
        ShareSize::Percent(33_333_333),
        ShareSize::Percent(12_500_000),
        ShareSize::Amount(7),
    ];
    (0..random.below(4))
        .map(|_| Share {
            recipient: AccountId(random.pick(&[wallet, PROMOTIONS])),
            size: random.pick(&sizes),
        })
        .collect()
}

fn refund(original: &Transfer, terms: Refund) -> Order {
    let transfer = Transfer {
        code: original.code,
        ..payment(original.credit_account_id.0, original.debit_account_id.0, 0)
    };
    let refund = Refund {
        original: original.id,
        ..terms
    };
    Order::typed("", [(transfer, Intent::Refund(refund))])
}
