//! `farthing risk evaluate`: the accuracy of models on held-out days.

use std::path::PathBuf;

use clap::Args;
use farthing_risk::evaluation::{Quality, Reported, Scored};
use farthing_risk::{MILLION, MODEL_BYTES_MAX, Model};
use serde::Serialize;

use super::dataset::{Dataset, check_labels, read_at_most, unusable};
use crate::failure::Failure;
use crate::output::{self, Align, Printer, Report, Table, count};

#[derive(Debug, Args)]
pub(in crate::cli) struct Evaluate {
    /// ONNX model to compare with the built-in one. Repeat it for several.
    #[arg(long = "model", value_name = "FILE")]
    models: Vec<PathBuf>,
    #[command(flatten)]
    dataset: Dataset,
}

impl Evaluate {
    pub(super) fn run(&self, printer: Printer) -> Result<(), Failure> {
        let mut models = vec![("built-in".to_owned(), Model::built_in())];
        for path in &self.models {
            let model = Model::load(&read_at_most(path, MODEL_BYTES_MAX as u64)?);
            let model = model.map_err(|error| unusable(path).because(error))?;
            models.push((path.display().to_string(), model));
        }
        let (dataset, window) = self.dataset.read(0)?;
        let rows = &dataset.rows;
        check_labels("test", window.test.len(), window.frauds)?;
        if models[1..].iter().any(|(_, model)| model.uses_context())
            && !dataset.has_context(0..rows.len())
        {
            output::tell(
                "warning: a model uses context, but the file has none; see --device-column",
            );
        }
        let mut scores: Vec<Vec<Scored>> = vec![Vec::new(); models.len()];
        let features = dataset.inputs(self.dataset.label_delay_days, Reported::Frauds);
        for (at, values) in features
            .enumerate()
            .filter(|(at, _)| window.test.contains(at))
        {
            for ((_, model), scored) in models.iter().zip(&mut scores) {
                // Rounded as in a verdict.
                let score = (model.score(&values) * MILLION as f32).round();
                scored.push(Scored {
                    score: f64::from(score),
                    fraud: rows[at].fraud,
                    card: rows[at].payment.payer.0,
                    day: rows[at].day,
                });
            }
        }
        let models = models.into_iter().zip(scores).map(|((model, _), scored)| {
            let quality = Quality::of(&scored);
            Accuracy {
                model,
                auc: quality.area,
                average_precision: quality.precision,
                card_precision_100: quality.cards,
            }
        });
        printer.print(&Evaluation {
            payments: rows.len() as u64,
            test_payments: window.test.len() as u64,
            test_frauds: window.frauds as u64,
            models: models.collect(),
        })
    }
}

#[derive(Debug, Serialize)]
struct Accuracy {
    model: String,
    auc: f64,
    average_precision: f64,
    card_precision_100: f64,
}

#[derive(Debug, Serialize)]
struct Evaluation {
    payments: u64,
    test_payments: u64,
    test_frauds: u64,
    models: Vec<Accuracy>,
}

impl Report for Evaluation {
    fn table(&self) -> Table {
        let mut table = Table::new(&[
            ("model", Align::Left),
            ("AUC", Align::Right),
            ("AP", Align::Right),
            ("CP@100", Align::Right),
        ]);
        for row in &self.models {
            table.row(vec![
                row.model.clone(),
                format!("{:.3}", row.auc),
                format!("{:.3}", row.average_precision),
                format!("{:.3}", row.card_precision_100),
            ]);
        }
        table
    }

    fn notes(&self) -> Vec<String> {
        vec![format!(
            "Tested {} of {} payments, with {} frauds. Random scores have an AP of about {:.3}.",
            count(self.test_payments),
            count(self.payments),
            count(self.test_frauds),
            self.test_frauds as f64 / self.test_payments as f64
        )]
    }
}
