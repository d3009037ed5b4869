//! The receiving end of a move between our own accounts.
//!
//! The move's hold opens its item, before any bank can know of it. The sending end then pays the incoming account, and the receiving
//! bank's credit takes the money from there to the cash account. The two are independent, so their order does not matter.

use farthing_client::{AccountId, Transfer, TransferFlags};

use super::duplicates::explained_key;
use super::entries::Line;
use super::{Cash, Error, Flow, Item, Kind, STATED, day_of, signed};
use crate::files::records::excerpt;
use crate::files::store::FileStore;
use crate::workflow::books::{incoming_account, owed_account, rail_account};
use crate::workflow::moves::MOVE_CODE;

impl Item {
    /// The part of a move that both the bank and the ledger know of.
    pub(crate) fn arrived(&self) -> i128 {
        let expected = self.expected();
        self.reported()
            .net()
            .clamp(-expected.debit, expected.credit)
    }

    /// The part of a move that the cash account has.
    fn spendable(&self) -> i128 {
        self.booked.net() - self.in_transit
    }

    /// What has arrived of a move, and the cash account has yet to get. It is negative after a reversal.
    pub(super) fn unbooked_arrival(&self) -> i128 {
        match self.ledger {
            0 => 0,
            _ => self.arrived() - self.spendable(),
        }
    }

    /// The amounts of the credits that a view has yet to show. A move may have been split.
    pub(crate) fn awaited(&self, view: &str) -> Vec<i128> {
        let whole = self.lacks(view).credit;
        self.parts
            .iter()
            .copied()
            .filter(|part| *part < whole)
            .chain([whole])
            .collect()
    }

    /// The credit in a view that cannot be this move's.
    fn surplus(&self, view: &str) -> i128 {
        let (credit, expected) = (self.views[view].net(), self.expected().credit);
        // A conversion was matched by its planned amount, and then confirmed for another.
        if self.parts == [credit] && credit != expected {
            credit
        } else {
            credit - expected
        }
    }

    /// The credit that another format has shown and this one has not.
    pub(super) fn reported_elsewhere(&self, view: &str) -> i128 {
        self.reported().credit - self.view(view).credit
    }

    /// Whether an entry of this day can be the move's. A bank's date may be a day behind UTC.
    pub(crate) fn had_started(&self, day: super::Day) -> bool {
        self.started <= day + 1
    }

    /// What the ledger expects and no report has shown.
    pub(super) fn unreported(&self) -> i128 {
        self.expected().net() - self.reported().net()
    }

    /// Whether a move lacks one of its ends.
    pub(crate) fn is_moving(&self) -> bool {
        self.in_transit != 0 || self.pending != 0
    }
}

/// Whether the cash book has seen both ends of the move with this reference.
pub(crate) async fn has_arrived(
    store: &dyn FileStore,
    name: &str,
    reference: &str,
) -> Result<bool, Error> {
    // A worker may have stopped between booking the arrival and scanning it. The time plays no part here.
    let mut cash = super::proof::retried(|| Cash::snapshot(store, name, 0)).await?;
    let id = cash.id("move", reference);
    cash.fetch(vec![id]).await?;
    Ok(cash.items.get(&id).is_some_and(|item| !item.is_moving()))
}

