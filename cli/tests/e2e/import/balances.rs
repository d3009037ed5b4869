//! Imports of opening balances, seen through the other commands.

use serde_json::{Value, json};

use super::super::billing::{ask, fails};
use super::super::support::Cluster;
use super::{booked, one_node};

const FILE: &str = "account,balance,credit,credit_payees,credit_expires_at,overdraft_limit,monthly_limit,monthly_spent
users:007,1234.50000015,,,,,50,12.5
users:8,-40,3,revenue,2099-01-31,10,50,
users:9,0,,,,,,";

fn with_ledger() -> Cluster {
    let cluster = one_node();
    ask(&cluster, "ledger create 840 --currency USD --scale 9");
    ask(&cluster, "account create revenue --ledger USD");
    cluster
}

/// Writes a file, and returns the command that imports it.
fn import(cluster: &Cluster, text: &str, flags: &str) -> String {
    let file = cluster.path().join("balances.csv");
    std::fs::write(&file, text).unwrap();
    let command = format!("import {} --balances {flags}", file.display());
    command.trim_end().to_owned()
}

fn wallet(cluster: &Cluster, name: &str) -> Value {
    let wallet = ask(cluster, &format!("wallet get {name}"));
    json!([wallet["cash"], wallet["credit"], wallet["overdraft_limit"]])
}

/// The amount and counter of the wallet's only limit.
fn limit(cluster: &Cluster, name: &str) -> Value {
    let limits = ask(cluster, &format!("limit list {name}"));
    let limit = &limits["limits"][0];
    json!([limit["amount"], limit["spent"]])
}

#[test]
fn debts_credit_and_limits_are_booked_once_and_add_up() {
    let it = &with_ledger();
    let preview = ask(it, &import(it, FILE, "--dry-run"));
    assert_eq!((&preview["new"], booked(it)), (&json!(3), 0));
    let flags = "--total 1194.50000015 --credit-total 3";
    let report = ask(it, &import(it, FILE, flags));
    let sums = json!({"rows": 3, "cash": "1234.500000150", "debt": "40.000000000", "balance": "1194.500000150", "credit": "3.000000000"});
    assert_eq!((&report["file"], &report["booked"]), (&sums, &sums));
    assert_eq!(report["opening_account_balance"], "-1197.500000150");
    let debtor = json!(["-40.000000000", "3.000000000", "10.000000000"]);
    assert_eq!(wallet(it, "users:8"), debtor);
    assert_eq!(limit(it, "users:8"), json!(["50.000000000", "0.000000000"]));

    // A repeat undoes nothing that has happened since, however a spreadsheet has saved the file.
    let charge = "transaction create --key 1 --debit users:007 --credit revenue --amount 1";
    ask(it, charge);
    ask(it, "account update users:8 --overdraft-limit 20");
    let saved = "\u{feff}Balance;Account;Monthly Limit;Monthly Spent;Overdraft Limit;Credit;Credit Payees;Credit Expires At\r
0,00;users:9;;;;0;;\r
(40,00);users:8;50;;10;3,00;revenue;31.01.2099\r
1.234,50000015;users:007;50;12,50;;;;\r
1.194,50000015;Total;;;;;;\r\n";
    let report = ask(it, &import(it, saved, ""));
    assert_eq!((&report["existing"], &report["booked"]), (&json!(3), &sums));
    assert_eq!(booked(it), 5);
    assert_eq!(limit(it, "users:007")[1], "13.500000000");
    assert_eq!(wallet(it, "users:8")[2], "20.000000000");

    let changed = format!("{}\nusers:10,1,,,,,,", FILE.replace("-40,3", "-41,3"));
    let was = "line 3: users:8 was imported before: `balance` was -40.000000000, now -41.000000000";
    fails(it, &import(it, &changed, ""), 1, was);
    let unpadded = import(it, &FILE.replace("007", "7"), "");
    fails(it, &unpadded, 1, "users:7 may be the account users:007");
    let elsewhere = import(it, FILE, "--opening-account equity");
    fails(it, &elsewhere, 1, "booked from opening-balances");
    assert_eq!(booked(it), 5);
    let report = ask(it, &import(it, &changed, "--skip-changed"));
    assert_eq!((&report["changed"], booked(it)), (&json!(1), 6));
}

