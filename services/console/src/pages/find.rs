//! The search box: an id, a name or part of one, an idempotency key, a bank's reference, or a metadata pair.

use std::collections::{BTreeMap, BTreeSet};
use std::future::ready;
use std::time::Duration;

use axum::Extension;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Redirect, Response};
use farthing_client::billing::{
    AccountView, Billing, ListAccountsRequest, ListTransfersRequest, PageRequest, PaymentView,
    TransferFilter,
};
use farthing_client::{Client, Error, parse_id};
use farthing_ledger::billing::{KEY_BYTES_MAX, METADATA_KEY_BYTES_MAX};
use farthing_rails::workflow::order_key_of;
use farthing_rails::workflow::schedule::Schedules;
use farthing_support::time::Zone;
use farthing_views::PayoutRun;
use futures::TryStreamExt as _;
use maud::{Markup, html};

use super::budget::{Budget, End, Rows};
use super::entry::{self, Entry};
use super::filter::Filter;
use super::layout::document;
use super::links::account_id;
use super::payment::{self, Located};
use super::payments::{Found, PAYMENTS, no_declines};
use super::transfers::{Leg, Newest};
use super::{Console, Failed, ROWS, account, accounts, id_of};
use crate::text::id;
use crate::viewer::Viewer;

/// No index covers the middle of a name, so that search scans.
const NAMES: Budget = Budget {
    time: Duration::from_secs(2),
    rows: ROWS as usize,
};

/// Everything that a text stands for.
#[derive(Default)]
struct Matches {
    accounts: Vec<AccountView>,
    entries: Vec<Entry>,
    /// Without `support`, only its key finds a client's own decline.
    decline: Option<PaymentView>,
    /// Why there may be further matches, if there may.
    omissions: Vec<Markup>,
    /// The searches that gave no result.
    failures: Vec<Markup>,
    /// What was searched.
    notes: Vec<Markup>,
}

/// Opens the only exact match, or else lists the matches.
pub(super) async fn page(Extension(shared): Console, filter: Filter) -> Result<Response, Failed> {
    let (billing, text) = (shared.client().billing(), filter.get("id"));
    if !(1..=1_024).contains(&text.len()) {
        return Err(Failed::Invalid("Search for 1 to 1,024 bytes."));
    }
    let mut matches = Matches::default();
    match account::find(&billing, text).await {
        Err(Failed::NotFound(_)) => {}
        found => matches.accounts.push(found?),
    }
    if let Ok(sought) = id_of(text) {
        match payment::locate(&billing, &id(sought)).await {
            Ok(Some(Located::Payment(payment))) => {
                matches.entries.push(Entry::of_payment(&payment))
            }
            Ok(Some(Located::Elsewhere(path))) if matches.accounts.is_empty() => {
                return Ok(Redirect::to(&path).into_response());
            }
            found => matches.tolerate(found),
        }
    }
    if text.len() <= KEY_BYTES_MAX {
        let client = Some(filter.get("client")).filter(|client| !client.is_empty());
        let mut found = matches.add_key(&billing, text, client).await;
        // As the CLI spells a key.
        if let Some(key) = text
            .strip_prefix("key:")
            .filter(|key| !key.is_empty() && matches.entries.is_empty())
        {
            found = matches.add_key(&billing, key, client).await;
        }
        matches.tolerate(found);
    }
    let pair = text
        .split_once('=')
        .filter(|(field, _)| (1..=METADATA_KEY_BYTES_MAX).contains(&field.len()));
    if let Some((field, value)) = pair {
        let found = matches.add_pair(&billing, field, value).await;
        matches.tolerate(found);
    }
    match (
        &matches.accounts[..],
        &matches.entries[..],
        &matches.decline,
    ) {
        ([], [], _) if pair.is_none() => match payout_path(shared.client(), text).await {
            Some(path) => return Ok(Redirect::to(&path).into_response()),
            None => matches.add_names(&billing, text).await?,
        },
        _ if !matches.is_complete() => {}
        ([], [_], Some(decline)) => {
            return Ok(payment::render(&billing, decline).await.into_response());
        }
        ([], [entry], None) => return Ok(Redirect::to(&entry.path).into_response()),
        ([view], [], _) => {
            return Ok(Redirect::to(&format!("/accounts/{}", account_id(view))).into_response());
        }
        _ => {}
    }
    Ok(matches.page(&filter))
}

impl Matches {
    /// One search can be denied or reach an archive while another finds a match.
    fn tolerate<T>(&mut self, result: Result<T, Error>) {
        self.failures
            .extend(result.err().map(|error| Failed::Client(error).message()));
    }

    fn is_complete(&self) -> bool {
        self.omissions.is_empty() && self.failures.is_empty()
    }

