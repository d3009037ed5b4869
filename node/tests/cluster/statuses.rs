//! Each kind of item reaches the ledger, and its status and timestamp come back.
//!
//! The rules behind the statuses are tested in `ledger/rules/tests/tables`, and the conversions in `proto/tests`.

use farthing_ledger::{AccountFlags, TransferFlags};
use farthing_proto::packed::transfers_section;
use farthing_proto::v1::transfer::AmountChoice;
use farthing_proto::v1::{
    Account, AccountFlag, CreateAccountStatus, CreateLedgerStatus, CreateTransferStatus,
    LookupLedgersRequest, Transfer, TransferFlag,
};

use crate::support::{
    Cluster, account, fresh_id, ledger, packed_transfer, pending, post, transfer, uuid, void,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ledgers_get_their_statuses() {
    use CreateLedgerStatus as S;
    let cluster = Cluster::start(1);
    let client = cluster.leader_client().await;
    client.create_accounts(&[account(1, 8)]).await.unwrap();
    for (item, expected) in [
        (ledger(7, "USD", 2), S::Created),
        (ledger(7, "USD", 2), S::Exists),
        (ledger(7, "USD", 3), S::ExistsWithDifferentScale),
        (ledger(8, "USD", 2), S::LedgerInUseWithScaleZero),
        (ledger(8, "JPY", 0), S::Created),
        (ledger(9, "ABCDEFGHIJKLMNOPQ", 2), S::CurrencyInvalid),
    ] {
        let results = client.create_ledgers(&[item]).await.unwrap();
        assert_eq!(results[0].status(), expected);
    }
    let request = client.request(LookupLedgersRequest {
        numbers: vec![7, 8],
        ..Default::default()
    });
    let found = client.ledgers().lookup_ledgers(request).await.unwrap();
    let found: Vec<_> = found
        .into_inner()
        .ledgers
        .into_iter()
        .map(|found| found.ledger.unwrap())
        .map(|ledger| (ledger.currency, ledger.scale, ledger.registered))
        .collect();
    assert_eq!(
        found,
        [("USD".to_owned(), 2, true), ("JPY".to_owned(), 0, true)]
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn accounts_get_their_statuses() {
    use CreateAccountStatus as S;
    let cluster = Cluster::start(1);
    let client = cluster.leader_client().await;
    let original = Account {
        user_data_128: uuid(1),
        user_data_64: 2,
        user_data_32: 3,
        flags: vec![AccountFlag::History.into()],
        ..account(1, 7)
    };
    let with_balance = Account {
        credits_posted: "1".into(),
        ..account(2, 7)
    };
    let (items, expected): (Vec<_>, Vec<_>) = [
        (original.clone(), S::Created),
        (original, S::Exists),
        (account(1, 7), S::ExistsWithDifferentFlags),
        (with_balance, S::CreditsPostedMustBeZero),
        (account(2, 0), S::LedgerMustNotBeZero),
    ]
    .into_iter()
    .map(|(item, status)| (item, status as u32))
    .unzip();
    let results = client.create_accounts(&items).await.unwrap();
    let statuses: Vec<_> = results.iter().map(|result| result.status).collect();
    assert_eq!(statuses, expected);
    assert_eq!(results[1].timestamp, results[0].timestamp);
    let kept = client.account(1).await;
    assert_eq!(
        (kept.user_data_128, kept.user_data_64, kept.user_data_32),
        (1, 2, 3)
    );
    assert_eq!(
        (kept.ledger, kept.flags, kept.timestamp),
        (7, AccountFlags::HISTORY, results[0].timestamp)
    );
}

/// The node looks up the unit of an amount first. A missing ledger or hold must still get the ledger's status.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn transfers_get_their_statuses() {
    use CreateTransferStatus as S;
    let cluster = Cluster::start(1);
    let client = cluster.leader_client().await;
    let (usd, a, b) = client.two_accounts().await;
    let opened = client.account(b).await.timestamp;
    let imported = |timestamp| Transfer {
        timestamp,
        flags: vec![TransferFlag::Imported.into()],
        ..transfer(a, b, "1", usd)
    };
    let results = client
        .create_transfers(&[imported(opened), imported(opened + 1)])
        .await
        .unwrap();
    assert_eq!(results[0].status(), S::ImportedEventTimestampMustNotRegress);
    assert_eq!(
        (results[1].status(), results[1].timestamp),
        (S::Created, opened + 1)
    );

    let held = fresh_id();
    let hold = pending(held, a, b, "2", usd);
    let declined = transfer(fresh_id(), b, "1", usd);
    let part = |amount: &str, ledger, item| Transfer {
        amount_choice: Some(AmountChoice::Amount(amount.into())),
        ledger,
        ..item
    };
    let without_hold = |item| Transfer {
        pending_id: String::new(),
        ..item
    };
    for (item, expected) in [
        (hold.clone(), S::Created),
        (hold, S::Exists),
        (declined.clone(), S::DebitAccountNotFound),
        (declined, S::IdAlreadyFailed),
        (transfer(a, b, "1", 0), S::LedgerMustNotBeZero),
        (without_hold(post(held)), S::PendingIdMustNotBeZero),
        (without_hold(void(held)), S::PendingIdMustNotBeZero),
        (post(u128::MAX), S::PendingIdMustNotBeIntMax),
        (post(fresh_id()), S::PendingTransferNotFound),
        (part("1", usd, post(fresh_id())), S::PendingTransferNotFound),
        (part("2.01", 0, post(held)), S::ExceedsPendingTransferAmount),
        (
            part("1.99", 0, void(held)),
            S::PendingTransferHasDifferentAmount,
        ),
    ] {
        let results = client.create_transfers(&[item]).await.unwrap();
        assert_eq!(results[0].status(), expected);
    }

    // Only the packed form can carry a reserved bit.
    let reserved = farthing_ledger::Transfer {
        flags: TransferFlags(1 << 15),
        ..packed_transfer(a, b, 1, usd)
    };
    let sections = vec![transfers_section(&[reserved])];
    let (results, _) = client.submit(sections).await.unwrap();
    assert_eq!(results[0][0].status, S::ReservedFlag as u32);
    assert_eq!(client.balances(a).await, [200, 100, 0, 0]);
}
