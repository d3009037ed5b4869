//! Real processes, a real backup and a restore, against a bank that makes mistakes. It uses only the command line, so
//! `FARTHING_BANK_BINARIES` can name the binaries of another version.

use std::process::{Command, Stdio};

use farthing_client::format_id;
use farthing_rails::workflow::books::owed_account;
use farthing_test_bank::files::FileBank;
use farthing_test_bank::files::formats::Entry;
use farthing_testkit::Process;
use serde_json::Value;

use super::*;

const RAILS: &str = "[[rail]]\nname = 'sepa'\nadapter = 'sepa'\ncurrencies.EUR.amount_max = 100000\n[rail.settings]\n\
    debtor = { name = 'Example BV', account = 'NL91ABNA0417164300', bank = 'ABNANL2A' }\n[rail.settings.files]\n\
    outbox = 'out'\nstaging = 'staging'\ninbox = 'in'\npoll_ms = 200\ndeposits = { ledger = 978, wallet_codes = [10], report = 'camt.053' }";

struct Office {
    root: tempfile::TempDir,
    cluster: &'static str,
    bank: FileBank,
}

impl Drop for Office {
    fn drop(&mut self) {
        self.run("cluster kill all");
    }
}

fn wait(what: &str, mut is_done: impl FnMut() -> bool) {
    let begun = Instant::now();
    while !is_done() {
        assert!(
            begun.elapsed() < Duration::from_secs(120),
            "timed out waiting for {what}"
        );
        std::thread::sleep(Duration::from_millis(200));
    }
}

fn cents(amount: &Value) -> i128 {
    amount.as_str().unwrap().replace('.', "").parse().unwrap()
}

impl Office {
    fn command(&self, words: &str) -> Command {
        let other = std::env::var_os("FARTHING_BANK_BINARIES")
            .map(|directory| PathBuf::from(directory).join("farthing"));
        let mut command = Command::new(other.unwrap_or(env!("CARGO_BIN_EXE_farthing").into()));
        command
            .current_dir(&self.root)
            .envs(support::node_environment())
            .args(["-o", "json", "--dir", self.cluster])
            .args(words.split(' '));
        command
    }

    /// What it prints; null after an error.
    fn run(&self, words: &str) -> Value {
        serde_json::from_slice(&self.command(words).output().unwrap().stdout).unwrap_or_default()
    }

    fn ok(&self, words: &str) {
        support::succeeded(self.command(words).output().unwrap());
    }

    fn worker(&self) -> Process {
        Process(
            self.command("payout run --rails rails.toml")
                .stdout(Stdio::null())
                .spawn()
                .unwrap(),
        )
    }

    fn start(&self, id: u32) {
        let iban = iban("DE", &format!("37040044{id:010}"));
        self.ok(&format!("payout create --id {id} --from users:7 --amount 1{id}.00 --currency EUR --to P{id} --to-account {iban}"));
    }

    fn outbox(&self) -> Vec<PathBuf> {
        fs::read_dir(self.root.path().join("out"))
            .unwrap()
            .map(|entry| entry.unwrap().path())
            .collect()
    }

    fn filed(&self) -> usize {
        self.outbox()
            .iter()
            .map(|path| {
                fs::read_to_string(path)
                    .unwrap()
                    .matches("<EndToEndId>")
                    .count()
            })
            .sum()
    }

    fn debit_balance(&self, account: &str) -> i128 {
        let account = &self.run(&format!("account get {account}"))[0];
        cents(&account["debits_posted"]) - cents(&account["credits_posted"])
    }

    fn collect(&mut self) {
        for path in self.outbox() {
            self.bank.take(&fs::read_to_string(&path).unwrap());
            fs::remove_file(path).unwrap();
        }
    }

