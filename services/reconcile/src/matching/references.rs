//! The keys and metadata values by which a statement may name transfers.

use std::collections::{BTreeMap, BTreeSet};

use super::options::Field;

/// Where a transfer keeps a reference.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Source {
    Field(Field),
    Key,
    Metadata,
}

impl Source {
    /// From the most specific to the least.
    pub(super) const ALL: [Self; 6] = [
        Self::Field(Field::Id),
        Self::Key,
        Self::Metadata,
        Self::Field(Field::UserData128),
        Self::Field(Field::UserData64),
        Self::Field(Field::UserData32),
    ];

    /// Keys and metadata identify a payment, so they follow the rules of ids and are reported as ids.
    pub(super) const fn field(self) -> Field {
        match self {
            Self::Field(field) => field,
            Self::Key | Self::Metadata => Field::Id,
        }
    }
}

/// Text references of transfers, by transfer id.
#[derive(Clone, Debug, Default)]
pub struct References {
    texts: BTreeMap<u128, Vec<(Source, Box<str>)>>,
    hidden: BTreeSet<u128>,
}

impl References {
    /// No references.
    #[must_use]
    pub const fn new() -> Self {
        Self {
            texts: BTreeMap::new(),
            hidden: BTreeSet::new(),
        }
    }

    /// Adds the idempotency key of a transfer's transaction.
    pub fn add_key(&mut self, transfer: u128, key: &str) {
        self.add(transfer, Source::Key, key);
    }

    /// Adds a metadata value that identifies the payment, such as an invoice number.
    pub fn add_metadata(&mut self, transfer: u128, value: &str) {
        self.add(transfer, Source::Metadata, value);
    }

    /// Records that a transfer may have a key that the caller cannot read. Amount and time alone then do not match it
    /// with an entry that has a reference.
    pub fn hide_key(&mut self, transfer: u128) {
        self.hidden.insert(transfer);
    }

    /// A transfer's keys and metadata values.
    pub fn texts(&self, transfer: u128) -> impl Iterator<Item = &str> {
        self.of(transfer).map(|(_, text)| text)
    }

    pub(super) fn of(&self, transfer: u128) -> impl Iterator<Item = (Source, &str)> {
        self.texts
            .get(&transfer)
            .into_iter()
            .flatten()
            .map(|(source, text)| (*source, &**text))
    }

    pub(super) fn is_hidden(&self, transfer: u128) -> bool {
        self.hidden.contains(&transfer)
    }

    fn add(&mut self, transfer: u128, source: Source, text: &str) {
        let text = text.trim();
        if !text.is_empty() && !self.of(transfer).any(|known| known == (source, text)) {
            let texts = self.texts.entry(transfer).or_default();
            texts.reserve_exact(1);
            texts.push((source, text.into()));
        }
    }
}
