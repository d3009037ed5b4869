//! Sums of balances. Each balance fits 128 bits, but a report's total may not.

const LOW_DIGITS: usize = 19;
const BASE: u128 = 10_u128.pow(LOW_DIGITS as u32);

/// An exact sum of up to 2^60 amounts, in minor units.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Total {
    high: u128,
    low: u128,
}

impl From<u128> for Total {
    fn from(amount: u128) -> Self {
        Self {
            high: amount / BASE,
            low: amount % BASE,
        }
    }
}

impl std::ops::AddAssign for Total {
    fn add_assign(&mut self, other: Self) {
        let low = Self::from(self.low + other.low);
        *self = Self {
            high: self.high + other.high + low.high,
            low: low.low,
        };
    }
}

impl Total {
    /// Reads [`Total::format`]; empty text is zero. `None` if it is malformed or has more than 56 digits.
    #[must_use]
    pub fn parse(text: &str, scale: u8) -> Option<Self> {
        let (whole, decimals) = text.split_once('.').unwrap_or((text, ""));
        let zeros = "0".repeat(usize::from(scale).checked_sub(decimals.len())?);
        let digits = format!("{:0>20}", format!("{whole}{decimals}{zeros}"));
        if digits.len() > 56 || !digits.bytes().all(|digit| digit.is_ascii_digit()) {
            return None;
        }
        let (high, low) = digits.split_at(digits.len() - LOW_DIGITS);
        Some(Self {
            high: high.parse().ok()?,
            low: low.parse().ok()?,
        })
    }

    /// Decimal text, in the form of an amount.
    #[must_use]
    pub fn format(self, scale: u8) -> String {
        if let Some(amount) = self
            .high
            .checked_mul(BASE)
            .and_then(|high| high.checked_add(self.low))
        {
            return super::amount::format_amount(amount, scale);
        }
        let digits = format!("{}{:0LOW_DIGITS$}", self.high, self.low);
        let (whole, decimals) = digits.split_at(digits.len().saturating_sub(scale.into()));
        format!("{whole}.{}", decimals.trim_end_matches('0'))
            .trim_end_matches('.')
            .to_owned()
    }

    /// The signed decimal text of `self - other`.
    #[must_use]
    pub fn format_difference(self, other: Self, scale: u8) -> String {
        let (larger, smaller) = (self.max(other), self.min(other));
        let borrow = u128::from(larger.low < smaller.low);
        let difference = Self {
            high: larger.high - smaller.high - borrow,
            low: larger.low + borrow * BASE - smaller.low,
        };
        format!(
            "{}{}",
            if self < other { "-" } else { "" },
            difference.format(scale)
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn totals_are_exact_beyond_128_bits() {
        let mut total = Total::from(u128::MAX);
        total += 45.into();
        assert_eq!(total.format(3), "340282366920938463463374607431768211.5");
        assert_eq!(total.format(0), "340282366920938463463374607431768211500");
        assert_eq!(Total::parse(&total.format(3), 3), Some(total));
        assert_eq!(Total::from(u128::MAX).format_difference(total, 2), "-0.45");
        assert_eq!(
            Total::from(BASE).format_difference(1.into(), 0),
            "9999999999999999999"
        );
        assert_eq!(
            ["1.234", "-1", "é"].map(|text| Total::parse(text, 2)),
            [None; 3]
        );
    }
}
