//! Links to accounts, by name.

use std::collections::{BTreeMap, BTreeSet};

use farthing_client::billing::{AccountView, Billing};
use farthing_client::{AccountId, Error};
use maud::{Markup, html};

use crate::text::id;

/// The first text that is not empty.
pub(super) fn first_of<'a>(texts: &[&'a str]) -> &'a str {
    texts
        .iter()
        .find(|text| !text.is_empty())
        .copied()
        .unwrap_or_default()
}

pub(super) fn account_id(view: &AccountView) -> &str {
    view.account.as_ref().map_or("", |account| &account.id)
}

/// A service account has a label in place of a name, and a plain account has neither.
pub(super) fn account_name(view: &AccountView) -> &str {
    first_of(&[&view.name, &view.label, account_id(view)])
}

/// A link that shows the account's name, or else its id. Empty without an id.
pub(super) fn account_link(id: &str, name: &str) -> Markup {
    html! { @if !id.is_empty() { a href={ "/accounts/" (id) } { (first_of(&[name, id])) } } }
}

/// The names of the accounts on a page.
#[derive(Default)]
pub(super) struct Names(BTreeMap<String, String>);

impl Names {
    pub(super) async fn read(
        billing: &Billing,
        accounts: BTreeSet<AccountId>,
    ) -> Result<Self, Error> {
        if accounts.is_empty() {
            return Ok(Self::default());
        }
        let ids = Vec::from_iter(accounts.into_iter().map(|account| id(account.0)));
        let views = billing.accounts(&ids).await?.into_iter().flatten();
        let names =
            views.map(|view| (account_id(&view).to_owned(), account_name(&view).to_owned()));
        Ok(Self(names.collect()))
    }

    pub(super) fn link(&self, account: AccountId) -> Markup {
        let id = id(account.0);
        account_link(&id, self.0.get(&id).map_or("", String::as_str))
    }
}