#[test]
fn an_import_that_a_role_stops_is_resumed() {
    let it = &with_ledger();
    it.ok(["cert", "client", "billing"]);
    it.ok("role set billing read,transfer,open_accounts,record_debt".split(' '));
    it.ok("role assign client/billing billing".split(' '));
    let identity = it.path().join("cluster/certs/client-billing");
    let command = import(it, FILE, "");
    let limited = format!("--identity {} {command}", identity.display());
    fails(it, &limited, 3, "it needs `manage_wallets`");
    assert_eq!(booked(it), 3);
    assert_eq!(ask(it, &command)["booked"]["credit"], "3.000000000");
    assert_eq!(booked(it), 4);
    assert_eq!(limit(it, "users:007")[1], "12.500000000");
}

#[test]
fn columns_are_mapped_and_existing_accounts_are_kept() {
    let it = &with_ledger();
    ask(it, "wallet create users:1 --ledger USD");
    ask(it, "account create users:2 --ledger USD");
    let top_up = "transaction create --key 1 --debit revenue --credit users:1 --amount 1";
    ask(it, top_up);
    let text = "id,email,cents,credit,overdraft_limit\n1,a@example.com,250,100,500\n2,,-5,,";
    let flags = "--column account=id --column balance=cents --implied-decimals 2 --account-prefix users: \
        --ignore-column email --credit-payee revenue: --add-to-existing";
    let report = ask(it, &import(it, text, flags));
    assert_eq!(report["booked"]["balance"], "2.450000000");
    let expected = json!(["3.500000000", "1.000000000", "5.000000000"]);
    assert_eq!(wallet(it, "users:1"), expected);
}

#[test]
fn a_faulty_file_writes_nothing() {
    let it = &with_ledger();
    for command in [
        "wallet create limited --ledger USD",
        "limit set limited --amount 5 --per day",
        "wallet create used --ledger USD",
        "transaction create --key 1 --debit revenue --credit used --amount 1",
    ] {
        ask(it, command);
    }
    // The further columns, the further rows, the flags, the exit status and the message.
    let cases = "\
        | b,|| 5 | line 3: the balance is empty
        | a,1 || 5 | a is also on line 2
        | u:1,2 / u:01,3 || 5 | u:01 may be u:1
        | NULL,1 || 5 | stands for a missing value
        | 42,1 || 5 | --account-prefix
        | b,0.0000000001 || 5 | more decimals
        | b,5 EUR || 5 | is not in USD
        | opening-balances,1 || 5 | is the opening account
        | b,2 / Total,4 || 1 | does not have the sum of the balances, 3.000000000
        | Subtotal,1 / b,5 || 5 | seems to sum other rows
        | b,2 / Somme,3 || 5 | has the sum of the other rows
        | b,-3 | --total -3 | 1 | is -2.000000000, but --total is -3.000000000
        | b,2 | --credit-total 1 | 1 | but --credit-total is 1.000000000
        | b,2 | --named-accounts | 2 | cannot be used with
        | b,2 | --currency EUR | 2 | there is no ledger
        | b,2 | --opening-account used | 1 | has a balance limit
        | used,1 || 1 | already has transfers
        | limited,-1 || 1 | would count against its spending limits
        ,side | b,2,DR || 5 | unknown columns: side
        ,monthly_spent | b,2,1 || 5 | needs the column `monthly_limit`
        ,daily_limit | b,2,-1 || 5 | is negative
        ,currency | b,2,EUR || 5 | is not the currency of the ledger
        ,credit | b,2,1 || 5 | credit needs the accounts that it may pay
        ,credit | b,2,1 | --credit-payee sales | 1 | sales is no open account
        ,credit | u:1,2,1 | --credit-payee u: | 1 | covers the wallet itself
        ,credit,credit_expires_at | b,2,1,2020-01-31 | --credit-payee revenue | 1 | expired at 2020-01-31";
    for case in cases.lines() {
        let [columns, rows, flags, status, words] =
            Vec::from_iter(case.split('|').map(str::trim))[..]
        else {
            panic!("{case}");
        };
        let empty = ",".repeat(columns.matches(',').count());
        let rows = rows.replace(" / ", "\n");
        let text = format!("account,balance{columns}\na,1{empty}\n{rows}\n");
        fails(
            it,
            &import(it, &text, flags),
            status.parse().unwrap(),
            words,
        );
    }
    fails(it, "account get a", 2, "not found");
    assert_eq!(booked(it), 1);
}
