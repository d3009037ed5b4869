#![allow(clippy::unwrap_used)]

use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use openraft::network::RPCOption;
use openraft::raft::{AppendEntriesRequest, VoteRequest};
use openraft::{RaftNetworkFactory as _, RaftNetworkV2 as _};
use tokio::net::TcpListener;

use super::Connection;
use crate::adapter::backing::Backing;
use crate::adapter::clocks::SystemClock;
use crate::adapter::types::{Member, RaftVote};
use crate::recovery::claims::Claims;
use crate::transport::channel::Tcp;
use crate::transport::identity::Identity;
use crate::transport::network::Network;

/// The connection of node 1 to a voter.
async fn connection(voter: &TcpListener, dir: &Path, backing: Backing) -> Connection {
    let member = Member {
        client_address: String::new(),
        peer_address: voter.local_addr().unwrap().to_string(),
    };
    let identity = Identity {
        cluster_id: 7,
        node_id: 1,
    };
    let mut network = Network::new(
        identity,
        Arc::new(SystemClock),
        Arc::default(),
        Claims::open(dir).unwrap(),
        backing,
        Arc::new(Tcp::new(None)),
    );
    network.new_client(2, &member).await
}

/// Whether node 1, about to stand for election, calls a voter.
async fn calls_the_voter(backing: Backing) -> bool {
    let dir = tempfile::tempdir().unwrap();
    let voter = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let mut connection = connection(&voter, dir.path(), backing).await;
    let stands = VoteRequest::new(RaftVote::new(2, 1), None);
    tokio::select! {
        _ = voter.accept() => true,
        _ = connection.pre_vote(stands, RPCOption::new(Duration::from_secs(60))) => false,
    }
}

#[tokio::test]
async fn who_backs_another_candidate_asks_nobody_for_a_pre_vote() {
    let backing = || Backing::new(1, Duration::from_secs(3600));
    assert!(calls_the_voter(backing()).await);
    let for_another = backing();
    assert!(for_another.backs(3, None));
    assert!(!calls_the_voter(for_another).await);
}

#[tokio::test]
async fn streams_of_nothing_but_a_notice_are_opened_twenty_times_a_second_at_most() {
    let dir = tempfile::tempdir().unwrap();
    let voter = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let mut connection = connection(&voter, dir.path(), Backing::new(1, Duration::ZERO)).await;
    // Refused at once, so that all the time is that of waiting.
    drop(voter);
    let began = Instant::now();
    for _ in 0..11 {
        let notice = AppendEntriesRequest {
            vote: RaftVote::new(1, 1),
            prev_log_id: None,
            leader_commit: None,
            entries: vec![],
        };
        let option = RPCOption::new(Duration::from_secs(1));
        let opened = connection.stream_append(futures::stream::iter([notice]), option);
        assert!(opened.await.is_err());
    }
    assert!(began.elapsed() >= Duration::from_millis(500));
}
