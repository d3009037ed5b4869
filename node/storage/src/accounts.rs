//! The working set of accounts in memory, for the apply thread alone.
//!
//! Most accounts fit one 64-byte line. User data and the upper halves of balances take a second line from the same pool, so the
//! bound holds for any mix. Lines are evicted by the CLOCK algorithm. The accounts of the current entry are never evicted, so that
//! `apply` finds all that were prefetched; an entry larger than the bound stretches it.

mod line;

use std::hint::black_box;

use farthing_ledger::id_index::IdIndex;
use farthing_ledger::{Account, AccountChange, AccountId};

use self::line::Line;
use super::window::KnownRow;

/// Memory per line, including up to four index slots.
pub const CACHED_ACCOUNT_BYTES: usize =
    size_of::<Line>() + size_of::<Meta>() + 4 * size_of::<u64>();
/// Accounts whose CPU cache misses are overlapped.
const WARM_ACCOUNTS: usize = 32;
const NO_LINE: u32 = u32::MAX;

#[derive(Clone, Copy)]
struct Meta {
    /// Where the account's newest row is in a window.
    row: KnownRow,
    /// The account's second line, or [`NO_LINE`].
    second: u32,
    /// The entry that last used the account.
    entry: u16,
    /// Used since the clock hand last passed.
    recent: bool,
    /// False for second lines and free lines.
    is_first: bool,
}

/// See the module.
pub(crate) struct AccountCache {
    lines: Vec<Line>,
    metas: Vec<Meta>,
    free: Vec<u32>,
    places: IdIndex,
    lines_max: usize,
    hand: usize,
    /// Counts entries. Wrapping around only keeps an account a little longer.
    entry: u16,
    /// Whether any account with a wallet was cached.
    has_wallets: bool,
    /// Those of the current entry.
    entry_wallets: Vec<AccountId>,
}

impl AccountCache {
    pub(crate) fn new(lines_max: usize, seed: u64) -> Self {
        let lines_max = lines_max.clamp(16, u32::MAX as usize / 4);
        // Address space only, so that growth copies nothing. If it is refused, the vectors grow as usual.
        let (mut lines, mut metas) = (vec![], vec![]);
        let _ = lines.try_reserve_exact(lines_max);
        let _ = metas.try_reserve_exact(lines_max);
        Self {
            lines,
            metas,
            free: vec![],
            places: IdIndex::with_capacity(1_024, seed),
            lines_max,
            hand: 0,
            has_wallets: false,
            entry_wallets: Vec::new(),
            entry: 0,
        }
    }

    /// From here on, accounts asked for belong to the next entry.
    pub(crate) fn begin_entry(&mut self) {
        self.entry = self.entry.wrapping_add(1);
        self.entry_wallets.clear();
    }

    pub(crate) fn entry_wallets(&self) -> &[AccountId] {
        &self.entry_wallets
    }

    /// Those of the accounts that are not here; the others will stay for this entry.
    pub(crate) fn touch_all(&mut self, ids: &[AccountId]) -> Vec<AccountId> {
        let mut missing = vec![];
        for (&id, place) in ids.iter().zip(self.places_of(ids)) {
            match place {
                Some(place) => {
                    self.touch(place);
                    // The mark is in the second line.
                    if self.has_wallets
                        && let Some(second) =
                            self.lines.get(self.metas[place as usize].second as usize)
                        && line::join(&Line::ZERO, second).has_wallet()
                    {
                        self.entry_wallets.push(id);
                    }
                }
                None => missing.push(id),
            }
        }
        missing
    }

    #[inline]
    fn touch(&mut self, place: u32) {
        let meta = &mut self.metas[place as usize];
        (meta.entry, meta.recent) = (self.entry, true);
    }

