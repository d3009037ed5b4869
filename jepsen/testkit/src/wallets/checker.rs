//! Compares what the ledger did with the workload's wallet commands to what the model allows.

use farthing_ledger::billing::wallet::{Draw, Wallet};
use farthing_ledger::billing::{Command, Leg, Options, Row, Transaction, UpdateAccount, decode};
use farthing_ledger::{
    AccountId, Applied, CreateTransferStatus, EntryReader, EventBody, ItemResult, MemoryState,
    Seen, TransferFlags, TransferId, View as _,
};

use super::model::{Coin, Credit, Model, PLENTY, Payment};
use super::{LEDGER, TEAM, WALLET};

/// Checks that no limit is exceeded, no affordable charge is declined, no expired credit is spent and no credit becomes cash.
#[derive(Default, Debug)]
pub struct Checker(Model);

fn require(holds: bool, finding: &'static str) -> Result<(), &'static str> {
    holds.then_some(()).ok_or(finding)
}

impl Checker {
    /// Takes each entry once, in order, with the state after it.
    ///
    /// # Errors
    /// Names the rule that the entry broke.
    pub fn follow(
        &mut self,
        entry: &EntryReader<'_>,
        applied: &Applied,
        state: &MemoryState,
    ) -> Result<(), String> {
        for (request, results) in entry.requests().zip(&applied.results) {
            for event in applied
                .changes
                .events
                .iter()
                .filter(|_| request.pulse_count() > 0)
            {
                if let EventBody::TransferExpired { transfer, .. } = &event.body
                    && self.0.payments.contains_key(&transfer.id.0)
                {
                    self.0.end_hold(transfer.id.0, 0);
                }
            }
            let mut first = 0;
            for decoded in decode(&request) {
                let results = &results.sections[0][first..first + decoded.item_count];
                first += decoded.item_count;
                match &decoded.command {
                    Some(Command::Update(update)) if results[0].status == 0 => {
                        self.update(update, &decoded.options, results[0].timestamp)
                    }
                    Some(Command::Transaction(transaction))
                        if transaction.legs[0].transfer.ledger == LEDGER =>
                    {
                        self.transaction(transaction, &decoded.options, results, state)
                            .map_err(|finding| format!("{finding} at {}", results[0].timestamp))?
                    }
                    _ => {}
                }
            }
        }
        [WALLET, TEAM]
            .into_iter()
            .try_for_each(|id| self.compare_cash(id, state))
    }

    fn compare_cash(&self, id: u128, state: &MemoryState) -> Result<(), String> {
        let account = state.account(AccountId(id)).unwrap_or_default();
        let row = state.record(&Row::Wallet(account.id).key());
        let wallet = row
            .map(|row| Wallet::from_bytes(&row.value).unwrap())
            .unwrap_or_default();
        let credit = wallet.lapsed
            + wallet
                .grants
                .iter()
                .map(|grant| grant.remaining)
                .sum::<u128>();
        let cash = account.credits_posted as i128
            - (account.debits_posted + account.debits_pending + credit) as i128;
        match cash - self.0.cash.get(&id).unwrap_or(&0) {
            0 => Ok(()),
            1.. => Err(format!("credit became cash in account {id}")),
            _ => Err(format!("cash was lost in account {id}")),
        }
    }

    fn update(&mut self, update: &UpdateAccount<'_>, options: &Options, now: u64) {
        self.0.overdrafts.extend(
            update
                .overdraft_limit
                .map(|limit| (update.account, limit as i128)),
        );
        if let Some(change) = &options.limit {
            let key = (update.account, options.spender.clone(), change.period);
            let since = self.0.limits.remove(&key).map_or(now, |(since, _)| since);
            self.0
                .limits
                .extend(change.amount.map(|amount| (key, (since, amount as usize))));
        }
    }

    fn transaction(
        &mut self,
        transaction: &Transaction<'_>,
        options: &Options,
        results: &[ItemResult],
        state: &MemoryState,
    ) -> Result<(), &'static str> {
        let is_declined = results[0].status == CreateTransferStatus::ExceedsCredits.code();
        if results[0].status != 0 && !is_declined {
            return Ok(());
        }
        let mut scratch = is_declined.then(|| self.0.clone());
        let mut replay = Replay {
            model: scratch.as_mut().unwrap_or(&mut self.0),
            options,
            state,
            rest: 0,
        };
        for (number, mut leg) in transaction.legs.iter().copied().enumerate() {
            leg.transfer.id = TransferId(transaction.id + number as u128);
            if !replay.leg(leg, number, results[1 + number].timestamp)? {
                return require(is_declined, "unaffordable charge accepted");
            }
        }
        require(!is_declined, "affordable charge declined")
    }
}

