//! Every entry about a payout is booked or listed.

use super::*;

#[tokio::test(start_paused = true)]
async fn a_debit_that_is_reversed_and_booked_again_is_one_payment() {
    let mut site = Site::sepa("").await;
    let (_, order) = site.pay(1).await;
    site.post(&[entry_for(&order, -10_000, Mark::None)]).await;
    site.post(&[entry_for(&order, 10_000, Mark::Reversal)])
        .await;
    site.assert_ends_with(90_000, &[10_000]).await;
    site.post(&[entry_for(&order, -10_000, Mark::None)]).await;
    site.assert_ends_with(90_000, &[]).await;
    // A second debit that comes back is no return of the payout.
    site.post(&[entry_for(&order, -10_000, Mark::None)]).await;
    site.assert_ends_with(90_000, &[-10_000]).await;
    site.post(&[entry_for(&order, 10_000, Mark::Return)]).await;
    site.assert_ends_with(90_000, &[]).await;
}

#[tokio::test(start_paused = true)]
async fn a_debit_for_a_rejected_file_is_an_exception_that_is_resolved_once() {
    let mut site = Site::sepa("").await;
    let (first, order) = site.pay(1).await;
    site.read(formats::rejection(&first, &order, "AM04")).await;
    let (second, _) = site.send().await;
    site.post(&[first, second].map(|file| Entry {
        file,
        ..credit(-10_000, "")
    }))
    .await;
    assert_eq!(site.exceptions().await, [-10_000]);
    site.assert_ends_with(90_000, &[-10_000]).await;
    let proof = site.proof().await;
    assert!(proof.alert.is_some());
    let resolve = || site.resolve(&proof.exceptions[0].id, Resolution::Account(AccountId(7)));
    let (one, other) = tokio::join!(resolve(), resolve());
    assert!(one.is_ok() != other.is_ok());
    site.assert_ends_with(80_000, &[]).await;
}

#[tokio::test(start_paused = true)]
async fn a_return_is_booked_after_a_restore_and_tell_paid() {
    let mut site = Site::sepa("").await;
    site.start(1, site.payment(1)).await;
    let backup = site.world.backup();
    let order = site.send().await.1.remove(0);
    site.world.restore(&backup);
    site.restart().await;
    site.world
        .act(1, Action::Paid(Some(RAIL), None))
        .await
        .unwrap();
    site.post(&[entry_for(&order, -10_000, Mark::None)]).await;
    site.assert_ends_with(90_000, &[]).await;
    site.post(&[entry_for(&order, 10_000, Mark::Return)]).await;
    site.assert_ends_with(100_000, &[]).await;
}

#[tokio::test(start_paused = true)]
async fn paid_unless_returned_needs_a_collected_file_and_no_rejection() {
    let mut site =
        Site::sepa("settings.paid_unless_returned = true\ncalendar.settlement.seconds = 7200")
            .await;
    let (late, duplicate) = (site.pay(1).await, site.pay(2).await);
    site.start(3, site.payment(3)).await;
    site.read(formats::rejection(&duplicate.0, &duplicate.1, "AM05"))
        .await;
    site.end_day().await;
    assert_eq!(
        [
            site.phase(1).await,
            site.phase(2).await,
            site.phase(3).await
        ],
        ["paid", "sent", "sent"]
    );
    site.read(formats::rejection(&late.0, &late.1, "NARR"))
        .await;
    site.assert_ends_with(90_000, &[10_000]).await;
    site.world.act(1, Action::Returned(None)).await.unwrap();
    site.assert_ends_with(100_000, &[]).await;
}

#[tokio::test(start_paused = true)]
async fn a_payout_that_no_statement_lists_becomes_an_exception() {
    let mut site = Site::sepa("").await;
    site.pay(1).await;
    site.world.act(1, Action::Paid(None, None)).await.unwrap();
    for _ in 0..6 {
        site.end_day().await;
        assert_eq!(site.proof().await.in_transit[0].amount.minor, 10_000);
    }
    site.assert_ends_with(90_000, &[10_000]).await;
}

#[tokio::test(start_paused = true)]
async fn a_charge_under_a_payouts_id_is_a_fee_and_so_is_its_reversal() {
    for (charge, refund) in [
        (Mark::None, Mark::Reversal),
        (Mark::Fee, Mark::Fee),
        (Mark::None, Mark::Return),
    ] {
        let mut site = Site::sepa("").await;
        let (_, order) = site.pay(1).await;
        site.post(&[
            entry_for(&order, -10_000, Mark::None),
            entry_for(&order, -35, charge),
        ])
        .await;
        site.assert_ends_with(90_000, &[]).await;
        assert_eq!(site.balance(books::fees_account(LEDGER).0), -35);
        site.post(&[entry_for(&order, 35, refund)]).await;
        site.assert_ends_with(90_000, &[]).await;
        assert_eq!(
            (
                site.phase(1).await,
                site.balance(books::fees_account(LEDGER).0)
            ),
            ("paid", 0)
        );
    }
}

#[tokio::test(start_paused = true)]
async fn a_configured_fee_is_counted_once() {
    let mut site = Site::sepa("currencies.EUR.fee = [{ fixed = 20 }]").await;
    let (_, order) = site.pay(1).await;
    site.post(&[entry_for(&order, -10_035, Mark::None)]).await;
    site.assert_ends_with(90_000, &[]).await;
    assert_eq!(site.balance(books::fees_account(LEDGER).0), -35);
}

