//! Carries client calls from a follower to the leader over the peer listener. The server layer decides what is forwarded.

use std::convert::Infallible;
use std::sync::Arc;
use std::task::{Context, Poll};

use arc_swap::ArcSwapOption;
use futures::future::{BoxFuture, FutureExt as _, ready};
use http::{Request, Response};
use tonic::Status;
use tonic::body::Body;
use tonic::metadata::MetadataMap;
use tonic::server::NamedService;

use super::channel::Channel;
use super::identity::Identity;
use super::network::Purpose;
use crate::{Handle, Member};

/// The gRPC path of every forwarded call. Metadata names the client's method, and the messages are that method's.
pub const PATH: &str = "/farthing.peer.v1.Forwarding/Call";

/// Serves a forwarded call.
pub(crate) type Handler =
    Box<dyn Fn(Request<Body>) -> BoxFuture<'static, Response<Body>> + Send + Sync>;

/// The receiving end.
#[derive(Clone)]
pub(crate) struct Inbox {
    pub identity: Identity,
    pub(crate) handler: Arc<ArcSwapOption<Handler>>,
}

/// Request extension: the node that forwarded the call.
#[derive(Clone, Copy)]
pub struct Sender(pub u64);

impl NamedService for Inbox {
    const NAME: &'static str = "farthing.peer.v1.Forwarding";
}

impl tower::Service<Request<Body>> for Inbox {
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Response<Body>, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, mut request: Request<Body>) -> Self::Future {
        let sender = self
            .identity
            .check(&MetadataMap::from_headers(request.headers().clone()));
        let status = match (sender, self.handler.load_full()) {
            (Ok(sender), Some(handler)) => {
                request.extensions_mut().insert(Sender(sender));
                return handler(request).map(Ok).boxed();
            }
            (Ok(_), None) => Status::unimplemented("this node is not serving clients"),
            (Err(status), _) => status,
        };
        ready(Ok(status.into_http())).boxed()
    }
}

impl Handle {
    /// Starts or stops serving forwarded calls.
    pub fn serve_forwarded(&self, handler: Option<Handler>) {
        self.network.forwarded.store(handler.map(Arc::new));
    }

    /// The forwarding channel to a node, and the metadata that it requires.
    pub fn forwarding(&self, id: u64, member: &Member) -> Option<(Channel, MetadataMap)> {
        let channel = self
            .network
            .channel(&member.peer_address, Purpose::Forwarding)
            .ok()?;
        Some((channel, self.network.request(id, ()).into_parts().0))
    }
}
