//! Settlements, shares and refunds, and the payment as one object.

use farthing_proto::access::{Grant, Verb};

use super::api_keys::{enrol, grant, tenant_role};
use super::*;

const PARTIES: [&str; 4] = ["wallet", "shop", "provider", "agent"];

/// Also opens the wallets `provider` and `agent`, and gives `wallet` this much cash.
async fn start_with_cash(cash: &str) -> (Cluster, Client) {
    let (cluster, client) = start(1).await;
    for name in ["provider", "agent"] {
        assert_eq!(client.open(wallet(name, "0")).await, "ok");
    }
    client
        .book(keyed("top-up", [pay("bank", "wallet", cash)]))
        .await;
    (cluster, client)
}

/// The amounts that a leg moves, with a star after each share.
async fn moved(client: &Client, key: &str, leg: Leg) -> String {
    let result = client
        .transact(keyed(
            key,
            [Leg {
                include_balances: true,
                ..leg
            }],
        ))
        .await;
    assert_eq!(result.status, "ok", "{result:?}");
    let text = |movement: v1::Movement| movement.amount + if movement.is_share { "*" } else { "" };
    Vec::from_iter(result.movements.into_iter().map(text)).join(" ")
}

async fn payment(client: &Client, reference: &str) -> v1::PaymentView {
    let mut found = client.find_payments(reference).await;
    assert_eq!(found.len(), 1, "{reference}: {found:?}");
    found.remove(0)
}

/// The status, and then the kind, amount and key of each step.
fn story(payment: &v1::PaymentView) -> String {
    let step = |step: &v1::PaymentStep| format!("{} {} {}", step.kind, step.amount, step.key);
    let steps = Vec::from_iter(payment.timeline.iter().map(step));
    format!("{}: {}", payment.status, steps.join(", "))
}

#[tokio::test]
async fn shares_come_from_what_was_collected_and_return_in_proportion() {
    let (_cluster, client) = start_with_cash("1.01").await;
    client
        .book(keyed("call", [hold("wallet", "shop", "0.5")]))
        .await;
    let shares = [("provider", "70%"), ("agent", "0.5")];
    let cost = shared(by_key(settle("call", "4")), &shares);
    assert_eq!(moved(&client, "cost", cost).await, "1.01 0.70* 0.31*");
    let booked = client.get_transaction("cost").await.transfer_ids;
    assert_eq!(
        client.get_transfer(&booked[0]).await.kind(),
        LegKind::Capture
    );
    assert_eq!(client.get_transfer(&booked[2]).await.share_of, booked[0]);

    let part = || by_key(refund("call", Some("0.50")));
    assert_eq!(moved(&client, "first", part()).await, "0.35* 0.16* 0.50");
    assert_eq!(moved(&client, "first", part()).await, "0.35* 0.16* 0.50");
    assert_eq!(client.balances_of(&PARTIES).await, "0.5 0.01 0.35 0.15");
    let collecting = Leg {
        on_shortfall: v1::OnShortfall::Collect.into(),
        ..part()
    };
    assert_eq!(client.attempt(collecting).await, "INVALID_FIELD");
    assert_eq!(
        moved(&client, "rest", refund(&booked[0], None)).await,
        "0.35* 0.15* 0.51"
    );
    assert_eq!(client.balances_of(&PARTIES).await, "1.01 0 0 0");
    client.assert_verified().await;
}

