//! The list of accounts.

use axum::Extension;
use axum::response::Response;
use farthing_client::billing::{
    AccountFilter, AccountView, Billing, ListAccountsRequest, PageRequest,
};
use maud::{Markup, html};

use super::account::is_wallet;
use super::failed::with_form;
use super::filter::Filter;
use super::layout::document;
use super::links::{account_id, account_link, account_name};
use super::parts::{badge, head, no_results};
use super::{Console, Failed, ROWS, next_page};
use crate::text::scaled;

pub(super) async fn page(Extension(shared): Console, filter: Filter) -> Response {
    let fields =
        html! { (filter.input("Name starts with", "name", "users:")) (filter.metadata_fields()) };
    let form = filter.form(
        &fields,
        &[
            filter.rare("Ledger", "ledger", ""),
            filter.rare("Code", "code", ""),
        ],
    );
    let results = list(&shared.client().billing(), &filter).await;
    with_form(results, |results| {
        document("Accounts", &html! { (form) (results) })
    })
}

async fn list(billing: &Billing, filter: &Filter) -> Result<Markup, Failed> {
    let request = ListAccountsRequest {
        filter: Some(AccountFilter {
            ledger: filter.ledger()?,
            code: filter.code()?,
            ..Default::default()
        }),
        name_prefix: match filter.get("name") {
            "" => String::new(),
            start => format!("{start}*"),
        },
        metadata: filter.metadata(),
        page: Some(PageRequest {
            size: ROWS,
            token: filter.get("page").to_owned(),
            reversed: false,
        }),
        ..Default::default()
    };
    let page = billing.page(request).await?;
    let next = next_page(page.next_page_token);
    Ok(html! {
        @if page.accounts.is_empty() { (no_results(next.is_some())) } @else { (table(&page.accounts)) }
        (filter.more(next))
    })
}

pub(super) fn table(accounts: &[AccountView]) -> Markup {
    html! { div.wide tabindex="0" { table #accounts {
        (head(&["Account", "Balance", "Available", "Type", "Description"], &["Balance", "Available"]))
        tbody { @for view in accounts { tr {
            td.text { (account_link(account_id(view), account_name(view))) }
            td.number { (scaled(&view.balance, view.scale, &view.currency)) }
            td.number { @if is_wallet(view) { (scaled(&view.available, view.scale, &view.currency)) } }
            td { @if is_wallet(view) { "Wallet" } @else { "Account" } @if view.state != "open" { " " (badge(&view.state)) } }
            td.text { (view.description) }
        } } }
    } } }
}
