//! `farthing risk score`: one payment's score from an edge.

use clap::Args;
use farthing_client::{Client, Transfer};
use farthing_ledger::amount;
use serde::Serialize;

use super::payment::PaymentFlags;
use crate::cli::globals::Globals;
use crate::cli::items::scales;
use crate::cli::ledger_ref::LedgerRef;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{Printer, Report, Table};

#[derive(Debug, Args)]
pub(in crate::cli) struct Score {
    #[command(flatten)]
    payment: PaymentFlags,
    /// Score on this ledger (its currency or number), where the account ids need not exist [default: the payer's ledger].
    #[arg(long, value_parser = LedgerRef::parse, value_name = "LEDGER")]
    ledger: Option<LedgerRef>,
    /// The edge, HOST:PORT.
    #[arg(long, default_value = "127.0.0.1:4001", value_name = "ADDRESS")]
    edge: String,
}

impl Score {
    async fn transfer(&self, client: &Client, ledger: u32) -> Result<Transfer, Failure> {
        let payment = &self.payment;
        let scales = scales(client, std::iter::once(ledger)).await?;
        let scale = scales.get(&ledger).copied().unwrap_or(0);
        let amount = amount::parse(&payment.amount.to_string(), scale).map_err(|error| {
            Failure::new(Code::Usage, format!("--amount {}: {error}", payment.amount))
        })?;
        Ok(Transfer {
            debit_account_id: payment.debit.resolve(client).await?,
            credit_account_id: payment.credit.resolve(client).await?,
            amount,
            ledger,
            code: payment.code,
            ..Transfer::default()
        })
    }

    pub(super) async fn run(self, globals: &Globals, printer: Printer) -> Result<(), Failure> {
        let client = globals.connect().await?;
        let edge = client.edge(&self.edge).map_err(failure)?;
        let score = if let Some(ledger) = &self.ledger {
            let ledger = ledger.resolve(&client).await?;
            let transfer = self.transfer(&client, ledger).await?;
            edge.score(&transfer, &self.payment.context())
                .await
                .map_err(failure)?
        } else {
            let assessed = edge.assess(&[self.payment.payment().into()]).await;
            let assessment = assessed.map_err(failure)?.pop().unwrap_or_default();
            assessment
                .score
                .ok_or_else(|| Failure::new(Code::Usage, assessment.error))?
        };
        printer.print(&Scored::from(score))
    }
}

impl From<farthing_client::edge::Score> for Scored {
    fn from(score: farthing_client::edge::Score) -> Self {
        let advice = score.advice().as_str_name();
        let reasons = score.reasons.into_iter().map(|it| Reason {
            feature: it.feature,
            percent: it.percent,
        });
        Self {
            probability: score.probability,
            advice: advice.trim_start_matches("ADVICE_").to_lowercase(),
            reasons: reasons.collect(),
            model: score.model,
        }
    }
}

#[derive(Debug, Serialize)]
struct Reason {
    feature: String,
    percent: i32,
}

#[derive(Debug, Serialize)]
pub(super) struct Scored {
    probability: f64,
    advice: String,
    reasons: Vec<Reason>,
    model: String,
}

impl Report for Scored {
    fn table(&self) -> Table {
        let reasons = self
            .reasons
            .iter()
            .map(|it| format!("{} {:+}%", it.feature, it.percent));
        Table::pairs([
            ("probability", format!("{:.6}", self.probability)),
            ("advice", self.advice.clone()),
            ("reasons", reasons.collect::<Vec<_>>().join(", ")),
            ("model", self.model.clone()),
        ])
    }
}
