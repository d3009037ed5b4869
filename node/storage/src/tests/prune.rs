//! A pruning state against a twin that has the same seals and keeps everything.

use std::fmt::Debug;
use std::time::Instant;

use farthing_ledger::archive::{
    ARCHIVED, ORIGINAL_ARCHIVED, SETTING_ARCHIVED, SETTING_RETENTION, SETTING_SEALED,
    SETTING_SEALED_TIME,
};
use farthing_ledger::{
    Account, AccountFilter, AccountId, EntryBuilder, Order, RequestBuilder, SETTING_FEATURE_LEVEL,
    Setting, Transfer, TransferFilter, TransferFlags, TransferId, custody,
};
use farthing_rules::{Applied, View};

use super::install::receive;
use super::workload::{Ids, Random, log, with_billing, with_payments};
use super::*;
use crate::query::{Mark, Page, Paging, Scope, StatementRows};
use crate::reader::Change;
use crate::rows::pruned::{Kept, Opening};
use crate::rows::{current, family};
use crate::verify::ended_hold;
use crate::{Lead, Reader, unless_archived};

const RAIL: AccountId = AccountId(999_999);
/// Entries between two seals.
const PERIOD: usize = 60;
const COMPACT_SEEDS: u64 = 100;

pub(super) fn settings(values: &[(u32, u64)]) -> RequestBuilder {
    let items: Vec<_> = values
        .iter()
        .map(|&(setting, value)| Setting {
            setting,
            reserved: 0,
            value,
        })
        .collect();
    RequestBuilder::new(b"").settings(&items)
}

/// Each period seals what is a period old, and later sets `confirmation` to that sequence. The first entries have no billing, so
/// their holds are not indexed.
fn pruning_log(seed: u64, confirmation: u32) -> Vec<Entry> {
    let mut entries = log(
        seed,
        5 * PERIOD,
        30,
        [Ids::TimeOrdered, Ids::Random][seed as usize % 2],
    );
    let billed = with_billing(entries.split_off(25), seed);
    entries.extend(billed);
    // From these seeds on, the pruned history has blocks of every version.
    if seed >= COMPACT_SEEDS {
        entries = with_payments(entries, seed, 50);
    }
    let (mut state, mut clocks) = (MemoryState::new(), Vec::new());
    for (index, entry) in entries.iter_mut().enumerate() {
        if let Entry::Normal(bytes) = entry {
            let old = EntryReader::new(bytes).unwrap();
            let mut builder = EntryBuilder::new(old.proposed_time());
            old.requests()
                .for_each(|request| builder.push(request.bytes()).unwrap());
            let rail = Account {
                id: RAIL,
                ledger: 1,
                code: custody::RAIL_CODE,
                ..Account::default()
            };
            let wallet = Account {
                id: AccountId(1),
                code: 1,
                ..rail
            };
            let deposit = Transfer {
                id: TransferId(1 << 40 | index as u128),
                debit_account_id: RAIL,
                credit_account_id: AccountId(1),
                amount: 5,
                ledger: 1,
                code: 1,
                user_data_32: 1,
                flags: [TransferFlags::PENDING, TransferFlags::default()][index % 2],
                // Some holds from before the index of holds stay open.
                timeout: [3, 0][usize::from(index % 2 == 1 || index < 10)],
                ..Transfer::default()
            };
            let mut requests = vec![
                RequestBuilder::new(b"")
                    .accounts(&[rail, wallet])
                    .transfers(&[deposit]),
            ];
            if index >= 2 * PERIOD {
                let sealed: farthing_ledger::Clock = clocks[(index / PERIOD - 1) * PERIOD];
                requests.push(match index % PERIOD {
                    0..5 => settings(&[
                        (SETTING_FEATURE_LEVEL, 4),
                        (SETTING_SEALED_TIME, sealed.timestamp + 1),
                        (SETTING_SEALED, sealed.sequence),
                    ]),
                    20..23 => settings(&[(confirmation, sealed.sequence)]),
                    _ => RequestBuilder::new(b"").transfers(&[Transfer {
                        id: TransferId(1 << 40 | (index / 3) as u128),
                        ..deposit
                    }]),
                });
            }
            requests
                .into_iter()
                .for_each(|request| builder.push(&request.finish().unwrap()).unwrap());
            *bytes = builder.finish();
        }
        apply_reference(&mut state, entry);
        clocks.push(state.clock());
    }
    entries
}

