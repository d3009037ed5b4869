//! Configuration: a TOML file, overridden by the environment, overridden by flags.
//!
//! One pass reads and checks every setting. It gives the node its [`Config`], and `farthing config` the [`Settings`].

mod connections;
mod flags;
mod ids;
mod keys;
mod report;
mod resources;
mod source;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::net::{SocketAddr, ToSocketAddrs};
use std::path::PathBuf;

use clap::{ArgMatches, ValueEnum as _};

use crate::consensus::Member;
use crate::telemetry::{FILTER_DEFAULT, LogFormat};

pub use connections::Connections;
pub use flags::{Command, Flags};
use ids::Ids;
#[cfg(test)]
pub(crate) use keys::variable;
pub use report::{Origin, Problem, Setting, Settings};
pub use resources::Resources;
use source::Source;

/// The whole command line: [`Flags`], and a flag for each setting.
pub fn command() -> clap::Command {
    <Flags as clap::CommandFactory>::command().args(keys::arguments())
}

/// Everything a node needs to know, checked.
#[derive(Debug, Clone)]
pub struct Config {
    /// Directory of this node's files.
    pub dir: PathBuf,
    /// This node.
    pub node_id: u64,
    /// Its cluster.
    pub cluster_id: u128,
    /// Where clients connect.
    pub client_address: String,
    /// Where the other nodes connect.
    pub peer_address: String,
    /// Where scrapers and probes connect, if anywhere.
    pub admin_address: Option<String>,
    /// Folder of the node's certificates; without it, it speaks plaintext on loopback addresses.
    pub certificates: Option<PathBuf>,
    /// Members to found the cluster with.
    pub members: BTreeMap<u64, Member>,
    /// Where the log is to be moved, if anywhere.
    pub log_dir: Option<PathBuf>,
    /// Bytes of log to keep.
    pub log_keep_bytes: u64,
    /// Bytes of one log segment.
    pub log_segment_bytes: u64,
    /// Bytes set aside for the log.
    pub disk_ballast_bytes: u64,
    /// Free bytes below which new work is refused; computed when absent.
    pub disk_low_bytes: Option<u64>,
    /// Free bytes below which everything but reads is refused.
    pub disk_reserve_bytes: u64,
    /// Bytes that the directory may take; all of the disk when absent.
    pub disk_quota_bytes: Option<u64>,
    /// Median sync of the log that is slow, in ms.
    pub disk_sync_slow_ms: u64,
    /// What is at rest is read back once in so many seconds; 0 for never.
    pub disk_scrub_period_s: u64,
    /// Ceiling of reading back.
    pub disk_scrub_bytes_per_s: u64,
    /// What connections may do.
    pub connections: Connections,
    /// Memory and threads.
    pub resources: Resources,
    /// Between heartbeats, in ms.
    pub heartbeat_ms: u64,
    /// Range of election timeouts, in ms.
    pub election_timeout_ms: (u64, u64),
    /// Bytes admitted and not yet answered.
    pub admission_bytes: usize,
    /// Transfers in one run.
    pub run_transfers: usize,
    /// Longest wait for a run, in ms.
    pub run_interval_ms: u64,
    /// Bytes of block cache.
    pub block_cache_bytes: usize,
    /// Form of log lines.
    pub log_format: LogFormat,
    /// What to log.
    pub log_filter: String,
    /// Requests that take so long are logged, in ms; 0 for none.
    pub log_slow_ms: u64,
    /// Added to the wall clock, in ms.
    pub clock_skew_ms: i64,
    /// File with what is wrong with the wall clock.
    #[cfg(feature = "failpoints")]
    pub clock_file: Option<PathBuf>,
}

/// Settings that are missing or wrong; the text says which and what to do.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct Error(Settings);

const UNRESOLVED: &str = "cannot resolve";

impl Error {
    /// Exit code of the process: 1 if only DNS lookups failed, which a service manager should retry; otherwise 2.
    #[must_use]
    pub fn exit_code(&self) -> u8 {
        let mut problems = self.0.problems.iter();
        if problems.all(|problem| problem.what.starts_with(UNRESOLVED)) {
            1
        } else {
            2
        }
    }
}

