//! What nodes and tools agree on about a restored archive.

/// With this file in its directory, a node refuses its clients' writes and expires nothing.
pub const READ_ONLY_FILE: &str = "READ_ONLY";
