//! A payment that falls back to the ledger obeys the edge's caps and is paid once.

use farthing_client::edge::{Cap, reserve_account};
use farthing_client::{Error, Reason, TransferBuilder, TransferFlags, parse_id};

use super::*;
use crate::e2e::support::Cluster;

/// The admin, and a gateway that may use the ledger.
async fn clients(cluster: &Cluster) -> (Client, Client) {
    cluster.ok(["role", "set", "gateway", "transfer,read"]);
    cluster.ok(["role", "assign", "client/gateway", "gateway"]);
    let connect = async |name| as_client(cluster, name).client().connect().await.unwrap();
    let admin = connect("admin").await;
    prepare(&admin).await;
    (admin, connect("gateway").await)
}

fn order(client: &Client, amount: u128) -> TransferBuilder {
    client
        .transfer()
        .debit(ALICE)
        .credit(SHOP)
        .amount(amount)
        .ledger(LEDGER)
        .code(1)
}

fn terms() -> Terms {
    Terms {
        amount_min: 4_000,
        valid_s: 3_600,
        ..Terms::new(ALICE.0, LEDGER, 4_000)
    }
}

#[test]
fn a_netted_payment_that_also_falls_back_is_charged_once() {
    let (cluster, runtime) = prepared(1, "berlin");
    runtime.block_on(async {
        let (admin, gateway) = clients(&cluster).await;
        let at = crate::port::free_address();
        let edge = Edge::spawn(
            process::settling_every(&cluster, "berlin", "60000").args(["--address", &at]),
        );
        let operator = || admin.edge(&at).unwrap();
        let pay = async |order| gateway.edge(&at).unwrap().pay(order).await;
        operator()
            .allow(&Terms {
                net: true,
                ..terms()
            })
            .await
            .unwrap();
        let [settled, waiting, other] = [1, 1_000, 20].map(|amount| order(&gateway, amount));
        assert!(matches!(pay(&settled).await, Ok(Paid::Here(_))));
        operator().settle(None).await.unwrap();
        for order in [&waiting, &other] {
            assert!(matches!(pay(order).await, Ok(Paid::Here(_))));
        }
        edge.kill();
        assert!(pay(&settled).await.unwrap_err().is_unknown_outcome());
        assert!(matches!(pay(&waiting).await, Ok(Paid::ByTheLedger(it)) if it.is_success()));
        let _edge = Edge::start(&cluster, &at);
        assert!(matches!(pay(&settled).await, Ok(Paid::Here(_))));
        operator().release(None).await.unwrap();
        assert_eq!(spent(&admin).await, (1_021, 0));
    });
}

#[test]
fn a_retry_without_permission_does_not_deny_an_unheard_payment() {
    let (cluster, runtime) = prepared(1, "berlin");
    runtime.block_on(async {
        let (admin, _) = clients(&cluster).await;
        let at = crate::port::free_address();
        let _edge = Edge::spawn(process::settling_every(&cluster, "berlin", "60000").args(["--address", &at]));
        let (_, right) = admin.edge(&at).unwrap().allow(&terms()).await.unwrap();
        let stranger = as_client(&cluster, "stranger").client().connect().await.unwrap();
        let without_token = stranger.edge(&at).unwrap();
        let with_token = without_token.with_right(&right);

        // The caller gives up after one poll, and the edge accepts the payment.
        let payment = order(&admin, 7);
        let transfer = payment.build().await.unwrap();
        tokio::select! { biased; _ = with_token.pay(&payment) => unreachable!(), () = async {} => {} }
        assert_eq!(with_token.authorise(&[transfer]).await.unwrap()[0].answer, Answer::Accepted);

        cluster.ok(["role", "assign", "client/stranger", "gateway"]);
        for _ in 0..2 {
            assert!(without_token.pay(&payment).await.unwrap_err().is_unknown_outcome());
        }
        assert!(matches!(with_token.pay(&payment).await, Ok(Paid::Here(_))));
    });
}

