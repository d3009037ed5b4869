//! The state of a report between its pages. A forged one changes only its sender's sums, because each page checks permissions anew.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ethnum::I256;

use super::super::Failure;
use super::super::input::invalid;
use super::amount::Sum;

pub(super) const GROUPS_MAX: usize = 10_000;
/// Of all groups' texts. With their sums, the token and a page of rows then each fit a message.
const TEXT_BYTES_MAX: usize = 768 << 10;
/// Of the names of all groups' quantities, and about 8 for each sum.
const QUANTITY_BYTES_MAX: usize = 512 << 10;
const DECODED_BYTES_MAX: usize = 16 << 20;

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
    /// Returns the bytes that it takes, if the quantity is new.
    pub(super) fn add(&mut self, name: &str, value: I256) -> usize {
        if let Some(sum) = self.sums.get_mut(name) {
            sum.add(value);
            return 0;
        }
        self.sums.entry(name.to_owned()).or_default().add(value);
        name.len() + 8
    }

    /// Adds those of other transactions. Returns the bytes of the new quantities.
    pub(super) fn merge(&mut self, other: &Self) -> usize {
        let sums = other.sums.iter();
        sums.map(|(name, sum)| self.add(name, sum.get())).sum()
    }
}

#[derive(Default, bincode::Encode, bincode::Decode)]
pub(super) struct Tallies {
    rows: BTreeMap<Key, Tally>,
    text_bytes: usize,
    quantity_bytes: usize,
}

impl Tallies {
    pub(super) fn of(&mut self, key: Key) -> Result<&mut Tally, Failure> {
        if !self.rows.contains_key(&key) {
            let texts =
                key.metadata
                    .iter()
                    .flatten()
                    .chain([&key.group.name, &key.label, &key.spender]);
            self.text_bytes = self.text_bytes.saturating_add(texts.map(String::len).sum());
            if self.rows.len() >= GROUPS_MAX || self.text_bytes > TEXT_BYTES_MAX {
                let why = format!(
                    "a period has more than {GROUPS_MAX} groups, or {} KiB of their names: narrow the report, use shorter periods, \
                     or group it differently",
                    TEXT_BYTES_MAX >> 10
                );
                return Err(invalid("accounts", why));
            }
        }
        Ok(self.rows.entry(key).or_default())
    }

    /// Counts the bytes of quantities that a tally has gained.
    pub(super) fn note_quantities(&mut self, bytes: usize) -> Result<(), Failure> {
        self.quantity_bytes = self.quantity_bytes.saturating_add(bytes);
        if self.quantity_bytes > QUANTITY_BYTES_MAX {
            let why = "the groups of a period have too many quantities: narrow the report, or group it differently";
            return Err(invalid("accounts", why));
        }
        Ok(())
    }

    pub(super) fn take(&mut self) -> BTreeMap<Key, Tally> {
        std::mem::take(self).rows
    }
}

/// The clock of the first page. Later pages leave out what is newer.
#[derive(Clone, Copy, Default, bincode::Encode, bincode::Decode)]
pub(super) struct Began {
    pub(super) time: u64,
    pub(super) account_time: u64,
    pub(super) transfer_time: u64,
}

/// Unfinished work on an account's history, or on that of a period.
#[derive(Default, bincode::Encode, bincode::Decode)]
pub(super) struct Scan {
    /// The creation time of the account; 0 for a period.
    pub(super) account: u64,
    /// Which of a usage report's sources it reads.
    pub(super) part: usize,
    /// The last sequence that stored sums stood for, or 0, once a usage report has read them.
    pub(super) summed: Option<u64>,
    /// The last sequence that it has passed.
    pub(super) sequence: Option<u64>,
    /// Replayed credit: each grant's id, expiry and amount.
    pub(super) credit: Vec<(u128, u64, u128)>,
    /// For the journal: the account's opening debt, once it is known.
    pub(super) opening_debt: Option<Sum>,
    /// The open transaction of a report by transaction: its id, timestamp and description.
    pub(super) transaction: (u128, u64, String),
}

#[derive(Default, bincode::Encode, bincode::Decode)]
pub(super) struct Cursor {
    pub(super) began: Began,
    /// The range, without its end.
    pub(super) range: [u64; 2],
    /// The start of the current period.
    pub(super) start: u64,
    /// The creation time of the last account that is done.
    pub(super) account: Option<u64>,
    pub(super) scan: Scan,
    pub(super) tallies: Tallies,
    /// The net amount of all rows so far.
    pub(super) net: Sum,
    /// A time of use has moved a transaction to another period, so `net` is not a change of the balance.
    pub(super) is_shifted: bool,
    pub(super) rows_read: u64,
}

impl Cursor {
    pub(super) fn encode(&self) -> String {
        URL_SAFE_NO_PAD
            .encode(bincode::encode_to_vec(self, bincode::config::standard()).unwrap_or_default())
    }

    pub(super) fn decode(text: &str) -> Option<Self> {
        let bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
        let config = bincode::config::standard().with_limit::<DECODED_BYTES_MAX>();
        let (cursor, length): (Self, _) = bincode::decode_from_slice(&bytes, config).ok()?;
        let [first, end] = cursor.range;
        let is_plausible = length == bytes.len()
            && (first..end).contains(&cursor.start)
            && end <= farthing_ledger::TIMESTAMP_MAX
            && cursor.tallies.rows.len() <= GROUPS_MAX;
        is_plausible.then_some(cursor)
    }
}
