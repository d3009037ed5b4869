//! The same payments give the same verdicts, bit for bit: again, on another machine, and when the profiles were stored in between.
#![allow(clippy::unwrap_used)]

use crate::common;

use std::collections::HashSet;

use common::{follow, payment, verdicts};
use farthing_risk::{Baselines, Model, StoreError, VERDICT_BYTES, Verdict};
use xxhash_rust::xxh3::xxh3_64;

const PAYMENTS: usize = 30_000;

/// Fewer than there are, so that some must go.
fn baselines() -> Baselines {
    Baselines::new(250, 150, 7)
}

fn model() -> Model {
    Model::load(include_bytes!("golden/lightgbm.onnx")).unwrap()
}

#[test]
fn verdicts_are_the_same_on_every_machine() {
    let bytes = verdicts(&mut baselines(), &model(), 0..PAYMENTS);
    let different: HashSet<_> = bytes.chunks_exact(VERDICT_BYTES).collect();
    assert!(different.len() > PAYMENTS * 9 / 10);
    // Whoever changes a feature changes this number, and says in the changelog that models must be trained again.
    assert_eq!(xxh3_64(&bytes), 4_101_991_035_867_670_855);
}

#[test]
fn baselines_that_were_stored_go_on_as_if_they_were_not() {
    let model = model();
    let mut straight = baselines();
    let expected = verdicts(&mut straight, &model, 0..PAYMENTS);
    for at in [0, 1, 9_000, 17_123] {
        let mut first = baselines();
        let mut bytes = verdicts(&mut first, &model, 0..at);
        let mut stored = Vec::new();
        first.save(at as u64, &mut stored).unwrap();
        let (mut second, position) = Baselines::load(&stored[..]).unwrap();
        assert_eq!(position, at as u64);
        bytes.extend(verdicts(&mut second, &model, at..PAYMENTS));
        assert!(bytes == expected, "stored after {at} payments");
        let save = |baselines: &Baselines| {
            let mut bytes = Vec::new();
            baselines.save(0, &mut bytes).unwrap();
            bytes
        };
        assert!(save(&second) == save(&straight));
    }
}

#[test]
fn damaged_baselines_are_refused() {
    let mut baselines = baselines();
    follow(&mut baselines, 0..500, |_| {});
    let mut stored = Vec::new();
    baselines.save(500, &mut stored).unwrap();
    for at in (0..stored.len()).step_by(997).chain([4, stored.len() - 1]) {
        let mut damaged = stored.clone();
        damaged[at] ^= 1;
        assert!(Baselines::load(&damaged[..]).is_err(), "byte {at}");
        assert!(matches!(
            Baselines::load(&stored[..at]),
            Err(StoreError::Io(_))
        ));
    }
    stored[4] = 4;
    let error = Baselines::load(&stored[..]).err().unwrap();
    assert!(matches!(error, StoreError::OtherVersion(4)));
}

#[test]
fn without_labels_what_is_unusual_for_the_payer_stands_out() {
    let model = Model::built_in();
    let policy = common::policy();
    let mut baselines = Baselines::new(1_000, 1_000, 7);
    let (mut frauds, mut genuine) = (Vec::new(), Vec::new());
    let mut number = 10_000;
    follow(&mut baselines, 0..number, |_| {});
    follow(&mut baselines, number..PAYMENTS, |inputs| {
        let verdict = Verdict::of(&model, &policy, inputs);
        if payment(number).fraud {
            frauds.push(verdict.score);
            let reason = verdict.reasons[0];
            assert!(
                reason.is_none_or(|it| it.name().starts_with("amount")),
                "{reason:?}"
            );
        } else {
            genuine.push(verdict.score);
        }
        number += 1;
    });
    genuine.sort_unstable();
    let high = genuine[genuine.len() * 98 / 100];
    let found = frauds.iter().filter(|score| **score > high).count();
    assert!(
        frauds.len() > 100 && found > frauds.len() * 3 / 5,
        "{found} of {}",
        frauds.len()
    );
}
