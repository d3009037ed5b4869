//! The payee that a wallet keeps for [scheduled payouts](crate::workflow::schedule), and the suspensions of its destinations.

use farthing_client::billing::AccountView;
use farthing_client::services::schedule::{PAYEES, PayeeRecord, SUSPENSIONS, Suspension, Wallet};
use farthing_client::{AccountId, Client, Error, format_id, parse_id};
use futures::{Stream, StreamExt as _, TryStreamExt as _};

use super::{Details, compact};
use crate::adapter::Now;
use crate::files::records::{Chain, Key, Stored, list, load_all};
use crate::iso20022::parties::is_iban;
use crate::order::Party;
use crate::workflow::desk::{TRIES, currency_of};
use crate::workflow::store::{Cluster, Store};
use crate::workflow::{DeskError, Payment, PaymentError, routing, suspension};

/// For how long the suspension of a destination that is not a stored payee stays listed: 7 days.
const LISTED_NS: u64 = 7 * 86_400 * 1_000_000_000;
/// Wallets that a list reads at once.
const READS_MAX: usize = 64;

type Record = PayeeRecord<Party, Details>;

/// A wallet's payee.
#[derive(Debug, Clone)]
pub struct Payee {
    /// The bank account.
    pub party: Party,
    /// The address and reference.
    pub details: Details,
    /// The principal that set it.
    pub changed_by: String,
    /// When, in ns.
    pub changed_at: Now,
    /// It is not the wallet's first payee, so a schedule waits before paying it.
    pub is_change: bool,
    /// Why nothing is sent to it.
    pub suspension: Option<Suspension>,
}

/// A wallet with its payee.
#[derive(Debug, Clone)]
pub struct WalletPayee {
    /// The wallet.
    pub wallet: Wallet,
    /// The wallet's name; empty if it has none.
    pub name: String,
    /// Its payee.
    pub payee: Payee,
}

/// A suspended destination that needs attention.
#[derive(Debug, Clone)]
pub struct Suspended {
    /// The wallet that paid it.
    pub wallet: Wallet,
    /// The wallet's name; empty if it has none.
    pub name: String,
    /// What the bank reported.
    pub suspension: Suspension,
    /// When, in ns.
    pub at: Now,
    /// It is the wallet's stored payee, and not only the destination of a single payout.
    pub is_stored: bool,
}

/// Sets, lists and erases payees. Writing needs the `manage_payees` permission.
#[derive(Debug)]
pub struct Payees {
    store: Cluster,
}

pub(crate) fn wallet_of(view: &AccountView) -> Option<Wallet> {
    let account = view.account.as_ref()?;
    Some(Wallet {
        ledger: account.ledger,
        account: AccountId(parse_id(&account.id).ok()?),
    })
}

async fn records(
    store: &dyn Store,
    wallets: &[Wallet],
) -> Result<Vec<Option<Stored<Record>>>, Error> {
    let keys: Vec<Key> = wallets
        .iter()
        .map(|wallet| Key::new(PAYEES, wallet.key()))
        .collect();
    load_all(store, &keys).await
}

/// Whether a payment is addressed to its wallet's payee.
pub(crate) async fn is_to_payee(store: &dyn Store, payment: &Payment) -> Result<bool, Error> {
    let record = records(store, &[payment.wallet()]).await?.pop().flatten();
    Ok(record.is_some_and(|record| record.value.party.as_ref() == Some(&payment.creditor)))
}

/// The payees of these wallets, in their order.
pub(crate) async fn payees_of(
    store: &Cluster,
    wallets: &[Wallet],
) -> Result<Vec<Option<Payee>>, DeskError> {
    let payee = |record: Stored<Record>| {
        Some(Payee {
            party: record.value.party?,
            details: record.value.details,
            changed_by: record.value.changed_by,
            changed_at: record.timestamp,
            is_change: record.version > 1,
            suspension: None,
        })
    };
    let found = records(store, wallets).await?.into_iter();
    let mut payees: Vec<Option<Payee>> = found.map(|record| record.and_then(payee)).collect();
    let keys: Vec<Key> = wallets
        .iter()
        .zip(&payees)
        .filter_map(|(wallet, payee)| Some(suspension::keys(*wallet, &payee.as_ref()?.party)))
        .flatten()
        .collect();
    let mut suspensions = load_all(store, &keys).await?;
    for (payee, found) in payees.iter_mut().flatten().zip(suspensions.chunks_mut(2)) {
        payee.suspension = found.iter_mut().find_map(Option::take).map(|it| it.value);
    }
    Ok(payees)
}

impl Payees {
    /// The payees of this cluster.
    #[must_use]
    pub fn new(client: &Client) -> Self {
        Self {
            store: Cluster::new(client),
        }
    }

    /// Finds a wallet by its name or id, and returns its name too.
    async fn wallet(&self, account: &str) -> Result<(Wallet, String), DeskError> {
        let view = self.store.client.billing().account(account).await?;
        view.and_then(|view| Some((wallet_of(&view)?, view.name)))
            .ok_or(DeskError::Missing("account"))
    }

    /// The payee of a wallet, which is given by its name or id.
    ///
    /// # Errors
    /// [`DeskError::Missing`] if there is no such wallet, or it has no payee.
    pub async fn get(&self, account: &str) -> Result<WalletPayee, DeskError> {
        let (wallet, name) = self.wallet(account).await?;
        let payee = payees_of(&self.store, &[wallet]).await?.pop().flatten();
        Ok(WalletPayee {
            wallet,
            name,
            payee: payee.ok_or(DeskError::Missing("payee"))?,
        })
    }

