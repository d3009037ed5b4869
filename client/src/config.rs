//! What a client is built from.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use farthing_tls::Dialer;

use crate::api_key::ApiKey;
use crate::billing::{Unsettled, UnsettledHandler};
use crate::history::Seen;
use crate::identity::Identity;

/// Endpoints remembered at most: given ones and members learned from the cluster.
pub(crate) const ENDPOINTS_MAX: usize = 64;

/// Settings of a client. Made by [`Client::builder`](crate::Client::builder).
#[derive(Debug, Clone)]
#[must_use]
pub struct Builder {
    pub(crate) endpoints: Vec<String>,
    pub(crate) cluster_id: Option<u128>,
    pub(crate) identity: Option<Identity>,
    /// Speaks TLS; plaintext without it.
    pub(crate) dialer: Option<Dialer>,
    pub(crate) api_key: Option<ApiKey>,
    pub(crate) history: Vec<Seen>,
    pub(crate) deadline: Duration,
    pub(crate) attempts_max: u32,
    pub(crate) attempt_timeout: Duration,
    pub(crate) backoff_min: Duration,
    pub(crate) backoff_max: Duration,
    pub(crate) connections: usize,
    pub(crate) requests_in_flight_max: usize,
    pub(crate) queue_bytes_max: usize,
    pub(crate) connect_timeout: Duration,
    pub(crate) keepalive_interval: Duration,
    pub(crate) keepalive_timeout: Duration,
    pub(crate) on_unsettled: Option<UnsettledHandler>,
    pub(crate) metering_edge: Option<String>,
}

impl Default for Builder {
    fn default() -> Self {
        Builder {
            endpoints: Vec::new(),
            cluster_id: None,
            identity: None,
            dialer: None,
            api_key: None,
            history: Vec::new(),
            deadline: Duration::from_secs(10),
            attempts_max: 256,
            attempt_timeout: Duration::from_secs(5),
            backoff_min: Duration::from_millis(10),
            backoff_max: Duration::from_millis(250),
            connections: 1,
            requests_in_flight_max: 16,
            queue_bytes_max: 64 << 20,
            connect_timeout: Duration::from_secs(1),
            keepalive_interval: Duration::from_secs(1),
            keepalive_timeout: Duration::from_secs(3),
            on_unsettled: None,
            metering_edge: None,
        }
    }
}

impl Builder {
    /// Adds an endpoint, `host:port`, with `http://` or `https://` before it or not; several may be given at once,
    /// with commas between. One is enough: the others are learned from the cluster.
    pub fn endpoint(mut self, endpoint: impl AsRef<str>) -> Self {
        for part in endpoint.as_ref().split(',') {
            let part = address(part);
            if !part.is_empty() && !self.endpoints.contains(&part) {
                self.endpoints.push(part);
            }
        }
        self
    }

    /// Adds endpoints.
    pub fn endpoints<E: AsRef<str>>(self, endpoints: impl IntoIterator<Item = E>) -> Self {
        endpoints.into_iter().fold(self, Builder::endpoint)
    }

    /// Holds every answer to this cluster id. Without it the client learns the id from
    /// its first answer and holds every later one to that.
    pub fn cluster_id(mut self, cluster_id: u128) -> Self {
        self.cluster_id = Some(cluster_id);
        self
    }

    /// Who the client is: a folder with its certificate, `certificate.pem`, its key, `key.pem`, and those whose nodes it
    /// trusts, `ca.pem`, as `farthing cert client NAME` makes it. The files may be replaced at any time; new connections use
    /// them at once. Without it the client speaks plaintext, which nodes understand only when they were started so, on one
    /// machine.
    ///
    /// The client keeps its first principal, which owns its idempotency keys. It ignores files that name another, and logs a warning.
    pub fn identity(mut self, folder: impl AsRef<Path>) -> Self {
        self.identity = Some(Identity::Folder(folder.as_ref().to_owned()));
        self
    }

    /// Like [`Builder::identity`], with the contents of the three files, as from a secret store. To renew them, build a new client.
    pub fn identity_pem(
        mut self,
        ca: impl AsRef<[u8]>,
        certificate: impl AsRef<[u8]>,
        key: impl AsRef<[u8]>,
    ) -> Self {
        self.identity = Some(Identity::Pem {
            ca: ca.as_ref().into(),
            certificate: certificate.as_ref().into(),
            key: key.as_ref().into(),
        });
        self
    }

