//! A cheap next-day file rail beside an expensive instant rail: each payout finds the one that can take it.

use std::io;

use futures::future::BoxFuture;
use serde_json::json;

use super::super::treasurer::Treasury;
use super::*;
use crate::calendar::Calendar;
use crate::cash::bank_accounts;
use crate::failure::Class;
use crate::files::{Listed, Transport};
use crate::http::bank::{self, Bank, BankConfig};
use crate::http::{Answer, Endpoint, NoAnswer};
use crate::iso20022::adapter::CreditTransferBank;
use crate::route::Preference;
use crate::workflow::{Phase, demand};

const RAILS: &str = "currencies.EUR.fee = [{ fixed = 5 }]
calendar = { cut_offs = ['16:00'], settlement = { business_days = 1 } }
[[rail]]
name = 'instant'
adapter = 'simulated'
currencies.EUR = { amount_max = 50000, fee = [{ fixed = 100 }] }
settings.rejections.X1 = 'permanent'";

/// Rejects every order with this code, or pays it if there is none.
#[derive(Debug)]
struct InstantBank(&'static str);

impl bank::Transport for InstantBank {
    fn exchange<'a>(
        &'a self,
        path: &'a str,
        _: Option<(&'static str, Vec<u8>)>,
    ) -> BoxFuture<'a, Result<Answer, NoAnswer>> {
        let status = if self.0.is_empty() {
            "accepted"
        } else {
            "rejected"
        };
        let body = json!({"end_to_end_id": path.rsplit('/').next(), "status": status, "booked": true, "reason": self.0});
        let status = if path == "/payments" && !self.0.is_empty() {
            422
        } else {
            200
        };
        Box::pin(async move {
            Ok(Answer {
                status,
                retry_after_ms: None,
                body: body.to_string().into(),
            })
        })
    }
}

/// The bank's directories, without those whose path starts with `missing`.
struct Link {
    directories: Arc<Mutex<Directories>>,
    missing: Mutex<Option<&'static str>>,
}

impl Link {
    fn to(&self, path: &str) -> io::Result<&dyn Transport> {
        match *lock(&self.missing) {
            Some(start) if path.starts_with(start) => Err(io::ErrorKind::NotFound.into()),
            _ => Ok(&*self.directories),
        }
    }
}

impl Transport for Link {
    fn list(&self, path: &str) -> io::Result<Vec<Listed>> {
        self.to(path)?.list(path)
    }
    fn read(&self, path: &str, bytes_max: u64) -> io::Result<Vec<u8>> {
        self.to(path)?.read(path, bytes_max)
    }
    fn write(&self, path: &str, bytes: &[u8]) -> io::Result<()> {
        self.to(path)?.write(path, bytes)
    }
    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        self.to(to)?.rename(from, to)
    }
    fn remove(&self, path: &str) -> io::Result<()> {
        self.to(path)?.remove(path)
    }
}

struct Rails {
    site: Site,
    link: Arc<Link>,
    worker: Carrier,
}

impl Rails {
    /// On Friday evening, after the cut-off. Only the file rail has funds.
    async fn new(preference: Preference, code: &'static str) -> Self {
        let mut site = Site::sepa(RAILS).await;
        let (ledger, clock) = (site.world.ledger.clone(), site.world.clock.clone());
        ledger.apply(RequestBuilder::new(b"").accounts(&books::accounts("instant", LEDGER, true)));
        let link = Arc::new(Link {
            directories: site.directories.clone(),
            missing: Mutex::default(),
        });
        let mut rail = site.registry.rails[0].clone();
        let mut files = rail.settings.clone();
        let format = file_format(false, files.remove("debtor").unwrap().try_into().unwrap());
        rail.settings
            .extend(site.registry.rails[1].settings.clone());
        site.rail = Arc::new(
            FileRail::over(
                ledger.clone(),
                clock.clone(),
                &rail,
                format,
                files.try_into().unwrap(),
                link.clone(),
            )
            .await
            .unwrap(),
        );
        let bank = Bank {
            http: Arc::new(InstantBank(code)),
            config: BankConfig::of_mock(Endpoint::new("")),
        };
        let instant: Arc<dyn Adapter> =
            Arc::new(CreditTransferBank::over(bank, Calendar::default()));
        let adapters = [
            ("instant".to_owned(), instant),
            (RAIL.to_owned(), site.rail.clone()),
        ];
        let router = Router::new(&site.registry, route::Config::default(), 1).unwrap();
        let chooser =
            Routed::new(site.registry.clone(), router, Worth::default()).preferring(preference);
        let config = Config {
            clock,
            ..Config::new(adapters.into(), Arc::new(chooser))
        };
        let worker = Carrier::new(ledger, config, Arc::default(), site.world.progress.clone());
        sleep(Duration::from_secs(3 * DAY_S + 12 * 3_600)).await;
        Self { site, link, worker }
    }

