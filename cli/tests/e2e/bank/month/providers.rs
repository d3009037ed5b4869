//! A payout schedule pays March and April 2026 through two banks, with two workers and every default. Each skip of the clock kills
//! both workers. More kills come in the middle of a run and of the banks' reports.
//!
//! `PROVIDERS` sets their number. The test prints how long April's run took, to compare sizes.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::time::{Duration, Instant};

use farthing_client::billing::{Leg, NewAccount, Transaction};
use farthing_client::{Client, Decimal};
use farthing_rails::order::Party;
use farthing_rails::payee::Details;
use farthing_rails::payee::stored::Payees;
use farthing_rails::workflow::schedule::{Schedules, Status};
use farthing_rails::workflow::{Desk, Phase};
use farthing_test_bank::files::formats::{self, Entry, Mark};
use farthing_test_bank::files::{Banks, FileBank, Route};
use farthing_testkit::{Random, sized};
use futures::{StreamExt as _, stream};
use serde_json::Value;

use super::date;
use super::processes::{Host, until};
use super::terms::{DAY, FIRST_DAY as APRIL, HOUR, SENDING};
use crate::e2e::bank::iban;

const MAY: i64 = APRIL + 30;
const UNITS_PER_CENT: i64 = 10_000_000;
const RETURN_FEE: i64 = 300;
const WORKERS: [&str; 2] = ["worker-1", "worker-2"];
/// Each rail's bank account and fee.
const RAILS: [(&str, &str, i64); 3] = [
    ("instant", "pay", 100),
    ("next-day", "pay", 5),
    ("abroad", "main", 25),
];

/// What happens to a provider, by its number.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fate {
    Ordinary,
    /// It earns 0.60 a month, so it reaches the minimum in April.
    Small,
    /// It is frozen during March's run, until 8 April.
    FrozenForAWeek,
    /// It is frozen until April's run has begun.
    FrozenForAMonth,
    /// It changes its payee on 30 March.
    Moves,
    /// Its bank returns March's payout less a fee. It then names another account.
    ReturnedAndReplaced,
    /// Its bank rejects March's payout, and it never names another account.
    Rejected,
}

struct Provider {
    name: String,
    fate: Fate,
    iban: String,
    /// What it is owed, in ledger units.
    owed: i64,
}

impl Provider {
    fn new(number: usize) -> Self {
        let fate = match number % 50 {
            1 | 2 => Fate::Small,
            3 => Fate::FrozenForAWeek,
            4 => Fate::FrozenForAMonth,
            5 => Fate::Moves,
            6 => Fate::ReturnedAndReplaced,
            7 => Fate::Rejected,
            _ => Fate::Ordinary,
        };
        Self {
            name: format!("providers:{number}"),
            fate,
            iban: match number % 10 {
                0 => iban("CH", &format!("00762{number:012}")),
                _ => iban("DE", &format!("37040044{number:010}")),
            },
            owed: 0,
        }
    }
}

/// A provider and a period, with the account and cents that the bank was asked to pay.
type Orders = BTreeMap<(String, String), (String, i64)>;

struct Company {
    host: Host,
    client: Client,
    banks: Banks,
    providers: Vec<Provider>,
    random: Random,
    expected: Orders,
    received: Orders,
    fees: i64,
    reports: u32,
}

