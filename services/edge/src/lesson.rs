//! What the baselines learn from besides the payments that are accepted here, as it waits on this machine's disk for the ledger.

use farthing_client::edge::{Lesson, LessonRow};
use farthing_ledger::{Transfer, TransferFlags};
use farthing_risk::{Baselines, Context, Label, PaymentKind, Verdict};

use crate::note::{self, Note};
use crate::risk::PaymentTime;

/// Something that the baselines have learned of a transfer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Taught {
    /// What the ledger is told.
    pub row: LessonRow,
    /// The transfer, as the ledger has it.
    pub transfer: Transfer,
}

impl Taught {
    /// Bytes of a row.
    pub const BYTES: usize = LessonRow::BYTES + Transfer::BYTES;

    /// The row; `docs/internals/disk.md` has its fields.
    #[must_use]
    pub fn to_bytes(&self) -> [u8; Self::BYTES] {
        let mut bytes = [0; Self::BYTES];
        let (row, transfer) = bytes.split_at_mut(LessonRow::BYTES);
        row.copy_from_slice(&self.row.to_bytes());
        transfer.copy_from_slice(&self.transfer.to_bytes());
        bytes
    }

    /// Reads [`Taught::to_bytes`]; `None` when it is of another version.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (row, transfer) = bytes.split_first_chunk::<{ LessonRow::BYTES }>()?;
        Some(Self {
            row: LessonRow::from_bytes(row)?,
            transfer: Transfer::from_bytes(transfer.try_into().ok()?),
        })
    }

    /// `None` for a label.
    pub(crate) fn verdict(&self) -> Option<Verdict> {
        match self.row.lesson {
            Lesson::Elsewhere { verdict, .. } => Verdict::from_bytes(&verdict),
            Lesson::Fraud | Lesson::Genuine => None,
        }
    }

    pub(crate) fn kind(&self) -> PaymentKind {
        self.verdict()
            .map(|verdict| verdict.kind)
            .unwrap_or_default()
    }

    /// Lets baselines learn from it. Whoever does so in the same order has the same baselines.
    pub(crate) fn teach(&self, baselines: &mut Baselines, time: PaymentTime, note: Option<Note>) {
        let context = note::apply(note, baselines);
        self.teach_with(baselines, time, &context);
    }

    /// A label with a context also reports or approves the device.
    pub(crate) fn teach_with(
        &self,
        baselines: &mut Baselines,
        time: PaymentTime,
        context: &Context,
    ) {
        if let Lesson::Elsewhere { decided_at, .. } = self.row.lesson {
            let payment = time.payment(&self.transfer, decided_at);
            return baselines.learn_as(self.kind(), &payment, context);
        }
        let label = Label {
            payment: time.payment(&self.transfer, self.transfer.timestamp),
            fraud: self.row.lesson == Lesson::Fraud,
        };
        baselines.label_with_context(&label, context);
        if !label.fraud && !context.is_empty() {
            let kind = match self.transfer.flags.contains(TransferFlags::PENDING) {
                true => PaymentKind::Hold,
                false => PaymentKind::Charge,
            };
            baselines.approve_as(kind, &label.payment, context);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_are_read_as_they_were_written() {
        let taught = Taught {
            row: LessonRow {
                sequence: 4,
                transfer: 5,
                lesson: Lesson::Fraud,
            },
            transfer: Transfer {
                amount: 8,
                ..Transfer::default()
            },
        };
        assert_eq!(Taught::from_bytes(&taught.to_bytes()), Some(taught));
        assert_eq!(Taught::from_bytes(&taught.to_bytes()[1..]), None);
    }
}
