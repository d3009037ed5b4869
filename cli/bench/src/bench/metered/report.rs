//! The results that only the metered mix has.

use std::time::Duration;

use serde::Serialize;

use super::{Audit, Caller, Meter, SCALE};
use crate::bench::BenchReport;
use crate::bench::nodes::tenths;
use crate::latency::LatencyUs;
use crate::output;

/// Results of the metered mix. A call is one hold and its settlement.
///
/// For this mix, [`BenchReport::transfers`] counts the calls sent, and [`BenchReport::calls`] their batches. Latencies have one
/// sample for each batch.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct MeteredReport {
    /// Calls that were settled, excluding the warm-up.
    pub calls: u64,
    /// Calls settled a second.
    pub calls_per_second: u64,
    /// From when a call was due until the response to its hold.
    pub hold_latency_us: LatencyUs,
    /// From the response to the hold until the response to the settlement.
    pub settlement_latency_us: LatencyUs,
    /// Both together.
    pub call_latency_us: LatencyUs,
    /// CPU time of the busiest node, including its final flush. `None` unless the nodes run on this machine.
    pub node_cpu_us_per_call: Option<f64>,
    /// Growth of one node's state files, without the log. `None` if no node could be flushed, or all of them shrank.
    pub stored_bytes_per_call: Option<f64>,
    /// The client that sent the calls.
    pub principal: String,
    /// Whether that client had the run's own role. Otherwise it is the identity that ran the benchmark.
    pub has_own_role: bool,
    /// The final balance of the revenue account, as a decimal. Like the next three, it includes the warm-up.
    pub revenue: String,
    /// The final balance of the provider's account, as a decimal.
    pub provider: String,
    /// The amount of the holds that are still open, as a decimal. It must be zero.
    pub held: String,
    /// Accounts whose balances differ from the acknowledged calls. It must be zero.
    pub wrong_accounts: u64,
}

impl Meter {
    pub(in crate::bench) fn report(
        &self,
        bench: &BenchReport,
        caller: &Caller,
        audit: &Audit,
        stored_bytes: Option<u64>,
    ) -> MeteredReport {
        let measured = &self.lock().measured;
        let calls = measured.calls;
        let per_call = |total: Option<u64>| total.filter(|_| calls > 0).map(|it| tenths(it, calls));
        let decimal = |units: u128| output::scaled(&units.to_string(), SCALE);
        MeteredReport {
            calls,
            calls_per_second: output::rate(calls, Duration::from_micros(bench.elapsed_us)),
            hold_latency_us: measured.holds.percentiles(),
            settlement_latency_us: measured.settlements.percentiles(),
            call_latency_us: bench.latency_us,
            node_cpu_us_per_call: per_call(bench.nodes.iter().filter_map(|it| it.cpu_us).max()),
            stored_bytes_per_call: per_call(stored_bytes),
            principal: caller.principal.clone(),
            has_own_role: caller.is_restricted(),
            revenue: decimal(audit.revenue),
            provider: decimal(audit.provider),
            held: decimal(audit.held),
            wrong_accounts: audit.wrong_accounts,
        }
    }
}

impl MeteredReport {
    /// The rows that follow those of every mix.
    pub(in crate::bench) fn pairs(&self) -> Vec<(&'static str, String)> {
        let percentiles = |latency: LatencyUs| {
            let [p50, p90, p99, max] = [latency.p50, latency.p90, latency.p99, latency.max]
                .map(|us| output::duration(Duration::from_micros(us)));
            format!("p50 {p50}, p90 {p90}, p99 {p99}, max {max}")
        };
        let stored = self.stored_bytes_per_call;
        let stored = stored.map(|bytes| format!("{bytes:.1} B on a node, without the log"));
        let role = match self.has_own_role {
            true => "the run's own role",
            false => "its existing permissions",
        };
        vec![
            ("hold latency", percentiles(self.hold_latency_us)),
            ("settle latency", percentiles(self.settlement_latency_us)),
            (
                "stored per call",
                stored.unwrap_or_else(|| "not measured".to_owned()),
            ),
            ("sent as", format!("{}, with {role}", self.principal)),
            ("revenue", self.revenue.clone()),
            ("provider", self.provider.clone()),
            ("still held", self.held.clone()),
        ]
    }
}
