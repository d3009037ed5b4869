//! A short run of `yardstick simulate`.

#[path = "../examples/yardstick/defaults.rs"]
mod defaults;
#[path = "../examples/yardstick/traffic.rs"]
mod traffic;

use defaults::{Outcome, Setup};

#[test]
fn the_defaults_flag_stolen_keys_and_few_honest_calls() {
    let mut outcome = Outcome::default();
    for (seed, scale, acts) in [(1, 2, true), (2, 6, false), (3, 9, true)] {
        outcome.run(
            &traffic::generate(seed, 12),
            Setup {
                scale,
                acts,
                device_only: false,
            },
        );
    }
    assert!(outcome.honest.percent() <= 1.0, "{outcome:?}");
    let bursts = outcome.bursts[traffic::Caller::Thief as usize];
    assert!(bursts.percent() >= 90.0, "{outcome:?}");
}
