//! Changes of members.

use std::time::Duration;

use farthing_proto::packed::transfers_section;
use farthing_proto::v1;
use farthing_proto::v1::admin_client::AdminClient;

use crate::support::{Client, Cluster, Refusal, eventually, free_address, packed_transfer};

/// A learner that nobody runs yet: it need not be there to be counted.
async fn learner(client: &Client) -> u64 {
    let mut admin = AdminClient::new(client.channel());
    let allotted = admin.allot_node_id(client.request(v1::AllotNodeIdRequest {}));
    let node_id = allotted.await.unwrap().into_inner().node_id;
    let request = v1::AddLearnerRequest {
        node_id,
        client_address: "127.0.0.1:1".into(),
        peer_address: free_address(),
    };
    admin.add_learner(client.request(request)).await.unwrap();
    node_id
}

/// Starts the node that the cluster has been told of.
async fn run(cluster: &mut Cluster, client: &Client, id: u64) -> Client {
    let members = client.status().await.unwrap().members;
    let member = members.iter().find(|it| it.id == id).unwrap();
    cluster.join(id, &member.peer_address).client()
}

async fn change(client: &Client, add: &[u64], remove: &[u64]) {
    eventually("the voters change", || async {
        let voters = v1::ChangeVotersRequest {
            add: add.to_vec(),
            remove: remove.to_vec(),
        };
        let mut admin = AdminClient::new(client.channel());
        admin.change_voters(client.request(voters)).await.ok()
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_learner_that_never_answered_gets_no_vote_however_short_the_log_is() {
    let mut cluster = Cluster::start(3);
    let client = cluster.leader_client().await;
    let id = learner(&client).await;
    let voters = v1::ChangeVotersRequest {
        add: vec![id],
        remove: vec![],
    };
    let mut admin = AdminClient::new(client.channel());
    let refused = admin.change_voters(client.request(voters)).await;
    let refused = refused.unwrap_err();
    Refusal::expect(&refused, tonic::Code::FailedPrecondition, "MEMBER_BEHIND");

    // Two of three elect; two of four would not, and the fourth cannot help before there is a leader.
    let lost = cluster.leader().await;
    lost.kill();
    let client = cluster.leader_other_than(lost.id).await.client();
    run(&mut cluster, &client, id).await;
    change(&client, &[id], &[]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_operators_at_once_do_not_undo_each_other() {
    let mut cluster = Cluster::start(3);
    let client = cluster.leader_client().await;
    for later in farthing_testkit::sized(vec![5, 20], vec![5, 10, 15, 20, 30]) {
        let (first, second) = (learner(&client).await, learner(&client).await);
        for id in [first, second] {
            let joined = run(&mut cluster, &client, id).await;
            eventually("it has some of the log", || async {
                let status = joined.status().await.ok();
                status.filter(|it| it.applied_index > 0)
            })
            .await;
        }
        let (one, other) = ([first], [second]);
        tokio::join!(change(&client, &one, &[]), async {
            tokio::time::sleep(Duration::from_millis(later)).await;
            change(&client, &other, &[]).await;
        });
        let members = client.status().await.unwrap().members;
        let votes = |id| {
            let mut members = members.iter();
            members.any(|it| it.id == id && it.role() == v1::MemberRole::Voter)
        };
        assert!(votes(first) && votes(second), "{later} ms: {members:?}");
        change(&client, &[], &[first, second]).await;
        cluster.node(first).kill();
        cluster.node(second).kill();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_last_voters_stay() {
    let cluster = Cluster::start(3);
    let client = cluster.leader_client().await;
    let voters = v1::ChangeVotersRequest {
        add: vec![],
        remove: vec![1, 2, 3],
    };
    let mut admin = AdminClient::new(client.channel());
    let refused = admin.change_voters(client.request(voters)).await;
    let refused = refused.unwrap_err();
    assert_eq!(refused.code(), tonic::Code::InvalidArgument, "{refused}");
    assert_eq!(client.status().await.unwrap().members.len(), 3);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_learner_gets_a_new_snapshot_instead_of_one_with_much_log_behind_it() {
    let mut cluster = Cluster::start_with(1, &[("--log-keep-bytes", "33554432")]);
    let client = cluster.leader_client().await;
    let (ledger, debit, credit) = client.two_accounts().await;
    let write_megabytes = async |count| {
        for _ in 0..count {
            let transfers = (0..8_000).map(|_| packed_transfer(debit, credit, 1, ledger));
            let section = transfers_section(&transfers.collect::<Vec<_>>());
            client.submit(vec![section]).await.unwrap();
        }
    };
    write_megabytes(28).await;
    let stale = client.snapshot().await.unwrap();
    write_megabytes(18).await;
    let before = eventually("the log is purged", || async {
        client.status().await.ok().filter(|it| it.purged_index > 0)
    })
    .await;
    assert!(before.snapshot_index < stale + 18, "{before:?}");

    let id = learner(&client).await;
    let joined = run(&mut cluster, &client, id).await;
    cluster.converge().await;
    let received = eventually("it tells of its snapshot", || async {
        joined
            .status()
            .await
            .ok()
            .filter(|it| it.snapshot_index > 0)
    })
    .await;
    assert!(received.snapshot_index >= stale + 18, "{received:?}");
}
