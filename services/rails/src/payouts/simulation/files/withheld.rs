//! An order that the bank holds back is not paid.

use super::*;

const TIMER: &str = "settings.paid_unless_returned = true\ncalendar.settlement.seconds = 7200";

/// The status of the file, of its batch and of its order.
type Levels<'a> = [&'a str; 3];

fn report(file: &str, order: &Order, minute: u8, [group, batch, own]: Levels<'_>) -> String {
    let listed = [(order, own)];
    let listed = if own.is_empty() { &[][..] } else { &listed };
    formats::statuses(file, minute, [group, batch], listed)
}

#[tokio::test(start_paused = true)]
async fn no_timer_pays_an_order_that_the_bank_holds_back() {
    let (pending, mismatch) = (Some("pending_at_bank"), Some("name_mismatch"));
    for (levels, reason) in [
        (["", "", "PDNG"], pending),
        (["ACTC", "", "ACWP"], pending),
        (["ACCP", "PDNG", ""], pending),
        (["RCVD", "", ""], pending),
        (["RVCM", "", ""], pending),
        (["", "", "NEW1"], pending),
        (["RVCM", "", "RVNM"], mismatch),
        (["RVCM", "", "RVMC"], mismatch),
        (["", "", "BLCK"], Some("blocked_by_bank")),
        (["ACTC", "", ""], None),
        (["PDNG", "ACSP", ""], None),
        (["PDNG", "", "ACCP"], None),
    ] {
        let mut site = Site::sepa(TIMER).await;
        let (file, order) = site.pay(1).await;
        site.read(report(&file, &order, 0, levels)).await;
        site.end_day().await;
        let is_flagged = reason.is_some() && reason != pending;
        let payout = site.world.payout(1).await.unwrap();
        let mut line = crate::workflow::schedule::ReportLine::default();
        line.add_payout(&payout);
        assert_eq!(line.reason, reason.filter(|_| is_flagged), "{levels:?}");
        assert_eq!(
            (
                site.phase(1).await,
                site.reason(1).await,
                payout.needs_operator(),
                site.suspension().await.is_some()
            ),
            (
                reason.map_or("paid", |_| "sent"),
                reason,
                is_flagged,
                is_flagged
            ),
            "{levels:?}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn the_newest_status_decides_in_whatever_order_reports_arrive() {
    for (earlier, later, phase) in [
        ("PDNG", "ACSP", "paid"),
        ("RVNM", "ACSP", "paid"),
        ("RCVD", "ACTC", "paid"),
        ("BLCK", "ACCC", "paid"),
        ("ACCP", "PDNG", "sent"),
        ("PDNG", "ACTC", "sent"),
        ("BLCK", "ACSP", "sent"),
        ("ACSC", "BLCK", "sent"),
    ] {
        for is_swapped in [false, true] {
            let mut site = Site::sepa(TIMER).await;
            let (file, order) = site.pay(1).await;
            site.work().await;
            let mut reports = [(1, earlier), (2, later)];
            reports.rotate_left(is_swapped.into());
            for (minute, status) in reports {
                site.deliver(report(&file, &order, minute, ["", "", status]));
            }
            site.end_day().await;
            let case = format!("{reports:?}");
            assert_eq!(site.phase(1).await, phase, "{case}");
            if earlier == "RVNM" {
                assert_eq!(site.suspension().await.unwrap().value.code, "RVNM");
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn the_timer_waits_for_the_reports_in_the_inbox() {
    let mut site = Site::sepa(TIMER).await;
    let (file, order) = site.pay(1).await;
    site.work().await;
    site.deliver(report(&file, &order, 0, ["", "", "PDNG"]));
    sleep(Duration::from_secs(4 * 3_600)).await;
    for entry in site.world.due() {
        site.carrier().carry(entry).await.unwrap();
    }
    site.work().await;
    assert_eq!(site.phase(1).await, "sent");
}

#[tokio::test(start_paused = true)]
async fn the_timer_waits_while_a_report_is_unreadable() {
    let mut site = Site::sepa(TIMER).await;
    let (file, order) = site.pay(1).await;
    let whole = report(&file, &order, 0, ["", "", "BLCK"]);
    site.read(&whole[..whole.len() - 30]).await;
    let name = format!("{:04}", site.delivered);
    site.end_day().await;
    assert_eq!(site.phase(1).await, "sent");

    let dismissed = crate::files::quarantine::dismiss_in(&*site.world.ledger, RAIL, &name);
    dismissed.await.unwrap();
    site.end_day().await;
    assert_eq!(site.phase(1).await, "paid");
}

#[tokio::test(start_paused = true)]
async fn a_rejection_stops_the_timer_in_latin_1_and_without_its_status() {
    for (old, new, phase) in [
        (
            "</Rsn>",
            "</Rsn><AddtlInf>Konto aufgel\u{f6}st</AddtlInf>",
            "failed",
        ),
        ("<TxSts>RJCT</TxSts>", "", "sent"),
    ] {
        let mut site = Site::sepa(TIMER).await;
        let (file, order) = site.pay(1).await;
        let text = formats::rejection(&file, &order, "AC04").replace(old, new);
        let (_, document) = text.split_once("<Document").unwrap();
        let text = format!("<?xml version='1.0' encoding='ISO-8859-1'?><Document{document}");
        site.read(Vec::from_iter(text.chars().map(|letter| letter as u8)))
            .await;
        site.end_day().await;
        site.end_day().await;
        assert_eq!(site.phase(1).await, phase);
    }
}

#[tokio::test(start_paused = true)]
async fn the_debit_of_a_blocked_order_is_an_exception_until_the_bank_releases_it() {
    let mut site = Site::sepa("").await;
    let (file, order) = site.pay(1).await;
    site.read(report(&file, &order, 1, ["", "", "BLCK"])).await;
    let mut resume = Chain::default();
    resume.delete(&site.suspension().await.unwrap());
    assert!(resume.commit(&*site.world.ledger).await.unwrap());

    site.post(&[entry_for(&order, -10_000, Mark::None)]).await;
    site.end_day().await;
    assert_eq!(site.phase(1).await, "sent");
    assert_eq!(site.exceptions().await, [-10_000]);
    assert!(site.suspension().await.is_none());

    site.read(report(&file, &order, 2, ["", "", "ACCC"])).await;
    site.assert_ends_with(90_000, &[]).await;
}

#[tokio::test(start_paused = true)]
async fn a_block_after_the_debit_disputes_the_payout() {
    let mut site = Site::sepa("").await;
    let (file, order) = site.pay(1).await;
    site.post(&[entry_for(&order, -10_000, Mark::None)]).await;
    site.read(report(&file, &order, 1, ["", "", "BLCK"])).await;
    assert_eq!(site.reason(1).await, Some("blocked_by_bank"));
    assert_eq!(site.exceptions().await, [10_000]);
    assert!(site.suspension().await.is_some());
}