pub(super) fn applied(writer: &mut Writer, index: usize, entry: &Entry) -> Option<Applied> {
    let Entry::Normal(bytes) = entry else {
        apply_entry(writer, index as u64, entry).unwrap();
        return None;
    };
    let entry = EntryReader::new(bytes).unwrap();
    let view = writer.prefetch(&entry).unwrap();
    let applied = apply(&view, &entry).unwrap();
    view.check().unwrap();
    writer
        .push(log_id(index as u64), &applied.changes, None)
        .unwrap();
    Some(applied)
}

pub(super) fn wait_for_pruning(writer: &mut Writer, handle: &Handle) {
    drop(writer.seal().unwrap());
    let began = Instant::now();
    loop {
        let reader = handle.reader().unwrap();
        let mut blocks = reader.iterator(family::TRANSFERS, false).unwrap();
        blocks.seek_for_prev(reader.pruned_sequence().to_be_bytes());
        if reader.setting(SETTING_ARCHIVED).unwrap().unwrap_or(0) == reader.pruned_sequence()
            && !blocks.valid()
        {
            return;
        }
        assert_eq!(handle.pruning_failure(), None);
        assert!(
            began.elapsed() < Duration::from_secs(60),
            "pruning does not end"
        );
        std::thread::sleep(Duration::from_millis(5));
    }
}

pub(super) fn assert_sound(handle: &Handle) {
    assert_eq!(handle.verify().unwrap().findings, Vec::<String>::new());
    handle.scrub(&mut |_| Ok(())).unwrap();
}

/// Every page, and whether the last was reached.
pub(super) fn pages<T>(
    order: Order,
    limit: usize,
    query: impl Fn(&Paging) -> Result<Page<T>, Error>,
) -> (Vec<T>, bool) {
    let (mut rows, mut after) = (Vec::new(), None::<Mark>);
    loop {
        let paging = Paging {
            order,
            after,
            limit,
            until: Instant::now() + Duration::from_secs(60),
        };
        let Some(page) = unless_archived(query(&paging)).unwrap() else {
            return (rows, false);
        };
        rows.extend(page.rows);
        after = page.next;
        if after.is_none() {
            return (rows, true);
        }
    }
}

/// Whole answers are equal. Any other is a beginning of the twin's, and needs a reason.
fn assert_agrees<T: PartialEq + Debug>(
    (found, is_whole): (Vec<T>, bool),
    (expected, _): (Vec<T>, bool),
    must_be_whole: bool,
    what: impl Debug,
) -> bool {
    assert!(is_whole || !must_be_whole, "{what:?} is archived");
    assert_eq!(
        found,
        expected[..if is_whole {
            expected.len()
        } else {
            found.len()
        }],
        "{what:?}"
    );
    is_whole
}

