//! The first tab of an account's page, which answers a customer's common questions.

use std::collections::BTreeMap;

use axum::Extension;
use axum::extract::Path;
use farthing_client::billing::{
    AccountView, Billing, ListTransfersRequest, ListUsageRequest, ReportAccounts, TransferFilter,
};
use farthing_ledger::billing::STREAM_CODE;
use farthing_support::time::Zone;
use farthing_views::{Plain, Wallet, is_zero};
use futures::future::OptionFuture;
use maud::{Markup, html};

use super::account::{self, is_wallet};
use super::budget::{Budget, End};
use super::chart::{self, Point};
use super::dates::Dates;
use super::failed::section;
use super::filter::Filter;
use super::links::{account_id, first_of};
use super::parts::{facts, figures, incomplete, metadata};
use super::payments::Found;
use super::verdict::{freeze, verdict};
use super::{Console, Failed, declines, wallet};
use crate::sums::sum;
use crate::text::{amount, moment, number, scaled};
use crate::viewer::Viewer;

const RECENT_PAYMENTS: usize = 5;
/// Callers choose the names of quantities. The statement has them all.
const QUANTITIES_MAX: usize = 8;

pub(super) async fn page(
    Extension(shared): Console,
    Path(sought): Path<String>,
    filter: Filter,
) -> Result<Markup, Failed> {
    let billing = shared.client().billing();
    let view = account::find(&billing, &sought).await?;
    let id = account_id(&view);
    let newest = ListTransfersRequest {
        filter: Some(TransferFilter {
            account_id: id.to_owned(),
            ..Default::default()
        }),
        ..Default::default()
    };
    let (wallet, freeze, usage, declines, payments) = tokio::join!(
        billing.wallet(id),
        freeze(&billing, &view),
        usage(&billing, &view, shared.now()),
        OptionFuture::from(
            Viewer::has(|viewer| viewer.may_support).then(|| declines::recent(&billing, id))
        ),
        Found::read(&billing, &newest, RECENT_PAYMENTS, ""),
    );
    let wallet = Wallet::<Plain>::from(wallet?.unwrap_or_default());
    let contents = html! {
        (verdict(&view, &wallet, freeze.as_ref(), shared.now()))
        (funds(&view, &wallet))
        div.columns {
            @if is_wallet(&view) { div #usage { h2 { "Usage this month" } (section(usage)) } }
            div { (wallet::budgets(&wallet)) @if let Some(declines) = declines { h2 { "Recent declines" } (section(declines)) } }
        }
        h2 { "Recent payments" }
        (section(payments.map(|found| found.table(Zone::UTC))))
        (wallet::grants(&billing, &wallet).await)
        div.columns {
            div { h2 { "Details" } (details(&view, &wallet)) }
            div { (metadata(&view.metadata, "/accounts")) }
        }
    };
    Ok(account::frame(&view, "Overview", &filter, &contents))
}

fn funds(view: &AccountView, wallet: &Wallet<Plain>) -> Markup {
    let totals = view.account.clone().unwrap_or_default();
    let money = |text: &str| scaled(first_of(&[text, "0"]), view.scale, &view.currency);
    let optional = |text: &str| {
        if is_zero(text) {
            String::new()
        } else {
            money(text)
        }
    };
    match &view.overdraft_limit {
        Some(overdraft) => figures(&[
            ("Free cash", &amount(&wallet.cash.0, &view.currency)),
            ("Free credit", &amount(&wallet.credit.0, &view.currency)),
            ("Held", &money(&totals.debits_pending)),
            ("Overdraft limit", &optional(overdraft)),
            ("Balance", &money(&view.balance)),
        ]),
        None => figures(&[
            ("Balance", &money(&view.balance)),
            ("Credits", &money(&totals.credits_posted)),
            ("Debits", &money(&totals.debits_posted)),
            ("Held", &optional(&totals.debits_pending)),
            ("Incoming holds", &optional(&totals.credits_pending)),
        ]),
    }
}

/// What a wallet was charged this month. Labelled rows are Farthing's own transfers, such as payouts and expired credit.
async fn usage(billing: &Billing, view: &AccountView, now: u64) -> Result<Markup, Failed> {
    if !is_wallet(view) {
        return Ok(html! {});
    }
    let dates = Dates::for_report(&Filter::default(), now)?;
    let (period, periods) = dates.bars(now);
    let request = ListUsageRequest {
        accounts: Some(ReportAccounts {
            account: account_id(view).to_owned(),
            ..Default::default()
        }),
        range: Some(dates.range(period)),
        only_paid_quantities: true,
        ..Default::default()
    };
    let mut days = Budget::SECTION.read(billing.stream(request)).await?;
    if days.end != End::Complete {
        return Ok(incomplete(
            "This wallet has too many transfers to sum in time. An operator can keep sums with farthing report sums add.",
        ));
    }
    days.rows.retain(|day| day.label.is_empty());
    if days.rows.is_empty() {
        return Ok(html! { p.note { "None." } });
    }
    let mut quantities = BTreeMap::<&String, Vec<&String>>::new();
    for (name, quantity) in days.rows.iter().flat_map(|day| &day.quantities) {
        quantities.entry(name).or_default().push(quantity);
    }
    let received = sum(days.rows.iter().map(|day| &day.credits));
    let chart = chart::bars(
        "Charges per day in UTC, net of refunds",
        &periods,
        &days,
        |day| {
            [Point {
                ledger: day.ledger,
                currency: day.currency.clone(),
                bar: day.period.clone(),
                series: "Charged".to_owned(),
                amount: day.debits.clone(),
            }]
        },
    );
    Ok(html! {
        dl.figures {
            div { dt { "Charged" } dd { (amount(&sum(days.rows.iter().map(|day| &day.debits)), &view.currency)) } }
            @if !is_zero(&received) { div { dt { "Received" } dd { (amount(&received, &view.currency)) } } }
            @for (name, days) in quantities.into_iter().take(QUANTITIES_MAX) { div { dt { (name) } dd { (number(&sum(days), 0)) } } }
        }
        (chart)
    })
}

fn details(view: &AccountView, wallet: &Wallet<Plain>) -> Markup {
    let account = view.account.clone().unwrap_or_default();
    let stream = html! { @if account.code == u32::from(STREAM_CODE) { a href={ "/streams/" (account.id) } { "Show the stream" } } };
    facts(&[
        ("Description", &view.description),
        ("Stream", &stream),
        ("Low-balance alert", &wallet::alert(wallet)),
        ("Created", &moment(account.timestamp)),
        ("Ledger", &account.ledger),
        ("Code", &account.code),
        ("Id", &account.id),
    ])
}
