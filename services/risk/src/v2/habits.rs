//! The usual prices of a segment, and the usual prices, volume and pace of a payer.

use super::DAY_S;
use super::burst::{BLOCK_PAYMENTS, Burst};
use crate::bytes::{PROFILE_BYTES, Reader, Writer};
use crate::moments::Moments;
use crate::store::Stored;
use crate::table::Row;

const VERSION: u8 = 2;
const SEGMENT_MEMORY_PAYMENTS: u32 = 65_536;
const PAYER_MEMORY_PAYMENTS: u32 = 128;
/// A payer's first payments replace the segment's prices, however far from them they are.
const FIRST_PAYMENTS: u32 = 4;
/// Keeps every ratio of two amounts finite.
const UNITS_MAX: f32 = 1e18;
/// The share of a surge that each block adds to the payer's peak rate.
const PEAK_STEP: f64 = 0.125;
const PEAK_HALF_LIFE_DAYS: f64 = 30.0;

/// An amount, relative to some [`Prices`].
#[derive(Clone, Copy)]
pub(super) struct Price {
    pub(super) units: f32,
    /// Of `units`.
    pub(super) log2: f32,
    /// To the typical amount.
    pub(super) ratio: f32,
}

#[derive(Clone, Copy)]
pub(crate) struct Prices {
    /// Stops at the memory's length.
    pub(super) count: u32,
    /// The segment's first amount. Division is correctly rounded, so amounts below 2^53 give the same bits at any scale.
    unit: f64,
    pub(super) log2: Moments,
    typical: f32,
}

impl Prices {
    pub(super) fn new(amount: f64) -> Self {
        Self {
            count: 0,
            unit: amount.max(1.0),
            log2: Moments::default(),
            typical: 1.0,
        }
    }

    pub(super) fn price(&self, amount: f64) -> Price {
        let units = ((amount / self.unit) as f32).clamp(1.0 / UNITS_MAX, UNITS_MAX);
        Price {
            units,
            log2: libm::log2f(units),
            ratio: units / self.typical,
        }
    }

    /// The typical amount, as a multiple of `unit`.
    pub(super) fn typical_in(&self, unit: f64) -> f64 {
        f64::from(self.typical) * (self.unit / unit)
    }

    pub(super) fn learn_for_segment(&mut self, amount: f64) {
        self.count = self.count.saturating_add(1).min(SEGMENT_MEMORY_PAYMENTS);
        self.log2.add(
            self.price(amount).log2,
            1.0 / self.count as f32,
            f32::INFINITY,
        );
    }

    fn learn_for_payer(&mut self, price: Price) {
        self.count = self.count.saturating_add(1).min(PAYER_MEMORY_PAYMENTS);
        // The segment counts as one payment.
        let weight = 1.0 / (self.count + 1) as f32;
        let step_max = if self.count <= FIRST_PAYMENTS {
            f32::INFINITY
        } else {
            3.0
        };
        self.log2.add(price.log2, weight, step_max);
        self.typical += weight * (price.units.min(self.typical * step_max) - self.typical);
    }

    fn write(&self) -> Writer {
        let mut row = Writer::new(VERSION);
        row.words(&[self.count]).doubles(&[self.unit]);
        row.floats(&[self.log2.mean, self.log2.variance, self.typical]);
        row
    }

    fn read(row: &mut Reader<'_>) -> Option<Self> {
        let ([count], [unit]) = (row.words(), row.doubles()?);
        let [mean, variance, typical] = row.floats()?;
        Some(Self {
            count,
            unit,
            log2: Moments { mean, variance },
            typical,
        })
    }
}

/// Decaying sums. They are `f64` because an `f32` stops counting after five hours at 1,000 payments a second.
#[derive(Clone, Copy, Default)]
pub(super) struct Volume {
    pub(super) payments_day: f64,
    pub(super) spent_day: f64,
    pub(super) payments_week: f64,
    pub(super) unusual_week: f64,
}

#[derive(Clone, Copy)]
pub(crate) struct Habits {
    pub(super) prices: Prices,
    last_s: u32,
    volume: Volume,
    /// The highest recent [`Burst::rate`].
    pub(super) peak_rate: f64,
    /// From familiar devices, or without a device.
    pub(super) burst: Burst,
}

impl Habits {
    pub(super) fn new(segment: &Prices) -> Self {
        let typical = libm::exp2f(segment.log2.mean);
        Self {
            prices: Prices {
                count: 0,
                typical,
                ..*segment
            },
            last_s: 0,
            volume: Volume::default(),
            peak_rate: 0.0,
            burst: Burst::default(),
        }
    }