/// Returns how many answers were archived.
fn compare_reads(
    pruned: &Reader,
    twin: &Reader,
    state: &MemoryState,
    random: &mut Random,
) -> usize {
    let (sealed, mut archived) = (pruned.seal().unwrap(), 0);
    for _ in 0..farthing_testkit::sized(40, 150) {
        let [one, other] = [0; 2].map(|_| random.pick(state.transfers()).transfer);
        let account = one.debit_account_id;
        let filter = TransferFilter {
            account_id: Some(account).filter(|_| random.below(4) > 0),
            user_data_32: Some(one.user_data_32).filter(|_| random.below(3) == 0),
            timestamp_min: [0, sealed.time, one.timestamp][random.below(3) as usize],
            timestamp_max: Some(other.timestamp.max(one.timestamp))
                .filter(|_| random.below(3) == 0),
            ..TransferFilter::default()
        };
        let (order, limit) = (
            [Order::Forward, Order::Reversed][random.below(2) as usize],
            20 + random.below(200) as usize,
        );
        let is_recent = filter.timestamp_min >= sealed.time || filter.account_id == Some(RAIL);
        let scopes = [Scope::of_account(other.credit_account_id)];
        let scopes = &scopes[..random.below(2) as usize];
        let sees = |it: &Transfer| {
            scopes.is_empty()
                || [it.debit_account_id, it.credit_account_id].contains(&other.credit_account_id)
        };
        let [found, expected] = [pruned, twin].map(|reader| {
            pages(order, limit, |paging| {
                reader.transfers_within(&filter, scopes, paging, sees)
            })
        });
        archived += usize::from(!assert_agrees(found, expected, is_recent, (filter, order)));

        let period = TransferFilter {
            account_id: Some(account),
            user_data_32: None,
            ..filter
        };
        let [found, expected] = [pruned, twin].map(|reader| {
            pages(order, limit, |paging| {
                let end = reader.statement_boundary(period.timestamp_max)?;
                let found =
                    reader.statement(account, &period, StatementRows::default(), end, paging)?;
                let ends = (found.opening, found.closing);
                Ok(Page {
                    rows: found.page.rows.into_iter().map(|row| (row, ends)).collect(),
                    next: found.page.next,
                })
            })
        });
        // A bank account keeps its rows, but a period cannot start or end at an archived time.
        let is_retained = match (period.timestamp_min, period.timestamp_max) {
            (0, None) => account == RAIL,
            (min, max) => min >= sealed.time && max.is_none_or(|max| max >= min),
        };
        assert_agrees(found, expected, is_retained, ("statement", period, order));

        let [found, expected] = [pruned, twin].map(|reader| {
            pages(Order::Reversed, limit, |paging| {
                reader.open_holds(account, paging)
            })
        });
        assert_agrees(found, expected, true, ("holds", account));

        let until = Instant::now() + Duration::from_secs(60);
        let [found, expected] = [pruned, twin].map(|reader| {
            unless_archived(reader.balances_at(account, other.timestamp, until)).unwrap()
        });
        assert!(
            found == expected || (found.is_none() && other.timestamp < sealed.time),
            "{account} at {}",
            other.timestamp
        );

        let Some(Lead::Transfer(row)) = twin.transfer(one.id).unwrap() else {
            panic!("{} is missing", one.id)
        };
        match unless_archived(pruned.transfer(one.id)).unwrap() {
            Some(found) => {
                assert_eq!(found, Some(Lead::Transfer(row)));
                assert_eq!(
                    pruned.transaction_of(one.id, row.sequence).unwrap(),
                    twin.transaction_of(one.id, row.sequence).unwrap()
                );
                assert_eq!(
                    pruned.pending(one.id).unwrap(),
                    twin.pending(one.id).unwrap()
                );
                assert_eq!(pruned.draw(one.id).unwrap(), twin.draw(one.id).unwrap());
            }
            None => assert!(
                state.is_archived(one.id)
                    && pruned.pending(one.id).unwrap().is_none()
                    && pruned.draw(one.id).unwrap().is_none()
            ),
        }
    }
    let by_code = AccountFilter {
        code: Some(1),
        ..AccountFilter::default()
    };
    let [found, expected] = [pruned, twin].map(|reader| {
        pages(Order::Forward, 9, |paging| {
            reader.accounts_within(&by_code, &[], paging, |_| true)
        })
    });
    assert_agrees(found, expected, true, "accounts");
    archived
}

/// The holds from before the index of holds that were still open at the pruned sequence, according to the reference.
fn unindexed_holds(state: &MemoryState, reader: &Reader) -> u64 {
    let transfers = state.transfers().iter().copied().map(Change::Transfer);
    let events = state.events().iter().cloned().map(Change::Event);
    let ended: Vec<_> = transfers
        .chain(events)
        .filter(|change| change.sequence() <= reader.pruned_sequence())
        .filter_map(|change| ended_hold(&change))
        .collect();
    let last = reader.holds_indexed_after().unwrap();
    let holds = state.pendings().iter();
    holds
        .filter(|hold| hold.sequence <= last && !ended.contains(&hold.transfer.id))
        .count() as u64
}

