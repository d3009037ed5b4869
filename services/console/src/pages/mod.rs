//! The pages, one file for each subject. Each is whole without scripts, and every link and form works from the keyboard.

pub(super) mod accounts;
pub(super) mod backups;
pub(super) mod books;
mod cash;
mod charges;
mod chart;
pub(super) mod customer;
mod dates;
mod details;
pub(super) mod edges;
pub(super) mod events;
pub(super) mod find;
pub(super) mod layout;
pub(super) mod overview;
pub(super) mod payment;
pub(super) mod payments;
mod payouts;
pub(super) mod rails;
pub(super) mod reports;
pub(super) mod search;
mod sheet;
pub(super) mod spending;
pub(super) mod streams;
pub(super) mod transaction;
pub(super) mod transactions;
pub(super) mod transfers;
pub(super) mod treasury;
mod usage;
mod wallet;

use std::sync::Arc;

use axum::Extension;
use axum::extract::Path;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use farthing_client::{Error, Reason, parse_id};
use maud::{Markup, html};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;

use self::dates::Dates;
use self::layout::document;
use super::shared::Shared;

/// What every page gets.
pub(super) type Console = Extension<Arc<Shared>>;

/// Rows of a page.
const ROWS: u32 = 50;

/// A page that could not be made.
pub(super) enum Failed {
    /// There is no such thing.
    NotFound(&'static str),
    /// A form has a value that cannot be used.
    Invalid(&'static str),
    /// An export would be incomplete.
    TooLarge,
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
            Self::Client(error) if error.is_archived() => {
                (StatusCode::GONE, "Archived", error.to_string())
            }
            Self::TooLarge => (
                StatusCode::UNPROCESSABLE_ENTITY,
                "Export too large",
                "The export has too many rows or takes too long, so no file was made. Choose fewer days, or use the command line, which has no such limit.".to_owned(),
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

/// A part of a page, or why it is missing.
fn section(contents: Result<Markup, Error>) -> Markup {
    contents.unwrap_or_else(|error| match error.reason() {
        Some(Reason::PermissionDenied) => {
            html! { p.withheld { "Your role may not read this. " small { (error) } } }
        }
        Some(Reason::Archived) => {
            archived("This needs archived history. Choose later days.", &error)
        }
        _ => html! { p.alarm { "This section is unavailable: " (error) } },
    })
}

/// Says what is missing. The node's message names the archive, and where the retained history starts.
fn archived(what: &str, error: &Error) -> Markup {
    let what = match error {
        Error::Archived(refused) if refused.violations.iter().any(|it| it.field == "until") => {
            "This needs history after the end of this archive."
        }
        _ => what,
    };
    html! { p.banner.archived role="status" { (what) " " small { (error) } } }
}

/// The end of a newest-first list whose retained rows have been shown.
fn older_rows_archived(error: &Error) -> Markup {
    archived("Any older rows are archived.", error)
}

/// A labelled choice of a form.
fn select(label: &str, name: &str, options: &[&str], chosen: &str) -> Markup {
    html! { label { (label) " " select name=(name) { @for text in options { option selected[*text == chosen] { (text) } } } } }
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
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Asked {
    ledger: Option<String>,
    code: Option<String>,
    since: String,
    until: String,
    zone: String,
    page: String,
}

impl Asked {
    fn ledger(&self) -> Option<u32> {
        self.ledger.as_ref()?.trim().parse().ok()
    }

    fn code(&self) -> Option<u16> {
        self.code.as_ref()?.trim().parse().ok()
    }

    fn dates(&self) -> Result<Dates, Failed> {
        Dates::parse(&self.since, &self.until, &self.zone)
    }

    fn form(&self, dates: &Dates) -> Markup {
        html! {
            form.filter {
                (dates.range_fields())
                label { "Ledger " input type="number" name="ledger" min="1" value=[self.ledger()]; }
                label { "Code " input type="number" name="code" min="1" value=[self.code()]; }
                button { "Show" }
            }
        }
    }

    fn more(&self, path: &str, next: Option<String>) -> Markup {
        let ledger = self.ledger().map(|ledger| ledger.to_string());
        let code = self.code().map(|code| code.to_string());
        let given = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
        let query = [
            ("ledger", ledger),
            ("code", code),
            ("since", given(&self.since)),
            ("until", given(&self.until)),
            ("zone", given(&self.zone)),
        ];
        more(path, &query, next)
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
