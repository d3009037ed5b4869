//! Idempotency keys, atomic legs, refund bounds and input limits.

use farthing_proto::convert::id::parse_id;
use futures::future::join_all;

use super::*;
use crate::support::{Refusal, transfer};

#[tokio::test]
async fn a_key_returns_its_first_result_and_refuses_other_content() {
    let (_cluster, client) = start(1).await;
    let leg = || pay("bank", "shop", "1.50");
    let first = client.transact(keyed("paid", [leg()])).await;
    assert_eq!((first.status.as_str(), first.replayed), ("ok", false));
    let repeat = client
        .transact(keyed("paid", [pay("bank", "shop", "1.5")]))
        .await;
    assert_eq!(
        repeat,
        v1::TransactionResult {
            replayed: true,
            ..first
        }
    );
    for other in [
        keyed("paid", [pay("bank", "shop", "15")]),
        keyed("paid", [pay("shop", "bank", "1.50")]),
        keyed("paid", [pay("bank", "missing", "1.50")]),
        keyed("paid", [hold("bank", "shop", "1.50")]),
        keyed("paid", [Leg { code: 2, ..leg() }]),
        keyed(
            "paid",
            [Leg {
                user_data_64: 2,
                ..leg()
            }],
        ),
        keyed("paid", [leg(), leg()]),
        Transaction {
            description: "other".into(),
            ..keyed("paid", [leg()])
        },
        Transaction {
            metadata: pairs(&[("a", "")]),
            ..keyed("paid", [leg()])
        },
    ] {
        let result = client.transact(other.clone()).await;
        assert_eq!(
            (result.status.as_str(), result.transfer_ids.len()),
            ("key_conflict", 0),
            "{other:?}"
        );
    }

    let together =
        ["10", "10.00", "1", "100"].map(|amount| keyed("twice", [pay("bank", "shop", amount)]));
    let results = call!(
        client,
        create_transactions,
        CreateTransactionsRequest {
            transactions: together.into()
        }
    )
    .unwrap()
    .results;
    assert_eq!(
        results.iter().map(|it| &it.status).collect::<Vec<_>>(),
        ["ok", "ok", "key_conflict", "key_conflict"]
    );
    assert_eq!(results[0].transfer_ids, results[1].transfer_ids);
    assert_eq!(client.get_account("shop").await.balance, "11.5");
}

#[tokio::test]
async fn a_decline_undoes_all_legs_and_outlasts_its_cause() {
    let (_cluster, client) = start(1).await;
    let mut declined = Vec::new();
    for (status, leg) in [
        ("exceeds_credits", pay("wallet", "shop", "1")),
        ("original_not_found", refund(&uuid(77), Some("0.50"))),
        (
            "pending_transfer_not_found",
            capture(&uuid(77), Some("0.50")),
        ),
    ] {
        let transaction = keyed(status, [pay("bank", "shop", "1"), leg]);
        let result = client.transact(transaction.clone()).await;
        assert_eq!(
            (result.status.as_str(), result.failed_leg),
            (status, Some(1))
        );
        declined.push((transaction, result));
    }
    client
        .create_transfers(&[v1::Transfer {
            id: uuid(77),
            ..transfer(1, 3, "5", USD)
        }])
        .await
        .unwrap();
    for (transaction, first) in declined {
        assert_eq!(
            client.transact(transaction).await,
            v1::TransactionResult {
                replayed: true,
                ..first
            }
        );
    }
    assert_eq!(client.balances(2).await, [0; 4]);
    client.assert_verified().await;
}

