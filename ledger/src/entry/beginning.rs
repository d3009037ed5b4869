//! The beginning of an entry: what a restore to a moment inside of it applies.

use crate::account::AccountFlags;
use crate::ledger::LedgerFlags;
use crate::record::RecordFlags;
use crate::transfer::TransferFlags;

use super::{EntryBuilder, EntryError, EntryReader, Request, RequestBuilder, Section, SectionKind};

impl EntryReader<'_> {
    /// The same entry with its first `count` items only. A chain that would be cut in two is left out: its items stand or
    /// fall together.
    ///
    /// # Errors
    /// None that a checked entry can cause.
    pub fn beginning(&self, count: usize) -> Result<Vec<u8>, EntryError> {
        let mut builder = EntryBuilder::with_capacity(self.proposed_time(), self.bytes().len());
        let mut left = count;
        for request in self.requests() {
            if request.item_count() > left {
                let whole = whole_chains(&request, left);
                if whole != 0 {
                    builder.push(&first_items(&request, whole)?)?;
                }
                break;
            }
            builder.push(request.bytes())?;
            left -= request.item_count();
        }
        Ok(builder.finish())
    }
}

/// The most items, up to `count`, behind which no chain is open.
fn whole_chains(request: &Request<'_>, count: usize) -> usize {
    let linked = request.sections().flat_map(|section| linked(&section));
    let ends = linked.take(count).enumerate();
    let ends = ends.filter(|(_, linked)| !linked);
    ends.last().map_or(0, |(position, _)| position + 1)
}

/// For each item of a section, whether it stands or falls with the next one.
fn linked(section: &Section<'_>) -> Vec<bool> {
    match section.kind() {
        SectionKind::Accounts => {
            let flags = section.accounts().map(|item| item.flags);
            flags.map(|it| it.contains(AccountFlags::LINKED)).collect()
        }
        SectionKind::Transfers => {
            let flags = section.transfers().map(|item| item.flags);
            flags.map(|it| it.contains(TransferFlags::LINKED)).collect()
        }
        SectionKind::Ledgers => {
            let flags = section.ledgers().map(|item| item.flags);
            flags.map(|it| it.contains(LedgerFlags::LINKED)).collect()
        }
        SectionKind::Records => {
            let flags = section.records().map(|item| item.flags);
            flags.map(|it| it.contains(RecordFlags::LINKED)).collect()
        }
        SectionKind::Pulse | SectionKind::Configuration => vec![false; section.count()],
    }
}

fn first_items(request: &Request<'_>, count: usize) -> Result<Vec<u8>, EntryError> {
    let funded_only: Vec<_> = request.funded_only().collect();
    let mut builder = RequestBuilder::new(request.principal()).funded_only(&funded_only);
    let mut left = count;
    for section in request.sections() {
        if left == 0 {
            break;
        }
        let taken = section.count().min(left);
        left -= taken;
        let bytes = match section.kind().item_bytes() {
            Some(bytes) => bytes * taken,
            None => {
                let mut items = section.records();
                items.by_ref().take(taken).for_each(drop);
                section.bytes().len() - items.bytes_left()
            }
        };
        let items = &section.bytes()[..bytes];
        builder = match request.is_billing() {
            true => builder.billing(taken, items),
            false => builder.section(section.kind(), taken, items),
        };
    }
    builder.finish()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::{RecordItem, Transfer, TransferId, VERSION_ANY};

    fn transfer(id: u128, linked: bool) -> Transfer {
        Transfer {
            id: TransferId(id),
            flags: TransferFlags(u16::from(linked)),
            ..Transfer::default()
        }
    }

    fn record(value: &[u8]) -> RecordItem<'_> {
        RecordItem {
            operation_id: 1,
            expected_version: VERSION_ANY,
            namespace: 1_000,
            flags: RecordFlags::default(),
            reserved: 0,
            key: b"key",
            value,
        }
    }

    #[test]
    fn it_has_the_first_items_and_no_half_a_chain() {
        // Items: 1, (2, 3 -> a record), another record; then 4 in a request of its own.
        let first = RequestBuilder::new(b"who")
            .transfers(&[transfer(1, false), transfer(2, true), transfer(3, true)])
            .records(&[record(b"linked to"), record(b"x")])
            .finish()
            .unwrap();
        let second = RequestBuilder::new(b"")
            .transfers(&[transfer(4, false)])
            .finish()
            .unwrap();
        let mut builder = EntryBuilder::new(77);
        builder.push(&first).unwrap();
        builder.push(&second).unwrap();
        let bytes = builder.finish();
        let entry = EntryReader::new(&bytes).unwrap();
        for (count, expected) in [
            (0, 0),
            (1, 1),
            (2, 1),
            (3, 1),
            (4, 4),
            (5, 5),
            (6, 6),
            (9, 6),
        ] {
            let cut = entry.beginning(count).unwrap();
            let cut = EntryReader::new(&cut).unwrap();
            assert_eq!(cut.item_count(), expected, "the first {count}");
            assert_eq!(cut.proposed_time(), 77);
            let items = |entry: &EntryReader<'_>| -> Vec<Vec<u8>> {
                let sections: Vec<_> = entry.requests().flat_map(|it| it.sections()).collect();
                let transfers = sections.iter().flat_map(Section::transfers);
                let transfers = transfers.map(|item| item.to_bytes().to_vec());
                let records = sections.iter().flat_map(Section::records);
                let records = records.map(|item| item.value.to_vec());
                transfers.chain(records).collect()
            };
            let all = items(&entry);
            assert!(items(&cut).iter().all(|item| all.contains(item)));
        }
        assert_eq!(entry.beginning(6).unwrap(), bytes);
    }
}
