//! `farthing transfer refund`.

use std::process::ExitCode;

use clap::Args;
use farthing_client::Client;
use farthing_client::billing::{LegKind, wire};

use super::items::UserData;
use super::keyed::{Keyed, report};
use super::values::id;
use super::wallet::Shortfall;
use crate::failure::Failure;
use crate::output::{Printer, uuid};

#[derive(Debug, Args)]
pub(super) struct Refund {
    /// The transfer to refund. For a hold, give the transfer that posted it.
    #[arg(value_parser = id, value_name = "ID")]
    original: u128,
    /// Refund what remains of every transfer of its transaction, atomically.
    #[arg(long, conflicts_with_all = ["amount", "on_shortfall", "code", "user_data_128", "user_data_64", "user_data_32"])]
    whole_transaction: bool,
    #[command(flatten)]
    terms: RefundTerms,
    #[command(flatten)]
    keyed: Keyed,
}

#[derive(Debug, Args)]
pub(super) struct RefundTerms {
    /// Decimal text in the ledger's unit [default: all that is not yet refunded].
    #[arg(long, value_name = "AMOUNT")]
    amount: Option<String>,
    /// User-defined transfer type [default: that of the original].
    #[arg(long, value_name = "NUMBER")]
    code: Option<u16>,
    #[command(flatten)]
    user_data: UserData,
    #[command(flatten)]
    shortfall: Shortfall,
}

impl RefundTerms {
    pub(super) fn leg(&self, original: u128) -> wire::Leg {
        wire::Leg {
            kind: LegKind::Refund.into(),
            original_id: uuid(original),
            amount: self.amount.clone().filter(|amount| amount != "all"),
            code: self.code.map_or(0, u32::from),
            on_shortfall: self.shortfall.policy(),
            ..self.user_data.leg()
        }
    }
}

impl Refund {
    pub(super) async fn run(self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        if self.whole_transaction {
            let refund = wire::TransactionRefund {
                metadata: self.keyed.notes.metadata()?,
                key: self.keyed.chosen_key(),
                original_id: uuid(self.original),
                description: self.keyed.notes.description.unwrap_or_default(),
            };
            let sent = client.billing().refund_transaction(refund.clone()).await;
            return report(client, printer, &refund.key, sent).await;
        }
        self.keyed
            .transact(client, printer, vec![self.terms.leg(self.original)])
            .await
    }
}
