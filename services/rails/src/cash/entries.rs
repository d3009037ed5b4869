//! The bank's side of the cash book: adds each booked entry once to its format's view, and once to the statements.

use std::collections::{BTreeMap, BTreeSet};

use farthing_reconcile::bookings::{Booking, Page, Part};
use farthing_reconcile::{Balance, Direction};
use serde::{Deserialize, Serialize};

use super::duplicates::{UNREFERENCED, digest};
use super::{Cash, Day, Flow, STATED, Statements, day_of};
use crate::files::records::{derived_id, load, load_all};
use crate::files::report::Report;
use crate::files::{CONCURRENCY, Error, FileRail};

/// The formats whose balances are final.
const STATEMENT_FORMATS: [&str; 3] = ["camt.053", "bai2", "mt940"];
const PAGES_A_DAY_MAX: usize = 64;

/// One transaction of an entry.
#[derive(Debug, Clone)]
pub(crate) struct Line<'a> {
    /// Derived from the bank account and what the bank reports, so it survives a restore.
    pub(crate) id: u128,
    /// The same from only the entry's reference, date and amount.
    pub(crate) entry: u128,
    /// A digest of the entry's transactions; 0 if it has no details.
    pub(crate) content: u64,
    pub(crate) booking: &'a Booking,
    pub(crate) part: &'a Part,
    /// Positive for a credit.
    pub(crate) amount: i128,
    pub(crate) day: Day,
    /// The views that it is to be added to.
    pub(super) views: Vec<&'a str>,
    /// A statement's balances show that it repeats no entry of an earlier statement.
    pub(super) is_proven: bool,
    seen: Option<Seen>,
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
struct Seen {
    /// The digest of the page that added it to the statements; 0 if none has.
    page: u64,
}

/// A page with a final balance.
struct Closing {
    day: Day,
    opening: i128,
    balance: i128,
    digest: u64,
}

impl Line<'_> {
    fn is_stated(&self) -> bool {
        self.seen.is_some_and(|seen| seen.page != 0)
    }
}

fn signed(direction: Direction, amount: u128) -> i128 {
    let amount = amount.min(u64::MAX.into()) as i128;
    if direction == Direction::Credit {
        amount
    } else {
        -amount
    }
}

/// What tells a transaction from another under the same entry reference.
fn content(part: &Part) -> String {
    if !part.bank_reference.is_empty() {
        return part.bank_reference.clone();
    }
    let texts = part
        .ids
        .iter()
        .filter(|id| *id != "NOTPROVIDED")
        .chain(&part.remittance);
    texts.flat_map(|text| text.split_whitespace()).collect()
}

/// Whether a credit's id is derived as that of a return. Ids are frozen, and so is this list of BAI2 codes.
fn is_return_in_ids(part: &Part) -> bool {
    part.returned.is_some() && matches!(part.type_code, None | Some(168 | 252 | 257 | 266))
}

fn unstated(lines: &[Line<'_>]) -> i128 {
    lines
        .iter()
        .filter(|line| !line.is_stated())
        .map(|line| line.amount)
        .sum()
}

async fn recall(cash: &Cash<'_>, format: &str, lines: &mut [Line<'_>]) -> Result<(), Error> {
    let keys: Vec<_> = lines.iter().map(|line| cash.key(format, line.id)).collect();
    let found = load_all::<Seen>(cash.store, &keys).await?;
    for (line, seen) in lines.iter_mut().zip(found) {
        line.seen = seen.map(|seen| seen.value);
    }
    Ok(())
}

/// Decides whether a page adds to the statements, or only repeats them. Returns whether its balances prove that it does.
async fn admit(
    cash: &mut Cash<'_>,
    format: &str,
    page: &Closing,
    lines: &mut Vec<Line<'_>>,
) -> Result<Option<bool>, Error> {
    let first_day = lines.iter().map(|line| line.day).fold(page.day, Day::min);
    if cash.head.statements.day == 0 {
        let (format, opening) = (format.to_owned(), page.opening);
        cash.head.statements = Statements {
            format,
            first_day,
            opening,
            running: opening,
            day: page.day,
            ..Statements::default()
        };
        cash.opening().before += Flow::of(opening);
    }
    let known = cash.head.statements.clone();
    let fits = |lines: &[Line<'_>]| {
        page.day >= known.day && known.running + unstated(lines) == page.balance
    };
    if !fits(lines) {
        // An entry can equal one of an earlier page in every field.
        let mut distinct = lines.clone();
        for line in distinct.iter_mut().filter(|line| {
            line.seen
                .is_some_and(|seen| ![0, page.digest].contains(&seen.page))
        }) {
            line.id = derived_id(&[&line.id.to_string(), &page.digest.to_string()]);
        }
        recall(cash, format, &mut distinct).await?;
        if fits(&distinct) {
            *lines = distinct;
        }
    }
    let fits = fits(lines);
    let key = cash.key("page", format!("{} {}", page.day, page.opening));
    let rival = load::<u64>(cash.store, key.clone())
        .await?
        .map(|rival| rival.value);
    let extends = fits && (unstated(lines) != 0 || lines.iter().any(Line::is_stated));
    let is_summary =
        first_day < page.day && page.day <= known.day && known.closing() == Some(known.running);
    let is_earlier = page.day < known.first_day
        || (page.day == known.first_day && page.balance == known.opening);
    let is_new = match rival {
        _ if format != known.format => fits && page.day > known.day,
        Some(rival) => rival == page.digest || extends,
        None => fits || !(is_summary || is_earlier),
    };
    if !is_new {
        return Ok(None);
    }
    if rival != Some(page.digest) && !lines.is_empty() {
        cash.chain.set(key, &page.digest);
    }
    let statements = &mut cash.head.statements;
    if page.day > statements.day {
        (statements.day, statements.format, statements.closings) =
            (page.day, format.to_owned(), Vec::new());
    }
    if page.day == statements.day && !statements.closings.contains(&page.balance) {
        // The page that this one continues is not the last.
        statements
            .closings
            .retain(|closing| *closing != page.opening);
        statements.closings.truncate(PAGES_A_DAY_MAX);
        statements.closings.push(page.balance);
    }
    Ok(Some(fits))
}

