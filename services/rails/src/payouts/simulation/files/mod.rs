//! File rails and deposits against the file bank.

mod batches;
mod custody;
mod deposits;
mod equal_amounts;
mod itemised;
mod moves;
mod pair;
mod rebalancing;
mod reports;
mod routing;
mod schedules;
mod sending;
mod shared;
mod store;
mod suspensions;
mod treasury;
mod withheld;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use farthing_client::services::schedule::Suspension;
use farthing_ledger::billing::{Command, Name, OpenAccount};
use farthing_ledger::{
    Account, AccountFlags, AccountId, Ledger, RequestBuilder, Transfer, TransferId,
};
use farthing_rules::View as _;
use farthing_test_bank::Faults;
use farthing_test_bank::files::FileBank;
use farthing_test_bank::files::formats::{self, ACCOUNT, Entry, Mark, Order};
use tokio::time::sleep;

use self::store::Directories;
use super::world::World;
use crate::ach::outgoing::Originator;
use crate::adapter::Adapter;
use crate::cash::proof::{self, Proof, Resolution};
use crate::cash::suspense;
use crate::files::records::{Chain, Stored};
use crate::files::{FileRail, Format, quarantine, withdraw};
use crate::iso20022::Profile;
use crate::order::Party;
use crate::registry::Registry;
use crate::route::{self, Router};
use crate::workflow::operator::Action;
use crate::workflow::payout::Payout;
use crate::workflow::step::Carrier;
use crate::workflow::store::Store as _;
use crate::workflow::worker::lock;
use crate::workflow::{
    Config, DeskError, Note, Payment, Routed, Workflow, Worth, books, chain, suspension,
};

const RAIL: &str = "bank";
const LEDGER: u32 = 1;
/// `users:7` and so on. Each starts with 1,000.00.
const WALLETS: [u128; 3] = [7, 8, 7215];
const EQUITY: AccountId = AccountId(1);
const FUNDS: i64 = 1_000_000;
const DAY_S: u64 = 86_400;

struct Site {
    world: World,
    bank: FileBank,
    directories: Arc<Mutex<Directories>>,
    registry: Registry,
    rail: Arc<FileRail>,
    delivered: u32,
}

fn deposits_from(report: &str) -> String {
    format!(
        "settings.deposits = {{ ledger = {LEDGER}, wallet_codes = [10], report = '{report}' }}\n"
    )
}

fn entry_for(order: &Order, cents: i64, mark: Mark) -> Entry {
    Entry {
        cents,
        order: order.id.clone(),
        mark,
        ..Entry::default()
    }
}

fn credit(cents: i64, text: &str) -> Entry {
    Entry {
        cents,
        text: text.to_owned(),
        ..Entry::default()
    }
}

fn open_wallet(world: &World, id: u128, ledger: u32) {
    let account = Account {
        id: AccountId(id),
        ledger,
        code: 10,
        flags: AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS,
        ..Account::default()
    };
    let text = &format!("users:{id}");
    world.command(&Command::Open(OpenAccount {
        account,
        name: Some(Name { text, hash: 0 }),
        ..OpenAccount::default()
    }));
}

fn payment(id: u128, is_ach: bool) -> Payment {
    let (currency, account, bank) = if is_ach {
        ("USD", "12345678", "021000021")
    } else {
        ("EUR", "DE89370400440532013000", "")
    };
    let creditor = Party {
        name: format!("P{id}"),
        account: account.into(),
        bank: bank.into(),
    };
    Payment {
        account: AccountId(7),
        ledger: LEDGER,
        code: 1,
        currency: currency.parse().unwrap(),
        amount: 10_000,
        debtor: creditor.clone(),
        creditor,
        remittance: String::new(),
        deadline_s: 86_400,
        rail: None,
    }
}

async fn start(world: &World, id: u128, payment: Payment) {
    if let Ok(Some(slot)) = world.ledger.free_slot().await {
        let payout = Payout::new(Workflow::new(id, payment, 1, slot, world.clock.now()));
        let _ = chain::write(
            &*world.ledger,
            &[&payout],
            vec![books::hold(&payout.workflow)],
        )
        .await;
    }
}

fn carrier(
    world: &World,
    registry: &Registry,
    rails: &BTreeMap<&str, Arc<FileRail>>,
) -> Arc<Carrier> {
    let router = Router::new(registry, route::Config::default(), 1).unwrap();
    let chooser = Arc::new(Routed::new(registry.clone(), router, Worth::default()));
    let adapters = rails
        .iter()
        .map(|(name, rail)| ((*name).to_owned(), rail.clone() as Arc<dyn Adapter>))
        .collect();
    let config = Config {
        clock: world.clock.clone(),
        ..Config::new(adapters, chooser)
    };
    Arc::new(Carrier::new(
        world.ledger.clone(),
        config,
        Arc::default(),
        world.progress.clone(),
    ))
}

