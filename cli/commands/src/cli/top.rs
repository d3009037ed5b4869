//! `farthing top`.

use std::collections::VecDeque;
use std::io::{self, IsTerminal as _};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::Args;
use serde::Serialize;
use tokio::time::sleep;

use super::globals::Globals;
use super::values::duration;
use crate::failure::{Code, Failure};
use crate::local::{Asker, ClusterHealth, NodeHealth};
use crate::output::{self, Align, Format, Printer, Report, Table};

/// Rates shown as a line, one for each look.
const HISTORY_MAX: usize = 60;

/// Monitor throughput, replication lag, memory and disk until Ctrl-C.
#[derive(Debug, Args)]
pub(super) struct TopArgs {
    /// Refresh interval.
    #[arg(long, default_value = "1s", value_parser = duration, value_name = "TIME")]
    interval: Duration,
    /// Exit after this many refreshes.
    #[arg(long, value_name = "COUNT")]
    times: Option<u64>,
}

/// A node, with what it did since the last look.
#[derive(Debug, Serialize)]
struct Row {
    node: u64,
    role: String,
    transfers_per_s: u64,
    entries_per_s: u64,
    /// Entries that it has not applied and the leader has.
    behind: u64,
    memory_bytes: u64,
    disk_bytes: u64,
    disk_free_bytes: u64,
    alarms: Vec<String>,
}

#[derive(Debug, Serialize)]
struct Look {
    leader: Option<u64>,
    transfers: u64,
    transfers_per_s: u64,
    #[serde(skip)]
    history: String,
    nodes: Vec<Row>,
}

/// Bars for values, the highest being the largest of them.
fn bars(values: impl Iterator<Item = u64> + Clone) -> String {
    const BARS: [char; 8] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];
    let highest = values.clone().max().unwrap_or(0).max(1);
    let bar = |value: u64| {
        let eighths = u128::from(value) * 7 / u128::from(highest);
        BARS[usize::try_from(eighths).unwrap_or(7).min(7)]
    };
    values.map(bar).collect()
}

impl Look {
    fn of(
        before: &ClusterHealth,
        now: &ClusterHealth,
        between: Duration,
        rates: &mut VecDeque<u64>,
    ) -> Self {
        let last = now.nodes.iter().map(|node| node.last_log_index).max();
        let row = |node: &NodeHealth| {
            let then = before.node(node.id).filter(|then| then.reachable);
            // A node that was not there, or began anew, has no rate yet.
            let rate = |of: fn(&NodeHealth) -> u64| {
                let then = then.map_or(of(node), of);
                output::rate(of(node).saturating_sub(then), between)
            };
            Row {
                node: node.id,
                role: match node.reachable {
                    true => node.role.clone(),
                    false => "no answer".to_owned(),
                },
                transfers_per_s: rate(|node| node.transfer_count),
                entries_per_s: rate(|node| node.applied_index),
                behind: last.unwrap_or(0).saturating_sub(node.applied_index),
                memory_bytes: node.rss_bytes,
                disk_bytes: node.disk_bytes,
                disk_free_bytes: node.disk_free_bytes,
                alarms: node.alarms.clone(),
            }
        };
        let nodes: Vec<Row> = now.nodes.iter().map(row).collect();
        let transfers_per_s = nodes.iter().map(|row| row.transfers_per_s).max();
        let transfers_per_s = transfers_per_s.unwrap_or(0);
        if rates.len() == HISTORY_MAX {
            rates.pop_front();
        }
        rates.push_back(transfers_per_s);
        Self {
            leader: now.leader,
            transfers: now
                .nodes
                .iter()
                .map(|node| node.transfer_count)
                .max()
                .unwrap_or(0),
            transfers_per_s,
            history: bars(rates.iter().copied()),
            nodes,
        }
    }
}

