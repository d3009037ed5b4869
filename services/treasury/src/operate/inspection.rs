//! What a mover knows and the pools' ledger accounts do not show: bank balances, waiting payouts and failed moves.

use super::decide::Seen;
use super::demand::Waiting;

/// A pool's money, in its minor units.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
#[non_exhaustive]
pub struct Funds {
    /// The balance in the ledger.
    pub balance: i64,
    /// Held for orders and trades.
    pub reserved: i64,
    /// Our own money on its way here.
    pub arriving: i64,
    /// The part of `balance` that the bank's reports support. `None` if the pool has no statements.
    pub confirmed: Option<i64>,
    /// The part of the rest that is recorded funding, which a later statement should list.
    pub unlisted: i64,
    /// What payouts are waiting for.
    pub demand: i64,
    /// Demand that ended while the balances were read. `reserved` may or may not include it, so it is neither funded nor swept.
    pub demand_ended: i64,
    /// The earliest deadline of the waiting payouts, in ns.
    pub needed_by: Option<u64>,
}

impl From<&Seen> for Funds {
    fn from(seen: &Seen) -> Self {
        Funds {
            balance: seen.balance,
            reserved: -seen.in_flight.min(0),
            arriving: seen.in_flight.max(0),
            ..Funds::default()
        }
    }
}

impl Funds {
    /// The part of the balance that the bank's reports do not support.
    #[must_use]
    pub fn unconfirmed(&self) -> i64 {
        self.confirmed
            .map_or(0, |confirmed| self.balance - confirmed)
    }

    /// What the ledger has and the bank's reports contradict.
    pub(super) fn missing(&self) -> i64 {
        self.unconfirmed() - self.unlisted
    }

    /// Whether payouts will still wait once everything in flight has arrived.
    pub(super) fn is_short(&self) -> bool {
        self.demand > 0
            && self.balance - self.missing() + self.arriving - self.reserved < self.demand
    }
}

/// A move that a bank rejected or returned.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
#[non_exhaustive]
pub struct Setback {
    /// The move's id, as in the journal.
    pub id: String,
    /// When it became known, in ns.
    pub at: u64,
    /// Where the move was sent, as in [`Inspection::ways`].
    pub destination: String,
    /// The bank's code and text.
    pub reason: String,
    /// The same order would fail again.
    pub is_permanent: bool,
    /// The fees of the move and its return, in minor units.
    pub cost: u64,
}

/// The result of [`Mover::inspect`](super::Mover::inspect).
#[derive(Debug, Clone, PartialEq, Eq, Default)]
#[non_exhaustive]
pub struct Inspection {
    /// One for each pool, in the order of the rules. No amount exceeds [`AMOUNT_MAX`](crate::plan::AMOUNT_MAX).
    pub funds: Vec<Funds>,
    /// One for each way: a text that changes when its destination does, or why the way is unsafe.
    pub ways: Vec<Result<String, String>>,
    /// Those of the moves in the journal.
    pub setbacks: Vec<Setback>,
    /// Payouts that wait for funds. A round adds each to the demand of one pool.
    pub waiting: Vec<Waiting>,
}

impl Inspection {
    /// What the ledger accounts alone show.
    #[must_use]
    pub fn new(view: &super::View) -> Self {
        Inspection {
            funds: view.seen.iter().map(Funds::from).collect(),
            ways: vec![Ok(String::new()); view.rules.ways.len()],
            setbacks: Vec::new(),
            waiting: Vec::new(),
        }
    }
}
