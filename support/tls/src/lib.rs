//! Who speaks over a connection: certificates, whom they name, and TLS for both ends.
//!
//! A certificate names its holder in a URI, `spiffe://CLUSTER-ID/node/1`, `.../client/alice` or `.../edge/berlin`
//! ([`Identity`]). Whoever speaks over TLS has a folder with what it shows and what it trusts ([`Credentials`]): a node has
//! one for each of its listeners, since clients and nodes have authorities of their own, and a client has one. The files may
//! be replaced at any time; new connections use them at once. Start reading at [`Acceptor`] for the end that listens, and at
//! [`Dialer`] for the one that calls.
//!
//! With the feature `authority` it makes certificates too: for the operator's tool and for tests, never in a node.
//!
//! It deliberately does not know what is said over a connection, nor who may ask for what.

mod acceptor;
#[cfg(feature = "authority")]
mod authority;
mod credentials;
mod dialer;
mod expiry;
mod guest;
mod identity;
mod revocation;
mod words;

pub use acceptor::{Acceptor, Whom};
#[cfg(feature = "authority")]
pub use authority::{Authority, AuthorityError, Issued, serial_in};
pub use credentials::{AUTHORITY, CERTIFICATE, Credentials, Error, KEY, REVOKED};
pub use dialer::{Dialer, EDGE_NAME, NODE_NAME};
pub use expiry::Expiry;
pub use guest::Guest;
pub use identity::{Identity, Principal, PrincipalError};
pub use tokio_rustls::Accept;
pub use tokio_rustls::server::TlsStream;
