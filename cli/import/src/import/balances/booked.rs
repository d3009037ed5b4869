//! Reads what the ledger holds of each row.

use std::collections::BTreeSet;

use farthing_client::billing::wire::transfer::AmountChoice;
use farthing_client::billing::{AccountView, TransferView};
use farthing_client::{Client, Error, Refused};
use farthing_table::NumberFormat;

use super::columns::{BALANCE, CREDIT};
use super::row::Row;
use super::{BATCH_ROWS, Options};
use crate::connect::{failure, patiently};
use crate::failure::{Code, Failure};

/// The state of a row in the ledger.
#[derive(Debug, Default)]
pub(super) struct Booked {
    /// What the row's transfers moved from the opening account to its own, in minor units.
    pub(super) balance: Option<i128>,
    pub(super) credit: Option<i128>,
    /// How the row differs from the one that was imported, or why its keys cannot book it.
    pub(super) change: Option<String>,
}

/// Signed decimal text in minor units.
pub(super) fn units(text: &str, scale: u8) -> Option<i128> {
    let format = NumberFormat {
        decimal: '.',
        group: Some(NumberFormat::NO_GROUP),
    };
    let amount = format.parse(text, scale).ok()?;
    let units = i128::try_from(amount.units).ok()?;
    let signed = if amount.negative { -units } else { units };
    amount.currency.is_none().then_some(signed)
}

pub(super) async fn accounts(
    client: &Client,
    options: &Options,
    names: &[&str],
) -> Result<Vec<Option<AccountView>>, Failure> {
    let (billing, mut found) = (client.billing(), Vec::new());
    for names in names.chunks(BATCH_ROWS) {
        found.extend(patiently(options.timeout, |_| {}, || billing.accounts(names)).await?);
    }
    Ok(found)
}

/// One entry for each row.
pub(super) async fn read(
    client: &Client,
    options: &Options,
    rows: &[Row],
) -> Result<Vec<Booked>, Failure> {
    let (billing, mut all) = (client.billing(), Vec::new());
    for rows in rows.chunks(BATCH_ROWS) {
        let mut booked: Vec<_> = rows.iter().map(|_| Booked::default()).collect();
        let balances = (0..rows.len()).map(|index| (index, BALANCE));
        let with_credit = (0..rows.len()).filter(|index| rows[*index].credit.is_some());
        let parts = Vec::from_iter(balances.chain(with_credit.map(|index| (index, CREDIT))));
        let keys = Vec::from_iter(parts.iter().map(|(index, part)| rows[*index].key(part)));
        let results = patiently(options.timeout, |_| {}, || billing.transactions(&keys)).await?;

        let (mut found, mut ids) = (Vec::new(), Vec::new());
        for ((index, part), result) in parts.into_iter().zip(results) {
            let Some(result) = result else { continue };
            if let Some(refusal) = result.refusal {
                return Err(failure(Error::from(Refused::from(refusal))));
            }
            if result.status == "ok" {
                found.push((index, part));
                ids.push(result.transfer_ids.into_iter().next().unwrap_or_default());
            } else {
                let change = format!("its {part} was declined for good: {}", result.status);
                booked[index].change = Some(change);
            }
        }
        if !ids.is_empty() {
            let views = patiently(options.timeout, |_| {}, || billing.transfers(&ids)).await?;
            for ((index, part), view) in found.into_iter().zip(views) {
                let (row, booked) = (&rows[index], &mut booked[index]);
                let view = view.ok_or_else(|| {
                    let what = format!("line {}: its transfer cannot be read", row.line);
                    Failure::new(Code::RequestRefused, what)
                        .advise("use a role that may read every account in the file")
                })?;
                booked.note(row, part, &view, options);
            }
        }
        all.extend(booked);
    }
    Ok(all)
}

impl Booked {
    fn note(&mut self, row: &Row, part: &str, view: &TransferView, options: &Options) {
        let sides = [&view.debit_account_name, &view.credit_account_name];
        let transfer = view.transfer.as_ref();
        let amount = match transfer.and_then(|it| it.amount_choice.as_ref()) {
            Some(AmountChoice::Amount(text)) => units(text, options.plan.scale),
            _ => None,
        };
        let moved = if sides == [&options.opening_account, &row.account] {
            amount
        } else if sides == [&row.account, &options.opening_account] {
            amount.map(|units| -units)
        } else {
            None
        };
        if moved.is_none() {
            let [from, to] = sides;
            self.change = Some(format!("its {part} was booked from {from} to {to}"));
        } else if part == CREDIT {
            self.credit = moved;
        } else {
            self.balance = moved;
            let (before, now) = (&view.metadata, &row.values(options));
            let names: BTreeSet<_> = before.keys().chain(now.keys()).collect();
            let changed = names.into_iter().filter_map(|name| {
                let [before, now] =
                    [before, now].map(|values| values.get(name).map_or("empty", String::as_str));
                (before != now).then(|| format!("`{name}` was {before}, now {now}"))
            });
            let changed = Vec::from_iter(changed).join("; ");
            if !changed.is_empty() {
                self.change = Some(changed);
            }
        }
    }
}
