//! The steps of a transaction in the model, each compared with what the ledger booked.

use farthing_ledger::billing::Row;
use farthing_ledger::billing::wallet::Draw;
use farthing_ledger::{Transfer, TransferFlags, TransferId};
use farthing_rules::{MemoryState, Seen, View as _};

use super::model::{Coin, Credit, Model, PLENTY, Payment, Uses};

/// Why the model does not book a step.
#[derive(Clone, Copy, Debug)]
pub(super) enum Stop {
    /// The ledger broke this rule.
    Finding(&'static str),
    Unaffordable,
    Frozen,
    Closed,
}

pub(super) type Step<T = ()> = Result<T, Stop>;

pub(super) fn require(holds: bool, finding: &'static str) -> Step {
    holds.then_some(()).ok_or(Stop::Finding(finding))
}

/// The terms of a transfer or hold.
#[derive(Clone, Copy, Default)]
pub(super) struct Terms<'a> {
    pub(super) spender: &'a str,
    pub(super) uses: Uses,
    pub(super) refund_of: Option<TransferId>,
    pub(super) suspense: Option<u128>,
    /// It moves what it can.
    pub(super) up_to: bool,
    pub(super) debt: bool,
    pub(super) is_incurred: bool,
    /// Limits neither bind nor count it.
    pub(super) is_unlimited: bool,
    /// A freeze or closure of its payer does not stop it.
    pub(super) is_owed: bool,
    /// It gets nothing from a frozen payer.
    pub(super) spares_frozen: bool,
}

pub(super) struct Replay<'a> {
    pub(super) model: &'a mut Model,
    /// `None` if the ledger booked nothing.
    pub(super) state: Option<&'a MemoryState>,
}

