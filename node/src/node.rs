//! The parts of a replica put together, started bottom-up and stopped top-down.

use std::net::ToSocketAddrs as _;
use std::sync::Arc;
use std::time::Duration;

use farthing_tls::{Acceptor, Dialer, Principal, Whom};
use tokio::sync::{mpsc, watch};

use crate::config::{Config, Resources};
use crate::consensus::channel::Tcp;
use crate::consensus::clocks::{Clock, SkewedClock, SystemClock};
use crate::listener::{self, Listener, TooFewFiles};
use crate::log::{Log, OpenError};
use crate::maintenance::{DiscardPending, Run};
use crate::server::{Context, Doors, Identity, Layers};
use crate::storage::DurableLog;
use crate::{
    admission, consensus, events, log, meta, query, repair, server, state, storage, vitals,
};

/// Why a node did not start or did not go on. Each has its exit code.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The directory is not this node's, or not usable.
    #[error(transparent)]
    Directory(#[from] meta::Error),
    /// The log does not open.
    #[error("cannot open the log: {0}")]
    Log(#[from] OpenError),
    /// The state does not open.
    #[error("cannot open the state: {0}")]
    State(#[from] storage::Error),
    /// The certificates cannot be used.
    #[error("the certificates cannot be used: {0}")]
    Certificates(#[from] farthing_tls::Error),
    /// An address is taken or not ours.
    #[error("cannot listen on {address}: {source}")]
    Listen {
        /// The address.
        address: String,
        /// What the system said.
        source: std::io::Error,
    },
    /// The process may not open enough files.
    #[error(transparent)]
    Files(#[from] TooFewFiles),
    /// Storage failed while running; the node must not go on.
    #[error("storage failed: {0}")]
    Storage(String),
    /// The directory is older than what the node has promised to others.
    #[error(
        "this node has lost acknowledged data: {0}. Its directory was rolled back, emptied or replaced by a copy, so it cannot run safely: remove it from the cluster and add a node with an empty directory under a new id"
    )]
    Forgot(String),
    /// The state is damaged and this node has nobody who could give it back.
    #[error(
        "the state cannot be used: {0}. There is no other node to repair it from; keep the directory"
    )]
    Found(String),
    /// The cluster uses what this program does not know.
    #[error(
        "this cluster has feature level {0}, but this binary supports at most {known}: upgrade it",
        known = farthing_ledger::FEATURE_LEVEL_MAX
    )]
    Newer(u64),
    /// This node's data is damaged; its next start repairs it.
    #[error("this node's data cannot be used: {0}; the next start repairs it")]
    Repair(String),
    /// Anything else that ends a node.
    #[error(transparent)]
    Other(#[from] anyhow::Error),
}

impl Error {
    /// Exit code of the process.
    pub fn exit_code(&self) -> u8 {
        match self {
            Self::Certificates(_) => 2,
            Self::Storage(_) => 3,
            Self::Log(OpenError::Damaged(_))
            | Self::Directory(meta::Error::Damaged { .. })
            | Self::Found(_) => 4,
            Self::State(error) if error.is_damage() => 4,
            Self::Directory(meta::Error::Foreign { .. }) => 5,
            Self::Forgot(_) => 6,
            Self::Repair(_) => 7,
            Self::Newer(_) => 8,
            Self::Other(error)
                if error.is::<state::FatalEntry>() || error.is::<DiscardPending>() =>
            {
                9
            }
            Self::Directory(_)
            | Self::Listen { .. }
            | Self::Files(_)
            | Self::Log(_)
            | Self::State(_)
            | Self::Other(_) => 1,
        }
    }
}

/// Connections of peers: four from each, and what they leave behind when they start again; a hundred nodes fit.
const PEER_CONNECTIONS_MAX: usize = 512;

pub(crate) struct Durable(pub(crate) Log);

impl DurableLog for Durable {
    fn wait_durable(&self, index: u64, timeout: Duration) -> bool {
        self.0.wait_durable(index, timeout).unwrap_or(false)
    }
}

