#![allow(clippy::unwrap_used)]

use std::sync::Arc;
use std::time::Duration;

use openraft::network::RPCOption;
use openraft::raft::VoteRequest;
use openraft::{RaftNetworkFactory as _, RaftNetworkV2 as _};

use crate::consensus::backing::Backing;
use crate::consensus::channel::Tcp;
use crate::consensus::claims::Claims;
use crate::consensus::clocks::SystemClock;
use crate::consensus::identity::Identity;
use crate::consensus::network::Network;
use crate::consensus::types::{Member, RaftVote};

/// Whether node 1, about to stand for election, calls a voter.
async fn calls_the_voter(backing: Backing) -> bool {
    let dir = tempfile::tempdir().unwrap();
    let voter = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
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
        Claims::open(dir.path()).unwrap(),
        backing,
        Arc::new(Tcp { tls: None }),
    );
    let mut connection = network.new_client(2, &member).await;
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
