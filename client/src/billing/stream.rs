//! Payment streams.

use farthing_proto::v1::streams_client::StreamsClient;

use super::item::{Item, Results, Verdict};
use super::lookup::found;
use super::wire::{self, StreamAction};
use super::write::only;
use super::{Billing, Decision, ItemResult, Money, StreamResult, StreamView};
use crate::Error;

/// Opens or changes a payment stream. Each constructor takes an idempotency key first.
///
/// ```no_run
/// use farthing_client::billing::{Money, StreamChange};
///
/// # async fn example(billing: farthing_client::billing::Billing) -> Result<(), farthing_client::Error> {
/// let (funding, per_second): (Money, Money) = ("50".parse()?, "0.0004".parse()?);
/// let open = StreamChange::open("job-7", "users:42", "revenue", funding, per_second);
/// let id = billing.change_stream(open).await?.result.stream_id;
/// let closed = billing.change_stream(StreamChange::close("job-7-end", id)).await?;
/// println!("paid {}, refunded {}", closed.paid, closed.refunded);
/// # Ok(())
/// # }
/// ```
#[derive(Debug, Clone, PartialEq)]
#[must_use]
pub struct StreamChange(wire::StreamChange);

impl StreamChange {
    fn new(action: StreamAction, key: impl Into<String>, stream_id: impl Into<String>) -> Self {
        Self(wire::StreamChange {
            key: key.into(),
            action: action.into(),
            stream_id: stream_id.into(),
            ..Default::default()
        })
    }

    /// Moves `amount` into escrow, where it accrues to the payee at `rate` per second. A rate may have nine decimals more than
    /// the ledger. Accounts are ids or names.
    pub fn open(
        key: impl Into<String>,
        payer: impl Into<String>,
        payee: impl Into<String>,
        amount: impl Into<Money>,
        rate: impl Into<Money>,
    ) -> Self {
        Self(wire::StreamChange {
            payer: payer.into(),
            payee: payee.into(),
            amount: amount.into().0,
            rate: rate.into().0,
            ..Self::new(StreamAction::Open, key, "").0
        })
    }

    /// Adds funding from the payer, which covers arrears first.
    pub fn top_up(
        key: impl Into<String>,
        stream_id: impl Into<String>,
        amount: impl Into<Money>,
    ) -> Self {
        Self(wire::StreamChange {
            amount: amount.into().0,
            ..Self::new(StreamAction::TopUp, key, stream_id).0
        })
    }

    /// Changes the amount per second from now on.
    pub fn set_rate(
        key: impl Into<String>,
        stream_id: impl Into<String>,
        rate: impl Into<Money>,
    ) -> Self {
        Self(wire::StreamChange {
            rate: rate.into().0,
            ..Self::new(StreamAction::SetRate, key, stream_id).0
        })
    }

    /// Stops accrual.
    pub fn pause(key: impl Into<String>, stream_id: impl Into<String>) -> Self {
        Self::new(StreamAction::Pause, key, stream_id)
    }

    /// Restarts accrual.
    pub fn resume(key: impl Into<String>, stream_id: impl Into<String>) -> Self {
        Self::new(StreamAction::Resume, key, stream_id)
    }

    /// Pays what is due. On a closed stream, it also retries the refund.
    pub fn settle(key: impl Into<String>, stream_id: impl Into<String>) -> Self {
        Self::new(StreamAction::Settle, key, stream_id)
    }

    /// Ends the stream, pays what is due and refunds the rest. A share that its account cannot receive waits for [`Self::settle`].
    pub fn close(key: impl Into<String>, stream_id: impl Into<String>) -> Self {
        Self::new(StreamAction::Close, key, stream_id)
    }
}

impl From<StreamChange> for wire::StreamChange {
    fn from(change: StreamChange) -> Self {
        change.0
    }
}

impl Billing {
    /// Applies a [`StreamChange`] at most once, retrying until the deadline. Concurrent calls share requests.
    ///
    /// # Errors
    /// See [`ItemResult`].
    pub async fn change_stream(
        &self,
        change: impl Into<wire::StreamChange>,
    ) -> ItemResult<StreamResult> {
        only(self.change_streams(vec![change]).await?)
    }

    /// Like [`Billing::change_stream`], with the spending limit that caused a decline.
    ///
    /// # Errors
    /// As for [`ItemResult`], but never [`Error::Declined`].
    pub async fn decide_stream(
        &self,
        change: impl Into<wire::StreamChange>,
    ) -> Result<Decision<StreamResult>, Error> {
        only(
            self.send(&self.client.billing_queues().streams, vec![change])
                .await?,
        )
    }

    /// Applies up to 1,000 independent changes in order, with one result each.
    ///
    /// # Errors
    /// The outer [`Error`] concerns every item.
    pub async fn change_streams(
        &self,
        changes: Vec<impl Into<wire::StreamChange>>,
    ) -> Result<Vec<ItemResult<StreamResult>>, Error> {
        self.write(&self.client.billing_queues().streams, changes)
            .await
    }

    /// A payment stream as it is now; `None` if it does not exist or the caller may read neither party.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn payment_stream(&self, id: &str) -> Result<Option<StreamView>, Error> {
        Ok(self.payment_streams(&[id]).await?.pop().flatten())
    }

    /// Up to 1,000 payment streams by id, in order.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn payment_streams(
        &self,
        ids: &[impl AsRef<str>],
    ) -> Result<Vec<Option<StreamView>>, Error> {
        let request = self.get_request(ids)?;
        let page = self
            .read(self.consistency, request, |channel, request| async move {
                StreamsClient::new(channel).get_streams(request).await
            })
            .await?;
        found(page.streams, ids.len(), |view| !view.id.is_empty())
    }
}

impl Item for wire::StreamChange {
    type Result = StreamResult;
    type Reply = wire::StreamResults;

    const PATH: &'static str = "/farthing.v1.Streams/ChangeStreams";
    const FIELD: &'static str = "changes";

    fn only_ends(&self) -> bool {
        matches!(
            self.action(),
            wire::StreamAction::Pause | wire::StreamAction::Close
        )
    }

    fn results(reply: Self::Reply) -> Results<Self::Result> {
        Results {
            results: reply.results,
            log_index: reply.log_index,
        }
    }
}

impl Verdict for StreamResult {
    fn status(&self) -> &str {
        &self.status
    }

    fn into_refusal(self) -> Option<wire::Refusal> {
        self.refusal
    }

    fn into_decline(self) -> Error {
        Error::Declined {
            status: self.status,
            failed_leg: None,
            replayed: self.replayed,
            timestamp: self.timestamp,
            cause: String::new(),
        }
    }
}
