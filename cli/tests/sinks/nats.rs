//! nats-server in operator mode with mutual TLS, and the lag of a sink whose server is down.

use std::fs;
use std::time::{Duration, Instant};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD as BASE64;
use nkeys::KeyPair;
use serde_json::{Value, json};

use super::running::Running;
use super::servers::{Program, free_port};
use super::webhook::{certify, with_a_ledger};
use crate::e2e::metrics::{get, value};

fn jwt(issuer: &KeyPair, subject: &KeyPair, mut nats: Value) -> String {
    nats["version"] = 2.into();
    let claims =
        json!({"iat": 1, "iss": issuer.public_key(), "sub": subject.public_key(), "nats": nats});
    let signed = [json!({"typ": "JWT", "alg": "ed25519-nkey"}), claims]
        .map(|it| BASE64.encode(it.to_string()))
        .join(".");
    format!(
        "{signed}.{}",
        BASE64.encode(issuer.sign(signed.as_bytes()).unwrap())
    )
}

fn credentials(account: &KeyPair) -> String {
    let user = KeyPair::new_user();
    let token = jwt(
        account,
        &user,
        json!({"type": "user", "subs": -1, "data": -1, "payload": -1}),
    );
    let parts = [
        ("NATS USER JWT", token),
        ("USER NKEY SEED", user.seed().unwrap()),
    ];
    parts
        .map(|(name, text)| format!("-----BEGIN {name}-----\n{text}\n------END {name}------\n\n"))
        .concat()
}

#[test]
fn a_credentials_file_logs_in_and_an_outage_shows_as_lag() {
    let cluster = with_a_ledger();
    certify(cluster.path());
    let [config, creds, ca, certificate, key] = [
        "nats.conf",
        "sink.creds",
        "authority.pem",
        "server.pem",
        "server.key",
    ]
    .map(|name| cluster.path().join(name).display().to_string());
    let (operator, system, account) = (
        KeyPair::new_operator(),
        KeyPair::new_account(),
        KeyPair::new_account(),
    );
    let claims = |disk: i64| json!({"type": "account", "limits": {"subs": -1, "data": -1, "payload": -1, "conn": -1, "disk_storage": disk}});
    let settings = json!({
        "operator": jwt(&operator, &operator, json!({"type": "operator"})),
        "system_account": system.public_key(),
        "resolver": "MEMORY",
        "resolver_preload": {
            system.public_key(): jwt(&operator, &system, claims(0)),
            account.public_key(): jwt(&operator, &account, claims(-1)),
        },
        "tls": {"cert_file": certificate, "key_file": key, "ca_file": ca, "verify": true},
    });
    fs::write(&config, format!("{settings:#}")).unwrap();
    let (port, metrics) = (free_port(), crate::port::free_address());
    let mut server = Program::nats_with(port, &cluster.path().join("nats"), &["-c", &config]);
    let url = format!("tls://127.0.0.1:{port}");
    let args = [
        "nats",
        "--create",
        "--server",
        &url,
        "--credentials",
        &creds,
        "--tls-ca",
        &ca,
        "--tls-certificate",
        &certificate,
        "--tls-key",
        &key,
        "--metrics",
        &metrics,
    ];

    fs::write(&creds, credentials(&KeyPair::new_account())).unwrap();
    let mut refused = Running::start_as(
        &cluster,
        "refused",
        &[&args[..], &["--patience", "10s"]].concat(),
    );
    assert_eq!(refused.end().code(), Some(6), "{}", refused.words());
    assert!(
        refused.words().contains("credentials are wrong"),
        "{}",
        refused.words()
    );

    fs::write(&creds, credentials(&account)).unwrap();
    let mut sink = Running::start(&cluster, &args);
    sink.wait_for(1);
    server.kill();
    // The sink blocks on this event and reads no further.
    cluster.open_ledger("392", "JPY");
    cluster.ok("bench --account-count 100 --transfer-count 20000".split(' '));
    let began = Instant::now();
    while value(
        &get(metrics.parse().unwrap(), "/metrics").1,
        "farthing_sink_lag_events",
    ) < 20_100.0
    {
        assert!(
            began.elapsed() < Duration::from_secs(60),
            "{:?}",
            sink.progress()
        );
        std::thread::sleep(Duration::from_millis(100));
    }
}
