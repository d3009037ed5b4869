//! The way out: clients of the other nodes' listeners, made once and kept.
//!
//! Four connections to each peer: log entries, heartbeats and votes, snapshots, forwarded writes. A megabyte of
//! entries must not delay a heartbeat. What is said over them is in [`super::connection`].

use std::collections::HashMap;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use arc_swap::ArcSwapOption;
use farthing_proto::peer::v1::peer_client::PeerClient;
use openraft::RaftNetworkFactory;
use openraft::async_runtime::watch::WatchReceiver as _;
use tonic::Request;

use super::aside;
use super::channel::{Channel, Dial};
use super::connection::Connection;
use super::forwarding::Handler;
use super::identity::Identity;
use crate::adapter::backing::Backing;
use crate::adapter::clocks::{Clock, Clocks};
use crate::adapter::retention::{Holds, Staleness};
use crate::adapter::types::{Member, Raft, TypeConfig};
use crate::membership::monitor::Monitor;
use crate::recovery::claims::Claims;

/// Flow control of the peer connections: a few entries of the largest size under way without a pause.
pub(crate) const STREAM_WINDOW_BYTES: u32 = 8 << 20;
pub(crate) const CONNECTION_WINDOW_BYTES: u32 = 32 << 20;
pub(crate) const FRAME_BYTES: u32 = 1 << 20;
/// A peer message: what one replication read returns, with room for one more entry of the largest size.
pub(crate) const MESSAGE_BYTES_MAX: usize = 64 << 20;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Purpose {
    Entries,
    Heartbeats,
    Snapshots,
    Forwarding,
}

/// Makes and keeps the connections to the peers.
#[derive(Clone)]
pub struct Network {
    identity: Identity,
    pub clock: Arc<dyn Clock>,
    pub clocks: Arc<Clocks>,
    pub claims: Claims,
    pub(crate) backing: Backing,
    /// The Raft that speaks over this network, once it runs.
    pub(crate) raft: Arc<OnceLock<Raft>>,
    /// The log that receivers of snapshots will need.
    pub holds: Holds,
    pub staleness: Staleness,
    pub monitor: Monitor,
    pub forwarded: Arc<ArcSwapOption<Handler>>,
    channels: Arc<Mutex<HashMap<(String, Purpose), Channel>>>,
    dial: Arc<dyn Dial>,
}

impl Network {
    pub fn new(
        identity: Identity,
        clock: Arc<dyn Clock>,
        clocks: Arc<Clocks>,
        claims: Claims,
        backing: Backing,
        dial: Arc<dyn Dial>,
    ) -> Self {
        Self {
            identity,
            clock,
            clocks,
            claims,
            backing,
            raft: Arc::default(),
            holds: Holds::default(),
            staleness: Staleness::default(),
            monitor: Monitor::default(),
            forwarded: Arc::default(),
            channels: Arc::default(),
            dial,
        }
    }

    fn connection(&self, target: u64, member: &Member, purpose: Purpose) -> Connection {
        Connection::new(self.clone(), target, purpose, member.peer_address.clone())
    }

    /// A channel to the member's current address, which can change while openraft keeps its connection.
    pub(crate) fn member_channel(
        &self,
        target: u64,
        first_address: &str,
        purpose: Purpose,
    ) -> Result<Channel, String> {
        let members = self.raft.get().map(|raft| {
            raft.server_metrics()
                .borrow_watched()
                .membership_config
                .clone()
        });
        let member = members
            .as_ref()
            .and_then(|it| it.membership().get_node(&target));
        self.channel(member.map_or(first_address, |it| &it.peer_address), purpose)
    }

    /// A client on that channel.
    pub fn client(
        &self,
        target: u64,
        first_address: &str,
        purpose: Purpose,
    ) -> Result<PeerClient<Channel>, String> {
        let channel = self.member_channel(target, first_address, purpose)?;
        Ok(PeerClient::new(channel)
            .max_decoding_message_size(MESSAGE_BYTES_MAX)
            .max_encoding_message_size(MESSAGE_BYTES_MAX))
    }

    /// A client for calls that are not Raft's own, on the connection of heartbeats.
    pub fn control(&self, address: &str) -> Result<PeerClient<Channel>, String> {
        self.channel(address, Purpose::Heartbeats)
            .map(PeerClient::new)
    }

    /// Wraps a message with the metadata that says who calls whom.
    pub fn request<T>(&self, to: u64, message: T) -> Request<T> {
        let mut request = Request::new(message);
        self.identity.stamp(request.metadata_mut(), to);
        request
    }

    pub fn channel(&self, address: &str, purpose: Purpose) -> Result<Channel, String> {
        let mut channels = self.channels.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(channel) = channels.get(&(address.to_owned(), purpose)) {
            return Ok(channel.clone());
        }
        let _entered = (purpose == Purpose::Snapshots).then(aside::enter);
        let channel = self.dial.dial(address)?;
        channels.insert((address.to_owned(), purpose), channel.clone());
        Ok(channel)
    }
}

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = Connection;

    async fn new_client(&mut self, target: u64, node: &Member) -> Connection {
        self.connection(target, node, Purpose::Entries)
    }

    async fn new_heartbeat_client(&mut self, target: u64, node: &Member) -> Connection {
        self.connection(target, node, Purpose::Heartbeats)
    }

    async fn new_snapshot_client(&mut self, target: u64, node: &Member) -> Connection {
        self.connection(target, node, Purpose::Snapshots)
    }
}
