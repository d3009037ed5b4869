//! The wire of Farthing: protobuf messages, generated gRPC code, and everything
//! both ends must agree on beyond the messages.
//!
//! It knows the ledger's types and how they look on the wire. It deliberately does
//! not know how a node decides, where it stores, or how a client retries: nothing
//! here opens a connection, reads a clock or keeps state.
//!
//! Start reading at the `.proto` files under `proto/farthing/v1/`; then
//! - [`v1`]: the generated messages, clients and servers;
//! - [`packed`]: building and reading the packed form, the throughput path;
//! - [`convert`]: the typed form to and from the ledger's types, one file a message;
//! - [`codec`]: decoding, with lists that are counted first;
//! - [`error`]: stable reasons and the details of a refused call;
//! - [`metadata`]: the cluster id that travels with every call;
//! - [`limits`]: sizes both ends keep to;
//! - [`access`]: roles, and who has them, as they stand in records;
//! - [`audit`]: what was decided about calls, as it stands there.

pub mod access;
pub mod api_key;
// Shared by the node and the CLI.
#[doc(hidden)]
pub mod archive;
pub mod audit;
pub mod codec;
pub mod convert;
pub mod decoded;
pub mod error;
#[doc(hidden)]
pub mod history;
mod json;
#[doc(hidden)]
pub mod keys;
mod legs;
pub mod limits;
pub mod metadata;
pub mod packed;
pub mod resent;
pub mod services;
pub mod usage_sums;

mod generated {
    #![allow(missing_docs, unreachable_pub, rust_2018_idioms)]
    #![allow(clippy::all)]
    include!(concat!(env!("OUT_DIR"), "/farthing_all.rs"));
}

pub use generated::farthing::*;

/// The encoded `google.protobuf.FileDescriptorSet` of every service, for gRPC
/// reflection.
pub const FILE_DESCRIPTOR_SET: &[u8] =
    include_bytes!(concat!(env!("OUT_DIR"), "/farthing_descriptor.bin"));
