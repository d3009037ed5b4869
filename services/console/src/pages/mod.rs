//! The pages, one file for each subject. Each is complete without scripts, and every link and form works from the keyboard.

mod account;
mod accounts;
mod backups;
mod book;
mod books;
mod budget;
mod cash;
mod chart;
mod cluster;
mod customer;
mod dates;
mod declines;
mod edges;
mod entry;
mod events;
mod failed;
mod filter;
mod finance;
mod find;
pub(super) mod layout;
mod links;
mod open_payouts;
mod parts;
mod payment;
mod payments;
mod payout;
mod payouts;
mod rails;
mod reports;
mod runs;
mod sheet;
mod streams;
mod transfer;
mod transfers;
mod treasury;
mod usage;
mod verdict;
mod wallet;

use std::sync::Arc;

use axum::extract::Path;
use axum::http::header;
use axum::middleware::from_fn;
use axum::response::{IntoResponse as _, Redirect, Response};
use axum::routing::get;
use axum::{Extension, Router};
use farthing_client::parse_id;

pub(super) use self::failed::Failed;
use crate::shared::Shared;
use crate::viewer::Viewer;

/// What every page gets.
type Console = Extension<Arc<Shared>>;

/// Rows of a page.
const ROWS: u32 = 50;
const NO_PAGE: Failed = Failed::NotFound("No page has this address.");

/// Each page needs the viewer's [`Shared`], which only a layer that has checked the viewer provides.
pub(super) fn router() -> Router {
    Router::new()
        .route("/", get(home))
        .route("/find", get(find::page))
        .route("/payments", get(payments::page))
        .route("/payments/{id}", get(payment::page))
        .route("/accounts", get(accounts::page))
        .route("/accounts/{id}", get(customer::page))
        .route("/accounts/{id}/{tab}", get(account::tab))
        .route("/payouts", get(payouts::page))
        .route("/payouts/open", get(open_payouts::page))
        .route("/payouts/cash", get(cash::page))
        .route("/payouts/{id}", get(payout::page))
        .route("/streams", get(streams::list))
        .route("/streams/{id}", get(streams::one))
        .route("/finance", get(finance::page))
        .route("/reports", get(reports::page))
        .route("/reports/{name}", get(books::page))
        .route("/runs", get(runs::list))
        .route("/runs/{id}", get(runs::one))
        .route("/transfers", get(transfers::page))
        .route("/transfers/{id}", get(transfer::page))
        .route("/treasury", get(treasury::page))
        .route("/rails", get(rails::page))
        .route("/cluster", get(cluster::page))
        .route("/events", get(events::page))
        .route("/edges", get(edges::page))
        .route("/backups", get(backups::page))
        .fallback(async || NO_PAGE)
        .layer(from_fn(layout::remember_address))
}

async fn home() -> Redirect {
    match Viewer::has(|viewer| viewer.may_read) {
        true => Redirect::to("/payments"),
        false => Redirect::to("/cluster"),
    }
}

fn id_of(text: &str) -> Result<u128, Failed> {
    let text = text.trim();
    let number = text.parse().ok().or_else(|| parse_id(text).ok());
    number.ok_or(Failed::NotFound("Invalid id: expected a UUID or a number."))
}

/// The billing calls end a list with an empty token.
fn next_page(token: String) -> Option<String> {
    (!token.is_empty()).then_some(token)
}

pub(super) async fn asset(Path(name): Path<String>) -> Response {
    let (kind, text) = match name.as_str() {
        "console.css" => (
            "text/css; charset=utf-8",
            include_str!("../../assets/console.css"),
        ),
        "console.js" => (
            "text/javascript; charset=utf-8",
            include_str!("../../assets/console.js"),
        ),
        "icon.svg" => ("image/svg+xml", include_str!("../../assets/icon.svg")),
        _ => return NO_PAGE.into_response(),
    };
    ([(header::CONTENT_TYPE, kind)], text).into_response()
}
