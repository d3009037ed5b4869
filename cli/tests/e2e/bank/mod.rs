//! Payouts and deposits through bank files.

mod debtor;
mod delivery;
mod deposits;
mod duplicates;
mod formats;
mod month;
mod outcomes;
mod recalls;
mod requests;
mod restore;
mod sftp;
mod teller;

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use farthing_client::{Account, AccountId, Client, Ledger, Transfer, ids};
use farthing_commands::settle;
use farthing_rails::files::{FileRail, quarantine};
use farthing_rails::order::Party;
use farthing_rails::registry::Registry;
use farthing_rails::workflow::books::rail_account;
use farthing_rails::workflow::{Clock, Config, Desk, Payment, Phase, Progress, Worker, Worth};
use farthing_test_bank::files::formats::{self as reports, ACCOUNT as IBAN};

use super::support::{self, Cluster};

/// Name, currency and ledger. Account `ledger` is a wallet, `ledger + 1` an internal account, and `ledger + 2` funds the wallet.
type Lane = (&'static str, &'static str, u32);
const SEPA: Lane = ("sepa", "EUR", 978);
const ACH: Lane = ("ach", "USD", 840);
/// In cents. The ledgers have three decimals.
const FUNDS: i128 = 1_000_000_000;
const TIMEOUT: Duration = Duration::from_secs(400);

/// An IBAN with the right check digits.
fn iban(country: &str, digits: &str) -> String {
    let text = format!("{digits}{country}00");
    let values = text.chars().map(|it| it.to_digit(36).unwrap());
    let rest = values.fold(0, |rest, it| {
        (rest * if it < 10 { 10 } else { 100 } + it) % 97
    });
    format!("{country}{:02}{digits}", 98 - rest)
}

struct Site {
    client: Client,
    desk: Desk,
    clock: Arc<Clock>,
    cluster: Cluster,
}

impl Site {
    async fn start() -> Self {
        let cluster = Cluster::start_nodes(1, &[]);
        let client = cluster.way().client().connect().await.unwrap();
        let site = Self {
            desk: Desk::new(&client),
            clock: Arc::new(Clock::of_cluster()),
            client,
            cluster,
        };
        for lane @ (name, currency, ledger) in [SEPA, ACH] {
            site.client
                .create_ledgers(&[Ledger::new(ledger, currency, 3)])
                .await
                .unwrap();
            let account = |id: u32, code| Account {
                id: AccountId(id.into()),
                ledger,
                code,
                ..Account::default()
            };
            site.client
                .create_accounts(vec![
                    account(ledger, 10),
                    account(ledger + 1, 1),
                    account(ledger + 2, 1),
                ])
                .await
                .unwrap();
            site.desk.open_accounts(name, ledger, true).await.unwrap();
            let funding = Transfer {
                debit_account_id: rail_account(name, ledger),
                credit_account_id: AccountId((ledger + 1).into()),
                amount: FUNDS.unsigned_abs() * 10,
                ..support::payment(ledger, ids::new())
            };
            let top_up = Transfer {
                debit_account_id: AccountId((ledger + 2).into()),
                credit_account_id: AccountId(ledger.into()),
                amount: FUNDS.unsigned_abs() * 10,
                ..support::payment(ledger, ids::new())
            };
            for outcome in site
                .client
                .create_transfers(vec![funding, top_up])
                .await
                .unwrap()
            {
                assert!(outcome.is_success(), "{outcome:?}");
            }
            for directory in ["out", "staging", "in", "taken"] {
                fs::create_dir_all(site.dir(lane, directory)).unwrap();
            }
        }
        site
    }

    fn dir(&self, lane: Lane, name: &str) -> PathBuf {
        self.cluster.path().join(lane.0).join(name)
    }

    /// A rails file. `more` is added to the rail's table. Workers ask only after an hour, unless a report wakes them.
    fn rails(&self, lane: Lane, more: &str) -> String {
        let (name, currency, ledger) = lane;
        let sender = if lane == SEPA {
            format!("debtor = {{ name = 'Example BV', account = '{IBAN}', bank = 'ABNANL2A' }}")
        } else {
            "originator = { bank = '091000019', bank_name = 'Bank', company_id = '1234567890', company_name = 'Example' }\n\
             settings.files.account = '555'".to_owned()
        };
        let report = if lane == SEPA { "camt.054" } else { "bai2" };
        let [outbox, staging, inbox] = ["out", "staging", "in"].map(|it| self.dir(lane, it));
        format!(
            "[[rail]]\nname = '{name}'\nadapter = '{name}'\ncurrencies.{currency}.amount_max = 1000000\n\
             calendar.settlement.seconds = 3600\nsettings.{sender}\nsettings.files.poll_ms = 500\n\
             settings.files.outbox = {outbox:?}\nsettings.files.staging = {staging:?}\nsettings.files.inbox = {inbox:?}\n\
             settings.files.deposits = {{ ledger = {ledger}, wallet_codes = [10], report = '{report}' }}\n{more}\n"
        )
    }

    async fn open(&self, rails: &str) -> Arc<FileRail> {
        let registry = Registry::load(rails).unwrap();
        settle::connect(&self.client, &registry, &self.clock, farthing_sftp::open)
            .await
            .unwrap()
            .1
            .remove(0)
    }

