//! The end that calls: a node, an edge or a client, that shows who it is and accepts nobody but nodes of its cluster, or
//! nobody but its edges.

use std::fmt;
use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use http::Uri;
use hyper_util::rt::TokioIo;
use rustls::ClientConfig;
use rustls::client::{Resumption, WebPkiServerVerifier};
use rustls::pki_types::ServerName;
use rustls::version::TLS13;
use tokio::io::AsyncBufReadExt as _;
use tokio::net::{TcpStream, ToSocketAddrs};
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tower::util::BoxCloneSyncService;

use crate::credentials::{Credentials, Error, Stamp, Usage, provider, unfit};
use crate::identity::{Identity, Principal};
use crate::revocation::Verifiers;
use crate::words::explain;

/// The name that every node's certificate has among its alternative names: a node's address may change, and proxies have
/// others, so callers ask for this one wherever they connect.
pub const NODE_NAME: &str = "node.farthing.internal";
/// The same of edges. No certificate has both.
pub const EDGE_NAME: &str = "edge.farthing.internal";

/// A server that refuses a certificate says so only after the handshake, which is over for the caller by then (RFC 8446,
/// section 4.4.2.4). Servers of HTTP/2 speak first, so the caller waits for their first words, or for so long.
const FIRST_WORDS_WITHIN: Duration = Duration::from_millis(250);

/// Opens connections to nodes, or to edges. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Dialer {
    /// `None` for certificates from memory.
    folder: Option<Arc<Path>>,
    is_pinned: bool,
    step_timeout: Option<Duration>,
    to_edges: bool,
    current: Arc<Mutex<Arc<Current>>>,
}

#[derive(Debug)]
struct Current {
    stamp: Stamp,
    identity: Identity,
    config: Arc<ClientConfig>,
}

/// Why there is no connection.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct Refused(String);

fn refused(why: impl fmt::Display) -> io::Error {
    io::Error::new(io::ErrorKind::PermissionDenied, Refused(why.to_string()))
}

impl Dialer {
    /// Reads the caller's folder.
    ///
    /// # Errors
    /// What is wrong with the folder: a file, or a certificate that has expired or is not fit to call with.
    pub fn open(folder: &Path) -> Result<Self, Error> {
        Ok(Self::new(Some(folder.into()), Current::read(folder)?))
    }

    /// Uses the contents of `ca.pem`, `certificate.pem` and `key.pem` from memory.
    ///
    /// # Errors
    /// As [`Dialer::open`].
    pub fn from_pem(ca: &[u8], certificate: &[u8], key: &[u8]) -> Result<Self, Error> {
        let source = Path::new("(in memory)");
        let credentials = Credentials::parse(source, ca, certificate, key)?;
        Ok(Self::new(
            None,
            Current::new(source, Stamp::default(), credentials)?,
        ))
    }

    fn new(folder: Option<Arc<Path>>, current: Current) -> Self {
        Self {
            folder,
            is_pinned: false,
            step_timeout: None,
            to_edges: false,
            current: Arc::new(Mutex::new(Arc::new(current))),
        }
    }

    /// Reloads only certificates of the same principal. Idempotency keys belong to a principal, so a retry as another would pay again.
    #[must_use]
    pub fn pinned(self) -> Self {
        Self {
            is_pinned: true,
            ..self
        }
    }

    /// Limits the TCP and TLS handshakes separately, so that a silent server fails quickly and a distant one still connects.
    #[must_use]
    pub fn with_step_timeout(self, timeout: Duration) -> Self {
        Self {
            step_timeout: Some(timeout),
            ..self
        }
    }

    /// The same caller, who calls edges now and accepts no nodes.
    #[must_use]
    pub fn to_edges(self) -> Self {
        Self {
            to_edges: true,
            ..self
        }
    }

    /// Who calls.
    #[must_use]
    pub fn identity(&self) -> Identity {
        self.current().identity.clone()
    }

    /// Connects to a node, by `host:port` or by its addresses, with the certificates as they are now.
    ///
    /// # Errors
    /// When nobody is there, or either end does not accept the other.
    pub async fn connect(&self, address: impl ToSocketAddrs) -> io::Result<TlsStream<TcpStream>> {
        let stream = self.step(TcpStream::connect(address)).await?;
        stream.set_nodelay(true)?;
        let current = self.read_again().await;
        let name = if self.to_edges { EDGE_NAME } else { NODE_NAME };
        let name = ServerName::try_from(name).map_err(refused)?;
        let connector = TlsConnector::from(Arc::clone(&current.config));
        let meant = |error: io::Error| explain(&error).map_or(error, refused);
        let mut stream = self
            .step(connector.connect(name, stream))
            .await
            .map_err(meant)?;
        check_other(&current.identity, self.to_edges, &stream)?;
        match tokio::time::timeout(FIRST_WORDS_WITHIN, stream.fill_buf()).await {
            Ok(Err(error)) => return Err(meant(error)),
            Ok(Ok([])) => return Err(refused("the node closed the connection")),
            Ok(Ok(_)) | Err(_) => {}
        }
        Ok(stream)
    }

