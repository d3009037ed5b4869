//! Several labels, thresholds, counters, times of use and grants that start later.

use farthing_ledger::RECORD_VALUE_BYTES_MAX;
use farthing_ledger::billing::wallet::{
    self, Alert, Limit, LimitChange, LimitEdit, Notice, Part, Percents, SPENDER_BYTES_MAX,
    SPENDERS_MAX, SpenderLimits, Thresholds, UpdateWallet, Wallet, WalletSetting,
};
use farthing_ledger::billing::{
    BillingStatus, Import, Notes, QUANTIFIED_TRANSFERS_MAX, QUANTITIES_MAX, TransactionDetails,
    USAGE_AGE_MAX_NS, Usage,
};

use super::*;

const KEY: &str = "key:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08";
const OTHER_KEY: &str = "key:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a09";

fn notifying(percents: &[u32]) -> LimitEdit {
    LimitEdit {
        thresholds: Percents::new(percents),
        spent: None,
    }
}

fn spent(amount: u128) -> LimitEdit {
    LimitEdit {
        spent: Some(amount),
        thresholds: None,
    }
}

impl World {
    fn edit_limit(
        &mut self,
        spender: &'static str,
        period: Period,
        amount: Option<u128>,
        edit: LimitEdit,
    ) -> u32 {
        let change = LimitChange {
            period,
            amount,
            schedule: None,
        };
        let update = UpdateWallet {
            id: self.id(),
            fingerprint: 0,
            account: AccountId(WALLET),
            setting: WalletSetting::Limit(spender, change, edit),
        };
        self.batch([Command::Wallet(update).into()])[0]
    }

    fn daily(&mut self, spender: &'static str, amount: u128) {
        let status = self.edit_limit(spender, Period::Day, Some(amount), LimitEdit::default());
        assert_eq!(status, 0);
    }

