//! Queries as a user sees them through gRPC: pages that reach everything once, statements, sums, and clear refusals.
//! That answers equal a full scan, whatever is asked, is tested where they are found, in storage.

mod world;

use std::collections::HashSet;

use farthing_proto::v1::{
    self, AccountSide, BalanceAtRequest, ListAccountsRequest, ListStatementRequest,
    ListTransfersRequest, SumTransfersRequest, TransferFilter,
};
use tonic::Code;

use self::world::{World, ids, page, transfers};
use crate::support::{self, Refusal, fresh_id, pending, post, transfer, uuid};

#[tokio::test(flavor = "multi_thread")]
async fn pages_reach_every_transfer_once_on_every_node() {
    let world = World::new(3).await;
    let index = world.pay(25).await;
    let all = transfers(&world.client, &world.of_a(), 1_000, false, None).await;
    assert_eq!(all.len(), 25);
    assert_eq!(ids(&all).iter().collect::<HashSet<_>>().len(), 25);
    assert!(
        all.windows(2)
            .all(|pair| pair[0].timestamp < pair[1].timestamp)
    );
    let level = v1::consistency::Level::MinLogIndex(index);
    let at_least = Some(v1::Consistency { level: Some(level) });
    for node in world.cluster.nodes() {
        for (size, consistency) in [(7, None), (25, at_least), (1, at_least)] {
            let forward = transfers(&node.client(), &world.of_a(), size, false, consistency).await;
            assert_eq!(ids(&forward), ids(&all));
            let mut reversed =
                transfers(&node.client(), &world.of_a(), size, true, consistency).await;
            reversed.reverse();
            assert_eq!(ids(&reversed), ids(&all));
        }
    }
    let some = TransferFilter {
        code: 2,
        user_data_64: Some(0),
        side: AccountSide::Debit.into(),
        timestamp_min: all[3].timestamp,
        timestamp_max: all[20].timestamp,
        ..world.of_a()
    };
    let found = transfers(&world.client, &some, 2, false, None).await;
    let matching = all[3..=20]
        .iter()
        .filter(|row| row.code == 2 && row.user_data_64 == 0);
    assert_eq!(
        ids(&found),
        matching.map(|row| row.id.as_str()).collect::<Vec<_>>()
    );
    assert_eq!(found.len(), 3);
    let credits = TransferFilter {
        side: AccountSide::Credit.into(),
        ..world.of_a()
    };
    assert!(
        transfers(&world.client, &credits, 5, false, None)
            .await
            .is_empty()
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn accounts_are_found_by_what_they_carry() {
    let world = World::new(1).await;
    let mark = fresh_id();
    let accounts: Vec<_> = (0..5)
        .map(|_| v1::Account {
            user_data_128: uuid(mark),
            ..support::account(fresh_id(), world.usd)
        })
        .collect();
    world.client.create_accounts(&accounts).await.unwrap();
    let debit = transfer(world.a, 0, "1.00", world.usd);
    let paid = v1::Transfer {
        credit_account_id: accounts[2].id.clone(),
        ..debit
    };
    world.client.create_transfers(&[paid]).await.unwrap();
    let request = world.client.request(ListAccountsRequest {
        filter: Some(v1::AccountFilter {
            user_data_128: Some(uuid(mark)),
            ..v1::AccountFilter::default()
        }),
        page: page(10, "", false),
        ..Default::default()
    });
    let reply = world
        .client
        .billing()
        .list_accounts(request)
        .await
        .unwrap()
        .into_inner();
    let listed: Vec<_> = reply
        .accounts
        .iter()
        .flat_map(|view| &view.account)
        .collect();
    let found: Vec<_> = listed.iter().map(|account| account.id.as_str()).collect();
    assert_eq!(
        found,
        accounts
            .iter()
            .map(|account| account.id.as_str())
            .collect::<Vec<_>>()
    );
    assert_eq!(listed[2].credits_posted, "1", "balances are of the cut");
    assert_eq!(reply.next_page_token, "");
    // By ledger alone there is no index: the accounts are scanned, the two of the world with them.
    let request = world.client.request(ListAccountsRequest {
        filter: Some(v1::AccountFilter {
            ledger: world.usd,
            ..v1::AccountFilter::default()
        }),
        page: page(100, "", true),
        ..Default::default()
    });
    let reply = world
        .client
        .billing()
        .list_accounts(request)
        .await
        .unwrap()
        .into_inner();
    assert_eq!(reply.accounts.len(), 7);
    let oldest = reply.accounts[6].account.as_ref().unwrap();
    assert_eq!(oldest.id, uuid(world.a), "newest first");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_statement_goes_on_where_the_page_before_ended() {
    let world = World::new(1).await;
    world.pay(9).await;
    let held = pending(fresh_id(), world.a, world.b, "5.00", world.usd);
    world
        .client
        .create_transfers(std::slice::from_ref(&held))
        .await
        .unwrap();
    let posted = post(farthing_proto::convert::id::parse_id(&held.id).unwrap());
    world.client.create_transfers(&[posted]).await.unwrap();

    let (mut rows, mut token) = (vec![], String::new());
    loop {
        let request = world.client.request(ListStatementRequest {
            filter: Some(world.of_a()),
            page: page(4, &token, false),
            ..ListStatementRequest::default()
        });
        let reply = world
            .client
            .lifecycle()
            .list_statement(request)
            .await
            .unwrap()
            .into_inner();
        let summary = reply.summary.unwrap();
        assert_eq!(
            [summary.opening_balance, summary.closing_balance],
            ["0", "-5.45"]
        );
        rows.extend(reply.rows);
        token = reply.next_page_token;
        if token.is_empty() {
            break;
        }
    }
    assert_eq!(rows.len(), 11);
    let debits = |row: &v1::BalanceChange| {
        let balances = row.balances.clone().unwrap();
        (balances.debits_pending, balances.debits_posted)
    };
    assert_eq!(debits(&rows[8]), ("0".into(), "0.45".into()));
    assert_eq!(debits(&rows[9]), ("5".into(), "0.45".into()));
    assert_eq!(debits(&rows[10]), ("0".into(), "5.45".into()));
    for (time, posted) in [
        (rows[4].timestamp, "0.15"),
        (rows[5].timestamp - 1, "0.15"),
        (rows[10].timestamp, "5.45"),
        (0, "5.45"),
    ] {
        let request = world.client.request(BalanceAtRequest {
            account_id: uuid(world.a),
            timestamp: time,
            consistency: None,
        });
        let reply = world
            .client
            .queries()
            .balance_at(request)
            .await
            .unwrap()
            .into_inner();
        assert_eq!(reply.balances.unwrap().debits_posted, posted, "at {time}");
    }
    let request = world.client.request(BalanceAtRequest {
        account_id: uuid(world.a),
        timestamp: 1,
        consistency: None,
    });
    let reply = world
        .client
        .queries()
        .balance_at(request)
        .await
        .unwrap()
        .into_inner();
    assert_eq!(reply.balances, None, "before it was created");
}

#[tokio::test(flavor = "multi_thread")]
async fn sums_are_by_code_and_leave_holds_out() {
    let world = World::new(1).await;
    world.pay(10).await;
    let held = pending(fresh_id(), world.a, world.b, "5.00", world.usd);
    world.client.create_transfers(&[held]).await.unwrap();
    let request = world.client.request(SumTransfersRequest {
        filter: Some(world.of_a()),
        by_code: true,
        ..SumTransfersRequest::default()
    });
    let reply = world
        .client
        .queries()
        .sum_transfers(request)
        .await
        .unwrap()
        .into_inner();
    let found: Vec<_> = reply
        .rows
        .iter()
        .map(|row| {
            (
                row.code,
                row.debit_count,
                row.debits_posted.as_str(),
                row.credit_count,
            )
        })
        .collect();
    assert_eq!(found, [(1, 5, "0.3", 0), (2, 5, "0.25", 0)]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_token_belongs_to_its_question() {
    let world = World::new(1).await;
    world.pay(5).await;
    let ask = async |filter: TransferFilter, token: &str, reversed: bool| {
        let request = world.client.request(ListTransfersRequest {
            filter: Some(filter),
            page: page(2, token, reversed),
            ..Default::default()
        });
        world.client.billing().list_transfers(request).await
    };
    let token = ask(world.of_a(), "", false)
        .await
        .unwrap()
        .into_inner()
        .next_page_token;
    assert!(ask(world.of_a(), &token, false).await.is_ok());
    let other = TransferFilter {
        code: 2,
        ..world.of_a()
    };
    for (filter, token, reversed) in [
        (other, token.as_str(), false),
        (world.of_a(), token.as_str(), true),
        (world.of_a(), "next", false),
        (world.of_a(), &token[1..], false),
    ] {
        let refused = ask(filter, token, reversed).await.unwrap_err();
        Refusal::expect_fields(&refused, &["page.token"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn what_cannot_be_asked_is_refused_by_name() {
    let world = World::new(1).await;
    let filter = TransferFilter {
        side: AccountSide::Debit.into(),
        code: 70_000,
        timestamp_min: 2,
        timestamp_max: 1,
        ..TransferFilter::default()
    };
    let request = world.client.request(ListTransfersRequest {
        filter: Some(filter),
        page: None,
        ..Default::default()
    });
    let refused = world
        .client
        .billing()
        .list_transfers(request)
        .await
        .unwrap_err();
    let fields = ["filter.side", "filter.code", "filter.timestamp_max"];
    Refusal::expect_fields(&refused, &fields);
    let request = world.client.request(SumTransfersRequest::default());
    let refused = world
        .client
        .queries()
        .sum_transfers(request)
        .await
        .unwrap_err();
    Refusal::expect_fields(&refused, &["filter.account_id"]);
    let request = world.client.request(ListStatementRequest {
        filter: Some(TransferFilter {
            account_id: "1 or 2".into(),
            ..TransferFilter::default()
        }),
        ..ListStatementRequest::default()
    });
    let refused = world
        .client
        .lifecycle()
        .list_statement(request)
        .await
        .unwrap_err();
    Refusal::expect_fields(&refused, &["filter.account_id"]);
    assert_eq!(refused.code(), Code::InvalidArgument);
    let request = world.client.request(ListStatementRequest {
        filter: Some(TransferFilter {
            account_id: uuid(fresh_id()),
            ..TransferFilter::default()
        }),
        ..ListStatementRequest::default()
    });
    let reply = world
        .client
        .lifecycle()
        .list_statement(request)
        .await
        .unwrap()
        .into_inner();
    assert!(reply.summary.is_none() && reply.rows.is_empty());
}
