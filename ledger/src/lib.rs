//! The types that every part of Farthing shares: accounts, transfers, ledgers and records, their statuses, and their bytes.
//!
//! It depends on the standard library only. It does not know how entries are applied, replicated or stored, what the wire looks
//! like, or who the caller is: a principal is opaque bytes. The state machine is in `farthing-rules`.
//!
//! Where to start reading: [`Transfer`] and [`CreateTransferStatus`] for the model, and [`entry`] for the bytes that are replicated.

// A float, a silent cast or an unwrapped option has no business near money.
#![deny(
    clippy::float_arithmetic,
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss
)]
#![deny(clippy::cast_possible_wrap, clippy::unwrap_used, clippy::expect_used)]

mod account;
pub mod amount;
#[doc(hidden)]
pub mod archive;
pub mod billing;
mod bytes;
mod changes;
mod clock;
pub mod custody;
#[doc(hidden)]
pub mod edge;
pub mod entry;
mod event;
mod event_filter;
mod filter;
mod flags;
pub mod id_index;
mod ids;
mod ledger;
pub mod packed;
mod pending;
mod planted;
mod record;
mod result;
mod rows;
mod setting;
mod status;
mod transfer;

pub use account::{Account, AccountFlags, Balances};
pub use changes::{
    AccountChange, Changes, LedgerChange, NamespaceChange, PendingChange, RecordChange,
    SettingChange, TransferRow,
};
pub use clock::Clock;
pub use entry::{
    EntryBuilder, EntryError, EntryReader, Request, RequestBuilder, Section, SectionKind,
};
pub use event::{Event, EventBody, EventError};
pub use event_filter::{EventFilter, KIND_TRANSFER};
pub use filter::{AccountFilter, Order, Sides, TransferFilter};
pub use ids::{AccountId, TransferId};
pub use ledger::{Ledger, LedgerFlags, SCALE_MAX};
pub use pending::{Pending, PendingStatus};
#[cfg(feature = "planted")]
pub use planted::plant;
pub use planted::planted;
pub use record::{
    NAMESPACE_BYTES_MAX, NAMESPACE_ROWS_MAX, NamespaceTotals, RECORD_KEY_BYTES_MAX,
    RECORD_VALUE_BYTES_MAX, Record, RecordFlags, RecordItem, RecordKey, VERSION_ABSENT,
    VERSION_ANY,
};
pub use result::{ItemResult, RequestResults};
pub use rows::Rows;
pub use setting::{
    FEATURE_LEVEL_FIRST, FEATURE_LEVEL_MAX, POLICY_FEATURE_LEVEL, SETTING_FEATURE_LEVEL, Setting,
};
pub use status::{
    CreateAccountStatus, CreateLedgerStatus, CreateTransferStatus, SettingStatus, WriteRecordStatus,
};
pub use transfer::{Transfer, TransferFlags};

/// The highest timestamp there is, in ns: 2^63 - 1, in the year 2262.
pub const TIMESTAMP_MAX: u64 = (1 << 63) - 1;

/// The amount that means "all of it" or "as much as possible" where a rule says so.
pub const AMOUNT_MAX: u128 = u128::MAX;

/// Nanoseconds in a second: timeouts are in seconds, timestamps in nanoseconds.
pub const NS_PER_S: u64 = 1_000_000_000;
