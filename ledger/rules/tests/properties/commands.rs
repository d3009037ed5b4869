//! No history of commands makes apply fail, read an unannounced row or break an invariant.

use std::collections::BTreeSet;

use farthing_ledger::billing::{BillingEvent, LegKind};
use farthing_models::commands::{run, seeded};
use farthing_testkit::sized;

#[test]
fn arbitrary_commands_never_stop_the_ledger() {
    let (seeds, mut booked) = (sized(500, 10_000), 0);
    let mut kinds = BTreeSet::new();
    for seed in 0..seeds {
        let (_, state) = std::panic::catch_unwind(|| run(&seeded(seed)))
            .unwrap_or_else(|_| panic!("seed {seed} failed"));
        booked += state.transfers().len() as u64;
        for event in state.events() {
            if let Some(BillingEvent::Transaction(_, details)) = BillingEvent::of(event) {
                kinds.extend(details.kinds.iter().map(|kind| *kind as u8));
            }
        }
    }
    assert!(
        kinds.into_iter().eq(1..=LegKind::ShareRefund as u8),
        "a kind of leg is never booked"
    );
    assert!(
        booked > 100 * seeds,
        "the generator books too little to test much"
    );
}

#[test]
fn the_fuzz_corpus_never_stops_the_ledger() {
    let corpus = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../jepsen/fuzz/corpus/commands"
    );
    for file in std::fs::read_dir(corpus).unwrap() {
        let path = file.unwrap().path();
        eprintln!("{}", path.display());
        run(&std::fs::read(path).unwrap());
    }
}
