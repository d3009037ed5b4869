//! Keys, contradicting references and balances.

use farthing_ledger::Balances;
use farthing_reconcile::csv::{TableOptions, read_table};
use farthing_reconcile::{LedgerEntry, Options, Reading, References, reconcile, reconcile_with};
use proptest::prelude::*;

use super::check;
use super::common::{cases, line, shape, statement, transfer};

fn deposit(id: u128, user_data_64: u64, hour: i64) -> LedgerEntry {
    LedgerEntry {
        user_data_64,
        ..transfer(id, 2_500, hour)
    }
}

#[test]
fn numbers_of_one_scheme_contradict_each_other() {
    let ledger = [deposit(1, 7731, 0), deposit(2, 7732, 1)];
    let lines = |references: [&str; 2]| references.map(|text| line(text, 2_500, 0));
    check(
        &lines(["7731", "7731"]),
        &ledger,
        &["different/user_data_64: 1 2 = 1", "extra:  = 2"],
    );
    check(
        &lines(["7731", "10000"]),
        &ledger,
        &[
            "missing: 2 = ",
            "extra:  = 2",
            "matched/user_data_64: 1 = 1",
        ],
    );
    check(
        &lines(["1", "3"]),
        &ledger,
        &["missing: 2 = ", "extra:  = 2", "matched/id: 1 = 1"],
    );
    check(
        &[line("7733", 2_500, 0)],
        &ledger[..1],
        &["missing: 1 = ", "extra:  = 1"],
    );
    // A bank's own number contradicts nothing.
    check(
        &lines(["7731", "20260131004"]),
        &ledger,
        &[
            "matched/user_data_64: 1 = 1",
            "matched/amount_and_time: 2 = 2",
        ],
    );
}

#[test]
fn a_sum_respects_references() {
    let ledger = [
        deposit(1, 7731, 0),
        LedgerEntry {
            amount: 1_001,
            ..deposit(2, 7732, 1)
        },
    ];
    check(
        &[line("BATCH-1", 3_501, 2)],
        &ledger,
        &["matched/sum_of_days: 1 = 1 2"],
    );
    check(
        &[line("7733", 3_501, 2)],
        &ledger,
        &["missing: 1 = ", "extra:  = 1", "extra:  = 2"],
    );
}

#[test]
fn keys_match_in_words_and_in_another_case() {
    let ledger = [
        transfer(1, 970, 0),
        transfer(2, 30, 0),
        transfer(3, 1_000, 0),
    ];
    let mut references = References::new();
    for (id, key) in [(1, "inv-1"), (2, "inv-1"), (3, "inv-2")] {
        references.add_key(id, key);
    }
    let file = "id,time,amount,currency,description\nB7,2026-03-01,10,,Paid (INV-1).\ninv-2,2026-03-01,10,,After inv-1\n";
    let (statement, _) =
        read_table(file.as_bytes(), &TableOptions::default(), &Reading::new(2)).unwrap();
    let report = reconcile_with(
        &statement,
        &ledger,
        &references,
        &Options::default(),
        |_| None,
    )
    .unwrap();
    assert_eq!(
        shape(&report),
        ["matched/group_by_id: 1 = 1 2", "matched/id: 2 = 3"]
    );
}

#[test]
fn transfers_across_the_ends_of_the_period_leave_the_balances_equal() {
    let file = "id,date,amount,balance\n2,2026-01-31,2,103\n3,2026-01-31,4,107\n";
    let (statement, _) =
        read_table(file.as_bytes(), &TableOptions::default(), &Reading::new(2)).unwrap();
    let ledger = [
        transfer(1, 100, -20),
        transfer(2, 200, -15),
        transfer(3, 400, 15),
        transfer(4, 800, 20),
    ];
    let options = Options {
        period: Some(statement.entry(0).span()),
        ..Options::default()
    };
    for (debits_posted, difference) in [(10_000, "0.00"), (10_001, "-0.01")] {
        let mut report = reconcile(&statement, &ledger, &options).unwrap();
        let checks = report.compare_balances(Balances {
            debits_posted,
            ..Balances::default()
        });
        let found: Vec<_> = checks
            .iter()
            .map(|check| check.difference.to_string())
            .collect();
        assert_eq!(found, [difference; 2]);
        assert_eq!(report.agrees(), difference == "0.00");
    }
}

proptest! {
    #![proptest_config(cases("PROPERTY_CASES", 1_000))]

    #[test]
    fn equal_amounts_agree_exactly_when_the_references_do(
        pairs in prop::collection::vec((71_u64..74, 71_u64..74), 1..6),
        source in 0..3,
    ) {
        let (mut stated, mut booked): (Vec<_>, Vec<_>) = pairs.into_iter().unzip();
        let text = |number| format!("{}{number}", if source == 0 { "" } else { "INV-" });
        let lines: Vec<_> = stated.iter().map(|number| line(&text(*number), 2_500, 0)).collect();
        let (mut ledger, mut references) = (Vec::new(), References::new());
        for (id, number) in (1..).zip(&booked) {
            ledger.push(deposit(id, if source == 0 { *number } else { 0 }, 0));
            match source {
                1 => references.add_key(id, &text(*number)),
                2 => references.add_metadata(id, &text(*number)),
                _ => {}
            }
        }
        let statement = statement(&lines);
        let report = reconcile_with(&statement, &ledger, &references, &Options::default(), |_| None).unwrap();
        stated.sort_unstable();
        booked.sort_unstable();
        prop_assert_eq!(report.agrees(), stated == booked);
    }
}
