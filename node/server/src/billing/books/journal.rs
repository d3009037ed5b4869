//! Summary entries for a general ledger.
//!
//! A line is the difference of two rounded balances, and not a rounded difference. However many entries the general ledger has, each
//! of its accounts is therefore within half a cent of the exact balance.
//!
//! What a group's wallets owe is an asset, so it has its own line and does not reduce their deposits.

use ethnum::I256;
use farthing_ledger::Account;
use farthing_proto::services::currency_digits;
use farthing_proto::v1::{self, Grouping};

use super::super::input::invalid;
use super::super::{Failure, Views};
use super::amount::{Sum, round, text};
use super::calendar::Calendar;
use super::journal_text::Format;
use super::liabilities::{self, is_wallet};
use super::report::{Period, Report, balance};
use super::selection::Selection;
use crate::queries::token::Kind;
use crate::storage::Error;

/// An account of the general ledger.
struct Change {
    kind: &'static str,
    account: String,
    /// Its exact balances before and after an entry.
    ends: [I256; 2],
}

pub(super) fn list(
    views: &mut Views<'_>,
    mut request: v1::ListJournalRequest,
) -> Result<v1::JournalPage, Failure> {
    let page = request.page.take();
    let is_first = page.as_ref().is_none_or(|page| page.token.is_empty());
    let format = match request.format.as_str() {
        "" => None,
        "csv" => Some(Format::Csv),
        "csv-raw" => Some(Format::CsvRaw),
        "hledger" => Some(Format::Hledger),
        _ => return Err(invalid("format", "expected csv, csv-raw or hledger")),
    };
    let mut accounts = request.accounts.clone().unwrap_or_default();
    if accounts.group_by == i32::from(Grouping::Ledger) {
        accounts.set_group_by(Grouping::Name);
    }
    let range = Calendar::of(&request.range.clone().unwrap_or_default())?;
    let selection = Selection::new(views, accounts)?;
    let mut report = Report::open(
        views,
        &selection,
        (Kind::ListJournal, &request, page),
        range,
    )?;
    let mut lines = Vec::new();
    report.each_period(|report, period| {
        let is_complete = report.each_account(|report, account, group| {
            let Some([opening, closing]) = report.ends(account, period)? else {
                return Ok(true);
            };
            let [opening, closing] = [balance(&opening), balance(&closing)];
            let Some([opening_debt, closing_debt]) =
                debts(report, account, period, [opening, closing])?
            else {
                return Ok(false);
            };
            let parts = [
                opening + opening_debt,
                closing + closing_debt,
                -opening_debt,
                -closing_debt,
            ];
            if let Some(tally) = report.cursor.tallies.of(group.into()) {
                let sums = tally.sums.iter_mut().zip(parts);
                sums.for_each(|(sum, part)| sum.add(part));
            }
            Ok(true)
        })?;
        if is_complete {
            flush(report, &request, period, &mut lines)?;
        }
        Ok(is_complete)
    })?;
    let (next_page_token, progress) = report.finish(None);
    let text = format.map(|format| format.write(&std::mem::take(&mut lines), is_first));
    Ok(v1::JournalPage {
        lines,
        next_page_token,
        progress,
        text: text.unwrap_or_default(),
    })
}

/// What a wallet owed at both ends of a period, as in the liabilities report. `None` if a replay continues on the next page.
fn debts(
    report: &mut Report<'_, '_>,
    account: &Account,
    period: Period,
    balances: [I256; 2],
) -> Result<Option<[I256; 2]>, Error> {
    if !is_wallet(account) {
        return Ok(Some([I256::ZERO; 2]));
    }
    if !account.has_wallet() {
        return Ok(Some(balances.map(|balance| (-balance).max(I256::ZERO))));
    }
    let opening = match report.cursor.scan.opening_debt {
        Some(known) => known.get(),
        None => {
            let Some(opening) = debt(report, account, period.opening)? else {
                return Ok(None);
            };
            let scan = &mut report.cursor.scan;
            scan.opening_debt.insert(Sum::default()).add(opening);
            scan.sequence = None;
            opening
        }
    };
    Ok(debt(report, account, period.closing)?.map(|closing| [opening, closing]))
}