/// What a started node tells whoever started it.
#[derive(Debug, Clone, serde::Serialize)]
pub struct Ready {
    /// Always true; a line without it is no ready line.
    pub ready: bool,
    /// This node.
    pub node_id: u64,
    /// Where it serves clients, with the port it really has.
    pub client_address: String,
    /// Where it serves the other nodes.
    pub peer_address: String,
    /// Where it serves scrapers and probes, if anywhere.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub admin_address: Option<String>,
}

/// Runs a node until `stop` changes to true or the node cannot go on. `ready` is called once it serves.
/// The caller sizes the tokio runtime.
///
/// # Errors
/// See [`Error`].
pub async fn run(
    config: Config,
    mut stop: watch::Receiver<bool>,
    ready: impl FnOnce(&Ready),
) -> Result<(), Error> {
    let resources = config.resources;
    let claim = meta::claim(&config.dir, config.cluster_id, config.node_id)?;
    if let Some(pending) = DiscardPending::find(&config.dir).map_err(anyhow::Error::from)? {
        claim.take_back(&config.dir)?;
        return Err(Error::Other(pending.into()));
    }
    let mut run = Run::begin(&config.dir, claim.meta);
    crate::log_dir::place(&config, config.log_dir.as_deref())
        .map_err(|error| anyhow::anyhow!("{error:#}"))?;
    let limits = server::limits(
        config.connections.keepalive,
        config.connections.keepalive_timeout,
    );
    let security = security(&config)?;
    let (client_listener, peer_listener) = listen(&config, &resources, &limits, security.as_ref())?;
    let operators = listen_to_operators(
        &config,
        &limits,
        security.as_ref().filter(|_| !resources.metrics_public),
    )?;
    let doors = Doors {
        clients: client_listener.gauges(),
        peers: peer_listener.gauges(),
        acceptors: security.iter().flat_map(Security::acceptors).collect(),
    };
    for acceptor in &doors.acceptors {
        tokio::spawn(acceptor.clone().keep_looking());
    }

    let (fatal, mut died) = mpsc::channel(1);
    let suspicion = consensus::Suspicion::open(&config.dir).map_err(anyhow::Error::from)?;
    let storage_config = sized_storage(&config, &resources);
    tracing::info!(
        ?resources,
        cached_accounts_max = storage_config.accounts_in_memory_max,
        "resources"
    );
    let (dir, members, own) = (config.dir.clone(), config.members.clone(), config.node_id);
    let has_others = move || consensus::has_others(&dir, &members, own);
    let repair::Opened {
        log,
        writer,
        storage,
        rebuild_to,
    } = repair::open(
        &config.dir,
        &log_config(&config, &resources, fatal),
        &storage_config,
        &suspicion,
        has_others(),
    )?;
    check_level(&storage)?;
    let term_at_start = log.vote().map_or(0, |vote| vote.term);
    tracing::info!(
        node_id = config.node_id,
        cluster_id = format!("{:032x}", config.cluster_id),
        incarnation = claim.meta.incarnation,
        log = ?log.open_report(),
        applied = ?storage.applied().log_id,
        "opened"
    );
    run.begin_applying(&log);
    let (state, apply_thread) =
        state::start(writer, storage.clone()).map_err(anyhow::Error::from)?;
    let applied = || storage.applied().log_id.map(|id| id.index);
    // Raft reports a fatal entry as a storage failure, while it starts or later.
    let or_fatal = |error: Error| match state.fatal_entry() {
        Some(fatal) => {
            run.end(applied(), Some(fatal));
            Error::Other(fatal.clone().into())
        }
        None => error,
    };
    let events = events::start(
        &config.dir,
        config.cluster_id,
        config.node_id,
        storage.clone(),
    )?;
    let vitals = vitals::start(
        vitals_config(&config, events.verifier().key()),
        log.clone(),
        Arc::new(storage.clone()),
    )
    .map_err(anyhow::Error::from)?;
    let raft = consensus::start(
        raft_config(&config, claim.meta.incarnation),
        consensus::Parts {
            log: log.clone(),
            state: state.clone(),
            storage: Arc::new(storage.clone()),
            vitals,
            clock: clock(&config)?,
            suspicion,
            rebuild_to,
        },
        peer_listener,
        Arc::new(Tcp::new(security.map(|security| security.dialer))),
    )
    .await
    .map_err(|error| or_fatal(error.into()))?;
    let door = admission::Config {
        bytes_max: config.admission_bytes,
        ..admission::Config::default()
    };
    let identity = Identity {
        cluster_id: config.cluster_id,
        node_id: config.node_id,
        client_address: address_of(&client_listener, &config.client_address),
        peer_address: config.peer_address.clone(),
        term_at_start,
    };
    let layers = Layers {
        admission: match server::is_read_only(&storage) {
            true => admission::start_without_expiry(&door, raft.handle.clone()),
            false => admission::start(&door, raft.handle.clone()),
        },
        query: query::Handle::new(raft.handle.clone(), storage.clone()),
        consensus: raft.handle.clone(),
        storage: storage.clone(),
        log: log.clone(),
        events,
    };
    let context = Context::new(identity.clone(), doors, layers);
    let admin_address = operators
        .as_ref()
        .zip(config.admin_address.as_ref())
        .map(|(listener, configured)| address_of(listener, configured));
    if let Some(listener) = operators {
        tokio::spawn(server::serve_operators(listener, context.clone()));
    }
    let (close, closed) = tokio::sync::oneshot::channel::<()>();
    let mut serving = tokio::spawn(async move {
        let stop = async move {
            let _ = closed.await;
        };
        server::serve(client_listener, &limits, context, stop).await
    });
    ready(&Ready {
        ready: true,
        node_id: identity.node_id,
        client_address: identity.client_address,
        peer_address: identity.peer_address,
        admin_address,
    });

    let ended = raft.handle.clone();
    let result = tokio::select! {
        _ = stop.wait_for(|stop| *stop) => {
            tracing::info!("stopping: transferring leadership and draining requests");
            Ok(())
        }
        what = repair::due(&config.dir, &raft.handle, &storage, &has_others) => Err(Error::Repair(what)),
        () = claim.lost(&config.dir) => {
            Err(Error::Storage(format!("data directory {} was deleted or replaced", config.dir.display())))
        }
        Some(error) = died.recv() => Err(Error::Storage(error)),
        why = state.failed() => Err(Error::Storage(why)),
        why = ended.ended() => Err(match why {
            consensus::Ended::Failed(why) => match state.met_newer() {
                Some(level) => Error::Newer(u64::from(level)),
                None => Error::Storage(why),
            },
            consensus::Ended::Forgot(why) => Error::Forgot(why),
        }),
        finished = &mut serving => Err(Error::Other(match finished {
            Ok(Ok(())) => anyhow::anyhow!("the client listener stopped"),
            Ok(Err(error)) => error,
            Err(error) => error.into(),
        })),
    };
    // After an error nothing that may be wrong is written any more; recovery at the next start is the only way back.
    if matches!(result, Err(Error::Forgot(_)))
        && let Err(error) = claim.take_back(&config.dir)
    {
        tracing::error!(%error, "cannot roll back the start counter");
    }
    result.map_err(|error| match repair::left(&config.dir, &storage) {
        Some(what) if has_others() => Error::Repair(what),
        Some(what) => Error::Found(what),
        None => or_fatal(error),
    })?;
    raft.stop().await;
    let _ = close.send(());
    let _ = tokio::time::timeout(Duration::from_secs(3), serving).await;
    state.stop().await;
    let _ = tokio::task::spawn_blocking(move || apply_thread.join()).await;
    run.end(applied(), state.fatal_entry());
    let _ = tokio::task::spawn_blocking(move || {
        storage.shutdown();
        log.close();
    })
    .await;
    tracing::info!("stopped");
    Ok(())
}

