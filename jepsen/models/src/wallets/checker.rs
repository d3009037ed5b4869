//! Compares what the ledger did with the workloads' wallet commands to what the model allows.

use std::collections::BTreeSet;

use farthing_ledger::billing::legacy::Options;
use farthing_ledger::billing::wallet::{LimitChange, Wallet, WalletSetting};
use farthing_ledger::billing::{
    ACCOUNT_UNUSABLE, BillingStatus, Command, Intent, Row, Shortfall, StreamAction, StreamChange,
    Transaction, decode,
};
use farthing_ledger::{
    AccountId, CreateTransferStatus as Status, EntryReader, EventBody, ItemResult, NS_PER_S,
    TransferId,
};
use farthing_rules::{Applied, MemoryState, View as _};

use super::model::{Coin, Model, Uses};
use super::replay::{Replay, Step, Stop, Terms, require};
use super::{LEDGER, PAYMENTS_LEVEL, TEAM, WALLET, legacy, legs, payment};

/// The cases of feature level 5 that a long enough history reaches.
pub const POINTS: [&str; 14] = [
    "declined by a freeze",
    "frozen wallet paid",
    "listed payee paid by credit",
    "refused key used later",
    "settled above the hold",
    "settled after the hold",
    "settled below the hold",
    "settled while frozen",
    "settled with a shortfall",
    "share paid",
    "share refunded in part",
    "stream paused by a freeze",
    "stream returned credit",
    "stream spent credit",
];

const UNAFFORDABLE: u32 = Status::ExceedsCredits.code();
const FROZEN: u32 = Status::DebitAccountAlreadyClosed.code();

