//! Keeps the timestamps of two histories apart while the ledger's time is frozen.
//!
//! When the ledger is ahead of the clocks, each item gets the previous timestamp plus 1 ns. A cluster on rolled-back disks would
//! then repeat the timestamps of its lost changes, and services could not tell the histories apart. Each leader therefore skips
//! a few arbitrary milliseconds.

/// Above the difference between two leaders' clocks.
const FROZEN_NS: u64 = 2_000_000_000;
const SKIP_MAX_NS: u64 = 10_000_000;
/// A ledger this far past the last skip has probably had another leader.
const RENEW_NS: u64 = 100_000;

#[derive(Default)]
pub(super) struct Offset {
    skipped_to_ns: u64,
}

impl Offset {
    /// The time to propose, given the cluster's time and the ledger's last timestamp.
    pub(super) fn apply(&mut self, time_ns: u64, ledger_ns: u64) -> u64 {
        if ledger_ns.saturating_sub(time_ns) <= FROZEN_NS {
            return time_ns;
        }
        if ledger_ns.saturating_sub(self.skipped_to_ns) > RENEW_NS {
            self.skipped_to_ns = ledger_ns.saturating_add(time_ns % SKIP_MAX_NS);
        }
        self.skipped_to_ns
    }
}

#[cfg(test)]
mod tests {
    use super::Offset;

    #[test]
    fn only_a_frozen_ledger_skips_and_not_for_every_entry() {
        let (mut offset, second) = (Offset::default(), 1_000_000_000);
        assert_eq!(offset.apply(second + 7, 2 * second), second + 7);
        assert_eq!(offset.apply(second + 7, 9 * second), 9 * second + 7);
        assert_eq!(offset.apply(second + 500, 9 * second + 20), 9 * second + 7);
        assert_eq!(offset.apply(second + 500, 10 * second), 10 * second + 500);
    }
}
