//! How much an account spends here, and how much to reserve for that.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use farthing_client::edge::Terms;

/// Spending, averaged over one validity period. A shorter average would take a single payment for a steady rate.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Demand {
    /// In the ledger's smallest unit, in a thousand seconds.
    rate: u128,
}

impl Demand {
    /// As if a thousandth of the maximum had been spent.
    pub(crate) fn initial(terms: &Terms) -> Self {
        Self {
            rate: terms.amount_max.div_ceil(terms.valid_s.max(1).into()),
        }
    }

    /// Takes in what was spent in a time.
    pub(crate) fn note(&mut self, spent: u128, elapsed: Duration, terms: &Terms) {
        let valid_s = u128::from(terms.valid_s.max(1));
        let (valid_ms, elapsed_ms) = (valid_s * 1_000, elapsed.as_millis());
        let faded = self.rate.saturating_mul(elapsed_ms.min(valid_ms));
        // Only an idle renewal rounds up, so that the rate reaches zero.
        let faded = if elapsed_ms >= valid_ms / 4 {
            faded.div_ceil(valid_ms)
        } else {
            faded / valid_ms
        };
        self.rate =
            (self.rate - faded).saturating_add(spent.saturating_mul(1_000).div_ceil(valid_s));
    }

    /// What lasts for as long as an allowance is valid, and a quarter more, or twice what is `lacking` now.
    pub(crate) fn wanted(&self, lacking: u128, terms: &Terms) -> u128 {
        let needed = self
            .rate
            .saturating_mul(u128::from(terms.valid_s))
            .div_ceil(800);
        needed
            .max(lacking.saturating_mul(2))
            .clamp(terms.amount_min, terms.amount_max)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reservations_follow_what_is_spent() {
        let (terms, second) = (Terms::new(1, 1, 120_000), Duration::from_secs(1));
        let mut demand = Demand::initial(&terms);
        assert_eq!(demand.wanted(0, &terms), 150);
        demand.note(600, Duration::ZERO, &terms);
        assert_eq!(demand.wanted(0, &terms), 900);
        for _ in 0..600 {
            demand.note(100, second, &terms);
        }
        // 100 a second for a minute, and a quarter more.
        let wanted = demand.wanted(0, &terms);
        assert!((7_490..=7_510).contains(&wanted), "{wanted}");
        for _ in 0..20 {
            demand.note(0, 30 * second, &terms);
        }
        assert_eq!(demand.wanted(0, &terms), 0);
        assert_eq!(demand.wanted(1_000, &terms), 2_000);
        demand.note(u128::MAX, Duration::ZERO, &terms);
        assert_eq!(demand.wanted(0, &terms), 120_000);
    }
}