#[test]
fn fallbacks_count_against_caps_across_a_crash() {
    let (cluster, runtime) = prepared(1, "berlin");
    runtime.block_on(async {
        let (admin, gateway) = clients(&cluster).await;
        let at = crate::port::free_address();
        let edge = Edge::start(&cluster, &at);
        let pay = async |order: &TransferBuilder| gateway.edge(&at).unwrap().pay(order).await;
        let is_over = async |order| matches!(pay(&order).await, Ok(Paid::Refused(it)) if it.answer == Answer::OverCap);
        let terms = Terms { caps: vec![Cap { window_s: 86_400, amount: 100 }], payment_max: Some(20), codes: vec![1], ..terms() };
        admin.edge(&at).unwrap().allow(&terms).await.unwrap();
        assert!(is_over(order(&gateway, 300)).await);
        let large = order(&gateway, 40);
        let is_paid = async |order| matches!(pay(order).await, Ok(Paid::ByTheLedger(it)) if it.is_success_or_exists());
        assert!(is_paid(&large).await);

        edge.kill();
        assert!(matches!(pay(&order(&gateway, 300)).await, Err(Error::NotReachable { .. })));
        assert!(is_paid(&large).await);
        let edge = Edge::start(&cluster, &at);
        assert!(is_paid(&large).await);
        assert!(is_over(order(&gateway, 61).code(2)).await);
        let rest = order(&gateway, 60).code(2);
        assert!(is_paid(&rest).await, "a retry was counted again");
        assert!(is_over(order(&gateway, 1)).await);
        assert_eq!(spent(&admin).await.0, 100);

        admin.edge(&at).unwrap().release(None).await.unwrap();
        edge.kill();
        assert!(matches!(pay(&order(&gateway, 300)).await, Ok(Paid::ByTheLedger(it)) if it.is_success()));
    });
}

#[test]
fn only_its_edge_may_end_a_reservation() {
    let (cluster, runtime) = prepared(1, "berlin");
    cluster.ok(["cert", "edge", "paris"]);
    cluster.ok(["role", "assign", "edge/paris", "edge"]);
    runtime.block_on(async {
        let (admin, gateway) = clients(&cluster).await;
        let mut way = cluster.way();
        way.identity = Some(cluster.path().join("cluster/certs/edge-paris"));
        let edge = Edge::start(&cluster, &crate::port::free_address());
        let (allowance, right) = admin
            .edge(&edge.address)
            .unwrap()
            .allow(&terms())
            .await
            .unwrap();
        let void = Transfer {
            pending_id: TransferId(parse_id(&allowance.reservation).unwrap()),
            flags: TransferFlags::VOID_PENDING_TRANSFER,
            credit_account_id: AccountId::ZERO,
            ..payment(0)
        };
        let drain = Transfer {
            debit_account_id: AccountId(reserve_account("berlin", LEDGER)),
            ..payment(1)
        };
        for client in [gateway, way.client().connect().await.unwrap()] {
            for transfer in [void, drain] {
                let error = client.create_transfers(vec![transfer]).await.unwrap_err();
                assert_eq!(error.reason(), Some(Reason::PermissionDenied));
            }
        }
        assert_eq!(spent(&admin).await, (0, 4_000));

        // Naming a protected payee must not keep the payer's other payments from settling.
        let stray = Transfer {
            credit_account_id: AccountId(reserve_account("paris", LEDGER)),
            ..payment(1)
        };
        let paying = admin.edge(&edge.address).unwrap().with_right(&right);
        paying.authorise(&[stray, payment(50)]).await.unwrap();
        paying.release(None).await.unwrap();
        assert_eq!(
            spent(&admin).await,
            (50, 1),
            "the stray payment waits in suspense"
        );
        paying.cancel_unpaid(&[stray.id]).await.unwrap();
        assert_eq!(spent(&admin).await, (50, 0));
    });
}