impl Replay<'_> {
    pub(super) fn booked(&self, id: TransferId) -> Option<Transfer> {
        match self.state?.transfer(id)? {
            Seen::Applied { transfer, .. } => Some(transfer),
            Seen::Refused => None,
        }
    }

    pub(super) fn moved(&self, id: TransferId) -> usize {
        self.booked(id).map_or(0, |booked| booked.amount as usize)
    }

    /// `terms` has the priority, the end and the payees.
    pub(super) fn grant(&mut self, transfer: &Transfer, terms: Credit) -> Step {
        let (wallet, amount) = (transfer.credit_account_id.0, transfer.amount as usize);
        if self.model.is_closed(wallet) {
            return Err(Stop::Closed);
        }
        self.model.grant(Credit {
            id: transfer.id.0,
            wallet,
            left: amount,
            refundable: amount,
            ..terms
        });
        let booked = self.booked(transfer.id);
        require(
            booked.is_none_or(|booked| booked.amount == transfer.amount),
            "wrong amount granted",
        )
    }

    pub(super) fn revoke(&mut self, id: TransferId, grant: u128) -> Step {
        let credit = self.model.credit(grant);
        let left = credit.left;
        credit.ends_at = 0;
        require(
            self.moved(id) == self.model.forfeit(grant, left),
            "wrong amount revoked",
        )
    }

    pub(super) fn sweep(&mut self, id: TransferId, grant: u128, now: u64) -> Step {
        let (swept, credit) = (self.drawn(id).len(), self.model.credit(grant));
        require(
            credit.ends_at <= now && swept <= credit.left,
            "usable funds swept",
        )?;
        credit.ends_at = 0;
        require(
            self.moved(id) == self.model.forfeit(grant, swept),
            "wrong amount swept",
        )
    }

    /// An incurred refund of a sold grant: this transfer from the wallet, and the next from the remainder account.
    pub(super) fn reverse(&mut self, transfer: &Transfer, grant: u128, now: u64) -> Step {
        let has_drawn = !self.drawn(transfer.id).is_empty();
        let credit = self.model.credit(grant);
        let total = credit.refundable.min(transfer.amount as usize);
        let reclaimed = credit.forfeited.min(total);
        credit.refundable -= total;
        credit.forfeited -= reclaimed;
        // Between its expiry and its sweep, the ledger may take the credit now or repay it then.
        let grants = Vec::from_iter((now < credit.ends_at || has_drawn).then_some(grant));
        let mut payment = Payment {
            payer: credit.wallet,
            ..Payment::default()
        };
        self.model.pay(&mut payment, &grants, total - reclaimed);
        self.model.credit(grant).paid_back += payment
            .coins
            .iter()
            .filter(|coin| **coin == Coin::Cash)
            .count();
        let moved = [0, 1].map(|offset| self.moved(TransferId(transfer.id.0 + offset)));
        require(
            moved == [payment.amount, reclaimed],
            "sold credit refunded from the wrong account",
        )
    }

    /// Ends an open hold with a transfer of this id. A void captures nothing.
    pub(super) fn capture(
        &mut self,
        id: TransferId,
        hold: TransferId,
        amount: usize,
        now: u64,
    ) -> Step {
        let capture = self.model.end_hold(hold.0, amount, now);
        self.compare_grants(id, &capture)?;
        require(
            amount == 0 || self.booked(id).is_none() || self.moved(id) == amount,
            "wrong amount captured",
        )?;
        self.model.payments.insert(id.0, capture);
        Ok(())
    }

    /// Books a transfer or hold, and returns its amount.
    pub(super) fn debit(&mut self, transfer: &Transfer, terms: Terms<'_>, now: u64) -> Step<usize> {
        let asked = match terms.refund_of {
            Some(original) => transfer
                .amount
                .min(self.model.payments[&original.0].coins.len() as u128),
            None => transfer.amount,
        } as usize;
        let (payment, room) = self.draw(transfer, asked, terms, now)?;
        let amount = payment.amount;
        self.record(transfer.id, payment, room, terms.refund_of)?;
        match amount == asked || terms.up_to {
            true => Ok(amount),
            false => Err(Stop::Unaffordable),
        }
    }

    /// Takes as much of `asked` from the payer as it may. Also returns the most that its limits admit.
    pub(super) fn draw(
        &mut self,
        transfer: &Transfer,
        asked: usize,
        terms: Terms<'_>,
        now: u64,
    ) -> Step<(Payment, usize)> {
        let (payer, payee) = (transfer.debit_account_id.0, transfer.credit_account_id.0);
        let suspense = terms.suspense.filter(|_| self.model.is_closed(payee));
        let mut payment = Payment {
            payer,
            payee: suspense.unwrap_or(payee),
            spender: terms.spender.to_owned(),
            time: now,
            uses: terms.refund_of.map_or(terms.uses, |_| Uses::CashOnly),
            is_held: transfer.flags.contains(TransferFlags::PENDING),
            closes: transfer.flags.contains(TransferFlags::CLOSING_CREDIT),
            ..Payment::default()
        };
        let is_frozen = self.model.is_frozen(payer);
        let may_be_stopped = !terms.is_incurred && !terms.is_owed;
        if may_be_stopped && self.model.is_closed(payer) {
            return Err(Stop::Closed);
        }
        if may_be_stopped && is_frozen {
            return Err(Stop::Frozen);
        }
        if !terms.is_incurred && self.model.is_closed(payment.payee) {
            return Err(Stop::Closed);
        }
        let grants = self.model.usable_grants(&payment);
        let funds = if is_frozen && terms.spares_frozen {
            0
        } else if terms.debt || terms.is_incurred {
            PLENTY
        } else {
            self.model.free_credit(&grants) + self.model.usable_cash(payer)
        };
        let room = if terms.is_unlimited || terms.is_incurred {
            PLENTY
        } else {
            self.model.room(&payment)
        };
        self.model
            .pay(&mut payment, &grants, asked.min(funds).min(room));
        let is_reversal = terms.is_unlimited || (terms.is_incurred && terms.refund_of.is_some());
        payment.counted = if is_reversal { 0 } else { payment.amount };
        Ok((payment, room))
    }

    /// Compares a payment with its transfer, and hands its coins to the payee.
    pub(super) fn record(
        &mut self,
        id: TransferId,
        payment: Payment,
        room: usize,
        refund_of: Option<TransferId>,
    ) -> Step {
        let amount = payment.amount;
        if let Some(booked) = self.booked(id) {
            require(booked.amount as usize <= room, "limit exceeded")?;
            if refund_of.is_none() {
                self.compare_grants(id, &payment)?;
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
                [booked.debit_account_id.0, booked.credit_account_id.0]
                    == [payment.payer, payment.payee],
                "wrong account paid",
            )?;
        } else {
            require(self.state.is_none(), "a transfer is missing")?;
        }
        match refund_of {
            Some(original) => self.model.give_back(original.0, amount),
            None if payment.is_held => {}
            None => self.model.receive(payment.payee, vec![Coin::Cash; amount]),
        }
        self.model.payments.insert(id.0, payment);
        Ok(())
    }

    pub(super) fn compare_grants(&mut self, id: TransferId, payment: &Payment) -> Step {
        for (position, grant) in self.drawn(id).into_iter().enumerate() {
            if payment.coins.get(position) != Some(&Coin::Credit(grant)) {
                let has_ended = self.model.credit(grant).ends_at <= payment.time;
                return Err(Stop::Finding(if has_ended {
                    "expired credit spent"
                } else {
                    "wrong grant spent"
                }));
            }
        }
        let Some(booked) = self.booked(id) else {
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
        let row = self
            .state
            .and_then(|state| state.record(&Row::Draw(id).key()));
        let parts = row
            .iter()
            .flat_map(|row| Draw::from_bytes(&row.value).unwrap().parts);
        parts
            .flat_map(|part| vec![part.grant; part.amount as usize])
            .collect()
    }
}
