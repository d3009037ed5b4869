//! The Rust SDK's billing calls against real nodes.

use std::collections::BTreeSet;
use std::time::Duration;

use farthing_client::billing::{
    AccountUpdate, Billing, EventBody, Grouping, HoldState, Leg, ListAccountsRequest,
    ListHoldsRequest, ListTotalsRequest, ListTransfersRequest, Money, NewAccount, PageRequest,
    PollEventsRequest, Transaction,
};
use farthing_client::{Client, Error, Reason, format_id};
use futures::future::join_all;
use futures::{StreamExt, TryStreamExt};

use super::support::Cluster;

#[allow(dead_code)] // its `main`
#[path = "../../../client/examples/billing.rs"]
mod example;

const TIMEOUT: Duration = Duration::from_secs(120);
const WALLET: &str = "users:42:wallet";
const STATEMENT: &str = "\
Top-up: balance 100
Charge: balance 87.5
Hold: balance 87.5
Capture: balance 69.5
Order: balance 50.5
Order: balance 49.5
Refund: balance 52
";

fn money(text: &str) -> Money {
    text.parse().unwrap()
}

fn pay(key: &str, amount: &str) -> Transaction {
    Transaction::new(key).leg(Leg::transfer(WALLET, "bank", money(amount)))
}

async fn connect(cluster: &Cluster) -> Client {
    cluster
        .way()
        .client()
        .deadline(TIMEOUT)
        .connect()
        .await
        .unwrap()
}

#[tokio::test]
async fn the_example_runs_twice_and_its_books_can_be_queried_and_changed() {
    let cluster = Cluster::start_nodes(1, &[]);
    let client = connect(&cluster).await;
    for _ in 0..2 {
        let mut printed = Vec::new();
        example::run(&client, &mut printed).await.unwrap();
        assert_eq!(String::from_utf8(printed).unwrap(), STATEMENT);
    }
    let billing = client.billing();
    check_queries(&billing).await;
    check_bad_items(&billing).await;
    check_overdraft_and_hold(&billing).await;
}

async fn check_queries(billing: &Billing) {
    let id = billing.resolve(WALLET).await.unwrap().unwrap();
    let wallet = billing.account(&format_id(id.0)).await.unwrap().unwrap();
    assert_eq!(wallet.name, WALLET);
    assert_eq!(billing.resolve("nobody").await.unwrap(), None);
    assert_eq!(billing.transaction("unused").await.unwrap(), None);
    let charge = billing.transaction("invoice-1").await.unwrap().unwrap();
    let charge = billing
        .transfer(&charge.transfer_ids[0])
        .await
        .unwrap()
        .unwrap();
    assert_eq!(charge.refunded, "2.5");

    let page = Some(PageRequest {
        size: 1,
        ..Default::default()
    });
    let query = ListAccountsRequest {
        name_prefix: "revenue:".to_owned(),
        page: page.clone(),
        ..Default::default()
    };
    assert_ne!(
        billing.page(query.clone()).await.unwrap().next_page_token,
        ""
    );
    let names: Vec<String> = billing
        .stream(query)
        .map_ok(|view| view.name)
        .try_collect()
        .await
        .unwrap();
    assert_eq!(names, ["revenue:fees", "revenue:usage"]);

    let query = ListTransfersRequest {
        metadata: charge.metadata.clone(),
        ..Default::default()
    };
    // The refund inherits the metadata of its payment.
    let found = billing.all(query).await.unwrap();
    assert_eq!(found.len(), 2);
    assert!(found.contains(&charge));

    let query = ListTotalsRequest {
        group_by: Grouping::Name.into(),
        page,
        ..Default::default()
    };
    let report = billing.totals(query).await.unwrap();
    let rows: Vec<_> = report
        .rows
        .iter()
        .map(|row| (row.group.as_str(), row.account_count, row.balance.as_str()))
        .collect();
    assert_eq!(
        rows,
        [
            ("bank", 1, "-100"),
            ("revenue", 2, "29"),
            ("sellers", 1, "19"),
            ("users", 1, "52")
        ]
    );
}

async fn check_bad_items(billing: &Billing) {
    let too_much = Leg::transfer(WALLET, "bank", money("1000"));
    let (transactions, expected): (Vec<_>, Vec<_>) = [
        (pay("first", "1"), "ok"),
        (pay("invoice-1", "1"), "key_conflict"),
        (pay("atomic", "1").leg(too_much.clone()), "exceeds_credits"),
        (pay("fraction", "0.001"), "INVALID_REQUEST"),
        (pay("legs", "1").legs(vec![too_much; 64]), "INVALID_REQUEST"),
        (
            pay("huge", "1").description("x".repeat(3 << 20)),
            "TOO_LARGE",
        ),
        (pay("last", "1"), "ok"),
    ]
    .into_iter()
    .unzip();
    let results = join_all(transactions.into_iter().map(|item| billing.transact(item))).await;
    let statuses: Vec<_> = results
        .iter()
        .map(|result| match result {
            Ok(_) => "ok",
            Err(error) => error.declined().unwrap_or(error.code()),
        })
        .collect();
    assert_eq!(statuses, expected);
    assert_eq!(
        results[2].as_ref().unwrap_err().decline_cause(),
        Some("funds")
    );
    assert!(matches!(
        results[2],
        Err(Error::Declined {
            failed_leg: Some(1),
            ..
        })
    ));
    assert_eq!(
        billing.account(WALLET).await.unwrap().unwrap().balance,
        "50"
    );

    let again = billing
        .clone()
        .with_transfers()
        .transact(pay("first", "1.00"))
        .await
        .unwrap();
    assert!(again.replayed);
    assert_eq!(
        again.transfers[0].id,
        results[0].as_ref().unwrap().transfer_ids[0]
    );
}

