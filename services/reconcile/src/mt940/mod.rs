//! SWIFT MT940 statements and MT942 interim reports.

mod entry;
mod fields;

use std::io::Read;

use crate::bank::{Bookings, Collector, Field};
use crate::bookings::Booking;
use crate::direction::Direction;
use crate::error::{Problem, StatementError, short};
use crate::statement::{Balance, NewEntry, Section};
use crate::time::Span;
use entry::StatementLine;
use fields::Tagged;

pub(crate) fn collect(
    input: &mut dyn Read,
    collector: &mut Collector<'_>,
) -> Result<(), StatementError> {
    let mut message: Option<Message> = None;
    // A message starts at its account, because a wrapped time of day can look like `:20:`.
    let mut id: Option<Tagged> = None;
    fields::for_each(input, collector.reading.limits.field_bytes_max, |tagged| {
        match (tagged.field.name, &mut message) {
            (":20:", _) => id = Some(tagged),
            (":25:" | ":25P:", _) => {
                if let Some(previous) = message.take() {
                    previous.finish(collector)?;
                }
                let id = id.take();
                let section = Section {
                    id: id
                        .as_ref()
                        .map(|id| short(id.first_line()))
                        .unwrap_or_default(),
                    account: short(tagged.first_line()),
                    place: id.as_ref().unwrap_or(&tagged).field.place(),
                    ..Section::default()
                };
                let wanted = collector.wants(&section.account, tagged.field.line)?;
                message = Some(Message {
                    section,
                    wanted,
                    ..Message::default()
                });
            }
            ("header" | ":21:" | ":28:" | ":28C:" | ":28D:" | ":NS:", _) => {}
            (_, Some(message)) => {
                id = None;
                message.take(tagged, collector)?;
            }
            (_, None) => {
                return Err(tagged
                    .field
                    .error(Problem::Expected("an account (:25:) before this field")));
            }
        }
        Ok(())
    })?;
    match (message, id) {
        (Some(message), None) => message.finish(collector),
        (_, id) => {
            let line = id.map_or(1, |id| id.field.line);
            Err(StatementError::at_line(
                line,
                Problem::Truncated("MT940 account (:25:)"),
            ))
        }
    }
}

#[derive(Default)]
struct Message {
    section: Section,
    wanted: bool,
    currency: Option<String>,
    /// Whether it has a field that only MT942 has.
    interim: bool,
    /// Whether its closing balance announces another page.
    continues: bool,
    opened: Option<Span>,
    closed: Option<Span>,
    bookings: Bookings,
    /// A statement line that may still be followed by its text.
    pending: Option<Tagged>,
}

