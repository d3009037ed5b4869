//! What a node can do without RocksDB, and that its caches change no result.

use std::panic::{AssertUnwindSafe, catch_unwind};

use farthing_ledger::billing::wallet::{NEVER, Payee};
use farthing_ledger::billing::{
    Command, Credit, Grant, Hold, Intent, Leg, OpenAccount, Route, Settle, Transaction,
};
use farthing_ledger::{
    Account, AccountFlags, AccountId, EntryBuilder, EntryReader, RequestBuilder,
    SETTING_FEATURE_LEVEL, SectionKind, Setting, TransferId,
};
use farthing_models::commands;
use farthing_rules::{Applied, Applier, DecodedEntry, MemoryState, apply};
use farthing_testkit::sized;
use rocksdb::perf::{PerfContext, PerfMetric, PerfStatsLevel, set_perf_stats};

use super::{config, log_id, open, wait_for_runs};
use crate::{Config, Error, Handle, Reach, Writer};

const BANK: AccountId = AccountId(1);
const WALLET: AccountId = AccountId(2);
const REVENUE: AccountId = AccountId(3);

/// Applies and stores an entry. `None` if it needs the disk and may not use it.
fn step(writer: &mut Writer, entry: &[u8], reach: Reach) -> Option<Applied> {
    let entry = EntryReader::new(entry).unwrap();
    let evaluated = catch_unwind(AssertUnwindSafe(|| {
        let decoded = DecodedEntry::new(&entry);
        let view = writer.prefetch_decoded(&decoded, reach)?;
        let applied = Applier::new().apply(&view, decoded).unwrap();
        view.check().map(|()| applied)
    }));
    let applied =
        match evaluated.unwrap_or_else(|payload| Err(*payload.downcast::<Error>().unwrap())) {
            Err(Error::Uncached) => return None,
            applied => applied.unwrap(),
        };
    let index = writer.applied().log_id.unwrap().index + 1;
    writer.push(log_id(index), &applied.changes, None).unwrap();
    Some(applied)
}

fn flush(writer: &mut Writer, handle: &Handle) {
    drop(writer.seal().unwrap());
    wait_for_runs(handle);
}

fn entry_of(command: &Command<'_>) -> Vec<u8> {
    let (mut items, mut entry) = (Vec::new(), EntryBuilder::new(1_000));
    command.write_to(&mut items);
    let request = RequestBuilder::new(b"").billing(command.item_count(), &items);
    entry.push(&request.finish().unwrap()).unwrap();
    entry.finish()
}

/// Spread like derived ids, so that ranges of ids cannot rule a new one out.
fn id(number: u128) -> u128 {
    xxhash_rust::xxh3::xxh3_128(&number.to_le_bytes()) << 6
}

fn transaction(number: u128, [payer, payee]: [AccountId; 2], intent: Intent) -> Vec<u8> {
    let route = Route {
        payer,
        payee,
        ledger: 1,
        code: 1,
        user_data: None,
    };
    entry_of(&Command::Transaction(Transaction {
        id: id(number),
        key: "key",
        legs: vec![Leg { route, intent }],
        ..Transaction::default()
    }))
}

fn metered_call(number: u128) -> [Vec<u8>; 2] {
    let hold = Hold {
        amount: 10,
        credit: Credit::Any,
        timeout_s: 300,
        ..Hold::default()
    };
    let settle = Settle {
        hold: TransferId(id(2 * number)),
        cost: 4,
        credit: Credit::Any,
        ..Settle::default()
    };
    [
        transaction(2 * number, [WALLET, REVENUE], Intent::Hold(hold)),
        transaction(2 * number + 1, [WALLET, REVENUE], Intent::Settle(settle)),
    ]
}

/// Blocks that RocksDB has read on this thread during `work`, from its cache or from files.
fn blocks_read(work: impl FnOnce()) -> u64 {
    set_perf_stats(PerfStatsLevel::EnableCount);
    let mut context = PerfContext::default();
    context.reset();
    work();
    context.metric(PerfMetric::BlockCacheHitCount) + context.metric(PerfMetric::BlockReadCount)
}

