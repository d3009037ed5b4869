//! Rows of a scorer's history that are neither verdicts nor labels. They are written under its feedback key.

use farthing_ledger::RECORD_VALUE_BYTES_MAX;
use farthing_risk::Decision;

/// Readers of feedback and notes skip a value with this first byte.
const HEADER: [u8; 8] = [3, 0, 0, 0, 0, 0, 0, 0];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Mark {
    pub(crate) sequence: u64,
    pub(crate) kind: MarkKind,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MarkKind {
    /// The baselines took the current format, and began to measure spend.
    Upgraded,
    /// The baselines learned the other scorers' rows up to this event.
    Imported { through: u64, label_delay_s: u32 },
    /// Belongs to the payment at the same sequence: the total of its split, and the advice before it was booked.
    Purchase {
        total: u128,
        advice: Option<Decision>,
    },
}

impl Mark {
    pub(crate) const BYTES: usize = 32;

    pub(crate) fn to_bytes(self) -> [u8; Self::BYTES] {
        let (kind, small, large): (u32, u32, u128) = match self.kind {
            MarkKind::Upgraded => (1, 0, 0),
            MarkKind::Imported {
                through,
                label_delay_s,
            } => (2, label_delay_s, through.into()),
            MarkKind::Purchase { total, advice } => {
                (3, advice.map_or(0, |advice| advice as u32), total)
            }
        };
        let mut bytes = [0; Self::BYTES];
        bytes[..8].copy_from_slice(&self.sequence.to_le_bytes());
        bytes[8..12].copy_from_slice(&kind.to_le_bytes());
        bytes[12..16].copy_from_slice(&small.to_le_bytes());
        bytes[16..].copy_from_slice(&large.to_le_bytes());
        bytes
    }

    pub(crate) fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (sequence, rest) = bytes.split_first_chunk()?;
        let (kind, rest) = rest.split_first_chunk()?;
        let (small, large) = rest.split_first_chunk()?;
        let (small, large) = (
            u32::from_le_bytes(*small),
            u128::from_le_bytes(large.try_into().ok()?),
        );
        let kind = match u32::from_le_bytes(*kind) {
            1 => MarkKind::Upgraded,
            2 => MarkKind::Imported {
                through: large.try_into().ok()?,
                label_delay_s: small,
            },
            3 => MarkKind::Purchase {
                total: large,
                advice: [Decision::Allow, Decision::Review, Decision::Deny]
                    .into_iter()
                    .find(|advice| *advice as u32 == small),
            },
            _ => return None,
        };
        Some(Self {
            sequence: u64::from_le_bytes(*sequence),
            kind,
        })
    }
}

/// Record values that hold these marks.
pub(crate) fn values(marks: &[Mark]) -> impl Iterator<Item = Vec<u8>> {
    marks
        .chunks((RECORD_VALUE_BYTES_MAX - HEADER.len()) / Mark::BYTES)
        .map(|marks| {
            HEADER
                .into_iter()
                .chain(marks.iter().copied().flat_map(Mark::to_bytes))
                .collect()
        })
}

/// The marks of a record value. Other values have none.
pub(crate) fn read(value: &[u8]) -> impl Iterator<Item = Mark> {
    value
        .strip_prefix(HEADER.as_slice())
        .unwrap_or_default()
        .chunks(Mark::BYTES)
        .filter_map(Mark::from_bytes)
}
