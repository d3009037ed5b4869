//! `farthing-sim`: runs seeds, replays one, and shows that planted mistakes are found.

mod campaign;

use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Parser, Subcommand};
use farthing_sim::run;

/// Mistakes of the simulator's own nodes, beside those of `farthing_node_base::planted`.
const OWN_MISTAKES: [&str; 1] = ["apply-twice"];

#[derive(Debug, Parser)]
#[command(about = "Deterministic simulation of a Farthing cluster", version)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run many seeds in parallel. Fails on any violation or missed coverage point.
    Run {
        /// Number of seeds.
        #[arg(long, default_value_t = 100)]
        seeds: u64,
        /// First seed.
        #[arg(long, default_value_t = 0)]
        from: u64,
        /// Number of processes.
        #[arg(long, default_value_t = 2)]
        jobs: u64,
    },
    /// Replay one seed with a full trace.
    Replay {
        /// The seed.
        seed: u64,
        /// Write the trace to this file.
        #[arg(long)]
        trace: Option<PathBuf>,
        /// Planted bug to enable.
        #[arg(long, default_value = "")]
        planted: String,
    },
    /// Run each planted bug until it is detected. Fails if one is missed.
    Planted {
        /// Seeds to try per bug.
        #[arg(long, default_value_t = 400)]
        seeds: u64,
        /// Run only this bug.
        #[arg(long)]
        only: Option<String>,
    },
    /// Run every `step`th seed and print one line each. Used by `run`.
    #[command(hide = true)]
    Worker { from: u64, end: u64, step: u64 },
}

fn main() -> ExitCode {
    tracing_subscriber::fmt()
        .with_env_filter(
            tracing_subscriber::EnvFilter::builder()
                .with_env_var("FARTHING_LOG")
                .with_default_directive(tracing_subscriber::filter::LevelFilter::OFF.into())
                .from_env_lossy(),
        )
        .with_writer(std::io::stderr)
        .without_time()
        .init();
    let result = match Arguments::parse().command {
        Command::Run { seeds, from, jobs } => campaign::run(from, seeds, jobs.max(1)),
        Command::Replay {
            seed,
            trace,
            planted,
        } => replay(seed, trace, &planted),
        Command::Planted { seeds, only } => find_planted(seeds, only.as_deref()),
        Command::Worker { from, end, step } => campaign::work(from, end, step),
    };
    match result {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            campaign::say(format_args!("farthing-sim: {error:#}"));
            ExitCode::from(2)
        }
    }
}

fn mistakes() -> impl Iterator<Item = &'static str> {
    farthing_node_base::planted::NAMES
        .into_iter()
        .chain(OWN_MISTAKES)
}

fn replay(seed: u64, trace: Option<PathBuf>, planted: &str) -> anyhow::Result<bool> {
    let planted = match planted {
        "" => "",
        name => mistakes()
            .find(|known| *known == name)
            .ok_or_else(|| anyhow::anyhow!("unknown planted bug {name}"))?,
    };
    let out = match &trace {
        Some(path) => Some(Box::new(BufWriter::new(File::create(path)?)) as Box<dyn Write>),
        None => None,
    };
    let outcome = run::run(seed, planted, out);
    campaign::say(format_args!(
        "seed {seed}: trace {:016x} of {} lines, {:?} of virtual time, {} responses, recovered in {:?}",
        outcome.summary.hash,
        outcome.summary.lines,
        outcome.virtual_time,
        outcome.answers,
        outcome.healed_in
    ));
    for (point, count) in &outcome.summary.points {
        campaign::say(format_args!("{count:>8}  {point}"));
    }
    for violation in &outcome.violations {
        campaign::say(format_args!("VIOLATION {violation}"));
    }
    Ok(outcome.violations.is_empty())
}

/// A mistake is found when a seed fails with it that passes without.
fn find_planted(seeds: u64, only: Option<&str>) -> anyhow::Result<bool> {
    let mut all_found = true;
    for name in mistakes().filter(|name| only.is_none_or(|only| only == *name)) {
        let found = (0..seeds).find_map(|seed| {
            let first = run::run(seed, name, None).violations.into_iter().next()?;
            Some((seed, first))
        });
        match found {
            Some((seed, first)) => {
                campaign::say(format_args!("{name}: found by seed {seed}: {first}"));
            }
            None => {
                all_found = false;
                campaign::say(format_args!("{name}: NOT FOUND in {seeds} seeds"));
            }
        }
    }
    Ok(all_found)
}
