//! One account in a group: its balances and totals (03) and its transactions (16).

use super::Group;
use super::records::Fields;
use crate::amount::{self, NumberFormat};
use crate::bank::{Collector, Field};
use crate::bookings::Booking;
use crate::direction::Direction;
use crate::error::{Problem, StatementError, short};
use crate::reference::ids_in_words;
use crate::statement::{Balance, NewEntry, Section};
use crate::time::Span;

/// Type codes of returned and rejected items and of ACH reversals. Some banks use the summary codes for details too.
const RETURNS: [u16; 20] = [
    123, 168, 250, 255, 256, 257, 258, 260, 261, 266, 423, 468, 550, 555, 556, 557, 558, 560, 561,
    566,
];
/// Type codes with which a bank reverses or corrects its own entry. A correction in favour of a deposit (172) is new money.
const REVERSALS: [u16; 11] = [251, 252, 254, 268, 395, 551, 552, 554, 568, 694, 695];
/// Type codes of charges and their refunds.
const FEES: [u16; 5] = [398, 564, 567, 661, 698];

pub(super) struct Account {
    section: Section,
    wanted: bool,
    /// Whether both its number and its currency are selected.
    pub(super) kept: bool,
    currency: String,
    day: Span,
    is_interim: bool,
    message_type: &'static str,
}

impl Account {
    /// Reads an 03 record. Also returns its contribution to the control total.
    pub(super) fn open(
        mut fields: Fields<'_>,
        group: &Group,
        collector: &mut Collector<'_>,
    ) -> Result<(Self, i128), StatementError> {
        let (field, number) = fields.named("account number");
        let section = Section {
            id: group.date.clone(),
            account: short(number),
            place: field.place(),
            period: Some(group.day),
            ..Section::default()
        };
        let wanted = collector.wants(&section.account, field.line)?;
        let currency = match fields.text() {
            "" => &group.currency,
            currency => currency,
        }
        .to_ascii_uppercase();
        let message_type = match group.status.as_str() {
            "3" => "BAI2 correction",
            status if wanted && !matches!(status, "" | "1") => {
                let expected =
                    "1 (update) or 3 (correction); deletions and test data are not statements";
                return Err(Field::new(group.line, "group status").invalid(status, expected));
            }
            _ => "BAI2",
        };
        let kept = wanted && !collector.leaves_out(Some(&currency));
        let mut account = Self {
            section,
            wanted,
            kept,
            currency,
            day: group.day,
            is_interim: group.is_interim,
            message_type,
        };
        let mut total = 0_i128;
        while !fields.rest.is_empty() {
            let sum = total.checked_add(account.summary(&mut fields, collector.reading.scale)?);
            total = sum.ok_or_else(|| field.error(Problem::Total))?;
        }
        Ok((account, total))
    }

    fn summary(&mut self, fields: &mut Fields<'_>, scale: u8) -> Result<i128, StatementError> {
        let code = fields.text();
        // An omitted summary, or a spare comma before a continuation.
        if code.is_empty() {
            return Ok(0);
        }
        let units = fields.integer("amount")?;
        let (field, count) = fields.named("item count");
        fields.funds()?;
        if let (true, Some(units), "010" | "015" | "100" | "400") = (self.kept, units, code) {
            let money = self.money(units, fields.line, scale)?;
            let count = (!count.is_empty())
                .then(|| field.count(count))
                .transpose()?;
            let stated = &mut self.section.stated;
            match code {
                "010" => self.section.opening = Some(money),
                "015" => self.section.closing = Some(money),
                "100" => (stated.credits, stated.credit_count) = (Some(money.amount), count),
                _ => (stated.debits, stated.debit_count) = (Some(money.amount), count),
            }
        }
        Ok(units.unwrap_or(0))
    }

    /// Reads a 16 record and returns its contribution to the control total.
    pub(super) fn transaction(
        &mut self,
        mut fields: Fields<'_>,
        collector: &mut Collector<'_>,
    ) -> Result<i128, StatementError> {
        let line = fields.line;
        let (field, code) = fields.named("type code");
        let units = fields.integer("amount")?;
        // Type 890 carries only information.
        if code == "890" {
            return Ok(units.unwrap_or(0));
        }
        let Some(place) = collector.admit(self.wanted, Some(&self.currency), line)? else {
            return Ok(units.unwrap_or(0));
        };
        let direction = match code.parse::<u16>() {
            Ok(100..=399 | 920..=959) => Direction::Credit,
            Ok(400..=699 | 960..=999) => Direction::Debit,
            _ => {
                return Err(field.invalid(
                    code,
                    "a credit (100-399, 920-959) or a debit (400-699, 960-999)",
                ));
            }
        };
        let field = Field::new(line, "amount");
        let units = units.ok_or_else(|| field.error(Problem::Missing))?;
        if units < 0 {
            return Err(field.invalid(&units.to_string(), "an unsigned amount"));
        }
        let reading = collector.reading;
        let value = fields
            .funds()?
            .map(|date| Field::new(line, "value date").day(date, reading.zone()));
        let mut references = vec![fields.text(), fields.text()];
        let description = fields.rest.split_whitespace().collect::<Vec<_>>().join(" ");
        references.extend(ids_in_words(&description));
        let type_code = code.parse().ok();
        let is_in = |codes: &[u16]| type_code.is_some_and(|code| codes.contains(&code));
        let entry = NewEntry {
            amount: self.money(units, line, reading.scale)?.amount,
            direction,
            currency: Some(&self.currency),
            span: collector.date(self.day, value.transpose()?),
            place,
            references: &references,
            details: &[],
            description: &description,
            reversal: is_in(&REVERSALS),
        };
        collector.book("BOOK", || {
            let mut booking = Booking::of_line(
                &entry,
                references[0],
                references[1],
                is_in(&RETURNS),
                is_in(&FEES),
            );
            booking.parts[0].type_code = type_code;
            // An ACH debit that was received, a cheque, a wire and a cash withdrawal.
            booking.parts[0].is_single = is_in(&[451, 475, 495, 595]);
            booking
        });
        collector.push(&mut self.section, "BOOK", &entry)?;
        Ok(units)
    }

    pub(super) fn close(self, collector: &mut Collector<'_>) -> Result<(), StatementError> {
        if self.kept {
            collector.push_section(self.message_type, self.section)?;
            if let Some(page) = collector.pages.last_mut() {
                page.is_interim = self.is_interim;
            }
        }
        Ok(())
    }

    /// Converts the currency's minor units to the ledger's scale.
    fn money(&self, units: i128, line: u64, scale: u8) -> Result<Balance, StatementError> {
        let sign = if units < 0 { "-" } else { "" };
        let number = amount::text(units.unsigned_abs(), decimals(&self.currency));
        Field::new(line, "amount").amount(&format!("{sign}{number}"), NumberFormat::POINT, scale)
    }
}

/// The minor unit in ISO 4217.
fn decimals(currency: &str) -> u8 {
    match currency {
        "BIF" | "CLP" | "DJF" | "GNF" | "ISK" | "JPY" | "KMF" | "KRW" | "PYG" | "RWF" | "UGX"
        | "UYI" | "VND" | "VUV" | "XAF" | "XOF" | "XPF" => 0,
        "BHD" | "IQD" | "JOD" | "KWD" | "LYD" | "OMR" | "TND" => 3,
        "CLF" | "UYW" => 4,
        _ => 2,
    }
}
