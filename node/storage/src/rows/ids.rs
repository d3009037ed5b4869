//! Family `ids`: key = transfer id, u128 BE; value = `log_index u64, sequence u64, offset u8`.
//!
//! Sequence 0 stands for a refused id: it is taken for ever, also when its chain rolled back. An id
//! is either here or in `id_lists`.
//!
//! The short form of an applied id is `offset u8, sequence u48`. Its sequence tells whether it is committed.
//!
//! A dated id in a compact block is `legs u8, sequence u56`. One such row stands for all legs of a transaction.

use farthing_ledger::billing::{LEGS_MAX, dated};

/// Length of a value.
const VALUE_BYTES: usize = 17;
/// Ids that are neighbours are no further apart: a minute, in ids that begin with 48 bits of milliseconds.
pub(crate) const NEAR: u128 = 1 << 96;

/// Sorts by id. Ids made by time are in order already, but a few others among them keep a sort from noticing: those are sorted apart.
pub(crate) fn sort_by_id<T>(items: &mut Vec<T>, id: impl Fn(&T) -> u128) {
    let (mut kept, mut met) = (None, 0);
    let is_stray = |item: &mut T| {
        let follows = |before| id(item).wrapping_sub(before) < NEAR;
        let is_kept = kept.is_some_and(follows) || follows(met);
        met = id(item);
        kept = is_kept.then_some(met).or(kept);
        !is_kept
    };
    let mut strays: Vec<T> = items.extract_if(.., is_stray).collect();
    strays.sort_unstable_by_key(&id);
    items.append(&mut strays);
    // It merges stretches that ascend.
    items.sort_by_key(id);
}

/// Where a transfer id leads.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Place {
    /// Sequence of the transfer, 0 when the id was refused.
    pub sequence: u64,
    /// Rows before it in a block of version 1 or 2.
    pub offset: u8,
    /// For a dated id, the number of transfers whose ids and sequences count up from here. Otherwise 0.
    pub(crate) dated_legs: u8,
}

impl Place {
    pub(crate) fn new(sequence: u64, offset: u8) -> Self {
        Self {
            sequence,
            offset,
            dated_legs: 0,
        }
    }

    /// True when the id was refused.
    pub(crate) fn refused(self) -> bool {
        self.sequence == 0
    }

    /// Each id that the row of `first` stands for, with its place.
    pub(crate) fn legs(self, first: u128) -> impl Iterator<Item = (u128, Self)> + Clone {
        (0..self.dated_legs.max(1)).map(move |leg| {
            let sequence = self.sequence + u64::from(leg);
            (first.wrapping_add(leg.into()), Self { sequence, ..self })
        })
    }
}

/// Adds the ids whose rows may stand for the dated ones among these. They are ascending and distinct, before and after.
pub(crate) fn add_first_legs(ids: &mut Vec<u128>) {
    let all = dated::ids(0..u64::MAX);
    let start = ids.partition_point(|id| *id < all.start);
    let end = ids.partition_point(|id| *id < all.end);
    let with_first = |id: &u128| [dated::first_leg(*id), *id];
    let mut dated = Vec::from_iter(ids[start..end].iter().flat_map(with_first));
    dated.sort();
    dated.dedup();
    ids.splice(start..end, dated);
}

/// The value for a dated id.
pub(crate) fn dated_value(place: Place) -> [u8; 8] {
    (place.sequence << 8 | u64::from(place.dated_legs)).to_le_bytes()
}

/// The value: the entry that used the id, and where it leads.
#[inline]
pub(crate) fn value(log_index: u64, place: Place) -> [u8; VALUE_BYTES] {
    let mut bytes = [0; VALUE_BYTES];
    super::put(&mut bytes, 0, log_index.to_le_bytes());
    super::put(&mut bytes, 8, place.sequence.to_le_bytes());
    bytes[16] = place.offset;
    bytes
}

/// The short form, if the id has one.
#[inline]
pub(crate) fn short_value(place: Place) -> Option<[u8; 7]> {
    let [bytes @ .., _] = (place.sequence << 8 | u64::from(place.offset)).to_le_bytes();
    (1..1 << 48).contains(&place.sequence).then_some(bytes)
}

/// Reads any form. The shorter ones have the log index 0.
pub(crate) fn read_value(bytes: &[u8]) -> Option<(u64, Place)> {
    if let Ok(bytes @ [dated_legs, ..]) = <[u8; 8]>::try_from(bytes) {
        let place = Place {
            dated_legs,
            ..Place::new(u64::from_le_bytes(bytes) >> 8, 0)
        };
        let is_possible = (1..=LEGS_MAX).contains(&dated_legs.into()) && !place.refused();
        return is_possible.then_some((0, place));
    }
    if let Ok([offset, low @ ..]) = <[u8; 7]>::try_from(bytes) {
        let sequence = low
            .iter()
            .rfold(0, |high, byte| high << 8 | u64::from(*byte));
        return (u64::from(offset) < sequence).then_some((0, Place::new(sequence, offset)));
    }
    let bytes: &[u8; VALUE_BYTES] = bytes.try_into().ok()?;
    let place = Place::new(super::u64_at(bytes, 8)?, bytes[16]);
    let is_possible = u64::from(place.offset) < place.sequence.max(1);
    is_possible.then_some((super::log_index(bytes)?, place))
}

#[cfg(test)]
mod tests {
    use super::*;

    proptest::proptest! {
        #[test]
        fn ids_are_sorted_whatever_is_among_them(
            steps in proptest::collection::vec((0..20_u8, proptest::num::u128::ANY), 0..300),
        ) {
            let mut clock = 0;
            let id = |&(kind, random): &(u8, u128)| match kind {
                0 => random,
                1 => clock / 2,
                _ => {
                    clock += random >> 48;
                    clock
                }
            };
            let mut ids: Vec<u128> = steps.iter().map(id).collect();
            let mut expected = ids.clone();
            expected.sort_unstable();
            sort_by_id(&mut ids, |&id| id);
            proptest::prop_assert_eq!(ids, expected);
        }
    }

    #[test]
    fn places_come_back_and_nonsense_does_not() {
        let at = Place::new;
        for (index, place) in [(3, at(100, 63)), (u64::MAX, at(0, 0)), (1, at(1, 0))] {
            assert_eq!(read_value(&value(index, place)), Some((index, place)));
        }
        assert_eq!(read_value(&value(1, at(5, 5))), None);
        assert_eq!(read_value(&[0; 16]), None);
        assert_eq!(short_value(at(258, 63)), Some([63, 2, 1, 0, 0, 0, 0]));
        assert_eq!(read_value(&[63, 2, 1, 0, 0, 0, 0]), Some((0, at(258, 63))));
        assert_eq!([at(0, 0), at(1 << 48, 0)].map(short_value), [None; 2]);
    }
}
