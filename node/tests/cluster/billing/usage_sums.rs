//! Reports from stored sums equal those from a scan.

use std::time::UNIX_EPOCH;

use farthing_proto::usage_sums::{KEY, NAMESPACE};

use super::*;
use crate::support::{eventually, record};

const NS: u64 = 1_000_000_000;
/// 2026-11-02 00:00 UTC. Berlin and New York have changed their clocks in the nine days before.
const MIDNIGHT_S: u64 = 1_793_577_600;
const GROUPINGS: &str = r#"[{"metadata":[]},{"metadata":["model","team"],"spender":"key:"}]"#;

/// Calls with shares, credit and late usage, and refunds of some.
async fn use_service(admin: &Client, round: u64) {
    for call in 0..150 {
        let key = format!("call-{round}-{call}");
        let (model, team) = (["a", "b"][call % 2], ["x", "y", "z"][call % 3]);
        let hold = Transaction {
            spenders: vec![format!("key:{}", call % 2)],
            metadata: pairs(&[("model", model), ("team", team)][..1 + call % 5 / 3]),
            ..keyed(&key, [hold("wallet", "shop", "3")])
        };
        admin.book(hold).await;
        let cost = format!("{}.50", 1 + call % 11 / 3);
        let cost = shared(by_key(settle(&key, &cost)), &[("provider", "70%")]);
        let hours_ago = [0, 0, 10 + call as u64 % 19, 193][call % 4];
        let cost = Transaction {
            quantities: [("tokens".to_owned(), 5 + call as u64 * 37 % 900)].into(),
            used_at: (MIDNIGHT_S - hours_ago * 3_600 + 1_000) * NS * hours_ago.min(1),
            ..keyed(&format!("{key}:cost"), [cost])
        };
        let settled = admin.book(cost).await;
        if call % 7 == 0 {
            let refund = Transaction {
                quantities: [("tokens".to_owned(), 2)].into(),
                ..keyed(&format!("{key}:refund"), [refund(&settled[0], Some("1"))])
            };
            admin.book(refund).await;
        }
    }
}

fn requests() -> Vec<v1::ListUsageRequest> {
    let mut requests = Vec::new();
    for (period, time_zone, since) in [
        ("", "UTC", ""),
        ("day", "America/New_York", "2026-10-20"),
        ("day", "Europe/Berlin", ""),
        ("hour", "Asia/Kathmandu", "2026-11-01"),
        ("month", "Europe/Berlin", ""),
    ] {
        for variant in 0..8 {
            let is_divided = variant & 1 != 0;
            requests.push(v1::ListUsageRequest {
                accounts: Some(v1::ReportAccounts {
                    account: ["", "shop"][variant >> 2].into(),
                    group_by: v1::Grouping::Account.into(),
                    ..Default::default()
                }),
                range: Some(v1::ReportRange {
                    period: period.into(),
                    time_zone: time_zone.into(),
                    since: since.into(),
                    until: String::new(),
                }),
                metadata_keys: ["team".into(), "model".into()][..2 * usize::from(is_divided)]
                    .into(),
                spender_prefix: if is_divided { "key:" } else { "" }.into(),
                by_booking_time: variant & 2 != 0,
                only_paid_quantities: period == "month",
                ..Default::default()
            });
        }
    }
    requests
}

/// The rows from this page on, and how many stored rows they took.
async fn report(
    admin: &Client,
    request: &v1::ListUsageRequest,
    mut token: String,
    pages: usize,
) -> (Vec<v1::UsageRow>, u64, String) {
    let (mut rows, mut read) = (Vec::new(), 0);
    for _ in 0..pages {
        let page = Some(v1::PageRequest {
            size: 20,
            token,
            reversed: false,
        });
        let request = admin.request(v1::ListUsageRequest {
            page,
            ..request.clone()
        });
        let page = admin
            .books()
            .list_usage(request)
            .await
            .unwrap()
            .into_inner();
        // The last period ends now.
        rows.extend(
            page.rows
                .into_iter()
                .map(|row| v1::UsageRow { end: 0, ..row }),
        );
        (token, read) = (page.next_page_token, page.progress.unwrap().rows_read);
        if token.is_empty() {
            break;
        }
    }
    (rows, read, token)
}

async fn whole(admin: &Client, request: &v1::ListUsageRequest) -> (Vec<v1::UsageRow>, u64) {
    let (rows, read, _) = report(admin, request, String::new(), usize::MAX).await;
    (rows, read)
}

/// Declares the groupings, and waits until both reports of the shop read this many rows.
async fn declare(admin: &Client, groupings: &str, read: std::ops::Range<u64>) {
    admin
        .write_records(&[record(NAMESPACE, KEY, groupings.as_bytes())])
        .await
        .unwrap();
    for request in &requests()[4..6] {
        eventually("the sums", || async {
            read.contains(&whole(admin, request).await.1).then_some(())
        })
        .await;
    }
}

#[tokio::test]
async fn sums_equal_a_scan_with_refunds_late_usage_and_a_change_of_clocks() {
    let skew_ms =
        (MIDNIGHT_S + 60) as i64 * 1_000 - UNIX_EPOCH.elapsed().unwrap().as_millis() as i64;
    let cluster = Cluster::start_with(1, &[("--clock-skew-ms", &skew_ms.to_string())]);
    let admin = cluster.leader_client().await;
    admin.prepare_billing().await;
    assert_eq!(admin.open(named("provider")).await, "ok");
    admin
        .book(keyed("top-up", [pay("bank", "wallet", "9000")]))
        .await;
    admin
        .change_wallet("grant", "wallet", credit("700", "shop"))
        .await;

    // Two flushes add to the same rows. The third round is not flushed, so reports scan it.
    for round in 0..2 {
        use_service(&admin, round).await;
        admin.snapshot().await.unwrap();
        declare(&admin, GROUPINGS, 1..60).await;
    }
    use_service(&admin, 2).await;
    let mut summed = Vec::new();
    for request in requests() {
        summed.push(whole(&admin, &request).await);
    }
    let daily = &requests()[9];
    let (mut interrupted, _, token) = report(&admin, daily, String::new(), 1).await;
    assert!(!token.is_empty());

    declare(&admin, "[]", 1_000..9_000).await;
    for (request, (rows, read)) in requests().iter().zip(&summed) {
        let (scanned_rows, scanned) = whole(&admin, request).await;
        assert_eq!(*rows, scanned_rows, "{request:?}");
        assert!(
            !rows.is_empty() && *read < scanned * 2 / 3,
            "{read} of {scanned}: {request:?}"
        );
    }
    let days = Vec::from_iter(summed[12].0.iter().map(|row| row.period.as_str()));
    assert_eq!(days, ["2026-10-24", "2026-10-31", "2026-11-01"]);

    // Later pages leave out what was booked after the first, although the sums have it.
    use_service(&admin, 3).await;
    admin.snapshot().await.unwrap();
    declare(&admin, GROUPINGS, 1..60).await;
    interrupted.extend(report(&admin, daily, token, usize::MAX).await.0);
    assert_eq!(interrupted, summed[9].0);
}
