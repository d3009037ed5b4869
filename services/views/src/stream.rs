//! Payment streams.

use farthing_client::billing::{StreamResult, StreamView};
use schemars::JsonSchema;
use serde::Serialize;

use crate::{Decimal, Format, Http};

/// Always: funded = paid + due + remaining + refunded.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Stream<F: Format = Http> {
    /// Also the id of its escrow account.
    pub id: String,
    /// `running`, `dry`, `paused` or `closed`.
    pub state: String,
    pub payer_id: String,
    pub payee_id: String,
    pub payer_name: F::Text,
    pub payee_name: F::Text,
    pub ledger: u32,
    pub currency: F::Text,
    /// Per second.
    pub rate: Decimal,
    pub funded: Decimal,
    pub paid: Decimal,
    /// Accrued to the payee and not yet transferred.
    pub due: Decimal,
    /// The payer's share of the escrow account.
    pub remaining: Decimal,
    pub refunded: Decimal,
    /// Earned beyond the funding.
    pub arrears: Decimal,
    /// Null unless it is running and runs dry before the year 2262.
    pub runs_dry_at: Option<F::Time>,
    pub as_of: F::Time,
}

impl<F: Format> From<StreamView> for Stream<F> {
    fn from(view: StreamView) -> Self {
        Self {
            id: view.id,
            state: view.state,
            payer_id: view.payer_id,
            payee_id: view.payee_id,
            payer_name: F::text(view.payer_name),
            payee_name: F::text(view.payee_name),
            ledger: view.ledger,
            currency: F::text(view.currency),
            rate: F::rate(view.rate, view.scale),
            funded: Decimal::new(&view.funded, view.scale),
            paid: Decimal::new(&view.paid, view.scale),
            due: Decimal::new(&view.due, view.scale),
            remaining: Decimal::new(&view.remaining, view.scale),
            refunded: Decimal::new(&view.refunded, view.scale),
            arrears: Decimal::new(&view.arrears, view.scale),
            runs_dry_at: view.runs_dry_at.map(Into::into),
            as_of: view.as_of.into(),
        }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct StreamReceipt<F: Format = Http> {
    /// The stream's id.
    pub id: String,
    /// Whether an earlier request made this change.
    pub replayed: bool,
    /// What this change paid to the payee.
    pub paid: Decimal,
    /// What this change returned to the payer.
    pub refunded: Decimal,
    pub transfer_ids: Vec<String>,
    /// The stream as it is now; null without the `read` permission.
    pub stream: Option<Stream<F>>,
}

impl<F: Format> From<StreamResult> for StreamReceipt<F> {
    fn from(result: StreamResult) -> Self {
        Self {
            id: result.stream_id,
            replayed: result.replayed,
            paid: Decimal::new(&result.paid, result.scale),
            refunded: Decimal::new(&result.refunded, result.scale),
            transfer_ids: result.transfer_ids,
            stream: result.stream.map(Stream::from),
        }
    }
}
