//! API keys: whose rights they give, forwarding and revocation.

use farthing_proto::access::{Grant, Member, NAMESPACE, Role, Verb, key_space_of};
use farthing_proto::api_key::{self, StoredKey};
use farthing_proto::packed::transfers_section;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Code;

use super::*;
use crate::certificates;
use crate::support::{delete_record, eventually, fresh_id, packed_transfer, record, transfer};

pub(super) fn grant(verbs: &[Verb]) -> Grant {
    Grant {
        verbs: verbs.to_vec(),
        ..Grant::default()
    }
}

pub(super) fn record_name(key: &str) -> String {
    format!("{}{}", api_key::RECORD_PREFIX, api_key::id(key).unwrap())
}

/// Gives `client/NAME` a role with this grant, and returns a new key for it.
pub(super) async fn issue(admin: &Client, name: &str, grant: Grant) -> String {
    issue_in(admin, name, grant, None).await
}

/// A new client with this grant and its default key space.
pub(super) async fn enrol(admin: &Client, name: &str, grant: Grant) -> Client {
    let key_space = key_space_of(std::slice::from_ref(&grant));
    admin.with_api_key(&issue_in(admin, name, grant, key_space).await)
}

/// The role that the security guide gives a tenant.
pub(super) fn tenant_role(prefix: &str) -> Grant {
    Grant {
        open_prepaid: true,
        request_payouts: true,
        prefixes: Some(vec![prefix.into()]),
        payees: Some(vec!["platform:fees".into()]),
        ..grant(&[Verb::Read, Verb::Transfer, Verb::Follow])
    }
}

pub(super) fn member(roles: Vec<String>, key_space: Option<String>) -> Member {
    let mut member = Member::new(roles, None);
    member.key_space = key_space;
    member
}

async fn issue_in(admin: &Client, name: &str, grant: Grant, key_space: Option<String>) -> String {
    let (principal, unique) = (format!("client/{name}"), fresh_id().to_le_bytes());
    let key = api_key::generate(&std::array::from_fn(|at| unique[at % 16]));
    let records = [
        (Role::key(name).unwrap(), Role::new(vec![grant]).write()),
        (
            principal.clone(),
            member(vec![name.into()], key_space).write(),
        ),
        (record_name(&key), StoredKey::new(&key, principal).write()),
    ];
    let results = admin
        .write_records(&records.map(|(name, value)| record(NAMESPACE, name.as_bytes(), &value)))
        .await
        .unwrap();
    assert!(results.iter().all(|it| it.status == 0), "{results:?}");
    key
}

