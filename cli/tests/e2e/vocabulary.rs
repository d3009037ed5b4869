//! The CLI's main commands: wallets, transactions, holds and payouts, by name, key and currency.

use std::io::Write as _;
use std::process::{Output, Stdio};

use serde_json::Value;

use super::support::{Cluster, succeeded};

/// A funded wallet with 5 USD. Words of a command are separated by spaces, and `+` is a space inside a word.
struct Shop(Cluster);

fn words(command: &str) -> Vec<String> {
    command
        .split(' ')
        .map(|word| word.replace('+', " "))
        .collect()
}

impl Shop {
    fn open() -> Self {
        let shop = Self(Cluster::start_nodes(1, &[]));
        shop.ok("ledger create 7 --currency USD --scale 6");
        for name in ["bank", "revenue", "fees"] {
            shop.ok(&format!("account create {name} --ledger USD"));
        }
        shop.ok("wallet create users:1 --ledger usd");
        shop.ok("transaction create --key top-up --debit bank --credit users:1 --amount 5");
        shop
    }

    fn ok(&self, command: &str) -> String {
        self.0.ok(words(command))
    }

    fn json(&self, command: &str) -> Value {
        self.0.json(words(command))
    }

    fn fails(&self, command: &str, status: i32, message: &str) {
        assert_fails(&self.0.run(words(command)), status, message);
    }

    /// Balance, held and available.
    fn wallet(&self) -> String {
        let wallet = self.json("wallet get users:1");
        ["balance", "held", "available"]
            .map(|field| wallet[field].as_str().unwrap())
            .join(" ")
    }
}

fn assert_fails(output: &Output, status: i32, message: &str) {
    let error = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(status), "{error}");
    assert!(error.contains(message), "{error}");
}

const PAY: &str = "--debit users:1 --credit revenue";

#[test]
fn a_hold_is_settled_and_refunded_by_key() {
    let shop = Shop::open();
    shop.ok(&format!(
        "hold create --key call {PAY} --amount 0.01 --timeout 1h"
    ));
    assert_eq!(shop.wallet(), "5.000000 0.010000 4.990000");
    assert_eq!(shop.json("hold list users:1")[0]["key"], "call");
    shop.ok("hold settle key:call --amount 0.012 --key cost");
    assert_eq!(shop.wallet(), "4.988000 0.000000 4.988000");

    // This flag would apply to only one leg of a transaction.
    shop.fails(
        "transaction refund key:call --payee-bears --key back",
        2,
        "add --amount",
    );
    shop.ok("transaction refund key:call --amount 0.001 --key part");
    assert_eq!(shop.wallet(), "4.989000 0.000000 4.989000");
    shop.ok("transaction refund key:call --key back");
    assert_eq!(shop.wallet(), "5.000000 0.000000 5.000000");
}

#[test]
fn a_payment_is_shared_found_and_refunded() {
    let shop = Shop::open();
    shop.ok(&format!("hold create --key call {PAY} --amount 1"));
    let settled =
        shop.json("hold settle key:call --amount 2 --share fees=70% --share bank=0.1 --key cost");
    let settlement = settled[0]["id"].as_str().unwrap();
    assert_eq!(settled[1]["share_of"], settlement);

    let payment = shop.json("payment get key:call");
    assert_eq!(shop.json(&format!("payment get {settlement}")), payment);
    assert_eq!(
        ["status", "held", "charged", "shared"].map(|field| payment[field].as_str().unwrap()),
        ["paid", "1.000000", "2.000000", "1.500000"]
    );
    let shown = shop.ok("payment get key:cost");
    assert!(
        shown.contains("1.400000") && shown.contains("charged") && !shown.contains("Shortfall"),
        "{shown}"
    );
    shop.fails("payment get key:other", 2, "has no payment");
    shop.fails(
        &format!("payment get {settlement} --client client/shop"),
        2,
        "only to key:KEY",
    );

    let fees = || shop.json("account get fees")[0]["balance"].clone();
    shop.ok("payment refund key:cost --amount 1 --key half");
    assert_eq!(fees(), "0.700000");
    shop.ok(&format!(
        "payment refund {settlement} --payee-bears --key rest"
    ));
    assert_eq!(fees(), "0.700000");
    assert_eq!(shop.json("payment get key:call")["status"], "refunded");
    assert_eq!(shop.wallet(), "5.000000 0.000000 5.000000");

    shop.ok("transaction create --key two --leg debit=users:1+credit=revenue+amount=1 --leg debit=users:1+credit=fees+amount=1");
    shop.fails("payment refund key:two", 2, "several payments");
}

