//! Bytes as earlier releases wrote them. They must stay readable, and must not be rewritten.
#![allow(clippy::unwrap_used)]

use crate::common;

use std::ops::Range;

use farthing_ledger::AccountId;
use farthing_risk::{Baselines, Decision, PayeeProfile, PayerProfile, Reason, Verdict};
use xxhash_rust::xxh3::xxh3_128;

/// Reads `tests/golden/<name>.hex`: lines of 16 bytes after their offsets.
fn golden(name: &str) -> Vec<u8> {
    let path = format!("{}/tests/golden/{name}.hex", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(path).unwrap();
    text.lines()
        .flat_map(|line| line.split_whitespace().skip(1))
        .map(|byte| u8::from_str_radix(byte, 16).unwrap())
        .collect()
}

fn without<const N: usize>(mut row: [u8; N], retired: [Range<usize>; 2]) -> [u8; N] {
    for field in retired {
        row[field].fill(0);
    }
    row
}

#[test]
fn profiles() {
    let mut baselines = Baselines::new(1_000, 1_000, 7);
    common::follow(&mut baselines, 0..5_000, |_| {});
    let payer = baselines.payer(AccountId(17)).unwrap();
    let stored = golden("payer").try_into().unwrap();
    assert_eq!(PayerProfile::from_bytes(&stored), Some(*payer));
    assert_eq!(payer.to_bytes(), without(stored, [16..32, 36..68]));
    let payee = baselines.payee(AccountId(1_017)).unwrap();
    let stored = golden("payee").try_into().unwrap();
    assert_eq!(PayeeProfile::from_bytes(&stored), Some(*payee));
    assert_eq!(payee.to_bytes(), without(stored, [16..24, 28..52]));
    let mut other = payer.to_bytes();
    other[0] = 2;
    assert_eq!(PayerProfile::from_bytes(&other), None);
}

/// The file holds the header and five rows in full. Any bytes can stand for the retired section after them.
#[test]
fn baselines() {
    let mut stored = golden("baselines")[..64 + 5 * 144].to_vec();
    stored.extend([1; 16_256]);
    stored.extend(xxh3_128(&stored).to_le_bytes());
    let (read, position) = Baselines::load(&stored[..]).unwrap();
    let mut rebuilt = Baselines::before_upgrade(1_000, 1_000, 7);
    common::follow(&mut rebuilt, 0..2, |_| {});
    let [read, rebuilt] = [read, rebuilt].map(|baselines| {
        let mut bytes = Vec::new();
        baselines.save(position, &mut bytes).unwrap();
        bytes
    });
    assert!(read == rebuilt);
    assert_eq!((&read[..56], read.len()), (&stored[..56], stored.len()));
}

#[test]
fn verdict() {
    let stored = golden("verdict").try_into().unwrap();
    let verdict = Verdict::from_bytes(&stored).unwrap();
    assert_eq!((verdict.advice, verdict.score), (Decision::Allow, 3_529));
    assert_eq!(verdict.to_bytes(), stored);
    for (at, wrong) in [(0, 2), (1, 0), (2, 4), (3, 3), (7, 9)] {
        let mut other = stored;
        other[at] = wrong;
        assert_eq!(Verdict::from_bytes(&other), None, "byte {at}");
    }
    assert_eq!(
        [0, 26, 27, 33, 34, 64].map(|feature| Reason { feature, share: 1 }.name()),
        [
            "amount",
            "novelty",
            "device_new",
            "channel_new",
            "unknown",
            "amount_distance"
        ]
    );
}