#[tokio::test(start_paused = true)]
async fn fees_that_the_bank_never_charges_fail_the_proof() {
    let mut site = Site::sepa("currencies.EUR.fee = [{ fixed = 20 }]").await;
    // The bank charges the first payout's fee a quarter later, and never the second's.
    for (id, charged) in [(1, 0), (2, 20)] {
        let (_, order) = site.pay(id).await;
        site.post(&[entry_for(&order, -10_000 - charged, Mark::None)])
            .await;
        for _ in 0..120 {
            site.end_day().await;
        }
        let proof = site.proof().await;
        assert_eq!((proof.in_transit[0].amount.minor, proof.alert), (20, None));
    }
    for _ in 0..10 {
        site.end_day().await;
    }
    let proof = site.proof().await;
    let (alert, id) = (proof.alert.unwrap(), &proof.in_transit[0].id);
    assert!(alert.contains("0.20 EUR") && alert.contains(id), "{alert}");
    site.resolve(id, Resolution::Fee).await.unwrap();
    site.assert_ends_with(80_000, &[]).await;
    assert_eq!(site.proof().await.alert, None);
    assert_eq!(site.balance(books::fees_account(LEDGER).0), -20);
}

#[tokio::test(start_paused = true)]
async fn a_charge_that_the_ledger_keeps_rejecting_fails_the_proof() {
    let mut site = Site::sepa("").await;
    let flags =
        farthing_ledger::TransferFlags::PENDING.with(farthing_ledger::TransferFlags::CLOSING_DEBIT);
    assert!(site.apply(Transfer {
        flags,
        ..site.transfer(books::fees_account(LEDGER), EQUITY, 0)
    }));
    site.bank.post(Entry {
        mark: Mark::Fee,
        ..credit(-35, "")
    });
    for day in 1..=8 {
        site.bank.close_day();
        site.catch_up().await;
        for report in site.bank.reports() {
            site.deliver(report);
        }
        assert!(site.rail.read_reports(&site.world.progress).await.is_err());
        let proof = site.proof().await;
        assert_eq!(proof.in_transit[0].amount.minor, -35);
        assert_eq!(proof.alert.is_some(), day == 8, "{proof:#?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_return_is_booked_beside_an_unusable_notice_and_a_latin_1_byte() {
    let mut site = Site::new(0, true, "").await;
    let ((_, returned), (_, corrected)) = (site.pay(1).await, site.pay(2).await);
    let file = formats::nacha(&[(&corrected, "C13", ""), (&returned, "R03", "")]);
    let at = file.find("P1  ").unwrap();
    let mut bytes = file.into_bytes();
    bytes[at + 2] = 0xe9;
    site.read(bytes).await;
    assert_eq!(
        (site.phase(1).await, site.balance(7)),
        ("returned", 100_000)
    );
    assert!(
        quarantine::list_in(&*site.world.ledger).await.unwrap()[0]
            .reason
            .contains("C13")
    );
}

#[tokio::test(start_paused = true)]
async fn a_missing_statement_is_a_remainder_until_it_arrives() {
    let mut site = Site::sepa("").await;
    site.bank.post(credit(-4_200, "rent"));
    site.bank.close_day();
    let missing = site.bank.reports().pop().unwrap();
    site.end_day().await;
    assert_eq!(site.proof().await.remainder.unwrap().minor, -4_200);
    assert_eq!(lock(&site.world.progress).stuck, 1);
    site.read(missing.clone()).await;
    site.read(missing.replace("B1", "reissued")).await;
    site.assert_ends_with(100_000, &[-4_200]).await;
    sleep(Duration::from_secs(5 * DAY_S)).await;
    assert_eq!(site.proof().await.alert.unwrap(), "no statement for 6 days");
}

#[tokio::test(start_paused = true)]
async fn funding_matches_its_credit_in_either_order_or_by_hand() {
    let mut site = Site::sepa("").await;
    site.fund(5_000);
    site.post(&[credit(5_000, "")]).await;
    site.post(&[credit(7_000, "")]).await;
    site.assert_ends_with(100_000, &[7_000]).await;
    site.fund(7_000);
    site.assert_ends_with(100_000, &[]).await;
    site.fund(300);
    site.post(&[credit(100, ""), credit(200, "")]).await;
    site.end_day().await;
    let proof = site.proof().await;
    let others = [&proof.in_transit[0], &proof.exceptions[1]]
        .map(|item| farthing_client::parse_id(&item.id).unwrap());
    assert!(
        site.resolve(
            &proof.exceptions[0].id,
            Resolution::Match(others[..1].to_vec())
        )
        .await
        .is_err()
    );
    site.resolve(&proof.exceptions[0].id, Resolution::Match(others.to_vec()))
        .await
        .unwrap();
    site.assert_ends_with(100_000, &[]).await;
}

#[tokio::test(start_paused = true)]
async fn a_return_above_the_payout_refunds_the_payout() {
    let mut site = Site::sepa("").await;
    let (_, order) = site.pay(1).await;
    site.post(&[
        entry_for(&order, -10_000, Mark::None),
        entry_for(&order, 15_000, Mark::Return),
    ])
    .await;
    site.assert_ends_with(100_000, &[5_000]).await;
    assert_eq!(site.phase(1).await, "returned");
}