#[test]
fn an_incurred_refund_leaves_debt() {
    let shop = Shop::open();
    shop.ok("transaction create --key more --debit bank --credit users:1 --amount 1");
    shop.ok(&format!("transaction create {PAY} --amount 6"));
    shop.fails("payment refund key:top-up", 1, "exceeds_credits");
    shop.ok("payment refund key:top-up --incurred");
    shop.ok("transaction refund key:more --incurred");
    assert_eq!(shop.json("wallet get users:1")["balance"], "-6.000000");
}

#[test]
fn a_key_space_is_set_once_and_staff_refund_in_any() {
    let shop = Shop::open();
    shop.ok("role set shop read,transfer");
    shop.ok("role set till transfer+accounts=users:1");
    shop.ok("role assign client/shop shop");
    shop.ok("role assign client/till till --key-space acme");
    shop.ok("role assign client/shop till --key-space company");
    shop.fails(
        "role assign client/till till --key-space company",
        2,
        "cannot change",
    );
    let listed = shop.ok("role list");
    for text in [
        "transfer accounts=users:1",
        "till; key space: company",
        "till; key space: acme",
    ] {
        assert!(listed.contains(text), "{listed}");
    }

    let file = shop.0.path().join("key");
    std::fs::write(&file, shop.ok("api-key create client/till")).unwrap();
    shop.ok(&format!(
        "--api-key-file {} transaction create --key sale {PAY} --amount 1",
        file.display()
    ));
    assert_eq!(shop.wallet(), "4.000000 0.000000 4.000000");
    shop.ok("payment refund key:sale --client client/till --key back");
    assert_eq!(shop.wallet(), "5.000000 0.000000 5.000000");
}

#[test]
fn a_charge_without_a_key_spends_credit() {
    let shop = Shop::open();
    let grant = "credit grant users:1 --from bank --amount 1";
    shop.fails(grant, 2, "--payee");
    shop.ok(&format!("{grant} --payee sellers: --payee revenue"));
    assert!(shop.ok("credit list users:1").contains("sellers:"));
    shop.ok(&format!("transaction create {PAY} --amount 0.25"));
    let wallet = shop.json("wallet get users:1");
    assert_eq!(
        [&wallet["cash"], &wallet["credit"]],
        ["5.000000", "0.750000"]
    );
    shop.fails(
        "account close users:1 --sweep-to bank",
        1,
        "of granted credit",
    );
}

#[test]
fn a_leg_repeats_the_transaction_of_its_command() {
    let shop = Shop::open();
    let pay = "debit=users:1+credit=revenue+amount=1";
    let spellings = [
        (
            format!("transaction create {PAY} --amount 1 --code 3 --share fees=10%"),
            format!("{pay}+code=3+share=fees=10%"),
        ),
        (
            "transaction refund key:0 --amount 0.5 --payee-bears".into(),
            "refund=key:0+amount=0.5+payee-bears".into(),
        ),
        (
            "transaction refund key:0 --original-index 0".into(),
            "refund=key:0+original-index=0".into(),
        ),
        (
            format!("hold create {PAY} --amount 1 --timeout 1h --payee-controls"),
            format!("hold+{pay}+timeout=1h+payee-controls"),
        ),
        (
            "hold capture key:3 --amount 0.25 --share fees=0.01".into(),
            "capture=key:3+amount=0.25+share=fees=0.01".into(),
        ),
        (
            format!("hold create {PAY} --amount 1"),
            format!("hold+{pay}"),
        ),
        ("hold void key:5".into(), "void=key:5".into()),
        (
            "hold settle key:5 --amount 2 --incurred".into(),
            "settle=key:5+amount=2+incurred".into(),
        ),
    ];
    for (key, (command, leg)) in spellings.iter().enumerate() {
        let first = shop.json(&format!("{command} --key {key}"));
        let repeat = format!("transaction create --leg {leg} --key {key}");
        assert_eq!(shop.json(&repeat), first, "{leg}");
    }
    assert_eq!(shop.wallet(), "2.750000 0.000000 2.750000");
}

