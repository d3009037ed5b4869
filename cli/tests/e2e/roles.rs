//! Clients with roles, as their certificates name them.

use std::time::{Duration, Instant};

use farthing_client::events::{EventFilter, EventsOptions};
use farthing_client::queries::QueryOptions;
use farthing_client::{
    Account, AccountId, Client, Error, Reason, RecordItem, Transfer, TransferFilter, TransferFlags,
    TransferId,
};
use tokio::runtime::Runtime;

use super::support::Cluster;

const LEDGER: u32 = 7;

fn account(id: u128) -> Account {
    Account {
        id: AccountId(id),
        ledger: LEDGER,
        code: 1,
        ..Account::default()
    }
}

fn pay(id: u128, debit: u128, amount: u128) -> Transfer {
    Transfer {
        id: TransferId(id),
        debit_account_id: AccountId(debit),
        credit_account_id: AccountId(99),
        amount,
        ledger: LEDGER,
        code: 1,
        ..Transfer::default()
    }
}

/// Whether it was refused for lack of a right, or done.
fn refused<T: std::fmt::Debug>(found: Result<T, Error>) -> bool {
    match found {
        Ok(_) => false,
        Err(error) if error.reason() == Some(Reason::PermissionDenied) => true,
        Err(error) => panic!("{error}"),
    }
}

async fn try_to_pay(client: &Client, transfer: Transfer) -> bool {
    refused(client.create_transfers(vec![transfer]).await)
}

#[test]
fn a_client_may_do_what_its_roles_say_and_nothing_else() {
    permissions(false);
}

#[test]
fn permissions_through_a_follower() {
    permissions(true);
}

fn permissions(is_forwarded: bool) {
    let cluster = Cluster::start_nodes(if is_forwarded { 3 } else { 1 }, &[]);
    let runtime = Runtime::new().unwrap();
    cluster.ok(["cert", "client", "shop"]);
    let mut way = super::certificates::as_client(&cluster, "shop");
    if is_forwarded {
        way.endpoints = super::balancer::hide_nodes(&cluster);
    }
    runtime.block_on(async {
        let admin = cluster.way().client().connect().await.unwrap();
        let accounts = vec![account(1), account(2), account(99)];
        admin.create_accounts(accounts).await.unwrap();
        let shop = way.client().connect().await.unwrap();

        // Nobody has a right by itself.
        assert!(try_to_pay(&shop, pay(1, 1, 5)).await);
        assert!(refused(shop.lookup_accounts(&[AccountId(1)]).await));

        cluster.ok([
            "role",
            "set",
            "shop",
            "transfer ledgers=7 accounts=1 amount-max=100",
            "read ledgers=7 accounts=1",
            "follow ledgers=7 accounts=1",
        ]);
        cluster.ok(["role", "assign", "client/shop", "shop"]);
        // Given is given at once: before anybody is refused, the newest rights are read.
        tokio::time::sleep(Duration::from_secs(1)).await;
        assert!(!try_to_pay(&shop, pay(2, 1, 100)).await);
        assert!(try_to_pay(&shop, pay(3, 1, 101)).await, "too much");
        let own = |include_balances| EventsOptions {
            filter: EventFilter {
                accounts: vec![AccountId(1)],
                ledger: Some(LEDGER),
                ..EventFilter::default()
            },
            include_balances,
            ..EventsOptions::default()
        };
        assert!(!refused(shop.events(own(false)).next_event().await));
        assert!(!refused(shop.newest_sequence().await), "how far it is");
        let balances = refused(shop.events(own(true)).next_event().await);
        assert!(balances, "those of whom it pays");
        assert!(refused(shop.packed_events(own(false)).next().await));
        assert!(try_to_pay(&shop, pay(4, 2, 1)).await, "of another account");
        let found = shop
            .lookup_accounts(&[AccountId(1), AccountId(2)])
            .await
            .unwrap();
        assert!(found[0].is_some() && found[1].is_none(), "{found:?}");
        // Not even how much there is of others.
        let others = vec![pay(20, 2, 1), pay(21, 2, 1)];
        admin.create_transfers(others).await.unwrap();
        let filter = TransferFilter {
            account_id: Some(AccountId(2)),
            ..TransferFilter::default()
        };
        let one = QueryOptions {
            page_size: 1,
            ..QueryOptions::default()
        };
        let page = shop.list_transfers_page(&filter, &one, "").await.unwrap();
        assert!(page.rows.is_empty() && page.next.is_none(), "{page:?}");
        assert!(refused(shop.create_accounts(vec![account(5)]).await));
        assert!(refused(shop.transfer_leader(None).await));
        let own = RecordItem {
            operation_id: 1,
            expected_version: 0,
            namespace: farthing_client::access::NAMESPACE,
            flags: Default::default(),
            reserved: 0,
            key: b"client/shop",
            value: b"{}",
        };
        assert!(refused(shop.write_records(&[own]).await), "its own rights");
        let mut events = shop.events(EventsOptions::default());
        assert!(refused(events.next_event().await));

        // Somebody else's pending transfer cannot be posted by leaving open whose it is.
        let mut reserved = pay(10, 2, 50);
        reserved.flags = TransferFlags::PENDING;
        admin.create_transfers(vec![reserved]).await.unwrap();
        let mut post = pay(11, 0, 50);
        post.credit_account_id = AccountId(0);
        (post.ledger, post.code) = (0, 0);
        (post.pending_id, post.flags) = (TransferId(10), TransferFlags::POST_PENDING_TRANSFER);
        assert!(try_to_pay(&shop, post).await);
        (post.ledger, post.debit_account_id) = (LEDGER, AccountId(1));
        let outcomes = shop.create_transfers(vec![post]).await.unwrap();
        assert!(!outcomes[0].is_success(), "{outcomes:?}");

        // Taken away while it is used, on every node.
        cluster.ok(["role", "assign", "client/shop"]);
        let begun = Instant::now();
        let mut id = 100;
        while !try_to_pay(&shop, pay(id, 1, 1)).await {
            id += 1;
            assert!(begun.elapsed() < Duration::from_secs(5));
        }
    });
    // What was refused by whichever node, and what the admin did, stands in the log.
    let begun = Instant::now();
    let all = loop {
        let all = cluster.ok(["audit"]);
        if all.contains("client/shop refused") && all.contains("farthing.v1.Admin/TransferLeader") {
            break all;
        }
        assert!(begun.elapsed() < Duration::from_secs(10), "{all}");
    };
    assert!(all.contains("client/admin allowed"), "{all}");
    // Whoever reads no more ends it.
    let mut following = cluster.command_of(&["audit", "--follow"]);
    let following = following.stdout(std::process::Stdio::piped()).spawn();
    let mut following = following.unwrap();
    drop(following.stdout.take());
    let begun = Instant::now();
    while following.try_wait().unwrap().is_none() {
        let waited = begun.elapsed();
        assert!(waited < Duration::from_secs(30), "it follows for nobody");
        std::thread::sleep(Duration::from_millis(50));
    }
    let told = cluster.ok(["audit", "--refused", "--who", "client/shop"]);
    assert!(!told.contains("allowed") && told.contains("it needs `operate`"));
    // Nobody but a node writes there, whatever rights it has.
    let forged = |namespace| RecordItem {
        operation_id: 2,
        expected_version: 0,
        namespace,
        flags: Default::default(),
        reserved: 0,
        key: b"node/9",
        value: b"{}",
    };
    runtime.block_on(async {
        let admin = cluster.way().client().connect().await.unwrap();
        // The last node id, the nodes' keys, what they decided.
        for namespace in [2, 3, farthing_client::audit::NAMESPACE] {
            let found = admin.write_records(&[forged(namespace)]).await;
            assert!(refused(found), "{namespace}");
        }
    });
    let shown = cluster.ok(["role", "show", "shop", "client/shop"]);
    assert!(
        shown.contains("amount-max=100") && shown.contains("no role"),
        "{shown}"
    );
}

