//! Encodes compact blocks.

use farthing_ledger::billing::dated;
use farthing_ledger::billing::wallet::Draw;
use farthing_ledger::id_index::IdIndex;
use farthing_ledger::{Balances, Record, Transfer, packed};
use prost::encoding::encode_varint;
use uuid::fmt::{Hyphenated, Simple};

use super::{CompactRow, Final, SEQUENCES, SHAPE, VERSION, ending, head, id, kind, step, totals};

/// The newest words that are compared with the next. It bounds the work for a block of large, unique texts.
const WORDS_SEARCHED: usize = 96;

/// A block's key and value.
pub(crate) type Encoded = ([u8; 8], Vec<u8>);

/// Takes rows in order. Fields that repeat are kept apart from random bytes, which helps Zstandard.
pub(crate) struct Encoder {
    fields: Vec<u8>,
    random: Vec<u8>,
    /// Each with the balances of the account of that id, if it has had a row.
    ids: Vec<(u128, [u128; 4])>,
    id_numbers: IdIndex,
    /// Where each is in `fields`.
    words: Vec<std::ops::Range<usize>>,
    seed: u64,
    first_sequence: u64,
    /// Of the last row: its sequence, or 0 in an empty block, and its log index, id and timestamp.
    last: (u64, u64, u128, u64),
}

impl Encoder {
    /// `seed` keeps clients from choosing ids that collide. It does not affect the bytes.
    pub(crate) fn new(seed: u64) -> Self {
        Self {
            fields: Vec::new(),
            random: Vec::new(),
            ids: Vec::new(),
            id_numbers: IdIndex::with_capacity(0, seed),
            words: Vec::new(),
            seed,
            first_sequence: 0,
            last: Default::default(),
        }
    }

    /// Whether a stored record is one that [`Final::Draw`] can hold.
    pub(crate) fn takes_draw(record: &Record) -> bool {
        (record.version, record.operation_id, record.fingerprint) == (1, 0, 0)
            && Draw::from_bytes(&record.value).is_some_and(|draw| draw.to_bytes() == record.value)
    }

    /// Whether the block must be finished before this row.
    pub(crate) fn ends_before(&self, row: &CompactRow<'_>) -> bool {
        let last = self.last.0;
        last + 1 != row.first_sequence() || last / SEQUENCES != row.row.sequence / SEQUENCES
    }

    /// Returns the block, unless it is empty, and begins the next.
    pub(crate) fn finish(&mut self) -> Option<Encoded> {
        if std::mem::take(&mut self.last).0 == 0 {
            return None;
        }
        let mut value = Vec::with_capacity(4 + self.fields.len() + self.random.len());
        value.push(VERSION);
        encode_varint(self.fields.len() as u64, &mut value);
        value.append(&mut self.fields);
        value.append(&mut self.random);
        self.id_numbers.reset(self.ids.len(), self.seed);
        self.ids.clear();
        self.words.clear();
        Some((self.first_sequence.to_be_bytes(), value))
    }

    pub(crate) fn add(&mut self, row: &CompactRow<'_>) {
        let transfer = &row.row.transfer;
        let (sequence, log_index, last_id, timestamp) = std::mem::replace(
            &mut self.last,
            (
                row.row.sequence,
                row.log_index,
                transfer.id.0,
                transfer.timestamp,
            ),
        );
        if sequence == 0 {
            self.first_sequence = row.first_sequence();
        }
        let is_next_id = transfer.id.0 == last_id.wrapping_add(1);
        let bit = |bit: u8, is_set: bool| bit * u8::from(is_set);
        self.fields.push(
            bit(head::NEW_ENTRY, row.log_index != log_index)
                | bit(head::DETAILS, row.details.is_some())
                | bit(head::NEXT_ID, is_next_id)
                | (row.finals.len() as u8) << head::FINALS_SHIFT,
        );
        if row.log_index != log_index {
            self.number(row.log_index.wrapping_sub(log_index));
        }
        self.number(transfer.timestamp.wrapping_sub(timestamp));
        if let Some(value) = &row.details {
            self.details(value);
        }
        if !is_next_id {
            self.id(transfer.id.0);
        }
        self.word(&transfer.to_bytes()[SHAPE]);
        self.id(transfer.pending_id.0);
        self.amount(transfer.amount);
        self.side(transfer.debit_account_id.0, &row.row.debit_after, transfer);
        self.side(
            transfer.credit_account_id.0,
            &row.row.credit_after,
            transfer,
        );
        for last in &row.finals {
            self.final_row(last, transfer);
        }
    }

    fn number(&mut self, number: u64) {
        encode_varint(number, &mut self.fields);
    }

    fn amount(&mut self, amount: u128) {
        self.number(amount as u64);
        self.number((amount >> 64) as u64);
    }

