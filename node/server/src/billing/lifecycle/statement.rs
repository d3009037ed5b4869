//! Statements. The page token carries the statement's last sequence, so that every page has the same summary.

use farthing_ledger::Balances;
use farthing_proto::convert::amount::format_difference;
use farthing_proto::convert::id::format_id;
use farthing_proto::convert::query;
use farthing_proto::error::{Reason, Refused};
use farthing_proto::v1;

use super::super::lists::page_of;
use super::super::{Call, Failure, Views};
use crate::queries::token::Kind;
use crate::storage::query::{Cause, Mark, StatementRows};

pub(super) fn list(
    call: &Call,
    views: &mut Views<'_>,
    mut request: v1::ListStatementRequest,
) -> Result<v1::StatementPage, Failure> {
    let page = request.page.take().unwrap_or_default();
    request.consistency = None;
    let asked = page_of(call, Kind::ListStatement, &request, &page)?;
    views.require_transfers(request.filter.as_ref())?;
    let (reader, mut filter) = (views.reader, request.filter.unwrap_or_default());
    let mut page = v1::StatementPage {
        applied_index: reader.applied_index(),
        ..Default::default()
    };
    let Some(account) = views.find_visible("filter.account_id", &filter.account_id)? else {
        return Ok(page);
    };
    filter.account_id = format_id(account.id.0);
    let filter = query::transfers_from_wire(&filter).map_err(Refused::invalid)?;
    let end = match asked.paging.after {
        Some(mark) => mark.timestamp,
        // If both ends are archived, the error names the archive of the start, which reaches further.
        None => reader
            .statement_boundary(filter.timestamp_max)
            .or_else(|error| {
                reader.statement_boundary(filter.timestamp_min.checked_sub(1))?;
                Err(error)
            })?,
    };
    if end > reader.applied().clock.sequence {
        return Err(Refused::new(
            Reason::IndexNotReached,
            "this node is behind the first page of the statement",
        )
        .into());
    }
    let selection = StatementRows {
        posted_only: request.posted_only,
        include_reservations: request.include_reservations,
    };
    let found = reader.statement(account.id, &filter, selection, end, &asked.paging)?;
    call.access.charge(found.page.rows.len());
    let scale = views.scale(account.ledger)?;
    let balance = |amounts: &Balances| {
        format_difference(amounts.credits_posted, amounts.debits_posted, scale)
    };
    for row in found.page.rows {
        let expired = row.cause == Cause::Expiry;
        page.rows.push(v1::BalanceChange {
            timestamp: row.timestamp,
            transfer: Some(views.transfer(&row.transfer, (!expired).then_some(row.sequence))?),
            expired,
            balances: Some(query::balances_to_wire(&row.balances, scale)),
            balance: balance(&row.balances),
        });
    }
    page.summary = Some(v1::StatementSummary {
        opening_balance: balance(&found.opening),
        debits: format_difference(
            found.closing.debits_posted,
            found.opening.debits_posted,
            scale,
        ),
        credits: format_difference(
            found.closing.credits_posted,
            found.opening.credits_posted,
            scale,
        ),
        closing_balance: balance(&found.closing),
        currency: views.currency(account.ledger)?,
        scale: scale.into(),
    });
    page.next_page_token = asked.token(found.page.next.map(|mark| Mark {
        timestamp: end,
        ..mark
    }));
    Ok(page)
}
