//! The terms of an allowance, from the command line.

use std::time::Duration;

use clap::Args;
use farthing_client::Client;
use farthing_client::edge::{Cap, Terms};
use farthing_ledger::amount;

use super::super::items::scales;
use super::super::values::duration;
use super::At;
use crate::cli::account_ref::AccountRef;
use crate::cli::ledger_ref::LedgerRef;
use crate::connect::failure;
use crate::failure::{Code, Failure};

#[derive(Debug, Args)]
pub(in crate::cli) struct Allow {
    /// Account to reserve funds from.
    #[arg(value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    account: AccountRef,
    /// The account's currency or ledger number [default: looked up].
    #[arg(long, value_parser = LedgerRef::parse, value_name = "LEDGER")]
    ledger: Option<LedgerRef>,
    /// Maximum reservation, in the ledger's unit. The actual reservation adapts to spending.
    #[arg(long, value_name = "AMOUNT")]
    max: String,
    /// Minimum reservation.
    #[arg(long, value_name = "AMOUNT")]
    min: Option<String>,
    /// Maximum amount per payment.
    #[arg(long, value_name = "AMOUNT")]
    payment_max: Option<String>,
    /// Spending cap per period, such as 50.00/24h; up to four.
    #[arg(long = "cap", value_name = "AMOUNT/TIME")]
    caps: Vec<String>,
    /// Allowed transfer codes [default: all].
    #[arg(long = "code", value_delimiter = ',', value_name = "NUMBER")]
    codes: Vec<u16>,
    /// How long payments are accepted after the ledger was last reached.
    #[arg(long, default_value = "60s", value_parser = duration, value_name = "TIME")]
    valid: Duration,
    /// How long funds stay reserved after --valid ends, to settle accepted payments.
    #[arg(long, default_value = "1h", value_parser = duration, value_name = "TIME")]
    grace: Duration,
    /// Priority among an account's allowances; the lowest pays first.
    #[arg(long, default_value_t = 0, value_name = "NUMBER")]
    priority: u32,
    /// Distinguishes allowances of the same account.
    #[arg(
        long,
        default_value = "",
        hide_default_value = true,
        value_name = "NAME"
    )]
    name: String,
    /// Net payments into one transfer per payee.
    #[arg(long)]
    net: bool,
    /// Extra amount to accept from the reservation when offline for longer than --valid.
    #[arg(long, value_name = "AMOUNT")]
    offline_max: Option<String>,
    #[command(flatten)]
    pub(super) at: At,
}

impl Allow {
    pub(super) async fn terms(&self, client: &Client) -> Result<Terms, Failure> {
        let account = self.account.resolve(client).await?;
        let ledger = if let Some(ledger) = &self.ledger {
            ledger.resolve(client).await?
        } else {
            let found = client
                .lookup_accounts(&[account])
                .await
                .map_err(failure)?
                .pop()
                .flatten();
            found.ok_or_else(|| self.account.not_found())?.ledger
        };
        let scales = scales(client, std::iter::once(ledger)).await?;
        let scale = scales.get(&ledger).copied().unwrap_or(0);
        let wrong = |flag: &str, text: &str, why: &dyn std::fmt::Display| {
            Failure::new(Code::Usage, format!("{flag} {text}: {why}"))
        };
        let units = |flag: &str, text: &str| {
            amount::parse(text, scale).map_err(|error| wrong(flag, text, &error))
        };
        let optional = |flag: &str, text: &Option<String>| {
            text.as_deref().map(|text| units(flag, text)).transpose()
        };
        let caps = self.caps.iter().map(|text| {
            let parts = text.split_once('/');
            let (amount, time) =
                parts.ok_or_else(|| wrong("--cap", text, &"expected AMOUNT/TIME"))?;
            let window = duration(time).map_err(|why| wrong("--cap", text, &why))?;
            Ok(Cap {
                window_s: seconds(window),
                amount: units("--cap", amount)?,
            })
        });
        Ok(Terms {
            account: account.0,
            ledger,
            name: self.name.clone(),
            amount_max: units("--max", &self.max)?,
            amount_min: optional("--min", &self.min)?.unwrap_or(0),
            payment_max: optional("--payment-max", &self.payment_max)?,
            caps: caps.collect::<Result<_, Failure>>()?,
            codes: self.codes.clone(),
            valid_s: seconds(self.valid),
            grace_s: seconds(self.grace),
            priority: self.priority,
            net: self.net,
            offline_max: optional("--offline-max", &self.offline_max)?.unwrap_or(0),
        })
    }
}

fn seconds(time: Duration) -> u32 {
    u32::try_from(time.as_secs()).unwrap_or(u32::MAX)
}
