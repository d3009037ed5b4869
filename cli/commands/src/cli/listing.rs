//! The list of accounts, and the flags that all lists share.

use std::process::ExitCode;

use clap::{Args, ValueEnum};
use farthing_client::billing::{ListAccountsRequest, PageRequest};
use farthing_client::{AccountFilter, Client, Sides, TransferFilter, convert};
use farthing_ledger::AccountId;
use futures::{Stream, StreamExt};

use super::account_rows::Accounts;
use super::calendar::Range;
use super::items::Freshness;
use super::ledger_ref::{LedgerRef, optional_ledger};
use super::notes::MetadataFilter;
use super::values::id;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{self, Printer};

/// Rows of one page that is fetched.
const PAGE_ROWS_MAX: u64 = 1_000;
/// Follows the node's message, which says where its history starts or ends.
const START_LATER: &str = "keep --from and --to within the history that this node has";

/// What an item carries, as flags.
#[derive(Debug, Args)]
pub(super) struct Carries {
    /// Filter by 128-bit user data.
    #[arg(long, value_parser = id, value_name = "ID")]
    user_data_128: Option<u128>,
    /// Filter by 64-bit user data.
    #[arg(long, value_name = "NUMBER")]
    user_data_64: Option<u64>,
    /// Filter by 32-bit user data.
    #[arg(long, value_name = "NUMBER")]
    user_data_32: Option<u32>,
    /// Filter by ledger: its currency or number.
    #[arg(long, value_parser = LedgerRef::parse, value_name = "LEDGER")]
    ledger: Option<LedgerRef>,
    /// Filter by code.
    #[arg(long, value_name = "NUMBER")]
    code: Option<u16>,
    #[command(flatten)]
    pub(super) range: Range,
}

impl Carries {
    /// Transfers that carry it, of an account.
    pub(super) async fn transfers(
        &self,
        client: &Client,
        freshness: Freshness,
        account: Option<AccountId>,
        side: Option<Side>,
    ) -> Result<TransferFilter, Failure> {
        let (timestamp_min, timestamp_max) = self.range.bounds()?;
        Ok(TransferFilter {
            account_id: account,
            sides: match side {
                None => Sides::Both,
                Some(Side::Debit) => Sides::Debits,
                Some(Side::Credit) => Sides::Credits,
            },
            user_data_128: self.user_data_128,
            user_data_64: self.user_data_64,
            user_data_32: self.user_data_32,
            ledger: optional_ledger(self.ledger.as_ref(), client, freshness).await?,
            code: self.code,
            timestamp_min,
            timestamp_max,
        })
    }
}

/// How much is listed, and from which end.
#[derive(Debug, Args)]
pub(super) struct Extent {
    /// Maximum rows; 0 = all.
    #[arg(long, default_value_t = 100, value_name = "COUNT")]
    limit: u64,
    /// Newest first.
    #[arg(long)]
    reversed: bool,
    #[command(flatten)]
    pub(super) freshness: Freshness,
}

impl Extent {
    /// The first page of a list.
    pub(super) fn page(&self) -> PageRequest {
        let size = match self.limit {
            0 => PAGE_ROWS_MAX,
            limit => limit.min(PAGE_ROWS_MAX),
        };
        PageRequest {
            size: u32::try_from(size).unwrap_or_default(),
            token: String::new(),
            reversed: self.reversed,
        }
    }

    /// As many rows as are wanted; says so when there are more.
    pub(super) async fn rows<T>(
        &self,
        stream: impl Stream<Item = Result<T, farthing_client::Error>>,
    ) -> Result<Vec<T>, farthing_client::Error> {
        let history = self.history(stream).await?;
        history.archived.map_or(Ok(history.rows), Err)
    }

    /// The same for a list that can continue into archived history.
    pub(super) async fn history<T>(
        &self,
        stream: impl Stream<Item = Result<T, farthing_client::Error>>,
    ) -> Result<History<T>, farthing_client::Error> {
        let most = match self.limit {
            0 => usize::MAX,
            limit => usize::try_from(limit).unwrap_or(usize::MAX),
        };
        let (mut stream, mut rows) = (std::pin::pin!(stream), Vec::new());
        let archived = loop {
            match stream.next().await {
                None => break None,
                Some(Err(error)) if rows.is_empty() || !error.is_archived() => return Err(error),
                Some(_) if rows.len() == most => {
                    output::tell(format!("Output truncated to {most}: see --limit."));
                    break None;
                }
                Some(Err(error)) => break Some(error),
                Some(Ok(row)) => rows.push(row),
            }
        };
        Ok(History { rows, archived })
    }
}

/// The retained rows of a list.
pub(super) struct History<T> {
    pub(super) rows: Vec<T>,
    /// Why the rest is missing, if it is.
    pub(super) archived: Option<farthing_client::Error>,
}

/// Ends a command that has printed its rows. It fails if some are archived, so that no script takes a part for the whole.
pub(super) fn conclude(archived: Option<farthing_client::Error>) -> Result<ExitCode, Failure> {
    let Some(error) = archived else {
        return Ok(ExitCode::SUCCESS);
    };
    let what = "the list is incomplete: older rows are archived";
    Err(Failure::new(Code::RequestRefused, what)
        .because(error)
        .advise(START_LATER))
}

/// The failure of a list or sum over a time range.
pub(super) fn range_failure(error: farthing_client::Error) -> Failure {
    match error.is_archived() {
        true => failure(error).advise(START_LATER),
        false => failure(error),
    }
}

#[derive(Debug, Args)]
pub(super) struct AccountList {
    /// Only accounts with this name prefix, in name order. `acme` matches acme:wallet, and `acme*` also matches acme2.
    #[arg(long, conflicts_with = "reversed", value_name = "TEXT")]
    prefix: Option<String>,
    #[command(flatten)]
    metadata: MetadataFilter,
    #[command(flatten)]
    carries: Carries,
    #[command(flatten)]
    pub(super) extent: Extent,
}

impl AccountList {
    pub(super) async fn run(self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        let (timestamp_min, timestamp_max) = self.carries.range.bounds()?;
        let filter = AccountFilter {
            user_data_128: self.carries.user_data_128,
            user_data_64: self.carries.user_data_64,
            user_data_32: self.carries.user_data_32,
            ledger: optional_ledger(self.carries.ledger.as_ref(), client, self.extent.freshness)
                .await?,
            code: self.carries.code,
            timestamp_min,
            timestamp_max,
        };
        let (metadata, freshness) = (self.metadata.pairs()?, self.extent.freshness);
        let found = freshness.billing(client).stream(ListAccountsRequest {
            filter: Some(convert::query::accounts_to_wire(&filter)),
            name_prefix: self.prefix.unwrap_or_default(),
            metadata,
            page: Some(self.extent.page()),
            consistency: None,
        });
        let accounts = Accounts::from_views(self.extent.rows(found).await.map_err(failure)?)?;
        printer.print(&accounts)?;
        Ok(ExitCode::SUCCESS)
    }
}

/// Where an account stands.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub(super) enum Side {
    /// The account is debited.
    Debit,
    /// The account is credited.
    Credit,
}
