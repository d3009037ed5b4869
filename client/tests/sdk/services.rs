//! What a service does around its calls: logging, storing results and blocking threads.

use std::time::Duration;

use farthing_client::billing::{LegKind, TransferView, wire};
use farthing_client::payouts::Payouts;
use farthing_client::{Client, Error};
use serde_json::json;

use crate::common::Fault;
use crate::common::bank::{assert_unknown, bank, pay};

fn api_key() -> String {
    format!("fk_{}_{}", "0".repeat(16), "5e".repeat(32))
}

/// Building a client opens no connection.
#[test]
fn an_api_key_needs_https_or_loopback() {
    for url in [
        "http://127.0.0.1:8080/",
        "http://[::1]:8080",
        "http://localhost/ledger",
    ] {
        Payouts::new(url, &api_key()).unwrap();
    }
    for url in [
        "http://gateway.invalid",
        "http://127.0.0.1.invalid",
        "http://localhost:secret@gateway.invalid",
        "https://localhost/?secret",
        "localhost:8080",
        "",
    ] {
        let error = Payouts::new(url, &api_key()).unwrap_err();
        assert!(matches!(error, Error::InvalidRequest { .. }), "{url}");
        assert!(!error.to_string().contains("secret"));
    }
    let error = Payouts::with_ca("https://localhost", &api_key(), "").unwrap_err();
    assert!(matches!(error, Error::Identity { .. }), "{error}");
}

#[test]
fn debug_output_has_no_secrets() {
    let builder = |secret| {
        format!(
            "{:?}",
            Client::builder()
                .identity_pem("", "", secret)
                .api_key(secret)
        )
    };
    assert_eq!(builder("one"), builder("another"));
    let payouts = Payouts::new("http://localhost", &api_key()).unwrap();
    assert!(!format!("{payouts:?}").contains("5e5e5e"));
}

#[test]
fn views_serialise_with_names_and_exact_numbers() {
    let shown = json!(TransferView {
        kind: LegKind::Hold.into(),
        transfer: Some(wire::Transfer {
            amount_choice: Some(wire::transfer::AmountChoice::Amount("12.5".to_owned())),
            flags: vec![wire::TransferFlag::Pending.into(), 999],
            timestamp: u64::MAX,
            ..Default::default()
        }),
        ..Default::default()
    });
    assert_eq!(shown["kind"], "hold");
    assert_eq!(shown["transfer"]["amount"], "12.5");
    assert_eq!(shown["transfer"]["flags"], json!(["pending", 999]));
    assert_eq!(shown["transfer"]["timestamp"], u64::MAX);
}

#[test]
fn deadlines_hold_while_the_blocking_pool_is_full() {
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime
        .max_blocking_threads(1)
        .enable_all()
        .build()
        .unwrap();
    runtime.block_on(async {
        let (cluster, client) = bank(1).await;
        let (_release, released) = std::sync::mpsc::sync_channel::<()>(0);
        let blocked =
            tokio::task::spawn_blocking(move || released.recv_timeout(Duration::from_secs(60)));
        assert!(pay(&client, 10).await.unwrap().is_success());
        cluster.fault(Fault::Hang);
        let client = client.with_deadline(Duration::from_secs(1));
        assert_unknown(&pay(&client, 11).await.unwrap_err(), &[11]);
        assert!(!blocked.is_finished());
    });
}
