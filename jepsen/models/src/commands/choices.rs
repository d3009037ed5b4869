//! Turns input bytes into choices. Zero, and the end of the input, give the most ordinary one.

/// Each history leaves out some of these, because they hide each other's bugs: a frozen account declines nearly everything.
#[derive(Clone, Copy)]
pub(super) enum Feature {
    Billing,
    Payouts,
    Overdrafts,
    Limits,
    Freezes,
    ExtremeAmounts,
    Mistakes,
    ManyCustomers,
}

pub(super) struct Choices<'a> {
    bytes: &'a [u8],
    features: u8,
}

impl<'a> Choices<'a> {
    pub(super) fn new(mut bytes: &'a [u8]) -> Self {
        let features = bytes.split_off_first().copied().unwrap_or(0);
        Self { bytes, features }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.bytes.is_empty()
    }

    pub(super) fn has(&self, feature: Feature) -> bool {
        (self.features >> feature as u8) & 1 == 1
    }

    pub(super) fn byte(&mut self) -> u8 {
        self.bytes.split_off_first().copied().unwrap_or(0)
    }

    pub(super) fn below(&mut self, end: usize) -> usize {
        usize::from(self.byte()) % end.max(1)
    }

    pub(super) fn one_in(&mut self, count: usize) -> bool {
        self.below(count) == count - 1
    }

    pub(super) fn pick<T: Copy>(&mut self, items: &[T]) -> T {
        items[self.below(items.len())]
    }

    /// `usual`, or a rare mistake.
    pub(super) fn mostly<T: Copy>(&mut self, usual: T, rare: &[T]) -> T {
        if self.has(Feature::Mistakes) && self.one_in(32) {
            self.pick(rare)
        } else {
            usual
        }
    }

    /// One of the last six items.
    pub(super) fn recent<T>(&mut self, items: impl DoubleEndedIterator<Item = T>) -> Option<T> {
        let items: Vec<T> = items.rev().take(6).collect();
        let index = self.below(items.len());
        items.into_iter().nth(index)
    }

    pub(super) fn amount(&mut self) -> u128 {
        if self.has(Feature::ExtremeAmounts) && self.one_in(32) {
            return self.pick(&[
                u128::MAX,
                u128::MAX - 1,
                u128::MAX - 300,
                1 << 127,
                (1 << 127) - 1,
                1 << 64,
            ]);
        }
        self.pick(&[1, 0, 2, 5, 10, 20, 50, 100])
    }

    /// Selects legs, mostly none.
    pub(super) fn mask(&mut self) -> u64 {
        if self.one_in(6) {
            u64::from_le_bytes([self.byte(); 8])
        } else {
            0
        }
    }
}
