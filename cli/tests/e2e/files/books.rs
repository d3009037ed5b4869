//! Statements that must not agree with the books, although their amounts fit.

use chrono::{DateTime, NaiveDate};
use serde_json::{Value, json};

use super::{Cluster, assert_says, empty_ledger, reconcile};

const HEADER: &str = "id,time,amount,currency,description";

struct Books {
    cluster: Cluster,
    day: NaiveDate,
}

impl Books {
    /// One plain deposit of 25.00 for each set of flags.
    fn with(deposits: &[&str]) -> Self {
        Self::booked_by("transfer create", deposits)
    }

    fn booked_by(command: &str, deposits: &[&str]) -> Self {
        let cluster = empty_ledger();
        for flags in deposits {
            cluster.ok(
                format!("{command} --debit 1 --credit 2 --amount 25 --code 1 {flags}").split(' '),
            );
        }
        let booked = cluster.json(["account", "history", "1"])[0]["timestamp"].as_i64();
        Self {
            cluster,
            day: DateTime::from_timestamp_nanos(booked.unwrap()).date_naive(),
        }
    }

    /// Both `text` and `flags` may have `strftime` fields for the day of the deposits.
    #[track_caller]
    fn check(&self, text: &str, flags: &str, status: i32, phrases: &[&str]) -> Value {
        let file = self.cluster.path().join("statement");
        std::fs::write(&file, self.day.format(text).to_string()).unwrap();
        let output = reconcile(
            &self.cluster,
            &file,
            &format!("-o json {}", self.day.format(flags)),
        );
        assert_says(&output, status, phrases);
        serde_json::from_slice(&output.stdout).unwrap_or_default()
    }
}

fn listing(references: &[&str]) -> String {
    references.iter().fold(format!("{HEADER}\n"), |text, id| {
        text + id + ",%F,25.00,EUR,Sale\n"
    })
}

#[test]
fn repeated_and_unknown_references_are_found_in_every_source() {
    let books = Books::booked_by(
        "transaction create",
        &[
            "--user-data-64 7731 --key INV-1 --metadata order=A1",
            "--user-data-64 7732 --key INV-2 --metadata order=A2",
        ],
    );
    for ([first, second, unknown], flags) in [
        (["7731", "7732", "7733"], ""),
        (["INV-1", "INV-2", "INV-3"], ""),
        (["A1", "A2", "A3"], "--match-metadata order"),
    ] {
        books.check(&listing(&[second, first]), flags, 0, &[]);
        books.check(
            &listing(&[first, unknown]),
            flags,
            1,
            &["1 missing, 1 extra", "other references"],
        );
        let report = books.check(
            &listing(&[first, first]),
            flags,
            1,
            &["1 different, 1 extra"],
        );
        assert_eq!(report["items"][0]["reasons"], json!(["amount", "repeated"]));
        let extra = &report["items"][1];
        let id = extra["ledger"][0]["id"].as_str().unwrap();
        assert_eq!(extra["ledger_references"][id][0], "INV-2");
    }
    books.check(
        &listing(&["7731", "7732"]),
        "--match-metadata ordre",
        2,
        &["no transfer of the period has"],
    );
    books.check(
        "Date,Description,Amount,Balance\n%F,a,25.00,25.00\n%F,b,25.00,10.00\n",
        "",
        1,
        &["40.00 is unexplained"],
    );
}

#[test]
fn another_identity_gets_no_agreement_from_keys_that_it_cannot_read() {
    let books = Books::booked_by(
        "transaction create",
        &["--key INV-1 --metadata invoice=INV-1", "--key INV-2"],
    );
    for command in [
        "cert client auditor",
        "role set auditor read",
        "role assign client/auditor auditor --key-space audit",
    ] {
        books.cluster.ok(command.split(' '));
    }
    let identity = format!(
        "--identity {}",
        books
            .cluster
            .way()
            .identity
            .unwrap()
            .with_file_name("client-auditor")
            .display()
    );
    for second in ["INV-1", "INV-3"] {
        books.check(
            &listing(&["INV-1", second]),
            &identity,
            1,
            &["2 ambiguous", "only the sender"],
        );
    }
    books.check(
        &listing(&["INV-1", "INV-1"]),
        &format!("{identity} --match-metadata invoice"),
        1,
        &["1 different, 1 extra"],
    );
    books.check(
        &listing(&["B-1", "B-2"]),
        &format!("{identity} --ignore-keys"),
        0,
        &[],
    );
    books.check(&listing(&["", ""]), &identity, 0, &[]);
}

#[test]
fn a_capture_has_the_key_of_its_hold() {
    let books = Books::booked_by("hold create", &["--key INV-1"]);
    let history = books.cluster.json(["account", "history", "1"]);
    books.cluster.ok([
        "hold",
        "capture",
        "--key",
        "INV-1-capture",
        history[0]["id"].as_str().unwrap(),
    ]);
    let report = books.check(&listing(&["INV-1"]), "--items all", 0, &[]);
    assert_eq!(report["items"][0]["rule"], "id");
}

