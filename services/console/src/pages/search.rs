//! Accounts and transactions with a metadata pair.

use axum::Extension;
use axum::extract::Query;
use farthing_client::Error;
use farthing_client::billing::{AccountView, ListAccountsRequest, PageRequest};
use maud::{Markup, html};

use super::details::amount;
use super::transactions::{self, Search};
use super::{Console, Failed, ROWS, address, document, head, next_page, no_results};
use crate::shared::Shared;

/// The parameter is not called `key`, which is the console's access key.
pub(super) fn path(field: &str, value: &str) -> String {
    address("/search", [("field", field), ("value", value)])
}

/// Later pages continue the accounts. Transactions continue in their own list.
pub(crate) async fn page(
    Extension(shared): Console,
    Query(search): Query<Search>,
) -> Result<Markup, Failed> {
    Ok(document("Search", &results(&shared, &search).await?))
}

/// The form, and what it has found.
pub(super) async fn results(shared: &Shared, search: &Search) -> Result<Markup, Error> {
    let (mut found_accounts, mut found_transactions) = (None, None);
    if !search.field.is_empty() {
        found_accounts = Some(accounts(shared, search).await?);
        if search.page.is_empty() {
            found_transactions = Some(transactions::table(shared, search).await?);
        }
    }
    Ok(html! {
        @if search.field.is_empty() { p { "Search by metadata here. The box at the top also finds ids, idempotency keys and parts of names." } }
        form.filter action="/search" {
            label { "Metadata key " input name="field" value=(search.field) required; }
            label { "Exact value " input name="value" value=(search.value); }
            button { "Search" }
        }
        @if let Some(table) = found_accounts { h2 { "Accounts" } (table) }
        @if let Some(table) = found_transactions { h2 { "Transactions" } (table) }
    })
}

async fn accounts(shared: &Shared, search: &Search) -> Result<Markup, Error> {
    let request = ListAccountsRequest {
        metadata: search.metadata(),
        page: Some(PageRequest {
            size: ROWS,
            token: search.page.clone(),
            reversed: false,
        }),
        ..Default::default()
    };
    let page = shared.client().billing().page(request).await?;
    let next = next_page(page.next_page_token);
    Ok(html! {
        @if page.accounts.is_empty() { (no_results(next.is_some())) } @else { (accounts_table(&page.accounts)) }
        (search.more("/search", 0, next))
    })
}

pub(super) fn accounts_table(accounts: &[AccountView]) -> Markup {
    html! { div.wide { table #accounts {
        (head(&["Account", "Balance", "Available", "Description"], &["Balance", "Available"]))
        tbody { @for view in accounts { tr {
            @let id = view.account.as_ref().map_or("", |account| &account.id);
            @let name = [view.name.as_str(), &view.label].into_iter().find(|name| !name.is_empty());
            td.text { a href={ "/accounts/" (id) } { (name.unwrap_or(id)) } }
            @for figure in [&view.balance, &view.available] { td.number { (amount(figure, view.scale, &view.currency)) } }
            td.text { (view.description) }
        } } }
    } } }
}
