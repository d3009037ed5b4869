//! Asks an edge.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use farthing_ledger::{AccountId, Transfer, TransferId};
use farthing_proto::convert::id::format_id;
use farthing_proto::edge::v1::edge_client::EdgeClient as Calls;
use farthing_proto::edge::v1::payments_client::PaymentsClient;
use farthing_proto::edge::v1::risk_client::RiskClient;
use farthing_proto::edge::v1::{
    Allowance, Answer, AuthoriseRequest, AuthoriseWithContextRequest, LabelReply, LabelRequest,
    ListRequest, PaymentContext, SettleReply, SettleRequest, StatusReply, StatusRequest,
};
use farthing_proto::limits::{ITEMS_MAX, MESSAGE_BYTES_MAX};
use tokio::time::{Instant, sleep, timeout_at};
use tonic::metadata::MetadataValue;
use tonic::transport::Channel;
use tonic::{Request, Response, Status};

use super::{Right, Terms};
use crate::client::Client;
use crate::config::{Builder, address};
use crate::error::Error;
use crate::transport::failure::Failure;
use crate::transport::node::connect_lazily;

/// The gRPC header that tells an edge that an earlier request for the same payments may still arrive.
/// The edge then repeats its refusals for 20 minutes.
pub const IN_DOUBT_HEADER: &str = "farthing-in-doubt";

/// A connection that is refused is refused at once; what takes longer is a machine that does not answer.
const SLOW: Duration = Duration::from_millis(500);
/// How long nobody else tries it then: attempts to connect come one after the other, and each takes as long as it may.
const AWAY: Duration = Duration::from_secs(3);

/// What an edge says about a payment.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize)]
pub struct Decision {
    /// Yes, or why not.
    pub answer: Answer,
    /// Counts what the edge has accepted, from 1; 0 when it was refused.
    pub sequence: u64,
    /// What was thought of the payment, as `farthing-risk` reads it; empty when nobody was asked.
    #[serde(skip)]
    pub verdict: Bytes,
}

/// A client of one edge, and of the cluster behind it. Cheap to clone.
#[derive(Debug, Clone)]
pub struct EdgeClient {
    pub(super) client: Client,
    pub(super) address: String,
    pub(super) channel: Channel,
    pub(super) right: Bytes,
    /// Until when nobody tries to connect, after the machine did not answer.
    away: Arc<Mutex<Option<Instant>>>,
}

impl Client {
    /// A client of the edge at `address`, `host:port`, with this client's certificate. It connects with its first call. Must be
    /// called within a Tokio runtime.
    ///
    /// # Errors
    /// [`Error::NotReachable`] for an address that is none, [`Error::Refused`] for a client with an API key.
    pub fn edge(&self, address: impl AsRef<str>) -> Result<EdgeClient, Error> {
        Ok(self.with_link(Link::new(address.as_ref(), &self.router().config)?))
    }

    pub(crate) fn with_link(&self, link: Link) -> EdgeClient {
        EdgeClient {
            client: self.clone(),
            address: link.address,
            channel: link.channel,
            right: Bytes::new(),
            away: Arc::default(),
        }
    }
}

/// A connection to an edge, which opens with its first call.
#[derive(Debug, Clone)]
pub(crate) struct Link {
    address: String,
    channel: Channel,
}

impl Link {
    pub(crate) fn new(address: &str, config: &Builder) -> Result<Self, Error> {
        let (address, mut config) = (self::address(address), config.clone());
        if config.api_key.is_some() {
            // The edge would ignore the key and grant the permissions of the certificate.
            return Err(crate::Refused::new(
                crate::Reason::Unsupported,
                "edges do not accept API keys",
            )
            .into());
        }
        config.dialer = config.dialer.map(farthing_tls::Dialer::to_edges);
        let channel = connect_lazily(&address, &config).map_err(Failure::into_error)?;
        Ok(Self { address, channel })
    }
}

impl EdgeClient {
    /// Where it is, `host:port`.
    #[must_use]
    pub fn address(&self) -> &str {
        &self.address
    }

    /// The same client, who shows a right with every payment.
    #[must_use]
    pub fn with_right(&self, right: &Right) -> Self {
        Self {
            right: Bytes::copy_from_slice(right.as_bytes()),
            ..self.clone()
        }
    }

