//! April 2026 with real processes and no operator. `pay` has an instant and a next-day rail, and `main` at another bank funds it.
//!
//! The clock skips from event to event, once the processes have nothing left to do. `MONTH_SEED` chooses other payouts, and
//! `MONTH_WORKER_FLAGS` adds flags such as `--prefer fastest`, to compare fees. The short form has only the week around Easter.

mod outside;
mod processes;
mod providers;
mod terms;

use std::time::Duration;

use chrono::DateTime;
use farthing_client::AccountId;
use farthing_rails::workflow::Phase;
use farthing_rails::workflow::books::{incoming_account, owed_account, rail_account};
use farthing_testkit::{Random, sized};

use self::outside::{ACCOUNTS, Outside, Payout};
use self::processes::{Processes, nanoseconds, payment, until};
use self::terms::{
    DAY, FIRST_DAY, FUNDING, HOUR, MINUTE, Payee, RAILS, Request, SENDING, cheapest_fees,
    is_business_day,
};

const LEDGER: u32 = 978;
/// The wallet's opening balance, which covers all payouts whenever the deposits arrive.
const OPENING_CENTS: i64 = 100_000_000_000;
const UNITS_PER_CENT: i128 = 10_000;
/// The clock skips by multiples of this. It exceeds every timeout, so a slow machine cannot drift past a cut-off.
const STEP: i64 = 10 * MINUTE;

fn date(day: i64) -> String {
    DateTime::from_timestamp(day * DAY, 0)
        .unwrap()
        .date_naive()
        .to_string()
}

struct Month {
    processes: Processes,
    outside: Outside,
    random: Random,
    /// When the next waiting payout is due, in ns.
    retry_at: Option<u64>,
    deposited: i64,
}

impl Month {
    async fn start(seed: u64, worker_flags: &str) -> Self {
        let mut processes = Processes::start(FIRST_DAY * DAY, worker_flags).await;
        let outside = Outside::new(seed, FIRST_DAY - 1);
        processes
            .host
            .ok("farthing account create --id 1 --ledger 978 --code 1");
        processes.host.ok(&format!(
            "farthing transfer create --debit 1 --credit {LEDGER} --amount {}",
            OPENING_CENTS / 100
        ));
        for account in ACCOUNTS {
            let euros = outside.banks[account].balance / 100;
            processes.host.ok(&format!(
                "farthing bank fund {account} --amount {euros} --from 1 --key {account}"
            ));
        }
        processes.start_treasury();
        Self {
            processes,
            outside,
            random: Random::new(seed),
            retry_at: None,
            deposited: 0,
        }
    }

    /// Posted debits less credits, in cents.
    async fn balance(&self, ids: &[AccountId]) -> i128 {
        let accounts = self.processes.client.lookup_accounts(ids).await.unwrap();
        let units: i128 = accounts
            .iter()
            .flatten()
            .map(|account| account.debits_posted as i128 - account.credits_posted as i128)
            .sum();
        assert_eq!(units % UNITS_PER_CENT, 0);
        units / UNITS_PER_CENT
    }

    async fn cash(&self, account: &str) -> i128 {
        self.balance(&[rail_account(account, LEDGER), owed_account(account, LEDGER)])
            .await
    }

    /// Lets the banks work, and says what the worker still has to do at this time.
    async fn exchange(&mut self) -> Result<(), String> {
        let now = self.processes.now;
        self.outside.exchange(&self.processes.host, now);
        for account in ACCOUNTS {
            let (ours, theirs) = (
                self.cash(account).await,
                self.outside.banks[account].balance,
            );
            if ours != i128::from(theirs) {
                return Err(format!(
                    "{account} has {ours} cents in the ledger and {theirs} at the bank"
                ));
            }
        }
        let open = self
            .processes
            .desk
            .list_only(usize::MAX, |payout| payout.payment.ledger == LEDGER)
            .await;
        let mut retries = Vec::new();
        for payout in open.unwrap().into_iter().map(|found| found.workflow) {
            // A skip in the middle of a retry would make its order late, so short pauses pass in real time.
            let failure = payout
                .history
                .last()
                .filter(|note| note.code != "prefunding");
            let soon = failure.map_or(0, |note| note.at + nanoseconds(20));
            match &payout.phase {
                Phase::Ready { at, .. } if *at > nanoseconds(now).max(payout.since).max(soon) => {
                    retries.push(*at)
                }
                Phase::Sent(order)
                    if order.accepted
                        && RAILS
                            .iter()
                            .any(|rail| rail.name == order.rail && !rail.is_sending(now)) => {}
                Phase::Ready { .. } | Phase::Sent(_) => {
                    return Err(format!("in progress: {payout:?}"));
                }
                Phase::Paid { .. } | Phase::Returned { .. } => {}
                _ => panic!("a payout needs an operator: {payout:?}"),
            }
        }
        self.retry_at = retries.into_iter().min();
        Ok(())
    }

