//! A short run of `yardstick simulate`.

#[path = "../examples/yardstick/defaults.rs"]
mod defaults;
#[path = "../examples/yardstick/traffic.rs"]
mod traffic;
#[path = "../examples/yardstick/trivial.rs"]
mod trivial;

use defaults::{Outcome, Setup};

#[test]
fn the_defaults_refuse_few_honest_calls_and_lose_less_than_the_trivial_rule() {
    let [mut ours, mut trivial] = <[Outcome; 2]>::default();
    let calls = traffic::generate(1, 48);
    let setup = Setup {
        scale: 6,
        acts: true,
        device_only: false,
    };
    ours.run(&calls, setup);
    trivial.run_trivial(&calls);
    assert_eq!(ours.calls.len(), 8);
    assert!(
        ours.calls.values().all(|calls| calls.percent() <= 1.0),
        "{ours:?}"
    );
    // So few customers say little about one kind of theft.
    let [ours, trivial] = [ours, trivial].map(|outcome| {
        let lost = outcome.money.values().map(|money| 100.0 - money.percent());
        lost.sum::<f64>()
    });
    assert!(ours < 0.9 * trivial, "{ours}, {trivial}");
}