#[tokio::test]
async fn a_missing_or_closed_account_leaves_the_key_unused() {
    let (_cluster, client) = start(1).await;
    assert_eq!(client.open(named("closed")).await, "ok");
    let closed = client
        .change_state("close", "closed", v1::AccountAction::Close)
        .await;
    assert_eq!(closed.unwrap().status, "ok");
    let transactions = [
        ("debit_account_not_found", pay("later", "shop", "1")),
        ("credit_account_not_found", pay("bank", "later", "1")),
        ("debit_account_already_closed", pay("closed", "shop", "1")),
        ("credit_account_already_closed", pay("bank", "closed", "1")),
    ]
    .map(|(status, leg)| keyed(status, [pay("bank", "shop", "1"), leg]));
    for transaction in &transactions {
        let result = client.transact(transaction.clone()).await;
        let message = result.refusal.clone().unwrap_or_default().message;
        assert!(
            message.contains(&transaction.key) && message.contains("legs[1]"),
            "{result:?}"
        );
        assert_eq!(outcome(result.status, result.refusal), "INVALID_FIELD");
    }
    let early = client
        .change_wallet("grant", "prepaid", credit("1", "shop"))
        .await;
    assert_eq!(outcome(early.status, early.refusal), "INVALID_FIELD");
    assert_eq!(client.balances(2).await, [0; 4]);

    for account in [named("later"), wallet("prepaid", "0")] {
        assert_eq!(client.open(account).await, "ok");
    }
    let reopened = client
        .change_state("reopen", "closed", v1::AccountAction::Reopen)
        .await;
    assert_eq!(reopened.unwrap().status, "ok");
    for transaction in transactions {
        client.book(transaction).await;
    }
    client
        .change_wallet("grant", "prepaid", credit("1", "shop"))
        .await;
    assert_eq!(client.balances_of(&["shop", "prepaid"]).await, "6 1");
    client.assert_verified().await;
}

#[tokio::test]
async fn only_money_that_moved_can_be_refunded() {
    let (_cluster, client) = start(1).await;
    let holds = client
        .book(keyed("holds", vec![hold("bank", "shop", "10"); 2]))
        .await;
    let ends = client
        .book(keyed(
            "ends",
            [capture(&holds[0], Some("6")), void(&holds[1])],
        ))
        .await;
    let twice = client
        .transact(keyed("twice", vec![refund(&ends[0], Some("4")); 2]))
        .await;
    assert_eq!(
        (twice.status.as_str(), twice.failed_leg),
        ("exceeds_refundable", Some(1))
    );
    for (leg, expected) in [
        (refund(&holds[1], None), "not_refundable"),
        (refund(&ends[1], None), "not_refundable"),
        (capture(&holds[0], None), "pending_transfer_already_posted"),
        (refund(&ends[0], Some("6.01")), "exceeds_refundable"),
        (refund(&ends[0], Some("3")), "ok"),
        (refund(&holds[0], Some("3.01")), "exceeds_refundable"),
        (refund(&holds[0], Some("2")), "ok"),
        (refund(&ends[0], None), "ok"),
        (refund(&ends[0], None), "exceeds_refundable"),
        (refund(&ends[0], Some("0.01")), "exceeds_refundable"),
    ] {
        assert_eq!(client.attempt(leg.clone()).await, expected, "{leg:?}");
    }
    assert_eq!(client.balances(2).await, [0, 600, 0, 600]);
}

#[tokio::test]
async fn racing_refunds_through_all_nodes_stay_bounded_across_a_failover() {
    let (cluster, client) = start(3).await;
    let charge = client
        .book(keyed("charge", [pay("bank", "shop", "10")]))
        .await
        .remove(0);
    let race = async || {
        let running = cluster.nodes().iter().filter(|it| it.is_running());
        let refunds = running.cycle().take(12).enumerate().map(|(number, node)| {
            let transaction = keyed(&format!("refund-{number}"), [refund(&charge, Some("3"))]);
            async move {
                node.client()
                    .forwarded()
                    .transact(transaction)
                    .await
                    .transfer_ids
            }
        });
        join_all(refunds).await
    };
    cluster.converge().await;
    let before = race().await;
    assert_eq!(before.concat().len(), 3);
    cluster.leader().await.kill();
    let client = cluster.leader_client().await;
    cluster.converge().await;
    assert_eq!(race().await, before);
    assert_eq!(client.get_account("shop").await.balance, "1");
    cluster.converge().await;
}

#[tokio::test]
async fn a_plain_transfer_with_the_next_id_is_not_a_leg() {
    let (_cluster, client) = start(1).await;
    let booked = client
        .book(Transaction {
            description: "private".into(),
            ..keyed("one", [pay("bank", "shop", "1")])
        })
        .await;
    let id = uuid(parse_id(&booked[0]).unwrap() + 1);
    client
        .create_transfers(&[v1::Transfer {
            id: id.clone(),
            ..transfer(1, 3, "1", USD)
        }])
        .await
        .unwrap();
    let view = client.get_transfer(&id).await;
    assert_eq!(
        [view.credit_account_name, view.key, view.description],
        ["wallet", "", ""]
    );
    assert_eq!(client.get_transaction("one").await.transfer_ids, booked);
}