/// Reads the matches of [`command`], and the file that they name.
fn read(matches: &ArgMatches) -> (Config, Settings) {
    let file = matches.get_one::<PathBuf>("config");
    let text = file.map_or_else(|| Ok(String::new()), std::fs::read_to_string);
    let mut source = Source::new(Some(matches), text);
    (Config::read(&mut source), source.report(file.cloned()))
}

/// Reads the text of a file alone. Its own addresses must be numbers: no name server is asked.
pub(crate) fn read_text(text: &str) -> (Config, Settings) {
    let mut source = Source::new(None, Ok(text.to_owned()));
    (Config::read(&mut source), source.report(None))
}

fn checked((config, settings): (Config, Settings)) -> Result<Config, Error> {
    if settings.ok {
        Ok(config)
    } else {
        Err(Error(settings))
    }
}

impl Settings {
    /// What [`Config::load`] would find.
    #[must_use]
    pub fn look(matches: &ArgMatches) -> Self {
        read(matches).1
    }
}

impl Config {
    /// The configuration that the matches of [`command`] give.
    ///
    /// # Errors
    /// Every setting that is missing or wrong.
    pub fn load(matches: &ArgMatches) -> Result<Self, Error> {
        checked(read(matches))
    }

    pub(crate) fn from_text(text: &str) -> Result<Self, Error> {
        checked(read_text(text))
    }

    /// The result is usable only if `source` has noted no problem.
    fn read(source: &mut Source<'_>) -> Self {
        let resources = Resources::read(source);
        // The tools of release 0.4.0 wrote `auto_init = false`.
        if source.or("auto_init", false) {
            source.refuse(
                "auto_init",
                "remove this setting; only `farthing-node init` creates a cluster",
            );
        }
        let certificates = source.path("certificates");
        let ids = Ids::read(source, certificates.as_deref());
        let client_address: Option<String> = source.required("client_address");
        let peer_address: Option<String> = source.required("peer_address");
        let admin_address = source.optional("admin_address");
        let insecure = source.or("insecure", false);
        match (&certificates, insecure) {
            (Some(_), true) => source.refuse("insecure", "cannot be combined with certificates"),
            (None, false) => source.miss("certificates", "; `farthing cert` creates them. To disable TLS (loopback only), set `insecure = true` or --insecure"),
            _ => {}
        }
        for (key, address) in [
            ("client_address", &client_address),
            ("peer_address", &peer_address),
            ("admin_address", &admin_address),
        ] {
            let Some(address) = address else { continue };
            if source.matches.is_none() && address.parse::<SocketAddr>().is_err() {
                source.refuse(key, "must be an IP address and port");
            } else if let Err(why) = check_address(address, insecure) {
                source.refuse(key, why);
            }
        }
        let own = Member {
            client_address: client_address.unwrap_or_default(),
            peer_address: peer_address.unwrap_or_default(),
        };
        let heartbeat_ms: u64 = source.or("heartbeat_ms", 100);
        let min = source.or("election_timeout_min_ms", 500);
        let max = source.or("election_timeout_max_ms", 800);
        if heartbeat_ms == 0 || heartbeat_ms.saturating_mul(3) > min || min >= max {
            let together = [
                "heartbeat_ms",
                "election_timeout_min_ms",
                "election_timeout_max_ms",
            ];
            let why = "must be at least three heartbeats (each 1 ms or more) and below the maximum election timeout";
            source.refuse_among("election_timeout_min_ms", &together, why);
        }
        let log_segment_bytes: u64 = source.or("log.segment_bytes", 64 << 20);
        if log_segment_bytes < 8 << 20 {
            source.refuse(
                "log.segment_bytes",
                "a segment must hold the largest entry: at least 8388608",
            );
        }
        let log_format = LogFormat::from_str(&source.or("log_format", "text".to_owned()), false);
        if log_format.is_err() {
            source.refuse("log_format", "expected `text` or `json`");
        }
        let dir = source.path("dir");
        if dir.is_none() {
            source.miss("dir", "");
        }
        Self {
            dir: dir.unwrap_or_default(),
            node_id: ids.node_id,
            cluster_id: ids.cluster_id,
            members: members(source, &ids, &own),
            client_address: own.client_address,
            peer_address: own.peer_address,
            admin_address,
            certificates,
            log_dir: source.path("log.dir"),
            log_keep_bytes: source.or("log.keep_bytes", 1 << 30),
            log_segment_bytes,
            disk_ballast_bytes: source
                .or("disk.ballast_bytes", log_segment_bytes.saturating_mul(2)),
            disk_low_bytes: source.optional("disk.low_bytes"),
            disk_reserve_bytes: source.or("disk.reserve_bytes", 256 << 20),
            disk_quota_bytes: source.optional("disk.quota_bytes"),
            disk_sync_slow_ms: source.at_least("disk.sync_slow_ms", 100, 1),
            disk_scrub_period_s: source.or("disk.scrub_period_s", 24 * 3_600),
            disk_scrub_bytes_per_s: source.at_least("disk.scrub_bytes_per_s", 16 << 20, 1 << 16),
            connections: Connections::read(source),
            resources,
            heartbeat_ms,
            election_timeout_ms: (min, max),
            admission_bytes: source.or("admission_bytes", resources.default_admission_bytes()),
            run_transfers: source.at_least("run_transfers", 1 << 20, 1),
            run_interval_ms: source.at_least("run_interval_ms", 600_000, 1),
            block_cache_bytes: source
                .or("block_cache_bytes", resources.default_block_cache_bytes()),
            log_format: log_format.unwrap_or_default(),
            log_filter: source.or("log_filter", FILTER_DEFAULT.to_owned()),
            log_slow_ms: source.or("log_slow_ms", 1_000),
            clock_skew_ms: source.or("clock_skew_ms", 0),
            #[cfg(feature = "failpoints")]
            clock_file: source
                .matches
                .and_then(|matches| matches.get_one::<PathBuf>("clock_file").cloned()),
        }
    }
}