    /// Sends an API key with every call: see [`Client::with_api_key`](crate::Client::with_api_key).
    pub fn api_key(mut self, key: impl Into<String>) -> Self {
        self.api_key = Some(ApiKey::new(&key.into()));
        self
    }

    /// Receives each background settlement of a [metered call](crate::billing::MeteredCall) that fails. Store it for
    /// [`settle_call`](crate::billing::Billing::settle_call). The handler runs on the runtime, so it should return quickly.
    /// Default: the failure is logged, and [`flush`](crate::billing::Billing::flush) returns it.
    pub fn on_unsettled(mut self, handler: impl Fn(Unsettled) + Send + Sync + 'static) -> Self {
        self.on_unsettled = Some(UnsettledHandler(Arc::new(handler)));
        self
    }

    /// Deadline of every call that sets none of its own; retries happen within it.
    /// Default: 10 s.
    pub fn deadline(mut self, deadline: Duration) -> Self {
        self.deadline = deadline;
        self
    }

    /// Most attempts of one call within its deadline. Default: 256, so that the deadline
    /// decides; 1 = never retry.
    pub fn attempts_max(mut self, attempts: u32) -> Self {
        self.attempts_max = attempts.max(1);
        self
    }

    /// How long one attempt may wait for its answer before the leader is looked for
    /// again. Default: 5 s.
    pub fn attempt_timeout(mut self, timeout: Duration) -> Self {
        self.attempt_timeout = timeout;
        self
    }

    /// Shortest and longest wait between attempts; it doubles in between, and each is
    /// shortened by a random part of up to one half. Default: 10 ms and 250 ms.
    pub fn backoff(mut self, shortest: Duration, longest: Duration) -> Self {
        self.backoff_min = shortest.max(Duration::from_millis(1));
        self.backoff_max = longest.max(self.backoff_min);
        self
    }

    /// TCP connections to the leader. One carries everything a process can send on a few
    /// cores. Default: 1.
    pub fn connections(mut self, connections: usize) -> Self {
        self.connections = connections.clamp(1, 64);
        self
    }

    /// A value for [`Builder::connections`] that suits a server with this many CPUs: one for every four, and at most 8. Each
    /// connection carries its own requests, so further ones only make the batches smaller.
    #[must_use]
    pub fn connections_for_cpus(cpus: usize) -> usize {
        cpus.div_ceil(4).clamp(1, 8)
    }

    /// Sends the steps of [`Billing::meter`](crate::billing::Billing::meter) to the edge at `host:port`, which decides those of
    /// busy wallets itself. Not with an API key.
    pub fn metering_edge(mut self, address: impl Into<String>) -> Self {
        self.metering_edge = Some(address.into());
        self
    }

    /// Most requests in flight on each connection. Default: 16.
    pub fn requests_in_flight_max(mut self, requests: usize) -> Self {
        self.requests_in_flight_max = requests.clamp(1, 1_024);
        self
    }

    /// Most bytes of calls that wait or are in flight; further calls wait for room, within
    /// their deadlines. Default: 64 MiB.
    pub fn queue_bytes_max(mut self, bytes: usize) -> Self {
        self.queue_bytes_max = bytes.clamp(8 << 20, 1 << 31);
        self
    }

    /// How long one round trip may take while connecting. With TLS, each handshake gets twice as long, because behind a TCP proxy
    /// one handshake can span two round trips. Default: 1 s.
    pub fn connect_timeout(mut self, timeout: Duration) -> Self {
        self.connect_timeout = timeout;
        self
    }

    /// The limit for all steps of connecting together.
    pub(crate) fn handshake_timeout(&self) -> Duration {
        self.connect_timeout.saturating_mul(4)
    }

    /// How often an idle or waiting connection is probed, and how long the other end may
    /// take to answer before the connection counts as lost. Default: 1 s and 3 s.
    pub fn keepalive(mut self, interval: Duration, timeout: Duration) -> Self {
        self.keepalive_interval = interval;
        self.keepalive_timeout = timeout;
        self
    }
}

/// `host:port`, however it was written.
pub(crate) fn address(text: &str) -> String {
    text.trim()
        .trim_start_matches("http://")
        .trim_start_matches("https://")
        .trim_end_matches('/')
        .to_owned()
}