    fn funded(self) -> Self {
        assert!(
            self.site.apply(self.site.transfer(
                books::rail_account("instant", LEDGER),
                EQUITY,
                FUNDS
            ))
        );
        self
    }

    async fn start(&self, id: u128, rail: Option<&str>) {
        self.site
            .start(
                id,
                Payment {
                    rail: rail.map(String::from),
                    ..self.site.payment(id)
                },
            )
            .await;
    }

    async fn work(&self, minutes: u64) {
        for _ in 0..minutes / 5 {
            sleep(Duration::from_secs(300)).await;
            let _ = self.site.rail.poll_outbox(&self.site.world.progress).await;
            for entry in self.site.world.due() {
                self.worker.carry(entry).await.unwrap();
            }
        }
    }

    async fn payout(&self, id: u128) -> Payout {
        self.site.world.payout(id).await.unwrap()
    }

    /// The payout's phase, rail and number of orders.
    async fn state(&self, id: u128) -> String {
        let Workflow {
            phase, attempts, ..
        } = self.payout(id).await.workflow;
        let rail = match &phase {
            Phase::Sent(attempt) | Phase::Paid { attempt, .. } => &attempt.rail,
            _ => "-",
        };
        format!("{} {rail} {attempts}", phase.name())
    }

    async fn demand(&self) -> Vec<(String, u64)> {
        let waiting = demand::waiting(&*self.site.world.ledger, self.site.world.clock.now())
            .await
            .unwrap();
        waiting
            .into_iter()
            .flat_map(|demand| demand.needs)
            .map(|need| (need.rail, need.amount))
            .collect()
    }

    fn filed_payees(&self) -> Vec<String> {
        self.site
            .take(&["out"])
            .iter()
            .flat_map(|file| formats::read(file).1)
            .map(|order| order.payee)
            .collect()
    }
}

/// From Friday evening until just after Monday's cut-off.
const WEEKEND_MINUTES: u64 = 70 * 60;