    async fn add_key(
        &mut self,
        billing: &Billing,
        key: &str,
        client: Option<&str>,
    ) -> Result<(), Error> {
        let (transactions, found) = tokio::try_join!(
            billing.find_by_key(key, client),
            billing.payments_by_key(key, client)
        )?;
        let legs = transactions
            .transactions
            .into_iter()
            .flat_map(|transaction| transaction.legs);
        let mut payouts = BTreeSet::new();
        for leg in legs.filter_map(Leg::of) {
            if leg.view.payout_id.is_empty() {
                self.entries
                    .extend(found.payments.is_empty().then(|| Entry::of_transfer(&leg)));
            } else if payouts.insert(leg.view.payout_id.clone()) {
                self.entries.push(Entry::of_payout(billing, &leg).await?);
            }
        }
        // A payout's first hold has the payout's id.
        for payment in found
            .payments
            .into_iter()
            .filter(|payment| !payouts.contains(&payment.id))
        {
            self.entries.push(Entry::of_payment(&payment));
            if payment.decline.is_some() {
                self.decline = Some(payment);
            }
        }
        self.notes
            .push(html! { p #searched .note { (found.searched) } });
        Ok(())
    }

    async fn add_pair(&mut self, billing: &Billing, field: &str, value: &str) -> Result<(), Error> {
        let metadata = BTreeMap::from([(field.to_owned(), value.to_owned())]);
        let accounts = ListAccountsRequest {
            metadata: metadata.clone(),
            page: Some(PageRequest {
                size: ROWS,
                ..Default::default()
            }),
            ..Default::default()
        };
        let transfers = ListTransfersRequest {
            metadata,
            ..Default::default()
        };
        let (accounts, payments) = tokio::try_join!(
            billing.page(accounts),
            Found::read(billing, &transfers, PAYMENTS, "")
        )?;
        let lists = [
            ("accounts", !accounts.next_page_token.is_empty()),
            ("payments", payments.next.is_some()),
        ];
        for (name, _) in lists.into_iter().filter(|(_, has_more)| *has_more) {
            let list =
                Filter::default().link(&format!("/{name}"), &[("field", field), ("value", value)]);
            self.omissions
                .push(html! { a href=(list) { "List all " (name) " with this pair" } });
        }
        self.accounts.extend(accounts.accounts);
        self.entries.extend(payments.entries);
        self.notes.push(no_declines());
        self.notes.extend(
            payments
                .archived
                .map(|error| super::failed::archived("Any older payments are archived.", &error)),
        );
        Ok(())
    }

    async fn add_names(&mut self, billing: &Billing, text: &str) -> Result<(), Error> {
        let found = named(billing, text).await?;
        self.accounts = found.rows;
        self.omissions.extend(match found.end {
            End::Complete => None,
            End::TooManyRows => Some(html! { "More accounts match. Type more of the name." }),
            End::OutOfTime => Some(
                html! { "Not every account was searched in time. Type the start of the name." },
            ),
        });
        Ok(())
    }

    fn page(&self, filter: &Filter) -> Response {
        let text = filter.get("id");
        let is_missing = self.accounts.is_empty() && self.entries.is_empty() && self.is_complete();
        let client = html! { input type="hidden" name="id" value=(text); (filter.input("Only the keys of", "client", "client/shop")) };
        let contents = html! {
            @if is_missing { p { "Nothing that your role may read has this name, key, id or metadata." } }
            @for failure in &self.failures { (failure) }
            @for omission in &self.omissions { p.banner.pending role="status" { (omission) } }
            @if !self.accounts.is_empty() { h2 { "Accounts" } (accounts::table(&self.accounts)) }
            @if !self.entries.is_empty() { h2 { "Payments" } (entry::table(&self.entries, Zone::UTC)) }
            @if !self.notes.is_empty() { h2 { "What was searched" } }
            @for note in &self.notes { (note) }
            (filter.form(&client, &[]))
        };
        let status = if is_missing {
            StatusCode::NOT_FOUND
        } else {
            StatusCode::OK
        };
        (status, document(&format!("Results for {text}"), &contents)).into_response()
    }
}

/// The payout run with this id, or the payout whose order has this id or bank reference.
async fn payout_path(client: &Client, text: &str) -> Option<String> {
    // A denied read would appear in the audit log.
    if Viewer::has(|viewer| viewer.may_see_runs)
        && let Ok(run) = Schedules::new(client).run(text).await
    {
        return Some(format!("/runs/{}", PayoutRun::from(run).id));
    }
    let reference =
        parse_id(text).map_or_else(|_| text.to_owned(), |order| format!("{order:032x}"));
    let request = ListTransfersRequest {
        filter: Some(TransferFilter {
            user_data_64: Some(order_key_of(&reference)?),
            ..Default::default()
        }),
        ..Default::default()
    };
    let found = Newest::read(&client.billing(), &request, ROWS, "")
        .await
        .ok()?;
    // Any client can choose a transfer's user data.
    let leg = found
        .legs
        .iter()
        .find(|leg| !leg.view.payout_id.is_empty())?;
    Some(format!("/payouts/{}", leg.view.payout_id))
}

/// The accounts whose name starts with the text, and those that have it anywhere in their name, label or description.
async fn named(billing: &Billing, text: &str) -> Result<Rows<AccountView>, Error> {
    let by_prefix = ListAccountsRequest {
        name_prefix: format!("{text}*"),
        page: Some(PageRequest {
            size: ROWS + 1,
            ..Default::default()
        }),
        ..Default::default()
    };
    let first = NAMES.read(billing.stream(by_prefix)).await?;
    if first.end != End::Complete {
        return Ok(first);
    }
    let lower = text.to_lowercase();
    let scan = billing.stream(ListAccountsRequest::default());
    let scan = scan.try_filter(move |view| {
        let mut texts = [&view.name, &view.label, &view.description].into_iter();
        ready(texts.any(|text| text.to_lowercase().contains(&lower)))
    });
    let Rows { rows, end } = NAMES.read(scan).await?;
    let key = |view: &AccountView| {
        let id = view.account.as_ref().map(|account| account.id.clone());
        (view.name.clone(), id)
    };
    let all = first.rows.into_iter().chain(rows);
    let unique: BTreeMap<_, _> = all.map(|view| (key(&view), view)).collect();
    Ok(Rows {
        rows: unique.into_values().collect(),
        end,
    })
}
