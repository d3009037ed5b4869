//! What the tests that start real nodes share.

use std::path::{Path, PathBuf};

/// The node program of the same build, or the one that is named. A test without one fails: it would have tested nothing.
pub(crate) fn node_program() -> PathBuf {
    let named = std::env::var_os("FARTHING_NODE_BIN").map(PathBuf::from);
    let beside = Path::new(env!("CARGO_BIN_EXE_jepsen")).with_file_name("farthing-node");
    let program = named.unwrap_or(beside);
    assert!(
        program.exists(),
        "there is no {}: test with --workspace, which builds it, or name one in FARTHING_NODE_BIN",
        program.display()
    );
    program
}
