//! The changes that are in any of many lists. Lists of one family share an iterator, so thousands of them cost little memory.

use std::collections::BTreeMap;

use farthing_ledger::Order;

use super::list::List;
use crate::rows::postings::Posting;
use crate::window::ListKey;
use crate::{Error, Reader};

pub(super) struct Union<'a> {
    reader: &'a Reader,
    /// Histories and catalog lists.
    keys: Vec<ListKey>,
    history: Option<List<'a>>,
    catalog: Option<List<'a>>,
    /// The next change of each list that has not ended, by its rank in the walk and the list's index. `None` before the first seek.
    heads: BTreeMap<(u64, usize), Option<Posting>>,
}

impl<'a> Union<'a> {
    pub(super) fn new(reader: &'a Reader, keys: impl IntoIterator<Item = ListKey>) -> Self {
        let keys: Vec<_> = keys.into_iter().collect();
        Self {
            reader,
            heads: (0..keys.len()).map(|index| ((0, index), None)).collect(),
            keys,
            history: None,
            catalog: None,
        }
    }

    /// As [`List::seek`], but `from` must never move against `order`.
    pub(super) fn seek(&mut self, order: Order, from: u64) -> Result<Option<Posting>, Error> {
        let rank = |sequence: u64| {
            if order == Order::Forward {
                sequence
            } else {
                !sequence
            }
        };
        while let Some(head) = self.heads.first_entry() {
            if let Some(posting) = head
                .get()
                .filter(|posting| rank(posting.sequence) >= rank(from))
            {
                return Ok(Some(posting));
            }
            let ((_, index), _) = head.remove_entry();
            let key = self.keys[index];
            let shared = if matches!(key, ListKey::History(_)) {
                &mut self.history
            } else {
                &mut self.catalog
            };
            let list = match shared {
                Some(list) => list,
                None => shared.insert(List::open(self.reader, key)?),
            };
            list.switch(key)?;
            if let Some(posting) = list.seek(order, from)? {
                self.heads
                    .insert((rank(posting.sequence), index), Some(posting));
            }
        }
        Ok(None)
    }
}
