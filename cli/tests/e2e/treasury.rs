//! The treasury against real nodes: it fills a pool that is empty, keeps to its limits, and settles payments that wait for each other.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use farthing_client::{
    Account, AccountFlags, AccountId, Client, Ledger, Transfer, TransferId, format_id, ids,
};
use farthing_treasury::gridlock::Order;
use farthing_treasury::operate::{Mover, MoverError, PoolRule, Rules, Standing, Treasurer};
use farthing_treasury::plan::Move;
use farthing_treasury::queue::{Queue, Queued};
use futures::FutureExt as _;
use futures::future::BoxFuture;

use crate::e2e::support::Cluster;

const EUR: u32 = 978;
const USD: u32 = 840;
const CAPITAL: AccountId = AccountId(9);

pub(crate) async fn prepare(client: &Client) {
    let ledgers = [Ledger::new(EUR, "EUR", 2), Ledger::new(USD, "USD", 4)];
    client.create_ledgers(&ledgers).await.unwrap();
    let account = |id: u128, ledger| Account {
        id: AccountId(id),
        ledger,
        code: 1,
        ..Account::default()
    };
    let accounts = vec![
        account(9, EUR),
        account(101, EUR),
        account(102, EUR),
        account(103, USD),
    ];
    client.create_accounts(accounts).await.unwrap();
    fund(client, AccountId(101), 500_000).await;
}

/// What we have somewhere grows by debits.
pub(crate) async fn fund(client: &Client, pool: AccountId, amount: u128) {
    let funds = Transfer {
        id: TransferId(ids::new()),
        debit_account_id: pool,
        credit_account_id: CAPITAL,
        amount,
        ledger: EUR,
        code: 1,
        ..Transfer::default()
    };
    let outcomes = client.create_transfers(vec![funds]).await.unwrap();
    assert!(outcomes[0].is_success());
}

async fn held(client: &Client, id: u128) -> u128 {
    let account = client.lookup_accounts(&[AccountId(id)]).await.unwrap()[0].unwrap();
    account.debits_posted - account.credits_posted
}

fn rules(cost_eur: u64) -> String {
    let pool = |id: &str, account: u128, currency: &str| {
        format!(
            "[[pools]]\nid = \"{id}\"\naccount = \"{}\"\ncurrency = \"{currency}\"\nlowest = 50000\ntarget = 100000\nhighest = 1000000\n",
            format_id(account)
        )
    };
    [
        format!("[limits]\ncost_per_day = {{ EUR = {cost_eur} }}\n[prices]\nEUR = 1000000\nUSD = 500000\n"),
        pool("bank", 101, "EUR"),
        pool("shop", 102, "EUR"),
        pool("dollars", 103, "USD"),
        "[[ways]]\nfrom = \"bank\"\nto = \"shop\"\nrail = \"books\"\nmost = 1000000\nfee = 5\n".to_owned(),
        "[[ways]]\nfrom = \"bank\"\nto = \"dollars\"\nrail = \"books\"\nmost = 1000000\nspread_ppm = 500\n".to_owned(),
    ]
    .concat()
}

