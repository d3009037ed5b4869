//! Names, descriptions, metadata and hold state.

use std::collections::{BTreeMap, BTreeSet};

use farthing_client::billing::{AccountView, TransferView};
use farthing_client::{Account, AccountId, Client, Error, Transfer, convert};
use farthing_ledger::billing::is_name;
use farthing_views::Decimal;
use maud::{Markup, html};

use super::super::text::{account_path, count, id, moment};
use super::{Failed, id_of, search};
use crate::shared::Shared;

/// The account with this id or name.
pub(super) async fn resolve(client: &Client, text: &str) -> Result<AccountId, Failed> {
    let text = text.trim();
    if !is_name(text) {
        return id_of(text).map(AccountId);
    }
    let found = client.billing().resolve(text).await?;
    found.ok_or(Failed::NotFound("No account has this name."))
}

/// Each account with its details. A service account's label stands in for its name.
pub(super) async fn accounts(
    shared: &Shared,
    accounts: &[Account],
) -> Result<Vec<(Account, AccountView)>, Error> {
    let ids: Vec<String> = accounts.iter().map(|it| id(it.id.0)).collect();
    let mut views = shared.client().billing().accounts(&ids).await?.into_iter();
    let rows = accounts.iter().map(|account| {
        let mut view = views.next().flatten().unwrap_or_default();
        if view.name.is_empty() {
            view.name.clone_from(&view.label);
        }
        // Totals and available balance must come from the same read.
        let newer = view
            .account
            .as_ref()
            .and_then(|it| convert::account::stored_from_wire(it, view.scale as u8).ok());
        (newer.unwrap_or(*account), view)
    });
    Ok(rows.collect())
}

/// Each transfer with its details.
pub(super) async fn transfers(
    shared: &Shared,
    transfers: &[Transfer],
) -> Result<Vec<(Transfer, TransferView)>, Error> {
    let ids: Vec<String> = transfers.iter().map(|it| id(it.id.0)).collect();
    let mut views = shared.client().billing().transfers(&ids).await?.into_iter();
    let rows = transfers.iter().map(|transfer| {
        (
            *transfer,
            labelled(views.next().flatten().unwrap_or_default()),
        )
    });
    Ok(rows.collect())
}

/// Puts labels in place of the names that service accounts lack.
pub(super) fn labelled(mut view: TransferView) -> TransferView {
    if view.debit_account_name.is_empty() {
        view.debit_account_name
            .clone_from(&view.debit_account_label);
    }
    if view.credit_account_name.is_empty() {
        view.credit_account_name
            .clone_from(&view.credit_account_label);
    }
    view
}

/// The names or labels of the accounts on a page.
#[derive(Default)]
pub(super) struct Names(BTreeMap<AccountId, String>);

impl Names {
    pub(super) async fn read(shared: &Shared, ids: BTreeSet<AccountId>) -> Result<Self, Error> {
        if ids.is_empty() {
            return Ok(Self::default());
        }
        let found = shared
            .client()
            .lookup_accounts(&Vec::from_iter(ids))
            .await?;
        let found: Vec<Account> = found.into_iter().flatten().collect();
        let rows = accounts(shared, &found).await?.into_iter();
        Ok(Self(
            rows.map(|(account, view)| (account.id, view.name))
                .collect(),
        ))
    }

    fn of(&self, account: AccountId) -> &str {
        self.0.get(&account).map_or("", String::as_str)
    }

    pub(super) fn link(&self, account: AccountId) -> Markup {
        account_link(account, self.of(account))
    }
}

/// Decimal text with all decimals of its ledger, and the currency. Empty text stays empty.
pub(super) fn amount(text: &str, scale: u32, currency: &str) -> String {
    match text {
        "" => String::new(),
        _ => format!("{} {currency}", Decimal::new(text, scale)),
    }
}

/// A link that shows the account's name, or else its id.
pub(super) fn account_link(account: AccountId, name: &str) -> Markup {
    html! { a href=(account_path(account)) { @if name.is_empty() { (id(account.0)) } @else { (name) } } }
}

/// The figures for a transaction's quantities and time of use.
pub(super) fn usage(quantities: &BTreeMap<String, u64>, used_at: u64) -> Markup {
    html! {
        @if used_at != 0 { div { dt { "Used at" } dd { (moment(used_at)) } } }
        @if !quantities.is_empty() {
            div { dt { "Quantities" } dd { @for (name, number) in quantities { div { (count(*number)) " " (name) } } } }
        }
    }
}

pub(super) fn metadata(pairs: &BTreeMap<String, String>) -> Markup {
    html! {
        @if !pairs.is_empty() {
            h2 { "Metadata" }
            table { @for (key, value) in pairs { tr { th.text scope="row" { (key) } td.text { a href=(search::path(key, value)) { (value) } } } } }
        }
    }
}
