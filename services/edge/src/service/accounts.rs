//! Resolves account names. Names are permanent, so the edge keeps them on disk and knows them during a partition.

use std::collections::{BTreeSet, HashMap};

use farthing_client::billing::AccountView;
use farthing_client::{AccountId, parse_id};
use farthing_ledger::billing::is_name;
use farthing_proto::convert::query::PAGE_MAX;

use super::Handle;
use crate::error::Error;
use crate::store::{Account, Write};

impl Handle {
    pub(crate) async fn account(&self, id_or_name: &str) -> Result<Option<Account>, Error> {
        Ok(self
            .accounts(BTreeSet::from([id_or_name]))
            .await?
            .remove(id_or_name))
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