#[test]
fn an_empty_pool_is_filled_once_and_within_the_limits() {
    let cluster = Cluster::start_nodes(1, &[]);
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let client = runtime.block_on(async {
        let client = cluster
            .way()
            .client()
            .deadline(Duration::from_secs(30))
            .connect()
            .await
            .unwrap();
        prepare(&client).await;
        client
    });
    let without = cluster.run(["treasury", "status"]);
    assert!(String::from_utf8_lossy(&without.stderr).contains("treasury rules FILE"));

    let file = cluster.path().join("treasury.toml");
    std::fs::write(&file, rules(20)).unwrap();
    cluster.ok(["treasury", "rules", file.to_str().unwrap()]);
    let status = cluster.json(["treasury", "status"]);
    let shop = &status["pools"][1];
    assert_eq!(
        (shop["pool"].as_str(), shop["within_band"].as_bool()),
        (Some("shop"), Some(false))
    );

    // What would be done, and nothing is.
    let plan = cluster.json(["treasury", "plan"]);
    assert_eq!(plan["moves"].as_array().unwrap().len(), 2, "{plan:#}");
    assert!(
        cluster
            .ok(["treasury", "explain"])
            .contains("from bank to shop")
    );
    assert_eq!(runtime.block_on(held(&client, 102)), 0);

    // Somebody has stopped it.
    cluster.ok(["treasury", "stop", "bank strike"]);
    let stopped = cluster.json(["treasury", "run", "--once"]);
    assert!(
        stopped["moves"][0]["held"]
            .as_str()
            .unwrap()
            .contains("bank strike")
    );
    cluster.ok(["treasury", "resume"]);

    // The dollars cost more than the day's money; the shop's euros do not.
    let moved = cluster.json(["treasury", "run", "--once"]);
    let held_back: Vec<_> = moved["moves"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|it| it["held"].is_string())
        .collect();
    assert_eq!(held_back.len(), 1, "{moved:#}");
    assert_eq!(held_back[0]["to"], "dollars");
    assert_eq!(runtime.block_on(held(&client, 102)), 100_000);
    assert_eq!(runtime.block_on(held(&client, 103)), 0);
    cluster.json(["treasury", "run", "--once"]);
    assert_eq!(
        runtime.block_on(held(&client, 102)),
        100_000,
        "it is moved once"
    );

    // With more to spend: 1,000 dollars at 2 for a euro, and a spread of half a thousandth.
    std::fs::write(&file, rules(1_000)).unwrap();
    cluster.ok(["treasury", "rules", file.to_str().unwrap()]);
    let treasurer = Treasurer::new(&client);
    let tomorrow = farthing_rails::workflow::Clock::of_cluster().now() + 25 * 3_600_000_000_000;
    let late = runtime.block_on(treasurer.plan(tomorrow)).unwrap();
    assert_eq!(
        late.moves[0].held,
        Some(farthing_treasury::operate::Held::Prices)
    );
    let pending = || {
        let trades = cluster.json(["treasury", "trades"]);
        assert_eq!(trades.as_array().unwrap().len(), 1, "{trades}");
        assert_eq!(trades[0]["sell_currency"], "EUR");
        assert_eq!(trades[0]["buy_currency"], "USD");
        assert_eq!(runtime.block_on(held(&client, 101)), 400_000);
        assert_eq!(
            runtime.block_on(held(&client, 103)),
            0,
            "no trade, no dollars"
        );
        trades[0]["id"].as_str().unwrap().to_owned()
    };
    cluster.json(["treasury", "run", "--once"]);
    cluster.ok(["treasury", "reject", &pending()]);
    cluster.json(["treasury", "run", "--once"]);
    // Once the cool-down has passed it is planned again, and only once.
    let mover = farthing_commands::settle::LedgerMover::new(
        &client,
        1,
        farthing_rails::workflow::Clock::of_cluster().into(),
    );
    for hours_before in [20, 10] {
        runtime
            .block_on(treasurer.act(&mover, tomorrow - hours_before * 3_600_000_000_000))
            .unwrap();
    }
    let typo = cluster.run(["treasury", "confirm", &pending(), "--received", "100300"]);
    assert!(String::from_utf8_lossy(&typo.stderr).contains("--any-rate"));
    let confirm = ["treasury", "confirm", &pending(), "--received", "1003.00"];
    cluster.ok(confirm);
    assert_eq!(cluster.run(confirm).status.code(), Some(1));
    assert_eq!(runtime.block_on(held(&client, 103)), 10_030_000);
    cluster.json(["treasury", "run", "--once"]);
    assert_eq!(cluster.json(["treasury", "status"])["moving"], 0);
    let status = cluster.json(["treasury", "status"]);
    for pool in status["pools"].as_array().unwrap() {
        assert_eq!(pool["within_band"], true, "{status:#}");
    }
}

#[test]
fn payments_that_wait_for_each_other_are_settled_together() {
    const PEOPLE: u128 = 40;
    let cluster = Cluster::start_nodes(1, &[]);
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(async {
        let client = cluster.way().client().connect().await.unwrap();
        client
            .create_ledgers(&[Ledger::new(EUR, "EUR", 2)])
            .await
            .unwrap();
        let account = |id, flags| Account {
            id: AccountId(id),
            ledger: EUR,
            code: 1,
            flags,
            ..Account::default()
        };
        let limited = AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS;
        let mut accounts = vec![account(9_999, AccountFlags::default())];
        accounts.extend((1..=PEOPLE).map(|id| account(id, limited)));
        client.create_accounts(accounts).await.unwrap();
        // Everybody has 10 and owes the next one 100: nobody can begin.
        let transfer = |debit, credit, amount| Transfer {
            id: TransferId(ids::new()),
            debit_account_id: AccountId(debit),
            credit_account_id: AccountId(credit),
            amount,
            ledger: EUR,
            code: 1,
            ..Transfer::default()
        };
        client
            .create_transfers((1..=PEOPLE).map(|id| transfer(9_999, id, 10)).collect())
            .await
            .unwrap();
        let queue = Queue::new(&client);
        let mut names = Vec::new();
        for id in 1..=PEOPLE {
            let refused = client
                .create_transfers(vec![transfer(id, id % PEOPLE + 1, 100)])
                .await
                .unwrap();
            assert!(!refused[0].is_success());
            names.push(ids::new());
            let payment = Queued {
                id: names[names.len() - 1],
                debit: AccountId(id),
                credit: AccountId(id % PEOPLE + 1),
                amount: 100,
                ledger: EUR,
                code: 7,
                priority: 0,
                queued_at: u64::try_from(id).unwrap(),
            };
            queue.add(payment).await.unwrap();
            // Who has not heard the answer adds it again.
            queue.add(payment).await.unwrap();
        }
        // One that can never be paid stays.
        let hopeless = Queued {
            id: ids::new(),
            debit: AccountId(1),
            credit: AccountId(2),
            amount: 1_000,
            ledger: EUR,
            code: 7,
            priority: 0,
            queued_at: 1_000,
        };
        queue.add(hopeless).await.unwrap();

        let settled = queue.settle(EUR, Order::Kept).await.unwrap();
        assert_eq!((settled.payments, settled.value), (40, 4_000));
        assert_eq!(queue.list().await.unwrap(), [hopeless]);
        assert_eq!(queue.settle(EUR, Order::Kept).await.unwrap().payments, 0);
        // What is settled is not paid again, and what is taken back does not wait.
        let again = Queued {
            id: names[3],
            debit: AccountId(4),
            credit: AccountId(5),
            amount: 100,
            queued_at: 4,
            ..hopeless
        };
        queue.add(again).await.unwrap();
        assert!(queue.take_back(hopeless.id).await.unwrap());
        assert_eq!(queue.list().await.unwrap(), []);
        let filter = farthing_client::TransferFilter {
            user_data_128: Some(names[3]),
            ..farthing_client::TransferFilter::default()
        };
        let found = client
            .list_transfers_page(
                &filter,
                &farthing_client::queries::QueryOptions::default(),
                "",
            )
            .await
            .unwrap();
        assert_eq!((found.rows.len(), found.rows[0].amount), (1, 100));
        for id in 1..=PEOPLE {
            let account = client.lookup_accounts(&[AccountId(id)]).await.unwrap()[0].unwrap();
            assert_eq!(account.credits_posted - account.debits_posted, 10, "{id}");
        }
    });
    cluster.ok(["verify"]);
}