    /// Starts a worker that exchanges no files, so that the test decides when that happens.
    async fn work(&self, rails: &str) -> Arc<FileRail> {
        let registry = Registry::load(rails).unwrap();
        let (adapters, mut files) =
            settle::connect(&self.client, &registry, &self.clock, farthing_sftp::open)
                .await
                .unwrap();
        let chooser = Arc::new(settle::chooser(registry, Worth::default()).unwrap());
        let config = Config {
            clock: Arc::clone(&self.clock),
            ..Config::new(adapters, chooser)
        };
        tokio::spawn(Worker::new(&self.client, config).run(std::future::pending()));
        files.remove(0)
    }

    /// An odd amount by ACH goes to a savings account.
    async fn pay(&self, lane: Lane, amount: u64) -> u128 {
        let party = |account: &str, bank: &str| Party {
            name: "Café & Co".to_owned(),
            account: account.to_owned(),
            bank: bank.to_owned(),
        };
        let payment = Payment {
            account: AccountId(lane.2.into()),
            ledger: lane.2,
            code: 1,
            currency: lane.1.parse().unwrap(),
            amount,
            debtor: party("0", ""),
            creditor: match (lane == SEPA, amount % 2) {
                (true, _) => party("DE89370400440532013000", ""),
                (false, 0) => party("12345678", "021000021"),
                (false, _) => party("savings:12345678", "021000021"),
            },
            remittance: format!("Invoice {amount}"),
            deadline_s: 7 * 86_400,
            rail: None,
        };
        let id = ids::new();
        self.desk
            .start(id, &payment, self.clock.now())
            .await
            .unwrap();
        id
    }

    async fn queue(&self, lane: Lane, amount: u64) -> u128 {
        let id = self.pay(lane, amount).await;
        self.until(id, "sent").await;
        id
    }

    /// Waits for a phase. "sent" counts only when the order is queued.
    async fn until(&self, id: u128, name: &str) {
        let begun = Instant::now();
        loop {
            let workflow = self.desk.show(id).await.unwrap().workflow;
            if workflow.phase.name() == name
                && !matches!(&workflow.phase, Phase::Sent(it) if !it.accepted)
            {
                return;
            }
            assert!(begun.elapsed() < TIMEOUT, "not {name}: {workflow:?}");
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }

    /// Takes the files out of the outbox, as the bank does. It leaves those whose rename is in progress.
    fn collect(&self, lane: Lane) -> Vec<String> {
        let kind = if lane == SEPA {
            "pain.001.001.09"
        } else {
            "nacha"
        };
        let entries = fs::read_dir(self.dir(lane, "out"))
            .unwrap()
            .map(Result::unwrap);
        let files = entries
            .filter(|it| it.metadata().unwrap().nlink() == 1)
            .map(|entry| {
                let taken = self
                    .dir(lane, "taken")
                    .join(format!("{kind}-{}", ids::new()));
                fs::rename(entry.path(), &taken).unwrap();
                fs::read_to_string(taken).unwrap()
            });
        files.collect()
    }

    /// Sends what is queued, and expects one file.
    async fn send(&self, lane: Lane, rail: &FileRail) -> (String, Vec<reports::Order>) {
        rail.send_files().await.unwrap();
        let files = self.collect(lane);
        assert_eq!(files.len(), 1);
        reports::read(&files[0])
    }

    fn deliver(&self, lane: Lane, name: &str, text: &str) {
        let inbox = self.dir(lane, "in");
        fs::write(inbox.join(".new"), text).unwrap();
        fs::rename(inbox.join(".new"), inbox.join(name)).unwrap();
    }

    /// Delivers a report and reads the inbox. Returns the number of alerts.
    async fn report(&self, lane: Lane, rail: &FileRail, name: &str, text: &str) -> u64 {
        self.deliver(lane, name, text);
        read(rail).await
    }

    async fn quarantined(&self) -> Vec<String> {
        quarantine::list(&self.client)
            .await
            .unwrap()
            .into_iter()
            .map(|it| it.file)
            .collect()
    }

    fn exceptions(&self) -> Vec<String> {
        let listed = self.cluster.json(["bank", "exceptions"]);
        listed
            .as_array()
            .unwrap()
            .iter()
            .map(|item| item["amount"].as_str().unwrap().to_owned())
            .collect()
    }

    /// Posted credits less debits, in cents.
    async fn balance(&self, id: AccountId) -> i128 {
        let account = self
            .client
            .lookup_accounts(&[id])
            .await
            .unwrap()
            .remove(0)
            .unwrap();
        (account.credits_posted as i128 - account.debits_posted as i128) / 10
    }

    /// How the wallet's balance has changed.
    async fn wallet(&self, lane: Lane) -> i128 {
        self.balance(AccountId(lane.2.into())).await - FUNDS
    }

    /// How our balance at the bank has changed, by the ledger.
    async fn at_bank(&self, lane: Lane) -> i128 {
        -self.balance(rail_account(lane.0, lane.2)).await - FUNDS
    }
}

async fn read(rail: &FileRail) -> u64 {
    let progress = Mutex::new(Progress::default());
    rail.read_reports(&progress).await.unwrap();
    progress.into_inner().unwrap().stuck
}
