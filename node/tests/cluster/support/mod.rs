//! Real nodes as processes on loopback, and clients that know nothing but the wire.
//!
//! The tests see what a user sees: a binary, its flags, its ready line, its exit code, its gRPC. They call it by the
//! generated clients, never by the SDK, so that a fault of one cannot hide behind the other. Start reading at
//! [`Cluster`], then [`Client`].
//!
//! The binary is the one of this build; `FARTHING_NODE_BIN` names another.

mod client;
mod cluster;
mod items;
mod node;
mod process;
mod raw;
mod refusal;

pub(crate) use client::Client;
pub(crate) use cluster::Cluster;
pub(crate) use farthing_testkit::port::free_address;
pub(crate) use items::{
    account, delete_record, fresh_id, fresh_ledger, ledger, packed_account, packed_transfer,
    pending, post, record, transfer, uuid, void,
};
pub(crate) use node::Node;
pub(crate) use process::{Exit, binary, run_to_exit};
pub(crate) use raw::{RawAnswer, RawCall, frame};
pub(crate) use refusal::Refusal;

use std::time::{Duration, Instant};

use tonic::{Code, Status};

/// Longest wait for anything that has to happen by itself; far above what it takes, because machines that test are
/// busy.
pub(crate) const PATIENCE: Duration = Duration::from_secs(30);

/// Repeats a call that fails as calls may during an election or a stall. Any other error fails the test.
pub(crate) async fn answered<T, F>(mut call: impl FnMut() -> F) -> T
where
    F: Future<Output = Result<T, Status>>,
{
    let began = Instant::now();
    loop {
        let status = match call().await {
            Ok(answer) => return answer,
            Err(status) => status,
        };
        // Tonic reports its own timeout as `Cancelled`.
        let is_transient = matches!(
            status.code(),
            Code::Unavailable | Code::DeadlineExceeded | Code::Cancelled
        );
        assert!(is_transient && began.elapsed() < PATIENCE, "{status:?}");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

/// Looks again and again until `look` sees what it waits for.
pub(crate) async fn eventually<T, F>(what: &str, mut look: impl FnMut() -> F) -> T
where
    F: Future<Output = Option<T>>,
{
    let began = Instant::now();
    loop {
        if let Some(seen) = look().await {
            return seen;
        }
        assert!(
            began.elapsed() < PATIENCE,
            "waited {PATIENCE:?} in vain: {what}"
        );
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}
