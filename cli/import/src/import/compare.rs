//! Looks up each payment's id, to tell new rows from existing and changed ones.

use farthing_client::Client;
use farthing_client::archives::Stored;
use farthing_ledger::TransferId;
use futures::{StreamExt, TryStreamExt, stream};

use super::changes::Changes;
use super::directory::Directory;
use super::plan::Options;
use super::spool::{BATCH_ITEMS, Payment, Spool, State, Writer};
use crate::connect::patiently;
use crate::display::Display;
use crate::failure::Failure;

/// The valid rows of a file, by what an import would do with them. Amounts are in the ledger's smallest unit.
#[derive(Debug, Default)]
pub(super) struct Counts {
    pub(super) new: u64,
    pub(super) new_amount: u128,
    pub(super) existing: u64,
    /// Rows equal to an earlier row.
    pub(super) repeated: u64,
    /// Sum of all rows that have an earlier row's id.
    pub(super) repeated_amount: u128,
    pub(super) changes: Changes,
}

/// Marks and counts the payments from index `from` on. Returns the new ones, each with its index in `line`.
pub(super) async fn compare(
    client: &Client,
    options: &Options,
    directory: &Directory,
    spool: &Spool,
    from: u64,
    counts: &mut Counts,
) -> Result<Spool, Failure> {
    let mut chunks = stream::iter(spool.chunks(from))
        .map(|start| async move {
            let payments = spool.read(start)?;
            let ids: Vec<_> = payments
                .iter()
                .map(|payment| TransferId(payment.id))
                .collect();
            Ok::<_, Failure>((start, payments, lookup(client, options, &ids).await?))
        })
        .buffered(options.in_flight.clamp(1, 4));
    let mut display = Display::new("compare", "rows", from * 1_000 / spool.count.max(1));
    let mut new = Writer::new()?;
    while let Some((start, mut payments, found)) = chunks.try_next().await? {
        let any_booked = found.iter().any(|stored| *stored != Stored::Missing);
        for (index, (payment, booked)) in (start..).zip(payments.iter_mut().zip(found)) {
            if payment.state != State::New {
                continue;
            }
            // An archived transfer cannot be compared, so it counts as this row.
            if booked == Stored::Archived {
                payment.state = State::Existing;
                counts.existing += 1;
                continue;
            }
            let Stored::Retained(booked) = booked else {
                counts.new += 1;
                counts.new_amount += payment.amount;
                new.push(Payment {
                    line: index,
                    ..*payment
                })?;
                continue;
            };
            let booked = directory.with_derived_ids(&booked, payment.is_refund);
            if counts.changes.add_booked(&options.plan, booked, payment) {
                payment.state = State::Changed;
            } else {
                payment.state = State::Existing;
                counts.existing += 1;
            }
        }
        if any_booked {
            spool.write(start, &payments)?;
        }
        display.show(start - from, start * 1_000 / spool.count);
    }
    new.finish()
}

/// The booked transfer of each id.
pub(super) async fn lookup(
    client: &Client,
    options: &Options,
    ids: &[TransferId],
) -> Result<Vec<Stored>, Failure> {
    let mut transfers = Vec::with_capacity(ids.len());
    for ids in ids.chunks(BATCH_ITEMS) {
        let found = patiently(options.patience, |_| {}, || client.lookup_stored(ids)).await?;
        transfers.extend(found);
    }
    Ok(transfers)
}
