//! Totals of groups of accounts.

use farthing_client::billing::TotalsPage;
use farthing_views::{Plain, ReportRow};
use serde::{Serialize, Serializer};

use crate::cli::account_rows::{TOTALS, totals_cells};
use crate::cli::views::fields_except;
use crate::output::{Align, Report, Table};

#[derive(Debug, Serialize)]
pub(super) struct Totals {
    /// The last event that the report can include.
    sequence: u64,
    rows: Vec<Row>,
}

/// Its totals stand beside its other fields.
#[derive(Debug, Serialize)]
struct Row {
    #[serde(flatten, serialize_with = "view_fields")]
    view: ReportRow<Plain>,
    #[serde(flatten)]
    totals: farthing_views::Totals,
}

fn view_fields<S: Serializer>(view: &impl Serialize, serializer: S) -> Result<S::Ok, S::Error> {
    fields_except(view, &["totals"], serializer)
}

impl Totals {
    pub(super) fn new(page: TotalsPage) -> Self {
        let rows = page.rows.into_iter().map(ReportRow::from).map(|view| Row {
            totals: view.totals.clone(),
            view,
        });
        Self {
            sequence: page.sequence,
            rows: rows.collect(),
        }
    }

    fn tabulate(&self, with_labels: bool) -> Table {
        let mut table = Table::new(&[
            ("ledger", Align::Right),
            ("currency", Align::Left),
            ("group", Align::Left),
            ("accounts", Align::Right),
            ("debits posted", Align::Right),
            ("credits posted", Align::Right),
            ("debits pending", Align::Right),
            ("credits pending", Align::Right),
            ("balance", Align::Right),
        ]);
        for Row { view, totals } in &self.rows {
            let group = match &view.label {
                Some(label) if with_labels => format!("{} {label}", view.group),
                _ => view.group.clone(),
            };
            let mut cells = vec![view.ledger.to_string(), view.currency.clone(), group];
            cells.push(view.account_count.to_string());
            cells.extend(totals_cells(totals));
            cells.push(view.balance.to_string());
            table.row(cells);
        }
        table
    }
}

impl Report for Totals {
    fn table(&self) -> Table {
        self.tabulate(false)
    }

    fn display_table(&self) -> Table {
        self.tabulate(true)
            .without_empty(&["group"])
            .reworded(&TOTALS)
    }
}
