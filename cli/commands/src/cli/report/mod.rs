//! `farthing report`: totals of many accounts, at one point in the log or by period.

mod balances;
mod by;
mod sums;
mod totals;
mod trial_balance;
mod usage;

use std::process::ExitCode;

use clap::{Args, Subcommand, ValueEnum, value_parser};
use farthing_client::billing::{Grouping, ListTotalsRequest, PageRequest, TotalsPage};
use farthing_client::convert::query::PAGE_MAX;

pub(super) use self::by::{By, Dates, Groups};
use self::totals::Totals;
use self::trial_balance::TrialBalance;
pub(super) use self::usage::Usage;
use super::globals::Globals;
use super::items::Freshness;
use crate::cli::ledger_ref::{LedgerRef, optional_ledger};
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::Printer;

#[derive(Debug, Subcommand)]
pub(super) enum ReportCommand {
    /// Show opening balance, debits, credits and closing balance by hour, day or month.
    Periods(balances::Periods),
    /// Divide balances into cash, credit, suspense, what streams have earned, and debt. By default it covers wallets, streams and suspense accounts.
    Liabilities(balances::Liabilities),
    /// Sum transfers and their quantities by period, transaction, spender or metadata, net of refunds. Without stored sums, it reads every transfer of its range.
    Usage(usage::UsageArgs),
    /// Keep sums, so that usage reports by account do not read every transfer.
    #[command(subcommand)]
    Sums(sums::SumsCommand),
    /// Write balanced summary entries for a general ledger, as a table, CSV or for hledger.
    Journal(balances::Journal),
    /// List each account's posted debit or credit balance, with totals per ledger.
    TrialBalance(Scope),
    /// Total the accounts by ledger, code or name prefix.
    Totals {
        /// How to group the accounts of each ledger.
        #[arg(long, value_enum, default_value_t, value_name = "GROUP")]
        by: Group,
        /// With --by name, how many colon-separated parts form a group [default: 1].
        #[arg(long, value_parser = value_parser!(u32).range(1..), value_name = "COUNT")]
        depth: Option<u32>,
        #[command(flatten)]
        scope: Scope,
    },
}

#[derive(Clone, Copy, Debug, Default, ValueEnum)]
pub(super) enum Group {
    /// One row per ledger.
    #[default]
    Ledger,
    /// By account code.
    Code,
    /// By the first parts of the name.
    Name,
}

#[derive(Debug, Args)]
pub(super) struct Scope {
    /// Only this ledger: its currency or number.
    #[arg(long, value_parser = LedgerRef::parse_nonzero, value_name = "LEDGER")]
    ledger: Option<LedgerRef>,
    /// Only accounts with this code.
    #[arg(long, value_parser = value_parser!(u16).range(1..), value_name = "NUMBER")]
    code: Option<u16>,
    /// Only accounts with this name prefix. `acme` matches acme:wallet, but not acme2.
    #[arg(long, value_name = "TEXT")]
    prefix: Option<String>,
    /// The balances at the end of a month such as 2026-12 or of a day, or just before a local or RFC 3339 time [default: now].
    #[arg(long, value_name = "TIME")]
    as_of: Option<String>,
    /// The time zone of --as-of, such as Europe/Berlin.
    #[arg(long, default_value = "UTC", value_name = "ZONE")]
    time_zone: farthing_support::time::Zone,
    #[command(flatten)]
    freshness: Freshness,
}

impl Scope {
    async fn read(
        self,
        globals: &Globals,
        grouping: Grouping,
        depth: Option<u32>,
    ) -> Result<TotalsPage, Failure> {
        let as_of = super::calendar::span("--as-of", self.as_of.as_deref(), self.time_zone)?;
        let client = globals.connect_for(self.freshness).await?;
        let request = ListTotalsRequest {
            ledger: optional_ledger(self.ledger.as_ref(), &client, self.freshness)
                .await?
                .unwrap_or(0),
            code: self.code.map_or(0, u32::from),
            name_prefix: self.prefix.unwrap_or_default(),
            group_by: grouping.into(),
            name_depth: depth.unwrap_or(0),
            // In the request, 0 means now.
            as_of: as_of.map_or(0, |span| span.end.max(1)),
            page: Some(PageRequest {
                size: PAGE_MAX as u32,
                ..PageRequest::default()
            }),
            consistency: None,
        };
        self.freshness
            .billing(&client)
            .totals(request)
            .await
            .map_err(failure)
    }
}

impl ReportCommand {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        match self {
            Self::Periods(args) => args.run(globals, printer).await?,
            Self::Liabilities(args) => args.run(globals, printer).await?,
            Self::Usage(args) => args.run(globals, printer).await?,
            Self::Sums(command) => command.run(globals, printer).await?,
            Self::Journal(args) => args.run(globals, printer).await?,
            Self::TrialBalance(scope) => {
                let page = scope.read(globals, Grouping::Account, None).await?;
                printer.print(&TrialBalance::new(&page)?)?;
            }
            Self::Totals { by, depth, scope } => {
                let grouping = match by {
                    Group::Name => Grouping::Name,
                    _ if depth.is_some() => {
                        return Err(Failure::new(Code::Usage, "--depth needs --by name"));
                    }
                    Group::Ledger => Grouping::Ledger,
                    Group::Code => Grouping::Code,
                };
                printer.print(&Totals::new(scope.read(globals, grouping, depth).await?))?;
            }
        }
        Ok(ExitCode::SUCCESS)
    }
}
