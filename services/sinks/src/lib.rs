//! Sinks: the event stream, delivered to where others read it.
//!
//! A [`Sink`] is a place that keeps events: a directory, a stream of NATS JetStream, a partition of Kafka, a receiver of
//! webhooks. It says how far it is ([`Sink::resume`]) and takes batches ([`Sink::deliver`]); that is all of it. One [`run`]
//! does the rest for all of them: it reads the stream behind what is there, gathers batches of bounded size, waits out what
//! passes, asks the sink again how far it is after every failure, and ends when somebody else has taken over.
//!
//! A sink resumes only from a position that this destination has confirmed, with every event before it. The evidence is in
//! the destination where possible, and otherwise in a ledger record that names the destination. Without evidence, the
//! sink delivers events again or stops. Every sink also saves the position that it has examined in a cursor, which holds
//! back archiving.
//!
//! The sinks for Kafka and NATS are in `farthing-brokers`.
//!
//! What is delivered are CloudEvents 1.0 ([`CloudEvent`]) around the JSON of exported histories, or of [`Decoded`] events.
//!
//! It deliberately knows no node and no wire, only the SDK, and prints nothing: progress goes to whoever calls. Start
//! reading at [`Sink`], then [`run`], then [`mod@file`] as the simplest sink. `docs/services/sinks.md` says what each promises.

mod backoff;
#[doc(hidden)]
pub mod cause;
#[doc(hidden)]
pub mod cloud_event;
mod decoded;
mod delivery;
mod error;
pub mod file;
#[doc(hidden)]
pub mod place;
mod progress;
#[doc(hidden)]
pub mod record;
mod run;
mod sink;
mod source;
pub mod webhook;

pub use cause::Cause;
pub use cloud_event::{CloudEvent, Origin};
pub use decoded::{Decoded, Selection};
pub use delivery::Delivery;
pub use error::Error;
pub use progress::Progress;
pub use run::{Options, run};
pub use sink::Sink;
pub use source::{Events, Source};

/// The most partitions of Kafka whose checkpoint fits in one ledger record.
pub const PARTITIONS_MAX: u8 = 250;