#[test]
fn a_warm_metered_call_reads_nothing_from_rocksdb_even_after_a_flush() {
    let dir = tempfile::tempdir().unwrap();
    let settings = || Config {
        id_ranges_max: 2,
        ..config(dir.path(), 10_000)
    };
    let (mut writer, handle) = open(settings());
    writer.push_empty(log_id(0), None).unwrap();
    let level = Setting {
        setting: SETTING_FEATURE_LEVEL,
        reserved: 0,
        value: 5,
    };
    let mut raise = EntryBuilder::new(1);
    raise
        .push_sections(b"", &[(SectionKind::Configuration, 1, &level.to_bytes())])
        .unwrap();
    let mut entries = vec![raise.finish(), entry_of(&Command::Setup(7))];
    for id in [BANK, WALLET, REVENUE] {
        let account = Account {
            id,
            ledger: 1,
            code: 1,
            flags: if id == WALLET {
                AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS
            } else {
                AccountFlags::default()
            },
            ..Account::default()
        };
        entries.push(entry_of(&Command::Open(OpenAccount {
            account,
            ..OpenAccount::default()
        })));
    }
    let grant = Grant {
        amount: 1_000,
        expiry: NEVER,
        payees: vec![Payee::Account(REVENUE)],
        ..Grant::default()
    };
    entries.push(transaction(0, [BANK, WALLET], Intent::Grant(grant.into())));
    entries.extend((1..=20).flat_map(metered_call));
    for entry in &entries {
        step(&mut writer, entry, Reach::Disk).unwrap();
    }
    flush(&mut writer, &handle);

    let read_shared_rows = || {
        let reader = handle.reader().unwrap();
        assert!(reader.ledger(1).unwrap().is_some() && reader.swept().unwrap().is_some());
    };
    assert_ne!(blocks_read(read_shared_rows), 0);
    let halves = [21..=25, 26..=30].map(|calls| {
        blocks_read(|| {
            for entry in calls.flat_map(metered_call) {
                step(&mut writer, &entry, Reach::Memory).unwrap();
                read_shared_rows();
            }
        })
    });
    // A read for each call would show in both halves. On a busy machine, one of them can have a few.
    assert!(halves.contains(&0), "{halves:?}");
    let reader = handle.reader().unwrap();
    let wallet = reader
        .wallet(&reader.account(WALLET).unwrap().unwrap())
        .unwrap();
    assert_eq!(wallet.credit(0), 1_000 - 30 * 4);

    // A repeat of a flushed key does need the disk.
    let [repeat, _] = metered_call(1);
    assert_eq!(step(&mut writer, &repeat, Reach::Memory), None);
    assert_eq!(
        step(&mut writer, &repeat, Reach::Disk)
            .unwrap()
            .changes
            .transfers,
        []
    );
    handle.shutdown();
}

#[test]
fn results_do_not_depend_on_what_is_cached() {
    let (mut in_memory, mut on_disk) = (0, 0);
    for seed in 0..sized(24, 300) {
        let dir = tempfile::tempdir().unwrap();
        // Every other cache holds about five rows.
        let row_cache_bytes = [1 << 10, 1 << 20][seed as usize % 2];
        let (mut writer, handle) = open(Config {
            row_cache_bytes,
            ..config(dir.path(), 40)
        });
        writer.push_empty(log_id(0), None).unwrap();
        let mut state = MemoryState::new();
        for entry in commands::run(&commands::seeded(seed)).0 {
            let expected = apply(&state, &EntryReader::new(&entry).unwrap()).unwrap();
            state.absorb(&expected.changes);
            let applied = step(&mut writer, &entry, Reach::Memory)
                .inspect(|_| in_memory += 1)
                .or_else(|| {
                    on_disk += 1;
                    step(&mut writer, &entry, Reach::Disk)
                });
            assert_eq!(applied, Some(expected), "seed {seed}");
        }
        handle.shutdown();
    }
    assert!(in_memory > 20 && on_disk > 20, "{in_memory} and {on_disk}");
}
