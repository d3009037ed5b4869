//! What nodes check about payouts: requests under `request_payouts`, and their funds.

use farthing_client::{RecordFlags, RecordItem, Request, TransferId, format_id};
use farthing_rails::workflow::{books, workflow_key};
use serde_json::{Value, json};

use super::*;

fn item<'a>(namespace: u32, key: &'a [u8], value: &'a [u8]) -> RecordItem<'a> {
    RecordItem {
        operation_id: ids::new(),
        expected_version: 0,
        namespace,
        flags: RecordFlags::LINKED,
        reserved: 0,
        key,
        value,
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_requester_can_write_only_a_new_and_fully_funded_payout() {
    let site = Site::start().await;
    site.cluster.ok([
        "role",
        "set",
        "shop",
        "read,transfer",
        "request_payouts accounts=978",
    ]);
    site.cluster.ok(["role", "assign", "client/shop", "shop"]);
    let key = site.cluster.ok(["api-key", "create", "client/shop"]);
    let shop = site.client.with_api_key(key.trim()).unwrap();
    let (own, foreign) = (site.pay(SEPA, 100).await, site.pay(ACH, 100).await);
    assert!(Desk::new(&shop).show(foreign).await.is_err());
    assert!(quarantine::list(&shop).await.is_err());
    let model = Desk::new(&shop).show(own).await.unwrap().workflow;

    let request = async |client: &Client, path: &str, value: Value, units: u128, payer: u128| {
        let (id, slot) = (
            ids::new(),
            farthing_rails::workflow::directory::places(client)
                .free()
                .await
                .unwrap()
                .unwrap(),
        );
        let mut record = serde_json::to_value(&model).unwrap();
        (record["id"], record["hold"], record["slot"]) =
            (json!(format_id(id)), json!(format_id(id)), json!(slot));
        record["safety"] = json!({"orders": 0});
        let (parent, field) = path.rsplit_once('/').unwrap();
        record.pointer_mut(parent).unwrap()[field] = value;
        let (key, record) = (workflow_key(id).unwrap(), record.to_string());
        let (slot, entry) = (
            slot.to_be_bytes(),
            [&model.since.to_le_bytes()[..], &id.to_le_bytes()].concat(),
        );
        let hold = Transfer {
            id: TransferId(id),
            user_data_128: id,
            amount: units,
            debit_account_id: AccountId(payer),
            ..books::hold(&model)
        };
        let records = [
            item(key.namespace(), key.key(), record.as_bytes()),
            item(8, &slot, &entry),
        ];
        client
            .submit(Request::new().records(&records).transfers(&[hold]))
            .await
            .is_ok()
    };
    assert!(request(&shop, "/payment/amount", json!(200), 2_000, 978).await);
    for (path, value, units, payer) in [
        ("/payment/amount", json!(200), 1_000, 978),
        ("/unit", json!(1), 100, 978),
        ("/payment/currency", json!("USD"), 1_000, 978),
        ("/payment/account", json!(format_id(979)), 1_000, 979),
        ("/payment/creditor", json!("unreadable"), 1_000, 978),
        ("/hold", json!(format_id(own)), 1_000, 978),
        ("/phase/is", json!("returned"), 1_000, 978),
        ("/safety", json!({"orders": 0, "restore": 1}), 1_000, 978),
        ("/safety", json!([0]), 1_000, 978),
        ("/safety/orders", json!(1), 1_000, 978),
        ("/phase", json!(["ready", model.since]), 1_000, 978),
        ("/phase/rail", json!("sepa"), 1_000, 978),
        ("/patience", json!(1), 1_000, 978),
        ("/shares", json!(2), 1_000, 978),
        ("/avoid", json!([["sepa", 1]]), 1_000, 978),
        ("/history", json!([null]), 1_000, 978),
        ("/unknown", json!(1), 1_000, 978),
    ] {
        assert!(!request(&shop, path, value, units, payer).await, "{path}");
    }
    assert!(
        Desk::new(&shop).list(10).await.is_err() && Desk::new(&shop).reconciled().await.is_err()
    );
    site.cluster
        .ok(["role", "set", "wide", "read,request_payouts"]);
    site.cluster.ok(["role", "assign", "client/wide", "wide"]);
    let key = site.cluster.ok(["api-key", "create", "client/wide"]);
    let wide = site.client.with_api_key(key.trim()).unwrap();
    for payer in [979, rail_account("sepa", 978).0, books::fees_account(978).0] {
        assert_eq!(
            request(
                &wide,
                "/payment/account",
                json!(format_id(payer)),
                1_000,
                payer
            )
            .await,
            payer == 979
        );
    }
    for (path, value) in [
        ("/payment/rail", json!(null)),
        ("/payment/account", json!(format!("{:032X}", 978))),
    ] {
        assert!(request(&shop, path, value, 1_000, 978).await, "{path}");
    }
    site.cluster.ok(["verify"]);
    assert!(request(&site.client, "/payment/amount", json!(200), 1_000, 978).await);
    let output = site.cluster.run(["verify"]);
    assert!(!output.status.success());
    assert!(
        format!("{output:?}").contains("its funds are not reserved"),
        "{output:?}"
    );
}
