//! The accounts that the roles of this edge's tenants let them credit. The edge stores them, and so applies them during a partition.

use std::time::Duration;

use super::Handle;
use crate::error::Error;
use crate::store::Write;

const ASKED_EVERY: Duration = Duration::from_secs(1);
/// How long a tenant's first payment waits for the ledger.
const FIRST_AWAITED: Duration = Duration::from_secs(2);

/// Prefixes of names. `None` if the client's role does not limit its payees, or if it has never had a role.
pub(crate) type Payees = Option<Vec<String>>;

impl Handle {
    async fn ask_payees(&self, principal: &str) -> Result<Payees, Error> {
        let shared = &self.shared;
        let reply = shared.client.billing().key_space_of(principal).await?;
        let payees = reply.has_payees.then_some(reply.payees);
        if shared.lookups.payees(principal)?.as_ref() != Some(&payees) {
            let write = Write::Payees(principal.to_owned(), payees.clone());
            shared.writer.write(vec![write]).await?;
        }
        Ok(payees)
    }

    /// A client whose role this edge has yet to read has no payees.
    pub(crate) async fn payees(&self, principal: &str) -> Result<Payees, Error> {
        if let Some(payees) = self.shared.lookups.payees(principal)? {
            return Ok(payees);
        }
        match tokio::time::timeout(FIRST_AWAITED, self.ask_payees(principal)).await {
            Ok(Err(Error::Ledger(_))) | Err(_) => Ok(Some(Vec::new())),
            Ok(asked) => asked,
        }
    }

    /// Notices changes of these clients' roles.
    pub(crate) async fn follow_payees(self, principals: Vec<String>) {
        while !principals.is_empty() {
            for principal in &principals {
                if let Err(error) = self.ask_payees(principal).await {
                    tracing::debug!(%error, principal, "cannot read a client's payees");
                }
            }
            tokio::time::sleep(ASKED_EVERY).await;
        }
    }
}
