//! How many entries are under way at once.
//!
//! Small entries are few, because each costs every node the same whether it holds one request or a hundred. Large ones overlap more, to keep
//! disk and network busy together; but whoever pays beside them waits for all that are ahead, so they go one by one while somebody does.

use std::time::Duration;

use tokio::time::Instant;

use super::Waiting;

/// Entries under way at once; with twice as many no more is carried out.
pub(super) const ENTRIES_MAX: u32 = 4;
/// The same when they are small.
const SMALL_ENTRIES_MAX: u32 = 2;
/// An entry or a request of less is small.
pub(super) const SMALL_BYTES: usize = 128 << 10;
/// Whoever paid beside a large request is expected again for so long.
pub(super) const EXPECTED_FOR: Duration = Duration::from_secs(1);

/// What part of [`ENTRIES_MAX`] an entry takes.
#[derive(Default)]
pub(super) struct Shares {
    /// When a small request last went with a large one of another principal.
    met: Option<Instant>,
}

impl Shares {
    /// That of an entry of `bytes`.
    pub(super) fn of(&self, bytes: usize) -> u32 {
        if bytes < SMALL_BYTES {
            ENTRIES_MAX / SMALL_ENTRIES_MAX
        } else if self.met.is_some_and(|met| met.elapsed() < EXPECTED_FOR) {
            ENTRIES_MAX
        } else {
            1
        }
    }

    /// These requests leave as one entry.
    pub(super) fn note(&mut self, gathered: &[Waiting]) {
        let is_small = |it: &&Waiting| it.request.len() < SMALL_BYTES;
        let small = || gathered.iter().filter(is_small);
        let mut large = gathered.iter().filter(|it| !is_small(it));
        if large.any(|large| small().any(|small| small.permit.who != large.permit.who)) {
            self.met = Some(Instant::now());
        }
    }
}
