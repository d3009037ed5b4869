//! Names, metadata, keyed transactions, refunds, overdrafts and payment streams: their commands and stored rows.
//!
//! The rows are records of [`NAMESPACE`], which no record write can reach. Commands travel in requests with a flag that only
//! a node sets. The rules are in `state/payment` and `state/billing`, and the byte layouts in `docs/internals/disk.md`.

mod command;
pub mod dated;
mod edge;
mod encoding;
mod freeze;
mod holds;
mod leg;
pub mod legacy;
mod notes;
mod rows;
mod share;
mod stream;
mod transaction;
mod usage;
pub mod wallet;

pub use command::{
    Command, Decoded, Name, OpenAccount, UpdateAccount, commands, decode, has_unknown_command,
};
pub use edge::{
    COST_SUFFIX, EdgeKind, EdgeTransaction, RESERVED_PAYEES_MAX, ReservedCredit, VOID_SUFFIX,
};
pub use freeze::Freeze;
pub use holds::{
    CLOSE_CODE, CLOSURE_ACCOUNT_CODE, FREEZE_CODE, HoldControl, closed_accounts, is_closing,
    marks_freeze,
};
pub use leg::{
    Capture, Close, Credit, Grant, Hold, Intent, Leg, LegKind, PaidShare, Pay, Planned, Refund,
    Route, Settle, Shortfall, UserData,
};
pub use notes::{
    DESCRIPTION_BYTES_MAX, METADATA_BYTES_MAX, METADATA_KEY_BYTES_MAX, METADATA_PAIRS_MAX,
    METADATA_VALUE_BYTES_MAX, Notes,
};
pub use rows::{
    AccountDetails, BillingEvent, DeclinedPayment, Outcome, Refunds, Row, Setup, TransactionDetails,
};
pub use share::proportion;
pub use share::{PERCENT_DECIMALS, PERCENT_WHOLE, SHARES_MAX, Share, ShareSize};
pub use stream::{
    RATE_DECIMALS, STREAM_CODE, Stream, StreamAction, StreamChange, StreamReceipt, StreamState,
};
pub use transaction::{ACCOUNT_UNUSABLE, Import, Transaction};
pub use usage::{
    QUANTIFIED_TRANSFERS_MAX, QUANTITIES_MAX, QUANTITY_MAX, QUANTITY_NAME_BYTES_MAX,
    USAGE_AGE_MAX_NS, Usage,
};

pub use crate::status::billing::BillingStatus;

/// The feature level that commands need.
pub const FEATURE_LEVEL: u16 = 2;
/// The feature level that a command with [`legacy::Options`] needs.
pub const OPTIONS_FEATURE_LEVEL: u16 = 3;
/// The feature level of typed legs, and of the rules that come with them.
pub const PAYMENTS_FEATURE_LEVEL: u16 = 5;
/// The record namespace of the rows.
pub const NAMESPACE: u32 = 0;
/// Legs of a transaction. Its id is a multiple of this, and its transfers count up from that id.
pub const LEGS_MAX: usize = 64;
/// Bytes of an idempotency key.
pub const KEY_BYTES_MAX: usize = 255;
/// Bytes of an account name.
pub const NAME_BYTES_MAX: usize = 255;

/// Whether `text` is a valid account name. No name can be mistaken for an id.
pub fn is_name(text: &str) -> bool {
    let looks_like_id = matches!(text.len(), 32 | 36)
        && text.bytes().all(|it| it.is_ascii_hexdigit() || it == b'-');
    text.len() <= NAME_BYTES_MAX
        && text.starts_with(|it: char| it.is_ascii_alphabetic())
        && text
            .bytes()
            .all(|it| it.is_ascii_alphanumeric() || b":_-.@+".contains(&it))
        && !looks_like_id
}
