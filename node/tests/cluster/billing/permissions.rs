//! The authorisation matrix of Billing, and the separation of tenants.

use farthing_proto::access::{Grant, IdRange, Verb};
use farthing_proto::services::PAYOUT_ACCOUNT_CODES;
use tonic::Code;

use super::api_keys::{grant, issue};
use super::*;

const DENIED: &str = "PERMISSION_DENIED";
const TENANT: [Verb; 4] = [Verb::Read, Verb::Transfer, Verb::OpenAccounts, Verb::Follow];

async fn tenant(admin: &Client, name: &str, grant: Grant) -> Client {
    admin.with_api_key(&issue(admin, name, grant).await)
}

/// Owns accounts 10 to 19, of which `own` exists, and moves at most 5.00 at a time.
async fn limited_tenant(admin: &Client) -> Client {
    let limits = Grant {
        ledgers: Some(vec![USD]),
        accounts: Some(vec![IdRange { from: 10, to: 19 }]),
        amount_max: Some(500),
        verbs: TENANT.into(),
        ..Grant::default()
    };
    let client = tenant(admin, "limited", limits).await;
    assert_eq!(
        client
            .open(NewAccount {
                id: uuid(10),
                ..named("own")
            })
            .await,
        "ok"
    );
    client
}

#[tokio::test]
async fn each_call_needs_its_own_permission() {
    let (_cluster, admin) = start(1).await;
    for verb in Verb::ALL {
        let client = tenant(&admin, &verb.name().replace('_', "-"), grant(&[verb])).await;
        macro_rules! needs {
            ($needed:ident, $method:ident, $request:ident $fields:tt) => {
                let code = call!(client, $method, $request $fields).err().map(|it| it.code());
                assert_eq!(code, (verb != Verb::$needed).then_some(Code::PermissionDenied), "{} with {verb}", stringify!($method));
            };
        }
        needs!(
            OpenAccounts,
            open_accounts,
            OpenAccountsRequest {
                accounts: vec![named("new")]
            }
        );
        needs!(
            OpenAccounts,
            update_accounts,
            UpdateAccountsRequest {
                updates: vec![set_limit("key", "wallet", "1")]
            }
        );
        needs!(
            Transfer,
            create_transactions,
            CreateTransactionsRequest {
                transactions: vec![keyed("key", [pay("bank", "shop", "1")])]
            }
        );
        needs!(
            Transfer,
            get_transactions,
            GetRequest {
                references: vec!["key".into()]
            }
        );
        needs!(
            Read,
            get_accounts,
            GetRequest {
                references: vec![uuid(1)]
            }
        );
        needs!(
            Read,
            get_transfers,
            GetRequest {
                references: vec![uuid(1)]
            }
        );
        needs!(Read, list_accounts, ListAccountsRequest {});
        needs!(Read, list_transfers, ListTransfersRequest {});
        needs!(Read, list_holds, ListHoldsRequest { account: uuid(1) });
        needs!(
            Read,
            list_statement,
            ListStatementRequest {
                filter: of_account("bank")
            }
        );
        needs!(Read, list_totals, ListTotalsRequest {});
        needs!(Follow, poll_events, PollEventsRequest {});
        call!(client, identify, IdentifyRequest {}).unwrap();
    }
    assert_eq!(admin.get_account("shop").await.balance, "1");
    assert_eq!(admin.get_account("wallet").await.version, 2);
}

