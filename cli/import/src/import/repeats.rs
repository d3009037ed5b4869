//! Finds ids that a file uses more than once, in bounded memory.

use std::collections::HashMap;

use foldhash::fast::RandomState;
use xxhash_rust::xxh3::xxh3_128;

use super::compare::Counts;
use super::plan::Plan;
use super::spool::{Payment, Spool, State};
use crate::failure::{Code, Failure};

/// Rows that are compared in memory at once.
pub(super) const PARTITION_ROWS: u64 = 200_000;

/// Marks and counts the rows that have an earlier row's id. The first `resumed` rows are counted as existing already.
pub(super) fn mark(
    spool: &Spool,
    plan: &Plan,
    resumed: u64,
    partition_rows: u64,
) -> Result<Counts, Failure> {
    // Within a partition, `number` holds the row's index in the spool.
    let partitions = partition(spool, partition_rows, |index, payment| {
        Some(Payment {
            number: Some(index),
            ..payment
        })
    })?;
    let mut counts = Counts::default();
    let mut firsts = HashMap::<u128, Payment, RandomState>::default();
    for partition in partitions {
        firsts.clear();
        partition.each(|_, payment| {
            let first = firsts.entry(payment.id).or_insert(payment);
            let Some(index) = payment.number.filter(|_| first.number != payment.number) else {
                return Ok(());
            };
            counts.repeated_amount += payment.amount;
            if index < resumed {
                return Ok(());
            }
            if counts.changes.add_repeat(plan, first, &payment) {
                return spool.mark(index, State::Changed);
            }
            counts.repeated += 1;
            spool.mark(index, State::Existing)
        })?;
    }
    Ok(counts)
}

/// Refuses rows with the same time and amount whose ids are one number written in two ways, such as `1` and `001`.
pub(super) fn check_spellings(spool: &Spool) -> Result<(), Failure> {
    // Within a partition, `id` holds the hash of what must agree, and `debit` the real id.
    let partitions = partition(spool, PARTITION_ROWS, |_, payment| {
        let key = [
            payment.number?.into(),
            payment.time_ns.into(),
            payment.amount,
        ]
        .map(u128::to_le_bytes);
        Some(Payment {
            id: xxh3_128(key.as_flattened()),
            debit: payment.id,
            ..payment
        })
    })?;
    for partition in partitions {
        let mut firsts = HashMap::<u128, (u128, u64), RandomState>::default();
        partition.each(|_, row| {
            let (id, line) = *firsts.entry(row.id).or_insert((row.debit, row.line));
            if id == row.debit {
                return Ok(());
            }
            let what = format!("line {} repeats line {line}, with id {} written differently", row.line, row.number.unwrap_or_default());
            Err(Failure::new(Code::BadInput, what)
                .because("an export was joined with a copy that lost its leading zeros; nothing was booked")
                .advise("remove the copied rows. Only if they are separate payments, pass --exact-names"))
        })?;
    }
    Ok(())
}

/// Distributes the mapped payments over temporary files, so that equal ids share one and keep their order.
fn partition(
    spool: &Spool,
    partition_rows: u64,
    map: impl Fn(u64, Payment) -> Option<Payment>,
) -> Result<Vec<Spool>, Failure> {
    spool.partition(spool.count.div_ceil(partition_rows), |index, payment| {
        map(index, payment).map(|payment| (payment.id, payment))
    })
}
