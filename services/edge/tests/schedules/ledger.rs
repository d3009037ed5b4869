//! The ledger of a schedule: the real state machine, in memory.

use std::collections::{BTreeMap, BTreeSet};

use farthing_edge::{Accepted, AllowanceId, Attempt, Items, Outcome};
use farthing_ledger::billing::wallet::{Draw, DrawKind, SUSPENSE_CODE, Wallet};
use farthing_ledger::billing::{self, Command, FREEZE_CODE, Intent, Route, Row};
use farthing_ledger::edge::{Directive, has_reservation_mark};
use farthing_ledger::{
    Account, AccountFlags, AccountId, CreateTransferStatus, EntryBuilder, EntryReader,
    PendingStatus, RecordFlags, RecordItem, RequestBuilder, SETTING_FEATURE_LEVEL, Setting,
    Transfer, TransferFlags, TransferId, WriteRecordStatus,
};
use farthing_rules::{MemoryState, View as _, apply};

pub(crate) const LEDGER: u32 = 840;
/// Gives payers their money.
pub(crate) const SOURCE: u128 = 1_000;
pub(crate) const SHOPS: [u128; 3] = [2_001, 2_002, 2_003];
/// Takes what is paid without an edge.
pub(crate) const ELSEWHERE: u128 = 2_004;

pub(crate) struct Books {
    pub(crate) state: MemoryState,
    /// ns; never goes back.
    time: u64,
    ids: u128,
    /// How often each `user_data_128` was paid.
    paid: BTreeMap<u128, usize>,
    seen: usize,
    /// The closing hold of each closed account.
    closed: BTreeMap<u128, TransferId>,
    frozen: BTreeSet<u128>,
    level: u16,
}

fn directed(directives: &[Directive]) -> RequestBuilder {
    directives
        .iter()
        .fold(RequestBuilder::new(b""), |request, directive| {
            request.records(&[directive.item(&mut Vec::new())])
        })
}

impl Books {
    pub(crate) fn new(time: u64, payers: &[(u128, u128)], reserves: &[u128]) -> Self {
        let mut books = Self {
            state: MemoryState::new(),
            time,
            ids: 1 << 100,
            paid: BTreeMap::new(),
            seen: 0,
            closed: BTreeMap::new(),
            frozen: BTreeSet::new(),
            level: 1,
        };
        let account = |id, flags| Account {
            id: AccountId(id),
            ledger: LEDGER,
            code: 1,
            flags,
            ..Account::default()
        };
        let limited = AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS;
        let open = AccountFlags::default();
        let mut accounts = vec![account(SOURCE, open), account(ELSEWHERE, open)];
        accounts.extend(SHOPS.iter().chain(reserves).map(|id| account(*id, open)));
        accounts.extend(payers.iter().map(|(id, _)| account(*id, limited)));
        let request = RequestBuilder::new(b"")
            .accounts(&accounts)
            .finish()
            .unwrap();
        assert!(
            books
                .apply(&request)
                .iter()
                .flatten()
                .all(|status| *status == 0)
        );
        for (payer, amount) in payers {
            assert_eq!(
                books.pay(SOURCE, *payer, *amount),
                CreateTransferStatus::Created
            );
        }
        books
    }

    /// Applies one request; statuses by section.
    fn apply(&mut self, request: &[u8]) -> Vec<Vec<u32>> {
        let mut builder = EntryBuilder::new(self.time);
        builder.push(request).unwrap();
        let bytes = builder.finish();
        let applied = apply(&self.state, &EntryReader::new(&bytes).unwrap()).unwrap();
        self.state.absorb(&applied.changes);
        for row in &self.state.transfers()[self.seen..] {
            *self.paid.entry(row.transfer.user_data_128).or_default() += 1;
        }
        self.seen = self.state.transfers().len();
        let sections = applied.results[0].sections.iter();
        sections
            .map(|results| results.iter().map(|it| it.status).collect())
            .collect()
    }

    /// The cluster's time: it follows the clocks of its nodes, which differ, and never goes back.
    pub(crate) fn advance(&mut self, time: u64) {
        self.time = self.time.max(time);
        while self.state.next_expiry().is_some_and(|due| due <= self.time) {
            let request = RequestBuilder::new(b"").pulse().finish().unwrap();
            self.apply(&request);
        }
    }

    /// A transfer that has nothing to do with edges.
    pub(crate) fn pay(&mut self, from: u128, to: u128, amount: u128) -> CreateTransferStatus {
        self.ids += 1;
        let transfer = Transfer {
            id: TransferId(self.ids),
            debit_account_id: AccountId(from),
            credit_account_id: AccountId(to),
            amount,
            ledger: LEDGER,
            code: 1,
            ..Transfer::default()
        };
        self.create(transfer)
    }

    pub(crate) fn create(&mut self, transfer: Transfer) -> CreateTransferStatus {
        let request = RequestBuilder::new(b"")
            .transfers(&[transfer])
            .finish()
            .unwrap();
        CreateTransferStatus::from_code(self.apply(&request)[0][0]).unwrap()
    }

