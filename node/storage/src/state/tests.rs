//! What the apply thread answers, to whom, and what can be seen by then.
#![allow(clippy::unwrap_used)]

use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use farthing_ledger::{Account, AccountId, EntryBuilder, RequestBuilder};
use tempfile::TempDir;

use super::{Error, Handle, Input, Item, Outcome, start};
use crate::{Config, DurableLog, LogId, Storage};

/// A run never waits for the log.
pub(super) struct Durable;

impl DurableLog for Durable {
    fn wait_durable(&self, _index: u64, _timeout: Duration) -> bool {
        true
    }
}

/// A running state and the way to read it.
struct Opened {
    handle: Handle,
    storage: crate::Handle,
    thread: Option<std::thread::JoinHandle<()>>,
}

/// Joins the apply thread, which would abort the process if it closed RocksDB during exit.
impl Drop for Opened {
    fn drop(&mut self) {
        self.storage.shutdown();
        let runtime = tokio::runtime::Handle::current();
        tokio::task::block_in_place(|| runtime.block_on(self.handle.stop()));
        let joined = self.thread.take().unwrap().join();
        assert!(joined.is_ok() || std::thread::panicking());
    }
}

impl std::ops::Deref for Opened {
    type Target = Handle;

    fn deref(&self) -> &Handle {
        &self.handle
    }
}

fn open(dir: &TempDir) -> Opened {
    let config = Config {
        cluster_id: 1,
        node_id: 1,
        ..Config::new(dir.path())
    };
    let (writer, storage) = Storage::open(config, Arc::new(Durable)).unwrap();
    let (handle, thread) = start(writer, storage.clone()).unwrap();
    Opened {
        handle,
        storage,
        thread: Some(thread),
    }
}

/// Long ago, so that no clock of this machine can be taken for it.
fn time_of(index: u64) -> u64 {
    1_000_000_000_000 + index * 1_000_000
}

/// Creates the account `index`.
fn entry(index: u64) -> Bytes {
    let account = Account {
        id: AccountId(u128::from(index)),
        ledger: 1,
        code: 1,
        ..Account::default()
    };
    let request = RequestBuilder::new(&[]).accounts(&[account]);
    let mut entry = EntryBuilder::new(time_of(index));
    entry.push(&request.finish().unwrap()).unwrap();
    Bytes::from(entry.finish())
}

/// Who was answered, in which order, and which of the accounts were visible by then.
type Answers = Arc<Mutex<Vec<(u64, Option<Arc<Outcome>>, bool)>>>;

