//! `farthing ledger`: numbers with their currency and decimals.

use std::process::ExitCode;

use clap::Subcommand;
use farthing_ledger::{Ledger, LedgerFlags};
use farthing_views::Plain;
use serde::Serialize;

use super::globals::Globals;
use super::items::created_or_refused;
use super::ledger_ref::LedgerRef;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{Align, Printer, Report, Table};

#[derive(Debug, Subcommand)]
pub(super) enum LedgerCommand {
    /// Register a ledger. It cannot be changed later.
    Create {
        /// Ledger number, from 1.
        number: u32,
        /// Currency: 1 to 16 characters of A-Z 0-9 . _ -
        #[arg(long, value_name = "CODE")]
        currency: String,
        /// Decimal places of amounts, 0 to 38. It is permanent, so fit your smallest price: 9 allows token prices such as 0.00000015.
        #[arg(long, value_name = "DIGITS")]
        scale: u8,
    },
    /// Show ledgers.
    Get {
        /// Currencies or ledger numbers.
        #[arg(required = true, value_parser = LedgerRef::parse)]
        ledgers: Vec<LedgerRef>,
    },
    /// List all ledgers.
    List,
}

#[derive(Debug, Serialize)]
pub(super) struct LedgerRow {
    #[serde(flatten)]
    view: farthing_views::Ledger<Plain>,
    registered: bool,
    timestamp: u64,
}

#[derive(Debug, Serialize)]
#[serde(transparent)]
struct Ledgers(Vec<LedgerRow>);

impl From<Ledger> for LedgerRow {
    fn from(ledger: Ledger) -> Self {
        Self {
            view: ledger.into(),
            registered: ledger.flags.contains(LedgerFlags::REGISTERED),
            timestamp: ledger.timestamp,
        }
    }
}

impl Report for Ledgers {
    fn table(&self) -> Table {
        let mut table = Table::new(&[
            ("number", Align::Right),
            ("currency", Align::Left),
            ("scale", Align::Right),
            ("registered", Align::Left),
        ]);
        for row in &self.0 {
            table.row(vec![
                row.view.number.to_string(),
                row.view.currency.clone(),
                row.view.scale.to_string(),
                if row.registered { "yes" } else { "no" }.to_owned(),
            ]);
        }
        table
    }
}

impl LedgerCommand {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let client = globals.connect().await?;
        match self {
            Self::Create {
                number,
                currency,
                scale,
            } => {
                let ledger = Ledger::new(number, &currency, scale);
                let outcomes = client.create_ledgers(&[ledger]).await.map_err(failure)?;
                let answer = outcomes.first().map(|outcome| outcome.status.into());
                created_or_refused("ledger", printer, answer)?;
                if let Err(farthing_client::Error::InvalidRequest { .. }) =
                    client.billing().ledger_of(&currency).await
                {
                    crate::output::tell(format!(
                        "warning: another ledger also has the currency {currency}, so every call must now give these ledgers by number"
                    ));
                }
                let ledgers = client.lookup_ledgers(&[number]).await.map_err(failure)?;
                printer.print(&Ledgers(
                    ledgers.into_iter().flatten().map(Into::into).collect(),
                ))?;
            }
            Self::Get { ledgers } => {
                let mut numbers = Vec::new();
                for ledger in &ledgers {
                    numbers.push(ledger.resolve(&client).await?);
                }
                let found = client.lookup_ledgers(&numbers).await.map_err(failure)?;
                let missing: Vec<String> = numbers
                    .iter()
                    .zip(&found)
                    .filter(|(_, ledger)| ledger.is_none())
                    .map(|(number, _)| number.to_string())
                    .collect();
                printer.print(&Ledgers(
                    found.into_iter().flatten().map(Into::into).collect(),
                ))?;
                if !missing.is_empty() {
                    return Err(Failure::new(
                        Code::NotFound,
                        format!("ledger {} not found", missing.join(", ")),
                    ));
                }
            }
            Self::List => {
                let ledgers = client.ledgers().await.map_err(failure)?;
                printer.print(&Ledgers(ledgers.into_iter().map(Into::into).collect()))?;
            }
        }
        Ok(ExitCode::SUCCESS)
    }
}
