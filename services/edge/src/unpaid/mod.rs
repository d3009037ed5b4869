//! The list of accepted payments that the ledger has refused, and the schedule of their retries.
//!
//! Thousands can wait for one frozen account. The list therefore tries only a few of each account's payments, in turn, and two
//! more for each that succeeds.

mod entry;

use std::collections::{BTreeMap, BTreeSet, HashMap};

use farthing_ledger::{AccountId, CreateTransferStatus, Transfer};

pub use self::entry::Attempt;
pub(crate) use self::entry::{Entry, Goal, Hold, needs_operator};
use crate::accepted::Accepted;
use crate::clock::{NS_PER_S, Now};
use crate::suspense::Blame;

const PROBES: usize = 4;
const PAUSE_MAX_S: u64 = 30;
const ATTEMPTS_MAX: usize = 256;

/// The payments that wait for one account.
#[derive(Default)]
struct Group {
    members: BTreeSet<u64>,
    last_tried: u64,
    pause_s: u64,
    due_ns: u64,
}

impl Group {
    fn next(&mut self, count: usize) -> Vec<u64> {
        let in_turn = self
            .members
            .range(self.last_tried + 1..)
            .chain(self.members.range(..=self.last_tried));
        let next: Vec<u64> = in_turn.take(count).copied().collect();
        self.last_tried = next.last().copied().unwrap_or(0);
        next
    }
}

/// Accepted payments that the ledger has refused, by sequence.
#[derive(Default)]
pub struct UnpaidList {
    entries: BTreeMap<u64, Entry>,
    groups: BTreeMap<Blame, Group>,
    by_payer: HashMap<AccountId, usize>,
    ready: BTreeSet<u64>,
    changed: BTreeSet<u64>,
    scan_ns: u64,
    pub(crate) details_bytes: usize,
}

impl UnpaidList {
    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }

    pub(crate) fn count_of(&self, payer: AccountId) -> usize {
        self.by_payer.get(&payer).copied().unwrap_or(0)
    }

    pub(crate) fn get(&self, sequence: u64) -> Option<&Entry> {
        self.entries.get(&sequence)
    }

    pub(crate) fn after(&self, sequence: u64) -> impl Iterator<Item = &Entry> {
        self.entries
            .range(sequence.saturating_add(1)..)
            .map(|(_, entry)| entry)
    }

    /// Each payment, and whether its funds are in suspense.
    pub fn payments(&self) -> impl Iterator<Item = (&Accepted, bool)> {
        self.entries
            .values()
            .map(|entry| (&entry.accepted, matches!(entry.state.hold, Hold::Open(_))))
    }

    /// Whether payments wait for this one's payee.
    pub(crate) fn waits_for_payee(&self, payment: &Transfer) -> bool {
        self.groups.contains_key(&Blame::payee(payment))
    }

    pub(crate) fn add(&mut self, entry: Entry) {
        self.changed.insert(entry.accepted.sequence);
        self.insert(entry);
    }

    pub(crate) fn restore(&mut self, sequence: u64, bytes: &[u8]) -> bool {
        Entry::from_bytes(sequence, bytes)
            .map(|entry| self.insert(entry))
            .is_some()
    }

    fn insert(&mut self, entry: Entry) {
        let sequence = entry.accepted.sequence;
        self.regroup(sequence, None, entry.blame());
        self.ready
            .extend(matches!(entry.state.hold, Hold::Planned(_)).then_some(sequence));
        *self
            .by_payer
            .entry(entry.accepted.transfer.debit_account_id)
            .or_default() += 1;
        self.details_bytes += entry.details.len();
        self.entries.insert(sequence, entry);
    }

    fn remove(&mut self, sequence: u64) {
        let Some(entry) = self.entries.remove(&sequence) else {
            return;
        };
        let payer = entry.accepted.transfer.debit_account_id;
        self.details_bytes -= entry.details.len();
        if let Some(count @ 2..) = self.by_payer.remove(&payer) {
            self.by_payer.insert(payer, count - 1);
        }
    }

    fn regroup(&mut self, sequence: u64, from: Option<Blame>, to: Option<Blame>) {
        if let Some(blame) = from.filter(|_| from != to)
            && let Some(group) = self.groups.get_mut(&blame)
        {
            group.members.remove(&sequence);
            if group.members.is_empty() {
                self.groups.remove(&blame);
            }
        }
        if let Some(blame) = to {
            self.groups
                .entry(blame)
                .or_default()
                .members
                .insert(sequence);
        }
    }

    /// `change` returns whether the entry's next step is due at once.
    fn edit(&mut self, sequence: u64, change: impl FnOnce(&mut Entry) -> bool) {
        let Some(entry) = self.entries.get_mut(&sequence) else {
            return;
        };
        let (from, before) = (entry.blame(), (entry.state, entry.accepted.paid_as));
        self.ready.extend(change(entry).then_some(sequence));
        self.changed
            .extend((before != (entry.state, entry.accepted.paid_as)).then_some(sequence));
        let (to, is_done) = (entry.blame(), entry.is_done());
        let got_hold =
            before.0.hold != entry.state.hold && matches!(entry.state.hold, Hold::Open(_));
        self.regroup(sequence, from, to);
        if (from != to || got_hold)
            && let Some(group) = from.and_then(|blame| self.groups.get_mut(&blame))
        {
            self.ready.extend(group.next(2));
        }
        if is_done {
            self.remove(sequence);
        }
    }

    /// An operator's decision to cancel a payment, or to book it.
    pub fn decide(&mut self, sequence: u64, cancels: bool) {
        self.edit(sequence, |entry| {
            entry.decide(cancels);
            true
        });
    }

    /// The requests to send once [`UnpaidList::take_changed`] is on disk. Finish or drop all of them before the next call.
    pub fn due(&mut self, edge: &str, now: &Now, mut new_id: impl FnMut() -> u128) -> Vec<Attempt> {
        let now_ns = now.moment.ns;
        if now_ns >= self.scan_ns {
            self.scan_ns = now_ns + NS_PER_S;
            for group in self
                .groups
                .values_mut()
                .filter(|group| now_ns >= group.due_ns)
            {
                self.ready.extend(group.next(PROBES));
                group.pause_s = (group.pause_s + 1).min(PAUSE_MAX_S);
                group.due_ns = now_ns + group.pause_s * NS_PER_S;
            }
        }
        std::iter::from_fn(|| self.ready.pop_first())
            .filter_map(|sequence| {
                self.entries
                    .get(&sequence)?
                    .attempt(edge, [new_id(), new_id()], now.unix_ns)
            })
            .take(ATTEMPTS_MAX)
            .collect()
    }

    /// Takes the status of each transfer of an attempt, and what the ledger has under [`Attempt::payment`].
    pub fn finish(
        &mut self,
        attempt: &Attempt,
        statuses: &[CreateTransferStatus],
        found: Option<Transfer>,
    ) {
        self.edit(attempt.sequence, |entry| {
            entry.finish(attempt, statuses, found)
        });
    }

    /// The rows to write, or with `None` to delete. After a turn, they share a transaction with its allowance.
    pub fn take_changed(&mut self) -> Vec<(u64, Option<Vec<u8>>)> {
        std::mem::take(&mut self.changed)
            .into_iter()
            .map(|sequence| (sequence, self.get(sequence).map(Entry::to_bytes)))
            .collect()
    }
}
