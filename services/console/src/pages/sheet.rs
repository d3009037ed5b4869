//! Tables that a page shows with totals, and exports as CSV.

use std::collections::BTreeMap;

use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use chrono::SecondsFormat;
use farthing_support::cell;
use farthing_support::time::Zone;
use farthing_views::is_zero;
use maud::{Markup, html};

use super::Failed;
use super::budget::{End, Rows};
use super::parts::incomplete;
use crate::sums::sum;
use crate::text::{moment_in, number, period, significant_decimals};

/// A cell's exact text, which an export has, and how a page shows it if that differs.
#[derive(Default)]
pub(super) struct Cell {
    text: String,
    shown: Option<Markup>,
}

impl Cell {
    pub(super) fn shown(text: &str, shown: Markup) -> Self {
        Self {
            text: text.to_owned(),
            shown: Some(shown),
        }
    }

    pub(super) fn period(name: &str) -> Self {
        Self::shown(name, html! { (period(name)) })
    }

    /// A time that links to a page.
    pub(super) fn time(ns: u64, zone: Zone, path: &str) -> Self {
        let exact = zone.local(ns).to_rfc3339_opts(SecondsFormat::Millis, true);
        Self::shown(&exact, html! { a href=(path) { (moment_in(ns, zone)) } })
    }
}

impl From<String> for Cell {
    fn from(text: String) -> Self {
        Self { text, shown: None }
    }
}

impl From<&String> for Cell {
    fn from(text: &String) -> Self {
        text.clone().into()
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Text,
    /// The ledger or currency. Rows that agree in these have one total.
    Unit,
    /// A number that has no meaningful total, such as a running balance.
    Number,
    Sum,
    /// A sum that a page leaves out if it is zero in every row.
    OptionalSum,
}

struct Column {
    name: String,
    kind: Kind,
    cells: Vec<Cell>,
}

impl Column {
    fn is_number(&self) -> bool {
        !matches!(self.kind, Kind::Text | Kind::Unit)
    }

    fn is_shown(&self) -> bool {
        self.cells.iter().any(|cell| match self.kind {
            Kind::OptionalSum => !is_zero(&cell.text),
            _ => !cell.text.is_empty(),
        })
    }

    fn total(&self, rows: &[usize], decimals: usize) -> String {
        match self.kind {
            Kind::Text | Kind::Number => String::new(),
            Kind::Unit => self.cells[rows[0]].text.clone(),
            Kind::Sum | Kind::OptionalSum => {
                let total = sum(rows.iter().map(|row| &self.cells[*row].text));
                number(&total, decimals)
            }
        }
    }
}

/// A table, built one column at a time.
pub(super) struct Sheet {
    columns: Vec<Column>,
    row_count: usize,
    end: End,
}

pub(super) struct Builder<'a, T> {
    rows: &'a [T],
    sheet: Sheet,
}

impl<T> Rows<T> {
    pub(super) fn sheet(&self) -> Builder<'_, T> {
        Builder {
            rows: &self.rows,
            sheet: Sheet {
                columns: Vec::new(),
                row_count: self.rows.len(),
                end: self.end,
            },
        }
    }
}

impl<'a, T> Builder<'a, T> {
    pub(super) fn column<C: Into<Cell>>(
        self,
        name: &str,
        kind: Kind,
        cell: impl Fn(&'a T) -> C,
    ) -> Self {
        let cells = self.rows.iter().map(cell);
        self.cells(name, kind, cells)
    }

    /// `cells` has one for each row.
    pub(super) fn cells(
        mut self,
        name: &str,
        kind: Kind,
        cells: impl IntoIterator<Item: Into<Cell>>,
    ) -> Self {
        self.sheet.columns.push(Column {
            name: name.to_owned(),
            kind,
            cells: cells.into_iter().map(Into::into).collect(),
        });
        self
    }

    pub(super) fn build(self) -> Sheet {
        self.sheet
    }
}

impl Sheet {
    /// The rows of each total. An incomplete table has none, nor has one in which they would only repeat the rows.
    fn totalled_rows(&self) -> Vec<Vec<usize>> {
        let mut totals = BTreeMap::<Vec<&str>, Vec<usize>>::new();
        for row in 0..self.row_count {
            let units = self
                .columns
                .iter()
                .filter(|column| column.kind == Kind::Unit);
            let unit = units.map(|column| column.cells[row].text.as_str());
            totals.entry(unit.collect()).or_default().push(row);
        }
        let has_sums = self.columns.iter().any(|column| column.kind == Kind::Sum);
        match has_sums && self.end == End::Complete && totals.len() < self.row_count {
            true => totals.into_values().collect(),
            false => Vec::new(),
        }
    }

