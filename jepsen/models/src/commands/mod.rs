//! Arbitrary histories of every ledger command, for the property test and the `commands` fuzz target.
//!
//! Any bytes describe a history. Most commands name accounts, holds and grants that exist, so that they get past the first
//! checks. They are not limited to what a node would propose.

mod announced;
mod billing;
mod choices;
mod edge;
mod payments;
mod plain;

pub use announced::step;

use farthing_ledger::billing::{PAYMENTS_FEATURE_LEVEL, Row, StreamChange};
use farthing_ledger::{
    AccountId, EntryBuilder, FEATURE_LEVEL_MAX, NS_PER_S, RequestBuilder, SETTING_FEATURE_LEVEL,
    Setting, Transfer,
};
use farthing_rules::{Applier, MemoryState, View as _, invariants};

use choices::{Choices, Feature};

const ENTRIES_MAX: usize = 100;
const PRINCIPALS: [&str; 4] = ["client/admin", "client/a", "client/b", "edge/1"];

/// The input of [`run`] for a seed.
pub fn seeded(seed: u64) -> Vec<u8> {
    farthing_testkit::Random::new(seed).bytes(6_000)
}

/// Applies the history that `bytes` describe. Returns its entries and the final state.
///
/// # Panics
/// If apply fails, reads an unannounced row, overwrites a row without reading it, or breaks an invariant.
pub fn run(bytes: &[u8]) -> (Vec<Vec<u8>>, MemoryState) {
    run_up_to(FEATURE_LEVEL_MAX, bytes)
}

/// Like [`run`], with a history that stays at or below feature level `level_max`.
pub fn run_up_to(level_max: u16, bytes: &[u8]) -> (Vec<Vec<u8>>, MemoryState) {
    let mut history = History {
        choices: Choices::new(bytes),
        state: MemoryState::new(),
        level_max,
        last_id: 0,
        sent: Vec::new(),
        streams: Vec::new(),
    };
    let (mut applier, mut entries) = (Applier::new(), Vec::new());
    let mut records = std::collections::BTreeMap::new();
    while !history.choices.is_empty() && entries.len() < ENTRIES_MAX {
        let entry = history.entry();
        for change in step(&mut history.state, &mut applier, &entry)
            .changes
            .records
        {
            // A node stops at a row that it cannot decode, and updates its digest from `before`.
            assert!(Row::is_readable(&change.key, &change.after.value));
            assert_eq!(
                records.insert(change.key, change.after),
                change.before,
                "{:?}",
                change.key
            );
        }
        entries.push(entry);
        if entries.len().is_multiple_of(16) {
            invariants::check_all(&history.state).unwrap();
        }
    }
    invariants::check_all(&history.state).unwrap();
    (entries, history.state)
}

struct History<'a> {
    choices: Choices<'a>,
    /// The state before the entry that is being generated.
    state: MemoryState,
    level_max: u16,
    last_id: u128,
    /// Every transfer that was generated, so that a command can name one of its own entry.
    sent: Vec<Transfer>,
    /// The command that opened each stream, or tried to.
    streams: Vec<StreamChange>,
}

impl History<'_> {
    fn entry(&mut self) -> Vec<u8> {
        let now = self.state.clock().timestamp;
        let pause_s = self.choices.pick(&[0, 0, 0, 1, 1, 2, 3_600, 40 * 86_400]);
        let mut entry = EntryBuilder::new(now.max(1_700_000_000 * NS_PER_S) + pause_s * NS_PER_S);
        let mut push = |request: RequestBuilder| entry.push(&request.finish().unwrap()).unwrap();
        if now == 0 {
            let request = RequestBuilder::new(b"").settings(&[self.level()]);
            push(self.first_accounts(request));
        }
        let mut has_pulse = false;
        for _ in 0..self.choices.pick(&[1, 1, 2, 5]) {
            let mut request = RequestBuilder::new(self.choices.pick(&PRINCIPALS).as_bytes());
            if self.has_payments() && self.choices.one_in(8) {
                request = request.funded_only(&[AccountId(self.choices.pick(&[4, 6, 8, 1]))]);
            }
            push(match self.choices.below(32) {
                0..=6 => self.chain(request),
                7..=12 if self.choices.has(Feature::Payouts) => self.payout_step(request),
                13..=15 if !has_pulse => {
                    has_pulse = true;
                    request.pulse()
                }
                16 if self.choices.one_in(4) => request.settings(&[self.level()]),
                17 if self.has_rules() => self.adjustment(request),
                18 | 19 if self.has_rules() => self.settlement(request),
                _ if self.choices.has(Feature::Payouts) && !self.choices.has(Feature::Billing) => {
                    self.payout_step(request)
                }
                _ => self.billing(request),
            });
        }
        entry.finish()
    }

    /// Whether commands may use the options of feature level 4.
    fn has_rules(&self) -> bool {
        self.state.setting(SETTING_FEATURE_LEVEL) >= Some(crate::wallets::LEVEL.value)
    }

    fn has_payments(&self) -> bool {
        self.state.setting(SETTING_FEATURE_LEVEL) >= Some(PAYMENTS_FEATURE_LEVEL.into())
    }

    fn level(&mut self) -> Setting {
        let mut level = self.choices.pick(&[3, 3, 3, 4, 4, FEATURE_LEVEL_MAX, 2, 1]);
        // Most histories that may reach the level of typed legs do, and many on the way from level 4.
        if self.level_max >= PAYMENTS_FEATURE_LEVEL && (self.has_rules() || self.choices.one_in(3))
        {
            level = self.level_max;
        }
        Setting {
            setting: SETTING_FEATURE_LEVEL,
            reserved: 0,
            value: level.min(self.level_max).into(),
        }
    }

    /// Mostly a new id, with space for the legs of a transaction.
    fn id(&mut self) -> u128 {
        self.last_id += 64;
        let earlier = self.last_id - 64;
        self.choices.mostly(
            self.last_id,
            &[
                earlier,
                earlier + 1,
                earlier + 129,
                64,
                0,
                u128::MAX - 63,
                u128::MAX,
            ],
        )
    }
}