#[test]
fn statuses_balances_and_periods_decide_the_verdict() {
    let books = Books::with(&["--user-data-64 5"]);
    books.check(&listing(&["BANK-9"]), "", 0, &[]);
    let with_status = |status| format!("{HEADER},status\n5,%F,25.00,EUR,Sale,{status}\n");
    for status in ["failed", "Rejected", "Voided", "Vorgemerkt", "pending"] {
        books.check(
            &with_status(status),
            "",
            1,
            &["1 extra", "no money moved: 1"],
        );
    }
    books.check(
        &with_status("Held"),
        "",
        5,
        &["moved money: Held", "--include-statuses"],
    );
    books.check(&with_status("Held"), "--include-statuses held", 0, &[]);
    books.check(
        &with_status("pending"),
        "--include-statuses pending",
        0,
        &[],
    );
    let result = with_status("failed").replace("status", "result");
    books.check(&result, "", 5, &["`result`", "--status-column"]);
    books.check(&result, "--status-column result", 1, &["1 extra"]);
    books.check(&result, "--ignore-column result", 0, &[]);
    books.check(
        &with_status("Held"),
        "--skip-statuses held",
        1,
        &["1 extra"],
    );
    books.check(
        "Date,Debit,Credit\n%F,-25.00,\n",
        "--debits-are-positive",
        0,
        &[],
    );

    let mt940 = |opening: u32| {
        format!(
            ":20:S1\n:25:1\n:28C:1/1\n:60F:C%y%m%dEUR{opening},00\n:61:%y%m%dC25,00NTRF5\n:62F:C%y%m%dEUR{},00\n-\n",
            opening + 25
        )
    };
    books.check(&mt940(0), "", 0, &[]);
    books.check(&mt940(9_000), "--ignore-balances", 0, &[]);
    let report = books.check(
        &mt940(9_000),
        "",
        1,
        &["opening balances differ by 9000.00"],
    );
    assert_eq!(report["summary"]["agrees"], false);
    assert_eq!(
        report["balances"][1],
        json!({"kind": "closing", "statement": "9025.00", "ledger": "25.00", "difference": "9000.00", "passed": false})
    );
    // The deposit is long before this period, so it is part of the opening balance.
    let report = books.check(
        "Date,Amount,Balance\n2200-01-01,1,26\n",
        "",
        1,
        &["1 missing"],
    );
    assert_eq!(report["balances"][0]["passed"], true);

    books.check(
        "Date,Description,Amount,Balance\n2020-01-01,a,1,1\n%F,Closing balance,,1\n",
        "",
        1,
        &["1 extra", "closing balances differ by -24.00"],
    );
    books.check("Date,Amount,Balance\n%F,25,2.5E1\n", "", 0, &[]);
    books.check(
        "Date,Amount,Balance\n%F,25,25x\n",
        "",
        5,
        &["--balance-column"],
    );
    let fee = "Date,Gross,Fee,Net\n%F,26,1,25\n";
    books.check(fee, "", 5, &["--amount-column"]);
    books.check(fee, "--amount-column net", 0, &[]);

    // The account never has the opening balance on that day.
    let unclear = ":20:S1\n:25:1\n:28C:1/1\n:60F:C%y%m%dEUR7,00\n:62F:C791231EUR7,00\n-\n";
    books.check(unclear, "--ignore-balances", 5, &["--from"]);
    books.check(unclear, "--ignore-balances --from %F", 1, &["1 extra"]);

    let empty = listing(&[]);
    books.check(&empty, "--from %F --to %F", 1, &["1 extra"]);
    books.check(&empty, "--from 0 --to %FT00:00:00Z", 0, &[]);
    let days = books.check(
        &empty,
        "--from 2024-02-01 --to 2024-02-29 --utc-offset +01:00",
        0,
        &[],
    );
    let midnight = "<OFX><STMTRS><BANKTRANLIST><DTSTART>20240201000000<DTEND>20240301000000</BANKTRANLIST></STMTRS></OFX>";
    let stated = books.check(midnight, "--utc-offset +01:00", 0, &[]);
    books.check(&empty, "--month %Y-%m", 1, &["1 extra"]);
    let report = books.check(&empty, "--month 2024-02 --utc-offset +01:00", 0, &[]);
    assert_eq!(days["period"], report["period"]);
    assert_eq!(stated["period"]["to"], report["period"]["to"]);
    assert_eq!(report["period"]["from"], "2024-01-31T23:00:00Z");
    assert_eq!(report["period"]["to"], "2024-02-29T22:59:59.999999999Z");
    books.check(&empty, "--month 2024-13", 2, &["expected a month"]);
    books.check(
        &listing(&["5"]),
        "--month 2024-02",
        5,
        &["no entry in the period"],
    );
    books.check(midnight, "--month 2024-03", 5, &["no entry in the period"]);

    // The clocks change on 31 March.
    let local =
        "Date,Amount,tz\n2024-03-01 12:00,1,CET\n2024-03-31 12:00,2,CEST\n2024-03-31,3,CET\n";
    books.check(local, "--month 2024-03", 5, &["--time-zone"]);
    let flags = "--from 2024-03 --to 2024-03 --time-zone Europe/Berlin";
    let report = books.check(local, flags, 1, &["3 missing"]);
    assert_eq!(report["period"]["from"], "2024-02-29T23:00:00Z");
    assert_eq!(report["period"]["to"], "2024-03-31T21:59:59.999999999Z");
    assert_eq!(
        [0, 1, 2].map(|item| report["items"][item]["statement"][0]["time"]
            .as_str()
            .unwrap()),
        ["2024-03-01T11:00:00Z", "2024-03-31T10:00:00Z", "2024-03-31"]
    );
}