    /// Sends a claim, and returns the transfer that already has its id.
    pub(crate) fn claim(&mut self, claim: Transfer) -> Option<Transfer> {
        self.create(claim);
        self.state
            .transfers()
            .iter()
            .map(|row| row.transfer)
            .find(|it| it.id == claim.id)
    }

    /// Somebody gives a reservation back by hand.
    pub(crate) fn void(&mut self, reservation: TransferId) {
        self.ids += 1;
        self.create(Transfer {
            id: TransferId(self.ids),
            pending_id: reservation,
            flags: TransferFlags::VOID_PENDING_TRANSFER,
            ..Transfer::default()
        });
    }

    pub(crate) fn raise_level(&mut self, level: u16) {
        self.level = self.level.max(level);
        let level = Setting {
            setting: SETTING_FEATURE_LEVEL,
            reserved: 0,
            value: self.level.into(),
        };
        self.apply(
            &RequestBuilder::new(b"")
                .settings(&[level])
                .finish()
                .unwrap(),
        );
    }

    /// From feature level 5, about half of these are freezes, which let money arrive. The rest are closing holds.
    pub(crate) fn set_frozen(&mut self, account: u128, is_frozen: bool) {
        if let Some(hold) = self.closed.remove(&account) {
            self.void(hold);
        }
        if self.frozen.remove(&account) {
            self.change_state(account, SOURCE, Intent::Unfreeze);
        }
        if is_frozen && self.level >= 5 && self.ids.is_multiple_of(2) {
            self.change_state(SOURCE, account, Intent::Freeze);
            self.frozen.insert(account);
        } else if is_frozen {
            self.ids += 1;
            let hold = Transfer {
                id: TransferId(self.ids),
                debit_account_id: AccountId(SOURCE),
                credit_account_id: AccountId(account),
                ledger: LEDGER,
                code: 1,
                flags: TransferFlags::PENDING.with(TransferFlags::CLOSING_CREDIT),
                ..Transfer::default()
            };
            assert_eq!(self.create(hold), CreateTransferStatus::Created);
            self.closed.insert(account, hold.id);
        }
    }

    fn change_state(&mut self, payer: u128, payee: u128, intent: Intent) {
        self.ids += 1;
        let route = Route {
            payer: AccountId(payer),
            payee: AccountId(payee),
            ledger: LEDGER,
            code: FREEZE_CODE,
            ..Route::default()
        };
        assert_eq!(self.transact(self.ids * 64, route, intent), 0);
    }

    /// A transaction of one leg that a client sends straight to the ledger.
    pub(crate) fn transact(&mut self, id: u128, route: Route, intent: Intent) -> u32 {
        let command = Command::Transaction(billing::Transaction {
            id,
            legs: vec![billing::Leg { route, intent }],
            ..billing::Transaction::default()
        });
        let mut items = Vec::new();
        command.write_to(&mut items);
        let request = RequestBuilder::new(b"").billing(command.item_count(), &items);
        self.apply(&request.finish().unwrap())[0][0]
    }

    /// Stores a decline, or a hold that has ended without a cost.
    pub(crate) fn end(&mut self, ending: &[u8]) {
        let sent = billing::EdgeTransaction::from_bytes(ending).unwrap();
        let directive = Directive::Transaction(TransferId(sent.transaction.id), ending.to_vec());
        let request = directed(&[directive]).transfers(&sent.items(0));
        let statuses = self.apply(&request.finish().unwrap()).concat();
        assert!(statuses.iter().all(|status| *status == 0), "{statuses:?}");
    }

    fn row(&self, row: Row<'_>) -> Vec<u8> {
        let found = self.state.record(&row.key());
        found.map(|record| record.value.clone()).unwrap_or_default()
    }

    /// What a transfer took of each grant.
    pub(crate) fn credit_of(&self, id: TransferId) -> Vec<(u128, u128)> {
        let draw = Draw::from_bytes(&self.row(Row::Draw(id))).unwrap_or_default();
        draw.parts.iter().map(|it| (it.grant, it.amount)).collect()
    }

    /// The payments that took credit which had ended under a reservation.
    pub(crate) fn spent_ended_credit(&self) -> usize {
        let draws = (self.state.transfers().iter())
            .filter_map(|row| Draw::from_bytes(&self.row(Row::Draw(row.transfer.id))));
        draws
            .filter(|draw| draw.was_reserved && draw.kind == DrawKind::Spent)
            .count()
    }

    /// As a node shows it. Every grant here names one payee.
    pub(crate) fn wallet(&self, account: AccountId) -> farthing_edge::Wallet {
        let wallet = Wallet::from_bytes(&self.row(Row::Wallet(account))).unwrap_or_default();
        let live = (wallet.grants.iter())
            .filter(|it| it.is_usable_at(self.time) && it.remaining + it.held > 0);
        let grants = live.map(|grant| farthing_edge::Grant {
            id: grant.id,
            payees: vec![farthing_client::format_id(grant.payee.unwrap())],
            expires_at: grant.expires_at,
        });
        farthing_edge::Wallet {
            grants: grants.collect(),
            ..Default::default()
        }
    }