#[tokio::test]
async fn a_share_that_was_paid_out_returns_only_as_debt() {
    let (_cluster, client) = start_with_cash("2").await;
    for key in ["borne", "incurred"] {
        let charge = shared(pay("wallet", "shop", "1"), &[("provider", "70%")]);
        client
            .book(keyed(key, [charge, pay("provider", "bank", "0.7")]))
            .await;
    }
    let of = |key| Leg {
        original_index: Some(0),
        ..by_key(refund(key, None))
    };
    assert_eq!(client.attempt(of("borne")).await, "exceeds_credits");
    let borne = Leg {
        payee_bears: true,
        ..of("borne")
    };
    assert_eq!(moved(&client, "goodwill", borne).await, "1.00");
    let incurred = Leg {
        incurred: true,
        ..of("incurred")
    };
    assert_eq!(moved(&client, "dispute", incurred).await, "0.70* 1.00");
    assert_eq!(client.balances_of(&PARTIES).await, "2 -0.7 -0.7 0");

    let charge = shared(pay("wallet", "shop", "1"), &[("agent", "0.25")]);
    client.book(keyed("whole", [charge])).await;
    client
        .book(keyed("withdrawal", [pay("agent", "bank", "0.25")]))
        .await;
    for (incurred, status) in [(false, "exceeds_credits"), (true, "ok")] {
        let (key, original_key) = (status.into(), "whole".into());
        let reply = call!(
            client,
            refund_transaction,
            TransactionRefund {
                key,
                original_key,
                incurred
            }
        );
        assert_eq!(reply.unwrap().results[0].status, status);
    }
    assert_eq!(client.balances_of(&PARTIES).await, "2 -0.7 -0.7 -0.25");
    client.assert_verified().await;
}

#[tokio::test]
async fn invalid_shares_are_refused() {
    let (_cluster, client) = start_with_cash("1").await;
    let charge = |shares: &[(&str, &str)]| shared(pay("wallet", "shop", "1"), shares);
    for leg in [
        charge(&[("provider", "70%"), ("agent", "30.000001%")]),
        charge(&[("provider", "0.0000001%")]),
        charge(&[("provider", "0.001")]),
        charge(&[("provider", "1%"); 17]),
        charge(&[("wallet", "1%")]),
        charge(&[("shop", "1%")]),
        charge(&[("missing", "1%")]),
        shared(hold("wallet", "shop", "1"), &[("provider", "1%")]),
        Leg {
            fallback_accounts: vec!["bank".into()],
            ..charge(&[("provider", "1%")])
        },
    ] {
        assert_eq!(
            client.attempt(leg.clone()).await,
            "INVALID_FIELD",
            "{leg:?}"
        );
    }
    assert_eq!(
        client.attempt(charge(&[("provider", "6.25%"); 16])).await,
        "ok"
    );
    assert_eq!(client.balances_of(&PARTIES).await, "0 0.04 0.96 0");
}

#[tokio::test]
async fn every_id_and_key_finds_the_same_payment() {
    let (_cluster, client) = start_with_cash("7").await;
    client
        .change_wallet("trial", "wallet", credit("2", "shop"))
        .await;
    let metadata = pairs(&[("model", "mini")]);
    let call = Transaction {
        metadata: metadata.clone(),
        ..keyed("call", [hold("wallet", "shop", "3")])
    };
    let mut references = client.book(call).await;
    assert_eq!(
        story(&payment(&client, "key:call").await),
        "held: held 3.00 call"
    );
    let cost = shared(by_key(settle("call", "10")), &[("provider", "50%")]);
    references.extend(client.book(keyed("cost", [cost])).await);
    assert_eq!(payment(&client, "key:call").await.status, "paid");
    let refunds = client
        .book(keyed("back", [by_key(refund("cost", Some("1")))]))
        .await;
    assert_eq!(client.get_transfer(&refunds[1]).await.metadata, metadata);
    references.extend(refunds);
    references.extend(["key:call", "key:cost", "key:back"].map(String::from));

    let found = payment(&client, &references[0]).await;
    for reference in &references {
        assert_eq!(payment(&client, reference).await, found, "{reference}");
    }
    assert_eq!(
        story(&found),
        "partly_refunded: held 3.00 call, charged 9.00 cost, refunded 1.00 back"
    );
    assert_eq!((&found.id, &found.metadata), (&references[0], &metadata));
    assert_eq!(
        [
            found.key,
            found.payer_name,
            found.payee_name,
            found.currency
        ],
        ["call", "wallet", "shop", "USD"]
    );
    assert_eq!(
        [
            found.held,
            found.charged,
            found.paid_by_credit,
            found.shared,
            found.refunded,
            found.shortfall,
            found.debt
        ],
        ["3.00", "9.00", "2.00", "4.50", "1.00", "1.00", "0.00"]
    );
    let share = &found.shares[0];
    assert_eq!(
        [&share.account_name, &share.amount, &share.refunded],
        ["provider", "4.50", "0.50"]
    );
    assert_eq!(client.attempt(refund(&found.id, None)).await, "ok");
    assert_eq!(payment(&client, &found.id).await.status, "refunded");
    assert_eq!(client.get_account("wallet").await.credit, "2");
    for unknown in [uuid(99), "key:unused".into()] {
        assert_eq!(client.find_payments(&unknown).await, []);
    }
}

