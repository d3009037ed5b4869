//! The flags that the reports by period share.

use std::time::{Duration, Instant};

use clap::{Args, value_parser};
use farthing_client::Client;
use farthing_client::billing::{Grouping, Query, ReportAccounts, ReportProgress, ReportRange};
use futures::StreamExt as _;

use crate::cli::account_ref::{AccountRef, expand_bank};
use crate::cli::items::Freshness;
use crate::cli::ledger_ref::{LedgerRef, optional_ledger};
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{self, count};

/// A report is printed whole, so that its columns line up.
const ROWS_MAX: usize = 1_000_000;
const PROGRESS_EVERY: Duration = Duration::from_secs(2);

/// One value of `--by`.
#[derive(Clone, Debug)]
pub(in crate::cli) enum By {
    Period(String),
    Accounts(Grouping),
    Transaction,
    /// With the prefix that chooses the label, which may be empty.
    Spender(String),
    Metadata(String),
}

impl By {
    pub(in crate::cli) fn parse(text: &str) -> Result<Self, String> {
        Ok(match text {
            "hour" | "day" | "month" => Self::Period(text.to_owned()),
            "ledger" => Self::Accounts(Grouping::Ledger),
            "code" => Self::Accounts(Grouping::Code),
            "name" => Self::Accounts(Grouping::Name),
            "account" => Self::Accounts(Grouping::Account),
            "transaction" => Self::Transaction,
            "spender" => Self::Spender(String::new()),
            _ => match (text.strip_prefix("metadata:"), text.strip_prefix("spender=")) {
                (Some(key), _) => Self::Metadata(key.to_owned()),
                (_, Some(prefix)) => Self::Spender(prefix.to_owned()),
                _ => return Err("expected hour, day, month, ledger, code, name, account, transaction, spender, spender=PREFIX or metadata:KEY".to_owned()),
            },
        })
    }
}

/// All values of `--by`.
#[derive(Default)]
pub(in crate::cli) struct Groups {
    pub(in crate::cli) period: Option<String>,
    pub(in crate::cli) accounts: Option<Grouping>,
    pub(in crate::cli) transaction: bool,
    pub(in crate::cli) spender: Option<String>,
    pub(in crate::cli) metadata: Vec<String>,
}

impl Groups {
    pub(in crate::cli) fn new(values: Vec<By>) -> Result<Self, Failure> {
        let (mut groups, mut is_repeated) = (Self::default(), false);
        for value in values {
            match value {
                By::Period(period) => is_repeated |= groups.period.replace(period).is_some(),
                By::Accounts(grouping) => {
                    is_repeated |= groups.accounts.replace(grouping).is_some()
                }
                By::Transaction => groups.transaction = true,
                By::Spender(prefix) => {
                    let earlier = groups.spender.replace(prefix);
                    is_repeated |= earlier.is_some() && earlier != groups.spender;
                }
                By::Metadata(key) => groups.metadata.push(key),
            }
        }
        match is_repeated {
            true => Err(Failure::new(
                Code::Usage,
                "--by takes one period, one spender, and one of ledger, code, name and account",
            )),
            false => Ok(groups),
        }
    }

    /// For the reports that read no transfers.
    pub(super) fn of_balances(values: Vec<By>) -> Result<Self, Failure> {
        let groups = Self::new(values)?;
        if groups.transaction || groups.spender.is_some() || !groups.metadata.is_empty() {
            let failure = Failure::new(
                Code::Usage,
                "this report cannot group by transaction, spender or metadata",
            );
            return Err(failure.advise("use `farthing report usage`"));
        }
        Ok(groups)
    }
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Accounts {
    /// Only this account.
    #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    account: Option<AccountRef>,
    /// Only accounts with this name prefix. `acme` matches acme:wallet, but not acme2.
    #[arg(long, value_name = "TEXT")]
    prefix: Option<String>,
    /// Only this ledger: its currency or number.
    #[arg(long, value_parser = LedgerRef::parse_nonzero, value_name = "LEDGER")]
    ledger: Option<LedgerRef>,
    /// Only accounts with this code.
    #[arg(long, value_parser = value_parser!(u16).range(1..), value_name = "NUMBER")]
    code: Option<u16>,
    /// Group by this many colon-separated parts of the name. Implies --by name.
    #[arg(long, value_parser = value_parser!(u32).range(1..), value_name = "COUNT")]
    depth: Option<u32>,
    /// Group an account by its metadata value for this key, if it has one.
    #[arg(long, value_name = "KEY")]
    account_key: Option<String>,
    #[command(flatten)]
    pub(super) freshness: Freshness,
}

impl Accounts {
    pub(super) async fn request(
        self,
        client: &Client,
        groups: &Groups,
    ) -> Result<Option<ReportAccounts>, Failure> {
        let grouping = match (groups.accounts, self.depth) {
            (None | Some(Grouping::Name), Some(_)) => Grouping::Name,
            (_, Some(_)) => return Err(Failure::new(Code::Usage, "--depth needs --by name")),
            (grouping, None) => grouping.unwrap_or_default(),
        };
        let mut account = self
            .account
            .map(|account| account.to_string())
            .unwrap_or_default();
        expand_bank(client, &mut account).await?;
        Ok(Some(ReportAccounts {
            account,
            name_prefix: self.prefix.unwrap_or_default(),
            ledger: optional_ledger(self.ledger.as_ref(), client, self.freshness)
                .await?
                .unwrap_or(0),
            code: self.code.map_or(0, u32::from),
            group_by: grouping.into(),
            name_depth: self.depth.unwrap_or(0),
            account_key: self.account_key.unwrap_or_default(),
        }))
    }
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Dates {
    /// Start: a month such as 2026-12, a day, a local time such as 2026-12-01T08:00, or an RFC 3339 time.
    #[arg(long, value_name = "TIME")]
    from: Option<String>,
    /// End. A month or day is included in full, and a time is excluded [default: now].
    #[arg(long, value_name = "TIME")]
    to: Option<String>,
    /// The time zone of dates and periods, such as Europe/Berlin [default: UTC].
    #[arg(long, value_name = "ZONE")]
    time_zone: Option<String>,
}

impl Dates {
    pub(in crate::cli) fn request(self, period: Option<String>) -> Option<ReportRange> {
        Some(ReportRange {
            since: self.from.unwrap_or_default(),
            until: self.to.unwrap_or_default(),
            period: period.unwrap_or_default(),
            time_zone: self.time_zone.unwrap_or_default(),
        })
    }
}

/// Reads all pages, and tells the progress of a long report. `take` keeps a page, and returns its progress and number of rows.
pub(super) async fn read<Q: Query>(
    client: &Client,
    freshness: Freshness,
    query: Q,
    mut take: impl FnMut(Q::Page) -> (Option<ReportProgress>, usize),
) -> Result<(), Failure> {
    let (mut pages, mut told, mut row_count) =
        (freshness.billing(client).pages(query), Instant::now(), 0);
    while let Some(page) = pages.next().await {
        let (progress, rows) = take(page.map_err(failure)?);
        row_count += rows;
        if row_count > ROWS_MAX {
            let failure = Failure::new(
                Code::Usage,
                format!("the report has more than {ROWS_MAX} rows"),
            );
            return Err(failure.advise("shorten its range, or group it differently"));
        }
        if let Some(progress) = progress.filter(|_| told.elapsed() >= PROGRESS_EVERY) {
            output::tell(format!(
                "{:.0} %, {} rows read",
                progress.fraction * 100.0,
                count(progress.rows_read)
            ));
            told = Instant::now();
        }
    }
    Ok(())
}
