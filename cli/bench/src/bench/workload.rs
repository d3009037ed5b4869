//! The transfers of a run.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use farthing_ledger::{Transfer, TransferFlags, TransferId};
use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};

use super::accounts::Accounts;
use super::call::Call;
use super::ids::TransferIds;
use super::metered::Charge;
use super::mixer::Mixer;
use super::options::BenchOptions;

/// Ledger number of a run's accounts; nobody registers it, so its amounts are whole numbers.
pub(super) const LEDGER: u32 = 4_000_000_000;
pub(super) const CODE: u16 = 1;
/// Amounts are drawn from 1 to this.
const AMOUNT_UNITS_MAX: u64 = 9_999;

/// What all senders of a run share: the accounts, and which transfer comes next.
#[derive(Debug)]
pub(super) struct Workload {
    accounts: Accounts,
    mixer: Mixer,
    hot: u64,
    hot_percent: u8,
    flags: TransferFlags,
    user_data: bool,
    lookups: bool,
    ids: TransferIds,
    seed: u64,
    next: AtomicU64,
}

/// What is to be sent in one phase.
#[derive(Clone, Copy, Debug)]
pub(super) struct Part {
    first: u64,
    end: u64,
    /// Nothing is taken after this.
    until: Option<Instant>,
    /// Whether hot accounts get their share.
    hot: bool,
}

/// A stretch of transfers taken by one sender: numbers from `first`, so many.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Stretch {
    pub(super) first: u64,
    pub(super) count: u64,
}

impl Part {
    /// Where a stretch begins within this part, from 0.
    pub(super) fn place(&self, stretch: Stretch) -> u64 {
        stretch.first - self.first
    }
}

impl Workload {
    /// Transfers between these accounts, or lookups of them.
    pub(super) fn new(
        options: &BenchOptions,
        accounts: Accounts,
        mixer: Mixer,
        lookups: bool,
    ) -> Self {
        Self {
            accounts,
            mixer,
            hot: options.hot_count(),
            hot_percent: options.transfer_hot_percent,
            flags: if options.transfer_pending {
                TransferFlags::PENDING
            } else {
                TransferFlags::default()
            },
            user_data: options.user_data,
            lookups,
            ids: TransferIds::new(options.id_order, options.random_id_percent),
            seed: options.seed,
            next: AtomicU64::new(0),
        }
    }

    /// Begins a part of `count` transfers, or of as many as are taken within `time`.
    pub(super) fn begin(&self, count: u64, time: Option<Duration>, hot: bool) -> Part {
        // Whoever found the last part used up has counted on: those numbers stay unused.
        let first = self.next.load(Ordering::Relaxed);
        Part {
            first,
            end: first.saturating_add(count),
            until: time.map(|time| Instant::now() + time),
            hot,
        }
    }

    /// The next stretch of at most `size` transfers; `None` when all are taken or the time is over.
    pub(super) fn take(&self, part: &Part, size: u64) -> Option<Stretch> {
        if part.until.is_some_and(|until| until <= Instant::now()) {
            return None;
        }
        let first = self.next.fetch_add(size, Ordering::Relaxed);
        let count = part.end.saturating_sub(first).min(size);
        (count > 0).then_some(Stretch { first, count })
    }

    /// A source of randomness for one caller in one phase.
    pub(super) fn rng(&self, phase: u64, caller: u64) -> StdRng {
        StdRng::seed_from_u64(
            self.seed
                .wrapping_mul(0x9e37_79b9_7f4a_7c15)
                .wrapping_add(phase << 32 | caller),
        )
    }

    /// What is sent for a stretch.
    pub(super) fn call(&self, stretch: Stretch, part: &Part, rng: &mut StdRng) -> Call {
        if self.lookups {
            let ids = (0..stretch.count).map(|_| self.accounts.choose(rng));
            return Call::Lookup(ids.collect());
        }
        match &self.mixer {
            Mixer::Plain => Call::Transfers(self.transfers(stretch, part, rng)),
            Mixer::Keyed => Call::Keyed(self.transfers(stretch, part, rng)),
            Mixer::Wallet(wallets) => {
                let transfers = self.transfers(stretch, part, rng);
                Call::Wallet(Arc::clone(wallets), wallets.batch(transfers, rng))
            }
            Mixer::Metered(meter) => {
                let charge = |_| Charge::new(self.indexes(part.hot, rng).0, rng);
                Call::Metered(Arc::clone(meter), (0..stretch.count).map(charge).collect())
            }
        }
    }

