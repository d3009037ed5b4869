//! Opening and closing balances by period. Every transfer stores the totals of its accounts, so each row takes two reads per account.

use ethnum::I256;
use farthing_proto::convert::id::format_optional_id;
use farthing_proto::v1;

use super::super::{Failure, Views};
use super::amount::text;
use super::calendar::Calendar;
use super::report::{Period, Report, balance};
use super::selection::Selection;
use crate::queries::token::Kind;

pub(super) fn list(
    views: &mut Views<'_>,
    mut request: v1::ListPeriodsRequest,
) -> Result<v1::PeriodPage, Failure> {
    let page = request.page.take();
    let range = Calendar::of(&request.range.clone().unwrap_or_default())?;
    let selection = Selection::new(views, request.accounts.clone().unwrap_or_default())?;
    let mut report = Report::open(
        views,
        &selection,
        (Kind::ListPeriods, &request, page),
        range,
    )?;
    let mut rows = Vec::new();
    report.each_period(|report, period| {
        let is_complete = report.each_account(|report, account, group| {
            if let Some([opening, closing]) = report.ends(account, period)?
                && let Some(tally) = report.cursor.tallies.of(group.into())
            {
                let [before, debits, credits, ..] = &mut tally.sums;
                before.add(balance(&opening));
                debits.add(I256::from(closing.debits_posted) - I256::from(opening.debits_posted));
                credits
                    .add(I256::from(closing.credits_posted) - I256::from(opening.credits_posted));
                tally.count = tally.count.saturating_add(1);
            }
            if selection.is_by_account() {
                flush(report, period, &mut rows)?;
            }
            Ok(true)
        })?;
        if is_complete {
            flush(report, period, &mut rows)?;
        }
        Ok(is_complete)
    })?;
    let (next_page_token, progress) = report.finish(None);
    Ok(v1::PeriodPage {
        rows,
        next_page_token,
        progress,
    })
}

fn flush(
    report: &mut Report<'_, '_>,
    period: Period,
    rows: &mut Vec<v1::PeriodRow>,
) -> Result<(), Failure> {
    for (key, tally) in report.cursor.tallies.take() {
        let (currency, scale) = report.unit(key.group.ledger)?;
        let [opening, debits, credits, ..] = tally.sums.map(|sum| sum.get());
        rows.push(v1::PeriodRow {
            period: report.calendar.name(period.start),
            start: period.start,
            end: period.end,
            ledger: key.group.ledger,
            currency,
            group: key.group.name,
            account_id: format_optional_id(key.group.account),
            account_count: tally.count,
            opening_balance: text(opening, scale),
            debits: text(debits, scale),
            credits: text(credits, scale),
            closing_balance: text(opening + credits - debits, scale),
        });
    }
    report.row_count = rows.len();
    Ok(())
}
