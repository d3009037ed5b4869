//! `--from`: a sink that does not start with the first event.

use farthing_sinks::{Delivery, Error, Source};

/// A source without the events up to `skipped`.
pub(super) struct StartingLater<S> {
    source: S,
    skipped: u64,
    /// Raw events have no gaps, so only an empty destination may skip any.
    allows_gaps: bool,
    begun: u64,
}

impl<S> StartingLater<S> {
    pub(super) fn new(source: S, from: u64, allows_gaps: bool) -> Self {
        Self {
            source,
            skipped: from.saturating_sub(1),
            allows_gaps,
            begun: 0,
        }
    }
}

impl<S: Source> Source for StartingLater<S> {
    fn begin(&mut self, after: u64) {
        self.begun = match after == 0 || self.allows_gaps {
            true => after.max(self.skipped),
            false => after,
        };
        self.source.begin(self.begun);
    }

    fn require(&mut self, sequence: u64, timestamp: u64) {
        self.source.require(sequence, timestamp);
    }

    async fn next(&mut self) -> Result<Option<Vec<Delivery>>, Error> {
        self.source.next().await
    }

    fn newest(&self) -> u64 {
        self.source.newest()
    }

    fn examined(&self) -> u64 {
        self.source.examined().max(self.begun)
    }

    fn is_served(&self) -> bool {
        self.source.is_served()
    }
}
