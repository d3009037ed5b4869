//! The ledger's record of which rail pays from which bank account. Commands and old payouts have no rails file to ask.

pub(crate) mod position;
pub(crate) mod settings;

use std::collections::{BTreeMap, BTreeSet};

use farthing_client::{AccountId, Client, Transfer, TransferFlags, TransferId};
use serde::{Deserialize, Serialize};

use self::settings::name_of;
use super::Head;
use crate::files::Error;
use crate::files::records::{Chain, Key, Stored, load_all, load_or_new, update};
use crate::files::store::FileStore;
use crate::order::Party;
use crate::registry::{Kind, Rail, Registry};
use crate::workflow::books::{owed_account, rail_account};
use crate::workflow::moves::MOVE_CODE;
use crate::workflow::store::{Cluster, Store};
use crate::workflow::units_per_minor;

const REGISTER_ATTEMPTS_MAX: u32 = 10;

/// An account at a bank or a partner.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct BankAccount {
    /// Its name.
    pub name: String,
    /// The rails that pay or have paid from it.
    pub rails: BTreeSet<String>,
    /// Its holder, number and bank, if a rail's settings give them.
    pub party: Option<Party>,
    /// All its rails are simulated, so no bank holds it.
    pub is_simulated: bool,
}

/// The bank account of each rail that pays from one with another name.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Sharing(BTreeMap<String, String>);

fn names_key() -> Key {
    Key::hashed(&["bank accounts"])
}

fn account_key(name: &str) -> Key {
    Key::hashed(&["bank account", name])
}

impl Sharing {
    async fn stored(store: &dyn Store) -> Result<Stored<Self>, farthing_client::Error> {
        load_or_new(store, Key::hashed(&["shared rails"])).await
    }

    pub(crate) async fn load(store: &dyn Store) -> Result<Self, farthing_client::Error> {
        Ok(Self::stored(store).await?.value)
    }

    pub(crate) fn account_of<'a>(&'a self, rail: &'a str) -> &'a str {
        self.0.get(rail).map_or(rail, String::as_str)
    }

    /// The account's own name, and then those of its other rails.
    pub(crate) fn names(&self, account: &str) -> Vec<String> {
        let rails = self
            .0
            .iter()
            .filter(|(_, name)| *name == account)
            .map(|(rail, _)| rail.clone());
        std::iter::once(account.to_owned()).chain(rails).collect()
    }

    /// Replaces the ledger accounts that derive from a rail's name with those of its bank account.
    pub(crate) fn redirect(&self, transfer: &mut Transfer) {
        let kinds: [fn(&str, u32) -> AccountId; 2] = [rail_account, owed_account];
        for (rail, name) in &self.0 {
            for account in kinds {
                for side in [
                    &mut transfer.debit_account_id,
                    &mut transfer.credit_account_id,
                ] {
                    if *side == account(rail, transfer.ledger) {
                        *side = account(name, transfer.ledger);
                    }
                }
            }
        }
    }

    /// Why a rail cannot start to pay from this bank account.
    async fn obstacle(
        &self,
        store: &dyn Store,
        rail: &str,
        name: &str,
    ) -> Result<Option<String>, Error> {
        let current = self.account_of(rail);
        if self.names(current).len() > 1 {
            return Ok(Some(format!(
                "its payouts are booked to bank account {current}: set bank_account = \"{current}\", or give the rail a new name"
            )));
        }
        if let Some(other) = self.0.get(name) {
            return Ok(Some(format!(
                "that is a rail of bank account {other}: set bank_account = \"{other}\""
            )));
        }
        // A younger cash book would book the charges of earlier statements again.
        let age = |head: Head| (head.statements.day == 0, head.since);
        let (ours, theirs) = (
            Head::load(store, rail).await?.map(age),
            Head::load(store, name).await?.map(age),
        );
        Ok(ours.filter(|ours| theirs.is_none_or(|theirs| *ours < theirs)).map(|_| {
            format!("it has the older cash book, which names the account: set bank_account = \"{rail}\" on all its rails")
        }))
    }
}

/// Repeats idempotent writes. After a failover, the SDK cannot tell who created an existing record.
pub(crate) async fn repeated<F: Future<Output = Result<(), Error>>>(
    writes: impl Fn() -> F,
) -> Result<(), Error> {
    for _ in 1..REGISTER_ATTEMPTS_MAX {
        match writes().await {
            Err(Error::Conflict | Error::Client(farthing_client::Error::UnknownOutcome { .. })) => {
            }
            result => return result,
        }
    }
    writes().await
}