#[test]
fn a_client_sends_no_more_than_it_may() {
    rate_limit(false);
}

#[test]
fn rate_limit_through_a_follower() {
    rate_limit(true);
}

fn rate_limit(is_forwarded: bool) {
    let cluster = Cluster::start_nodes(if is_forwarded { 3 } else { 1 }, &[]);
    cluster.ok(["cert", "client", "slow"]);
    cluster.ok(["role", "set", "all", "transfer,read,open_accounts"]);
    cluster.ok([
        "role",
        "assign",
        "client/slow",
        "all",
        "--items-per-s",
        "50",
    ]);
    let mut way = super::certificates::as_client(&cluster, "slow");
    if is_forwarded {
        way.endpoints = super::balancer::hide_nodes(&cluster);
    }
    Runtime::new().unwrap().block_on(async {
        let slow = way.client().connect().await.unwrap();
        let accounts = vec![account(1), account(99)];
        slow.create_accounts(accounts).await.unwrap();
        let begun = Instant::now();
        for id in 1..=150 {
            // The SDK waits as long as it is told to.
            let outcomes = slow.create_transfers(vec![pay(id, 1, 1)]).await.unwrap();
            assert!(outcomes[0].is_success());
        }
        let took = begun.elapsed().as_secs_f64();
        assert!((1.5..60.0).contains(&took), "{took}");
        let begun = Instant::now();
        for _ in 0..150 {
            slow.lookup_accounts(&[AccountId(1)]).await.unwrap();
        }
        let took = begun.elapsed().as_secs_f64();
        assert!((1.5..60.0).contains(&took), "questions: {took}");
    });
}

#[test]
fn a_backup_ends_with_the_right_to_it() {
    let cluster = Cluster::start_nodes(1, &[]);
    cluster.ok([
        "bench",
        "--account-count",
        "100",
        "--transfer-count",
        "200000",
    ]);
    cluster.ok(["cert", "client", "keeper"]);
    cluster.ok(["role", "set", "keeper", "operate"]);
    cluster.ok(["role", "assign", "client/keeper", "keeper"]);
    let way = super::certificates::as_client(&cluster, "keeper");
    Runtime::new().unwrap().block_on(async {
        let keeper = way.client().connect().await.unwrap();
        let asked = farthing_client::backup::BackupRequest::default();
        let mut files = keeper.backup(&way.endpoints[0], asked).await.unwrap();
        cluster.ok(["role", "assign", "client/keeper"]);
        tokio::time::sleep(Duration::from_secs(3)).await;
        // What was on its way still comes.
        let error = loop {
            match files.next().await {
                Ok(chunk) => assert!(chunk.is_some(), "it has everything"),
                Err(error) => break error,
            }
        };
        assert_eq!(error.reason(), Some(Reason::PermissionDenied));
    });
}
