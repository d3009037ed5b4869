//! The working set of accounts in memory, for the apply thread alone.
//!
//! Fixed records in one vector, found through one index, bounded, replaced by a clock hand. It is a cache and nothing
//! else: whatever it does not hold is in the window or on disk. The accounts of the entry at hand are never replaced,
//! so that `apply` finds every one that was announced; an entry larger than the bound stretches it for a while.

use farthing_ledger::id_index::IdIndex;
use farthing_ledger::{Account, AccountChange, AccountId};

use super::window::KnownRow;

/// Accounts that are brought into the processor's cache together before they are written to.
const WARM_ACCOUNTS: usize = 32;
/// Slots for which addresses, not memory, are taken at the start: a list that is aligned is copied to grow, and payments would wait.
const RESERVED_MAX: usize = 1 << 20;

/// What is known of an account beside its record, so that the next change need not find it out again.
#[derive(Clone, Copy, Default)]
pub(crate) struct Memo {
    /// Digest hash of the account as it is; 0 when it is not known.
    pub(crate) hash: u128,
    /// Where the account's newest row stands in a window.
    pub(crate) row: KnownRow,
}

/// An account in two lines of a processor's cache, which are loaded as a pair; anywhere else it would lie across three.
#[derive(Clone, Copy)]
#[repr(align(128))]
struct Slot {
    account: Account,
}

/// What the hand looks at.
#[derive(Clone, Copy)]
struct Mark {
    /// The entry that last asked for it.
    entry: u32,
    /// Asked for since the hand last passed.
    recent: bool,
}

/// See the module.
pub(crate) struct AccountCache {
    slots: Vec<Slot>,
    /// One for each slot, and apart from them: ids are compared and marks written at every mention of an account, and these
    /// fit in a processor's cache.
    ids: Vec<AccountId>,
    marks: Vec<Mark>,
    memos: Vec<Memo>,
    places: IdIndex,
    accounts_max: usize,
    hand: usize,
    /// Counts entries; that it comes round after 2^32 of them only keeps an account a little longer.
    entry: u32,
}

impl AccountCache {
    pub(crate) fn new(accounts_max: usize, seed: u64) -> Self {
        let accounts_max = accounts_max.clamp(16, u32::MAX as usize / 4);
        Self {
            slots: Vec::with_capacity(accounts_max.min(RESERVED_MAX)),
            ids: vec![],
            marks: vec![],
            memos: vec![],
            places: IdIndex::with_capacity(1_024, seed),
            accounts_max,
            hand: 0,
            entry: 0,
        }
    }

    /// From here on, accounts asked for belong to the next entry.
    pub(crate) fn begin_entry(&mut self) {
        self.entry = self.entry.wrapping_add(1);
    }

    /// Those of the accounts that are not here; the others will stay for this entry.
    pub(crate) fn touch_all(&mut self, ids: &[AccountId]) -> Vec<AccountId> {
        let (mark, mut missing) = (self.mark(), vec![]);
        for (&id, place) in ids.iter().zip(self.places_of(ids)) {
            match place {
                Some(place) => self.marks[place as usize] = mark,
                None => missing.push(id),
            }
        }
        missing
    }

    /// [`AccountCache::place`] of each.
    ///
    /// Between two entries others have the processor, so index and ids come from memory. In one loop each of them would be
    /// waited for alone; step by step for all, the waits overlap.
    pub(crate) fn places_of(&self, ids: &[AccountId]) -> Vec<Option<u32>> {
        self.places.warm(ids.iter().map(|id| id.0));
        let likely = ids.iter().map(|id| self.places.get(id.0, |_| true));
        let mut places: Vec<Option<u32>> = likely.collect();
        for (&id, place) in ids.iter().zip(&mut places) {
            // Another account with the same tag may stand before it.
            if place.is_some_and(|place| self.ids[place as usize] != id) {
                *place = self.place(id);
            }
        }
        places
    }

    /// Brings accounts into the processor's cache.
    pub(crate) fn warm(&self, ids: &[AccountId]) {
        self.places.warm(ids.iter().map(|id| id.0));
        // Whether it is the account that is meant does not matter here.
        for place in ids.iter().filter_map(|id| self.places.get(id.0, |_| true)) {
            self.slots[place as usize].account.warm();
        }
    }

    /// Where an account is. One of the entry at hand stays there for as long.
    #[inline]
    fn place(&self, id: AccountId) -> Option<u32> {
        let holds = |place| self.ids[place as usize] == id;
        self.places.get(id.0, holds)
    }

    fn mark(&self) -> Mark {
        Mark {
            entry: self.entry,
            recent: true,
        }
    }

    #[inline]
    pub(crate) fn get(&self, id: AccountId) -> Option<&Account> {
        // By the id in the account, which is wanted anyway.
        let account = |place: u32| &self.slots[place as usize].account;
        let place = self.places.get(id.0, |place| account(place).id == id);
        place.map(account)
    }

