//! The output of `farthing stream`.

use farthing_client::billing::{StreamResult, StreamView};
use serde::Serialize;

use super::values::moment_text;
use super::views::padded;
use crate::output::{Align, Report, Table};

#[derive(Debug, Serialize)]
pub(super) struct Stream {
    id: String,
    state: String,
    payer_id: String,
    payee_id: String,
    payer_name: String,
    payee_name: String,
    ledger: u32,
    currency: String,
    rate: String,
    funded: String,
    paid: String,
    due: String,
    remaining: String,
    refunded: String,
    arrears: String,
    runs_dry_at: Option<u64>,
    as_of: u64,
}

impl From<StreamView> for Stream {
    fn from(view: StreamView) -> Self {
        Self {
            id: view.id,
            state: view.state,
            payer_id: view.payer_id,
            payee_id: view.payee_id,
            payer_name: view.payer_name,
            payee_name: view.payee_name,
            ledger: view.ledger,
            currency: view.currency,
            rate: view.rate,
            funded: padded(&view.funded, view.scale),
            paid: padded(&view.paid, view.scale),
            due: padded(&view.due, view.scale),
            remaining: padded(&view.remaining, view.scale),
            refunded: padded(&view.refunded, view.scale),
            arrears: padded(&view.arrears, view.scale),
            runs_dry_at: view.runs_dry_at,
            as_of: view.as_of,
        }
    }
}

impl Stream {
    fn pairs(&self) -> Vec<(&'static str, String)> {
        vec![
            ("id", self.id.clone()),
            ("state", self.state.clone()),
            ("payer", self.payer_id.clone()),
            ("payee", self.payee_id.clone()),
            ("ledger", self.ledger.to_string()),
            ("currency", self.currency.clone()),
            ("rate per second", self.rate.clone()),
            ("funded", self.funded.clone()),
            ("paid", self.paid.clone()),
            ("due", self.due.clone()),
            ("remaining", self.remaining.clone()),
            ("refunded", self.refunded.clone()),
            ("arrears", self.arrears.clone()),
            (
                "runs dry at",
                self.runs_dry_at.map(moment_text).unwrap_or_default(),
            ),
            ("as of", moment_text(self.as_of)),
        ]
    }
}

impl Report for Stream {
    fn table(&self) -> Table {
        Table::pairs(self.pairs())
    }

    fn notes(&self) -> Vec<String> {
        let is_positive = |amount: &str| !amount.trim_matches(['0', '.']).is_empty();
        if self.state == "closed" && (is_positive(&self.due) || is_positive(&self.remaining)) {
            return vec!["An account could not receive its share, which stays in escrow. Run `farthing stream settle` once it can.".to_owned()];
        }
        Vec::new()
    }
}

#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(super) struct Streams(pub(super) Vec<Stream>);

impl Report for Streams {
    fn table(&self) -> Table {
        let mut table = Table::new(&[
            ("id", Align::Left),
            ("state", Align::Left),
            ("payer", Align::Left),
            ("payee", Align::Left),
            ("currency", Align::Left),
            ("rate per second", Align::Right),
            ("paid", Align::Right),
            ("due", Align::Right),
            ("remaining", Align::Right),
        ]);
        let party = |name: &str, id: &str| if name.is_empty() { id } else { name }.to_owned();
        for stream in &self.0 {
            table.row(vec![
                stream.id.clone(),
                stream.state.clone(),
                party(&stream.payer_name, &stream.payer_id),
                party(&stream.payee_name, &stream.payee_id),
                stream.currency.clone(),
                stream.rate.clone(),
                stream.paid.clone(),
                stream.due.clone(),
                stream.remaining.clone(),
            ]);
        }
        table
    }
}

/// What one change moved.
#[derive(Debug, Serialize)]
pub(super) struct Receipt {
    id: String,
    replayed: bool,
    paid: String,
    refunded: String,
    transfer_ids: Vec<String>,
    /// Absent without the `read` permission.
    stream: Option<Stream>,
}

impl From<StreamResult> for Receipt {
    fn from(result: StreamResult) -> Self {
        Self {
            id: result.stream_id,
            replayed: result.replayed,
            paid: padded(&result.paid, result.scale),
            refunded: padded(&result.refunded, result.scale),
            transfer_ids: result.transfer_ids,
            stream: result.stream.map(Stream::from),
        }
    }
}

impl Report for Receipt {
    fn table(&self) -> Table {
        let mut pairs = self
            .stream
            .as_ref()
            .map_or_else(|| vec![("id", self.id.clone())], Stream::pairs);
        pairs.extend([
            ("paid by this change", self.paid.clone()),
            ("refunded by this change", self.refunded.clone()),
        ]);
        Table::pairs(pairs)
    }

    fn notes(&self) -> Vec<String> {
        self.stream.iter().flat_map(Report::notes).collect()
    }
}
