//! The client: what every call shares.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::time::{Instant, sleep};

use farthing_proto::convert::consistency::Consistency;
use farthing_proto::convert::id::format_id;

use crate::batch::Load;
use crate::batch::batcher::Batcher;
use crate::batch::lookup::{Lookup, LookupAnswer, LookupPart};
use crate::batch::submit::Submit;
use crate::billing::{Queues, Relay};
use crate::config::Builder;
use crate::edge::Link;
use crate::error::Error;
use crate::outcome::{Outcome, SettledItem, Status};
use crate::transport::backoff::Backoff;
use crate::transport::failure::Failure;
use crate::transport::node::packed;
use crate::transport::router::Router;

mod settle;

/// A client of one cluster. Cheap to clone; all clones share the connection, the queue
/// and the batches, so one client for a whole process is right.
///
/// Every call has a deadline and either answers, or says that nothing was applied, or says
/// that the outcome is unknown. Calls from many tasks travel together by themselves. A call
/// that is dropped before its answer may or may not have been applied.
#[derive(Clone)]
pub struct Client {
    inner: Arc<Inner>,
    deadline: Duration,
}

struct Inner {
    router: Arc<Router>,
    submits: Batcher<Submit>,
    lookups: Batcher<Lookup>,
    billing: Queues,
    metering_edge: Option<Link>,
    /// Scales of ledgers; they never change once they exist.
    scales: Mutex<HashMap<u32, u8>>,
}

/// Scales remembered at most; above it they are asked for each time.
const SCALES_MAX: usize = 4_096;

impl std::fmt::Debug for Client {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter
            .debug_struct("Client")
            .field("endpoints", &self.inner.router.endpoints())
            .field("deadline", &self.deadline)
            .finish_non_exhaustive()
    }
}

impl Builder {
    /// The client, without any I/O: it connects with its first call. Must be called
    /// within a Tokio runtime, which then carries its tasks.
    ///
    /// # Errors
    /// [`Error::NotReachable`] when no endpoint was given, [`Error::Identity`] when the folder of
    /// [`Builder::identity`] cannot be used, [`Error::ClusterMismatch`] when its certificate is for another cluster than
    /// [`Builder::cluster_id`], [`Error::Refused`] for a malformed API key.
    pub fn build(mut self) -> Result<Client, Error> {
        if self.endpoints.is_empty() {
            return Err(Error::NotReachable {
                message: "no endpoint was given".to_owned(),
            });
        }
        if let Some(key) = &self.api_key {
            key.check()?;
        }
        if let Some(identity) = self.identity.take() {
            let dialer = identity
                .dialer()?
                .with_step_timeout(self.connect_timeout.saturating_mul(2));
            let own = dialer.identity();
            // The certificate says which cluster is meant, so that another is noticed before anything is sent to it.
            let expected = *self.cluster_id.get_or_insert(own.cluster_id);
            if expected != own.cluster_id {
                return Err(Error::ClusterMismatch {
                    address: format!("the certificate in {identity:?}"),
                    expected: format_id(expected),
                    found: format_id(own.cluster_id),
                });
            }
            self.dialer = Some(dialer);
        }
        if self.history.is_empty() {
            self.history.push(crate::history::Seen::nothing());
        }
        let edge = self.metering_edge.as_deref();
        let edge = edge.map(|address| Link::new(address, &self)).transpose()?;
        Ok(Client::start(Router::new(self), None, edge))
    }

    /// The client, after it found the leader. With [`Builder::metering_edge`] it does not wait, so that it starts during a partition.
    ///
    /// # Errors
    /// [`Error::NotReachable`] when there is no leader within the deadline,
    /// [`Error::ClusterMismatch`] when an endpoint belongs to another cluster.
    pub async fn connect(self) -> Result<Client, Error> {
        let client = self.build()?;
        if client.metering_edge().is_none() {
            client.wait_for_leader().await?;
        }
        Ok(client)
    }
}

impl Client {
    /// Settings of a new client.
    pub fn builder() -> Builder {
        Builder::default()
    }

    /// Connects to the cluster behind these endpoints, `host:port` each, in plaintext, and finds its
    /// leader; [`Builder::identity`] is for clusters with certificates. One endpoint is enough; the other members are learned.
    ///
    /// # Errors
    /// [`Error::NotReachable`] when there is no leader within 10 s,
    /// [`Error::ClusterMismatch`] when the endpoints belong to different clusters.
    pub async fn connect<E: AsRef<str>>(
        endpoints: impl IntoIterator<Item = E>,
    ) -> Result<Client, Error> {
        Client::builder().endpoints(endpoints).connect().await
    }

    pub(crate) fn start(
        router: Router,
        relay: Option<Arc<Relay>>,
        metering_edge: Option<Link>,
    ) -> Client {
        let deadline = router.config.deadline;
        let router = Arc::new(router);
        if !router.is_borrowing() {
            tokio::spawn(Router::follow_members(Arc::downgrade(&router)));
        }
        Client {
            inner: Arc::new(Inner {
                submits: Batcher::start(Arc::clone(&router)),

                lookups: Batcher::start(Arc::clone(&router)),
                billing: Queues::start(&router, relay),
                metering_edge,
                router,
                scales: Mutex::new(HashMap::new()),
            }),
            deadline,
        }
    }

    pub(crate) fn metering_edge(&self) -> Option<&Link> {
        self.inner.metering_edge.as_ref()
    }

