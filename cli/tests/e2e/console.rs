//! The console, asked as a browser asks.

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use farthing_test_bank::files::{FileBank, formats};
use farthing_testkit::Process;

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

    /// The page's markup in Chromium, after any redirect. Only CI must have Chromium, so without one it is the plain response.
    fn browse(&self, path: &str) -> String {
        let (_, key) = self.cookie.split_once('=').unwrap();
        let address = format!("http://{}{path}?key={key}", self.address);
        let profile = tempfile::tempdir().unwrap();
        let dump = |browser: &str| {
            Command::new(browser)
                .args(
                    rustix::process::geteuid()
                        .is_root()
                        .then_some("--no-sandbox"),
                )
                .args([
                    "--headless",
                    "--disable-background-networking",
                    "--disable-gpu",
                    "--dump-dom",
                    &address,
                ])
                .arg(format!("--user-data-dir={}", profile.path().display()))
                .output()
        };
        // `.ci/deps` accepts either.
        let dumped = dump("chromium-headless-shell").or_else(|_| dump("chromium"));
        match dumped {
            Ok(output) => String::from_utf8(output.stdout).unwrap(),
            Err(error) if std::env::var_os("CI").is_some() => panic!("Chromium: {error}"),
            Err(_) => self.page(path),
        }
    }

    fn location(&self, path: &str) -> String {
        let answer = ask(&self.address, path, &self.cookie);
        let location = answer
            .lines()
            .find_map(|line| line.strip_prefix("location: "));
        location
            .unwrap_or_else(|| panic!("{path}: {answer}"))
            .to_owned()
    }
}

fn wait_for<T>(what: &str, mut look: impl FnMut() -> Option<T>) -> T {
    let begun = Instant::now();
    loop {
        if let Some(found) = look() {
            return found;
        }
        assert!(
            begun.elapsed() < Duration::from_secs(60),
            "timed out: {what}"
        );
        std::thread::sleep(Duration::from_millis(100));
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
        for path in ["/", "/accounts", "/cluster", "/nowhere", "/?key=0"] {
            let answer = ask(&console.address, path, cookie);
            assert!(answer.starts_with("HTTP/1.1 401"), "{path}: {answer}");
            assert!(!answer.contains("12.50"), "{answer}");
        }
    }
    assert!(console.page("/cluster").contains("Nodes"));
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
            && account.contains("/payments/00000000-0000-0000-0000-000000000007")
    );
    assert!(console.page("/transfers/7").contains("12.50 USD"));
    assert!(console.page("/transfers?ledger=840").contains("12.50 USD"));
    assert!(console.page("/events").contains("Transaction created"));
    assert!(
        console
            .location("/find?id=7")
            .starts_with("/payments/00000000")
    );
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
    let one_account = "<dt>Accounts</dt><dd>1</dd>";
    wait_for("the account", || {
        console.page("/cluster").contains(one_account).then_some(())
    });
    cluster.ok(["cluster", "kill", "all"]);
    let silent = wait_for("three silent nodes", || {
        Some(console.page("/cluster"))
            .filter(|page| page.matches("<td>no response</td>").count() == 3)
    });
    assert!(
        silent.contains(one_account) && silent.contains("The cluster is unavailable"),
        "{silent}"
    );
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
        "Wallet users:1",
        "75.00 USD",
        "Can pay up to 68.00 USD now",
        ">25.00 USD</a>",
        ">7.00 USD</a>",
        "shop:sales",
        "&lt;b&gt;room",
    ] {
        assert!(page.contains(part), "{part} is missing: {page}");
    }
    assert!(
        !page.contains("30.00 USD"),
        "the estimate is not the charge"
    );
    assert!(console.page("/accounts").contains("-100.00 USD"));
    assert!(console.page("/transfers/2").contains("25.00 USD"));
    assert!(
        console
            .location("/find?id=users%3A1")
            .starts_with("/accounts/")
    );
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
            [grant.as_str(), "agent, key:1"],
        ),
        (
            format!("/transfers/{charge}"),
            ["1,200 input_tokens", "Show the payment"],
        ),
        (
            format!("/payments/{charge}"),
            ["1,200 input_tokens", "spender=key%3A1"],
        ),
        (
            format!("/accounts/{wallet}"),
            ["50%, 80%", "1 Jan 2099, 00:00:00 UTC"],
        ),
        (
            format!("/transfers/{top_up}"),
            ["income", "could not take this top-up"],
        ),
        (
            format!("/accounts/{wallet}"),
            [income.as_str(), "Below 1.00 USD: armed"],
        ),
    ] {
        let page = console.page(&path);
        assert!(expected.iter().all(|text| page.contains(text)), "{page}");
    }
    let page = console.page("/accounts/wallet/payments?spender=key%3A1");
    assert!(
        page.contains(&charge) && !page.contains(&unlabelled),
        "{page}"
    );
}