#[tokio::test(start_paused = true)]
async fn only_a_definite_rejection_takes_the_next_day_rail() {
    for (code, id, state) in [
        ("AG03", 1, "sent bank 2"),
        ("9910", 1, "sent bank 2"),
        ("E997", 1, "sent bank 2"),
        // This id tries waiting before switching.
        ("9912", 32, "sent bank 3"),
        ("X1", 1, "sent bank 2"),
        ("X2", 1, "sent instant 1"),
        ("DUPL", 1, "sent instant 1"),
        ("DS02", 1, "review - 1"),
    ] {
        let rails = Rails::new(Preference::Fastest, code).await.funded();
        rails.start(id, None).await;
        rails.work(60).await;
        assert_eq!(rails.state(id).await, state, "{code}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_closed_account_gets_one_order_and_no_retry() {
    let rails = Rails::new(Preference::Fastest, "AC04").await.funded();
    for id in 1..=2 {
        rails.start(id, None).await;
        rails.work(10).await;
    }
    assert_eq!(rails.state(1).await, "failed - 1");
    assert_eq!(rails.state(2).await, "failed - 0");
    let notes = rails.payout(2).await.workflow.history;
    assert_eq!(notes.last().unwrap().code, "payee_suspended");
    let world = &rails.site.world;
    for id in 1..=2 {
        let refused = world.act(id, Action::Retry).await.unwrap_err();
        assert!(refused.to_string().contains("reported AC04"), "{refused}");
    }

    let mut other = rails.site.payment(3);
    other.creditor.account = "BE68539007547034".to_owned();
    rails.site.start(3, other).await;
    rails.work(10).await;
    assert_eq!(rails.state(3).await, "failed - 1");
    assert_eq!(rails.payout(1).await.safety.orders, 1);
}

#[tokio::test(start_paused = true)]
async fn a_refused_payout_keeps_its_reason_and_after_a_retry_its_start() {
    let rails = Rails::new(Preference::Balanced, "AG03").await.funded();
    rails.start(1, Some("instant")).await;
    let started = rails.payout(1).await.workflow.since;
    for _ in 0..2 {
        rails.work(10).await;
        assert_eq!(rails.state(1).await, "failed - 1");
        assert_eq!(
            rails.payout(1).await.workflow.history.last().unwrap().code,
            "AG03"
        );
        rails.site.world.act(1, Action::Retry).await.unwrap();
        assert_eq!(rails.payout(1).await.created_at(), started);
    }
}

#[tokio::test(start_paused = true)]
async fn a_file_rejected_after_the_weekend_leaves_time_for_another_rail() {
    for (code, state) in [
        ("X1", "paid instant 2"),
        ("X2", "sent bank 1"),
        ("AC04", "failed - 1"),
    ] {
        let mut rails = Rails::new(Preference::Cheapest, "").await.funded();
        rails.start(1, None).await;
        rails.work(WEEKEND_MINUTES).await;
        let (file, orders) = formats::read(&rails.site.take(&["out"])[0]);
        rails
            .site
            .deliver(formats::rejection(&file, &orders[0], code));
        rails
            .site
            .rail
            .read_reports(&rails.site.world.progress)
            .await
            .unwrap();
        rails.work(15).await;
        assert_eq!(rails.state(1).await, state, "{code}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_payout_waits_for_funds_past_its_deadline_only_if_they_are_on_their_way() {
    for is_on_its_way in [false, true] {
        let rails = Rails::new(Preference::Balanced, "").await;
        rails.start(1, Some("instant")).await;
        rails.start(2, None).await;
        let started = rails.payout(1).await.workflow.since;
        rails.work(5).await;
        assert_eq!(rails.state(2).await, "sent bank 1");
        assert_eq!(rails.demand().await, [("instant".to_owned(), 10_100)]);
        let coming = rails
            .site
            .transfer(books::rail_account("instant", LEDGER), EQUITY, FUNDS);
        if is_on_its_way {
            assert!(rails.site.apply(Transfer {
                flags: farthing_ledger::TransferFlags::PENDING,
                ..coming
            }));
        }
        rails.work(WEEKEND_MINUTES + 24 * 60).await;
        let history = rails.payout(1).await.workflow.history;
        assert_eq!(
            (history.len(), history[0].class),
            (1, Class::InsufficientFunds)
        );
        let rails = rails.funded();
        assert_eq!(rails.demand().await.len(), usize::from(is_on_its_way));
        rails.work(15).await;
        assert_eq!(
            rails.state(1).await,
            if is_on_its_way {
                "paid instant 1"
            } else {
                "failed - 0"
            }
        );
        assert_eq!(rails.payout(1).await.created_at(), started);
        assert_eq!(rails.demand().await, []);
    }
}

#[tokio::test(start_paused = true)]
async fn a_payout_is_funded_at_another_rail_if_no_way_leads_to_its_first_choice() {
    let rails = Rails::new(Preference::Cheapest, "").await;
    let (site, reserve) = (&rails.site, AccountId(99));
    let (ledger, clock) = (&site.world.ledger, &site.world.clock);
    let account = Account {
        id: reserve,
        ledger: LEDGER,
        code: 1,
        ..Account::default()
    };
    ledger.apply(RequestBuilder::new(b"").accounts(&[account]));
    assert!(site.apply(site.transfer(reserve, books::rail_account(RAIL, LEDGER), FUNDS)));
    let instant =
        "[[rail]]\nname = 'instant'\nadapter = 'simulated'\ncurrencies.EUR.amount_max = 9";
    bank_accounts::register_in(&**ledger, &Registry::load(instant).unwrap())
        .await
        .unwrap();
    let treasury = Treasury::new(ledger.clone(), clock.clone());
    let band = "currency = 'EUR', lowest = 0, target = 0, highest = 9000000";
    let rules = format!(
        "limits.cost_per_day.EUR = 5000
        ways = [{{ from = 'reserve', to = 'instant', rail = 'books', most = 900000 }}]
        pools = [
          {{ id = 'reserve', account = '{}', {band} }},
          {{ id = 'bank', account = 'bank', {band} }},
          {{ id = 'instant', account = 'instant', {band} }},
        ]",
        farthing_client::format_id(reserve.0)
    );
    treasury.set_rules(&rules).await.unwrap();

    rails.start(1, None).await;
    rails.work(5).await;
    let needs = [(RAIL.to_owned(), 10_005), ("instant".to_owned(), 10_100)];
    assert_eq!(rails.demand().await, needs);
    treasury.act().await.unwrap();
    rails.work(10).await;
    assert_eq!(rails.state(1).await, "paid instant 1");
    assert_eq!(site.world.balance(reserve.0).0, i128::from(FUNDS) - 10_100);
}

#[tokio::test(start_paused = true)]
async fn a_payout_outlasts_its_deadline_for_funds_on_their_way_to_its_second_choice() {
    let rails = Rails::new(Preference::Fastest, "").await;
    let (site, cash) = (&rails.site, books::rail_account(RAIL, LEDGER));
    assert!(site.apply(site.transfer(EQUITY, cash, FUNDS)));
    assert!(site.apply(Transfer {
        flags: farthing_ledger::TransferFlags::PENDING,
        ..site.transfer(cash, EQUITY, FUNDS)
    }));
    rails.start(1, None).await;
    rails.work(WEEKEND_MINUTES).await;
    assert_eq!(rails.demand().await[0].0, "instant");
    site.fund(FUNDS);
    rails.work(10).await;
    assert_eq!(rails.state(1).await, "sent bank 1");
}

#[tokio::test(start_paused = true)]
async fn unreachable_directories_divert_new_payouts_and_then_the_queue() {
    for (missing, minutes, state, filed) in [
        ("", 60, "sent bank 1", &["P1", "P3"][..]),
        ("", WEEKEND_MINUTES, "paid instant 2", &["P3"]),
        ("out", WEEKEND_MINUTES, "paid instant 2", &["P3"]),
    ] {
        let rails = Rails::new(Preference::Cheapest, "").await.funded();
        rails.start(1, None).await;
        rails.work(5).await;
        *lock(&rails.link.missing) = Some(missing);
        rails.start(2, None).await;
        rails.start(3, Some(RAIL)).await;
        rails.work(10).await;
        assert_eq!(rails.state(2).await, "paid instant 1");
        rails.work(minutes).await;
        *lock(&rails.link.missing) = None;
        rails.work(WEEKEND_MINUTES + 5 - minutes).await;
        assert_eq!(rails.state(1).await, state);
        let mut payees = rails.filed_payees();
        payees.sort();
        assert_eq!(payees, filed);
        rails.start(4, None).await;
        rails.work(5).await;
        assert_eq!(rails.state(4).await, "sent bank 1");
    }
}

#[tokio::test(start_paused = true)]
async fn a_quarantined_upload_keeps_its_orders_and_diverts_new_ones() {
    let rails = Rails::new(Preference::Cheapest, "").await.funded();
    // The outbox can be listed, but the rename fails.
    *lock(&rails.link.missing) = Some("out/");
    rails.start(1, None).await;
    rails.work(WEEKEND_MINUTES).await;
    *lock(&rails.link.missing) = None;
    rails.start(2, None).await;
    rails.work(48 * 60).await;
    assert_eq!(
        [rails.state(1).await, rails.state(2).await],
        ["sent bank 1", "paid instant 1"]
    );
}
