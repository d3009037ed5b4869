//! Serves probes and metrics. Its clients cannot use up the service's file descriptors.

use std::collections::VecDeque;
use std::time::Duration;

use axum::routing::get;
use hyper::server::conn::http1;
use hyper_util::rt::TokioIo;
use hyper_util::service::TowerToHyperService;
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};

use super::Monitor;
use crate::metrics::CONTENT_TYPE;

const CONNECTIONS_MAX: usize = 64;
const TIMEOUT: Duration = Duration::from_secs(10);

pub(super) async fn serve(listener: TcpListener, monitor: Monitor) {
    let probes = monitor.probes::<()>();
    let router = probes.route(
        "/metrics",
        get(move || async move { ([("content-type", CONTENT_TYPE)], monitor.page()) }),
    );
    let mut open = VecDeque::<JoinHandle<_>>::new();
    loop {
        let Ok((socket, _)) = listener.accept().await else {
            sleep(Duration::from_millis(100)).await;
            continue;
        };
        open.retain(|connection| !connection.is_finished());
        // Idle connections must not keep a liveness probe waiting.
        if open.len() == CONNECTIONS_MAX
            && let Some(oldest) = open.pop_front()
        {
            oldest.abort();
        }
        let service = TowerToHyperService::new(router.clone());
        let connection = http1::Builder::new()
            .keep_alive(false)
            .serve_connection(TokioIo::new(socket), service);
        open.push_back(tokio::spawn(timeout(TIMEOUT, connection)));
    }
}
