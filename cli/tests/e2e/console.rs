//! The console, asked as a browser asks.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::process::Stdio;
use std::time::{Duration, Instant};

use farthing_testkit::Process;
use serde_json::Value;

use super::support::Cluster;

pub(super) struct Console {
    _process: Process,
    address: String,
    cookie: String,
}

/// An answer as it came.
fn ask(address: &str, path: &str, cookie: &str) -> String {
    let mut stream = TcpStream::connect(address).unwrap();
    let request = format!(
        "GET {path} HTTP/1.1\r\nHost: {address}\r\nCookie: {cookie}\r\nConnection: close\r\n\r\n"
    );
    stream.write_all(request.as_bytes()).unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    answer
}

impl Console {
    pub(super) fn open(cluster: &Cluster, flags: &[&str]) -> Self {
        let mut command = cluster.command_of(&[&["console"], flags].concat());
        let mut process = command
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .map(Process)
            .unwrap();
        let mut line = String::new();
        let output = process.stdout.take().unwrap();
        BufReader::new(output).read_line(&mut line).unwrap();
        let told = line.trim().strip_prefix("http://").unwrap();
        let (address, path) = told.split_once('/').unwrap();
        let welcome = ask(address, &format!("/{path}"), "");
        assert!(welcome.starts_with("HTTP/1.1 303"), "{welcome}");
        let cookie = welcome
            .lines()
            .find_map(|line| line.strip_prefix("set-cookie: "));
        let cookie = cookie.unwrap().split(';').next().unwrap();
        Self {
            _process: process,
            address: address.to_owned(),
            cookie: cookie.to_owned(),
        }
    }

    pub(super) fn page(&self, path: &str) -> String {
        let answer = ask(&self.address, path, &self.cookie);
        assert!(answer.starts_with("HTTP/1.1 200"), "{path}: {answer}");
        answer
    }
}

#[test]
fn the_console_shows_what_there_is_to_whoever_has_its_key() {
    let cluster = Cluster::start_nodes(1, &[]);
    cluster.open_ledger("840", "USD");
    cluster.ok([
        "account", "create", "--id", "1", "--ledger", "840", "--code", "10",
    ]);
    cluster.ok([
        "account", "create", "--id", "2", "--ledger", "840", "--code", "20",
    ]);
    let pay = [
        "transfer", "create", "--id", "7", "--debit", "1", "--credit", "2",
    ];
    let how = ["--amount", "12.50", "--ledger", "840", "--code", "1"];
    cluster.ok(pay.iter().chain(&how));
    let console = Console::open(&cluster, &[]);

    for cookie in ["", "farthing=1"] {
        for path in ["/", "/accounts", "/live", "/events/live?from=1", "/?key=0"] {
            let answer = ask(&console.address, path, cookie);
            assert!(answer.starts_with("HTTP/1.1 401"), "{path}: {answer}");
            assert!(!answer.contains("12.50"), "{answer}");
        }
    }
    assert!(console.page("/").contains("Nodes"));
    let accounts = console.page("/accounts?ledger=&code=20");
    let id = "00000000-0000-0000-0000-000000000002";
    assert!(
        accounts.contains(id) && accounts.contains("12.50 USD"),
        "{accounts}"
    );
    assert!(!accounts.contains("-000000000001\""), "of another code");
    let account = console.page(&format!("/accounts/{id}"));
    assert!(
        account.contains("12.50 USD")
            && account.contains("/transfers/00000000-0000-0000-0000-000000000007")
    );
    assert!(console.page("/transfers/7").contains("12.50 USD"));
    assert!(console.page("/transfers?ledger=840").contains("12.50 USD"));
    assert!(console.page("/events").contains("transfer created"));
    let found = ask(&console.address, "/find?id=7", &console.cookie);
    assert!(found.contains("location: /transfers/00000000"), "{found}");
    let missing = ask(&console.address, "/accounts/9", &console.cookie);
    assert!(missing.starts_with("HTTP/1.1 404"), "{missing}");
}

