//! Tracks the files that the bank can still collect. While it can, no operator may record their orders as unpaid.

use std::collections::BTreeSet;

use farthing_client::Client;
use farthing_client::services::RESTORED;
use serde::{Deserialize, Serialize};

use super::orders::{Record, State};
use super::outbox::{Head, page_key};
use super::records::{Chain, Key, Stored, load, load_all, load_or_new, update};
use super::store::FileStore;
use super::{Error, FileRail};
use crate::ach::outgoing::identification;
use crate::workflow::payout::Payout;
use crate::workflow::store::{Cluster, number, shared_record};
use crate::workflow::{DeskError, Phase};

/// Fits a record.
const FILES_MAX: usize = 150;
const NEEDS_WORKER: &str = "a file with it may still be in the bank's outbox; run a worker, which checks that, and try again";

/// What workers know about a rail's outbox.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Outbox {
    /// The last restore before the last listing; `None` before the first.
    listed: Option<u64>,
    files: BTreeSet<String>,
    /// There are more files than `files` holds, so any file may be among them.
    overflows: bool,
    /// It holds a file whose record was lost in a restore.
    has_lost_file: bool,
}

impl Outbox {
    pub(crate) fn add(&mut self, file: &str) {
        if self.files.len() < FILES_MAX {
            self.files.insert(file.to_owned());
        } else {
            self.overflows = true;
        }
    }

    fn may_hold(&self, file: &str) -> bool {
        self.listed.is_none() || self.overflows || self.files.contains(file)
    }
}

pub(super) async fn last_restore(store: &dyn FileStore) -> Result<u64, farthing_client::Error> {
    Ok(number(shared_record(store, RESTORED.1).await?.as_ref()))
}

/// Exists for a file that left staging without a rename.
pub(super) fn vanished_key(rail: &str, file: &str) -> Key {
    Key::hashed(&["vanished", rail, file])
}

/// Whether a file of any rail is neither being delivered nor waiting in the outbox.
pub(crate) async fn has_left_outbox(
    store: &dyn FileStore,
    rail: &str,
    file: &str,
) -> Result<bool, Error> {
    let head = load_or_new::<Head>(store, Key::head(rail)).await?.value;
    Ok(!head.is_staged(file) && !head.outbox.may_hold(file))
}

/// The names of the file rails in use.
pub(crate) async fn rails(
    store: &dyn FileStore,
) -> Result<BTreeSet<String>, farthing_client::Error> {
    Ok(load_or_new(store, Key::hashed(&["rails"])).await?.value)
}

pub(crate) async fn register(store: &dyn FileStore, rail: &str) -> Result<(), Error> {
    update(
        store,
        Key::hashed(&["rails"]),
        |rails: &mut BTreeSet<String>| {
            rails.insert(rail.to_owned());
        },
    )
    .await?;
    Ok(())
}

/// Forgets a rail that no worker serves any more, so that held payouts do not wait for a listing of its outbox.
///
/// # Errors
/// [`Error::NotFound`] for an unknown rail, and [`Error::Refused`] if its outbox was not empty when last listed.
pub async fn retire(client: &Client, rail: &str) -> Result<(), Error> {
    let store = &Cluster::new(client);
    let head = load::<Head>(store, Key::head(rail)).await?;
    let head = head
        .ok_or_else(|| Error::NotFound(format!("there is no file rail {rail}")))?
        .value;
    if head.staged.is_some() || !head.outbox.files.is_empty() {
        return Err(Error::Refused(format!(
            "the bank can still collect files of rail {rail}"
        )));
    }
    update(
        store,
        Key::hashed(&["rails"]),
        |rails: &mut BTreeSet<String>| {
            rails.remove(rail);
        },
    )
    .await?;
    let name = crate::cash::accounts::resolve_in(store, rail).await?;
    if !crate::cash::accounts::with_books(store)
        .await?
        .contains(&name)
    {
        crate::cash::Head::unblock(store, &name).await?;
    }
    Ok(())
}