#[tokio::test]
async fn invalid_items_use_no_key_and_spare_the_rest() {
    let (_cluster, client) = start(1).await;
    let leg = || pay("bank", "shop", "1");
    let metadata = |count: usize, bytes: usize| {
        (0..count)
            .map(|it| (format!("{it:064}"), "v".repeat(bytes)))
            .collect::<BTreeMap<_, _>>()
    };
    let invalid = [
        keyed("", [leg()]),
        keyed(&"k".repeat(256), [leg()]),
        keyed("key", Vec::<Leg>::new()),
        keyed("key", vec![leg(); 65]),
        keyed("key", [pay("bank", "shop", "-1")]),
        keyed("key", [pay("bank", "shop", "0.001")]),
        keyed("key", [pay("bank", "shop", &"9".repeat(40))]),
        keyed("key", [pay("bank", "no name", "1")]),
        keyed(
            "key",
            [Leg {
                amount: None,
                ..leg()
            }],
        ),
        keyed("key", [Leg { kind: 99, ..leg() }]),
        keyed(
            "key",
            [Leg {
                code: 65_537,
                ..leg()
            }],
        ),
        keyed(
            "key",
            [Leg {
                original_id: uuid(5),
                ..leg()
            }],
        ),
        keyed(
            "key",
            [Leg {
                credit_account: "wallet".into(),
                ..refund(&uuid(5), None)
            }],
        ),
        keyed(
            "key",
            [Leg {
                amount: Some("1".into()),
                ..void(&uuid(5))
            }],
        ),
        Transaction {
            description: "d".repeat(257),
            ..keyed("key", [leg()])
        },
        Transaction {
            metadata: metadata(17, 1),
            ..keyed("key", [leg()])
        },
        Transaction {
            metadata: metadata(16, 65),
            ..keyed("key", [leg()])
        },
        Transaction {
            metadata: metadata(1, 257),
            ..keyed("key", [leg()])
        },
    ];
    let batch = invalid
        .iter()
        .cloned()
        .chain([keyed("key", vec![leg(); 64])])
        .collect();
    let mut results = call!(
        client,
        create_transactions,
        CreateTransactionsRequest {
            transactions: batch
        }
    )
    .unwrap()
    .results;
    let charges = results.pop().unwrap().transfer_ids;
    for (transaction, result) in invalid.iter().zip(results) {
        assert_eq!(
            outcome(result.status, result.refusal),
            "INVALID_FIELD",
            "{transaction:?}"
        );
    }
    assert_eq!(client.get_account("shop").await.balance, "64");

    // Every limit at once makes the largest stored record.
    let refunds: Vec<_> = charges.iter().map(|id| refund(id, None)).collect();
    let largest = Transaction {
        description: "d".repeat(256),
        metadata: metadata(16, 64),
        ..keyed(&"k".repeat(255), refunds)
    };
    let booked = client.book(largest.clone()).await;
    client.snapshot().await.unwrap();
    assert_eq!(
        client.get_transfer(&booked[63]).await.metadata,
        largest.metadata
    );

    for status in [
        call!(
            client,
            create_transactions,
            CreateTransactionsRequest {
                transactions: vec![keyed("many", vec![leg(); 64]); 126]
            }
        )
        .unwrap_err(),
        call!(
            client,
            create_transactions,
            CreateTransactionsRequest {
                transactions: vec![keyed("many", vec![Leg::default(); 100_000])]
            }
        )
        .unwrap_err(),
        call!(
            client,
            open_accounts,
            OpenAccountsRequest {
                accounts: vec![named("many"); 1_001]
            }
        )
        .unwrap_err(),
        call!(
            client,
            get_accounts,
            GetRequest {
                references: vec!["bank".into(); 1_001]
            }
        )
        .unwrap_err(),
    ] {
        assert_eq!(Refusal::of(&status).reason, "TOO_LARGE", "{status:?}");
    }
    assert_eq!(client.get_account("shop").await.balance, "0");
    client.assert_verified().await;
}
