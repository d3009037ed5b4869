//! The ledger's side of the cash book: adds each posted transfer of the rail's accounts to its item.

use std::collections::BTreeMap;

use farthing_client::{AccountId, Transfer, TransferFilter, TransferFlags, format_id};
use farthing_ledger::Balances;
use serde::{Deserialize, Serialize};

use super::deposits::echo_keys;
use super::unidentified::FUNDING;
use super::{ADJUSTMENT_CODE, Cash, Day, Error, Flow, Kind, day_of};
use crate::ach::outgoing::identification;
use crate::files::DEPOSIT_CODE;
use crate::workflow::Phase;
use crate::workflow::books::{
    fees_account, incoming_account, owed_account, rail_account, transit_account,
};
use crate::workflow::moves::MOVE_CODE;
use crate::workflow::payout::Payout;
use crate::workflow::returns::order_key;

const PAGE_TRANSFERS: usize = 250;
/// Transfers this much older than the book are part of the opening balance, and are not read.
const HISTORY_DAYS: Day = 14;

/// How far one account has been read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Cursor {
    account: u128,
    ledger: u32,
    timestamp: u64,
    /// The ledger units beyond whole minor units, which no bank can show.
    fraction: i128,
}

/// Far beyond any real amount, and small enough that sums cannot overflow.
pub(crate) fn signed(units: u128) -> i128 {
    units.min(1 << 110) as i128
}

fn is_posted(transfer: &Transfer) -> bool {
    !transfer
        .flags
        .intersects(TransferFlags::PENDING.with(TransferFlags::VOID_PENDING_TRANSFER))
}

