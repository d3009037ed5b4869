//! What kind of work a request is, as far as a nearly full disk cares.

use farthing_ledger::{SectionKind, Transfer, TransferFlags};

use crate::vitals::Level;

fn ends_a_pending(item: &[u8]) -> bool {
    let item = <&[u8; Transfer::BYTES]>::try_from(item);
    item.is_ok_and(|item| Transfer::from_bytes(item).flags.resolves_pending())
}

/// How much of the disk's reserve a request may use.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Priority {
    /// It adds rows that nobody has counted on.
    New,
    /// Posts and voids of pending transfers only: they end what is reserved.
    Ending,
    /// It revokes access or stops charges.
    Protective,
}

impl Priority {
    /// Of the sections of one request.
    pub fn of<'a>(mut sections: impl Iterator<Item = (SectionKind, &'a [u8])> + Clone) -> Self {
        let closes_an_account = |item: &[u8; Transfer::BYTES]| {
            let transfer = Transfer::from_bytes(item);
            transfer.amount == 0
                && transfer
                    .flags
                    .intersects(TransferFlags::CLOSING_DEBIT.with(TransferFlags::CLOSING_CREDIT))
        };
        let only_closes = sections.clone().all(|(kind, items)| {
            kind == SectionKind::Transfers && items.as_chunks().0.iter().all(closes_an_account)
        });
        let ends = |(kind, items): (SectionKind, &[u8])| {
            kind == SectionKind::Transfers && items.chunks(Transfer::BYTES).all(ends_a_pending)
        };
        if only_closes {
            Self::Protective
        } else if sections.all(ends) {
            Self::Ending
        } else {
            Self::New
        }
    }

    pub(super) fn refused_from(self) -> Level {
        match self {
            Self::New => Level::Low,
            Self::Ending => Level::Reserve,
            Self::Protective => Level::Full,
        }
    }
}