    async fn settle(&mut self) {
        until(async || self.exchange().await).await;
        // Moves leave only before a cut-off, so at other times the treasury may lag.
        if FUNDING.is_sending(self.processes.now) {
            self.processes.treasury_round().await;
            until(async || self.exchange().await).await;
        }
        for account in ACCOUNTS {
            let bank = &mut self.outside.banks[account];
            bank.mark_read(bank.knowledge());
        }
    }

    /// Skips to a time. On the way it stops for payouts that wait, at growing intervals.
    async fn skip_to(&mut self, time: i64) {
        let mut pause = STEP;
        while let Some(due) = self.retry_at {
            let stop =
                (due.div_ceil(nanoseconds(STEP)) as i64 * STEP).max(self.processes.now + pause);
            if stop >= time {
                break;
            }
            self.processes.set_time(stop).await;
            self.settle().await;
            pause *= 3;
        }
        self.processes.set_time(time).await;
    }

    async fn request(&mut self, cents: i64, allowed_s: i64, payee: Payee) {
        let name = format!("Payee {}", self.outside.payouts.len());
        let mut payment = payment(LEDGER, "EUR", &name, cents, allowed_s);
        payment.creditor.account =
            super::iban("BE", &format!("{:012}", self.outside.payouts.len()));
        let id = self.processes.start_payout(&payment).await;
        let at = self.processes.now;
        let request = Request::new(at, allowed_s, cents, payee);
        self.outside.payouts.insert(
            name,
            Payout {
                id,
                request,
                rejections: 0,
                fees: 0,
                arrival: None,
            },
        );
    }

    /// One deposit and eight payouts.
    async fn serve_customers(&mut self) {
        let cents = 1_000 + self.random.below(40_000) as i64;
        self.outside.deposit("978", cents);
        self.deposited += cents;
        for _ in 0..8 {
            let allowed_s = self.random.pick(&[1, 8, 23, 24, 24, 36, 72, 168]) * HOUR;
            let payee = match self.random.below(25) {
                // With less than a day, the payout would rightly fail.
                0 | 1 if allowed_s >= DAY => Payee::LacksInstant,
                2 => Payee::BrieflyOffline,
                3 => Payee::Returns,
                _ => Payee::Accepts,
            };
            let cents = 1_000 + self.random.below(25_000) as i64;
            self.request(cents, allowed_s, payee).await;
        }
    }

    /// Expects a clean proof once the worker has read the statement of this day.
    async fn prove(&self, account: &str, day: i64) {
        let (host, line) = (
            &self.processes.host,
            format!("farthing -o json bank proof {account}"),
        );
        until(async || {
            let output = host.run(&line);
            let proof: serde_json::Value =
                serde_json::from_slice(&output.stdout).map_err(|_| format!("{output:?}"))?;
            if proof["statement_date"] != date(day) {
                return Err(format!("no statement of {}: {proof:#}", date(day)));
            }
            assert!(output.status.success(), "{proof:#}");
            Ok(())
        })
        .await;
    }

    /// Runs one day, counted from 0.
    async fn run_day(&mut self, number: i64, has_customers: bool) {
        let day = FIRST_DAY + number;
        eprintln!("{}", date(day));

        self.skip_to(day * DAY + 9 * HOUR).await;
        let victim = (number % 4 == 2).then(|| ["worker", "treasury", "node"][number as usize % 3]);
        if victim.is_some() {
            // An interrupted upload may need an operator by design, so the kill comes while reports arrive.
            self.settle().await;
        }
        self.outside.close_day();
        if let Some(victim) = victim {
            self.outside
                .exchange(&self.processes.host, self.processes.now);
            tokio::time::sleep(Duration::from_millis(self.random.below(150))).await;
            self.processes.host.kill_and_restart(victim);
        }
        if has_customers {
            self.serve_customers().await;
        }
        match number {
            // Before Easter, only the instant rail meets these deadlines.
            1 => {
                for (hours, payee) in [
                    (1, Payee::BrieflyOffline),
                    (36, Payee::BrieflyOffline),
                    (36, Payee::LacksInstant),
                ] {
                    self.request(5_000, hours * HOUR, payee).await;
                }
            }
            // More than the pool ever holds.
            6 => self.request(4_500_000, 3 * DAY, Payee::Accepts).await,
            8 | 29 => ACCOUNTS
                .iter()
                .for_each(|account| self.outside.charge(account, 1_250)),
            _ => {}
        }

        self.settle().await;
        self.prove("pay", day - 1).await;
        self.prove(
            "main",
            (0..day).rfind(|day| terms::is_weekday(*day)).unwrap(),
        )
        .await;

        let afternoon = is_business_day(day).then_some(SENDING);
        let evening = (has_customers && number % 3 == 0).then_some(18 * HOUR);
        for time in afternoon.into_iter().chain(evening) {
            self.skip_to(day * DAY + time).await;
            if has_customers {
                self.serve_customers().await;
            }
            self.settle().await;
        }
    }

