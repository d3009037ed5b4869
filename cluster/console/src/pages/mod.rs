//! The pages, one file for each subject. Each is whole without scripts, and every link and form works from the keyboard.

pub(super) mod accounts;
pub(super) mod backups;
mod cash;
mod details;
pub(super) mod edges;
pub(super) mod events;
pub(super) mod overview;
pub(super) mod payment;
pub(super) mod payments;
pub(super) mod rails;
pub(super) mod reports;
pub(super) mod search;
pub(super) mod streams;
pub(super) mod transactions;
pub(super) mod transfers;
pub(super) mod treasury;
mod wallet;

use std::sync::Arc;

use axum::extract::{Path, Query, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Redirect, Response};
use farthing_client::{AccountId, Error, Reason, TransferId, parse_id};
use farthing_ledger::billing::KEY_BYTES_MAX;
use maud::{DOCTYPE, Markup, html};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;

use super::shared::Shared;
use super::text;

/// What every page gets.
pub(super) type Console = State<Arc<Shared>>;

/// Rows of a page.
const ROWS: u32 = 50;

/// A page that could not be made.
pub(super) enum Failed {
    /// There is no such thing.
    NotFound(&'static str),
    /// A form has a value that cannot be used.
    Invalid(&'static str),
    /// The cluster did not answer, or refused.
    Client(Error),
}

impl From<Error> for Failed {
    fn from(error: Error) -> Self {
        Self::Client(error)
    }
}

impl IntoResponse for Failed {
    fn into_response(self) -> Response {
        let (status, title, why) = match self {
            Self::NotFound(what) => (StatusCode::NOT_FOUND, "Not found", what.to_owned()),
            Self::Client(error) if error.reason() == Some(Reason::PermissionDenied) => (
                StatusCode::FORBIDDEN,
                "Permission denied",
                error.to_string(),
            ),
            Self::Invalid(why) => (StatusCode::BAD_REQUEST, "Invalid request", why.to_owned()),
            Self::Client(error)
                if error.reason() == Some(Reason::InvalidField)
                    || matches!(error, Error::InvalidRequest { .. }) =>
            {
                (
                    StatusCode::BAD_REQUEST,
                    "Invalid request",
                    error.to_string(),
                )
            }
            Self::Client(error) => (StatusCode::BAD_GATEWAY, "Unavailable", error.to_string()),
        };
        (status, document(title, &html! { p { (why) } })).into_response()
    }
}

/// A page around its contents.
pub(super) fn document(title: &str, contents: &Markup) -> Markup {
    html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                title { (title) " - Farthing" }
                link rel="icon" href="/assets/icon.svg";
                link rel="stylesheet" href="/assets/uPlot.min.css";
                link rel="stylesheet" href="/assets/console.css";
                script src="/assets/uPlot.iife.min.js" defer {}
                script src="/assets/console.js" defer {}
            }
            body {
                a.skip href="#contents" { "Skip to content" }
                header {
                    nav aria-label="Pages" {
                        a href="/" { "Cluster" }
                        a href="/accounts" { "Accounts" }
                        a href="/transactions" { "Transactions" }
                        a href="/transfers" { "Transfers" }
                        a href="/streams" { "Streams" }
                        a href="/reports" { "Reports" }
                        a href="/search" { "Search" }
                        a href="/payments" { "Payouts" }
                        a href="/treasury" { "Treasury" }
                        a href="/rails" { "Rails" }
                        a href="/events" { "Events" }
                        a href="/edges" { "Edges" }
                        a href="/backups" { "Backups" }
                    }
                    form action="/find" role="search" {
                        input type="search" name="id" placeholder="name, id or key"
                            aria-label="Account name, id, idempotency key or metadata pair" required;
                        button { "Find" }
                    }
                }
                main #contents { h1 { (title) } (contents) }
            }
        }
    }
}

/// The link to the next page of a list; `query` says what is asked for.
fn more(path: &str, query: &[(&str, Option<String>)], next: Option<String>) -> Markup {
    let Some(next) = next else {
        return html! {};
    };
    let given = query
        .iter()
        .filter_map(|(name, value)| Some((*name, value.clone()?)));
    html! { p { a rel="next" href=(address(path, given.chain([("page", next)]))) { "More" } } }
}

/// A path with an escaped query.
fn address<'a>(path: &str, query: impl IntoIterator<Item = (&'a str, impl AsRef<str>)>) -> String {
    let pairs: Vec<String> = query
        .into_iter()
        .map(|(name, value)| {
            format!(
                "{name}={}",
                utf8_percent_encode(value.as_ref(), NON_ALPHANUMERIC)
            )
        })
        .collect();
    format!("{path}?{}", pairs.join("&"))
}

