//! How accounts usually pay and are paid, how unlike that a payment is, and what to do about it: decisions in microseconds that
//! can be explained and made again.
//!
//! [`Baselines`] learn from payments in their order and from labels that come later; [`Baselines::inputs`] gives the [`Inputs`] of a
//! payment. A [`Model`], compiled from an ONNX file, makes a probability of fraud out of them, a [`Policy`] chooses what costs least, and
//! the [`Verdict`] is 32 bytes that say what was decided, by which model and why. Equal inputs give equal bytes on every machine: for
//! that, logarithms are not the platform's, and sums are made in one order.
//!
//! It deliberately knows no clock, no randomness, no threads, no network and no files: times and seeds are inputs, and profiles are
//! written through [`std::io::Write`]. It takes the types of a transfer from the ledger and nothing else; the ledger never asks it.
//! Floats end here: what leaves for the log is integers.
//!
//! Where to start reading: `spending` and `v2` for what a score is made of, `payer` and `payee` for the profiles, `verdict` for what comes out;
//! `docs/services/risk.md` for users, with how well it tells fraud apart.
//!
//! ```
//! use farthing_ledger::AccountId;
//! use farthing_risk::{Baselines, Context, Decision, Model, Payment, Policy, Verdict};
//!
//! let model = Model::built_in();
//! let policy = Policy::default_for(&model).promoted().promoted();
//! let mut baselines = Baselines::new(1_000_000, 1_000_000, 7);
//! let context = Context::default();
//!
//! let mut payment = Payment {
//!     payer: AccountId(1),
//!     payee: AccountId(2),
//!     amount: 1_250,
//!     timestamp: 1_700_000_000_000_000_000,
//!     segment: 978,
//! };
//! for _ in 0..50 {
//!     baselines.learn(&payment, &context);
//!     payment.timestamp += 86_400_000_000_000;
//! }
//! payment.amount = 12_500;
//! let verdict = Verdict::of(&model, &policy, &baselines.inputs(&model, &payment, &context));
//! assert_ne!(verdict.effect, Decision::Allow);
//! assert_eq!(verdict.reasons[0].map(|reason| reason.name()), Some("amount_ratio"));
//! ```

mod baselines;
mod bytes;
mod context;
mod devices;
pub mod evaluation;
mod filter;
mod inputs;
mod math;
mod model;
mod moments;
mod onnx;
mod payee;
mod payer;
mod payment;
mod policy;
mod prior;
mod rows;
mod sparse;
mod spending;
mod store;
mod table;
mod unreported;
mod v2;
mod verdict;

pub use baselines::Baselines;
pub use bytes::PROFILE_BYTES;
pub use context::{Context, ContextText};
pub use inputs::Inputs;
pub use model::Model;
pub use moments::Moments;
pub use onnx::{FEATURES_KEY, MODEL_BYTES_MAX, ModelError};
pub use payee::PayeeProfile;
pub use payer::PayerProfile;
pub use payment::{Label, Payment, PaymentKind};
pub use policy::{Costs, Decision, MILLION, Policy, PolicyError, Stage};
pub use prior::Prior;
pub use spending::SPEND_FEATURES;
pub use store::{Frozen, StoreError};
pub use v2::features::{FEATURES_V2, FEATURES_V2_WITHOUT_CONTEXT, Features};
pub use verdict::{REASONS, Reason, VERDICT_BYTES, Verdict};
