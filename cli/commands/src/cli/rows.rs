//! Lists of messages that are printed as the nodes sent them.

use serde::Serialize;

use crate::output::{Align, Report, Table};

/// A heading, its alignment, and its cell in a row.
pub(super) type Column<T> = (&'static str, Align, fn(&T) -> String);

pub(super) trait Row: Serialize + Sized + 'static {
    const COLUMNS: &[Column<Self>];
    /// Columns that only CSV has. People do not see empty columns either.
    const HIDDEN: &[&str] = &[];

    /// This row alone, with a line for each cell that is not empty.
    fn fields(&self) -> Table {
        let cells = Self::COLUMNS
            .iter()
            .map(|(name, _, cell)| (*name, cell(self)));
        Table::pairs(cells.filter(|(_, cell)| !cell.is_empty()))
    }
}

#[derive(Serialize)]
#[serde(transparent)]
pub(super) struct Rows<T>(pub(super) Vec<T>);

impl<T: Row> Report for Rows<T> {
    fn table(&self) -> Table {
        let columns: Vec<_> = T::COLUMNS
            .iter()
            .map(|(name, align, _)| (*name, *align))
            .collect();
        let mut table = Table::new(&columns);
        for row in &self.0 {
            table.row(T::COLUMNS.iter().map(|(.., cell)| cell(row)).collect());
        }
        table
    }

    fn display_table(&self) -> Table {
        let names: Vec<_> = T::COLUMNS.iter().map(|(name, ..)| *name).collect();
        let table = self.table().without(T::HIDDEN);
        if table.is_empty() {
            table
        } else {
            table.without_empty(&names)
        }
    }
}
