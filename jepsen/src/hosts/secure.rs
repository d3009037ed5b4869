//! Nodes that speak TLS: certificates made by the operator's own tool, and channels that show them.
//!
//! A run has certificates or it has none, so whoever calls a node need not know: [`open`] and [`lazy`] do what the run asks for.

use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use farthing_tls::Dialer;
use tokio::process::Command;
use tonic::transport::{Channel, Endpoint};

/// What the harness shows; nothing in runs without certificates.
static OWN: Mutex<Option<(Dialer, PathBuf)>> = Mutex::new(None);
/// Longest wait for the tool.
const COMMAND: Duration = Duration::from_secs(10);

/// The harness's own.
pub(super) fn forget() {
    *OWN.lock().unwrap_or_else(PoisonError::into_inner) = None;
}

fn own() -> Option<(Dialer, PathBuf)> {
    OWN.lock().unwrap_or_else(PoisonError::into_inner).clone()
}

/// The folder of what the harness shows, for the SDK.
pub(super) fn identity() -> Option<PathBuf> {
    own().map(|(_, folder)| folder)
}

fn endpoint(address: SocketAddr, within: Duration) -> Option<Endpoint> {
    let endpoint = Endpoint::from_shared(format!("http://{address}")).ok()?;
    let endpoint = endpoint.local_address(super::connections::own_source(address));
    Some(endpoint.tcp_nodelay(true).connect_timeout(within))
}

/// A channel that connects when it is first used, and again.
#[must_use]
pub fn lazy(address: SocketAddr, within: Duration) -> Option<Channel> {
    let endpoint = endpoint(address, within)?;
    Some(match own() {
        Some((dialer, _)) => endpoint.connect_with_connector_lazy(dialer.connector()),
        None => endpoint.connect_lazy(),
    })
}

/// A connection, made now.
///
/// # Errors
/// Why there is none, in words.
pub async fn open(address: SocketAddr, within: Duration) -> Result<Channel, String> {
    open_as(own().map(|(dialer, _)| dialer), address, within).await
}

/// The same as somebody else.
pub(crate) async fn open_as(
    who: Option<Dialer>,
    address: SocketAddr,
    within: Duration,
) -> Result<Channel, String> {
    let endpoint = endpoint(address, within).ok_or("it is no address")?;
    let opening = async {
        match who {
            Some(dialer) => endpoint.connect_with_connector(dialer.connector()).await,
            None => endpoint.connect().await,
        }
    };
    let opened = tokio::time::timeout(within, opening).await;
    let opened = opened.map_err(|_| "no connection in time".to_owned())?;
    opened.map_err(|error| format!("no connection: {error}"))
}

/// The certificates of a run.
#[derive(Debug, Clone)]
pub struct Certificates {
    tool: PathBuf,
    dir: PathBuf,
}

impl Certificates {
    /// Makes authorities for a cluster, and certificates for its hosts and for the harness, which shows its own from now on.
    pub(super) async fn make(
        tool: &Path,
        dir: &Path,
        cluster_id: u128,
        hosts: impl Iterator<Item = u64>,
    ) -> io::Result<Self> {
        let made = Self {
            tool: tool.to_owned(),
            dir: dir.join("secure"),
        };
        let digits = format!("{cluster_id:032x}");
        let parts = [0..8, 8..12, 12..16, 16..20, 20..32].map(|part| &digits[part]);
        let id = parts.join("-");
        made.run(&["cert", "init", "--cluster-id", &id]).await?;
        for host in hosts {
            made.run(&["cert", "node", &host.to_string()]).await?;
        }
        made.run(&["cert", "client", "admin"]).await?;
        let dialer = made.dialer("admin")?;
        *OWN.lock().unwrap_or_else(PoisonError::into_inner) =
            Some((dialer, made.of_client("admin")));
        Ok(made)
    }

    /// The folder of a host.
    pub(super) fn of_node(&self, id: u64) -> PathBuf {
        self.dir.join(format!("certs/node-{id}"))
    }

    /// The folder of an edge.
    pub(super) fn of_edge(&self, name: &str) -> PathBuf {
        self.dir.join(format!("certs/edge-{name}"))
    }

    /// The folder of a client.
    #[must_use]
    pub fn of_client(&self, name: &str) -> PathBuf {
        self.dir.join(format!("certs/client-{name}"))
    }

    /// Calls as a client.
    ///
    /// # Errors
    /// When it has no certificate.
    pub fn dialer(&self, name: &str) -> io::Result<Dialer> {
        Dialer::open(&self.of_client(name)).map_err(io::Error::other)
    }

    /// Has the operator's tool do something.
    ///
    /// # Errors
    /// When it cannot, with what it says.
    pub async fn run(&self, arguments: &[&str]) -> io::Result<()> {
        let mut command = Command::new(&self.tool);
        command.arg("--dir").arg(&self.dir).args(arguments);
        command.stdin(Stdio::null()).kill_on_drop(true);
        let done = tokio::time::timeout(COMMAND, command.output()).await??;
        if done.status.success() {
            return Ok(());
        }
        Err(io::Error::other(
            String::from_utf8_lossy(&done.stderr).into_owned(),
        ))
    }
}