    /// The same for all amounts, so that they compare at a glance.
    fn decimals(&self) -> usize {
        let numbers = self.columns.iter().filter(|column| column.is_number());
        let cells = numbers.flat_map(|column| &column.cells);
        cells
            .map(|cell| significant_decimals(&cell.text))
            .fold(2, usize::max)
    }

    /// The table without its empty columns, and a warning if rows are missing.
    pub(super) fn html(&self, id: &str) -> Markup {
        let columns = self.columns.iter().filter(|column| column.is_shown());
        let (columns, decimals) = (Vec::from_iter(columns), self.decimals());
        html! {
            @match self.end {
                End::Complete => @if self.row_count == 0 { p.note { "None." } },
                End::OutOfTime => (incomplete("The time limit of this page was reached. Each row is final. Choose fewer days, or export it.")),
                End::TooManyRows => (incomplete(&format!("This shows only the first {} rows. Choose fewer days, or export it.", self.row_count))),
            }
            @if self.row_count > 0 {
                div.wide tabindex="0" { table id=(id) {
                    thead { tr { @for column in &columns {
                        th.number[column.is_number()] scope="col" { (column.name.trim_start_matches("quantity:")) }
                    } } }
                    tbody { @for row in 0..self.row_count { tr { @for column in &columns {
                        @match &column.cells[row] {
                            Cell { text, .. } if column.is_number() => td.number { (number(text, decimals)) },
                            Cell { text, shown } => td.text[text.len() > 40].long[text.len() > 40] { @if let Some(shown) = shown { (shown) } @else { (text) } },
                        }
                    } } } }
                    tfoot { @for rows in self.totalled_rows() { tr {
                        td { "Total" }
                        @for column in columns.iter().skip(1) { td.number[column.is_number()] { (column.total(&rows, decimals)) } }
                    } } }
                } }
            }
        }
    }

    /// A file cannot warn that it is incomplete, so an incomplete table is an error.
    pub(super) fn csv(&self, file_name: &'static str) -> Result<Response, Failed> {
        if self.end != End::Complete {
            return Err(Failed::TooLarge);
        }
        let mut text = cell::line(self.columns.iter().map(|column| cell::text(&column.name)));
        for row in 0..self.row_count {
            let cells = self.columns.iter().map(|column| match column.is_number() {
                true => cell::number_or_text(&column.cells[row].text),
                false => cell::text(&column.cells[row].text),
            });
            text.push_str(&cell::line(cells));
        }
        Ok(download(file_name, text))
    }
}

/// The name is a constant, so that no user text reaches a header.
pub(super) fn download(file_name: &'static str, text: String) -> Response {
    let kind = match file_name.ends_with(".csv") {
        true => "text/csv; charset=utf-8",
        false => "text/plain; charset=utf-8",
    };
    let disposition = format!("attachment; filename=\"{file_name}\"");
    let headers = [
        (header::CONTENT_TYPE, kind.to_owned()),
        (header::CONTENT_DISPOSITION, disposition),
    ];
    (headers, text).into_response()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::time::Duration;

    use futures::{StreamExt as _, stream};

    use super::*;
    use crate::pages::budget::Budget;

    #[tokio::test]
    async fn a_slow_report_is_marked_incomplete_and_is_not_exported() {
        let budget = Budget {
            time: Duration::from_millis(10),
            rows: 5,
        };
        let slow = stream::iter([Ok("first".to_owned())]).chain(stream::pending());
        let rows = budget.read(slow).await.unwrap();
        let sheet = rows.sheet().column("Name", Kind::Text, |name| name).build();
        let page = sheet.html("report").into_string();
        assert!(page.contains("time limit") && page.contains("first"));
        assert!(matches!(sheet.csv("report.csv"), Err(Failed::TooLarge)));
    }
}