#[test]
fn a_pruning_state_applies_and_reads_as_its_twin() {
    // Some seeds decline or end every early hold.
    let mut has_unindexed_holds = false;
    let seeds = farthing_testkit::sized(1..3, 1..21);
    for seed in seeds.flat_map(|seed| [seed, COMPACT_SEEDS + seed]) {
        let dirs = [0; 2].map(|_| tempfile::tempdir().unwrap());
        let ((mut writer, handle), (mut twin_writer, twin)) = (
            open(config(dirs[0].path(), 900)),
            open(config(dirs[1].path(), 500)),
        );
        let (mut state, mut random) = (MemoryState::new(), Random::new(seed));
        let (mut statuses, mut archived_reads) = (Vec::new(), 0);
        for (index, (entry, twin_entry)) in pruning_log(seed, SETTING_ARCHIVED)
            .iter()
            .zip(&pruning_log(seed, SETTING_RETENTION))
            .enumerate()
        {
            let (found, of_twin) = (
                applied(&mut writer, index, entry),
                applied(&mut twin_writer, index, twin_entry),
            );
            if let (Entry::Normal(bytes), Some(found), Some(of_twin)) = (entry, found, of_twin) {
                assert_eq!(
                    found,
                    apply(&state, &EntryReader::new(bytes).unwrap()).unwrap(),
                    "entry {index}"
                );
                assert_eq!(
                    (&found.results, &found.changes.accounts),
                    (&of_twin.results, &of_twin.changes.accounts)
                );
                state.absorb(&found.changes);
                statuses.extend(
                    found
                        .results
                        .into_iter()
                        .flat_map(|it| it.sections)
                        .flatten()
                        .map(|it| it.status),
                );
            }
            // First while the pruner works, then after it.
            if index > 2 * PERIOD && [24, 45].contains(&(index % PERIOD)) {
                if index % PERIOD == 45 {
                    wait_for_pruning(&mut writer, &handle);
                }
                archived_reads += compare_reads(
                    &handle.reader().unwrap(),
                    &twin.reader().unwrap(),
                    &state,
                    &mut random,
                );
                assert_sound(&handle);
            }
        }
        let (reader, count) = (handle.reader().unwrap(), |status| {
            statuses.iter().filter(|it| **it == status).count()
        });
        assert!(count(ARCHIVED) > 10 && count(ORIGINAL_ARCHIVED) > 10);
        assert!(archived_reads > farthing_testkit::sized(12, 50));
        assert!(reader.pruned().deleted_holds > 20);
        assert!(state.account(RAIL).unwrap().debits_posted > 100);
        let unindexed = reader.pruned().replayed.unindexed_holds;
        assert_eq!(unindexed, unindexed_holds(&state, &reader), "seed {seed}");
        has_unindexed_holds |= unindexed > 0;
        reader
            .each_history_on_disk(&mut |_| Ok(()), |account, _, rows| {
                assert!(account == RAIL.0 || rows[0].sequence > reader.pruned_sequence())
            })
            .unwrap();
        assert_eq!(twin.reader().unwrap().pruned_sequence(), 0);
    }
    assert!(has_unindexed_holds);
}

#[test]
fn a_reader_of_the_first_run_keeps_its_rows() {
    let (log, dir) = (
        pruning_log(3, SETTING_ARCHIVED),
        tempfile::tempdir().unwrap(),
    );
    let (mut writer, handle) = open(config(dir.path(), 100_000));
    replay(&mut writer, &log[..2 * PERIOD]).unwrap();
    drop(handle.build_checkpoint(&writer.seal().unwrap()).unwrap());
    let reader = handle.reader().unwrap();
    replay(&mut writer, &log[..3 * PERIOD]).unwrap();
    wait_for_pruning(&mut writer, &handle);
    let database = reader.database();
    for name in family::ALL {
        let (db, family) = (database.db().unwrap(), database.family(name).unwrap());
        db.compact_range_cf(family, None::<&[u8]>, None::<&[u8]>);
    }
    super::compare::assert_equal(&reader, &reference(&log, 2 * PERIOD));

    // The pruner's own compaction would leave those rows in the files for ever.
    std::thread::sleep(Duration::from_millis(500));
    assert!(!handle.take_pruning_end());
    drop(reader);
    let began = Instant::now();
    while !handle.take_pruning_end() {
        assert!(began.elapsed() < Duration::from_secs(60), "no compaction");
        std::thread::sleep(Duration::from_millis(5));
    }
}

#[test]
fn a_snapshot_of_a_pruned_state_is_installed_and_pruned_further() {
    let (log, dirs) = (
        pruning_log(COMPACT_SEEDS + 3, SETTING_ARCHIVED),
        [0; 2].map(|_| tempfile::tempdir().unwrap()),
    );
    let (mut writer, handle) = open(config(dirs[0].path(), 900));
    replay(&mut writer, &log[..3 * PERIOD]).unwrap();
    wait_for_pruning(&mut writer, &handle);
    replay(&mut writer, &log[..3 * PERIOD + 24]).unwrap();
    let checkpoint = handle.build_checkpoint(&writer.seal().unwrap()).unwrap();
    let (mut new_writer, new) = open(config(dirs[1].path(), 400));
    let (path, manifest) = receive(&new, checkpoint.dir());
    new_writer.install(path, &manifest).unwrap();
    for (writer, handle) in [(&mut writer, &handle), (&mut new_writer, &new)] {
        replay(writer, &log).unwrap();
        wait_for_pruning(writer, handle);
        assert_sound(handle);
    }
    assert_eq!(new.applied(), handle.applied());
    assert_eq!(
        new.reader().unwrap().pruned().ids,
        handle.reader().unwrap().pruned().ids
    );
}

