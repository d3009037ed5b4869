//! Tables that a page shows and exports as CSV, and the limits on reading their rows.

use std::time::Duration;

use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use farthing_client::Error;
use farthing_support::cell;
use futures::{Stream, StreamExt as _};
use maud::{Markup, html};
use tokio::time::{Instant, timeout_at};

use super::Failed;

/// How long to read, and how many rows.
#[derive(Clone, Copy)]
pub(super) struct Budget {
    pub(super) time: Duration,
    pub(super) rows: usize,
}

impl Budget {
    /// A page that shows one report.
    pub(super) const REPORT: Self = Self::new(10, 2_000);
    /// A section of an account's page.
    pub(super) const SECTION: Self = Self::new(3, 400);
    /// A list of the newest rows.
    pub(super) const RECENT: Self = Self::new(3, super::ROWS as usize);
    /// Proxies commonly time out after a minute.
    pub(super) const EXPORT: Self = Self::new(50, 50_000);

    const fn new(seconds: u64, rows: usize) -> Self {
        Self {
            time: Duration::from_secs(seconds),
            rows,
        }
    }

    /// Reads rows until they end or the budget does.
    pub(super) async fn read<T>(
        self,
        rows: impl Stream<Item = Result<T, Error>>,
    ) -> Result<Rows<T>, Error> {
        let deadline = Instant::now() + self.time;
        let (mut stream, mut rows) = (std::pin::pin!(rows), Vec::new());
        let end = loop {
            match timeout_at(deadline, stream.next()).await {
                Err(_) => break End::OutOfTime,
                Ok(None) => break End::Complete,
                Ok(Some(row)) => match row? {
                    _ if rows.len() == self.rows => break End::TooManyRows,
                    row => rows.push(row),
                },
            }
        };
        Ok(Rows { rows, end })
    }
}

/// Why reading stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum End {
    Complete,
    OutOfTime,
    TooManyRows,
}

pub(super) struct Rows<T> {
    pub(super) rows: Vec<T>,
    pub(super) end: End,
}

/// A cell's text, and the path that it links to, if any.
pub(super) struct Cell {
    text: String,
    link: String,
}

impl Cell {
    pub(super) fn link(text: &str, link: String) -> Self {
        Self {
            text: text.to_owned(),
            link,
        }
    }
}

impl From<String> for Cell {
    fn from(text: String) -> Self {
        Self {
            text,
            link: String::new(),
        }
    }
}

impl From<&String> for Cell {
    fn from(text: &String) -> Self {
        text.clone().into()
    }
}

struct Column {
    name: String,
    is_number: bool,
    cells: Vec<Cell>,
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
    fn column<C: Into<Cell>>(
        mut self,
        name: &str,
        is_number: bool,
        cell: impl Fn(&'a T) -> C,
    ) -> Self {
        self.sheet.columns.push(Column {
            name: name.to_owned(),
            is_number,
            cells: self.rows.iter().map(|row| cell(row).into()).collect(),
        });
        self
    }

    pub(super) fn text<C: Into<Cell>>(self, name: &str, cell: impl Fn(&'a T) -> C) -> Self {
        self.column(name, false, cell)
    }

    pub(super) fn number<C: Into<Cell>>(self, name: &str, cell: impl Fn(&'a T) -> C) -> Self {
        self.column(name, true, cell)
    }

    /// `cells` has one for each row.
    pub(super) fn numbers(mut self, name: String, cells: Vec<String>) -> Self {
        self.sheet.columns.push(Column {
            name,
            is_number: true,
            cells: cells.into_iter().map(Cell::from).collect(),
        });
        self
    }

    pub(super) fn build(self) -> Sheet {
        self.sheet
    }
}

impl Sheet {
    /// The table without its empty columns, and a warning if rows are missing.
    pub(super) fn html(&self, id: &str) -> Markup {
        let is_used = |column: &&Column| column.cells.iter().any(|cell| !cell.text.is_empty());
        let columns: Vec<&Column> = self.columns.iter().filter(is_used).collect();
        html! {
            @if self.end != End::Complete {
                p.banner role="status" {
                    "Incomplete: "
                    @if self.end == End::OutOfTime { "the time limit of this page was reached. " }
                    @else { "this shows only the first " (self.row_count) " rows. " }
                    "Each row is final, but further rows are missing. Choose fewer days, or export it."
                }
            } @else if self.row_count == 0 { p { "None." } }
            @if self.row_count > 0 {
                div.wide { table.sheet id=(id) {
                    thead { tr { @for column in &columns { th.number[column.is_number] scope="col" { (column.name) } } } }
                    tbody { @for row in 0..self.row_count { tr { @for column in &columns {
                        @let Cell { text, link } = &column.cells[row];
                        td.number[column.is_number].text[!column.is_number && text.len() > 30] {
                            @if link.is_empty() || text.is_empty() { (text) } @else { a href=(link) { (text) } }
                        }
                    } } } }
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
            let cells = self.columns.iter().map(|column| match column.is_number {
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
    use futures::stream;

    use super::*;

    #[tokio::test]
    async fn a_slow_report_is_marked_incomplete_and_is_not_exported() {
        let budget = Budget {
            time: Duration::from_millis(10),
            rows: 5,
        };
        let slow = stream::iter([Ok("first".to_owned())]).chain(stream::pending());
        let rows = budget.read(slow).await.unwrap();
        let sheet = rows.sheet().text("Name", |name| name).build();
        let page = sheet.html("report").into_string();
        assert!(page.contains("time limit") && page.contains("first"));
        assert!(matches!(sheet.csv("report.csv"), Err(Failed::TooLarge)));
    }
}
