//! Billing through the command line.

use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::support::Cluster;

const PAY: &str = "transfer create --debit users:1 --credit shop:sales";
const CHARGE: &str = "transaction create --debit users:1 --credit shop:sales";

/// One node with a wallet that holds 100.00.
pub(super) fn shop() -> Cluster {
    let cluster = Cluster::start_nodes(1, &[]);
    cluster.open_ledger("840", "USD");
    for account in [
        "bank",
        "shop:sales --code 4",
        "shop:fees --code 4",
        "users:1 --overdraft-limit 0 --metadata plan=free",
    ] {
        ask(&cluster, &format!("account create --ledger 840 {account}"));
    }
    ask(
        &cluster,
        "transfer create --id 1 --debit bank --credit users:1 --amount 100",
    );
    cluster
}

pub(super) fn ask(cluster: &Cluster, line: &str) -> Value {
    cluster.json(line.split(' '))
}

/// One field of every row that a command prints.
fn column(cluster: &Cluster, line: &str, field: &str) -> Vec<Value> {
    let output = ask(cluster, line);
    let rows = output.get("rows").unwrap_or(&output).as_array().unwrap();
    rows.iter().map(|row| row[field].clone()).collect()
}

#[track_caller]
pub(super) fn fails(cluster: &Cluster, line: &str, status: i32, words: &str) {
    let output = cluster.run(line.split(' '));
    let error = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(status), "{line}: {error}");
    assert!(error.contains(words), "{line}: {error}");
}

#[test]
fn accounts_are_named_updated_and_searched() {
    let it = &shop();
    fails(
        it,
        "account create --ledger 840 --id 9 bank",
        1,
        "name_taken",
    );
    fails(
        it,
        "account get bank users:2",
        2,
        "account users:2 not found",
    );
    fails(
        it,
        "account update bank --metadata a=1 --metadata a=2",
        2,
        "twice",
    );
    fails(it, &format!("{PAY} --amount 110"), 1, "exceeds_credits");
    ask(
        it,
        "account update users:1 --overdraft-limit 15 --metadata tier=a=b --remove-metadata plan",
    );
    fails(
        it,
        "account update users:1 --description x --expected-version 1",
        1,
        "version_mismatch",
    );
    ask(it, &format!("{PAY} --amount 110"));
    let wallet = &ask(it, "account get users:1")[0];
    assert_eq!(wallet["balance"], "-10.00");
    assert_eq!(wallet["available"], "5.00");
    assert_eq!(wallet["metadata"], json!({"tier": "a=b"}));
    assert_eq!(
        column(it, "account list --prefix shop:", "name"),
        ["shop:fees", "shop:sales"]
    );
    assert_eq!(
        column(it, "account list --metadata tier=a=b", "name"),
        ["users:1"]
    );
    assert_eq!(ask(it, "account list --metadata plan=free"), json!([]));
    let csv = it.ok("-o csv account get bank".split(' '));
    assert!(csv.starts_with(
        "id,ledger,code,debits posted,credits posted,debits pending,credits pending,flags,"
    ));
}

#[test]
fn a_key_is_applied_once_and_refunds_are_bounded() {
    let it = &shop();
    let legs = [
        "--leg",
        "debit=users:1 credit=shop:sales amount=9",
        "--leg",
        "debit=users:1 credit=shop:fees amount=1",
    ];
    let order = || {
        it.json(
            "transaction create --key k --metadata order=7"
                .split(' ')
                .chain(legs),
        )
    };
    let first = order();
    assert_eq!(order(), first);
    assert_eq!(ask(it, "transaction get --key k")[0]["id"], first[0]["id"]);
    assert_eq!(ask(it, "transfer list --metadata order=7"), first);
    fails(
        it,
        &format!("{CHARGE} --amount 9 --key k"),
        1,
        "key_conflict",
    );
    fails(
        it,
        &format!("{CHARGE} --amount 0.001 --key other"),
        2,
        "amount",
    );
    fails(it, "transaction get --key other", 2, "not found");

    let [sale, fee] = [0_usize, 1].map(|leg| first[leg]["id"].as_str().unwrap());
    let refund = format!("transaction refund {sale} --amount 4");
    let printed = String::from_utf8(it.run(refund.split(' ')).stderr).unwrap();
    let key = printed.trim().strip_prefix("idempotency key: ").unwrap();
    ask(it, &format!("{refund} --key {key}"));
    assert_eq!(
        column(it, &format!("transfer get {sale}"), "refunded"),
        ["4.00"]
    );
    fails(
        it,
        &format!("transaction refund {sale} --amount 5.01"),
        1,
        "exceeds_refundable",
    );
    assert_eq!(
        column(
            it,
            &format!("transaction create --leg refund={sale} --leg refund={fee}"),
            "amount"
        ),
        ["5.00", "1.00"]
    );
    assert_eq!(
        column(it, &format!("transfer list --refund-of {sale}"), "amount"),
        ["4.00", "5.00"]
    );
    assert_eq!(column(it, "account get users:1", "balance"), ["100.00"]);
}

