//! The catalog lists exactly the events up to its end.

use farthing_ledger::Event;
use xxhash_rust::xxh3::xxh3_128;

use super::Report;
use super::sets::SetSum;
use crate::rows::catalog::topics;
use crate::rows::{current, family, postings, u64_at};
use crate::{Error, Reader};

pub(super) struct Catalog {
    /// Below the committed sequence in a state that an older release wrote.
    end: u64,
    expected: SetSum,
}

impl Catalog {
    pub(super) fn new(reader: &Reader) -> Result<Self, Error> {
        let row = reader
            .multi_get(family::CURRENT, &[[current::TAG_CATALOG_END]])?
            .pop()
            .flatten();
        Ok(Self {
            end: row.and_then(|row| u64_at(&row, 0)).unwrap_or(0),
            expected: SetSum::default(),
        })
    }

    pub(super) fn add(&mut self, event: &Event) {
        if event.sequence <= self.end {
            for topic in topics(event) {
                self.expected
                    .add_place((event.sequence, 0), xxh3_128(&topic.list()));
            }
        }
    }

    pub(super) fn check(self, reader: &Reader, report: &mut Report) -> Result<(), Error> {
        let malformed = || Error::damaged("catalog", "malformed row");
        let (mut rows, mut found) = (reader.iterator(family::CURRENT, false)?, SetSum::default());
        rows.seek([current::TAG_CATALOG]);
        while let Some((key, value)) = rows
            .item()
            .filter(|(key, _)| key.starts_with(&[current::TAG_CATALOG]))
        {
            let (list, first) = postings::split_key(key).ok_or_else(malformed)?;
            for posting in postings::read_value(first, value).ok_or_else(malformed)? {
                found.add_place((posting.sequence, 0), xxh3_128(list));
            }
            rows.next();
        }
        rows.status().map_err(Error::database("scan the catalog"))?;
        report.expect(found == self.expected, || {
            format!(
                "the catalog lists {} events, expected {}",
                found.count(),
                self.expected.count()
            )
        });
        Ok(())
    }
}
