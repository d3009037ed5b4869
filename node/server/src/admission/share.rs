//! How many entries are under way at once.
//!
//! Small entries are few, because each costs every node the same whether it holds one request or a hundred; for the same reason one that
//! would be the second waits until it holds as many requests as the first. Large ones overlap more, to keep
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
    /// Requests in the last entry if that was small, or none.
    requests_before: usize,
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

    /// Whether an entry of so many requests and bytes waits for more while another is under way.
    pub(super) fn wants_more(&self, requests: usize, bytes: usize) -> bool {
        bytes < SMALL_BYTES && requests < self.requests_before
    }

    /// These requests leave as one entry.
    pub(super) fn note(&mut self, gathered: &[Waiting]) {
        let bytes: usize = gathered.iter().map(|it| it.request.len()).sum();
        self.requests_before = if bytes < SMALL_BYTES {
            gathered.len()
        } else {
            0
        };
        let is_small = |it: &&Waiting| it.request.len() < SMALL_BYTES;
        let small = || gathered.iter().filter(is_small);
        let mut large = gathered.iter().filter(|it| !is_small(it));
        if large.any(|large| {
            small().any(|small| small.admitted.permit.client() != large.admitted.permit.client())
        }) {
            self.met = Some(Instant::now());
        }
    }
}
