//! Names of features outlast a version: models are made for them, and verdicts name them by their places.
#![allow(clippy::unwrap_used)]

use farthing_risk::{FEATURES_V2, SPEND_FEATURES};

#[test]
fn the_reference_page_explains_each() {
    let page = include_str!("../../../docs/services/risk-features.md");
    for (at, name) in FEATURES_V2.into_iter().chain(SPEND_FEATURES).enumerate() {
        assert!(page.contains(&format!("| {at} | `{name}` |")), "{name}");
    }
}
