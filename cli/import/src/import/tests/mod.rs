//! Tests that need no cluster. The checks against the ledger are in `cli/tests/e2e/import`.

mod dialects;
mod rows;
mod spooled;

use farthing_ledger::Transfer;

use super::rows::Rows;
use super::{BadRow, Plan, Settings};
use crate::failure::Failure;

const HEADER: &str = "payment_id,time,customer_id,terminal_id,amount";

fn read(bytes: &[u8], settings: &Settings) -> Result<Vec<Result<Transfer, BadRow>>, Failure> {
    let plan = Plan::default();
    let mut reader = Rows::open(|| Ok(bytes), &plan, settings)?;
    let mut rows = Vec::new();
    while let Some(row) = reader.next()? {
        rows.push(row.map(|payment| plan.transfer(&payment)));
    }
    Ok(rows)
}