/// What the cluster has agreed on must be known here: entries of it can come at any time.
fn check_level(storage: &storage::Handle) -> Result<(), Error> {
    let reader = storage.reader()?;
    let level = reader.setting(farthing_ledger::SETTING_FEATURE_LEVEL)?;
    match level.filter(|level| *level > u64::from(farthing_ledger::FEATURE_LEVEL_MAX)) {
        Some(level) => Err(Error::Newer(level)),
        None => Ok(()),
    }
}

/// What the storage of a node is told.
pub(crate) fn storage_config(config: &Config) -> storage::Config {
    storage::Config {
        cluster_id: config.cluster_id,
        node_id: config.node_id,
        run_transfers_max: config.run_transfers,
        run_interval: Duration::from_millis(config.run_interval_ms),
        block_cache_bytes: config.block_cache_bytes,
        free_bytes_min: config.disk_reserve_bytes,
        disk_quota_bytes: config.disk_quota_bytes,
        ..storage::Config::new(&config.dir)
    }
}

fn sized_storage(config: &Config, resources: &Resources) -> storage::Config {
    let configured = config
        .admission_bytes
        .saturating_add(config.block_cache_bytes);
    storage::Config {
        run_bytes_max: resources.window_bytes(),
        accounts_in_memory_max: resources.account_cache_bytes(configured)
            / storage::CACHED_ACCOUNT_BYTES,
        open_files_max: state_files_max(config, resources),
        background_jobs: resources.background_threads as i32,
        background_write_bytes_per_s: resources.background_bytes_per_s as u64,
        id_filter_bytes: resources.id_filter_bytes(),
        name_cache_bytes: resources.name_cache_bytes(),
        row_cache_bytes: resources.row_cache_bytes(),
        read_threads: resources.worker_threads,
        ..storage_config(config)
    }
}

