//! Transactions with their legs. A transfer that belongs to none is shown as a transaction of one leg.

use std::collections::BTreeMap;

use axum::Extension;
use axum::extract::Query;
use farthing_client::billing::{ListTransfersRequest, PageRequest, TransferFilter, TransferView};
use farthing_client::{Error, Transfer, TransferFlags, convert};
use farthing_ledger::billing::LEGS_MAX;
use farthing_views::Decimal;
use maud::{Markup, html};
use serde::Deserialize;

use super::details::{self, account_link};
use super::{
    Console, Failed, ROWS, document, head, more, next_page, no_results, older_rows_archived,
    transfers,
};
use crate::shared::Shared;
use crate::text::{id, moment};

type Leg = (Transfer, TransferView);

/// A metadata pair to search for, and a position in the list.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Search {
    pub(super) field: String,
    pub(super) value: String,
    /// Lists transactions up to this time; 0 = all.
    pub(super) until: u64,
    pub(super) page: String,
}

impl Search {
    pub(super) fn metadata(&self) -> BTreeMap<String, String> {
        (!self.field.is_empty())
            .then(|| (self.field.clone(), self.value.clone()))
            .into_iter()
            .collect()
    }

    pub(super) fn more(&self, path: &str, until: u64, next: Option<String>) -> Markup {
        let query = [
            ("field", self.field.clone()),
            ("value", self.value.clone()),
            ("until", until.to_string()),
        ];
        more(path, &query.map(|(name, value)| (name, Some(value))), next)
    }
}

pub(super) fn leg(view: TransferView) -> Option<Leg> {
    let transfer =
        convert::transfer::stored_from_wire(view.transfer.as_ref()?, view.scale as u8).ok()?;
    Some((transfer, details::labelled(view)))
}

fn first_id(id: u128) -> u128 {
    id - id % LEGS_MAX as u128
}

/// The legs of a transaction are linked, and their ids and timestamps count up together. Some may be invisible.
fn continues((earlier, _): &Leg, (later, _): &Leg) -> bool {
    earlier.flags.contains(TransferFlags::LINKED)
        && first_id(earlier.id.0) == first_id(later.id.0)
        && later.id.0.wrapping_sub(earlier.id.0)
            == u128::from(later.timestamp.wrapping_sub(earlier.timestamp))
}

/// The visible legs of the transaction that has this transfer, in order.
pub(super) async fn legs_around(shared: &Shared, transfer: u128) -> Result<Vec<Leg>, Error> {
    let ids: Vec<_> = (0..LEGS_MAX as u128)
        .map(|number| id(first_id(transfer) + number))
        .collect();
    let billing = shared.client().billing();
    let (mut parts, mut legs, mut archived) = (vec![&ids[..]], Vec::new(), None);
    while let Some(part) = parts.pop() {
        match billing.transfers(part).await {
            Ok(views) => legs.extend(views.into_iter().flatten().filter_map(leg)),
            Err(error) if !error.is_archived() => return Err(error),
            // A neighbouring id can be that of an unrelated, archived transfer, which fails a whole lookup.
            Err(_) if part.len() > 1 => parts.extend(part.chunks(part.len().div_ceil(2)).rev()),
            Err(error) => archived = Some(error),
        }
    }
    let found = legs
        .chunk_by(continues)
        .find(|legs| legs.iter().any(|(leg, _)| leg.id.0 == transfer))
        .unwrap_or_default();
    if let Some(error) = archived {
        // The other legs of an old transfer, such as an open hold, may be the archived ones.
        let state = shared.client().archives().await?;
        let retained_since = state.archives.last().map_or(0, |archive| archive.until);
        if found
            .first()
            .is_none_or(|(leg, _)| leg.timestamp < retained_since)
        {
            return Err(error);
        }
    }
    Ok(found.to_vec())
}

/// One page of whole transactions, newest first.
pub(super) async fn table(shared: &Shared, search: &Search) -> Result<Markup, Error> {
    let request = |token: &str| ListTransfersRequest {
        filter: Some(TransferFilter {
            timestamp_max: search.until,
            ..Default::default()
        }),
        metadata: search.metadata(),
        page: Some(PageRequest {
            size: ROWS,
            token: token.to_owned(),
            reversed: true,
        }),
        ..Default::default()
    };
    let billing = shared.client().billing();
    let page = match billing.page(request(&search.page)).await {
        Err(error) if error.is_archived() => return Ok(older_rows_archived(&error)),
        page => page?,
    };
    let mut legs: Vec<_> = page.transfers.into_iter().rev().filter_map(leg).collect();
    let (mut until, mut next) = (search.until, next_page(page.next_page_token));
    // A page ends early where the retained history does.
    let mut archived = None;
    if let Some(token) = next.as_deref().filter(|_| legs.len() < ROWS as usize) {
        archived = billing
            .page(request(token))
            .await
            .err()
            .filter(Error::is_archived);
    }
    next.take_if(|_| archived.is_some());
    // The node's page may end within a transaction. Complete it, and continue before it.
    if next.is_some()
        && let Some(&(oldest, _)) = legs.first()
    {
        let mut earlier = legs_around(shared, oldest.id.0).await?;
        earlier.retain(|(leg, _)| leg.timestamp < oldest.timestamp);
        legs.splice(..0, earlier);
        until = legs[0].0.timestamp - 1;
        next = (until > 0).then(String::new);
    }
    Ok(html! {
        @if legs.is_empty() { @if archived.is_none() { (no_results(next.is_some())) } } @else {
            div.wide { table #transactions {
                (head(&["Time", "Key", "Description", "Amount", "Debits", "Credits", "Type"], &["Amount"]))
                @for legs in legs.chunk_by(continues).rev() { (rows(legs)) }
            } }
        }
        @if let Some(error) = &archived { (older_rows_archived(error)) }
        (search.more("/transactions", until, next))
    })
}

fn rows(legs: &[Leg]) -> Markup {
    html! { tbody { @for (number, (transfer, view)) in legs.iter().enumerate() { tr {
        @if number == 0 {
            td rowspan=(legs.len()) { a href={ "/transactions/" (id(transfer.id.0)) } { (moment(transfer.timestamp)) } }
            td.text rowspan=(legs.len()) { (view.key) }
            td.text rowspan=(legs.len()) { (view.description) }
        }
        td.number { (leg_amount(transfer, view)) }
        td.text { (account_link(transfer.debit_account_id, &view.debit_account_name)) }
        td.text { (account_link(transfer.credit_account_id, &view.credit_account_name)) }
        td { (transfers::kind(transfer, view)) }
    } } } }
}

pub(super) fn leg_amount(transfer: &Transfer, view: &TransferView) -> String {
    let amount = Decimal::of_units(transfer.amount, view.scale as u8);
    format!("{amount} {}", view.currency)
}

pub(crate) async fn list(
    Extension(shared): Console,
    Query(search): Query<Search>,
) -> Result<Markup, Failed> {
    let table = table(&shared, &search).await?;
    let contents = html! {
        @if !search.field.is_empty() { p.description { "With metadata " code { (search.field) "=" (search.value) } } }
        (table)
    };
    Ok(document("Transactions", &contents))
}
