//! Billing commands with any of their options.

use farthing_ledger::billing::legacy::{Leg, Options, Transaction};
use farthing_ledger::billing::wallet::{
    Alert, GRANT_CODE, Lapse, LimitChange, NEVER, NewGrant, Period, Schedule, Sweep, Wallet,
};
use farthing_ledger::billing::{
    Command, LEGS_MAX, Name, Notes, OpenAccount, Row, StreamAction as Action, StreamChange,
    UpdateAccount, is_closing,
};
use farthing_ledger::{
    AMOUNT_MAX, AccountId, NS_PER_S, RequestBuilder, Transfer, TransferFlags, TransferId,
};
use farthing_rules::View as _;

use super::History;
use super::choices::Feature;
use super::plain::BANK;

pub(super) const SPENDERS: [&str; 6] = ["", "", "", "a", "b", "c"];

fn leg(transfer: Transfer) -> Leg {
    Leg {
        transfer,
        refund_of: None,
    }
}

impl History<'_> {
    pub(super) fn billing(&mut self, request: RequestBuilder) -> RequestBuilder {
        let (mut items, mut count) = (Vec::new(), 0);
        // A burst of grants can fill a wallet.
        let is_burst = self.choices.one_in(64);
        for _ in 0..=self.choices.below(if is_burst { 48 } else { 3 }) {
            let mut options = Options::default();
            let kind = if is_burst { 16 } else { self.choices.below(32) };
            let is_typed = self.has_payments() && !self.choices.one_in(8);
            let mut command = match kind {
                0..=21 if is_typed => self.typed_transaction(kind >= 16),
                0..=15 => {
                    let legs = self.legs(&mut options);
                    self.transaction(legs, &mut options)
                }
                16..=21 => {
                    let transfer = self.credit(&mut options);
                    self.transaction(vec![leg(transfer)], &mut options)
                }
                22..=25 => self.update(&mut options),
                26..=29 => self.stream(),
                30 => self.import(&mut options),
                _ if self.choices.one_in(4) => Command::Setup(7),
                _ => Command::Open(OpenAccount {
                    account: self.account(),
                    name: self.name(),
                    overdraft_limit: self.overdraft().unwrap_or(0),
                    ..OpenAccount::default()
                }),
            };
            if is_typed {
                command = self.typed(command, &mut options);
            }
            command.write_with(&options, &mut items);
            count += command.item_count();
        }
        request.billing(count, &items)
    }

    fn overdraft(&mut self) -> Option<u128> {
        let limit = self
            .choices
            .has(Feature::Overdrafts)
            .then(|| self.choices.amount());
        self.choices.pick(&[limit, Some(0), None])
    }

    fn name(&mut self) -> Option<Name<'static>> {
        let text = self
            .choices
            .pick(&[None, None, None, Some("ann"), Some("bob")])?;
        Some(Name { text, hash: 1 })
    }

    fn transaction(&mut self, legs: Vec<Leg>, options: &mut Options) -> Command<'static> {
        if self.choices.one_in(2) {
            options.spender = self.choices.pick(&SPENDERS).to_owned();
            for mask in [
                &mut options.payee_holds,
                &mut options.closed_debits,
                &mut options.up_to,
                &mut options.takes_rest,
                &mut options.debt,
                &mut options.settles,
                &mut options.cash_only,
                &mut options.unlimited,
            ] {
                *mask ^= self.choices.mask();
            }
        }
        if self.has_rules() {
            options.incurred ^= self.choices.mask();
            if self.choices.one_in(8) {
                options
                    .suspense
                    .push((self.choices.pick(&[0, 1]), self.payee().0));
            }
            if self.choices.one_in(16) {
                options.closure_planned_at = self.past();
            }
        }
        let id = self.id();
        for (number, leg) in (0..).zip(&legs) {
            self.sent.push(Transfer {
                id: TransferId(id.wrapping_add(number)),
                ..leg.transfer
            });
        }
        Command::Legacy(Transaction {
            id,
            declined: self.choices.mostly(None, &[Some((0, 21)), Some((1, 54))]),
            legs,
            ..Transaction::default()
        })
    }

    fn legs(&mut self, options: &mut Options) -> Vec<Leg> {
        let mut legs = Vec::new();
        for _ in 0..self.choices.pick(&[1, 1, 2, 3]) {
            let bit = 1 << legs.len();
            match self.choices.below(8) {
                4 | 5 if let Some(hold) = self.hold(|_| true) => {
                    let overrun = Transfer {
                        pending_id: hold.id,
                        ..self.payment(hold.debit_account_id, hold.credit_account_id)
                    };
                    legs.push(leg(self.end(&hold, false)));
                    options.settles |= bit;
                    if self.choices.one_in(2) {
                        legs.push(leg(overrun));
                        options.settles |= bit << 1;
                    }
                }
                3 if self.has_rules()
                    && let Some(grant) = self.choices.recent(
                        self.sent
                            .iter()
                            .copied()
                            .filter(|sent| sent.code == GRANT_CODE),
                    ) =>
                {
                    for payer in [grant.credit_account_id, AccountId(grant.user_data_128)] {
                        legs.push(Leg {
                            transfer: self.payment(payer, grant.debit_account_id),
                            refund_of: Some(grant.id),
                        });
                    }
                    options.takes_rest |= bit << 1;
                }
                6 => legs.push(self.refund()),
                7 => {
                    legs.extend([self.transfer(), self.transfer()].map(leg));
                    options.up_to |= bit;
                    options.takes_rest |= bit << 1;
                }
                _ => {
                    let transfer = self.transfer();
                    options.closed_debits |= bit * u64::from(is_closing(&transfer));
                    legs.push(leg(transfer));
                }
            }
        }
        if self.choices.one_in(128) {
            legs.resize(LEGS_MAX, legs[0]);
        }
        legs
    }

    pub(super) fn refund(&mut self) -> Leg {
        let original = if self.choices.one_in(4) {
            self.choices.recent(self.sent.iter())
        } else {
            self.choices
                .recent(self.state.transfers().iter().map(|row| &row.transfer))
        };
        let original = original.copied().unwrap_or_default();
        Leg {
            transfer: Transfer {
                amount: self.choices.pick(&[AMOUNT_MAX, original.amount / 2, 1]),
                ..self.payment(original.credit_account_id, original.debit_account_id)
            },
            refund_of: Some(original.id),
        }
    }

    /// Grants, revokes or sweeps credit.
    pub(super) fn credit(&mut self, options: &mut Options) -> Transfer {
        let (wallet, funder) = (self.payer(), self.payee());
        match self.choices.below(6) {
            0..=2 => {
                options.grant = Some(Box::new(NewGrant {
                    expiry: self.choices.pick(&[
                        NEVER,
                        3,
                        NS_PER_S,
                        5 * NS_PER_S,
                        7_200 * NS_PER_S,
                    ]),
                    is_relative: !self.choices.one_in(16),
                    priority: self.choices.pick(&[0, 1]),
                    payee: self.choices.one_in(4).then_some(BANK.0),
                }));
                Transfer {
                    code: GRANT_CODE,
                    user_data_128: if self.has_rules() {
                        self.choices.pick(&[0, 2, 3])
                    } else {
                        0
                    },
                    ..self.payment(funder, wallet)
                }
            }
            3 => {
                let row = self
                    .state
                    .record(&Row::Wallet(wallet).key())
                    .unwrap_or_default();
                let grants = Wallet::from_bytes(&row.value).unwrap_or_default().grants;
                let ids = grants.iter().map(|grant| grant.id).chain([self.last_id]);
                options.revoke = self.choices.recent(ids).map(Box::new);
                self.payment(wallet, funder)
            }
            _ => {
                let may_be_done = self.choices.one_in(8);
                let queue: Vec<_> = self
                    .state
                    .records()
                    .filter_map(|(key, row)| {
                        Some((Sweep::of_key(key.key())?, Lapse::from_bytes(&row.value)?))
                    })
                    .filter(|(_, lapse)| may_be_done || !lapse.is_done)
                    .collect();
                let (sweep, lapse) = self.choices.recent(queue.into_iter()).unwrap_or_default();
                options.sweep = Some(Box::new(sweep));
                self.payment(AccountId(lapse.account), funder)
            }
        }
    }

    fn update(&mut self, options: &mut Options) -> Command<'static> {
        let amount = self.choices.amount();
        match self.choices.below(6) {
            0..=2 if self.choices.has(Feature::Limits) => {
                let schedule = Schedule {
                    anchor: self.choices.pick(&[0, 1, u64::MAX]),
                    utc_offset_minutes: self.choices.pick(&[0, 540, i16::MIN, i16::MAX]),
                };
                options.spender = self.choices.pick(&SPENDERS[2..]).to_owned();
                options.limit = Some(Box::new(LimitChange {
                    period: self.choices.pick(&Period::ALL),
                    amount: (!self.choices.one_in(4)).then_some(amount),
                    schedule: self.choices.one_in(4).then_some(schedule),
                }));
            }
            3 => {
                options.alert_ignores_holds = self.has_rules() && self.choices.one_in(2);
                options.alert = Some(Box::new(Alert {
                    threshold: amount,
                    rearm_at: self.choices.amount(),
                    is_low: false,
                }))
            }
            _ => {}
        }
        Command::Update(UpdateAccount {
            id: self.id(),
            account: self.payer().0,
            expected_version: self.choices.mostly(None, &[Some(0), Some(1)]),
            name: self.name(),
            overdraft_limit: self.overdraft(),
            set: Vec::from_iter(
                self.choices
                    .pick(&[None, Some(("plan", "pro")), Some(("", ""))]),
            ),
            remove: Vec::from_iter(self.choices.pick(&[None, Some("plan")])),
            ..UpdateAccount::default()
        })
    }

    fn stream(&mut self) -> Command<'static> {
        let action = self.choices.pick(&[
            Action::Open,
            Action::Open,
            Action::TopUp,
            Action::SetRate,
            Action::Pause,
            Action::Resume,
            Action::Settle,
            Action::Settle,
            Action::Close,
        ]);
        let mut change = StreamChange {
            id: self.id(),
            fingerprint: 0,
            declined: self.choices.mostly(None, &[Some(21)]),
            action,
            stream: self.choices.pick(&[12, 13, 14, 15]),
            payer: self.payer().0,
            payee: self.payee().0,
            ledger: self.choices.mostly(1, &[0, 2]),
            amount: self.choices.amount() * u128::from(action.has_amount()),
            rate: self.choices.amount().saturating_mul(700_000_000) * u128::from(action.has_rate()),
        };
        if action == Action::Open {
            self.streams.push(change);
        } else if let Some(open) = self.choices.recent(self.streams.iter()) {
            (change.stream, change.payer, change.payee) = (open.stream, open.payer, open.payee);
        }
        Command::Stream(change)
    }

    fn import(&mut self, options: &mut Options) -> Command<'static> {
        let mut transfer = self.transfer();
        if self.choices.one_in(2) {
            transfer.flags = TransferFlags::IMPORTED;
            transfer.timestamp = self.past();
        }
        options.imported = true;
        self.sent.push(transfer);
        Command::Legacy(Transaction::importing(transfer, Notes::default()))
    }
}
