//! The Rust SDK of Farthing: everything a program needs to move money through a cluster
//! without thinking about which node leads, what is in flight, or what a retry might do.
//!
//! It knows the ledger's types, the wire, and how to be a good client: it finds the leader
//! and follows it, gathers concurrent calls into few requests, keeps deadlines, and retries
//! with the same ids, so that nothing is ever applied twice. It deliberately does not know
//! how a node works, holds no state that must survive it, and never invents an outcome: when
//! it cannot know, it says [`Error::UnknownOutcome`].
//!
//! Most applications need only these methods of [`billing::Billing`]:
//!
//! | Task | Method |
//! |---|---|
//! | Open an account or a wallet | [`open_account`](billing::Billing::open_account) |
//! | Top up, charge, hold, settle or refund | [`transact`](billing::Billing::transact), with [`billing::Leg`]s |
//! | Read a wallet | [`wallet`](billing::Billing::wallet) |
//! | Find the result of a key | [`transaction`](billing::Billing::transaction) |
//!
//! ```no_run
//! use farthing_client::billing::{Leg, Money, NewAccount, Transaction};
//!
//! # async fn example(client: farthing_client::Client) -> Result<(), farthing_client::Error> {
//! let billing = client.billing();
//! let usd = billing.ledger_of("USD").await?;
//! billing.open_account(NewAccount::named("users:42", usd).prepaid()).await?;
//!
//! // Each key is applied at most once, so any of these calls can be repeated.
//! let hold = Leg::hold("users:42", "revenue", "0.01".parse::<Money>()?).timeout_s(300);
//! match billing.transact(Transaction::new("hold/1").leg(hold)).await {
//!     Err(error) if error.declined() == Some("exceeds_credits") => return Ok(()),
//!     held => held?,
//! };
//! let cost = Leg::settle_by_key("hold/1", "0.0042".parse::<Money>()?);
//! billing.transact(Transaction::new("settle/1").leg(cost)).await?;
//! # Ok(())
//! # }
//! ```
//!
//! [`Client::builder`] connects, [`Error`] says what can go wrong, and [`payouts`] pays to bank accounts.
//! The rest is for special needs: plain transfers with numeric ids ([`TransferBuilder`], [`Request`], [`Outcome`], [`ids`]),
//! their [`queries`], raw [`events`] and [`settlement`] worker, and payments at an [`edge`].

mod accounts;
mod admin;
pub mod amount;
mod api_key;
pub mod archives;
pub mod backup;
mod batch;
pub mod billing;
mod chain;
mod client;
mod config;
pub mod document;
pub mod edge;
mod error;
pub mod events;
mod history;
mod identity;
pub mod ids;
mod ledgers;
mod members;
mod outcome;
pub mod payouts;
pub mod places;
pub mod queries;
mod records;
mod request;
pub mod settlement;
mod trace;
mod transfer_builder;
mod transfers;
mod transport;
mod unary;

pub use admin::{Digest, VerifyStep};
pub use amount::{Amount, AmountError};
pub use chain::ChainOutcome;
pub use client::Client;
pub use config::Builder;
pub use error::Error;
pub use history::HistoryFile;
pub use outcome::{Outcome, Status};
pub use records::StoredRecord;
pub use request::{Request, Response, SectionOutcomes};
pub use transfer_builder::TransferBuilder;
pub use transfers::LookedUpTransfer;
// Shared with the sinks and the CLI; not part of the SDK's stable API.
#[doc(hidden)]
pub use transport::backoff::Backoff;

// Shared with the CLI and the console; not part of the SDK's stable API.
#[doc(hidden)]
pub use farthing_proto::convert;

pub use api_key::KeyPool;
pub use farthing_ledger::{
    AMOUNT_MAX, Account, AccountFilter, AccountFlags, AccountId, Balances, CreateAccountStatus,
    CreateLedgerStatus, CreateTransferStatus, Ledger, LedgerFlags, Order, Pending, PendingStatus,
    RecordFlags, RecordItem, RecordKey, Sides, Transfer, TransferFilter, TransferFlags, TransferId,
    VERSION_ABSENT, VERSION_ANY, WriteRecordStatus,
};
pub use farthing_proto::convert::consistency::Consistency;
pub use farthing_proto::convert::id::{format_id, parse_id};
pub use farthing_proto::error::{FieldError, Reason, Refused};
pub use farthing_proto::limits::ITEMS_MAX;
pub use farthing_proto::v1::{
    LedgerTotals, Member, MemberRole, Role, StatusReply, VerifyCheck, VerifyProgress, VerifyReport,
};
pub use farthing_proto::{access, audit, services};
pub use rust_decimal::Decimal;
pub use trace::TraceParent;
