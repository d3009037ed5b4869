//! `farthing edge`: allowances at an edge, and what it does with them.

mod allow;
mod pay;
mod rows;
mod unpaid;

use std::process::ExitCode;

use clap::{Args, Subcommand};
use farthing_client::edge::{Allowance, Right, RightLimits};
use farthing_client::{AccountId, TransferId};
use serde::Serialize;

use self::allow::Allow;
use self::rows::{Allowances, rows, status};
use super::account_ref::{AccountRef, resolve_optional};
use super::globals::Globals;
use super::values::{id, moment};
use crate::cli::wallet::cause;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{Printer, Report, Table, count};

/// Allowances of one page.
const PAGE: u32 = 1_000;

#[derive(Debug, Subcommand)]
pub(super) enum EdgeCommand {
    /// Show an edge's payments, latency and reservations.
    Status(At),
    /// Create or update an allowance, which reserves an account's funds at an edge. Prints its payment token.
    Allow(Box<Allow>),
    /// Pay at an edge, or by the ledger if the edge lacks the funds.
    Pay(Box<pay::Pay>),
    /// List an edge's allowances.
    List(At),
    /// Settle accepted payments now instead of within a second.
    Settle(Named),
    /// Settle, then release the remaining funds.
    Release(Named),
    /// List accepted payments that the ledger has not booked.
    Unpaid(unpaid::List),
    /// Book or cancel unpaid payments.
    Resolve(Box<unpaid::Resolve>),
    /// Label payments as fraud or genuine, as feedback for an edge that runs with --risk.
    Label(Label),
    /// Restrict a payment token for delegation. Works offline.
    Narrow(Narrow),
}

#[derive(Debug, Args)]
pub(super) struct At {
    /// The edge, HOST:PORT.
    #[arg(long, default_value = "127.0.0.1:4001", value_name = "ADDRESS")]
    edge: String,
}

#[derive(Debug, Args)]
pub(super) struct Named {
    /// Only this account's allowances [default: all].
    #[arg(value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    account: Option<AccountRef>,
    /// Only the allowance for this prefix, and the wallets that it has leased.
    #[arg(long, value_name = "PREFIX", conflicts_with = "account")]
    prefix: Option<String>,
    #[command(flatten)]
    at: At,
}

#[derive(Debug, Args)]
pub(super) struct Label {
    /// Fraudulent transfers. A repeated label counts again.
    #[arg(value_parser = id, value_name = "TRANSFER")]
    fraud: Vec<u128>,
    /// Genuine transfers: those not disputed in time.
    #[arg(long, value_parser = id, value_delimiter = ',', value_name = "TRANSFER", required_unless_present = "fraud")]
    genuine: Vec<u128>,
    #[command(flatten)]
    at: At,
}

#[derive(Debug, Args)]
pub(super) struct Narrow {
    /// Payment token from `farthing edge allow`.
    #[arg(value_name = "TOKEN")]
    right: String,
    /// Maximum amount per payment, in minor units.
    #[arg(long, value_name = "UNITS")]
    payment_max: Option<u128>,
    /// The only account that may be paid. A name needs a connection to the cluster.
    #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    payee: Option<AccountRef>,
    /// The only transfer code allowed.
    #[arg(long, value_name = "NUMBER")]
    code: Option<u16>,
    /// Expiry of the token.
    #[arg(long, value_parser = moment, value_name = "TIME")]
    until: Option<u64>,
}

impl Narrow {
    async fn run(&self, globals: &Globals, printer: Printer) -> Result<ExitCode, Failure> {
        let payee = match &self.payee {
            None => None,
            Some(AccountRef::Id(id)) => Some(id.0),
            Some(name) => Some(name.resolve(&globals.connect().await?).await?.0),
        };
        let limits = RightLimits {
            payment_max: self.payment_max,
            payee,
            code: self.code,
            until_s: self.until.map(|ns| ns / 1_000_000_000),
        };
        let right = self.right.parse::<Right>();
        let right = right.and_then(|right| right.narrowed(&limits));
        let right = right.map_err(|error| Failure::new(Code::Usage, error.to_string()))?;
        let right = right.to_string();
        printer.print(&Narrowed { right })?;
        Ok(ExitCode::SUCCESS)
    }
}

#[derive(Debug, Serialize)]
struct Narrowed {
    right: String,
}

impl Report for Narrowed {
    fn table(&self) -> Table {
        Table::pairs([("right", self.right.clone())])
    }

    /// Alone, so that it can be passed on as it stands.
    fn prose(&self) -> Option<String> {
        Some(format!("{}\n", self.right))
    }
}

