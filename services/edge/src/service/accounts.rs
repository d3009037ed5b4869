//! Resolves account names. Names are permanent, so the edge keeps them on disk and knows them during a partition.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use farthing_client::billing::AccountView;
use farthing_client::{AccountId, format_id, parse_id};
use farthing_ledger::billing::is_name;
use farthing_proto::convert::query::PAGE_MAX;
use farthing_proto::keys::derive;

use super::Handle;
use crate::error::Error;
use crate::store::{Account, Write};

const RECIPIENT_WAIT: Duration = Duration::from_secs(2);
/// An edge asks the ledger something more often than this.
const SILENT_AFTER: Duration = Duration::from_secs(6);

impl Handle {
    pub(crate) async fn account(&self, id_or_name: &str) -> Result<Option<Account>, Error> {
        if let Some(account) = self.shared.lookups.account(id_or_name)? {
            return Ok(Some(account));
        }
        let found = Box::pin(self.accounts(BTreeSet::from([id_or_name]))).await;
        Ok(found?.remove(id_or_name))
    }

    /// Whether the ledger has told this edge of the account.
    pub(crate) fn knows(&self, id: AccountId) -> Result<bool, Error> {
        Ok(self.shared.lookups.account(&format_id(id.0))?.is_some())
    }

    /// The recipient of a share of `payer`'s payment. The work is done, so without the ledger this assumes the id that its name derives.
    pub(crate) async fn recipient(
        &self,
        principal: &str,
        reference: &str,
        payer: &Account,
    ) -> Result<Option<Account>, Error> {
        let is_silent = self.shared.counts.silent_for() > SILENT_AFTER;
        let wait = if is_silent {
            Duration::ZERO
        } else {
            RECIPIENT_WAIT
        };
        match tokio::time::timeout(wait, self.account(reference)).await {
            Ok(Err(Error::Ledger(_))) | Err(_) => {}
            Ok(found) => return found,
        }
        let space = self
            .known_key_space(principal)?
            .filter(|_| is_name(reference));
        let derived = space.map(|space| derive(space.secret, b'a', "", reference));
        Ok(derived.or(parse_id(reference).ok()).map(|id| Account {
            id: AccountId(id),
            name: derived.map(|_| reference.to_owned()).unwrap_or_default(),
            ..payer.clone()
        }))
    }

    /// Those of these ids and names that exist, and that the edge's role may read.
    pub(crate) async fn accounts<'a>(
        &self,
        references: BTreeSet<&'a str>,
    ) -> Result<HashMap<&'a str, Account>, Error> {
        let (mut found, mut missing) = (HashMap::new(), Vec::new());
        for reference in references {
            if let Some(account) = self.shared.lookups.account(reference)? {
                found.insert(reference, account);
            } else if is_name(reference) || parse_id(reference).is_ok() {
                missing.push(reference);
            }
        }
        for chunk in missing.chunks(PAGE_MAX) {
            let views = self.shared.client.billing().accounts(chunk).await?;
            let mut writes = Vec::new();
            for (reference, view) in chunk.iter().zip(views) {
                if let Some(account) = view.and_then(facts) {
                    writes.push(Write::Account(account.clone()));
                    found.insert(*reference, account);
                }
            }
            self.shared.writer.write(writes).await?;
        }
        Ok(found)
    }
}

fn facts(view: AccountView) -> Option<Account> {
    let account = view.account?;
    Some(Account {
        id: AccountId(parse_id(&account.id).ok()?),
        ledger: account.ledger,
        scale: view.scale.try_into().ok()?,
        name: view.name,
    })
}
