//! A listener in front of one node's listener: every connection to the node goes through it and is broken there.

use std::io;
use std::net::SocketAddr;

use farthing_proxy::Proxy;
use farthing_proxy::owner::{Owner, Pids};
use tokio::net::TcpListener;

use super::connections::own_source;
use super::links::{CLIENTS, Links};

/// Who may connect through it.
#[derive(Clone, Debug)]
pub(super) enum Sources {
    /// The harness's own clients, and edges, told apart by their processes.
    Clients(Pids),
    /// The other nodes, told apart by their processes.
    Nodes(Pids),
}

/// Listens at `here` and forwards to `node`'s listener at `there`.
pub(super) async fn start(
    here: SocketAddr,
    there: SocketAddr,
    node: u64,
    sources: Sources,
    links: &Links,
) -> io::Result<Proxy> {
    let (listener, table) = (TcpListener::bind(here).await?, links.subscribe());
    let identify = move |source, target| caller(sources.clone(), source, target);
    // No limit here: the node's own connection limits are under test.
    let proxy = Proxy::spawn(listener, there, node, usize::MAX, table, identify);
    Ok(proxy)
}

async fn caller(sources: Sources, source: SocketAddr, target: SocketAddr) -> Option<u64> {
    let (pids, fallback) = match sources {
        Sources::Clients(_) if own_source(target) == Some(source.ip()) => return Some(CLIENTS),
        Sources::Clients(edges) => (edges, Some(CLIENTS)),
        // An unknown peer is a node that exited after it connected.
        Sources::Nodes(nodes) => (nodes, None),
    };
    match pids.owner(source, target).await {
        Owner::Known(host) => Some(host),
        Owner::Stranger | Owner::NotListed => fallback,
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)] // a failure is a panic here

    use std::time::Duration;

    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpStream;
    use tokio::time::{Instant, timeout};

    use super::*;

    /// A node that answers what it is told, and a client that reaches it through a proxy.
    async fn echo(links: &Links) -> (Proxy, TcpStream) {
        let node = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let there = node.local_addr().unwrap();
        tokio::spawn(async move {
            while let Ok((stream, _)) = node.accept().await {
                let (mut read, mut write) = stream.into_split();
                tokio::spawn(async move { tokio::io::copy(&mut read, &mut write).await });
            }
        });
        let here = SocketAddr::from(([127, 0, 0, 1], farthing_testkit::servers::free_port()));
        let proxy = start(here, there, 1, Sources::Clients(Pids::default()), links)
            .await
            .unwrap();
        (proxy, TcpStream::connect(here).await.unwrap())
    }

    async fn answers(stream: &mut TcpStream, within: Duration) -> bool {
        let mut byte = [0];
        let read = timeout(within, stream.read_exact(&mut byte)).await;
        matches!(read, Ok(Ok(_)))
    }

    #[tokio::test]
    async fn a_cut_holds_bytes_back_one_way_until_it_is_healed() {
        let soon = Duration::from_secs(5);
        for (from, to) in [(CLIENTS, 1), (1, CLIENTS)] {
            let links = Links::new(1, 0, None);
            let (_proxy, mut stream) = echo(&links).await;
            stream.write_all(b"a").await.unwrap();
            assert!(answers(&mut stream, soon).await);
            links.change(from, to, |link| link.cut = true);
            stream.write_all(b"b").await.unwrap();
            assert!(!answers(&mut stream, Duration::from_millis(200)).await);
            links.heal();
            assert!(answers(&mut stream, soon).await, "TCP sends again");
        }
    }

    #[tokio::test]
    async fn the_harness_is_known_by_its_address_and_an_edge_by_its_process() {
        const EDGE: u64 = 2;
        let links = Links::new(2, 0, None);
        links.change(EDGE, 1, |link| link.cut = true);
        let node = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let free = std::net::TcpListener::bind("127.0.0.2:0").unwrap();
        let (here, there) = (free.local_addr().unwrap(), node.local_addr().unwrap());
        drop(free);
        // Looked up, every connection of this test is the edge's.
        let edges = Pids::default();
        edges.set(EDGE, std::process::id());
        let proxy = start(here, there, 1, Sources::Clients(edges), &links);
        let _proxy = proxy.await.unwrap();

        let _edge = TcpStream::connect(here).await.unwrap();
        let passed = timeout(Duration::from_millis(500), node.accept()).await;
        assert!(passed.is_err(), "the edge is cut off");
        let soon = Duration::from_secs(5);
        let _own = crate::hosts::open(here, soon).await.unwrap();
        assert!(timeout(soon, node.accept()).await.is_ok());
    }

    #[tokio::test]
    async fn bytes_take_their_time_and_a_reset_ends_the_connection() {
        let links = Links::new(1, 0, None);
        let (_proxy, mut stream) = echo(&links).await;
        let delay = Duration::from_millis(150);
        links.change(CLIENTS, 1, |link| link.delay = delay);
        links.change(1, CLIENTS, |link| link.delay = delay);
        let began = Instant::now();
        stream.write_all(b"a").await.unwrap();
        assert!(answers(&mut stream, Duration::from_secs(5)).await);
        assert!(began.elapsed() >= 2 * delay, "{:?}", began.elapsed());
        links.reset(1, CLIENTS);
        let mut rest = Vec::new();
        let ended = timeout(Duration::from_secs(5), stream.read_to_end(&mut rest)).await;
        assert!(ended.is_ok(), "the connection is still open");
    }
}
