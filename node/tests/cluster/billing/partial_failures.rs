//! Billing on nodes that are cut off, have wrong clocks, or have full or hung disks.

mod clocks;
mod transfers;

use std::time::{Duration, Instant};

use farthing_proto::access::{NAMESPACE, Verb};
use farthing_proto::v1::events_client::EventsClient;
use farthing_proto::v1::{StreamAction as Action, StreamChange};
use tokio::time::sleep;
use tonic::Code;

use super::api_keys::{grant, identify, issue, record_name};
use super::streams::{change, send};
use super::*;
use crate::protection::full_disks::{self, alarmed};
use crate::support::{delete_record, eventually, free_address, transfer};

const TWO_DAYS_MS: &str = "172800000";

async fn revoke(admin: &Client, key: &str) {
    let deletion = delete_record(NAMESPACE, record_name(key).as_bytes());
    assert_eq!(admin.write_records(&[deletion]).await.unwrap()[0].status, 0);
}

/// Asserts that a stream of 1.00 a second pays for the time that really passes.
async fn assert_fair_stream(cluster: &Cluster, meanwhile: impl Future<Output = ()>) {
    let open = StreamChange {
        amount: "1000".into(),
        rate: "1".into(),
        ..change(Action::Open, "")
    };
    let before = Instant::now();
    let id = send(&cluster.leader_client().await, open).await.stream_id;
    let opened = Instant::now();
    meanwhile.await;
    sleep(Duration::from_secs(3)).await;
    let least = opened.elapsed().as_secs_f64() - 1.5;
    let paid: f64 = send(&cluster.leader_client().await, change(Action::Close, &id))
        .await
        .paid
        .parse()
        .unwrap();
    let fair = least..before.elapsed().as_secs_f64() + 1.5;
    assert!(fair.contains(&paid), "paid {paid}, expected {fair:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_wrong_clock_changes_no_charge() {
    let (cluster, _) = start(3).await;
    let wrong = cluster.node(1);
    for (skew, alarm) in [
        ("-600000", "s behind the cluster"),
        (TWO_DAYS_MS, "s ahead of the cluster"),
    ] {
        wrong.kill();
        wrong.spawn_with(&[("--clock-skew-ms", skew)]);
        assert_fair_stream(&cluster, cluster.make_leader(wrong)).await;
        alarmed(&wrong.client(), alarm).await;
        sleep(Duration::from_secs(3)).await;
        assert_fair_stream(&cluster, cluster.make_leader(cluster.node(2))).await;
    }
    cluster.make_leader(wrong).await;
    assert_fair_stream(&cluster, async {
        cluster.node(3).kill();
        sleep(farthing_node_consensus::clocks::SAMPLE_AGE_MAX).await;
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_step_of_every_clock_is_reported_and_adopted_only_by_an_operator() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let cluster = Cluster::start_with(3, &[("--clock-file", file.path().to_str().unwrap())]);
    cluster.leader_client().await.prepare_billing().await;
    assert_fair_stream(&cluster, async {
        sleep(Duration::from_secs(3)).await;
        std::fs::write(&file, format!("skew {TWO_DAYS_MS}")).unwrap();
        for node in cluster.nodes() {
            alarmed(&node.client(), "and is ignored").await;
        }
        clocks::restart_all(&cluster).await;
    })
    .await;
    for step_s in [172_800, -172_800] {
        for node in cluster.nodes() {
            alarmed(&node.client(), "accept-time").await;
        }
        let refused = clocks::accept(&cluster, 3_600).await.unwrap_err();
        assert_eq!(refused.code(), Code::InvalidArgument);
        let accepted_s = clocks::accept(&cluster, 172_810).await.unwrap();
        assert!(accepted_s.abs_diff(step_s) <= 2, "{accepted_s}");
        clocks::wait_until_saved(&cluster, false).await;
        assert_eq!(
            cluster
                .leader_client()
                .await
                .attempt(pay("bank", "shop", "1"))
                .await,
            "ok"
        );
        std::fs::write(&file, "").unwrap();
    }
    alarmed(
        &cluster.leader_client().await,
        "streams and expiry are frozen",
    )
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cut_off_follower_accepts_no_revoked_key_and_ends_subscriptions() {
    let (cluster, admin) = start(3).await;
    let key = issue(&admin, "shop", grant(&[Verb::Transfer, Verb::Read])).await;
    // The leader first writes the nodes' public keys.
    sleep(Duration::from_secs(3)).await;
    cluster.converge().await;
    let follower = cluster.others(cluster.leader().await.id).next().unwrap();
    follower.terminate().await;
    // On another port, it reaches its peers but they do not reach it.
    follower.spawn_with(&[("--peer-address", &free_address())]);
    let (local, shop) = (
        follower.client(),
        follower.client().forwarded().with_api_key(&key),
    );
    eventually("the key", || async { identify(&shop).await.ok() }).await;
    let request = v1::SubscribeRequest {
        from_sequence: 1,
        ..Default::default()
    };
    let mut events = EventsClient::new(local.channel())
        .subscribe(request)
        .await
        .unwrap()
        .into_inner();

    revoke(&admin, &key).await;
    shop.create_transfers(&[transfer(1, 2, "5", USD)])
        .await
        .unwrap_err();
    alarmed(&local, "out of date").await;
    assert_eq!(identify(&shop).await, Err(Code::Unavailable));
    assert_eq!(admin.get_account("shop").await.balance, "0");
    let ended = async {
        loop {
            if let Err(status) = events.message().await {
                return status.code();
            }
        }
    };
    assert_eq!(
        tokio::time::timeout(crate::support::PATIENCE, ended).await,
        Ok(Code::Unavailable)
    );
    let polled = call!(
        local,
        poll_events,
        PollEventsRequest {
            after_sequence: 1_000
        }
    );
    assert_eq!(polled.unwrap_err().code(), Code::Unavailable);
    let read = local.lookup_accounts(&[1]).await.unwrap_err();
    crate::support::Refusal::expect(&read, Code::Unavailable, "NO_LEADER");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_whose_fsync_hangs_hands_over() {
    let cluster = Cluster::prepare(3, &[]);
    let hung = cluster.node(1);
    hung.spawn_with(&[("--failpoint", "log.sync.slow=100*off->pause")]);
    cluster.others(1).for_each(|node| node.start());
    let mut bank = crate::bank::Bank::open(&cluster).await;
    cluster.make_leader(hung).await;
    bank.pay(&cluster, 300).await;
    alarmed(&hung.client(), "the disk is stalled").await;
    let leader = cluster.leader_other_than(hung.id).await;
    bank.pay(&cluster, 5).await;
    bank.check(&leader.client()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn access_is_revoked_and_charges_stop_on_a_nearly_full_disk() {
    for (free_mib, alarm) in [(300, "new transfers"), (150, "everything but reads")] {
        let cluster = Cluster::start_with(1, &full_disks::flags());
        let admin = cluster.leader_client().await;
        admin.prepare_billing().await;
        let key = issue(&admin, "shop", grant(&[Verb::Transfer])).await;
        let id = send(&admin, change(Action::Open, "")).await.stream_id;
        full_disks::fill(cluster.node(1), free_mib);
        alarmed(&admin, alarm).await;
        let refused = admin.create_transfers(&[transfer(1, 2, "5", USD)]).await;
        assert_eq!(refused.unwrap_err().code(), Code::ResourceExhausted);
        for action in [Action::Pause, Action::Close] {
            assert_eq!(send(&admin, change(action, &id)).await.status, "ok");
        }
        assert_eq!(admin.update(set_limit("stop", "wallet", "0")).await, "ok");
        revoke(&admin, &key).await;
        assert_eq!(
            identify(&admin.with_api_key(&key)).await,
            Err(Code::Unauthenticated)
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_that_its_peers_cannot_reach_hands_over() {
    let cluster = Cluster::start(3);
    let hidden = cluster.leader().await;
    cluster.converge().await;
    cluster
        .others(hidden.id)
        .chain([hidden])
        .for_each(|node| node.kill());
    hidden.spawn_with(&[("--peer-address", &free_address())]);
    for node in cluster.others(hidden.id) {
        node.spawn_with(&[
            ("--election-timeout-min-ms", "8000"),
            ("--election-timeout-max-ms", "9000"),
        ]);
    }
    for _ in 0..600 {
        if hidden.log_text().contains("Some(Unreachable)") {
            break;
        }
        sleep(Duration::from_millis(100)).await;
    }
    assert!(hidden.log_text().contains("Some(Unreachable)"));
    cluster.leader_other_than(hidden.id).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removed_role_pays_nothing_more() {
    let (_cluster, admin) = start(1).await;
    let shop = admin.with_api_key(&issue(&admin, "shop", grant(&[Verb::Transfer])).await);
    assert_eq!(shop.attempt(pay("bank", "shop", "1")).await, "ok");
    admin
        .write_records(&[delete_record(NAMESPACE, b"client/shop")])
        .await
        .unwrap();
    let refused = shop.create_transfers(&[transfer(1, 2, "1", USD)]).await;
    assert_eq!(refused.unwrap_err().code(), Code::PermissionDenied);
}
