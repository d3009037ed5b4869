//! What an edge's baselines have learned from, read again out of the ledger's events and in its order.

use std::collections::{BTreeMap, HashMap, HashSet, VecDeque};
use std::path::Path;

use farthing_client::edge::{
    ALLOWANCE_NAMESPACE, Lesson, LessonRow, RecordValue, VerdictRow, lesson_key, read_lessons,
    read_verdicts, reserve_account, seed_key,
};
use farthing_client::events::{
    EventBody, EventFilter, EventKind, EventsOptions, RecordEvent, Subscription,
};
use farthing_client::{AccountId, Client, RecordFlags, RecordItem, RecordKey, ids};
use farthing_ledger::{Transfer, TransferId};
use farthing_proto::limits::ITEMS_MAX;
use farthing_risk::Baselines;

use crate::error::Error;
use crate::lesson::Taught;
use crate::note::{self, Note};
use crate::risk::PaymentTime;
use crate::service::{has_baselines, keep_baselines};
use crate::store::Store;
use crate::warm_start::{self, Learned};

/// What may wait for something older that does not come: the ledger refused it, or it was never settled.
const WAITING_MAX: usize = 200_000;

/// Something that the baselines have learned from.
pub(crate) enum Known {
    /// A payment that was accepted.
    Accepted(VerdictRow, Transfer),
    /// Anything else.
    Taught(Taught),
}

/// All of it, in order.
pub(crate) struct History {
    client: Client,
    events: Subscription,
    lesson_key: Vec<u8>,
    /// Allowances of the edge.
    own: HashSet<Vec<u8>>,
    /// Accepted payments whose transfers were not seen yet, and their ids in order.
    named: HashMap<u128, VerdictRow>,
    order: VecDeque<u128>,
    /// What came before its turn.
    known: BTreeMap<u64, Known>,
    notes: BTreeMap<u64, Note>,
    next: u64,
    is_over: bool,
}

impl Known {
    pub(crate) fn teach(&self, baselines: &mut Baselines, time: PaymentTime, note: Option<Note>) {
        match self {
            Self::Accepted(row, transfer) => {
                let context = note::apply(note, baselines);
                baselines.follow_with_context(&time.payment(transfer, row.decided_at), &context);
            }
            Self::Taught(taught) => taught.teach(baselines, time, note),
        }
    }
}

impl History {
    pub(crate) async fn open(client: &Client, edge: &str) -> Result<Self, Error> {
        let options = EventsOptions {
            until: Some(client.newest_sequence().await?),
            patience: Some(client.deadline()),
            filter: EventFilter {
                kinds: vec![EventKind::RecordWritten, EventKind::TransferCreated],
                ..EventFilter::default()
            },
            ..EventsOptions::default()
        };
        Ok(Self {
            client: client.clone(),
            events: client.events(options),
            lesson_key: lesson_key(edge),
            own: HashSet::new(),
            named: HashMap::new(),
            order: VecDeque::new(),
            known: BTreeMap::new(),
            notes: BTreeMap::new(),
            next: 1,
            is_over: false,
        })
    }

    /// The next one and its place. When places are left out, what had them is not in the ledger.
    pub(crate) async fn next(
        &mut self,
        edge: &str,
    ) -> Result<Option<(u64, Known, Option<Note>)>, Error> {
        loop {
            let first = self.known.first_key_value().map(|(place, _)| *place);
            let may_skip = self.is_over || self.known.len() > WAITING_MAX;
            if first.is_some_and(|place| place <= self.next || may_skip) {
                let Some((place, known)) = self.known.pop_first() else {
                    continue;
                };
                let note = self.notes.remove(&place);
                // Told twice, after an answer was lost.
                if place < self.next {
                    continue;
                }
                self.next = place + 1;
                return Ok(Some((place, known, note)));
            }
            if self.is_over {
                return Ok(None);
            }
            self.read(edge).await?;
        }
    }

    async fn read(&mut self, edge: &str) -> Result<(), Error> {
        let before = self.order.len();
        let mut lessons = Vec::new();
        match self.events.next().await? {
            None => self.is_over = true,
            Some(batch) => {
                for event in batch.events {
                    match event.body {
                        EventBody::RecordWritten(written) => {
                            lessons.extend(self.written(&written, edge));
                        }
                        // The record comes first: both are in one chain.
                        EventBody::TransferCreated(created) => self.created(created.transfer),
                        _ => {}
                    }
                }
            }
        }
        // Whoever paid went to the ledger as well, and was there first.
        let late: Vec<u128> = self.order.drain(..before.min(self.order.len())).collect();
        let late: Vec<u128> = late
            .into_iter()
            .filter(|id| self.named.contains_key(id))
            .collect();
        for transfer in self.look_up(late.iter().copied()).await? {
            self.created(transfer);
        }
        for id in late {
            self.named.remove(&id);
        }
        let ids = lessons.iter().map(|row: &LessonRow| row.transfer);
        let found = self.look_up(ids).await?;
        let found: HashMap<u128, Transfer> = found.into_iter().map(|it| (it.id.0, it)).collect();
        for row in lessons {
            if let Some(transfer) = found.get(&row.transfer).copied() {
                let taught = Taught { row, transfer };
                self.known.insert(row.sequence, Known::Taught(taught));
            }
        }
        Ok(())
    }

