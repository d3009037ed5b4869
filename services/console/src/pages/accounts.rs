//! Accounts, and one of them with what happened to it.

use std::collections::BTreeMap;

use axum::Extension;
use axum::extract::{Path, Query};
use farthing_client::billing::{ListStatementRequest, PageRequest};
use farthing_client::queries::QueryOptions;
use farthing_client::{Account, AccountFilter, AccountFlags, Ledger, TransferFilter, convert};
use farthing_ledger::billing::STREAM_CODE;
use maud::{Markup, html};
use serde::Deserialize;

use super::super::text::{account_path, id, moment_in, money};
use super::customer::{Customer, Form};
use super::details::{self, account_link, amount};
use super::transfers::Newest;
use super::{Asked, Console, Failed, ROWS, document, head, more, section};

/// Changes drawn on an account's page.
const CHANGES: u32 = 1_000;

const COLUMNS: [&str; 10] = [
    "Account",
    "Balance",
    "Available",
    "Description",
    "Ledger",
    "Code",
    "Debits",
    "Credits",
    "Held",
    "Incoming holds",
];

/// Accounts in the order in which they were created.
pub(in super::super) async fn list(
    Extension(shared): Console,
    Query(asked): Query<Asked>,
) -> Result<Markup, Failed> {
    let dates = asked.dates()?;
    let filter = AccountFilter {
        timestamp_min: dates.start(),
        timestamp_max: dates.end(),
        ledger: asked.ledger(),
        code: asked.code(),
        ..AccountFilter::default()
    };
    let options = QueryOptions {
        page_size: ROWS,
        ..QueryOptions::default()
    };
    let client = shared.client();
    let found = client
        .list_accounts_page(&filter, &options, &asked.page)
        .await?;
    let ledgers = found.rows.iter().map(|account| account.ledger);
    let ledgers = shared.ledgers(ledgers).await?;
    let rows = details::accounts(&shared, &found.rows).await?;
    let more = asked.more("/accounts", found.next);
    Ok(document(
        "Accounts",
        &html! {
            (asked.form(&dates))
            div.wide { table {
                (head(&COLUMNS, &[&COLUMNS[1..3], &COLUMNS[4..]].concat()))
                tbody { @for (account, view) in &rows { tr {
                    td.text { (account_link(account.id, &view.name)) }
                    td.number { (balance(account, &ledgers)) }
                    td.number { (amount(&view.available, view.scale, &view.currency)) }
                    td.text { (view.description) }
                    td.number { (account.ledger) }
                    td.number { (account.code) }
                    @for units in sides(account) { td.number { (money(units, account.ledger, &ledgers)) } }
                } } }
            } }
            @if found.rows.is_empty() { p { "No results." } }
            (more)
        },
    ))
}

/// Posted credits minus posted debits.
fn balance(account: &Account, ledgers: &BTreeMap<u32, Ledger>) -> String {
    let (credits, debits) = (account.credits_posted, account.debits_posted);
    let sign = if credits < debits { "-" } else { "" };
    format!(
        "{sign}{}",
        money(credits.abs_diff(debits), account.ledger, ledgers)
    )
}

fn sides(account: &Account) -> [u128; 4] {
    let balances = account.balances();
    [
        balances.debits_posted,
        balances.credits_posted,
        balances.debits_pending,
        balances.credits_pending,
    ]
}

#[derive(Deserialize)]
pub(in super::super) struct Turn {
    #[serde(default)]
    pub(super) page: String,
}

/// One account: what it holds, how that came about, its transfers, newest first.
pub(in super::super) async fn one(
    Extension(shared): Console,
    Path(sought): Path<String>,
    Query(form): Query<Form>,
) -> Result<Markup, Failed> {
    let client = shared.client();
    let sought = details::resolve(client, &sought).await?;
    let found = client.lookup_accounts(&[sought]).await?;
    let found: Vec<Account> = found.into_iter().flatten().collect();
    let found = details::accounts(&shared, &found).await?.pop();
    let (account, view) = found.ok_or(Failed::NotFound("Account not found."))?;
    let customer = Customer::new(&shared, sought, &form)?;
    let (start, end) = (customer.dates.start(), customer.dates.end());
    let ledgers = shared.ledgers([account.ledger]).await?;
    let filter = TransferFilter {
        account_id: Some(sought),
        timestamp_min: start,
        timestamp_max: end,
        ..TransferFilter::default()
    };
    let newest_first = ListStatementRequest {
        filter: Some(convert::query::transfers_to_wire(&filter)),
        page: Some(PageRequest {
            size: CHANGES,
            reversed: true,
            ..PageRequest::default()
        }),
        include_reservations: true,
        ..Default::default()
    };
    let changes = match client.billing().page(newest_first).await {
        // The list below the chart says so.
        Err(error) if error.is_archived() => Vec::new(),
        statement => statement?.rows,
    };
    // For the eye: what is exact stands in the tables.
    let points = changes.iter().rev().map(|row| {
        let balance = row.balance.parse::<f64>().unwrap_or_default();
        (row.timestamp as f64 / 1e9, balance)
    });
    let (times, values): (Vec<f64>, Vec<f64>) = points.unzip();
    let drawn = serde_json::json!([times, values]).to_string();
    let transfers = Newest::read(&shared, &filter, &form.page).await?;
    let title = if view.name.is_empty() {
        id(sought.0)
    } else {
        view.name.clone()
    };
    let query = form
        .query()
        .map(|(name, value)| (name, Some(value.clone())));
    let more = more(&account_path(sought), &query, transfers.next.clone());
    let wallet = section(super::wallet::section(client, sought).await);
    let funds = match account
        .flags
        .contains(AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS)
    {
        true => customer.funds().await,
        false => html! {},
    };
    let sections = Box::pin(customer.sections()).await;
    let names = ["Debits", "Credits", "Held", "Incoming holds"];
    Ok(document(
        &format!("Account {title}"),
        &html! {
            @if !view.description.is_empty() { p.description { (view.description) } }
            @if account.code == STREAM_CODE { p { a href={ "/streams/" (id(sought.0)) } { "Show the stream" } } }
            dl.figures.many {
                div { dt { "Balance" } dd { (balance(&account, &ledgers)) } }
                (funds)
                @if !view.available.is_empty() { div { dt { "Available" } dd { (amount(&view.available, view.scale, &view.currency)) } } }
                @if let Some(limit) = &view.overdraft_limit { div { dt { "Overdraft limit" } dd { (amount(limit, view.scale, &view.currency)) } } }
                @for (name, units) in names.into_iter().zip(sides(&account)) {
                    div { dt { (name) } dd { (money(units, account.ledger, &ledgers)) } }
                }
                @if !view.state.is_empty() && view.state != "open" { div { dt { "State" } dd { (view.state) } } }
                div { dt { "Ledger" } dd { (account.ledger) } }
                div { dt { "Code" } dd { (account.code) } }
            }
            p.description { "Created " (moment_in(account.timestamp, customer.dates.zone)) " with the id " (id(sought.0)) "." }
            (details::metadata(&view.metadata))
            (wallet)
            (sections)
            h2 { "Transfers" }
            @if times.len() > 1 {
                figure { figcaption { "Credits minus debits, over the last " (times.len()) " changes" }
                    div #chart-balance role="img" aria-label="Balance over time" data-points=(drawn) {} }
            }
            (transfers.table(&ledgers, Some(sought), customer.dates.zone))
            (more)
        },
    ))
}
