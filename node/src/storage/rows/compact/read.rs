//! Decodes compact blocks. Every function returns `None` for malformed bytes.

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
    pub(crate) fn read(first: u64, value: &[u8]) -> Option<Self> {
        let mut rest = value.strip_prefix(&[VERSION])?;
        let length = usize::try_from(decode_varint(&mut rest).ok()?).ok()?;
        let (fields, random) = rest.split_at_checked(length)?;
        let mut decoder = Decoder {
            fields,
            random,
            ids: Vec::with_capacity(SEQUENCES as usize * 2),
            words: Vec::with_capacity(32),
        };
        let mut rows: Vec<CompactRow<'static>> = Vec::with_capacity(SEQUENCES as usize * 5 / 8);
        while !decoder.fields.is_empty() && rows.len() < SEQUENCES as usize {
            let next = match rows.last() {
                Some(last) => last.row.sequence.checked_add(1)?,
                None => first,
            };
            let row = decoder.row(next, rows.last())?;
            rows.push(row);
        }
        let is_whole = decoder.fields.is_empty() && decoder.random.is_empty();
        (is_whole && first != 0 && !rows.is_empty()).then_some(Self { rows })
    }
}

struct Decoder<'a> {
    fields: &'a [u8],
    random: &'a [u8],
    ids: Vec<(u128, [u128; 4])>,
    words: Vec<&'a [u8]>,
}

impl<'a> Decoder<'a> {
    fn row(&mut self, sequence: u64, last: Option<&CompactRow<'_>>) -> Option<CompactRow<'static>> {
        let (mut log_index, last_id, last_time) = last.map_or((0, 0, 0), |last| {
            let transfer = &last.row.transfer;
            (last.log_index, transfer.id.0, transfer.timestamp)
        });
        let head = *self.fields.split_off_first()?;
        if head & head::NEW_ENTRY != 0 {
            log_index = log_index.wrapping_add(self.number()?);
        }
        let timestamp = last_time.wrapping_add(self.number()?);
        let details = match head & head::DETAILS {
            0 => None,
            _ => Some(self.details()?.into()),
        };
        let id = match head & head::NEXT_ID {
            0 => self.id()?.0,
            _ => last_id.wrapping_add(1),
        };
        let (mut bytes, shape) = ([0; Transfer::BYTES], self.word()?);
        (shape.len() == SHAPE.len()).then(|| bytes[SHAPE].copy_from_slice(shape))?;
        let (pending_id, amount) = (self.id()?.0, self.amount()?);
        let (debit, debit_after) = self.side(amount)?;
        let (credit, credit_after) = self.side(amount)?;
        let row = TransferRow {
            sequence: sequence.checked_add(u64::from(details.is_some()))?,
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
        let finals = (0..head >> head::FINALS_SHIFT).map(|_| self.final_row(&row));
        Some(CompactRow {
            log_index,
            details,
            finals: finals.collect::<Option<_>>()?,
            row,
        })
    }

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

    fn details(&mut self) -> Option<Vec<u8>> {
        let (mut value, fingerprint) = (Vec::with_capacity(192), self.length()?);
        value.extend_from_slice(self.random.split_off(..fingerprint)?);
        let mut text = Uuid::encode_buffer();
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

    fn draw(&mut self, transfer: &Transfer) -> Option<Record> {
        let timestamp = transfer.timestamp.wrapping_add(self.number()?);
        let parts = (0..u16::try_from(self.number()?).ok()?).map(|_| {
            Some(Part {
                grant: self.id()?.0,
                expires_at: self.number()?,
                amount: transfer.amount.wrapping_sub(self.amount()?),
            })
        });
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
