//! `farthing risk features`: the input of a trainer.

use clap::{Args, value_parser};
use farthing_risk::evaluation::Reported;
use farthing_risk::{FEATURES_V2, FEATURES_V2_WITHOUT_CONTEXT};

use super::dataset::{Dataset, check_labels};
use crate::failure::Failure;
use crate::output;

#[derive(Debug, Args)]
pub(in crate::cli) struct Features {
    /// Length of the training period, which ends one label delay before the test days [default: from the first day].
    #[arg(long, value_parser = value_parser!(u32).range(1..), value_name = "DAYS")]
    train_days: Option<u32>,
    /// Leave out the device, network, country and channel features.
    #[arg(long)]
    no_context: bool,
    /// Version of the features, which must be 2. Set it so that a script fails if the version changes.
    #[arg(long, value_parser = ["2"], value_name = "VERSION")]
    feature_version: Option<String>,
    #[command(flatten)]
    dataset: Dataset,
}

impl Features {
    pub(super) fn run(&self) -> Result<(), Failure> {
        let (dataset, window) = self.dataset.read(self.train_days.unwrap_or(u32::MAX))?;
        let train = &dataset.rows[window.train.clone()];
        check_labels(
            "training",
            train.len(),
            train.iter().filter(|row| row.fraud).count(),
        )?;
        let mut names = FEATURES_V2.to_vec();
        if self.no_context || !dataset.has_context(window.train.clone()) {
            names.truncate(FEATURES_V2_WITHOUT_CONTEXT);
        }
        let features = dataset.inputs(self.dataset.label_delay_days, Reported::Frauds);
        output::stream_stdout(|out| {
            writeln!(out, "fraud,{}", names.join(","))?;
            for (row, values) in train.iter().zip(features.skip(window.train.start)) {
                write!(out, "{}", u8::from(row.fraud))?;
                for value in &values.values()[..names.len()] {
                    write!(out, ",{value}")?;
                }
                writeln!(out)?;
            }
            Ok(())
        })
    }
}
