//! The kinds of report for the month end, and their forms.

use maud::{Markup, html};

use super::dates::{as_of_fields, range_fields};
use super::filter::Filter;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Book {
    Periods,
    Liabilities,
    Usage,
    Journal,
}

impl Book {
    /// The first is the default.
    pub(super) fn periods(self) -> [&'static str; 4] {
        match self {
            Self::Journal => ["month", "day", "hour", "all"],
            _ => ["day", "month", "hour", "all"],
        }
    }

    pub(super) fn explanation(self) -> &'static str {
        match self {
            Self::Periods => {
                "Posted amounts, including refunds. A balance is credits minus debits."
            }
            Self::Liabilities => {
                "Without a name prefix, this covers the wallets, streams and suspense accounts. One account's debt does not reduce another's cash."
            }
            Self::Usage => {
                "Amounts and quantities are net of refunds. A charge counts at its time of use, unless the report is by booking time."
            }
            Self::Journal => {
                "One balanced entry for each period and ledger. Debts and rounding have their own lines."
            }
        }
    }

    /// The common and the rare fields of its form.
    pub(super) fn fields(self, filter: &Filter) -> (Markup, Vec<(&'static str, Markup)>) {
        let mut rare = vec![
            filter.rare("One account", "account", ""),
            filter.rare("Account metadata key", "account_field", ""),
        ];
        match self {
            Self::Liabilities => return (as_of_fields(filter), rare),
            Self::Periods => {}
            Self::Usage => rare.extend([
                filter.rare("Payment metadata keys", "fields", "product, region"),
                filter.rare("Spender prefix", "spender_prefix", "key:"),
                ("spender", filter.checkbox("By spender", "spender")),
                ("booked", filter.checkbox("By booking time", "booked")),
            ]),
            Self::Journal => rare.push(("opening", filter.checkbox("Opening balances", "opening"))),
        }
        (
            html! { (range_fields(filter)) (filter.select("Period", "period", &self.periods())) },
            rare,
        )
    }
}
