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
//! | Bill a call whose cost is known only afterwards | [`meter`](billing::Billing::meter) |
//! | Top up, charge, hold, settle or refund | [`transact`](billing::Billing::transact), with [`billing::Leg`]s |
//! | Read a wallet | [`wallet`](billing::Billing::wallet) |
//! | Find the result of a key | [`transaction`](billing::Billing::transaction) |
//!
//! ```no_run
//! use farthing_client::billing::{Meter, Money, NewAccount};
//!
//! # async fn example(client: farthing_client::Client) -> Result<(), farthing_client::Error> {
//! let billing = client.billing();
//! let usd = billing.ledger_of("USD").await?;
//! billing.open_account(NewAccount::named("users:42", usd).prepaid()).await?;
//!
//! // This holds the estimate, and fails if the wallet cannot cover it or the key was used.
//! let mut call = billing.meter(Meter::new("call-1", "users:42", "revenue", "0.01".parse::<Money>()?)).await?;
//! // Run the work here. If it fails or is cancelled, dropping `call` releases the hold.
//! call.charge("0.0042".parse::<Money>()?, &[("input_tokens", 12)])?;
//! call.finish().await?;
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
pub use farthing_proto::{access, audit, services, usage_sums};
pub use rust_decimal::Decimal;
pub use trace::TraceParent;
