//! Logs replay exactly as they did in the release that recorded them: levels 1 to 3 in 452279d2, level 4 in c4085d3b, and
//! level 5 in d05f435b.
//!
//! The files hold histories from the test kit's generators. Never rewrite them. The release computed the digests.

use farthing_models::released;
use farthing_rules::{Applied, Applier, MemoryState, invariants};

use crate::support::step;

/// FNV-1a over the stored form of an entry's results and changes.
fn digest(mut applied: Applied) -> u64 {
    let (mut bytes, changes) = (Vec::new(), &mut applied.changes);
    for result in applied
        .results
        .iter()
        .flat_map(|request| request.sections.concat())
    {
        bytes.extend(result.to_bytes());
    }
    // These two lists are in the order of the reads, which is not part of the state.
    changes.accounts.sort_by_key(|change| change.after.id);
    changes.pendings.sort_by_key(|change| change.after.sequence);
    bytes.extend(
        changes
            .accounts
            .iter()
            .flat_map(|change| change.after.to_bytes()),
    );
    bytes.extend(
        changes
            .pendings
            .iter()
            .flat_map(|change| change.after.to_bytes()),
    );
    bytes.extend(changes.transfers.iter().flat_map(|row| row.to_bytes()));
    bytes.extend(changes.refused.iter().flat_map(|id| id.0.to_le_bytes()));
    for change in &changes.records {
        bytes.extend(change.key.key());
        change.after.write_to(&mut bytes);
    }
    for event in &changes.events {
        bytes.extend(event.timestamp.to_le_bytes());
        event.write_body(&mut bytes);
    }
    bytes.iter().fold(0xcbf2_9ce4_8422_2325, |hash, byte| {
        (hash ^ u64::from(*byte)).wrapping_mul(0x100_0000_01b3)
    })
}

#[test]
fn released_logs_replay_to_the_same_digests() {
    let releases = ["452279d2", "c4085d3b", "d05f435b"].map(released::logs);
    for log in releases.into_iter().flatten() {
        let mut state = MemoryState::new();
        for (index, entry) in log.entries.iter().enumerate() {
            let applied = step(&mut state, &mut Applier::new(), &entry.bytes);
            assert_eq!(digest(applied), entry.digest, "{}, entry {index}", log.name);
        }
        assert!(!state.transfers().is_empty());
        invariants::check_all(&state).unwrap();
    }
}