/// The billing calls end a list with an empty token.
fn next_page(token: String) -> Option<String> {
    (!token.is_empty()).then_some(token)
}

/// What an empty page says. The nodes bound the work of one page, so more may follow.
fn no_results(has_more: bool) -> Markup {
    html! { p { @if has_more { "Nothing on this page; the list continues." } @else { "No results." } } }
}

/// The header of a table. Columns of numbers are aligned like their cells.
fn head(names: &[&str], numbers: &[&str]) -> Markup {
    html! { thead { tr { @for name in names { th.number[numbers.contains(name)] scope="col" { (name) } } } } }
}

/// What a list is narrowed to, and its page. Fields of a form come empty when nothing is typed.
#[derive(Deserialize)]
pub(super) struct Asked {
    ledger: Option<String>,
    code: Option<String>,
    #[serde(default)]
    page: String,
}

impl Asked {
    fn ledger(&self) -> Option<u32> {
        self.ledger.as_ref()?.trim().parse().ok()
    }

    fn code(&self) -> Option<u16> {
        self.code.as_ref()?.trim().parse().ok()
    }

    fn form(&self) -> Markup {
        html! {
            form.filter {
                label { "Ledger " input type="number" name="ledger" min="1" value=[self.ledger()]; }
                label { "Code " input type="number" name="code" min="1" value=[self.code()]; }
                button { "Show" }
            }
        }
    }

    fn more(&self, path: &str, next: Option<String>) -> Markup {
        let ledger = self.ledger().map(|ledger| ledger.to_string());
        let code = self.code().map(|code| code.to_string());
        more(path, &[("ledger", ledger), ("code", code)], next)
    }
}

#[derive(Deserialize)]
pub(super) struct Sought {
    id: String,
}

/// Leads to whatever has this id, name or idempotency key, or to the search for a metadata pair.
pub(super) async fn find(
    State(shared): Console,
    Query(sought): Query<Sought>,
) -> Result<Redirect, Failed> {
    let text = sought.id.trim();
    match find_by_id(&shared, text).await {
        Err(Failed::NotFound(_)) => {}
        found => return found,
    }
    if (1..=KEY_BYTES_MAX).contains(&text.len()) {
        let found = details::if_supported(shared.client().billing().transaction(text).await)?;
        if let Some(result) = found {
            let first = result.transfer_ids.first().ok_or(Failed::NotFound(
                "The transaction with this key was declined and booked nothing.",
            ))?;
            return Ok(Redirect::to(&format!("/transactions/{first}")));
        }
    }
    let (field, value) = text.split_once('=').ok_or(Failed::NotFound("Nothing has this name, id or key. The console finds only the keys that its own identity sent."))?;
    Ok(Redirect::to(&search::path(field, value)))
}

async fn find_by_id(shared: &Shared, text: &str) -> Result<Redirect, Failed> {
    let id = details::resolve(shared.client(), text).await?.0;
    let accounts = shared.client().lookup_accounts(&[AccountId(id)]).await?;
    if accounts.first().is_some_and(Option::is_some) {
        return Ok(Redirect::to(&text::account_path(AccountId(id))));
    }
    // The transfer that first keeps a payment's money has the payment's id, and tells less. Who may not see payments may see transfers.
    if let Ok(Some(_)) = payment::find(shared, id).await {
        return Ok(Redirect::to(&payment::path(id)));
    }
    let transfers = shared.client().lookup_transfers(&[TransferId(id)]).await?;
    match transfers.first() {
        Some(Some(_)) => Ok(Redirect::to(&format!("/transfers/{}", text::id(id)))),
        _ => Err(Failed::NotFound(
            "No account, transfer or payout has this id.",
        )),
    }
}

fn id_of(text: &str) -> Result<u128, Failed> {
    let text = text.trim();
    let number = text.parse().ok().or_else(|| parse_id(text).ok());
    number.ok_or(Failed::NotFound("Invalid id: expected a UUID or a number."))
}

/// What the pages are drawn with.
pub(super) async fn asset(Path(name): Path<String>) -> Response {
    const SCRIPT: &str = "text/javascript; charset=utf-8";
    const STYLE: &str = "text/css; charset=utf-8";
    let (kind, text) = match name.as_str() {
        "console.css" => (STYLE, include_str!("../../assets/console.css")),
        "console.js" => (SCRIPT, include_str!("../../assets/console.js")),
        "icon.svg" => ("image/svg+xml", include_str!("../../assets/icon.svg")),
        "uPlot.min.css" => (STYLE, include_str!("../../assets/uPlot.min.css")),
        "uPlot.iife.min.js" => (SCRIPT, include_str!("../../assets/uPlot.iife.min.js")),
        _ => return StatusCode::NOT_FOUND.into_response(),
    };
    ([(header::CONTENT_TYPE, kind)], text).into_response()
}