impl Report for Look {
    fn table(&self) -> Table {
        let mut table = Table::new(&[
            ("node", Align::Right),
            ("role", Align::Left),
            ("transfers/s", Align::Right),
            ("entries/s", Align::Right),
            ("behind", Align::Right),
            ("memory", Align::Right),
            ("disk", Align::Right),
            ("free", Align::Right),
        ]);
        for row in &self.nodes {
            table.row(vec![
                row.node.to_string(),
                row.role.clone(),
                output::count(row.transfers_per_s),
                output::count(row.entries_per_s),
                output::count(row.behind),
                output::bytes(row.memory_bytes),
                output::bytes(row.disk_bytes),
                output::bytes(row.disk_free_bytes),
            ]);
        }
        table
    }

    fn notes(&self) -> Vec<String> {
        let leader = match self.leader {
            Some(leader) => format!("leader: node {leader}"),
            None => "no leader".to_owned(),
        };
        let mut notes = vec![format!(
            "{}  {} transfers/s, {} total, {leader}",
            self.history,
            output::count(self.transfers_per_s),
            output::count(self.transfers)
        )];
        for row in &self.nodes {
            let alarms = row.alarms.iter();
            notes.extend(alarms.map(|alarm| format!("node {}: {alarm}", row.node)));
        }
        notes
    }
}

impl TopArgs {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        tokio::select! {
            ended = self.show(globals, printer) => ended.map(|()| ExitCode::SUCCESS),
            _ = tokio::signal::ctrl_c() => Ok(ExitCode::SUCCESS),
        }
    }

    async fn show(&self, globals: &Globals, printer: Printer) -> Result<(), Failure> {
        let way = globals.way()?;
        let asker = Asker::new(&way)?;
        let description = match globals.endpoints.is_empty() {
            true => Some(globals.layout().existing()?),
            false => None,
        };
        let look = async || match &description {
            Some(description) => asker.local(&globals.layout(), description).await,
            None => asker.remote(&way.endpoints).await,
        };
        let in_place = printer.format() == Format::Table && io::stdout().is_terminal();
        let mut rates = VecDeque::new();
        let (mut before, mut at) = (look().await, Instant::now());
        let mut looks = 0;
        while self.times.is_none_or(|times| looks < times) {
            sleep(self.interval).await;
            let (now, then) = (look().await, at);
            at = Instant::now();
            let seen = Look::of(&before, &now, at - then, &mut rates);
            if in_place {
                // Home, and nothing below.
                output::write_stdout(b"\x1b[H\x1b[2J")?;
            }
            if printer.format() == Format::Json {
                let mut line = serde_json::to_string(&seen).map_err(|error| {
                    Failure::new(Code::Internal, "cannot encode the status").because(error)
                })?;
                line.push('\n');
                output::write_stdout(line.as_bytes())?;
            } else {
                printer.print(&seen)?;
            }
            before = now;
            looks += 1;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn health(transfers: u64, applied: u64) -> ClusterHealth {
        let node = |id, applied_index| NodeHealth {
            id,
            reachable: true,
            role: "follower".into(),
            transfer_count: transfers,
            last_log_index: applied,
            applied_index,
            ..NodeHealth::default()
        };
        ClusterHealth {
            cluster_id: String::new(),
            leader: Some(1),
            nodes: vec![node(1, applied), node(2, applied - 5)],
        }
    }

    #[test]
    fn rates_are_those_between_two_looks() {
        let mut rates = VecDeque::from([500, 0]);
        let (before, now) = (health(1_000, 10), health(3_000, 30));
        let look = Look::of(&before, &now, Duration::from_secs(2), &mut rates);
        assert_eq!((look.transfers_per_s, look.transfers), (1_000, 3_000));
        assert_eq!((look.nodes[1].behind, look.nodes[0].behind), (5, 0));
        assert_eq!(look.history, "▄▁█");
        // A node that was away has done nothing that anybody has seen.
        let mut away = before;
        away.nodes[0].reachable = false;
        let look = Look::of(&away, &now, Duration::from_secs(2), &mut rates);
        assert_eq!(look.nodes[0].transfers_per_s, 0);
    }
}
