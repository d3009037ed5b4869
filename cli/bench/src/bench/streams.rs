//! Opens payment streams before a run, to measure what they cost other transfers.

use std::ops::Range;

use farthing_client::billing::{Money, StreamChange};
use farthing_client::{Client, format_id};

use super::accounts::Accounts;
use super::bulk;
use super::call::PATIENCE;
use super::traffic::Traffic;
use crate::connect::{failure, patiently};
use crate::failure::Failure;
use crate::output;

/// An estimate for the disk check: an account, a transfer, two rows and two events.
pub(super) const STREAM_BYTES: u64 = 1_000;
const BATCH_MAX: u64 = 1_000;
/// Lasts over 30 years at one unit a second.
const FUNDING: u128 = 1_000_000_000;

/// The streams have their own payer and payee, so the run's balance check is unaffected.
pub(super) async fn open(client: &Client, count: u64) -> Result<(), Failure> {
    if count == 0 {
        return Ok(());
    }
    output::tell(format!(
        "bench: opening {} payment streams",
        output::count(count)
    ));
    let parties = Accounts::new(2, Traffic::default());
    bulk::create(client, parties).await?;
    let [payer, payee] = [0, 1].map(|index| format_id(parties.id(index).0));
    let changes = |batch: Range<u64>| -> Vec<StreamChange> {
        batch
            .map(|number| {
                let [amount, rate] = [FUNDING, 1].map(|units| Money::from_minor_units(units, 0));
                StreamChange::open(format!("{payer}/{number}"), &payer, &payee, amount, rate)
            })
            .collect()
    };
    let billing = client.billing();
    for first in (0..count).step_by(BATCH_MAX as usize) {
        let send = || billing.change_streams(changes(first..count.min(first + BATCH_MAX)));
        for result in patiently(PATIENCE, |_| {}, send).await? {
            result.map_err(failure)?;
        }
    }
    Ok(())
}
