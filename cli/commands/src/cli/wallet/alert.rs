//! `farthing wallet alert`.

use std::process::ExitCode;

use clap::Args;
use farthing_client::Client;
use farthing_client::billing::wire::{LowBalanceAlert, wallet_change::Action};
use serde::Serialize;

use super::{AccountRef, get, set};
use crate::failure::Failure;
use crate::output::{Printer, Report, Table};

#[derive(Debug, Args)]
pub(in crate::cli) struct Alert {
    /// The wallet's name or id.
    #[arg(value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    account: AccountRef,
    /// Emit one event when posted cash, credit and the overdraft limit together fall below this; 0 removes the alert.
    #[arg(long, value_name = "AMOUNT")]
    below: Option<String>,
    /// Funds must reach this before the next event [default: the threshold].
    #[arg(long, requires = "below", value_name = "AMOUNT")]
    rearm_at: Option<String>,
    /// Idempotency key [default: generated, and printed before sending].
    #[arg(long, value_name = "KEY")]
    key: Option<String>,
}

#[derive(Default, Serialize)]
struct Shown {
    below: Option<String>,
    rearm_at: Option<String>,
    is_low: bool,
}

impl Alert {
    pub(in crate::cli) async fn run(
        self,
        client: &Client,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let view = match self.below {
            None => get(client, &self.account, "").await?,
            Some(below) => {
                let alert = LowBalanceAlert {
                    below,
                    rearm_at: self.rearm_at.unwrap_or_default(),
                    is_low: false,
                };
                set(
                    client,
                    printer,
                    &self.account,
                    self.key,
                    Action::Alert(alert),
                )
                .await?
            }
        };
        let shown = view.alert.map(|alert| Shown {
            below: Some(alert.below.0),
            rearm_at: Some(alert.rearm_at.0),
            is_low: alert.is_low,
        });
        printer.print(&shown.unwrap_or_default())?;
        Ok(ExitCode::SUCCESS)
    }
}

impl Report for Shown {
    fn table(&self) -> Table {
        let state = match self.below {
            None => "off",
            Some(_) if self.is_low => "low",
            Some(_) => "armed",
        };
        Table::pairs([
            ("state", state.to_owned()),
            ("below", self.below.clone().unwrap_or_default()),
            ("re-arm at", self.rearm_at.clone().unwrap_or_default()),
        ])
    }
}
