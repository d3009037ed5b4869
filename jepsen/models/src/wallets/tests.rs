use std::collections::BTreeSet;

use farthing_ledger::{EntryBuilder, EntryReader, NS_PER_S, RequestBuilder};
use farthing_rules::{Applier, MemoryState, invariants};
use farthing_testkit::{Random, sized};

use super::{Checker, LEVEL, PAYMENTS_LEVEL, POINTS, Payments};
use crate::billing::{Batch, Workload};
use crate::commands::step;

/// Each history starts at level 4, so that typed legs meet its grants, limits and closures.
#[test]
fn typed_legs_agree_with_the_reference_checker() {
    let (mut reached, mut findings) = (BTreeSet::new(), Vec::new());
    for seed in 0..sized(40, 300) {
        let (mut workload, mut payments) = (Workload::new(seed), Payments::new(seed));
        let (mut state, mut applier) = (MemoryState::new(), Applier::new());
        let (mut checker, mut random) = (Checker::default(), Random::new(seed));
        let (mut time, raised_at) = (1, 1 + random.below(20));
        for number in 0..100 {
            let longest_s = if random.one_in(40) { 86_400 } else { 1 };
            time += random.below(longest_s * NS_PER_S);
            let request = || RequestBuilder::new(b"");
            let mut requests = Vec::from_iter((number == 0).then(|| request().settings(&[LEVEL])));
            for _ in 0..=random.below(3) {
                let batch = match number > raised_at && !random.one_in(3) {
                    true => payments.batch(random.one_in(10)),
                    false => workload.batch(),
                };
                requests.push(batch.add_to(request()));
            }
            let sweeps = random.one_in(4).then(|| Batch::sweeps(&state)).flatten();
            requests.extend(sweeps.map(|batch| batch.add_to(request())));
            requests.insert(random.index(requests.len() + 1), request().pulse());
            if number == raised_at {
                let level = request().settings(&[PAYMENTS_LEVEL]);
                requests.insert(random.index(requests.len() + 1), level);
            }
            let mut entry = EntryBuilder::new(time);
            for request in requests {
                entry.push(&request.finish().unwrap()).unwrap();
            }
            let bytes = entry.finish();
            let applied = step(&mut state, &mut applier, &bytes);
            if let Err(finding) =
                checker.follow(&EntryReader::new(&bytes).unwrap(), &applied, &state)
            {
                findings.push(format!("seed {seed}, entry {number}: {finding}"));
                break;
            }
        }
        invariants::check_all(&state).unwrap();
        reached.append(&mut checker.take_reached());
    }
    assert!(findings.is_empty(), "{}", findings.join("\n"));
    assert_eq!(reached, BTreeSet::from(POINTS));
}