    fn idle_days(&self, now_s: u32) -> f64 {
        f64::from(now_s.saturating_sub(self.last_s)) / f64::from(DAY_S)
    }

    pub(super) fn volume(&self, now_s: u32) -> Volume {
        if now_s <= self.last_s {
            return self.volume;
        }
        let days = self.idle_days(now_s);
        let (day, week) = (libm::exp2(-days), libm::exp2(-days / 7.0));
        Volume {
            payments_day: self.volume.payments_day * day,
            spent_day: self.volume.spent_day * day,
            payments_week: self.volume.payments_week * week,
            unusual_week: self.volume.unusual_week * week,
        }
    }

    /// Adds a payment to the volume.
    pub(super) fn count(&mut self, price: Price, now_s: u32) {
        self.volume = self.volume(now_s);
        self.volume.payments_day += 1.0;
        self.volume.spent_day += f64::from(price.units);
        self.volume.payments_week += 1.0;
        // 0 up to twice the typical amount, and 1 from four times.
        self.volume.unusual_week += f64::from((price.ratio / 2.0 - 1.0).clamp(0.0, 1.0));
        self.peak_rate = (self.peak_rate - self.idle_days(now_s) / PEAK_HALF_LIFE_DAYS).max(0.0);
        self.last_s = self.last_s.max(now_s);
    }

    /// Whether there is enough history to compare a block with.
    pub(super) fn has_pace(&self) -> bool {
        self.prices.count >= 2 * BLOCK_PAYMENTS
    }

    /// Moves the habits towards a payment, and towards the rate of the block that it completed.
    pub(super) fn adapt(&mut self, price: Price, rate: Option<f32>) {
        if let Some(rate) = rate {
            let step = if self.has_pace() { PEAK_STEP } else { 1.0 };
            self.peak_rate += step * (f64::from(rate) - self.peak_rate).max(0.0);
        }
        self.prices.learn_for_payer(price);
    }

    /// An approved high amount restarts the price history. Otherwise a new price would need dozens of reviews.
    pub(super) fn accept_amount(&mut self, amount: f64) {
        let price = self.prices.price(amount);
        if price.ratio > 4.0 {
            self.prices.count = self.prices.count.min(2);
            self.prices.learn_for_payer(price);
        }
    }

    pub(super) fn accept_pace(&mut self, burst: &Burst) {
        self.peak_rate = self.peak_rate.max(f64::from(burst.rate));
    }
}

impl Row for Prices {
    fn worth(&self) -> u64 {
        u64::from(self.count)
    }
}

impl Stored for Prices {
    fn store(&self) -> [u8; PROFILE_BYTES] {
        self.write().finish()
    }

    fn restore(bytes: &[u8; PROFILE_BYTES]) -> Option<Self> {
        Self::read(&mut Reader::new(bytes, VERSION)?)
    }
}

impl Row for Habits {
    fn worth(&self) -> u64 {
        u64::from(self.last_s)
    }
}

impl Stored for Habits {
    fn store(&self) -> [u8; PROFILE_BYTES] {
        let mut row = self.prices.write();
        row.words(&[self.last_s]).doubles(&[self.peak_rate]);
        row.doubles(&[self.volume.payments_day, self.volume.spent_day]);
        row.doubles(&[self.volume.payments_week, self.volume.unusual_week]);
        self.burst.write(&mut row);
        row.finish()
    }

    fn restore(bytes: &[u8; PROFILE_BYTES]) -> Option<Self> {
        let mut row = Reader::new(bytes, VERSION)?;
        let prices = Prices::read(&mut row)?;
        let ([last_s], [peak_rate]) = (row.words(), row.doubles()?);
        let [payments_day, spent_day, payments_week, unusual_week] = row.doubles()?;
        let volume = Volume {
            payments_day,
            spent_day,
            payments_week,
            unusual_week,
        };
        Some(Self {
            prices,
            last_s,
            volume,
            peak_rate,
            burst: Burst::read(&mut row)?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sums_hold_steady_at_a_thousand_payments_a_second() {
        let mut payer = Habits::new(&Prices::new(1.0));
        // The limit that the count approaches over years.
        let limit = 1_000.0 / (1.0 - libm::exp2(-1.0 / f64::from(7 * DAY_S)));
        payer.volume.payments_week = limit;
        for millisecond in 1_000..101_000 {
            payer.count(payer.prices.price(1.0), millisecond / 1_000);
        }
        assert!((payer.volume.payments_week - limit).abs() < 1.0);
    }
}