#[test]
fn a_decline_says_why_and_a_conflict_is_no_decline() {
    let shop = Shop::open();
    shop.fails(
        &format!("transaction create --key a {PAY} --amount 6"),
        1,
        "declined at leg 1: exceeds_credits",
    );
    shop.fails(
        &format!("transaction create --key a {PAY} --amount 1"),
        1,
        "an earlier one: key_conflict",
    );
    shop.ok("account freeze users:1");
    shop.fails(
        &format!("transaction create --key b {PAY} --amount 1"),
        1,
        "the debit account is frozen\n",
    );
    assert_eq!(shop.json("payment get key:b")["decline"]["cause"], "freeze");
    assert!(
        shop.ok("-o csv account declines users:1")
            .contains(",freeze")
    );
    shop.fails(
        "transaction create --key c --debit bank --credit users:2 --amount 1",
        2,
        "credit_account_not_found",
    );
    assert!(shop.ok("account get users:1").contains("wallet frozen"));
    let advice = shop.ok("explain exceeds_credits");
    assert!(
        advice.contains("new key") && !advice.contains("balancing"),
        "{advice}"
    );
}

#[test]
fn a_currency_stands_for_its_only_ledger() {
    let shop = Shop::open();
    shop.ok("ledger create 8 --currency EUR --scale 2");
    shop.ok("account create euros --ledger EUR");
    for query in [
        "ledger get",
        "account list --ledger",
        "account list --stale --ledger",
        "account history users:1 --ledger",
        "account sums users:1 --ledger",
        "transfer list --ledger",
        "report trial-balance --ledger",
        "report liabilities --ledger",
    ] {
        let [usd, seven, eur] =
            ["USD", "7", "EUR"].map(|ledger| shop.ok(&format!("{query} {ledger}")));
        assert_eq!(usd, seven, "{query}");
        assert_ne!(usd, eur, "{query}");
        shop.fails(&format!("{query} GBP"), 2, "no ledger has the currency GBP");
    }
    let file = shop.0.path().join("calls.csv");
    std::fs::write(
        &file,
        "payment_id,time,customer_id,terminal_id,amount\n1,2026-01-01T00:00:00Z,a,b,0.000123\n",
    )
    .unwrap();
    let report = shop
        .0
        .json(["import", file.to_str().unwrap(), "--ledger", "USD"]);
    assert_eq!(report["amount"], "0.000123");

    shop.ok("ledger create 9 --currency USD --scale 2");
    shop.fails("wallet create users:2 --ledger USD", 2, "such as 7 or 9");
    shop.fails("account get users:2", 2, "not found");
}

#[test]
fn a_payout_has_a_key() {
    let shop = Shop::open();
    let create =
        "payout create --from users:1 --to Shop --to-account 123456789 --to-bank 021000021";
    let first = shop.json(&format!("{create} --key p --amount 2 --remittance May"));
    let again = shop.json(&format!(
        "{create} --key p --amount 2 --remittance May --currency USD"
    ));
    assert_eq!(first["id"], again["id"]);
    assert!(
        !shop
            .0
            .run(words(&format!("{create} --key p --amount 3")))
            .status
            .success()
    );
    assert_eq!(shop.wallet(), "5.000000 2.000000 3.000000");

    assert!(shop.ok("payout get key:p").contains("remittance"));
    assert!(shop.ok("-o csv payout get key:p").contains("about,May"));
    assert_eq!(shop.json("payout list --status ready")[0]["phase"], "ready");
    shop.fails(
        "payout get key:other",
        2,
        "only the payouts of this client's key space",
    );
    shop.ok("payout cancel key:p");
    assert_eq!(shop.wallet(), "5.000000 0.000000 5.000000");
}

#[test]
fn a_queued_payment_has_a_key() {
    let shop = Shop::open();
    let queue = format!("treasury queue --key q {PAY} --amount 2");
    shop.ok(&queue);
    shop.ok(&queue);
    assert_eq!(shop.json("treasury waiting").as_array().unwrap().len(), 1);
    shop.ok("treasury settle USD");
    shop.ok(&queue);
    shop.ok("treasury settle USD");
    assert_eq!(shop.wallet(), "3.000000 0.000000 3.000000");
}

#[test]
fn an_api_key_replaces_the_certificates_roles_and_keys() {
    let shop = Shop::open();
    shop.ok("role set shop read,transfer");
    shop.ok("role assign client/shop shop");
    let file = shop.0.path().join("key");
    std::fs::write(&file, shop.ok("api-key create client/shop")).unwrap();
    let keyed = format!("--api-key-file {}", file.display());

    shop.ok(&format!(
        "{keyed} transaction create --key k {PAY} --amount 1"
    ));
    assert_eq!(
        shop.json("transaction get --key k")[0]["client"],
        "client/shop"
    );
    shop.fails(
        &format!("{keyed} wallet create users:2 --ledger USD"),
        3,
        "open_accounts",
    );
    shop.fails(&format!("{keyed} bench"), 2, "cannot use an API key");
    std::fs::write(&file, "fk_wrong").unwrap();
    shop.fails(&format!("{keyed} wallet get users:1"), 3, "malformed");
}

