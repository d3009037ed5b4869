//! What a decision about a payment knows of the world around it.

use crate::adapter::Now;

/// A rail that was chosen for an order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Choice {
    /// Its name.
    pub rail: String,
    /// What it will take at most, in minor units.
    pub fee: u64,
    /// How long its answer is waited for at first, in ms.
    pub timeout_ms: u32,
}

/// What is possible for a payment at this moment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Circumstances {
    /// Another rail than the one that failed would take it now.
    pub has_other_rail: bool,
    /// ...but costs so much more that it is better to wait a while for the one that failed, if that may work again.
    pub is_other_dear: bool,
    /// When the failed rail's next window opens, in ns.
    pub opens_at: Option<Now>,
    /// The most that any rail takes in one order, in minor units; `None` without a limit.
    pub amount_max: Option<u64>,
    /// Somebody can move money to the rail's account...
    pub can_top_up: bool,
    /// ...which takes so long, in ns.
    pub top_up_ns: u64,
    /// When an accepted order is settled at the earliest, in ns.
    pub settles_at: Now,
    /// For how long the rail may give money back, in ns; 0: never.
    pub returns_ns: u64,
}
