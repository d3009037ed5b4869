//! The terms of an allowance, from the command line.

use std::time::Duration;

use clap::Args;
use farthing_client::Client;
use farthing_client::edge::{Cap, Terms};
use farthing_ledger::amount;

use super::super::items::scales;
use super::super::values::duration;
use super::At;
use crate::cli::account_ref::{AccountRef, resolve_optional};
use crate::cli::ledger_ref::LedgerRef;
use crate::connect::failure;
use crate::failure::{Code, Failure};

#[derive(Debug, Args)]
pub(in crate::cli) struct Allow {
    /// Account to reserve funds from.
    #[arg(value_parser = AccountRef::parse, value_name = "ACCOUNT", required_unless_present = "prefix")]
    account: Option<AccountRef>,
    /// In place of an account: each wallet whose name starts with this, while it has many metered calls.
    #[arg(long, value_name = "PREFIX", requires = "ledger", conflicts_with_all = ["account", "caps", "net"])]
    prefix: Option<String>,
    /// The account's currency or ledger number [default: looked up].
    #[arg(long, value_parser = LedgerRef::parse, value_name = "LEDGER")]
    ledger: Option<LedgerRef>,
    /// Maximum reservation, in the ledger's unit. The actual reservation adapts to spending.
    #[arg(long, value_name = "AMOUNT")]
    max: String,
    /// Minimum reservation [default: a tenth of --max if the account can spare it, and 0 with --prefix].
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
        let account = resolve_optional(self.account.as_ref(), client).await?;
        let ledger = match (&self.ledger, self.account.as_ref().zip(account)) {
            (Some(ledger), _) => ledger.resolve(client).await?,
            (None, Some((reference, id))) => {
                let mut found = client.lookup_accounts(&[id]).await.map_err(failure)?;
                let found = found.pop().flatten();
                found.ok_or_else(|| reference.not_found())?.ledger
            }
            (None, None) => 0,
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
            account: account.map_or(0, |id| id.0),
            prefix: self.prefix.clone().unwrap_or_default(),
            has_standby: self.min.is_none() && self.prefix.is_none(),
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
