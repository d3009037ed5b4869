//! The frame of an account's page, and its tabs after the first.

use axum::Extension;
use axum::extract::Path;
use axum::response::Response;
use farthing_client::billing::{AccountView, Billing, ListUsageRequest, ReportAccounts};
use farthing_ledger::billing::is_name;
use maud::{Markup, html};

use super::budget::Budget;
use super::dates::{Dates, Unset, range_fields, ranges};
use super::failed::with_form;
use super::filter::Filter;
use super::layout::{entity_document, tabs};
use super::links::{account_id, account_name};
use super::sheet::Sheet;
use super::usage::{metadata_keys, usage_sheet};
use super::{Console, Failed, NO_PAGE, declines, id_of, payments, payouts, transfers};
use crate::shared::Shared;
use crate::text::{id, words};
use crate::viewer::Viewer;

/// The first is the default.
const SUMMARIES: [&str; 5] = ["day", "month", "transaction", "spender", "metadata"];

/// The account with this id or name.
pub(super) async fn find(billing: &Billing, text: &str) -> Result<AccountView, Failed> {
    let reference = if is_name(text) {
        text.to_owned()
    } else {
        id(id_of(text)?)
    };
    billing
        .account(&reference)
        .await?
        .ok_or(Failed::NotFound("Account not found."))
}

pub(super) fn is_wallet(view: &AccountView) -> bool {
    view.overdraft_limit.is_some()
}

pub(super) fn frame(view: &AccountView, tab: &str, filter: &Filter, contents: &Markup) -> Markup {
    let names = [
        ("Overview", true),
        ("Payments", true),
        ("Statement", true),
        ("Declines", Viewer::has(|viewer| viewer.may_support)),
        ("Payouts", Viewer::has(|viewer| viewer.may_see_payouts)),
        ("Transfers", true),
    ];
    let paths = names
        .into_iter()
        .filter(|(_, is_shown)| *is_shown)
        .map(|(name, _)| match name {
            "Overview" => (name, format!("/accounts/{}", account_id(view))),
            _ => (
                name,
                format!("/accounts/{}/{}", account_id(view), name.to_lowercase()),
            ),
        });
    let paths = Vec::from_iter(paths);
    let links = Vec::from_iter(paths.iter().map(|(name, path)| (*name, path.as_str())));
    let kind = if is_wallet(view) { "Wallet" } else { "Account" };
    let state = if view.state == "open" {
        ""
    } else {
        &view.state
    };
    let contents = html! { (tabs(kind, &links, tab, &filter.only_range())) (contents) };
    entity_document(kind, account_name(view), state, &contents)
}

pub(super) async fn tab(
    Extension(shared): Console,
    Path((sought, tab)): Path<(String, String)>,
    filter: Filter,
) -> Result<Response, Failed> {
    let (billing, now) = (shared.client().billing(), shared.now());
    let view = find(&billing, &sought).await?;
    let account = account_id(&view);
    let (form, results) = match tab.as_str() {
        "payments" => (
            payments::form(&filter, now, true),
            payments::list(&billing, account, &filter).await,
        ),
        "transfers" => (
            transfers::form(&filter, now),
            transfers::list(&billing, account, &filter).await,
        ),
        name => {
            let table = Table::named(name).ok_or(NO_PAGE)?;
            if filter.has("format") {
                let _turn = shared.export_turn().await;
                let sheet = table
                    .read(&shared, account, &filter, Budget::EXPORT)
                    .await?;
                return sheet.csv(table.file_name());
            }
            let sheet = table.read(&shared, account, &filter, Budget::SECTION).await;
            let results = sheet.map(
                |sheet| html! { (sheet.html(name)) p { (filter.export("csv", "Export CSV")) } },
            );
            (table.form(&filter, now), results)
        }
    };
    Ok(with_form(results, |results| {
        frame(&view, &words(&tab), &filter, &html! { (form) (results) })
    }))
}

/// The tabs that have an export.
#[derive(Clone, Copy)]
enum Table {
    Statement,
    Declines,
    Payouts,
}

impl Table {
    fn named(name: &str) -> Option<Self> {
        let all = [Self::Statement, Self::Declines, Self::Payouts];
        all.into_iter()
            .find(|table| table.file_name().strip_suffix(".csv") == Some(name))
    }

    fn file_name(self) -> &'static str {
        match self {
            Self::Statement => "statement.csv",
            Self::Declines => "declines.csv",
            Self::Payouts => "payouts.csv",
        }
    }

    fn form(self, filter: &Filter, now: u64) -> Markup {
        let Self::Statement = self else {
            return html! { (ranges(filter, now, Unset::AllTime)) (filter.form(&range_fields(filter), &[])) };
        };
        let fields =
            html! { (range_fields(filter)) (filter.select("Statement by", "by", &SUMMARIES)) };
        let rare = [
            filter.rare("Metadata keys", "fields", "product"),
            filter.rare("Spender prefix", "spender_prefix", "key:"),
        ];
        html! {
            (ranges(filter, now, Unset::ThisMonth))
            (filter.form(&fields, &rare))
            p.note { "Debits and credits are net of refunds, and count when they were booked." }
        }
    }

    async fn read(
        self,
        shared: &Shared,
        account: &str,
        filter: &Filter,
        budget: Budget,
    ) -> Result<Sheet, Failed> {
        let billing = shared.client().billing();
        Ok(match self {
            Self::Statement => statement(&billing, account, filter, shared.now(), budget).await?,
            Self::Declines => {
                declines::sheet(&billing, account, &Dates::of(filter)?, budget).await?
            }
            Self::Payouts => {
                payouts::of_account(&billing, account, &Dates::of(filter)?, budget).await?
            }
        })
    }
}

async fn statement(
    billing: &Billing,
    account: &str,
    filter: &Filter,
    now: u64,
    budget: Budget,
) -> Result<Sheet, Failed> {
    let (by, keys) = (filter.get("by"), metadata_keys(filter));
    let period = match by {
        "" | "day" => "day",
        "month" => "month",
        "metadata" if keys.is_empty() => {
            return Err(Failed::Invalid(
                "A statement by metadata needs a metadata key, under More filters.",
            ));
        }
        "metadata" | "spender" | "transaction" => "",
        _ => {
            return Err(Failed::Invalid(
                "A statement is by day, month, transaction, spender or metadata.",
            ));
        }
    };
    let dates = Dates::for_report(filter, now)?;
    let request = ListUsageRequest {
        accounts: Some(ReportAccounts {
            account: account.to_owned(),
            ..Default::default()
        }),
        range: Some(dates.range(period)),
        by_transaction: by == "transaction",
        by_spender: by == "spender",
        spender_prefix: filter.get("spender_prefix").to_owned(),
        by_booking_time: true,
        metadata_keys: keys.clone(),
        ..Default::default()
    };
    let rows = budget.read(billing.stream(request)).await?;
    Ok(usage_sheet(&rows, &keys, dates.zone, true))
}