    /// Asks for payments, each by itself; at most 8,189. One decision for each, in order. After a lost answer the same ones are asked
    /// for again, which never pays twice.
    ///
    /// # Errors
    /// [`Error::UnknownOutcome`] when no answer came within the client's deadline and some may be accepted: ask again.
    /// The lost request may still be accepted after a later call is refused; [`EdgeClient::pay`] prevents that.
    pub async fn authorise(&self, transfers: &[Transfer]) -> Result<Vec<Decision>, Error> {
        self.authorise_with_context(transfers, &[]).await
    }

    /// Like [`EdgeClient::authorise`], with one context for each transfer, or none at all.
    ///
    /// # Errors
    /// As [`EdgeClient::authorise`].
    pub async fn authorise_with_context(
        &self,
        transfers: &[Transfer],
        contexts: &[PaymentContext],
    ) -> Result<Vec<Decision>, Error> {
        self.ask(transfers, contexts, false).await
    }

    /// `in_doubt` says that the request of an earlier call may still arrive.
    pub(super) async fn ask(
        &self,
        transfers: &[Transfer],
        contexts: &[PaymentContext],
        in_doubt: bool,
    ) -> Result<Vec<Decision>, Error> {
        if transfers.len() > ITEMS_MAX {
            return Err(Error::TooLarge {
                what: "transfers",
                found: transfers.len(),
                most: ITEMS_MAX,
            });
        }
        let bytes: Vec<u8> = transfers.iter().flat_map(Transfer::to_bytes).collect();
        let request = AuthoriseRequest {
            transfers: bytes.into(),
            right: self.right.clone(),
        };
        let ids = || transfers.iter().map(|transfer| transfer.id.0).collect();
        // The edge checks the token before it looks for the id, so this refusal says nothing about an earlier attempt.
        let is_conclusive = |reply: &farthing_proto::edge::v1::AuthoriseReply| {
            reply
                .decisions
                .iter()
                .all(|it| it.answer() != Answer::NotPermitted)
        };
        let reply = self
            .again_until(
                request,
                in_doubt,
                is_conclusive,
                |mut calls, request| async move {
                    if contexts.is_empty() {
                        return calls.authorise(request).await;
                    }
                    let request = request.map(|request| AuthoriseWithContextRequest {
                        request: Some(request),
                        contexts: contexts.to_vec(),
                    });
                    self.risk_calls().authorise_with_context(request).await
                },
            )
            .await
            .map_err(|failure| match failure {
                failure if failure.is_retryable() && !failure.nothing_happened() => {
                    Error::UnknownOutcome {
                        ids: ids(),
                        cause: failure.to_string(),
                    }
                }
                failure => failure.into_error(),
            })?;
        if reply.decisions.len() != transfers.len() {
            return Err(Error::Unreadable {
                address: self.address.clone(),
                message: "the decisions do not match the transfers".to_owned(),
            });
        }
        let decisions = reply.decisions.into_iter().map(|decision| Decision {
            answer: decision.answer(),
            sequence: decision.sequence,
            verdict: decision.verdict,
        });
        Ok(decisions.collect())
    }

    /// Has funds of an account reserved for payments at this edge, or changes the terms. With the right to pay out of them.
    ///
    /// # Errors
    /// [`Error::InvalidRequest`] for terms that make no sense. Otherwise see [`Error`].
    pub async fn allow(&self, terms: &Terms) -> Result<(Allowance, Right), Error> {
        let reply = self
            .once(terms.into(), |mut calls, request| async move {
                calls.allow(request).await
            })
            .await?;
        let unreadable = || Error::Unreadable {
            address: self.address.clone(),
            message: "the allowance is missing".to_owned(),
        };
        let allowance = reply.allowance.ok_or_else(unreadable)?;
        let right = Right::from_bytes(&reply.right).map_err(|_| unreadable())?;
        Ok((allowance, right))
    }

    /// Like [`EdgeClient::allow`], for [`Terms::prefix`].
    ///
    /// # Errors
    /// As [`EdgeClient::allow`].
    pub async fn allow_prefix(&self, terms: &Terms) -> Result<(), Error> {
        let allow = |mut calls: Calls<Channel>, request| async move { calls.allow(request).await };
        self.once(terms.into(), allow).await.map(drop)
    }

