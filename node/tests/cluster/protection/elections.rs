//! Two candidates at the same moment would split the votes, and writes would wait for one more election timeout.

use std::time::{Duration, Instant};

use farthing_proto::peer::v1::peer_client::PeerClient;
use farthing_proto::peer::v1::{LogId, Vote, VoteRequest};

use super::as_peer;
use crate::support::{Client, Cluster, eventually};

const HEARTBEAT: Duration = Duration::from_millis(100);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn of_two_candidates_at_the_same_moment_only_the_first_hears_yes() {
    let cluster = Cluster::start(3);
    let voter = cluster.leader().await;
    let gone: Vec<_> = cluster.others(voter.id).collect();
    gone.iter().for_each(|node| node.kill());
    let peer = PeerClient::new(Client::new(&voter.peer_address).channel());
    let is_backed = async |from: u64| {
        let stands = VoteRequest {
            vote: Some(Vote {
                term: 1_001,
                node: from,
                committed: false,
            }),
            last_log_id: Some(LogId {
                term: 1_000,
                index: 1_000,
            }),
            leadership_transfer: false,
        };
        let request = as_peer(&cluster, from, voter, stands);
        let reply = peer.clone().pre_vote(request).await;
        reply.unwrap().into_inner().granted
    };
    for (first, second) in [(gone[0].id, gone[1].id), (gone[1].id, gone[0].id)] {
        let both = eventually("a yes, and the next question soon enough", || async {
            tokio::time::sleep(HEARTBEAT).await;
            let began = Instant::now();
            let answers = (is_backed(first).await, is_backed(second).await);
            (answers.0 && began.elapsed() < HEARTBEAT).then_some(answers.1)
        })
        .await;
        assert!(!both, "{first} and {second} would both stand");
    }
}
