//! Records through gRPC: in a chain with money, deleted, and under racing writers.

use farthing_ledger::{RecordFlags, RecordItem, Transfer, TransferFlags, VERSION_ABSENT};
use farthing_proto::packed::{records_section, transfers_section};
use farthing_proto::v1::{self, CreateTransferStatus, WriteRecordStatus as Status};

use crate::support::{Client, Cluster, delete_record, fresh_id, packed_transfer, record};

const NAMESPACE: u32 = 1_000;

/// The value and version of a record.
async fn stored(client: &Client, key: &[u8]) -> Option<(Vec<u8>, u64)> {
    let found = client.record(NAMESPACE, key).await.record;
    found.map(|record| (record.value.to_vec(), record.version))
}

/// One chain from the transfers into the records: both or neither.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn money_and_its_record_move_together() {
    const PAID: u32 = CreateTransferStatus::Created as u32;
    const NOT_FOUND: u32 = CreateTransferStatus::DebitAccountNotFound as u32;
    const CHAIN_FAILED: u32 = CreateTransferStatus::LinkedEventFailed as u32;
    let cluster = Cluster::start(1);
    let client = cluster.leader_client().await;
    let (usd, a, b) = client.two_accounts().await;
    let pays = |debit| Transfer {
        flags: TransferFlags::LINKED,
        ..packed_transfer(debit, b, 10, usd)
    };
    let (undone, declined) = (pays(a), pays(fresh_id()));
    for (transfer, expected_version, statuses, written) in [
        (pays(a), VERSION_ABSENT, [PAID, Status::Written as u32], 1),
        (
            undone,
            VERSION_ABSENT,
            [CHAIN_FAILED, Status::VersionMismatch as u32],
            1,
        ),
        // The transfer itself was not declined, so its id is free.
        (undone, 1, [PAID, Status::Written as u32], 2),
        (declined, 2, [NOT_FOUND, CHAIN_FAILED], 2),
    ] {
        let item = RecordItem {
            operation_id: fresh_id(),
            expected_version,
            namespace: NAMESPACE,
            flags: RecordFlags::default(),
            reserved: 0,
            key: b"cursor",
            value: b"paid",
        };
        let sections = vec![transfers_section(&[transfer]), records_section(&[item])];
        let (results, _) = client.submit(sections).await.unwrap();
        assert_eq!([results[0][0].status, results[1][0].status], statuses);
        assert_eq!(client.balances(b).await[3], 10 * u128::from(written));
        assert_eq!(
            stored(&client, b"cursor").await,
            Some((b"paid".to_vec(), written))
        );
    }
    assert!(client.is_refused(declined.id.0).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn records_get_their_statuses_and_a_deletion_shows_its_version() {
    let cluster = Cluster::start(1);
    let client = cluster.leader_client().await;
    let first = record(NAMESPACE, b"key", b"value");
    for (item, expected) in [
        (first.clone(), Status::Written),
        (first, Status::Exists),
        (record(NAMESPACE, &[7; 64], &[7; 4_096]), Status::Written),
        (
            record(NAMESPACE, &[7; 65], b""),
            Status::KeyLengthOutOfRange,
        ),
        (record(NAMESPACE, b"", b""), Status::KeyLengthOutOfRange),
        (
            record(NAMESPACE, b"key", &[7; 4_097]),
            Status::ValueTooLarge,
        ),
        (record(0, b"key", b""), Status::NamespaceMustNotBeZero),
        (delete_record(NAMESPACE, b"key"), Status::Written),
    ] {
        let results = client.write_records(&[item]).await.unwrap();
        assert_eq!(results[0].status(), expected);
    }
    let deleted = client.record(NAMESPACE, b"key").await;
    assert_eq!((deleted.record, deleted.deleted_version), (None, 2));
    let other = client.record(NAMESPACE + 1, b"key").await;
    assert_eq!((other.record, other.deleted_version), (None, 0));
}

/// Many read, add one and write with what they saw: every success counts once.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn racing_writers_lose_no_update() {
    const WRITERS: u64 = 6;
    const ADDITIONS: u64 = 15;
    let cluster = Cluster::start(1);
    let client = &cluster.leader_client().await;
    let counter = async || {
        let found = stored(client, b"counter").await;
        found.map_or((0, 0), |(value, version)| {
            (u64::from_le_bytes(value.try_into().unwrap()), version)
        })
    };
    let adds = (0..WRITERS).map(|_| async {
        let mut conflicts = 0_u64;
        let mut done = 0;
        while done < ADDITIONS {
            let (value, version) = counter().await;
            let item = v1::RecordItem {
                expected_version: Some(version),
                ..record(NAMESPACE, b"counter", &(value + 1).to_le_bytes())
            };
            match client.write_records(&[item]).await.unwrap()[0].status() {
                Status::Written => done += 1,
                Status::VersionMismatch => conflicts += 1,
                other => panic!("{other:?}"),
            }
        }
        conflicts
    });
    let conflicts: u64 = futures::future::join_all(adds).await.into_iter().sum();
    assert_eq!(counter().await, (WRITERS * ADDITIONS, WRITERS * ADDITIONS));
    assert!(conflicts > 0, "nobody raced: the test tested nothing");
}
