//! The typed commands of feature level 5.

use farthing_ledger::billing::wallet::{
    LimitEdit, Payee, Percents, UpdateWallet, WalletSetting, remainder_account,
};
use farthing_ledger::billing::{
    BillingEvent, CLOSE_CODE, Capture, Close, Command, Credit, FREEZE_CODE, Grant, Hold, Import,
    Intent, Leg, PERCENT_WHOLE, PaidShare, Pay, Refund, Route, Settle, Share, ShareSize, Shortfall,
    Transaction, Usage, legacy,
};
use farthing_ledger::{AMOUNT_MAX, AccountId, Transfer, TransferId};
use farthing_rules::{Seen, View as _};

use super::History;
use super::choices::Feature;
use super::plain::{BANK, CLOSURE};

/// Two of them are too long for the key of a row, and start alike.
const LABELS: [&str; 4] = [
    "a",
    "b",
    "key:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08",
    "key:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a09",
];

impl History<'_> {
    pub(super) fn typed_transaction(&mut self, is_credit: bool) -> Command<'static> {
        let mut legs = Vec::new();
        for _ in 0..self.choices.pick(&[1, 1, 1, 2, 3]) {
            legs.push(match is_credit && legs.is_empty() {
                true => self.credit_leg(),
                false => self.typed_leg(),
            });
        }
        if self.choices.one_in(128) {
            legs.resize(16, legs[0].clone());
        }
        let transaction = Transaction {
            id: self.id(),
            declined: self.choices.mostly(None, &[Some((0, 21)), Some((1, 54))]),
            spenders: (0..self.choices.pick(&[0, 0, 1, 1, 3]))
                .map(|_| self.choices.pick(&LABELS))
                .collect(),
            usage: Usage {
                used_at: self.choices.mostly(0, &[1, u64::MAX]),
                quantities: Vec::from_iter(self.choices.one_in(4).then_some(("tokens", 7))),
            },
            legs,
            ..Transaction::default()
        };
        let mut id = transaction.id;
        transaction.plan(|planned| {
            self.sent.push(Transfer {
                id: TransferId(id),
                ..planned.transfer
            });
            id = id.wrapping_add(1);
        });
        Command::Transaction(transaction)
    }

    fn route(&mut self, payer: AccountId, payee: AccountId) -> Route {
        Route {
            payer,
            payee,
            ledger: self.choices.mostly(1, &[0, 2]),
            code: self.choices.mostly(1, &[0, FREEZE_CODE]),
            user_data: None,
        }
    }

    fn typed_leg(&mut self) -> Leg {
        let (payer, payee) = (self.payer(), self.payee());
        let mut route = self.route(payer, payee);
        let (amount, shares) = (self.choices.amount(), self.shares());
        let credit = self
            .choices
            .pick(&[Credit::Any, Credit::Any, Credit::Named, Credit::None]);
        let shortfall = self.choices.pick(&[
            Shortfall::Decline,
            Shortfall::Decline,
            Shortfall::Collect,
            Shortfall::Collect,
            Shortfall::Debt,
            Shortfall::Incurred,
        ]);
        let pay = Pay {
            amount,
            credit,
            shortfall,
            ..Pay::default()
        };
        let intent = match self.choices.below(32) {
            0..=2 => {
                route = route.between(BANK, payer);
                let suspense = self.choices.one_in(2).then(|| self.payee());
                Intent::Pay(Pay { suspense, ..pay })
            }
            3 | 4 => Intent::Pay(Pay {
                fallbacks: (0..=self.choices.below(2)).map(|_| self.payee()).collect(),
                suspense: self.choices.one_in(8).then(|| self.payee()),
                ..pay
            }),
            5..=10 => Intent::Hold(Hold {
                amount,
                credit,
                collects: self.choices.one_in(4),
                timeout_s: self.choices.pick(&[0, 1, 1, 3, 4_000, u32::MAX]),
                payee_controls: self.choices.one_in(4),
            }),
            kind @ 11..=18 if let Some(hold) = self.hold(|_| true) => {
                route = Route::of(&hold);
                match kind {
                    11 => Intent::Void(hold.id),
                    12 | 13 => Intent::Capture(Capture {
                        hold: hold.id,
                        amount: self.choices.pick(&[
                            hold.amount,
                            hold.amount / 2,
                            AMOUNT_MAX,
                            amount,
                        ]),
                        credit,
                        shares,
                    }),
                    _ => Intent::Settle(Settle {
                        hold: hold.id,
                        cost: amount,
                        credit,
                        shortfall,
                        despite_freeze: self.choices.one_in(2),
                        shares,
                    }),
                }
            }
            19..=23 => return self.refund_leg(shortfall),
            24 => return self.credit_leg(),
            kind @ 25..=27 if self.choices.has(Feature::Freezes) => return self.state_leg(kind),
            _ => Intent::Pay(Pay { shares, ..pay }),
        };
        Leg { route, intent }
    }

    fn shares(&mut self) -> Vec<Share> {
        let count = self.choices.pick(&[0, 0, 1, 3]);
        let share = |_| Share {
            recipient: AccountId(self.choices.pick(&[2, 3, 2, 3, 1, 6, 8, 9])),
            size: match self.choices.pick(&[1, 3, 10, 0, 0]) {
                0 => ShareSize::Amount(self.choices.amount()),
                divisor => ShareSize::Percent(PERCENT_WHOLE / divisor),
            },
        };
        (0..count).map(share).collect()
    }

    fn refund_leg(&mut self, shortfall: Shortfall) -> Leg {
        let legacy::Leg {
            mut transfer,
            refund_of,
        } = self.refund();
        let (mut original, mut shares) = (refund_of.unwrap_or_default(), Vec::new());
        let shared = self.shared_payments();
        if self.choices.one_in(2)
            && let Some((payment, paid)) = self.choices.recent(shared.into_iter())
        {
            transfer = self.payment(payment.credit_account_id, payment.debit_account_id);
            transfer.amount = self.choices.pick(&[1, payment.amount / 3, transfer.amount]);
            (original, shares) = (payment.id, paid);
        }
        if self.choices.one_in(4) {
            shares.clear();
        }
        let sold = self.sent.iter().rfind(|sent| sent.id == original);
        let remainder = sold.and_then(remainder_account);
        Leg {
            route: Route::of(&transfer),
            intent: Intent::Refund(Refund {
                original,
                amount: (!self.choices.one_in(4)).then_some(transfer.amount),
                shortfall,
                skips_limits: self.choices.one_in(4),
                shares,
                remainder: self.choices.mostly(remainder, &[None, Some(BANK)]),
                is_further: self.choices.one_in(16),
            }),
        }
    }

    /// The booked payments that have shares.
    fn shared_payments(&self) -> Vec<(Transfer, Vec<PaidShare>)> {
        let mut payments = Vec::new();
        for event in self.state.events() {
            let Some(BillingEvent::Transaction(first, details)) = BillingEvent::of(event) else {
                continue;
            };
            let booked = |at: usize| match self.state.transfer(TransferId(first.0 + at as u128)) {
                Some(Seen::Applied { transfer, .. }) => transfer,
                _ => panic!("transaction {first} lacks transfer {at}"),
            };
            for position in 0..details.kinds.len() {
                let shares = details.shares(position).map(booked).map(|share| PaidShare {
                    transfer: share.id,
                    recipient: share.credit_account_id,
                });
                payments.push((booked(position), Vec::from_iter(shares)));
            }
        }
        payments.retain(|(_, shares)| !shares.is_empty());
        payments
    }

    fn credit_leg(&mut self) -> Leg {
        let mut options = legacy::Options::default();
        let transfer = self.credit(&mut options);
        let intent = match (options.grant, options.revoke) {
            (Some(terms), _) => {
                let bank = Payee::Account(BANK);
                let payees = match self.choices.below(4) {
                    0 | 1 => vec![bank],
                    2 => vec![Payee::Account(self.payee()), bank],
                    _ => vec![Payee::Prefix("a".into()), Payee::Account(self.payee())],
                };
                Intent::Grant(Box::new(Grant {
                    amount: transfer.amount,
                    expiry: terms.expiry,
                    is_relative: terms.is_relative,
                    priority: terms.priority,
                    payees,
                    remainder: Some(AccountId(transfer.user_data_128)).filter(|id| id.0 != 0),
                    suspense: self.choices.one_in(4).then(|| self.payee()),
                    starts_at: self.choices.mostly(0, &[1, u64::MAX / 2, u64::MAX]),
                }))
            }
            (_, Some(grant)) => Intent::Revoke(*grant),
            _ => Intent::Expire(*options.sweep.unwrap_or_default()),
        };
        let route = self.route(transfer.debit_account_id, transfer.credit_account_id);
        Leg { route, intent }
    }

    fn state_leg(&mut self, kind: usize) -> Leg {
        let account = self.payer();
        let mut route = Route {
            code: FREEZE_CODE,
            ..self.route(CLOSURE, account)
        };
        let intent = match kind {
            25 if self.choices.one_in(4) => {
                route.code = CLOSE_CODE;
                Intent::Close(Close {
                    sweep_to: (!self.choices.one_in(4)).then(|| self.payee()),
                    planned_at: self.past(),
                })
            }
            25 => Intent::Freeze,
            _ => {
                route = route.between(account, CLOSURE);
                Intent::Unfreeze
            }
        };
        Leg { route, intent }
    }

    /// The typed form of an import, a limit or an alert. Other commands have only one form.
    pub(super) fn typed(
        &mut self,
        command: Command<'static>,
        options: &mut legacy::Options,
    ) -> Command<'static> {
        let setting = match (&options.limit, &options.alert) {
            (Some(change), _) => Some(WalletSetting::Limit(
                match self.choices.below(4) {
                    0 => "",
                    1 => "client/a",
                    _ => self.choices.pick(&LABELS),
                },
                **change,
                LimitEdit {
                    spent: self.choices.one_in(4).then(|| self.choices.amount()),
                    thresholds: Percents::new(&[1, 50, 100]).filter(|_| self.choices.one_in(2)),
                },
            )),
            (_, alert) => alert.as_deref().copied().map(WalletSetting::Alert),
        };
        let typed = match (command, setting) {
            (Command::Legacy(import), _) => Command::Import(Import {
                transfer: import.legs[0].transfer,
                ..Import::default()
            }),
            (Command::Update(update), Some(setting)) => Command::Wallet(UpdateWallet {
                id: update.id,
                fingerprint: update.fingerprint,
                account: AccountId(update.account),
                setting,
            }),
            (other, _) => other,
        };
        *options = legacy::Options::default();
        typed
    }
}