impl Company {
    async fn start(count: usize) -> Self {
        let day = APRIL - 12;
        let (mut host, client) = Host::start(day * DAY).await;
        host.ok("farthing ledger create 978 --currency EUR --scale 9");
        host.ok("farthing account create equity --ledger EUR");
        for directory in ["instant", "next-day", "abroad", "staging", "pay", "main"] {
            fs::create_dir(host.path().join(directory)).unwrap();
        }
        host.write("rails.toml", include_str!("providers.toml"));
        for worker in WORKERS {
            host.spawn(worker, "farthing payout run --rails rails.toml");
        }
        let mut banks = Banks::new(day);
        for (name, number) in [
            ("pay", formats::ACCOUNT),
            ("main", "DE89370400440532013000"),
        ] {
            let mut bank = FileBank::new(1, false, day, 1_000_000_000)
                .with_account(number, "EUR")
                .with_return_code("AC04");
            (bank.rejections, bank.itemises) = (0.0, name == "pay");
            banks.open(name, bank);
            let fund =
                format!("farthing bank fund {name} --amount 10000000 --from equity --key {name}");
            host.until_ok(&fund).await;
        }
        let mut company = Self {
            host,
            client,
            banks,
            providers: (0..count).map(Provider::new).collect(),
            random: Random::new(1),
            expected: Orders::new(),
            received: Orders::new(),
            fees: 0,
            reports: 0,
        };
        for providers in company.providers.chunks(1_000) {
            let wallets = providers.iter().map(|it| NewAccount::named(&it.name, 978));
            let opened = company
                .client
                .billing()
                .open_accounts(wallets.collect())
                .await;
            assert!(opened.unwrap().iter().all(Result::is_ok));
        }
        company.store_payees(|_| true, false).await;
        company.host.ok("farthing payout schedule set providers --prefix providers: --ledger EUR --time-zone Europe/Amsterdam");
        company
    }

    async fn store_payees(&mut self, is_meant: impl Fn(Fate) -> bool, is_new_account: bool) {
        let (payees, providers) = (Payees::new(&self.client), self.providers.iter_mut());
        let providers = providers.enumerate().filter(|(_, it)| is_meant(it.fate));
        stream::iter(providers)
            .for_each_concurrent(32, async |(number, provider)| {
                if is_new_account {
                    provider.iban = iban("DE", &format!("10010010{number:010}"));
                }
                let party = Party {
                    name: provider.name.clone(),
                    account: provider.iban.clone(),
                    bank: String::new(),
                };
                payees
                    .set(&provider.name, party, Details::default())
                    .await
                    .unwrap();
            })
            .await;
    }

    fn for_each(&self, fate: Fate, command: &str) {
        for provider in self.providers.iter().filter(|it| it.fate == fate) {
            let name = &provider.name;
            self.host.ok(&format!(
                "farthing account {command} {name} --key {command}-{name}"
            ));
        }
    }

    async fn earn(&mut self, month: &str) {
        for providers in self.providers.chunks_mut(1_000) {
            let earnings = providers.iter_mut().map(|provider| {
                let cents = match provider.fate {
                    Fate::Small => 60,
                    _ => 500 + self.random.below(20_000) as i64,
                };
                let units =
                    cents * UNITS_PER_CENT + self.random.below(UNITS_PER_CENT as u64) as i64;
                provider.owed += units;
                let amount = Decimal::new(units, 9);
                Transaction::new(format!("{month}-{}", provider.name)).leg(Leg::transfer(
                    "equity",
                    &provider.name,
                    amount,
                ))
            });
            let booked = self
                .client
                .billing()
                .create_transactions(earnings.collect())
                .await;
            assert!(booked.unwrap().iter().all(Result::is_ok));
        }
    }

    /// The model: these providers get their whole cents for the period, if they have a euro.
    fn expect(&mut self, period: &str, is_paid: impl Fn(Fate) -> bool) {
        for provider in &mut self.providers {
            let cents = provider.owed / UNITS_PER_CENT;
            if is_paid(provider.fate) && cents >= 100 {
                provider.owed -= cents * UNITS_PER_CENT;
                let key = (provider.name.clone(), period.to_owned());
                assert_eq!(
                    self.expected.insert(key, (provider.iban.clone(), cents)),
                    None
                );
            }
        }
    }

    fn deliver(&mut self, account: &str, report: &str) {
        self.reports += 1;
        self.host
            .write(&format!("{account}/{:05}.xml", self.reports), report);
    }

