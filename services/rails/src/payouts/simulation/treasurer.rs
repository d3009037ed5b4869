//! The real treasurer and mover, over the ledger in memory.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use farthing_client::{Error, LookedUpTransfer, SectionOutcomes};
use farthing_ledger::{Account, AccountId, Pending, RequestBuilder, Transfer, TransferId};
use farthing_rules::{Seen, View as _};
use farthing_treasury::operate::storage::{Storage, Stored};
use farthing_treasury::operate::{
    Entry, Journal, MOVES_CODE, Round, Rules, Treasurer, TreasuryError,
};
use farthing_treasury::trade::Trade;

use super::ledger::Ledger;
use crate::files::store::FileStore as _;
use crate::workflow::store::{Call, Store as _};
use crate::workflow::treasury::{BankMover, MoveStore};
use crate::workflow::worker::lock;
use crate::workflow::{Clock, books};

impl MoveStore for Ledger {
    fn open(&self, accounts: Vec<Account>) -> Call<'_, ()> {
        self.call(move || drop(self.apply(RequestBuilder::new(b"").accounts(&accounts))))
    }

    fn look_up(&self, id: TransferId) -> Call<'_, LookedUpTransfer> {
        self.call(move || match lock(&self.state).transfer(id) {
            Some(Seen::Applied { transfer, .. }) => LookedUpTransfer::Applied(transfer),
            Some(Seen::Refused) => LookedUpTransfer::Refused,
            None => LookedUpTransfer::Unknown,
        })
    }
}

#[derive(Clone, Default)]
struct Document {
    content: Vec<u8>,
    timestamp: u64,
    version: u64,
}

/// Clones share only what a cluster would store, so each stands for a process.
#[derive(Clone)]
pub(super) struct Treasury {
    ledger: Arc<Ledger>,
    clock: Arc<Clock>,
    documents: Arc<Mutex<BTreeMap<&'static str, Document>>>,
}

impl Storage for Treasury {
    fn document(&self, name: &'static str) -> Call<'_, Stored<'_>> {
        self.ledger.call(move || {
            let Document {
                content,
                timestamp,
                version,
            } = lock(&self.documents).entry(name).or_default().clone();
            let replace = move |content| {
                self.ledger.call(move || {
                    let mut documents = lock(&self.documents);
                    let is_current = documents[name].version == version;
                    if is_current {
                        documents.insert(
                            name,
                            Document {
                                content,
                                timestamp: self.clock.now(),
                                version: version + 1,
                            },
                        );
                    }
                    is_current
                })
            };
            Stored {
                content,
                timestamp,
                replace: Box::new(replace),
            }
        })
    }

    fn accounts(&self, ids: Vec<AccountId>) -> Call<'_, Vec<Option<Account>>> {
        self.ledger.call(move || {
            ids.into_iter()
                .map(|id| lock(&self.ledger.state).account(id))
                .collect()
        })
    }

    fn ledgers(&self) -> Call<'_, Vec<farthing_ledger::Ledger>> {
        self.ledger.ledgers()
    }

    fn pendings(&self, ids: Vec<TransferId>) -> Call<'_, Vec<Option<Pending>>> {
        self.ledger.pendings(ids)
    }

    fn new_id(&self) -> u128 {
        self.ledger.new_id()
    }
}

impl Treasury {
    pub(super) fn new(ledger: Arc<Ledger>, clock: Arc<Clock>) -> Self {
        Self {
            ledger,
            clock,
            documents: Arc::default(),
        }
    }

    pub(super) fn treasurer(&self) -> Treasurer {
        Treasurer::simulated(Arc::new(self.clone()))
    }

    fn mover(&self) -> BankMover {
        BankMover::over(self.ledger.clone(), MOVES_CODE, self.clock.clone())
    }

    /// Does what `farthing treasury rules FILE` does.
    pub(super) async fn set_rules(&self, text: &str) -> Result<(), String> {
        let rules = Rules::load(text).map_err(|error| error.to_string())?;
        self.mover()
            .check(&self.treasurer(), &rules)
            .await
            .map_err(|error| error.to_string())?;
        self.treasurer()
            .set_rules(&rules)
            .await
            .map_err(|error| error.to_string())
    }

    pub(super) async fn act(&self) -> Result<Round, TreasuryError> {
        self.treasurer()
            .round(&self.mover(), self.clock.now())
            .await
    }

    pub(super) async fn preview(&self) -> Result<Round, TreasuryError> {
        self.treasurer()
            .preview(&self.mover(), self.clock.now())
            .await
    }

    pub(super) async fn resume(&self, from: &str, to: &str) -> Result<usize, TreasuryError> {
        self.treasurer()
            .resume(&self.mover(), from, to, None, self.clock.now())
            .await
    }

    pub(super) async fn journal(&self) -> Result<Journal, TreasuryError> {
        self.treasurer().journal().await
    }

    pub(super) async fn trades(&self) -> Result<Vec<(Entry, Trade)>, TreasuryError> {
        self.treasurer().trades().await
    }

    pub(super) async fn confirm(&self, trade: &Trade, received: u128) -> Result<bool, Error> {
        self.end(trade.confirmation(received, || self.new_id()))
            .await
    }

    pub(super) async fn reject(&self, trade: &Trade) -> Result<bool, Error> {
        self.end(trade.rejection(|| self.new_id())).await
    }

    /// Returns false if the trade had ended already.
    async fn end(&self, mut chain: Vec<Transfer>) -> Result<bool, Error> {
        books::link(&mut chain);
        Ok(self
            .ledger
            .submit(&[], &chain)
            .await?
            .iter()
            .all(SectionOutcomes::all_succeeded))
    }
}