fn file_format(is_ach: bool, debtor: Party) -> Format {
    if is_ach {
        Format::Ach(Originator {
            bank: "091000019".parse().unwrap(),
            bank_name: "Bank".into(),
            company_id: "1234567890".into(),
            company_name: "Example".into(),
            description: "PAYOUT".into(),
            to_companies: false,
        })
    } else {
        Format::Pain001(Profile {
            debtor: Some(debtor),
            ..Profile::default()
        })
    }
}

async fn open_rail(
    world: &World,
    registry: &Registry,
    is_ach: bool,
    directories: &Arc<Mutex<Directories>>,
) -> Arc<FileRail> {
    let format = file_format(
        is_ach,
        Party {
            name: "Example BV".into(),
            account: ACCOUNT.into(),
            bank: "ABNANL2A".into(),
        },
    );
    let rail = registry.rail(RAIL).unwrap();
    let mut files = rail.settings.clone();
    files.remove("debtor");
    let opened = FileRail::over(
        world.ledger.clone(),
        world.clock.clone(),
        rail,
        format,
        files.try_into().unwrap(),
        directories.clone(),
    );
    Arc::new(opened.await.unwrap())
}

#[tokio::test(start_paused = true)]
async fn a_rail_opens_although_responses_are_lost() {
    let site = Site::sepa("").await;
    *lock(&site.world.ledger.faults) = 0.1;
    for _ in 0..50 {
        // It panics if the rail does not open.
        open_rail(&site.world, &site.registry, false, &site.directories).await;
    }
}

impl Site {
    async fn sepa(more: &str) -> Self {
        Self::new(0, false, more).await
    }

    /// `more` is added to the rail's table. It returns on Tuesday morning, after Monday's statement.
    async fn new(seed: u64, is_ach: bool, more: &str) -> Self {
        let world = World::new(seed, Faults::default());
        let (adapter, currency) = if is_ach {
            ("ach", "USD")
        } else {
            ("sepa", "EUR")
        };
        let registry = Registry::load(&format!(
            "[[rail]]\nname = '{RAIL}'\nadapter = '{adapter}'\ncurrencies.{currency}.amount_max = 50000\nsettings.account = '{ACCOUNT}'\n\
             settings.outbox = 'out'\nsettings.staging = 'staging'\nsettings.inbox = 'in'\n\
             settings.debtor = {{ name = 'Example BV', account = '{ACCOUNT}' }}\n{more}"
        )).unwrap();
        let mut accounts = books::accounts(RAIL, LEDGER, true);
        accounts.extend([
            Account {
                id: suspense::account(RAIL, LEDGER),
                ..accounts[0]
            },
            Account {
                id: EQUITY,
                code: 1,
                ..accounts[0]
            },
        ]);
        world.ledger.apply(
            RequestBuilder::new(b"")
                .ledgers(&[Ledger::new(LEDGER, currency, 2)])
                .accounts(&accounts),
        );
        let directories = Directories::new(seed);
        let rail = open_rail(&world, &registry, is_ach, &directories).await;
        let bank = FileBank::new(seed, is_ach, (world.now_ms() / 1_000 / DAY_S) as i64, FUNDS);
        let mut site = Self {
            world,
            bank,
            directories,
            registry,
            rail,
            delivered: 0,
        };
        for id in WALLETS {
            open_wallet(&site.world, id, LEDGER);
            site.apply(site.transfer(EQUITY, AccountId(id), 100_000));
        }
        site.fund(FUNDS);
        site.end_day().await;
        site
    }

    fn command(&self, command: &Command<'_>) {
        self.world.command(command);
    }

    fn transfer(
        &self,
        debit_account_id: AccountId,
        credit_account_id: AccountId,
        cents: i64,
    ) -> Transfer {
        Transfer {
            id: TransferId(self.world.ledger.new_id()),
            debit_account_id,
            credit_account_id,
            amount: cents as u128,
            ledger: LEDGER,
            code: 1,
            ..Transfer::default()
        }
    }

    /// Returns whether the ledger accepts it.
    fn apply(&self, transfer: Transfer) -> bool {
        self.world
            .ledger
            .apply(RequestBuilder::new(b"").transfers(&[transfer]))[0][0]
            .status
            == 0
    }

    fn fund(&self, cents: i64) {
        assert!(self.apply(self.transfer(books::rail_account(RAIL, LEDGER), EQUITY, cents)));
    }

    fn account(&self, id: u128) -> Account {
        lock(&self.world.ledger.state)
            .account(AccountId(id))
            .unwrap()
    }

    /// Posted credits less debits, in cents.
    fn balance(&self, id: u128) -> i128 {
        -self.world.balance(id).0
    }

    fn at_bank(&self) -> i128 {
        -self.balance(books::rail_account(RAIL, LEDGER).0)
            - self.balance(books::owed_account(RAIL, LEDGER).0)
    }

    fn in_suspense(&self) -> i128 {
        self.balance(suspense::account(RAIL, LEDGER).0)
    }