#[test]
fn a_payouts_key_leads_to_the_status_that_the_bank_reported() {
    let cluster = Cluster::start_nodes(1, &[]);
    let [outbox, staging, inbox] = ["outbox", "staging", "inbox"].map(|name| {
        let directory = cluster.path().join(name);
        fs::create_dir(&directory).unwrap();
        directory
    });
    let rails = cluster.path().join("rails.toml");
    let rail = format!(
        "[[rail]]\nname = 'sepa'\nadapter = 'sepa'\ncurrencies.EUR.amount_max = 1000000\n\
         settings.debtor = {{ name = 'Example BV', account = '{}', bank = 'ABNANL2A' }}\n\
         settings.files = {{ poll_ms = 100, outbox = {outbox:?}, staging = {staging:?}, inbox = {inbox:?} }}\n",
        formats::ACCOUNT
    );
    fs::write(&rails, rail).unwrap();
    cluster.open_ledger("978", "EUR");
    cluster.ok("account create --ledger 978 company".split(' '));
    cluster.ok("wallet create --ledger 978 providers:1".split(' '));
    cluster.ok("transaction create --debit company --credit providers:1 --amount 5000".split(' '));
    let mut worker = cluster.command_of(&["payout", "run", "--rails", rails.to_str().unwrap()]);
    let _worker = worker
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .map(Process)
        .unwrap();
    let fund = "bank fund sepa --amount 5000 --from company --key funds";
    wait_for("the bank account", || {
        cluster.run(fund.split(' ')).status.success().then_some(())
    });
    let console = Console::open(&cluster, &[]);

    // Creates a payout, and returns the file that the bank collects.
    let send = |key: &str, account: &str| {
        let create = format!(
            "payout create --key {key} --from providers:1 --amount 1200 --to {key} --to-account {account}"
        );
        cluster.ok(create.split(' '));
        let file = wait_for("a payment file", || fs::read_dir(&outbox).unwrap().next());
        let path = file.unwrap().path();
        let text = fs::read_to_string(&path).unwrap();
        fs::remove_file(path).unwrap();
        text
    };
    let mut reports = 0;
    let mut deliver = |report: String| {
        reports += 1;
        let partial = inbox.join(".partial");
        fs::write(&partial, report).unwrap();
        fs::rename(partial, inbox.join(format!("report-{reports}.xml"))).unwrap();
    };
    let page_with = |key: &str, status: &str| {
        let path = console.location(&format!("/find?id={key}"));
        let heading = format!(">{status}</span></h1>");
        wait_for(status, || {
            console.page(&path).contains(&heading).then_some(())
        });
        let page = console.browse(&path);
        assert!(
            page.contains(&heading) && page.contains("<h1>1,200.00 EUR"),
            "{page}"
        );
        page
    };
    let today = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs() / 86_400;
    let mut bank = FileBank::new(1, false, today as i64, 500_000);
    bank.rejections = 0.0;

    let file = send("ada", "DE89370400440532013000");
    page_with("ada", "Sent to the bank");
    bank.take(&file);
    bank.notify();
    std::iter::from_fn(|| bank.next_report()).for_each(&mut deliver);
    page_with("ada", "Paid");
    bank.give_back("ada");
    bank.notify();
    std::iter::from_fn(|| bank.next_report()).for_each(&mut deliver);
    assert!(page_with("ada", "Returned").contains("MD07"));

    let (file, orders) = formats::read(&send("bo", "BE68539007547034"));
    deliver(formats::rejection(&file, &orders[0], "AC04"));
    let page = page_with("bo", "Failed");
    let by_reference = console.location(&format!("/find?id={}", orders[0].id));
    assert_eq!(by_reference, console.location("/find?id=bo"));
    assert!(
        page.contains("AC04") && page.contains("farthing payee resume providers:1 --payout"),
        "{page}"
    );
}
