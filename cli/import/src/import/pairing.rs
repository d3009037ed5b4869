//! Pairs new rows with booked transfers, by one partitioned hash join for each rule.

use std::collections::{HashMap, VecDeque};

use foldhash::fast::RandomState;

use super::candidates::Candidates;
use super::rules::{Evidence, Rule};
use super::spool::{BATCH_ITEMS, Payment, Spool, Writer};
use crate::failure::Failure;

/// Visits each pair of a row and a transfer, using neither twice. In `new`, `line` is the row's index in `file`.
pub(super) fn pair(
    file: &Spool,
    new: &Spool,
    candidates: &Candidates,
    partition_rows: u64,
    mut visit: impl FnMut(&Payment, &Payment, Evidence),
) -> Result<(), Failure> {
    let booked = unlisted(file, &candidates.booked, partition_rows)?;
    let parts = booked.count.div_ceil(partition_rows);
    let mut paired = vec![false; file.count as usize];
    let mut taken = vec![false; booked.count as usize];
    for rule in Rule::ALL {
        if matches!(rule, Rule::Shortened(_)) && !candidates.shortened {
            continue;
        }
        // These rules cannot compare names.
        let is_blind = matches!(rule, Rule::AccountNumbers | Rule::Time);
        let key = |transfer: &Payment| {
            rule.booked_key(transfer)
                .filter(|_| !(is_blind && candidates.parties.rule_out(transfer)))
        };
        let transfers = booked.split(parts, |transfer| {
            key(transfer).filter(|_| !taken[transfer.line as usize])
        })?;
        let rows = new.split(parts, |row| {
            rule.key(row).filter(|_| !paired[row.line as usize])
        })?;
        for (transfers, rows) in transfers.iter().zip(&rows) {
            // One frequent key can overfill a partition, which is then joined block by block.
            let starts: Vec<u64> = transfers.chunks(0).collect();
            for block in starts.chunks((2 * partition_rows as usize).div_ceil(BATCH_ITEMS)) {
                let mut groups = groups(rule, key, transfers, block, &taken)?;
                if groups.is_empty() {
                    continue;
                }
                rows.each(|_, row| {
                    if !paired[row.line as usize]
                        && let Some(key) = rule.key(&row)
                        && let Some(group) = groups.get_mut(&key)
                        && let Some((transfer, evidence)) = take(rule, &row, group)
                    {
                        paired[row.line as usize] = true;
                        taken[transfer.line as usize] = true;
                        visit(&row, &transfer, evidence);
                    }
                    Ok(())
                })?;
            }
        }
    }
    Ok(())
}

type Groups = HashMap<u128, VecDeque<Payment>, RandomState>;

/// The unpaired transfers of some chunks, by key.
fn groups(
    rule: Rule,
    key: impl Fn(&Payment) -> Option<u128>,
    transfers: &Spool,
    starts: &[u64],
    taken: &[bool],
) -> Result<Groups, Failure> {
    let mut groups = Groups::default();
    for start in starts {
        for transfer in transfers.read(*start)? {
            if !taken[transfer.line as usize]
                && let Some(key) = key(&transfer)
            {
                groups
                    .entry(key)
                    .or_insert_with(|| VecDeque::with_capacity(1))
                    .push_back(transfer);
            }
        }
    }
    if matches!(rule, Rule::Payer | Rule::Payee) {
        // Several transfers with one time, amount and account are a billing run or a payroll, which another file may continue.
        groups.retain(|_, group| group.len() == 1);
    }
    Ok(groups)
}

/// Removes a transfer that the row matches. Others move to the back, so they do not hide the rest from later rows.
fn take(rule: Rule, row: &Payment, group: &mut VecDeque<Payment>) -> Option<(Payment, Evidence)> {
    for _ in 0..group.len().min(rule.comparisons_max()) {
        let transfer = group.pop_front()?;
        if let Some(evidence) = rule.evidence(row, &transfer) {
            return Some((transfer, evidence));
        }
        group.push_back(transfer);
    }
    None
}

/// Each candidate once, with its index in `line`, except those that the file lists under their own ids.
fn unlisted(file: &Spool, booked: &Spool, partition_rows: u64) -> Result<Spool, Failure> {
    let parts = booked.count.div_ceil(partition_rows);
    let transfers = booked.split(parts, |transfer| Some(transfer.id))?;
    let rows = file.split(parts, |row| Some(row.id))?;
    let (mut unlisted, mut line) = (Writer::new()?, 0);
    for (transfers, rows) in transfers.iter().zip(&rows) {
        let mut by_id = HashMap::<u128, Payment, RandomState>::default();
        transfers.each(|_, transfer| {
            let first = by_id.entry(transfer.id).or_insert(transfer);
            first.number = first.number.or(transfer.number);
            Ok(())
        })?;
        rows.each(|_, row| {
            by_id.remove(&row.id);
            Ok(())
        })?;
        // A dry run and the import must find the same pairs.
        let mut sorted: Vec<Payment> = by_id.into_values().collect();
        sorted.sort_unstable_by_key(|transfer| transfer.id);
        for transfer in sorted {
            unlisted.push(Payment { line, ..transfer })?;
            line += 1;
        }
    }
    unlisted.finish()
}

#[cfg(test)]
mod tests {
    use super::super::spool::State;
    use super::super::time::MINUTE_NS;
    use super::*;

    /// A billing run of `(id, payer)` pairs: one time, amount and payee.
    fn billing_run(payments: impl Iterator<Item = (u128, u128)>, state: State) -> Spool {
        let mut writer = Writer::new().unwrap();
        for (line, (id, debit)) in (0..).zip(payments) {
            let payment = Payment {
                id,
                debit,
                line,
                state,
                time_ns: MINUTE_NS,
                ..Payment::default()
            };
            writer.push(payment).unwrap();
        }
        writer.finish().unwrap()
    }

    #[test]
    fn a_copy_in_a_billing_run_is_paired_once_at_any_partition_size() {
        let booked = (1..9_000).chain([4_500]).map(|id| (id, id));
        let candidates = Candidates {
            booked: billing_run(booked, State::Existing),
            shortened: true,
            parties: Default::default(),
        };
        let rows = [(9_001, 9_001), (9_002, 4_500), (9_003, 4_500), (9_004, 7)];
        let new = billing_run(rows.into_iter(), State::New);
        let file = billing_run(rows.into_iter().chain([(7, 7)]), State::New);
        for partition_rows in [1_000, 100_000] {
            let mut pairs = Vec::new();
            pair(
                &file,
                &new,
                &candidates,
                partition_rows,
                |row, booked, evidence| {
                    pairs.push((row.id, booked.id, evidence));
                },
            )
            .unwrap();
            assert_eq!(pairs, [(9_002, 4_500, Evidence::Strong)]);
        }
    }
}
