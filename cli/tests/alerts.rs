//! What operators are given to watch a cluster with speaks of figures that there are, and every alert has its page.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

fn text(path: &str) -> String {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(path);
    fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// The rules of the nodes and of every optional service.
fn rules() -> String {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("../deploy/prometheus");
    let mut rules = text("deploy/prometheus/alerts.yml");
    for entry in fs::read_dir(directory).unwrap() {
        let name = entry.unwrap().file_name().into_string().unwrap();
        if name.starts_with("alerts-") {
            rules.push_str(&text(&format!("deploy/prometheus/{name}")));
        }
    }
    rules
}

/// Names of figures in a text, without what a histogram adds to them.
fn figures(text: &str) -> BTreeSet<String> {
    let words =
        text.split(|character: char| !(character.is_ascii_alphanumeric() || character == '_'));
    let figures = words.filter(|word| word.starts_with("farthing_"));
    figures
        .map(|word| word.trim_end_matches("_bucket").to_owned())
        .collect()
}

#[test]
fn alerts_and_dashboards_speak_of_figures_that_there_are() {
    let known = figures(&text("docs/reference/metrics.md"));
    let dashboard = text("deploy/grafana/farthing.json");
    for (name, source) in [("rules", rules()), ("dashboard", dashboard)] {
        let used = figures(&source);
        assert!(used.len() > 8, "{name}: {used:?}");
        let unknown: Vec<_> = used.difference(&known).collect();
        assert!(unknown.is_empty(), "{name}: {unknown:?}");
    }
}

#[test]
fn every_alert_says_what_to_do() {
    let rules = rules();
    let alerts = rules
        .lines()
        .filter_map(|line| line.trim().strip_prefix("- alert: "));
    let page = text("docs/operating/alerts.md");
    let told = page.lines().filter_map(|line| line.strip_prefix("## "));
    let (alerts, told): (BTreeSet<_>, BTreeSet<_>) = (alerts.collect(), told.collect());
    assert!(alerts.len() > 8);
    assert_eq!(alerts, told);
}
