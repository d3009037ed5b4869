//! Lookups and paged lists.

use std::time::Instant;

use farthing_ledger::billing::TransactionDetails;
use farthing_ledger::{Account, AccountId, Transfer, TransferFilter, TransferRow};
use farthing_proto::access::{Verb, has_prefix};
use farthing_proto::convert::id::{format_id, parse_id};
use farthing_proto::convert::query;
use farthing_proto::error::Refused;
use farthing_proto::v1;
use prost::Message;

use super::super::access::{visible_account, visible_transfer};
use super::super::queries::Asked;
use super::super::queries::token::{Kind, Question};
use super::input::{self, invalid};
use super::wallets::details::WalletDetails;
use super::{Call, Failure, Views};
use crate::storage::query::{Page, Paging, Scope};

/// Binds a page to its query, which has neither page nor consistency.
pub(super) fn page_of(
    call: &Call,
    kind: Kind,
    query: &impl Message,
    page: &v1::PageRequest,
) -> Result<Asked, Refused> {
    Asked::new(
        Question::new(kind, query, page.reversed, 0),
        page,
        &call.rights,
        call.until,
    )
}

pub(super) fn get_accounts(
    call: &Call,
    views: &mut Views<'_>,
    request: v1::GetRequest,
) -> Result<v1::AccountPage, Failure> {
    input::count("references", request.references.len().max(1))?;
    call.access.pay(request.references.len())?;
    let mut page = v1::AccountPage {
        applied_index: views.reader.applied_index(),
        ..Default::default()
    };
    for (number, reference) in request.references.iter().enumerate() {
        let found = views.find_visible(&format!("references[{number}]"), reference)?;
        page.accounts.push(
            found
                .map(|it| views.account(&it))
                .transpose()?
                .unwrap_or_default(),
        );
    }
    Ok(page)
}

pub(super) fn get_transfers(
    call: &Call,
    views: &mut Views<'_>,
    request: v1::GetRequest,
) -> Result<v1::TransferPage, Failure> {
    input::count("references", request.references.len().max(1))?;
    call.access.pay(request.references.len())?;
    let mut page = v1::TransferPage {
        applied_index: views.reader.applied_index(),
        ..Default::default()
    };
    for (number, id) in request.references.iter().enumerate() {
        let found = views
            .find_transfer(&format!("references[{number}]"), id)?
            .filter(|it| visible_transfer(&call.rights, &it.transfer));
        page.transfers.push(
            found
                .map(|it| views.transfer(&it.transfer, Some(it.sequence)))
                .transpose()?
                .unwrap_or_default(),
        );
    }
    Ok(page)
}

pub(super) fn accounts(
    call: &Call,
    views: &mut Views<'_>,
    mut request: v1::ListAccountsRequest,
) -> Result<v1::AccountPage, Failure> {
    let page = request.page.take().unwrap_or_default();
    request.consistency = None;
    let asked = page_of(call, Kind::ListAccounts, &request, &page)?;
    input::notes("", &request.metadata)?;
    let filter =
        query::accounts_from_wire(&request.filter.unwrap_or_default()).map_err(Refused::invalid)?;
    let matches = |it: &Account| filter.matches(it) && visible_account(&call.rights, it);
    let (reader, paging) = (views.reader, &asked.paging);
    // A final `*` makes it a search, which also matches within a part of a name.
    let search = request.name_prefix.strip_suffix('*');
    let prefix = search.unwrap_or(&request.name_prefix);
    let is_named = |name: &str| match search {
        Some(start) => name.starts_with(start),
        None => has_prefix(name, prefix),
    };
    let mut scopes = call.rights.scopes(Verb::Read, filter.ledger.unwrap_or(0));
    let named = Scope::names_within(call.rights.scope(Verb::Read).as_ref(), prefix);
    let found = if !request.metadata.is_empty() {
        scopes.extend((!prefix.is_empty()).then_some(named));
        reader.search_accounts(&request.metadata, is_named, &scopes, paging, matches)?
    } else if prefix.is_empty() {
        reader.accounts_within(&filter, &scopes, paging, matches)?
    } else if page.reversed {
        return Err(invalid(
            "page.reversed",
            "a list by name prefix cannot be reversed",
        ));
    } else {
        let mut rows = Vec::new();
        let is_listed = |account: &Account| {
            Ok(matches(account) && is_named(reader.account_row(account.id)?.details().name))
        };
        let next = reader.each_account(&named, &scopes, paging, is_listed, |account| {
            rows.push(account);
            Ok(rows.len() < paging.limit)
        })?;
        Page { rows, next }
    };
    call.access.charge(found.rows.len());
    Ok(v1::AccountPage {
        accounts: found
            .rows
            .iter()
            .map(|it| views.account(it))
            .collect::<Result<_, _>>()?,
        next_page_token: asked.token(found.next),
        applied_index: reader.applied_index(),
    })
}

