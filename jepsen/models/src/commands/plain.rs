//! Accounts, transfers, ledgers and records, in chains and payout steps.

use farthing_ledger::billing::{CLOSE_CODE, CLOSURE_ACCOUNT_CODE, FREEZE_CODE, STREAM_CODE};
use farthing_ledger::custody::{
    ADJUSTMENT_CODE, CASH_BOOK_NAMESPACES, INCURRED_ADJUSTMENT_CODE, RAIL_CODE, TRANSIT_CODE,
    owner, payout_key, unfrozen_guard,
};
use farthing_ledger::{
    AMOUNT_MAX, Account, AccountFlags, AccountId, Ledger, PendingStatus, RecordFlags, RecordItem,
    RequestBuilder, Transfer, TransferFlags as Flags, TransferId, VERSION_ANY,
};
use farthing_rules::View as _;

use super::History;
use super::choices::Feature;

pub(super) const BANK: AccountId = AccountId(4);
const TRANSIT: AccountId = AccountId(5);
const RAIL: AccountId = AccountId(6);
pub(super) const CLOSURE: AccountId = AccountId(7);
const PREPAID: AccountFlags = AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS;
/// The codes and flags of accounts 1 to 8. Accounts 9 to 15 are left to later commands and to streams.
const KINDS: [(u16, AccountFlags); 8] = [
    (1, PREPAID),
    (1, PREPAID),
    (1, PREPAID),
    (1, AccountFlags(0)),
    (TRANSIT_CODE, AccountFlags(0)),
    (RAIL_CODE, AccountFlags(0)),
    (CLOSURE_ACCOUNT_CODE, AccountFlags::CLOSED),
    (1, AccountFlags::CREDITS_MUST_NOT_EXCEED_DEBITS),
];

