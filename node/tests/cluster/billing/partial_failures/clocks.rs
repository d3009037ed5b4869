//! Clock corrections, paused machines and clocks that disagree.

use std::io::{Read as _, Write as _};
use std::time::{SystemTime, UNIX_EPOCH};

use farthing_ledger::{PendingStatus, Transfer, TransferFlags};
use farthing_proto::packed::transfers_section;
use farthing_proto::v1::time_client::TimeClient;

use super::*;
use crate::bank::Bank;
use crate::support::Refusal;

struct ClockFile(tempfile::TempPath);

impl ClockFile {
    fn new(fault: &str) -> Self {
        let file = Self(tempfile::NamedTempFile::new().unwrap().into_temp_path());
        file.set(fault);
        file
    }

    fn set(&self, fault: &str) {
        farthing_support::files::replace(&self.0, None, fault.as_bytes()).unwrap();
    }

    fn flag(&self) -> (&str, &str) {
        ("--clock-file", self.0.to_str().unwrap())
    }
}

/// The accepted step, in seconds.
pub(super) async fn accept(cluster: &Cluster, step_max_s: u64) -> Result<i64, tonic::Status> {
    let client = cluster.leader_client().await;
    let request = client.request(v1::AcceptTimeRequest {
        step_max_ms: 1_000 * step_max_s,
    });
    Ok(TimeClient::new(client.channel())
        .accept_time(request)
        .await?
        .into_inner()
        .step_ms
        / 1_000)
}

pub(super) async fn wait_until_saved(cluster: &Cluster, has_step: bool) {
    for node in cluster.nodes() {
        eventually("clock.meta", || async {
            (node.dir.join("clock.meta").exists() == has_step).then_some(())
        })
        .await;
    }
}

/// Kills all nodes at once while a step is pending, and starts them again.
pub(super) async fn restart_all(cluster: &Cluster) {
    wait_until_saved(cluster, true).await;
    cluster.nodes().iter().for_each(|node| node.kill());
    cluster.nodes().iter().for_each(|node| node.start());
}

/// An upper bound on how far a new timestamp is behind real time, in seconds.
async fn lag_s(cluster: &Cluster, bank: &Bank) -> f64 {
    let (results, _) = cluster
        .until_answered(|client| async move {
            client
                .submit(vec![transfers_section(&[bank.transfer()])])
                .await
        })
        .await;
    SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap()
        .as_secs_f64()
        - Duration::from_nanos(results[0][0].timestamp).as_secs_f64()
}

async fn wait_for_probe(address: &str, words: &[&str]) {
    eventually("the readiness probe", || async {
        let mut stream = std::net::TcpStream::connect(address).ok()?;
        stream
            .write_all(b"GET /readyz HTTP/1.1\r\nHost: node\r\nConnection: close\r\n\r\n")
            .ok()?;
        let mut response = String::new();
        stream.read_to_string(&mut response).ok()?;
        words
            .iter()
            .all(|word| response.contains(word))
            .then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_corrected_late_boot_is_followed_and_restarts_cause_no_jump() {
    let clock = ClockFile::new("skew -120000");
    let cluster = Cluster::start_with(3, &[clock.flag()]);
    let mut bank = Bank::open(&cluster).await;
    cluster.leader_client().await.prepare_billing().await;
    let hold = Transfer {
        flags: TransferFlags::PENDING,
        timeout: 100,
        ..bank.transfer()
    };
    bank.settle(&cluster, hold).await;
    cluster.converge().await;
    // One stream spans the correction, and the other opens after it.
    assert_fair_stream(&cluster, async {
        sleep(Duration::from_secs(2)).await;
        clock.set("");
        assert_fair_stream(&cluster, async {
            for node in cluster.nodes() {
                node.terminate().await;
                node.start();
                cluster.converge().await;
            }
        })
        .await;
    })
    .await;
    let client = cluster.leader_client().await;
    assert_eq!(
        client.pending(hold.id.0).await.unwrap().status,
        PendingStatus::Pending
    );
    alarmed(&client, "runs 5% fast").await;
    eventually("ledger time to gain", || async {
        (lag_s(&cluster, &bank).await < 119.7).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_single_node_charges_for_downtime_but_not_for_a_step() {
    let clock = ClockFile::new("");
    let cluster = Cluster::start_with(1, &[clock.flag()]);
    cluster.leader_client().await.prepare_billing().await;
    assert_fair_stream(&cluster, async {
        clock.set("skew -86400000");
        restart_all(&cluster).await;
        alarmed(&cluster.leader_client().await, "accept-time").await;
        cluster.node(1).kill();
        clock.set("");
        sleep(Duration::from_secs(2)).await;
        cluster.node(1).start();
        wait_until_saved(&cluster, false).await;
        clock.set("skew 120000");
        restart_all(&cluster).await;
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_voters_write_again_once_a_paused_machine_has_its_clock_corrected() {
    let (cluster, clock, probe) = (Cluster::prepare(3, &[]), ClockFile::new(""), free_address());
    cluster.node(1).spawn_with(&[("--admin-address", &probe)]);
    cluster.node(2).spawn_with(&[clock.flag()]);
    cluster.node(3).start();
    let bank = Bank::open(&cluster).await;
    // A node that has proposed a time has compared its clock.
    for id in [1, 2] {
        cluster.make_leader(cluster.node(id)).await;
        lag_s(&cluster, &bank).await;
    }
    cluster.node(3).kill();
    sleep(farthing_node_consensus::clocks::SAMPLE_AGE_MAX).await;
    clock.set("lost 3000 -3000");
    wait_for_probe(&probe, &["503", "clocks"]).await;
    clock.set("lost 3000 0");
    wait_for_probe(&probe, &["200 OK"]).await;
    eventually("the right time", || async {
        (lag_s(&cluster, &bank).await.abs() < 1.0).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_client_the_log_and_the_probe_name_clocks_that_disagree() {
    let (cluster, clock, probe) = (
        Cluster::start(3),
        ClockFile::new("skew 1500"),
        free_address(),
    );
    let mut bank = Bank::open(&cluster).await;
    cluster.converge().await;
    cluster.nodes().iter().for_each(|node| node.kill());
    cluster.node(1).spawn_with(&[("--admin-address", &probe)]);
    cluster.node(2).spawn_with(&[clock.flag()]);
    for node in cluster.others(3) {
        let refused = eventually("a refusal that names the clocks", || async {
            let sections = vec![transfers_section(&[bank.transfer()])];
            let refused = node
                .client()
                .forwarded()
                .submit(sections)
                .await
                .unwrap_err();
            refused.message().contains("clocks").then_some(refused)
        })
        .await;
        Refusal::expect(&refused, Code::Unavailable, "NO_LEADER");
        eventually("a log line", || async {
            node.log_text()
                .contains("voters disagree (node")
                .then_some(())
        })
        .await;
    }
    wait_for_probe(&probe, &["503", "clocks", "node 2 is +1.5 s from node 1"]).await;
    clock.set("");
    bank.pay(&cluster, 1).await;
    bank.check(&cluster.leader_client().await).await;
    wait_for_probe(&probe, &["200 OK"]).await;
}
