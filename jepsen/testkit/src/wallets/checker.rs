//! Compares what the ledger did with the workload's wallet commands to what the model allows.

use farthing_ledger::billing::legacy::{Options, Transaction};
use farthing_ledger::billing::wallet::Wallet;
use farthing_ledger::billing::{Command, Row, StreamAction, StreamChange, UpdateAccount, decode};
use farthing_ledger::{
    AccountId, Applied, CreateTransferStatus, EntryReader, EventBody, ItemResult, MemoryState,
    TransferId, View as _,
};

use super::model::{Model, Payment};
use super::replay::{Replay, booked, require};
use super::{LEDGER, TEAM, WALLET};

/// Checks that no limit is exceeded, no affordable charge is declined, no expired credit is spent and no credit becomes cash.
/// It knows the rules of feature level 4.
#[derive(Default, Debug)]
pub struct Checker(Model);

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
                    self.0.end_hold(transfer.id.0, 0, event.timestamp);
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
                    Some(Command::Legacy(transaction))
                        if transaction.legs[0].transfer.ledger == LEDGER =>
                    {
                        self.transaction(transaction, &decoded.options, results, state)
                            .map_err(|finding| format!("{finding} at {}", results[0].timestamp))?
                    }
                    Some(Command::Stream(change))
                        if change.ledger == LEDGER && results[0].status == 0 =>
                    {
                        self.stream(change, results[1].timestamp, state)?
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

    /// A stream is a payment in cash, and only what does not come back counts against limits.
    fn stream(
        &mut self,
        change: &StreamChange,
        time: u64,
        state: &MemoryState,
    ) -> Result<(), &'static str> {
        let amount =
            booked(state, TransferId(change.id + 1)).map_or(0, |transfer| transfer.amount as usize);
        if change.action == StreamAction::Open {
            let mut deposit = Payment {
                payer: change.payer,
                time,
                counted: amount,
                ..Payment::default()
            };
            require(amount <= self.0.room(&deposit), "limit exceeded")?;
            self.0.pay(&mut deposit, &[], amount);
            self.0.payments.insert(change.stream, deposit);
        } else {
            self.0.give_back(change.stream, amount);
            self.0.payments.get_mut(&change.stream).unwrap().counted -= amount;
        }
        Ok(())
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
            let obstacles = [
                CreateTransferStatus::DebitAccountAlreadyClosed,
                CreateTransferStatus::CreditAccountAlreadyClosed,
                CreateTransferStatus::PendingTransferAlreadyVoided,
            ];
            let is_blocked = obstacles
                .iter()
                .any(|status| status.code() == results[0].status);
            return require(
                !is_blocked || (options.incurred == 0 && options.suspense.is_empty()),
                "what has happened was not recorded",
            );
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