    /// The same client with another deadline for its calls.
    #[must_use]
    pub fn with_deadline(&self, deadline: Duration) -> Client {
        Client {
            inner: Arc::clone(&self.inner),
            deadline,
        }
    }

    /// Deadline of this client's calls.
    #[must_use]
    pub fn deadline(&self) -> Duration {
        self.deadline
    }

    /// Given endpoints and learned members, `host:port` each.
    #[must_use]
    pub fn endpoints(&self) -> Vec<String> {
        self.inner.router.endpoints()
    }

    /// The cluster id, once an answer has carried it.
    #[must_use]
    pub fn cluster_id(&self) -> Option<u128> {
        self.inner.router.identity.get()
    }

    /// Checks within three seconds that a leader with a quorum responds, and refreshes the list of members. It needs no
    /// permission, and suits a readiness probe.
    ///
    /// # Errors
    /// Why the cluster cannot serve this client.
    pub async fn check_ready(&self) -> Result<(), Error> {
        let client = self.with_deadline(Duration::from_secs(3));
        futures::future::join(client.lookup_ledgers(&[1]), client.statuses())
            .await
            .0
            .map(drop)
    }

    pub(crate) async fn wait_for_leader(&self) -> Result<(), Error> {
        let deadline = self.ends_at();
        let mut backoff = Backoff::new(&self.inner.router.config);
        let mut before = None;
        loop {
            let found = tokio::time::timeout_at(deadline, self.inner.router.leader()).await;
            let failure = match found {
                Ok(Ok(_)) => return Ok(()),
                Ok(Err(failure)) => failure,
                // An attempt that the deadline cuts short knows less than the one before it.
                Err(_) => before.unwrap_or_else(|| Failure::NotSent {
                    message: format!("no leader within {:?}", self.deadline),
                }),
            };
            let wait = backoff.next(failure.retry_after());
            if !failure.is_retryable() || Instant::now() + wait >= deadline {
                return Err(failure.into_error());
            }
            before = Some(failure);
            sleep(wait).await;
        }
    }

    pub(crate) fn billing_queues(&self) -> &Queues {
        &self.inner.billing
    }

    pub(crate) fn router(&self) -> &Arc<Router> {
        &self.inner.router
    }

    /// Waits between attempts, from the shortest on.
    pub(crate) fn backoff(&self) -> Backoff {
        Backoff::new(&self.inner.router.config)
    }

    pub(crate) fn ends_at(&self) -> Instant {
        // A deadline beyond what the clock can say is as good as thirty years.
        Instant::now()
            .checked_add(self.deadline)
            .unwrap_or_else(|| Instant::now() + Duration::from_secs(1_000_000_000))
    }

    pub(crate) async fn lookup_part(
        &self,
        part: LookupPart,
        deadline: Instant,
    ) -> Result<LookupAnswer, Error> {
        if part.consistency() == Consistency::Linearizable {
            return Ok(self
                .inner
                .lookups
                .call(Arc::new(part), deadline)
                .await?
                .answer);
        }
        // Any node may answer, so the leader need not, and need not even be known.
        let left = deadline.saturating_duration_since(Instant::now());
        let reply = self
            .with_deadline(left)
            .ask_any(
                Lookup::request(&[&part], left),
                |channel, request| async move { packed(channel).lookup(request).await },
            )
            .await?;
        let mut answers =
            Lookup::answers(&[&part], reply).map_err(|message| Error::Unreadable {
                address: "a node".to_owned(),
                message,
            })?;
        answers.pop().ok_or(Error::Closed)
    }

    /// The scale of a ledger: 0 when nothing is known of its number.
    pub(crate) async fn scale(&self, ledger: u32) -> Result<u8, Error> {
        let remembered = self.scales().get(&ledger).copied();
        if let Some(scale) = remembered {
            return Ok(scale);
        }
        let found = self.lookup_ledgers(&[ledger]).await?;
        let Some(Some(row)) = found.first() else {
            // Not remembered: somebody may register it at any time.
            return Ok(0);
        };
        let mut scales = self.scales();
        if scales.len() < SCALES_MAX {
            scales.insert(ledger, row.scale);
        }
        Ok(row.scale)
    }

    /// A panic cannot happen while it is held: only map operations run under it.
    fn scales(&self) -> std::sync::MutexGuard<'_, HashMap<u32, u8>> {
        self.inner
            .scales
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }
}

/// The results of a call, section by section.
#[derive(Debug)]
pub(crate) struct Settled {
    pub(crate) results: Vec<Vec<SettledItem>>,
    pub(crate) log_index: u64,
}

impl Settled {
    /// The outcomes of the first section, which must be of this status' kind.
    pub(crate) fn first<S: Status>(&self) -> Result<Vec<Outcome<S>>, Error> {
        self.results
            .first()
            .map_or(Ok(Vec::new()), |results| outcomes(results, self.log_index))
    }
}

/// Numbers as statuses.
pub(crate) fn outcomes<S: Status>(
    results: &[SettledItem],
    log_index: u64,
) -> Result<Vec<Outcome<S>>, Error> {
    results
        .iter()
        .map(|item| {
            let number = item.result.status;
            let status = S::from_code(number).ok_or_else(|| Error::Unreadable {
                address: "the leader".to_owned(),
                message: format!("status {number} is newer than this client: update it"),
            })?;
            Ok(Outcome {
                status,
                timestamp: item.result.timestamp,
                log_index,
                by_earlier_attempt: item.by_earlier_attempt,
            })
        })
        .collect()
}