    async fn check_books(&self) {
        let Processes { host, desk, .. } = &self.processes;
        let (main, pay) = (self.cash("main").await, self.cash("pay").await);
        assert!(self.outside.banks.is_idle());
        assert_eq!(
            self.outside
                .banks
                .violations(|name| if name == "main" { main } else { pay }),
            [""; 0]
        );
        for account in ACCOUNTS {
            assert_eq!(self.balance(&[incoming_account(account, LEDGER)]).await, 0);
        }
        let mut paid = 0;
        for payout in self.outside.payouts.values() {
            let phase = desk.show(payout.id).await.unwrap().workflow.phase;
            match (payout.request.payee == Payee::Returns, phase) {
                (true, Phase::Returned { .. }) => {}
                (false, Phase::Paid { .. }) => paid += payout.request.cents,
                (_, phase) => panic!("{payout:?} ended as {phase:?}"),
            }
        }
        assert_eq!(
            self.balance(&[AccountId(LEDGER.into())]).await,
            i128::from(paid - self.deposited - OPENING_CENTS)
        );
        for list in [
            "bank exceptions",
            "bank suspense",
            "bank quarantine",
            "payout list --unresolved",
        ] {
            assert_eq!(
                host.ok(&format!("farthing -o json {list}")).trim(),
                "[]",
                "{list}"
            );
        }
        for log in [host.log("worker"), host.log("treasury")] {
            assert_eq!(log.lines().find(|line| line.contains("ERROR")), None);
        }
        host.ok("farthing verify");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_month_needs_no_operator_and_costs_little_more_than_the_cheapest_routing() {
    let seed = std::env::var("MONTH_SEED").map_or(0, |seed| seed.parse().unwrap());
    let flags = std::env::var("MONTH_WORKER_FLAGS").ok();
    let mut month = Month::start(seed, flags.as_deref().unwrap_or_default()).await;
    // Without customers, it runs on until the last returns are on a statement.
    let (busy_days, days) = sized((7, 12), (30, 37));
    for number in 0..days {
        month.run_day(number, number < busy_days).await;
    }

    let Outside {
        payouts,
        move_fees,
        banks,
        ..
    } = &month.outside;
    let fees: i64 = payouts
        .values()
        .map(|payout| &payout.fees)
        .chain(move_fees)
        .sum();
    let cheapest = cheapest_fees(payouts.values().map(|payout| &payout.request));
    let (missed, impossible): (Vec<_>, Vec<_>) = payouts
        .values()
        .filter(|payout| payout.arrival.is_none_or(|at| at > payout.request.deadline))
        .partition(|payout| payout.request.cheapest_rail().is_some());
    let rejections: u32 = payouts.values().map(|payout| payout.rejections).sum();
    let returns = banks["pay"].counts["returns"];
    eprintln!(
        "{} payouts, {rejections} rejections, {returns} returns, {} moves",
        payouts.len(),
        move_fees.len()
    );
    eprintln!(
        "fees: {fees} cents, cheapest {cheapest}; deadlines: {} missed, {} impossible",
        missed.len(),
        impossible.len()
    );

    let slow = payouts.values().filter(|payout| {
        payout.request.is_default && payout.arrival > Some(payout.request.at + DAY)
    });
    eprintln!(
        "{} payouts with the default deadline took more than a day",
        slow.count()
    );

    month.check_books().await;
    assert!(rejections > 0 && move_fees.len() > 1);
    assert!(missed.is_empty(), "{missed:?}");
    assert!(fees >= cheapest);
    assert!(flags.is_some() || fees * 100 <= cheapest * 105);
}
