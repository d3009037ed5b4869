//! Two pages of the reference, written from what the program itself goes by: a node's settings, and its calls with what they need.
//! `REWRITE_GOLDEN=1 make test CRATE=farthing-node ONLY=reference` writes them anew.

use std::fmt::Write as _;
use std::path::Path;

use crate::config::{read_text, variable};
use crate::server::needed;

fn row(text: &str) -> String {
    text.replace('|', "\\|").replace('\n', " ")
}

/// `settings.md`.
fn settings() -> String {
    let mut page = String::from(
        "# Node settings\n\nGenerated from the source. Flags override environment variables, which override the TOML file.\n\
         A dot in a key marks a TOML section. `farthing config check FILE` validates a file.\n\n\
         A setting's variable is `FARTHING_NODE_` and its key in upper case, with `_` for a dot: `log.dir` is `FARTHING_NODE_LOG_DIR`. \
         The table names the exceptions.\n\n\
         | key | default | description |\n|---|---|---|\n",
    );
    let text = "dir = 'd'\nnode_id = 1\ncluster_id = '01890a5d-ac96-774b-bcce-b302099a8057'\n\
                client_address = '127.0.0.1:1'\npeer_address = '127.0.0.1:2'\ncertificates = 'c'";
    for setting in read_text(text).1.settings {
        let value = setting.value.map(|value| format!("`{}`", row(&value)));
        let default = match setting.key {
            "dir" | "client_address" | "peer_address" | "certificates" | "members" => "required",
            "node_id" | "cluster_id" => "that of the certificate",
            "memory_bytes" => "half of the machine's memory or cgroup limit",
            "admin_address" => "none",
            "worker_threads" => "half of the CPUs",
            "background_threads" => "half of the CPUs, at least 6",
            "admission_bytes" => "1/32 of `memory_bytes`, at most 64 MiB",
            "block_cache_bytes" => "1/16 of `memory_bytes`",
            _ => value.as_deref().unwrap_or(setting.without),
        };
        let (key, mut about) = (setting.key, row(&setting.about));
        if variable(key) != format!("FARTHING_NODE_{}", key.replace('.', "_").to_uppercase()) {
            let _ = write!(about, ". Variable: `{}`", variable(key));
        }
        let _ = writeln!(page, "| `{key}` | {default} | {about} |");
    }
    page
}

/// `calls.md`, from the files of the wire in `protos`.
fn calls(protos: &Path) -> std::io::Result<String> {
    let mut page = String::from(
        "# gRPC API\n\nGenerated from the node's access rules and `proto/proto/farthing/v1`, which documents each message.\nThe SDKs make these calls for you.\n\n\
         Most applications need only `Billing.OpenAccounts`, `CreateTransactions`, `GetAccounts` and `GetTransactions`, and `Wallets.GetWallet`.\n\
         `Transfers.CreateTransfers` and `Packed` are the [fast path](../coding/choosing-an-api.md#the-fast-path).\n\n\
         Every service is in the package `farthing.v1`.\n\n| call | requires | description |\n|---|---|---|\n",
    );
    let files = std::fs::read_dir(protos)?;
    let mut files: Vec<_> = files
        .map(|file| Ok(file?.path()))
        .collect::<std::io::Result<_>>()?;
    files.sort();
    for file in files {
        let text = std::fs::read_to_string(&file)?;
        let (mut about, mut service) = (Vec::new(), None);
        for line in text.lines().map(str::trim) {
            if let Some(words) = line.strip_prefix("//") {
                about.push(words.trim().to_owned());
                continue;
            }
            if let Some(name) = line.strip_prefix("service ") {
                service = Some(name.trim_end_matches(" {").to_owned());
            } else if let (Some(call), Some(service)) = (line.strip_prefix("rpc "), &service) {
                let name = call.split('(').next().unwrap_or_default();
                let needs = needed(&format!("/farthing.v1.{service}/{name}"));
                let is_stream = call.contains("(stream ");
                let streams = if is_stream { " (stream)" } else { "" };
                let about = row(&about.join(" "));
                let _ = writeln!(page, "| `{service}.{name}`{streams} | {needs} | {about} |");
            } else if line == "}" {
                service = None;
            }
            about.clear();
        }
    }
    Ok(page)
}

#[test]
#[allow(clippy::unwrap_used)]
fn the_pages_are_what_the_program_goes_by() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let protos = root.join("proto/proto/farthing/v1");
    for (name, page) in [
        ("settings.md", settings()),
        ("calls.md", calls(&protos).unwrap()),
    ] {
        let path = root.join("docs/reference").join(name);
        farthing_testkit::golden::check(path, &page);
        assert!(!page.contains("| nobody may |"), "a call without a rule");
    }
}
