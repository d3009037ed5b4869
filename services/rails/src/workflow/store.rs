//! What payouts need from the ledger. The simulation runs the same workers against a ledger in memory.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use farthing_client::places::Places;
use farthing_client::queries::QueryOptions;
use farthing_client::{
    Account, AccountId, Client, Error, Pending, RecordFlags, RecordItem, RecordKey, Request,
    SectionOutcomes, StoredRecord, Transfer, TransferFilter, TransferId, ids,
};
use futures::TryStreamExt as _;
use futures::future::{BoxFuture, ready};

use super::books::transit_account;
use super::directory::{self, DIRECTORY_NAMESPACE};

pub(super) type Call<'a, T> = BoxFuture<'a, Result<T, Error>>;

pub(super) trait Store: Send + Sync {
    fn records(&self, keys: Vec<RecordKey>) -> Call<'_, Vec<Option<StoredRecord>>>;
    fn submit<'a>(
        &'a self,
        records: &'a [RecordItem<'a>],
        transfers: &'a [Transfer],
    ) -> Call<'a, Vec<SectionOutcomes>>;
    fn pending(&self, id: u128) -> Call<'_, Option<Pending>>;
    fn account(&self, id: AccountId) -> Call<'_, Option<Account>>;
    /// The payout whose transfers out of a transit account carry this order key.
    fn payout_of(&self, order_key: u64) -> Call<'_, Option<u128>>;
    fn free_slot(&self) -> Call<'_, Option<u32>>;
    fn new_id(&self) -> u128;
}

#[derive(Debug)]
pub(super) struct Cluster {
    pub(super) client: Client,
    pub(super) places: Arc<Places>,
    /// The slots of each namespace, which remember the free ones.
    pub(super) lists: Mutex<BTreeMap<u32, Arc<Places>>>,
}

impl Cluster {
    pub(super) fn new(client: &Client) -> Self {
        let places = Arc::new(directory::places(client));
        Cluster {
            client: client.clone(),
            lists: Mutex::new([(DIRECTORY_NAMESPACE, Arc::clone(&places))].into()),
            places,
        }
    }
}

impl Store for Cluster {
    fn records(&self, keys: Vec<RecordKey>) -> Call<'_, Vec<Option<StoredRecord>>> {
        Box::pin(async move { self.client.lookup_records(&keys).await })
    }

    fn submit<'a>(
        &'a self,
        records: &'a [RecordItem<'a>],
        transfers: &'a [Transfer],
    ) -> Call<'a, Vec<SectionOutcomes>> {
        let mut request = Request::new();
        if !records.is_empty() {
            request = request.records(records);
        }
        if !transfers.is_empty() {
            request = request.transfers(transfers);
        }
        Box::pin(async move { Ok(self.client.submit(request).await?.sections) })
    }

    fn account(&self, id: AccountId) -> Call<'_, Option<Account>> {
        Box::pin(async move { Ok(self.client.lookup_accounts(&[id]).await?.pop().flatten()) })
    }

    fn pending(&self, id: u128) -> Call<'_, Option<Pending>> {
        Box::pin(async move {
            Ok(self
                .client
                .lookup_pendings(&[TransferId(id)])
                .await?
                .pop()
                .flatten())
        })
    }

    fn payout_of(&self, order_key: u64) -> Call<'_, Option<u128>> {
        let filter = TransferFilter {
            user_data_64: Some(order_key),
            ..TransferFilter::default()
        };
        let all = self.client.query_transfers(filter, QueryOptions::default());
        let mut ours =
            Box::pin(all.try_filter(|it| ready(it.debit_account_id == transit_account(it.ledger))));
        Box::pin(async move { Ok(ours.try_next().await?.map(|it| it.user_data_128)) })
    }

    fn free_slot(&self) -> Call<'_, Option<u32>> {
        Box::pin(self.places.free())
    }

    fn new_id(&self) -> u128 {
        ids::new()
    }
}

pub(super) async fn shared_record(
    store: &dyn Store,
    key: &[u8],
) -> Result<Option<StoredRecord>, Error> {
    Ok(store
        .records(Vec::from_iter(directory::shared_key(key)))
        .await?
        .pop()
        .flatten())
}

/// The value of a record that holds one number; 0 when there is none.
pub(super) fn number(record: Option<&StoredRecord>) -> u64 {
    record
        .and_then(|it| it.value.first_chunk().copied())
        .map_or(0, u64::from_le_bytes)
}

/// Replaces a shared number with `next` of it, by compare-and-set. `None` when `next` declines or other writers keep winning.
pub(super) async fn update_number(
    store: &dyn Store,
    key: &[u8],
    next: impl Fn(u64) -> Option<u64>,
) -> Result<Option<u64>, Error> {
    for _ in 0..32 {
        let found = shared_record(store, key).await?;
        let Some(number) = next(number(found.as_ref())) else {
            break;
        };
        let item = RecordItem {
            operation_id: store.new_id(),
            expected_version: found.map_or(0, |it| it.version),
            namespace: DIRECTORY_NAMESPACE,
            flags: RecordFlags::default(),
            reserved: 0,
            key,
            value: &number.to_le_bytes(),
        };
        if store
            .submit(&[item], &[])
            .await?
            .iter()
            .all(SectionOutcomes::all_succeeded)
        {
            return Ok(Some(number));
        }
    }
    Ok(None)
}