#[test]
fn holds_statements_and_reports_agree() {
    let it = &shop();
    let hold = ask(it, &format!("{PAY} --amount 30 --pending --id 2"));
    assert_eq!(hold[0]["hold"]["state"], "open");
    assert_eq!(ask(it, "hold list users:1"), hold);
    assert_eq!(column(it, "account get users:1", "available"), ["70.00"]);
    let post = ask(it, "hold capture 2 --amount 25 --metadata order=8");
    assert_eq!(
        ask(it, "transfer get 2")[0]["hold"],
        json!({"state": "posted", "posted_amount": "25.00", "resolved_by": post[0]["id"], "expires_at": null, "payee_controls": false, "closes_account": false})
    );
    assert_eq!(ask(it, "hold list users:1"), json!([]));
    assert_eq!(
        column(it, "account balances users:1 --side debit", "balance"),
        ["100.00", "75.00"]
    );
    assert_eq!(
        column(it, "account balances users:1 --metadata order=8", "balance"),
        ["75.00"]
    );

    assert_eq!(
        column(it, "report totals --by name", "balance"),
        ["-100.00", "25.00", "75.00"]
    );
    assert_eq!(
        column(it, "report totals --by code", "balance"),
        ["-25.00", "25.00"]
    );
    let earlier = format!(
        "report totals --prefix users: --as-of {}",
        hold[0]["timestamp"]
    );
    assert_eq!(column(it, &earlier, "balance"), ["100.00"]);
    let total = &ask(it, "report trial-balance")["totals"][0];
    assert_eq!(total["debit"], "100.00");
    assert_eq!(total["credit"], "100.00");
}

#[test]
fn a_late_settlement_is_shown_as_a_capture() {
    let it = &shop();
    let hold = ask(
        it,
        "hold create --key call --debit users:1 --credit shop:sales --amount 1 --timeout 1s",
    );
    let get = format!("transfer get {}", hold[0]["id"].as_str().unwrap());
    let deadline = Instant::now() + Duration::from_secs(60);
    while ask(it, &get)[0]["hold"]["state"] != "expired" {
        assert!(Instant::now() < deadline, "the hold did not expire");
        std::thread::sleep(Duration::from_millis(100));
    }
    let settle = "hold settle key:call --amount 2 --key call:cost";
    let table = it.ok(settle.split(' '));
    let row: Vec<_> = table.lines().nth(1).unwrap().split_whitespace().collect();
    assert_eq!(row[1..5], ["capture", "users:1", "shop:sales", "2.00"]);
    assert_eq!(column(it, settle, "kind"), ["capture"]);
}

#[test]
fn descriptions_reach_events_and_cannot_control_the_terminal() {
    let it = &shop();
    let text = "a\u{1b}[1m\nb";
    ask(
        it,
        &format!("{CHARGE} --amount 1 --key k --description {text}"),
    );
    ask(it, &format!("account update bank --description {text}"));
    let tail = format!(
        "events tail --until {}",
        ask(it, "report totals")["sequence"]
    );
    for line in [
        "transfer list",
        "account get bank",
        "account balances users:1",
        tail.as_str(),
    ] {
        let shown = it.ok(line.split(' '));
        assert!(
            shown.contains(r"a\u{1b}[1m\nb") && !shown.contains('\u{1b}'),
            "{shown:?}"
        );
    }
    let events = it.ok(format!("-o json {tail}").split(' '));
    let events = events
        .lines()
        .map(|line| serde_json::from_str::<Value>(line).unwrap());
    let described = events.filter(|event| event["billing"]["description"] == text);
    let kinds: Vec<Value> = described
        .map(|event| event["billing"]["kind"].clone())
        .collect();
    assert_eq!(kinds, ["transaction", "account_updated"]);
}

#[test]
fn a_role_limited_by_name_pays_without_read_access() {
    let it = &shop();
    it.ok(["cert", "client", "till"]);
    it.ok(["role", "set", "till", "transfer accounts=users:1"]);
    it.ok(["role", "assign", "client/till", "till"]);
    let identity = it.path().join("cluster/certs/client-till");
    let pay = format!("{CHARGE} --amount 1.25 --identity {}", identity.display());
    assert_eq!(column(it, &format!("{pay} --key a"), "amount"), ["1.25"]);
    let get = format!("transaction get --identity {} --key", identity.display());
    assert_eq!(column(it, &format!("{get} a"), "amount"), ["1.25"]);
    fails(it, &format!("{get} b"), 2, "not found");
    fails(
        it,
        &format!("{} --key b", pay.replace("users:1", "bank")),
        3,
        "REQUEST_REFUSED",
    );
}

#[test]
fn the_keyed_benchmark_verifies_its_balances() {
    let it = &Cluster::start_nodes(1, &[]);
    let bench = "bench --mix keyed --account-count 10";
    for flags in ["--transfer-count 4100", "--transfer-count 50 --callers 8"] {
        assert_eq!(ask(it, &format!("{bench} {flags}"))["balances_ok"], true);
    }
    let first = ask(it, "transfer list --limit 1");
    let key = first[0]["key"].as_str().unwrap();
    assert_eq!(
        ask(it, &format!("transfer list --metadata order={key}")),
        first
    );
    // Its wallets have only credit, so every payment must go to a payee of their grants.
    let prepaid = ask(
        it,
        "bench --mix prepaid --account-count 3 --transfer-count 50",
    );
    assert_eq!(prepaid["balances_ok"], true);
    assert_eq!(prepaid["refused"], json!({}));
    fails(
        it,
        &format!("{bench} --transfer-batch-size 4095"),
        2,
        "4094",
    );
}
