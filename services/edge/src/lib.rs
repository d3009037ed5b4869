//! Says yes or no to payments next to whoever pays, in microseconds, and never to more than the ledger has reserved for it.
//!
//! An [`Engine`] decides, out of allowances: funds of an account that a pending transfer keeps for this edge. What it accepts is on
//! this machine's disk before anybody hears of it, and reaches the ledger in a turn, one chain that gives the old reservation back,
//! makes the payments and reserves anew ([`Items`]). `docs/services/edge.md` says what that promises, and proves it.
//!
//! It is a client of the cluster and knows no node. Start reading at [`Engine`], which is pure and can be simulated; [`Service`] gives
//! it a disk, a clock and the ledger, [`serve`] a listener.

mod accepted;
mod allowance;
mod allowances;
mod answer;
mod call;
mod caps;
mod claims;
mod clock;
mod counts;
mod demand;
mod engine;
mod error;
mod finish;
mod funds;
mod history;
mod holds;
mod key;
mod lesson;
mod metrics;
mod note;
mod refusals;
mod replay;
mod risk;
mod scorer;
mod server;
mod service;
mod store;
mod suspense;
mod top_up;
mod turn;
mod unpaid;
mod warm_start;
mod window;

pub use accepted::Accepted;
pub use answer::{Answer, Refusal};
pub use call::{Call, Cost, Void};
pub use clock::{Moment, Now};
pub use engine::{Engine, Found, Keyed, Selected, Settings, Settlement};
pub use error::Error;
pub use farthing_client::edge::{AllowanceId, Cap, Right, RightLimits, Terms};
pub use finish::Astray;
pub use funds::{Grant, Spender, Wallet};

pub use lesson::Taught;
pub use metrics::registry as metrics_registry;
pub use replay::{Replayed, replay};
pub use risk::{PaymentTime, Risk};
pub use scorer::{Export, ExportedPayment, ScorerOptions};
pub use server::{Access, listen, serve};
pub use service::{Config, Handle, Labelled, Service, Settled};
pub use store::{Lost, StoreError};
pub use turn::{Items, Outcome, Record};
#[doc(hidden)]
pub use unpaid::{Attempt, UnpaidList};
pub use warm_start::WarmStart;
