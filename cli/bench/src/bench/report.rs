//! What was measured.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Serialize;

use super::finding::Finding;
use super::metered::MeteredReport;
use super::nodes::{NodeCost, tenths};
use super::options::BenchOptions;
use super::timeline::Timeline;
use super::traffic::Traffic;
use crate::latency::LatencyUs;
use crate::output::{self, Report, Table};

const DISK_PER_TRANSFER: &str = "disk per transfer";

/// Questions answered while the transfers ran.
#[derive(Clone, Debug, Serialize)]
pub struct QueryReport {
    /// Questions.
    pub count: u64,
    /// Rows of all answers.
    pub rows: u64,
    /// From when each was due to its answer.
    pub latency_us: LatencyUs,
}

/// What subscribers saw while the transfers ran.
#[derive(Clone, Debug, Serialize)]
pub struct FollowReport {
    /// Events of all that followed.
    pub events: u64,
    /// Their bytes.
    pub bytes: u64,
    /// From the last answer until the slowest had everything, in microseconds.
    pub late_us: u64,
    /// How many events they were behind the node that served them, looked at a hundred times a second: events, not time.
    pub behind: LatencyUs,
}

/// A stretch of the run in which nothing was changed.
#[derive(Clone, Debug, Serialize)]
pub struct PhaseReport {
    /// Its name: a step, a part.
    pub name: String,
    /// Transfers offered a second; `None` when the answers set the pace.
    pub rate: Option<u64>,
    /// Transfers answered a second.
    pub transfers_per_second: u64,
    /// Transfers of the phase.
    pub transfers: u64,
    /// Latency of its calls.
    pub latency_us: LatencyUs,
    /// From making its first call to its last answer, in microseconds.
    pub elapsed_us: u64,
    /// What it cost each node.
    pub nodes: Vec<NodeCost>,
}

/// The outcome of a run. With `lookups` in its settings, accounts were looked up, and are counted where it says transfers.
#[derive(Clone, Debug, Serialize)]
pub struct BenchReport {
    /// Transfers answered a second.
    pub transfers_per_second: u64,
    /// Latency of a call: a batch, or a single transfer when callers are counted. With a rate it counts from when the
    /// call was due.
    pub latency_us: LatencyUs,
    /// Transfers measured.
    pub transfers: u64,
    /// Calls measured.
    pub calls: u64,
    /// From making the first call to the last answer, in microseconds.
    pub elapsed_us: u64,
    /// The phases, when there was more than one.
    pub phases: Vec<PhaseReport>,
    /// What the phases say together.
    pub finding: Option<Finding>,
    /// Throughput and latency over time.
    pub timeline: Timeline,
    /// Questions answered meanwhile; `None` when none were asked.
    pub queries: Option<QueryReport>,
    /// What subscribers saw; `None` when there were none.
    pub subscribers: Option<FollowReport>,
    /// Transfers refused, by status; none when all is well.
    pub refused: BTreeMap<String, u64>,
    /// True when the accounts hold exactly what was sent.
    pub balances_ok: bool,
    /// Sum of the amounts sent and created.
    pub amount_expected: String,
    /// Sum of the accounts' debits.
    pub amount_debited: String,
    /// Sum of the accounts' credits.
    pub amount_credited: String,
    /// What the run cost each node.
    pub nodes: Vec<NodeCost>,
    /// Processor time of the load itself, this process, in microseconds; `None` where the system does not tell.
    pub load_cpu_us: Option<u64>,
    /// Disk that the run was thought to need at most, in bytes, on all nodes together.
    pub disk_needed_bytes: u64,
    /// The settings of the run.
    pub settings: BenchOptions,
}

