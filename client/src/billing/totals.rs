//! Totals merged across pages.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use farthing_proto::convert::total::Total;
use futures::StreamExt;

use super::query::ROWS_MAX;
use super::{Billing, ListTotalsRequest, TotalsPage, TotalsRow, check_limit, unreadable};
use crate::Error;

impl Billing {
    /// A whole report at one point in the log, with one row per ledger and group, in that order.
    ///
    /// # Errors
    /// [`Error::TooLarge`] above 1,000,000 rows.
    pub async fn totals(&self, query: ListTotalsRequest) -> Result<TotalsPage, Error> {
        self.totals_up_to(query, ROWS_MAX).await
    }

    /// The same with your own limit on rows.
    ///
    /// # Errors
    /// As [`Billing::totals`].
    pub async fn totals_up_to(
        &self,
        query: ListTotalsRequest,
        rows_max: usize,
    ) -> Result<TotalsPage, Error> {
        let mut pages = self.pages(query);
        let mut groups = BTreeMap::new();
        let mut sequence = 0;
        while let Some(page) = pages.next().await {
            let page = page?;
            sequence = page.sequence;
            for row in page.rows {
                match groups.entry((row.ledger, row.group.clone())) {
                    Entry::Occupied(sum) => merge(sum.into_mut(), row)?,
                    Entry::Vacant(slot) => {
                        slot.insert(row);
                    }
                }
            }
            check_limit("rows", groups.len(), rows_max)?;
        }
        Ok(TotalsPage {
            rows: groups.into_values().collect(),
            next_page_token: String::new(),
            sequence,
        })
    }
}

fn merge(sum: &mut TotalsRow, row: TotalsRow) -> Result<(), Error> {
    let scale = u8::try_from(sum.scale).unwrap_or(u8::MAX);
    let totals = sum.totals.get_or_insert_default();
    let more = row.totals.unwrap_or_default();
    add(&mut totals.debits_pending, &more.debits_pending, scale)?;
    add(&mut totals.credits_pending, &more.credits_pending, scale)?;
    let debits = add(&mut totals.debits_posted, &more.debits_posted, scale)?;
    let credits = add(&mut totals.credits_posted, &more.credits_posted, scale)?;
    sum.balance = credits.format_difference(debits, scale);
    sum.account_count = sum.account_count.saturating_add(row.account_count);
    Ok(())
}

/// Adds `more` to `total`, and returns the sum in minor units.
fn add(total: &mut String, more: &str, scale: u8) -> Result<Total, Error> {
    let units = |text: &str| {
        Total::parse(text, scale).ok_or_else(|| unreadable(format!("invalid total {text:?}")))
    };
    let mut sum = units(total)?;
    sum += units(more)?;
    *total = sum.format(scale);
    Ok(sum)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::billing::BalanceAmounts;

    fn row(amounts: [&str; 4]) -> TotalsRow {
        let [
            debits_pending,
            debits_posted,
            credits_pending,
            credits_posted,
        ] = amounts.map(String::from);
        TotalsRow {
            account_count: 1,
            scale: 2,
            totals: Some(BalanceAmounts {
                debits_pending,
                debits_posted,
                credits_pending,
                credits_posted,
            }),
            ..TotalsRow::default()
        }
    }

    #[test]
    fn rows_add_up_exactly_and_never_wrap() {
        let mut sum = row(["0.1", "5", "", "1.25"]);
        merge(&mut sum, row(["0.2", "0.01", "7", "0.75"])).unwrap();
        assert_eq!(sum.totals, row(["0.3", "5.01", "7", "2"]).totals);
        assert_eq!((sum.balance.as_str(), sum.account_count), ("-3.01", 2));
        let most = Total::from(u128::MAX).format(2);
        merge(&mut sum, row(["", &most, "", ""])).unwrap();
        assert_eq!(sum.balance, "-3402823669209384634633746074317682117.56");
    }
}