impl FileRail {
    fn lines<'a>(&self, bookings: &'a [Booking], is_statement: bool, today: Day) -> Vec<Line<'a>> {
        let (mut lines, mut counts) = (Vec::new(), BTreeMap::<u128, u32>::new());
        for booking in bookings {
            let (day, total) = (
                day_of(booking.span.first_ns),
                signed(booking.direction, booking.amount),
            );
            // A stand-in reference differs between files. Only a possible deposit needs that, so that an equal one is not lost.
            let may_be_lost = !is_statement && total > 0 && !is_return_in_ids(&booking.parts[0]);
            let reference = Some(booking.bank_reference.as_str())
                .filter(|text| may_be_lost || !text.starts_with(UNREFERENCED));
            let entry = derived_id(&[
                &self.settings.account,
                self.currency.as_str(),
                reference.unwrap_or_default(),
                &format!("{day} {total}"),
            ]);
            let contents: Vec<_> = booking.parts.iter().map(content).collect();
            let whole = BTreeSet::from_iter(contents.iter().map(String::as_str))
                .into_iter()
                .collect::<String>();
            let whole = if whole.is_empty() { 0 } else { digest(whole) };
            for (part, content) in booking
                .parts
                .iter()
                .zip(&contents)
                .filter(|(part, _)| part.amount > 0)
            {
                let same = derived_id(&[&format!("{entry} {}", part.amount), content]);
                let count = counts.entry(same).or_default();
                *count += 1;
                lines.push(Line {
                    id: derived_id(&[&format!("{same} {count}")]),
                    entry,
                    content: whole,
                    booking,
                    part,
                    amount: signed(booking.direction, part.amount),
                    day: if day == 0 { today } else { day },
                    views: Vec::new(),
                    is_proven: false,
                    seen: None,
                });
            }
        }
        lines
    }

    pub(crate) async fn add_page(
        &self,
        cash: &mut Cash<'_>,
        report: &Report,
        page: &Page,
    ) -> Result<(), Error> {
        let format = if page.is_interim {
            "interim"
        } else {
            &report.format
        };
        let balance = page
            .section
            .closing
            .filter(|_| STATEMENT_FORMATS.contains(&format));
        let dated = page
            .section
            .period
            .map(|period| period.last_ns)
            .or(page.closed_ns)
            .map(day_of);
        let mut lines = self.lines(
            &report.bookings[page.entries.clone()],
            balance.is_some(),
            dated.unwrap_or(day_of(cash.now)),
        );
        recall(cash, format, &mut lines).await?;
        let mut stated_by = 0;
        if let Some(Balance { direction, amount }) = balance {
            let balance = signed(direction, amount);
            let ids = lines
                .iter()
                .fold(0_u128, |sum, line| sum.wrapping_add(line.id));
            let closing = Closing {
                day: dated
                    .or(lines.iter().map(|line| line.day).max())
                    .unwrap_or(day_of(cash.now)),
                opening: balance - lines.iter().map(|line| line.amount).sum::<i128>(),
                balance,
                digest: digest(format!("{balance} {ids}")).max(1),
            };
            if let Some(is_proven) = admit(cash, format, &closing, &mut lines).await? {
                stated_by = closing.digest;
                for line in lines.iter_mut().filter(|line| !line.is_stated()) {
                    (line.views, line.is_proven) = (vec![STATED], is_proven);
                }
            }
        }
        for line in lines.iter_mut().filter(|line| line.seen.is_none()) {
            line.views.push(format);
        }
        lines.retain(|line| !line.views.is_empty());
        // A credit may give back a debit of the same page.
        lines.sort_by_key(|line| line.amount > 0);
        let (debits, credits) = lines.split_at(lines.partition_point(|line| line.amount < 0));
        let screen = self.screen(report, format, credits).await?;
        for mut lines in debits
            .chunks(CONCURRENCY)
            .chain(credits.chunks(CONCURRENCY))
        {
            while !lines.is_empty() {
                let done = self.add_lines(cash, lines, screen.as_ref()).await?;
                for line in &lines[..done] {
                    cash.chain
                        .set(cash.key(format, line.id), &Seen { page: stated_by });
                    cash.head.statements.running += if stated_by == 0 { 0 } else { line.amount };
                }
                lines = &lines[done..];
                cash.commit().await?;
            }
        }
        if stated_by != 0
            && lines
                .iter()
                .any(|line| !line.is_proven && line.day <= cash.head.statements.accepted_until)
        {
            cash.accept_gap();
        }
        cash.commit().await
    }
}
