//! Money in.

use farthing_client::billing::NewAccount;
use farthing_client::format_id;
use farthing_rails::cash::suspense;

use super::formats::{camt053, camt054, credit, entry, remitted};
use super::*;

#[tokio::test]
async fn a_credit_is_booked_once_and_an_unmatched_one_waits_in_suspense() {
    let site = Site::start().await;
    let rails = site.rails(SEPA, "");
    let (one, two) = (site.open(&rails).await, site.open(&rails).await);
    let entries = [
        credit("A", 100, "978"),
        credit("B", 100, "978"),
        entry(
            "CRDT",
            "C",
            70,
            &[
                remitted(50, &format!("Top-up {}.", format_id(978))),
                remitted(20, "Invoice 978"),
            ]
            .concat(),
        ),
        // An internal account, and a wallet in another currency.
        credit("D", 4, "979"),
        credit("E", 2, "840"),
        credit("F", 9_000, "978").replace("BOOK", "PDNG"),
    ]
    .concat();
    site.deliver(SEPA, "notification", &camt054(&entries));
    site.deliver(SEPA, "statement", &camt053(&entries));
    assert_eq!(tokio::join!(read(&one), read(&two)), (0, 0));
    assert_eq!(
        site.report(SEPA, &one, "total", &camt054(&entry("CRDT", "C", 70, "")))
            .await,
        0
    );
    assert_eq!(
        (site.wallet(SEPA).await, site.at_bank(SEPA).await),
        (250, 276)
    );

    let listed = site.cluster.json(["bank", "suspense"]);
    let id = |reference: &str| {
        let found = listed
            .as_array()
            .unwrap()
            .iter()
            .find(|it| it["bank_reference"] == reference);
        found.unwrap()["id"].as_str().unwrap()
    };
    let clear = |to: &str| {
        site.cluster
            .run(["bank", "clear", id("C"), "--to", to])
            .status
            .success()
    };
    assert_eq!(
        [clear("840"), clear("978"), clear("978")],
        [false, true, false]
    );
    site.cluster
        .ok(["bank", "clear", id("D"), "--already-booked"]);
    assert_eq!(
        site.report(SEPA, &two, "again", &camt054(&entries)).await,
        0
    );
    assert_eq!(site.balance(suspense::account("sepa", 978)).await, 2);

    let with = |bad: String| camt054(&[credit("G", 5, "978"), bad].concat());
    for (name, text) in [
        ("other-amount", with(credit("A", 101, "978"))),
        (
            "other-day",
            with(credit("A", 100, "978").replace("10-05", "10-06")),
        ),
        ("twice", with(credit("G", 5, "978"))),
        (
            "reversal",
            with(entry("DBIT", "H", 100, "").replace("<Sts>", "<RvslInd>true</RvslInd><Sts>")),
        ),
    ] {
        assert_eq!(site.report(SEPA, &two, name, &text).await, 0, "{name}");
    }
    assert_eq!(
        site.balance(suspense::account("sepa", 978)).await,
        2 + 101 + 100 + 5
    );
    assert!(site.exceptions().contains(&"-1.00".to_owned()));
    let deposit = site.cluster.json(["bank", "deposit", "B"]);
    assert_eq!(
        site.cluster
            .json(["bank", "deposit", deposit[0]["id"].as_str().unwrap()])[0]["bank_reference"],
        "B"
    );
    for (name, text) in [
        (
            "other-account",
            with(String::new()).replace(IBAN, "DE89370400440532013000"),
        ),
        ("cut", with(String::new()).replace("</Document>", "")),
        (
            "wrong-total",
            with(
                "<TxsSummry><TtlNtries><NbOfNtries>2</NbOfNtries></TtlNtries></TxsSummry>"
                    .to_owned(),
            ),
        ),
    ] {
        assert_eq!(site.report(SEPA, &two, name, &text).await, 1, "{name}");
    }
    assert_eq!(
        (site.wallet(SEPA).await, site.at_bank(SEPA).await),
        (275, 483)
    );
}

#[tokio::test]
async fn a_reference_can_be_an_account_name() {
    let site = Site::start().await;
    for id in [42, 43] {
        let account = NewAccount::named(format!("users:{id}:wallet"), 978)
            .id(AccountId(id))
            .code(10);
        site.client.billing().open_account(account).await.unwrap();
    }
    let entries = [
        credit("A", 1, "users:42:wallet"),
        credit(
            "R",
            16,
            site.cluster
                .ok(["bank", "reference", "users:42:wallet"])
                .trim(),
        ),
        credit("B", 2, "REF: USERS:42:WALLET, THANKS"),
        credit("C", 4, "users:42:wallet users:43:wallet"),
        credit("D", 8, "users:44:wallet"),
    ];
    let rail = site.open(&site.rails(SEPA, "")).await;
    assert_eq!(
        site.report(SEPA, &rail, "report", &camt054(&entries.concat()))
            .await,
        0
    );
    assert_eq!(site.balance(AccountId(42)).await, 19);
    assert_eq!(site.balance(suspense::account("sepa", 978)).await, 12);
    for it in suspense::list(&site.client).await.unwrap() {
        site.cluster
            .ok(["bank", "clear", it.id.as_str(), "--to", "users:43:wallet"]);
    }
    assert_eq!(site.balance(AccountId(43)).await, 12);
}