impl EdgeCommand {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        if let Self::Narrow(narrow) = &self {
            return narrow.run(globals, printer).await;
        }
        let client = match &self {
            // An edge serves these without the cluster.
            Self::Pay(_) | Self::Unpaid(_) => globals
                .way()?
                .client()
                .deadline(globals.deadline)
                .build()
                .map_err(failure)?,
            _ => globals.connect().await?,
        };
        let at = match &self {
            Self::Unpaid(list) => &list.at,
            Self::Resolve(resolve) => &resolve.at,
            Self::Status(at) | Self::List(at) => at,
            Self::Allow(allow) => &allow.at,
            Self::Pay(pay) => &pay.at,
            Self::Settle(named) | Self::Release(named) => &named.at,
            Self::Label(label) => &label.at,
            Self::Narrow(_) => return Ok(ExitCode::FAILURE),
        };
        let edge = client.edge(&at.edge).map_err(failure)?;
        let settled = match &self {
            Self::Pay(pay) => return pay.run(&client, edge, printer).await,
            Self::Unpaid(list) => return list.run(&edge, printer).await,
            Self::Resolve(resolve) => return resolve.run(&edge, printer).await,
            Self::Status(_) => {
                let found = edge.status().await.map_err(failure)?;
                printer.print(&status(&client, found).await?)?;
                return Ok(ExitCode::SUCCESS);
            }
            Self::List(_) => {
                let mut all = Vec::new();
                loop {
                    let last: Option<&Allowance> = all.last();
                    let last = last.and_then(|it| id(&it.terms.as_ref()?.account).ok());
                    let page = edge.allowances(last.map(AccountId), PAGE).await;
                    let page = page.map_err(failure)?;
                    let is_last = page.len() < PAGE as usize;
                    all.extend(page);
                    if is_last {
                        break;
                    }
                }
                let prefixes = edge.prefixes().await.map_err(failure)?;
                all.splice(..0, prefixes.into_iter().map(rows::of_prefix));
                printer.print(&Allowances(rows(&client, all).await?))?;
                return Ok(ExitCode::SUCCESS);
            }
            Self::Allow(allow) => {
                let terms = allow.terms(&client).await?;
                if !terms.prefix.is_empty() {
                    edge.allow_prefix(&terms).await.map_err(failure)?;
                    let allowed = vec![rows::of_prefix((&terms).into())];
                    printer.print(&Allowances(rows(&client, allowed).await?))?;
                    return Ok(ExitCode::SUCCESS);
                }
                let (allowance, right) = edge.allow(&terms).await.map_err(failure)?;
                let mut rows = rows(&client, vec![allowance]).await?;
                for row in &mut rows {
                    row.right = Some(right.to_string());
                    if let Some(cause) = cause::of_allowance(&client, &terms, &row.reserved).await {
                        crate::output::tell(format!(
                            "warning: the edge reserved only {}; likely reason: {cause}",
                            row.reserved
                        ));
                    }
                }
                printer.print(&Allowances(rows))?;
                crate::output::tell(format!("payment token (keep it secret): {right}"));
                return Ok(ExitCode::SUCCESS);
            }
            Self::Label(label) => {
                let ids = |ids: &[u128]| ids.iter().copied().map(TransferId).collect::<Vec<_>>();
                let (fraud, genuine) = (ids(&label.fraud), ids(&label.genuine));
                let learned = edge.label(&fraud, &genuine).await.map_err(failure)?;
                printer.say(&format!("labels applied: {}", count(learned.learned_count)))?;
                if learned.unknown_count == 0 {
                    return Ok(ExitCode::SUCCESS);
                }
                let what = format!(
                    "the ledger does not have {} of them",
                    count(learned.unknown_count)
                );
                return Err(Failure::new(Code::NotFound, what)
                    .advise("an edge's payments reach it within about a second"));
            }
            Self::Settle(Named {
                prefix: Some(prefix),
                ..
            }) => edge.settle_prefix(prefix, false).await,
            Self::Release(Named {
                prefix: Some(prefix),
                ..
            }) => edge.settle_prefix(prefix, true).await,
            Self::Settle(named) => {
                edge.settle(resolve_optional(named.account.as_ref(), &client).await?)
                    .await
            }
            Self::Release(named) => {
                edge.release(resolve_optional(named.account.as_ref(), &client).await?)
                    .await
            }
            Self::Narrow(_) => return Ok(ExitCode::FAILURE),
        };
        let settled = settled.map_err(failure)?;
        printer.say(&format!(
            "{} payments settled, {} declined by the ledger",
            count(settled.settled_count),
            count(settled.refused_count)
        ))?;
        let listed = edge.status().await.map_or(0, |status| status.listed_count);
        if listed > 0 {
            crate::output::tell(format!(
                "warning: {} accepted payments are unpaid; keep this edge running and see `farthing edge unpaid`",
                count(listed)
            ));
        }
        if settled.left_count > 0 {
            let what = format!(
                "{} allowances could not be settled, or still cover running calls",
                count(settled.left_count)
            );
            return Err(Failure::new(Code::NotReachable, what)
                .advise("the edge retries automatically. `farthing edge list` shows what calls hold, which after a crash lasts until their timeout; `farthing edge status` shows its last contact with the ledger"));
        }
        Ok(ExitCode::SUCCESS)
    }
}