    /// The same for a channel that is given its connections.
    #[must_use]
    pub fn connector(&self) -> BoxCloneSyncService<Uri, TokioIo<TlsStream<TcpStream>>, io::Error> {
        let dialer = self.clone();
        BoxCloneSyncService::new(tower::service_fn(move |uri: Uri| {
            let dialer = dialer.clone();
            async move {
                let address = uri
                    .authority()
                    .ok_or_else(|| refused("there is no address"))?;
                dialer.connect(address.as_str()).await.map(TokioIo::new)
            }
        }))
    }

    async fn step<T>(&self, step: impl Future<Output = io::Result<T>>) -> io::Result<T> {
        let Some(limit) = self.step_timeout else {
            return step.await;
        };
        tokio::time::timeout(limit, step).await.map_err(|_| {
            io::Error::new(
                io::ErrorKind::TimedOut,
                format!("connection timed out after {limit:?}"),
            )
        })?
    }

    fn current(&self) -> Arc<Current> {
        let current = self.current.lock();
        Arc::clone(&current.unwrap_or_else(PoisonError::into_inner))
    }

    /// What the files say; what they said before, while they cannot be used.
    async fn read_again(&self) -> Arc<Current> {
        let before = self.current();
        let Some(folder) = self.folder.clone() else {
            return before;
        };
        let stamp = before.stamp;
        let read = tokio::task::spawn_blocking(move || {
            (Stamp::of(&folder) != stamp).then(|| Current::read(&folder))
        });
        match read.await {
            Ok(Some(Ok(current)))
                if self.is_pinned && current.identity.principal != before.identity.principal =>
            {
                tracing::warn!(
                    found = %current.identity.principal,
                    expected = %before.identity.principal,
                    "the certificate files name another principal; using the previous certificate"
                );
                before
            }
            Ok(Some(Ok(current))) => {
                let current = Arc::new(current);
                let mut known = self.current.lock().unwrap_or_else(PoisonError::into_inner);
                *known = Arc::clone(&current);
                current
            }
            Ok(Some(Err(error))) => {
                tracing::warn!(%error, "cannot reload certificates; using the previous ones");
                before
            }
            Ok(None) | Err(_) => before,
        }
    }
}

/// A certificate of the right authority may still be another cluster's.
fn check_other(own: &Identity, is_edge: bool, stream: &TlsStream<TcpStream>) -> io::Result<()> {
    let (_, session) = stream.get_ref();
    let certificate = session.peer_certificates().and_then(<[_]>::first);
    let certificate = certificate.ok_or_else(|| refused("the node presented no certificate"))?;
    let found = Identity::of(certificate).map_err(refused)?;
    let is_right = match found.principal {
        Principal::Node(_) => !is_edge,
        Principal::Edge(_) => is_edge,
        Principal::Client(_) => false,
    };
    if found.cluster_id != own.cluster_id || !is_right {
        let expected = if is_edge { "edge" } else { "node" };
        return Err(refused(format!(
            "the server is {found}, expected this cluster's {expected}"
        )));
    }
    Ok(())
}

impl Current {
    fn read(folder: &Path) -> Result<Self, Error> {
        // Before the files: should they change meanwhile, the next connection reads them again.
        let stamp = Stamp::of(folder);
        Self::new(folder, stamp, Credentials::read(folder)?)
    }

    fn new(folder: &Path, stamp: Stamp, credentials: Credentials) -> Result<Self, Error> {
        credentials.check(Usage::Client, Duration::ZERO)?;
        let wrong = |why: &dyn fmt::Display| Error {
            path: folder.to_owned(),
            why: why.to_string(),
        };
        let provider = provider();
        let nodes = Verifiers::new(&credentials.revoked, |list| {
            WebPkiServerVerifier::builder_with_provider(
                Arc::clone(&credentials.roots),
                Arc::clone(&provider),
            )
            .with_crls(list)
            .allow_unknown_revocation_status()
            .build()
        });
        let mut config = ClientConfig::builder_with_provider(provider)
            .with_protocol_versions(&[&TLS13])
            .map_err(|error| wrong(&error))?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(nodes.map_err(|error| wrong(&error))?))
            .with_client_auth_cert(credentials.chain, credentials.key)
            .map_err(|error| unfit(folder, &error))?;
        config.alpn_protocols = vec![b"h2".to_vec()];
        config.resumption = Resumption::disabled();
        Ok(Self {
            stamp,
            identity: credentials.identity,
            config: Arc::new(config),
        })
    }
}
