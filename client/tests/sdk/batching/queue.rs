//! Calls that wait: who gave up is not sent, the queue is bounded, connections share the load.

use std::collections::HashSet;
use std::time::{Duration, Instant};

use farthing_client::*;

use super::{bank, bank_with, ids_of, payment, transfer};
use crate::common::bank::assert_unknown;
use crate::common::{Fault, at_once};

#[tokio::test]
async fn who_gave_up_before_being_sent_is_not_sent() {
    let (cluster, client) = bank().await;
    // Two requests hang and keep the third call waiting.
    for id in [10, 11] {
        cluster.fault(Fault::Hang);
        let client = client.clone();
        tokio::spawn(async move { client.create_transfers(vec![payment(id)]).await });
        while cluster.request_count() < id as usize - 8 {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    }
    let impatient = client.with_deadline(Duration::from_millis(50));
    let begun = Instant::now();
    let error = impatient
        .create_transfers(vec![payment(12)])
        .await
        .unwrap_err();
    assert!(matches!(error, Error::Deadline { .. }), "{error:?}");
    let waited = begun.elapsed();
    assert!(waited < Duration::from_secs(2), "{waited:?}");
    let dropped = client.create_transfers(vec![payment(13)]);
    assert!(
        tokio::time::timeout(Duration::from_millis(50), dropped)
            .await
            .is_err()
    );
    // Room again: the attempts' timeout frees it, and only the living call goes out.
    let outcomes = client.create_transfers(vec![payment(14)]).await.unwrap();
    assert!(outcomes[0].is_success());
    let sent: HashSet<u128> = cluster.lock().requests.iter().flat_map(ids_of).collect();
    assert!(sent.contains(&14) && !sent.contains(&12) && !sent.contains(&13));
}

#[tokio::test]
async fn a_deadline_is_kept_in_company_with_a_longer_one() {
    let (cluster, client) =
        bank_with(|builder| builder.attempt_timeout(Duration::from_secs(3))).await;
    cluster.lock().delay = Duration::from_millis(500);
    let pay = |client: &Client, id| {
        let client = client.clone();
        tokio::spawn(async move { client.create_transfers(vec![payment(id)]).await })
    };
    // Two requests are on their way, so the next two calls gather; theirs is never answered.
    let mut first = Vec::new();
    for id in [10, 11] {
        first.push(pay(&client, id));
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    let patient = pay(&client, 20);
    let hurried = pay(&client.with_deadline(Duration::from_millis(1_500)), 21);
    for call in first {
        assert!(call.await.unwrap().unwrap()[0].is_success());
    }
    cluster.fault(Fault::Hang);
    let error = hurried.await.unwrap().unwrap_err();
    assert_unknown(&error, &[21]);
    // The shared attempt has not timed out: it would be sent again within the backoff.
    tokio::time::sleep(Duration::from_millis(100)).await;
    assert!(!patient.is_finished());
    assert_eq!(ids_of(cluster.lock().requests.last().unwrap()), [20, 21]);
    // The other goes on, and alone.
    assert!(patient.await.unwrap().unwrap()[0].is_success());
    assert_eq!(ids_of(cluster.lock().requests.last().unwrap()), [20]);
}

#[tokio::test]
async fn the_queue_is_bounded_in_bytes() {
    let (cluster, client) = bank_with(|builder| builder.queue_bytes_max(0)).await;
    cluster.lock().delay = Duration::from_millis(500);
    let bulk = |first: u128| (first..first + 8_000).map(payment).collect::<Vec<_>>();
    // Eight of a megabyte each fill the least queue there is.
    let full: Vec<_> = (1..=8_u128)
        .map(|number| {
            let (client, items) = (client.clone(), bulk(number * 10_000));
            tokio::spawn(async move { client.create_transfers(items).await })
        })
        .collect();
    tokio::time::sleep(Duration::from_millis(100)).await;
    let impatient = client.with_deadline(Duration::from_millis(50));
    let error = impatient.create_transfers(bulk(900_000)).await.unwrap_err();
    assert!(
        matches!(&error, Error::Deadline { cause } if cause.contains("queue")),
        "{error:?}"
    );
    for call in full {
        assert!(call.await.unwrap().unwrap().iter().all(Outcome::is_success));
    }
    assert!(
        impatient
            .with_deadline(Duration::from_secs(5))
            .create_transfers(bulk(900_000))
            .await
            .is_ok()
    );
}

#[tokio::test]
async fn several_connections_share_the_load() {
    let (cluster, client) = bank_with(|builder| builder.connections(3)).await;
    cluster.lock().delay = Duration::from_millis(20);
    let calls = at_once((0..60_u128).map(|number| {
        let client = client.clone();
        async move {
            let linked = transfer(1_000 + number, 1, 3, 1, TransferFlags::LINKED);
            let chain = vec![linked, payment(2_000 + number)];
            client.create_transfers(chain).await
        }
    }));
    for outcomes in calls.await {
        assert!(outcomes.unwrap().iter().all(Outcome::is_success));
    }
    assert_eq!(cluster.streams(), 3);
}

#[tokio::test]
async fn what_is_refused_to_one_is_not_refused_to_its_company() {
    let (cluster, client) = bank().await;
    cluster.lock().delay = Duration::from_secs(1);
    let pay = |id| {
        let client = client.clone();
        tokio::spawn(async move { client.create_transfers(vec![payment(id)]).await })
    };
    // Two requests are on their way, so the next two calls gather.
    let mut first = Vec::new();
    for id in [10, 11] {
        first.push(pay(id));
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    let company = [pay(20), pay(21)];
    for call in first {
        assert!(call.await.unwrap().unwrap()[0].is_success());
    }
    let refused = Refused::new(Reason::PermissionDenied, "transfers[1]");
    cluster.fault(Fault::Refuse(refused));
    for call in company {
        assert!(call.await.unwrap().unwrap()[0].is_success());
    }
    let requests = &cluster.lock().requests;
    assert!(requests.iter().any(|request| ids_of(request).len() == 2));
}

#[tokio::test]
async fn only_the_call_that_meets_archived_history_gets_its_error() {
    let (cluster, client) = bank().await;
    let archived = Refused::new(Reason::Archived, "transfers[0]");
    cluster.fault(Fault::Refuse(archived.clone()));
    let alone = client.create_transfers(vec![payment(9)]).await;
    assert_eq!(alone.unwrap_err().reason(), Some(Reason::Archived));

    cluster.lock().delay = Duration::from_secs(1);
    let pay = |id| {
        let client = client.clone();
        tokio::spawn(async move { client.create_transfers(vec![payment(id)]).await })
    };
    // Two requests are in flight, so the next two calls share one.
    let mut first = Vec::new();
    for id in [10, 11] {
        first.push(pay(id));
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    let merged = [pay(20), pay(21)];
    for call in first {
        assert!(call.await.unwrap().unwrap()[0].is_success());
    }
    cluster.fault(Fault::ApplyAndRefuse(archived.clone()));
    cluster.fault(Fault::Refuse(archived));
    let mut results = Vec::new();
    for call in merged {
        results.push(match call.await.unwrap() {
            Ok(outcomes) => outcomes[0].status.to_string(),
            Err(error) => error.code().to_owned(),
        });
    }
    results.sort();
    assert_eq!(results, ["ARCHIVED", "created"]);
}

#[tokio::test]
async fn a_full_disk_refuses_new_payments_and_not_the_voids_beside_them() {
    let (cluster, client) = bank().await;
    cluster.lock().delay = Duration::from_secs(1);
    let send = |item: Transfer| {
        let client = client.clone();
        tokio::spawn(async move { client.create_transfers(vec![item]).await })
    };
    // Two requests are on their way, so the next two calls gather.
    let mut first = Vec::new();
    for item in [payment(10), transfer(11, 1, 3, 1, TransferFlags::PENDING)] {
        first.push(send(item));
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    let void = Transfer {
        id: TransferId(21),
        pending_id: TransferId(11),
        flags: TransferFlags::VOID_PENDING_TRANSFER,
        ..Transfer::default()
    };
    let company = [send(payment(20)), send(void)];
    for call in first {
        assert!(call.await.unwrap().unwrap()[0].is_success());
    }
    cluster.fault(Fault::Refuse(Refused::new(Reason::DiskFull, "full")));
    for call in company {
        assert!(call.await.unwrap().unwrap()[0].is_success());
    }
    let sent: Vec<_> = cluster.lock().requests.iter().map(ids_of).collect();
    assert!(sent.iter().any(|ids| ids.len() == 2), "{sent:?}");
    assert!(
        sent.contains(&vec![20]) && sent.contains(&vec![21]),
        "{sent:?}"
    );
}

#[tokio::test]
async fn voids_do_not_wait_behind_payments_that_a_full_disk_refuses() {
    let (cluster, client) = bank().await;
    let hold = transfer(11, 1, 3, 1, TransferFlags::PENDING);
    let held = client.create_transfers(vec![hold]).await.unwrap();
    assert!(held[0].is_success());
    let full = Refused::new(Reason::DiskFull, "full").with_retry_after(Duration::from_secs(3));
    let mut waiting = Vec::new();
    for id in [20, 21] {
        let before = cluster.request_count();
        cluster.fault(Fault::Refuse(full.clone()));
        let client = client.clone();
        waiting.push(tokio::spawn(async move {
            client.create_transfers(vec![payment(id)]).await
        }));
        while cluster.request_count() == before {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    }
    let void = Transfer {
        id: TransferId(22),
        pending_id: TransferId(11),
        flags: TransferFlags::VOID_PENDING_TRANSFER,
        ..Transfer::default()
    };
    let voided = client.create_transfers(vec![void]);
    let voided = tokio::time::timeout(Duration::from_secs(1), voided).await;
    assert!(voided.unwrap().unwrap()[0].is_success());
    for call in waiting {
        assert!(call.await.unwrap().unwrap()[0].is_success());
    }
}
