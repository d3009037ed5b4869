//! Named accounts, transactions with idempotency keys, holds, refunds, overdrafts, payment streams and reports.
//!
//! Start at [`Billing`]. Queries and results are the wire messages, whose amounts are decimal text in
//! the ledger's major unit. They can gain fields, so end their literals with `..Default::default()`.
//!
//! ```no_run
//! use farthing_client::billing::{Leg, Money, Transaction};
//!
//! # async fn example(client: farthing_client::Client) -> Result<(), farthing_client::Error> {
//! let price: Money = "12.50".parse()?;
//! let charge = Transaction::new("invoice-7").leg(Leg::transfer("users:42:wallet", "revenue", price));
//! match client.billing().transact(charge).await {
//!     Ok(paid) => println!("paid by transfer {}", paid.transfer_ids[0]),
//!     Err(error) if error.declined() == Some("exceeds_credits") => println!("not enough funds, or over a limit"),
//!     Err(error) => return Err(error),
//! }
//! # Ok(())
//! # }
//! ```

mod account;
mod books;
mod cause;
mod dated;
mod decoded;
mod follower;
mod import;
mod item;
mod lifecycle;
mod load;
mod lookup;
mod meter;
mod money;
mod query;
mod relay;
mod share;
mod stream;
mod totals;
mod transaction;
mod wallet;
mod write;

use farthing_proto::v1::billing_client::BillingClient;
use tonic::transport::Channel;
use tonic::{Request, Response, Status};

use crate::transport::untyped::RESPONSE_BYTES_MAX;
use crate::unary::Repeat;
use crate::{Client, Consistency, Error};

pub use account::{AccountUpdate, NewAccount};
pub use books::quantity_sums;
pub use cause::DeclineCause;
pub use dated::{dated_key, dated_key_at};
pub use decoded::{
    DECODED_EVENT_SCHEMA, DecodedEvent, DecodedEventPage, DecodedFollower, DecodedKind,
    PollDecodedEventsRequest,
};
pub use farthing_proto::v1 as wire;
pub use farthing_proto::v1::billing_event::Body as EventBody;
pub use farthing_proto::v1::{
    AccountFilter, AccountFlag, AccountPage, AccountResult, AccountSide, AccountView,
    BalanceAmounts, BalanceChange, BillingEvent, EventPage, Grouping, Hold, HoldState, LegKind,
    ListAccountsRequest, ListHoldsRequest, ListTotalsRequest, ListTransfersRequest, PageRequest,
    PollEventsRequest, StreamResult, StreamView, TotalsPage, TotalsRow, TransactionResult,
    TransferFilter, TransferPage, TransferView,
};
pub use farthing_proto::v1::{
    DeclinePage, DeclineView, FoundTransactions, JournalLine, JournalPage, LiabilityPage,
    LiabilityRow, ListDeclinesRequest, ListJournalRequest, ListLiabilitiesRequest,
    ListPeriodsRequest, ListUsageRequest, PeriodPage, PeriodRow, ReportAccounts, ReportProgress,
    ReportRange, TransactionView, UsagePage, UsageRow,
};
pub use farthing_proto::v1::{FoundPayments, PaymentShare, PaymentStep, PaymentView};
pub use farthing_proto::v1::{
    ListPayoutsRequest, ListStatementRequest, ListStreamsRequest, OnShortfall, PayoutPage,
    PayoutView, StatementPage, StatementSummary, StreamPage, WalletView,
};
pub use follower::Follower;
pub use lifecycle::{AccountStateChange, TransactionRefund};
pub(crate) use meter::UnsettledHandler;
pub use meter::{CallCost, Meter, MeteredCall, Unsettled};
pub use money::Money;
pub use query::Query;
pub(crate) use relay::Relay;
pub use share::Share;
pub use stream::StreamChange;
pub use transaction::{Leg, Transaction};
pub use wallet::{CreditGrant, Period, SpendingLimit, WalletChange};
pub(crate) use write::Queues;
pub use write::{Applied, Decision, ItemResult};

/// The billing calls of a [`Client`]. Cheap to clone; it shares the client's connections, queues and deadline.
#[derive(Debug, Clone)]
pub struct Billing {
    client: Client,
    include_transfers: bool,
    consistency: Consistency,
}

impl Client {
    /// The billing calls.
    #[must_use]
    pub fn billing(&self) -> Billing {
        Billing {
            client: self.clone(),
            include_transfers: false,
            consistency: Consistency::Linearizable,
        }
    }
}

impl Billing {
    /// Makes transactions return their stored transfers as well as the ids.
    #[must_use]
    pub fn with_transfers(mut self) -> Self {
        self.include_transfers = true;
        self
    }

    /// Sets the consistency of lookups, and of queries that set none. Default: linearizable.
    #[must_use]
    pub fn with_consistency(mut self, consistency: Consistency) -> Self {
        self.consistency = consistency;
        self
    }

    /// Reads from the leader if linearizable, otherwise from any node.
    async fn read<M: Clone, R, F>(
        &self,
        consistency: Consistency,
        message: M,
        call: impl Fn(Channel, Request<M>) -> F,
    ) -> Result<R, Error>
    where
        F: Future<Output = Result<Response<R>, Status>>,
    {
        match consistency {
            Consistency::Linearizable => {
                self.client.ask_leader(Repeat::Always, message, call).await
            }
            _ => self.client.ask_any(message, call).await,
        }
    }
}

fn service(channel: Channel) -> BillingClient<Channel> {
    BillingClient::new(channel).max_decoding_message_size(RESPONSE_BYTES_MAX)
}

fn unreadable(message: impl Into<String>) -> Error {
    Error::Unreadable {
        address: "a node".to_owned(),
        message: message.into(),
    }
}

fn check_limit(what: &'static str, found: usize, most: usize) -> Result<(), Error> {
    if found > most {
        return Err(Error::TooLarge { what, found, most });
    }
    Ok(())
}
