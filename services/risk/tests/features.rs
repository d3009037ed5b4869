//! Names of features outlast a version: models are made for them, and verdicts name them by their places.
#![allow(clippy::unwrap_used)]

use farthing_risk::{CONTEXT_FEATURES, FEATURES, FEATURES_V2, MEANINGS};

#[test]
fn the_training_scripts_have_the_same_names() {
    let names = include_str!("../training/farthing_risk_train/features.txt");
    assert!(names.lines().eq(FEATURES));
}

#[test]
fn the_reference_page_explains_each() {
    let page = include_str!("../../../docs/services/risk-features.md");
    for (at, name) in (FEATURES.len()..)
        .zip(CONTEXT_FEATURES)
        .chain(FEATURES_V2.into_iter().enumerate())
    {
        assert!(page.contains(&format!("| {at} | `{name}` |")), "{name}");
    }
    for (at, (name, meaning)) in FEATURES.iter().zip(MEANINGS).enumerate() {
        let row = format!("| {at} | `{name}` | {meaning} |");
        assert!(
            page.contains(&row),
            "docs/services/risk-features.md lacks this row:\n{row}"
        );
    }
}
