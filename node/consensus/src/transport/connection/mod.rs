//! What this node says to one peer: openraft's calls as gRPC.

mod answers;
mod notices;
#[cfg(test)]
mod tests;

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use farthing_proto::peer::v1 as wire;
use farthing_proto::peer::v1::peer_client::PeerClient;
use futures::{Stream, StreamExt};
use openraft::RaftNetworkV2;
use openraft::base::{BoxFuture, BoxStream};
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderError,
    TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};
use tonic::{Request, Response, Status};

use self::answers::{append_replies, hear};
use super::channel::Channel;
use super::network::{Network, Purpose};
use super::snapshot::{self, SnapshotFiles};
use super::{convert, resume};
use crate::adapter::clocks::Reading;
use crate::adapter::planted;
use crate::adapter::types::{RaftVote, TypeConfig, to_vote};
use crate::recovery::claims::Claim;

type RpcError = RPCError<TypeConfig>;

/// One peer, for one purpose.
pub struct Connection {
    network: Network,
    target: u64,
    purpose: Purpose,
    address: String,
    /// Only the first try of a snapshot may build one: a learner that is away is tried for ever.
    has_tried_snapshot: bool,
    /// A timeout has been logged, and nothing has been answered since.
    is_late: AtomicBool,
    streams: notices::Streams,
}

impl Connection {
    pub fn new(network: Network, target: u64, purpose: Purpose, address: String) -> Self {
        Self {
            network,
            target,
            purpose,
            address,
            has_tried_snapshot: false,
            is_late: AtomicBool::new(false),
            streams: notices::Streams::default(),
        }
    }

    fn client(&self) -> Result<PeerClient<Channel>, RpcError> {
        self.network
            .client(self.target, &self.address, self.purpose)
            .map_err(|why| RPCError::Unreachable(Unreachable::from_string(why)))
    }

    fn request<T>(&self, message: T, timeout: Duration) -> Request<T> {
        let mut request = self.network.request(self.target, message);
        request.set_timeout(timeout);
        request
    }

    async fn append_once(
        &self,
        request: &AppendEntriesRequest<TypeConfig>,
        timeout: Duration,
    ) -> Result<AppendResult<TypeConfig>, RpcError> {
        let mut client = self.client()?;
        let mut message = convert::append_to_wire(request).map_err(|error| network(&error))?;
        if self.purpose == Purpose::Heartbeats {
            let table = self.network.claims.table();
            message.claims = table
                .iter()
                .map(|(node, claim)| convert::claim_to_wire(*node, claim))
                .collect();
        }
        let sent = self.network.clock.monotonic();
        let reply = within(timeout, client.append(self.request(message, timeout))).await;
        let now = self.network.clock.monotonic();
        if reply.is_err() && now - sent >= timeout && !self.is_late.swap(true, Ordering::Relaxed) {
            tracing::warn!(
                peer = self.target,
                ?timeout,
                "heartbeat timed out: the peer is stalled or unreachable, or the round trip is too long for election_timeout_min_ms"
            );
        }
        let reply = reply?.into_inner();
        self.is_late.store(false, Ordering::Relaxed);
        let clocks = &self.network.clocks;
        let reading = Reading {
            time_ns: reply.wall_clock_ns,
            system_ns: reply.system_clock_ns,
            is_confirmed: reply.clock_confirmed,
        };
        clocks.record_reading(self.target, now - sent, reading, now);
        hear(&self.network, self.target, &request.vote, reply).await
    }

    /// A vote and the question that precedes it differ only in the method called.
    async fn ask_for_vote<Fut>(
        &self,
        rpc: &VoteRequest<TypeConfig>,
        option: &RPCOption,
        method: impl FnOnce(PeerClient<Channel>, Request<wire::VoteRequest>) -> Fut,
    ) -> Result<VoteResponse<TypeConfig>, RpcError>
    where
        Fut: Future<Output = Result<Response<wire::VoteReply>, Status>>,
    {
        let timeout = option.soft_ttl();
        let request = self.request(convert::vote_request_to_wire(rpc), timeout);
        let reply = within(timeout, method(self.client()?, request))
            .await?
            .into_inner();
        convert::vote_reply_from_wire(reply).map_err(|error| network(&error))
    }
}

/// A status as openraft wants to hear of it: unreachable means back off, network means try again at once.
fn rpc_error(status: &Status) -> RpcError {
    match status.code() {
        tonic::Code::Unavailable
        | tonic::Code::FailedPrecondition
        | tonic::Code::Unauthenticated => RPCError::Unreachable(Unreachable::new(status)),
        _ => RPCError::Network(NetworkError::new(status)),
    }
}