    /// The first line of each account.
    pub(crate) fn places_of(&self, ids: &[AccountId]) -> Vec<Option<u32>> {
        let mut places = Vec::with_capacity(ids.len());
        for ids in ids.chunks(4 * WARM_ACCOUNTS) {
            let start = places.len();
            self.places.warm(ids.iter().map(|id| id.0));
            places.extend(ids.iter().map(|id| self.places.get(id.0, |_| true)));
            self.warm_places(places[start..].iter().copied());
            for (&id, place) in ids.iter().zip(&mut places[start..]) {
                // Another account with the same tag may stand before it.
                if place.is_some_and(|place| self.lines[place as usize].id() != id) {
                    *place = self.place(id);
                }
            }
        }
        places
    }

    /// Loads accounts into the CPU cache.
    pub(crate) fn warm(&self, ids: &[AccountId]) {
        self.places.warm(ids.iter().map(|id| id.0));
        let places = || ids.iter().map(|id| self.places.get(id.0, |_| true));
        self.warm_places(places());
        // Every wallet has a second line.
        if !self.entry_wallets.is_empty() {
            for place in places().flatten() {
                black_box(
                    self.lines
                        .get(self.metas[place as usize].second as usize)
                        .map(Line::id),
                );
            }
        }
    }

    #[inline]
    fn warm_places(&self, places: impl Iterator<Item = Option<u32>>) {
        for place in places.flatten() {
            black_box((
                self.lines[place as usize].id(),
                self.metas[place as usize].second,
            ));
        }
    }

    #[inline]
    fn place(&self, id: AccountId) -> Option<u32> {
        self.places
            .get(id.0, |place| self.lines[place as usize].id() == id)
    }

    #[inline]
    pub(crate) fn get(&self, id: AccountId) -> Option<Account> {
        let place = self.place(id)? as usize;
        let second = self.lines.get(self.metas[place].second as usize);
        Some(line::join(
            &self.lines[place],
            second.unwrap_or(&Line::ZERO),
        ))
    }

    /// Where the newest row of the account at `place` is in a window.
    #[inline]
    pub(crate) fn row(&self, place: u32) -> KnownRow {
        self.metas[place as usize].row
    }

    /// Keeps accounts as an entry has left them; `places` is [`AccountCache::places_of`] of them.
    pub(crate) fn put_all(
        &mut self,
        changes: &[AccountChange],
        places: &[Option<u32>],
        rows: &[KnownRow],
    ) {
        for (at, (change, &row)) in changes.iter().zip(rows).enumerate() {
            if at.is_multiple_of(WARM_ACCOUNTS) {
                self.warm_places(places[at..].iter().take(WARM_ACCOUNTS).copied());
            }
            // An account that was not prefetched may have been evicted by an earlier one of these.
            let is_still = |&place: &u32| {
                self.metas[place as usize].is_first
                    && self.lines[place as usize].id() == change.after.id
            };
            match places[at].filter(is_still) {
                Some(place) => self.write(place, &change.after, row),
                None => self.put(&change.after, row),
            }
        }
    }

    /// Keeps an account that was read for the current entry.
    pub(crate) fn load(&mut self, account: &Account) {
        self.entry_wallets
            .extend(account.has_wallet().then_some(account.id));
        self.put(account, KnownRow::default());
    }

    /// Keeps an account as it is now, for this entry at least.
    pub(crate) fn put(&mut self, account: &Account, row: KnownRow) {
        let place = self.place(account.id).unwrap_or_else(|| {
            let place = self.allocate();
            self.places.add(account.id.0, place);
            self.metas[place as usize].is_first = true;
            place
        });
        self.write(place, account, row);
    }

    #[inline]
    fn write(&mut self, place: u32, account: &Account, row: KnownRow) {
        self.touch(place);
        self.has_wallets |= account.has_wallet();
        let (place, (first, second)) = (place as usize, line::split(account));
        (self.lines[place], self.metas[place].row) = (first, row);
        if self.metas[place].second == NO_LINE && !second.is_zero() {
            self.metas[place].second = self.allocate();
        }
        if let Some(line) = self.lines.get_mut(self.metas[place].second as usize) {
            *line = second;
        }
    }

