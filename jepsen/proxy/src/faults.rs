//! The faults that a proxy applies.

use std::collections::BTreeSet;
use std::time::Duration;

/// One direction between two hosts. The default does nothing.
///
/// TCP hides what a network does to packets: lost ones come later, doubled ones vanish, reordered ones wait for each
/// other. So at the proxy loss is a pause, and order changes only between connections, by `jitter`. Between nodes in
/// namespaces the pieces are packets, which are really lost, doubled and overtaken, but have no `delay` or `jitter`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Link {
    /// Nothing arrives, and nobody is told: bytes wait until it is healed, as TCP's do.
    pub cut: bool,
    /// How long bytes travel.
    pub delay: Duration,
    /// Up to so much more, another for each piece of up to 16 KiB.
    pub jitter: Duration,
    /// Bytes a second; 0 = no limit.
    pub bytes_per_s: u32,
    /// Pieces out of a thousand that are lost and come when TCP sends them again, 200 ms later.
    pub loss_per_mille: u16,
    /// Pieces out of a thousand at which the connection is reset.
    pub reset_per_mille: u16,
    /// Packets out of a thousand that arrive twice.
    pub duplicate_per_mille: u16,
    /// Packets out of a thousand that take a slow way, on which later ones overtake them.
    pub reorder_per_mille: u16,
}

/// The current state of a network of numbered hosts.
pub trait Faults: Send + Sync + 'static {
    /// The faults in one direction.
    fn link(&self, from: u64, to: u64) -> Link;

    /// One-way latency without faults.
    fn latency(&self, _from: u64, _to: u64) -> Duration {
        Duration::ZERO
    }

    /// A counter. When it changes, open connections between the two hosts are reset.
    fn resets(&self, _from: u64, _to: u64) -> u64 {
        0
    }
}

/// Each host in the set is isolated from all other hosts.
impl Faults for BTreeSet<u64> {
    fn link(&self, from: u64, to: u64) -> Link {
        Link {
            cut: self.contains(&from) || self.contains(&to),
            ..Link::default()
        }
    }
}