    fn written(&mut self, written: &RecordEvent, edge: &str) -> Vec<LessonRow> {
        if written.namespace != ALLOWANCE_NAMESPACE {
            return Vec::new();
        }
        let value = &written.record.value;
        if written.key == self.lesson_key {
            self.notes.extend(note::read(value));
            return read_lessons(value).unwrap_or_default();
        }
        let Some((part, allowance)) = written.key.split_last() else {
            return Vec::new();
        };
        if *part == 0 {
            let terms = RecordValue::from_bytes(value);
            if terms.is_some_and(|terms| terms.edge == edge) {
                self.own.insert(allowance.to_vec());
            }
        } else if self.own.contains(allowance) {
            self.notes.extend(note::read(value));
            for row in read_verdicts(value).unwrap_or_default() {
                self.order.push_back(row.transfer);
                self.named.insert(row.transfer, row);
            }
        }
        Vec::new()
    }

    fn created(&mut self, transfer: Transfer) {
        if let Some(row) = self.named.remove(&transfer.id.0) {
            self.known
                .insert(row.sequence, Known::Accepted(row, transfer));
        }
    }

    async fn look_up(&self, ids: impl Iterator<Item = u128>) -> Result<Vec<Transfer>, Error> {
        let ids: Vec<TransferId> = ids.map(TransferId).collect();
        let mut found = Vec::new();
        for ids in ids.chunks(ITEMS_MAX) {
            found.extend(
                self.client
                    .lookup_transfers(ids)
                    .await?
                    .into_iter()
                    .flatten(),
            );
        }
        Ok(found)
    }
}

/// Sees to it that there are baselines in the directory before an edge opens it: those that it had if its disk was lost, new ones if it
/// never had any.
///
/// # Errors
/// When the ledger cannot be read, or the directory not be written.
pub async fn find_baselines(
    dir: &Path,
    client: &Client,
    edge: &str,
    time: PaymentTime,
) -> Result<(), Error> {
    if has_baselines(dir) {
        return Ok(());
    }
    let seed = match find_seed(client, edge).await? {
        Some(seed) => seed,
        None => choose_seed(client, edge, None).await?,
    };
    let mut state = warm_start::initial(client, edge, time, seed).await?;
    let learned = rebuild(client, edge, time, &mut state).await?;
    let (store, _) = Store::open(dir, edge, 16 << 20)?;
    store.restore_reports(&state.frauds)?;
    keep_baselines(dir, &state.baselines.freeze(), learned)
        .map_err(|error| Error::Store(error.into()))
}

/// The seed of an edge's baselines; `None` when it never had any.
pub(crate) async fn find_seed(client: &Client, edge: &str) -> Result<Option<u64>, Error> {
    let key = RecordKey::new(ALLOWANCE_NAMESPACE, &seed_key(edge));
    let found = client.lookup_records(key.as_slice()).await?;
    let seed = found.into_iter().flatten().next();
    let seed = seed.and_then(|record| record.value[..].try_into().ok());
    Ok(seed.map(u64::from_le_bytes))
}

/// Chooses one for good: whoever makes the edge's verdicts again needs the same.
/// `history` is the record of a warm start, which is written with the seed or not at all.
pub(crate) async fn choose_seed(
    client: &Client,
    edge: &str,
    history: Option<&[u8]>,
) -> Result<u64, Error> {
    let seed = getrandom::u64();
    let seed =
        seed.map_err(|error| Error::Store(std::io::Error::other(error.to_string()).into()))?;
    let record = RecordItem {
        operation_id: ids::new(),
        expected_version: 0,
        namespace: ALLOWANCE_NAMESPACE,
        flags: RecordFlags::default(),
        reserved: 0,
        key: &seed_key(edge),
        value: &seed.to_le_bytes(),
    };
    let key = warm_start::record_key(edge);
    let history = history.map(|value| RecordItem {
        operation_id: ids::new(),
        flags: RecordFlags::LINKED,
        key: &key,
        value,
        ..record
    });
    let records: Vec<_> = history.into_iter().chain([record]).collect();
    client.write_records(&records).await?;
    // Another one of the same name may have been first.
    let found = find_seed(client, edge).await?;
    found.ok_or(Error::Busy("cannot store the baseline seed in the ledger"))
}

/// The baselines of an edge whose disk is lost, and the place of what they have learned from last: as they were, but for what had not
/// reached the ledger. The place is 0 when the ledger does not know the edge.
///
/// # Errors
/// When the ledger cannot be read.
async fn rebuild(
    client: &Client,
    edge: &str,
    time: PaymentTime,
    state: &mut Learned,
) -> Result<u64, Error> {
    let lessons = RecordKey::new(ALLOWANCE_NAMESPACE, &lesson_key(edge));
    let lessons = client.lookup_records(lessons.as_slice()).await?;
    let ledgers = client.ledgers().await?;
    let accounts = ledgers
        .iter()
        .map(|ledger| AccountId(reserve_account(edge, ledger.ledger)));
    let accounts: Vec<AccountId> = accounts.collect();
    let found = client.lookup_accounts(&accounts).await?;
    // One that only judges has no allowances.
    if found.iter().all(Option::is_none) && lessons.iter().all(Option::is_none) {
        return Ok(0);
    }
    tracing::info!("rebuilding risk baselines from ledger events");
    let mut learned = 0;
    let mut history = History::open(client, edge).await?;
    while let Some((place, known, note)) = history.next(edge).await? {
        known.teach(&mut state.baselines, time, note);
        if let Known::Taught(taught) = known
            && taught.row.lesson == Lesson::Fraud
        {
            state.frauds.insert(taught.row.transfer);
        }
        learned = place;
        if learned % 1_000_000 == 0 {
            tracing::info!(learned, "rebuilt risk baselines");
        }
    }
    Ok(learned)
}
