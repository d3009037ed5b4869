//! Opens, changes and finds accounts.

use std::sync::Arc;

use farthing_client::billing::{
    AccountFilter, AccountFlag, AccountResult, ListAccountsRequest, wire,
};
use farthing_views::Account;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::range::Bounds;
use crate::input::{Json, MetadataFilter, Order, Paging, Path, Query};
use crate::ledger_ref::{LedgerFilter, LedgerRef};
use crate::output::{Created, Page, page};
use crate::problem::Problem;
use crate::quoted_keys::{self, KeyScope};
use crate::scalars::{
    AccountRef, Amount, Code, Description, Id, Key, Metadata, MetadataKey, Name, Number,
};
use crate::sessions::Session;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("examples" = [{"name": "users:42:wallet", "ledger": "USD", "overdraft_limit": "0"}]))]
pub(super) struct NewAccount {
    /// Unique in the cluster and permanent.
    name: Name,
    ledger: LedgerRef,
    /// Derived from the name by default. Set it if your role is limited to a range of ids.
    id: Option<Id>,
    /// Your own category; 1 by default.
    code: Option<Code>,
    /// How far the balance may fall below zero: "0" makes a prepaid wallet. Without it, debits are unlimited for ever.
    overdraft_limit: Option<Amount>,
    credits_must_not_exceed_debits: Option<bool>,
    description: Option<Description>,
    metadata: Option<Metadata>,
}

/// Omitted fields keep their value.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct AccountUpdate {
    /// Only for an account without a name.
    name: Option<Name>,
    description: Option<Description>,
    /// Pairs to add or replace.
    metadata: Option<Metadata>,
    /// Keys to remove first.
    remove_metadata: Option<Vec<MetadataKey>>,
    /// Only for an account that was opened with a limit.
    overdraft_limit: Option<Amount>,
    /// Apply only at this version.
    expected_version: Option<Number<0, { u32::MAX }>>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct AccountSearch {
    name_prefix: Option<Name>,
    #[schemars(with = "crate::ledger_ref::LedgerRef")]
    ledger: Option<LedgerFilter>,
    code: Option<Code>,
    /// A search by name prefix cannot be descending.
    order: Option<Order>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct AccountReceipt {
    id: String,
    /// Whether an earlier request made this change.
    replayed: bool,
    /// The account as it is now; null without the `read` permission.
    account: Option<Account>,
}

impl From<AccountResult> for AccountReceipt {
    fn from(result: AccountResult) -> Self {
        let view = result.account.filter(|it| it.account.is_some());
        Self {
            id: result.id,
            replayed: result.replayed,
            account: view.map(Account::from),
        }
    }
}

pub(super) async fn create_account(
    session: Arc<Session>,
    Json(new): Json<NewAccount>,
) -> Result<Created<AccountReceipt>, Problem> {
    let mut account = wire::NewAccount {
        id: new.id.unwrap_or_default().0,
        name: new.name.0,
        ledger: new.ledger.resolve(&session.billing).await?,
        code: new.code.unwrap_or_default().0,
        description: new.description.unwrap_or_default().0,
        metadata: new.metadata.unwrap_or_default().0,
        overdraft_limit: new.overdraft_limit.map(|it| it.0),
        ..Default::default()
    };
    if new.credits_must_not_exceed_debits == Some(true) {
        account.push_flags(AccountFlag::CreditsMustNotExceedDebits);
    }
    Ok(Created(
        session.billing.open_account(account).await?.result.into(),
    ))
}

pub(super) async fn update_account(
    session: Arc<Session>,
    (Path(account), mut key, Json(update)): (Path<AccountRef>, Key, Json<AccountUpdate>),
) -> Result<Json<AccountReceipt>, Problem> {
    quoted_keys::resolve(&session, KeyScope::AccountUpdate, &mut key.0).await?;
    let update = wire::AccountUpdate {
        key: key.0,
        account: account.0,
        name: update.name.map(|it| it.0),
        description: update.description.map(|it| it.0),
        metadata: update.metadata.unwrap_or_default().0,
        remove_metadata: update
            .remove_metadata
            .into_iter()
            .flatten()
            .map(|it| it.0)
            .collect(),
        overdraft_limit: update.overdraft_limit.map(|it| it.0),
        expected_version: update.expected_version.map(|it| it.0.into()),
    };
    Ok(Json(
        session.billing.update_account(update).await?.result.into(),
    ))
}

pub(super) async fn get_account(
    session: Arc<Session>,
    Path(account): Path<AccountRef>,
) -> Result<Json<Account>, Problem> {
    let found = session.billing.account(&account.0).await?;
    found
        .map(|it| Json(it.into()))
        .ok_or_else(|| Problem::not_found("account"))
}

pub(super) async fn list_accounts(
    session: Arc<Session>,
    ((paging, metadata), created, Query(search)): (
        (Paging, MetadataFilter),
        Bounds,
        Query<AccountSearch>,
    ),
) -> Result<Json<Page<Account>>, Problem> {
    let request = ListAccountsRequest {
        filter: Some(AccountFilter {
            ledger: LedgerFilter::resolve(search.ledger, &session.billing).await?,
            code: search.code.unwrap_or_default().0,
            timestamp_min: created.timestamp_min,
            timestamp_max: created.timestamp_max,
            ..Default::default()
        }),
        name_prefix: search.name_prefix.unwrap_or_default().0,
        metadata: metadata.0,
        page: Some(paging.request(search.order)),
        ..Default::default()
    };
    let found = session.billing.page(request).await?;
    Ok(page(found.accounts, found.next_page_token))
}
