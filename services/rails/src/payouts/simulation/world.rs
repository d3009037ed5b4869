//! A ledger, a bank with an ISO 20022 and an ACH rail, and the means to run workers between them.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock, Mutex};
use std::time::Duration;

use farthing_client::places::Place;
use farthing_client::services::RESTORED;
use farthing_ledger::billing::{self, Command, FREEZE_CODE, Intent, Route};
use farthing_ledger::{
    Account, AccountId, RecordFlags, RecordItem, RequestBuilder, SETTING_FEATURE_LEVEL, Setting,
    VERSION_ANY,
};
use farthing_rules::{MemoryState, View as _};
use farthing_test_bank::{Bank, Faults};
use futures::future::BoxFuture;
use tokio::time::sleep;

use super::ledger::Ledger;
use crate::ach::adapter::AchBank;
use crate::ach::outgoing::Originator;
use crate::adapter::Adapter;
use crate::calendar::Calendar;
use crate::http::bank::{self, BankConfig, Transport};
use crate::http::{Answer, Endpoint, NoAnswer};
use crate::iso20022::adapter::CreditTransferBank;
use crate::order::{Currency, Party};
use crate::registry::Registry;
use crate::route::{self, Router};
use crate::workflow::directory::{DIRECTORY_NAMESPACE, Entry};
use crate::workflow::operator::{self, Action};
use crate::workflow::payout::Payout;
use crate::workflow::returns::Seen;
use crate::workflow::step::Carrier;
use crate::workflow::store::Store as _;
use crate::workflow::worker::lock;
use crate::workflow::{
    Clock, Config, DeskError, Payment, Progress, Routed, Workflow, Worth, books, chain,
};

pub(super) const RAILS: [&str; 2] = ["iso", "ach"];
pub(super) const CENTS: u64 = 10_000;
pub(super) const HOUR_MS: u64 = 3_600_000;
const LEDGER: u32 = 840;
/// 2026-03-02 23:50 UTC, so that resends cross midnight.
const START: u64 = 1_772_495_400_000_000_000;

static REGISTRY: LazyLock<Registry> = LazyLock::new(|| {
    let rail = |name| {
        format!(
            "[[rail]]\nname = '{name}'\nadapter = 'simulated'\ncurrencies.USD = {{ amount_max = 100000, fee = [{{ fixed = 5 }}] }}\n"
        )
    };
    // The last line belongs to the ACH rail.
    Registry::load(&(RAILS.map(rail).concat() + "calendar.finality = { business_days = 2 }"))
        .unwrap()
});

#[derive(Debug)]
struct Link {
    bank: Arc<Mutex<Bank>>,
    clock: Arc<Clock>,
}

impl Transport for Link {
    fn exchange<'a>(
        &'a self,
        path: &'a str,
        file: Option<(&'static str, Vec<u8>)>,
    ) -> BoxFuture<'a, Result<Answer, NoAnswer>> {
        Box::pin(async move {
            sleep(Duration::from_millis(50)).await;
            let body = String::from_utf8(file.unwrap_or_default().1).unwrap();
            let response = lock(&self.bank).handle(path, &body, self.clock.now() / 1_000_000);
            sleep(Duration::from_millis(50)).await;
            let (status, body) = response.ok_or(NoAnswer::Lost(String::new()))?;
            Ok(Answer {
                status,
                retry_after_ms: None,
                body: body.into(),
            })
        })
    }
}

pub(super) struct World {
    pub(super) ledger: Arc<Ledger>,
    pub(super) bank: Arc<Mutex<Bank>>,
    pub(super) clock: Arc<Clock>,
    pub(super) adapters: BTreeMap<String, Arc<dyn Adapter>>,
    pub(super) progress: Arc<Mutex<Progress>>,
}