    /// The transfers of a stretch.
    fn transfers(&self, stretch: Stretch, part: &Part, rng: &mut StdRng) -> Vec<Transfer> {
        (stretch.first..stretch.first + stretch.count)
            .map(|number| {
                let (debit, credit) = self.indexes(part.hot, rng);
                let amount = u128::from(rng.random_range(1..=AMOUNT_UNITS_MAX));
                let data: (u128, u64, u32) = if self.user_data {
                    (rng.random(), rng.random(), rng.random())
                } else {
                    (0, 0, 0)
                };
                Transfer {
                    user_data_128: data.0,
                    user_data_64: data.1,
                    user_data_32: data.2,
                    id: TransferId(self.ids.id(number, rng)),
                    debit_account_id: self.accounts.id(debit),
                    credit_account_id: self.accounts.id(credit),
                    amount,
                    ledger: LEDGER,
                    code: CODE,
                    flags: self.flags,
                    ..Transfer::default()
                }
            })
            .collect()
    }

    /// Two different accounts; the first is a hot one with the wanted chance.
    fn indexes(&self, hot: bool, rng: &mut StdRng) -> (u64, u64) {
        let count = self.accounts.count;
        let is_hot = hot && self.hot > 0 && rng.random_range(0..100) < self.hot_percent;
        let (debit, others) = if is_hot {
            (rng.random_range(0..self.hot), self.hot..count)
        } else {
            (self.accounts.choose_index(0..count, rng), 0..count)
        };
        let mut credit = self.accounts.choose_index(others, rng);
        if credit == debit {
            // Only when all accounts are drawn from: the next one, round the end.
            credit = (credit + 1) % count;
        }
        if self.accounts.are_wallets && self.accounts.use_keys && credit % 2 == debit % 2 {
            // In the prepaid mix, a wallet's grants pay only the wallets of the other parity.
            credit = if credit + 1 < count {
                credit + 1
            } else {
                credit - 1
            };
        }
        (debit, credit)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bench::Traffic;

    fn workload(options: &BenchOptions, lookups: bool) -> Workload {
        let accounts = Accounts::new(options.account_count, Traffic::default());
        Workload::new(options, accounts, Mixer::Plain, lookups)
    }

    #[test]
    fn nothing_is_taken_after_the_time() {
        let workload = workload(&BenchOptions::default(), false);
        let over = workload.begin(10, Some(Duration::ZERO), false);
        assert_eq!(workload.take(&over, 4), None);
        let long = workload.begin(10, Some(Duration::from_secs(3_600)), false);
        assert!(workload.take(&long, 4).is_some());
    }

    #[test]
    fn every_transfer_is_taken_once() {
        let workload = workload(&BenchOptions::default(), false);
        let part = workload.begin(10, None, false);
        let stretches: Vec<_> = std::iter::from_fn(|| workload.take(&part, 4)).collect();
        assert_eq!(
            stretches,
            [(0, 4), (4, 4), (8, 2)].map(|(first, count)| Stretch { first, count })
        );
        let next = workload.begin(4, None, false);
        let stretch = workload.take(&next, 4).unwrap();
        assert!(
            stretch.first >= 10,
            "ids of the first part are not used again"
        );
        assert_eq!((next.place(stretch), stretch.count), (0, 4));
    }

    #[test]
    fn accounts_differ_and_amounts_are_not_zero() {
        let options = BenchOptions {
            account_count: 2,
            ..BenchOptions::default()
        };
        let workload = workload(&options, false);
        let part = workload.begin(500, None, false);
        let stretch = workload.take(&part, 500).unwrap();
        let transfers = workload.transfers(stretch, &part, &mut workload.rng(0, 0));
        assert_eq!(transfers.len(), 500);
        assert!(
            transfers
                .iter()
                .all(|t| t.debit_account_id != t.credit_account_id && t.amount > 0)
        );
    }

    #[test]
    fn hot_accounts_get_their_share_of_the_debits() {
        let options = BenchOptions {
            account_count: 1_000,
            account_count_hot: 10,
            transfer_hot_percent: 80,
            ..BenchOptions::default()
        };
        let workload = workload(&options, false);
        let hot = |is_hot| {
            let part = workload.begin(1_000, None, is_hot);
            let stretch = workload.take(&part, 1_000).unwrap();
            let transfers = workload.transfers(stretch, &part, &mut workload.rng(0, 0));
            let hot = transfers
                .iter()
                .filter(|it| it.debit_account_id.0 < workload.accounts.id(10).0);
            hot.count()
        };
        let (with, without) = (hot(true), hot(false));
        assert!((750..850).contains(&with), "{with}");
        assert!(
            without < 50,
            "in a uniform phase they are as the others: {without}"
        );
    }

    #[test]
    fn lookups_are_of_accounts_that_exist() {
        let workload = workload(&BenchOptions::default(), true);
        let part = workload.begin(100, None, false);
        let stretch = workload.take(&part, 100).unwrap();
        let Call::Lookup(ids) = workload.call(stretch, &part, &mut workload.rng(0, 0)) else {
            panic!("a lookup was wanted");
        };
        assert_eq!(ids.len(), 100);
        let all: Vec<_> = (0..10_000)
            .map(|index| workload.accounts.id(index))
            .collect();
        assert!(ids.iter().all(|id| all.contains(id)));
    }
}
