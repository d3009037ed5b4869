//! Family `id_lists`: key = the last transfer id of the list, u128 BE; value = `lowest sequence u64`, then up to 64 items
//! `id u128, sequence - lowest u32, offset u8`, by id ascending.
//!
//! No list begins or ends inside another, so the first key that is not below an id names the only list that can hold it. An item
//! whose sequence is above the commit record's does not exist.

use super::ids::Place;
use super::{u64_at, u128_key};

/// Ids in a list, at most.
pub(crate) const ITEMS_MAX: usize = 64;
const HEADER_BYTES: usize = 8;
const ITEM_BYTES: usize = 21;

type Item = [u8; ITEM_BYTES];

/// Makes the value of 1 to [`ITEMS_MAX`] ascending ids of transfers whose sequences are less than 2^32 apart.
pub(crate) fn write_value(items: impl Iterator<Item = (u128, Place)> + Clone, out: &mut Vec<u8>) {
    let sequences = items.clone().map(|(_, place)| place.sequence);
    let lowest = sequences.min().unwrap_or(0);
    out.clear();
    out.extend_from_slice(&lowest.to_le_bytes());
    for (id, place) in items {
        let mut item = [place.offset; ITEM_BYTES];
        super::put(&mut item, 0, id.to_le_bytes());
        super::put(
            &mut item,
            16,
            ((place.sequence - lowest) as u32).to_le_bytes(),
        );
        out.extend_from_slice(&item);
    }
}

/// A row that was found well-formed.
#[derive(Debug)]
pub(crate) struct IdList {
    /// Ascending, not empty.
    items: Vec<(u128, Place)>,
}

impl IdList {
    /// Reads a row; `None` unless it is what [`write_value`] makes, under the key of its last id.
    pub(crate) fn read(key: &[u8], value: &[u8]) -> Option<Self> {
        let lowest = u64_at(value, 0)?;
        let (items, []) = value[HEADER_BYTES..].as_chunks::<ITEM_BYTES>() else {
            return None;
        };
        if items.len() > ITEMS_MAX {
            return None;
        }
        let read = |item: &Item| {
            let (id, rest) = item.split_first_chunk()?;
            let above = u32::from_le_bytes(*rest.first_chunk()?);
            let place = Place::new(lowest.checked_add(above.into())?, item[ITEM_BYTES - 1]);
            (u64::from(place.offset) < place.sequence).then_some((u128::from_le_bytes(*id), place))
        };
        let items: Vec<_> = items.iter().map(read).collect::<Option<_>>()?;
        let is_right = items.last()?.0 == u128_key(key)?
            && items.is_sorted_by(|one, next| one.0 < next.0)
            && items.iter().any(|(_, place)| place.sequence == lowest);
        is_right.then_some(Self { items })
    }

    /// Ids and where they lead, ascending.
    pub(crate) fn items(&self) -> &[(u128, Place)] {
        &self.items
    }

    /// Its lowest id.
    pub(crate) fn first(&self) -> u128 {
        self.items[0].0
    }

    /// Its highest id.
    pub(crate) fn last(&self) -> u128 {
        self.items[self.items.len() - 1].0
    }

    /// Where an id leads, if it is here.
    pub(crate) fn find(&self, id: u128) -> Option<Place> {
        let at = self.items.binary_search_by_key(&id, |item| item.0).ok()?;
        Some(self.items[at].1)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;

    #[test]
    fn lists_come_back_and_nonsense_does_not() {
        let item = |id, sequence, offset| (id, Place::new(sequence, offset));
        let read = |key: u128, items: &[(u128, Place)]| {
            let mut value = vec![];
            write_value(items.iter().copied(), &mut value);
            assert!(IdList::read(&key.to_be_bytes(), &value[..value.len() - 1]).is_none());
            IdList::read(&key.to_be_bytes(), &value)
        };
        let items = [item(5, 90, 3), item(7, 80, 0), item(1 << 90, 1 << 32, 63)];
        let list = read(1 << 90, &items).unwrap();
        assert_eq!(list.items(), items);
        assert_eq!((list.find(7), list.find(6)), (Some(items[1].1), None));
        assert!(read(7, &items).is_none(), "under another key");
        assert!(read(5, &[items[1], items[0]]).is_none(), "not in order");
        assert!(read(5, &[item(5, 3, 3)]).is_none(), "before any block");
        assert!(read(5, &[]).is_none());
    }
}
