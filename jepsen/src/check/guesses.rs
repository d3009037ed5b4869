//! Which request made a transfer when several of unknown outcome hold it at different places.
//!
//! Each of them suggests a first tick of its own, and one at most began there. A request that explains nothing but what
//! another explains too is taken not to have happened.

use std::cmp::Reverse;

use super::order::facts;
use super::trace::{Creates, Trace};
use crate::hash::{FastMap, FastSet};

/// Takes such requests out of `candidates`, which has those that may have begun at each tick.
pub(super) fn drop_needless(trace: &Trace, candidates: &mut FastMap<u64, Vec<u32>>) {
    let mut guesses = vec![];
    for (&first, numbers) in candidates.iter() {
        for &number in numbers {
            let op = &trace.ops[number as usize];
            if op.creates == Creates::Transfers {
                let items = op.items().zip(first..);
                let made = items.filter(|&(item, tick)| facts(trace, op, item).0.timestamp == tick);
                let ids: Vec<u32> = made.map(|(item, _)| trace.items.get(item).id).collect();
                guesses.push((Reverse(ids.len()), op.count, first, number, ids));
            }
        }
    }
    // First what explains most, and of those what leaves fewest items without a trace.
    guesses.sort_unstable();
    let (mut made_from, mut needless) = (FastMap::default(), FastSet::default());
    for (_, _, first, number, ids) in guesses {
        let mut is_needed = false;
        for id in ids {
            is_needed |= *made_from.entry(id).or_insert(first) == first;
        }
        if !is_needed {
            needless.insert((first, number));
        }
    }
    candidates.retain(|&first, numbers| {
        numbers.retain(|&number| !needless.contains(&(first, number)));
        !numbers.is_empty()
    });
}
