//! The time that each combination of clocks gives.

use super::*;

const SECOND: u64 = 1_000_000_000;
const NOW: u64 = 1_800_000_000 * SECOND;

impl Clocks {
    /// Records a peer that has just started, so that its time is that of its system clock.
    fn record(&self, peer: u64, round_trip: Duration, wall_ns: u64, now: Instant) {
        let reading = Reading {
            time_ns: wall_ns,
            system_ns: wall_ns,
            is_confirmed: false,
        };
        self.record_reading(peer, round_trip, reading, now);
    }
}

fn clocks(offsets: &[(u64, i64)], now: Instant) -> Clocks {
    let clocks = Clocks::default();
    for (peer, offset) in offsets {
        let wall_ns = NOW.saturating_add_signed(*offset);
        clocks.record(*peer, Duration::ZERO, wall_ns, now);
    }
    clocks
}

/// What node 1 of the voters 1 to `count` proposes.
fn proposal(clocks: &Clocks, count: u64, now: Instant) -> Option<u64> {
    clocks.proposal_ns(1, &[(1..=count).collect()], NOW, now)
}

#[test]
fn a_leader_ten_years_ahead_is_held_to_the_others() {
    let now = Instant::now();
    let ten_years = 10 * 365 * 24 * 3600 * SECOND as i64;
    // From the leader's view the others are ten years behind.
    let clocks = clocks(&[(2, -ten_years), (3, -ten_years)], now);
    let expected = NOW - ten_years as u64 + SECOND / 2;
    assert_eq!(proposal(&clocks, 3, now), Some(expected));
}

/// The own clock may jump after the others' were heard.
#[test]
fn a_leader_that_jumps_ahead_is_held_to_what_the_others_had_said() {
    let heard = Instant::now();
    let clocks = clocks(&[(2, 0), (3, 0)], heard);
    let now = heard + Duration::from_secs(1);
    let voters = [(1..=3).collect()];
    let ten_years_on = NOW + 10 * 365 * 24 * 3600 * SECOND;
    let proposed = clocks.proposal_ns(1, &voters, ten_years_on, now);
    assert_eq!(proposed, Some(NOW + SECOND + SECOND / 2));
    assert_eq!(clocks.offsets_ns(NOW, now)[0], (2, SECOND as i64));
}

#[test]
fn a_slow_clock_is_held_to_the_others() {
    let now = Instant::now();
    let hour = 3600 * SECOND as i64;
    for wrong in [hour, -hour] {
        assert_eq!(
            proposal(&clocks(&[(2, wrong), (3, 0)], now), 3, now),
            Some(NOW)
        );
    }
    assert_eq!(
        proposal(&clocks(&[(2, hour), (3, hour)], now), 3, now),
        Some(NOW + hour as u64 - SECOND / 2)
    );
}

#[test]
fn of_two_that_disagree_only_a_confirmed_clock_counts() {
    let now = Instant::now();
    for (time_ns, expected) in [
        (NOW + 600 * SECOND, NOW + 599 * SECOND + SECOND / 2),
        (NOW - 600 * SECOND, NOW - 599 * SECOND - SECOND / 2),
    ] {
        let restarted = Clocks::default();
        restarted.record(2, Duration::ZERO, time_ns, now);
        assert_eq!(proposal(&restarted, 3, now), None);
        restarted.record_reading(
            2,
            Duration::ZERO,
            Reading {
                time_ns,
                system_ns: time_ns,
                is_confirmed: true,
            },
            now,
        );
        assert_eq!(proposal(&restarted, 3, now), Some(expected));

        let running = clocks(&[(2, 0)], now);
        assert_eq!(proposal(&running, 3, now), Some(NOW));
        running.record(2, Duration::ZERO, time_ns, now);
        assert_eq!(proposal(&running, 3, now), Some(NOW));
    }
}

#[test]
fn a_step_is_ignored_until_a_quorum_has_taken_it() {
    let (now, stepped) = (Instant::now(), NOW + 172_800 * SECOND);
    let clocks = clocks(&[(2, 0), (3, 0)], now);
    let propose = |wall_ns| clocks.proposal_ns(1, &[(1..=3).collect()], wall_ns, now);
    assert_eq!(propose(NOW), Some(NOW));
    clocks.record(2, Duration::ZERO, stepped, now);
    assert_eq!(propose(stepped), Some(NOW));
    clocks.record(3, Duration::ZERO, stepped, now);
    assert_eq!(propose(stepped), Some(stepped - SECOND / 2));
    assert_eq!(propose(stepped), Some(stepped));
}

