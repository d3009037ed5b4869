//! Every setting's key in the file, from which its flag and its environment variable follow.

use std::sync::LazyLock;

use clap::{Arg, ArgAction, value_parser};

/// Each key with its description. A dot marks a section of the file.
#[rustfmt::skip]
pub(super) const KEYS: [(&str, &str); 42] = [
    ("dir", "Directory of this node's log, state and snapshots"),
    ("node_id", "Node id, 1 or more; never reused within a cluster"),
    ("cluster_id", "Id of the cluster, a UUID; the same on every node"),
    ("client_address", "host:port to serve clients on; port 0 picks a free port"),
    ("peer_address", "host:port to serve the other nodes on"),
    ("admin_address", "host:port for HTTP /metrics, /live and /ready; disabled if unset"),
    ("certificates", "Certificate directory with `clients/` and `peers/`, from `farthing cert node`. Changed files are reloaded"),
    ("insecure", "Disable TLS and authentication (loopback only)"),
    ("members", "An initial member as ID=CLIENT_ADDRESS,PEER_ADDRESS; repeat for each, the same on every node"),
    ("join", "Wait to be added to an existing cluster instead of bootstrapping one; needs no members"),
    ("auto_init", "Accepts only `false`. Empty nodes always wait for `farthing-node init`"),
    ("log.dir", "Existing directory for the log, usually on a separate disk. The node moves its log there at startup"),
    ("log.keep_bytes", "Bytes of log to keep; a follower further behind gets a snapshot"),
    ("log.segment_bytes", "Bytes of one log segment"),
    ("disk.ballast_bytes", "Size of the ballast file, released for the log when the disk is full; 0 disables it"),
    ("disk.low_bytes", "Free bytes below which new work is refused; computed from the other sizes when not given"),
    ("disk.reserve_bytes", "Free bytes below which everything but reads, revoking access and stopping charges is refused"),
    ("disk.quota_bytes", "Maximum size of the data directory; the whole disk if unset"),
    ("disk.sync_slow_ms", "Median log fsync latency, in ms, above which the leader transfers leadership to a faster node"),
    ("disk.scrub_period_s", "Scrub period in seconds: how often data at rest is checked for corruption; 0 disables it"),
    ("disk.scrub_bytes_per_s", "Maximum scrub rate in bytes per second"),
    ("connections.max", "Maximum client connections, capped by the open file limit; further ones are closed immediately"),
    ("connections.preface_ms", "Timeout for a new connection's HTTP/2 preface, in ms; at most 10000"),
    ("connections.keepalive_ms", "Idle time before a keepalive ping, in ms"),
    ("connections.keepalive_timeout_ms", "Keepalive timeout, in ms, after which the connection is closed"),
    ("heartbeat_ms", "Milliseconds between heartbeats"),
    ("election_timeout_min_ms", "Shortest election timeout in milliseconds"),
    ("election_timeout_max_ms", "Longest election timeout in milliseconds"),
    ("admission_bytes", "Maximum bytes of requests in flight"),
    ("run_transfers", "Transfers in one sorted run of the state"),
    ("run_interval_ms", "Maximum time, in ms, before applied entries are flushed to a sorted run"),
    ("block_cache_bytes", "Size of the state's block cache"),
    ("log_format", "Log format on stderr"),
    ("log_filter", "Log filter, in RUST_LOG syntax"),
    ("log_slow_ms", "Log requests that take at least this many ms; 0 disables it"),
    ("clock_skew_ms", "Milliseconds to add to the wall clock: only for tests of clock faults"),
    ("memory_bytes", "Memory budget for caches and buffers, in bytes; at least 512 MiB"),
    ("worker_threads", "Threads that serve clients, and threads that read uncached accounts"),
    ("background_threads", "Maximum concurrent compactions"),
    ("background_bytes_per_s", "Rate limit for each kind of background I/O: flushes, compaction and snapshots"),
    ("nodes_on_host", "Nodes that share this machine; divides the default memory budget and CPU count"),
    ("metrics_public", "Serve metrics and probes without TLS, also when admin_address is not loopback"),
];
/// Only for tests, so it is listed only when it is set.
pub(super) const HIDDEN: &str = "clock_skew_ms";

/// The flag, without its dashes.
pub(super) fn flag(key: &str) -> String {
    match key {
        "members" => "member".to_owned(),
        _ => key.replace(['.', '_'], "-"),
    }
}

pub(crate) fn variable(key: &str) -> String {
    let name = key.strip_prefix("node_").unwrap_or(key);
    format!("FARTHING_NODE_{}", name.replace('.', "_").to_uppercase())
}

/// One argument for each key, which is also its id.
pub(super) fn arguments() -> impl Iterator<Item = Arg> {
    // clap borrows its names for ever.
    static NAMES: LazyLock<[[String; 3]; KEYS.len()]> = LazyLock::new(|| {
        KEYS.map(|(key, _)| {
            [
                flag(key),
                variable(key),
                key.replace('.', "_").to_uppercase(),
            ]
        })
    });
    KEYS.iter()
        .zip(&*NAMES)
        .map(|(&(key, about), [flag, variable, value_name])| {
            let argument = Arg::new(key)
                .long(flag.as_str())
                .env(variable.as_str())
                .help(about);
            if matches!(key, "insecure" | "join" | "metrics_public") {
                return argument.action(ArgAction::SetTrue);
            }
            let argument = argument.value_name(value_name.as_str());
            match key {
                "dir" | "log.dir" | "certificates" | "cluster_id" | "log_filter" => argument,
                "client_address" | "peer_address" | "admin_address" => argument,
                "members" => argument.action(ArgAction::Append).value_delimiter(';'),
                "auto_init" => argument.value_parser(value_parser!(bool)),
                "log_format" => argument.value_parser(["text", "json"]),
                HIDDEN => argument
                    .value_parser(value_parser!(i64))
                    .allow_negative_numbers(true)
                    .hide(true),
                _ => argument.value_parser(value_parser!(u64)),
            }
        })
}

/// What it means that a setting has no value.
pub(super) fn without(key: &str) -> &'static str {
    match key {
        "disk.low_bytes" => "computed from the other sizes",
        "disk.quota_bytes" => "the whole disk",
        "log.dir" => "where the log is; at first inside `dir`",
        "certificates" => "none: plaintext",
        "admin_address" => "nowhere",
        "members" => "none: learned on joining",
        _ => "not set",
    }
}