/// Moves at once; during the first move somebody stops the treasury.
struct Struck {
    treasurer: Treasurer,
    known: Mutex<BTreeMap<u128, Standing>>,
}

impl Mover for Struck {
    fn begin<'a>(
        &'a self,
        id: u128,
        _: &'a Move,
        _: &'a PoolRule,
        _: &'a PoolRule,
    ) -> BoxFuture<'a, Result<(), MoverError>> {
        async move {
            self.known.lock().unwrap().insert(id, Standing::Done);
            self.treasurer.stop(Some("bank strike")).await?;
            Ok(())
        }
        .boxed()
    }

    fn standing(&self, id: u128) -> BoxFuture<'_, Result<Option<Standing>, MoverError>> {
        let standing = self.known.lock().unwrap().get(&id).copied();
        std::future::ready(Ok(standing)).boxed()
    }

    fn withdraw<'a>(
        &'a self,
        id: u128,
        _: Option<&'a PoolRule>,
    ) -> BoxFuture<'a, Result<(), MoverError>> {
        let mut known = self.known.lock().unwrap();
        known.entry(id).or_insert(Standing::Failed);
        std::future::ready(Ok(())).boxed()
    }
}

#[test]
fn nothing_begins_behind_a_stop_within_the_same_look() {
    let cluster = Cluster::start_nodes(1, &[]);
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(async {
        let client = cluster.way().client().connect().await.unwrap();
        prepare(&client).await;
        let treasurer = Treasurer::new(&client);
        let rules = Rules::load(&rules(1_000)).unwrap();
        treasurer.set_rules(&rules).await.unwrap();
        let mover = Struck {
            treasurer: Treasurer::new(&client),
            known: Mutex::default(),
        };
        let now = 1_772_445_600_000_000_000;
        let decided = treasurer.act(&mover, now).await.unwrap();
        let chosen = decided.moves.iter().filter(|it| it.held.is_none());
        assert_eq!(chosen.count(), 2);
        let known = mover.known.into_inner().unwrap();
        let begun = known.values().filter(|it| **it == Standing::Done);
        assert_eq!(begun.count(), 1);
    });
}

#[test]
fn a_payment_is_queued_when_others_have_taken_the_places_that_were_free() {
    use farthing_client::places::{PAGE_PLACES, Places};
    use farthing_client::{RecordFlags, RecordItem, VERSION_ABSENT};
    use farthing_treasury::queue::QUEUE_NAMESPACE;

    let cluster = Cluster::start_nodes(1, &[]);
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(async {
        let client = cluster.way().client().connect().await.unwrap();
        prepare(&client).await;
        let queue = Queue::new(&client);
        let payment = || Queued {
            id: ids::new(),
            debit: AccountId(101),
            credit: AccountId(102),
            amount: 1,
            ledger: EUR,
            code: 7,
            priority: 0,
            queued_at: 1,
        };
        queue.add(payment()).await.unwrap();
        let keys: Vec<[u8; 4]> = (0..PAGE_PLACES).map(Places::key).collect();
        let taken = keys.iter().map(|key| RecordItem {
            operation_id: ids::new(),
            expected_version: VERSION_ABSENT,
            namespace: QUEUE_NAMESPACE,
            flags: RecordFlags::default(),
            reserved: 0,
            key,
            value: b"taken",
        });
        let taken: Vec<_> = taken.collect();
        client.write_records(&taken).await.unwrap();
        queue.add(payment()).await.unwrap();
    });
}
