//! One debit for a whole file that names neither the file nor its orders.

use std::ops::Range;

use super::pair::{Pair, SECOND};
use super::*;

/// Sends payouts of one amount in a file, which the bank collects.
async fn send(site: &Site, ids: Range<u128>, amount: u64) -> (String, Vec<Order>) {
    for id in ids {
        let payment = Payment {
            amount,
            ..site.payment(id)
        };
        site.start(id, payment).await;
    }
    let sent = site.send().await;
    site.work().await;
    sent
}

fn debit(cents: i64) -> Entry {
    credit(-cents, "")
}

async fn assert_phase(site: &Site, ids: Range<u128>, phase: &str) {
    for id in ids {
        assert_eq!(site.phase(id).await, phase, "payout {id}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_payment_file_asks_for_a_debit_for_each_order() {
    let site = Site::sepa("").await;
    site.start(1, site.payment(1)).await;
    site.work().await;
    let file = site.take(&["out", "taken"]).remove(0);
    assert!(file.contains("<PmtMtd>TRF</PmtMtd><BtchBookg>false</BtchBookg><NbOfTxs>"));
}

#[tokio::test(start_paused = true)]
async fn the_total_pays_a_file_once_in_any_order_of_reports() {
    // Report 0 is the notification, and report 1 the statement. Some seeds give an entry another reference in each.
    let sequences = [&[0, 1, 0, 1][..], &[1, 0, 1, 0], &[1]];
    for (seed, is_ach) in (0..4).flat_map(|seed| [(seed, false), (seed, true)]) {
        let deposits = deposits_from(if is_ach { "bai2" } else { "camt.054" });
        for (settings, sequence) in ["", &deposits]
            .into_iter()
            .flat_map(|settings| sequences.map(|sequence| (settings, sequence)))
        {
            let mut site = Site::new(seed, is_ach, settings).await;
            send(&site, 1..10, 1_000).await;
            site.bank.post(debit(9_000));
            site.bank.close_day();
            let reports = site.bank.reports();
            for at in sequence {
                site.read(reports[*at].clone()).await;
                assert_phase(&site, 1..10, "paid").await;
                assert_eq!(site.exceptions().await, [0; 0], "{seed} {sequence:?}");
            }
            site.assert_ends_with(91_000, &[]).await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_repeated_debit_does_not_pay_the_next_file_of_that_total() {
    for sequence in [[0, 1], [1, 0]] {
        let mut site = Site::sepa("").await;
        send(&site, 1..3, 1_000).await;
        site.bank.post(debit(2_000));
        site.bank.close_day();
        let reports = site.bank.reports();
        site.read(reports[sequence[0]].clone()).await;
        send(&site, 3..5, 1_000).await;
        site.read(reports[sequence[1]].clone()).await;
        assert_phase(&site, 1..3, "paid").await;
        assert_phase(&site, 3..5, "sent").await;
        site.catch_up().await;
        site.post(&[debit(2_000)]).await;
        assert_phase(&site, 3..5, "paid").await;
        site.assert_ends_with(96_000, &[]).await;
    }
}

#[tokio::test(start_paused = true)]
async fn files_of_one_total_wait_until_each_has_a_debit() {
    for (is_named, is_next_day) in [(false, false), (false, true), (true, false), (true, true)] {
        let mut site = Site::sepa("").await;
        send(&site, 1..3, 3_000).await;
        let (file, _) = send(&site, 3..6, 2_000).await;
        site.post(&[debit(6_000)]).await;
        if is_next_day {
            site.end_day().await;
        }
        assert_phase(&site, 1..6, "sent").await;
        assert_eq!(site.exceptions().await, [-6_000]);
        let file = if is_named { file } else { String::new() };
        site.post(&[Entry {
            file,
            ..debit(6_000)
        }])
        .await;
        assert_phase(&site, 1..6, "paid").await;
        site.assert_ends_with(88_000, &[]).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_second_debit_of_the_total_is_an_exception() {
    let mut site = Site::sepa("").await;
    send(&site, 1..3, 1_000).await;
    site.post(&[debit(2_000), debit(2_000)]).await;
    site.assert_ends_with(98_000, &[-2_000]).await;
    site.post(&[debit(2_000)]).await;
    site.assert_ends_with(98_000, &[-2_000, -2_000]).await;
}

#[tokio::test(start_paused = true)]
async fn a_file_of_one_order_is_not_paid_by_amount_but_may_own_the_debit() {
    let mut site = Site::sepa("").await;
    send(&site, 1..2, 2_000).await;
    site.post(&[debit(2_000)]).await;
    assert_phase(&site, 1..2, "sent").await;

    let mut site = Site::sepa("").await;
    send(&site, 1..2, 2_000).await;
    send(&site, 2..4, 1_000).await;
    site.post(&[debit(2_000)]).await;
    assert_phase(&site, 1..4, "sent").await;
    site.post(&[debit(2_000)]).await;
    assert_phase(&site, 1..2, "sent").await;
    assert_phase(&site, 2..4, "paid").await;
}

#[tokio::test(start_paused = true)]
async fn a_debit_that_cannot_be_for_a_file_does_not_pay_it() {
    for case in ["earlier", "late", "reversal", "other amount", "uncollected"] {
        let mut site = Site::sepa("").await;
        let mut entry = debit(2_000);
        if case == "earlier" {
            site.post(&[entry.clone()]).await;
        }
        if case == "uncollected" {
            for id in 1..3 {
                site.start(id, site.payment(id)).await;
            }
            site.work().await;
            entry = debit(20_000);
        } else {
            send(&site, 1..3, 1_000).await;
        }
        match case {
            "late" => {
                for _ in 0..8 {
                    site.end_day().await;
                }
            }
            "reversal" => entry.mark = Mark::Reversal,
            "other amount" => entry.cents -= 1,
            _ => {}
        }
        if case != "earlier" {
            site.post(&[entry.clone()]).await;
        }
        site.end_day().await;
        assert_eq!(site.exceptions().await, [entry.cents.into()], "{case}");
        assert_phase(&site, 1..3, "sent").await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_debit_for_something_else_does_not_pay_a_file_of_its_amount() {
    let transaction = |inner| format!("<NtryDtls><TxDtls>{inner}</TxDtls></NtryDtls>");
    let family = |code| format!("<BkTxCd><Domn><Fmly><Cd>{code}</Cd></Fmly></Domn></BkTxCd>");
    for (details, phase) in [
        (family("ICDT"), "paid"),
        (family("RDDT"), "sent"),
        (
            transaction("<Refs><EndToEndId>NOTPROVIDED</EndToEndId></Refs>"),
            "paid",
        ),
        (
            transaction("<Refs><EndToEndId>RENT-1</EndToEndId></Refs>"),
            "sent",
        ),
        (transaction("<Refs><MndtId>M1</MndtId></Refs>"), "sent"),
        (
            transaction("<RltdPties><Cdtr><Nm>Landlord</Nm></Cdtr></RltdPties>"),
            "sent",
        ),
        (transaction("<RmtInf><Ustrd>Rent</Ustrd></RmtInf>"), "sent"),
    ] {
        let mut site = Site::sepa("").await;
        send(&site, 1..3, 1_000).await;
        site.bank.post(debit(2_000));
        site.bank.notify();
        let report = site.bank.reports().remove(0);
        site.read(report.replace("</Ntry>", &format!("{details}</Ntry>")))
            .await;
        assert_eq!(site.phase(1).await, phase, "{details}");
    }
}

#[tokio::test(start_paused = true)]
async fn the_total_may_include_or_omit_a_rejected_order() {
    for (is_included, is_reported_first) in [(false, false), (false, true), (true, true)] {
        let mut site = Site::sepa("").await;
        let (file, orders) = send(&site, 1..4, 1_000).await;
        let rejection = formats::rejection(&file, &orders[0], "AC04");
        if is_reported_first {
            site.read(rejection.clone()).await;
        }
        site.post(&[debit(if is_included { 3_000 } else { 2_000 })])
            .await;
        site.read(rejection).await;
        if is_included {
            site.post(&[entry_for(&orders[0], 1_000, Mark::None)]).await;
        }
        site.assert_ends_with(98_000, &[]).await;
    }
}

#[tokio::test(start_paused = true)]
async fn the_rails_of_a_bank_account_compete_for_a_debit() {
    let mut pair = Pair::new(Site::sepa("").await, ACCOUNT, RAIL, "")
        .await
        .unwrap();
    for (id, rail) in [(1, RAIL), (2, RAIL), (3, SECOND), (4, SECOND)] {
        let payment = Payment {
            rail: Some(rail.into()),
            ..pair.site.payment(id)
        };
        pair.site.start(id, payment).await;
    }
    assert_eq!(pair.orders().await.len(), 4);
    for phase in ["sent", "paid"] {
        pair.site.bank.post(debit(20_000));
        pair.work().await;
        assert_phase(&pair.site, 1..5, phase).await;
    }
    pair.assert_clean(-40_000).await;
}

#[tokio::test(start_paused = true)]
async fn the_total_pays_a_full_file() {
    let count: u16 = farthing_testkit::sized(300, 2_000);
    let (ids, total) = (1..u128::from(count) + 1, 10 * i64::from(count));
    let mut site = Site::sepa("").await;
    let (_, orders) = send(&site, ids.clone(), 10).await;
    assert_eq!(orders.len(), usize::from(count));
    site.post(&[debit(total)]).await;
    assert_phase(&site, ids, "paid").await;
    site.assert_ends_with((100_000 - total).into(), &[]).await;
}

#[tokio::test(start_paused = true)]
async fn an_operator_decides_between_files_of_one_total() {
    let mut site = Site::sepa("").await;
    send(&site, 1..3, 3_000).await;
    send(&site, 3..6, 2_000).await;
    site.post(&[debit(6_000)]).await;
    site.end_day().await;
    for id in 3..6 {
        site.world.act(id, Action::Paid(None, None)).await.unwrap();
        site.work().await;
    }
    site.assert_ends_with(94_000, &[]).await;
    assert_phase(&site, 1..3, "sent").await;
}
