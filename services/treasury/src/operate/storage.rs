//! What a treasurer needs from the ledger. The bank simulation provides it from memory.

use farthing_client::document::Document;
use farthing_client::{Account, AccountId, Client, Error, Ledger, Pending, TransferId, ids};
use futures::FutureExt as _;
use futures::future::BoxFuture;

use super::treasurer::TREASURY_NAMESPACE;

type Call<'a, T> = BoxFuture<'a, Result<T, Error>>;

/// A document as it was read.
#[allow(missing_debug_implementations, reason = "it holds a closure")]
pub struct Stored<'a> {
    /// Empty if it was never written.
    pub content: Vec<u8>,
    /// When it was written, in ns.
    pub timestamp: u64,
    /// Replaces it by compare-and-set. Returns false if another writer was first.
    pub replace: Box<dyn FnOnce(Vec<u8>) -> Call<'a, bool> + Send + Sync + 'a>,
}

/// Linearizable reads, and documents.
pub trait Storage: Send + Sync {
    /// Reads one of the treasury's documents.
    fn document(&self, name: &'static str) -> Call<'_, Stored<'_>>;
    /// Reads accounts at one moment.
    fn accounts(&self, ids: Vec<AccountId>) -> Call<'_, Vec<Option<Account>>>;
    /// Lists the ledgers.
    fn ledgers(&self) -> Call<'_, Vec<Ledger>>;
    /// Reads pending transfers at one moment.
    fn pendings(&self, ids: Vec<TransferId>) -> Call<'_, Vec<Option<Pending>>>;
    /// An id for a move.
    fn new_id(&self) -> u128;
}

impl Storage for Client {
    fn document(&self, name: &'static str) -> Call<'_, Stored<'_>> {
        Box::pin(async move {
            let mut document = Document::read(self, TREASURY_NAMESPACE, name).await?;
            Ok(Stored {
                content: document.content.take().unwrap_or_default(),
                timestamp: document.timestamp(),
                replace: Box::new(move |content| {
                    async move { document.write(self, &content).await }.boxed()
                }),
            })
        })
    }

    fn accounts(&self, ids: Vec<AccountId>) -> Call<'_, Vec<Option<Account>>> {
        Box::pin(async move { self.lookup_accounts(&ids).await })
    }

    fn ledgers(&self) -> Call<'_, Vec<Ledger>> {
        Box::pin(Client::ledgers(self))
    }

    fn pendings(&self, ids: Vec<TransferId>) -> Call<'_, Vec<Option<Pending>>> {
        Box::pin(async move {
            match self.lookup_pendings(&ids).await {
                // The legs of a trade end together, and an open hold is never archived.
                Err(error) if error.is_archived() => Ok(vec![None; ids.len()]),
                found => found,
            }
        })
    }

    fn new_id(&self) -> u128 {
        ids::new()
    }
}
