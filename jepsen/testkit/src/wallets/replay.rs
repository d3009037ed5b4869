//! One transaction in the model, compared leg by leg with what the ledger booked.

use farthing_ledger::billing::Row;
use farthing_ledger::billing::legacy::{Leg, Options};
use farthing_ledger::billing::wallet::Draw;
use farthing_ledger::{MemoryState, Seen, Transfer, TransferFlags, TransferId, View as _};

use super::model::{Coin, Credit, Model, PLENTY, Payment};

pub(super) fn require(holds: bool, finding: &'static str) -> Result<(), &'static str> {
    holds.then_some(()).ok_or(finding)
}

pub(super) fn booked(state: &MemoryState, id: TransferId) -> Option<Transfer> {
    match state.transfer(id)? {
        Seen::Applied { transfer, .. } => Some(transfer),
        Seen::Refused => None,
    }
}

pub(super) struct Replay<'a> {
    pub(super) model: &'a mut Model,
    pub(super) options: &'a Options,
    pub(super) state: &'a MemoryState,
    /// What the previous leg could not move.
    pub(super) rest: usize,
}

impl Replay<'_> {
    /// Returns whether the leg is affordable.
    pub(super) fn leg(&mut self, leg: Leg, number: usize, now: u64) -> Result<bool, &'static str> {
        let transfer = leg.transfer;
        let booked = booked(self.state, transfer.id).map_or(0, |booked| booked.amount as usize);
        let is_grant = |id: &TransferId| self.model.credits.iter().any(|credit| credit.id == id.0);
        if let Some(terms) = &self.options.grant {
            self.model.grant(Credit {
                id: transfer.id.0,
                wallet: transfer.credit_account_id.0,
                left: booked,
                refundable: booked,
                priority: terms.priority,
                ends_at: terms.expiry + if terms.is_relative { now } else { 0 },
                payee: terms.payee,
                ..Credit::default()
            });
        } else if let Some(id) = &self.options.revoke {
            let credit = self.model.credit(**id);
            let left = credit.left;
            credit.ends_at = 0;
            require(
                booked == self.model.forfeit(**id, left),
                "wrong amount revoked",
            )?;
        } else if let Some(sweep) = &self.options.sweep {
            let (swept, credit) = (
                self.drawn(transfer.id).len(),
                self.model.credit(sweep.grant),
            );
            require(
                credit.ends_at <= now && swept <= credit.left,
                "usable funds swept",
            )?;
            credit.ends_at = 0;
            require(
                booked == self.model.forfeit(sweep.grant, swept),
                "wrong amount swept",
            )?;
        } else if let Some(grant) = leg.refund_of.filter(is_grant) {
            let expected = if number == 0 {
                self.reverse(&transfer, grant.0, now)
            } else {
                self.rest
            };
            require(
                booked == expected,
                "sold credit refunded from the wrong account",
            )?;
        } else if self
            .model
            .payments
            .get(&transfer.pending_id.0)
            .is_some_and(|hold| hold.is_held)
        {
            let is_void = transfer
                .flags
                .contains(TransferFlags::VOID_PENDING_TRANSFER);
            let captured = if is_void { 0 } else { transfer.amount as usize };
            let capture = self.model.end_hold(transfer.pending_id.0, captured, now);
            self.compare_grants(transfer.id, &capture)?;
            self.model.payments.insert(transfer.id.0, capture);
        } else {
            return self.debit(leg, number, now);
        }
        Ok(true)
    }

    /// An incurred refund of a sold grant. Returns the wallet's part.
    fn reverse(&mut self, transfer: &Transfer, grant: u128, now: u64) -> usize {
        let has_drawn = !self.drawn(transfer.id).is_empty();
        let credit = self.model.credit(grant);
        let total = credit.refundable.min(transfer.amount as usize);
        self.rest = credit.forfeited.min(total);
        credit.refundable -= total;
        credit.forfeited -= self.rest;
        // Between its expiry and its sweep, the ledger may take the credit now or repay it then.
        let grants = Vec::from_iter((now < credit.ends_at || has_drawn).then_some(grant));
        let mut payment = Payment {
            payer: credit.wallet,
            ..Payment::default()
        };
        self.model.pay(&mut payment, &grants, total - self.rest);
        self.model.credit(grant).paid_back += payment
            .coins
            .iter()
            .filter(|coin| **coin == Coin::Cash)
            .count();
        payment.coins.len()
    }

    fn debit(
        &mut self,
        Leg {
            transfer,
            refund_of,
        }: Leg,
        number: usize,
        now: u64,
    ) -> Result<bool, &'static str> {
        let (options, has) = (self.options, |mask: u64| mask & (1 << number) != 0);
        let hold = self.model.payments.get(&transfer.pending_id.0);
        let suspense = options
            .suspense
            .first()
            .filter(|_| self.model.is_frozen(transfer.credit_account_id.0));
        let mut payment = Payment {
            payer: transfer.debit_account_id.0,
            payee: suspense.map_or(transfer.credit_account_id.0, |(_, account)| *account),
            spender: hold.map_or(&options.spender, |hold| &hold.spender).clone(),
            time: now,
            is_held: transfer.flags.contains(TransferFlags::PENDING),
            freezes: transfer.flags.contains(TransferFlags::CLOSING_CREDIT),
            ..Payment::default()
        };
        let asked = match refund_of {
            Some(original) => transfer
                .amount
                .min(self.model.payments[&original.0].coins.len() as u128)
                as usize,
            None if has(options.takes_rest) => self.rest,
            None => transfer.amount as usize,
        };
        let mut grants = self.model.usable_grants(&payment);
        grants.retain(|_| refund_of.is_none() && !has(options.cash_only));
        let is_incurred = has(options.incurred);
        let funds = if has(options.debt) || is_incurred {
            PLENTY
        } else {
            self.model.free_credit(&grants) + self.model.usable_cash(payment.payer)
        };
        let room = if has(options.unlimited) || is_incurred {
            PLENTY
        } else {
            self.model.room(&payment)
        };
        let amount = asked.min(funds).min(room);
        self.model.pay(&mut payment, &grants, amount);
        if let Some(booked) = booked(self.state, transfer.id) {
            require(booked.amount as usize <= room, "limit exceeded")?;
            if refund_of.is_none() {
                self.compare_grants(transfer.id, &payment)?;
            }
            require(
                booked.amount as usize >= amount,
                "affordable charge declined",
            )?;
            require(
                booked.amount as usize == amount,
                "unaffordable charge accepted",
            )?;
            require(
                booked.credit_account_id.0 == payment.payee,
                "wrong account paid",
            )?;
            let is_frozen = [payment.payer, payment.payee]
                .into_iter()
                .any(|id| self.model.is_frozen(id));
            require(is_incurred || !is_frozen, "a freeze was ignored")?;
        }
        match refund_of {
            Some(original) => self.model.give_back(original.0, amount),
            None if payment.is_held => {}
            None => self.model.receive(payment.payee, vec![Coin::Cash; amount]),
        }
        let is_reversal = has(options.unlimited) || (is_incurred && refund_of.is_some());
        payment.counted = if is_reversal { 0 } else { amount };
        self.model.payments.insert(transfer.id.0, payment);
        self.rest = asked - amount;
        Ok(self.rest == 0 || has(options.up_to))
    }

    fn compare_grants(&mut self, id: TransferId, payment: &Payment) -> Result<(), &'static str> {
        for (position, grant) in self.drawn(id).into_iter().enumerate() {
            if payment.coins.get(position) != Some(&Coin::Credit(grant)) {
                let has_ended = self.model.credit(grant).ends_at <= payment.time;
                return Err(if has_ended {
                    "expired credit spent"
                } else {
                    "wrong grant spent"
                });
            }
        }
        let Some(booked) = booked(self.state, id) else {
            return Ok(());
        };
        let mut in_cash = payment
            .coins
            .iter()
            .take(booked.amount as usize)
            .skip(self.drawn(id).len());
        require(
            in_cash.all(|coin| *coin == Coin::Cash),
            "cash spent before credit",
        )
    }

    /// The grant of each coin that the ledger says a transfer took.
    fn drawn(&self, id: TransferId) -> Vec<u128> {
        let row = self.state.record(&Row::Draw(id).key());
        let parts = row
            .iter()
            .flat_map(|row| Draw::from_bytes(&row.value).unwrap().parts);
        parts
            .flat_map(|part| vec![part.grant; part.amount as usize])
            .collect()
    }
}
