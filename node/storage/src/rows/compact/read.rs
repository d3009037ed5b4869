//! Decodes compact blocks. Every function returns `None` for malformed bytes.

use std::ops::RangeInclusive;

use farthing_ledger::billing::wallet::{Draw, Part};
use farthing_ledger::{
    AccountId, Balances, Pending, PendingStatus, Record, Transfer, TransferId, TransferRow, packed,
};
use prost::encoding::decode_varint;
use uuid::Uuid;

use super::{CompactBlock, CompactRow, Final, SEQUENCES, SHAPE, VERSION};
use super::{ending, head, id, kind, step};

/// Bytes of a transaction's details, as in the older blocks.
const DETAILS_BYTES_MAX: usize = u16::MAX as usize;

impl CompactBlock {
    /// `first` is the block's key.
    pub fn read(first: u64, value: &[u8]) -> Option<Self> {
        Self::read_part(first, value, 0..=u64::MAX).filter(|block| !block.rows.is_empty())
    }

    /// Only the rows whose transfers have these sequences, which may be none. It builds nothing for the others.
    pub(crate) fn read_part(first: u64, value: &[u8], wanted: RangeInclusive<u64>) -> Option<Self> {
        let mut rest = value.strip_prefix(&[VERSION])?;
        let length = usize::try_from(decode_varint(&mut rest).ok()?).ok()?;
        let (fields, random) = rest.split_at_checked(length)?;
        let mut decoder = Decoder {
            fields,
            random,
            ids: Vec::with_capacity(SEQUENCES as usize * 2),
            words: Vec::with_capacity(32),
            is_wanted: true,
            sequence: first.checked_sub(1)?,
            last: (0, 0, 0),
        };
        let count = wanted.end().saturating_sub(*wanted.start());
        let mut rows = Vec::with_capacity(count.min(SEQUENCES * 5 / 8) as usize);
        for _ in 0..SEQUENCES {
            if decoder.sequence >= *wanted.end() {
                return Some(Self { rows });
            }
            if !decoder.fields.is_empty() {
                decoder.row(&wanted, &mut rows)?;
            }
        }
        (decoder.fields.is_empty() && decoder.random.is_empty()).then_some(Self { rows })
    }
}

struct Decoder<'a> {
    fields: &'a [u8],
    random: &'a [u8],
    ids: Vec<(u128, [u128; 4])>,
    words: Vec<&'a [u8]>,
    /// These describe the current row, or else the last.
    is_wanted: bool,
    sequence: u64,
    /// Its log index, id and timestamp.
    last: (u64, u128, u64),
}

impl<'a> Decoder<'a> {
    fn row(
        &mut self,
        wanted: &RangeInclusive<u64>,
        rows: &mut Vec<CompactRow<'static>>,
    ) -> Option<()> {
        let (mut log_index, last_id, last_time) = self.last;
        let head = *self.fields.split_off_first()?;
        let has_details = head & head::DETAILS != 0;
        self.sequence = self.sequence.checked_add(1 + u64::from(has_details))?;
        self.is_wanted = wanted.contains(&self.sequence);
        if head & head::NEW_ENTRY != 0 {
            log_index = log_index.wrapping_add(self.number()?);
        }
        let timestamp = last_time.wrapping_add(self.number()?);
        let details = match has_details {
            false => None,
            true => Some(self.details()?.into()),
        };
        let id = match head & head::NEXT_ID {
            0 => self.id()?.0,
            _ => last_id.wrapping_add(1),
        };
        self.last = (log_index, id, timestamp);
        let shape = self.word().filter(|shape| shape.len() == SHAPE.len())?;
        let (pending_id, amount) = (self.id()?.0, self.amount()?);
        let (debit, debit_after) = self.side(amount)?;
        let (credit, credit_after) = self.side(amount)?;
        let mut finals = 0..head >> head::FINALS_SHIFT;
        if !self.is_wanted {
            return finals.try_for_each(|_| self.skip_final());
        }
        let mut bytes = [0; Transfer::BYTES];
        bytes[SHAPE].copy_from_slice(shape);
        let row = TransferRow {
            sequence: self.sequence,
            transfer: Transfer {
                id: TransferId(id),
                debit_account_id: debit,
                credit_account_id: credit,
                amount,
                pending_id: TransferId(pending_id),
                timestamp,
                ..Transfer::from_bytes(&bytes)
            },
            debit_after,
            credit_after,
        };
        rows.push(CompactRow {
            log_index,
            details,
            finals: finals
                .map(|_| self.final_row(&row))
                .collect::<Option<_>>()?,
            row,
        });
        Some(())
    }

    #[inline]
    fn number(&mut self) -> Option<u64> {
        decode_varint(&mut self.fields).ok()
    }

    fn length(&mut self) -> Option<usize> {
        usize::try_from(self.number()?).ok()
    }

    fn amount(&mut self) -> Option<u128> {
        Some(u128::from(self.number()?) | u128::from(self.number()?) << 64)
    }

