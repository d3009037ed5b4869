//! Finds failed rows whose payment also counts as paid.

use std::collections::HashMap;

use farthing_client::Client;
use farthing_client::archives::Stored;
use farthing_ledger::TransferId;
use foldhash::fast::RandomState;

use super::compare::lookup;
use super::plan::Options;
use super::repeats::PARTITION_ROWS;
use super::report::Refusals;
use super::scan::Scan;
use super::spool::BATCH_ITEMS;
use crate::failure::{Code, Failure};

/// The failed rows whose id is booked, or belongs to a paid row of the file.
pub(super) async fn contradicted(
    client: &Client,
    options: &Options,
    scan: &Scan,
) -> Result<Refusals, Failure> {
    let mut found = Refusals::default();
    let Some(failed) = scan.failed.as_ref().filter(|failed| failed.count > 0) else {
        return Ok(found);
    };
    let parts = failed.count.div_ceil(PARTITION_ROWS);
    let failed = failed.split(parts, |row| Some(row.id))?;
    let paid = scan.spool.split(parts, |row| Some(row.id))?;
    for (failed, paid) in failed.iter().zip(&paid) {
        let mut lines = HashMap::<u128, u64, RandomState>::default();
        failed.each(|_, row| {
            lines.entry(row.id).or_insert(row.line);
            Ok(())
        })?;
        paid.each(|_, row| {
            if let Some(line) = lines.remove(&row.id) {
                found.add(line);
            }
            Ok(())
        })?;
        let mut rest: Vec<_> = lines.into_iter().collect();
        rest.sort_unstable_by_key(|(_, line)| *line);
        for rows in rest.chunks(BATCH_ITEMS) {
            let ids: Vec<_> = rows.iter().map(|(id, _)| TransferId(*id)).collect();
            for ((_, line), stored) in rows.iter().zip(lookup(client, options, &ids).await?) {
                if stored != Stored::Missing {
                    found.add(*line);
                }
            }
        }
    }
    Ok(found)
}

pub(super) fn refusal(contradicted: &Refusals) -> Option<Failure> {
    (contradicted.count > 0).then(|| {
        let what = format!(
            "failed or cancelled rows have the id of a booked transfer or of a paid row: {}",
            contradicted.lines_text()
        );
        Failure::new(Code::ItemRefused, what)
            .because("the file does not say whether their money moved, so nothing was booked")
            .advise("if it did not, refund the transfer or remove the paid row. --skip-changed ignores these failed rows, and their payments count as paid")
    })
}
