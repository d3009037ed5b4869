//! Payments decided at an edge: a process near whoever pays, which answers in microseconds out of funds that the ledger has reserved
//! for it.
//!
//! [`EdgeClient`] asks one and goes to the ledger where it cannot say yes. [`Terms`] say what is reserved and for what; a [`Right`] lets
//! others pay out of it. `docs/services/edge.md` says what is promised.
//!
//! ```no_run
//! # use farthing_client::*;
//! # async fn example(client: Client, alice: AccountId, shop: AccountId) -> Result<(), Error> {
//! let edge = client.edge("127.0.0.1:4001")?;
//! edge.allow(&edge::Terms::new(alice.0, 840, 50_00)).await?;
//! let payment = client.transfer().debit(alice).credit(shop).amount(25_u128).ledger(840).code(1);
//! match edge.pay(&payment).await? {
//!     edge::Paid::Here(decision) => println!("payment {} of this edge", decision.sequence),
//!     edge::Paid::ByTheLedger(outcome) => println!("{}", outcome.status),
//!     edge::Paid::Refused(decision) => println!("{:?}", decision.answer),
//! }
//! # Ok(())
//! # }
//! ```

mod assess;
mod client;
mod keyed;
mod lessons;
mod meter;
mod pay;
mod records;
mod right;
mod score;
pub mod scoring;
mod terms;
mod unpaid;

pub use assess::{ASSESSED_MAX, CONTEXT_FIELD_BYTES_MAX};
pub(crate) use client::Link;
pub use client::{Decision, EdgeClient, IN_DOUBT_HEADER};
pub use keyed::{Payment, Receipt, is_keyed_id, keyed_id};
pub use lessons::{Lesson, LessonRow, lesson_key, lesson_values, read_lessons, seed_key};
pub use pay::Paid;
pub use records::{
    ALLOWANCE_NAMESPACE, RecordValue, State, VerdictRow, caps_key, own_keys_key, read_verdicts,
    record_key, verdict_values,
};
pub use right::{RIGHT_BYTES_MAX, Right, RightError, RightLimits, RightScope};
pub use terms::{AllowanceId, Cap, Terms, TermsError, reserve_account, second_id};

pub use farthing_proto::edge::v1::{
    Advice, Allowance, Answer, Assessment, BookedPayment, LabelReply, NamedPayment, Outstanding,
    PaymentContext, ReportReply, Score, ScoreReason, SettleReply, StatusReply, Terms as WireTerms,
    UnpaidPage, UnpaidPayment,
};
