//! The treasury between two banks, each with 10,000.00. The rules call for 9,000.00 from `main` to `pay`.

use farthing_client::format_id;
use farthing_treasury::operate::storage::Storage;
use farthing_treasury::operate::{Rules, Standing};

use super::super::treasurer::Treasury;
use super::pair::{OTHER_ACCOUNT, Pair, SECOND};
use super::*;

const CENTS: i64 = 900_000;
const BAND: &str = "lowest = 1500000, target = 1900000, highest = 2100000";
const WAY: &str = "{ from = 'main', to = 'pay', rail = 'second', most = 900000, takes_s = 86400 }";

/// Closed from Saturday to Monday.
const CALENDAR: &str = "[rail.calendar]
    windows = [{ days = ['Mon', 'Tue', 'Wed', 'Thu', 'Fri'], from = '07:00', to = '18:00' }]
    cut_offs = ['16:00']
    holidays = ['2026-03-09']
    settlement = { business_days = 1, at = '08:30' }";

fn rules() -> String {
    format!("limits.cost_per_day.EUR = 5000
        ways = [{WAY}]
        pools = [
          {{ id = 'main', account = 'second', currency = 'EUR', lowest = 0, target = 0, highest = 9000000 }},
          {{ id = 'pay', account = 'bank', currency = 'EUR', {BAND} }},
        ]")
}

fn with_outside(name: &str, account: &str) -> String {
    rules().replace(
        BAND,
        &format!("{BAND}, outside = {{ name = '{name}', account = '{account}' }}"),
    )
}

struct Company {
    pair: Pair,
    treasury: Treasury,
}

impl Company {
    /// `more` is added to the table of `main`'s rail. It returns on Wednesday morning.
    async fn new(more: &str) -> Self {
        let mut pair = Pair::new(Site::sepa("").await, OTHER_ACCOUNT, SECOND, more)
            .await
            .unwrap();
        pair.fund(SECOND, FUNDS);
        pair.end_day().await;
        let treasury = Treasury::new(
            pair.site.world.ledger.clone(),
            pair.site.world.clock.clone(),
        );
        treasury.set_rules(&rules()).await.unwrap();
        Self { pair, treasury }
    }

    /// Runs two treasurers at once, and then the workers. Expects orders of these amounts.
    async fn expect(&mut self, amounts: &[i64]) -> Vec<Order> {
        let (one, other) = tokio::join!(self.treasury.act(), self.treasury.act());
        let round = one.or(other).unwrap();
        let orders = self.pair.orders().await;
        assert_eq!(
            Vec::from_iter(orders.iter().map(|order| order.cents)),
            amounts,
            "{}",
            round.explain()
        );
        orders
    }

    /// Expects one move, which `main`'s bank debits.
    async fn send(&mut self, cents: i64) -> Order {
        let order = self.expect(&[cents]).await.remove(0);
        self.pair.other.post(entry_for(&order, -cents, Mark::None));
        self.pair.work().await;
        order
    }

    /// Returns a move, less a fee of 4.00.
    async fn give_back(&mut self, order: &Order) {
        self.pair
            .other
            .post(entry_for(order, order.cents - 400, Mark::Return));
        self.pair.work().await;
    }

    async fn standings(&self) -> Vec<Standing> {
        self.treasury
            .journal()
            .await
            .unwrap()
            .moves
            .iter()
            .map(|entry| entry.standing)
            .collect()
    }

    async fn obstacles(&self) -> Vec<&'static str> {
        self.treasury
            .preview()
            .await
            .unwrap()
            .closed
            .iter()
            .map(|way| way.obstacle.name())
            .collect()
    }

    async fn assert_refused(&self, rules: &str, advice: &str) {
        let error = self.treasury.set_rules(rules).await.unwrap_err();
        assert!(error.contains(advice), "{error}");
    }

    /// Stores rules without the mover's checks, as a release did.
    async fn store(&self, rules: &str) {
        self.treasury
            .treasurer()
            .set_rules(&Rules::load(rules).unwrap())
            .await
            .unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn a_move_is_held_while_the_bank_reports_too_little() {
    let mut company = Company::new("").await;
    company.pair.other.post(credit(-500_000, "Tax"));
    company.pair.end_day().await;
    company.expect(&[]).await;
    assert_eq!(company.standings().await, []);
    assert_eq!(company.obstacles().await, ["unconfirmed"]);
    company.pair.other.post(credit(500_000, "Tax refund"));
    company.pair.end_day().await;
    company.expect(&[CENTS]).await;
}

#[tokio::test(start_paused = true)]
async fn funding_that_no_statement_lists_yet_is_not_repeated() {
    let mut company = Company::new("").await;
    company.pair.fund(RAIL, CENTS);
    company.expect(&[]).await;
    // It never comes.
    for _ in 0..8 {
        company.pair.end_day().await;
    }
    company.expect(&[CENTS]).await;
}

#[tokio::test(start_paused = true)]
async fn a_move_is_ordered_once_over_a_long_weekend_and_is_done_when_it_arrives() {
    let mut company = Company::new(CALENDAR).await;
    sleep(Duration::from_secs(3 * DAY_S)).await;
    let mut orders = Vec::new();
    // Every half hour until Tuesday evening.
    for _ in 0..170 {
        company.treasury.act().await.unwrap();
        orders.extend(company.pair.orders().await);
    }
    assert_eq!(orders.len(), 1);
    for _ in 0..5 {
        company.pair.end_day().await;
    }
    company
        .pair
        .other
        .post(entry_for(&orders[0], -CENTS, Mark::None));
    company.pair.end_day().await;
    company.expect(&[]).await;
    assert_eq!(company.standings().await, [Standing::Moving]);
    company.pair.site.bank.post(credit(CENTS, ""));
    company.pair.assert_clean(CENTS).await;
    company.expect(&[]).await;
    assert_eq!(company.standings().await, [Standing::Done]);
}

#[tokio::test(start_paused = true)]
async fn a_waiting_payout_is_funded_although_its_pool_is_within_its_band() {
    let mut company = Company::new("").await;
    company
        .store(&rules().replace(BAND, "lowest = 2000, target = 5000, highest = 6000"))
        .await;
    company.pair.site.bank.post(credit(3_000 - FUNDS, "Tax"));
    company.pair.end_day().await;
    company.expect(&[]).await;
    company
        .pair
        .site
        .start(1, company.pair.site.payment(1))
        .await;
    company.pair.work().await;
    let order = company.send(12_000).await;
    company.expect(&[]).await;
    company
        .pair
        .site
        .bank
        .post(entry_for(&order, 12_000, Mark::None));
    assert_eq!(
        company.expect(&[10_000]).await[0].account(),
        company.pair.site.payment(1).creditor.account
    );
    company.expect(&[]).await;
}

#[tokio::test(start_paused = true)]
async fn a_late_return_suspends_the_way_until_it_is_resumed() {
    let mut company = Company::new("").await;
    let order = company.send(CENTS).await;
    company.pair.site.bank.post(credit(CENTS, ""));
    for _ in 0..3 {
        company.pair.end_day().await;
    }
    company.expect(&[]).await;
    assert_eq!(company.standings().await, [Standing::Done]);
    company.pair.site.bank.post(Entry {
        mark: Mark::Reversal,
        ..credit(-CENTS, "")
    });
    company.give_back(&order).await;
    company.expect(&[]).await;
    let journal = company.treasury.journal().await.unwrap();
    assert_eq!(
        journal.spent(company.pair.site.world.clock.now())["EUR"],
        400
    );
    assert_eq!(company.standings().await, [Standing::Returned]);
    company.pair.assert_clean(0).await;
    company.expect(&[]).await;
    assert_eq!(company.obstacles().await, ["suspended"]);
    assert_eq!(company.treasury.resume("main", "pay").await.unwrap(), 1);
    let order = company.send(CENTS).await;
    company.give_back(&order).await;
    assert_eq!(company.obstacles().await, ["suspended"]);
}

#[tokio::test(start_paused = true)]
async fn a_suspension_outlives_the_journal_and_ends_with_a_new_destination() {
    let mut company = Company::new("").await;
    let order = company.send(CENTS).await;
    company.give_back(&order).await;
    company.expect(&[]).await;
    let replace = company.treasury.document("journal").await.unwrap().replace;
    assert!(replace(Vec::new()).await.unwrap());
    company.store(&rules()).await;
    company.pair.end_day().await;
    company.expect(&[]).await;
    company
        .store(&with_outside("Example Holding BV", ACCOUNT))
        .await;
    company.expect(&[CENTS]).await;
}

#[tokio::test(start_paused = true)]
async fn three_costly_returns_suspend_a_way_whatever_their_reason() {
    let mut company = Company::new("").await;
    company.pair.other = company.pair.other.with_return_code("AM04");
    for _ in 0..3 {
        let order = company.send(CENTS).await;
        company.give_back(&order).await;
        company.pair.end_day().await;
    }
    company.expect(&[]).await;
    assert_eq!(company.obstacles().await, ["suspended"]);
}

#[tokio::test(start_paused = true)]
async fn unsafe_rules_are_refused_and_only_their_unsafe_ways_are_held() {
    let mut company = Company::new("").await;
    let books = WAY.replace("second", "books");
    let plain = format!("'{}'", format_id(EQUITY.0));
    for (rules, advice) in [
        (rules().replace(WAY, &books), "set rail = \"second\""),
        (
            rules().replace(WAY, &books).replace("'second'", &plain),
            "`farthing bank fund`",
        ),
        (
            with_outside("Us", "DE89370400440532013000"),
            "remove `outside`",
        ),
        (
            with_outside("Us", ACCOUNT).replace("'bank'", &plain),
            "set account = \"bank\"",
        ),
    ] {
        company.assert_refused(&rules, advice).await;
        company.store(&rules).await;
        company.expect(&[]).await;
        assert_eq!(company.standings().await, []);
        assert_eq!(company.obstacles().await, ["unsafe"]);
    }
    company
        .store(&rules().replace(WAY, &format!("{books}, {WAY}")))
        .await;
    assert_eq!(company.expect(&[CENTS]).await[0].account(), ACCOUNT);
}

#[tokio::test(start_paused = true)]
async fn a_pool_is_exactly_one_bank_account() {
    let mut company = Company::new("").await;
    let ledger = &company.pair.site.world.ledger;
    let id = |name| format_id(books::rail_account(name, LEDGER).0);
    let with_pay = |account: &str| rules().replace("'bank'", &format!("'{account}'"));
    let joined = "[[rail]]\nname = 'old'\nadapter = 'simulated'\ncurrencies.EUR.amount_max = 9\nsettings.bank_account = 'second'";
    ledger.apply(RequestBuilder::new(b"").accounts(&books::accounts("old", LEDGER, true)));
    crate::cash::bank_accounts::register_in(&**ledger, &Registry::load(joined).unwrap())
        .await
        .unwrap();
    for (account, advice) in [
        ("bnak", "`farthing bank accounts`"),
        (&id(SECOND), "merge"),
        ("old", "account = \"second\""),
        (&id("old"), "account = \"second\""),
    ] {
        company.assert_refused(&with_pay(account), advice).await;
    }
    ledger.apply(
        RequestBuilder::new(b"")
            .ledgers(&[Ledger::new(2, "EUR", 6)])
            .accounts(&books::accounts(RAIL, 2, true)),
    );
    company
        .assert_refused(&rules(), "account = \"bank@1\"")
        .await;
    company
        .assert_refused(
            &with_pay("bank@1").replace("account = 'second'", "account = 'bank@2'"),
            "merge",
        )
        .await;
    // The stored name keeps its meaning.
    company.expect(&[CENTS]).await;
    company
        .treasury
        .set_rules(&with_pay("bank@1"))
        .await
        .unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_preview_follows_moves_without_writing() {
    let mut company = Company::new("").await;
    company.send(CENTS).await;
    let round = company.treasury.preview().await.unwrap();
    assert_eq!(round.view.journal.moves[0].standing, Standing::Moving);
    assert_eq!(company.standings().await, [Standing::Waiting]);
}
