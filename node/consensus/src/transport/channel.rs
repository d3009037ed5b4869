//! How calls reach a peer: HTTP/2 over TCP in a node, whatever a simulator has instead.

use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use farthing_tls::Dialer;
use http::Uri;
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;
use tokio::runtime::Handle;
use tonic::body::Body;
use tonic::transport::{self, Endpoint};
use tower::util::BoxCloneSyncService;
use tower::{ServiceExt as _, service_fn};

use super::names::{Addresses, Name, Names};
use super::network::{CONNECTION_WINDOW_BYTES, STREAM_WINDOW_BYTES};

/// Why a call did not get through.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct CallError(#[source] pub Box<dyn std::error::Error + Send + Sync>);

/// Takes gRPC calls as HTTP requests: towards a peer, or as the peers' side of this node.
pub type Channel = BoxCloneSyncService<http::Request<Body>, http::Response<Body>, CallError>;

/// Makes channels to peers.
pub trait Dial: Send + Sync + 'static {
    /// A channel to the node that listens at `address`; it connects when it is first used, and again when it must.
    ///
    /// # Errors
    /// When that is no address.
    fn dial(&self, address: &str) -> Result<Channel, String>;
}

/// HTTP/2 over TCP.
#[derive(Debug, Clone)]
pub struct Tcp {
    /// Speaks TLS as this node; plaintext without it.
    tls: Option<Dialer>,
    names: Arc<Names>,
}

impl Tcp {
    /// Without a dialer, it uses plaintext.
    #[must_use]
    pub fn new(tls: Option<Dialer>) -> Self {
        Self {
            tls,
            names: Arc::default(),
        }
    }

    /// A channel to the first of these addresses that accepts a connection.
    fn channel(&self, endpoint: &Endpoint, addresses: Addresses) -> transport::Channel {
        match self.tls.clone() {
            Some(dialer) => endpoint.connect_with_connector_lazy(service_fn(move |_: Uri| {
                let (dialer, addresses) = (dialer.clone(), Arc::clone(&addresses));
                async move { dialer.connect(&*addresses).await.map(TokioIo::new) }
            })),
            None => endpoint.connect_with_connector_lazy(service_fn(move |_: Uri| {
                let addresses = Arc::clone(&addresses);
                async move {
                    let stream = TcpStream::connect(&*addresses).await?;
                    stream.set_nodelay(true).map(|()| TokioIo::new(stream))
                }
            })),
        }
    }
}

/// A peer that has a host name.
struct Named {
    tcp: Tcp,
    endpoint: Endpoint,
    name: Arc<Name>,
    /// Where its connections run, whichever task calls.
    runtime: Handle,
    current: Mutex<Option<(Addresses, transport::Channel)>>,
}

impl Named {
    /// A name that has moved gets a new connection, because another node may have its old address.
    async fn channel(&self) -> io::Result<transport::Channel> {
        let addresses = self.name.addresses().await?;
        let mut current = self.current.lock().unwrap_or_else(PoisonError::into_inner);
        current.take_if(|(known, _)| *known != addresses);
        let (_, channel) = current.get_or_insert_with(|| {
            let _entered = self.runtime.enter();
            let channel = self.tcp.channel(&self.endpoint, Arc::clone(&addresses));
            (addresses, channel)
        });
        Ok(channel.clone())
    }
}

fn call_error(error: impl std::error::Error + Send + Sync + 'static) -> CallError {
    CallError(error.into())
}

impl Dial for Tcp {
    fn dial(&self, address: &str) -> Result<Channel, String> {
        let endpoint = Endpoint::from_shared(format!("http://{address}"))
            .map_err(|error| format!("invalid address {address}: {error}"))?
            .connect_timeout(Duration::from_secs(1))
            .initial_stream_window_size(STREAM_WINDOW_BYTES)
            .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
            .http2_adaptive_window(false)
            .keep_alive_while_idle(true)
            .http2_keep_alive_interval(Duration::from_secs(1))
            .keep_alive_timeout(Duration::from_secs(2));
        if let Ok(address) = address.parse::<SocketAddr>() {
            let channel = self.channel(&endpoint, [address].into());
            return Ok(Channel::new(channel.map_err(call_error)));
        }
        let named = Arc::new(Named {
            tcp: self.clone(),
            endpoint,
            name: self.names.get(address),
            runtime: Handle::current(),
            current: Mutex::default(),
        });
        Ok(Channel::new(service_fn(move |request| {
            let named = Arc::clone(&named);
            async move {
                let channel = named.channel().await.map_err(call_error)?;
                channel.oneshot(request).await.map_err(call_error)
            }
        })))
    }
}