    /// Executes the files in the outboxes, and delivers all reports.
    fn exchange(&mut self) {
        for (rail, account, fee) in RAILS {
            for file in fs::read_dir(self.host.path().join(rail)).unwrap() {
                let file = file.unwrap();
                // A second link means that the rename is in progress.
                if file.metadata().unwrap().nlink() == 1 {
                    let text = fs::read_to_string(file.path()).unwrap();
                    fs::remove_file(file.path()).unwrap();
                    self.execute(account, fee, text);
                }
            }
        }
        for account in ["pay", "main"] {
            self.banks[account].notify();
            for report in self.banks[account].reports() {
                self.deliver(account, &report);
            }
        }
    }

    fn execute(&mut self, account: &str, fee: i64, mut text: String) {
        let (file, orders) = formats::read(&text);
        for order in orders {
            let (_, remittance) = order.text.split_once("<Ustrd>Payout ").unwrap();
            let key = (order.payee.clone(), remittance[..7].to_owned());
            let twice = self
                .received
                .insert(key, (order.account().to_owned(), order.cents));
            assert_eq!(twice, None, "{order:?}");
            let number: usize = order.payee["providers:".len()..].parse().unwrap();
            if self.providers[number].fate == Fate::Rejected {
                self.deliver(account, &formats::rejection(&file, &order, "AC04"));
                text = text.replace(&format!("<CdtTrfTxInf>{}", order.text), "");
                self.providers[number].owed += order.cents * UNITS_PER_CENT;
            }
        }
        let charge = fee * self.banks.take(account, &text, Route::default()).len() as i64;
        self.fees += charge;
        self.banks[account].post(Entry {
            cents: -charge,
            mark: Mark::Fee,
            ..Entry::default()
        });
    }

    /// The banks write the statements of the days in between.
    async fn skip_to(&mut self, time: i64) {
        self.host.skip_to(&self.client, time).await;
        while self.banks.day < time / DAY {
            self.banks.close_day();
        }
        self.exchange();
        WORKERS
            .iter()
            .for_each(|worker| self.host.kill_and_restart(worker));
    }

    /// Waits until a run has created the expected payouts, and their orders wait for a file.
    async fn until_queued(&self, period: &str) {
        let expected = self.expected.keys().filter(|key| key.1 == period).count() as u64;
        let (schedules, desk) = (Schedules::new(&self.client), Desk::new(&self.client));
        until(async || {
            let run = schedules.run(&format!("providers:{period}")).await;
            let run = run.map_err(|error| error.to_string())?;
            assert!(run.payouts <= expected && run.problem.is_none(), "{run:?}");
            if run.payouts < expected {
                return Err(format!("{run:?}"));
            }
            let unsent = desk.list_only(1, |payout| match &payout.phase {
                Phase::Sent(order) => !order.accepted,
                phase => matches!(phase, Phase::Ready { .. }),
            });
            unsent
                .await
                .unwrap()
                .pop()
                .map_or(Ok(()), |it| Err(format!("{it:?}")))
        })
        .await;
    }

    /// Skips to the day's cut-off, and waits until the run has no payout in flight.
    async fn send(&mut self, day: i64, period: &str, kills: bool) {
        self.skip_to(day * DAY + SENDING).await;
        until(async || {
            self.exchange();
            let missing = self.expected.len().saturating_sub(self.received.len());
            (missing == 0)
                .then_some(())
                .ok_or(format!("{missing} orders are in no file"))
        })
        .await;
        assert_eq!(self.received, self.expected);
        let schedules = Schedules::new(&self.client);
        let run = schedules.run(&format!("providers:{period}")).await.unwrap();
        if kills {
            // An interrupted upload may need an operator by design, so these kills come while reports are read.
            tokio::time::sleep(Duration::from_millis(800)).await;
            WORKERS
                .iter()
                .for_each(|worker| self.host.kill_and_restart(worker));
        }
        until(async || {
            let totals = schedules.totals(&run).await.unwrap();
            (totals.wallets(Status::InFlight) == 0)
                .then_some(())
                .ok_or(format!("{totals:?}"))
        })
        .await;
    }