/// Checks that no limit is exceeded, no affordable charge is declined, no expired credit is spent and no credit becomes cash,
/// and predicts every settlement, share and refund. It knows the rules of feature levels 4 and 5.
#[derive(Default, Debug)]
pub struct Checker {
    model: Model,
    has_payments: bool,
    /// The keys that were refused for a closed account, and so are still unused.
    unused: BTreeSet<u128>,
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
                    && self.model.payments.contains_key(&transfer.id.0)
                {
                    self.model.end_hold(transfer.id.0, 0, event.timestamp);
                }
            }
            let mut settings = request.sections().flat_map(|section| section.settings());
            self.has_payments |= settings.any(|setting| setting == PAYMENTS_LEVEL);
            let mut first = 0;
            for decoded in decode(&request) {
                let results = &results.sections[0][first..first + decoded.item_count];
                first += decoded.item_count;
                let Some(command) = &decoded.command else {
                    continue;
                };
                let finding = match self.command(command, &decoded.options, results, state) {
                    Ok(()) => continue,
                    Err(Stop::Finding(finding)) => finding,
                    Err(Stop::Unaffordable) => "unaffordable charge accepted",
                    Err(Stop::Frozen) => "a freeze was ignored",
                    Err(Stop::Closed) => "a closure was ignored",
                };
                let ItemResult {
                    status, timestamp, ..
                } = results[0];
                return Err(format!(
                    "{finding} at {timestamp}: {command:?} got {status}"
                ));
            }
        }
        [WALLET, TEAM]
            .into_iter()
            .try_for_each(|id| self.compare(id, state))
    }

    /// Those of [`POINTS`] that were reached since the last call.
    pub fn take_reached(&mut self) -> BTreeSet<&'static str> {
        std::mem::take(&mut self.model.reached)
    }

    fn compare(&self, id: u128, state: &MemoryState) -> Result<(), String> {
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
        if account.is_frozen() != self.model.is_frozen(id) {
            return Err(format!("a freeze of account {id} began or ended by itself"));
        }
        match cash - self.model.cash.get(&id).unwrap_or(&0) {
            0 => Ok(()),
            1.. => Err(format!("credit became cash in account {id}")),
            _ => Err(format!("cash was lost in account {id}")),
        }
    }

    fn command(
        &mut self,
        command: &Command<'_>,
        options: &Options,
        results: &[ItemResult],
        state: &MemoryState,
    ) -> Step {
        let (status, now, ticks) = (results[0].status, results[0].timestamp, &results[1..]);
        match command {
            Command::Update(update) if status == 0 => {
                let overdraft = update
                    .overdraft_limit
                    .map(|limit| (update.account, limit as i128));
                self.model.overdrafts.extend(overdraft);
                if let Some(change) = &options.limit {
                    self.limit(update.account, &options.spender, change, now);
                }
                Ok(())
            }
            Command::Wallet(update) if status == 0 => {
                if let WalletSetting::Limit(spender, change, edit) = &update.setting {
                    let key = (update.account.0, (*spender).to_owned(), change.period);
                    if edit.spent.is_some() {
                        self.model.limits.remove(&key);
                    }
                    self.limit(update.account.0, spender, change, now);
                    if let Some(spent) = edit.spent {
                        self.model.counters.insert(key, (now, spent as usize));
                    }
                }
                Ok(())
            }
            Command::Stream(change) if change.ledger == LEDGER && status == 0 => {
                self.stream(change, ticks[0].timestamp, state)
            }
            Command::Legacy(transaction) if transaction.legs[0].transfer.ledger == LEDGER => {
                if [0, UNAFFORDABLE].contains(&status) {
                    return self.predict(status, state, |replay| {
                        legacy::replay(replay, transaction, options, ticks)
                    });
                }
                let obstacles = [
                    Status::DebitAccountAlreadyClosed,
                    Status::CreditAccountAlreadyClosed,
                    Status::PendingTransferAlreadyVoided,
                ];
                let is_blocked = obstacles.map(Status::code).contains(&status);
                require(
                    !is_blocked || (options.incurred == 0 && options.suspense.is_empty()),
                    "what has happened was not recorded",
                )
            }
            Command::Transaction(transaction) if transaction.legs[0].route.ledger == LEDGER => {
                self.transaction(transaction, status, ticks, state)
            }
            _ => Ok(()),
        }
    }

    fn limit(&mut self, account: u128, spender: &str, change: &LimitChange, now: u64) {
        let (limits, key) = (
            &mut self.model.limits,
            (account, spender.to_owned(), change.period),
        );
        let since = limits.remove(&key).map_or(now, |(since, _)| since);
        limits.extend(change.amount.map(|amount| (key, (since, amount as usize))));
    }

    /// A stream is a payment of one coin a second, and only what does not come back counts against limits.
    fn stream(&mut self, change: &StreamChange, now: u64, state: &MemoryState) -> Step {
        let id = TransferId(change.id + 1);
        let mut replay = Replay {
            model: &mut self.model,
            state: Some(state),
        };
        let amount = replay.moved(id);
        if change.action == StreamAction::Open {
            let terms = Terms {
                uses: if self.has_payments {
                    Uses::NamedGrants
                } else {
                    Uses::CashOnly
                },
                ..Terms::default()
            };
            let transfer = payment(change.payer, change.payee, 0);
            let (deposit, room) = replay.draw(&transfer, amount, terms, now)?;
            require(amount <= room, "limit exceeded")?;
            replay.compare_grants(id, &deposit)?;
            require(deposit.amount == amount, "unaffordable charge accepted")?;
            self.model
                .reach("stream spent credit", has_credit(&deposit.coins));
            self.model.payments.insert(change.stream, deposit);
            return Ok(());
        }
        let model = &mut self.model;
        let opened_at = model.payments[&change.stream].time;
        let frozen_ns = model.frozen_ns(change.payer, opened_at, now);
        let is_closed = model.is_closed(change.payer);
        let deposit = model.payments.get_mut(&change.stream).unwrap();
        let earned = ((now - opened_at - frozen_ns) / NS_PER_S) as usize;
        let unspent = deposit.amount.saturating_sub(earned);
        require(
            amount == if is_closed { 0 } else { unspent },
            "a stream returned the wrong amount",
        )?;
        deposit.counted -= amount;
        let coins = deposit.coins.split_off(deposit.amount - amount);
        let is_paused = ((now - opened_at) / NS_PER_S) as usize > earned && amount > 0;
        model.reach("stream paused by a freeze", is_paused);
        model.reach("stream returned credit", has_credit(&coins));
        model.receive(change.payer, coins);
        Ok(())
    }

    fn transaction(
        &mut self,
        transaction: &Transaction<'_>,
        status: u32,
        ticks: &[ItemResult],
        state: &MemoryState,
    ) -> Step {
        let was_refused = self.unused.remove(&transaction.id);
        require(
            !was_refused || status != BillingStatus::Repeated.code(),
            "a refusal used up its key",
        )?;
        self.model
            .reach("refused key used later", was_refused && status == 0);
        self.model.reach("declined by a freeze", status == FROZEN);
        self.unused
            .extend((status == ACCOUNT_UNUSABLE).then_some(transaction.id));
        if [0, UNAFFORDABLE, FROZEN, ACCOUNT_UNUSABLE].contains(&status) {
            return self.predict(status, state, |replay| {
                legs::replay(replay, transaction, ticks)
            });
        }
        require(
            status != Status::CreditAccountAlreadyClosed.code(),
            "a closure declined a key",
        )?;
        let is_blocked = match &transaction.legs[0].intent {
            Intent::Settle(settle) => {
                let is_open = self
                    .model
                    .payments
                    .get(&settle.hold.0)
                    .is_some_and(|hold| hold.is_held);
                let is_voided = status == Status::PendingTransferAlreadyVoided.code();
                (is_open && status != BillingStatus::Repeated.code())
                    || (is_voided && settle.shortfall == Shortfall::Incurred)
                    || status == Status::PendingTransferExpired.code()
            }
            _ => false,
        };
        require(!is_blocked, "delivered work was not billed")
    }

    /// Replays a transaction, and compares the model's decision with the status. A declined one changes only a copy.
    fn predict(
        &mut self,
        status: u32,
        state: &MemoryState,
        replay: impl FnOnce(&mut Replay<'_>) -> Step,
    ) -> Step {
        let mut scratch = (status != 0).then(|| self.model.clone());
        let decision = replay(&mut Replay {
            model: scratch.as_mut().unwrap_or(&mut self.model),
            state: (status == 0).then_some(state),
        });
        match (decision, status) {
            (Ok(()), 0)
            | (Err(Stop::Unaffordable), UNAFFORDABLE)
            | (Err(Stop::Frozen), FROZEN)
            | (Err(Stop::Closed), ACCOUNT_UNUSABLE) => Ok(()),
            (Ok(()), UNAFFORDABLE) => Err(Stop::Finding("affordable charge declined")),
            (Ok(()), _) => Err(Stop::Finding("stopped without a freeze or closure")),
            (Err(stop), _) => Err(stop),
        }
    }
}

fn has_credit(coins: &[Coin]) -> bool {
    coins.iter().any(|coin| *coin != Coin::Cash)
}
