//! `farthing payout list`.

use clap::Args;
use farthing_client::billing::{ListPayoutsRequest, PageRequest, PayoutView};
use farthing_client::{Client, Error, parse_id};
use farthing_rails::workflow::{Desk, DeskError, Found};
use futures::{StreamExt as _, TryStreamExt as _};

use super::super::account_ref::AccountRef;

/// Payouts that are read at once.
const READS_MAX: usize = 16;

#[derive(Debug, Args)]
pub(in crate::cli) struct List {
    /// Only payouts with this status. The last three imply --all.
    #[arg(long = "status", value_name = "STATUS", value_parser = ["ready", "sent", "review", "paid", "failed", "divided", "cancelled", "returned"])]
    phase: Option<String>,
    /// Only payouts with an unknown outcome, which wait for `tell`.
    #[arg(long, conflicts_with_all = ["phase", "all", "account"])]
    unresolved: bool,
    /// Include finished payouts, newest first. This is the default for a role with only `request_payouts` or `support`.
    #[arg(long)]
    all: bool,
    /// Only payouts from this account. Implies --all.
    #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    account: Option<AccountRef>,
    /// Maximum payouts, by default earliest due first.
    #[arg(long, default_value_t = 100, value_name = "COUNT")]
    limit: usize,
}

impl List {
    pub(super) async fn find(&self, client: &Client, desk: &Desk) -> Result<Vec<Found>, DeskError> {
        if self.unresolved {
            return desk.unresolved(self.limit).await;
        }
        let phase = self.phase.as_deref();
        if !self.all
            && self.account.is_none()
            && !matches!(phase, Some("divided" | "cancelled" | "returned"))
        {
            let open = desk.list_only(self.limit, |workflow| {
                phase.is_none_or(|phase| workflow.phase.name() == phase)
            });
            match open.await {
                // The directory of open payouts needs `settle`.
                Err(error) if super::is_denied(&error) => {}
                found => return found,
            }
        }
        futures::stream::iter(self.views(client).await?)
            .map(|view| async move {
                desk.show(parse_id(&view.id).map_err(|_| DeskError::NotFound)?)
                    .await
            })
            .buffered(READS_MAX)
            .try_collect()
            .await
    }

    /// The nodes' summaries, newest first.
    pub(super) async fn views(&self, client: &Client) -> Result<Vec<PayoutView>, Error> {
        let phase = self
            .phase
            .as_deref()
            .or(self.unresolved.then_some("review"));
        let views = client.billing().stream(ListPayoutsRequest {
            account: self
                .account
                .as_ref()
                .map(ToString::to_string)
                .unwrap_or_default(),
            status: phase.unwrap_or_default().to_owned(),
            page: Some(PageRequest {
                size: self.limit.min(1_000) as u32,
                token: String::new(),
                reversed: true,
            }),
            ..Default::default()
        });
        views.take(self.limit).try_collect().await
    }
}
