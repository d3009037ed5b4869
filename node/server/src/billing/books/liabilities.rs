//! Divides each account's posted balance into what is owed, and to whom, before it is summed.

use ethnum::I256;
use farthing_ledger::billing::STREAM_CODE;
use farthing_ledger::billing::wallet::{Part, PostedCredit, SUSPENSE_CODE};
use farthing_ledger::custody::TRANSIT_CODE;
use farthing_ledger::{Account, AccountFlags, TIMESTAMP_MAX};
use farthing_proto::convert::id::format_optional_id;
use farthing_proto::services::DEPOSIT_CODE;
use farthing_proto::v1;

use super::super::{Failure, Views};
use super::amount::text;
use super::calendar::Calendar;
use super::report::{Period, Report, balance};
use super::selection::Selection;
use crate::queries::token::Kind;
use crate::storage::Error;
use crate::storage::query::{BalanceRow, Mark, Paging};

/// Transfers of one step of a replay.
const BATCH: usize = 1_024;

/// An account at the end of the report's period.
#[derive(Default)]
struct Position {
    balance: I256,
    credit: PostedCredit,
    /// ns. Its last change, if the balance came from its history.
    changed_at: u64,
}

pub(super) fn list(
    views: &mut Views<'_>,
    mut request: v1::ListLiabilitiesRequest,
) -> Result<v1::LiabilityPage, Failure> {
    let (page, accounts) = (
        request.page.take(),
        request.accounts.clone().unwrap_or_default(),
    );
    let calendar = Calendar::new("time_zone", &request.time_zone)?;
    let as_of = calendar.parse("as_of", &request.as_of)?;
    let end = as_of.map_or(TIMESTAMP_MAX, |time| time.end);
    let is_default =
        accounts.account.is_empty() && accounts.name_prefix.is_empty() && accounts.code == 0;
    let selection = Selection::new(views, accounts)?;
    let question = (Kind::ListLiabilities, &request, page);
    let mut report = Report::open(views, &selection, question, (calendar, Some(0), end))?;
    let mut rows = Vec::new();
    report.each_period(|report, period| {
        let (reader, began) = (report.views.reader, report.cursor.began);
        let is_now = period.end > began.time && reader.applied().clock.timestamp == began.time;
        let is_complete = report.each_account(|report, account, group| {
            let is_suspense = is_suspense(report, account)?;
            if is_default && !is_wallet(account) && !is_suspense {
                return Ok(true);
            }
            let current = is_now.then(|| reader.current_credit(account));
            let position = match current.transpose()?.flatten() {
                Some(credit) => Position {
                    balance: balance(&account.balances()),
                    credit,
                    changed_at: 0,
                },
                None => match reader.last_change(account.id, period.closing)? {
                    None if account.timestamp >= period.end => return Ok(true),
                    None => Position::default(),
                    Some(last) => match credit(report, account, &last)? {
                        Some(credit) => Position {
                            balance: balance(&last.balances),
                            credit,
                            changed_at: last.timestamp,
                        },
                        None => return Ok(false),
                    },
                },
            };
            // A later transfer can reveal a suspense account, which must not change the count of a closed month.
            if is_default && !is_wallet(account) && position.balance == 0 {
                return Ok(true);
            }
            let (valid, ended) = position.credit.valid_and_ended(period.end - 1);
            let rest = position.balance - I256::from(valid) - I256::from(ended);
            let (owed, debt) = (rest.max(I256::ZERO), (-rest).max(I256::ZERO));
            let suspense = if is_suspense { owed } else { I256::ZERO };
            let earned = earned_by_stream(report, account, period, &position)?;
            let cash = owed - suspense - earned;
            let Some(tally) = report.cursor.tallies.of(group.into()) else {
                return Ok(true);
            };
            let parts = [cash, valid.into(), ended.into(), debt, suspense, earned];
            tally
                .sums
                .iter_mut()
                .zip(parts)
                .for_each(|(sum, part)| sum.add(part));
            tally.count = tally.count.saturating_add(1);
            if selection.is_by_account() {
                flush(report, &mut rows)?;
            }
            Ok(true)
        })?;
        if is_complete {
            flush(report, &mut rows)?;
        }
        Ok(is_complete)
    })?;
    let (next_page_token, progress) = report.finish(None);
    Ok(v1::LiabilityPage {
        rows,
        next_page_token,
        progress,
    })
}

