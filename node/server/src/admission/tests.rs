//! What becomes of the requests of one entry: who is answered what, and when their room is free again.
#![allow(clippy::unwrap_used)]

use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use farthing_ledger::{
    EntryReader, ItemResult, RequestBuilder, RequestResults, SectionKind, Transfer,
};
use tokio::sync::oneshot;

use super::batcher::{
    ALONG_BYTES, Answers, ENTRY_BYTES_MAX, ENTRY_BYTES_TARGET, build, gather, settle, take_along,
    while_under_way,
};
use super::queue;
use super::room::{REQUEST_OVERHEAD_BYTES, Room};
use super::share::{ENTRIES_MAX, EXPECTED_FOR, SMALL_BYTES, Shares};
use super::{Answer, Refusal, Waiting};
use crate::consensus::{self, Committed};
use crate::state::Outcome;

type Answered = oneshot::Receiver<Result<Answer, Refusal>>;

const LATER: Duration = Duration::from_secs(60);

fn waiting(room: &Room, request: Vec<u8>, until: Instant) -> (Waiting, Answered) {
    waiting_of(room, "", request, until)
}

fn waiting_of(room: &Room, who: &str, request: Vec<u8>, until: Instant) -> (Waiting, Answered) {
    let (answer, answered) = oneshot::channel();
    let permit = room.permit(who, request.len()).unwrap();
    let waiting = Waiting {
        request,
        answer,
        deadline: until,
        since: Instant::now(),
        admitted: permit.into(),
    };
    (waiting, answered)
}

/// A request of `count` transfers of zeros: nothing here looks into them.
fn request(count: usize) -> Vec<u8> {
    let items = vec![0; count * Transfer::BYTES];
    let builder = RequestBuilder::new(&[]).section(SectionKind::Transfers, count, &items);
    builder.finish().unwrap()
}

/// What the requests of an entry are answered: the number of results says which one it was.
fn answered_by_count(entry: &Bytes) -> Committed {
    let reader = EntryReader::new(entry).unwrap();
    let results = reader.requests().map(|request| RequestResults {
        sections: vec![vec![ItemResult::default(); request.item_count()]],
    });
    Committed {
        term: 1,
        outcome: Arc::new(Outcome {
            changes: Default::default(),
            log_index: 7,
            results: results.collect(),
            begun: Instant::now(),
        }),
    }
}

/// An entry of requests of 1, 2, ... `count` items; one in the middle may be out of time.
fn entry(room: &Room, count: usize, late: Option<usize>) -> (Bytes, Answers, Vec<Answered>) {
    let now = Instant::now();
    let until = |number| {
        if Some(number) == late {
            now
        } else {
            now + LATER
        }
    };
    let (gathered, answered): (Vec<_>, Vec<_>) = (1..=count)
        .map(|number| waiting(room, request(number), until(number)))
        .unzip();
    let (entry, answers) = build(gathered, 0, 5).unwrap();
    (entry, answers, answered)
}

#[test]
fn everybody_in_an_entry_gets_their_own_results() {
    let room = Room::new(1 << 20);
    let (entry, answers, answered) = entry(&room, 5, None);
    assert_eq!(EntryReader::new(&entry).unwrap().proposed_time(), 5);
    settle(Ok(answered_by_count(&entry)), answers);
    for (mut answered, count) in answered.into_iter().zip(1..) {
        let answer = answered.try_recv().unwrap().unwrap();
        assert_eq!(
            (answer.results.sections[0].len(), answer.log_index),
            (count, 7)
        );
    }
    assert_eq!(room.bytes_in_use(), 0);
}

/// Its caller was told that the outcome is unknown, so leaving it out is allowed, and its room is needed.
#[test]
fn whoever_is_out_of_time_is_left_out_and_shifts_nobodys_answer() {
    let room = Room::new(1 << 20);
    let (entry, answers, answered) = entry(&room, 5, Some(3));
    assert_eq!(EntryReader::new(&entry).unwrap().requests().count(), 4);
    settle(Ok(answered_by_count(&entry)), answers);
    for (mut answered, count) in answered.into_iter().zip(1..) {
        match answered.try_recv().unwrap() {
            Ok(answer) => assert_eq!(answer.results.sections[0].len(), count),
            Err(refusal) => assert!(count == 3 && matches!(refusal, Refusal::Deadline)),
        }
    }
    assert_eq!(room.bytes_in_use(), 0);
    let (late, _answered) = waiting(&room, request(1), Instant::now());
    assert!(build(vec![late], 0, 5).is_none(), "an entry of nothing");
    assert_eq!(room.bytes_in_use(), 0);
}