/// An unknown name becomes the id zero, which has no transfers.
fn transfer_filter(
    views: &mut Views<'_>,
    mut filter: v1::TransferFilter,
) -> Result<TransferFilter, Failure> {
    if !filter.account_id.is_empty() {
        filter.account_id = format_id(
            views
                .find_id("filter.account_id", &filter.account_id)?
                .unwrap_or_default()
                .0,
        );
    }
    Ok(query::transfers_from_wire(&filter).map_err(Refused::invalid)?)
}

pub(super) fn transfers(
    call: &Call,
    views: &mut Views<'_>,
    mut request: v1::ListTransfersRequest,
) -> Result<v1::TransferPage, Failure> {
    let page = request.page.take().unwrap_or_default();
    request.consistency = None;
    let omits_details = std::mem::take(&mut request.omit_details);
    let asked = page_of(call, Kind::ListTransfers, &request, &page)?;
    input::notes("", &request.metadata)?;
    let filter = transfer_filter(views, request.filter.unwrap_or_default())?;
    let refund_of = (!request.refund_of.is_empty())
        .then(|| parse_id(&request.refund_of))
        .transpose()
        .map_err(|error| invalid("refund_of", error))?;
    let sees = |it: &Transfer| visible_transfer(&call.rights, it);
    let scopes = call.rights.scopes(Verb::Read, filter.ledger.unwrap_or(0));
    let reader = views.reader;
    let fetch = |paging: &Paging| match request.metadata.is_empty() && refund_of.is_none() {
        true => reader.transfers_within(&filter, &scopes, paging, sees),
        false => {
            reader.search_transfers(&filter, &request.metadata, refund_of, &scopes, paging, sees)
        }
    };
    let found = match (request.spender.as_str(), filter.account_id) {
        ("", _) => fetch(&asked.paging)?,
        (_, None) => {
            return Err(invalid(
                "spender",
                "labels belong to a wallet, so name its account",
            ));
        }
        (spender, Some(wallet)) => {
            let (mut rows, mut paging) = (Vec::new(), asked.paging);
            loop {
                let page = fetch(&paging)?;
                for row in page.rows {
                    rows.extend(is_spent_by(views, &row, wallet, spender)?.then_some(row));
                }
                (paging.after, paging.limit) = (page.next, asked.paging.limit - rows.len());
                if page.next.is_none() || paging.limit == 0 || Instant::now() >= paging.until {
                    break Page {
                        rows,
                        next: page.next,
                    };
                }
            }
        }
    };
    call.access.charge(found.rows.len());
    let view = |row: &TransferRow| match omits_details {
        true => views.bare_transfer(&row.transfer),
        false => views.transfer(&row.transfer, Some(row.sequence)),
    };
    Ok(v1::TransferPage {
        transfers: found.rows.iter().map(view).collect::<Result<_, _>>()?,
        next_page_token: asked.token(found.next),
        applied_index: views.reader.applied_index(),
    })
}

/// Whether a transfer is a debit of the wallet under this label, or refunds one.
fn is_spent_by(
    views: &mut Views<'_>,
    row: &TransferRow,
    wallet: AccountId,
    spender: &str,
) -> Result<bool, Failure> {
    let mut refund_of = None;
    if row.transfer.debit_account_id != wallet {
        let found = views.reader.transaction_of(row.transfer.id, row.sequence)?;
        refund_of = found
            .and_then(|(record, leg)| TransactionDetails::from_bytes(&record.value)?.refunds[leg]);
        if refund_of.is_none() {
            return Ok(false);
        }
    }
    let details = WalletDetails::of(views, &row.transfer, refund_of)?;
    Ok(details.spenders.iter().any(|label| label == spender))
}

pub(super) fn holds(
    call: &Call,
    views: &mut Views<'_>,
    request: v1::ListHoldsRequest,
) -> Result<v1::TransferPage, Failure> {
    let page = v1::PageRequest {
        reversed: true,
        ..request.page.unwrap_or_default()
    };
    let asked = page_of(call, Kind::ListHolds, &request.account, &page)?;
    let mut page = v1::TransferPage {
        applied_index: views.reader.applied_index(),
        ..Default::default()
    };
    if let Some(account) = views.find_visible("account", &request.account)? {
        let found = views.reader.open_holds(account.id, &asked.paging)?;
        call.access.charge(found.rows.len());
        page.transfers = found
            .rows
            .iter()
            .map(|it| views.transfer(&it.transfer, Some(it.sequence)))
            .collect::<Result<_, _>>()?;
        page.next_page_token = asked.token(found.next);
    }
    Ok(page)
}