/// One transaction in the model.
struct Replay<'a> {
    model: &'a mut Model,
    options: &'a Options,
    state: &'a MemoryState,
    /// What the previous leg could not move.
    rest: usize,
}

impl Replay<'_> {
    fn booked(&self, id: TransferId) -> Option<usize> {
        match self.state.transfer(id)? {
            Seen::Applied { transfer, .. } => Some(transfer.amount as usize),
            Seen::Refused => None,
        }
    }

    /// Returns whether the leg is affordable.
    fn leg(&mut self, leg: Leg, number: usize, now: u64) -> Result<bool, &'static str> {
        let transfer = leg.transfer;
        let booked = self.booked(transfer.id).unwrap_or(0);
        if let Some(terms) = &self.options.grant {
            let ends_at = terms.expiry + if terms.is_relative { now } else { 0 };
            self.model.grant(
                Credit {
                    id: transfer.id.0,
                    wallet: transfer.credit_account_id.0,
                    left: booked,
                    priority: terms.priority,
                    ends_at,
                    payee: terms.payee,
                },
                now,
            );
        } else if let Some(id) = &self.options.revoke {
            let credit = self.model.credit(**id);
            require(booked == credit.left, "wrong amount revoked")?;
            (credit.left, credit.ends_at) = (0, 0);
        } else if let Some(sweep) = &self.options.sweep {
            let credit = self.model.credit(sweep.grant);
            require(
                credit.ends_at <= now && booked <= credit.left,
                "usable funds swept",
            )?;
            credit.left -= booked;
        } else if self
            .model
            .payments
            .get(&transfer.pending_id.0)
            .is_some_and(|hold| hold.is_held)
        {
            let is_void = transfer
                .flags
                .contains(TransferFlags::VOID_PENDING_TRANSFER);
            let capture = self.model.end_hold(
                transfer.pending_id.0,
                if is_void { 0 } else { transfer.amount as usize },
            );
            self.model.payments.insert(transfer.id.0, capture);
        } else {
            return self.debit(leg, number, now);
        }
        Ok(true)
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
        let mut payment = Payment {
            payer: transfer.debit_account_id.0,
            payee: transfer.credit_account_id.0,
            spender: hold.map_or(&options.spender, |hold| &hold.spender).clone(),
            time: now,
            is_held: transfer.flags.contains(TransferFlags::PENDING),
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
        if refund_of.is_none() && !has(options.cash_only) {
            payment.coins = self.model.usable_credit(&payment);
        }
        let funds = if has(options.debt) {
            PLENTY
        } else {
            payment.coins.len() + self.model.usable_cash(payment.payer)
        };
        let room = if has(options.unlimited) {
            PLENTY
        } else {
            self.model.room(&payment)
        };
        let amount = asked.min(funds).min(room);
        payment.coins.resize(amount, Coin::Cash);
        if let Some(booked) = self.booked(transfer.id) {
            require(booked <= room, "limit exceeded")?;
            let drawn = match refund_of {
                None => self.drawn(transfer.id, now)?,
                Some(_) => Vec::new(),
            };
            require(booked >= amount, "affordable charge declined")?;
            require(booked == amount, "unaffordable charge accepted")?;
            require(payment.coins.starts_with(&drawn), "wrong grant spent")?;
        }
        match refund_of {
            Some(original) => self.model.give_back(original.0, amount),
            None if payment.is_held => {}
            None => self.model.receive(payment.payee, vec![Coin::Cash; amount]),
        }
        payment.counted = if has(options.unlimited) { 0 } else { amount };
        self.model.pay(transfer.id.0, payment);
        self.rest = asked - amount;
        Ok(self.rest == 0 || has(options.up_to))
    }

    /// The credit that the ledger says a transfer took.
    fn drawn(&mut self, id: TransferId, now: u64) -> Result<Vec<Coin>, &'static str> {
        let row = self.state.record(&Row::Draw(id).key());
        let mut coins = Vec::new();
        for part in row
            .iter()
            .flat_map(|row| Draw::from_bytes(&row.value).unwrap().parts)
        {
            require(
                now < self.model.credit(part.grant).ends_at,
                "expired credit spent",
            )?;
            coins.extend(vec![Coin::Credit(part.grant); part.amount as usize]);
        }
        Ok(coins)
    }
}
