//! What the gateway's tests cannot reach: feature level 2 and the largest requests.

use farthing_proto::access::{Grant, IdRange, Verb};
use farthing_proto::v1::lifecycle_client::LifecycleClient;

use super::api_keys::{grant, issue};
use super::*;
use crate::support::pending;

async fn change(client: &Client, action: v1::AccountAction) -> Result<String, String> {
    let request = client.request(v1::AccountStateChange {
        key: action.as_str_name().into(),
        account: "wallet".into(),
        action: action.into(),
        ..Default::default()
    });
    match LifecycleClient::new(client.channel())
        .change_account_state(request)
        .await
    {
        Ok(reply) => Ok(reply.into_inner().results.remove(0).status),
        Err(status) => Err(status.message().to_owned()),
    }
}

#[tokio::test]
async fn level_2_refuses_the_new_writes_and_its_closures_are_protected() {
    let (_cluster, admin) = start(1).await;
    assert!(
        change(&admin, v1::AccountAction::Freeze)
            .await
            .unwrap_err()
            .contains("feature level 3")
    );
    let payee_hold = Leg {
        controlling_payee: "shop".into(),
        ..hold("bank", "", "1")
    };
    assert_eq!(admin.attempt(payee_hold.clone()).await, "INVALID_FIELD");

    let mut closing = pending(77, 3, 1, "0", USD);
    closing.push_flags(v1::TransferFlag::ClosingDebit);
    admin.create_transfers(&[closing]).await.unwrap();
    let wallet_only = Grant {
        accounts: Some(vec![IdRange { from: 3, to: 3 }]),
        ..grant(&[Verb::Transfer, Verb::OpenAccounts])
    };
    let tenant = admin.with_api_key(&issue(&admin, "tenant", wallet_only).await);
    assert_eq!(tenant.attempt(void(&uuid(77))).await, "PERMISSION_DENIED");

    let request = admin.request(v1::RaiseFeatureLevelRequest { level: 3 });
    admin.admin().raise_feature_level(request).await.unwrap();
    assert!(
        change(&tenant, v1::AccountAction::Reopen)
            .await
            .unwrap_err()
            .contains("another client")
    );
    for (action, state) in [
        (v1::AccountAction::Reopen, "open"),
        (v1::AccountAction::Freeze, "frozen"),
    ] {
        admin.snapshot().await.unwrap();
        assert_eq!(change(&admin, action).await.unwrap(), "ok");
        assert_eq!(admin.get_account("wallet").await.state, state);
    }
    assert_eq!(admin.attempt(payee_hold).await, "ok");
    admin.assert_verified().await;
}

#[tokio::test]
async fn captures_may_inherit_more_than_a_log_entry_holds() {
    let (_cluster, client) = start(1).await;
    let client = client.with_deadline(std::time::Duration::from_secs(60));
    let metadata: BTreeMap<_, _> = (0..8)
        .map(|key| (key.to_string(), "v".repeat(255)))
        .collect();
    let mut transactions = Vec::new();
    for key in 0..36 {
        let holds = Transaction {
            metadata: metadata.clone(),
            ..keyed(&key.to_string(), vec![hold("bank", "shop", "1"); 64])
        };
        transactions.extend(
            client
                .book(holds)
                .await
                .iter()
                .map(|id| keyed(id, [capture(id, None)])),
        );
    }
    let results = call!(
        client,
        create_transactions,
        CreateTransactionsRequest { transactions }
    )
    .unwrap()
    .results;
    assert_eq!(client.get_account("shop").await.balance, "2304");
    assert_eq!(
        client
            .get_transfer(&results[2303].transfer_ids[0])
            .await
            .metadata,
        metadata
    );
}
