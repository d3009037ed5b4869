//! The wallet mix: turns plain transfers into wallet operations, and checks their outcomes.

mod checksum;
mod operation;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use farthing_client::Outcome;
use farthing_ledger::{
    Account, AccountId, CreateTransferStatus, Transfer, TransferFlags, TransferId,
};
use rand::Rng;

pub(super) use self::checksum::Checksum;
use self::operation::{Operation, Verdict};
use super::accounts::Accounts;
use super::report::WalletReport;
use super::tally::Answer;
use super::workload::{CODE, LEDGER};

/// Ten average payments, so that busy wallets run out of money.
pub(super) const OPENING_BALANCE: u128 = 50_000;
/// More than the longest run issues.
const OVERDRAFT_AMOUNT: u128 = 1 << 60;
/// Limits the open holds, apart from those in flight, and the transfers kept for retries.
const QUEUE_MAX: usize = 16_384;

/// The transfer that funds a wallet.
pub(super) fn opening(accounts: &Accounts, index: u64) -> Transfer {
    Transfer {
        id: TransferId(accounts.id(index).0),
        debit_account_id: accounts.funding(),
        credit_account_id: accounts.id(index),
        amount: OPENING_BALANCE,
        ledger: LEDGER,
        code: CODE,
        ..Transfer::default()
    }
}

/// One write request, and the lookups sent alongside it.
#[derive(Clone, Debug)]
pub(super) struct Batch {
    pub(super) transfers: Vec<Transfer>,
    pub(super) reads: Vec<AccountId>,
    operations: Vec<Operation>,
}

/// What all callers know about the wallets.
#[derive(Debug)]
pub(super) struct Wallets {
    accounts: Accounts,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    holds: VecDeque<Transfer>,
    /// Recent unlinked transfers, with their timestamps.
    acknowledged: VecDeque<(Transfer, u64)>,
    checksum: Checksum,
    report: WalletReport,
}

impl Wallets {
    /// Wallets that hold their opening balance.
    pub(super) fn new(accounts: Accounts) -> Self {
        let mut state = State::default();
        for index in 0..accounts.count {
            state.checksum.add_transfer(&opening(&accounts, index));
        }
        Self {
            accounts,
            state: Mutex::new(state),
        }
    }

    /// Rewrites plain transfers in place, so the request keeps its size.
    pub(super) fn batch(&self, mut transfers: Vec<Transfer>, rng: &mut impl Rng) -> Batch {
        // One read for nine transfers makes 10% of all items.
        let read_count = transfers.iter().filter(|_| rng.random_ratio(1, 9)).count();
        let reads = (0..read_count).map(|_| self.accounts.choose(rng)).collect();
        let (mut operations, mut next) = (Vec::new(), 0);
        let mut state = self.lock();
        while let Some((transfer, following)) = transfers[next..].split_first_mut() {
            let operation = state.plan(&self.accounts, transfer, following.first_mut(), rng);
            next += operation.transfer_count();
            operations.push(operation);
        }
        Batch {
            transfers,
            reads,
            operations,
        }
    }

    /// Checks and counts the responses. The SDK returns one outcome per transfer.
    pub(super) fn record(
        &self,
        batch: &Batch,
        outcomes: &[Outcome<CreateTransferStatus>],
        found: &[Option<Account>],
        latency: Duration,
    ) -> Answer {
        let (mut amount, mut refused, mut next) = (0, BTreeMap::new(), 0);
        let mut state = self.lock();
        for &operation in &batch.operations {
            let items = next..next + operation.transfer_count();
            next = items.end;
            let (transfers, outcomes) = (&batch.transfers[items.clone()], &outcomes[items]);
            match operation.judge(outcomes) {
                Verdict::Applied => {
                    amount += state.apply(operation, transfers, outcomes[0].timestamp)
                }
                Verdict::Declined if operation == Operation::Overdraft => {
                    state.report.overdrafts_declined += 1
                }
                Verdict::Declined => state.report.declined += 1,
                Verdict::Duplicate => state.report.retries += 1,
                Verdict::Wrong(name) => *refused.entry(name).or_default() += 1,
            }
        }
        for (id, account) in batch.reads.iter().zip(found) {
            match account.as_ref().filter(|account| account.id == *id) {
                None => *refused.entry("account_not_found").or_default() += 1,
                Some(account) if self.accounts.is_overdrawn(account) => {
                    *refused.entry("wallet_overdrawn").or_default() += 1
                }
                Some(_) => state.report.reads += 1,
            }
        }
        Answer {
            transfers: batch.transfers.len() as u64,
            amount,
            refused,
            latency,
        }
    }

    /// The checksum that the accounts must have.
    pub(super) fn checksum(&self) -> Checksum {
        self.lock().checksum
    }

    /// Returns the counts and resets them.
    pub(super) fn take_report(&self) -> WalletReport {
        std::mem::take(&mut self.lock().report)
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    /// Chooses an operation and rewrites its transfers. 64 operations average 100 transfers: 36 payments with their fees,
    /// 25 holds or captures, a retry, a top-up and an overdraft.
    fn plan(
        &mut self,
        accounts: &Accounts,
        transfer: &mut Transfer,
        next: Option<&mut Transfer>,
        rng: &mut impl Rng,
    ) -> Operation {
        let draw = rng.random_range(0..64);
        if draw == 0
            && let Some((original, timestamp)) = self.acknowledged.pop_front()
        {
            *transfer = original;
            Operation::Retry(timestamp)
        } else if draw == 1 {
            transfer.debit_account_id = accounts.funding();
            Operation::TopUp
        } else if draw == 2 {
            transfer.amount = OVERDRAFT_AMOUNT;
            Operation::Overdraft
        } else if draw >= 28
            && let Some(fee) = next
        {
            transfer.flags = TransferFlags::LINKED;
            fee.debit_account_id = transfer.debit_account_id;
            fee.credit_account_id = accounts.fees();
            fee.amount = transfer.amount.div_ceil(100);
            Operation::Payment
        } else if (self.holds.len() >= QUEUE_MAX || rng.random())
            && let Some(hold) = self.holds.pop_front()
        {
            *transfer = Transfer {
                id: transfer.id,
                pending_id: hold.id,
                flags: TransferFlags::POST_PENDING_TRANSFER,
                ..hold
            };
            Operation::Capture
        } else {
            transfer.flags = TransferFlags::PENDING;
            Operation::Hold
        }
    }

    /// Returns the increase in total debits, posted and pending.
    fn apply(&mut self, operation: Operation, transfers: &[Transfer], timestamp: u64) -> u128 {
        for transfer in transfers {
            self.checksum.add_transfer(transfer);
            self.report.transfers_created += 1;
        }
        if let [transfer] = transfers {
            if self.acknowledged.len() == QUEUE_MAX {
                self.acknowledged.pop_front();
            }
            self.acknowledged.push_back((*transfer, timestamp));
        }
        match operation {
            Operation::Payment => self.report.payments += 1,
            Operation::TopUp => self.report.top_ups += 1,
            Operation::Hold => {
                self.report.holds += 1;
                self.holds.push_back(transfers[0]);
            }
            Operation::Capture => {
                self.report.captures += 1;
                return 0;
            }
            Operation::Overdraft | Operation::Retry(_) => unreachable!("never judged as applied"),
        }
        transfers.iter().map(|transfer| transfer.amount).sum()
    }
}
