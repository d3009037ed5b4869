//! Backups of a cluster: its state as it was at some moments (bases), and the log behind them, in a directory or in object
//! storage. From both a restore reaches any change since the oldest base.
//!
//! ```text
//! bases/<log index>.json                          a base: what it is, and its files; written last
//! files/<source>/<crc32c>-<name>                  its files; bases of one source share those that have not changed
//! pending/<source>                                a base is being taken, or was interrupted; its files are not pruned
//! log/<first>-<last>-<sequence>-<timestamp>.zst   entries of the log, and the last change in them where it is known
//! archives/<last sequence>/                       old history that the nodes have pruned: `archive.json`, and a base as above
//! ```
//!
//! A node says what the bytes are and is the only one who reads them again: this crate knows names, lengths and checksums. It
//! deliberately knows no node and no wire, only the SDK, and prints nothing. Start reading at [`follow()`], which keeps a backup up
//! to date, and [`fetch`], which brings back what a restore needs.

mod archive;
mod aws_profile;
mod base;
mod catalog;
mod check;
mod download;
mod error;
mod fetch;
mod follow;
mod gather;
mod history;
mod manifest;
mod place;
mod prune;
mod take;

pub use base::{Base, BaseFile};
pub use catalog::{Catalog, LogPart};
pub use check::{Findings, check};
pub use error::Error;
pub use fetch::{Fetched, Wanted, fetch};
pub use follow::{FollowOptions, Told, follow, follow_with};
pub use history::Archive;
pub use place::Place;
pub use prune::{Pruned, Retention, prune, prune_with};
pub use take::take;
