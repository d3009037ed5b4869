//! The percentages of a spending limit at which it emits events.

use crate::billing::encoding::{Field, layout};
use crate::billing::proportion;

/// Thresholds of one limit.
pub const THRESHOLDS_MAX: usize = 8;

/// Distinct percentages from 1 to 100.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct Percents([u8; THRESHOLDS_MAX]);

impl Percents {
    /// Takes them in any order. `None` if one is out of range, or there are too many.
    pub fn new(percents: &[u32]) -> Option<Self> {
        let mut sorted = percents.to_vec();
        sorted.sort_unstable();
        sorted.dedup();
        let mut slots = [0; THRESHOLDS_MAX];
        for (position, percent) in sorted.into_iter().enumerate() {
            *slots.get_mut(position)? = u8::try_from(percent)
                .ok()
                .filter(|percent| (1..=100).contains(percent))?;
        }
        Some(Self(slots))
    }

    /// In ascending order.
    pub fn each(self) -> impl Iterator<Item = u8> {
        self.0.into_iter().filter(|percent| *percent != 0)
    }
}

impl Field<'_> for Percents {
    fn put(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&self.0);
    }

    fn take(bytes: &mut &[u8]) -> Option<Self> {
        u64::take(bytes).map(|slots| Self(slots.to_le_bytes()))
    }
}

/// A limit's thresholds in its current window. They follow posted spending, because a hold is only an estimate.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct Thresholds {
    /// Of the limit's amount.
    pub percents: Percents,
    /// The part of the limit's counter that is not held, in minor units.
    pub posted: u128,
    /// The thresholds up to this percentage have had their event.
    pub reported: u8,
}
layout!(@fields Thresholds: percents, posted, reported);

impl Thresholds {
    /// Those that are reached and not yet reported, for a limit of `amount`.
    pub fn due(self, amount: u128) -> impl Iterator<Item = u8> {
        let reached = proportion(100, self.posted, amount);
        self.percents
            .each()
            .filter(move |percent| *percent > self.reported && u128::from(*percent) <= reached)
    }
}
