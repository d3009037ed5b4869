//! Maps with a fast hash. Its seed is fixed, so a history gets the same report every time.

use std::collections::{HashMap, HashSet};

use foldhash::fast::FixedState;

/// A map by ids or other small keys.
pub(crate) type FastMap<K, V> = HashMap<K, V, FixedState>;
/// A set of ids or other small keys.
pub(crate) type FastSet<K> = HashSet<K, FixedState>;
