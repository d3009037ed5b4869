//! `farthing verify`: the books of every node, and files that prove what happened.

use std::collections::BTreeMap;
use std::io::{IsTerminal as _, Write as _};
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use clap::Args;
use farthing_client::VerifyProgress;
use farthing_proofs::Verifier;
use farthing_proofs::check::command::read_keys;

use super::globals::Globals;
use super::values::duration;
use crate::failure::{Code, Failure};
use crate::output::{self, Printer};
use crate::verify::{self, Start, check_files, keys_in_the_log};

/// Checks the books on every node of the cluster: each node reads its whole state and checks the invariants, debits
/// must equal credits on every ledger, and all nodes must have the same digest at the same applied index.
///
/// With --proof it checks files instead: exported histories, of which no line may have been altered or left out, and
/// proofs of single events. They are checked by the keys that are given, or by those in the log of the cluster;
/// farthing-verify does the same without any cluster.
#[derive(Debug, Args)]
pub(super) struct VerifyArgs {
    /// Timeout for the nodes to reach a common applied index.
    #[arg(long, default_value = "30s", value_parser = duration, value_name = "TIME")]
    wait: Duration,
    /// Continue from each node's last verified point, instead of reading the whole history again.
    #[arg(long = "continue", conflicts_with = "proof")]
    continues: bool,
    /// Export or proof to verify. Multiple exports must form one history, in order. `-` is standard input.
    #[arg(long, value_name = "FILE", num_args = 1..)]
    proof: Vec<PathBuf>,
    /// Trusted key, NAME+HASH+KEY from `farthing events checkpoint`. Defaults to the keys in the cluster's log.
    #[arg(long = "key", value_name = "KEY", requires = "proof")]
    keys: Vec<Verifier>,
    /// File of trusted keys, one per line.
    #[arg(long = "key-file", value_name = "FILE", requires = "proof")]
    key_files: Vec<PathBuf>,
    /// Verify each export independently.
    #[arg(long, requires = "proof")]
    separate: bool,
}

impl VerifyArgs {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        if !self.proof.is_empty() {
            return self.check_proofs(globals, printer).await;
        }
        let client = globals.connect().await?;
        globals.check_history().await?;
        let members = verify::members(&client).await?;
        let start = match self.continues {
            true => Start::VerifiedPoint,
            false => Start::Beginning,
        };
        let meter = Meter::default();
        let show = |node, progress: &VerifyProgress| meter.show(node, progress);
        let verified = verify::verify(&client, &members, self.wait, start, &show).await?;
        printer.print(&verified)?;
        let report = verified.report;
        if report.ok {
            return Ok(ExitCode::SUCCESS);
        }
        Err(
            Failure::new(Code::CheckFailed, "ledger verification failed")
                .because(report.findings.join("; "))
                .advise(
                    "stop writes, preserve every node's directory, and find which node differs",
                ),
        )
    }

    async fn check_proofs(self, globals: &Globals, printer: Printer) -> Result<ExitCode, Failure> {
        let mut keys = read_keys(&self.keys, &self.key_files)
            .map_err(|why| Failure::new(Code::Usage, "the keys cannot be read").because(why))?;
        if keys.is_empty() {
            keys = keys_in_the_log(&globals.connect().await?).await?;
        }
        let report = check_files(self.proof, keys, self.separate).await?;
        printer.print(&report)?;
        if report.ok {
            return Ok(ExitCode::SUCCESS);
        }
        let wrong = report
            .files
            .iter()
            .filter(|file| file.verdict != "verified");
        let names: Vec<&str> = wrong.map(|file| file.file.as_str()).collect();
        Err(Failure::new(Code::CheckFailed, "proof verification failed")
            .because(format!("see {}", names.join(", ")))
            .advise(
                "keep the file, export the same range again from another node, and compare the two",
            ))
    }
}

/// Prints each node's progress to standard error: every 2 s on a terminal, and otherwise every 30 s. A short check prints nothing.
#[derive(Default)]
struct Meter {
    shown: Mutex<BTreeMap<u64, Instant>>,
}

impl Meter {
    fn show(&self, node: u64, progress: &VerifyProgress) {
        let mut stderr = std::io::stderr();
        let interval = Duration::from_secs(if stderr.is_terminal() { 2 } else { 30 });
        let mut shown = self.shown.lock().unwrap_or_else(PoisonError::into_inner);
        let last = shown.entry(node).or_insert_with(Instant::now);
        if last.elapsed() >= interval {
            *last = Instant::now();
            let _ = writeln!(stderr, "node {node}: {}", describe(progress));
        }
    }
}

fn describe(progress: &VerifyProgress) -> String {
    let (phase, done) = (&progress.phase, output::count(progress.rows_checked));
    match (progress.rows_checked.saturating_mul(100)).checked_div(progress.rows_total) {
        Some(percent) => {
            let total = output::count(progress.rows_total);
            format!("{phase}: {done} of {total} rows ({percent}%)")
        }
        None => format!("{phase}: {done} rows"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_has_a_percentage_if_the_total_is_known() {
        let step = |rows_total| VerifyProgress {
            phase: "history".into(),
            rows_checked: 1_500,
            rows_total,
        };
        assert_eq!(describe(&step(6_000)), "history: 1,500 of 6,000 rows (25%)");
        assert_eq!(describe(&step(0)), "history: 1,500 rows");
    }
}