impl BenchReport {
    /// The rows of the table. `one` and `many` name what was counted, and `batches` is the row that counts its batches.
    fn pairs(
        &self,
        one: &str,
        many: &'static str,
        batches: (&'static str, String),
    ) -> Vec<(&'static str, String)> {
        let us = |us: u64| output::duration(Duration::from_micros(us));
        let latency = &self.latency_us;
        let most = |of: fn(&NodeCost) -> u64| self.nodes.iter().map(of).max().unwrap_or(0);
        let per_transfer = self.nodes.iter().map(|node| node.disk_bytes_per_transfer);
        let mut pairs = vec![
            (many, output::count(self.transfers)),
            ("time", us(self.elapsed_us)),
            (
                "rate",
                format!("{} {many}/s", output::count(self.transfers_per_second)),
            ),
            batches,
            ("latency p50", us(latency.p50)),
            ("latency p90", us(latency.p90)),
            ("latency p99", us(latency.p99)),
            ("latency p99.9", us(latency.p999)),
            ("latency max", us(latency.max)),
            ("refused", output::count(self.refused.values().sum())),
            (
                "balances",
                if self.balances_ok { "right" } else { "WRONG" }.to_owned(),
            ),
            ("elections", most(|node| node.elections).to_string()),
            (
                "node memory",
                format!("{} at most", output::bytes(most(|node| node.rss_bytes))),
            ),
            (
                "node disk",
                format!(
                    "{} at most, including {} log",
                    output::bytes(most(|node| node.disk_bytes)),
                    output::bytes(most(|node| node.log_bytes))
                ),
            ),
            (
                DISK_PER_TRANSFER,
                format!("{:.1} B without the log", per_transfer.fold(0.0, f64::max)),
            ),
        ];
        let cpu = self.nodes.iter().filter_map(|node| node.cpu_us).max();
        if let Some((nodes, load)) = cpu.zip(self.load_cpu_us) {
            let each = |us| format!("{:.1} us", tenths(us, self.transfers));
            pairs.push((
                "CPU",
                format!(
                    "{} per {one} on the busiest node, {} in the client",
                    each(nodes),
                    each(load)
                ),
            ));
        }
        if let Some(queries) = &self.queries {
            pairs.extend([
                (
                    "queries",
                    format!(
                        "{}, {} rows",
                        output::count(queries.count),
                        output::count(queries.rows)
                    ),
                ),
                ("query p50", us(queries.latency_us.p50)),
                ("query p99", us(queries.latency_us.p99)),
                ("query max", us(queries.latency_us.max)),
            ]);
        }
        if let Some(followed) = &self.subscribers {
            pairs.extend([
                (
                    "subscribers",
                    format!(
                        "{} events, {}",
                        output::count(followed.events),
                        output::bytes(followed.bytes)
                    ),
                ),
                (
                    "behind",
                    format!(
                        "p50 {} and p99 {} events, {} after the end",
                        output::count(followed.behind.p50),
                        output::count(followed.behind.p99),
                        us(followed.late_us)
                    ),
                ),
            ]);
        }
        pairs
    }
}

impl Report for BenchReport {
    fn table(&self) -> Table {
        let (one, many) = match self.settings.lookups {
            true => ("lookup", "lookups"),
            false => ("transfer", "transfers"),
        };
        let unit = if self.settings.callers > 0 {
            one
        } else {
            "batch"
        };
        let calls = format!("{}, one {unit} each", output::count(self.calls));
        Table::pairs(self.pairs(one, many, ("calls", calls)))
    }

    fn notes(&self) -> Vec<String> {
        let us = |us: u64| output::duration(Duration::from_micros(us));
        let refused = self.refused.iter();
        let refused =
            refused.map(|(status, count)| format!("refused, {status}: {}", output::count(*count)));
        let phases = self.phases.iter().map(|phase| {
            let offered = phase.rate.map_or(String::new(), |rate| {
                format!(" of {:>9} offered", output::count(rate))
            });
            format!(
                "{:<8} {:>9}/s{offered}, p50 {:>8}, p99 {:>8}",
                phase.name,
                output::count(phase.transfers_per_second),
                us(phase.latency_us.p50),
                us(phase.latency_us.p99),
            )
        });
        let finding = self.finding.iter().map(Finding::sentence);
        refused.chain(phases).chain(finding).collect()
    }
}

/// Outcomes of the wallet mix, excluding setup and warm-up. Wrong outcomes are counted in [`BenchReport::refused`].
#[derive(Clone, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct WalletReport {
    /// Transfers stored. [`BenchReport::transfers`] also counts retries and declined transfers.
    pub transfers_created: u64,
    /// Payments applied, each with a linked fee.
    pub payments: u64,
    /// Holds placed.
    pub holds: u64,
    /// Holds captured.
    pub captures: u64,
    /// Top-ups from the funding account.
    pub top_ups: u64,
    /// Payments and holds declined by a balance limit.
    pub declined: u64,
    /// Deliberate overdrafts declined by a balance limit.
    pub overdrafts_declined: u64,
    /// Retries that returned `exists` with the original timestamp.
    pub retries: u64,
    /// Wallets read and found within their limit.
    pub reads: u64,
}

/// The result of [`run`](super::run()).
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct TrafficReport {
    /// The measurements common to all mixes.
    #[serde(flatten)]
    pub bench: BenchReport,
    /// The mix and the account distribution.
    pub traffic: Traffic,
    /// Present for the wallet mix.
    pub wallet: Option<WalletReport>,
    /// Present for the metered mix.
    pub metered: Option<MeteredReport>,
}

impl Report for TrafficReport {
    fn table(&self) -> Table {
        if let Some(metered) = &self.metered {
            let batches = ("batches", output::count(self.bench.calls));
            let mut pairs = self.bench.pairs("call", "calls", batches);
            // The mix has its own row for the bytes of a call.
            pairs.retain(|(name, _)| *name != DISK_PER_TRANSFER);
            return Table::pairs(pairs.into_iter().chain(metered.pairs()));
        }
        let mut table = self.bench.table();
        if let Some(wallet) = &self.wallet {
            for (name, count) in [
                ("transfers created", wallet.transfers_created),
                ("payments", wallet.payments),
                ("holds", wallet.holds),
                ("captures", wallet.captures),
                ("top-ups", wallet.top_ups),
                ("declined", wallet.declined),
                ("overdrafts declined", wallet.overdrafts_declined),
                ("retries", wallet.retries),
                ("reads", wallet.reads),
            ] {
                table.row(vec![name.to_owned(), output::count(count)]);
            }
        }
        table
    }

    fn notes(&self) -> Vec<String> {
        self.bench.notes()
    }
}