    /// Skips to a morning, and expects a clean proof of the day before at both banks.
    async fn prove(&mut self, day: i64) {
        self.skip_to(day * DAY + 9 * HOUR).await;
        for account in ["pay", "main"] {
            until(async || {
                let output = self
                    .host
                    .run(&format!("farthing -o json bank proof {account}"));
                let proof: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
                let is_clean = output.status.success() && proof["statement_date"] == date(day - 1);
                is_clean.then_some(()).ok_or(format!("{proof:#}"))
            })
            .await;
        }
    }

    fn json(&self, command: &str) -> Value {
        serde_json::from_str(&self.host.ok(&format!("farthing -o json {command}"))).unwrap()
    }

    fn check_report(&self, period: &str, expected: impl Fn(Fate) -> (&'static str, Value)) {
        let report = self.json(&format!("payout schedule report providers:{period}"));
        let lines = report["wallets"].as_array().unwrap();
        assert_eq!(lines.len(), self.providers.len());
        for (line, provider) in lines.iter().zip(&self.providers) {
            let (status, reason) = expected(provider.fate);
            assert_eq!(line["account_name"], provider.name);
            assert_eq!(
                (&line["status"], &line["reason"]),
                (&status.into(), &reason),
                "{line}"
            );
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_months_pay_every_provider_once() {
    use Fate::*;
    let count = std::env::var("PROVIDERS").map_or(sized(50, 2_000), |it| it.parse().unwrap());
    let mut company = Company::start(count).await;
    company.earn("march").await;
    company.prove(APRIL - 2).await;
    company.store_payees(|fate| fate == Moves, true).await;
    company.for_each(FrozenForAWeek, "freeze");
    company.for_each(FrozenForAMonth, "freeze");

    company.expect("2026-03", |fate| {
        !matches!(fate, FrozenForAWeek | FrozenForAMonth | Moves)
    });
    let preview = company.json("payout schedule preview providers");
    company.skip_to(APRIL * DAY).await;
    let desk = Desk::new(&company.client);
    while desk.list(1).await.unwrap().is_empty() {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    WORKERS
        .iter()
        .for_each(|worker| company.host.kill_and_restart(worker));
    company.until_queued("2026-03").await;
    company.send(APRIL, "2026-03", true).await;
    let cents = |amount: &Value| {
        amount
            .as_str()
            .unwrap()
            .replace('.', "")
            .parse::<i64>()
            .unwrap()
    };
    let rejected = company
        .providers
        .iter()
        .filter(|it| it.fate == Rejected)
        .count();
    let ordered: i64 = company.received.values().map(|order| order.1).sum();
    assert_eq!(cents(&preview["amount"]), ordered);
    assert_eq!(cents(&preview["fees"]), company.fees + 5 * rejected as i64);

    // The changed payees have waited three days.
    company.expect("2026-03", |fate| fate == Moves);
    company.skip_to((APRIL + 1) * DAY + 12 * HOUR).await;
    company.until_queued("2026-03").await;
    company.send(APRIL + 1, "2026-03", false).await;
    for provider in company
        .providers
        .iter_mut()
        .filter(|it| it.fate == ReturnedAndReplaced)
    {
        let cents = company.banks["pay"].paid[&provider.name].cents;
        company.banks["pay"].give_back_less(&provider.name, RETURN_FEE);
        provider.owed += (cents - RETURN_FEE) * UNITS_PER_CENT;
    }
    company.prove(APRIL + 7).await;
    company.for_each(FrozenForAWeek, "unfreeze");
    company.expect("2026-03", |fate| fate == FrozenForAWeek);
    company.skip_to((APRIL + 7) * DAY + 12 * HOUR).await;
    company.until_queued("2026-03").await;
    company.send(APRIL + 7, "2026-03", false).await;

    // The closed accounts are the only ones that need an operator.
    assert_eq!(
        company.json("payee suspended").as_array().unwrap().len(),
        2 * rejected
    );
    company
        .store_payees(|fate| fate == ReturnedAndReplaced, true)
        .await;
    assert_eq!(
        company.json("payee suspended").as_array().unwrap().len(),
        rejected
    );
    company.earn("april").await;
    company.prove(MAY - 1).await;
    for account in ["pay", "main"] {
        company.banks[account].paid.clear();
    }

    // The first of May is a holiday and a Friday.
    company.expect("2026-04", |fate| {
        !matches!(fate, FrozenForAMonth | Rejected)
    });
    let began = Instant::now();
    company.skip_to(MAY * DAY).await;
    company.until_queued("2026-04").await;
    let queued = began.elapsed();
    company.send(MAY + 3, "2026-04", false).await;
    eprintln!(
        "{count} providers: queued in {queued:.1?}, paid in {:.1?}",
        began.elapsed()
    );
    company.for_each(FrozenForAMonth, "unfreeze");
    company.expect("2026-04", |fate| fate == FrozenForAMonth);
    company.skip_to((MAY + 4) * DAY + 12 * HOUR).await;
    company.until_queued("2026-04").await;
    company.send(MAY + 4, "2026-04", false).await;
    company.prove(MAY + 6).await;

    company.check_report("2026-03", |fate| match fate {
        Small => ("skipped", "below_minimum".into()),
        FrozenForAMonth => ("skipped", "frozen".into()),
        ReturnedAndReplaced => ("returned", "invalid_destination".into()),
        Rejected => ("failed", "invalid_destination".into()),
        _ => ("paid", Value::Null),
    });
    company.check_report("2026-04", |fate| match fate {
        Rejected => ("waiting", "payee_suspended".into()),
        _ => ("paid", Value::Null),
    });
    for providers in company.providers.chunks(1_000) {
        let names: Vec<&str> = providers.iter().map(|it| it.name.as_str()).collect();
        let wallets = company.client.billing().accounts(&names).await.unwrap();
        for (provider, wallet) in providers.iter().zip(wallets) {
            let balance = farthing_ledger::amount::parse(&wallet.unwrap().balance, 9).unwrap();
            assert_eq!(balance as i64, provider.owed, "{}", provider.name);
            assert!(provider.fate == Rejected || provider.owed < UNITS_PER_CENT);
        }
    }
    let accepted = company.received.iter().filter(|((name, _), _)| {
        company.providers[name["providers:".len()..].parse::<usize>().unwrap()].fate != Rejected
    });
    let cheapest: i64 = accepted
        .map(|(_, (iban, _))| if iban.starts_with("CH") { 25 } else { 5 })
        .sum();
    eprintln!(
        "fees: {} cents; the cheapest routing costs {cheapest}",
        company.fees
    );
    assert_eq!(company.fees, cheapest);
    let reports = ["03", "04"]
        .map(|month| company.json(&format!("payout schedule report providers:2026-{month}")));
    let fees: i64 = reports.iter().map(|report| cents(&report["fees"])).sum();
    assert_eq!(fees, cheapest);
    for line in reports[0]["wallets"].as_array().unwrap() {
        let is_returned = line["status"] == "returned";
        let returned = i64::from(is_returned) * (cents(&line["amount"]) - RETURN_FEE);
        assert_eq!(cents(&line["returned"]), returned, "{line}");
    }
    for list in [
        "bank exceptions",
        "bank suspense",
        "bank quarantine",
        "payout list --unresolved",
        "payout schedule runs --status failed",
    ] {
        assert_eq!(company.json(list), Value::Array(Vec::new()), "{list}");
    }
    for log in WORKERS.map(|worker| company.host.log(worker)) {
        assert_eq!(log.lines().find(|line| line.contains("ERROR")), None);
    }
    company.host.ok("farthing verify");
}