    /// Returns its position among the block's ids; `None` for zero.
    fn id(&mut self, value: u128) -> Option<usize> {
        if value == 0 {
            self.number(id::ZERO);
            return None;
        }
        let is_it = |number: u32| self.ids[number as usize].0 == value;
        if let Some(number) = self.id_numbers.get(value, is_it) {
            self.number(id::FIRST_KNOWN + u64::from(number));
            return Some(number as usize);
        }
        let bytes = value.to_be_bytes();
        if dated::id_second(value).is_some() {
            self.number(id::NEW_DATED);
            self.word(&bytes[..8]);
            self.random.extend_from_slice(&bytes[8..]);
        } else {
            self.number(id::NEW);
            self.random.extend_from_slice(&bytes);
        }
        self.id_numbers.add(value, self.ids.len() as u32);
        self.ids.push((value, [0; 4]));
        Some(self.ids.len() - 1)
    }

    fn word(&mut self, bytes: &[u8]) {
        let oldest = self.words.len().saturating_sub(WORDS_SEARCHED);
        let is_it = |word: &std::ops::Range<usize>| self.fields[word.clone()] == *bytes;
        if let Some(position) = self.words[oldest..].iter().position(is_it) {
            return self.number((1 + oldest + position) as u64);
        }
        self.number(0);
        self.number(bytes.len() as u64);
        let start = self.fields.len();
        self.fields.extend_from_slice(bytes);
        self.words.push(start..self.fields.len());
    }

    /// The fingerprint is random. The rest is much like that of other transactions, except for its UUIDs.
    fn details(&mut self, value: &[u8]) {
        let fingerprint = match value.get(8..16) {
            Some([0, 0, 0, 0, 0, 0, 0, 0]) => 8,
            _ => value.len().min(16),
        };
        self.number(fingerprint as u64);
        let (random, mut rest) = value.split_at(fingerprint);
        self.random.extend_from_slice(random);
        while let Some((start, length, uuid)) = find_uuid(rest) {
            self.word(&rest[..start]);
            self.number(match length {
                Hyphenated::LENGTH => ending::HYPHENATED_UUID,
                _ => ending::SIMPLE_UUID,
            });
            self.id(uuid);
            rest = &rest[start + length..];
        }
        self.word(rest);
        self.number(ending::LAST);
    }

    fn side(&mut self, account: u128, after: &Balances, transfer: &Transfer) {
        let after = totals(after);
        let before = self.id(account).map_or([0; 4], |position| {
            std::mem::replace(&mut self.ids[position].1, after)
        });
        let steps_at = self.fields.len();
        self.fields.push(0);
        for (number, (before, after)) in before.into_iter().zip(after).enumerate() {
            let change = after.wrapping_sub(before);
            let step = if change == 0 {
                step::SAME
            } else if change == transfer.amount {
                step::PLUS_AMOUNT
            } else if after == 0 {
                step::ZERO
            } else {
                // Zigzag, so that a small decrease is short too.
                self.amount(change << 1 ^ (change.cast_signed() >> 127).cast_unsigned());
                step::OTHER
            };
            self.fields[steps_at] |= step << (2 * number);
        }
    }

    fn final_row(&mut self, row: &Final, transfer: &Transfer) {
        let is_own = row.name().transfer() == transfer.id;
        match row {
            Final::Hold(hold) if is_own => {
                self.number(kind::OWN_HOLD);
                self.number(hold.status as u64);
            }
            Final::Hold(hold) => {
                self.number(kind::ENDED_HOLD);
                packed::pack(&hold.to_bytes(), &mut self.random);
            }
            Final::Draw(_, record) => {
                self.number(if is_own {
                    kind::OWN_DRAW
                } else {
                    kind::ENDED_DRAW
                });
                self.number(record.timestamp.wrapping_sub(transfer.timestamp));
                let mut draw = Draw::from_bytes(&record.value).unwrap_or_default();
                self.number(draw.parts.len() as u64);
                for part in std::mem::take(&mut draw.parts) {
                    self.id(part.grant);
                    self.number(part.expires_at);
                    // Most often one grant pays it all.
                    self.amount(transfer.amount.wrapping_sub(part.amount));
                }
                self.word(&draw.to_bytes());
            }
        }
    }
}

/// The start, length and value of the first UUID in lower case, with or without hyphens.
fn find_uuid(text: &[u8]) -> Option<(usize, usize, u128)> {
    let is_digit = |byte: &u8| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
    let mut start = 0;
    while start + Simple::LENGTH <= text.len() {
        let digits = text[start..].iter().take(Simple::LENGTH);
        let digits = digits.take_while(|byte| is_digit(byte)).count();
        let (from, length) = match digits {
            Simple::LENGTH => (start, Simple::LENGTH),
            8.. => (start + digits - 8, Hyphenated::LENGTH),
            _ => (start, 0),
        };
        if let Some(found) = text.get(from..from + length).filter(|_| length != 0)
            && !found.iter().any(u8::is_ascii_uppercase)
            && let Ok(uuid) = uuid::Uuid::try_parse_ascii(found)
        {
            return Some((from, length, uuid.as_u128()));
        }
        start += digits + 1;
    }
    None
}
