//! The reference page is what the program says of itself.
#![allow(clippy::unwrap_used)]

use std::path::Path;

#[test]
fn the_pages_are_what_the_program_says() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/reference/cli.md");
    farthing_testkit::golden::check(path, farthing_cluster::cli::reference::page());
}