    fn business_day(&mut self) {
        self.collect();
        self.bank.book(Entry {
            cents: 2_500,
            text: "users:7".into(),
            ..Entry::default()
        });
        self.bank.close_day();
        self.bank.close_day();
        // The deposit in the last statement shows when the worker has read them all.
        let before = self.debit_balance("users:8");
        self.bank.post(Entry {
            cents: 1,
            text: "users:8".into(),
            ..Entry::default()
        });
        self.bank.close_day();
        for report in self.bank.reports() {
            let inbox = self.root.path().join("in");
            fs::write(inbox.join(".new"), report).unwrap();
            fs::rename(inbox.join(".new"), inbox.join(ids::new().to_string())).unwrap();
        }
        wait("the statements", || self.debit_balance("users:8") < before);
    }
}

impl Office {
    fn open(rails: &str) -> Self {
        let today = (Clock::of_cluster().now() / 86_400_000_000_000) as i64;
        let office = Office {
            root: tempfile::tempdir().unwrap(),
            cluster: "first",
            bank: FileBank::new(1, false, today, 500_000),
        };
        for name in ["out", "staging", "in"] {
            fs::create_dir(office.root.path().join(name)).unwrap();
        }
        fs::write(office.root.path().join("rails.toml"), rails).unwrap();
        office.ok("cluster up --nodes 1");
        office.ok("ledger create 978 --currency EUR --scale 2");
        for name in ["users:7", "users:8"] {
            office.ok(&format!("account create --ledger 978 --code 10 {name}"));
        }
        office
    }

    /// Funds the rail, and schedules two providers who have earned 25.00 each.
    fn schedule(&self, terms: &str) {
        let _worker = self.worker();
        self.ok("account create equity --ledger 978");
        self.ok(&format!(
            "payout schedule set providers --prefix providers: --ledger EUR {terms}"
        ));
        wait("the rails", || {
            self.run("payout schedule preview providers")["wallets"].is_array()
        });
        self.ok("bank fund sepa --amount 5000 --from equity --key funds");
        for name in ["providers:1", "providers:2"] {
            self.ok(&format!("wallet create {name} --ledger 978"));
            self.ok(&format!(
                "transaction create --key {name} --debit equity --credit {name} --amount 25"
            ));
            self.ok(&format!(
                "payee set {name} --to {name} --to-account DE89370400440532013000"
            ));
        }
    }

    fn until_run(&self, status: &str) -> Value {
        let report = || self.run("payout schedule report providers");
        wait(status, || report()["status"] == status);
        report()
    }
}

#[test]
fn a_run_that_a_restore_has_lost_pays_nobody_twice() {
    for is_reported in [false, true] {
        let mut office = Office::open(RAILS);
        (office.bank.rejections, office.bank.itemises) = (0.0, true);
        office.schedule("--code 7");
        office.ok("backup create backup");
        let worker = office.worker();
        office.ok("payout schedule trigger providers");
        wait("the file", || office.filed() == 2);
        office.collect();
        if is_reported {
            office.business_day();
            office.until_run("finished");
        }
        drop(worker);
        office.ok("cluster kill all");

        office.cluster = "second";
        office.ok("backup restore backup --nodes 1");
        office.ok("cluster up");
        assert_eq!(office.debit_balance("providers:1"), -2_500);
        let _worker = office.worker();
        office.ok("payout schedule trigger providers");
        assert_eq!(office.until_run("failed")["payouts"], 0);
        office.ok("payout reconciled");
        if !is_reported {
            wait("the held payouts", || {
                assert_eq!(office.filed(), 0);
                office.run("payout list --unresolved")[1].is_object()
            });
            office.business_day();
        }
        let totals = &office.until_run("finished")["totals"][0];
        assert_eq!(totals["status"], "paid");
        assert_eq!((cents(&totals["amount"]), office.filed()), (5_000, 0));
        assert_eq!(office.debit_balance("providers:1"), 0);
        office.ok("verify");
    }
}

