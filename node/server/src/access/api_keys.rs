//! Authenticates calls that carry an API key.

use std::time::Instant;

use farthing_ledger::RecordKey;
use farthing_proto::access::NAMESPACE;
use farthing_proto::api_key::{self, RECORD_PREFIX, StoredKey};
use farthing_proto::convert::consistency::Consistency;
use farthing_proto::error::{Reason, Refused};
use farthing_tls::Principal;

use super::super::context::storage_failed;
use super::{Access, FIRST, READ_MAX};

impl Access {
    pub(crate) fn api_key(&self) -> Option<&str> {
        self.api_key.as_deref()
    }

    pub(crate) fn has_api_key(&self) -> bool {
        self.api_key.is_some()
    }

    /// The principal of the call's key; `None` without a key.
    pub(super) async fn key_owner(&self) -> Result<Option<Principal>, Refused> {
        let Some(key) = &self.api_key else {
            return Ok(None);
        };
        let invalid = || {
            Refused::new(
                Reason::Unauthenticated,
                "the API key is invalid or was revoked",
            )
        };
        let name = format!("{RECORD_PREFIX}{}", api_key::id(key).ok_or_else(invalid)?);
        let name = RecordKey::new(NAMESPACE, name.as_bytes()).ok_or_else(invalid)?;
        self.context.require_fresh().await?;
        // This node may not have applied a new key yet.
        for consistency in [Consistency::Stale, Consistency::Linearizable] {
            let reader = self
                .context
                .reader(consistency, Instant::now() + READ_MAX)
                .await?;
            if let Some(record) = reader
                .record(&name)
                .map_err(|error| storage_failed(self.context.storage(), &error))?
            {
                let stored = StoredKey::read(&record.value).filter(|it| it.matches(key));
                let owner = stored.and_then(|it| it.principal.parse().ok());
                return owner
                    .filter(|it| matches!(it, Principal::Client(name) if name != FIRST))
                    .map(Some)
                    .ok_or_else(invalid);
            }
        }
        Err(invalid())
    }
}
