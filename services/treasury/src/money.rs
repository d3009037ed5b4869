//! Amounts as people read them.

use std::fmt;

use serde::{Deserialize, Serialize};

/// An amount that prints with its decimals and currency: `4.00 USD`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Money {
    /// The amount in minor units.
    pub minor: i128,
    /// The decimals of a minor unit: 2 for cents.
    pub digits: u8,
    /// The currency: `USD`.
    pub currency: String,
}

impl Money {
    /// `minor` is in minor units, which have `digits` decimals.
    #[must_use]
    pub fn new(minor: impl Into<i128>, digits: u8, currency: &str) -> Self {
        Self {
            minor: minor.into(),
            digits,
            currency: currency.to_owned(),
        }
    }

    /// The amount without its currency: `4.00`.
    #[must_use]
    pub fn number(&self) -> String {
        let digits = usize::from(self.digits);
        let sign = if self.minor < 0 { "-" } else { "" };
        let units = format!("{:0width$}", self.minor.unsigned_abs(), width = digits + 1);
        let (whole, decimals) = units.split_at(units.len() - digits);
        let point = if digits == 0 { "" } else { "." };
        format!("{sign}{whole}{point}{decimals}")
    }
}

impl fmt::Display for Money {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} {}", self.number(), self.currency)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_amount_has_the_decimals_of_its_currency() {
        for (minor, digits, currency, text) in [
            (400, 2, "USD", "4.00 USD"),
            (0, 2, "EUR", "0.00 EUR"),
            (-5, 2, "EUR", "-0.05 EUR"),
            (400, 0, "JPY", "400 JPY"),
            (400, 3, "KWD", "0.400 KWD"),
        ] {
            assert_eq!(Money::new(minor, digits, currency).to_string(), text);
        }
    }
}
