//! Context and the label delay at a running edge.

use std::process::Command;
use std::time::{Duration, Instant};

use farthing_client::Transfer;
use farthing_client::edge::{Answer, Paid, PaymentContext, Terms};
use serde_json::Value;

use super::process::{Edge, command, prepared};
use super::{ALICE, LEDGER, SHOP, as_client, payment, prepare};
use crate::e2e::support::Cluster;
use crate::manual::root;

/// The model's log odds are `8 * device_unfamiliar + 4 * payee_risk_month - 4`.
fn scoring(cluster: &Cluster) -> Command {
    let mut command = command(cluster, "rome");
    command
        .args(["--risk", "watch", "--payment-time", "user-data-64"])
        .args(["--address", "127.0.0.1:0", "--trust", "client/admin"])
        .arg("--model")
        .arg(root().join("services/risk/tests/golden/new_device.onnx"));
    command
}

fn device(name: &str) -> PaymentContext {
    PaymentContext {
        device_id: name.to_owned(),
        ..PaymentContext::default()
    }
}

fn at_hour(hour: u64) -> Transfer {
    Transfer {
        user_data_64: (1_700_000_000 + hour * 3_600) * 1_000_000_000,
        ..payment(1)
    }
}

#[test]
fn context_and_the_label_delay_survive_restarts_and_replay() {
    let (cluster, runtime) = prepared(1, "rome");
    let _within = runtime.enter();
    let connect = |name: &str| {
        let way = as_client(&cluster, name);
        runtime.block_on(async { way.client().connect().await.unwrap() })
    };
    let admin = connect("admin");
    runtime.block_on(prepare(&admin));
    let client = |edge: &Edge| admin.edge(&edge.address).unwrap();
    let terms = Terms {
        amount_min: 2_000,
        ..Terms::new(ALICE.0, LEDGER, 2_000)
    };
    let pay = |edge: &Edge, transfers: &[Transfer], contexts: &[PaymentContext]| {
        let edge = client(edge);
        runtime.block_on(edge.allow(&terms)).unwrap();
        let decisions = runtime
            .block_on(edge.authorise_with_context(transfers, contexts))
            .unwrap();
        assert!(decisions.iter().all(|it| it.answer == Answer::Accepted));
    };
    let score = |edge: &Edge, name: &str| {
        let found = runtime.block_on(client(edge).score(&at_hour(1_300), &device(name)));
        found.unwrap().probability
    };
    let replay_until = |expected: u64| {
        let begun = Instant::now();
        loop {
            let output = scoring(&cluster).arg("--replay").output().unwrap();
            let report: Value = serde_json::from_slice(&output.stdout).unwrap();
            assert!(report["differs"].is_null(), "{report}");
            if report["equal"] == expected {
                break;
            }
            assert!(begun.elapsed() < Duration::from_secs(60), "{report}");
        }
    };

    // The history starts without notes, as that of release 0.1.0 does.
    let transfers: Vec<Transfer> = (0..1_200).map(at_hour).collect();
    let edge = Edge::spawn(scoring(&cluster).args(["--label-delay-days", "0"]));
    pay(&edge, &transfers[..200], &[]);
    edge.kill();
    let edge = Edge::spawn(&mut scoring(&cluster));
    pay(
        &edge,
        &transfers[200..],
        &vec![device("usual-phone"); 1_000],
    );
    edge.kill();
    let files = std::fs::read_dir(cluster.path().join("edge-rome/store")).unwrap();
    let stored =
        Vec::from_iter(files.flat_map(|file| std::fs::read(file.unwrap().path()).unwrap()));
    assert!(stored.len() > 100_000);
    assert!(!stored.windows(11).any(|it| it == b"usual-phone"));
    let edge = Edge::spawn(&mut scoring(&cluster));
    runtime.block_on(client(&edge).release(None)).unwrap();
    replay_until(1_200);

    // One fraud among hundreds of unreported payments hardly moves an ordinary payment.
    let before = score(&edge, "usual-phone");
    runtime
        .block_on(client(&edge).label(&[transfers[1_100].id], &[]))
        .unwrap();
    assert!(score(&edge, "usual-phone") > 0.9, "its device is reported");
    runtime
        .block_on(client(&edge).approve(transfers[1_101].id, None))
        .unwrap();
    let after = score(&edge, "usual-phone");
    assert!(before < after && after < before * 1.1, "{before} {after}");

    // Scoring learns nothing, but fallbacks to the ledger do: three days of use make a device familiar.
    assert!(score(&edge, "tablet") > 0.9);
    let scored = cluster.json([
        "risk",
        "score",
        "--debit",
        "101",
        "--credit",
        "102",
        "--amount",
        "0.01",
        "--ledger",
        "31",
        "--code",
        "1",
        "--device",
        "tablet",
        "--edge",
        &edge.address,
    ]);
    assert_eq!(
        scored["reasons"][0]["feature"], "device_unfamiliar",
        "{scored}"
    );
    for day in 0..3 {
        let large = admin.transfer().debit(ALICE).credit(SHOP);
        let large = large.amount(2_500_u128).ledger(LEDGER).code(1);
        let large = large.user_data_64(at_hour(1_200 + 24 * day).user_data_64);
        let paid = runtime.block_on(client(&edge).pay_with_context(&large, &device("tablet")));
        assert!(matches!(paid, Ok(Paid::ByTheLedger(_))), "{paid:?}");
        // Fallbacks that are found together are learned in any order.
        replay_until(1_201 + day);
    }
    let learned = score(&edge, "tablet");
    assert!(learned < 0.1, "{learned}");

    // The ledger's events restore a lost disk.
    edge.kill();
    std::fs::remove_dir_all(cluster.path().join("edge-rome")).unwrap();
    let edge = Edge::spawn(&mut scoring(&cluster));
    assert_eq!(score(&edge, "tablet"), learned);
    for contexts in [vec![device("a"); 2], vec![device(&"a".repeat(257))]] {
        let refused =
            runtime.block_on(client(&edge).authorise_with_context(&[payment(1)], &contexts));
        assert!(!refused.unwrap_err().is_unknown_outcome());
    }
    pay(&edge, &[payment(1)], &[device("tablet")]);
    replay_until(1_204);

    let stranger = connect("stranger").edge(&edge.address).unwrap();
    let refused = runtime.block_on(stranger.score(&payment(1), &device("tablet")));
    let message = refused.unwrap_err().to_string();
    assert!(message.contains("not an operator"), "{message}");
}