    pub(crate) fn attempt(
        &mut self,
        attempt: &Attempt,
    ) -> (Vec<CreateTransferStatus>, Option<Transfer>) {
        let request = directed(&attempt.directives)
            .transfers(&attempt.transfers)
            .finish()
            .unwrap();
        let statuses = self
            .apply(&request)
            .pop()
            .unwrap()
            .into_iter()
            .filter_map(CreateTransferStatus::from_code);
        (
            statuses.collect(),
            self.state
                .transfers()
                .iter()
                .map(|row| row.transfer)
                .find(|found| found.id == attempt.payment),
        )
    }

    pub(crate) fn is_used(&self, id: TransferId) -> bool {
        self.state.transfer(id).is_some()
    }

    pub(crate) fn suspends(&self, accepted: &Accepted) -> bool {
        self.state.pendings().iter().any(|hold| {
            hold.status == PendingStatus::Pending
                && (
                    hold.transfer.code,
                    hold.transfer.user_data_64,
                    hold.transfer.amount,
                ) == (SUSPENSE_CODE, accepted.sequence, accepted.transfer.amount)
        })
    }

    /// The amounts of the open suspense holds.
    pub(crate) fn suspended(&self) -> Vec<u128> {
        let open = self
            .state
            .pendings()
            .iter()
            .filter(|hold| hold.status == PendingStatus::Pending)
            .map(|hold| hold.transfer);
        open.filter(|hold| hold.code == SUSPENSE_CODE && !has_reservation_mark(hold))
            .map(|hold| hold.amount)
            .collect()
    }

    /// What an edge's turn comes to; `base` is its reservation.
    pub(crate) fn turn(
        &mut self,
        items: &Items,
        base: Option<TransferId>,
        directives: &[Directive],
    ) -> Outcome {
        let last = items.records.len().saturating_sub(1);
        let records = items
            .records
            .iter()
            .enumerate()
            .map(|(at, record)| RecordItem {
                operation_id: record.operation_id,
                expected_version: record.expected_version,
                namespace: 7,
                flags: if at < last || !items.transfers.is_empty() {
                    RecordFlags::LINKED
                } else {
                    RecordFlags::default()
                },
                reserved: 0,
                key: &record.key,
                value: &record.value,
            });
        let records: Vec<RecordItem<'_>> = records.collect();
        let mut builder = directed(directives);
        if !records.is_empty() {
            builder = builder.records(&records);
        }
        if !items.transfers.is_empty() {
            builder = builder.transfers(&items.transfers);
        }
        let mut sections = self
            .apply(&builder.finish().unwrap())
            .into_iter()
            .skip(directives.len());
        let written = if records.is_empty() {
            Vec::new()
        } else {
            sections.next().unwrap()
        };
        let paid = sections.next().unwrap_or_default();
        let written: Vec<_> = written
            .into_iter()
            .filter_map(WriteRecordStatus::from_code)
            .collect();
        let paid: Vec<_> = paid
            .into_iter()
            .filter_map(CreateTransferStatus::from_code)
            .collect();
        let outcome = items.outcome(&written, &paid).unwrap();
        let doubtful = items.doubtful(&outcome);
        let all = || self.state.transfers().iter().map(|row| row.transfer);
        let found: Vec<_> = all().filter(|it| doubtful.contains(&it.id)).collect();
        let mut outcome = items.decided(outcome, &found);
        if let Outcome::Applied { reserved } = &mut outcome {
            let made = all().find(|transfer| Some(transfer.id) == base);
            *reserved = made.map_or(0, |transfer| transfer.amount);
        }
        outcome
    }

    /// Versions of an allowance's records.
    pub(crate) fn versions(&self, allowance: AllowanceId) -> Vec<u64> {
        let key = farthing_client::edge::record_key(allowance.0, 0);
        let mut records = self.state.records();
        let found = records.find(|(found, _)| found.namespace() == 7 && found.key() == key);
        found
            .map(|(_, record)| record.version)
            .into_iter()
            .collect()
    }

    /// How often a payment with this `user_data_128` was made.
    pub(crate) fn times(&self, mark: u128) -> usize {
        self.paid.get(&mark).copied().unwrap_or_default()
    }

    /// What an account was paid.
    pub(crate) fn received(&self, account: u128) -> u128 {
        let account = self.state.account(AccountId(account));
        account.map_or(0, |account| account.credits_posted)
    }

    /// What is reserved for an allowance now.
    pub(crate) fn reserved(&self, allowance: AllowanceId) -> u128 {
        let live = self.live(allowance);
        live.map(|(_, amount)| amount).sum()
    }

    /// Its reservations.
    pub(crate) fn live(&self, allowance: AllowanceId) -> impl Iterator<Item = (TransferId, u128)> {
        let all = self.state.pendings().iter();
        let live = all.filter(move |pending| {
            pending.status == PendingStatus::Pending
                && pending.transfer.user_data_128 == allowance.0
        });
        live.map(|pending| (pending.transfer.id, pending.transfer.amount))
    }
}
