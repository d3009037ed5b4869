//! Metered calls with dated keys, over many periods of retention.

use farthing_ledger::archive::{ARCHIVED, SETTING_ARCHIVED, SETTING_SEALED, SETTING_SEALED_TIME};
use farthing_ledger::billing::dated::{self, KEY_AHEAD, KEY_EXPIRED};
use farthing_ledger::billing::{
    BillingStatus, Command, Hold, Intent, Leg, Pay, Route, Settle, Transaction,
};
use farthing_ledger::{
    Account, AccountFlags, AccountId, EntryBuilder, NS_PER_S, RequestBuilder,
    SETTING_FEATURE_LEVEL, Transfer, TransferId,
};
use farthing_rules::View;

use super::prune::{applied, assert_sound, settings, wait_for_pruning};
use super::*;
use crate::Found;
use crate::rows::family;

const DAY_S: u64 = 86_400;
const FIRST_S: u64 = 1_800_000_000;
const CALLS_A_DAY: u64 = 120;
const PAYER: AccountId = AccountId(1);
const REVENUE: AccountId = AccountId(2);
/// It has no funds.
const EMPTY: AccountId = AccountId(3);

/// A node that prunes, and the reference, which forgets nothing.
struct Twins {
    writer: Writer,
    handle: Handle,
    state: MemoryState,
    index: usize,
}

impl Twins {
    /// Returns the status of the request's first item.
    fn apply(&mut self, second: u64, request: RequestBuilder) -> u32 {
        let mut entry = EntryBuilder::new(second * NS_PER_S);
        entry.push(&request.finish().unwrap()).unwrap();
        let bytes = entry.finish();
        let expected = apply(&self.state, &EntryReader::new(&bytes).unwrap()).unwrap();
        self.index += 1;
        let found = applied(&mut self.writer, self.index, &Entry::Normal(bytes)).unwrap();
        assert_eq!(found, expected);
        self.state.absorb(&found.changes);
        found.results[0].sections[0][0].status
    }

    fn send(&mut self, second: u64, command: &Command<'_>) -> u32 {
        let mut items = Vec::new();
        command.write_to(&mut items);
        let request = RequestBuilder::new(b"tester").billing(command.item_count(), &items);
        self.apply(second, request)
    }

    /// Sends step 0, 1 or 2 of the call of a second: its hold, its settlement with a share, or a charge that is declined.
    fn call(&mut self, now: u64, second: u64, step: usize) -> u32 {
        let route = |payer, payee| Route {
            payer,
            payee,
            ledger: 1,
            code: 1,
            user_data: None,
        };
        let pay = |payer, payee| Leg {
            route: route(payer, payee),
            intent: Intent::Pay(Pay {
                amount: 3,
                ..Pay::default()
            }),
        };
        let leg = |intent| Leg {
            route: route(PAYER, REVENUE),
            intent,
        };
        let hold = Hold {
            amount: 10,
            ..Hold::default()
        };
        let settle = Settle {
            hold: id(second, 0),
            cost: 7,
            ..Settle::default()
        };
        let legs = match step {
            0 => vec![leg(Intent::Hold(hold))],
            1 => vec![leg(Intent::Settle(settle)), pay(REVENUE, AccountId(4))],
            _ => vec![pay(EMPTY, REVENUE)],
        };
        let key = dated::key(second as u32, &step.to_string());
        let transaction = Transaction {
            id: id(second, step).0,
            key: &key,
            legs,
            ..Transaction::default()
        };
        self.send(now, &Command::Transaction(transaction))
    }

    /// Rows and bytes once every deletion is compacted.
    fn size(&self) -> (u64, u64) {
        self.handle.compact().unwrap();
        let reader = self.handle.reader().unwrap();
        let (mut rows, mut bytes) = (0, 0);
        // The Merkle tree keeps one hash for 256 changes.
        for name in family::ALL
            .into_iter()
            .filter(|name| *name != family::MERKLE)
        {
            let mut all = reader.iterator(name, false).unwrap();
            all.seek_to_first();
            while let Some((key, value)) = all.item() {
                (rows, bytes) = (rows + 1, bytes + (key.len() + value.len()) as u64);
                all.next();
            }
        }
        (rows, bytes)
    }
}

fn id(second: u64, step: usize) -> TransferId {
    let hash = xxhash_rust::xxh3::xxh3_128(format!("{second} {step}").as_bytes());
    TransferId(dated::id(second as u32, hash))
}

