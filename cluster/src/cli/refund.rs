//! `farthing transaction refund` and `farthing transfer refund`.

use std::process::ExitCode;

use clap::Args;
use farthing_client::Client;
use farthing_client::billing::{LegKind, wire};

use super::items::UserData;
use super::keyed::{Keyed, report};
use super::original::Original;
use super::wallet::Shortfall;
use crate::failure::{Code, Failure};
use crate::output::Printer;

#[derive(Debug, Args)]
pub(super) struct Refund {
    /// The transfer to refund: its id, or key:KEY. For a hold, give its key or the id of its capture.
    #[arg(value_parser = Original::parse, value_name = "ID")]
    original: Original,
    /// Refund what remains of every transfer of its transaction, atomically.
    #[arg(long, conflicts_with_all = ["amount", "on_shortfall", "incurred", "original_index", "code", "user_data_128", "user_data_64", "user_data_32"])]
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
    /// With key:KEY, the original's position among that key's transfers, from 0. Required if several qualify.
    #[arg(long, value_name = "NUMBER")]
    original_index: Option<u32>,
}

impl RefundTerms {
    pub(super) fn leg(&self, original: &Original) -> wire::Leg {
        let mut leg = wire::Leg {
            kind: LegKind::Refund.into(),
            original_index: self.original_index,
            amount: self.amount.clone().filter(|amount| amount != "all"),
            code: self.code.map_or(0, u32::from),
            ..self.user_data.leg()
        };
        original.add_to(&mut leg);
        self.shortfall.add_to(&mut leg);
        leg
    }
}

impl Refund {
    /// Selects every leg, unless the caller has chosen one transfer.
    pub(super) fn whole_by_default(mut self) -> Result<Self, Failure> {
        let leg = self.terms.leg(&self.original);
        if leg.amount.is_some() || leg.original_index.is_some() {
            return Ok(self);
        }
        let mut bare = wire::Leg {
            kind: LegKind::Refund.into(),
            ..wire::Leg::default()
        };
        self.original.add_to(&mut bare);
        // Refunding only the first leg would look like success.
        if leg != bare {
            return Err(Failure::new(
                Code::Usage,
                "--incurred, --on-shortfall, --code and --user-data-* apply to one transfer",
            )
            .advise("add --amount, or choose the transfer with --original-index"));
        }
        self.whole_transaction = true;
        Ok(self)
    }

    pub(super) async fn run(self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        let leg = self.terms.leg(&self.original);
        if self.whole_transaction {
            let refund = wire::TransactionRefund {
                metadata: self.keyed.notes.metadata()?,
                key: self.keyed.chosen_key(),
                original_id: leg.original_id,
                original_key: leg.original_key,
                description: self.keyed.notes.description.unwrap_or_default(),
            };
            let sent = client.billing().refund_transaction(refund.clone()).await;
            return report(client, printer, &refund.key, sent).await;
        }
        self.keyed.transact(client, printer, vec![leg]).await
    }
}