    /// With its position among the block's ids, unless it is zero.
    fn id(&mut self) -> Option<(u128, Option<usize>)> {
        let half = |bytes: &[u8]| Some(u128::from(u64::from_be_bytes(bytes.try_into().ok()?)));
        let high = match self.number()? {
            id::ZERO => return Some((0, None)),
            id::NEW => self.random.split_off(..8)?,
            id::NEW_DATED => self.word()?,
            known => {
                let position = usize::try_from(known - id::FIRST_KNOWN).ok()?;
                return Some((self.ids.get(position)?.0, Some(position)));
            }
        };
        let value = half(high)? << 64 | half(self.random.split_off(..8)?)?;
        self.ids.push((value, [0; 4]));
        Some((value, Some(self.ids.len() - 1)))
    }

    fn word(&mut self) -> Option<&'a [u8]> {
        if let Some(position) = self.length()?.checked_sub(1) {
            return self.words.get(position).copied();
        }
        let length = self.length()?;
        let word = self.fields.split_off(..length)?;
        self.words.push(word);
        Some(word)
    }

    /// Empty for a row that is not wanted.
    fn details(&mut self) -> Option<Vec<u8>> {
        let length = self.length()?;
        let fingerprint = self.random.split_off(..length)?;
        if !self.is_wanted {
            while self.word().and_then(|_| self.number())? != ending::LAST {
                self.id()?;
            }
            return Some(Vec::new());
        }
        let (mut value, mut text) = (Vec::with_capacity(192), Uuid::encode_buffer());
        value.extend_from_slice(fingerprint);
        while value.len() <= DETAILS_BYTES_MAX {
            value.extend_from_slice(self.word()?);
            let ending = self.number()?;
            if ending == ending::LAST {
                return Some(value);
            }
            let uuid = Uuid::from_u128(self.id()?.0);
            let uuid = match ending {
                ending::HYPHENATED_UUID => uuid.hyphenated().encode_lower(&mut text),
                ending::SIMPLE_UUID => uuid.simple().encode_lower(&mut text),
                _ => return None,
            };
            value.extend_from_slice(uuid.as_bytes());
        }
        None
    }

    fn side(&mut self, amount: u128) -> Option<(AccountId, Balances)> {
        let (account, position) = self.id()?;
        let mut totals = position.map_or([0; 4], |position| self.ids[position].1);
        let steps = *self.fields.split_off_first()?;
        for (number, total) in totals.iter_mut().enumerate() {
            *total = match steps >> (2 * number) & 3 {
                step::SAME => *total,
                step::PLUS_AMOUNT => total.wrapping_add(amount),
                step::ZERO => 0,
                _ => {
                    let zigzag = self.amount()?;
                    total.wrapping_add(zigzag >> 1 ^ (zigzag & 1).wrapping_neg())
                }
            };
        }
        if let Some(position) = position {
            self.ids[position].1 = totals;
        }
        let [
            debits_pending,
            debits_posted,
            credits_pending,
            credits_posted,
        ] = totals;
        let balances = Balances {
            debits_pending,
            debits_posted,
            credits_pending,
            credits_posted,
        };
        Some((AccountId(account), balances))
    }

    fn final_row(&mut self, row: &TransferRow) -> Option<Final> {
        let transfer = row.transfer;
        Some(match self.number()? {
            kind::OWN_HOLD => Final::Hold(Pending {
                transfer,
                status: PendingStatus::from_code(self.number()?.try_into().ok()?)?,
                sequence: row.sequence,
            }),
            kind::ENDED_HOLD => {
                let bytes = self.random.split_off(..packed::length(self.random)?)?;
                Final::Hold(Pending::from_bytes(&packed::unpack_all(bytes)?)?)
            }
            kind::OWN_DRAW => Final::Draw(transfer.id, self.draw(&transfer)?),
            kind::ENDED_DRAW => Final::Draw(transfer.pending_id, self.draw(&transfer)?),
            _ => return None,
        })
    }

    /// Its ids and words still count, because later rows refer to them.
    fn skip_final(&mut self) -> Option<()> {
        match self.number()? {
            kind::OWN_HOLD => self.number().map(drop),
            kind::ENDED_HOLD => self
                .random
                .split_off(..packed::length(self.random)?)
                .map(drop),
            _ => {
                self.number()?;
                (0..self.number()?).try_for_each(|_| self.part(0).map(drop))?;
                self.word().map(drop)
            }
        }
    }

    fn part(&mut self, transferred: u128) -> Option<Part> {
        Some(Part {
            grant: self.id()?.0,
            expires_at: self.number()?,
            amount: transferred.wrapping_sub(self.amount()?),
        })
    }

    fn draw(&mut self, transfer: &Transfer) -> Option<Record> {
        let timestamp = transfer.timestamp.wrapping_add(self.number()?);
        let parts = (0..u16::try_from(self.number()?).ok()?).map(|_| self.part(transfer.amount));
        let draw = Draw {
            parts: parts.collect::<Option<_>>()?,
            ..Draw::from_bytes(self.word()?)?
        };
        Some(Record {
            version: 1,
            timestamp,
            value: draw.to_bytes(),
            ..Record::default()
        })
    }
}
