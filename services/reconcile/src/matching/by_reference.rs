//! What is called the same: passes 1 and 2.

use super::groups::{Rule, Verdict};
use super::links::{Index, Links};
use super::options::Field;
use super::references::Source;
use super::work::Work;

/// A reference shared by more entries than this on a side names a customer or a contract rather than one payment.
const SHARED_MAX: usize = 16;

/// Settles one entry and one transfer that are called the same and are equal; by user data also where a few others share
/// the name, if the two are the only ones of their amount.
pub(super) fn pairs(work: &mut Work<'_>, links: &Links, keys: &Index) {
    let field = keys.source.field();
    let mut found = Vec::new();
    keys.components(work).for_each(|component| {
        if let ([index], [rank]) = (&component.statement[..], &component.ledger[..])
            && work.statement_movement(*index) == Some(work.ledger_movement(*rank))
        {
            found.push((*index, *rank));
        }
    });
    settle_pairs(work, links, field, &found);
    if keys.source == Source::Field(Field::Id) {
        // An id names one transfer, so several entries that name it are parts of it, or copies.
        return;
    }
    found.clear();
    keys.join(work, |statement, ledger| {
        let few = |length| length <= SHARED_MAX;
        if few(statement.len()) && few(ledger.len()) && statement.len() + ledger.len() > 2 {
            only_of_their_amount(work, statement, ledger, &mut found);
        }
    });
    // An entry with several references may have been found by more than one: then none of them tells.
    found.sort_unstable();
    found.dedup();
    let mut indexes: Vec<u32> = found.iter().map(|pair| pair.0).collect();
    let mut ranks: Vec<u32> = found.iter().map(|pair| pair.1).collect();
    indexes.sort_unstable();
    ranks.sort_unstable();
    found.retain(|(index, rank)| is_once(&indexes, *index) && is_once(&ranks, *rank));
    settle_pairs(work, links, field, &found);
}

fn is_once(sorted: &[u32], value: u32) -> bool {
    let begin = sorted.partition_point(|other| *other < value);
    sorted.get(begin + 1) != Some(&value)
}

/// Adds the pairs whose amount and direction nobody else on their side has.
fn only_of_their_amount(
    work: &Work<'_>,
    statement: &[u32],
    ledger: &[u32],
    found: &mut Vec<(u32, u32)>,
) {
    let mut entries: Vec<_> = statement
        .iter()
        // A booking of many transactions is the sum of several transfers.
        .filter(|index| work.statement.entry(**index as usize).details().len() < 2)
        .filter_map(|index| Some((work.statement_movement(*index)?, *index)))
        .collect();
    let mut transfers: Vec<_> = ledger
        .iter()
        .map(|rank| (work.ledger_movement(*rank), *rank))
        .collect();
    entries.sort_unstable();
    transfers.sort_unstable();
    for same in entries.chunk_by(|left, right| left.0 == right.0) {
        let [(movement, index)] = same else { continue };
        let begin = transfers.partition_point(|(other, _)| other < movement);
        let end = transfers.partition_point(|(other, _)| other <= movement);
        if let [(_, rank)] = transfers[begin..end] {
            found.push((*index, rank));
        }
    }
}

/// Settles one entry that is several transfers, or several that are one, by the references that tie them together. By
/// ids, which name single transfers, also several that are several.
pub(super) fn groups(work: &mut Work<'_>, links: &Links, keys: &Index) {
    let field = keys.source.field();
    let mut found = Vec::new();
    keys.components(work).for_each(|component| {
        let (statement, ledger) = (&component.statement, &component.ledger);
        let one = statement.len() == 1 || ledger.len() == 1;
        let several = statement.len() + ledger.len() > 2;
        if several && (one || field == Field::Id) && work.sums_equal(statement, ledger) {
            found.push((statement.clone(), ledger.clone()));
        }
    });
    for (statement, ledger) in found {
        links.settle(work, Rule::group(field), &statement, &ledger);
    }
}

/// Settles as different what is called the same and was not found equal: by ids everything that is tied together. By user
/// data only one transfer and one entry or its copies, close in time: a bank that numbers its entries and a shop that numbers its orders
/// have numbers in common. What was found by another name meanwhile may leave equal sides behind.
pub(super) fn differences(work: &mut Work<'_>, links: &Links, keys: &Index) {
    let field = keys.source.field();
    let mut found = Vec::new();
    keys.components(work).for_each(|component| {
        let (statement, ledger) = (&component.statement, &component.ledger);
        let pair = match (&statement[..], &ledger[..]) {
            ([index], [rank]) => Some((*index, *rank)),
            _ => None,
        };
        let verdict = match (work.sums_equal(statement, ledger), pair) {
            (true, Some(_)) => Verdict::Matched(Rule::pair(field)),
            (true, None) => Verdict::Matched(Rule::group(field)),
            (false, _) => Verdict::Different(field),
        };
        let near = pair.is_some_and(|(index, rank)| work.is_near(index, rank));
        let equal_pair = pair.is_some() && verdict != Verdict::Different(field);
        let repeated = matches!(ledger[..], [rank] if statement.iter().any(|index| work.is_near(*index, rank))) && statement.iter().all(|index| work.sums_equal(&[*index], ledger));
if field == Field::Id || near || equal_pair || repeated {
            found.push((verdict, statement.clone(), ledger.clone()));
        }
    });
    for (verdict, statement, ledger) in found {
        match verdict {
            Verdict::Matched(rule) => links.settle(work, rule, &statement, &ledger),
            _ => work.settle(verdict, &statement, &ledger),
        }
    }
}

fn settle_pairs(work: &mut Work<'_>, links: &Links, field: Field, pairs: &[(u32, u32)]) {
    for (index, rank) in pairs {
        links.settle(work, Rule::pair(field), &[*index], &[*rank]);
    }
}
