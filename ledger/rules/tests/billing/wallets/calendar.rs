//! Where windows end, against a calendar that counts days.

use farthing_ledger::billing::wallet::Schedule;

use super::*;

fn days_in(year: u64, month: u64) -> u64 {
    match month {
        2 if year.is_multiple_of(4) && ![2100, 2200].contains(&year) => 29,
        2 => 28,
        4 | 6 | 9 | 11 => 30,
        _ => 31,
    }
}

fn utc(year: u64, month: u64, day: u64, hour: u64) -> u64 {
    let years: u64 = (1970..year).map(|year| 337 + days_in(year, 2)).sum();
    let months: u64 = (1..month).map(|month| days_in(year, month)).sum();
    ((years + months + day - 1) * DAY_S + hour * HOUR_S) * NS_PER_S
}

#[test]
fn months_keep_the_local_day_of_a_past_or_future_anchor_or_use_their_last() {
    for (day, hour, offset) in [
        (1, 0, 0),
        (1, 0, 840),
        (29, 12, 0),
        (30, 1, 330),
        (31, 0, 0),
        (31, 23, -720),
    ] {
        let reset = |year, month| {
            utc(year, month, days_in(year, month).min(day), hour)
                .wrapping_add_signed(-i64::from(offset) * 60_000_000_000)
        };
        let schedule = Schedule {
            anchor: reset(2028, 1),
            utc_offset_minutes: offset,
        };
        let resets: Vec<_> = (1999..2102)
            .flat_map(|year| (1..=12).map(move |month| reset(year, month)))
            .collect();
        for pair in resets.windows(2) {
            assert_eq!(
                [pair[0], pair[1] - 1].map(|now| schedule.next_reset(Period::Month, now)),
                [pair[1]; 2]
            );
        }
    }
}

#[test]
fn windows_follow_the_calendar_its_offset_or_the_anchor() {
    let friday = utc(2027, 1, 1, 3);
    let ends = |anchor, utc_offset_minutes| {
        Period::ALL.map(|period| {
            Schedule {
                anchor,
                utc_offset_minutes,
            }
            .next_reset(period, friday)
        })
    };
    let january = |day, hour| utc(2027, 1, day, hour);
    assert_eq!(
        ends(0, 0),
        [
            january(1, 4),
            january(2, 0),
            january(4, 0),
            utc(2027, 2, 1, 0),
            NEVER
        ]
    );
    assert_eq!(
        ends(0, -300),
        [
            january(1, 4),
            january(1, 5),
            january(4, 5),
            january(1, 5),
            NEVER
        ]
    );
    assert_eq!(ends(0, 330)[0], friday + 1_800 * NS_PER_S);
    assert_eq!(
        ends(january(20, 9), 0),
        [
            january(1, 4),
            january(1, 9),
            january(6, 9),
            january(20, 9),
            NEVER
        ]
    );
}

#[test]
fn extreme_schedules_reset_in_the_future() {
    for anchor in [0, 1, u64::MAX] {
        for utc_offset_minutes in [i16::MIN, i16::MAX] {
            for now in [0, farthing_ledger::TIMESTAMP_MAX] {
                let schedule = Schedule {
                    anchor,
                    utc_offset_minutes,
                };
                assert!(
                    Period::ALL
                        .iter()
                        .all(|period| schedule.next_reset(*period, now) > now)
                );
            }
        }
    }
}

#[test]
fn an_edit_keeps_the_schedule() {
    let mut world = World::new(0);
    let schedule = Schedule {
        anchor: utc(2030, 5, 17, 0),
        utc_offset_minutes: 0,
    };
    world.ok(limit(Period::Month, 1)
        .with(|options| options.limit.as_mut().unwrap().schedule = Some(schedule)));
    world.ok(limit(Period::Month, 2));
    assert_eq!(world.wallet().limits[0].resets_at, utc(1970, 1, 17, 0));
}
