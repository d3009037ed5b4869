//! Which bank account each rail pays from.

use std::collections::BTreeMap;

use farthing_client::Client;
use farthing_rails::cash::bank_accounts;
use farthing_rails::registry::Registry;

/// The name of each rail's bank account.
#[derive(Debug, Clone)]
pub(super) struct Banks(BTreeMap<String, String>);

impl Banks {
    /// The workers' records override the rails file. Names are only labels, so a caller that cannot read the records gets the file's.
    pub(super) async fn read(client: &Client, registry: &Registry) -> Self {
        let mut accounts = BTreeMap::new();
        for rail in &registry.rails {
            accounts.insert(rail.name.clone(), bank_accounts::name_of(rail).to_owned());
        }
        for account in bank_accounts::list(client).await.unwrap_or_default() {
            accounts.extend(
                account
                    .rails
                    .into_iter()
                    .map(|rail| (rail, account.name.clone())),
            );
        }
        Self(accounts)
    }

    pub(super) fn account_of<'a>(&'a self, rail: &'a str) -> &'a str {
        self.0.get(rail).map_or(rail, String::as_str)
    }

    pub(super) fn rails_of(&self, account: &str) -> Vec<&str> {
        self.0
            .keys()
            .map(String::as_str)
            .filter(|rail| self.account_of(rail) == account)
            .collect()
    }

    /// The names that ledger accounts may derive from. A rail may have had its own before it joined a bank account.
    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.0.values().chain(self.0.keys()).map(String::as_str)
    }
}
