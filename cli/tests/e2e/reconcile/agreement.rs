//! What agrees, and every change of it.

use serde_json::Value;

use super::{HEADER, bank, csv_of, items, reconcile, report, rows, write};

#[test]
fn a_statement_agrees_and_every_change_of_it_is_found() {
    let cluster = bank();
    let rows = rows(&cluster);
    assert_eq!(rows.len(), 7, "{rows:?}");
    let file = write(&cluster, "statement.csv", &csv_of(&rows));
    let (whole, status) = report(&cluster, &file, &["--items", "all"]);
    assert_eq!(
        (status, &whole["summary"]["agrees"]),
        (0, &true.into()),
        "{whole:#}"
    );
    assert_eq!(whole["summary"]["statement"]["credits"], "27.15");
    assert_eq!(whole["summary"]["ledger"]["debits"], "27.15");
    assert_eq!(whole["summary"]["ledger"]["credits"], "3.00");
    assert_eq!(whole["summary"]["proof"]["difference"], "0.00");
    assert!(
        items(&whole)
            .iter()
            .all(|item| item.starts_with("matched id: ")),
        "{whole:#}"
    );
    // The holds are no movements; the post is.
    let cut = &whole["cut"];
    assert_eq!((&cut["transfers"], &cut["settled"]), (&9.into(), &7.into()));
    assert!(cut["applied_index"].as_u64().unwrap() > 0);
    assert_eq!(
        (&whole["ledger"], &whole["format"]),
        (&840.into(), &"csv".into())
    );
    assert_eq!(whole["period"]["source"], "entries");
    let (short, _) = report(&cluster, &file, &[]);
    assert!(
        items(&short).is_empty(),
        "what is matched is listed when it is asked for"
    );

    // Without any name, by amount and time.
    let nameless: Vec<_> = rows
        .iter()
        .map(|[_, amount, time]| [String::new(), amount.clone(), time.clone()])
        .collect();
    let file = write(&cluster, "nameless.csv", &csv_of(&nameless));
    let (nameless, status) = report(&cluster, &file, &["--items", "matched"]);
    assert_eq!(status, 0, "{nameless:#}");
    assert_eq!(items(&nameless)[0], "matched amount_and_time: 2 = 11");

    // 12 is not in it, 13 and 14 are one entry, 20 is two, 15 is another amount, and one is the bank's own.
    let at = |index: usize| rows[index][2].clone();
    let text = format!(
        "{HEADER}11,12.50,EUR,{},\n13;14,3.25,EUR,{},\n20,-1.00,EUR,{},\n20,-2.00,EUR,{},\n15,0.45,EUR,{},\n\
         unknown,-8.00,EUR,{},fee\n32,4.00,EUR,{},\n",
        at(0),
        at(2),
        at(4),
        at(4),
        at(5),
        at(5),
        at(6),
    );
    let file = write(&cluster, "changed.csv", &text);
    let (changed, status) = report(&cluster, &file, &["--items", "all"]);
    assert_eq!(status, 1);
    assert_eq!(
        items(&changed),
        [
            "different id: 6 = 15",
            "missing : 7 = ",
            "extra : = 12".replace(": =", ":  =").as_str(),
            "matched id: 2 = 11",
            "matched group_by_id: 3 = 13 14",
            "matched group_by_id: 4 5 = 20",
            "matched id: 8 = 32",
        ]
    );
    let proof = &changed["summary"]["proof"];
    assert_eq!(
        [
            &proof["different"],
            &proof["missing"],
            &proof["extra"],
            &proof["difference"]
        ],
        ["0.05", "-8.00", "-7.00", "-14.95"]
    );
    let output = reconcile(&cluster, &file, &[]);
    let failure: Value = serde_json::from_slice(&output.stderr).unwrap();
    assert_eq!(failure["error"]["code"], "CHECK_FAILED");
    assert_eq!(
        failure["error"]["reason"],
        "1 different, 1 missing, 1 extra"
    );

    // For a person, and for a spreadsheet.
    let path = file.to_str().unwrap();
    let shown = cluster.run(["reconcile", "--account", "1", "--statement", path]);
    let shown = String::from_utf8(shown.stdout).unwrap();
    for words in [
        "different  id amount",
        "missing",
        "debit 7.00",
        "do not agree",
    ] {
        assert!(shown.contains(words), "{words}:\n{shown}");
    }
    let sheet = cluster.run([
        "-o",
        "csv",
        "reconcile",
        "--account",
        "1",
        "--statement",
        path,
    ]);
    let mut sheet = csv::Reader::from_reader(sheet.stdout.as_slice());
    let sheet: Vec<_> = sheet.records().map(Result::unwrap).collect();
    let sides: Vec<_> = sheet
        .iter()
        .map(|row| (&row[1], &row[3], &row[8]))
        .collect();
    assert_eq!(
        sides,
        [
            ("different", "statement", "0.45"),
            ("different", "ledger", "0.40"),
            ("missing", "statement", "8.00"),
            ("extra", "ledger", "7.00"),
        ]
    );
}

#[test]
fn the_period_says_what_must_be_in_a_statement() {
    let cluster = bank();
    let rows = rows(&cluster);
    // The last two are not in it, and the file does not say that it should have them.
    let file = write(&cluster, "early.csv", &csv_of(&rows[..5]));
    let refused = |file, side| {
        for window in ["0s", "24h"] {
            let output = reconcile(&cluster, file, &["--window", window]);
            let errors = String::from_utf8(output.stderr).unwrap();
            assert_eq!(output.status.code(), Some(5), "{errors}");
            assert!(
                errors.contains(side) && errors.contains("--month"),
                "{errors}"
            );
        }
    };
    refused(&file, "transfers after its last entry");
    // The end is excluded.
    let (early, status) = report(&cluster, &file, &["--items", "all", "--to", &rows[5][2]]);
    assert_eq!(status, 0, "{early:#}");
    assert_eq!(early["summary"]["proof"]["outside"], "-4.40");
    assert_eq!(early["summary"]["ledger"]["count"], 7);
    let (none, _) = report(&cluster, &file, &["--window", "0s", "--to", &rows[5][2]]);
    assert_eq!(
        none["summary"]["ledger"]["count"], 5,
        "nothing around the period is read"
    );
    // It is told that it should.
    let (told, status) = report(&cluster, &file, &["--to", "2100-01-01"]);
    assert_eq!(status, 1);
    assert_eq!(items(&told), ["extra :  = 15", "extra :  = 32"]);
    assert_eq!(told["period"]["source"], "entries");
    // The other way round: what is asked for begins later.
    let file = write(&cluster, "late.csv", &csv_of(&rows[2..]));
    refused(&file, "transfers before its first entry");
    let (late, status) = report(
        &cluster,
        &file,
        &["--from", &rows[2][2], "--to", "2100-01-01"],
    );
    assert_eq!(status, 0, "{late:#}");
    let (all, status) = report(&cluster, &file, &["--from", "2020-01-01"]);
    assert_eq!(status, 1);
    assert_eq!(items(&all), ["extra :  = 11", "extra :  = 12"]);
}
