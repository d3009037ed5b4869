//! Which returns and rejections suspend a payee.

use super::*;
use crate::files::notify::News;
use crate::reasons;
use crate::workflow::returns::identification_of;

/// A site whose payout 1 is paid, with its file and order.
async fn paid() -> (Site, String, Order) {
    let site = Site::sepa("").await;
    let (file, order) = site.pay(1).await;
    site.world.act(1, Action::Paid(None, None)).await.unwrap();
    (site, file, order)
}

#[tokio::test(start_paused = true)]
async fn a_return_suspends_the_payee_unless_its_cause_passes() {
    for (code, reason, suspends) in [
        ("R02", "invalid_destination", true),
        ("R16", "account_blocked", true),
        ("R90", "sanctions", true),
        ("R23", "refused_by_payee", true),
        ("R06", "recalled", true),
        ("AC06", "account_blocked", true),
        ("AG01", "permanent", true),
        ("AM14", "limit_exceeded", true),
        ("RR04", "risk_review", true),
        ("ZZ99", "unspecified", true),
        ("", "unspecified", true),
        ("R01", "insufficient_funds", false),
        ("R18", "cutoff_missed", false),
        ("AB08", "rail_down", false),
        ("R24", "duplicate", false),
    ] {
        let (site, _, order) = paid().await;
        let (order, failure) = (identification_of(&order.id), reasons::failure(code, ""));
        let news = News::Returned(10_000, &failure);
        let phase = site.rail.notify(1, &order, news, &site.world.progress);
        assert_eq!(phase.await.unwrap(), "returned");
        assert_eq!(site.reason(1).await, Some(reason), "{code}");
        site.start(2, site.payment(2)).await;
        site.work().await;
        let expected = if suspends {
            ("failed", Some("payee_suspended"))
        } else {
            ("sent", None)
        };
        let next = (site.phase(2).await, site.reason(2).await);
        assert_eq!(next, expected, "{code}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_rejection_suspends_the_payee_only_if_it_is_about_the_payee() {
    for (code, suspends) in [
        ("AC04", true),
        ("AC06", true),
        ("MS02", true),
        ("FF01", false),
        ("AC02", false),
        ("MS03", false),
    ] {
        let (mut late, file, order) = paid().await;
        late.read(formats::rejection(&file, &order, code)).await;
        assert_eq!(late.phase(1).await, "returned");
        assert_eq!(late.suspension().await.is_some(), suspends, "{code}");

        let mut site = Site::sepa("").await;
        let (file, order) = site.pay(1).await;
        site.read(formats::rejection(&file, &order, code)).await;
        site.end_day().await;
        site.end_day().await;
        assert_eq!(site.phase(1).await, "failed", "{code}");
        assert_eq!(site.suspension().await.is_some(), suspends, "{code}");
    }
}

#[tokio::test(start_paused = true)]
async fn an_operators_return_suspends_the_payee_and_a_correction_does_not() {
    for (action, suspends) in [(Action::Returned(None), true), (Action::Unpaid, false)] {
        let (site, ..) = paid().await;
        sleep(Duration::from_secs(8 * DAY_S)).await;
        site.world.act(1, action).await.unwrap();
        assert_eq!(site.reason(1).await, Some("recorded_by_operator"));
        assert_eq!(site.suspension().await.is_some(), suspends);
    }
}

#[test]
fn every_spelling_of_an_account_has_one_suspension() {
    let keys = |account: &str, bank: &str| {
        let mut payment = payment(1, true);
        (payment.creditor.account, payment.creditor.bank) = (account.into(), bank.into());
        suspension::keys(payment.wallet(), &payment.creditor)
    };
    let [plain, released] = keys("555003", "021000021");
    assert_eq!(plain, released);
    for account in ["555-003", "555 003", "00555003", "555.003"] {
        assert_eq!(keys(account, "021-000-021")[0], plain, "{account}");
    }
    assert_ne!(keys("savings:555003", "021000021")[0], plain);
    assert_ne!(keys("555004", "021000021")[0], plain);
    assert_ne!(keys("555003", "011000015")[0], plain);
}