fn network(error: &(impl std::error::Error + 'static)) -> RpcError {
    RPCError::Network(NetworkError::new(error))
}

async fn within<T>(
    timeout: Duration,
    call: impl Future<Output = Result<T, Status>>,
) -> Result<T, RpcError> {
    match tokio::time::timeout(timeout, call).await {
        Ok(result) => result.map_err(|status| rpc_error(&status)),
        Err(_) => Err(RPCError::Unreachable(Unreachable::from_string(format!(
            "timed out after {timeout:?}"
        )))),
    }
}

impl RaftNetworkV2<TypeConfig> for Connection {
    type SnapshotData = SnapshotFiles;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<AppendResult<TypeConfig>, RpcError> {
        self.append_once(&rpc, option.soft_ttl()).await
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, Result<AppendResult<TypeConfig>, RpcError>>, RpcError>>
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig>> + Send + Unpin + 'static,
    {
        Box::pin(async move {
            if self.purpose == Purpose::Heartbeats {
                // A heartbeat is one request: a unary call, whose reply also carries the peer's clock.
                let connection: &'s Self = self;
                // openraft never cancels a heartbeat, and sends no other until this one ends.
                let timeout = option.hard_ttl();
                let replies = input.then(move |request| async move {
                    connection.append_once(&request, timeout).await
                });
                return Ok(Box::pin(replies) as BoxStream<'s, _>);
            }
            // The first request gives the stream's vote, and shows whether it is only a commit notice.
            let mut input = input;
            let Some(first) = input.next().await else {
                return Ok(futures::stream::empty().boxed());
            };
            self.streams.before(&first).await;
            let vote = first.vote;
            let input = futures::stream::iter([first]).chain(notices::merged(input));
            let mut client = self.client()?;
            if crate::planted::is("ack-before-quorum") {
                let network = self.network.clone();
                return Ok(planted::unheard(network, self.target, client, input));
            }
            let sent = Arc::new(AtomicU64::new(0));
            let count = Arc::clone(&sent);
            // A membership too large to encode is skipped here and ends the stream as unanswered; it was refused when
            // it was proposed.
            let messages = input.filter_map(move |request| {
                count.fetch_add(1, Ordering::Relaxed);
                futures::future::ready(convert::append_to_wire(&request).ok())
            });
            let call = client.append_stream(self.network.request(self.target, messages));
            let replies = within(option.soft_ttl().max(Duration::from_millis(500)), call)
                .await?
                .into_inner();
            let replies = append_replies(self.network.clone(), self.target, vote, replies, sent);
            Ok(Box::pin(replies) as BoxStream<'s, _>)
        })
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RpcError> {
        let (claims, target, asked) =
            (self.network.claims.clone(), self.target, to_vote(&rpc.vote));
        self.ask_for_vote(&rpc, &option, |mut client, request| async move {
            let reply = client.vote(request).await?;
            let (incarnation, granted) = (reply.get_ref().incarnation, reply.get_ref().granted);
            if granted && incarnation > 0 {
                let claim = Claim {
                    incarnation,
                    vote: Some(asked),
                    acknowledged: None,
                };
                claims.record(target, &claim);
            }
            Ok(reply)
        })
        .await
    }

    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RpcError> {
        if !self.network.backing.backs_itself(rpc.last_log_id) {
            let why = Unreachable::from_string("not sent: another node is a candidate");
            return Err(RPCError::Unreachable(why));
        }
        self.ask_for_vote(&rpc, &option, |mut client, request| async move {
            client.pre_vote(request).await
        })
        .await
    }

    async fn full_snapshot(
        &mut self,
        vote: RaftVote,
        snapshot: openraft::alias::SnapshotOf<TypeConfig, SnapshotFiles>,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let mut client = self.client().map_err(StreamingError::from)?;
        let last = snapshot.meta.last_log_id.as_ref().map_or(0, |id| id.index);
        if !std::mem::replace(&mut self.has_tried_snapshot, true)
            && let Some(raft) = self.network.raft.get()
            && self.network.staleness.renew(raft, self.target, last).await
        {
            // Raft tries again at once, with the snapshot that is the newest then.
            return Err(NetworkError::from_string("there is a newer snapshot").into());
        }
        let mut cancel = std::pin::pin!(cancel);
        let channel = self
            .network
            .member_channel(self.target, &self.address, self.purpose)
            .map_err(|why| StreamingError::Unreachable(Unreachable::from_string(why)))?;
        let list = self
            .network
            .request(self.target, wire::ListHeldFilesRequest {});
        let held_files = tokio::select! {
            biased;
            closed = &mut cancel => return Err(StreamingError::Closed(closed)),
            held = resume::ask(channel, list) => held.map_err(|status| StreamingError::from(rpc_error(&status)))?,
        };
        let (chunks, failed) = snapshot::send(Some(vote), snapshot.snapshot, held_files);
        // From its first piece on: a node that is away must not make the log grow.
        let held = Arc::new(OnceLock::new());
        let (holds, hold) = (self.network.holds.clone(), Arc::clone(&held));
        let (monitor, target) = (self.network.monitor.clone(), self.target);
        let chunks = chunks.inspect(move |_| {
            monitor.snapshot_advanced(target);
            let _ = hold.get_or_init(|| holds.hold(last));
        });
        let call = client.install_snapshot(self.network.request(self.target, chunks));
        let sent = tokio::select! {
            biased;
            closed = cancel => return Err(StreamingError::Closed(closed)),
            error = failed => Err(StreamingError::Unreachable(Unreachable::from_string(error))),
            reply = call => reply.map_err(|status| StreamingError::from(rpc_error(&status))),
        };
        self.network
            .monitor
            .snapshot_ended(target, sent.as_ref().err().map(ToString::to_string));
        let vote = convert::vote_from_wire(sent?.into_inner().vote)
            .map_err(|error| StreamingError::from(network(&error)))?;
        Ok(SnapshotResponse::new(vote))
    }

    async fn transfer_leader(
        &mut self,
        req: TransferLeaderRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<TypeConfig>, RpcError> {
        let mut client = self.client()?;
        let message = wire::TransferLeaderRequest {
            from_leader: Some(convert::vote_to_wire(req.from_leader())),
            to: *req.to_node_id(),
            last_log_id: req.last_log_id().map(convert::log_id_to_wire),
        };
        let timeout = option.soft_ttl();
        let reply = within(
            timeout,
            client.transfer_leader(self.request(message, timeout)),
        )
        .await?
        .into_inner();
        Ok(if reply.accepted {
            Ok(())
        } else {
            tracing::info!(
                target_node = self.target,
                reason = reply.reason,
                "leadership transfer refused"
            );
            Err(TransferLeaderError::VoteChanged {
                expected: *req.from_leader(),
                actual: *req.from_leader(),
            })
        })
    }

    fn backoff(&self) -> Option<openraft::network::Backoff> {
        None
    }
}
