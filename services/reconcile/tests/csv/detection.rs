//! Exports read without a column mapping.

use farthing_reconcile::csv::{TableOptions, read_table};
use farthing_reconcile::{Reading, Statement};

use crate::common::{CREDIT, DEBIT};
use crate::csv::movements;

pub(super) fn read(text: &str) -> Result<(Statement, String), String> {
    let reading = Reading {
        currency: Some("EUR".to_owned()),
        ..Reading::new(2)
    };
    let (statement, detected) = read_table(text.as_bytes(), &TableOptions::default(), &reading)
        .map_err(|error| error.to_string())?;
    Ok((statement, detected.notes().join("\n")))
}

#[test]
fn usual_layouts_give_the_same_entries_and_say_how() {
    for (text, note) in [
        (
            "Date,Description,Amount\n2026-04-01,Opening Balance,5000\n2026-04-03,Rent,-1250\n2026-04-03,Opening balance bonus,7\n",
            "skipped line 2",
        ),
        (
            "Date,Amount,Balance\nPosted\n,,9.00\n2026-04-03,'-1250,\n2026-04-03,7,\n",
            "skipped line 3",
        ),
        (
            "Date,Amount,State\n2026-04-03,-1250,COMPLETED\n,5,PENDING\n2026-04-03,6,PENDING\n2026-04-03,7,COMPLETED\n",
            "no money moved: 2",
        ),
        (
            "Date,Paid out,Paid in\n03/04/2026,\"1,250\",\n13/04/2026,,€7.00\n",
            "day-month-year",
        ),
        (
            "Konto;1\nBuchungstag;Soll;Haben\n13.04.2026;-1.250;\n13.04.2026;;7,00\n",
            "skipped line 1",
        ),
        (
            "Datum,Af Bij,Bedrag (EUR)\n20260403,Af,1250\n20260413,Bij,7\n",
            "direction `Af Bij`",
        ),
        (
            "Date,Type,Amount\n2026-04-03,Debit,1250\n2026-04-13,Credit,-7\n",
            "positive is debit",
        ),
        (
            "Date,Time,Gross,Fee,Net\n4/3/2026,09:00:00,-1250,0,-1250\n4/13/2026,09:00:00,7,0,7\n",
            "`Fee` is not read",
        ),
        (
            "id,Created (UTC),Amount,Status\na,2026-04-03 09:00,-1250,Paid\nb,2026-04-03 09:00,7,Failed\nc,2026-04-03 09:01,7,Paid\n",
            "no money moved: 1",
        ),
    ] {
        let (statement, notes) = read(text).unwrap();
        assert_eq!(
            movements(&statement),
            [(DEBIT, 125_000), (CREDIT, 700)],
            "{text}"
        );
        assert!(notes.contains(note), "{notes}");
    }
}

#[test]
fn a_category_does_not_change_a_standard_file() {
    let (statement, notes) =
        read("id,time,amount,currency,description,type,status\n1,2026-04-03,7,EUR,,debit,booked\n")
            .unwrap();
    assert_eq!(
        (movements(&statement), notes.as_str()),
        (vec![(CREDIT, 700)], "")
    );
}

#[test]
fn a_currency_in_a_cell_or_a_name_is_kept() {
    for text in [
        "Date,Amount\n2026-04-03,7 USD\n",
        "Date,Amount (USD)\n2026-04-03,7\n",
    ] {
        assert_eq!(read(text).unwrap().0.entry(0).currency(), Some("USD"));
    }
}

#[test]
fn doubtful_values_are_refused() {
    for (text, expected) in [
        (
            "id,Date,Text,Amount,Balance\nT1,2026-04-03,Sale,,9.00\n",
            "`Amount`",
        ),
        (
            "Date,Amount,Transfer Status\n2026-04-03,7,failed\n",
            "`Transfer Status`: \"failed\" marks",
        ),
        (
            "Date,Amount,Status,paid\n2026-04-03,7,posted,no\n",
            "`paid`: \"no\" marks",
        ),
        (
            "Date,Amount,Status\n2026-04-03,7,\n",
            "moved money: '' (empty)",
        ),
        ("Date,Amount,TimeZone\n2026-04-03,7,PST\n", "`TimeZone`"),
        ("Date,Card,Amount\n2026-04-03,1234,7\n", "may be a charge"),
        (
            "Date,Amount,Balance\n2026-04-03,,9.00\n",
            "the amount is empty",
        ),
        (
            "Date,Amount\n2026-04-03,$7\n",
            "\"$7\" is not an amount in EUR",
        ),
        (
            "Date;Amount\n2026-04-03;2.000\n",
            "line 2, `Amount`: \"2.000\" is ambiguous",
        ),
        (
            "Date,Gross,Fee,Net\n2026-04-03,7,-1,6\n",
            "line 2, `Fee`: no balance shows",
        ),
        (
            "Date,Type,Amount\n2026-04-03,Sale,30\n2026-04-03,Refund,10\n",
            "line 3, `Amount`: \"10\" is ambiguous",
        ),
        (
            "Date,Amount,Balance\n2026-04-03,7,9x\n",
            "unreadable balance",
        ),
        (
            "Date,Amount\n2026-04-03,1.23457E+11\n",
            "spreadsheet rounds",
        ),
        ("Date,Amount\n03/04/2026,7\n", "is ambiguous"),
        (
            "Date,Amount,Type\n2026-04-03,7,debit\n2026-04-03,7,cheque\n",
            "neither debit",
        ),
    ] {
        let message = read(text).unwrap_err();
        assert!(message.contains(expected), "{message}");
    }
}

#[test]
fn another_currency_is_noticed_under_any_header() {
    let currency = |columns: &str, cells: &str| {
        let (statement, _) =
            read(&format!("Date,Amount,{columns}\n2026-04-03,7,{cells}\n")).unwrap();
        statement.entry(0).currency().map(str::to_owned)
    };
    assert_eq!(currency("Unit", "USD").as_deref(), Some("USD"));
    assert_eq!(currency("Original,Unit", "USD,EUR"), None);
    assert_eq!(currency("Channel", "POS"), None);
}