#[test]
fn a_failed_run_costs_its_payees_nothing_and_a_trigger_pays_them() {
    let rails = |conditions: &str| {
        format!(
            "[[rail]]\nname = 'sepa'\nadapter = 'simulated'\nsettings.conditions = [{{ {conditions} }}]\n\
             currencies.EUR = {{ amount_max = 1000, fee = [{{ fixed = 20 }}] }}"
        )
    };
    let office = Office::open(&rails("success_rate = 0.0, failures = { permanent = 1.0 }"));
    office.schedule("--fees payee");
    let worker = office.worker();
    office.ok("payout schedule trigger providers");
    wait("the failures", || office.until_run("failed")["failed"] == 2);
    wait("the parts", || {
        office.run("payout schedule report providers")["totals"][0]["status"] == "failed"
    });
    assert_eq!(office.run("wallet get providers:1")["cash"], "25.00");
    drop(worker);

    let working = rails("success_rate = 1.0, fee = [{ fixed = 20 }]");
    fs::write(office.root.path().join("rails.toml"), working).unwrap();
    let _worker = office.worker();
    office.ok("payout schedule trigger providers");
    // Each payout exceeds the rail's limit, and goes in three parts with a fee each.
    let report = office.until_run("finished");
    let sums = ["amount", "fees", "payee_fees"].map(|field| cents(&report[field]));
    assert_eq!(sums, [4_880, 120, 120], "{report:#}");
    assert_eq!(office.debit_balance("providers:1"), 0);
    let fees = format_id(farthing_rails::workflow::books::fees_account(978).0);
    assert_eq!(office.debit_balance(&fees), 0);
    office.ok("verify");
}

#[test]
fn a_restore_pays_nobody_twice_and_hides_no_cent() {
    let mut office = Office::open(RAILS);
    (office.bank.mistakes, office.bank.itemises) = (0.5, true);
    let accounts = [rail_account("sepa", 978), owed_account("sepa", 978)].map(|id| format_id(id.0));
    let worker = office.worker();
    wait("the rail's account", || {
        office.run("account list --code 60003")[0].is_object()
    });
    office.ok(&format!(
        "transfer create --debit {} --credit users:7 --amount 5000.00 --code 60010",
        accounts[0]
    ));
    drop(worker);
    (1..=8).for_each(|id| office.start(id));
    office.ok("backup create backup");

    let worker = office.worker();
    wait("the first files", || office.filed() == 8);
    office.business_day();
    office.start(9);
    wait("the last file", || {
        office
            .outbox()
            .iter()
            .any(|path| fs::read_to_string(path).unwrap().contains(">P9<"))
    });
    drop(worker);
    office.ok("cluster kill all");

    office.cluster = "second";
    office.ok("backup restore backup --nodes 1");
    office.ok("cluster up");
    office.start(9);
    let worker = office.worker();
    wait("the lost deposit", || office.debit_balance("users:8") == -1);
    wait("the held payout", || {
        office.run("payout get 9")["phase"]["is"] == "review"
    });
    // The bank has not heard of it, because its file is still in the outbox.
    let filed = office.filed();
    if office
        .command("payout tell 9 unpaid")
        .output()
        .unwrap()
        .status
        .success()
    {
        office.ok("payout retry 9");
        wait("the second file", || office.filed() > filed);
    }
    office.business_day();
    drop(worker);

    let proof = office.run("bank proof sepa");
    let items = ["in_transit", "exceptions"]
        .into_iter()
        .filter_map(|list| proof[list].as_array())
        .flatten();
    let ours = accounts
        .iter()
        .map(|account| office.debit_balance(account))
        .sum();
    assert_eq!(
        office
            .bank
            .violations(ours, items.map(|item| cents(&item["amount"])).sum()),
        [""; 0],
        "{proof:#}"
    );
    assert_eq!(proof["remainder"], "0.00");
    assert_eq!(office.run("bank exceptions"), proof["exceptions"]);
    let exception = proof["exceptions"][0]["id"]
        .as_str()
        .expect("the bank made a mistake");
    office.ok(&format!("bank resolve {exception} --fee"));
    assert!(
        !office
            .run("bank exceptions")
            .to_string()
            .contains(exception)
    );
    office.ok("verify");
}
