//! The output of `farthing stream`.

use farthing_views::{Plain, StreamReceipt, is_zero};
use serde::Serialize;

use super::values::moment_text;
use super::views::or;
use crate::output::{Align, Report, Table};

type View = farthing_views::Stream<Plain>;

#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(super) struct Stream(pub(super) View);

fn pairs(stream: &View) -> Vec<(&'static str, String)> {
    vec![
        ("id", stream.id.clone()),
        ("state", stream.state.clone()),
        ("payer", stream.payer_id.clone()),
        ("payee", stream.payee_id.clone()),
        ("ledger", stream.ledger.to_string()),
        ("currency", stream.currency.clone()),
        ("rate per second", stream.rate.to_string()),
        ("funded", stream.funded.to_string()),
        ("paid", stream.paid.to_string()),
        ("due", stream.due.to_string()),
        ("remaining", stream.remaining.to_string()),
        ("refunded", stream.refunded.to_string()),
        ("arrears", stream.arrears.to_string()),
        (
            "runs dry at",
            stream.runs_dry_at.map(moment_text).unwrap_or_default(),
        ),
        ("as of", moment_text(stream.as_of)),
    ]
}

fn notes(stream: &View) -> Vec<String> {
    if stream.state == "closed" && !(is_zero(&stream.due.0) && is_zero(&stream.remaining.0)) {
        return vec!["An account could not receive its share, which stays in escrow. Run `farthing stream settle` once it can.".to_owned()];
    }
    Vec::new()
}

impl Report for Stream {
    fn table(&self) -> Table {
        Table::pairs(pairs(&self.0))
    }

    fn notes(&self) -> Vec<String> {
        notes(&self.0)
    }
}

#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(super) struct Streams(pub(super) Vec<View>);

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
        for stream in &self.0 {
            table.row(vec![
                stream.id.clone(),
                stream.state.clone(),
                or(&stream.payer_name, &stream.payer_id),
                or(&stream.payee_name, &stream.payee_id),
                stream.currency.clone(),
                stream.rate.to_string(),
                stream.paid.to_string(),
                stream.due.to_string(),
                stream.remaining.to_string(),
            ]);
        }
        table
    }
}

/// What one change moved.
#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(super) struct Receipt(pub(super) StreamReceipt<Plain>);

impl Report for Receipt {
    fn table(&self) -> Table {
        let stream = self.0.stream.as_ref();
        let mut pairs = stream.map_or_else(|| vec![("id", self.0.id.clone())], pairs);
        pairs.extend([
            ("paid by this change", self.0.paid.to_string()),
            ("refunded by this change", self.0.refunded.to_string()),
        ]);
        Table::pairs(pairs)
    }

    fn notes(&self) -> Vec<String> {
        self.0.stream.iter().flat_map(notes).collect()
    }
}
