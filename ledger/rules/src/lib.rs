//! The state machine of Farthing: one pure function, [`apply`], that turns a replicated entry into results and changes.
//!
//! It is deterministic by construction: equal state and equal entry bytes give equal results on every machine. For
//! that it deliberately knows no clock, no randomness, no I/O, no threads, no floats and no unordered iteration, and
//! it depends only on the standard library and the types of `farthing-ledger`.
//!
//! Where to start reading: [`state`] for `apply` and the one file per command behind it, and [`MemoryState`] for the smallest
//! state that works.
//!
//! ```
//! use farthing_ledger::{Account, AccountId, EntryBuilder, EntryReader, RequestBuilder};
//! use farthing_rules::{MemoryState, apply};
//!
//! let account = Account { id: AccountId(1), ledger: 700, code: 10, ..Account::default() };
//! let mut builder = EntryBuilder::new(1_000);
//! builder.push(&RequestBuilder::new(b"").accounts(&[account]).finish()?)?;
//! let bytes = builder.finish();
//!
//! let mut state = MemoryState::new();
//! let applied = apply(&state, &EntryReader::new(&bytes)?)?;
//! assert_eq!(applied.results[0].sections[0][0].status, 0);
//! state.absorb(&applied.changes);
//! assert_eq!(state.accounts().len(), 1);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

// A float, a silent cast or an unwrapped option has no business near money.
#![deny(
    clippy::float_arithmetic,
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss
)]
#![deny(clippy::cast_possible_wrap, clippy::unwrap_used, clippy::expect_used)]

pub mod invariants;
mod memory;
pub mod state;

pub use memory::MemoryState;
pub use state::{Applied, Applier, Broken, DecodedEntry, Due, Keys, Seen, View, apply};
