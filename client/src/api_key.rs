//! Clients that act as the principal of an API key.

use std::sync::Arc;

use farthing_proto::api_key;
use farthing_proto::error::{Reason, Refused};
use tonic::metadata::{AsciiMetadataValue, MetadataMap};

use crate::billing::Relay;
use crate::client::Client;
use crate::config::Builder;
use crate::error::Error;
use crate::transport::router::Router;

#[derive(Clone)]
pub(crate) struct ApiKey(AsciiMetadataValue);

impl ApiKey {
    /// Text that is not a header value becomes a key that [`ApiKey::check`] rejects.
    pub(crate) fn new(key: &str) -> Self {
        let mut value = key
            .parse::<AsciiMetadataValue>()
            .unwrap_or_else(|_| AsciiMetadataValue::from_static("malformed"));
        value.set_sensitive(true);
        Self(value)
    }

    pub(crate) fn check(&self) -> Result<(), Error> {
        match self.0.to_str().ok().and_then(api_key::id) {
            Some(_) => Ok(()),
            None => Err(Refused::new(Reason::Unauthenticated, "the API key is malformed").into()),
        }
    }

    pub(crate) fn as_str(&self) -> &str {
        self.0.to_str().unwrap_or_default()
    }

    pub(crate) fn stamp(&self, metadata: &mut MetadataMap) {
        metadata.insert(api_key::METADATA, self.0.clone());
    }
}

impl std::fmt::Debug for ApiKey {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("<redacted>")
    }
}

impl Client {
    /// A client with the same settings that sends `key` with every call and stream, and so has the roles, rate limit and
    /// idempotency keys of the key's principal. It has its own queues and connections, so keep one per key, or use a [`KeyPool`]. Must be called within a
    /// Tokio runtime.
    ///
    /// # Errors
    /// [`Reason::Unauthenticated`] if the key is malformed.
    pub fn with_api_key(&self, key: &str) -> Result<Client, Error> {
        Ok(Client::start(
            self.router().derived(self.config_with(key)?),
            None,
            None,
        ))
    }

    fn config_with(&self, key: &str) -> Result<Builder, Error> {
        let key = ApiKey::new(key);
        key.check()?;
        let mut config = self.router().config.clone();
        config.api_key = Some(key);
        config.cluster_id = self.cluster_id();
        config.deadline = self.deadline();
        Ok(config)
    }
}

/// Makes clients for many API keys. They share two sets of [`Builder::connections`] to the leader, and their transactions share
/// requests. Nodes still authenticate, authorise and rate-limit each key.
pub struct KeyPool {
    client: Client,
    relay: Arc<Relay>,
}

impl KeyPool {
    /// A pool with this client's certificate and settings. Its permissions are never used. Must be called within a Tokio runtime.
    #[must_use]
    pub fn new(client: &Client) -> Self {
        let mut config = client.router().config.clone();
        (config.cluster_id, config.deadline) = (client.cluster_id(), client.deadline());
        // Transactions have their own connections, so that large or cancelled reads cannot disturb them.
        let relay = Arc::new(Relay::new(client.router().derived(config.clone())));
        Self {
            client: Client::start(client.router().derived(config), None, None),
            relay,
        }
    }

    /// Like [`Client::with_api_key`], but it opens no connection and starts no task.
    ///
    /// # Errors
    /// [`Reason::Unauthenticated`] if the key is malformed.
    pub fn client(&self, key: &str) -> Result<Client, Error> {
        let router = Router::borrowing(self.client.router(), self.client.config_with(key)?);
        Ok(Client::start(router, Some(Arc::clone(&self.relay)), None))
    }
}
