//! Quantities, times of use, labels, and the permissions for refunds and late usage.

use std::time::{SystemTime, UNIX_EPOCH};

use farthing_proto::access::{Grant, Verb};

use super::api_keys::{enrol, grant};
use super::*;

const DENIED: &str = "PERMISSION_DENIED";
const INVALID: &str = "INVALID_FIELD";
const DAY_NS: u64 = 86_400_000_000_000;

fn now() -> u64 {
    SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap()
        .as_nanos() as u64
}

fn using(tokens: u64, used_at: u64, transaction: Transaction) -> Transaction {
    Transaction {
        quantities: [("tokens".to_owned(), tokens)].into(),
        used_at,
        ..transaction
    }
}

fn labelled(labels: &[&str], transaction: Transaction) -> Transaction {
    Transaction {
        spenders: labels.iter().map(|&label| label.into()).collect(),
        ..transaction
    }
}

async fn funded() -> (Cluster, Client) {
    let (cluster, admin) = start(1).await;
    assert_eq!(admin.open(named("provider")).await, "ok");
    admin
        .book(keyed("top-up", [pay("bank", "wallet", "100")]))
        .await;
    (cluster, admin)
}

impl Client {
    async fn outcome_of(&self, transaction: Transaction) -> String {
        let result = self.transact(transaction).await;
        outcome(result.status, result.refusal)
    }

    /// The spender, credits, part paid by credit and tokens of each row of the shop's usage, in pages of one row.
    async fn usage(&self, request: v1::ListUsageRequest) -> Vec<String> {
        let (mut rows, mut token) = (Vec::new(), String::new());
        loop {
            let request = v1::ListUsageRequest {
                accounts: Some(v1::ReportAccounts {
                    account: "shop".into(),
                    ..Default::default()
                }),
                page: Some(v1::PageRequest {
                    size: 1,
                    token,
                    reversed: false,
                }),
                ..request.clone()
            };
            let page = self
                .books()
                .list_usage(self.request(request))
                .await
                .unwrap()
                .into_inner();
            rows.extend(page.rows.iter().map(|row| {
                let tokens = row.quantities.get("tokens").map_or("-", String::as_str);
                format!(
                    "{}|{}|{}|{tokens}",
                    row.spender, row.credits, row.paid_by_credit
                )
            }));
            token = page.next_page_token;
            if token.is_empty() {
                return rows;
            }
        }
    }
}

#[tokio::test]
async fn usage_sums_quantities_once_at_their_time_of_use() {
    let (_cluster, admin) = funded().await;
    admin
        .change_wallet("grant", "wallet", credit("3", "shop"))
        .await;
    let (late, labels) = (now() - 40 * DAY_NS, ["member:ann", "key:1"]);
    admin
        .book(using(
            900,
            0,
            labelled(&labels, keyed("call", [hold("wallet", "shop", "20")])),
        ))
        .await;
    let cost = shared(by_key(settle("call", "10")), &[("provider", "70%")]);
    let settled = admin.book(using(7, 0, keyed("cost", [cost]))).await;
    for (key, tokens) in [("late-1", 30), ("late-2", 20)] {
        admin
            .book(using(
                tokens,
                late,
                keyed(key, [pay("wallet", "shop", "2")]),
            ))
            .await;
    }
    admin
        .book(using(
            2,
            0,
            keyed("refund", [refund(&settled[0], Some("8"))]),
        ))
        .await;

    let daily = v1::ListUsageRequest {
        range: Some(v1::ReportRange {
            period: "day".into(),
            ..Default::default()
        }),
        spender_prefix: "key:".into(),
        ..Default::default()
    };
    let rows = admin.usage(daily).await;
    assert_eq!(rows[0], "|4.00|0.00|50");
    assert_eq!(rows[1..], ["key:1|2.00|2.00|5"]);
    for (key, tokens, expected) in [("refund", 2, "key_conflict"), ("more", 6, INVALID)] {
        let again = using(tokens, 0, keyed(key, [refund(&settled[0], Some("0"))]));
        assert_eq!(admin.outcome_of(again).await, expected);
    }
    let until_yesterday = v1::ListUsageRequest {
        range: Some(v1::ReportRange {
            until: (now() - DAY_NS).to_string(),
            ..Default::default()
        }),
        by_transaction: true,
        ..Default::default()
    };
    assert_eq!(
        admin.usage(until_yesterday.clone()).await,
        ["|2.00|0.00|30", "|2.00|0.00|20"]
    );
    let statement = v1::ListUsageRequest {
        by_booking_time: true,
        ..until_yesterday
    };
    assert_eq!(admin.usage(statement).await, [""; 0]);
    assert_eq!(admin.usage(Default::default()).await, ["|6.00|2.00|55"]);

    let payment = admin.find_payments("key:call").await.remove(0);
    assert_eq!(
        (payment.quantities["tokens"], payment.spenders),
        (7, labels.map(String::from).into())
    );
    assert!(admin.get_transfer(&settled[1]).await.quantities.is_empty());
    let listed = list!(
        admin,
        (2, false),
        list_transfers.transfers,
        ListTransfersRequest {
            filter: of_account("wallet"),
            spender: "key:1".into()
        }
    );
    let kinds = Vec::from_iter(listed.iter().map(v1::TransferView::kind));
    assert_eq!(kinds, [LegKind::Hold, LegKind::Capture, LegKind::Refund]);
}

