//! The features that Cargo gives each build.

use std::collections::BTreeSet;
use std::process::Command;

/// Each crate of a build, as `NAME VERSION FEATURES`.
fn crates(flags: &str) -> BTreeSet<String> {
    let output = Command::new(env!("CARGO"))
        .current_dir(super::root())
        .args("tree --locked --offline --prefix none --format {p}|{f}".split(' '))
        .args(flags.split(' '))
        .output()
        .unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{errors}");
    let text = String::from_utf8(output.stdout).unwrap();
    let lines = text.lines().filter_map(|line| {
        let (package, features) = line.trim_end_matches(" (*)").split_once('|')?;
        let package = package.split(" (").next()?;
        Some(format!("{package} {features}"))
    });
    lines.collect()
}

fn name(line: &str) -> &str {
    line.split(' ').next().unwrap()
}

fn test_features(flags: &str) -> BTreeSet<String> {
    let lines = crates(&format!("--edges normal,build {flags}"));
    let features = lines.iter().flat_map(|line| line.split([' ', ',']));
    let is_for_tests = |feature: &&str| {
        [
            "failpoints",
            "planted",
            "simulation",
            "next-level",
            "test-util",
        ]
        .contains(feature)
    };
    features.filter(is_for_tests).map(str::to_owned).collect()
}

#[test]
fn no_release_has_a_test_feature() {
    for package in ["client", "node", "edge", "proofs"] {
        let found = test_features(&format!("-p farthing-{package}"));
        assert!(found.is_empty(), "farthing-{package} has {found:?}");
    }
    // A dependency of the NATS client, `tryhard`, asks for tokio's `test-util`. So the tuned node is built alone.
    let tuned = "-p farthing-cluster -p farthing-proofs -p farthing-edge";
    assert!(test_features(&format!("{tuned} --no-default-features")).is_empty());
    for flags in [tuned, "--workspace"] {
        assert_eq!(Vec::from_iter(test_features(flags)), ["test-util"]);
    }
    let everyday = test_features("-p farthing-everyday --features testing");
    assert_eq!(
        Vec::from_iter(everyday),
        ["failpoints", "planted", "simulation", "test-util"]
    );
}

#[test]
fn one_crate_is_built_with_the_features_of_the_whole_workspace() {
    let alone = crates("-p farthing-everyday --features testing");
    let mut whole = crates("--workspace --features farthing-everyday/testing");
    whole.retain(|line| name(line) != "farthing-cluster");
    let missing = Vec::from_iter(whole.difference(&alone));
    assert!(missing.is_empty(), "add to support/everyday: {missing:#?}");
}

#[test]
fn the_first_build_has_no_connectors_or_test_tools() {
    let built = crates(
        "--edges normal,build --no-default-features -p farthing-cluster -p farthing-node -p farthing-edge -p farthing-proofs",
    );
    let names = BTreeSet::from_iter(built.iter().map(|line| name(line)));
    assert!(names.contains("farthing-gateway"));
    for absent in [
        "rdkafka",
        "async-nats",
        "ssh2",
        "trycmd",
        "farthing-test-bank",
        "farthing-testkit",
    ] {
        assert!(!names.contains(absent), "`make up` compiles {absent}");
    }
}

#[test]
fn the_tool_and_the_node_are_installed_with_the_same_libraries() {
    let [tool, node] = ["cluster", "node"]
        .map(|package| crates(&format!("--edges normal,build -p farthing-{package}")));
    let shared = BTreeSet::from_iter(tool.iter().map(|line| name(line)));
    // Those that depend on tokio, and those that only the tool's connectors need more of.
    let known = "farthing-support farthing-tls hashbrown hyper-util regex-automata regex-syntax sync_wrapper tokio tokio-rustls tokio-stream tokio-util tower yasna";
    let differing = node.difference(&tool).filter(|line| {
        shared.contains(name(line)) && !known.split(' ').any(|known| known == name(line))
    });
    let differing = Vec::from_iter(differing);
    assert!(
        differing.is_empty(),
        "add the tool's features to support/features: {differing:#?}"
    );
}