impl Message {
    fn take(
        &mut self,
        tagged: Tagged,
        collector: &mut Collector<'_>,
    ) -> Result<(), StatementError> {
        let (field, text) = (tagged.field, tagged.first_line());
        self.flush((field.name == ":86:").then_some(&tagged.text), collector)?;
        match field.name {
            ":60F:" | ":60M:" if self.opened.is_some() => return Err(field.error(Problem::Twice)),
            ":61:" | ":62F:" | ":62M:" if self.closed.is_some() => {
                return Err(field.error(Problem::Expected(
                    "a new statement after the closing balance",
                )));
            }
            ":61:" if self.opened.is_none() && !self.interim => {
                return Err(field.error(Problem::Expected(
                    "an opening balance (:60F:) before this field",
                )));
            }
            ":60F:" | ":60M:" => {
                let (day, balance) = self.balance(field, text, collector)?;
                (self.opened, self.section.opening) = (Some(day), balance);
            }
            ":62F:" | ":62M:" => {
                let (day, balance) = self.balance(field, text, collector)?;
                self.continues = field.name == ":62M:";
                (self.closed, self.section.closing) = (Some(day), balance);
            }
            ":61:" => self.pending = Some(tagged),
            ":13:" | ":13D:" => self.interim = true,
            ":34F:" => {
                self.interim = true;
                self.strip_currency(field, text)?;
            }
            ":90C:" | ":90D:" => {
                let (count, rest) =
                    text.split_at(text.bytes().take_while(u8::is_ascii_digit).count());
                let total = (
                    Some(field.count(count)?),
                    self.money(field, rest, collector)?,
                );
                let stated = &mut self.section.stated;
                match field.name {
                    ":90C:" => (stated.credit_count, stated.credits) = total,
                    _ => (stated.debit_count, stated.debits) = total,
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn is_kept(&self, collector: &Collector<'_>) -> bool {
        self.wanted && !collector.leaves_out(self.currency.as_deref())
    }

    fn balance(
        &mut self,
        field: Field<'_>,
        text: &str,
        collector: &Collector<'_>,
    ) -> Result<(Span, Option<Balance>), StatementError> {
        let (direction, date) = match (text.get(..1), text.get(1..7)) {
            (Some("C"), Some(date)) => (Direction::Credit, date),
            (Some("D"), Some(date)) => (Direction::Debit, date),
            _ => return Err(field.invalid(text, "a balance such as C260131EUR12,50")),
        };
        let day = field.day(date, collector.reading.zone())?;
        let amount = self.money(field, &text[7..], collector)?;
        Ok((day, amount.map(|amount| Balance { direction, amount })))
    }

    /// The amount after a currency code, or `None` if the message is skipped.
    fn money(
        &mut self,
        field: Field<'_>,
        text: &str,
        collector: &Collector<'_>,
    ) -> Result<Option<u128>, StatementError> {
        let number = self.strip_currency(field, text)?;
        self.is_kept(collector)
            .then(|| entry::amount(field, number, collector.reading.scale))
            .transpose()
    }

    fn strip_currency<'a>(
        &mut self,
        field: Field<'_>,
        text: &'a str,
    ) -> Result<&'a str, StatementError> {
        match text.split_at_checked(3) {
            Some((code, rest)) if code.bytes().all(|byte| byte.is_ascii_alphabetic()) => {
                if self.currency.get_or_insert_with(|| code.to_owned()) != code {
                    return Err(field.invalid(code, "the currency that the statement opened with"));
                }
                Ok(rest)
            }
            _ => Ok(text),
        }
    }

    fn flush(
        &mut self,
        text: Option<&str>,
        collector: &mut Collector<'_>,
    ) -> Result<(), StatementError> {
        let Some(tagged) = self.pending.take() else {
            return Ok(());
        };
        let currency = self.currency.as_deref();
        let Some(place) = collector.admit(self.wanted, currency, tagged.field.line)? else {
            return Ok(());
        };
        let line = StatementLine::parse(tagged.field, tagged.first_line(), collector.reading)?;
        let supplement = tagged.text.split_once('\n').map(|(_, rest)| rest);
        let description = entry::description(text.or(supplement).unwrap_or_default());
        let mut references: Vec<_> = line
            .references
            .into_iter()
            .chain(entry::references(&description))
            .collect();
        references.dedup();
        self.bookings.add(line.booking);
        let entry = NewEntry {
            amount: line.amount,
            direction: line.direction,
            currency,
            span: collector.date(line.booking, Some(line.value)),
            place,
            references: &references,
            details: &[],
            description: &description,
            reversal: line.mark.starts_with('R'),
        };
        let status = if line.mark.starts_with('E') {
            "PDNG"
        } else {
            "BOOK"
        };
        let [owner, bank] = line.references;
        collector.book(status, || {
            let mut booking = Booking::of_line(&entry, bank, owner, line.is_return, line.is_fee);
            booking.parts[0].is_single = line.is_single;
            booking
        });
        collector.push(&mut self.section, status, &entry)
    }

    fn finish(mut self, collector: &mut Collector<'_>) -> Result<(), StatementError> {
        self.flush(None, collector)?;
        let missing = |what| StatementError::new(self.section.place, Problem::Truncated(what));
        let message_type = match (self.opened, self.closed) {
            (Some(_), Some(_)) => "MT940",
            (None, None) if self.interim => "MT942",
            (None, _) => return Err(missing("opening balance (:60F:)")),
            (_, None) => return Err(missing("closing balance (:62F:)")),
        };
        if !self.is_kept(collector) {
            return Ok(());
        }
        if let (Some(opened), Some(closed), Some(balance)) =
            (self.opened, self.closed, self.section.opening)
        {
            // An MT940 opening balance normally repeats the previous closing balance, with its date.
            let uncertain = self.bookings.uncertain(opened, balance, closed.last_ns);
            let first_ns = uncertain.map_or(opened.first_ns, |_| opened.last_ns + 1);
            self.section.period =
                (first_ns <= closed.last_ns).then_some(Span { first_ns, ..closed });
            collector
                .builder
                .open_period(self.section.period, uncertain);
        }
        if self.continues {
            collector
                .continued
                .push((self.section.place, self.section.closing));
        }
        collector.push_section(message_type, self.section)
    }
}
