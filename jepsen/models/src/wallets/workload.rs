//! Seeded wallet commands. Funds and limits stay close to the amounts, and grants and holds expire within seconds.

use farthing_ledger::billing::wallet::{NewGrant, Period};
use farthing_ledger::billing::{LEGS_MAX, StreamAction};
use farthing_ledger::{AMOUNT_MAX, NS_PER_S, Transfer, TransferFlags, TransferId};
use farthing_testkit::Random;

use super::{BANK, Order, PROMOTIONS, REVENUE, Shortfall, TEAM, WALLET, payment};

#[derive(Debug)]
pub(crate) struct Workload {
    random: Random,
    sent: Vec<Order>,
    grants: Vec<Transfer>,
    top_ups: Vec<Transfer>,
    charges: Vec<Transfer>,
    holds: Vec<Transfer>,
    streams: Vec<Transfer>,
    freeze: Option<Transfer>,
}

impl Workload {
    pub(crate) fn new(seed: u64) -> Self {
        Self {
            random: Random::new(seed),
            sent: Vec::new(),
            grants: Vec::new(),
            top_ups: Vec::new(),
            charges: Vec::new(),
            holds: Vec::new(),
            streams: Vec::new(),
            freeze: None,
        }
    }

    /// The first call opens the accounts.
    pub(crate) fn orders(&mut self, is_any_age: bool) -> Vec<Order> {
        let orders = match self.sent.is_empty() {
            true => Order::accounts().to_vec(),
            false => (0..3 + self.random.below(4))
                .filter_map(|_| self.order(is_any_age))
                .collect(),
        };
        self.sent.extend_from_slice(&orders);
        orders
    }

    /// `None` if the chosen command has nothing to refer to yet.
    fn order(&mut self, is_any_age: bool) -> Option<Order> {
        let random = &mut self.random;
        let id = (u128::from(random.number()) << 40) + LEGS_MAX as u128;
        let (wallet, other) = random.pick(&[(WALLET, TEAM), (WALLET, TEAM), (TEAM, WALLET)]);
        let amount = u128::from(1 + random.below(100));
        let spender = random.pick(&["", "", "agent"]);
        let policy = random.pick(&[Shortfall::Decline, Shortfall::Collect, Shortfall::Debt]);
        let age = random.index(if is_any_age { usize::MAX } else { 3 });
        let recent = |list: &[Transfer]| {
            let age = if is_any_age {
                age.checked_rem(list.len())?
            } else {
                age
            };
            list.iter().rev().nth(age).copied()
        };
        let remember = |list: &mut Vec<Transfer>, transfer| {
            list.push(Transfer {
                id: TransferId(id),
                ..transfer
            });
            transfer
        };
        let charge = payment(wallet, REVENUE, amount);
        let order = match random.below(42) {
            // A long freeze would decline nearly everything.
            _ if let Some(freeze) = self.freeze.take_if(|_| random.one_in(6)) => {
                Order::book(&[Transfer {
                    pending_id: freeze.id,
                    flags: TransferFlags::VOID_PENDING_TRANSFER,
                    timeout: 0,
                    ..freeze
                }])
            }
            0 => return Some(random.pick(&self.sent)),
            1..4 => Order::book(&[remember(&mut self.top_ups, payment(BANK, wallet, amount))]),
            4..9 => {
                let grant = Transfer {
                    user_data_128: random.pick(&[0, REVENUE]),
                    ..payment(PROMOTIONS, wallet, amount)
                };
                let terms = NewGrant {
                    expiry: random.pick(&[4, NS_PER_S / 5, 2 * NS_PER_S, 60 * NS_PER_S]),
                    is_relative: true,
                    priority: random.pick(&[10, 50]),
                    payee: random.one_in(3).then_some(REVENUE),
                };
                Order::granting(remember(&mut self.grants, grant), terms)
            }
            9 => Order::revoke(&recent(&self.grants)?),
            10..13 => {
                let (spender, period) = random.pick(&[
                    ("", Period::Hour),
                    ("agent", Period::Day),
                    ("agent", Period::Lifetime),
                ]);
                Order::limit(wallet, period, random.one_in(2).then_some(amount)).by(spender)
            }
            13 if random.one_in(2) => Order::alert(wallet, amount, amount + 10),
            13 => Order::update(wallet, Some(random.pick(&[0, 30]))),
            14..19 => {
                remember(&mut self.charges, charge);
                let sources = &[wallet, other, BANK][..random.pick(&[1, 1, 2, 3])];
                Order::charge(sources, amount)
                    .by(spender)
                    .on_shortfall(random.pick(&[Shortfall::Decline, Shortfall::Collect]))
            }
            19 => Order::book(&[payment(wallet, other, amount / 2), charge]).by(spender),
            20 => {
                Order::book(&[payment(wallet, BANK, amount)]).with(|options| options.cash_only = 1)
            }
            21..24 => {
                let hold = Transfer {
                    flags: TransferFlags::PENDING,
                    timeout: 1,
                    amount: amount / 2,
                    ..charge
                };
                Order::book(&[remember(&mut self.holds, hold)]).by(spender)
            }
            24 => {
                let flags = random.pick(&[
                    TransferFlags::POST_PENDING_TRANSFER,
                    TransferFlags::VOID_PENDING_TRANSFER,
                ]);
                let hold = recent(&self.holds)?;
                Order::book(&[Transfer {
                    pending_id: hold.id,
                    flags,
                    timeout: 0,
                    ..hold
                }])
            }
            25..27 => {
                let hold = remember(&mut self.charges, recent(&self.holds)?);
                Order::settle(&hold, amount / 2).on_shortfall(policy)
            }
            27 => Order::refund(&recent(&self.top_ups)?, AMOUNT_MAX)
                .on_shortfall(policy)
                .with(|options| options.unlimited = random.below(2)),
            28 => Order::book(&[remember(&mut self.charges, charge)])
                .by(spender)
                .incurred(),
            29 => Order::settle(
                &remember(&mut self.charges, recent(&self.holds)?),
                amount / 2,
            )
            .incurred(),
            30 => Order::refund(&recent(&self.top_ups)?, amount / 2).incurred(),
            31 => Order::reverse(&recent(&self.grants)?, amount / 2).incurred(),
            32..35 => Order::book(&[payment(BANK, wallet, amount)]).or_suspense(PROMOTIONS),
            35 => Order::book(&[*self.freeze.insert(Transfer {
                id: TransferId(id),
                flags: TransferFlags::PENDING.with(TransferFlags::CLOSING_CREDIT),
                timeout: 1,
                ..payment(BANK, wallet, 0)
            })]),
            36 => {
                remember(&mut self.streams, charge);
                Order::stream(StreamAction::Open, id, wallet, 1 + amount / 4)
            }
            37 => {
                let stream = self.streams.pop()?;
                Order::stream(
                    StreamAction::Close,
                    stream.id.0,
                    stream.debit_account_id.0,
                    0,
                )
            }
            _ => Order::refund(
                &recent(&self.charges)?,
                random.pick(&[1 + amount / 4, AMOUNT_MAX]),
            ),
        };
        Some(order.keyed(id))
    }
}