/// With `is_leading`, the rail's account number replaces the recorded one.
pub(crate) async fn register_rail(
    store: &dyn Store,
    rail: &Rail,
    is_leading: bool,
) -> Result<(), Error> {
    settings::check_name(rail)?;
    let (name, mut sharing) = (name_of(rail), Sharing::stored(store).await?);
    if sharing.value.account_of(&rail.name) != name {
        if let Some(problem) = sharing.value.obstacle(store, &rail.name, name).await? {
            return Err(Error::Settings(format!(
                "rail {} cannot use bank account {name}: {problem}",
                rail.name
            )));
        }
        sharing.value.0.insert(rail.name.clone(), name.to_owned());
        let mut chain = Chain::default();
        chain.put(&sharing);
        if !chain.commit(store).await? {
            return Err(Error::Conflict);
        }
    }
    update(store, account_key(name), |account: &mut BankAccount| {
        name.clone_into(&mut account.name);
        account.is_simulated =
            rail.adapter == Kind::Simulated && (account.is_simulated || account.rails.is_empty());
        account.rails.insert(rail.name.clone());
        if is_leading || account.party.is_none() {
            account.party = settings::party(rail);
        }
    })
    .await?;
    update(store, names_key(), |names: &mut BTreeSet<String>| {
        names.remove(&rail.name);
        names.insert(name.to_owned());
    })
    .await?;
    Ok(())
}

/// Records the bank accounts of these rails. Call it before a worker starts.
///
/// # Errors
/// [`Error::Settings`] says what to change.
pub async fn register(client: &Client, registry: &Registry) -> Result<(), Error> {
    register_in(&Cluster::new(client), registry).await
}

pub(crate) async fn register_in(store: &dyn FileStore, registry: &Registry) -> Result<(), Error> {
    let mut rails = settings::complete(registry)?.rails;
    // Every US rail can pay to a routing number, and ACH cannot pay to a BIC.
    rails.sort_by_key(|rail| (settings::party(rail).is_none(), rail.adapter != Kind::Ach));
    let mut seen = BTreeSet::new();
    for rail in &rails {
        let is_leading = seen.insert(name_of(rail));
        repeated(|| register_rail(store, rail, is_leading)).await?;
    }
    Ok(())
}

/// The bank accounts that workers have registered, by name.
///
/// # Errors
/// When a call fails.
pub async fn list(client: &Client) -> Result<Vec<BankAccount>, Error> {
    list_in(&Cluster::new(client)).await
}

pub(crate) async fn list_in(store: &dyn FileStore) -> Result<Vec<BankAccount>, Error> {
    let names = load_or_new::<BTreeSet<String>>(store, names_key())
        .await?
        .value;
    let keys: Vec<_> = names.iter().map(|name| account_key(name)).collect();
    Ok(load_all(store, &keys)
        .await?
        .into_iter()
        .flatten()
        .map(|found| found.value)
        .collect())
}

/// The name of a rail's bank account. Any other name is returned as it is.
///
/// # Errors
/// When a call fails.
pub async fn resolve(client: &Client, name: &str) -> Result<String, Error> {
    resolve_in(&Cluster::new(client), name).await
}

pub(crate) async fn resolve_in(store: &dyn FileStore, name: &str) -> Result<String, Error> {
    Ok(Sharing::load(store).await?.account_of(name).to_owned())
}

/// The bank accounts that have a file rail in use.
pub(crate) async fn with_books(store: &dyn FileStore) -> Result<BTreeSet<String>, Error> {
    let (sharing, rails) = (
        Sharing::load(store).await?,
        crate::files::collection::rails(store).await?,
    );
    Ok(rails
        .iter()
        .map(|rail| sharing.account_of(rail).to_owned())
        .collect())
}

/// Moves to each bank account what is in the ledger accounts that its rails had before they joined it. Workers repeat this, because
/// a rejected order or an old funding script can still put money there.
pub(crate) async fn consolidate(store: &dyn FileStore) -> Result<(), farthing_client::Error> {
    for (rail, name) in Sharing::load(store).await?.0 {
        for ledger in store.ledgers().await? {
            let unit = ledger
                .currency()
                .and_then(|code| units_per_minor(code.parse().ok()?, ledger.scale));
            let Some((former, unit)) = store
                .account(rail_account(&rail, ledger.ledger))
                .await?
                .zip(unit)
            else {
                continue;
            };
            let free = former
                .debits_posted
                .saturating_sub(former.credits_posted + former.credits_pending);
            let transfer = Transfer {
                id: TransferId(store.new_id()),
                debit_account_id: rail_account(&name, ledger.ledger),
                credit_account_id: former.id,
                amount: free - free % u128::from(unit),
                ledger: ledger.ledger,
                code: MOVE_CODE,
                // Of two workers, the second moves nothing.
                flags: TransferFlags::BALANCING_CREDIT,
                ..Transfer::default()
            };
            if transfer.amount > 0 {
                store.submit(&[], &[transfer]).await?;
            }
        }
    }
    Ok(())
}