/// "It did not happen" is only said when that is certain.
#[test]
fn an_outcome_that_nobody_knows_is_not_called_a_refusal() {
    let failures = [
        (consensus::Error::NoQuorum(String::new()), false),
        (consensus::Error::Stopped(String::new()), false),
        (consensus::Error::NotLeader { leader: None }, true),
        (consensus::Error::Discarded, false),
    ];
    for (error, certain) in failures {
        let room = Room::new(1 << 20);
        let (_, answers, answered) = entry(&room, 2, None);
        settle(Err(error.clone()), answers);
        for mut answered in answered {
            let refusal = answered.try_recv().unwrap().unwrap_err();
            let expected = match refusal {
                Refusal::NotLeader { leader: None } => certain,
                Refusal::Unknown(_) => !certain,
                _ => false,
            };
            assert!(expected, "{error:?} became {refusal:?}");
        }
        assert_eq!(room.bytes_in_use(), 0);
    }
}

#[test]
fn room_is_held_until_the_answer_and_then_given_back_once() {
    let length = request(1).len();
    let room = Room::new(2 * (length + REQUEST_OVERHEAD_BYTES));
    let refused = |bytes| room.permit("", bytes).err();
    for round in 0..3 {
        let (first, answered) = waiting(&room, request(1), Instant::now() + LATER);
        let (second, _kept) = waiting(&room, request(1), Instant::now() + LATER);
        assert!(
            matches!(refused(0), Some(Refusal::Overloaded { .. })),
            "{round}"
        );
        let (entry, answers) = build(vec![first, second], 0, 5).unwrap();
        assert!(
            matches!(refused(0), Some(Refusal::Overloaded { .. })),
            "{round}"
        );
        // A caller that has gone away leaves nothing behind.
        drop(answered);
        settle(Ok(answered_by_count(&entry)), answers);
        assert_eq!(room.bytes_in_use(), 0, "{round}");
    }
    let most = 2 * length + REQUEST_OVERHEAD_BYTES;
    assert!(refused(most).is_none());
    assert!(matches!(refused(most + 1), Some(Refusal::TooLarge(_))));
}

#[test]
fn an_entry_is_closed_at_its_target_and_never_over_its_maximum() {
    let room = Room::new(64 << 20);
    let lengths_gathered = |lengths: &[usize]| {
        let (queue, mut waits) = queue::channel(16);
        for length in lengths {
            let (waiting, _) = waiting(&room, vec![0; *length], Instant::now() + LATER);
            assert!(queue.send(waiting));
        }
        let (mut gathered, mut bytes, mut carried) = (Vec::new(), 0, None);
        gather(&mut waits, &mut gathered, &mut bytes, &mut carried);
        let lengths: Vec<usize> = gathered.iter().map(|each| each.request.len()).collect();
        assert_eq!(bytes, lengths.iter().sum::<usize>());
        (lengths, carried.map(|each: Waiting| each.request.len()))
    };
    let (target, max) = (ENTRY_BYTES_TARGET, ENTRY_BYTES_MAX);
    assert_eq!(lengths_gathered(&[1, 2, 3]), (vec![1, 2, 3], None));
    assert_eq!(lengths_gathered(&[target, 1]), (vec![target], None));
    assert_eq!(
        lengths_gathered(&[target - 1, 1, 1]),
        (vec![target - 1, 1], None)
    );
    assert_eq!(lengths_gathered(&[1, max - 1, 1]), (vec![1, max - 1], None));
    // What does not fit opens the next entry instead of being lost.
    assert_eq!(lengths_gathered(&[1, max]), (vec![1], Some(max)));
}

#[test]
fn a_full_entry_takes_a_few_small_requests_along_each_line_in_its_order() {
    let room = Room::new(64 << 20);
    let (queue, mut waits) = queue::channel(16);
    let (full, half) = (ENTRY_BYTES_TARGET, ALONG_BYTES / 2);
    let greedy = [("greedy", full), ("greedy", 1)];
    let others = [("a", 2), ("a", half), ("a", half), ("b", 3)];
    for (who, length) in greedy.into_iter().chain(others) {
        let until = Instant::now() + LATER;
        assert!(queue.send(waiting_of(&room, who, vec![0; length], until).0));
    }
    let mut along = |mut bytes| {
        let mut gathered = Vec::new();
        take_along(&mut waits, &mut gathered, &mut bytes);
        let lengths = gathered.iter().map(|each| each.request.len());
        lengths.collect::<Vec<_>>()
    };
    assert_eq!(along(ENTRY_BYTES_MAX - 1), [0; 0], "there is no room");
    assert_eq!(along(full), [2, 3, half]);
    assert_eq!(queue.count(), 3);
    let left = std::iter::from_fn(|| waits.try_recv()).map(|it| it.request.len());
    assert_eq!(left.collect::<Vec<_>>(), [full, half, 1]);
}

