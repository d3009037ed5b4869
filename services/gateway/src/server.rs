//! Accepts connections and bounds what each may hold.

use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use farthing_client::Client;
use farthing_client::edge::EdgeClient;
use farthing_listener::{TooFewFiles, room_for_connections};
use farthing_support::service::Monitor;
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio::time::{interval, sleep, timeout};
use tokio_io_timeout::TimeoutWriter;
use tokio_rustls::TlsAcceptor;
use tokio_util::either::Either;
use tokio_util::sync::CancellationToken;

use crate::routes;
use crate::scoring::{Scorer, ScoringRules, WhenDown};
use crate::sessions::Gateway;
use crate::tls::TlsFiles;

const HEAD_BYTES_MAX: usize = 16 << 10;
const RELOAD_INTERVAL: Duration = Duration::from_secs(60);
/// Three pools of up to 64 connections to the leader, and status connections to the other nodes.
const NODE_CONNECTIONS_MAX: usize = 256;
const LINGER: Duration = Duration::from_secs(1);

/// Settings of a gateway.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Config {
    /// Port 0 picks a free port.
    pub listen: SocketAddr,
    /// `None` serves plain HTTP.
    pub tls: Option<TlsFiles>,
    /// Allows plain HTTP on addresses other than loopback.
    pub allow_plaintext: bool,
    /// Further connections wait in the listen backlog. Event streams may use half.
    pub connections_max: usize,
    /// How long a client may idle, stop reading, or take to send a handshake, headers or a body.
    pub client_timeout: Duration,
    /// Logs every request under the target `access`.
    pub access_log: bool,
}

impl Config {
    /// Plain HTTP with the default limits.
    #[must_use]
    pub fn new(listen: SocketAddr) -> Self {
        Self {
            listen,
            tls: None,
            allow_plaintext: false,
            connections_max: 1024,
            access_log: false,
            client_timeout: Duration::from_secs(30),
        }
    }

    fn exposes_keys(&self) -> bool {
        self.tls.is_none() && !self.allow_plaintext && !self.listen.ip().is_loopback()
    }
}

/// Why a gateway cannot start.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// API keys would cross the network unencrypted.
    #[error("{0} is not a loopback address, and TLS is not configured")]
    Plaintext(SocketAddr),
    /// The certificate or key is unusable.
    #[error("cannot use the TLS file {0}")]
    Tls(String),
    /// The address cannot be bound.
    #[error("cannot listen on {0}: {1}")]
    Listen(SocketAddr, std::io::Error),
    /// The limit of open files is too low.
    #[error(transparent)]
    Files(#[from] TooFewFiles),
}

/// A gateway that is bound to its address.
pub struct Service {
    config: Config,
    listener: TcpListener,
    acceptor: Option<TlsAcceptor>,
    scorer: Scorer,
}

