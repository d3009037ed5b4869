//! A TCP proxy that injects partitions, delay, loss and resets, for the chaos harness. It does not parse the
//! traffic and depends on no other Farthing crate. Start reading at [`Proxy::spawn`].

mod faults;
pub mod owner;
mod pipe;

use std::io;
use std::net::SocketAddr;

use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::{AbortHandle, JoinSet};

pub use self::faults::{Faults, Link};
use self::pipe::{Way, carry};

/// A proxy in front of one listener. Dropping it closes all its connections.
#[derive(Debug)]
pub struct Proxy {
    task: AbortHandle,
}

impl Proxy {
    /// Forwards connections to `backend`, which belongs to `host`. Connections beyond `connections_max` are closed.
    ///
    /// `identify` maps a connection's source and target addresses to the calling host. `None` closes the connection.
    #[must_use]
    pub fn spawn<F: Future<Output = Option<u64>> + Send + 'static>(
        listener: TcpListener,
        backend: SocketAddr,
        host: u64,
        connections_max: usize,
        faults: watch::Receiver<impl Faults>,
        identify: impl Fn(SocketAddr, SocketAddr) -> F + Send + 'static,
    ) -> Self {
        let serve = async move {
            let mut connections = JoinSet::new();
            loop {
                let accepted = listener.accept().await;
                while connections.try_join_next().is_some() {}
                if let Ok((near, source)) = accepted
                    && let Ok(target) = near.local_addr()
                    && connections.len() < connections_max
                {
                    let caller = identify(source, target);
                    connections.spawn(relay(near, backend, caller, host, faults.clone()));
                }
            }
        };
        let task = tokio::spawn(serve).abort_handle();
        Self { task }
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn relay<T: Faults>(
    near: TcpStream,
    backend: SocketAddr,
    caller: impl Future<Output = Option<u64>>,
    to: u64,
    mut faults: watch::Receiver<T>,
) -> io::Result<()> {
    let from = caller.await.ok_or(io::ErrorKind::NotFound)?;
    // A handshake needs both directions.
    let open = |faults: &T| !faults.link(from, to).cut && !faults.link(to, from).cut;
    if faults.wait_for(open).await.is_err() {
        return Ok(());
    }
    let far = TcpStream::connect(backend).await?;
    let _ = (near.set_nodelay(true), far.set_nodelay(true));
    let (near_read, near_write) = near.into_split();
    let (far_read, far_write) = far.into_split();
    let forward = carry(near_read, far_write, Way { from, to }, faults.clone());
    let back = carry(far_read, near_write, Way { from: to, to: from }, faults);
    // A clean end of one direction leaves the other open. An error closes both.
    tokio::try_join!(forward, back)?;
    Ok(())
}