fn start(dir: &Path) -> Twins {
    let (mut writer, handle) = open(Config {
        id_ranges_max: 16,
        ..config(dir, 1_600)
    });
    apply_entry(&mut writer, 0, &Entry::Blank).unwrap();
    let mut twins = Twins {
        writer,
        handle,
        state: MemoryState::new(),
        index: 0,
    };
    let accounts = [1, 2, 3, 4].map(|id| Account {
        id: AccountId(id),
        ledger: 1,
        code: 1,
        flags: match AccountId(id) {
            EMPTY => AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS,
            _ => AccountFlags::default(),
        },
        ..Account::default()
    });
    twins.apply(FIRST_S, settings(&[(SETTING_FEATURE_LEVEL, 5)]));
    twins.send(FIRST_S, &Command::Setup(1));
    twins.apply(FIRST_S, RequestBuilder::new(b"").accounts(&accounts));
    twins
}

#[test]
fn ten_periods_of_retention_leave_a_flat_state_and_no_repeat_pays_twice() {
    let dir = tempfile::tempdir().unwrap();
    let (mut twins, mut sizes, mut clocks) = (start(dir.path()), Vec::new(), Vec::new());
    let second_of = |day: u64, call: u64| FIRST_S + day * DAY_S + 10 + call * 100;
    // This hold stays open until the end.
    assert_eq!(twins.call(FIRST_S + 1, FIRST_S + 1, 0), 0);
    for day in 0..12 {
        for call in 0..CALLS_A_DAY {
            let second = second_of(day, call);
            let statuses = [0, 1, 2].map(|step| twins.call(second, second, step) == 0);
            assert_eq!(statuses, [true, true, false]);
        }
        clocks.push(twins.state.clock());
        let (now, Some(sealed_day)) = (FIRST_S + (day + 1) * DAY_S, day.checked_sub(1)) else {
            continue;
        };
        let sealed = clocks[sealed_day as usize];
        let seal = [
            (SETTING_SEALED_TIME, sealed.timestamp + NS_PER_S),
            (SETTING_SEALED, sealed.sequence),
        ];
        twins.apply(now, settings(&seal));
        // Before pruning, while it works, and after it.
        for phase in 0..3 {
            for (old_day, step) in (0..=day).flat_map(|day| [0, 1, 2].map(|step| (day, step))) {
                let expected = match old_day <= sealed_day {
                    true => KEY_EXPIRED,
                    false => BillingStatus::Repeated.code(),
                };
                let second = second_of(old_day, (day * 7 + phase) % CALLS_A_DAY);
                assert_eq!(twins.call(now, second, step), expected);
            }
            match phase {
                0 => drop(twins.apply(now, settings(&[(SETTING_ARCHIVED, sealed.sequence)]))),
                1 => wait_for_pruning(&mut twins.writer, &twins.handle),
                _ => {}
            }
        }
        let began = std::time::Instant::now();
        while !twins.handle.take_pruning_end() {
            assert!(began.elapsed() < Duration::from_secs(60), "no compaction");
            std::thread::sleep(Duration::from_millis(5));
        }
        assert_sound(&twins.handle);
        sizes.push(twins.size());
    }
    let [.., first, _, last] = sizes[..] else {
        panic!("{sizes:?}")
    };
    // Each period adds the events of three settings.
    assert!(
        last.0 <= first.0 + 20 && last.1 < first.1 + first.1 / 50,
        "{sizes:?}"
    );
    let revenue = twins.handle.reader().unwrap().account(REVENUE).unwrap();
    assert_eq!(
        revenue.unwrap().credits_posted,
        u128::from(12 * CALLS_A_DAY * 7)
    );

    let now = FIRST_S + 13 * DAY_S;
    let forgotten = TransferId(id(second_of(0, 0), 1).0 + 1);
    let found = twins.handle.reader().unwrap().find_ids(&[forgotten]);
    assert_eq!(found.unwrap(), [Some(Found::Old(0))]);
    let copy = Transfer {
        id: forgotten,
        debit_account_id: PAYER,
        credit_account_id: REVENUE,
        amount: 1,
        ledger: 1,
        code: 1,
        ..Transfer::default()
    };
    let request = RequestBuilder::new(b"").transfers(&[copy]);
    assert_eq!(twins.apply(now, request), ARCHIVED);
    assert_eq!(
        twins.call(now, FIRST_S + 1, 0),
        BillingStatus::Repeated.code()
    );
    assert_eq!(twins.call(now, FIRST_S + 2, 0), KEY_EXPIRED);
}

#[test]
fn a_key_from_the_future_is_refused_and_stays_unused() {
    let dir = tempfile::tempdir().unwrap();
    let mut twins = start(dir.path());
    assert_eq!(twins.call(FIRST_S, FIRST_S + 301, 0), KEY_AHEAD);
    assert_eq!(twins.call(FIRST_S + 1, FIRST_S + 301, 0), 0);
}