impl Service {
    /// Checks the settings and binds the address.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn bind(mut config: Config) -> Result<Self, Error> {
        let address = config.listen;
        if config.exposes_keys() {
            return Err(Error::Plaintext(address));
        }
        let acceptor = config.tls.as_ref().map(TlsFiles::load).transpose()?;
        config.connections_max =
            room_for_connections(config.connections_max, 0, NODE_CONNECTIONS_MAX)?;
        let failed = |error| Error::Listen(address, error);
        let listener = TcpListener::bind(address).await.map_err(failed)?;
        config.listen = listener.local_addr().map_err(failed)?;
        Ok(Self {
            config,
            listener,
            acceptor,
            scorer: Scorer::default(),
        })
    }

    /// Scores payments at this edge, within the deadline of its client. The edge must trust that client's certificate.
    #[must_use]
    pub fn with_scorer(mut self, edge: EdgeClient, when_down: WhenDown) -> Self {
        self.scorer.connect(edge, when_down);
        self
    }

    /// Sets which payments the scorer sees.
    #[must_use]
    pub fn with_scoring_rules(mut self, rules: ScoringRules) -> Self {
        self.scorer.rules = rules;
        self
    }

    /// The base URL, such as `http://127.0.0.1:8080`.
    #[must_use]
    pub fn url(&self) -> String {
        let scheme = if self.acceptor.is_some() {
            "https"
        } else {
            "http"
        };
        format!("{scheme}://{}", self.config.listen)
    }

    /// The limit of open connections. It is below [`Config::connections_max`] if the limit of open files requires that.
    #[must_use]
    pub fn connections_max(&self) -> usize {
        self.config.connections_max
    }

    /// Serves until `stop` is cancelled, then finishes the requests in flight. `client` needs no permissions.
    pub async fn run(self, client: Client, stop: CancellationToken) {
        self.run_monitored(client, stop, &Monitor::default()).await;
    }

    /// Like [`Service::run`], and reports readiness and metrics to `monitor`.
    pub async fn run_monitored(
        mut self,
        client: Client,
        stop: CancellationToken,
        monitor: &Monitor,
    ) {
        let scorer = std::mem::take(&mut self.scorer);
        let grace = client.deadline() + LINGER;
        let mut gateway = Gateway::new(client.clone(), &self.config, stop.clone());
        let mut registry = gateway.observer.registry();
        scorer.register(&mut registry);
        gateway.scorer = Arc::new(scorer);
        monitor.started(registry);
        let router = routes::api().into_router(Arc::new(gateway), monitor.probes());
        let readiness = monitor.watch("cluster", || client.check_ready());
        self.accept(router, stop, readiness, grace).await;
    }

    /// Serves other routes in place of the API, with the same TLS and connection limits. The console uses it.
    #[doc(hidden)]
    pub async fn run_router(self, router: Router, stop: CancellationToken) {
        self.accept(router, stop, std::future::pending(), LINGER)
            .await;
    }

    /// Accepts connections until `stop` or `ended`, and then gives them `grace` to finish.
    async fn accept(
        self,
        router: Router,
        stop: CancellationToken,
        ended: impl Future<Output = ()>,
        grace: Duration,
    ) {
        let Self {
            config,
            listener,
            mut acceptor,
            ..
        } = self;
        let mut ended = std::pin::pin!(ended);
        let mut connections = JoinSet::new();
        let mut reload = interval(RELOAD_INTERVAL);
        loop {
            tokio::select! {
                () = stop.cancelled() => break,
                () = &mut ended => break,
                Some(_) = connections.join_next() => {}
                _ = reload.tick() => match config.tls.as_ref().map(TlsFiles::load).transpose() {
                    Ok(loaded) => acceptor = loaded,
                    Err(error) => tracing::warn!("keeping the previous certificate: {error}"),
                },
                accepted = listener.accept(), if connections.len() < config.connections_max => match accepted {
                    Ok((socket, _)) => {
                        let (tls, stop) = (acceptor.clone(), stop.child_token());
                        connections.spawn(serve(socket, tls, router.clone(), config.client_timeout, stop));
                    }
                    Err(error) => {
                        tracing::warn!("cannot accept a connection: {error}");
                        sleep(Duration::from_millis(100)).await;
                    }
                },
            }
        }
        drop(listener);
        let _ = timeout(grace, async {
            while connections.join_next().await.is_some() {}
        })
        .await;
    }
}

async fn serve(
    socket: TcpStream,
    acceptor: Option<TlsAcceptor>,
    router: Router,
    client_timeout: Duration,
    stop: CancellationToken,
) {
    let _ = socket.set_nodelay(true);
    let mut socket = TimeoutWriter::new(socket);
    socket.set_timeout(Some(client_timeout));
    let socket = Box::pin(socket);
    let stream = match acceptor {
        None => Either::Left(socket),
        Some(acceptor) => match timeout(client_timeout, acceptor.accept(socket)).await {
            Ok(Ok(stream)) => Either::Right(stream),
            _ => return,
        },
    };
    let mut connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(client_timeout)
        .max_buf_size(HEAD_BYTES_MAX)
        .serve_connection(TokioIo::new(stream), TowerToHyperService::new(router));
    if stop.run_until_cancelled(&mut connection).await.is_none() {
        Pin::new(&mut connection).graceful_shutdown();
        let _ = (&mut connection).await;
    }
    // Closing a socket with unread input resets it, and the client would lose the response that refused its upload.
    let mut stream = connection.into_parts().io.into_inner();
    let _ = timeout(LINGER, tokio::io::copy(&mut stream, &mut tokio::io::sink())).await;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plaintext_beyond_loopback_must_be_allowed() {
        for (address, exposed) in [
            ("127.0.0.1:0", false),
            ("[::1]:0", false),
            ("0.0.0.0:0", true),
            ("[::]:0", true),
        ] {
            let mut config = Config::new(address.parse().unwrap());
            assert_eq!(config.exposes_keys(), exposed, "{address}");
            config.allow_plaintext = true;
            assert!(!config.exposes_keys(), "{address}");
        }
    }
}
