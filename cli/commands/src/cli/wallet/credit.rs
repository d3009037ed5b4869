//! `farthing credit`.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use farthing_client::billing::wire::{NewCreditGrant, WalletChange, wallet_change::Action};
use farthing_views::{CreditGrant, Decimal, Plain, Wallet};
use serde::Serialize;

use super::{AccountRef, get, time_text};
use crate::cli::globals::Globals;
use crate::cli::keyed::{Keyed, report};
use crate::cli::values::{duration, id, moment, moment_text};
use crate::failure::Failure;
use crate::output::{Align, Printer, Report, Table, uuid};

#[derive(Debug, Subcommand)]
pub(in crate::cli) enum CreditCommand {
    /// Give a wallet credit. The transfer's id is the grant's id.
    Grant(Box<NewGrant>),
    /// List a wallet's unexpired grants in spending order.
    List {
        /// The wallet's name or id.
        #[arg(value_parser = AccountRef::parse, value_name = "ACCOUNT")]
        account: AccountRef,
    },
    /// Return what is neither spent nor held of a grant.
    Revoke {
        /// The grant's id.
        #[arg(value_parser = id, value_name = "ID")]
        grant: u128,
        #[command(flatten)]
        keyed: Keyed,
    },
}

#[derive(Debug, Args)]
pub(in crate::cli) struct NewGrant {
    /// The wallet's name or id.
    #[arg(value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    account: AccountRef,
    /// The account that pays for the credit. By default, it gets back what is not used.
    #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    from: AccountRef,
    /// Decimal text in the ledger's unit.
    #[arg(long, value_name = "AMOUNT")]
    amount: String,
    /// It is booked now, and can be spent from this instant (RFC 3339), or from the start of this day in UTC [default: at once].
    #[arg(long, value_parser = moment, value_name = "TIME")]
    starts_at: Option<u64>,
    /// It expires this long after its start, such as 30d [default: never].
    #[arg(long, value_parser = seconds, value_name = "TIME")]
    expires_in: Option<u32>,
    /// It expires at this instant (RFC 3339), or at the start of this day in UTC.
    #[arg(long, value_parser = moment, conflicts_with = "expires_in", value_name = "TIME")]
    expires_at: Option<u64>,
    /// 0 to 100; lower numbers are spent first [default: 50].
    #[arg(long, value_name = "NUMBER")]
    priority: Option<u32>,
    /// An account that it may pay, or a name prefix that ends with punctuation, such as revenue:. Repeatable, up to 8 times.
    #[arg(long, required = true, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    payee: Vec<AccountRef>,
    /// For credit that was sold: this account receives what expires or is revoked, and the grant can be refunded.
    #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    remainder_to: Option<AccountRef>,
    /// Credit this account instead, in cash, if the wallet cannot take the grant.
    #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    suspense: Option<AccountRef>,
    #[command(flatten)]
    keyed: Keyed,
}

fn seconds(text: &str) -> Result<u32, String> {
    let time = duration(text)?;
    u32::try_from(time.as_secs())
        .ok()
        .filter(|seconds| *seconds > 0 && time.subsec_nanos() == 0)
        .ok_or_else(|| "expected whole seconds, above zero".to_owned())
}

impl CreditCommand {
    pub(in crate::cli) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let client = globals.connect_for(Default::default()).await?;
        let (account, action, keyed) = match self {
            Self::List { account } => {
                let Wallet {
                    cash,
                    credit,
                    grants,
                    ..
                } = get(&client, &account, "").await?;
                printer.print(&Grants {
                    cash,
                    credit,
                    grants,
                })?;
                return Ok(ExitCode::SUCCESS);
            }
            Self::Revoke { grant, keyed } => (String::new(), Action::Revoke(uuid(grant)), keyed),
            Self::Grant(new) => {
                let text = |account: Option<AccountRef>| {
                    account
                        .map(|account| account.to_string())
                        .unwrap_or_default()
                };
                let mut payees = new.payee.iter().map(ToString::to_string);
                let grant = NewCreditGrant {
                    from_account: new.from.to_string(),
                    amount: new.amount,
                    expires_at: new.expires_at,
                    expires_in_s: new.expires_in,
                    priority: new.priority,
                    payee: payees.next().unwrap_or_default(),
                    payees: payees.collect(),
                    remainder_to: text(new.remainder_to),
                    suspense_account: text(new.suspense),
                    paid_from: String::new(),
                    starts_at: new.starts_at.unwrap_or_default(),
                };
                (
                    new.account.to_string(),
                    Action::Grant(grant.guarded()),
                    new.keyed,
                )
            }
        };
        let change = WalletChange {
            metadata: keyed.notes.metadata()?,
            key: keyed.chosen_key(),
            account,
            action: Some(action),
            description: keyed.notes.description.unwrap_or_default(),
        };
        let sent = client.billing().change_wallet(change.clone()).await;
        report(&client, printer, &change.key, sent).await
    }
}

#[derive(Serialize)]
struct Grants {
    cash: Decimal,
    credit: Decimal,
    grants: Vec<CreditGrant<Plain>>,
}

impl Report for Grants {
    fn table(&self) -> Table {
        let mut table = Table::new(&[
            ("id", Align::Left),
            ("amount", Align::Right),
            ("remaining", Align::Right),
            ("held", Align::Right),
            ("expires", Align::Left),
            ("priority", Align::Right),
            ("payee", Align::Left),
            ("remainder to", Align::Left),
            ("starts", Align::Left),
        ]);
        for grant in &self.grants {
            table.row(vec![
                grant.id.clone(),
                grant.amount.to_string(),
                grant.remaining.to_string(),
                grant.held.to_string(),
                time_text(grant.expires_at),
                grant.priority.to_string(),
                grant
                    .payee_id
                    .clone()
                    .unwrap_or_else(|| grant.payees.join(" ")),
                grant.remainder_to_id.clone().unwrap_or_default(),
                grant.starts_at.map(moment_text).unwrap_or_default(),
            ]);
        }
        table
    }

    fn display_table(&self) -> Table {
        self.table()
            .without_empty(&["payee", "remainder to", "starts"])
    }
}