    fn call(&mut self, spenders: &[&'static str], used_at: u64, leg: Leg) -> u32 {
        let transaction = Transaction {
            id: self.id(),
            spenders: spenders.to_vec(),
            legs: vec![leg],
            usage: Usage {
                used_at,
                quantities: Vec::new(),
            },
            ..Transaction::default()
        };
        self.batch([Command::Transaction(transaction).into()])[0]
    }

    fn spend(&mut self, spenders: &[&'static str], amount: u128) -> u32 {
        self.call(spenders, 0, pay(WALLET, REVENUE, amount))
    }

    fn spent_by(&self, spender: &str) -> u128 {
        let row = self.row(Row::Spender(AccountId(WALLET), spender));
        SpenderLimits::from_bytes(&row).unwrap().limits[0].spent
    }

    fn reached(&self) -> Vec<(String, u8)> {
        let reached = |notice| match notice {
            Notice::ThresholdReached(spender, _, percent) => Some((spender, percent)),
            _ => None,
        };
        self.notices().filter_map(reached).collect()
    }

    fn percents(&self) -> Vec<u8> {
        Vec::from_iter(self.reached().into_iter().map(|(_, percent)| percent))
    }
}

#[test]
fn every_label_of_a_call_binds_it_and_its_settlement() {
    let mut world = world(1_000);
    world.daily(KEY, 100);
    world.daily(OTHER_KEY, 1);
    world.daily("large", 10);
    assert_eq!(world.call(&[KEY, "large"], 0, reserve(4)), 0);
    let hold = world.last();
    let settled = world.book(settle(&hold, 12, Shortfall::Collect, &[]));
    assert_eq!(amounts(&settled), [10]);
    assert_eq!(world.spend(&[KEY, "large"], 1), DECLINED);
    assert_eq!(world.decline().exceeded.unwrap().spender, "large");
    assert_eq!(world.spend(&[KEY, "small"], 91), DECLINED);
    assert_eq!(world.decline().exceeded.unwrap().spender, KEY);
    assert_eq!(world.spend(&[KEY, "small"], 90), 0);
    assert_eq!(
        [KEY, OTHER_KEY, "large"].map(|label| world.spent_by(label)),
        [100, 0, 10]
    );
}

#[test]
fn a_label_and_a_client_of_one_name_have_their_own_limits() {
    let mut world = world(1_000);
    world.daily("shop", 5);
    assert_eq!(world.spend(&["other"], 50), 0);
    assert_eq!(world.spend(&["shop"], 6), DECLINED);
    world.daily("client/shop", 7);
    assert_eq!(world.spend(&["other"], 8), DECLINED);
    assert_eq!(world.decline().exceeded.unwrap().spender, "client/shop");
    world.principal = "client/other";
    assert_eq!(world.spend(&[], 8), 0);
}

#[test]
fn a_limit_from_level_4_binds_its_client_until_it_is_removed() {
    let mut world = world(1_000);
    assert_eq!(world.send(limit(Period::Day, 5).by("shop")), 0);
    world.daily("shop", 6);
    assert_eq!(world.spend(&[], 7), DECLINED);
    assert_eq!(
        world.edit_limit("shop", Period::Day, None, LimitEdit::default()),
        0
    );
    world.daily("shop", 6);
    assert_eq!(world.spend(&[], 7), 0);
}

#[test]
fn a_threshold_follows_posted_spending_once_a_window() {
    for spender in ["", KEY] {
        let mut world = world(1_000);
        assert_eq!(
            world.edit_limit(spender, Period::Day, Some(100), notifying(&[100, 50, 80])),
            0
        );
        assert_eq!(world.call(&[KEY], 0, reserve(90)), 0);
        let hold = world.last();
        world.book(settle(&hold, 49, Shortfall::Collect, &[]));
        assert_eq!(world.spend(&[KEY], 52), DECLINED);
        assert_eq!(world.reached(), []);
        assert_eq!(world.spend(&[KEY], 1), 0);
        world.daily(spender, 100);
        assert_eq!(world.spend(&[KEY], 1), 0);
        assert_eq!(world.reached(), [(spender.to_owned(), 50)]);

        assert_eq!(world.call(&[KEY], 0, reserve(10)), 0);
        let hold = world.last();
        world.book(settle(&hold, 49, Shortfall::Collect, &[]));
        assert_eq!(world.percents(), [50, 80, 100]);
        world.wait(DAY_S);
        assert_eq!(world.spend(&[KEY], 60), 0);
        assert_eq!(world.percents(), [50, 80, 100, 50]);
    }
}

#[test]
fn a_counter_is_set_in_one_step() {
    let mut world = world(1_000);
    let missing = BillingStatus::LimitNotFound.code();
    assert_eq!(world.edit_limit("a", Period::Day, None, spent(0)), missing);
    assert_eq!(
        world.edit_limit("a", Period::Day, Some(10), notifying(&[100])),
        0
    );
    assert_eq!(world.spend(&["a"], 10), 0);
    assert_eq!(world.edit_limit("a", Period::Day, None, spent(0)), 0);
    assert_eq!(
        [world.spend(&["a"], 11), world.spend(&["a"], 10)],
        [DECLINED, 0]
    );
    assert_eq!(world.percents(), [100, 100]);
    assert_eq!(world.edit_limit("a", Period::Day, None, spent(7)), 0);
    assert_eq!(
        [world.spend(&["a"], 4), world.spend(&["a"], 3)],
        [DECLINED, 0]
    );
}

#[test]
fn late_usage_leaves_the_current_window_untouched() {
    let mut world = world(1_000);
    world.wait(100 * DAY_S);
    let yesterday = world.time - DAY_S * NS_PER_S;
    world.daily("a", 50);
    assert_eq!(
        world.edit_limit("b", Period::Lifetime, Some(100), LimitEdit::default()),
        0
    );
    assert_eq!(
        world.call(&["a", "b"], yesterday, pay(WALLET, REVENUE, 60)),
        0
    );
    assert_eq!(
        world.call(&["a", "b"], yesterday, pay(WALLET, REVENUE, 41)),
        DECLINED
    );
    assert_eq!(world.call(&["a"], 0, reserve(20)), 0);
    let hold = world.last();
    assert_eq!(
        world.call(&[], yesterday, settle(&hold, 70, Shortfall::Collect, &[])),
        0
    );
    assert_eq!((world.last().amount, world.spent_by("a")), (70, 0));
    assert_eq!(
        world.call(&["a"], world.time, pay(WALLET, REVENUE, 51)),
        DECLINED
    );

    for (used_at, age) in [(1, USAGE_AGE_MAX_NS), (u64::MAX, 0)] {
        assert_eq!(world.call(&[], used_at, pay(WALLET, REVENUE, 1)), 0);
        let event = world.state.events().last().unwrap();
        let Some(BillingEvent::Transaction(_, details)) = BillingEvent::of(event) else {
            panic!("{event:?}");
        };
        assert_eq!(event.timestamp - details.usage.used_at, age);
    }
}

#[test]
fn an_import_has_a_time_of_use_from_level_6() {
    for level in [5, 6] {
        let mut world = world_at(level, 1_000);
        world.wait(200 * DAY_S);
        world.daily("", 10);
        for (age_days, is_reported) in [(1, true), (2, true), (100, false)] {
            let used_at = world.time - age_days * DAY_S * NS_PER_S;
            let import = Command::Import(Import {
                transfer: Transfer {
                    id: TransferId(world.id()),
                    ..payment(WALLET, REVENUE, 9)
                },
                used_at,
                ..Import::default()
            });
            let status = world.batch([import.into()])[0];
            if level == 5 {
                assert_eq!(status, BillingStatus::Malformed.code());
                continue;
            }
            assert_eq!(status, 0);
            let mut events = world.state.events().iter().rev();
            let stored = events.find_map(|event| match BillingEvent::of(event) {
                Some(BillingEvent::Transaction(_, details)) => Some(details.usage.used_at),
                _ => None,
            });
            assert_eq!(stored, Some(if is_reported { used_at } else { 0 }));
        }
        assert_eq!(world.spend(&[], 10), 0);
        assert_eq!(world.spend(&[], 1), DECLINED);
    }
}

#[test]
fn a_settlement_counts_in_the_window_of_its_time_of_use() {
    let mut world = world(1_000);
    world.wait(DAY_S - 10);
    world.daily("a", 10);
    assert_eq!(world.call(&["a"], 0, reserve(8)), 0);
    let hold = world.last();
    world.wait(20);
    assert_eq!(world.spend(&["a"], 5), 0);
    assert_eq!(
        world.call(&[], world.time, settle(&hold, 7, Shortfall::Collect, &[])),
        0
    );
    assert_eq!((world.last().amount, world.spent_by("a")), (7, 12));
}

#[test]
fn a_grant_is_spent_only_from_its_start() {
    let mut world = world(0);
    let grant = Grant {
        amount: 10,
        starts_at: DAY_S * NS_PER_S,
        expiry: HOUR_S * NS_PER_S,
        is_relative: true,
        payees: vec![Payee::Account(AccountId(REVENUE))],
        ..Grant::default()
    };
    world.book(coded(
        GRANT_CODE,
        leg(PROMOTIONS, WALLET, Intent::Grant(grant.into())),
    ));
    assert_eq!(world.spend(&[], 1), DECLINED);
    assert_eq!(world.wallet().credit(world.time), 0);
    world.wait(DAY_S);
    assert_eq!(world.spend(&[], 4), 0);
    world.wait(HOUR_S);
    assert_eq!((world.spend(&[], 1), world.sweep()), (DECLINED, 6));
}

#[test]
fn the_largest_rows_fit_one_record() {
    let limit = Limit {
        period: Period::Day,
        schedule: Default::default(),
        amount: 0,
        spent: 0,
        tolerated: Some(0),
        counted_from: 0,
        resets_at: 0,
        thresholds: Some(Thresholds::default()),
    };
    let grant = |number| wallet::Grant {
        payee: Some(1),
        starts_at: u64::from(number < wallet::GRANTS_MAX),
        ..wallet::Grant::default()
    };
    let wallet = Wallet {
        grants: (0..30).map(grant).collect(),
        limits: vec![limit; 5],
        alert: Some(Alert::default()),
        ..Wallet::default()
    };
    assert_eq!(
        Wallet::from_bytes(&wallet.to_bytes()).as_ref(),
        Some(&wallet)
    );
    let extension = 2 + wallet::GRANTS_MAX * 40 + 2 + 17;
    let draw = Draw {
        parts: vec![Part::default(); 64],
        spenders: vec!["a".repeat(SPENDER_BYTES_MAX); 2 * SPENDERS_MAX + 2],
        shortfall: Some(1),
        debt: Some(1),
        settlement: Some(1),
        ..Draw::default()
    };
    let text = "a".repeat(256);
    let details = |transfers, quantities| TransactionDetails {
        principal: &text,
        key: &text,
        refunds: vec![Some(1); transfers],
        kinds: vec![LegKind::Refund; transfers],
        notes: Notes {
            description: &text,
            metadata: vec![(&text[..64], &text[..64]); 16],
        },
        usage: Usage {
            used_at: 1,
            quantities: vec![(&text[..32], 1); quantities],
        },
        ..TransactionDetails::default()
    };
    for bytes in [
        wallet.to_bytes().len() + extension,
        draw.to_bytes().len(),
        details(64, 0).to_bytes().len(),
        details(QUANTIFIED_TRANSFERS_MAX, QUANTITIES_MAX)
            .to_bytes()
            .len(),
    ] {
        assert!(bytes <= RECORD_VALUE_BYTES_MAX, "{bytes}");
    }
}
