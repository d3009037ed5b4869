//! What the commands about rails answer.

use farthing_rails::registry::{Rail, Registry};
use farthing_rails::route::{Preference, Route};
use serde::Serialize;

use super::super::values::moment_text;
use crate::output::{Align, Report, Table, scaled};

#[derive(Debug, Serialize)]
struct RailRow {
    rail: String,
    currency: String,
    amount_min: String,
    amount_max: String,
    open: bool,
    /// When a payment that is sent now arrives.
    settles: String,
}

#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(super) struct Listed(Vec<RailRow>);

impl Listed {
    pub(super) fn new(registry: &Registry, now: u64) -> Self {
        let rows = registry.rails.iter().flat_map(|rail: &Rail| {
            let passage = rail.calendar.passage(now);
            rail.currencies.iter().map(move |(currency, terms)| {
                let amount = |minor: u64| scaled(&minor.to_string(), currency.digits());
                RailRow {
                    rail: rail.name.clone(),
                    currency: currency.to_string(),
                    amount_min: amount(terms.amount_min),
                    amount_max: amount(terms.amount_max),
                    open: rail.calendar.is_open(now),
                    settles: passage
                        .map_or("never".to_owned(), |passage| moment_text(passage.settles)),
                }
            })
        });
        Listed(rows.collect())
    }
}

impl Report for Listed {
    fn table(&self) -> Table {
        let mut table = Table::new(&[
            ("rail", Align::Left),
            ("currency", Align::Left),
            ("from", Align::Right),
            ("to", Align::Right),
            ("now", Align::Left),
            ("sent now, it arrives", Align::Left),
        ]);
        for row in &self.0 {
            let open = if row.open { "open" } else { "closed" };
            table.row(vec![
                row.rail.clone(),
                row.currency.clone(),
                row.amount_min.clone(),
                row.amount_max.clone(),
                open.to_owned(),
                row.settles.clone(),
            ]);
        }
        table
    }
}

#[derive(Debug, Serialize)]
struct Quote {
    rail: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    fee: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    settles: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    why_not: Option<String>,
}

#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(super) struct Quotes(Vec<Quote>);

impl Quotes {
    pub(super) fn new(registry: &Registry, route: &Route) -> Self {
        let digits = route.payment.currency.digits();
        let rows = registry
            .rails
            .iter()
            .zip(&route.candidates)
            .map(|(rail, candidate)| {
                let numbers = candidate.weighed.as_ref().ok();
                Quote {
                    rail: rail.name.clone(),
                    fee: numbers.map(|numbers| scaled(&numbers.fee_scheduled.to_string(), digits)),
                    settles: numbers.map(|numbers| moment_text(numbers.settles)),
                    why_not: candidate
                        .weighed
                        .as_ref()
                        .err()
                        .map(|reason| reason.words(route.payment.currency, route.payment.now)),
                }
            });
        Quotes(rows.collect())
    }
}

impl Report for Quotes {
    fn table(&self) -> Table {
        let mut table = Table::new(&[
            ("rail", Align::Left),
            ("fee", Align::Right),
            ("arrives", Align::Left),
            ("why not", Align::Left),
        ]);
        for row in &self.0 {
            let text = |text: &Option<String>| text.clone().unwrap_or_default();
            table.row(vec![
                row.rail.clone(),
                text(&row.fee),
                text(&row.settles),
                text(&row.why_not),
            ]);
        }
        table
    }
}

#[derive(Debug, Serialize)]
pub(super) struct Chosen {
    pub(super) rail: String,
}

impl Report for Chosen {
    fn table(&self) -> Table {
        let mut table = Table::new(&[("rail", Align::Left)]);
        table.row(vec![self.rail.clone()]);
        table
    }

    fn prose(&self) -> Option<String> {
        Some(format!("{}\n", self.rail))
    }
}

#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(super) struct Explained(pub(super) Route, #[serde(skip)] pub(super) Preference);

impl Report for Explained {
    fn table(&self) -> Table {
        let mut table = Table::new(&[("explanation", Align::Left)]);
        for line in self.0.explain_for(self.1).lines() {
            table.row(vec![line.to_owned()]);
        }
        table
    }

    fn prose(&self) -> Option<String> {
        Some(self.0.explain_for(self.1))
    }
}