#[test]
fn what_was_counted_stays_while_no_node_answers() {
    let cluster = Cluster::start();
    cluster.open_ledger("840", "USD");
    cluster.ok([
        "account", "create", "--id", "1", "--ledger", "840", "--code", "10",
    ]);
    let console = Console::open(&cluster, &[]);
    let wait_for = |wanted: fn(&Value) -> bool| {
        let begun = Instant::now();
        loop {
            let answer = console.page("/history");
            let (_, looks) = answer.split_once("\r\n\r\n").unwrap();
            let looks: Vec<Value> = serde_json::from_str(looks).unwrap();
            if let Some(look) = looks.last().filter(|look| wanted(look)) {
                return look.clone();
            }
            assert!(begun.elapsed() < Duration::from_secs(30), "{looks:?}");
            std::thread::sleep(Duration::from_millis(100));
        }
    };
    wait_for(|look| look["accounts"] == 1);
    cluster.ok(["cluster", "kill", "all"]);
    let silent = wait_for(|look| {
        let mut nodes = look["nodes"].as_array().unwrap().iter();
        nodes.all(|node| node["role"] == "no answer")
    });
    assert_eq!(silent["accounts"], 1);
}

#[test]
fn pages_show_names_balances_and_hold_state() {
    let cluster = super::billing::shop();
    let hold = "--debit users:1 --credit shop:sales --amount";
    cluster.ok(format!("transfer create {hold} 30 --pending --id 2").split(' '));
    cluster.ok("transfer create --post 2 --amount 25".split(' '));
    cluster.ok(format!("hold create {hold} 7 --description <b>room").split(' '));
    let console = Console::open(&cluster, &[]);
    let page = console.page("/accounts/users:1");
    for part in [
        "Account users:1",
        "75.00 USD",
        "68.00 USD",
        "hold open",
        "hold captured",
        "shop:sales",
        "&lt;b&gt;room",
    ] {
        assert!(page.contains(part), "{part} is missing: {page}");
    }
    assert!(console.page("/accounts").contains("-100.00 USD"));
    assert!(console.page("/transfers/2").contains("25.00 USD"));
    let found = ask(&console.address, "/find?id=users%3A1", &console.cookie);
    assert!(found.contains("location: /accounts/"), "{found}");
    let missing = ask(&console.address, "/find?id=users%3A2", &console.cookie);
    assert!(missing.starts_with("HTTP/1.1 404"), "{missing}");
}

#[test]
fn the_console_explains_a_wallets_transfers() {
    let cluster = Cluster::start_nodes(1, &[]);
    cluster.open_ledger("840", "USD");
    let create = |command: &str| {
        cluster.json(command.split(' '))[0]["id"]
            .as_str()
            .unwrap()
            .to_owned()
    };
    let wallet = create("account create --ledger 840 wallet --overdraft-limit 0");
    let income = create("account create --ledger 840 income");
    create("account create --ledger 840 bank");
    let grant =
        create("credit grant wallet --from bank --amount 5 --payee bank --remainder-to income");
    let charge = create(
        "transaction create --debit wallet --credit bank --amount 2 --spender agent --spender key:1 --quantity input_tokens=1200",
    );
    let unlabelled = create("transaction create --debit wallet --credit bank --amount 1");
    create("credit grant wallet --from bank --amount 1 --payee bank --starts-at 2099-01-01");
    cluster
        .ok("limit set wallet --per day --spender key:1 --amount 9 --notify-at 50,80".split(' '));
    let top_up =
        create("transaction create --debit bank --credit nobody --amount 1 --suspense income");
    cluster.ok("wallet alert wallet --below 1".split(' '));

    let console = Console::open(&cluster, &[]);
    for (path, expected) in [
        (
            format!("/transfers/{charge}"),
            [grant.as_str(), "<dd>agent</dd>"],
        ),
        (
            format!("/transfers/{charge}"),
            ["1,200 input_tokens", "<dd>key:1</dd>"],
        ),
        (
            format!("/transactions/{charge}"),
            ["1,200 input_tokens", "spender=key%3A1"],
        ),
        (
            format!("/accounts/{wallet}"),
            ["50%, 80%", "2099-01-01T00:00:00"],
        ),
        (
            format!("/transfers/{top_up}"),
            ["income", "could not take this top-up"],
        ),
        (
            format!("/accounts/{wallet}"),
            [income.as_str(), "Low-balance alert below"],
        ),
    ] {
        let page = console.page(&path);
        assert!(expected.iter().all(|text| page.contains(text)), "{page}");
    }
    let page = console.page("/spending?account=wallet&spender=key%3A1");
    assert!(
        page.contains(&charge) && !page.contains(&unlabelled),
        "{page}"
    );
}
