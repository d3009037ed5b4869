//! Random schedules against the real engine and the real state machine of the ledger: edges that race, crash, lose their disk's last
//! words, are cut off for longer than is agreed, have clocks that are wrong; requests and answers that are lost, and come again.
//!
//! `FARTHING_SCHEDULES=10000` runs as many; a failure names its seed, and `FARTHING_SCHEDULE=SEED` repeats it.

#![allow(
    clippy::unwrap_used,
    clippy::cast_possible_wrap,
    clippy::cast_sign_loss
)]

mod calls;
mod cases;
mod ledger;
mod world;

use world::World;

fn number(variable: &str) -> Option<u64> {
    std::env::var(variable).ok()?.parse().ok()
}

fn seeds(usually: u64) -> std::ops::Range<u64> {
    match number("FARTHING_SCHEDULE") {
        Some(seed) => seed..seed + 1,
        None => 0..number("FARTHING_SCHEDULES").unwrap_or(usually),
    }
}

#[test]
fn nothing_is_promised_that_is_not_reserved_and_nothing_is_paid_twice() {
    let seeds = seeds(1_000);
    let (mut accepted, mut lapsed, mut crashes) = (0, 0, 0);
    let (mut uncovered, mut suspended) = (0, 0);
    for seed in seeds.clone() {
        let ran = std::panic::catch_unwind(|| {
            let mut world = World::new(seed);
            for _ in 0..400 {
                world.step();
            }
            world.heal();
            (
                world.accepted,
                usize::from(world.lapsed > 0),
                world.crashes,
                world.listed,
            )
        });
        let Ok(counts) = ran else {
            panic!("schedule {seed} failed: FARTHING_SCHEDULE={seed} repeats it");
        };
        accepted += counts.0;
        lapsed += counts.1;
        crashes += counts.2;
        uncovered += counts.3[0];
        suspended += counts.3[1];
    }
    println!(
        "{accepted} payments accepted, {crashes} crashes, {lapsed} schedules in which funds went back before they were used"
    );
    if seeds.end - seeds.start > 100 {
        assert!(accepted > 1_000 && lapsed > 10 && crashes > 100);
        assert!(
            uncovered > 100 && suspended > 100,
            "{uncovered} {suspended}"
        );
    }
}
