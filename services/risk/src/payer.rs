//! How an account pays.

use crate::bytes::{PROFILE_BYTES, Reader, Writer};
use crate::filter::RecentFilter;
use crate::math::{decay, log2_ratio, log2_seconds};
use crate::moments::Moments;
use crate::payment::Seen;
use crate::prior::Prior;

const VERSION: u8 = 1;
const HOUR_S: f32 = 3_600.0;
const DAY_S: f32 = 86_400.0;

/// Half-lives of the counts, in seconds: an hour, a day, a week, 30 days.
const COUNT_HALF_LIVES_S: [f32; 4] = [HOUR_S, DAY_S, 7.0 * DAY_S, 30.0 * DAY_S];
/// How many payments the segment's habits count for while an account is new.
const PRIOR_PAYMENTS: f32 = 2.0;
/// A payment never weighs less than one in so many, so that old habits are forgotten.
const MEMORY_PAYMENTS: f32 = 128.0;
/// An amount counts as at most so many times the usual one when the usual one is learned.
const AMOUNT_RATIO_MAX: f32 = 3.0;
/// Amounts and gaps further from the mean, in doublings, count as this far when habits are learned.
const DISTANCE_MAX: f32 = 3.0;

/// The habits of an account as a payer: 128 bytes in memory and on disk.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct PayerProfile {
    pub(crate) count: u32,
    pub(crate) last: u64,
    /// Of the base-2 logarithm of amounts.
    pub(crate) amount: Moments,
    /// Of the base-2 logarithm of the seconds between payments.
    pub(crate) gap: Moments,
    /// The usual amount, in the smallest unit.
    pub(crate) usual: f32,
    /// Unusually high amounts lately, half-life a week.
    unusual: f32,
    /// Payments lately, by the half-lives above.
    counts: [f32; 4],
    /// Sums of their amounts, by the first three of them.
    spent: [f32; 3],
    hours: [u8; 24],
    payees: RecentFilter,
}

/// What has decayed, as of a moment.
pub(crate) struct Lately {
    pub(crate) counts: [f32; 4],
    pub(crate) spent: [f32; 3],
    pub(crate) unusual: f32,
}

impl PayerProfile {
    /// An account that never paid: it is taken to be like its segment.
    pub fn new(prior: &Prior) -> Self {
        Self {
            count: 0,
            last: 0,
            amount: prior.amount,
            gap: prior.gap,
            usual: prior.usual,
            unusual: 0.0,
            counts: [0.0; 4],
            spent: [0.0; 3],
            hours: [0; 24],
            payees: RecentFilter::default(),
        }
    }

    /// Payments seen.
    pub fn count(&self) -> u32 {
        self.count
    }

    /// ns, of the last payment seen; 0 without one.
    pub fn last(&self) -> u64 {
        self.last
    }

    pub(crate) fn lately(&self, now: u64) -> Lately {
        let ns = now.saturating_sub(self.last);
        let [hour, day, week, month] = COUNT_HALF_LIVES_S.map(|half_life| decay(ns, half_life));
        let left = [hour, day, week, month];
        Lately {
            counts: std::array::from_fn(|at| self.counts[at] * left[at]),
            spent: std::array::from_fn(|at| self.spent[at] * left[at]),
            unusual: self.unusual * week,
        }
    }

    /// [`Lately::unusual`] alone.
    pub(crate) fn unusual(&self, now: u64) -> f32 {
        self.unusual * decay(now.saturating_sub(self.last), COUNT_HALF_LIVES_S[2])
    }

    /// How many times more often than by chance the account pays at this hour or one beside it.
    pub(crate) fn hour_share(&self, hour: usize) -> f32 {
        let near = [hour + 23, hour, hour + 1].map(|at| f32::from(self.hours[at % 24]));
        let all: f32 = self.hours.iter().map(|count| f32::from(*count)).sum();
        // One payment in each hour is assumed, so that a new account has no hours it never pays at.
        (near.iter().sum::<f32>() + 3.0) * 8.0 / (all + 24.0)
    }

    pub(crate) fn knows(&self, payee_bits: u64) -> bool {
        self.payees.contains(payee_bits)
    }

    /// How far an amount is above the usual one: 0 up to twice, 1 from four times on.
    pub(crate) fn excess(&self, amount: f32) -> f32 {
        (log2_ratio(amount, self.usual) - 1.0).clamp(0.0, 1.0)
    }

    /// Takes a payment in. One that comes late, older than the last, counts as made with the last.
    pub(crate) fn observe(&mut self, seen: &Seen) {
        let now = seen.timestamp.max(self.last);
        let lately = self.lately(now);
        let weight = |known: u32| 1.0 / (known as f32 + PRIOR_PAYMENTS + 1.0).min(MEMORY_PAYMENTS);
        let excess = self.excess(seen.amount);
        if self.count > 0 {
            let gap = log2_seconds(now - self.last);
            self.gap.add(gap, weight(self.count - 1), DISTANCE_MAX);
        }
        let weight = weight(self.count);
        self.amount.add(seen.amount_log2, weight, DISTANCE_MAX);
        let amount = seen.amount.min(self.usual.max(1.0) * AMOUNT_RATIO_MAX);
        self.usual += weight * (amount - self.usual);
        self.unusual = lately.unusual + excess;
        self.counts = lately.counts.map(|count| count + 1.0);
        // Sums of the largest amounts there are stay finite, and so does everything that is made of them.
        self.spent = lately.spent.map(|sum| (sum + seen.amount).min(f32::MAX));
        self.note_hour(seen.hour);
        self.payees.insert(seen.payee_bits);
        self.count = self.count.saturating_add(1);
        self.last = now;
    }

    fn note_hour(&mut self, hour: usize) {
        if self.hours[hour] == u8::MAX {
            self.hours = self.hours.map(|count| count / 2);
        }
        self.hours[hour] += 1;
    }

    /// The row on disk; `docs/internals/disk.md` has its fields.
    pub fn to_bytes(&self) -> [u8; PROFILE_BYTES] {
        let mut row = Writer::new(VERSION);
        row.put(self.count.to_le_bytes());
        row.put(self.last.to_le_bytes());
        row.floats(&[self.amount.mean, self.amount.variance]);
        row.floats(&[self.gap.mean, self.gap.variance, self.usual, self.unusual]);
        row.floats(&self.counts).floats(&self.spent).put(self.hours);
        row.put([0; 4]);
        for word in self.payees.words() {
            row.put(word.to_le_bytes());
        }
        row.finish()
    }

    /// Reads [`PayerProfile::to_bytes`]; nothing when the bytes are not of its version and shape.
    pub fn from_bytes(bytes: &[u8; PROFILE_BYTES]) -> Option<Self> {
        let mut row = Reader::new(bytes, VERSION)?;
        let count = u32::from_le_bytes(row.take());
        let last = u64::from_le_bytes(row.take());
        let [mean, variance, gap_mean, gap_variance, usual, unusual] = row.floats()?;
        let profile = Self {
            count,
            last,
            amount: Moments { mean, variance },
            gap: Moments {
                mean: gap_mean,
                variance: gap_variance,
            },
            usual,
            unusual,
            counts: row.floats()?,
            spent: row.floats()?,
            hours: row.take(),
            payees: {
                if row.take() != [0; 4] {
                    return None;
                }
                RecentFilter::from_words([(); 4].map(|()| u64::from_le_bytes(row.take())))
            },
        };
        row.end()?;
        Some(profile)
    }
}
