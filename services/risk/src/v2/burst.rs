//! A run of payments without a long pause, measured in blocks of equal count.
//!
//! A block works at any call rate. Its result stands until the next block completes, so a burst does not appear to slow
//! down when its calls are refused.

use super::habits::{Habits, Price};
use crate::bytes::{Reader, Writer};
use crate::math::{log2_ratio, log2_seconds, seconds};
use crate::moments::Moments;

pub(super) const BLOCK_PAYMENTS: u32 = 32;
/// A rate is in doublings above one payment in 16 s.
const RATE_ZERO_S: f32 = 16.0;
/// 256 payments a second. Above that, timing reflects batching more than the payer.
const RATE_MAX: f32 = 12.0;
/// In typical amounts. A policy's fixed costs are negligible beyond it.
pub(super) const SPENT_MAX: f32 = 1_024.0;

#[derive(Clone, Copy, Default)]
pub(super) struct Burst {
    pub(super) last_s: u32,
    /// In typical amounts.
    pub(super) spent: f32,
    open: Block,
    /// This field and the next three describe the last complete block, and are zero without one.
    pub(super) rate: f32,
    pub(super) surge: f32,
    pub(super) price_shift: f32,
    pub(super) flatness: f32,
}

#[derive(Clone, Copy, Default)]
struct Block {
    /// The earliest and latest times. Payments from other scorers arrive out of order.
    start_ns: u64,
    end_ns: u64,
    count: u32,
    amounts: Moments,
}

impl Burst {
    /// The burst that a payment at `now_s` belongs to.
    pub(super) fn at(&self, now_s: u32, pause_s: u32) -> Self {
        if now_s.saturating_sub(self.last_s) > pause_s {
            Self::default()
        } else {
            *self
        }
    }

    /// Starts a new burst, and returns the old one.
    pub(super) fn end(&mut self) -> Self {
        let next = Self {
            last_s: self.last_s,
            ..Self::default()
        };
        std::mem::replace(self, next)
    }

    /// Returns the block's rate if this payment completes it.
    pub(super) fn learn(&mut self, timestamp: u64, price: Price, payer: &Habits) -> Option<f32> {
        self.last_s = self.last_s.max(seconds(timestamp));
        self.spent = (self.spent + price.ratio).min(SPENT_MAX);
        if self.open.count == 0 || timestamp < self.open.start_ns {
            self.open.start_ns = timestamp;
        }
        self.open.end_ns = self.open.end_ns.max(timestamp);
        self.open.count += 1;
        self.open
            .amounts
            .add(price.log2, 1.0 / self.open.count as f32, f32::INFINITY);
        if self.open.count < BLOCK_PAYMENTS {
            return None;
        }
        let block = std::mem::take(&mut self.open);
        let duration = log2_seconds(block.end_ns - block.start_ns);
        self.rate =
            (libm::log2f(BLOCK_PAYMENTS as f32 * RATE_ZERO_S) - duration).clamp(0.0, RATE_MAX);
        if payer.has_pace() {
            let usual = &payer.prices.log2;
            self.surge = (self.rate - payer.peak_rate as f32).max(0.0);
            self.price_shift = usual.distance(block.amounts.mean, 0.5);
            self.flatness = log2_ratio(
                usual.variance.sqrt() + 0.25,
                block.amounts.variance.sqrt() + 0.25,
            );
        }
        Some(self.rate)
    }

    pub(super) fn write(&self, row: &mut Writer) {
        row.put(self.open.start_ns.to_le_bytes());
        row.put(self.open.end_ns.to_le_bytes());
        row.words(&[self.open.count, self.last_s]);
        row.floats(&[
            self.open.amounts.mean,
            self.open.amounts.variance,
            self.spent,
        ]);
        row.floats(&[self.rate, self.surge, self.price_shift, self.flatness]);
    }

    pub(super) fn read(row: &mut Reader<'_>) -> Option<Self> {
        let [start_ns, end_ns] = [row.take(), row.take()].map(u64::from_le_bytes);
        let [count, last_s] = row.words();
        let [mean, variance, spent] = row.floats()?;
        let [rate, surge, price_shift, flatness] = row.floats()?;
        let amounts = Moments { mean, variance };
        let open = Block {
            start_ns,
            end_ns,
            count,
            amounts,
        };
        (count < BLOCK_PAYMENTS).then_some(Self {
            last_s,
            spent,
            open,
            rate,
            surge,
            price_shift,
            flatness,
        })
    }
}