    /// Stores a wallet's payee. Repeating the current one changes nothing, and does not restart its wait.
    ///
    /// # Errors
    /// [`DeskError::Payment`] if none of the workers' rails could pay it.
    pub async fn set(
        &self,
        account: &str,
        party: Party,
        details: Details,
    ) -> Result<WalletPayee, DeskError> {
        let client = &self.store.client;
        let (wallet, _) = self.wallet(account).await?;
        let (currency, _) = currency_of(client, wallet.ledger).await?;
        let payment = Payment::ordinary(wallet, currency, 1, party);
        payment.check()?;
        super::check(&payment, &details)?;
        let party = &payment.creditor;
        match routing::for_checks(client).await? {
            Some(chooser) => drop(chooser.rails_for(&payment, &details)?),
            None if party.bank.is_empty()
                && !is_iban(&compact(&party.account))
                && party.ledger_account().is_none() =>
            {
                return Err(DeskError::Payment(PaymentError {
                    field: "creditor",
                    problem: "an account number that is not an IBAN needs its bank".to_owned(),
                }));
            }
            None => {}
        }
        self.write(wallet, Some(payment.creditor), details).await?;
        self.get(account).await
    }

    /// Removes the name, bank account, address and reference of a wallet's payee. It is safe to repeat.
    ///
    /// # Errors
    /// [`DeskError::Missing`] if there is no such wallet.
    pub async fn erase(&self, account: &str) -> Result<(), DeskError> {
        let (wallet, _) = self.wallet(account).await?;
        self.write(wallet, None, Details::default()).await
    }

    async fn write(
        &self,
        wallet: Wallet,
        party: Option<Party>,
        details: Details,
    ) -> Result<(), DeskError> {
        let wanted = Record {
            changed_by: self.store.client.billing().identify().await?,
            party,
            details,
        };
        for _ in 0..TRIES {
            let found = records(&self.store, &[wallet]).await?.pop().flatten();
            let is_current = found.as_ref().map_or(wanted.party.is_none(), |found| {
                found.value.party == wanted.party && found.value.details == wanted.details
            });
            let mut record = Stored::new(Key::new(PAYEES, wallet.key()), &wanted);
            record.version = found.map_or(record.version, |found| found.version);
            let mut chain = Chain::default();
            chain.put(&record);
            if is_current || chain.commit(&self.store).await? {
                return Ok(());
            }
        }
        Err(DeskError::Busy)
    }

    /// Lets a wallet pay a suspended destination again: that of this payout, or else its stored payee. Returns false if it is not
    /// suspended.
    ///
    /// # Errors
    /// [`DeskError::Missing`] if there is no such wallet, or no `payout` is given and it has no payee.
    pub async fn resume(&self, account: &str, payout: Option<u128>) -> Result<bool, DeskError> {
        let (wallet, _) = self.wallet(account).await?;
        let stored = match payout {
            Some(_) => None,
            None => Some(self.get(account).await?.payee.party),
        };
        let stored = stored.map(|party| suspension::keys(wallet, &party));
        let all: Vec<Stored<Suspension>> =
            list(&self.store.client, SUSPENSIONS, &wallet.key(), &[])
                .try_collect()
                .await?;
        let mut chain = Chain::default();
        for record in &all {
            if payout == Some(record.value.payout)
                || stored
                    .as_ref()
                    .is_some_and(|keys| keys.contains(&record.key))
            {
                chain.delete(record);
            }
        }
        let is_suspended = chain.len() > 0;
        match chain.commit(&self.store).await? {
            true => Ok(is_suspended),
            false => Err(DeskError::Busy),
        }
    }

    /// The payees that the caller may read, by ledger and account id, starting after the wallet `after`.
    pub fn list(
        &self,
        after: Option<Wallet>,
    ) -> impl Stream<Item = Result<WalletPayee, DeskError>> + Send + '_ {
        let after = after.map(Wallet::key).unwrap_or_default();
        list::<Record>(&self.store.client, PAYEES, &[], &after)
            .map(move |record| async move {
                let Some(wallet) = record?.key.wallet() else {
                    return Ok(None);
                };
                match self.get(&format_id(wallet.account.0)).await {
                    Ok(found) => Ok((found.wallet == wallet).then_some(found)),
                    Err(DeskError::Missing(_)) => Ok(None),
                    Err(error) => Err(error),
                }
            })
            .buffered(READS_MAX)
            .try_filter_map(|found| std::future::ready(Ok(found)))
    }

    /// The suspended stored payees, and the destinations suspended in the last week for wallets that store none. Oldest first.
    ///
    /// # Errors
    /// See [`DeskError::Client`].
    pub async fn suspended(&self, now: Now) -> Result<Vec<Suspended>, DeskError> {
        let client = &self.store.client;
        let mut all: Vec<Stored<Suspension>> =
            list(client, SUSPENSIONS, &[], &[]).try_collect().await?;
        all.retain(|record| record.key.wallet().is_some());
        let wallets: Vec<Wallet> = all.iter().filter_map(|it| it.key.wallet()).collect();
        let payees = records(&self.store, &wallets).await?;
        let mut listed = Vec::new();
        for ((record, wallet), payee) in all.into_iter().zip(wallets).zip(payees) {
            let is_recent = payee.is_none() && now < record.timestamp + LISTED_NS;
            let is_stored = payee
                .and_then(|payee| payee.value.party)
                .is_some_and(|party| suspension::keys(wallet, &party).contains(&record.key));
            if is_stored || is_recent {
                let view = client
                    .billing()
                    .account(&format_id(wallet.account.0))
                    .await?;
                listed.push(Suspended {
                    wallet,
                    name: view.map(|view| view.name).unwrap_or_default(),
                    at: record.timestamp,
                    suspension: record.value,
                    is_stored,
                });
            }
        }
        listed.sort_by_key(|suspended| suspended.at);
        Ok(listed)
    }
}
