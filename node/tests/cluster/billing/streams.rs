//! Permissions, keys and input checks of payment streams.

use farthing_proto::access::{Grant, IdRange, Verb};
use farthing_proto::v1::{StreamAction as Action, StreamChange, StreamResult};

use super::api_keys::{grant, issue};
use super::*;
use crate::support::fresh_id;

const DENIED: &str = "PERMISSION_DENIED";
const INVALID: &str = "INVALID_FIELD";
/// One cent in 31 years.
pub(super) const SLOW: &str = "0.00000000001";

pub(super) fn change(action: Action, id: &str) -> StreamChange {
    let only = |actions: &[Action], text: &str| {
        if actions.contains(&action) {
            text.to_owned()
        } else {
            String::new()
        }
    };
    StreamChange {
        key: uuid(fresh_id()),
        action: action.into(),
        stream_id: if action == Action::Open {
            String::new()
        } else {
            id.into()
        },
        payer: only(&[Action::Open], "bank"),
        payee: only(&[Action::Open], "shop"),
        amount: only(&[Action::Open, Action::TopUp], "9.25"),
        rate: only(&[Action::Open, Action::SetRate], SLOW),
    }
}

pub(super) async fn send(client: &Client, change: StreamChange) -> StreamResult {
    let request = client.request(v1::ChangeStreamsRequest {
        changes: vec![change],
    });
    client
        .streams()
        .change_streams(request)
        .await
        .unwrap()
        .into_inner()
        .results
        .remove(0)
}

pub(super) async fn attempt(client: &Client, change: StreamChange) -> String {
    let result = send(client, change).await;
    outcome(result.status, result.refusal)
}

#[tokio::test]
async fn each_party_may_make_only_its_own_changes() {
    use Action::{Close, Open, Pause, Resume, SetRate, Settle, TopUp};
    let all = [Open, TopUp, SetRate, Pause, Resume, Settle, Close];
    let (_cluster, admin) = start(1).await;
    let connect = async |name, account, amount_max| {
        let limits = Grant {
            accounts: Some(vec![IdRange {
                from: account,
                to: account,
            }]),
            amount_max,
            ..grant(&[Verb::Read, Verb::Transfer])
        };
        admin.with_api_key(&issue(&admin, name, limits).await)
    };
    let payer = connect("payer", 1, None).await;
    for (name, account, amount_max, opener, allowed) in [
        ("payer", 1, None, &payer, all.to_vec()),
        ("customer", 1, None, &admin, vec![Open, TopUp, Settle]),
        ("clerk", 1, Some(500), &payer, vec![Pause, Settle, Close]),
        ("payee", 2, None, &admin, vec![Settle, Close]),
        ("stranger", 3, None, &payer, vec![]),
    ] {
        let client = connect(name, account, amount_max).await;
        let id = send(opener, change(Open, "")).await.stream_id;
        for action in all {
            let expected = if allowed.contains(&action) {
                "ok"
            } else {
                DENIED
            };
            assert_eq!(
                attempt(&client, change(action, &id)).await,
                expected,
                "{name}: {action:?}"
            );
        }
        let state = match allowed.last() {
            None => "",
            Some(Close) => "closed",
            Some(_) => "running",
        };
        assert_eq!(client.get_stream(&id).await.state, state, "{name}");
    }
    admin.assert_verified().await;
}

#[tokio::test]
async fn a_key_keeps_its_first_result_and_invalid_input_does_not_use_it() {
    let (_cluster, admin) = start(1).await;
    let open = change(Action::Open, "");
    let altered = |alter: fn(&mut StreamChange)| {
        let mut change = open.clone();
        alter(&mut change);
        change
    };
    for invalid in [
        altered(|it| it.rate = "0".into()),
        altered(|it| it.rate.push('1')),
        altered(|it| it.amount.push('1')),
        altered(|it| it.amount.clear()),
        altered(|it| it.action = 99),
        altered(|it| it.stream_id = uuid(1)),
    ] {
        assert_eq!(
            attempt(&admin, invalid.clone()).await,
            INVALID,
            "{invalid:?}"
        );
    }
    let (first, again) = (
        send(&admin, open.clone()).await,
        send(&admin, open.clone()).await,
    );
    assert_eq!((first.replayed, again.replayed), (false, true));
    assert_eq!(first.transfer_ids, again.transfer_ids);
    assert_eq!(
        attempt(&admin, altered(|it| it.rate = "1".into())).await,
        "key_conflict"
    );
    assert_eq!(
        admin.attempt(refund(&first.transfer_ids[0], None)).await,
        "not_refundable"
    );
    assert_eq!(admin.get_account(&first.stream_id).await.balance, "9.25");

    let early = StreamChange {
        payee: "later".into(),
        ..change(Action::Open, "")
    };
    assert_eq!(attempt(&admin, early.clone()).await, INVALID);
    assert_eq!(admin.open(named("later")).await, "ok");
    assert_eq!(attempt(&admin, early).await, "ok");
    assert_eq!(
        attempt(&admin, change(Action::Close, &uuid(1))).await,
        "stream_not_found"
    );
}