/// Granted credit does not repay a debt, so a wallet with a positive balance can have one.
fn debt(
    report: &mut Report<'_, '_>,
    account: &Account,
    sequence: u64,
) -> Result<Option<I256>, Error> {
    let Some(last) = report.views.reader.last_change(account.id, sequence)? else {
        return Ok(Some(I256::ZERO));
    };
    Ok(liabilities::credit(report, account, &last)?.map(|credit| {
        let (valid, ended) = credit.valid_and_ended(last.timestamp);
        (I256::from(valid) + I256::from(ended) - balance(&last.balances)).max(I256::ZERO)
    }))
}

fn flush(
    report: &mut Report<'_, '_>,
    request: &v1::ListJournalRequest,
    period: Period,
    lines: &mut Vec<v1::JournalLine>,
) -> Result<(), Failure> {
    let (tallies, zone) = (
        Vec::from_iter(report.cursor.tallies.take()),
        report.calendar.zone,
    );
    let has_opening = request.include_opening && period.start == report.cursor.range[0];
    for is_opening in [true, false].into_iter().skip(usize::from(!has_opening)) {
        let (name, date) = match is_opening {
            true => ("opening".to_owned(), zone.date(period.start).to_string()),
            false => (
                zone.describe(period.start, period.end),
                zone.date(period.end - 1).to_string(),
            ),
        };
        for groups in tallies.chunk_by(|(one, _), (next, _)| one.group.ledger == next.group.ledger)
        {
            let ledger = groups[0].0.group.ledger;
            let (currency, scale) = report.unit(ledger)?;
            let usual = currency_digits(currency.as_bytes());
            let decimals = request.decimals.unwrap_or(usual.into()).min(scale.into()) as u8;
            let changes = groups.iter().flat_map(|(key, tally)| {
                let [opening, closing, opening_debt, closing_debt, ..] =
                    tally.sums.map(|sum| sum.get());
                let change = |kind, account, [opening, closing]: [I256; 2]| Change {
                    kind,
                    account,
                    ends: match is_opening {
                        true => [I256::ZERO, opening],
                        false => [opening, closing],
                    },
                };
                let name = &key.group.name;
                [
                    change("account", name.clone(), [opening, closing]),
                    change("debt", format!("debt:{name}"), [opening_debt, closing_debt]),
                ]
            });
            for (kind, account, credit) in entry(changes.collect(), scale - decimals) {
                lines.push(v1::JournalLine {
                    entry: format!("{ledger}/{name}"),
                    date: date.clone(),
                    ledger,
                    currency: currency.clone(),
                    kind: kind.to_owned(),
                    account,
                    debit: text((-credit).max(I256::ZERO), decimals),
                    credit: text(credit.max(I256::ZERO), decimals),
                });
            }
        }
    }
    report.row_count = lines.len();
    Ok(())
}

/// The kind, account and net credit of each line, without its last `dropped` decimals. They add up to zero.
fn entry(changes: Vec<Change>, dropped: u8) -> Vec<(&'static str, String, I256)> {
    let net = |[before, after]: [I256; 2]| round(after, dropped) - round(before, dropped);
    // The balances of a whole ledger add up to zero.
    let others = [0, 1].map(|end| -changes.iter().map(|change| change.ends[end]).sum::<I256>());
    let mut lines: Vec<_> = changes
        .into_iter()
        .map(|change| (change.kind, change.account, net(change.ends)))
        .collect();
    lines.push(("other", "Other accounts".to_owned(), net(others)));
    let rest: I256 = lines.iter().map(|(.., credit)| *credit).sum();
    lines.push(("rounding", "Rounding differences".to_owned(), -rest));
    lines.retain(|(.., credit)| *credit != 0);
    lines
}
