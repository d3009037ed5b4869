//! What cannot be compared.

use std::path::Path;

use super::{HEADER, bank, csv_of, reconcile, report, rows, write};

#[test]
fn what_cannot_be_compared_is_said_with_what_to_do() {
    let cluster = bank();
    let now = rows(&cluster)[0][2].clone();
    let good = write(&cluster, "good.csv", &csv_of(&rows(&cluster)));
    let wrong = |file: &Path, more: &[&str], status: i32, words: &[&str]| {
        let output = reconcile(&cluster, file, more);
        let errors = String::from_utf8(output.stderr).unwrap();
        assert_eq!(output.status.code(), Some(status), "{errors}");
        assert!(output.stdout.is_empty(), "nothing is answered");
        for words in words {
            assert!(errors.contains(words), "{words}: {errors}");
        }
    };
    let of = |name: &str, text: &str| write(&cluster, name, text);
    wrong(
        &cluster.path().join("no.csv"),
        &[],
        2,
        &["NOT_FOUND", "no.csv does not exist"],
    );
    let text = format!(
        "{HEADER}11,12.50,EUR,{now},\n12,7.00,EUR,{now},\"open\n13,1.00,EUR,{now},\"shut\"\n"
    );
    wrong(
        &of("quote.csv", &text),
        &[],
        5,
        &["BAD_INPUT", "line 3, entry 2: quote not closed"],
    );
    wrong(
        &of("columns.csv", "reference;sum\n1;2\n"),
        &[],
        5,
        &["no such column", "--reference-column", "--delimiter"],
    );
    let text = format!("{HEADER}11,12.505,EUR,{now},\n");
    wrong(
        &of("scale.csv", &text),
        &[],
        5,
        &["line 2", "not an amount at scale 2", "ledger list"],
    );
    let text = format!("{HEADER}11,12.50,USD,{now},\n");
    let dollars = of("dollars.csv", &text);
    wrong(
        &dollars,
        &[],
        5,
        &["every entry is in USD, and none in EUR", "--currency"],
    );
    wrong(
        &dollars,
        &["--skip-other-currencies"],
        5,
        &["other currencies"],
    );
    wrong(
        &of("empty.csv", HEADER),
        &[],
        5,
        &["no entries", "--from and --to"],
    );
    wrong(
        &of("times.csv", "id,amount\n11,12.50\n"),
        &[
            "--time-column",
            "",
            "--currency-column",
            "",
            "--description-column",
            "",
        ],
        5,
        &["have no times", "--from"],
    );
    wrong(
        &of("not.xml", "<html><body>Sorry</body></html>"),
        &[],
        5,
        &["not a camt.053"],
    );
    wrong(
        &good,
        &["--from", "2100-01-01"],
        2,
        &["USAGE", "is after its end"],
    );
    wrong(
        &good,
        &["--entries-max", "5"],
        5,
        &["more than 5", "--entries-max"],
    );
    wrong(
        &good,
        &["--delimiter", "\u{2019}"],
        2,
        &["not an ASCII character"],
    );
    let one = of("one.csv", &format!("{HEADER}11,12.50,EUR,{now},\n"));
    wrong(
        &one,
        &["--entries-max", "5"],
        2,
        &["more than 5 settled transfers", "shorten the period"],
    );
    let unknown = [
        "reconcile",
        "--account",
        "77",
        "--statement",
        good.to_str().unwrap(),
    ];
    let output = cluster.run(unknown);
    assert_eq!(output.status.code(), Some(2));
    let errors = String::from_utf8(output.stderr).unwrap();
    assert!(
        errors.contains("[NOT_FOUND]") && errors.contains("account list"),
        "{errors}"
    );

    // Of another account, nothing fits, and that is an answer.
    let output = reconcile(&cluster, &good, &["--account", "101"]);
    assert_eq!(output.status.code(), Some(2), "an account is given once");
    // A time in which nothing happened here.
    let text = format!("{HEADER}11,12.50,EUR,2020-01-01,\n");
    let (_, status) = report(&cluster, &of("early.csv", &text), &[]);
    assert_eq!(status, 1);
    let output = reconcile(&cluster, &of("early.csv", &text), &[]);
    let errors = String::from_utf8(output.stderr).unwrap();
    assert!(
        errors.contains("no settled transfers around 2020-01-01"),
        "{errors}"
    );
}
