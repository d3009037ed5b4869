//! Stored fingerprints. If one changed, a retry after an upgrade would be reported as a conflict.

use farthing_ledger::billing::BillingEvent;

use super::*;

#[tokio::test]
async fn requests_keep_their_fingerprints() {
    let (_cluster, client) = start(1).await;
    let account = NewAccount {
        description: "rent".into(),
        metadata: pairs(&[("k", "v")]),
        ..wallet("users:1", "20.50")
    };
    assert_eq!(client.open(account.clone()).await, "ok");
    let leg = Leg {
        code: 3,
        timeout_s: 400,
        ledger: USD,
        user_data_128: uuid(5),
        user_data_64: 6,
        user_data_32: 7,
        ..hold("users:1", &uuid(2), "10.05")
    };
    client
        .book(Transaction {
            description: account.description,
            metadata: account.metadata,
            ..keyed("order", [leg])
        })
        .await;

    let until_sequence = call!(client, poll_events, PollEventsRequest {})
        .unwrap()
        .newest_sequence;
    let request = client.request(v1::SubscribeRequest {
        until_sequence,
        ..Default::default()
    });
    let mut stream = client
        .events()
        .subscribe(request)
        .await
        .unwrap()
        .into_inner();
    let mut fingerprints: Vec<u128> = Vec::new();
    while let Some(reply) = stream.message().await.unwrap() {
        for event in reply.events {
            if let Some(v1::event::Body::RecordWritten(written)) = event.body {
                let record = written.record.unwrap();
                match BillingEvent::read(&record.key, &record.value) {
                    Some(BillingEvent::Account(_, it)) if it.name == "users:1" => {
                        fingerprints.extend(it.opened_by)
                    }
                    Some(BillingEvent::Transaction(_, it)) => fingerprints.push(it.fingerprint),
                    _ => {}
                }
            }
        }
    }
    assert_eq!(
        fingerprints,
        [
            0xcaa2_66e4_2e31_b377_36a5_5e85_4af8_d248,
            // Below feature level 5, its high half is 0x1310_5633_2307_6380.
            0xb816_ee59_c13d_67cc
        ]
    );
}
