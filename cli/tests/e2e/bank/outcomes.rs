//! Statuses, returns and corrections, and the reports that are quarantined.

use super::formats::{camt054, entry, pain002};
use super::*;

#[tokio::test]
async fn a_late_rejection_explains_a_net_debit_and_refunds_a_gross_one() {
    let site = Site::start().await;
    let rail = site.work(&site.rails(SEPA, "")).await;
    for (debited, phase) in [(100, "failed"), (300, "returned")] {
        let (paid, rejected) = (site.queue(SEPA, 100).await, site.queue(SEPA, 200).await);
        let (file, items) = site.send(SEPA, &rail).await;
        let item = items.iter().find(|it| it.cents == 200).unwrap();
        let debit = camt054(&entry(
            "DBIT",
            "D",
            debited,
            &format!("<Btch><PmtInfId>{file}</PmtInfId></Btch>"),
        ));
        site.report(SEPA, &rail, &format!("{file}-a"), &debit).await;
        assert_eq!(site.exceptions().len(), usize::from(debited == 100));
        site.until(rejected, if debited == 100 { "sent" } else { "paid" })
            .await;
        site.report(
            SEPA,
            &rail,
            &format!("{file}-b"),
            &pain002(&file, &[item], "AC04"),
        )
        .await;
        assert_eq!(read(&rail).await, 0);
        site.until(paid, "paid").await;
        site.until(rejected, phase).await;
        let payees = farthing_rails::payee::stored::Payees::new(&site.client);
        let wallet = farthing_client::format_id(SEPA.2.into());
        assert!(payees.resume(&wallet, Some(rejected)).await.unwrap());
    }
    assert_eq!(
        (site.wallet(SEPA).await, site.at_bank(SEPA).await),
        (-200, -200)
    );
    assert!(site.quarantined().await.is_empty());

    // Neither "duplicate" nor an unknown reason proves that nothing was paid.
    for code in ["AM05", "ZZ99"] {
        let id = site.queue(SEPA, 100).await;
        let (file, items) = site.send(SEPA, &rail).await;
        site.report(SEPA, &rail, code, &pain002(&file, &[&items[0]], code))
            .await;
        let debit = entry("DBIT", "D", 100, &formats::detail(&items[0].id, 100, ""));
        assert_eq!(site.report(SEPA, &rail, &file, &camt054(&debit)).await, 0);
        site.until(id, "paid").await;
    }
}

#[tokio::test]
async fn corrections_apply_to_later_entries_and_bad_files_book_nothing() {
    let site = Site::start().await;
    let rail = site.work(&site.rails(ACH, "")).await;
    let id = site.queue(ACH, 100).await;
    let item = site.send(ACH, &rail).await.1.remove(0);
    let notice = reports::nacha(&[(&item, "C06", &format!("{:20}32", "777"))]);
    assert_eq!(site.report(ACH, &rail, "noc", &notice).await, 0);
    site.queue(ACH, 200).await;
    assert!(
        site.send(ACH, &rail).await.1[0]
            .text
            .starts_with("632021000021777 ")
    );

    let correction = site.cluster.json(["bank", "corrections"])[0].clone();
    assert_eq!(correction["corrected"]["account"], "savings:777");
    site.cluster.ok([
        "bank",
        "corrections",
        "--remove",
        correction["id"].as_str().unwrap(),
    ]);
    site.report(ACH, &rail, "noc-again", &notice).await;
    site.queue(ACH, 300).await;
    assert!(
        site.send(ACH, &rail).await.1[0]
            .text
            .starts_with("62202100002112345678 ")
    );

    let stranger = reports::Order {
        text: item.text.replace(&item.id, "AAAAAAAAAAAAAAA"),
        ..item.clone()
    };
    let mixed = reports::nacha(&[(&item, "R23", ""), (&stranger, "R23", "")]);
    assert_eq!(site.report(ACH, &rail, "cut", &mixed[..400]).await, 1);
    assert_eq!(
        site.desk.show(id).await.unwrap().workflow.phase.name(),
        "sent"
    );
    assert_eq!(site.report(ACH, &rail, "mixed", &mixed).await, 0);
    assert_eq!(site.exceptions(), ["1.00"]);
    site.cluster.ok(["bank", "release", "ach", "cut"]);
    read(&rail).await;
    site.until(id, "returned").await;
    assert_eq!(site.quarantined().await, ["cut"]);
    site.cluster.ok(["bank", "dismiss", "ach", "cut"]);
    assert_eq!(read(&rail).await, 0);
    assert!(site.quarantined().await.is_empty());
    assert_eq!(site.wallet(ACH).await, 0);
}