impl History<'_> {
    pub(super) fn first_accounts(&mut self, mut request: RequestBuilder) -> RequestBuilder {
        for (id, (code, flags)) in (1..).map(AccountId).zip(KINDS) {
            let (code, flags) = self
                .choices
                .mostly((code, flags), &[(STREAM_CODE, flags), (code, PREPAID)]);
            request = request.accounts(&[Account {
                id,
                ledger: 1,
                code,
                flags,
                ..Account::default()
            }]);
        }
        for id in 1..=3 {
            request = request.transfers(&[Transfer {
                amount: 100,
                ..self.payment(BANK, AccountId(id))
            }]);
        }
        request
    }

    /// Mostly a customer.
    pub(super) fn payer(&mut self) -> AccountId {
        if self.choices.has(Feature::ManyCustomers) {
            self.account_id(&[1, 1, 2, 2, 3, 3, 6])
        } else {
            self.account_id(&[1])
        }
    }

    pub(super) fn payee(&mut self) -> AccountId {
        self.account_id(&[4, 4, 4, 4, 4, 4, 1, 2, 3, 5])
    }

    fn account_id(&mut self, usual: &[u128]) -> AccountId {
        if !self.choices.one_in(16) {
            return AccountId(self.choices.pick(usual));
        }
        let any = self.choices.below(16) as u128;
        AccountId(self.choices.mostly(any, &[u128::MAX]))
    }

    pub(super) fn account(&mut self) -> Account {
        let (code, flags) = self.choices.pick(&KINDS);
        let any = AccountFlags(self.choices.byte().into());
        Account {
            id: AccountId(self.choices.pick(&[9, 10, 11, 12, 1, 0])),
            ledger: self.choices.mostly(1, &[2, 0]),
            code,
            flags: self.choices.mostly(flags, &[any]),
            ..Account::default()
        }
    }

    pub(super) fn payment(&mut self, debit: AccountId, credit: AccountId) -> Transfer {
        Transfer {
            id: TransferId(self.id()),
            debit_account_id: debit,
            credit_account_id: credit,
            amount: self.choices.amount(),
            ledger: 1,
            code: 1,
            ..Transfer::default()
        }
    }

    /// Mostly an open hold that `fits`; otherwise one that may have ended, failed or be in this entry.
    pub(super) fn hold(&mut self, fits: impl Fn(&Transfer) -> bool) -> Option<Transfer> {
        let status = match self.choices.below(6) {
            0..=3 => PendingStatus::Pending,
            4 => PendingStatus::Expired,
            _ => {
                let holds = self
                    .sent
                    .iter()
                    .filter(|sent| sent.flags.contains(Flags::PENDING));
                return self.choices.recent(holds.copied().filter(fits));
            }
        };
        let holds = self
            .state
            .pendings()
            .iter()
            .filter(|hold| hold.status == status);
        self.choices
            .recent(holds.map(|hold| hold.transfer).filter(fits))
    }

    /// A void or a post of the hold.
    pub(super) fn end(&mut self, hold: &Transfer, is_void: bool) -> Transfer {
        let (flags, amount) = if is_void {
            (Flags::VOID_PENDING_TRANSFER, 0)
        } else {
            (
                Flags::POST_PENDING_TRANSFER,
                self.choices
                    .pick(&[AMOUNT_MAX, hold.amount, hold.amount / 2, 1]),
            )
        };
        let named = self.choices.pick(&[*hold, Transfer::default()]);
        Transfer {
            id: TransferId(self.id()),
            pending_id: hold.id,
            amount,
            flags,
            timeout: 0,
            timestamp: 0,
            ..named
        }
    }

    pub(super) fn transfer(&mut self) -> Transfer {
        let (payer, payee) = (self.payer(), self.payee());
        let mut transfer = self.payment(payer, payee);
        match self.choices.below(32) {
            0..=5 => {}
            6..=9 => transfer = self.payment(BANK, payer),
            10..=16 => {
                transfer.flags = Flags::PENDING;
                transfer.timeout = self.choices.pick(&[0, 1, 1, 3, 4_000, u32::MAX]);
            }
            kind @ 17..=26 => {
                if let Some(hold) = self.hold(|_| true) {
                    transfer = self.end(&hold, kind > 20);
                }
            }
            27 | 28 | 31 if !self.choices.has(Feature::Freezes) => {}
            27 => {
                transfer = Transfer {
                    amount: 0,
                    flags: Flags::PENDING.with(Flags::CLOSING_CREDIT),
                    code: self.choices.pick(&[FREEZE_CODE, CLOSE_CODE]),
                    ..self.payment(CLOSURE, payer)
                }
            }
            28 => {
                transfer.flags = Flags::PENDING.with(
                    self.choices
                        .pick(&[Flags::CLOSING_DEBIT, Flags::CLOSING_CREDIT]),
                );
                transfer.timeout = self.choices.pick(&[1, 0]);
            }
            29 => {
                transfer.flags = self
                    .choices
                    .pick(&[Flags::BALANCING_DEBIT, Flags::BALANCING_CREDIT])
            }
            30 => {
                transfer = self
                    .choices
                    .recent(self.sent.iter().copied())
                    .unwrap_or(transfer)
            }
            _ => {
                transfer.flags = Flags(u16::from(self.choices.byte()) << 1);
                transfer.ledger = self.choices.mostly(1, &[0, 2]);
                transfer.pending_id =
                    TransferId(self.choices.pick(&[0, 64, self.last_id - 64, u128::MAX]));
            }
        }
        transfer
    }

    /// A timestamp for an imported item, near one of its bounds.
    pub(super) fn past(&mut self) -> u64 {
        let clock = self.state.clock();
        let bound = self.choices.pick(&[
            clock.transfer_timestamp,
            clock.account_timestamp,
            clock.timestamp,
            0,
        ]);
        bound + self.choices.below(4) as u64
    }

    pub(super) fn send(
        &mut self,
        request: RequestBuilder,
        mut transfer: Transfer,
        is_linked: bool,
    ) -> RequestBuilder {
        if is_linked {
            transfer.flags = transfer.flags.with(Flags::LINKED);
        }
        self.sent.push(transfer);
        request.transfers(&[transfer])
    }

    fn record(&mut self, request: RequestBuilder, payout: u128, is_linked: bool) -> RequestBuilder {
        let key = payout_key(payout).unwrap();
        let (flags, value) = self
            .choices
            .mostly((RecordFlags(0), "{}"), &[(RecordFlags::DELETE, "")]);
        request.records(&[RecordItem {
            operation_id: self.id(),
            expected_version: self.choices.mostly(VERSION_ANY, &[0, 1, 2]),
            namespace: self.choices.mostly(key.namespace(), &[0, 1_000]),
            flags: if is_linked {
                flags.with(RecordFlags::LINKED)
            } else {
                flags
            },
            reserved: 0,
            key: key.key(),
            value: value.as_bytes(),
        }])
    }

    /// Items of every kind, some of them linked.
    pub(super) fn chain(&mut self, mut request: RequestBuilder) -> RequestBuilder {
        let is_imported = self.choices.one_in(12);
        for left in (0..=self.choices.below(4)).rev() {
            let is_linked = self.choices.one_in(if left == 0 { 32 } else { 2 });
            request = match self.choices.below(16) {
                13 => self.record(request, 1, is_linked),
                14 => {
                    let mut ledger = Ledger::new(
                        self.choices.pick(&[1, 2, 0]),
                        "USD",
                        self.choices.pick(&[0, 2]),
                    );
                    ledger.flags.0 = is_linked.into();
                    request.ledgers(&[ledger])
                }
                15 => {
                    let mut account = self.account();
                    account.flags.0 |= u16::from(is_linked);
                    if is_imported {
                        account.flags = account.flags.with(AccountFlags::IMPORTED);
                        account.timestamp = self.past();
                    }
                    request.accounts(&[account])
                }
                _ => {
                    let mut transfer = self.transfer();
                    if is_imported {
                        transfer.flags = transfer.flags.with(Flags::IMPORTED);
                        transfer.timestamp = self.past();
                    }
                    self.send(request, transfer, is_linked)
                }
            };
        }
        request
    }

    /// A chain that writes the cash book, and then pays a rail.
    pub(super) fn adjustment(&mut self, request: RequestBuilder) -> RequestBuilder {
        let request = request.records(&[RecordItem {
            operation_id: self.id(),
            expected_version: VERSION_ANY,
            namespace: CASH_BOOK_NAMESPACES.start,
            flags: RecordFlags::LINKED,
            reserved: 0,
            key: b"item",
            value: b"{}",
        }]);
        let transfer = Transfer {
            credit_account_id: RAIL,
            code: self
                .choices
                .pick(&[ADJUSTMENT_CODE, INCURRED_ADJUSTMENT_CODE]),
            ..self.transfer()
        };
        self.send(request, transfer, false)
    }

    /// A chain that writes a payout's record, and then moves its funds and others in any order.
    pub(super) fn payout_step(&mut self, request: RequestBuilder) -> RequestBuilder {
        let hold = self.hold(|hold| owner(hold).is_some());
        let payout = hold.map_or(1, |hold| hold.user_data_128);
        let payer = hold.map_or_else(|| self.payer(), |hold| hold.debit_account_id);
        let mut request = self.record(request, payout, true);
        if self.has_payments() && self.choices.one_in(4) {
            request = request.records(&[unfrozen_guard(payer)]);
        }
        let mut is_open = true;
        for left in (0..=self.choices.below(4)).rev() {
            let transfer = match (self.choices.below(12), hold) {
                (kind @ 0..=3, Some(hold)) if is_open => {
                    is_open = false;
                    self.end(&hold, kind < 3)
                }
                (kind @ 0..=7, _) => {
                    let part = if kind == 7 {
                        self.payment(TRANSIT, RAIL)
                    } else {
                        self.payment(payer, TRANSIT)
                    };
                    Transfer {
                        amount: self
                            .choices
                            .pick(&[hold.unwrap_or(part).amount, part.amount]),
                        flags: Flags::PENDING,
                        user_data_128: self.choices.pick(&[1, 2]),
                        ..part
                    }
                }
                (8 | 9, _) => self.payment(payer, BANK),
                (10, _) => Transfer {
                    user_data_128: payout,
                    ..self.payment(RAIL, payer)
                },
                _ => self.transfer(),
            };
            request = self.send(request, transfer, left > 0);
        }
        request
    }
}
