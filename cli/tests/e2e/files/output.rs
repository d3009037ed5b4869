//! Text in CSV output stays text in a spreadsheet.

use serde_json::Value;

use super::{case, empty_ledger, reconcile};

fn column(csv: &[u8], name: &str) -> Vec<String> {
    let mut reader = csv::Reader::from_reader(csv);
    let index = reader
        .headers()
        .unwrap()
        .iter()
        .position(|it| it == name)
        .unwrap();
    reader
        .records()
        .map(|row| row.unwrap()[index].to_owned())
        .collect()
}

#[test]
fn text_is_escaped_in_csv_and_exact_in_raw_csv_and_json() {
    let cluster = empty_ledger();
    cluster.ok("account create --id 3 --ledger 978 --code 1".split(' '));
    cluster.ok("transfer create --debit 2 --credit 3 --amount 12.50".split(' '));
    cluster.ok("payout create --id 1 --from 3 --amount 12.50 --currency EUR --to =1+1 --to-account DE89370400440532013000".split(' '));
    let file = case("output-formulas.csv");
    let references = ["000123", "4000123456789012345", "12E4", "=2*21"];
    let descriptions = [
        "=1+1",
        "+49 30 1234",
        r#"=CONCATENATE("paid ","in full")"#,
        "@home Müller",
        "-5+3",
    ];
    for (format, prefix) in [("csv", "'"), ("csv-raw", "")] {
        let written = |text: &str| format!("{prefix}{text}");
        let csv = reconcile(&cluster, &file, &format!("-o {format}")).stdout;
        assert_eq!(column(&csv, "references")[..4], references.map(written));
        assert_eq!(column(&csv, "references")[4], "x");
        assert_eq!(column(&csv, "description"), descriptions.map(written));
        assert_eq!(
            column(&csv, "amount"),
            ["1.00", "2.00", "3.00", "4.00", "5.00"]
        );
        let payouts = cluster.ok(["-o", format, "payout", "list"]);
        assert_eq!(column(payouts.as_bytes(), "to"), [written("=1+1")]);
        assert_eq!(column(payouts.as_bytes(), "amount"), ["12.50"]);
    }
    let json: Value =
        serde_json::from_slice(&reconcile(&cluster, &file, "-o json").stdout).unwrap();
    assert_eq!(json["items"][0]["statement"][0]["description"], "=1+1");
}
