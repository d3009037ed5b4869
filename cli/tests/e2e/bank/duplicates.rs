//! One deposit under several bank references.

use farthing_rails::cash::suspense;

use super::formats::{camt053, camt054, credit, entry, remitted};
use super::*;

impl Site {
    /// What a report adds to the wallet and to suspense.
    async fn booked(&self, rail: &FileRail, text: &str) -> (i128, i128) {
        let held = suspense::account("sepa", 978);
        let before = (self.wallet(SEPA).await, self.balance(held).await);
        assert_eq!(
            self.report(SEPA, rail, &ids::new().to_string(), text).await,
            0
        );
        (
            self.wallet(SEPA).await - before.0,
            self.balance(held).await - before.1,
        )
    }
}

fn deposit(reference: &str, cents: i64) -> String {
    credit(reference, cents, "978")
}

#[tokio::test]
async fn a_possible_duplicate_waits_in_suspense_and_equal_deposits_are_booked() {
    let site = Site::start().await;
    let rail = site.open(&site.rails(SEPA, "")).await;
    let details = [remitted(30, "978"), remitted(40, "978")].concat();
    for (case, entries, expected) in [
        ("first", vec![deposit("A", 100)], (100, 0)),
        (
            "side by side",
            vec![deposit("A", 100), deposit("B", 100)],
            (100, 0),
        ),
        ("new reference", vec![deposit("C", 100)], (0, 100)),
        (
            "next day",
            vec![deposit("D", 100).replace("10-05", "10-06")],
            (100, 0),
        ),
        ("no references", vec![deposit("", 7); 2], (0, 14)),
        ("same file again", vec![deposit("", 7); 2], (0, 0)),
        ("reference added", vec![deposit("E", 7)], (0, 7)),
        ("text cut off", vec![credit("F", 8, "97")], (0, 8)),
        ("text complete", vec![deposit("G", 8)], (0, 8)),
        ("batch", vec![entry("CRDT", "H", 70, &details)], (70, 0)),
        ("one of the batch", vec![deposit("I", 30)], (0, 30)),
        ("total", vec![entry("CRDT", "J", 50, "")], (0, 50)),
        (
            "its details",
            vec![deposit("K", 24), deposit("L", 26)],
            (0, 50),
        ),
        ("above the total", vec![deposit("M", 51)], (51, 0)),
    ] {
        assert_eq!(
            site.booked(&rail, &camt054(&entries.concat())).await,
            expected,
            "{case}"
        );
    }
}

#[tokio::test]
async fn a_change_of_format_credits_no_wallet_twice() {
    let site = Site::start().await;
    let rails = site.rails(SEPA, "");
    let (old, new) = (
        site.open(&rails).await,
        site.open(&rails.replace("camt.054", "camt.053")).await,
    );
    let on = |day: &str, reference: &str| deposit(reference, 100).replace("10-05", day);
    for (rail, text, expected) in [
        (&old, camt054(&on("10-05", "A")), (100, 0)),
        (&old, camt053(&on("10-05", "B")), (0, 0)),
        (&new, camt053(&on("10-05", "A")), (0, 0)),
        (&new, camt053(&on("10-07", "B")), (0, 100)),
        (&new, camt053(&on("10-12", "C")), (100, 0)),
        // A worker that still has the old setting.
        (&old, camt054(&on("10-13", "D")), (0, 100)),
    ] {
        assert_eq!(site.booked(rail, &text).await, expected, "{text}");
    }
}
