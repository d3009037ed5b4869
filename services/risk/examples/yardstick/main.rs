//! How well the scores tell fraud apart, by the protocol of the Fraud Detection Handbook (Le Borgne and others 2022): a week of
//! payments with labels to train with, a week in which labels are on their way, a week to test, without the cards that are
//! known to be compromised by then.
//!
//! ```sh
//! export FARTHING_PAYMENTS=payments.csv.zst   # payment_id,time,customer_id,terminal_id,amount,fraud
//! cargo run --release -p farthing-risk --example yardstick -- export /tmp/yardstick
//! python3 services/risk/training/train.py /tmp/yardstick
//! cargo run --release -p farthing-risk --example yardstick -- score /tmp/yardstick
//! ```
//!
//! Without `--early`, nothing is learned from a label before its payment is seven days old, neither by the baselines nor by the models: those are
//! given the rows of their training week and no others.
//!
//! `simulate` needs no file. It measures the default model and policy on simulated API traffic.
#![allow(clippy::print_stdout)]

mod defaults;
mod simulate;
mod traffic;
mod trivial;

use std::fs::{self, File};
use std::io::{BufWriter, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use clap::{Parser, Subcommand};
use farthing_risk::evaluation::{self, Dataset, Quality, Reported, Row, Schema, Scored, Window};
use farthing_risk::{FEATURES_V2, FEATURES_V2_WITHOUT_CONTEXT, Model, Policy, Verdict};
use farthing_table::TableFlags;

const WEEK_DAYS: u32 = 7;

#[derive(Parser)]
#[command(about = "Measures how well scores tell fraud apart in a file of payments")]
struct Arguments {
    /// CSV (plain or .zst) or xlsx: payment_id,time,customer_id,terminal_id,amount,fraud
    #[arg(long, env = "FARTHING_PAYMENTS")]
    payments: Option<PathBuf>,
    /// Test weeks, counted from the end of the file
    #[arg(long, default_value_t = 4, global = true)]
    weeks: u32,
    /// Report genuine payments too, instead of only frauds
    #[arg(long, global = true)]
    label_all: bool,
    /// Report each fraud at a random time within the week, instead of at its end
    #[arg(long, global = true, conflicts_with = "label_all")]
    early: bool,
    #[command(flatten)]
    table: TableFlags,
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Measure the default model and policy on simulated API traffic
    Simulate(simulate::Simulate),
    #[command(flatten)]
    File(FileCommand),
}

#[derive(Subcommand)]
enum FileCommand {
    /// Write the features and labels of each training week, as little-endian f32: the label, then the features
    Export {
        /// Where `DAY.f32` goes for the test week that begins on that day of the file
        directory: PathBuf,
    },
    /// Score each test week: without labels, and with every `DAY.NAME.onnx` of a directory
    Score {
        /// Where the models are; without it only scores without labels are measured
        directory: Option<PathBuf>,
    },
}

fn main() -> Result<()> {
    let arguments = Arguments::parse();
    let command = match &arguments.command {
        Command::File(command) => command,
        Command::Simulate(simulate) => {
            simulate.run();
            return Ok(());
        }
    };
    let path = arguments
        .payments
        .as_ref()
        .context("--payments is required")?;
    let dataset = read(path, &arguments.table).with_context(|| path.display().to_string())?;
    let windows = windows(&dataset.rows, arguments.weeks)?;
    let reported = if arguments.label_all {
        Reported::All
    } else if arguments.early {
        Reported::FraudsEarly
    } else {
        Reported::Frauds
    };
    match command {
        FileCommand::Export { directory } => export(&dataset, &windows, reported, directory),
        FileCommand::Score { directory } => {
            score(&dataset, &windows, reported, directory.as_deref())
        }
    }
}

fn read(path: &Path, table: &TableFlags) -> Result<Dataset> {
    let bytes = if path.extension().is_some_and(|it| it == "zst") {
        zstd::decode_all(File::open(path)?)?
    } else {
        fs::read(path)?
    };
    let dataset = evaluation::read(&bytes, &table.options(), &Schema::default())?;
    for skipped in &dataset.skipped {
        eprintln!("skipped {skipped}");
    }
    Ok(dataset)
}

/// The last test weeks of the file, earliest first.
fn windows(rows: &[Row], weeks: u32) -> Result<Vec<Window>> {
    let days = rows.last().map_or(0, |row| row.day + 1);
    ensure!(
        weeks > 0 && days >= (weeks + 2) * WEEK_DAYS,
        "{weeks} test weeks need {} days of payments; the file has {days}",
        (weeks + 2) * WEEK_DAYS
    );
    let first_days = (1..=weeks).rev().map(|week| days - week * WEEK_DAYS);
    let window = |day: u32| Window::new(rows, day..day + WEEK_DAYS, WEEK_DAYS, WEEK_DAYS);
    Ok(first_days.map(window).collect())
}

fn export(
    dataset: &Dataset,
    windows: &[Window],
    reported: Reported,
    directory: &Path,
) -> Result<()> {
    fs::create_dir_all(directory)?;
    let names = &FEATURES_V2[..FEATURES_V2_WITHOUT_CONTEXT];
    fs::write(directory.join("features.txt"), names.join("\n"))?;
    let mut files = Vec::new();
    for window in windows {
        let path = directory.join(format!("{}.f32", window.test_day));
        let file = File::create(&path).with_context(|| path.display().to_string())?;
        files.push(BufWriter::new(file));
    }
    for (at, features) in dataset.inputs(WEEK_DAYS, reported).enumerate() {
        for (window, file) in windows.iter().zip(&mut files) {
            if window.train.contains(&at) {
                file.write_all(&f32::from(u8::from(dataset.rows[at].fraud)).to_le_bytes())?;
                for value in &features.values()[..names.len()] {
                    file.write_all(&value.to_le_bytes())?;
                }
            }
        }
    }
    for (window, mut file) in windows.iter().zip(files) {
        file.flush()?;
        println!("{}.f32: {} payments", window.test_day, window.train.len());
    }
    Ok(())
}

/// A way to score, and for which test week.
struct Contender {
    name: String,
    window: usize,
    model: Model,
    scored: Vec<Scored>,
}

fn contenders(windows: &[Window], directory: Option<&Path>) -> Result<Vec<Contender>> {
    let mut found = Vec::new();
    let mut add = |name: &str, window, model| {
        found.push(Contender {
            name: name.to_owned(),
            window,
            model,
            scored: Vec::new(),
        });
    };
    for (at, window) in windows.iter().enumerate() {
        add("built-in", at, Model::built_in());
        let Some(directory) = directory else { continue };
        let mut files: Vec<_> = fs::read_dir(directory)?.collect::<std::io::Result<_>>()?;
        files.sort_by_key(fs::DirEntry::file_name);
        for file in files {
            let name = file.file_name().to_string_lossy().into_owned();
            let of_day = name.strip_prefix(&format!("{}.", window.test_day));
            if let Some(name) = of_day.and_then(|name| name.strip_suffix(".onnx")) {
                let model = Model::load(&fs::read(file.path())?)
                    .with_context(|| file.path().display().to_string())?;
                add(name, at, model);
            }
        }
    }
    Ok(found)
}

fn score(
    dataset: &Dataset,
    windows: &[Window],
    reported: Reported,
    directory: Option<&Path>,
) -> Result<()> {
    let mut contenders = contenders(windows, directory)?;

    for (at, features) in dataset.inputs(WEEK_DAYS, reported).enumerate() {
        for contender in &mut contenders {
            if !windows[contender.window].test.contains(&at) {
                continue;
            }
            let row = &dataset.rows[at];
            // What is measured is what would be written down: the quantised score.
            let model = &contender.model;
            let score = f64::from(Verdict::of(model, &Policy::default_for(model), &features).score);
            contender.scored.push(Scored {
                score,
                fraud: row.fraud,
                card: row.payment.payer.0,
                day: row.day,
            });
        }
    }
    report(windows, &contenders);
    Ok(())
}

fn report(windows: &[Window], contenders: &[Contender]) {
    for window in windows {
        let (day, payments) = (window.test_day, window.test.len());
        println!(
            "test day {day}: {payments} payments, {} frauds",
            window.frauds
        );
    }
    println!(
        "{:28} {:>8} {:>6} {:>6} {:>7}",
        "", "test day", "AUC", "AP", "CP@100"
    );
    let mut names: Vec<&str> = Vec::new();
    for contender in contenders {
        if !names.contains(&&contender.name[..]) {
            names.push(&contender.name);
        }
    }
    for name in names {
        let mut all = Quality::default();
        let mut count = 0.0;
        for contender in contenders.iter().filter(|it| it.name == name) {
            let quality = Quality::of(&contender.scored);
            print(
                name,
                &windows[contender.window].test_day.to_string(),
                &quality,
            );
            all.area += quality.area;
            all.precision += quality.precision;
            all.cards += quality.cards;
            count += 1.0;
        }
        all.area /= count;
        all.precision /= count;
        all.cards /= count;
        print(name, "mean", &all);
    }
}

fn print(name: &str, day: &str, quality: &Quality) {
    println!(
        "{name:28} {day:>8} {:6.3} {:6.3} {:7.3}",
        quality.area, quality.precision, quality.cards
    );
}
