//! What every long-running service shares: its flags, probes, metrics listener and shutdown signal.

mod listener;
mod monitor;

use std::io;
use std::net::SocketAddr;

use tokio::net::TcpListener;
use tokio::signal::unix::{SignalKind, signal};
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

pub use self::monitor::Monitor;
use crate::logs;

// The flags of every service. A doc comment would replace the command's description in `--help`.
#[allow(missing_docs)]
#[derive(Clone, Debug, clap::Args)]
#[group(skip)]
#[non_exhaustive]
pub struct Flags {
    /// Serve /metrics, /healthz and /readyz over HTTP at this address.
    #[arg(long, value_name = "ADDRESS")]
    pub metrics: Option<SocketAddr>,
    /// Allow a --metrics address other than loopback. It has no TLS or authentication.
    #[arg(long)]
    pub metrics_public: bool,
    /// Format of the log on standard error.
    #[arg(long, value_enum, default_value_t, value_name = "FORMAT")]
    pub log_format: logs::Format,
}

/// Why a service cannot start. It never runs without the monitoring that was asked for.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// Other hosts could read the metrics.
    #[error(
        "--metrics: {0} is not a loopback address; add --metrics-public to serve it without TLS"
    )]
    NotLoopback(SocketAddr),
    /// The address cannot be bound.
    #[error("cannot listen on {0}: {1}")]
    Listen(SocketAddr, io::Error),
    /// The signal handlers cannot be installed.
    #[error("cannot wait for signals: {0}")]
    Signals(io::Error),
}

/// The background tasks of a service. They end when this is dropped.
pub struct Runtime {
    /// Cancelled by SIGTERM and SIGINT. The service then finishes its work in flight.
    pub stop: CancellationToken,
    /// What the listener reports.
    pub monitor: Monitor,
    tasks: JoinSet<()>,
}

impl Runtime {
    /// Binds the listener and installs the signal handlers.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn start(flags: &Flags) -> Result<Self, Error> {
        let mut runtime = Self {
            stop: CancellationToken::new(),
            monitor: Monitor::default(),
            tasks: JoinSet::new(),
        };
        if let Some(address) = flags.metrics {
            if !address.ip().is_loopback() && !flags.metrics_public {
                return Err(Error::NotLoopback(address));
            }
            let bound = TcpListener::bind(address)
                .await
                .map_err(|error| Error::Listen(address, error))?;
            runtime.spawn(listener::serve(bound, runtime.monitor.clone()));
        }
        for kind in [SignalKind::terminate(), SignalKind::interrupt()] {
            let mut signals = signal(kind).map_err(Error::Signals)?;
            let (stop, monitor) = (runtime.stop.clone(), runtime.monitor.clone());
            runtime.spawn(async move {
                signals.recv().await;
                monitor.report("shutdown", true);
                stop.cancel();
            });
        }
        Ok(runtime)
    }

    /// Runs a task for as long as the service.
    pub fn spawn(&mut self, task: impl Future<Output = ()> + Send + 'static) {
        self.tasks.spawn(task);
    }
}