#[tokio::test]
async fn limits_of_a_role_apply_to_each_leg_and_account() {
    let (_cluster, admin) = start(1).await;
    let client = limited_tenant(&admin).await;
    let legs = [
        pay("bank", "own", "9"),
        pay("own", "shop", "1"),
        hold("own", "shop", "1"),
        hold("bank", "own", "1"),
    ];
    let [received, sent, company, foreign]: [String; 4] =
        admin.book(keyed("setup", legs)).await.try_into().unwrap();
    let same_accounts = Grant {
        accounts: Some(vec![IdRange { from: 10, to: 19 }]),
        ..grant(&TENANT)
    };
    let manager = tenant(&admin, "manager", same_accounts).await;
    let holds = keyed("holds", vec![hold("own", "shop", "9"); 2]);
    let [held, spare]: [String; 2] = manager.book(holds).await.try_into().unwrap();
    for (leg, expected) in [
        (pay("own", "shop", "5"), "ok"),
        (pay("own", "shop", "5.01"), DENIED),
        (hold("own", "shop", "5.01"), DENIED),
        (pay("bank", "own", "1"), DENIED),
        (pay(&uuid(1), "own", "1"), DENIED),
        (refund(&sent, None), DENIED),
        (refund(&received, None), DENIED),
        (refund(&received, Some("5")), "ok"),
        (capture(&foreign, None), DENIED),
        (void(&foreign), DENIED),
        (void(&company), DENIED),
        (capture(&held, None), DENIED),
        (capture(&held, Some("5")), "ok"),
        (void(&spare), "ok"),
    ] {
        assert_eq!(client.attempt(leg.clone()).await, expected, "{leg:?}");
    }
    let mixed = client
        .transact(keyed(
            "mixed",
            [pay("own", "shop", "1"), pay("bank", "own", "1")],
        ))
        .await;
    assert_eq!(outcome(mixed.status, mixed.refusal), DENIED);
    assert_eq!(
        client.get_transaction("mixed").await.status,
        "key_not_found"
    );
    assert_eq!(admin.get_account("own").await.balance, "-7");

    admin
        .create_ledgers(&[ledger(978, "EUR", 2)])
        .await
        .unwrap();
    assert_eq!(
        client
            .open(NewAccount {
                id: uuid(20),
                ..named("outside")
            })
            .await,
        DENIED
    );
    assert_eq!(
        client
            .open(NewAccount {
                id: uuid(11),
                ledger: 978,
                ..named("euros")
            })
            .await,
        DENIED
    );
    assert_eq!(
        client.update(set_limit("limit", "wallet", "1")).await,
        DENIED
    );

    let clerk = tenant(&admin, "clerk", grant(&[Verb::OpenAccounts])).await;
    let result = call!(
        clerk,
        update_accounts,
        UpdateAccountsRequest {
            updates: vec![set_limit("limit", "wallet", "1")]
        }
    )
    .unwrap()
    .results
    .remove(0);
    assert_eq!(
        (result.status.as_str(), result.account),
        ("ok", None),
        "a write reveals no balance without `read`"
    );
}

#[tokio::test]
async fn reads_hide_other_tenants() {
    let (_cluster, admin) = start(1).await;
    let client = limited_tenant(&admin).await;
    let tag = || pairs(&[("tag", "x")]);
    for name in ["own", "wallet"] {
        assert_eq!(
            admin
                .update(AccountUpdate {
                    metadata: tag(),
                    ..edit(name, name)
                })
                .await,
            "ok"
        );
    }
    let legs = [
        pay("bank", "own", "1"),
        pay("bank", "wallet", "2"),
        hold("bank", "wallet", "3"),
    ];
    let booked = admin
        .book(Transaction {
            metadata: tag(),
            ..keyed("private-key", legs)
        })
        .await;
    admin
        .book(keyed("refund", [refund(&booked[1], Some("1"))]))
        .await;

    assert_eq!(
        client.get_account("wallet").await,
        client.get_account("missing").await
    );
    assert_eq!(
        client.get_transfer(&booked[1]).await,
        client.get_transfer(&uuid(99)).await
    );
    let visible = client.get_transfer(&booked[0]).await;
    assert_eq!([visible.credit_account_name, visible.key], ["own", ""]);
    let paging = (1, false);
    for metadata in [pairs(&[]), tag()] {
        let accounts = list!(
            client,
            paging,
            list_accounts.accounts,
            ListAccountsRequest {
                metadata: metadata.clone()
            }
        );
        assert_eq!(names(accounts), ["own"]);
        let transfers = list!(
            client,
            paging,
            list_transfers.transfers,
            ListTransfersRequest {
                metadata: metadata.clone()
            }
        );
        assert_eq!(ids(transfers), booked[..1]);
    }
    let hidden = [
        list!(
            client,
            paging,
            list_accounts.accounts,
            ListAccountsRequest {
                name_prefix: "w*".into()
            }
        )
        .len(),
        list!(
            client,
            paging,
            list_transfers.transfers,
            ListTransfersRequest {
                filter: of_account("wallet")
            }
        )
        .len(),
        list!(
            client,
            paging,
            list_transfers.transfers,
            ListTransfersRequest {
                refund_of: booked[1].clone()
            }
        )
        .len(),
        list!(
            client,
            paging,
            list_holds.transfers,
            ListHoldsRequest {
                account: "bank".into()
            }
        )
        .len(),
        // One of the bank's transfers is visible, but not the bank's balance after it.
        list!(
            client,
            paging,
            list_statement.rows,
            ListStatementRequest {
                filter: of_account("bank")
            }
        )
        .len(),
    ];
    assert_eq!(hidden, [0; 5]);
    let report = list!(client, paging, list_totals.rows, ListTotalsRequest {});
    assert_eq!(totals(&report), "=100");
    let events = client.poll_all("", 100).await;
    let text = format!("{events:?}");
    assert!(
        events.len() == 4 && !text.contains("wallet") && !text.contains("private-key"),
        "{text}"
    );
    // Not even an operator can look up the cluster's secret or other billing rows.
    for key in [&b"s"[..], b"nwallet"] {
        assert_eq!(admin.record(0, key).await.record, None);
    }
}