    /// A payment of 100.00 from `users:7` to the payee `P<id>`, with the default deadline.
    fn payment(&self, id: u128) -> Payment {
        payment(id, self.bank.is_ach)
    }

    async fn start(&self, id: u128, payment: Payment) {
        start(&self.world, id, payment).await;
    }

    fn carrier(&self) -> Arc<Carrier> {
        carrier(
            &self.world,
            &self.registry,
            &[(RAIL, self.rail.clone())].into(),
        )
    }

    async fn restart(&mut self) {
        self.rail = open_rail(
            &self.world,
            &self.registry,
            self.bank.is_ach,
            &self.directories,
        )
        .await;
    }

    /// One poll of a worker, a quarter of an hour later.
    async fn work(&self) {
        sleep(Duration::from_secs(901)).await;
        self.rail.read_reports(&self.world.progress).await.unwrap();
        for entry in self.world.due() {
            self.carrier().carry(entry).await.unwrap();
        }
        // It fails while an upload is quarantined.
        let _ = self.rail.send_files().await;
    }

    /// Takes the files out of these directories.
    fn take(&self, directories: &[&str]) -> Vec<String> {
        lock(&self.directories).take(directories)
    }

    /// Works, and expects one file.
    async fn send(&self) -> (String, Vec<Order>) {
        self.work().await;
        let files = self.take(&["out", "taken"]);
        assert_eq!(files.len(), 1);
        formats::read(&files[0])
    }

    /// Starts the default payment, and returns its file and order.
    async fn pay(&self, id: u128) -> (String, Order) {
        self.start(id, self.payment(id)).await;
        let (file, mut orders) = self.send().await;
        (file, orders.remove(0))
    }

    fn deliver(&mut self, report: impl Into<Vec<u8>>) {
        self.delivered += 1;
        lock(&self.directories)
            .files
            .insert(format!("in/{:04}", self.delivered), report.into());
    }

    async fn read(&mut self, report: impl Into<Vec<u8>>) {
        self.deliver(report);
        self.work().await;
    }

    /// The bank books these entries and notifies us.
    async fn post(&mut self, entries: &[Entry]) {
        entries
            .iter()
            .for_each(|entry| self.bank.post(entry.clone()));
        self.bank.notify();
        self.bank
            .reports()
            .into_iter()
            .for_each(|report| self.deliver(report));
        self.work().await;
    }

    /// Waits until the morning of the bank's business day.
    async fn catch_up(&self) {
        sleep(Duration::from_secs(
            (self.bank.day as u64 * DAY_S + 6 * 3_600).saturating_sub(self.world.now_ms() / 1_000),
        ))
        .await;
    }

    async fn end_day(&mut self) {
        self.bank.close_day();
        self.catch_up().await;
        self.post(&[]).await;
    }

    async fn phase(&self, id: u128) -> &'static str {
        self.world.payout(id).await.unwrap().workflow.phase.name()
    }

    /// The reason of the payout's last note.
    async fn reason(&self, id: u128) -> Option<&'static str> {
        let workflow = self.world.payout(id).await.unwrap().workflow;
        workflow.history.last().map(Note::reason)
    }

    /// The suspension of the account that [`Self::payment`] pays.
    async fn suspension(&self) -> Option<Stored<Suspension>> {
        let found = suspension::find(&*self.world.ledger, &self.payment(1)).await;
        found.unwrap()
    }

    async fn tell_unpaid(&self, id: u128) -> Result<Payout, DeskError> {
        withdraw(&*self.world.ledger, id).await?;
        self.world.act(id, Action::Unpaid).await
    }

    async fn proof(&self) -> Proof {
        proof::of_in(&*self.world.ledger, RAIL, self.world.clock.now())
            .await
            .unwrap()
    }

    async fn exceptions(&self) -> Vec<i128> {
        self.proof()
            .await
            .exceptions
            .iter()
            .map(|item| item.amount.minor)
            .collect()
    }

    async fn resolve(&self, id: &str, resolution: Resolution) -> Result<(), String> {
        let id = farthing_client::parse_id(id).unwrap();
        proof::resolve_in(&*self.world.ledger, id, &resolution, self.world.clock.now())
            .await
            .map(drop)
            .map_err(|error| error.to_string())
    }

    /// After the day's statement, `users:7` has this balance, and these exceptions are the whole difference to the bank.
    async fn assert_ends_with(&mut self, wallet: i128, exceptions: &[i128]) {
        self.end_day().await;
        let proof = self.proof().await;
        assert_eq!(
            (self.balance(7), &self.exceptions().await[..]),
            (wallet, exceptions),
            "{proof:#?}"
        );
        assert_eq!(
            (proof.in_transit.len(), proof.remainder.unwrap().minor),
            (0, 0),
            "{proof:#?}"
        );
        assert_eq!(
            self.bank
                .violations(self.at_bank(), exceptions.iter().sum()),
            [""; 0]
        );
        farthing_rules::invariants::check_all(&lock(&self.world.ledger.state)).unwrap();
    }
}
