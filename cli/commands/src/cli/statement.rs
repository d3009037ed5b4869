//! Statements and sums of an account.

use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use farthing_client::billing::ListStatementRequest;
use farthing_client::queries::{Period, QueryOptions};
use farthing_client::{Account, Client, convert};
use farthing_support::time::Zone;
use futures::TryStreamExt;

use super::account_ref::AccountRef;
use super::calendar;
use super::items::{Freshness, scales_at};
use super::listing::{Carries, Extent, Side, conclude, range_failure};
use super::notes::MetadataFilter;
use super::past_rows::{BalanceRows, SumRows};
use super::values::duration;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::Printer;

/// The account, and how many decimals its amounts have.
pub(super) async fn existing(
    client: &Client,
    account: &AccountRef,
    freshness: Freshness,
) -> Result<(Account, u8), Failure> {
    let ids = [account.resolve_at(client, freshness).await?];
    let found = client.lookup_accounts_at(&ids, freshness.consistency());
    let found = found.await;
    let Some(found) = found.map_err(failure)?.into_iter().flatten().next() else {
        return Err(account.not_found());
    };
    let scales = scales_at(client, [found.ledger].into_iter(), freshness).await?;
    Ok((found, scales.get(&found.ledger).copied().unwrap_or(0)))
}

#[derive(Debug, Args)]
pub(super) struct Statement {
    /// The account's name or id.
    #[arg(value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    account: AccountRef,
    /// Show the balances at the end of this month or day, or just before this time.
    #[arg(long, conflicts_with_all = ["from", "to", "limit", "reversed"], value_name = "TIME")]
    #[arg(conflicts_with_all = ["side", "metadata", "metadata_json", "ledger", "code", "user_data_128", "user_data_64", "user_data_32"])]
    at: Option<String>,
    /// Only transfers with the account on this side.
    #[arg(long, value_enum, value_name = "SIDE")]
    side: Option<Side>,
    #[command(flatten)]
    metadata: MetadataFilter,
    #[command(flatten)]
    carries: Carries,
    #[command(flatten)]
    pub(super) extent: Extent,
}

impl Statement {
    pub(super) async fn run(self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        let at = calendar::span("--at", self.at.as_deref(), self.carries.range.zone())?;
        let freshness = self.extent.freshness;
        let (account, scale) = existing(client, &self.account, freshness).await?;
        let account = account.id;
        // To the client, 0 means now.
        if let Some(time) = at.map(|at| at.end.max(1)) {
            let asked = client.balance_at(account, time, freshness.consistency());
            let (balances, _) = asked.await.map_err(failure)?;
            let Some(balances) = balances else {
                let what = format!("account {} did not exist at that time", self.account);
                return Err(Failure::new(Code::NotFound, what));
            };
            printer.print(&BalanceRows::at(time, &balances, scale))?;
            return Ok(ExitCode::SUCCESS);
        }
        let metadata = self.metadata.pairs()?;
        let filter = self
            .carries
            .transfers(client, self.extent.freshness, Some(account), self.side)
            .await?;
        let changes = freshness.billing(client).stream(ListStatementRequest {
            filter: Some(convert::query::transfers_to_wire(&filter)),
            page: Some(self.extent.page()),
            include_reservations: true,
            ..Default::default()
        });
        // The call has no metadata filter.
        let changes = changes.try_filter(|change| {
            std::future::ready(metadata.iter().all(|(key, value)| {
                change
                    .transfer
                    .as_ref()
                    .is_some_and(|view| view.metadata.get(key) == Some(value))
            }))
        });
        let found = self.extent.history(changes).await.map_err(range_failure)?;
        printer.print(&BalanceRows::from_changes(account, found.rows, scale)?)?;
        conclude(found.archived)
    }
}

#[derive(Debug, Args)]
pub(super) struct Sums {
    /// The account's name or id.
    #[arg(value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    account: AccountRef,
    /// Group by code.
    #[arg(long)]
    by_code: bool,
    /// Group by periods of this length, such as 24h, aligned to the Unix epoch (UTC).
    #[arg(long, value_parser = duration, value_name = "TIME")]
    period: Option<Duration>,
    #[command(flatten)]
    carries: Carries,
    #[command(flatten)]
    pub(super) freshness: Freshness,
}

impl Sums {
    pub(super) async fn run(self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        let period = match self.period {
            None => Period::Whole,
            Some(length) if length.subsec_nanos() == 0 && !length.is_zero() => Period::Of(length),
            Some(_) => {
                return Err(Failure::new(
                    Code::Usage,
                    "--period must be whole seconds, at least one",
                ));
            }
        };
        if self.period.is_some() && self.carries.range.zone() != Zone::UTC {
            let why = "--period is aligned to UTC, so it cannot be combined with --time-zone";
            return Err(Failure::new(Code::Usage, why)
                .advise("for local days or months, use `farthing report periods`"));
        }
        let (account, scale) = existing(client, &self.account, self.freshness).await?;
        let filter = self
            .carries
            .transfers(client, self.freshness, Some(account.id), None)
            .await?;
        let options = QueryOptions {
            consistency: self.freshness.consistency(),
            ..QueryOptions::default()
        };
        let sums = client.sum_transfers(&filter, self.by_code, period, &options);
        let rows = sums.await.map_err(range_failure)?;
        printer.print(&SumRows::new(&rows, scale))?;
        Ok(ExitCode::SUCCESS)
    }
}