#[tokio::test]
async fn tenants_have_separate_idempotency_keys() {
    let (_cluster, admin) = start(1).await;
    let (one, other) = (
        tenant(&admin, "a", grant(&TENANT)).await,
        tenant(&admin, "ab", grant(&TENANT)).await,
    );
    // The first two would collide if principal and key were simply joined.
    for (number, (client, key)) in [(&one, "b1"), (&other, "1"), (&one, "1"), (&admin, "1")]
        .into_iter()
        .enumerate()
    {
        assert_eq!(client.get_transaction(key).await.status, "key_not_found");
        let booked = client.book(keyed(key, [pay("bank", "shop", "1")])).await;
        assert_eq!(client.get_transaction(key).await.transfer_ids, booked);
        assert_eq!(
            client
                .update(set_limit(key, "wallet", &number.to_string()))
                .await,
            "ok"
        );
    }
    assert_eq!(admin.get_account("shop").await.balance, "4");
}

#[tokio::test]
async fn service_accounts_need_their_service_permission() {
    let (_cluster, admin) = start(1).await;
    let client = tenant(&admin, "shop", grant(&TENANT)).await;
    let rail = NewAccount {
        code: (*PAYOUT_ACCOUNT_CODES.start()).into(),
        ..wallet("rail", "0")
    };
    assert_eq!(client.open(rail.clone()).await, DENIED);
    assert_eq!(admin.open(rail).await, "ok");
    let booked = admin
        .book(keyed(
            "fund",
            [pay("bank", "rail", "9"), hold("bank", "rail", "1")],
        ))
        .await;
    for leg in [
        pay("rail", "shop", "1"),
        pay("shop", "rail", "1"),
        refund(&booked[0], None),
        capture(&booked[1], None),
        void(&booked[1]),
    ] {
        assert_eq!(client.attempt(leg.clone()).await, DENIED, "{leg:?}");
    }
    assert_eq!(
        client.update(set_limit("limit", "rail", "100")).await,
        DENIED
    );
}

#[tokio::test]
async fn a_refund_is_authorised_on_the_ledger_of_its_original() {
    let (_cluster, admin) = start(1).await;
    let booked = admin.book(keyed("sale", [pay("bank", "shop", "5")])).await;
    let client = tenant(
        &admin,
        "euros",
        Grant {
            ledgers: Some(vec![978]),
            ..grant(&TENANT)
        },
    )
    .await;
    // Different declines would reveal the amount of the original.
    for amount in ["5", "5.01"] {
        assert_eq!(
            client
                .attempt(Leg {
                    ledger: 978,
                    ..refund(&booked[0], Some(amount))
                })
                .await,
            DENIED
        );
    }
}
