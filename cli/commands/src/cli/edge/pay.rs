//! `farthing edge pay`: one payment by account name and idempotency key.

use std::process::ExitCode;

use clap::Args;
use farthing_client::edge::{EdgeClient, Paid, Right};
use farthing_client::{Client, CreateTransferStatus};
use serde::Serialize;

use super::{At, rows};
use crate::cli::keyed::{declined, key_or_new, keyed_failure};
use crate::cli::notes;
use crate::cli::risk::payment::PaymentFlags;
use crate::cli::wallet::cause;
use crate::failure::{Code, Failure};
use crate::output::{Printer, Report, Table, uuid};

#[derive(Debug, Args)]
pub(in crate::cli) struct Pay {
    #[command(flatten)]
    payment: PaymentFlags,
    /// Idempotency key, at most 255 bytes. A repeat at the same edge returns the first result [default: generated, and
    /// printed before sending].
    #[arg(long, value_name = "KEY")]
    key: Option<String>,
    /// Set a searchable metadata pair; repeatable.
    #[arg(long, value_parser = notes::pair, value_name = "KEY=VALUE")]
    metadata: Vec<(String, String)>,
    /// Payment token from `farthing edge allow`. Callers in the edge's --trust need none.
    #[arg(
        long,
        env = "FARTHING_PAYMENT_TOKEN",
        hide_env_values = true,
        value_name = "TOKEN"
    )]
    token: Option<String>,
    #[command(flatten)]
    pub(super) at: At,
}

impl Pay {
    pub(super) async fn run(
        &self,
        client: &Client,
        mut edge: EdgeClient,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        if let Some(token) = &self.token {
            let token = token
                .parse::<Right>()
                .map_err(|error| Failure::new(Code::Usage, format!("--token: {error}")))?;
            edge = edge.with_right(&token);
        }
        let payment = notes::distinct(&self.metadata)?
            .into_iter()
            .fold(self.payment.payment(), |payment, (key, value)| {
                payment.metadata(key, value)
            });
        let key = key_or_new(self.key.clone());
        let receipt = edge
            .pay_keyed(&key, &payment)
            .await
            .map_err(|error| keyed_failure("payment", &key, error))?;
        if receipt.is_key_conflict() {
            return Err(declined("payment", "key_conflict", None).advise(
"the key's first use may have paid; repeat that payment unchanged to get its result. If two edges accepted the key, see `farthing edge unpaid`",
));
        }
        let paid_by = match &receipt.paid {
            Paid::Here(_) => "edge",
            Paid::ByTheLedger(_) if receipt.is_paid() => "ledger",
            Paid::ByTheLedger(outcome)
                if outcome.status == CreateTransferStatus::ExceedsCredits =>
            {
                let (payer, amount) = (
                    self.payment.debit.to_string(),
                    self.payment.amount.to_string(),
                );
                let cause = client.billing().explain_debit(&payer, &amount).await;
                return Err(
                    declined("payment", outcome.status.name(), None).because(cause::text(&cause))
                );
            }
            Paid::ByTheLedger(outcome) => {
                return Err(declined("payment", outcome.status.name(), None));
            }
            Paid::Refused(decision) => {
                let why = rows::answer(decision.answer.into());
                return Err(Failure::new(
                    Code::ItemRefused,
                    format!("the edge declined the payment: {why}"),
                )
                .advise("the key keeps its first result, so a new payment needs a new key"));
            }
        };
        // An earlier call may have used the key at the edge, and then been refused by the ledger.
        let is_booked_now = matches!(&receipt.paid, Paid::ByTheLedger(outcome) if outcome.status == CreateTransferStatus::Created);
        printer.print(&Payment {
            id: uuid(receipt.transfer_id.0),
            paid_by,
            replayed: receipt.replayed && !is_booked_now,
        })?;
        Ok(ExitCode::SUCCESS)
    }
}

#[derive(Serialize)]
struct Payment {
    id: String,
    paid_by: &'static str,
    replayed: bool,
}

impl Report for Payment {
    fn table(&self) -> Table {
        let label = if self.replayed {
            "already paid by"
        } else {
            "paid by"
        };
        Table::pairs([
            ("transfer", self.id.clone()),
            (label, self.paid_by.to_owned()),
        ])
    }
}