#[test]
fn a_leap_second_is_absorbed_gradually() {
    let (start, clocks) = (Instant::now(), Clocks::default());
    assert_eq!(proposal(&clocks, 1, start), Some(NOW));
    for (seconds, ahead_ns) in [(100, SECOND * 9 / 10), (500, SECOND / 2), (2_000, 0)] {
        let (wall_ns, now) = (
            NOW + (seconds - 1) * SECOND,
            start + Duration::from_secs(seconds),
        );
        assert_eq!(
            clocks.proposal_ns(1, &[[1].into()], wall_ns, now),
            Some(wall_ns + ahead_ns)
        );
    }
}

#[test]
fn of_two_the_smaller_counts() {
    let now = Instant::now();
    let clocks = clocks(&[(2, -(SECOND as i64))], now);
    assert_eq!(proposal(&clocks, 3, now), Some(NOW - SECOND / 2));
}

/// A leader in its first moments knows nobody's clock and must not go by its own.
#[test]
fn without_the_clocks_of_a_majority_there_is_no_time() {
    let now = Instant::now();
    assert_eq!(proposal(&clocks(&[], now), 1, now), Some(NOW));
    assert_eq!(proposal(&clocks(&[], now), 2, now), None);
    assert_eq!(proposal(&clocks(&[(2, 0)], now), 2, now), Some(NOW));
    assert_eq!(proposal(&clocks(&[], now), 3, now), None);
    assert_eq!(proposal(&clocks(&[(2, 0)], now), 5, now), None);
    assert_eq!(proposal(&clocks(&[(4, 0), (5, 0)], now), 5, now), Some(NOW));
    // A node that votes no more does not count.
    assert_eq!(proposal(&clocks(&[(4, 0)], now), 3, now), None);
    let while_changing = |known: &[(u64, i64)]| {
        let configs = [BTreeSet::from([1, 2, 3]), BTreeSet::from([1, 4, 5])];
        clocks(known, now).proposal_ns(1, &configs, NOW, now)
    };
    assert_eq!(while_changing(&[(2, 0), (3, 0)]), None);
    assert_eq!(while_changing(&[(2, 0), (4, 0)]), Some(NOW));
    assert_eq!(Clocks::default().proposal_ns(1, &[], NOW, now), None);
}

#[test]
fn old_samples_do_not_count() {
    let now = Instant::now();
    let clocks = clocks(&[(2, 0)], now);
    let oldest = now + SAMPLE_AGE_MAX;
    let wall_ns = NOW + nanoseconds(SAMPLE_AGE_MAX);
    assert_eq!(
        clocks.proposal_ns(1, &[(1..=3).collect()], wall_ns, oldest),
        Some(wall_ns)
    );
    assert_eq!(
        proposal(&clocks, 3, oldest + Duration::from_millis(1)),
        None
    );
}

/// Over a slow round trip a clock is known roughly, which is better than not at all and worse than before.
#[test]
fn a_slow_round_trip_counts_at_its_lowest_and_only_where_nothing_better_is_known() {
    let now = Instant::now();
    let slow = Duration::from_secs(2);
    let clocks = Clocks::default();
    clocks.record(2, slow, NOW - SECOND, now);
    assert_eq!(clocks.offsets_ns(NOW, now), vec![(2, -(SECOND as i64))]);
    clocks.record(2, Duration::from_millis(200), NOW - SECOND / 10, now);
    assert_eq!(clocks.offsets_ns(NOW, now), vec![(2, 0)]);
    let oldest = now + SAMPLE_AGE_MAX;
    clocks.record(2, slow, NOW, oldest);
    assert_eq!(clocks.offsets_ns(NOW + 5 * SECOND, oldest), vec![(2, 0)]);
    let later = oldest + Duration::from_millis(1);
    clocks.record(2, slow, NOW, later);
    assert_eq!(clocks.offsets_ns(NOW, later), vec![(2, 0)]);
}

#[test]
fn half_the_round_trip_is_taken_out() {
    let now = Instant::now();
    let clocks = Clocks::default();
    clocks.record(2, Duration::from_millis(100), NOW - 50_000_000, now);
    assert_eq!(clocks.offsets_ns(NOW, now), vec![(2, 0)]);
}