impl Cash<'_> {
    async fn units_at(&self, account: u128, timestamp: u64) -> Result<i128, Error> {
        let balances = self.store.balance_at(AccountId(account), timestamp).await?;
        Ok(signed(balances.debits_posted) - signed(balances.credits_posted))
    }

    pub(crate) fn unit(&self, ledger: u32) -> i128 {
        self.units.get(&ledger).map_or(1, |unit| (*unit).into())
    }

    /// Our balance at the bank as far as it is scanned, from the accounts themselves.
    pub(crate) async fn balance(&self) -> Result<i128, Error> {
        self.balance_of(|_, _| true).await
    }

    /// The same for some of the accounts, each given with its ledger.
    pub(super) async fn balance_of(
        &self,
        wanted: impl Fn(AccountId, u32) -> bool,
    ) -> Result<i128, Error> {
        let mut sum = 0;
        for cursor in &self.head.cursors {
            if !wanted(AccountId(cursor.account), cursor.ledger) {
                continue;
            }
            sum += self
                .units_at(cursor.account, cursor.timestamp)
                .await?
                .div_euclid(self.unit(cursor.ledger));
        }
        Ok(sum)
    }

    /// The accounts of a ledger, as far as they are scanned.
    pub(crate) async fn scanned_balances(
        &self,
        ledger: u32,
    ) -> Result<Vec<(AccountId, Balances)>, Error> {
        let mut all = Vec::new();
        for cursor in &self.head.cursors {
            if cursor.ledger == ledger {
                let account = AccountId(cursor.account);
                all.push((
                    account,
                    self.store.balance_at(account, cursor.timestamp).await?,
                ));
            }
        }
        Ok(all)
    }

    /// The ledger accounts that add up to our balance. A rail that has joined the bank account brings its history with it.
    pub(crate) fn accounts(&self, ledger: u32) -> Vec<AccountId> {
        let accounts = self
            .names
            .iter()
            .flat_map(|name| [rail_account(name, ledger), owed_account(name, ledger)]);
        accounts
            .chain([incoming_account(self.rail, ledger)])
            .collect()
    }

    /// The ledger that books the bank's charges: the first that the rail was used on.
    pub(crate) fn home_ledger(&self) -> Option<u32> {
        self.head
            .cursors
            .first()
            .map(|cursor| cursor.ledger)
            .or(self.units.keys().next().copied())
    }

    /// Adds the new transfers. With `saves`, it commits whenever a chain is full.
    pub(crate) async fn scan(&mut self, saves: bool) -> Result<(), Error> {
        for ledger in Vec::from_iter(self.units.keys().copied()) {
            for account in self.accounts(ledger) {
                let Some(at) = self.cursor(account, ledger).await? else {
                    continue;
                };
                loop {
                    let timestamp_min = self.head.cursors[at].timestamp + 1;
                    let filter = TransferFilter {
                        account_id: Some(account),
                        timestamp_min,
                        ..TransferFilter::default()
                    };
                    let transfers = self.store.transfers(filter, PAGE_TRANSFERS).await?;
                    let is_last = transfers.len() < PAGE_TRANSFERS;
                    self.add_transfers(at, transfers).await?;
                    if saves && self.is_full() {
                        self.commit().await?;
                    }
                    if is_last {
                        break;
                    }
                }
            }
        }
        Ok(())
    }

    /// The position of an account's cursor. An account gets one when it is first used.
    async fn cursor(&mut self, account: AccountId, ledger: u32) -> Result<Option<usize>, Error> {
        let known = self
            .head
            .cursors
            .iter()
            .position(|cursor| cursor.account == account.0);
        if known.is_some()
            || self
                .store
                .account(account)
                .await?
                .is_none_or(|found| found.balances() == Balances::default())
        {
            return Ok(known);
        }
        let timestamp =
            1 + u64::from(self.head.since.saturating_sub(HISTORY_DAYS)) * 86_400_000_000_000;
        let (units, unit) = (
            self.units_at(account.0, timestamp).await?,
            self.unit(ledger),
        );
        self.opening().booked += Flow::of(units.div_euclid(unit));
        self.head.cursors.push(Cursor {
            account: account.0,
            ledger,
            timestamp,
            fraction: units.rem_euclid(unit),
        });
        Ok(Some(self.head.cursors.len() - 1))
    }

    async fn add_transfers(
        &mut self,
        at: usize,
        mut transfers: Vec<Transfer>,
    ) -> Result<(), Error> {
        let mut cursor = self.head.cursors[at];
        let Some(last) = transfers.last() else {
            return Ok(());
        };
        cursor.timestamp = last.timestamp;
        let account = AccountId(cursor.account);
        // Of the holds, only those that bring money can belong to a move.
        transfers.retain(|transfer| is_posted(transfer) || transfer.debit_account_id == account);
        let mut ids: Vec<_> = transfers
            .iter()
            .map(|transfer| transfer.user_data_128)
            .collect();
        let payouts = Payout::load_all(self.store, &ids).await?;
        let payouts: BTreeMap<_, _> = payouts
            .iter()
            .map(|payout| (payout.workflow.id, payout))
            .collect();
        ids.extend(
            transfers
                .iter()
                .flat_map(|transfer| [transfer.id.0, self.order_of(transfer).0]),
        );
        self.fetch(ids).await?;
        for transfer in &transfers {
            let (units, other) = match transfer.debit_account_id.0 == cursor.account {
                true => (signed(transfer.amount), transfer.credit_account_id),
                false => (-signed(transfer.amount), transfer.debit_account_id),
            };
            let units = if is_posted(transfer) { units } else { 0 };
            let (sum, unit) = (cursor.fraction + units, self.unit(cursor.ledger));
            cursor.fraction = sum.rem_euclid(unit);
            let payout = payouts.get(&transfer.user_data_128).copied();
            if let Some(id) = self.move_of(account, transfer, payout).await? {
                self.add_to_move(id, account, transfer, sum.div_euclid(unit))
                    .await?;
                continue;
            }
            if !is_posted(transfer) {
                continue;
            }
            let payout = payout.filter(|payout| match units < 0 {
                true => other == transit_account(cursor.ledger),
                false => other == payout.workflow.payment.account,
            });
            match payout {
                Some(payout) => {
                    self.add_payout(transfer, sum.div_euclid(unit), payout)
                        .await?
                }
                None => self.add_other(transfer, sum.div_euclid(unit), account, other),
            }
        }
        self.head.cursors[at] = cursor;
        Ok(())
    }

    /// The move that a transfer of this account belongs to, if any.
    async fn move_of(
        &mut self,
        account: AccountId,
        transfer: &Transfer,
        payout: Option<&Payout>,
    ) -> Result<Option<u128>, Error> {
        let subject = transfer.user_data_128;
        if self
            .items
            .get(&subject)
            .is_some_and(|item| item.kind == Kind::Move)
        {
            return Ok(Some(subject));
        }
        let is_order = transfer.debit_account_id == transit_account(transfer.ledger);
        let payout =
            payout.filter(|payout| payout.workflow.payment.account == account && !is_order);
        let reference = match payout {
            Some(payout) => payout.move_reference(),
            None if account != incoming_account(self.rail, transfer.ledger) => return Ok(None),
            // A conversion is known by the id of its hold.
            None if transfer.flags.resolves_pending() => identification(transfer.pending_id.0),
            None if is_posted(transfer) && subject != 0 => identification(subject),
            None => identification(transfer.id.0),
        };
        let id = self.open_move(reference, transfer).await?;
        if let Some(payout) = payout {
            self.edit(id).payout = payout.workflow.id;
        }
        Ok(Some(id))
    }

    fn order_of(&self, transfer: &Transfer) -> (u128, Kind) {
        match transfer.user_data_64 {
            0 => (self.id("payout", transfer.user_data_128), Kind::Payout),
            key => (self.id("order", key), Kind::Order),
        }
    }

    /// A payment with its configured fee, or a return.
    async fn add_payout(
        &mut self,
        transfer: &Transfer,
        amount: i128,
        payout: &Payout,
    ) -> Result<(), Error> {
        let workflow = &payout.workflow;
        let (id, kind) = self.order_of(transfer);
        let whole = i128::from(workflow.payment.amount);
        self.accrual().booked += Flow::of((amount + whole).min(0));
        let item = self.item(id, kind);
        item.booked += Flow::of(amount.max(-whole));
        (item.payout, item.amount, item.wallet) = (workflow.id, whole, workflow.payment.account.0);
        item.ledger_day = day_of(transfer.timestamp);
        if let (Kind::Order, Phase::Paid { attempt, .. }) = (kind, &workflow.phase) {
            item.is_due |= item.views.is_empty() || item.returned.is_some();
            item.reference = identification(attempt.order);
        }
        if self.names.len() > 1 && amount < 0 {
            // An HTTP rail has no file whose texts are remembered.
            for key in echo_keys(
                self.rail,
                whole,
                std::slice::from_ref(&workflow.payment.remittance),
            )
            .into_iter()
            .take(8)
            {
                self.chain.set(key, &day_of(transfer.timestamp));
            }
        }
        if kind == Kind::Payout && amount < 0 {
            // An operator recorded it as paid after a restore. The bank may name any order that it could have had.
            let mut orders = payout.next_orders();
            orders.push(payout.order_id(payout.safety.orders));
            let ids: Vec<_> = orders
                .iter()
                .map(|order| self.id("order", order_key(*order)))
                .collect();
            self.fetch(ids.clone()).await?;
            for (id, order) in ids.into_iter().zip(orders) {
                let item = self.item(id, Kind::Order);
                (item.payout, item.amount, item.reference) =
                    (workflow.id, whole, identification(order));
                item.is_due = !item.views.is_empty();
            }
        }
        Ok(())
    }

    fn add_other(
        &mut self,
        transfer: &Transfer,
        amount: i128,
        account: AccountId,
        other: AccountId,
    ) {
        let is_fee = other == fees_account(transfer.ledger) && transfer.user_data_128 != 0;
        // Before it joined, a rail booked the bank's charges too. This book's own charges replace them.
        let is_copy = is_fee
            && ![rail_account, owed_account]
                .iter()
                .any(|kind| kind(self.rail, transfer.ledger) == account);
        let item = if self.items.contains_key(&transfer.user_data_128) && !is_copy {
            self.edit(transfer.user_data_128)
        } else if is_fee {
            self.accrual()
        } else {
            let item = self.item(transfer.id.0, Kind::Transfer);
            (item.reference, item.wallet) = (format_id(transfer.id.0), other.0);
            item.group = match transfer.code {
                DEPOSIT_CODE => "deposits",
                // The second is how another bank account resolves an exception against this one.
                MOVE_CODE | ADJUSTMENT_CODE => FUNDING,
                _ => "",
            }
            .to_owned();
            item
        };
        item.booked += Flow::of(amount);
        item.ledger_day = day_of(transfer.timestamp);
    }
}
