//! Backups of a cluster: its state as it was at some moments (bases), and the log behind them, in a directory or in object
//! storage. From both a restore reaches any change since the oldest base.
//!
//! ```text
//! bases/<log index>[.<revision>].json             a base: what it is, and its files; written last
//! files/<source>[.<revision>]/<crc32c>-<name>     its files; bases of one folder share those that have not changed
//! pending/<folder>_<log index>                    a base is being taken, or was interrupted; its files are not pruned
//! log/<first>-<last>-<sequence>-<timestamp>.zst   entries of the log, and the last change in them where it is known
//! archives/<last sequence>/                       old history that the nodes have pruned: `archive.json`, and a base as above
//! ```
//!
//! No object is ever overwritten, and a delete may be refused, so that a write-once bucket works like any other.
//!
//! A node says what the bytes are and is the only one who reads them again: this crate knows names, lengths and checksums. It
//! deliberately knows no node and no wire, only the SDK, and prints nothing. Start reading at [`follow()`], which keeps a backup up
//! to date, and [`fetch`], which brings back what a restore needs.

mod archive;
mod audit;
mod aws_profile;
mod base;
mod catalog;
mod check;
mod directory;
mod download;
mod error;
mod fetch;
mod folder;
mod follow;
mod gather;
mod history;
mod location;
mod manifest;
mod place;
mod probe;
mod prune;
mod retention;
mod take;

pub use audit::{archive_faults, require_archives, with_described};
pub use base::{Base, BaseFile};
pub use catalog::{Catalog, ColdBase, LogPart};
pub use check::{Findings, check};
pub use error::Error;
pub use fetch::{Fetched, Wanted, fetch};
pub use follow::{FollowOptions, Told, follow};
pub use history::Archive;
pub use place::Place;
pub use probe::probe;
pub use prune::{Pruned, prune};
pub use retention::Retention;
pub use take::{committed_index, take};
