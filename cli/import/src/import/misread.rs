//! Finds rows that were booked with a misread id: their file was in another code page, and was read as Windows-1252.

use farthing_client::Client;
use farthing_client::archives::Stored;
use farthing_ledger::TransferId;

use super::compare::lookup;
use super::plan::Options;
use super::report::Refusals;
use super::scan::Scan;
use crate::failure::{Code, Failure};

/// Refuses the file if a row is booked under a misreading of its id, and not under the id itself.
pub(super) async fn refusal(
    client: &Client,
    options: &Options,
    scan: &Scan,
) -> Result<Option<Failure>, Failure> {
    let Some(misread) = &scan.misread else {
        return Ok(None);
    };
    let mut booked = Refusals::default();
    for start in misread.chunks(0) {
        let rows = misread.read(start)?;
        let ids: Vec<_> = rows
            .iter()
            .flat_map(|row| [row.id, row.debit].map(TransferId))
            .collect();
        let stored = lookup(client, options, &ids).await?;
        for (row, pair) in rows.iter().zip(stored.chunks(2)) {
            if pair[0] != Stored::Missing && pair[1] == Stored::Missing {
                booked.add(row.line);
            }
        }
    }
    Ok((booked.count > 0).then(|| {
        let what = format!(
            "rows are booked already, with their ids misread as Windows-1252: {}",
            booked.lines_text()
        );
        Failure::new(Code::ItemRefused, what)
            .because("they would be booked twice, so nothing was booked")
            .advise("remove these rows, or import the original file with --encoding windows-1252. Only if they are separate payments, pass --allow-similar")
    }))
}
