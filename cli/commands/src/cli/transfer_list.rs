//! Lists of transfers and of open holds.

use std::process::ExitCode;

use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use farthing_client::billing::wire::TransferFlag;
use farthing_client::billing::{ListHoldsRequest, ListTransfersRequest, TransferView};
use farthing_client::{Client, convert};
use futures::TryStreamExt as _;

use super::account_ref::AccountRef;
use super::listing::{Carries, Extent, Side, conclude, range_failure};
use super::notes::MetadataFilter;
use super::statement::existing;
use super::transfer_rows::{Listed, Transfers};
use super::values::id;
use crate::connect::failure;
use crate::failure::Failure;
use crate::output::{Printer, tell, uuid};

#[derive(Debug, Args)]
pub(super) struct TransferList {
    /// Only transfers of this account.
    #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    account: Option<AccountRef>,
    /// Only refunds of this transfer.
    #[arg(long, value_parser = id, value_name = "ID")]
    refund_of: Option<u128>,
    /// Only transfers that the wallet in --account spent under this label.
    #[arg(long, value_parser = NonEmptyStringValueParser::new(), requires = "account", value_name = "LABEL")]
    spender: Option<String>,
    /// Only transfers with --account on this side.
    #[arg(long, value_enum, requires = "account", value_name = "SIDE")]
    side: Option<Side>,
    #[command(flatten)]
    metadata: MetadataFilter,
    #[command(flatten)]
    carries: Carries,
    #[command(flatten)]
    pub(super) extent: Extent,
}

impl TransferList {
    pub(super) async fn run(self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        let (metadata, freshness) = (self.metadata.pairs()?, self.extent.freshness);
        let account = match &self.account {
            Some(account) => Some(account.resolve_at(client, freshness).await?),
            None => None,
        };
        if let Some(AccountRef::Id(id)) = &self.account
            && matches!(
                freshness.billing(client).account(&uuid(id.0)).await,
                Ok(None)
            )
        {
            tell(format!(
                "warning: account {} does not exist, or you may not read it",
                uuid(id.0)
            ));
        }
        let filter = self
            .carries
            .transfers(client, freshness, account, self.side)
            .await?;
        let found = freshness.billing(client).stream(ListTransfersRequest {
            filter: Some(convert::query::transfers_to_wire(&filter)),
            metadata,
            refund_of: self.refund_of.map(uuid).unwrap_or_default(),
            spender: self.spender.unwrap_or_default(),
            page: Some(self.extent.page()),
            ..Default::default()
        });
        let found = self.extent.history(found).await.map_err(range_failure)?;
        printer.print(&Listed(Transfers::from_views(found.rows)?))?;
        conclude(found.archived)
    }
}

#[derive(Debug, Args)]
pub(super) struct History {
    /// The account's name or id.
    #[arg(value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    account: AccountRef,
    /// Only transfers that the wallet spent under this label.
    #[arg(long, value_parser = NonEmptyStringValueParser::new(), value_name = "LABEL")]
    spender: Option<String>,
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

impl History {
    pub(super) async fn run(self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        let (account, _) = existing(client, &self.account, self.extent.freshness).await?;
        let list = TransferList {
            account: Some(AccountRef::Id(account.id)),
            refund_of: None,
            spender: self.spender,
            side: self.side,
            metadata: self.metadata,
            carries: self.carries,
            extent: self.extent,
        };
        list.run(client, printer).await
    }
}

#[derive(Debug, Args)]
#[command(mut_arg("reversed", |flag| flag.hide(true)))]
pub(super) struct Holds {
    /// The account's name or id.
    #[arg(value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    account: AccountRef,
    #[command(flatten)]
    pub(super) extent: Extent,
}

/// A closure is stored as a hold, and voiding that hold lifts it.
pub(super) fn closes_account(view: &TransferView) -> bool {
    let mut flags = view.transfer.iter().flat_map(|transfer| transfer.flags());
    flags.any(|flag| {
        matches!(
            flag,
            TransferFlag::ClosingDebit | TransferFlag::ClosingCredit
        )
    })
}

impl Holds {
    pub(super) async fn run(self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        let (account, _) = existing(client, &self.account, self.extent.freshness).await?;
        let found = self
            .extent
            .freshness
            .billing(client)
            .stream(ListHoldsRequest {
                account: uuid(account.id.0),
                page: Some(self.extent.page()),
                consistency: None,
            });
        let found = found.try_filter(|view| std::future::ready(!closes_account(view)));
        let holds = self.extent.rows(found).await.map_err(failure)?;
        printer.print(&Listed(Transfers::from_views(holds)?))?;
        Ok(ExitCode::SUCCESS)
    }
}
