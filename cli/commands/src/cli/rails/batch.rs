//! `farthing rails batch`.

use std::time::Duration;

use clap::Args;
use farthing_rails::batching::{Advice, Batch};
use farthing_rails::order::Currency;
use farthing_rails::workflow::Clock;
use serde::Serialize;

use super::super::values::{duration, moment, moment_text};
use super::{RailsFile, minor, registry};
use crate::failure::{Code, Failure};
use crate::output::{Align, Report, Table, scaled};

/// Payments to one payee that were collected so far, such as what their account holds.
#[derive(Debug, Args)]
pub(in crate::cli) struct Collected {
    /// Total amount, such as 12.50.
    #[arg(value_name = "AMOUNT")]
    amount: String,
    /// The currency, such as EUR.
    #[arg(value_name = "CURRENCY")]
    currency: Currency,
    /// Number of payments.
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u64).range(1..))]
    count: u64,
    /// Maximum fee, in basis points.
    #[arg(long, default_value_t = 100, value_name = "BPS")]
    fee_bps: u32,
    /// Expected new payments per hour.
    #[arg(long, default_value_t = 0.0, value_name = "COUNT")]
    per_hour: f64,
    /// Maximum delay of the first payment.
    #[arg(long, value_parser = duration, default_value = "24h", value_name = "TIME")]
    within: Duration,
    /// Time of the decision [default: now].
    #[arg(long, value_parser = moment, value_name = "TIME")]
    at: Option<u64>,
    #[command(flatten)]
    file: RailsFile,
}

#[derive(Debug, Serialize)]
struct Row {
    rail: String,
    /// What one order for all of them costs now.
    fee: String,
    advice: Advice,
}

#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(super) struct Advised(Vec<Row>);

impl Collected {
    /// For each rail that takes the currency.
    pub(super) fn advice(&self) -> Result<Advised, Failure> {
        let registry = registry(&self.file.rails)?;
        let amount = minor(&self.amount, self.currency)?;
        let now = self.at.unwrap_or_else(|| Clock::of_cluster().now());
        let within = u64::try_from(self.within.as_nanos()).unwrap_or(u64::MAX);
        let margin = u128::from(amount) * u128::from(self.fee_bps) / 10_000;
        let rails = registry.rails.iter().filter_map(|rail| {
            let terms = rail.currencies.get(&self.currency)?;
            let batch = Batch {
                count: self.count,
                amount,
                margin: u64::try_from(margin).unwrap_or(u64::MAX),
                deadline: now.saturating_add(within),
                amount_max: terms.amount_max,
                arrivals_per_s: self.per_hour / 3_600.0,
            };
            let fee = terms.fee.charge(amount).to_string();
            Some(Row {
                rail: rail.name.clone(),
                fee: scaled(&fee, self.currency.digits()),
                advice: batch.advise(&terms.fee, now),
            })
        });
        let rows: Vec<Row> = rails.collect();
        if rows.is_empty() {
            let problem = format!("no rail accepts {}", self.currency);
            return Err(Failure::new(Code::NotFound, problem)
                .advise("`farthing rails list` shows what each rail accepts"));
        }
        Ok(Advised(rows))
    }
}

impl Report for Advised {
    fn table(&self) -> Table {
        let mut table = Table::new(&[
            ("rail", Align::Left),
            ("fee now", Align::Right),
            ("advice", Align::Left),
        ]);
        for row in &self.0 {
            let advice = match row.advice {
                Advice::Send { pays: true, .. } => {
                    "send it: the fee is within the limit".to_owned()
                }
                Advice::Send { pays: false, .. } => {
                    "send it: the fee is over the limit, but no time or capacity is left".to_owned()
                }
                Advice::Wait {
                    until,
                    count: Some(count),
                } => format!(
                    "wait for {count} payments, until about {}",
                    moment_text(until)
                ),
                Advice::Wait { until, count: None } => format!(
                    "wait until {}: too few payments are expected to meet the fee limit",
                    moment_text(until)
                ),
            };
            table.row(vec![row.rail.clone(), row.fee.clone(), advice]);
        }
        table
    }
}
