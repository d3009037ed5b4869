//! Each message on a stream of transactions is served as a call of its own.

use farthing_proto::access::{NAMESPACE, Role, Verb};
use farthing_proto::v1::billing_client::BillingClient;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;

use super::api_keys::{grant, identify, issue, record_name};
use super::*;
use crate::support::{delete_record, eventually, fresh_id};

struct Stream {
    requests: mpsc::Sender<v1::TransactionsRequest>,
    replies: tonic::Streaming<v1::TransactionsReply>,
    number: u64,
}

impl Stream {
    async fn open(client: &Client) -> Self {
        let (requests, outgoing) = mpsc::channel(1);
        let mut billing = BillingClient::new(client.channel());
        let opened =
            billing.create_transactions_stream(client.request(ReceiverStream::new(outgoing)));
        Self {
            requests,
            replies: opened.await.unwrap().into_inner(),
            number: 0,
        }
    }

    /// The reason of its refusal, or the outcomes of its transactions.
    async fn send(&mut self, request: v1::TransactionsRequest) -> Vec<String> {
        self.number += 1;
        let request = v1::TransactionsRequest {
            request_number: self.number,
            ..request
        };
        self.requests.send(request).await.unwrap();
        let reply = self.replies.message().await.unwrap().unwrap();
        assert_eq!(reply.request_number, self.number);
        if let Some(refusal) = reply.refusal {
            return vec![refusal.reason];
        }
        assert!(!reply.history_position.is_empty());
        let results = reply.results.into_iter();
        results
            .map(|result| outcome(result.status, result.refusal))
            .collect()
    }
}

fn payments(count: usize) -> v1::TransactionsRequest {
    let payment = |_| keyed(&fresh_id().to_string(), [pay("bank", "shop", "0.01")]);
    v1::TransactionsRequest {
        transactions: (0..count).map(payment).collect(),
        traceparent: "not\na header".into(),
        ..Default::default()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_node_serves_small_large_and_relayed_requests_after_a_refusal() {
    let (cluster, admin) = start(3).await;
    let payer = issue(&admin, "payer", grant(&[Verb::Transfer])).await;
    let reader = issue(&admin, "reader", grant(&[Verb::Read])).await;
    cluster.converge().await;
    for node in cluster.nodes() {
        let mut stream = Stream::open(&node.client().forwarded()).await;
        assert_eq!(stream.send(payments(0)).await, ["INVALID_FIELD"]);
        assert_eq!(stream.send(payments(1)).await, ["ok"]);
        assert_eq!(stream.send(payments(100)).await, ["ok"; 100]);
        let callers = [&reader, &payer].map(|key| v1::RelayedCaller {
            api_key: key.clone(),
            count: 1,
        });
        let relayed = v1::TransactionsRequest {
            callers: callers.into(),
            ..payments(2)
        };
        assert_eq!(stream.send(relayed).await, ["PERMISSION_DENIED", "ok"]);
    }
    assert_eq!(admin.get_account("shop").await.balance, "3.06");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removed_role_or_key_moves_no_money_on_a_stream_opened_earlier() {
    let (cluster, admin) = start(3).await;
    for node in cluster.nodes() {
        let key = issue(&admin, "shop", grant(&[Verb::Transfer])).await;
        cluster.converge().await;
        let shop = node.client().forwarded().with_api_key(&key);
        let mut stream = Stream::open(&shop).await;
        assert_eq!(stream.send(payments(1)).await, ["ok"]);

        let role = delete_record(NAMESPACE, Role::key("shop").unwrap().as_bytes());
        admin.write_records(&[role]).await.unwrap();
        assert_eq!(stream.send(payments(1)).await, ["PERMISSION_DENIED"]);

        admin
            .write_records(&[delete_record(NAMESPACE, record_name(&key).as_bytes())])
            .await
            .unwrap();
        eventually("the revocation", || async { identify(&shop).await.err() }).await;
        assert_eq!(stream.send(payments(1)).await, ["UNAUTHENTICATED"]);
    }
    assert_eq!(admin.get_account("shop").await.balance, "0.03");
}