#[tokio::test]
async fn bad_usage_is_refused_and_leaves_its_key_unused() {
    let (_cluster, admin) = funded().await;
    let charge = || keyed("call", [pay("wallet", "shop", "1")]);
    let named = |names: &[&str]| Transaction {
        quantities: names.iter().map(|&name| (name.into(), 1)).collect(),
        ..charge()
    };
    for wrong in [
        using(1 << 53, 0, charge()),
        named(&["input tokens"]),
        named(&["a", "b", "c", "d", "e", "f", "g", "h", "i"]),
        using(1, 0, keyed("call", vec![pay("wallet", "shop", "1"); 33])),
        using(1, now() - 91 * DAY_NS, charge()),
        using(1, now() + DAY_NS, charge()),
        using(1, now() / 1_000_000_000, charge()),
        using(1, now(), keyed("call", [hold("wallet", "shop", "1")])),
        labelled(&["a", "b", "c", "d", "e", "f", "g"], charge()),
        labelled(&["client/admin"], charge()),
        labelled(&[""], charge()),
        labelled(&["a"], keyed("call", [settle(&uuid(9), "1")])),
        labelled(&[&"a".repeat(101)], charge()),
    ] {
        assert_eq!(admin.outcome_of(wrong.clone()).await, INVALID, "{wrong:?}");
    }
    let sent = Transaction {
        nonce: 5,
        ..using(1, 0, charge())
    };
    admin.book(sent.clone()).await;
    assert!(admin.transact(sent.clone()).await.replayed);
    for other in [
        using(2, 0, sent.clone()),
        labelled(&["a"], sent.clone()),
        Transaction { nonce: 6, ..sent },
    ] {
        assert_eq!(admin.outcome_of(other).await, "key_conflict");
    }
}

#[tokio::test]
async fn a_time_of_use_needs_its_permission_for_the_payer() {
    let (_cluster, admin) = funded().await;
    let late = |payer| using(1, now() - DAY_NS, keyed(payer, [pay(payer, "shop", "1")]));
    let plain = enrol(&admin, "plain", grant(&[Verb::Transfer])).await;
    assert_eq!(plain.outcome_of(late("wallet")).await, DENIED);
    let role = Grant {
        backdate_usage: true,
        prefixes: Some(vec!["wallet".into()]),
        payees: Some(vec!["shop".into()]),
        ..grant(&[Verb::Transfer])
    };
    assert_eq!(
        enrol(&admin, "late", role)
            .await
            .outcome_of(late("wallet"))
            .await,
        "ok"
    );
}

#[tokio::test]
async fn the_refund_permission_moves_no_other_money() {
    let (_cluster, admin) = funded().await;
    let role = |prefixes: &[&str]| Grant {
        refund: true,
        prefixes: Some(prefixes.iter().map(|&prefix| prefix.into()).collect()),
        ..grant(&[Verb::Read])
    };
    let paid = admin
        .book(keyed(
            "call",
            [shared(pay("wallet", "shop", "10"), &[("provider", "70%")])],
        ))
        .await;
    let top_up = admin.get_transaction("top-up").await.transfer_ids;
    let narrow = enrol(&admin, "narrow", role(&["shop"])).await;
    assert_eq!(narrow.attempt(refund(&paid[0], Some("1"))).await, DENIED);
    let staff = enrol(&admin, "staff", role(&["shop", "provider"])).await;
    for leg in [
        pay("shop", "provider", "1"),
        hold("shop", "provider", "1"),
        refund(&top_up[0], Some("1")),
        refund(&paid[1], Some("1")),
    ] {
        assert_eq!(staff.attempt(leg).await, DENIED);
    }
    let mixed = keyed(
        "mixed",
        [refund(&paid[0], Some("1")), pay("shop", "provider", "1")],
    );
    assert_eq!(staff.outcome_of(mixed).await, DENIED);
    // The shop has paid out its part, and still owes the refund.
    admin.book(keyed("sweep", [pay("shop", "bank", "3")])).await;
    assert_eq!(staff.attempt(refund(&paid[0], None)).await, "ok");
    assert_eq!(
        admin.balances_of(&["wallet", "shop", "provider"]).await,
        "100 -3 0"
    );
}

#[tokio::test]
async fn a_label_never_limits_the_client_of_that_name() {
    let (_cluster, admin) = funded().await;
    let role = Grant {
        manage_wallets: true,
        ..grant(&[Verb::Transfer])
    };
    let service = enrol(&admin, "production", role).await;
    let limit = |spender: &str, amount: Option<&str>| {
        v1::wallet_change::Action::Limit(v1::SpendingLimitChange {
            period: "day".into(),
            spender: spender.into(),
            amount: amount.map(Into::into),
            ..Default::default()
        })
    };
    assert_eq!(
        service
            .change_wallet("set", "wallet", limit("production", Some("1")))
            .await
            .status,
        "ok"
    );
    assert_eq!(service.attempt(pay("wallet", "shop", "2")).await, "ok");
    assert_eq!(
        service
            .change_wallet("remove", "wallet", limit("production", None))
            .await
            .status,
        "ok"
    );
    assert_eq!(
        admin
            .change_wallet("own", "wallet", limit("client/production", Some("1")))
            .await
            .status,
        "ok"
    );
    assert_eq!(
        service.attempt(pay("wallet", "shop", "2")).await,
        "exceeds_credits"
    );
    let removed = service
        .change_wallet("escape", "wallet", limit("client/production", None))
        .await;
    assert_eq!(outcome(removed.status, removed.refusal), DENIED);
}

#[tokio::test]
async fn a_refunded_top_up_is_not_spending() {
    let (_cluster, admin) = funded().await;
    admin
        .change_wallet("limit", "wallet", lifetime_limit("50"))
        .await;
    for _ in 0..2 {
        assert_eq!(
            admin.attempt(by_key(refund("top-up", Some("30")))).await,
            "ok"
        );
    }
    assert_eq!(admin.attempt(pay("wallet", "shop", "40")).await, "ok");
}
