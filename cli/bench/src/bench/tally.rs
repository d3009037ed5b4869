//! What all senders of a run did, counted in one place.
//!
//! One place and not one for each sender: a histogram takes 160 KB, and a run may have 100,000 callers.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use super::timeline::{Recorder, Timeline};
use crate::failure::Failure;
use crate::latency::Latencies;

/// One call with its answer.
#[derive(Debug)]
pub(super) struct Answer {
    /// Transfers sent, or accounts looked up.
    pub(super) transfers: u64,
    /// Sum of the amounts that were created.
    pub(super) amount: u128,
    /// What was refused, by status.
    pub(super) refused: BTreeMap<&'static str, u64>,
    /// From when it was due, or sent, to its answer.
    pub(super) latency: Duration,
}

/// What was done in one phase.
#[derive(Debug, Default)]
pub(super) struct Done {
    pub(super) latencies: Latencies,
    pub(super) transfers: u64,
    /// From the begin of the run to the first call, and to the last answer.
    span: Option<(Duration, Duration)>,
}

impl Done {
    /// From its first call to its last answer.
    pub(super) fn elapsed(&self) -> Duration {
        self.span
            .map_or(Duration::ZERO, |(first, last)| last.saturating_sub(first))
    }

    /// Adds what was done in another phase.
    pub(super) fn merge(&mut self, other: &Self) {
        self.latencies.merge(&other.latencies);
        self.transfers += other.transfers;
        if let Some((first, last)) = other.span {
            self.widen(first, last);
        }
    }

    fn widen(&mut self, first: Duration, last: Duration) {
        let (begin, end) = self.span.unwrap_or((first, last));
        self.span = Some((begin.min(first), end.max(last)));
    }
}

/// Everything that was done.
#[derive(Debug)]
pub(super) struct Counted {
    pub(super) phases: Vec<Done>,
    pub(super) timeline: Timeline,
    pub(super) amount: u128,
    pub(super) refused: BTreeMap<String, u64>,
}

/// The one place.
#[derive(Debug)]
pub(super) struct Tally {
    pub(super) begun: Instant,
    /// For whoever watches.
    answered: Arc<AtomicU64>,
    /// Nothing more need be sent.
    is_over: AtomicBool,
    inner: Mutex<Inner>,
}

#[derive(Debug, Default)]
struct Inner {
    phases: Vec<Done>,
    timeline: Recorder,
    amount: u128,
    refused: BTreeMap<String, u64>,
    /// The first failure: what a run ends with.
    failure: Option<Failure>,
}

impl Tally {
    /// Begins now.
    pub(super) fn new(phases: usize) -> Self {
        let inner = Inner {
            phases: std::iter::repeat_with(Done::default).take(phases).collect(),
            ..Inner::default()
        };
        Self {
            begun: Instant::now(),
            answered: Arc::default(),
            is_over: AtomicBool::new(false),
            inner: Mutex::new(inner),
        }
    }

    /// Counts transfers that were answered, for whoever watches.
    pub(super) fn answered(&self) -> &Arc<AtomicU64> {
        &self.answered
    }

    /// Counts a call of this phase.
    pub(super) fn record(&self, phase: usize, answer: Result<Answer, Failure>) {
        let at = self.begun.elapsed();
        let mut inner = self.lock();
        match answer {
            Ok(answer) => {
                self.answered.fetch_add(answer.transfers, Ordering::Relaxed);
                inner.record(phase, at, answer);
            }
            Err(failure) => {
                inner.failure.get_or_insert(failure);
                self.end();
            }
        }
    }

    /// Says that a phase of a closed loop is over. Making its first call counts as making any other does: else a run
    /// that was given a second would now and then have taken less.
    pub(super) fn lasted(&self, phase: usize, began: Instant) {
        let (first, last) = (began.duration_since(self.begun), self.begun.elapsed());
        if let Some(done) = self.lock().phases.get_mut(phase) {
            done.widen(first, last);
        }
    }

    /// Says that nothing more need be sent. What is under way still counts.
    pub(super) fn end(&self) {
        self.is_over.store(true, Ordering::Relaxed);
    }

    /// True when somebody said so, or a call has failed for good.
    pub(super) fn is_over(&self) -> bool {
        self.is_over.load(Ordering::Relaxed)
    }

    /// Everything so far.
    ///
    /// # Errors
    /// The first failure of a call.
    pub(super) fn take(&self) -> Result<Counted, Failure> {
        let inner = std::mem::take(&mut *self.lock());
        match inner.failure {
            Some(failure) => Err(failure),
            None => Ok(Counted {
                phases: inner.phases,
                timeline: inner.timeline.finish(),
                amount: inner.amount,
                refused: inner.refused,
            }),
        }
    }

    /// A panic while it is held would be one of a histogram with constant bounds.
    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Inner {
    fn record(&mut self, phase: usize, at: Duration, answer: Answer) {
        self.timeline.record(at, answer.transfers, answer.latency);
        self.amount += answer.amount;
        for (status, count) in answer.refused {
            *self.refused.entry(status.to_owned()).or_default() += count;
        }
        if let Some(done) = self.phases.get_mut(phase) {
            done.latencies.record(answer.latency);
            done.transfers += answer.transfers;
            done.widen(at.saturating_sub(answer.latency), at);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::failure::Code;

    fn answer(refused: &[&'static str]) -> Result<Answer, Failure> {
        Ok(Answer {
            transfers: 10,
            amount: 7,
            refused: refused.iter().map(|status| (*status, 1)).collect(),
            latency: Duration::from_millis(2),
        })
    }

    #[test]
    fn phases_are_apart_and_sums_together() {
        let tally = Tally::new(2);
        tally.record(0, answer(&[]));
        tally.record(1, answer(&["exceeds_credits"]));
        tally.record(1, answer(&["exceeds_credits"]));
        let counted = tally.take().unwrap();
        let transfers: Vec<u64> = counted.phases.iter().map(|done| done.transfers).collect();
        assert_eq!((transfers, counted.amount), (vec![10, 20], 21));
        assert_eq!(counted.refused["exceeds_credits"], 2);
        assert_eq!(counted.timeline.windows[0].transfers, 30);
        let mut whole = Done::default();
        counted.phases.iter().for_each(|done| whole.merge(done));
        assert_eq!((whole.transfers, whole.latencies.count()), (30, 3));
        assert!(whole.elapsed() >= counted.phases[1].elapsed());
    }

    #[test]
    fn a_phase_lasts_from_before_its_first_call_was_made() {
        let tally = Tally::new(1);
        let (began, making) = (Instant::now(), Duration::from_millis(20));
        std::thread::sleep(making);
        tally.record(0, answer(&[]));
        tally.lasted(0, began);
        assert!(tally.take().unwrap().phases[0].elapsed() >= making);
    }

    #[test]
    fn the_first_failure_is_what_counts() {
        let tally = Tally::new(1);
        assert!(!tally.is_over());
        tally.record(0, Err(Failure::new(Code::NotReachable, "first")));
        tally.record(0, Err(Failure::new(Code::Internal, "second")));
        assert!(tally.is_over());
        assert_eq!(tally.take().unwrap_err().what, "first");
    }
}
