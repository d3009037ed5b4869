//! A cluster at feature level 4 serves wallets, and continues its work at level 5.

use farthing_proto::access::{Grant, NAMESPACE, Verb};
use farthing_proto::v1::AccountAction::{Freeze, Unfreeze};
use farthing_proto::v1::StreamAction;

use super::api_keys::{grant, issue, member, tenant_role};
use super::*;
use crate::support::{eventually, record};

/// A cluster with the accounts of `prepare_billing`, and 30 dollars in `wallet`.
async fn start_at_level_four() -> (Cluster, Client) {
    let cluster = start_at_level_one(1);
    let admin = cluster.leader_client().await;
    eventually("level 4", || async { admin.raise_level(4).await.ok() }).await;
    admin.prepare_billing().await;
    admin
        .book(keyed("top-up", [pay("bank", "wallet", "30")]))
        .await;
    (cluster, admin)
}

#[tokio::test]
async fn payments_and_their_keys_continue_after_the_raise() {
    let (_cluster, admin) = start_at_level_four().await;
    let trial = async || {
        admin
            .change_wallet("trial", "wallet", credit("2", "shop"))
            .await
    };
    let granted = trial().await;
    assert_eq!(granted.status, "ok");
    let mut sent = Vec::new();
    for (key, leg, status, transfers) in [
        ("call", hold("wallet", "shop", "3"), "ok", 1),
        // The cost above the hold is a second transfer at this level.
        ("cost", by_key(settle("call", "9")), "ok", 2),
        ("back", by_key(refund("call", Some("1"))), "ok", 1),
        ("open", hold("wallet", "shop", "4"), "ok", 1),
        ("large", pay("wallet", "shop", "99"), "exceeds_credits", 0),
        (
            "early",
            pay("bank", "later", "1"),
            "credit_account_not_found",
            0,
        ),
    ] {
        let transaction = keyed(key, [leg]);
        let result = admin.transact(transaction.clone()).await;
        assert_eq!(
            (result.status.as_str(), result.transfer_ids.len()),
            (status, transfers),
            "{result:?}"
        );
        sent.push((transaction, result));
    }
    assert_eq!(admin.balances_of(&["wallet", "shop"]).await, "24 8");
    let before = admin.find_payments("key:cost").await;
    assert_eq!(
        [
            &before[0].charged,
            &before[0].paid_by_credit,
            &before[0].refunded
        ],
        ["9.00", "2.00", "1.00"]
    );

    admin.raise_level(5).await.unwrap();
    assert_eq!(admin.open(named("later")).await, "ok");
    for (transaction, first) in sent {
        assert_eq!(
            admin.transact(transaction).await,
            v1::TransactionResult {
                replayed: true,
                ..first
            }
        );
    }
    assert_eq!(
        trial().await,
        v1::TransactionResult {
            replayed: true,
            ..granted
        }
    );
    assert_eq!(admin.find_payments("key:call").await, before);

    let cost = shared(by_key(settle("open", "6")), &[("later", "50%")]);
    assert_eq!(admin.book(keyed("open:cost", [cost])).await.len(), 2);
    assert_eq!(admin.attempt(refund(&before[0].id, None)).await, "ok");
    assert_eq!(
        admin.balances_of(&["wallet", "shop", "later"]).await,
        "26 3 3"
    );
    assert_eq!(admin.get_account("wallet").await.credit, "2");
    admin.assert_verified().await;
}

#[tokio::test]
async fn freezes_holds_and_streams_continue_after_the_raise() {
    let (_cluster, admin) = start_at_level_four().await;
    let held = admin
        .book(keyed("call", [hold("wallet", "shop", "3")]))
        .await
        .remove(0);
    let open = v1::StreamChange {
        payer: "wallet".into(),
        ..streams::change(StreamAction::Open, "")
    };
    let stream = streams::send(&admin, open.clone()).await.stream_id;
    let limited = Grant {
        prefixes: Some(vec!["wallet".into()]),
        ..grant(&[Verb::OpenAccounts])
    };
    let risk = admin.with_api_key(&issue(&admin, "risk", limited).await);
    for (key, action) in [("first", Freeze), ("lift", Unfreeze), ("second", Freeze)] {
        assert_eq!(
            risk.change_state(key, "wallet", action)
                .await
                .unwrap()
                .status,
            "ok"
        );
    }
    let customer = admin.with_api_key(&issue(&admin, "customer", tenant_role("wallet")).await);
    assert_eq!(admin.get_account("wallet").await.state, "frozen");

    admin.raise_level(5).await.unwrap();
    assert!(
        risk.change_state("second", "wallet", Freeze)
            .await
            .unwrap()
            .replayed
    );
    assert!(streams::send(&admin, open).await.replayed);
    assert_eq!(admin.get_account("wallet").await.state, "frozen");
    assert_eq!(admin.get_stream(&stream).await.state, "paused");
    let holds = call!(
        admin,
        list_holds,
        ListHoldsRequest {
            account: "wallet".into()
        }
    );
    assert_eq!(ids(holds.unwrap().transfers), [held.as_str()]);
    let debit = admin
        .transact(keyed("debit", [pay("wallet", "shop", "1")]))
        .await;
    assert_eq!(debit.cause, "freeze");
    assert_eq!(admin.attempt(pay("bank", "wallet", "1")).await, "ok");
    assert_eq!(customer.attempt(void(&held)).await, "PERMISSION_DENIED");
    assert_eq!(admin.attempt(settle(&held, "2")).await, "ok");

    // The freeze keeps its author, who needs no wider role to lift it.
    assert_eq!(
        risk.change_state("end", "wallet", Unfreeze)
            .await
            .unwrap()
            .status,
        "ok"
    );
    assert_eq!(admin.get_stream(&stream).await.state, "running");
    let close = streams::change(StreamAction::Close, &stream);
    assert_eq!(streams::attempt(&admin, close).await, "ok");
    assert_eq!(admin.balances_of(&["wallet", "shop"]).await, "29 2");
    admin.assert_verified().await;
}

#[tokio::test]
async fn shares_prefixes_and_key_spaces_wait_for_the_raise() {
    let (_cluster, admin) = start_at_level_four().await;
    let member = member(Vec::new(), Some("company".into()));
    for (level, expected) in [(4, "INVALID_FIELD"), (5, "ok")] {
        admin.raise_level(level).await.unwrap();
        let charge = shared(pay("wallet", "shop", "1"), &[("bank", "70%")]);
        for result in [
            admin.transact(keyed("charge", [charge])).await,
            admin
                .change_wallet("trial", "wallet", credit("1", "revenue:"))
                .await,
        ] {
            assert_eq!(outcome(result.status, result.refusal), expected);
        }
        let assignment = [record(NAMESPACE, b"client/service", &member.write())];
        assert_eq!(admin.write_records(&assignment).await.is_ok(), level == 5);
    }
}
