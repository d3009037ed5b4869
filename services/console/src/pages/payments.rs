//! Payments, newest first.
//!
//! The nodes list transfers. A list takes the first transfer of each payment that its filter selects, and looks that payment up.

use std::collections::BTreeSet;
use std::time::Instant;

use axum::Extension;
use axum::response::Response;
use farthing_client::Error;
use farthing_client::billing::{Billing, LegKind, ListTransfersRequest};
use farthing_support::time::Zone;
use futures::future::try_join_all;
use maud::{Markup, html};

use super::budget::Budget;
use super::dates::{Dates, Unset, range_fields, ranges};
use super::entry::{self, Entry};
use super::failed::with_form;
use super::filter::Filter;
use super::layout::document;
use super::links::first_of;
use super::transfers::{Leg, Newest, ending};
use super::{Console, Failed};

/// Each takes a lookup.
pub(super) const PAYMENTS: usize = 25;
/// A metered call is a hold, a settlement and perhaps a share.
const TRANSFERS_PER_PAYMENT: usize = 4;
/// After the first read, which a batch of settlements can fill without the start of any payment.
const LATER_READ_SIZE: u32 = 1_000;

/// One page of payments.
#[derive(Default)]
pub(super) struct Found {
    pub(super) entries: Vec<Entry>,
    pub(super) next: Option<Position>,
    pub(super) archived: Option<Error>,
}

/// Where a list continues.
pub(super) enum Position {
    /// With the transfers before this time, in ns.
    Before(u64),
    /// With this page of the same request.
    Page(String),
}

impl Found {
    pub(super) async fn read(
        billing: &Billing,
        request: &ListTransfersRequest,
        size: usize,
        token: &str,
    ) -> Result<Self, Error> {
        let (mut found, mut firsts, mut token) = (Self::default(), Vec::new(), token.to_owned());
        let (started, mut read_size) = (Instant::now(), (size * TRANSFERS_PER_PAYMENT) as u32);
        while started.elapsed() < Budget::SECTION.time {
            let page = Newest::read(billing, request, read_size, &token).await?;
            firsts.extend(first_legs(billing, request, page.legs).await?);
            (found.next, found.archived) = (page.next.clone().map(Position::Page), page.archived);
            match page.next {
                Some(next) if firsts.len() < size => (token, read_size) = (next, LATER_READ_SIZE),
                _ => break,
            }
        }
        if firsts.len() > size {
            firsts.truncate(size);
            found.next = firsts
                .last()
                .map(|leg| Position::Before(leg.transfer.timestamp));
            found.archived = None;
        }
        let entries = try_join_all(firsts.iter().map(|leg| Entry::read(billing, leg))).await?;
        let mut paths = BTreeSet::new();
        found.entries = entries.into_iter().flatten().collect();
        found
            .entries
            .retain(|entry| paths.insert(entry.path.clone()));
        Ok(found)
    }

    pub(super) fn table(&self, zone: Zone) -> Markup {
        html! {
            (entry::table(&self.entries, zone))
            (ending(self.entries.is_empty(), self.next.is_some(), self.archived.as_ref()))
        }
    }
}

/// The transfer that this one settles, voids, refunds or is a share of; empty if there is none.
fn parent(leg: &Leg) -> &str {
    first_of(&[&leg.view.share_of, &leg.view.original_id])
}

/// Leaves out the transfers whose payment is listed for an earlier one, and the holds that Farthing uses for other purposes.
async fn first_legs(
    billing: &Billing,
    request: &ListTransfersRequest,
    mut legs: Vec<Leg>,
) -> Result<Vec<Leg>, Error> {
    legs.retain(|leg| match leg.view.payout_id.as_str() {
        "" => {
            leg.view.label.is_empty() || !matches!(leg.view.kind(), LegKind::Hold | LegKind::Void)
        }
        payout => payout == leg.id(),
    });
    let mut selected: BTreeSet<String> = legs.iter().map(Leg::id).collect();
    let unknown = legs
        .iter()
        .map(parent)
        .filter(|id| !id.is_empty() && !selected.contains(*id));
    let unknown = Vec::from_iter(unknown);
    if !unknown.is_empty() {
        let parents = match billing.transfers(&unknown).await {
            Err(error) if error.is_archived() => Vec::new(),
            found => found?,
        };
        let account = request
            .filter
            .as_ref()
            .map_or("", |filter| &filter.account_id);
        for view in parents.into_iter().flatten() {
            let Some(transfer) = view.transfer else {
                continue;
            };
            let has_pairs = request
                .metadata
                .iter()
                .all(|(key, value)| view.metadata.get(key) == Some(value));
            if has_pairs
                && ["", &transfer.debit_account_id, &transfer.credit_account_id].contains(&account)
            {
                selected.insert(transfer.id);
            }
        }
    }
    legs.retain(|leg| !selected.contains(parent(leg)));
    Ok(legs)
}

pub(super) async fn page(Extension(shared): Console, filter: Filter) -> Response {
    let results = list(&shared.client().billing(), "", &filter).await;
    with_form(results, |results| {
        document(
            "Payments",
            &html! { (form(&filter, shared.now(), false)) (results) },
        )
    })
}

pub(super) fn form(filter: &Filter, now: u64, has_account: bool) -> Markup {
    let mut rare = vec![
        filter.rare("Metadata key", "field", ""),
        filter.rare("Exact value", "value", ""),
    ];
    rare.extend(has_account.then(|| filter.rare("Spender", "spender", "")));
    html! { (ranges(filter, now, Unset::AllTime)) (filter.form(&range_fields(filter), &rare)) }
}

/// `account` is an id, or empty for all accounts.
pub(super) async fn list(
    billing: &Billing,
    account: &str,
    filter: &Filter,
) -> Result<Markup, Failed> {
    let dates = Dates::of(filter)?;
    let mut transfers = dates.transfers(account);
    if let before @ 2.. = filter.number::<u64>("before", "This link to a later page is damaged.")? {
        transfers.timestamp_max = before - 1;
    }
    let request = ListTransfersRequest {
        filter: Some(transfers),
        metadata: filter.metadata(),
        spender: filter.get("spender").to_owned(),
        ..Default::default()
    };
    let found = Found::read(billing, &request, PAYMENTS, filter.get("page")).await?;
    let next = found.next.as_ref().map(|position| match position {
        Position::Before(time) => filter.link("", &[("before", &time.to_string())]),
        Position::Page(token) => {
            filter.link("", &[("before", filter.get("before")), ("page", token)])
        }
    });
    Ok(html! {
        (found.table(dates.zone))
        @if let Some(next) = next { p { a rel="next" href=(next) { "Next page" } } }
        @if filter.has("field") { (no_declines()) }
    })
}

/// Why a search by metadata lists no declines.
pub(super) fn no_declines() -> Markup {
    html! { p.note { "A decline does not store its metadata. Find it by its key, or on the page of the paying account." } }
}
