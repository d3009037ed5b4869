//! The `Chrgs` of an entry or a transaction. Early versions repeat that element, and later ones have a `Rcrd` for each charge.

use super::names::Name;

#[derive(Debug, Default)]
pub(super) struct Charges {
    stated_total: u128,
    included: u128,
    excluded: u128,
    /// The record that is being read.
    amount: u128,
    is_excluded: bool,
}

impl Charges {
    /// Takes an element that ends, by its path inside `Chrgs`. `amount` is its value in the entry's currency, or 0.
    pub(super) fn read(&mut self, path: &[Name], text: &str, amount: u128) {
        match path.strip_prefix(&[Name::Rcrd]).unwrap_or(path) {
            [Name::TtlChrgsAndTaxAmt] => self.stated_total = amount,
            [Name::Amt] => self.amount = amount,
            [Name::ChrgInclInd] => self.is_excluded = matches!(text, "false" | "0"),
            [] => {
                let sum = if self.is_excluded {
                    &mut self.excluded
                } else {
                    &mut self.included
                };
                *sum = sum.saturating_add(self.amount);
                (self.amount, self.is_excluded) = (0, false);
            }
            _ => {}
        }
    }

    /// What the entry may include. Some banks call a charge excluded if only the transaction's amount lacks it.
    pub(super) fn total(&self) -> u128 {
        match (self.included, self.excluded) {
            (sum, 0) | (0, sum) => sum.max(self.stated_total),
            (included, _) => included,
        }
    }
}