    /// What is known of the account at a place.
    #[inline]
    pub(crate) fn memo(&self, place: u32) -> Memo {
        self.memos[place as usize]
    }

    /// Keeps accounts as an entry has left them; `places` is [`AccountCache::places_of`] of them.
    pub(crate) fn put_all(
        &mut self,
        changes: &[AccountChange],
        places: &[Option<u32>],
        memos: &[Memo],
    ) {
        for (at, (change, &memo)) in changes.iter().zip(memos).enumerate() {
            // Stores wait for their lines one after another, loads together.
            if at.is_multiple_of(WARM_ACCOUNTS) {
                for &place in places[at..].iter().take(WARM_ACCOUNTS).flatten() {
                    self.slots[place as usize].account.warm();
                    std::hint::black_box(self.memos[place as usize].hash);
                }
            }
            match places[at].map(|place| place as usize) {
                Some(place) if self.slots[place].account.id == change.after.id => {
                    self.slots[place].account = change.after;
                    self.memos[place] = memo;
                }
                _ => self.put(change.after, memo),
            }
        }
    }

    /// Keeps an account as it is now, for this entry at least.
    #[inline]
    pub(crate) fn put(&mut self, account: Account, memo: Memo) {
        let (slot, mark) = (Slot { account }, self.mark());
        let known = self.place(account.id);
        let place = known.map_or_else(|| self.room(), |place| place as usize);
        if place == self.slots.len() {
            self.slots.push(slot);
            self.ids.push(account.id);
            self.marks.push(mark);
            self.memos.push(memo);
        } else {
            let before = std::mem::replace(&mut self.ids[place], account.id);
            if known.is_none() {
                self.places.remove(before.0, place as u32);
            }
            self.slots[place] = slot;
            self.marks[place] = mark;
            self.memos[place] = memo;
        }
        if known.is_none() {
            self.places.add(account.id.0, place as u32);
        }
    }

    /// A place for one more account: a new one, or that of an account nobody asked for lately.
    fn room(&mut self) -> usize {
        if self.slots.len() < self.accounts_max {
            return self.slots.len();
        }
        // Twice around: the first pass takes away the marks, the second must find a slot unless all are in use.
        for _ in 0..self.slots.len() * 2 {
            let place = self.hand;
            self.hand = (self.hand + 1) % self.slots.len();
            let mark = &mut self.marks[place];
            if mark.entry == self.entry {
                continue;
            }
            if !std::mem::take(&mut mark.recent) {
                return place;
            }
        }
        self.slots.len()
    }

    pub(crate) fn len(&self) -> usize {
        self.slots.len()
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;

    fn account(id: u128, posted: u128) -> Account {
        Account {
            id: AccountId(id),
            debits_posted: posted,
            ..Account::default()
        }
    }

    #[test]
    fn it_is_bounded_and_what_it_holds_is_the_latest() {
        let mut cache = AccountCache::new(100, 1);
        for step in 0..10_000_u128 {
            cache.begin_entry();
            cache.put(account(step % 317, step), Memo::default());
            assert_eq!(
                cache.get(AccountId(step % 317)).unwrap().debits_posted,
                step
            );
            assert!(cache.len() <= 100);
        }
        let held = (0..317).filter_map(|id| cache.get(AccountId(id)));
        assert_eq!(
            held.inspect(|held| assert!(held.debits_posted >= 10_000 - 317))
                .count(),
            100
        );
    }

    /// So many that some have the same 32 bits of hash.
    #[test]
    fn all_that_are_here_are_found_and_no_others() {
        let id = |number: u128| AccountId(xxhash_rust::xxh3::xxh3_128(&number.to_le_bytes()));
        let mut cache = AccountCache::new(1 << 20, 1);
        (0..300_000).for_each(|number| cache.put(account(id(number).0, 1), Memo::default()));
        cache.begin_entry();
        let asked: Vec<AccountId> = (0..600_000).map(id).collect();
        assert!(cache.touch_all(&asked) == asked[300_000..]);
        assert!(cache.marks.iter().all(|mark| mark.entry == cache.entry));
    }

    #[test]
    fn accounts_of_one_entry_are_all_kept_even_beyond_the_bound() {
        let mut cache = AccountCache::new(16, 1);
        cache.begin_entry();
        (0..500).for_each(|id| cache.put(account(id, 1), Memo::default()));
        assert!((0..500).all(|id| cache.touch_all(&[AccountId(id)]).is_empty()));
        cache.begin_entry();
        assert!(cache.touch_all(&[AccountId(7)]).is_empty());
        (1_000..1_400).for_each(|id| cache.put(account(id, 1), Memo::default()));
        assert_eq!(cache.len(), 500, "it does not grow further");
        assert!(
            cache.touch_all(&[AccountId(7)]).is_empty(),
            "asked for by this entry"
        );
    }
}
