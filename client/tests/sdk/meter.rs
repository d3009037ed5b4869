//! How a metered call ends when it is dropped. The conformance suite covers the helper against real nodes.

use std::sync::{Arc, Mutex};

use farthing_client::billing::{Billing, Meter, MeteredCall, Share};
use farthing_client::{Decimal, Error, Reason, Refused};
use futures::FutureExt;
use futures::future::join_all;

use crate::common::bank::bank;
use crate::common::{Cluster, Fault};

fn terms(key: &str) -> Meter {
    Meter::new(key, "wallet", "revenue", Decimal::TEN)
}

async fn charged(billing: &Billing, key: &str) -> MeteredCall {
    let mut call = billing.meter(terms(key)).await.unwrap();
    call.charge(Decimal::ONE, &[("tokens", 7)]).unwrap();
    call
}

fn sent(cluster: &Cluster) -> Vec<String> {
    std::mem::take(&mut cluster.lock().transaction_keys).concat()
}

fn deny() -> Fault {
    Fault::Refuse(Refused::new(Reason::PermissionDenied, "injected"))
}

#[tokio::test]
async fn an_aborted_task_settles_its_cost_or_voids() {
    let (cluster, client) = bank(1).await;
    let billing = client.billing();
    for (call, end) in [
        (charged(&billing, "a").await, "a:cost"),
        (billing.meter(terms("b")).await.unwrap(), "b:void"),
    ] {
        sent(&cluster);
        let task = tokio::spawn(async move {
            std::future::pending::<()>().await;
            call.finish().await
        });
        task.abort();
        assert!(task.await.unwrap_err().is_cancelled());
        billing.flush().await.unwrap();
        assert_eq!(sent(&cluster), [end]);
    }
}

#[tokio::test]
async fn a_cancelled_finish_still_settles() {
    let (cluster, client) = bank(1).await;
    let billing = client.billing();
    assert!(
        charged(&billing, "a")
            .await
            .finish()
            .now_or_never()
            .is_none()
    );
    billing.flush().await.unwrap();
    assert_eq!(sent(&cluster).last().unwrap(), "a:cost");
}

#[tokio::test]
async fn a_finish_without_a_cost_leaves_the_hold_open() {
    let (cluster, client) = bank(1).await;
    let billing = client.billing();
    let mut call = billing.meter(terms("a")).await.unwrap();
    assert!(call.charge(Decimal::NEGATIVE_ONE, &[]).is_err());
    for quantities in [&[("a b", 1)][..], &[("a", 1 << 53)], &[("a", 1), ("a", 2)]] {
        assert!(call.charge(Decimal::ONE, quantities).is_err());
    }
    assert_eq!(call.finish().await.unwrap_err().code(), "INVALID_REQUEST");
    billing.flush().await.unwrap();
    assert_eq!(sent(&cluster), ["a"]);
}

#[tokio::test]
async fn terms_that_cannot_be_settled_hold_nothing() {
    let (cluster, client) = bank(1).await;
    let too_much = terms("a").shares([Share::percent("provider", "101")]);
    for meter in [terms(&"k".repeat(251)), terms("a:cost"), too_much] {
        let error = client.billing().meter(meter).await.unwrap_err();
        assert_eq!(error.code(), "INVALID_REQUEST");
    }
    assert!(sent(&cluster).is_empty());
}

#[tokio::test]
async fn flush_returns_each_failure_once() {
    let (cluster, client) = bank(1).await;
    let billing = client.billing();
    let call = charged(&billing, "a").await;
    cluster.fault(deny());
    drop(call);
    let Err(Error::Unsettled(unsettled)) = billing.flush().await else {
        panic!("the failure is lost")
    };
    assert_eq!(unsettled.cause.reason(), Some(Reason::PermissionDenied));
    assert_eq!(unsettled.call.quantities["tokens"], 7);
    billing.flush().await.unwrap();
    let settled = billing.settle_call(unsettled.call).await.unwrap();
    assert_eq!(settled.transfer_ids, ["a:cost"]);
}

#[tokio::test]
async fn a_full_queue_makes_callers_wait() {
    let (cluster, client) = bank(1).await;
    let billing = client.billing();
    let keys = Vec::from_iter((0..1_025).map(|number| number.to_string()));
    let calls = join_all(keys.iter().map(|key| charged(&billing, key))).await;
    sent(&cluster);
    // On this single thread, no settlement runs before the next await.
    let queued = calls
        .into_iter()
        .filter_map(|call| tokio::task::unconstrained(call.finish_in_background()).now_or_never());
    assert_eq!(queued.count(), 1_024);
    billing.flush().await.unwrap();
    assert_eq!(sent(&cluster).len(), 1_025);
}

#[test]
fn a_shutdown_without_a_flush_reports_the_cost() {
    let handled = Arc::new(Mutex::new(Vec::new()));
    let keys = Arc::clone(&handled);
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .unwrap();
    let late = runtime.block_on(async {
        let cluster = Cluster::start(1).await;
        let builder = cluster
            .builder()
            .on_unsettled(move |unsettled| keys.lock().unwrap().push(unsettled.call.key));
        let billing = builder.connect().await.unwrap().billing();
        let late = charged(&billing, "late").await;
        drop(charged(&billing, "queued").await);
        late
    });
    drop(runtime);
    drop(late);
    assert_eq!(*handled.lock().unwrap(), ["queued", "late"]);
}