async fn check_overdraft_and_hold(billing: &Billing) {
    let update = AccountUpdate::new("credit-line", WALLET).overdraft_limit(money("25"));
    let updated = billing.update_account(update).await.unwrap();
    assert_eq!(updated.result.account.unwrap().available, "75");

    let hold = Transaction::new("hold").leg(Leg::hold(WALLET, "bank", money("75")));
    let hold = billing.transact(hold).await.unwrap();
    let id = &hold.transfer_ids[0];
    let open = ListHoldsRequest {
        account: WALLET.to_owned(),
        ..Default::default()
    };
    assert_eq!(billing.all(open).await.unwrap().len(), 1);
    billing
        .transact(Transaction::new("void").leg(Leg::void(id)))
        .await
        .unwrap();
    let view = billing.transfer(id).await.unwrap().unwrap();
    assert_eq!(view.hold.unwrap().state(), HoldState::Voided);
}

/// `FARTHING_TEST_PAYMENTS=100000` runs the full size.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn payments_and_their_events_occur_once_when_the_leader_is_killed() {
    let count: usize =
        std::env::var("FARTHING_TEST_PAYMENTS").map_or(2_000, |text| text.parse().unwrap());
    let cluster = Cluster::start();
    cluster.open_ledger("840", "USD");
    let billing = connect(&cluster).await.billing();
    for name in [WALLET, "bank"] {
        billing
            .open_account(NewAccount::named(name, 840))
            .await
            .unwrap();
    }
    let followed = tokio::spawn(follow_transfers(billing.clone(), count));
    let mut payments = futures::stream::iter(0..count)
        .map(|index| billing.transact(pay(&index.to_string(), "1")))
        .buffer_unordered(200);
    let mut paid = BTreeSet::new();
    while let Some(result) = payments.next().await {
        assert!(paid.insert(result.unwrap().transfer_ids[0].clone()));
        if paid.len() == count / 3 {
            cluster.ok(["cluster", "kill", "leader"]);
        }
    }
    let bank = billing.account("bank").await.unwrap().unwrap();
    assert_eq!(bank.balance, count.to_string());
    let followed = tokio::time::timeout(TIMEOUT, followed).await.unwrap();
    assert_eq!(followed.unwrap(), paid);
}

/// Collects transfer ids, and restarts the follower from its position every 150 transfers.
async fn follow_transfers(billing: Billing, count: usize) -> BTreeSet<String> {
    let mut follower = billing.follow(PollEventsRequest::default());
    let mut ids = BTreeSet::new();
    while ids.len() < count {
        if let Some(EventBody::TransferCreated(view)) = follower.next().await.unwrap().body {
            assert!(ids.insert(view.transfer.unwrap().id));
        }
        if ids.len().is_multiple_of(150) {
            follower = billing.follow(PollEventsRequest {
                after_sequence: follower.position(),
                ..Default::default()
            });
        }
    }
    ids
}

#[tokio::test]
async fn each_connection_mistake_has_its_own_error() {
    let cluster = Cluster::start_nodes(1, &[]);
    let way = cluster.way();
    let client = connect(&cluster).await;
    let unknown_key = format!("fk_{}_{}", "0".repeat(16), "0".repeat(64));
    let closed = Client::builder().endpoint(crate::port::free_address());
    for (builder, code) in [
        (
            Client::builder().endpoints(&way.endpoints),
            "CERTIFICATE_REQUIRED",
        ),
        (
            way.client().identity(cluster.path().join("missing")),
            "IDENTITY",
        ),
        (
            way.client().cluster_id(client.cluster_id().unwrap() ^ 1),
            "CLUSTER_ID_MISMATCH",
        ),
        (closed.deadline(Duration::from_millis(200)), "NOT_REACHABLE"),
    ] {
        let error = builder.connect().await.unwrap_err();
        assert_eq!(error.code(), code, "{error}");
    }
    // The administrator's certificate does not make up for a bad key.
    let keyed = client.with_api_key(&unknown_key).unwrap();
    let error = keyed.ledgers().await.unwrap_err();
    assert_eq!(error.reason(), Some(Reason::Unauthenticated), "{error}");
    assert_eq!(client.billing().identify().await.unwrap(), "client/admin");
}