impl FileRail {
    /// Records which of our files are in the outbox.
    pub(super) async fn watch_outbox(&self) -> Result<(), Error> {
        let store = &*self.store;
        // Read before the listing, so that the write fails if a file is delivered meanwhile.
        let mut head = self.head().await?;
        let mut outbox = Outbox {
            listed: Some(last_restore(store).await?),
            ..Outbox::default()
        };
        if head.value.staged.is_some() || head.value.outbox == outbox {
            return Ok(());
        }
        if self.settings.watch_outbox {
            let listed = self
                .at_bank(&self.settings.outbox, |bank, path| bank.list(path))
                .await?;
            let prefix = format!("{}-", self.name);
            let stems = listed.iter().filter_map(|file| {
                file.name
                    .strip_suffix(".xml")
                    .or(file.name.strip_suffix(".ach"))
            });
            let ours: BTreeSet<_> = stems
                .filter_map(|stem| stem.strip_prefix(&prefix).filter(|id| id.len() == 15))
                .collect();
            let keys: Vec<_> = ours
                .iter()
                .map(|file| page_key(&self.name, file, 0))
                .collect();
            ours.iter().for_each(|file| outbox.add(file));
            outbox.has_lost_file = load_all::<Vec<String>>(store, &keys)
                .await?
                .iter()
                .any(Option::is_none);
        }
        if head.value.outbox != outbox {
            head.value.outbox = outbox;
            let mut chain = Chain::default();
            chain.put(&head);
            chain.commit(store).await?;
        }
        Ok(())
    }

    /// Whether a file reached the outbox and has left it.
    pub(super) async fn is_collected(&self, file: &str) -> Result<bool, Error> {
        let head = self.head().await?.value;
        if head.is_staged(file) || !self.settings.watch_outbox {
            return Ok(!head.is_staged(file));
        }
        Ok(!head.outbox.may_hold(file)
            && load::<bool>(&*self.store, vanished_key(&self.name, file))
                .await?
                .is_none())
    }
}

/// After a restore, a payout may be in a file that the ledger does not know, on any rail.
async fn lost_file(
    store: &dyn FileStore,
    payout: &Payout,
) -> Result<Option<&'static str>, DeskError> {
    // A worker registers its rails before it checks a held payout.
    if payout.is_held() && payout.safety.check_at < payout.safety.restore {
        return Ok(Some(NEEDS_WORKER));
    }
    for rail in rails(store).await? {
        let head = load_or_new::<Head>(store, Key::head(&rail)).await?.value;
        if head.outbox.listed != Some(payout.safety.restore) {
            return Ok(Some(
                "a bank's outbox has not been listed since the restore; run its worker, and see `farthing bank quarantine`",
            ));
        }
        if head.outbox.has_lost_file {
            return Ok(Some(
                "a file from before the restore can still be collected; wait for the bank, or delete it from the outbox",
            ));
        }
    }
    Ok(None)
}

/// Ensures that no file with this payout can reach the bank after an operator records it as unpaid.
pub(crate) async fn withdraw(store: &dyn FileStore, id: u128) -> Result<(), DeskError> {
    let payout = Payout::load(store, id).await?.ok_or(DeskError::NotFound)?;
    let is = payout.workflow.phase.name();
    let refused = |problem| Err(DeskError::Phase { is, problem });
    if payout.safety.doubt
        && payout.safety.restore != 0
        && let Some(problem) = lost_file(store, &payout).await?
    {
        return refused(problem);
    }
    let Phase::Sent(attempt) = &payout.workflow.phase else {
        return Ok(());
    };
    let key = Key::order(&attempt.rail, &identification(attempt.order));
    // The order is read first, so that the head is at least as new as its file.
    let found = load::<Record>(store, key.clone()).await?;
    let Some(Stored { value: head, .. }) = load::<Head>(store, Key::head(&attempt.rail)).await?
    else {
        return Ok(());
    };
    let amount = payout.workflow.payment.amount;
    let mut record = found.unwrap_or_else(|| {
        Stored::new(
            key,
            Record {
                payout: id,
                amount,
                state: State::Queued,
            },
        )
    });
    match &record.value.state {
        State::Filed { file, .. } if head.is_staged(file) => {
            return refused("its file may still be delivered; see `farthing bank quarantine`");
        }
        State::Filed { .. } if head.outbox.listed.is_none() => return refused(NEEDS_WORKER),
        State::Filed { file, .. } if head.outbox.may_hold(file) => {
            return refused(
                "its file can still be collected; wait for the bank, or delete the file from the outbox and wait for a worker's next poll",
            );
        }
        State::Paid | State::PaidInFile => return refused("the bank has reported it as paid"),
        State::Rejected(_) | State::Withdrawn => return Ok(()),
        _ => {}
    }
    record.value.state = State::Withdrawn;
    let mut chain = Chain::default();
    chain.put(&record);
    chain
        .commit(store)
        .await?
        .then_some(())
        .ok_or(DeskError::Busy)
}