/// A new id is looked up in a random file, so an old node needs most of its files open. Each pins about 60 KiB of index.
fn state_files_max(config: &Config, resources: &Resources) -> i32 {
    let limit = rustix::process::getrlimit(rustix::process::Resource::Nofile);
    let spare = limit
        .maximum
        .unwrap_or(u64::MAX)
        .saturating_sub(config.connections.max as u64);
    let files = (spare / 2).min(resources.memory_bytes as u64 >> 21);
    let least = storage::Config::new(&config.dir).open_files_max;
    i32::try_from(files).unwrap_or(i32::MAX).max(least)
}

fn log_config(config: &Config, resources: &Resources, fatal: mpsc::Sender<String>) -> log::Config {
    let mut log_config =
        log::Config::new(config.dir.join("log"), config.cluster_id, config.node_id);
    log_config.segment_bytes = u32::try_from(config.log_segment_bytes).unwrap_or(1 << 30);
    log_config.tail_bytes_max = resources.log_tail_bytes() as u64;
    log_config.on_fatal = Arc::new(move |error| {
        tracing::error!(%error, "the log failed: stopping this node; acknowledged data is on the other nodes");
        let _ = fatal.try_send(error.to_string());
    });
    log_config
}

fn raft_config(config: &Config, incarnation: u64) -> consensus::Config {
    let (min, max) = config.election_timeout_ms;
    consensus::Config {
        cluster_id: config.cluster_id,
        node_id: config.node_id,
        dir: config.dir.clone(),
        incarnation,
        initial_members: config.members.clone(),
        heartbeat: Duration::from_millis(config.heartbeat_ms),
        election_timeout: (Duration::from_millis(min), Duration::from_millis(max)),
        log_keep_bytes: config.log_keep_bytes,
    }
}

/// A transfer takes some 300 bytes in memory and less on disk; a window never has more than the limit of its bytes.
fn vitals_config(config: &Config, public_key: vitals::PublicKey) -> vitals::Config {
    let limit = storage::Config::new(&config.dir).run_bytes_max as u64;
    let run_bytes = (config.run_transfers as u64).saturating_mul(320);
    vitals::Config {
        node_id: config.node_id,
        dir: config.dir.clone(),
        ballast_bytes: config.disk_ballast_bytes,
        low_bytes: config.disk_low_bytes,
        reserve_bytes: config.disk_reserve_bytes,
        segment_bytes: config.log_segment_bytes,
        door_bytes: config.admission_bytes as u64,
        run_bytes: run_bytes.min(limit),
        sync_slow: Duration::from_millis(config.disk_sync_slow_ms),
        scrub: vitals::ScrubConfig {
            period: Duration::from_secs(config.disk_scrub_period_s),
            bytes_per_s: config.disk_scrub_bytes_per_s,
        },
        public_key: Some(public_key),
    }
}

