//! Whatever waits becomes the next entry.
//!
//! There is no timer: an idle node proposes at once, a busy one gathers while earlier entries are under way. How
//! many those may be is decided in `share`. Across regions, entries also leave at a steady pace: see [`paced`].

use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use farthing_ledger::EntryBuilder;
use tokio::sync::{AcquireError, OwnedSemaphorePermit, Semaphore, oneshot};

use super::offset::Offset;
use super::queue::Receiver;
use super::room::Admitted;
use super::share::{ENTRIES_MAX, Shares};
use super::{Answer, Refusal, Waiting};
use crate::consensus;
use crate::consensus::Committed;
use crate::consensus::clocks::DISAGREEMENT;
use crate::telemetry::times::{self, Stage};

/// An entry is closed when it holds this much: a little less than one full request of transfers, so that it does not take a second one.
pub(super) const ENTRY_BYTES_TARGET: usize = 1_000_000;
/// No entry is larger, so that the smallest log segment holds it; a full request and the target fit.
pub(super) const ENTRY_BYTES_MAX: usize = 6 << 20;
/// Bytes of small requests that a full entry takes along.
pub(super) const ALONG_BYTES: usize = 16 << 10;

/// From this round trip on, an entry in flight waits for the network, not for a CPU or disk.
const DISTANT: Duration = Duration::from_millis(10);
/// Extra entries for each round trip.
const PACED_ENTRIES: u32 = 8;

pub(super) async fn run(mut queue: Receiver, consensus: consensus::Handle) {
    let room = Arc::new(Semaphore::new(ENTRIES_MAX as usize));
    let mut carried: Option<Waiting> = None;
    let wire = Arc::new(Semaphore::new(2 * PACED_ENTRIES as usize));
    let mut shares = Shares::default();
    let mut offset = Offset::default();
    loop {
        let first = match carried.take() {
            Some(waiting) => waiting,
            None => match queue.recv().await {
                Some(waiting) => waiting,
                None => return,
            },
        };
        // Gather first, look at the size, then wait for room: what arrives in the meantime joins.
        let mut gathered = Vec::new();
        let mut bytes = first.request.len();
        gathered.push(first);
        gather(&mut queue, &mut gathered, &mut bytes, &mut carried);
        let round_trip = consensus.quorum_round_trip();
        let is_distant = round_trip >= DISTANT;
        while !is_distant
            && carried.is_none()
            && shares.wants_more(gathered.len(), bytes)
            && let Some(next) = while_under_way(&mut queue, &room).await
        {
            bytes += next.request.len();
            gathered.push(next);
            gather(&mut queue, &mut gathered, &mut bytes, &mut carried);
        }
        let share = shares.of(bytes);
        let permit = tokio::select! {
            biased;
            permit = Arc::clone(&room).acquire_many_owned(share) => permit,
            permit = paced(&wire, round_trip), if is_distant => permit,
        };
        let Ok(permit) = permit else {
            return;
        };
        let time_ns = match consensus.wait_proposal_time_ns().await {
            Ok(time_ns) => offset.apply(time_ns, consensus.state().timestamp_ns()),
            Err(error) => {
                refuse(gathered, error);
                continue;
            }
        };
        if carried.is_none() {
            gather(&mut queue, &mut gathered, &mut bytes, &mut carried);
        }
        if carried.is_none() {
            take_along(&mut queue, &mut gathered, &mut bytes);
        }
        shares.note(&gathered);
        let Some((entry, answers)) = build(gathered, bytes, time_ns) else {
            continue;
        };
        let consensus = consensus.clone();
        tokio::spawn(async move {
            let proposed = tokio::time::Instant::now();
            let result = consensus.propose(entry).await;
            times::took(Stage::Commit, proposed.elapsed());
            if let Ok(committed) = &result {
                let begun = committed.outcome.begun;
                let replicated = begun.saturating_duration_since(proposed.into_std());
                times::took(Stage::Replicate, replicated);
            }
            drop(permit);
            settle(result, answers);
        });
    }
}

/// Lets an entry leave after a fraction of a round trip. Waiting for earlier entries to commit would add most of a whole one.
async fn paced(
    wire: &Arc<Semaphore>,
    round_trip: Duration,
) -> Result<OwnedSemaphorePermit, AcquireError> {
    tokio::time::sleep(round_trip / PACED_ENTRIES).await;
    Arc::clone(wire).acquire_owned().await
}

/// The next request; `None` as soon as no entry is under way.
pub(super) async fn while_under_way(queue: &mut Receiver, room: &Semaphore) -> Option<Waiting> {
    tokio::select! {
        biased;
        _ = room.acquire_many(ENTRIES_MAX) => None,
        next = queue.recv() => next,
    }
}

