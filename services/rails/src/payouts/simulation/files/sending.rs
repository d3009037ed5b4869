//! Each order reaches the bank in one file, on time and for the right payee.

use super::*;

#[tokio::test(start_paused = true)]
async fn a_server_that_takes_files_on_close_gets_one() {
    let mut site = Site::sepa("settings.paid_unless_returned = true").await;
    lock(&site.directories).takes_on_close = true;
    let (_, order) = site.pay(1).await;
    for _ in 0..3 {
        site.end_day().await;
    }
    assert!(site.take(&["out", "taken"]).is_empty());
    assert!(site.world.payout(1).await.unwrap().needs_operator());
    site.post(&[entry_for(&order, -10_000, Mark::None)]).await;
    site.assert_ends_with(90_000, &[]).await;
}

#[tokio::test(start_paused = true)]
async fn a_payout_is_not_unpaid_while_its_file_can_be_collected() {
    for restores in [false, true] {
        let mut site = Site::sepa("").await;
        site.start(1, site.payment(1)).await;
        let backup = site.world.backup();
        site.work().await;
        if restores {
            site.world.restore(&backup);
            assert!(site.tell_unpaid(1).await.is_err());
            site.restart().await;
        }
        site.work().await;
        let error = site.tell_unpaid(1).await.unwrap_err().to_string();
        assert!(error.contains("can still be collected"), "{error}");
        assert!(site.world.act(1, Action::Retry).await.is_err());
        // The operator deletes it.
        assert_eq!(site.take(&["out"]).len(), 1);
        site.work().await;
        site.tell_unpaid(1).await.unwrap();
        site.world.act(1, Action::Retry).await.unwrap();
        site.send().await;
    }
}

#[tokio::test(start_paused = true)]
async fn the_documented_calendar_sends_a_default_payout_on_any_day() {
    let calendar = "calendar = { zone = 'Europe/Amsterdam', cut_offs = ['11:00', '15:30'], settlement = { business_days = 1 } }";
    // Tuesday morning, Friday evening, and the evening before Good Friday.
    for (hours, waits) in [(0, 2..4), (3 * 24 + 12, 62..64), (30 * 24 + 12, 109..111)] {
        let site = Site::sepa(calendar).await;
        sleep(Duration::from_secs(hours * 3_600)).await;
        let started = site.world.now_ms();
        site.start(1, site.payment(1)).await;
        while site.take(&["out"]).is_empty() {
            site.work().await;
            assert_eq!(site.phase(1).await, "sent");
            assert!(!site.world.payout(1).await.unwrap().needs_operator());
        }
        let waited = (site.world.now_ms() - started) / 3_600_000;
        assert!(waits.contains(&waited), "{waited} hours");
    }
}

#[tokio::test(start_paused = true)]
async fn a_correction_applies_only_to_its_payer_and_payee() {
    let mut site = Site::new(0, true, "").await;
    let (_, order) = site.pay(1).await;
    site.read(formats::nacha(&[(&order, "C01", "777")])).await;
    for (id, payer, payee, number) in [
        (2, 7, 1, "777"),
        (3, 8, 1, "12345678"),
        (4, 7, 9, "12345678"),
    ] {
        site.start(
            id,
            Payment {
                account: AccountId(payer),
                ..site.payment(payee)
            },
        )
        .await;
        assert_eq!(site.send().await.1[0].text[12..29].trim(), number);
    }
}

#[tokio::test(start_paused = true)]
async fn a_correction_of_release_0_2_keeps_applying_to_its_own_payee() {
    use sha2::Digest as _;
    let site = Site::new(0, true, "").await;
    site.pay(1).await;
    let key = sha2::Sha256::digest(["payee", "021000021", "12345678"].join("\0"));
    let since = site.world.payout(1).await.unwrap().workflow.since;
    let old = serde_json::json!({"change": {"account": "777"}, "since": since});
    site.world.overwrite(
        (u32::from_be_bytes([0x18, 0, key[0] & 0xf, key[1]]), &key),
        old.to_string().as_bytes(),
    );
    for (id, payer, number) in [(2, 8, "12345678"), (3, 7, "777")] {
        site.start(
            id,
            Payment {
                account: AccountId(payer),
                ..site.payment(1)
            },
        )
        .await;
        assert_eq!(site.send().await.1[0].text[12..29].trim(), number);
    }
}