impl World {
    pub(super) fn new(seed: u64, faults: Faults) -> Self {
        let clock = Arc::new(Clock::of_another_day(START, 1));
        let bank = Arc::new(Mutex::new(Bank::new(seed, faults)));
        let ledger = Arc::new(Ledger::new(!seed, Arc::clone(&clock)));
        let [iso, ach] = RAILS.map(|rail| {
            ledger.apply(RequestBuilder::new(b"").accounts(&books::accounts(rail, LEDGER, false)));
            bank::Bank {
                http: Arc::new(Link {
                    bank: Arc::clone(&bank),
                    clock: Arc::clone(&clock),
                }),
                config: BankConfig {
                    endpoint: Endpoint::new(""),
                    payments: format!("/{rail}/orders"),
                    enquiry: format!("/{rail}/status"),
                    messages: format!("/{rail}/mail"),
                },
            }
        });
        let originator = Originator {
            bank: "091000019".parse().unwrap(),
            bank_name: "Bank".into(),
            company_id: "1234567890".into(),
            company_name: "Company".into(),
            description: "PAYOUT".into(),
            to_companies: false,
        };
        let adapters: [Arc<dyn Adapter>; 2] = [
            Arc::new(CreditTransferBank::over(iso, Calendar::default())),
            Arc::new(AchBank::over(ach, originator, Calendar::default())),
        ];
        let world = World {
            ledger,
            bank,
            clock,
            adapters: RAILS.map(String::from).into_iter().zip(adapters).collect(),
            progress: Arc::default(),
        };
        world.raise_level(5);
        world
    }

    pub(super) fn now_ms(&self) -> u64 {
        self.clock.now() / 1_000_000
    }

    pub(super) fn worker(&self) -> Arc<Carrier> {
        let router = Router::new(
            &REGISTRY,
            route::Config::default(),
            self.ledger.new_id() as u64,
        )
        .unwrap();
        let chooser = Arc::new(Routed::new(REGISTRY.clone(), router, Worth::default()));
        let config = Config {
            clock: Arc::clone(&self.clock),
            ..Config::new(self.adapters.clone(), chooser)
        };
        Arc::new(Carrier::new(
            self.ledger.clone(),
            config,
            Arc::default(),
            Arc::clone(&self.progress),
        ))
    }

    /// Opens an account without a limit, unless it exists.
    pub(super) fn open(&self, id: u128) -> Account {
        let account = Account {
            id: AccountId(id),
            ledger: LEDGER,
            // A payout may overdraw an account with a service's code, so payers need no funds.
            code: u16::MAX,
            ..Account::default()
        };
        self.ledger
            .apply(RequestBuilder::new(b"").accounts(&[account]));
        account
    }

    /// Starts a payout of 100.00, unless it exists. Its payer's account and its remittance text are its id.
    pub(super) async fn start(&self, id: u128, rail: Option<&str>, deadline_s: u32) {
        let account = self.open(id);
        let party = Party {
            name: "Name".into(),
            account: "12345678".into(),
            bank: "091000019".into(),
        };
        let payment = Payment {
            account: account.id,
            ledger: LEDGER,
            code: 1,
            currency: Currency::USD,
            amount: CENTS,
            debtor: party.clone(),
            creditor: party,
            remittance: id.to_string(),
            deadline_s,
            rail: rail.map(String::from),
        };
        if let Ok(Some(slot)) = self.ledger.free_slot().await {
            let payout = Payout::new(Workflow::new(id, payment, 1, slot, self.clock.now()));
            let _ = chain::write(
                &*self.ledger,
                &[&payout],
                vec![books::hold(&payout.workflow)],
            )
            .await;
        }
    }

    pub(super) fn due(&self) -> Vec<Entry> {
        let state = lock(&self.ledger.state);
        let slots = state
            .records()
            .filter(|(key, _)| key.namespace() == DIRECTORY_NAMESPACE);
        let entries = slots.filter_map(|(_, it)| {
            Entry::read(&Place {
                number: 0,
                version: it.version,
                value: it.value.clone().into(),
            })
        });
        let mut due: Vec<Entry> = entries.filter(|it| it.due <= self.clock.now()).collect();
        due.sort_by_key(|it| it.id);
        due
    }

