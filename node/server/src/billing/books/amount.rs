//! Signed sums of amounts. Each amount fits 128 bits, but a report's total may not.

use ethnum::I256;

/// Decimal text with all of `scale` decimals.
pub(super) fn text(units: I256, scale: u8) -> String {
    let scale = usize::from(scale);
    let mut digits = format!(
        "{:0>width$}",
        units.unsigned_abs().to_string(),
        width = scale + 1
    );
    if scale > 0 {
        digits.insert(digits.len() - scale, '.');
    }
    if units < 0 {
        digits.insert(0, '-');
    }
    digits
}

/// Drops the last `decimals` digits. A half rounds away from zero, so opposite balances stay opposite.
pub(super) fn round(units: I256, decimals: u8) -> I256 {
    let unit = I256::new(10).pow(decimals.into());
    (units + units.signum() * (unit / 2)) / unit
}

/// A sum in a page token. It has 192 bits there, so a forged one cannot overflow.
#[derive(Clone, Copy, Default, bincode::Encode, bincode::Decode)]
pub(super) struct Sum(i64, i128);

impl Sum {
    pub(super) fn get(self) -> I256 {
        I256::from_words(self.0.into(), self.1)
    }

    pub(super) fn add(&mut self, units: impl Into<I256>) {
        let (high, low) = (self.get() + units.into()).into_words();
        *self = Self(high as i64, low);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sums_are_exact_beyond_128_bits() {
        let mut sum = Sum::default();
        sum.add(u128::MAX);
        sum.add(45);
        assert_eq!(
            text(sum.get(), 3),
            "340282366920938463463374607431768211.500"
        );
        sum.add(-I256::from(u128::MAX) - 50);
        assert_eq!([0, 2].map(|scale| text(sum.get(), scale)), ["-5", "-0.05"]);
    }

    #[test]
    fn halves_round_away_from_zero() {
        let rounded = [149, 150, -149, -150, 0].map(|units| round(I256::new(units), 2).as_i32());
        assert_eq!(rounded, [1, 2, -1, -2, 0]);
        assert_eq!(round(I256::new(-7), 0), -7);
    }
}
