//! The Rust SDK of Farthing: everything a program needs to move money through a cluster
//! without thinking about which node leads, what is in flight, or what a retry might do.
//!
//! It knows the ledger's types, the wire, and how to be a good client: it finds the leader
//! and follows it, gathers concurrent calls into few requests, keeps deadlines, and retries
//! with the same ids, so that nothing is ever applied twice. It deliberately does not know
//! how a node works, holds no state that must survive it, and never invents an outcome: when
//! it cannot know, it says [`Error::UnknownOutcome`].
//!
//! Start reading at [`Client`]; then [`TransferBuilder`] for one transfer, [`Request`] for
//! items of several kinds that succeed or fail together, [`Outcome`] for answers, [`Error`]
//! for what can go wrong, [`ids`] for identities; [`queries`] for what happened, [`events`]
//! for following what happens; [`settlement`] for posting later what is initiated now;
//! [`edge`] for answers in microseconds out of reserved funds.
//! [`billing`] adds account names, idempotency keys, refunds and reports, and [`payouts`] pays to bank accounts.
//!
//! ```no_run
//! use farthing_client::{Account, AccountId, Client, Decimal, Ledger, format_id, ids};
//!
//! # async fn example() -> Result<(), farthing_client::Error> {
//! // One node is enough to find the others. The folder holds the client's certificate.
//! // After `farthing cluster up --port 4001`.
//! let client = Client::builder().endpoint("127.0.0.1:4001").identity("farthing-data/certs/client-admin");
//! let client = client.connect().await?;
//!
//! // An asset with cents, and two accounts on it.
//! client.create_ledgers(&[Ledger::new(840, "USD", 2)]).await?;
//! let account = || Account { id: AccountId(ids::new()), ledger: 840, code: 1, ..Account::default() };
//! let (alice, bob) = (account(), account());
//! client.create_accounts(vec![alice, bob]).await?;
//!
//! // The id is made before anything is sent; sending again can never pay twice.
//! let payment = client
//!     .transfer()
//!     .debit(alice.id)
//!     .credit(bob.id)
//!     .amount(Decimal::new(12_50, 2))
//!     .ledger(840)
//!     .code(1);
//! println!("paying under id {}", format_id(payment.transfer_id().0));
//! let outcome = payment.send().await?;
//! // Sent again after an unknown outcome, it may answer `exists`: then it is paid.
//! assert!(outcome.is_success_or_exists(), "refused: {}", outcome.status);
//! # Ok(())
//! # }
//! ```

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
