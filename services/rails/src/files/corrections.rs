//! Remembers ACH notifications of change. One applies to later entries from the same paying account, for the same payee name and
//! number: the mistyped number may be somebody else's real one.

use farthing_client::{AccountId, Client, TransferFilter, format_id};
use serde::{Deserialize, Serialize};

use super::Error;
use super::records::{CORRECTIONS, Chain, Key, derived_id, load, load_all, load_or_new, slots};
use super::store::FileStore;
use crate::ach::change::Change;
use crate::adapter::Now;
use crate::order::{Order, Party};
use crate::workflow::Workflow;
use crate::workflow::books::transit_account;
use crate::workflow::payout::Payout;
use crate::workflow::steps::SECOND_NS;
use crate::workflow::store::Cluster;

/// A correction in effect.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Correction {
    /// For [`remove`].
    pub id: String,
    /// The id of the paying account.
    pub payer: String,
    /// The payee as payouts name it.
    pub payee: Party,
    /// What files contain instead.
    pub corrected: Party,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct Known {
    change: Change,
    /// The start of the newest corrected payout, so that a late copy of an old notice cannot undo a newer one or a removal.
    since: Now,
    /// Its slot in the list; `None` once it is removed.
    slot: Option<u32>,
}

fn id_of(payer: AccountId, payee: &Party) -> String {
    format_id(derived_id(&[
        &payer.0.to_string(),
        &payee.name.trim().to_lowercase(),
        &payee.bank,
        &payee.account,
    ]))
}

fn key(id: &str) -> Key {
    Key::hashed(&["correction", id])
}

pub(crate) async fn remember(
    store: &dyn FileStore,
    payout: &Workflow,
    change: Change,
) -> Result<(), Error> {
    let (payer, payee) = (payout.payment.account, &payout.payment.creditor);
    let id = id_of(payer, payee);
    let mut record = load_or_new::<Known>(store, key(&id)).await?;
    let known = std::mem::take(&mut record.value);
    let slot = match known.slot {
        None if payout.since <= known.since => return Ok(()),
        None => store
            .vacancy(CORRECTIONS, true)
            .await?
            .ok_or_else(|| Error::Refused("the list of corrections is full".to_owned()))?,
        Some(slot) => slot,
    };
    let change = if payout.since < known.since {
        known.change.over(change)
    } else {
        change.over(known.change)
    };
    let mut listed = Correction {
        id,
        payer: format_id(payer.0),
        payee: payee.clone(),
        corrected: payee.clone(),
    };
    change.apply(&mut listed.corrected);
    record.value = Known {
        change,
        since: known.since.max(payout.since),
        slot: Some(slot),
    };
    let mut chain = Chain::default();
    chain.put(&record);
    match known.slot {
        Some(_) => chain.set(Key::slot(CORRECTIONS, slot), &listed),
        None => chain.create(Key::slot(CORRECTIONS, slot), &listed),
    }
    chain
        .commit(store)
        .await?
        .then_some(())
        .ok_or(Error::Conflict)
}

/// Release 0.2.0 stored a correction by bank and number alone. The start time in it identifies the corrected payout.
async fn adopt(
    store: &dyn FileStore,
    payer: AccountId,
    payee: &Party,
    old: Known,
) -> Result<(), Error> {
    let mut filter = TransferFilter {
        account_id: Some(payer),
        timestamp_min: old.since.saturating_sub(60 * SECOND_NS),
        timestamp_max: Some(old.since + 60 * SECOND_NS),
        ..TransferFilter::default()
    };
    loop {
        let transfers = match store.transfers(filter, 500).await {
            // The transit account keeps the payout's hold.
            Err(error) if error.is_archived() && filter.account_id == Some(payer) => {
                let ledger = store.account(payer).await?.ok_or(error)?.ledger;
                filter.account_id = Some(transit_account(ledger));
                continue;
            }
            found => found?,
        };
        let Some(last) = transfers.last() else {
            return Ok(());
        };
        filter.timestamp_min = last.timestamp + 1;
        let ids: Vec<_> = transfers
            .iter()
            .map(|transfer| transfer.user_data_128)
            .collect();
        for Payout { workflow, .. } in Payout::load_all(store, &ids).await? {
            if workflow.since == old.since
                && id_of(workflow.payment.account, &workflow.payment.creditor)
                    == id_of(payer, payee)
            {
                return remember(store, &workflow, old.change).await;
            }
        }
    }
}

pub(crate) async fn apply(
    store: &dyn FileStore,
    payers: &[AccountId],
    orders: &mut [Order],
) -> Result<(), Error> {
    let keys: Vec<_> = payers
        .iter()
        .zip(&*orders)
        .map(|(payer, order)| key(&id_of(*payer, &order.creditor)))
        .collect();
    let old_keys: Vec<_> = orders
        .iter()
        .map(|order| Key::hashed(&["payee", &order.creditor.bank, &order.creditor.account]))
        .collect();
    let found = load_all::<Known>(store, &keys)
        .await?
        .into_iter()
        .zip(load_all::<Known>(store, &old_keys).await?);
    for (at, (mut known, old)) in found.enumerate() {
        if let (None, Some(old)) = (&known, old) {
            adopt(store, payers[at], &orders[at].creditor, old.value).await?;
            known = load(store, keys[at].clone()).await?;
        }
        if let Some(known) = known {
            known.value.change.apply(&mut orders[at].creditor);
        }
    }
    Ok(())
}

/// The corrections in effect.
///
/// # Errors
/// When a call fails.
pub async fn list(client: &Client) -> Result<Vec<Correction>, Error> {
    let found = slots(&Cluster::new(client), CORRECTIONS).await?;
    Ok(found.into_iter().map(|slot| slot.value).collect())
}

/// Stops applying a correction.
///
/// # Errors
/// [`Error::NotFound`] if it is not in effect.
pub async fn remove(client: &Client, id: u128) -> Result<Correction, Error> {
    let (store, id) = (&Cluster::new(client), format_id(id));
    let missing = || Error::NotFound(format!("there is no correction {id}"));
    let mut record = load_or_new::<Known>(store, key(&id)).await?;
    let slot = record.value.slot.take().ok_or_else(missing)?;
    let listed = load(store, Key::slot(CORRECTIONS, slot))
        .await?
        .ok_or_else(missing)?;
    record.value.change = Change::default();
    let mut chain = Chain::default();
    chain.put(&record);
    chain.delete(&listed);
    chain
        .commit(store)
        .await?
        .then_some(listed.value)
        .ok_or(Error::Conflict)
}