#[tokio::test]
async fn a_payment_can_be_declined_voided_or_settled_late() {
    let (_cluster, client) = start_with_cash("5").await;
    client
        .transact(keyed("large", [pay("wallet", "shop", "6")]))
        .await;
    let declined = payment(&client, "key:large").await;
    assert_eq!(story(&declined), "declined: declined 6.00 large");
    assert_eq!(payment(&client, &declined.id).await, declined);

    client
        .book(keyed("unused", [hold("wallet", "shop", "1")]))
        .await;
    client.book(keyed("void", [by_key(void("unused"))])).await;
    assert_eq!(
        story(&payment(&client, "key:void").await),
        "voided: held 1.00 unused, voided 1.00 void"
    );

    let brief = Leg {
        timeout_s: 1,
        ..hold("wallet", "shop", "1")
    };
    let held = client.book(keyed("slow", [brief])).await.remove(0);
    crate::support::eventually("the expiry", || async {
        (payment(&client, &held).await.status == "expired").then_some(())
    })
    .await;
    assert_eq!(moved(&client, "late", settle(&held, "2")).await, "2.00");
    assert_eq!(moved(&client, "back", refund(&held, None)).await, "2.00");
    assert_eq!(
        story(&payment(&client, "key:late").await),
        "refunded: held 1.00 slow, expired 1.00 , charged 2.00 late, refunded 2.00 back"
    );
    client.assert_verified().await;
}

#[tokio::test]
async fn staff_find_and_refund_another_clients_payment() {
    let (_cluster, admin) = start_with_cash("9").await;
    let service = enrol(&admin, "service", grant(&[Verb::Transfer])).await;
    let held = service
        .book(keyed("call", [hold("wallet", "shop", "3")]))
        .await;
    service
        .book(keyed("cost", [by_key(settle("call", "9"))]))
        .await;

    let stranger = enrol(&admin, "stranger", tenant_role("acme:")).await;
    for reference in [held[0].as_str(), "key:call"] {
        assert_eq!(stranger.find_payments(reference).await, []);
    }
    let of_shop = |support| Grant {
        support,
        prefixes: Some(vec!["shop".into()]),
        ..grant(&[Verb::Read, Verb::Transfer])
    };
    let clerk = enrol(&admin, "clerk", of_shop(false)).await;
    assert_eq!(clerk.find_payments("key:call").await, []);
    assert_eq!(
        story(&payment(&clerk, &held[0]).await),
        "paid: held 3.00 , charged 9.00 "
    );

    let staff = enrol(&admin, "staff", of_shop(true)).await;
    let found = payment(&staff, "key:call").await;
    assert_eq!(
        (&found.id, found.client.as_str()),
        (&held[0], "client/service")
    );
    assert_eq!(
        stranger.attempt(refund(&found.id, None)).await,
        "PERMISSION_DENIED"
    );
    assert_eq!(
        moved(&staff, "ticket", refund(&found.id, None)).await,
        "9.00"
    );
    assert_eq!(admin.balances_of(&PARTIES).await, "9 0 0 0");
}
