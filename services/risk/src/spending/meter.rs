//! What a payer has spent lately, and the most that it spent on earlier days.

use crate::bytes::{PROFILE_BYTES, Reader, Writer};
use crate::store::Stored;
use crate::table::Row;

const VERSION: u8 = 3;
const DAY_S: u32 = 86_400;
/// The half-lives of the sums.
const SCALES_S: [u32; 4] = [60, 600, 7_200, DAY_S];
const PEAK_HALF_LIFE_DAYS: f64 = 60.0;
const MEMORY_HOLDS: u32 = 128;

pub(super) type Scales = [f64; SCALES_S.len()];

/// One payer's spend from one class of origins. Refused payments are never added, so its sums fall while it is limited.
#[derive(Clone, Copy, Default)]
pub(crate) struct Meter {
    /// The first amount. The sums are multiples of it, so they have the same bits at any scale.
    pub(super) unit: f64,
    last_s: u32,
    day_start_s: u32,
    /// Completed days with a payment.
    pub(super) days: u32,
    pub(super) sums: Scales,
    /// They count only from the next day, so that a thief cannot raise the limit as fast as it spends.
    peaks_today: [f32; SCALES_S.len()],
    peaks: [f32; SCALES_S.len()],
    pub(super) holds: Holds,
}

/// Kept only in the meter of all origins.
#[derive(Clone, Copy, Default)]
pub(super) struct Holds {
    count: u32,
    /// The mean log2 of their amounts.
    log2: f32,
}

impl Holds {
    /// The ratio of an amount to the payer's typical hold; 1 for its first.
    pub(super) fn ratio(&self, units: f64) -> f64 {
        match self.count {
            0 => 1.0,
            _ => units / libm::exp2(self.log2.into()),
        }
    }

    pub(super) fn learn(&mut self, units: f64) {
        self.count = (self.count + 1).min(MEMORY_HOLDS);
        self.log2 += (libm::log2(units) as f32 - self.log2) / self.count as f32;
    }

    /// Makes this amount the typical one. Returns false if no hold was learned.
    pub(super) fn accept(&mut self, units: f64) -> bool {
        self.log2 = libm::log2(units) as f32;
        self.count > 0
    }
}

impl Meter {
    pub(super) fn new(unit: f64, now_s: u32) -> Self {
        Self {
            unit,
            last_s: now_s,
            day_start_s: now_s,
            ..Self::default()
        }
    }

    /// The meter at a time. One before its last payment changes nothing.
    pub(super) fn at(mut self, now_s: u32) -> Self {
        if now_s <= self.last_s {
            return self;
        }
        for (sum, half_life_s) in self.sums.iter_mut().zip(SCALES_S) {
            *sum *= libm::exp2(-f64::from(now_s - self.last_s) / f64::from(half_life_s));
        }
        self.last_s = now_s;
        let elapsed_s = now_s.saturating_sub(self.day_start_s);
        if elapsed_s >= DAY_S {
            self.accept_today();
            // Only days of use count, so that a customer who returns after a pause is not limited.
            let kept = libm::exp2(-1.0 / PEAK_HALF_LIFE_DAYS) as f32;
            self.peaks = self.peaks.map(|peak| peak * kept);
            self.days = self.days.saturating_add(1);
            self.day_start_s = now_s;
        }
        self
    }

    /// Whether it has counted nothing for a week.
    pub(super) fn is_stale(&self, now_s: u32) -> bool {
        now_s.saturating_sub(self.last_s) > 7 * DAY_S
    }

    pub(super) fn peaks(&self) -> Scales {
        self.peaks.map(f64::from)
    }

    /// A negative amount corrects what a hold added.
    pub(super) fn add(&mut self, units: f64, most: Scales) {
        for ((sum, peak), most) in self.sums.iter_mut().zip(&mut self.peaks_today).zip(most) {
            *sum = (*sum + units).clamp(0.0, most.min(f32::MAX.into()));
            *peak = peak.max(*sum as f32);
        }
    }

    pub(super) fn accept_today(&mut self) {
        for (peak, today) in self.peaks.iter_mut().zip(&mut self.peaks_today) {
            *peak = peak.max(std::mem::take(today));
        }
    }

    pub(super) fn reject_today(&mut self) {
        self.peaks_today = Default::default();
    }
}

impl Row for Meter {
    fn worth(&self) -> u64 {
        u64::from(self.last_s)
    }
}

impl Stored for Meter {
    const BYTES: usize = 96;

    fn store(&self) -> [u8; PROFILE_BYTES] {
        let mut row = Writer::new(VERSION);
        row.words(&[self.last_s, self.day_start_s, self.days, self.holds.count]);
        row.doubles(&[self.unit]).doubles(&self.sums);
        row.floats(&self.peaks_today).floats(&self.peaks);
        row.floats(&[self.holds.log2]).finish()
    }

    fn restore(bytes: &[u8; PROFILE_BYTES]) -> Option<Self> {
        let mut row = Reader::new(bytes, VERSION)?;
        let [last_s, day_start_s, days, count] = row.words();
        let ([unit], sums) = (row.doubles()?, row.doubles()?);
        let (peaks_today, peaks, [log2]) = (row.floats()?, row.floats()?, row.floats()?);
        (unit >= 1.0 && count <= MEMORY_HOLDS).then_some(Self {
            unit,
            last_s,
            day_start_s,
            days,
            sums,
            peaks_today,
            peaks,
            holds: Holds { count, log2 },
        })
    }
}