impl Cash<'_> {
    /// The item of a move, which is created if it is new.
    pub(super) async fn open_move(
        &mut self,
        reference: String,
        transfer: &Transfer,
    ) -> Result<u128, Error> {
        let id = self.id("move", &reference);
        self.fetch(vec![id]).await?;
        self.head.moves += u64::from(!self.items.contains_key(&id));
        let item = self.item(id, Kind::Move);
        if item.started == 0 {
            (item.reference, item.started) = (reference, day_of(transfer.timestamp));
        }
        Ok(id)
    }

    /// Adds a transfer of `account` to a move. `posted` is its effect on the balance.
    pub(super) async fn add_to_move(
        &mut self,
        id: u128,
        account: AccountId,
        transfer: &Transfer,
        posted: i128,
    ) -> Result<(), Error> {
        let unit = self.unit(transfer.ledger);
        let ended = match transfer.flags.resolves_pending() {
            true => self
                .store
                .pending(transfer.pending_id.0)
                .await?
                .map_or(0, |hold| signed(hold.transfer.amount) / unit),
            false => 0,
        };
        let is_incoming = account == incoming_account(self.rail, transfer.ledger);
        let item = self.edit(id);
        // A release without these items may have scanned the hold.
        item.pending = (item.pending - ended).max(0);
        if transfer.flags.contains(TransferFlags::PENDING) {
            item.pending += signed(transfer.amount) / unit;
            item.parts.push(signed(transfer.amount) / unit);
        } else if transfer
            .flags
            .contains(TransferFlags::VOID_PENDING_TRANSFER)
            && let Some(at) = item.parts.iter().position(|part| *part == ended)
        {
            item.parts.remove(at);
        }
        item.booked = Flow::of(item.booked.net() + posted);
        item.ledger_day = day_of(transfer.timestamp);
        if is_incoming {
            (item.in_transit, item.ledger) = (item.in_transit + posted, transfer.ledger);
        }
        Ok(())
    }

    /// Adds an entry that names a move. Up to `fee_max` that a bank has deducted on the way is a fee.
    pub(crate) fn add_arrival(&mut self, id: u128, line: &Line<'_>, fee_max: i128) {
        let item = self.edit(id);
        if line.amount < 0 && -line.amount <= fee_max && !item.parts.contains(&-line.amount) {
            return self.add_entry(line, Kind::Fee, line.amount);
        }
        let gaps = item.parts.iter().map(|part| part - line.amount);
        let fee = gaps
            .filter(|gap| line.amount > 0 && (0..=fee_max).contains(gap))
            .min()
            .unwrap_or(0);
        if item.text.is_empty() {
            item.text = excerpt(&line.part.remittance.join(" "), 280);
        }
        self.add(id, line, line.amount + fee);
        self.add_entry(line, Kind::Fee, -fee);
        if line.views.contains(&STATED) {
            self.chain
                .set(explained_key(self.rail, line.day, line.amount, 0), &true);
        }
    }

    /// Whether a credit that does not name a move may count for it. A late notification is no new money: the statement may have given
    /// that credit to an equal move.
    pub(crate) fn may_arrive(
        &self,
        item: &Item,
        view: &str,
        amount: i128,
        day: super::Day,
    ) -> bool {
        view == STATED || day > self.head.statements.day || amount <= item.reported_elsewhere(view)
    }

    /// Remembers a credit that is about to count only by its amount. If it proves to be surplus, its text says whose money it is.
    pub(super) fn note_guess(
        &mut self,
        id: u128,
        view: &str,
        amount: i128,
        serial: u64,
        text: &str,
    ) {
        // The credit may be an equal move's, which must then be able to take this move's earlier one.
        let (first_serial, first_day) = (self.items[&id].serial, self.items[&id].started);
        for other in self.select(|other| {
            other.kind == Kind::Move
                && other.serial <= serial
                && other.awaited(view).contains(&amount)
        }) {
            let other = self.edit(other);
            (other.serial, other.started) =
                (other.serial.min(first_serial), other.started.min(first_day));
        }
        let item = self.edit(id);
        if !item.is_guessed || item.reported_elsewhere(view) == 0 {
            (item.is_guessed, item.text) = (true, text.to_owned());
            self.head.guessed = self.head.guessed.max(serial);
        }
    }

    /// Corrects a match by amount that chose the wrong one of two equal moves. That shows when the move fails, or gets its own credit.
    pub(super) fn reassign_arrivals(&mut self, has_room: impl Fn(&Self) -> bool) {
        let mut moves = self.select(|item| item.kind == Kind::Move);
        for id in moves.clone() {
            let mut views = Vec::from_iter(self.items[&id].views.keys().cloned());
            views.sort_by_key(|view| view != STATED);
            for view in views {
                while has_room(self) {
                    let item = &self.items[&id];
                    let (surplus, day) = (item.surplus(&view), item.bank_day);
                    if surplus <= 0 {
                        break;
                    }
                    moves.sort_by_key(|other| self.items[other].reported_elsewhere(&view) == 0);
                    let found = moves.iter().find_map(|other| {
                        let target = &self.items[other];
                        let lacks = target.expected().credit - target.view(&view).net();
                        let fits = |amount: &i128| {
                            (1..=lacks).contains(amount)
                                && surplus % amount == 0
                                && (*amount == surplus || item.parts.contains(amount))
                                && target.had_started(day)
                                && item.is_guessed
                                && target.serial <= self.head.guessed
                                && self.may_arrive(target, &view, *amount, day)
                        };
                        Some((*other, target.awaited(&view).into_iter().find(fits)?))
                    });
                    let unstated = surplus.min(item.views[&view].net() - item.view(STATED).net());
                    let amount = match found {
                        Some((other, amount)) => {
                            let text = item.text.clone();
                            self.note_guess(other, &view, amount, self.head.guessed, &text);
                            self.report(other, &view, Flow::of(amount), day);
                            amount
                        }
                        // The statements have given it to another move.
                        None if unstated > 0 && day <= self.complete_until() => unstated,
                        None => break,
                    };
                    self.edit(id).views.entry(view.clone()).or_default().credit -= amount;
                }
            }
        }
    }

    /// Makes as much of each move spendable as has arrived, and pays what we owe the bank before anything else can spend it.
    pub(crate) async fn book_arrivals(&mut self) -> Result<(), Error> {
        for id in Vec::from_iter(self.items.keys().copied()) {
            let item = &self.items[&id];
            let amount = item.unbooked_arrival();
            if amount != 0 && !self.is_full() {
                let transfer = self.transfer(
                    id,
                    amount,
                    incoming_account(self.rail, item.ledger),
                    item.ledger,
                )?;
                self.push_incurred(Transfer {
                    code: MOVE_CODE,
                    ..transfer
                })
                .await?;
            }
        }
        for ledger in Vec::from_iter(self.units.keys().copied()) {
            let owed = owed_account(self.rail, ledger);
            let debt = -self.balance_of(|account, _| account == owed).await?;
            if debt > 0 {
                let amount = debt.min(self.free_units(ledger).await? / self.unit(ledger));
                if amount > 0 {
                    self.chain
                        .transfers
                        .push(self.transfer(0, -amount, owed, ledger)?);
                }
            }
        }
        if !self.chain.transfers.is_empty() {
            self.commit().await?;
            self.update().await?;
        }
        Ok(())
    }

    /// What the cash account has beyond its reservations, after the transfers of the open chain.
    async fn free_units(&self, ledger: u32) -> Result<i128, Error> {
        let id = rail_account(self.rail, ledger);
        let account = self.store.account(id).await?.unwrap_or_default();
        let planned = self.chain.transfers.iter().map(|transfer| {
            signed(transfer.amount)
                * (i128::from(transfer.debit_account_id == id)
                    - i128::from(transfer.credit_account_id == id))
        });
        Ok(
            signed(account.debits_posted)
                - signed(account.credits_posted + account.credits_pending)
                + planned.sum::<i128>(),
        )
    }

    /// Adds a transfer that the bank has made already. If the cash account cannot pay it, we owe it.
    pub(crate) async fn push_incurred(&mut self, mut transfer: Transfer) -> Result<(), Error> {
        if transfer.credit_account_id == rail_account(self.rail, transfer.ledger)
            && self.free_units(transfer.ledger).await? < signed(transfer.amount)
        {
            transfer.credit_account_id = owed_account(self.rail, transfer.ledger);
        }
        self.chain.transfers.push(transfer);
        Ok(())
    }
}
