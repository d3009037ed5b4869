//! Requests of unknown outcome that hold the same transfer at different places.
#![allow(clippy::unwrap_used)]

use farthing_jepsen::check::{Report, Verdict, check};
use serde_json::{Value, json};

fn transfer(id: u64) -> Value {
    json!({"id": format!("{id:x}"), "debit": "1", "credit": "2", "amount": 1, "ledger": 1, "code": 1})
}

/// Judges unanswered requests of transfers 1 to 3, of which those that are `made` exist in the end, with these timestamps.
fn judge(requests: &[&[u64]], made: &[(u64, u64)]) -> Report {
    let account = |id: &str| json!({"id": id, "ledger": 1, "code": 1});
    let mut events = vec![
        json!({"type": "info", "process": "harness", "f": "run", "value": {"seed": 1, "command": "", "nodes": [1], "ready_within_ms": 1, "required": {}}}),
        json!({"type": "invoke", "process": 0, "f": "accounts", "value": [account("1"), account("2")]}),
        json!({"type": "ok", "process": 0, "f": "accounts", "value": [[0, 10], [0, 11]], "log_index": 1}),
    ];
    for (process, ids) in requests.iter().enumerate() {
        let items: Vec<Value> = ids.iter().copied().map(transfer).collect();
        events
            .push(json!({"type": "invoke", "process": process, "f": "transfers", "value": items}));
        events.push(json!({"type": "info", "process": process, "f": "transfers", "value": null}));
    }
    let stamped = |mut row: Value, timestamp: u64| {
        row["timestamp"] = timestamp.into();
        row
    };
    let mut accounts = [stamped(account("1"), 10), stamped(account("2"), 11)];
    accounts[0]["debits_posted"] = made.len().into();
    accounts[1]["credits_posted"] = made.len().into();
    let transfers = made.iter().map(|&(id, at)| stamped(transfer(id), at));
    let absent = (1..=3).filter(|id| made.iter().all(|it| it.0 != *id));
    let held = json!({
        "applied_index": 9, "part": 0, "parts": 1, "accounts": accounts,
        "transfers": transfers.collect::<Vec<_>>(),
        "absent": absent.map(|id| format!("{id:x}")).collect::<Vec<_>>(),
    });
    events.push(
        json!({"type": "info", "process": "harness", "f": "final-read", "value": held, "node": 1}),
    );

    let lines = events.into_iter().enumerate().map(|(index, mut event)| {
        event["index"] = index.into();
        event["time"] = (index * 1_000).into();
        format!("{event}\n")
    });
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, lines.collect::<String>()).unwrap();
    check(file.path()).unwrap()
}

#[test]
fn whichever_of_them_happened_is_found() {
    let requests: [&[u64]; 3] = [&[1, 2, 3], &[2], &[3]];
    for (made, happened) in [
        (&[(1, 100), (2, 101), (3, 102)][..], 1),
        (&[(2, 101)], 1),
        (&[(2, 101), (3, 200)], 2),
    ] {
        let report = judge(&requests, made);
        assert_eq!(report.verdict, Verdict::Ok, "{made:?}: {}", report.reason);
        assert_eq!(report.counts.info_happened, happened, "{made:?}");
    }
}

#[test]
fn what_none_of_them_explains_is_still_wrong() {
    for (requests, made) in [
        // In pieces, in part, and two at one tick.
        (
            &[&[1, 2, 3][..], &[2]][..],
            &[(1, 100), (2, 101), (3, 200)][..],
        ),
        (&[&[1, 2, 3], &[2]], &[(1, 100), (2, 101)]),
        (&[&[1, 2], &[3]], &[(1, 100), (2, 101), (3, 101)]),
    ] {
        assert_eq!(judge(requests, made).verdict, Verdict::Fail, "{made:?}");
    }
}