fn clock(config: &Config) -> Result<Arc<dyn Clock>, Error> {
    #[cfg(feature = "failpoints")]
    if let Some(path) = &config.clock_file {
        let followed = crate::clock_file::ClockFile::follow(path);
        return Ok(Arc::new(followed.map_err(anyhow::Error::from)?));
    }
    Ok(match config.clock_skew_ms {
        0 => Arc::new(SystemClock),
        skew_ms => Arc::new(SkewedClock {
            offset_ns: skew_ms.saturating_mul(1_000_000),
        }),
    })
}

/// What speaks TLS, at both listeners and towards the other nodes.
struct Security {
    clients: Acceptor,
    peers: Acceptor,
    dialer: Dialer,
}

impl Security {
    fn acceptors(&self) -> [Acceptor; 2] {
        [self.clients.clone(), self.peers.clone()]
    }
}

fn security(config: &Config) -> Result<Option<Security>, Error> {
    let Some(folder) = &config.certificates else {
        tracing::warn!("TLS and authentication are disabled: any local process has full access");
        return Ok(None);
    };
    let own = farthing_tls::Identity {
        cluster_id: config.cluster_id,
        principal: Principal::Node(config.node_id),
    };
    let (clients, peers) = (folder.join("clients"), folder.join("peers"));
    Ok(Some(Security {
        clients: Acceptor::open(&clients, own.clone(), Whom::Clients)?,
        peers: Acceptor::open(&peers, own, Whom::Nodes)?,
        dialer: Dialer::open(&peers)?,
    }))
}

/// Binds both addresses. Peers have places of their own: however many clients come, the nodes reach each other.
fn listen(
    config: &Config,
    resources: &Resources,
    limits: &listener::Limits,
    security: Option<&Security>,
) -> Result<(Listener, Listener), Error> {
    let wanted = config.connections.max;
    let files = u64::try_from(state_files_max(config, resources)).unwrap_or(0);
    let connections_max = listener::room_for_connections(wanted, files, PEER_CONNECTIONS_MAX)?;
    if connections_max < wanted {
        tracing::warn!(
            wanted,
            connections_max,
            "the open file limit reduces the connection limit; raise it (ulimit -Hn) or lower connections.max"
        );
    }
    let clients = listener::Config {
        name: "clients",
        connections_max,
        preface_within: config.connections.preface,
        taken_within: limits.taken_within(),
        held: server::HELD_MAX,
        acceptor: security.map(|security| security.clients.clone()),
    };
    let peers = listener::Config {
        name: "peers",
        connections_max: PEER_CONNECTIONS_MAX,
        preface_within: config.connections.preface,
        taken_within: consensus::LIMITS.taken_within(),
        held: consensus::HELD_MAX,
        acceptor: security.map(|security| security.peers.clone()),
    };
    let bind = |address: &str, config| {
        Listener::bind(address, config).map_err(|source| Error::Listen {
            address: address.to_owned(),
            source,
        })
    };
    Ok((
        bind(&config.client_address, clients)?,
        bind(&config.peer_address, peers)?,
    ))
}

/// Binds the address for scrapers and probes, if there is to be one.
fn listen_to_operators(
    config: &Config,
    limits: &listener::Limits,
    security: Option<&Security>,
) -> Result<Option<Listener>, Error> {
    let Some(address) = &config.admin_address else {
        return Ok(None);
    };
    let failed = |source| Error::Listen {
        address: address.clone(),
        source,
    };
    let mut resolved = address.to_socket_addrs().map_err(failed)?;
    // Whoever is on this machine may see how the node is; others show who they are.
    let is_near = resolved.all(|found| found.ip().is_loopback());
    let settings = listener::Config {
        name: "operators",
        connections_max: server::OPERATORS_MAX,
        preface_within: config.connections.preface,
        taken_within: limits.taken_within(),
        held: server::HELD_MAX,
        acceptor: security
            .filter(|_| !is_near)
            .map(|security| security.clients.http1()),
    };
    Listener::bind(address, settings).map(Some).map_err(failed)
}

/// The address with the port that the system chose for port 0.
fn address_of(listener: &Listener, configured: &str) -> String {
    match (listener.local_addr(), configured.ends_with(":0")) {
        (Ok(address), true) => address.to_string(),
        _ => configured.to_owned(),
    }
}