    /// Settles the wallets that the allowance for a prefix has leased. With `releases`, it also ends that allowance.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn settle_prefix(&self, prefix: &str, releases: bool) -> Result<SettleReply, Error> {
        let request = SettleRequest {
            account: String::new(),
            prefix: prefix.to_owned(),
        };
        self.once(request, |mut calls, request| async move {
            match releases {
                true => calls.release(request).await,
                false => calls.settle(request).await,
            }
        })
        .await
    }

    /// The allowances for prefixes.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn prefixes(&self) -> Result<Vec<super::WireTerms>, Error> {
        let request = ListRequest {
            limit: 1,
            ..ListRequest::default()
        };
        let list = |mut calls: Calls<Channel>, request| async move { calls.list(request).await };
        Ok(self.once(request, list).await?.prefixes)
    }

    /// Has everything settled that was accepted for an account, or for all.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn settle(&self, account: Option<AccountId>) -> Result<SettleReply, Error> {
        self.once(named(account), |mut calls, request| async move {
            calls.settle(request).await
        })
        .await
    }

    /// The same, and what is left is given back.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn release(&self, account: Option<AccountId>) -> Result<SettleReply, Error> {
        self.once(named(account), |mut calls, request| async move {
            calls.release(request).await
        })
        .await
    }

    /// Allowances in the order of their accounts, at most `limit` (up to 1,000) behind `after`.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn allowances(
        &self,
        after: Option<AccountId>,
        limit: u32,
    ) -> Result<Vec<Allowance>, Error> {
        let request = ListRequest {
            account: String::new(),
            after: text(after),
            limit,
        };
        let list = |mut calls: Calls<Channel>, request| async move { calls.list(request).await };
        Ok(self.once(request, list).await?.allowances)
    }

    /// Says what became known of payments, from whichever edge or none: that they were fraud, or that nobody complained in time. At most
    /// 8,189 of both; each counts as often as it is said.
    ///
    /// # Errors
    /// [`Error::UnknownOutcome`] when no answer came: said again, they may count twice. Otherwise see [`Error`].
    pub async fn label(
        &self,
        fraud: &[TransferId],
        genuine: &[TransferId],
    ) -> Result<LabelReply, Error> {
        let count = fraud.len() + genuine.len();
        if count > ITEMS_MAX {
            return Err(Error::TooLarge {
                what: "labels",
                found: count,
                most: ITEMS_MAX,
            });
        }
        let bytes = |ids: &[TransferId]| {
            let bytes: Vec<u8> = ids.iter().flat_map(|id| id.0.to_le_bytes()).collect();
            Bytes::from(bytes)
        };
        let request = LabelRequest {
            fraud: bytes(fraud),
            genuine: bytes(genuine),
        };
        let mut calls = Calls::new(self.channel.clone());
        let mut request = Request::new(request);
        let deadline = self.client.ends_at();
        request.set_timeout(deadline.saturating_duration_since(Instant::now()));
        let cause = match timeout_at(deadline, calls.label(request)).await {
            Ok(Ok(reply)) => return Ok(reply.into_inner()),
            Ok(Err(status)) => match Failure::from_status(&self.address, &status) {
                Failure::Lost { message, .. } => message,
                failure => return Err(failure.into_error()),
            },
            Err(_) => "timed out".to_owned(),
        };
        let ids = fraud.iter().chain(genuine).map(|id| id.0).collect();
        Err(Error::UnknownOutcome { ids, cause })
    }

    /// What the edge does.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn status(&self) -> Result<StatusReply, Error> {
        let status =
            |mut calls: Calls<Channel>, request| async move { calls.status(request).await };
        self.once(StatusRequest {}, status).await
    }

    /// Whether the machine did not answer a moment ago. One call at a time looks whether it is back.
    fn is_away(&self) -> bool {
        let mut away = self.away();
        let now = Instant::now();
        match *away {
            Some(until) if now < until => true,
            Some(_) => {
                *away = Some(now + AWAY);
                false
            }
            None => false,
        }
    }

    /// A panic cannot happen while it is held: it only guards plain assignments.
    fn away(&self) -> MutexGuard<'_, Option<Instant>> {
        self.away.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn payment_calls(&self) -> PaymentsClient<Channel> {
        PaymentsClient::new(self.channel.clone())
    }

    pub(super) fn risk_calls(&self) -> RiskClient<Channel> {
        RiskClient::new(self.channel.clone()).max_decoding_message_size(MESSAGE_BYTES_MAX)
    }

    pub(super) async fn once<M: Clone, R, F>(
        &self,
        message: M,
        call: impl Fn(Calls<Channel>, Request<M>) -> F,
    ) -> Result<R, Error>
    where
        F: Future<Output = Result<Response<R>, Status>>,
    {
        self.again(message, call).await.map_err(Failure::into_error)
    }

    /// Every call may be made again: the edge knows what it has accepted, and terms are set, not added.
    pub(super) async fn again<M: Clone, R, F>(
        &self,
        message: M,
        call: impl Fn(Calls<Channel>, Request<M>) -> F,
    ) -> Result<R, Failure>
    where
        F: Future<Output = Result<Response<R>, Status>>,
    {
        self.again_until(message, false, |_| true, call).await
    }

    /// The same, but after a lost response only a reply that `is_conclusive` ends the doubt.
    async fn again_until<M: Clone, R, F>(
        &self,
        message: M,
        mut in_doubt: bool,
        is_conclusive: fn(&R) -> bool,
        call: impl Fn(Calls<Channel>, Request<M>) -> F,
    ) -> Result<R, Failure>
    where
        F: Future<Output = Result<Response<R>, Status>>,
    {
        if self.is_away() {
            return Err(Failure::NotSent {
                message: format!("{}: recently unreachable", self.address),
            });
        }
        let deadline = self.client.ends_at();
        let mut backoff = self.client.backoff();
        // Once an answer was lost, being told that nobody is there does not say that nothing was done.
        let mut lost = None;
        loop {
            let calls =
                Calls::new(self.channel.clone()).max_decoding_message_size(MESSAGE_BYTES_MAX);
            let mut request = Request::new(message.clone());
            let left = deadline.saturating_duration_since(Instant::now());
            request.set_timeout(left.max(Duration::from_millis(1)));
            crate::trace::stamp(request.metadata_mut());
            if in_doubt {
                request
                    .metadata_mut()
                    .insert(IN_DOUBT_HEADER, MetadataValue::from_static("1"));
            }
            let began = Instant::now();
            let failure = match timeout_at(deadline, call(calls, request)).await {
                Ok(Ok(response)) => {
                    *self.away() = None;
                    let reply = response.into_inner();
                    return lost
                        .filter(|_| !is_conclusive(&reply))
                        .map_or(Ok(reply), Err);
                }
                Ok(Err(status)) if is_unsent(&status) => {
                    if began.elapsed() > SLOW {
                        *self.away() = Some(Instant::now() + AWAY);
                    }
                    Failure::NotSent {
                        message: format!("{}: {}", self.address, status.message()),
                    }
                }
                Ok(Err(status)) => Failure::from_status(&self.address, &status),
                Err(_) => Failure::Lost {
                    address: self.address.clone(),
                    message: "timed out".to_owned(),
                },
            };
            let wait = backoff.next(failure.retry_after());
            let is_over = !failure.is_retryable() || Instant::now() + wait >= deadline;
            // With nobody there the ledger is asked at once.
            let is_absent = matches!(failure, Failure::NotSent { .. });
            if is_over || (is_absent && lost.is_none()) {
                return Err(lost.unwrap_or(failure));
            }
            if !failure.nothing_happened() {
                lost = Some(failure);
                in_doubt = true;
            }
            sleep(wait).await;
        }
    }
}

/// Whether a call ended because there is no connection.
fn is_unsent(status: &Status) -> bool {
    let mut cause = std::error::Error::source(status);
    while let Some(error) = cause {
        // With TLS the time for connecting ends outside of the connector. A connection that was there fails by the system's word.
        let is_late = error
            .downcast_ref::<std::io::Error>()
            .and_then(std::io::Error::get_ref)
            .is_some_and(|inner| inner.is::<tokio::time::error::Elapsed>());
        if is_late || error.is::<tonic::ConnectError>() {
            return true;
        }
        cause = error.source();
    }
    false
}

fn text(account: Option<AccountId>) -> String {
    account
        .map(|account| format_id(account.0))
        .unwrap_or_default()
}

fn named(account: Option<AccountId>) -> SettleRequest {
    SettleRequest {
        account: text(account),
        prefix: String::new(),
    }
}
