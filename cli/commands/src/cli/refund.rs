//! `farthing transaction refund`.

use std::process::ExitCode;

use clap::Args;
use farthing_client::Client;
use farthing_client::billing::{LegKind, wire};

use super::items::UserData;
use super::keyed::{Keyed, report};
use super::metered::Quantities;
use super::original::Original;
use super::wallet::Shortfall;
use crate::failure::{Code, Failure};
use crate::output::Printer;

#[derive(Debug, Args)]
pub(super) struct Refund {
    /// The payment: key:KEY, or an id. Every leg is refunded, unless --amount or --original-index selects one payment.
    #[arg(value_parser = Original::parse, value_name = "ID")]
    original: Original,
    #[command(flatten)]
    terms: RefundTerms,
    #[command(flatten)]
    quantities: Quantities,
    #[command(flatten)]
    keyed: Keyed,
}

#[derive(Debug, Args)]
pub(super) struct RefundTerms {
    /// Refund this decimal amount of one payment, which can be a plain transfer [default: all that remains of every leg].
    #[arg(long, value_name = "AMOUNT")]
    amount: Option<String>,
    /// User-defined transfer type [default: that of the original].
    #[arg(long, value_name = "NUMBER")]
    code: Option<u16>,
    #[command(flatten)]
    user_data: UserData,
    #[command(flatten)]
    shortfall: Shortfall,
    /// The payee pays all of it, and the recipients keep their shares.
    #[arg(long)]
    payee_bears: bool,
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
            payee_bears: self.payee_bears,
            ..self.user_data.leg()
        };
        original.add_to(&mut leg);
        self.shortfall.add_to(&mut leg);
        leg
    }
}

impl Refund {
    /// Refunds every leg, unless the caller has chosen one transfer.
    pub(super) async fn run(self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        let leg = self.terms.leg(&self.original);
        if leg.amount.is_some() || leg.original_index.is_some() {
            return self
                .keyed
                .transact(client, printer, vec![leg], &self.quantities.into())
                .await;
        }
        let mut bare = wire::Leg {
            kind: LegKind::Refund.into(),
            incurred: leg.incurred,
            ..wire::Leg::default()
        };
        self.original.add_to(&mut bare);
        // Refunding only the first leg would look like success.
        if leg != bare || !self.quantities.is_empty() {
            return Err(Failure::new(
                Code::Usage,
                "--payee-bears, --on-shortfall, --quantity, --code and --user-data-* apply to one payment",
            )
            .advise("add --amount, or choose the payment with --original-index"));
        }
        let refund = wire::TransactionRefund {
            metadata: self.keyed.notes.metadata()?,
            key: self.keyed.chosen_key(),
            original_id: leg.original_id,
            original_key: leg.original_key,
            incurred: leg.incurred,
            description: self.keyed.notes.description.unwrap_or_default(),
        };
        let sent = client.billing().refund_transaction(refund.clone()).await;
        report(client, printer, &refund.key, sent).await
    }
}