fn item(handle: &Opened, answers: &Answers, index: u64, input: Input) -> Item {
    let (storage, answers) = (handle.storage.clone(), Arc::clone(answers));
    Item {
        log_id: LogId {
            term: 1,
            node: 0,
            index,
        },
        input,
        respond: Some(Box::new(move |outcome| {
            let account = AccountId(u128::from(index));
            let visible = storage.reader().unwrap().accounts(&[account]).unwrap()[0].is_some();
            answers.lock().unwrap().push((index, outcome, visible));
        })),
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn each_entry_is_answered_with_its_own_outcome_once_it_is_visible() {
    let dir = tempfile::tempdir().unwrap();
    let handle = open(&dir);
    let answers = Answers::default();
    let blank = item(&handle, &answers, 1, Input::Blank);
    let commands =
        (2..=9).map(|index| item(&handle, &answers, index, Input::Command(entry(index))));
    handle
        .apply([blank].into_iter().chain(commands).collect())
        .await
        .unwrap();
    assert_eq!(handle.applied_index(), Some(9), "exactly the last entry");
    let answers = std::mem::take(&mut *answers.lock().unwrap());
    let order: Vec<u64> = answers.iter().map(|(index, ..)| *index).collect();
    assert_eq!(order, (1..=9).collect::<Vec<_>>());
    assert!(answers[0].1.is_none(), "a blank entry has no outcome");
    for (index, outcome, visible) in &answers[1..] {
        let outcome = outcome.as_ref().unwrap();
        assert!(
            *visible,
            "entry {index} was answered before it could be read"
        );
        assert_eq!(outcome.log_index, *index);
        let result = outcome.results[0].sections[0][0];
        // The time is the entry's own, whatever the clock of this machine says.
        assert_eq!((result.status, result.timestamp), (0, time_of(*index)));
    }
}

/// Going on without an entry would make this node differ from the others.
#[tokio::test(flavor = "multi_thread")]
async fn an_entry_that_does_not_decode_ends_the_state_machine() {
    let dir = tempfile::tempdir().unwrap();
    let handle = open(&dir);
    let answers = Answers::default();
    let mut unknown = entry(2).to_vec();
    unknown[0] ^= 0xff;
    let items = vec![
        item(&handle, &answers, 1, Input::Command(entry(1))),
        item(&handle, &answers, 2, Input::Command(unknown.into())),
        item(&handle, &answers, 3, Input::Command(entry(3))),
    ];
    let error = handle.apply(items).await.unwrap_err();
    assert!(matches!(error, Error::Entry { index: 2, .. }), "{error}");
    let next = vec![item(&handle, &answers, 2, Input::Blank)];
    assert!(matches!(handle.apply(next).await, Err(Error::Stopped)));
    assert_eq!(handle.applied_index(), Some(1));
    let answered: Vec<u64> = answers
        .lock()
        .unwrap()
        .iter()
        .map(|(index, ..)| *index)
        .collect();
    assert_eq!(answered, [1]);
    // Whoever waits for what cannot come is told so.
    assert!(matches!(handle.wait_applied(2).await, Err(Error::Stopped)));
}

#[cfg(feature = "failpoints")]
#[tokio::test(flavor = "multi_thread")]
async fn a_fatal_entry_names_the_failing_request_of_its_batch() {
    use farthing_ledger::{Transfer, TransferId};

    fail::cfg("state.poison", "return(panic:666666)").unwrap();
    let dir = tempfile::tempdir().unwrap();
    let (handle, answers) = (open(&dir), Answers::default());
    let mut batch = EntryBuilder::new(time_of(3));
    for (principal, amount) in [("a", 1), ("b", 666_666), ("c", 3), ("d", 4)] {
        let transfer = Transfer {
            id: TransferId(amount),
            debit_account_id: AccountId(1),
            credit_account_id: AccountId(2),
            amount,
            ledger: 1,
            code: 1,
            ..Transfer::default()
        };
        let request = RequestBuilder::new(principal.as_bytes()).transfers(&[transfer]);
        batch.push(&request.finish().unwrap()).unwrap();
    }
    let entries = (1..).zip([entry(1), entry(2), Bytes::from(batch.finish())]);
    let items = entries.map(|(index, bytes)| item(&handle, &answers, index, Input::Command(bytes)));
    handle.apply(items.collect()).await.unwrap_err();
    let fatal = handle.fatal_entry().unwrap();
    assert_eq!(fatal.index, 3);
    assert_eq!(
        fatal.reason,
        r#"panic: planted bug (request 2 of 4, principal "b")"#
    );
    assert_eq!(answers.lock().unwrap().len(), 2);
    assert_eq!(handle.storage.applied().clock.transfer_count, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_caller_applies_small_entries_up_to_the_first_that_needs_the_disk() {
    let dir = tempfile::tempdir().unwrap();
    let (handle, answers) = (open(&dir), Answers::default());
    let opening = |index, account| item(&handle, &answers, index, Input::Command(entry(account)));
    handle.apply(vec![opening(1, 1)]).await.unwrap();

    // Account 1 is cached, but only the disk can tell that account 4 is new.
    let mut items = vec![opening(2, 1), opening(3, 1), opening(4, 4), opening(5, 1)];
    let began = std::time::Instant::now();
    // The apply thread keeps the state for a moment after its answer.
    while items.len() == 4 && began.elapsed() < Duration::from_secs(30) {
        handle.apply_small(&mut items);
    }
    assert_eq!((items.len(), handle.applied_index()), (2, Some(3)));
    handle.apply(items).await.unwrap();
    let order = Vec::from_iter(answers.lock().unwrap().iter().map(|(index, ..)| *index));
    assert_eq!(order, [1, 2, 3, 4, 5]);

    let mut many = Vec::from_iter((6..100).map(|index| opening(index, 1)));
    handle.apply_small(&mut many);
    assert_eq!(many.len(), 94);
}