#[test]
fn verify_finds_a_lost_id_kept_row_or_opening() {
    let log = pruning_log(5, SETTING_ARCHIVED);
    let state = reference(&log, 3 * PERIOD);
    for lost in 0..3 {
        let dir = tempfile::tempdir().unwrap();
        let (mut writer, handle) = open(config(dir.path(), 900));
        replay(&mut writer, &log[..3 * PERIOD]).unwrap();
        wait_for_pruning(&mut writer, &handle);
        let reader = handle.reader().unwrap();
        let mut ids = state.transfers().iter().map(|row| row.transfer.id);
        let archived = ids.find(|id| reader.transfer(*id).is_err()).unwrap();
        let mut kept = reader
            .current_rows(&[current::TAG_KEPT], Kept::read)
            .unwrap();
        let (name, key, finding) = match lost {
            0 => (
                family::IDS,
                archived.0.to_be_bytes().to_vec(),
                "the id index has",
            ),
            1 => (
                family::CURRENT,
                Kept::key(kept.next().unwrap().unwrap().change.sequence()).to_vec(),
                "digest",
            ),
            _ => (
                family::CURRENT,
                Opening::key(AccountId(1)).to_vec(),
                "digest",
            ),
        };
        let (options, path) = (
            handle.shared.resources.family(name),
            dir.path().join("lost.sst"),
        );
        let mut file = rocksdb::SstFileWriter::create(&options);
        file.open(&path)
            .and_then(|()| file.delete(key))
            .and_then(|()| file.finish())
            .unwrap();
        reader.database().ingest(name, &[path]).unwrap();
        let findings = handle.verify().unwrap().findings;
        assert!(findings.concat().contains(finding), "{findings:?}");
    }
}

#[cfg(feature = "failpoints")]
mod kills {
    use std::process::{Command, Stdio};

    use super::*;

    const VARIABLE: &str = "FARTHING_PRUNING_VICTIM";
    const POINTS: [&str; 6] = [
        "planned",
        "committed",
        "history",
        "user_data",
        "events",
        "swept",
    ];

    #[test]
    #[ignore = "a child process of another test"]
    fn victim() {
        let orders = std::env::var(VARIABLE).expect("set by the parent test");
        let (point, dir) = orders.split_once(' ').unwrap();
        // The last point is passed once for each archive.
        let left = AtomicU64::new(if point == "swept" { 1 } else { 3 });
        let die = move || {
            if left.fetch_sub(1, Ordering::Relaxed) == 1 {
                std::process::abort();
            }
        };
        fail::cfg_callback(format!("storage.prune.{point}"), die).unwrap();
        let (mut writer, _handle) = open(config(Path::new(dir), 900));
        replay(
            &mut writer,
            &pruning_log(COMPACT_SEEDS + 7, SETTING_ARCHIVED)[..3 * PERIOD],
        )
        .unwrap();
        drop(writer.seal().unwrap());
        std::thread::sleep(Duration::from_secs(60));
    }

    #[test]
    fn killed_at_every_step_of_pruning() {
        let mut log = pruning_log(COMPACT_SEEDS + 7, SETTING_ARCHIVED);
        // The short form ends after one more archive.
        log.truncate(farthing_testkit::sized(3 * PERIOD + 24, 5 * PERIOD));
        let digest = super::super::compare::reference_digest(&reference(&log, log.len()));
        for point in POINTS {
            let dir = tempfile::tempdir().unwrap();
            let mut victim = Command::new(std::env::current_exe().unwrap());
            victim
                .args(["--ignored", "--exact", "tests::prune::kills::victim"])
                .env(VARIABLE, format!("{point} {}", dir.path().display()));
            let status = victim
                .stdout(Stdio::null())
                .stderr(Stdio::null())
                .status()
                .unwrap();
            assert_eq!(status.code(), None, "{point} was not reached");
            assert!(
                crate::inspect::state(dir.path(), 1, true)
                    .unwrap()
                    .verified
                    .unwrap()
                    .is_sound(),
                "{point}"
            );
            let (mut writer, handle) = open(config(dir.path(), 1_300));
            replay(&mut writer, &log).unwrap();
            wait_for_pruning(&mut writer, &handle);
            assert_sound(&handle);
            assert_eq!(handle.applied().digest, digest, "{point}");
            let reader = handle.reader().unwrap();
            reader
                .each_history_on_disk(&mut |_| Ok(()), |account, _, rows| {
                    assert!(
                        account == RAIL.0 || rows[0].sequence > reader.pruned_sequence(),
                        "{point}"
                    )
                })
                .unwrap();
        }
    }
}
