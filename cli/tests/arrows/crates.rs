//! Which crate may depend on which, read from the manifests.

use std::fs;
use std::path::Path;

/// What a crate of ours may depend on.
struct Row {
    folder: &'static str,
    /// Crates of ours it may use.
    ours: &'static [&'static str],
    /// Crates of others it must not use, tests included.
    never: &'static [&'static str],
    /// Whether it may use crates of others at all, tests aside.
    others: bool,
}

/// The dependency rules of ARCHITECTURE.md.
const ROWS: &[Row] = &[
    Row {
        folder: "ledger",
        ours: &[],
        never: &["tokio", "rocksdb", "openraft"],
        others: false,
    },
    Row {
        folder: "ledger/rules",
        ours: &["farthing-ledger"],
        never: &["tokio", "rocksdb", "openraft"],
        others: false,
    },
    Row {
        folder: "ledger/proofs",
        ours: &["farthing-version", "farthing-ledger"],
        never: &["tokio", "tonic", "prost", "openraft", "rocksdb"],
        others: true,
    },
    Row {
        folder: "services/table",
        ours: &["farthing-ledger"],
        never: &["tokio", "tonic", "prost", "openraft", "rocksdb"],
        others: true,
    },
    Row {
        folder: "services/reconcile",
        ours: &["farthing-ledger", "farthing-table"],
        never: &[
            "tokio",
            "tonic",
            "prost",
            "openraft",
            "rocksdb",
            "rust_decimal",
        ],
        others: true,
    },
    Row {
        folder: "services/risk",
        ours: &["farthing-ledger", "farthing-table"],
        never: &[
            "tokio",
            "tonic",
            "openraft",
            "rocksdb",
            "rust_decimal",
            "rand",
            "getrandom",
        ],
        others: true,
    },
    Row {
        folder: "proto",
        ours: &["farthing-ledger"],
        never: &["openraft", "rocksdb", "rust_decimal"],
        others: true,
    },
    Row {
        folder: "support/tls",
        // Its own tests make certificates.
        ours: &["farthing-tls"],
        never: &["tonic", "prost", "openraft", "rocksdb"],
        others: true,
    },
    Row {
        folder: "support",
        ours: &[],
        never: &["openraft", "rocksdb", "tonic", "prost"],
        others: true,
    },
    Row {
        folder: "support/listener",
        ours: &["farthing-support", "farthing-tls"],
        never: &["openraft", "rocksdb", "prost"],
        others: true,
    },
    Row {
        folder: "services/edge",
        ours: &[
            "farthing-version",
            "farthing-support",
            "farthing-client",
            "farthing-ledger",
            "farthing-listener",
            "farthing-proto",
            "farthing-risk",
            "farthing-tls",
        ],
        never: &["openraft", "bincode", "rust_decimal"],
        others: true,
    },
    Row {
        folder: "node/base",
        ours: &["farthing-ledger", "farthing-support"],
        never: &["openraft", "rocksdb", "tonic"],
        others: true,
    },
    Row {
        folder: "node/log",
        ours: &["farthing-node-base"],
        never: &["openraft", "rocksdb", "tokio", "tonic"],
        others: true,
    },
    Row {
        folder: "node/storage",
        ours: &[
            "farthing-node-base",
            "farthing-ledger",
            "farthing-proofs",
            "farthing-proto",
            "farthing-rules",
            "farthing-support",
        ],
        never: &["openraft", "tonic"],
        others: true,
    },
    Row {
        folder: "node/consensus",
        ours: &[
            "farthing-node-base",
            "farthing-node-log",
            "farthing-node-storage",
            "farthing-ledger",
            "farthing-listener",
            "farthing-proto",
            "farthing-tls",
        ],
        never: &["rocksdb"],
        others: true,
    },
    Row {
        folder: "node/server",
        ours: &[
            "farthing-node-base",
            "farthing-node-log",
            "farthing-node-storage",
            "farthing-node-consensus",
            "farthing-ledger",
            "farthing-listener",
            "farthing-proofs",
            "farthing-proto",
            "farthing-support",
            "farthing-tls",
        ],
        never: &["openraft", "rocksdb", "rust_decimal"],
        others: true,
    },
    Row {
        folder: "node",
        ours: &[
            "farthing-features",
            "farthing-node-base",
            "farthing-node-log",
            "farthing-node-storage",
            "farthing-node-consensus",
            "farthing-node-server",
            "farthing-version",
            "farthing-support",
            "farthing-ledger",
            "farthing-listener",
            "farthing-proofs",
            "farthing-proto",
            "farthing-tls",
        ],
        never: &["rust_decimal"],
        others: true,
    },
    Row {
        folder: "client",
        ours: &["farthing-ledger", "farthing-proto", "farthing-tls"],
        never: &["openraft", "rocksdb", "bincode"],
        others: true,
    },
    Row {
        folder: "services/sinks",
        ours: &[
            // Its tests run the NATS sink.
            "farthing-brokers",
            "farthing-support",
            "farthing-client",
            "farthing-ledger",
            "farthing-proofs",
        ],
        never: &[
            "openraft",
            "rocksdb",
            "bincode",
            "tonic",
            "prost",
            "rust_decimal",
        ],
        others: true,
    },
    Row {
        folder: "services/sinks/brokers",
        ours: &["farthing-sinks", "farthing-client"],
        never: &["openraft", "rocksdb", "bincode", "tonic", "prost"],
        others: true,
    },
    Row {
        folder: "services/rails/sftp",
        ours: &["farthing-rails"],
        never: &["openraft", "rocksdb", "bincode", "tonic", "prost"],
        others: true,
    },
    Row {
        folder: "support/features",
        ours: &[],
        never: &[],
        others: true,
    },
    Row {
        folder: "support/everyday",
        ours: &[
            "farthing-brokers",
            "farthing-commands",
            "farthing-hostile",
            "farthing-node",
            "farthing-sftp",
            "farthing-sim",
        ],
        never: &[],
        others: true,
    },
    Row {
        folder: "jepsen/models",
        ours: &["farthing-ledger", "farthing-rules"],
        never: &["tokio", "tonic", "openraft", "rocksdb"],
        others: true,
    },
    Row {
        folder: "jepsen/testkit",
        // The ledger's tests use it and must compile quickly.
        ours: &["farthing-process"],
        never: &["tokio", "tonic", "openraft", "rocksdb"],
        others: true,
    },
    Row {
        folder: "jepsen/bank",
        // The checker of payouts must share no code with what it checks.
        ours: &[],
        never: &["quick-xml"],
        others: true,
    },
    Row {
        folder: "services/rails",
        ours: &[
            "farthing-treasury",
            "farthing-support",
            "farthing-test-bank",
            "farthing-reconcile",
            "farthing-client",
            "farthing-ledger",
        ],
        never: &[
            "openraft",
            "rocksdb",
            "bincode",
            "tonic",
            "prost",
            "rust_decimal",
        ],
        others: true,
    },
    Row {
        folder: "services/treasury",
        ours: &["farthing-client", "farthing-ledger"],
        never: &[
            "openraft",
            "rocksdb",
            "bincode",
            "tonic",
            "prost",
            "rust_decimal",
        ],
        others: true,
    },
    Row {
        folder: "services/views",
        ours: &["farthing-client", "farthing-ledger", "farthing-rails"],
        never: &["openraft", "rocksdb", "bincode", "tonic", "prost"],
        others: true,
    },
    Row {
        folder: "services/gateway",
        ours: &[
            "farthing-support",
            "farthing-client",
            "farthing-ledger",
            "farthing-listener",
            "farthing-proto",
            "farthing-rails",
            "farthing-views",
        ],
        never: &["openraft", "rocksdb", "bincode", "tonic", "prost"],
        others: true,
    },
    Row {
        folder: "services/console",
        ours: &[
            "farthing-support",
            "farthing-backup",
            "farthing-client",
            "farthing-gateway",
            "farthing-ledger",
            "farthing-rails",
            "farthing-treasury",
            "farthing-views",
        ],
        never: &["openraft", "rocksdb", "bincode", "tonic", "prost"],
        others: true,
    },
    Row {
        folder: "cluster/backup",
        ours: &["farthing-client"],
        never: &["openraft", "rocksdb", "tonic", "prost"],
        others: true,
    },
    Row {
        folder: "support/version",
        ours: &[],
        never: &[],
        others: false,
    },
    Row {
        folder: "cluster/process",
        ours: &[],
        never: &[],
        others: false,
    },
    Row {
        folder: "jepsen/proxy",
        ours: &[],
        never: &["openraft", "rocksdb", "tonic", "prost"],
        others: true,
    },
    Row {
        folder: "support/common",
        ours: &["farthing-support", "farthing-client"],
        never: &["openraft", "rocksdb", "bincode", "tonic", "prost"],
        others: true,
    },
    Row {
        folder: "cluster/manage",
        ours: &[
            "farthing-process",
            "farthing-support",
            "farthing-common",
            "farthing-backup",
            "farthing-client",
            "farthing-proofs",
            "farthing-tls",
        ],
        never: &["openraft", "rocksdb", "bincode", "tonic", "prost"],
        others: true,
    },
    Row {
        folder: "cli/import",
        ours: &[
            "farthing-common",
            "farthing-ledger",
            "farthing-support",
            "farthing-table",
            "farthing-client",
        ],
        never: &["openraft", "rocksdb", "bincode", "tonic", "prost"],
        others: true,
    },
    Row {
        folder: "cli/bench",
        ours: &[
            "farthing-proto",
            "farthing-common",
            "farthing-manage",
            "farthing-ledger",
            "farthing-client",
        ],
        never: &["openraft", "rocksdb", "bincode", "tonic", "prost"],
        others: true,
    },
    Row {
        folder: "services/rails/worker",
        ours: &[
            "farthing-support",
            "farthing-common",
            "farthing-client",
            "farthing-rails",
            "farthing-treasury",
        ],
        never: &["openraft", "rocksdb", "bincode", "tonic", "prost"],
        others: true,
    },
    Row {
        folder: "cli/commands",
        ours: &[
            "farthing-support",
            "farthing-common",
            "farthing-manage",
            "farthing-import",
            "farthing-bench",
            "farthing-payouts",
            "farthing-backup",
            "farthing-client",
            "farthing-console",
            "farthing-gateway",
            "farthing-edge",
            "farthing-ledger",
            "farthing-proofs",
            "farthing-rails",
            "farthing-reconcile",
            "farthing-risk",
            "farthing-sinks",
            "farthing-table",
            "farthing-tls",
            "farthing-treasury",
            "farthing-views",
        ],
        never: &["openraft", "rocksdb", "bincode", "tonic", "prost"],
        others: true,
    },
    Row {
        folder: "cli",
        // The program, and the end-to-end tests.
        ours: &[
            "farthing-features",
            "farthing-commands",
            "farthing-brokers",
            "farthing-sftp",
            "farthing-support",
            "farthing-version",
            "farthing-ledger",
            "farthing-client",
            "farthing-rails",
            "farthing-treasury",
            "farthing-test-bank",
        ],
        never: &["openraft", "rocksdb", "bincode", "tonic", "prost"],
        others: true,
    },
    Row {
        folder: "jepsen",
        ours: &[
            "farthing-process",
            "farthing-proxy",
            "farthing-test-bank",
            "farthing-client",
            "farthing-proto",
            "farthing-rails",
            "farthing-tls",
        ],
        never: &["openraft", "rocksdb", "bincode"],
        others: true,
    },
    Row {
        folder: "jepsen/hostile",
        // Whoever decodes bytes from outside.
        ours: &[
            "farthing-table",
            "farthing-ledger",
            "farthing-proofs",
            "farthing-proto",
            "farthing-reconcile",
            "farthing-client",
            "farthing-rails",
            "farthing-risk",
            "farthing-node",
            "farthing-node-base",
            "farthing-node-log",
            "farthing-node-storage",
            "farthing-rules",
            "farthing-import",
            "farthing-jepsen",
        ],
        never: &["openraft", "rocksdb", "bincode"],
        others: true,
    },
    Row {
        folder: "jepsen/sim",
        ours: &[
            "farthing-ledger",
            "farthing-rules",
            "farthing-node-base",
            "farthing-node-log",
            "farthing-node-storage",
            "farthing-node-consensus",
            "farthing-node-server",
        ],
        never: &["openraft", "rocksdb", "bincode"],
        others: true,
    },
];