#[tokio::test(start_paused = true)]
async fn large_entries_go_one_by_one_while_somebody_else_sends_small_requests() {
    let room = Room::new(64 << 20);
    let mut shares = Shares::default();
    let mut at_once_after = |requests: &[(&str, usize)]| {
        let until = Instant::now() + LATER;
        let each = |&(who, length)| waiting_of(&room, who, vec![0; length], until).0;
        shares.note(&requests.iter().map(each).collect::<Vec<_>>());
        assert_eq!(ENTRIES_MAX / shares.of(SMALL_BYTES - 1), 2);
        ENTRIES_MAX / shares.of(SMALL_BYTES)
    };
    let large = SMALL_BYTES;
    assert_eq!(at_once_after(&[("a", large), ("a", 1)]), 4, "its own");
    assert_eq!(at_once_after(&[("a", large), ("b", large)]), 4);
    assert_eq!(at_once_after(&[("a", large - 1), ("b", 1)]), 4);
    assert_eq!(at_once_after(&[("b", 1), ("a", large)]), 1);
    tokio::time::sleep(EXPECTED_FOR / 2).await;
    assert_eq!(at_once_after(&[("a", large)]), 1);
    tokio::time::sleep(EXPECTED_FOR / 2).await;
    assert_eq!(at_once_after(&[("a", large)]), 4, "the other has left");
}

#[test]
fn a_small_entry_wants_as_many_requests_as_the_small_one_before_it() {
    let room = Room::new(64 << 20);
    let mut shares = Shares::default();
    let requests = |count, length| {
        let each = |_| waiting(&room, vec![0; length], Instant::now() + LATER).0;
        (0..count).map(each).collect::<Vec<_>>()
    };
    shares.note(&requests(1, 100));
    assert!(!shares.wants_more(1, 100), "two callers overlap");
    shares.note(&requests(16, 100));
    assert!(shares.wants_more(15, 1_500) && !shares.wants_more(16, 1_600));
    assert!(!shares.wants_more(1, SMALL_BYTES));
    shares.note(&requests(16, SMALL_BYTES / 16));
    assert!(!shares.wants_more(1, 100), "nobody waits out a large one");
}

#[tokio::test(start_paused = true)]
async fn nobody_waits_for_more_when_no_entry_is_under_way() {
    let (room, (queue, mut waits)) = (Room::new(1 << 20), queue::channel(10));
    let entries = tokio::sync::Semaphore::new(ENTRIES_MAX as usize);
    let under_way = entries.try_acquire().unwrap();
    let mut next = async || {
        let next = tokio::time::timeout(LATER, while_under_way(&mut waits, &entries));
        next.await.map(|next| next.is_some()).ok()
    };
    assert_eq!(next().await, None, "it waits");
    assert!(queue.send(waiting(&room, request(1), Instant::now()).0));
    assert_eq!(next().await, Some(true));
    let ends = async { drop(under_way) };
    assert_eq!(tokio::join!(biased; next(), ends).0, Some(false));
    assert_eq!(entries.available_permits(), ENTRIES_MAX as usize);
}

#[test]
fn whoever_wants_everything_leaves_room_and_turns_to_others() {
    let room = Room::new(10 << 20);
    let mut held: Vec<_> = std::iter::from_fn(|| room.permit("greedy", 1_000).ok()).collect();
    let most = room.bytes_in_use();
    assert!(((79 << 20) / 10..(81 << 20) / 10).contains(&most), "{most}");
    // Whoever comes then finds some, and takes his part of what is given back.
    held.push(room.permit("modest", 1 << 20).unwrap());
    assert!(room.permit("greedy", 1_000).is_err());
    drop(held);
    assert_eq!(room.bytes_in_use(), 0);

    let (queue, mut waits) = queue::channel(100);
    let send = |who: &str, length: usize| {
        let until = Instant::now() + LATER;
        queue.send(waiting_of(&room, who, vec![0; length], until).0)
    };
    (0..50).for_each(|_| assert!(send("greedy", 40_000)));
    (0..3).for_each(|_| assert!(send("modest", 100)));
    assert_eq!(queue.count(), 53);
    let order = std::iter::from_fn(|| waits.try_recv()).map(|it| it.request.len());
    let order: Vec<usize> = order.collect();
    assert_eq!(order[..6], [40_000, 40_000, 100, 100, 100, 40_000]);
    assert_eq!(order.len(), 53);
    drop(queue);
    let runtime = tokio::runtime::Builder::new_current_thread().build();
    assert!(runtime.unwrap().block_on(waits.recv()).is_none());
}