/// Takes what is waiting, up to the size of an entry; a request that does not fit opens the next one.
pub(super) fn gather(
    queue: &mut Receiver,
    gathered: &mut Vec<Waiting>,
    bytes: &mut usize,
    carried: &mut Option<Waiting>,
) {
    while *bytes < ENTRY_BYTES_TARGET {
        let Some(next) = queue.try_recv() else { return };
        if *bytes + next.request.len() > ENTRY_BYTES_MAX {
            *carried = Some(next);
            return;
        }
        *bytes += next.request.len();
        gathered.push(next);
    }
}

/// Adds small requests to an entry that is full and about to leave. They cost it next to nothing, and would wait for two or three more
/// that are full.
pub(super) fn take_along(queue: &mut Receiver, gathered: &mut Vec<Waiting>, bytes: &mut usize) {
    let bytes_max = (*bytes + ALONG_BYTES).min(ENTRY_BYTES_MAX);
    while let Some(next) = queue.try_recv_small(bytes_max.saturating_sub(*bytes)) {
        *bytes += next.request.len();
        gathered.push(next);
    }
}

/// Who waits for the requests of an entry, in their order.
pub(super) struct Answers {
    each: Vec<Answering>,
    /// When the entry was made.
    made: Instant,
}

/// Who waits for one of them.
struct Answering {
    answer: oneshot::Sender<Result<Answer, Refusal>>,
    queued: Duration,
    _admitted: Admitted,
}

/// The entry of what was gathered, of `bytes` altogether, proposed at `time_ns`; `None` when nothing is left to do.
pub(super) fn build(
    gathered: Vec<Waiting>,
    bytes: usize,
    time_ns: u64,
) -> Option<(Bytes, Answers)> {
    let now: Instant = tokio::time::Instant::now().into_std();
    let mut entry = EntryBuilder::with_capacity(time_ns, bytes + 64);
    let mut each = Vec::with_capacity(gathered.len());
    if let Some(first) = gathered.first() {
        times::took(Stage::Queue, now.saturating_duration_since(first.since));
    }
    for waiting in gathered {
        if waiting.deadline <= now {
            // Its caller has been told that the outcome is unknown; not doing it is the kinder of the two outcomes.
            let _ = waiting.answer.send(Err(Refusal::Deadline));
            continue;
        }
        match entry.push(&waiting.request) {
            Ok(()) => each.push(Answering {
                answer: waiting.answer,
                queued: now.saturating_duration_since(waiting.since),
                _admitted: waiting.admitted,
            }),
            Err(error) => {
                let _ = waiting
                    .answer
                    .send(Err(Refusal::TooLarge(error.to_string())));
            }
        }
    }
    if entry.is_empty() {
        None
    } else {
        Some((Bytes::from(entry.finish()), Answers { each, made: now }))
    }
}

/// Gives every request its own results.
pub(super) fn settle(result: Result<Committed, consensus::Error>, answers: Answers) {
    match result {
        Ok(committed) => {
            let requests = answers.each.len();
            let now: Instant = tokio::time::Instant::now().into_std();
            let took = now.saturating_duration_since(answers.made);
            for (mut position, waiting) in answers.each.into_iter().enumerate() {
                let answer = waiting.answer;
                if crate::planted::is("answers-swapped") && requests > 1 {
                    position = requests - 1 - position;
                }
                if crate::planted::is("says-no-after-yes")
                    && committed.outcome.log_index.is_multiple_of(64)
                {
                    let _ = answer.send(Err(Refusal::NotLeader { leader: None }));
                    continue;
                }
                let result = match committed.outcome.results.get(position) {
                    Some(results) => Ok(Answer {
                        log_index: committed.outcome.log_index,
                        results: results.clone(),
                        outcome: Arc::clone(&committed.outcome),
                        queued: waiting.queued,
                        committed: took,
                    }),
                    None => Err(Refusal::Unknown(
                        "the entry has fewer results than requests".into(),
                    )),
                };
                let _ = answer.send(result);
            }
        }
        Err(error) => {
            let refusal = refusal(error);
            for waiting in answers.each {
                let _ = waiting.answer.send(Err(refusal.clone()));
            }
        }
    }
}

fn refuse(gathered: Vec<Waiting>, error: consensus::Error) {
    let refusal = match error {
        // Nothing was proposed, so the outcome is certain.
        consensus::Error::NoQuorum(why) if why == DISAGREEMENT => Refusal::Suspect(DISAGREEMENT),
        error => refusal(error),
    };
    for waiting in gathered {
        let _ = waiting.answer.send(Err(refusal.clone()));
    }
}

fn refusal(error: consensus::Error) -> Refusal {
    match error {
        consensus::Error::NotLeader { leader } => Refusal::NotLeader { leader },
        // Another leader may have the entry, and commit it yet.
        consensus::Error::Discarded => Refusal::Unknown(error.to_string()),
        consensus::Error::NoQuorum(why) | consensus::Error::Stopped(why) => Refusal::Unknown(why),
    }
}
