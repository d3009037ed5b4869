//! Settlements that heal themselves: one payment out of the ledger, carried to its end whatever fails on the way.
//!
//! A payment is a record in the ledger, written in the same chain as the money it moves. [`Desk`] starts payments and changes their
//! course, [`Worker`]s carry them on, as many as you like, wherever they are; one that is killed leaves nothing behind that another
//! needs.
//!
//! - **Never twice**: what is about to be sent is written down first, under an id of its own. Another order is made only when that
//!   one was definitely rejected, returned or never transmitted.
//! - **Never lost**: the payer's money is reserved until the end is known, without a timeout.
//! - **Never the same again**: each class of failure leads to something that is done differently ([`heal`]); what helps is learned.
//!
//! It deliberately does not choose rails: a [`Chooser`] does. Start reading at [`steps`], which decides and does nothing; [`books`] has the
//! accounts.

pub mod books;
mod by_hand;
pub(crate) mod chain;
mod change;
mod chooser;
mod circumstances;
mod clock;
mod demand;
pub(crate) mod desk;
pub mod directory;
mod divide;
mod extension;
mod frozen;
mod funds;
pub mod heal;
mod held;
mod learned;
mod lessons;
pub(crate) mod moves;
mod open;
pub(crate) mod operator;
mod payment;
pub(crate) mod payout;
mod progress;
mod record;
mod reinitiation;
mod restore;
pub(crate) mod returns;
mod routed;
pub(crate) mod routing;
pub mod schedule;
pub(crate) mod select;
mod shared_lessons;
#[cfg(test)]
mod simulation;
pub(crate) mod state;
mod step;
pub mod steps;
pub(crate) mod store;
pub(crate) mod suspension;
#[cfg(test)]
mod tests;
pub(crate) mod text;
pub mod treasury;
mod unknown;
pub(crate) mod worker;

pub use self::chooser::{Chooser, Limits};
pub use self::circumstances::{Choice, Circumstances};
pub use self::clock::Clock;
pub use self::desk::{Desk, DeskError, Found, currency_of};
pub use self::directory::workflow_key;
pub use self::learned::learned;
pub use self::lessons::Lessons;
pub use self::open::Open;
pub use self::payment::{Payment, PaymentError, units_per_minor};
pub use self::progress::Progress;
pub use self::returns::key_of as order_key_of;
pub use self::routed::{Routed, Worth};
pub use self::routing::Routing;
pub use self::state::{Attempt, Note, Phase, Workflow};
pub use self::worker::{Config, TopUp, Worker};