pub(super) async fn identify(client: &Client) -> Result<String, Code> {
    call!(client, identify, IdentifyRequest {})
        .map(|it| it.principal)
        .map_err(|it| it.code())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_key_acts_as_its_principal_through_a_follower_until_revoked() {
    let (cluster, realm) = certificates::start();
    let (leader, admin) = certificates::leader(&cluster, &realm.client("admin")).await;
    admin.prepare_billing().await;
    let follower = cluster.others(leader.id).next().unwrap();
    let connect = |name| {
        Client::over(certificates::channel(
            &follower.client_address,
            &realm.client(name),
        ))
        .forwarded()
    };
    let (gateway, certified) = (connect("gateway"), connect("shop"));
    let limited = Grant {
        amount_max: Some(500),
        ..grant(&[Verb::Transfer, Verb::OpenAccounts, Verb::Read])
    };
    let key = issue(&admin, "shop", limited).await;
    let shop = gateway.with_api_key(&key);
    assert_eq!(
        eventually("the key", || async { identify(&shop).await.ok() }).await,
        "client/shop"
    );
    assert_eq!(identify(&gateway).await.unwrap(), "client/gateway");

    assert_eq!(shop.open(wallet("users:1", "0")).await, "ok");
    assert_eq!(shop.update(set_limit("limit", "users:1", "50")).await, "ok");
    let order = || keyed("order", [pay("users:1", "shop", "5")]);
    let booked = shop.book(order()).await;
    // One principal has one set of idempotency keys, however it authenticates and whichever node it calls.
    assert_eq!(certified.book(order()).await, booked);
    assert_eq!(admin.with_api_key(&key).book(order()).await, booked);
    assert_eq!(shop.get_account("users:1").await.balance, "-5");
    for client in [&shop, &admin.with_api_key(&key)] {
        assert_eq!(
            client.attempt(pay("bank", "shop", "5.01")).await,
            "PERMISSION_DENIED"
        );
        assert_eq!(
            client
                .create_transfers(&[transfer(1, 2, "5", USD)])
                .await
                .unwrap()[0]
                .status,
            0
        );
        assert_eq!(
            client
                .create_transfers(&[transfer(1, 2, "5.01", USD)])
                .await
                .unwrap_err()
                .code(),
            Code::PermissionDenied
        );
    }
    assert_eq!(
        gateway
            .create_transfers(&[transfer(1, 2, "1", USD)])
            .await
            .unwrap_err()
            .code(),
        Code::PermissionDenied
    );

    // A bad key must not fall back to the rights of the certificate.
    let wrong_secret = format!("{}{}", &key[..20], "0".repeat(64));
    let of_admin = issue(&admin, "admin", grant(&[Verb::Read])).await;
    for bad in [
        wrong_secret,
        of_admin,
        api_key::generate(&[9; 40]),
        "nonsense".into(),
        String::new(),
    ] {
        let client = admin.with_api_key(&bad);
        assert_eq!(identify(&client).await, Err(Code::Unauthenticated), "{bad}");
        assert_eq!(
            client
                .create_transfers(&[transfer(1, 2, "1", USD)])
                .await
                .unwrap_err()
                .code(),
            Code::Unauthenticated,
            "{bad}"
        );
    }

    admin
        .write_records(&[delete_record(NAMESPACE, record_name(&key).as_bytes())])
        .await
        .unwrap();
    eventually("the revocation", || async {
        (identify(&shop).await == Err(Code::Unauthenticated)).then_some(())
    })
    .await;
    assert_eq!(certified.get_account("shop").await.balance, "15");
}

#[tokio::test]
async fn revoking_a_key_ends_its_streams() {
    let (_cluster, admin) = start(1).await;
    let key = issue(&admin, "feed", grant(&[Verb::Follow])).await;
    let feed = admin
        .with_api_key(&key)
        .with_deadline(2 * crate::support::PATIENCE);
    let mut stream = feed
        .events()
        .subscribe(feed.request(v1::SubscribeRequest::default()))
        .await
        .unwrap()
        .into_inner();
    assert!(stream.message().await.unwrap().is_some());
    admin
        .write_records(&[delete_record(NAMESPACE, record_name(&key).as_bytes())])
        .await
        .unwrap();
    let end = async {
        loop {
            match stream.message().await {
                Ok(reply) => assert!(reply.is_some(), "the stream ended without an error"),
                Err(status) => break status.code(),
            }
        }
    };
    assert_eq!(
        tokio::time::timeout(crate::support::PATIENCE, end).await,
        Ok(Code::Unauthenticated)
    );
}

#[tokio::test]
async fn a_revoked_key_moves_no_money_on_a_stream_opened_earlier() {
    let (cluster, admin) = start(3).await;
    for node in cluster.nodes() {
        let key = issue(&admin, "shop", grant(&[Verb::Transfer])).await;
        cluster.converge().await;
        let shop = node.client().forwarded().with_api_key(&key);
        let (sender, receiver) = tokio::sync::mpsc::channel(1);
        let opened = shop
            .packed()
            .submit_stream(shop.request(ReceiverStream::new(receiver)))
            .await;
        let mut replies = opened.unwrap().into_inner();
        let mut submit = async || {
            let sections = vec![transfers_section(&[packed_transfer(1, 2, 1, USD)])];
            sender
                .send(v1::SubmitRequest {
                    sections,
                    ..Default::default()
                })
                .await
                .unwrap();
            replies
                .message()
                .await
                .unwrap()
                .unwrap()
                .refusal
                .map(|it| it.reason)
        };
        assert_eq!(submit().await, None);
        admin
            .write_records(&[delete_record(NAMESPACE, record_name(&key).as_bytes())])
            .await
            .unwrap();
        eventually("the revocation", || async {
            (identify(&shop).await == Err(Code::Unauthenticated)).then_some(())
        })
        .await;
        assert_eq!(
            submit().await.as_deref(),
            Some("UNAUTHENTICATED"),
            "node {}",
            node.id
        );
    }
    assert_eq!(admin.get_account("shop").await.balance, "0.03");
}
