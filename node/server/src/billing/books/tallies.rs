//! The unfinished sums of a report's rows.
//!
//! They travel in the page token, so their size is bounded. Clients choose the names of groups and quantities, so a report must not fail
//! at that bound. It keeps the lowest keys that fit, and reads the period again for the others.

use std::collections::BTreeMap;

use ethnum::I256;

use super::amount::Sum;

/// Of one pass.
pub(super) const GROUPS_MAX: usize = 10_000;
/// Of all groups' texts. With their sums, the token and a page of rows then each fit a message.
const TEXT_BYTES_MAX: usize = 768 << 10;
/// Of the names of all groups' quantities, and about 8 for each sum.
const QUANTITY_BYTES_MAX: usize = 512 << 10;
/// Quantities of one row.
const NAMES_MAX: usize = 1_000;

/// A group of accounts.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, bincode::Encode, bincode::Decode)]
pub(super) struct Group {
    pub(super) ledger: u32,
    pub(super) name: String,
    /// 0 unless the group is one account.
    pub(super) account: u128,
}

/// What one row sums.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, bincode::Encode, bincode::Decode)]
pub(super) struct Key {
    pub(super) group: Group,
    pub(super) label: String,
    pub(super) spender: String,
    /// One for each requested key.
    pub(super) metadata: Vec<Option<String>>,
}

impl From<Group> for Key {
    fn from(group: Group) -> Self {
        Self {
            group,
            ..Self::default()
        }
    }
}

/// Each report gives the sums its own meaning.
#[derive(Default, bincode::Encode, bincode::Decode)]
pub(super) struct Tally {
    pub(super) count: u64,
    /// The timestamp of the last transaction that was counted.
    pub(super) counted: u64,
    pub(super) sums: [Sum; 6],
    /// In a usage report: what credit paid.
    pub(super) credit: Sum,
    pub(super) quantities: Quantities,
}

impl Tally {
    /// Adds a tally of other transactions. Returns the bytes of the new quantities.
    pub(super) fn merge(&mut self, other: &Self) -> usize {
        self.count = self.count.saturating_add(other.count);
        self.credit.add(other.credit.get());
        for (sum, other) in self.sums.iter_mut().zip(other.sums) {
            sum.add(other.get());
        }
        self.quantities.merge(&other.quantities)
    }
}

#[derive(Default, bincode::Encode, bincode::Decode)]
pub(super) struct Quantities {
    pub(super) sums: BTreeMap<String, Sum>,
    /// The timestamp of the last transaction that was added.
    pub(super) last: u64,
}

impl Quantities {
    /// Whether it takes no further names, and so may lack some.
    pub(super) fn is_full(&self) -> bool {
        self.sums.len() >= NAMES_MAX
    }

    /// Returns the bytes that it takes, if the quantity is new. A name has either all its values or none.
    pub(super) fn add(&mut self, name: &str, value: I256) -> usize {
        if let Some(sum) = self.sums.get_mut(name) {
            sum.add(value);
            return 0;
        }
        if self.is_full() {
            return 0;
        }
        self.sums.entry(name.to_owned()).or_default().add(value);
        quantity_bytes(name)
    }

    /// Adds those of other transactions. Returns the bytes of the new quantities.
    pub(super) fn merge(&mut self, other: &Self) -> usize {
        let sums = other.sums.iter();
        sums.map(|(name, sum)| self.add(name, sum.get())).sum()
    }
}

fn quantity_bytes(name: &str) -> usize {
    name.len() + 8
}

fn text_bytes(key: &Key) -> usize {
    let texts = [&key.group.name, &key.label, &key.spender];
    let metadata = key.metadata.iter().flatten();
    metadata.chain(texts).map(String::len).sum()
}

/// The rows of one pass over a period.
#[derive(Default, bincode::Encode, bincode::Decode)]
pub(super) struct Tallies {
    rows: BTreeMap<Key, Tally>,
    text_bytes: usize,
    quantity_bytes: usize,
    /// Earlier passes had the keys below this one.
    first: Option<Key>,
    /// This key and those above it are left to later passes.
    end: Option<Key>,
}

impl Tallies {
    /// `None` if the key belongs to another pass.
    pub(super) fn of(&mut self, key: Key) -> Option<&mut Tally> {
        let is_done = self.first.as_ref().is_some_and(|first| key < *first);
        if is_done || self.end.as_ref().is_some_and(|end| key >= *end) {
            return None;
        }
        if !self.rows.contains_key(&key) {
            self.text_bytes = self.text_bytes.saturating_add(text_bytes(&key));
            self.rows.insert(key.clone(), Tally::default());
            self.shrink();
        }
        self.rows.get_mut(&key)
    }

    /// The quantities of a row that may lack some.
    pub(super) fn full_quantities(&mut self, key: &Key) -> Option<&mut Quantities> {
        let quantities = &mut self.rows.get_mut(key)?.quantities;
        quantities.is_full().then_some(quantities)
    }

    pub(super) fn has_full_quantities(&self) -> bool {
        self.rows.values().any(|tally| tally.quantities.is_full())
    }

    /// Counts the bytes of quantities that a tally has gained.
    pub(super) fn note_quantities(&mut self, bytes: usize) {
        self.quantity_bytes = self.quantity_bytes.saturating_add(bytes);
        self.shrink();
    }

    /// Leaves the highest keys to a later pass, until the others fit.
    fn shrink(&mut self) {
        while self.rows.len() > 1
            && (self.rows.len() > GROUPS_MAX
                || self.text_bytes > TEXT_BYTES_MAX
                || self.quantity_bytes > QUANTITY_BYTES_MAX)
            && let Some((key, tally)) = self.rows.pop_last()
        {
            let names = tally.quantities.sums.keys();
            let freed = names.map(|name| quantity_bytes(name)).sum();
            self.quantity_bytes = self.quantity_bytes.saturating_sub(freed);
            self.text_bytes = self.text_bytes.saturating_sub(text_bytes(&key));
            self.end = Some(key);
        }
    }

    /// Removes the rows.
    pub(super) fn take(&mut self) -> BTreeMap<Key, Tally> {
        (self.text_bytes, self.quantity_bytes) = (0, 0);
        std::mem::take(&mut self.rows)
    }

    /// Ends a pass whose rows have been taken. Returns whether the period needs another.
    pub(super) fn next_pass(&mut self) -> bool {
        self.first = self.end.take();
        self.first.is_some()
    }

    pub(super) fn is_plausible(&self) -> bool {
        self.rows.len() <= GROUPS_MAX
    }
}
