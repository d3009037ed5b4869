//! Batch statuses, itemised charges and BAI2 type codes.

use super::*;

async fn two_orders(site: &Site) -> (String, Vec<Order>) {
    for id in [1, 2] {
        site.start(id, site.payment(id)).await;
    }
    let (file, mut orders) = site.send().await;
    orders.sort_by_key(|order| order.payee.clone());
    (file, orders)
}

/// Reads the bank's new reports after an edit, and then copies of them.
async fn read_edited(site: &mut Site, edit: impl Fn(&str) -> String) {
    for report in site.bank.reports() {
        for _ in 0..2 {
            site.read(edit(&report)).await;
        }
    }
}

fn money(name: &str, euros: u32) -> String {
    format!("<{name} Ccy='EUR'>{euros}</{name}>")
}

#[tokio::test(start_paused = true)]
async fn no_order_of_a_rejected_batch_becomes_paid() {
    for (group, reason, unlisted) in [
        ("", "", "sent"),
        ("ACTC", "", "sent"),
        ("ACTC", "AC04", "sent"),
        ("ACTC", "AG01", "failed"),
        ("PART", "AG01", "sent"),
        ("ACSC", "AG01", "sent"),
    ] {
        let mut site =
            Site::sepa("settings.paid_unless_returned = true\ncalendar.settlement.seconds = 7200")
                .await;
        let (file, orders) = two_orders(&site).await;
        let status = format!(
            "</OrgnlPmtInfId><PmtInfSts>RJCT</PmtInfSts><StsRsnInf><Rsn><Cd>{reason}</Cd></Rsn></StsRsnInf>"
        );
        let report = formats::rejection(&file, &orders[0], "AC04");
        site.read(
            report
                .replace(">PART<", &format!(">{group}<"))
                .replace("</OrgnlPmtInfId>", &status),
        )
        .await;
        site.assert_ends_with(100_000, &[]).await;
        assert_eq!(
            [site.phase(1).await, site.phase(2).await],
            ["failed", unlisted],
            "{group} {reason}"
        );
        if unlisted == "sent" {
            site.post(&[entry_for(&orders[1], -10_000, Mark::None)])
                .await;
            site.assert_ends_with(90_000, &[]).await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn an_itemised_charge_is_a_fee_of_any_size() {
    let amount = |euros| money("Amt", euros);
    let record = |euros, included| {
        format!(
            "<Rcrd>{}<ChrgInclInd>{included}</ChrgInclInd></Rcrd>",
            amount(euros)
        )
    };
    for (transaction, charges) in [
        (amount(100), record(26, true)),
        (amount(100), record(26, false)),
        (amount(126), record(26, true) + &record(3, false)),
        (String::new(), money("TtlChrgsAndTaxAmt", 26)),
        (
            format!("<AmtDtls><TxAmt>{}</TxAmt></AmtDtls>", amount(100)),
            amount(20) + "</Chrgs><Chrgs>" + &amount(6),
        ),
    ] {
        for (level, statement_itemises) in [
            ("</TxDtls>", true),
            ("<NtryDtls>", true),
            ("</TxDtls>", false),
        ] {
            let mut site = Site::sepa("").await;
            let (_, order) = site.pay(1).await;
            let itemise = |report: &str| {
                report
                    .replace("</Refs>", &format!("</Refs>{transaction}"))
                    .replace(level, &format!("<Chrgs>{charges}</Chrgs>{level}"))
            };
            site.bank.post(entry_for(&order, -12_600, Mark::None));
            site.bank.notify();
            read_edited(&mut site, itemise).await;
            assert_eq!(site.phase(1).await, "paid", "{transaction} {charges}");
            if statement_itemises {
                site.bank.close_day();
                read_edited(&mut site, itemise).await;
            }
            site.assert_ends_with(90_000, &[]).await;
            assert_eq!(site.balance(books::fees_account(LEDGER).0), -2_600);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn the_charges_of_a_batch_must_explain_its_whole_excess() {
    for (charge, wallet, exceptions) in [(26, 80_000, &[][..]), (10, 100_000, &[-22_600])] {
        let mut site = Site::sepa("").await;
        let (file, _) = two_orders(&site).await;
        site.bank.post(Entry {
            file,
            ..credit(-22_600, "")
        });
        site.bank.close_day();
        let charges = format!("<Chrgs>{}</Chrgs><NtryDtls>", money("Amt", charge));
        read_edited(&mut site, |report| report.replace("<NtryDtls>", &charges)).await;
        site.assert_ends_with(wallet, exceptions).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_charge_is_not_booked_again_after_an_operator_has_booked_its_entry() {
    for (transaction, wallet) in [(100, 100_000), (126, 90_000)] {
        let mut site = Site::sepa("").await;
        let (_, order) = site.pay(1).await;
        let details = format!("</Refs>{}", money("Amt", transaction));
        site.bank.post(entry_for(&order, -12_600, Mark::None));
        site.bank.notify();
        // Earlier releases read every report like this one.
        read_edited(&mut site, |report| report.replace("</Refs>", &details)).await;
        if transaction == 126 {
            site.world.act(1, Action::Paid(None, None)).await.unwrap();
            site.work().await;
        }
        let proof = site.proof().await;
        site.resolve(&proof.exceptions[0].id, Resolution::Account(EQUITY))
            .await
            .unwrap();
        site.bank.close_day();
        let details = format!("{details}<Chrgs>{}</Chrgs>", money("Amt", 26));
        read_edited(&mut site, |report| report.replace("</Refs>", &details)).await;
        site.assert_ends_with(wallet, &[]).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_bai2_rejection_refunds_its_payout_and_its_fee_is_a_fee() {
    for (code, is_next_day) in [(261, false), (261, true), (258, true), (256, false)] {
        let mut site = Site::new(0, true, &deposits_from("bai2")).await;
        let (_, order) = site.pay(1).await;
        site.bank.post(entry_for(&order, -10_000, Mark::None));
        if is_next_day {
            site.bank.close_day();
        }
        site.bank.post(entry_for(&order, 10_000, Mark::Return));
        site.bank.post(entry_for(&order, -1_500, Mark::Fee));
        site.bank.close_day();
        read_edited(&mut site, |report| {
            report
                .replace("\n16,466,", "\n16,447,")
                .replace("\n16,257,", &format!("\n16,{code},"))
                .replace("\n16,698,", "\n16,567,")
        })
        .await;
        site.assert_ends_with(100_000, &[]).await;
        assert_eq!(
            (
                site.phase(1).await,
                site.balance(books::fees_account(LEDGER).0)
            ),
            ("returned", -1_500)
        );
    }
}

#[tokio::test(start_paused = true)]
async fn an_unreferenced_bai2_rejection_keeps_the_id_that_releases_gave_it() {
    let mut site = Site::new(0, true, "").await;
    let report =
        formats::bai2(20_732, None, &[credit(700, "rejected")]).replace("USD,3/", "USD,2/");
    site.read(report.replace("\n16,142,", "\n16,261,")).await;
    // Release 452279d2 books this report as a deposit with this id.
    assert_eq!(
        site.proof().await.exceptions[0].id,
        "213e3b6e-8ae5-3c1c-6b20-f0e213f44500"
    );
}

#[tokio::test(start_paused = true)]
async fn a_bai2_deposit_reversal_takes_its_credit_out_of_suspense() {
    for code in [552, 694, 695] {
        let mut site = Site::new(0, true, &deposits_from("bai2")).await;
        site.bank.post(credit(700, "invoice 12"));
        site.end_day().await;
        assert_eq!(site.in_suspense(), 700);
        site.bank.post(Entry {
            mark: Mark::Reversal,
            ..credit(-700, "invoice 12")
        });
        site.bank.close_day();
        read_edited(&mut site, |report| {
            report.replace("\n16,552,", &format!("\n16,{code},"))
        })
        .await;
        assert_eq!(site.in_suspense(), 0, "{code}");
        site.assert_ends_with(100_000, &[]).await;
    }
}
