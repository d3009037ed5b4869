//! The accounts of a run. Ids are computed from indexes, so memory does not grow with their number.

use std::ops::Range;

use farthing_client::ids;
use farthing_ledger::{Account, AccountFlags, AccountId};
use rand::Rng;
use rand_distr::Zipf;

use super::traffic::{AccountDistribution, Mix, Traffic};
use super::workload::{CODE, LEDGER};

/// YCSB's default.
const ZIPF_EXPONENT: f64 = 0.99;
/// A prime above any account count, so that multiplying by it permutes the indexes.
const SCATTER: u64 = 2_654_435_761;

#[derive(Clone, Copy, Debug)]
pub(super) struct Accounts {
    base: u128,
    /// Excludes the funding and fee accounts of the wallet mix, which follow the others.
    pub(super) count: u64,
    pub(super) are_wallets: bool,
    /// Whether their transfers are sent as keyed transactions.
    pub(super) use_keys: bool,
    /// The metered mix names and opens its own accounts, and only chooses their indexes here.
    pub(super) are_metered: bool,
    zipf: Option<Zipf<f64>>,
}

impl Accounts {
    /// Accounts that no other run uses. `count` must be positive.
    pub(super) fn new(count: u64, traffic: Traffic) -> Self {
        let is_zipfian = traffic.account_distribution == AccountDistribution::Zipfian;
        Self {
            base: ids::new(),
            count,
            are_wallets: matches!(traffic.mix, Mix::Wallet | Mix::Prepaid),
            use_keys: matches!(traffic.mix, Mix::Keyed | Mix::Prepaid),
            are_metered: traffic.mix == Mix::Metered,
            zipf: is_zipfian
                .then(|| Zipf::new(count as f64, ZIPF_EXPONENT).expect("the count is positive")),
        }
    }

    /// Includes the funding and fee accounts.
    pub(super) fn total(&self) -> u64 {
        self.count + if self.are_wallets { 2 } else { 0 }
    }

    /// Ids ascend in irregular steps like the SDK's. Consecutive ids would compress unrealistically well.
    /// Odd and even ids alternate.
    pub(super) fn id(&self, index: u64) -> AccountId {
        AccountId(self.base + u128::from(index << 31 | hash(index) >> 34 << 1 | index & 1))
    }

    pub(super) fn funding(&self) -> AccountId {
        self.id(self.count)
    }

    pub(super) fn fees(&self) -> AccountId {
        self.id(self.count + 1)
    }

    pub(super) fn account(&self, index: u64) -> Account {
        Account {
            id: self.id(index),
            ledger: LEDGER,
            code: CODE,
            flags: if self.are_wallets && index < self.count {
                AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS
            } else {
                AccountFlags::default()
            },
            ..Account::default()
        }
    }

    /// Whether this is a wallet that has spent or reserved more than it received.
    pub(super) fn is_overdrawn(&self, account: &Account) -> bool {
        self.are_wallets
            && account.id != self.funding()
            && account.debits_posted + account.debits_pending > account.credits_posted
    }

    pub(super) fn choose(&self, rng: &mut impl Rng) -> AccountId {
        self.id(self.choose_index(0..self.count, rng))
    }

    /// Popular accounts are scattered, because neighbours would share storage blocks.
    pub(super) fn choose_index(&self, range: Range<u64>, rng: &mut impl Rng) -> u64 {
        match self.zipf {
            None => rng.random_range(range),
            Some(zipf) => {
                range.start + rng.sample(zipf) as u64 * SCATTER % (range.end - range.start)
            }
        }
    }
}

/// The SplitMix64 finaliser.
pub(super) fn hash(value: u64) -> u64 {
    let value = (value ^ value >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let value = (value ^ value >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
    value ^ value >> 31
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;
    use rand::rngs::StdRng;

    use super::*;

    #[test]
    fn ids_ascend_and_differ_between_runs() {
        let [first, second] = [(); 2].map(|()| Accounts::new(20_000_000, Traffic::default()));
        for index in (0..1_000).chain(19_999_000..20_000_001) {
            assert!(first.id(index).0 < first.id(index + 1).0);
            assert_ne!(first.id(index), second.id(index));
        }
    }

    #[test]
    fn zipfian_choices_are_skewed_and_scattered_and_reach_every_account() {
        let accounts = Accounts::new(
            1_000,
            Traffic::new(Mix::Plain, AccountDistribution::Zipfian),
        );
        let mut rng = StdRng::seed_from_u64(1);
        let mut hits: Vec<(u32, u32)> = (0..1_000).map(|index| (0, index)).collect();
        for _ in 0..100_000 {
            hits[accounts.choose_index(0..1_000, &mut rng) as usize].0 += 1;
        }
        hits.sort_unstable();
        // The first two ranks have probabilities of 12.9% and 6.5%.
        assert!((12_400..13_400).contains(&hits[999].0));
        assert!((6_100..6_900).contains(&hits[998].0));
        assert!(hits[999].1.abs_diff(hits[998].1) > 100);
        assert!(hits[0].0 > 0);
    }
}