#[derive(serde::Deserialize)]
#[serde(deny_unknown_fields)]
struct FileMember {
    id: u64,
    client_address: String,
    peer_address: String,
}

/// The initial members as the flags say, or else the file; a node of which neither says anything is its own cluster,
/// unless it joins one.
fn members(source: &mut Source<'_>, ids: &Ids, own: &Member) -> BTreeMap<u64, Member> {
    let mut listed: Vec<FileMember> = source.in_file("members").unwrap_or_default();
    let texts = source.texts("members");
    if !texts.is_empty() {
        listed.clear();
    }
    for text in texts {
        match parse_member(&text) {
            Some(member) => listed.push(member),
            None => source.refuse(
                "members",
                format!("{text:?} is not ID=CLIENT_ADDRESS,PEER_ADDRESS"),
            ),
        }
    }
    let mut members = BTreeMap::new();
    for FileMember {
        id,
        client_address,
        peer_address,
    } in listed
    {
        if id == 0 {
            source.refuse("members", "node ids start at 1, not 0");
        }
        if members
            .insert(
                id,
                Member {
                    client_address,
                    peer_address,
                },
            )
            .is_some()
        {
            source.refuse("members", format!("node {id} is listed twice"));
        }
    }
    if source.or("join", false) {
        if !members.is_empty() {
            source.refuse(
                "members",
                "omit members when joining: the node learns them from the leader",
            );
        }
        return members;
    }
    if members.is_empty() {
        members.insert(ids.node_id, own.clone());
    }
    // A replacement gets the same settings as the initial members, with another certificate, and joins them.
    if ids.is_certified && !members.contains_key(&ids.node_id) {
        return BTreeMap::new();
    }
    let show = |(id, member): (&u64, &Member)| {
        format!("{id}={},{}", member.client_address, member.peer_address)
    };
    source.uses(
        "members",
        members.iter().map(show).collect::<Vec<_>>().join("; "),
    );
    members
}

fn parse_member(text: &str) -> Option<FileMember> {
    let (id, addresses) = text.split_once('=')?;
    let (client, peer) = addresses.split_once(',')?;
    Some(FileMember {
        id: id.trim().parse().ok()?,
        client_address: client.trim().into(),
        peer_address: peer.trim().into(),
    })
}

/// What everybody may read and write stays on one machine.
fn check_address(address: &str, insecure: bool) -> Result<(), String> {
    let resolved = address
        .to_socket_addrs()
        .map_err(|error| match error.kind() {
            std::io::ErrorKind::InvalidInput => format!("{address} is not host:port: {error}"),
            _ => format!("{UNRESOLVED} {address}: {error}"),
        })?;
    for found in resolved {
        if insecure && !found.ip().is_loopback() {
            return Err(format!(
                "{address} is not a loopback address, which insecure requires; configure certificates instead"
            ));
        }
    }
    Ok(())
}
