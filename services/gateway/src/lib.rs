//! The HTTP/JSON API of Farthing. It translates requests into SDK calls that carry the caller's API key.
//!
//! It stores no ledger data and decides nothing about money or permissions: the nodes do. Start reading at `routes`, which lists
//! the operations. `api` derives both the router and the OpenAPI document from their signatures.

mod api;
mod cache;
mod input;
mod json;
mod keys;
mod ledger_ref;
mod observe;
mod original;
mod output;
mod problem;
mod quoted_keys;
mod routes;
mod scalars;
mod scoring;
mod server;
mod sessions;
mod tls;

pub use farthing_proto::api_key;

// The console signs people in with them.
#[doc(hidden)]
pub use keys::{KeyError, Keys};
pub use scoring::{ScoringRules, WhenDown};
pub use server::{Config, Error, Service};
pub use tls::TlsFiles;
