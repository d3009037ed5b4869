//! Finds new rows that are booked already under other ids.
//!
//! The evidence comes from the transfers themselves, so it does not matter which release imported them.

use std::collections::{BTreeMap, BTreeSet};

use farthing_client::Client;
use tokio::task::spawn_blocking;

use super::candidates::{self, Candidates};
use super::check::joined;
use super::directory::Directory;
use super::pairing::pair;
use super::plan::{Options, Plan};
use super::repeats::PARTITION_ROWS;
use super::rows::{BadRow, ROWS_LISTED};
use super::rules::{Evidence, share_account};
use super::scan::Scan;
use super::spool::Spool;
use super::time;
use crate::failure::{Code, Failure};
use crate::output;

/// Matches on one day that show overlapping exports, if they are also half of that day's new rows.
const DAY_MATCHES_MIN: u64 = 3;

/// New rows that look like booked transfers.
#[derive(Debug, Default)]
pub(super) struct Copies {
    /// New rows that were examined.
    pub(super) examined: u64,
    pub(super) count: u64,
    /// The first of them, strong matches before others.
    pub(super) rows: Vec<BadRow>,
    /// There are too many for a coincidence.
    pub(super) is_copy: bool,
}

impl Copies {
    pub(super) fn refusal(&self) -> Option<Failure> {
        let first = self.rows.first().filter(|_| self.is_copy)?;
        let what = format!(
            "the file looks like a copy of an imported one: line {}: {}",
            first.line, first.problem
        );
        let reason = format!(
            "{} of {} new rows match transfers with other ids, as when a spreadsheet drops leading zeros or the namespace or ledger differs; nothing was booked",
            output::count(self.count),
            output::count(self.examined)
        );
        let advice = "import the original export with the flags of the first import, or remove the booked rows. \
            Only if `farthing transfer get ID` shows that they are separate payments, pass --allow-similar";
        Some(
            Failure::new(Code::ItemRefused, what)
                .because(reason)
                .advise(advice),
        )
    }
}

/// Examines every new row. In `new`, `line` is the row's index in the file.
pub(super) async fn find(
    client: &Client,
    options: &Options,
    directory: &Directory,
    scan: &Scan,
    new: Spool,
) -> Result<Copies, Failure> {
    if new.count == 0 {
        return Ok(Copies::default());
    }
    let candidates = candidates::collect(client, options, directory, scan, &new).await?;
    let (plan, file) = (options.plan.clone(), scan.spool.clone());
    joined(spawn_blocking(move || {
        judge(&plan, &file, &new, &candidates)
    }))
    .await
}

fn judge(
    plan: &Plan,
    file: &Spool,
    new: &Spool,
    candidates: &Candidates,
) -> Result<Copies, Failure> {
    let (mut count, mut likely, mut strong) = (0_u64, 0_u64, false);
    let mut listed = BTreeSet::<(bool, u64, u128)>::new();
    // For each day, the matches that share an account, and the new rows.
    let mut days = BTreeMap::<u64, (u64, u64)>::new();
    pair(
        file,
        new,
        candidates,
        PARTITION_ROWS,
        |row, booked, evidence| {
            count += 1;
            likely += u64::from(evidence == Evidence::Likely);
            strong |= evidence == Evidence::Strong;
            if share_account(row, booked) {
                days.entry(row.time_ns / time::DAY_NS).or_default().0 += 1;
            }
            listed.insert((evidence != Evidence::Strong, row.line, booked.id));
            if listed.len() > ROWS_LISTED {
                listed.pop_last();
            }
        },
    )?;
    new.each(|_, row| {
        if let Some((_, rows)) = days.get_mut(&(row.time_ns / time::DAY_NS)) {
            *rows += 1;
        }
        Ok(())
    })?;
    let overlaps = days
        .into_values()
        .any(|(matches, rows)| matches >= DAY_MATCHES_MIN && matches * 2 >= rows);

    let mut rows = Vec::new();
    for (_, index, id) in listed {
        let row = file.read(index)?[0];
        let problem = format!(
            "{} at {} matches transfer {}",
            plan.decimal(row.amount),
            time::text(row.time_ns),
            output::uuid(id)
        );
        rows.push(BadRow {
            line: row.line,
            problem,
        });
    }
    Ok(Copies {
        examined: new.count,
        count,
        rows,
        is_copy: strong || overlaps || likely * 100 >= new.count || count * 2 >= new.count,
    })
}
