//! What a wallet spent under one label.

use axum::Extension;
use axum::extract::Query;
use farthing_client::TransferFilter;
use farthing_support::time::Zone;
use maud::{Markup, html};
use serde::Deserialize;

use super::details::{self, Names};
use super::transfers::Newest;
use super::{Console, Failed, address, document, more, no_results};
use crate::text::id;

const PATH: &str = "/spending";

#[derive(Deserialize)]
pub(crate) struct Search {
    account: String,
    spender: String,
    #[serde(default)]
    page: String,
}

/// A link to the wallet's transfers under this label.
pub(super) fn link(wallet: &str, label: &str) -> Markup {
    html! { a href=(address(PATH, [("account", wallet), ("spender", label)])) { (label) } }
}

/// Newest first.
pub(crate) async fn page(
    Extension(shared): Console,
    Query(search): Query<Search>,
) -> Result<Markup, Failed> {
    let spender = search.spender.trim();
    if spender.is_empty() {
        return Err(Failed::Invalid("A spender's label is required."));
    }
    let wallet = details::resolve(shared.client(), &search.account).await?;
    let filter = TransferFilter {
        account_id: Some(wallet),
        ..TransferFilter::default()
    };
    let found = Newest::spent_under(&shared, &filter, spender, &search.page).await?;
    let ledger = found.rows.first().map(|(transfer, _)| transfer.ledger);
    let ledgers = shared.ledgers(ledger).await?;
    let names = Names::read(&shared, [wallet].into()).await?;
    let query = [
        ("account", Some(id(wallet.0))),
        ("spender", Some(spender.to_owned())),
    ];
    Ok(document(
        "Transfers by spender",
        &html! {
            p { "What " (names.link(wallet)) " spent under one label, newest first." }
            form.filter {
                input type="hidden" name="account" value=(id(wallet.0));
                label { "Spender " input name="spender" value=(spender) required; }
                button { "Show" }
            }
            @if found.rows.is_empty() && found.next.is_some() { (no_results(true)) }
            @else { (found.table(&ledgers, Some(wallet), Zone::UTC)) }
            (more(PATH, &query, found.next.clone()))
        },
    ))
}
