//! Libraries that may be named in one place only, and what the pure core must never name.

use super::source::{Source, line, positions};

/// A path and the only folders whose sources may name it.
const DOORS: &[(&str, &[&str], &str)] = &[
    (
        "openraft::",
        &["node/consensus/"],
        "its API is unstable: one folder changes when it does",
    ),
    (
        "rocksdb::",
        &[
            "node/storage/",
            "node/tests/cluster/ageing.rs",
            "services/edge/src/store/tables.rs",
        ],
        "every reader must meet one consistent cut of window and runs",
    ),
    (
        "bincode::",
        &["node/", "cluster/backup/src/manifest.rs"],
        "cold metadata of a node is its only use",
    ),
    (
        "rust_decimal::",
        &["client/"],
        "96 bits do not hold every amount: a convenience of the SDK",
    ),
    (
        "rustls::",
        &[
            "support/tls/",
            "support/src/http.rs",
            "client/src/payouts/connect.rs",
            "cluster/backup/src/place.rs",
            "services/gateway/src/tls.rs",
        ],
        "who is let in is decided in one place",
    ),
    (
        "rcgen::",
        &["support/tls/"],
        "who is let in is decided in one place",
    ),
    (
        "object_store::",
        &["cluster/backup/src/place.rs"],
        "where backups are is decided in one place",
    ),
    (
        "async_nats::",
        &[
            "services/sinks/brokers/src/nats/",
            "services/sinks/tests/nats.rs",
        ],
        "what each place promises is decided in one folder",
    ),
    (
        "rdkafka::",
        &[
            "services/sinks/brokers/src/kafka/",
            "cli/tests/sinks/kafka.rs",
        ],
        "what each place promises is decided in one folder",
    ),
    (
        "ssh2::",
        &["services/rails/sftp/"],
        "host keys are checked in one place",
    ),
    (
        "redb::",
        &["services/edge/src/store/migration.rs"],
        "when something counts as kept is decided in one place",
    ),
    (
        "quick_xml::",
        &[
            "services/reconcile/src/camt/walk.rs",
            "services/rails/src/iso20022/xml.rs",
        ],
        "what may be expanded and how deep is decided in one place",
    ),
];

/// In the node, the wire is known to these only.
const WIRE: (&str, &[&str]) = (
    "farthing_proto::",
    &["node/server/", "node/consensus/", "node/tests/"],
);

/// Text of ids is no message: configuration and logs show the same UUIDs as the wire.
/// The records of payouts and payees are disk formats, which storage indexes by account.
/// So are the derived ids of edges.
const NOT_WIRE: [&str; 5] = [
    "farthing_proto::services::schedule::Wallet",
    "farthing_proto::services::account",
    "farthing_proto::services::second_id",
    "farthing_proto::convert::id::",
    "farthing_proto::services::payout::payer",
];

/// What would make equal entries give unequal results, or let money pass through a float.
const NEVER_IN_LEDGER: &[&str] = &[
    "std::time",
    "std::fs",
    "std::io",
    "std::net",
    "std::thread",
    "std::process",
    "std::env",
    "SystemTime",
    "Instant::",
    "RandomState",
    "f32",
    "f64",
];

/// What would make equal statements give unequal reports, or fetch what a statement names.
const NEVER_IN_RECONCILE: &[&str] = &[
    "std::time",
    "std::fs",
    "std::net",
    "std::thread",
    "std::process",
    "std::env",
    "HashMap",
    "HashSet",
    "f32",
    "f64",
];

/// What would make equal payments give unequal verdicts, or fetch something.
const NEVER_IN_RISK: &[&str] = &[
    "std::time",
    "std::fs",
    "std::net",
    "std::thread",
    "std::process",
    "std::env",
    "HashMap",
    "HashSet",
    "RandomState",
];

/// Functions of floats whose last bit is the platform's; those of `libm` are the same everywhere.
const PLATFORM_FLOATS: &[&str] = &[
    ".ln(", ".log(", ".log2(", ".log10(", ".ln_1p(", ".exp(", ".exp2(", ".exp_m1(", ".powf(",
    ".powi(", ".cbrt(", ".tanh(", ".hypot(",
];

