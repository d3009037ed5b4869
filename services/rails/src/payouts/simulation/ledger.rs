//! The ledger's state machine in memory, behind a link that delays calls and loses responses.

use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use farthing_client::{Error, Outcome, SectionOutcomes, Status, StoredRecord};
use farthing_ledger::{
    Account, AccountId, EntryBuilder, EntryReader, ItemResult, Pending, RecordItem, RecordKey,
    RequestBuilder, Transfer, TransferId,
};
use farthing_rules::{MemoryState, View as _, apply};
use rand::rngs::SmallRng;
use rand::{Rng as _, SeedableRng as _};

use crate::workflow::Clock;
use crate::workflow::store::{Call, Store};
use crate::workflow::worker::lock;

pub(super) struct Ledger {
    pub(super) state: Mutex<MemoryState>,
    /// The probability that a call stalls for minutes, and that its response is lost.
    pub(super) faults: Mutex<f64>,
    clock: Arc<Clock>,
    random: Mutex<SmallRng>,
    slots: AtomicU32,
}

impl Ledger {
    pub(super) fn new(seed: u64, clock: Arc<Clock>) -> Self {
        Ledger {
            state: Mutex::new(MemoryState::new()),
            faults: Mutex::new(0.0),
            clock,
            random: Mutex::new(SmallRng::seed_from_u64(seed)),
            slots: AtomicU32::new(0),
        }
    }

    pub(super) fn apply(&self, request: RequestBuilder) -> Vec<Vec<ItemResult>> {
        let mut entry = EntryBuilder::new(self.clock.now());
        entry.push(&request.finish().unwrap()).unwrap();
        let mut state = lock(&self.state);
        let mut applied = apply(&*state, &EntryReader::new(&entry.finish()).unwrap()).unwrap();
        state.absorb(&applied.changes);
        applied.results.remove(0).sections
    }

    fn is_faulty(&self) -> bool {
        lock(&self.random).random_bool(*lock(&self.faults))
    }

    async fn delay(&self) {
        let most = if self.is_faulty() { 120_000 } else { 20 };
        let ms = lock(&self.random).random_range(1..most);
        tokio::time::sleep(Duration::from_millis(ms)).await;
    }

    pub(super) fn call<'a, T: Send + 'a>(
        &'a self,
        work: impl FnOnce() -> T + Send + 'a,
    ) -> Call<'a, T> {
        Box::pin(async move {
            self.delay().await;
            let result = work();
            self.delay().await;
            let lost = || Error::UnknownOutcome {
                ids: Vec::new(),
                cause: "response lost".to_owned(),
            };
            (!self.is_faulty()).then_some(result).ok_or_else(lost)
        })
    }
}

fn outcomes<S: Status>(results: Option<&Vec<ItemResult>>) -> Vec<Outcome<S>> {
    let outcome = |it: &ItemResult| Outcome {
        status: S::from_code(it.status).unwrap(),
        timestamp: it.timestamp,
        log_index: 0,
        by_earlier_attempt: false,
    };
    results.into_iter().flatten().map(outcome).collect()
}

impl Store for Ledger {
    fn records(&self, keys: Vec<RecordKey>) -> Call<'_, Vec<Option<StoredRecord>>> {
        let read = |key| {
            let found = lock(&self.state).record(&key).filter(|it| !it.deleted)?;
            Some(StoredRecord {
                value: found.value.into(),
                version: found.version,
                operation_id: found.operation_id,
                timestamp: found.timestamp,
            })
        };
        self.call(move || keys.into_iter().map(read).collect())
    }

    fn submit<'a>(
        &'a self,
        records: &'a [RecordItem<'a>],
        transfers: &'a [Transfer],
    ) -> Call<'a, Vec<SectionOutcomes>> {
        self.call(move || {
            let request = RequestBuilder::new(b"").records(records);
            let results = self.apply(if transfers.is_empty() {
                request
            } else {
                request.transfers(transfers)
            });
            vec![
                SectionOutcomes::Records(outcomes(results.first())),
                SectionOutcomes::Transfers(outcomes(results.get(1))),
            ]
        })
    }

    fn account(&self, id: AccountId) -> Call<'_, Option<Account>> {
        self.call(move || lock(&self.state).account(id))
    }

    fn pending(&self, id: u128) -> Call<'_, Option<Pending>> {
        self.call(move || lock(&self.state).pending(TransferId(id)))
    }

    fn payout_of(&self, order_key: u64) -> Call<'_, Option<u128>> {
        self.call(move || {
            lock(&self.state)
                .transfers()
                .iter()
                .find(|it| it.transfer.user_data_64 == order_key)
                .map(|it| it.transfer.user_data_128)
        })
    }

    fn free_slot(&self) -> Call<'_, Option<u32>> {
        self.call(|| Some(self.slots.fetch_add(1, Relaxed)))
    }

    fn new_id(&self) -> u128 {
        lock(&self.random).random()
    }
}
