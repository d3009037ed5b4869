//! Amounts as decimal text.

use std::fmt;

use farthing_client::convert::amount::format_amount;
use schemars::JsonSchema;
use serde::Serialize;

/// An exact amount with all the decimals of its ledger.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[schemars(extend("pattern" = r"^-?[0-9]+(\.[0-9]+)?$"))]
pub struct Decimal(pub String);

impl Decimal {
    /// Pads decimal text: at scale 2, `-1.5` becomes `-1.50`, and empty text becomes `0.00`.
    #[must_use]
    pub fn new(text: &str, scale: u32) -> Self {
        let (whole, decimals) = text.split_once('.').unwrap_or((text, ""));
        let point = if scale == 0 && decimals.is_empty() {
            ""
        } else {
            "."
        };
        Self(format!(
            "{whole:0>1}{point}{decimals:0<width$}",
            width = scale as usize
        ))
    }

    /// From minor units: 1250 at scale 2 is `12.50`.
    #[must_use]
    pub fn of_units(units: u128, scale: u8) -> Self {
        Self::new(&format_amount(units, scale), scale.into())
    }
}

impl fmt::Display for Decimal {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

/// Whether decimal text is zero or empty.
#[must_use]
pub fn is_zero(amount: &str) -> bool {
    amount.trim_matches(['0', '.']).is_empty()
}