/// Every place in the sources that no door allows.
pub(crate) fn violations(sources: &[Source]) -> Vec<String> {
    let mut wrong = Vec::new();
    for source in sources {
        for (path, folders, reason) in DOORS {
            if !folders.iter().any(|folder| source.path.starts_with(folder)) {
                name_all(source, path, reason, &mut wrong);
            }
        }
        let (path, folders) = WIRE;
        if source.path.starts_with("node/")
            && !folders.iter().any(|folder| source.path.starts_with(folder))
        {
            name_all(
                source,
                path,
                "messages of the wire end at the server",
                &mut wrong,
            );
        }
        if source.path.starts_with("ledger/src/") || source.path.starts_with("ledger/rules/src/") {
            for path in NEVER_IN_LEDGER {
                name_all(
                    source,
                    path,
                    "the core is a pure function of state and entry",
                    &mut wrong,
                );
            }
        }
        if source.path.starts_with("services/reconcile/src/") {
            for path in NEVER_IN_RECONCILE {
                name_all(
                    source,
                    path,
                    "a report is a pure function of both sides",
                    &mut wrong,
                );
            }
        }
        if source.path.starts_with("services/risk/src/") {
            let reason = "a verdict is the same on every machine, for ever";
            for path in NEVER_IN_RISK {
                name_all(source, path, reason, &mut wrong);
            }
            for method in PLATFORM_FLOATS {
                for (at, _) in source.code.match_indices(method) {
                    let (path, line) = (&source.path, line(&source.code, at));
                    wrong.push(format!(
                        "{path}:{line}: must not call {method}...) ({reason})"
                    ));
                }
            }
        }
    }
    wrong
}

fn name_all(source: &Source, path: &str, reason: &str, wrong: &mut Vec<String>) {
    for at in positions(&source.code, path) {
        let after = source.code[at + path.len()..].chars().next();
        let longer = !path.ends_with(':') && after.is_some_and(|c| c.is_alphanumeric() || c == '_');
        if !longer
            && !NOT_WIRE
                .iter()
                .any(|path| source.code[at..].starts_with(path))
        {
            wrong.push(format!(
                "{}:{}: must not name {path} ({reason})",
                source.path,
                line(&source.code, at)
            ));
        }
    }
}

#[test]
fn a_name_outside_its_door_is_found() {
    let source = |path: &str, code: &str| Source {
        path: path.into(),
        code: code.into(),
    };
    let wrong = violations(&[
        source(
            "node/consensus/src/adapter/types.rs",
            "use openraft::Raft; use farthing_proto::v1;",
        ),
        source(
            "node/server/src/admission/mod.rs",
            "use x;\nuse openraft::Raft;",
        ),
        source(
            "node/storage/src/runs.rs",
            "use rocksdb::DB; use farthing_proto::v1; use farthing_proto::convert::id::parse_id;",
        ),
        source(
            "ledger/rules/src/state/mod.rs",
            "let now = std::time::Instant::now(); let f64_like = 1;",
        ),
        source("cli/src/lib.rs", "use rust_decimal::Decimal;"),
        source(
            "services/reconcile/src/camt/document.rs",
            "use std::fs::File;\nuse quick_xml::Reader;",
        ),
        source(
            "services/risk/src/math.rs",
            "let a = libm::log2(x);\nlet b = x.log2();\nlet c = std::env::args();",
        ),
    ]);
    let places: Vec<&str> = wrong
        .iter()
        .map(|line| line.split(": ").next().unwrap())
        .collect();
    assert_eq!(
        places,
        [
            "node/server/src/admission/mod.rs:2",
            "node/storage/src/runs.rs:1",
            "ledger/rules/src/state/mod.rs:1",
            "cli/src/lib.rs:1",
            "services/reconcile/src/camt/document.rs:2",
            "services/reconcile/src/camt/document.rs:1",
            "services/risk/src/math.rs:3",
            "services/risk/src/math.rs:2"
        ],
        "{wrong:?}"
    );
}