/// Whether its debits are limited, as are those of wallets, escrow accounts and money in transit.
pub(super) fn is_wallet(account: &Account) -> bool {
    account
        .flags
        .contains(AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS)
}

/// No account is marked as one, so its name or its first transfer must tell. A wallet never counts, whatever a customer names it.
fn is_suspense(report: &Report<'_, '_>, account: &Account) -> Result<bool, Error> {
    let reader = report.views.reader;
    let code = match account.code {
        TRANSIT_CODE => DEPOSIT_CODE,
        _ if is_wallet(account) || account.credits_posted == 0 => return Ok(false),
        _ => SUSPENSE_CODE,
    };
    let name = reader.name_at(account.id, report.cursor.began.time)?;
    Ok(name.split(':').any(|part| part == "suspense")
        || reader
            .first_transfer_of(account.id)?
            .is_some_and(|first| first.code == code && first.credit_account_id == account.id))
}

/// The part of an escrow account's balance that was due to the stream's payee.
fn earned_by_stream(
    report: &Report<'_, '_>,
    account: &Account,
    period: Period,
    position: &Position,
) -> Result<I256, Error> {
    if account.code != STREAM_CODE || position.balance <= 0 {
        return Ok(I256::ZERO);
    }
    let time = period.end - 1;
    // A change writes its stream up to two ticks after its transfers.
    let written_by = time
        .min(report.cursor.began.time)
        .max(position.changed_at + 2);
    let reader = report.views.reader;
    let stream = reader.stream_at(account.id, written_by, time)?;
    Ok(I256::from(stream.map_or(0, |stream| stream.due())).min(position.balance))
}

/// The account's credit after its change `last`; `None` if a replay continues on the next page.
pub(super) fn credit(
    report: &mut Report<'_, '_>,
    account: &Account,
    last: &BalanceRow,
) -> Result<Option<PostedCredit>, Error> {
    let (reader, mut credit) = (report.views.reader, PostedCredit::default());
    if !account.has_wallet() {
        return Ok(Some(credit));
    }
    if let Some(known) = reader.posted_credit(account, last)? {
        return Ok(Some(known));
    }
    let parts = report.cursor.scan.credit.drain(..);
    credit
        .parts
        .extend(parts.map(|(grant, expires_at, amount)| Part {
            grant,
            expires_at,
            amount,
        }));
    loop {
        let after = report.cursor.scan.sequence.map(|sequence| Mark {
            sequence,
            timestamp: 0,
        });
        let paging = Paging {
            after,
            limit: BATCH,
            ..report.paging
        };
        let Some(next) = reader.replay_credit(account.id, &mut credit, last.sequence, &paging)?
        else {
            return Ok(Some(credit));
        };
        report.cursor.scan.sequence = Some(next.sequence);
        if report.is_full() {
            let parts = credit
                .parts
                .iter()
                .map(|part| (part.grant, part.expires_at, part.amount));
            report.cursor.scan.credit = parts.collect();
            return Ok(None);
        }
    }
}

fn flush(report: &mut Report<'_, '_>, rows: &mut Vec<v1::LiabilityRow>) -> Result<(), Failure> {
    for (key, tally) in report.cursor.tallies.take() {
        let (currency, scale) = report.unit(key.group.ledger)?;
        let [cash, credit, expired, debt, suspense, earned] = tally.sums.map(|sum| sum.get());
        rows.push(v1::LiabilityRow {
            ledger: key.group.ledger,
            currency,
            group: key.group.name,
            account_id: format_optional_id(key.group.account),
            account_count: tally.count,
            cash: text(cash, scale),
            credit: text(credit, scale),
            expired_credit: text(expired, scale),
            debt: text(debt, scale),
            balance: text(cash + credit + expired + suspense + earned - debt, scale),
            suspense: text(suspense, scale),
            earned_by_streams: text(earned, scale),
        });
    }
    report.row_count = rows.len();
    Ok(())
}