    /// After a pause, lets a new worker do everything that is due.
    pub(super) async fn work_after(&self, ms: u64) {
        sleep(Duration::from_millis(ms)).await;
        let worker = self.worker();
        for entry in self.due() {
            worker.carry(entry).await.unwrap();
        }
        poll_returns(worker).await;
    }

    pub(super) async fn payout(&self, id: u128) -> Option<Payout> {
        Payout::load(&*self.ledger, id).await.ok()?
    }

    pub(super) async fn act(&self, id: u128, action: Action<'_>) -> Result<Payout, DeskError> {
        operator::apply(&*self.ledger, id, action, self.clock.now()).await
    }

    pub(super) fn overwrite(&self, (namespace, key): (u32, &[u8]), value: &[u8]) {
        let item = RecordItem {
            operation_id: self.ledger.new_id(),
            expected_version: VERSION_ANY,
            namespace,
            flags: RecordFlags::default(),
            reserved: 0,
            key,
            value,
        };
        self.ledger.apply(RequestBuilder::new(b"").records(&[item]));
    }

    fn raise_level(&self, value: u16) {
        let level = Setting {
            setting: SETTING_FEATURE_LEVEL,
            reserved: 0,
            value: value.into(),
        };
        let request = RequestBuilder::new(b"").settings(&[level]);
        assert_eq!(self.ledger.apply(request)[0][0].status, 0);
    }

    pub(super) fn command(&self, command: &Command<'_>) {
        let mut items = Vec::new();
        command.write_to(&mut items);
        let request = RequestBuilder::new(b"").billing(command.item_count(), &items);
        assert_eq!(self.ledger.apply(request)[0][0].status, 0);
    }

    /// Freezes or unfreezes an account. `other` is any other account of its ledger.
    pub(super) fn set_frozen(&self, account: u128, other: u128, is_frozen: bool) {
        let (account, other) = (AccountId(account), AccountId(other));
        let ledger = lock(&self.ledger.state).account(account).unwrap().ledger;
        let (payer, payee, intent) = if is_frozen {
            (other, account, Intent::Freeze)
        } else {
            (account, other, Intent::Unfreeze)
        };
        let route = Route {
            payer,
            payee,
            ledger,
            code: FREEZE_CODE,
            ..Route::default()
        };
        self.command(&Command::Transaction(billing::Transaction {
            id: self.ledger.new_id() & !63,
            legs: vec![billing::Leg { route, intent }],
            ..billing::Transaction::default()
        }));
    }

    pub(super) fn backup(&self) -> MemoryState {
        lock(&self.ledger.state).clone()
    }

    pub(super) fn restore(&self, backup: &MemoryState) {
        lock(&self.ledger.state).clone_from(backup);
        self.overwrite(RESTORED, &self.clock.now().to_le_bytes());
    }

    /// What the payer was charged, and still has reserved.
    pub(super) fn balance(&self, id: u128) -> (i128, u128) {
        let payer = lock(&self.ledger.state)
            .account(AccountId(id))
            .unwrap_or_default();
        (
            payer.debits_posted as i128 - payer.credits_posted as i128,
            payer.debits_pending,
        )
    }

    pub(super) fn check(&self, id: u128) -> Result<(), &'static str> {
        let (charged, reserved) = self.balance(id);
        lock(&self.bank).check(&id.to_string(), charged, reserved)
    }
}

pub(super) async fn poll_returns(worker: Arc<Carrier>) {
    for (rail, adapter) in &worker.config.adapters {
        if let Ok(returns) = adapter.returns(worker.config.clock.now()).await {
            worker.book_returns(rail, returns, &Seen::new()).await;
        }
    }
}
