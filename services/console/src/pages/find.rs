//! The search box: an id, a name or part of one, an idempotency key, or a metadata pair.

use std::collections::BTreeMap;
use std::future::ready;
use std::time::Duration;

use axum::Extension;
use axum::extract::Query;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Redirect, Response};
use farthing_client::billing::{
    AccountView, Billing, FoundTransactions, ListAccountsRequest, PageRequest,
};
use farthing_client::{Error, TransferId};
use farthing_ledger::billing::{KEY_BYTES_MAX, METADATA_KEY_BYTES_MAX};
use futures::TryStreamExt as _;
use maud::{Markup, html};
use serde::Deserialize;

use super::details;
use super::sheet::{Budget, End, Rows};
use super::transactions::Search;
use super::{Console, Failed, ROWS, document, payment, search, section, transaction};
use crate::shared::Shared;
use crate::text::{account_path, id};

/// No index covers the middle of a name, so that search scans.
const NAMES: Budget = Budget {
    time: Duration::from_secs(2),
    rows: ROWS as usize,
};

#[derive(Deserialize)]
pub(crate) struct Sought {
    id: String,
    /// Whose idempotency key; empty = all that the viewer may search.
    #[serde(default)]
    client: String,
}

/// Redirects to whatever has this id or name, or else lists the matches.
pub(crate) async fn page(
    Extension(shared): Console,
    Query(sought): Query<Sought>,
) -> Result<Response, Failed> {
    let (text, client) = (sought.id.trim(), sought.client.trim());
    if !(1..=1_024).contains(&text.len()) {
        return Err(Failed::Invalid("Search for 1 to 1,024 bytes."));
    }
    if client.is_empty()
        && let Some(path) = exact(&shared, text).await?
    {
        return Ok(Redirect::to(&path).into_response());
    }
    let billing = shared.client().billing();
    let keyed = match text.len() <= KEY_BYTES_MAX {
        true => {
            let client = Some(client).filter(|client| !client.is_empty());
            billing.find_by_key(text, client).await
        }
        false => Ok(FoundTransactions::default()),
    };
    let has_no_key = keyed
        .as_ref()
        .is_ok_and(|found| found.transactions.is_empty());
    let pair = text
        .split_once('=')
        .filter(|(field, _)| (1..=METADATA_KEY_BYTES_MAX).contains(&field.len()));
    let (others, has_no_others) = match pair {
        Some((field, value)) => {
            let search = Search {
                field: field.to_owned(),
                value: value.to_owned(),
                ..Search::default()
            };
            (section(search::results(&shared, &search).await), false)
        }
        None => {
            let found = named(&billing, text).await?;
            let is_empty = found.rows.is_empty() && found.end == End::Complete;
            (names(&found), is_empty)
        }
    };
    let is_missing = has_no_key && has_no_others;
    let found = match keyed {
        Ok(found) => Ok(keys(&billing, &found).await),
        Err(error) => Err(error),
    };
    let keys = html! {
        h2 { "Idempotency key" }
        (section(found))
        form.filter action="/find" {
            input type="hidden" name="id" value=(text);
            label { "Only the keys of " input name="client" size="14" placeholder="client/shop" value=(client); }
            button { "Look up" }
        }
    };
    let contents = html! {
        @if is_missing { p { "Nothing has this name, id or key among what your role may read." } }
        @if has_no_key { (others) (keys) } @else { (keys) (others) }
    };
    let status = match is_missing {
        true => StatusCode::NOT_FOUND,
        false => StatusCode::OK,
    };
    Ok((status, document(&format!("Results for {text}"), &contents)).into_response())
}

/// The page of the account, payout, transfer or declined transaction with this id or name.
async fn exact(shared: &Shared, text: &str) -> Result<Option<String>, Failed> {
    let (client, billing) = (shared.client(), shared.client().billing());
    let sought = match details::resolve(client, text).await {
        Err(Failed::NotFound(_)) => return Ok(None),
        found => found?,
    };
    let accounts = client.lookup_accounts(&[sought]).await?;
    if accounts.iter().any(Option::is_some) {
        return Ok(Some(account_path(sought)));
    }
    // A payout's first hold has the payout's id, and says less. A viewer who may not see payouts gets the hold.
    let reference = id(sought.0);
    if let Ok(Some(_)) = billing.find_payout(&reference).await {
        return Ok(Some(payment::path(sought.0)));
    }
    if let Ok(Some(_)) = payment::find(shared, sought.0).await {
        return Ok(Some(payment::path(sought.0)));
    }
    let transaction = billing.find_transaction(&reference).await?;
    if transaction.is_some_and(|found| found.legs.len() != 1 || !found.key.is_empty()) {
        return Ok(Some(format!("/transactions/{reference}")));
    }
    let transfers = client.lookup_transfers(&[TransferId(sought.0)]).await?;
    let is_transfer = transfers.iter().any(Option::is_some);
    Ok(is_transfer.then(|| format!("/transfers/{reference}")))
}

async fn keys(billing: &Billing, found: &FoundTransactions) -> Markup {
    let mut shown = Vec::new();
    for view in &found.transactions {
        shown.push((&view.id, transaction::contents(billing, view).await));
    }
    html! {
        p #searched {
            @if found.transactions.is_empty() { "No transaction with this key was found. " }
            (found.searched)
        }
        @for (id, contents) in shown {
            h3 { a href={ "/transactions/" (id) } { "Transaction " (id) } }
            (contents)
        }
    }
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

fn names(found: &Rows<AccountView>) -> Markup {
    html! {
        @if !found.rows.is_empty() || found.end != End::Complete { h2 { "Accounts" } }
        @match found.end {
            End::Complete => {},
            End::TooManyRows => p.banner role="status" { "More accounts match. Type more of the name." },
            End::OutOfTime => p.banner role="status" { "Not every account was searched in time. Type the start of the name." },
        }
        @if !found.rows.is_empty() { (search::accounts_table(&found.rows)) }
    }
}