#[test]
fn a_prompt_keeps_the_credentials_that_started_it() {
    let shop = Shop::open();
    shop.ok("role set shop read,transfer");
    shop.ok("role assign client/shop shop");
    shop.ok("cert client shop");
    let identity = shop.0.path().join("cluster/certs/client-shop");
    let file = shop.0.path().join("key");
    std::fs::write(&file, shop.ok("api-key create client/shop")).unwrap();
    for (key, flag, path) in [("a", "--identity", identity), ("b", "--api-key-file", file)] {
        let mut command = shop.0.command_of(&[flag, path.to_str().unwrap(), "repl"]);
        let mut prompt = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        writeln!(
            prompt.stdin.take().unwrap(),
            "transaction create --key {key} {PAY} --amount 1"
        )
        .unwrap();
        succeeded(prompt.wait_with_output().unwrap());
        assert_eq!(
            shop.json(&format!("transaction get --key {key}"))[0]["client"],
            "client/shop"
        );
    }
}

#[test]
fn voiding_every_hold_does_not_lift_a_freeze() {
    let shop = Shop::open();
    shop.ok(&format!("hold create --key call {PAY} --amount 1"));
    shop.ok("account freeze users:1");
    for hold in shop.json("hold list users:1").as_array().unwrap() {
        shop.ok(&format!("hold void {}", hold["id"].as_str().unwrap()));
    }
    assert_eq!(shop.wallet(), "5.000000 0.000000 5.000000");
    assert_eq!(shop.json("wallet get users:1")["state"], "frozen");

    shop.ok("transaction create --debit bank --credit users:1 --amount 1");
    assert_eq!(shop.wallet(), "6.000000 0.000000 6.000000");
}

#[test]
fn a_payees_declines_omit_the_payers_balance() {
    let shop = Shop::open();
    shop.ok("account create full --ledger USD --credits-must-not-exceed-debits");
    shop.fails(
        "transaction create --key late --debit bank --credit full --amount 1",
        1,
        "exceeds_debits",
    );
    assert!(shop.ok("account declines bank").contains("-5.000000"));
    let declines = shop.ok("account declines full");
    assert!(
        declines.contains("late") && !declines.contains("-5.000000"),
        "{declines}"
    );
    assert!(shop.ok("transaction get key:late").contains("declined"));
}

#[test]
fn a_closure_is_not_voided_as_a_hold() {
    let shop = Shop::open();
    shop.ok("account close fees");
    assert_eq!(shop.ok("-o json hold list fees").trim(), "[]");
    let history = shop.json("account history fees");
    let mut rows = history.as_array().unwrap().iter();
    let closure = rows.find(|row| row["hold"]["state"] == "open").unwrap();
    shop.fails(
        &format!("hold void {}", closure["id"].as_str().unwrap()),
        2,
        "account reopen",
    );
}

#[test]
fn a_month_ends_at_the_same_instant_in_every_report() {
    let shop = Shop(Cluster::start_nodes(1, &[]));
    shop.ok("ledger create 7 --currency USD --scale 6");
    let file = shop.0.path().join("calls.csv");
    let rows = "payment_id,time,customer_id,terminal_id,amount\n\
                1,2025-12-01T04:59:59Z,a,b,0.1\n2,2026-01-01T04:59:59Z,a,b,0.02\n3,2026-01-01T05:00:00Z,a,b,0.003\n";
    std::fs::write(&file, rows).unwrap();
    shop.ok(&format!(
        "import {} --ledger USD --named-accounts --original-times",
        file.display()
    ));
    let december = "--from 2025-12 --to 2025-12 --time-zone America/New_York";
    for report in [
        format!("account statement b {december}"),
        format!("report periods --account b {december}"),
    ] {
        let text = shop.ok(&report);
        assert!(
            ["0.100000", "0.020000", "0.120000"]
                .iter()
                .all(|amount| text.contains(amount)),
            "{text}"
        );
    }
    let balance = shop.ok("report trial-balance --as-of 2025-12 --time-zone America/New_York");
    assert!(balance.contains("0.120000"), "{balance}");
}