    fn allocate(&mut self) -> u32 {
        if self.free.is_empty() && self.lines.len() >= self.lines_max {
            self.evict();
        }
        self.free.pop().unwrap_or_else(|| {
            self.lines.push(Line::ZERO);
            self.metas.push(Meta {
                row: KnownRow::default(),
                second: NO_LINE,
                entry: 0,
                recent: false,
                is_first: false,
            });
            self.lines.len() as u32 - 1
        })
    }

    /// Frees the lines of one account, unless the current entry uses all.
    fn evict(&mut self) {
        // Twice around: the first pass may only clear the marks.
        for _ in 0..self.lines.len() * 2 {
            let place = self.hand;
            self.hand = (place + 1) % self.lines.len();
            let meta = &mut self.metas[place];
            if !meta.is_first || meta.entry == self.entry || std::mem::take(&mut meta.recent) {
                continue;
            }
            meta.is_first = false;
            let freed = [std::mem::replace(&mut meta.second, NO_LINE), place as u32];
            self.free
                .extend(freed.into_iter().filter(|&line| line != NO_LINE));
            self.places.remove(self.lines[place].id().0, place as u32);
            return;
        }
    }

    /// Number of accounts.
    pub(crate) fn len(&self) -> usize {
        self.places.len()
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
            cache.put(&account(step % 317, step), KnownRow::default());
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

    proptest::proptest! {
        #[test]
        fn any_mix_of_one_and_two_lines_reads_back_within_the_bound(
            entries in proptest::collection::vec([(0..40_u8, 16..128_usize, 0..=255_u8), (40..80, 16..128, 0..=255)], 1..300),
        ) {
            let mut cache = AccountCache::new(16, 1);
            let mut latest = std::collections::HashMap::new();
            for entry in entries {
                cache.begin_entry();
                let changes = entry.map(|(id, at, byte)| {
                    let mut bytes = [0; Account::BYTES];
                    (bytes[0], bytes[15], bytes[at]) = (id, id, byte);
                    AccountChange { before: None, after: Account::from_bytes(&bytes) }
                });
                let ids = changes.each_ref().map(|it| it.after.id);
                cache.put_all(&changes, &cache.places_of(&ids), &[KnownRow::default(); 2]);
                latest.extend(changes.map(|it| (it.after.id, it.after)));
                assert!(cache.lines.len() <= 16);
                for (id, account) in &latest {
                    assert!(cache.get(*id).map_or(!ids.contains(id), |it| it == *account));
                }
            }
        }
    }

    /// So many that some have the same 32 bits of hash.
    #[test]
    fn all_that_are_here_are_found_and_no_others() {
        let id = |number: u128| AccountId(xxhash_rust::xxh3::xxh3_128(&number.to_le_bytes()));
        let mut cache = AccountCache::new(1 << 20, 1);
        (0..300_000).for_each(|number| cache.put(&account(id(number).0, 1), KnownRow::default()));
        cache.begin_entry();
        let asked: Vec<AccountId> = (0..600_000).map(id).collect();
        assert!(cache.touch_all(&asked) == asked[300_000..]);
        assert!(cache.metas.iter().all(|mark| mark.entry == cache.entry));
    }

    #[test]
    fn accounts_of_one_entry_are_all_kept_even_beyond_the_bound() {
        let mut cache = AccountCache::new(16, 1);
        cache.begin_entry();
        (0..500).for_each(|id| cache.put(&account(id, 1), KnownRow::default()));
        assert!((0..500).all(|id| cache.touch_all(&[AccountId(id)]).is_empty()));
        cache.begin_entry();
        assert!(cache.touch_all(&[AccountId(7)]).is_empty());
        (1_000..1_400).for_each(|id| cache.put(&account(id, 1), KnownRow::default()));
        assert_eq!(cache.len(), 500, "it does not grow further");
        assert!(
            cache.touch_all(&[AccountId(7)]).is_empty(),
            "asked for by this entry"
        );
    }
}
