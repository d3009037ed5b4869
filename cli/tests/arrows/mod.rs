//! Keeps the arrows of ARCHITECTURE.md true: which crate may import which, which features each build has,
//! and where the libraries that must stay behind one door may be named. It reads the sources, so that an arrow the
//! wrong way fails here and not in a review.
#![allow(clippy::unwrap_used)]

mod crates;
mod documents;
mod doors;
mod failpoints;
mod features;
mod planted;
mod source;

use std::path::{Path, PathBuf};

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .parent()
        .unwrap()
        .to_owned()
}

#[test]
fn crates_import_only_what_their_row_allows() {
    let wrong = crates::violations(&root());
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn the_harness_tries_every_failpoint_of_the_node() {
    let differences = failpoints::differences(&root());
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

#[test]
fn the_harness_hunts_every_planted_bug() {
    let differences = planted::differences(&root());
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

#[test]
fn libraries_stay_behind_their_doors() {
    let wrong = doors::violations(&source::read_tree(&root()));
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn documents_name_files_that_exist() {
    let wrong = documents::violations(&root());
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// With `autotests = false`, cargo ignores a test file that `tests/main.rs` does not declare.
#[test]
fn every_test_file_is_declared() {
    let sources = source::read_tree(&root());
    let mut checked = 0;
    for main in sources
        .iter()
        .filter(|it| it.path.ends_with("/tests/main.rs"))
    {
        let dir = main.path.trim_end_matches("main.rs");
        for path in sources.iter().filter_map(|it| it.path.strip_prefix(dir)) {
            let module = path.split(['/', '.']).next().unwrap();
            let is_declared = module == "main" || main.code.contains(&format!("mod {module};"));
            assert!(
                is_declared,
                "{dir}{path} never runs: add `mod {module};` to {}",
                main.path
            );
            checked += 1;
        }
    }
    assert!(checked > 100, "only {checked} test files were found");
}
