//! Memory and threads: defaults from the machine, and how the memory budget is divided.

use farthing_support::machine;

use super::source::Source;

const MIB: usize = 1 << 20;
const MEMORY_BYTES_MIN: usize = 512 * MIB;
const THREADS_MAX: usize = 1_024;

/// What a node may use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Resources {
    /// The memory budget.
    pub memory_bytes: usize,
    /// Threads that serve clients, and threads that read uncached accounts.
    pub worker_threads: usize,
    /// Maximum concurrent compactions.
    pub background_threads: usize,
    /// Rate limit for each kind of background I/O.
    pub background_bytes_per_s: usize,
    /// Nodes that share the machine.
    pub nodes_on_host: usize,
    /// Whether other hosts may read metrics and probes without a certificate.
    pub metrics_public: bool,
}

impl Resources {
    /// Half of the memory is left to the page cache, and half of the CPUs to Raft, apply and background work.
    fn share(cpus: usize, memory_bytes: u64, nodes_on_host: usize) -> Self {
        let threads = (cpus / nodes_on_host).div_ceil(2).clamp(1, THREADS_MAX);
        let half = usize::try_from(memory_bytes / 2).unwrap_or(usize::MAX);
        Self {
            memory_bytes: (half / nodes_on_host).max(MEMORY_BYTES_MIN),
            worker_threads: threads,
            // RocksDB runs one compaction at a time until a family falls behind. Even a small machine needs spare slots, so
            // that a compaction of several hours does not stall writes.
            background_threads: threads.max(6),
            background_bytes_per_s: 256 * MIB,
            nodes_on_host,
            metrics_public: false,
        }
    }

    pub(super) fn read(source: &mut Source<'_>) -> Self {
        let nodes_on_host = source.within("nodes_on_host", 1, 1..=1_024);
        let default = Self::share(machine::cpus(), machine::memory_bytes(), nodes_on_host);
        let bytes_from = |min| min..=usize::MAX / 2;
        Self {
            memory_bytes: source.within(
                "memory_bytes",
                default.memory_bytes,
                bytes_from(MEMORY_BYTES_MIN),
            ),
            worker_threads: source.within(
                "worker_threads",
                default.worker_threads,
                1..=THREADS_MAX,
            ),
            background_threads: source.within(
                "background_threads",
                default.background_threads,
                1..=THREADS_MAX,
            ),
            background_bytes_per_s: source.within(
                "background_bytes_per_s",
                default.background_bytes_per_s,
                bytes_from(MIB),
            ),
            nodes_on_host,
            metrics_public: source.or("metrics_public", default.metrics_public),
        }
    }

    /// One window. A larger one would only lengthen the replay after a restart.
    pub(crate) fn window_bytes(&self) -> usize {
        (self.memory_bytes / 16).min(256 * MIB)
    }

    pub(crate) fn log_tail_bytes(&self) -> usize {
        (self.memory_bytes / 32).min(128 * MIB)
    }

    pub(crate) fn id_filter_bytes(&self) -> usize {
        self.memory_bytes / 16
    }

    /// Part of the reserve in [`Resources::account_cache_bytes`].
    pub(crate) fn name_cache_bytes(&self) -> usize {
        (self.memory_bytes / 64).max(12 * MIB)
    }

    pub(crate) fn row_cache_bytes(&self) -> usize {
        self.memory_bytes / 64
    }

    pub(super) fn default_admission_bytes(&self) -> usize {
        (self.memory_bytes / 32).min(64 * MIB)
    }

    pub(super) fn default_block_cache_bytes(&self) -> usize {
        self.memory_bytes / 16
    }

    /// What is left of the budget when admission and the block cache together take `configured` bytes.
    pub(crate) fn account_cache_bytes(&self, configured: usize) -> usize {
        // Code, stacks, compaction buffers and allocator fragmentation.
        let reserve = (64 * MIB + self.memory_bytes / 16).max(160 * MIB);
        // Three windows, and the sort buffers of one flush.
        let used = reserve
            + 4 * self.window_bytes()
            + self.log_tail_bytes()
            + self.id_filter_bytes()
            + self.row_cache_bytes();
        let left = self
            .memory_bytes
            .saturating_sub(used)
            .saturating_sub(configured);
        left.max(self.memory_bytes / 16)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn defaults_follow_the_machine() {
        for ((cpus, gib, nodes), expected) in [
            ((1, 1, 3), (512, 1, 6)),
            ((2, 24, 3), (4_096, 1, 6)),
            ((64, 256, 1), (131_072, 32, 32)),
            ((64, 256, 4), (32_768, 8, 8)),
        ] {
            let it = Resources::share(cpus, gib << 30, nodes);
            assert_eq!(
                (
                    it.memory_bytes / MIB,
                    it.worker_threads,
                    it.background_threads
                ),
                expected
            );
        }
    }

    #[test]
    fn the_account_cache_gets_what_the_other_settings_leave() {
        let it = Resources::share(2, 2 << 30, 1);
        assert_eq!(
            it.account_cache_bytes(100 * MIB) - it.account_cache_bytes(200 * MIB),
            100 * MIB
        );
    }
}
