//! The balances and ledgers that refunds, currencies and exponents lead to.

use serde_json::Value;

use super::super::billing::{ask, fails};
use super::super::support::Cluster;
use super::{HEADER, booked, one_node};

/// Writes the header and `rest`, and returns the command that imports them.
fn import(cluster: &Cluster, rest: &str, flags: &str) -> String {
    let file = cluster.path().join("rows.csv");
    std::fs::write(&file, format!("{HEADER}{rest}\n")).unwrap();
    format!("import {} {flags}", file.display())
}

fn account(cluster: &Cluster, reference: &str) -> Value {
    ask(cluster, &format!("account get {reference}"))[0].take()
}

#[test]
fn a_refund_reduces_what_its_payer_was_billed() {
    for (mode, sign) in [
        ("", ""),
        (" --original-times", "-"),
        (" --named-accounts", ""),
    ] {
        let it = &one_node();
        if mode == " --named-accounts" {
            it.open_ledger("840", "USD");
            ask(it, "account create --ledger 840 shop --code 20");
        }
        // The refund comes first, so it opens the accounts.
        let refund = format!("\n2,2026-03-05,ann,shop,{sign}10,Refund");
        let charge = "\n1,2026-03-04,ann,shop,30,charge";
        let rows = format!(",type{refund}{charge}");
        fails(
            it,
            &import(it, &rows, &format!("--skip-bad{mode}")),
            5,
            "--refund-type",
        );
        assert_eq!(booked(it), 0);
        let flags = format!("--refund-type refund{mode}");
        assert_eq!(ask(it, &import(it, &rows, &flags))["created"], 2);
        let sorted = format!(",type{charge}{refund}");
        assert_eq!(ask(it, &import(it, &sorted, &flags))["existed"], 2);
        let renumbered = format!(",type{}", refund.replacen('2', "x", 1));
        fails(it, &import(it, &renumbered, &flags), 1, "looks like a copy");

        let transfers = ask(it, "transfer list");
        let charge = transfers
            .as_array()
            .unwrap()
            .iter()
            .find(|row| row["amount"] == "30.00");
        for (side, code, balance) in [
            ("debit_account_id", 10, "-20.00"),
            ("credit_account_id", 20, "20.00"),
        ] {
            let found = account(it, charge.unwrap()[side].as_str().unwrap());
            assert_eq!(
                (&found["code"], &found["balance"]),
                (&code.into(), &balance.into())
            );
        }
    }
}

#[test]
fn a_currency_selects_its_ledger_and_scale() {
    let it = &one_node();
    ask(it, "ledger create 124 --currency CAD --scale 6");
    let rows = "\n1,2026-03-04,ann,shop,7.5e-05";
    ask(it, &import(it, rows, "--currency CAD --named-accounts"));
    assert_eq!(account(it, "shop")["balance"], "0.000075");
    assert_eq!(ask(it, "ledger list").as_array().unwrap().len(), 1);
    let rounded = "\n2,2026-03-05,ann,shop,1.23457E+11";
    fails(it, &import(it, rounded, "--currency CAD"), 5, "spreadsheet");

    // Release 0.4.0 left such a second ledger.
    ask(it, "ledger create 840 --currency CAD --scale 2");
    fails(it, &import(it, rows, "--currency CAD"), 2, "--ledger");
    assert_eq!(ask(it, &import(it, rows, "--ledger 124"))["created"], 0);
    assert_eq!(booked(it), 1);
}
