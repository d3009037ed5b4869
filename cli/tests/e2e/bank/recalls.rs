//! Deposits that the bank takes back.

use farthing_client::billing::NewAccount;

use super::formats::{camt054, credit, entry};
use super::*;

#[tokio::test]
async fn a_recall_is_booked_despite_a_limit_a_freeze_or_spending() {
    let site = Site::start().await;
    let rail = site.open(&site.rails(SEPA, "")).await;
    let cases = [
        (42, "limit set 42 --amount 50 --per month", 0),
        (43, "account freeze 43", 0),
        (
            44,
            "transfer create --debit 44 --credit 979 --amount 70",
            7_000,
        ),
    ];
    for (id, obstacle, debt) in cases {
        let (wallet, name) = (AccountId(id), format!("users:{id}"));
        let account = NewAccount::named(&name, 978).id(wallet).code(10).prepaid();
        site.client.billing().open_account(account).await.unwrap();
        let (deposit, recall) = (format!("D{id}"), format!("R{id}"));
        site.report(
            SEPA,
            &rail,
            &deposit,
            &camt054(&credit(&deposit, 10_000, &name)),
        )
        .await;
        assert_eq!(site.balance(wallet).await, 10_000);
        site.cluster.ok(obstacle.split(' '));
        let reversal =
            entry("DBIT", &recall, 10_000, "").replace("<Sts>", "<RvslInd>true</RvslInd><Sts>");
        site.report(SEPA, &rail, &recall, &camt054(&reversal)).await;

        let listed = site.cluster.json(["bank", "exceptions"]);
        let exception = listed[0]["id"].as_str().unwrap();
        let resolve = |flags: &str| {
            let command = format!("bank resolve {exception} {flags}");
            site.cluster.run(command.split(' '))
        };
        assert_eq!(resolve("--fee --incurred").status.code(), Some(2));
        let plain = resolve(&format!("--account {name}"));
        assert_eq!(plain.status.success(), debt == 0, "{obstacle}: {plain:?}");
        // Once it is resolved, a second attempt books nothing.
        let incurred = resolve(&format!("--account {name} --incurred"));
        assert_eq!(
            incurred.status.success(),
            debt > 0,
            "{obstacle}: {incurred:?}"
        );
        assert_eq!(
            (site.balance(wallet).await, site.at_bank(SEPA).await),
            (-debt, 0)
        );
        assert!(site.exceptions().is_empty());
    }
    assert_eq!(
        site.cluster.json(["account", "get", "43"])[0]["state"],
        "frozen"
    );
    site.cluster.ok(["verify"]);
}
