//! The groupings for which nodes keep sums of usage, as they stand in one record.

use std::collections::BTreeSet;

use farthing_ledger::RecordKey;
use serde::{Deserialize, Serialize};

/// The namespace of the record. Writing it needs `operate`.
pub const NAMESPACE: u32 = 11;
/// Its key.
pub const KEY: &[u8] = b"usage-sums";
/// Each grouping costs every node a pass over all transfers.
pub const GROUPINGS_MAX: usize = 8;
/// Metadata keys in one usage report.
pub const METADATA_KEYS_MAX: usize = 4;

/// What divides an account's usage into rows.
#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct UsageGrouping {
    /// The metadata keys.
    pub metadata: BTreeSet<String>,
    /// The prefix that chooses the spender's label, which may be empty. `None` ignores spenders.
    pub spender: Option<String>,
}

/// The key of the record.
#[must_use]
pub fn record_key() -> Option<RecordKey> {
    RecordKey::new(NAMESPACE, KEY)
}

/// The groupings in the record's value. A malformed value has none.
#[must_use]
pub fn read(value: &[u8]) -> Vec<UsageGrouping> {
    let mut groupings: Vec<UsageGrouping> = serde_json::from_slice(value).unwrap_or_default();
    groupings.retain(|grouping| grouping.metadata.len() <= METADATA_KEYS_MAX);
    groupings.truncate(GROUPINGS_MAX);
    groupings
}