/// Everything in the manifests that no row allows.
pub(crate) fn violations(root: &Path) -> Vec<String> {
    let workspace: toml::Table = read(&root.join("Cargo.toml"));
    let members = workspace["workspace"]["members"].as_array().unwrap();
    let mut wrong = Vec::new();
    for member in members {
        let folder = member.as_str().unwrap();
        let manifest = read(&root.join(folder).join("Cargo.toml"));
        match ROWS.iter().find(|row| row.folder == folder) {
            Some(row) => wrong.extend(violations_of(row, &manifest)),
            None => wrong.push(format!(
                "{folder}: a new crate; give it a row in cli/tests/arrows/crates.rs"
            )),
        }
    }
    wrong
}

fn read(path: &Path) -> toml::Table {
    fs::read_to_string(path).unwrap().parse().unwrap()
}

fn violations_of(row: &Row, manifest: &toml::Table) -> Vec<String> {
    let mut wrong = Vec::new();
    for section in ["dependencies", "build-dependencies", "dev-dependencies"] {
        let Some(dependencies) = manifest.get(section).and_then(toml::Value::as_table) else {
            continue;
        };
        for name in dependencies.keys().map(String::as_str) {
            let is_ours = name.starts_with("farthing-");
            let allowed = if matches!(name, "farthing-testkit" | "farthing-models") {
                section == "dev-dependencies" || row.folder.starts_with("jepsen")
            } else if name == "farthing-rules" && section == "dev-dependencies" {
                true
            } else if is_ours {
                row.ours.contains(&name)
            } else {
                !row.never.contains(&name) && (row.others || section == "dev-dependencies")
            };
            if !allowed {
                wrong.push(format!("{}: [{section}] must not name {name}", row.folder));
            }
        }
    }
    wrong
}

#[test]
fn an_arrow_the_wrong_way_is_found() {
    let manifest = "[dependencies]\nfarthing-client.workspace = true\ntokio = \"1\"\n\
                    [dev-dependencies]\nproptest = \"1\"\n"
        .parse()
        .unwrap();
    let ledger = &ROWS[0];
    assert_eq!(
        violations_of(ledger, &manifest),
        [
            "ledger: [dependencies] must not name farthing-client",
            "ledger: [dependencies] must not name tokio"
        ]
    );
    let cluster = ROWS
        .iter()
        .find(|row| row.folder == "cli/commands")
        .unwrap();
    assert!(violations_of(cluster, &manifest).is_empty());
}
