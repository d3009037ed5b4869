//! `jepsen matrix`.

use std::io::{self, Write};
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, ValueEnum};

use super::run::{Shape, carry_out, say};
use crate::check::Verdict;
use crate::matrix::{Cell, Results};
use crate::nemesis::Name as Nemesis;
use crate::run::{Summary, accompanied, is_interrupted};
use crate::workload::Name as Workload;

/// Run every workload under every nemesis, each on a new cluster.
///
/// Skips cells that the results file shows as ok for at least `--time`, so an interrupted matrix resumes. Exit code: 0 if
/// every cell that ran is ok, otherwise 1.
#[derive(Debug, Args)]
pub(super) struct Matrix {
    /// Only these workloads.
    #[arg(short, long, value_enum, value_delimiter = ',')]
    workload: Vec<Workload>,
    /// Only these nemeses.
    #[arg(short, long, value_enum, value_delimiter = ',')]
    nemesis: Vec<Nemesis>,
    /// Results file to append to (JSON Lines).
    #[arg(long, default_value_os_t = super::output_path("results/matrix.jsonl"))]
    results: PathBuf,
    /// Directory for run output.
    #[arg(short, long, default_value_os_t = super::output_path("runs"))]
    dir: PathBuf,
    /// Seed of the first cell, incremented for each cell.
    #[arg(short, long)]
    seed: Option<u64>,
    /// Rerun cells that already passed.
    #[arg(long)]
    again: bool,
    /// All nemeses at once in every cell, instead of one in each.
    #[arg(long)]
    together: bool,
    /// Repeat the least-run cells until the results file has this many faults.
    #[arg(long)]
    until_faults: Option<u64>,
    /// Run one shard of the cells, such as 2/4. Concurrent shards can share a results file.
    #[arg(long, value_name = "K/N", default_value = "1/1", value_parser = shard)]
    shard: (usize, usize),
    /// Print totals from the results file and exit.
    #[arg(long)]
    summary: bool,
    #[command(flatten)]
    shape: Shape,
}

impl Matrix {
    pub(super) fn run(&self) -> anyhow::Result<ExitCode> {
        let mut results = Results::open(&self.results)?;
        let mut out = io::stdout().lock();
        if self.summary {
            serde_json::to_writer_pretty(&mut out, results.totals())?;
            writeln!(out)?;
            return Ok(ExitCode::SUCCESS);
        }
        if let Some(code) = self.shape.elsewhere()? {
            return Ok(code);
        }
        let cells = self.cells();
        let mut seed = self
            .seed
            .unwrap_or_else(|| u64::from(rand::random::<u32>()));
        let mut all_ok = true;
        let mut left: Vec<&Cell> = cells.iter().collect();
        if !self.again && self.until_faults.is_none() {
            left.retain(|cell| !results.is_done(cell, self.shape.time()));
        }
        // The next one is popped.
        left.reverse();
        loop {
            let next = match self.until_faults {
                Some(goal) if results.faults_total() >= goal => None,
                Some(_) => cells.iter().min_by_key(|cell| results.runs(cell)),
                None => left.pop(),
            };
            let Some(cell) = next else { break };
            if is_interrupted() {
                return Ok(ExitCode::from(3));
            }
            match self.one(cell, seed) {
                Ok(summary) => {
                    say(&summary, &mut out)?;
                    writeln!(out, "  {}", summary.command)?;
                    if summary.was_interrupted {
                        return Ok(ExitCode::from(3));
                    }
                    all_ok &= summary.report.verdict == Verdict::Ok;
                    results.add(&summary)?;
                }
                // The harness could not do its work: that is no verdict on the system, and the next cell may do.
                Err(error) if self.until_faults.is_none() => {
                    all_ok = false;
                    writeln!(out, "harness-failure: seed {seed}: {error:#}")?;
                }
                Err(error) => return Err(error),
            }
            seed += 1;
            out.flush()?;
        }
        writeln!(
            out,
            "{} s per cell, {} faults in total",
            self.shape.time(),
            results.faults_total()
        )?;
        Ok(ExitCode::from(u8::from(!all_ok)))
    }

    fn one(&self, cell: &Cell, seed: u64) -> anyhow::Result<Summary> {
        let nemeses = cell.nemesis_text().replace(',', "+");
        let name = format!("{}-{nemeses}-{seed}", cell.workload.text());
        let dir = self.dir.join(name);
        let options = self
            .shape
            .options(&[cell.workload], &cell.nemeses, seed, &dir)?;
        carry_out(&options)
    }

    fn cells(&self) -> Vec<Cell> {
        let workloads = match self.workload.as_slice() {
            [] => Workload::value_variants().to_vec(),
            wanted => wanted.to_vec(),
        };
        let nemeses = match self.nemesis.as_slice() {
            [] => Nemesis::value_variants().to_vec(),
            wanted => wanted.to_vec(),
        };
        let nemeses: Vec<Vec<Nemesis>> = if self.together {
            vec![nemeses]
        } else {
            nemeses.into_iter().map(|name| vec![name]).collect()
        };
        let mut cells = Vec::new();
        for nemeses in nemeses {
            for &workload in &workloads {
                let nemeses = accompanied(&[workload], &nemeses);
                let cell = Cell { workload, nemeses };
                // What was asked for by name is tried, and says why it cannot run.
                let is_named =
                    self.together || !self.workload.is_empty() && !self.nemesis.is_empty();
                if (is_named || cell.is_possible()) && !cells.contains(&cell) {
                    cells.push(cell);
                }
            }
        }
        let (number, count) = self.shard;
        cells.into_iter().skip(number - 1).step_by(count).collect()
    }
}

fn shard(text: &str) -> Result<(usize, usize), String> {
    text.split_once('/')
        .and_then(|(number, count)| number.parse().ok().zip(count.parse().ok()))
        .filter(|(number, count)| (1..=*count).contains(number))
        .ok_or_else(|| "expected K/N with K from 1 to N, such as 2/4".into())
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        matrix: Matrix,
    }

    #[test]
    fn every_cell_that_can_run_is_in_one_shard() {
        let cells = |shard| {
            Line::parse_from(["matrix", "--shard", shard])
                .matrix
                .cells()
        };
        let (all, shards) = (cells("1/1"), ["1/3", "2/3", "3/3"].map(cells).concat());
        assert_eq!(all.len(), shards.len());
        assert!(all.iter().all(|it| it.is_possible() && shards.contains(it)));
        for wrong in ["0/3", "4/3", "1/0", "3"] {
            assert!(shard(wrong).is_err(), "{wrong}");
        }
    }
}
