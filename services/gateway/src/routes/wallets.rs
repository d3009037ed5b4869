//! Credit grants, spending limits and low-balance alerts.

use std::sync::Arc;

use farthing_client::billing::wire::{self, wallet_change::Action};
use farthing_views::{Timestamp, Wallet};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::lifecycle::NewNotes;
use super::risk::{self, RiskContext};
use super::transactions::Receipt;
use crate::input::{Json, Path, Query};
use crate::json::Object;
use crate::output::Created;
use crate::problem::Problem;
use crate::quoted_keys::{self, KeyScope};
use crate::scalars::{
    AccountRef, Amount, Description, Id, Key, Metadata, Number, Period, Positive, SpenderOrClient,
    Thresholds, Time, UtcOffset, ZonedTime,
};
use crate::scoring::Debit;
use crate::sessions::Session;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewGrant {
    risk_context: Option<Object<RiskContext>>,
    /// It pays for the credit. By default, it gets back what is not used.
    from_account: AccountRef,
    amount: Amount,
    /// It is booked now, and can be spent from this time; at once by default.
    starts_at: Option<Time>,
    /// Give this or `expires_in_s`. Without either, it never expires.
    expires_at: Option<Time>,
    /// Counted from its start.
    expires_in_s: Option<Positive>,
    /// Lower numbers are spent first; 50 by default.
    priority: Option<Number<0, 100>>,
    /// What it may pay: an account, or a name prefix that ends with punctuation, such as `revenue:`. This or `payees` is required.
    payee: Option<AccountRef>,
    /// Further accounts and prefixes that it may pay; at most 8 with `payee`.
    payees: Option<Vec<AccountRef>>,
    /// For credit that was sold: it receives what expires or is revoked, and the grant can be refunded.
    remainder_to: Option<AccountRef>,
    /// Receives the amount, in cash, if the wallet cannot take the grant. The movement is then `suspended`.
    suspense_account: Option<AccountRef>,
    description: Option<Description>,
    metadata: Option<Metadata>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("anyOf" = [{"required": ["amount"]}, {"required": ["spent"]}, {"required": ["thresholds"]}]))]
pub(super) struct NewLimit {
    period: Period,
    spender: Option<SpenderOrClient>,
    /// Required for a new limit. An edit keeps it by default.
    amount: Option<Amount>,
    /// Sets the counter of the current window; "0" resets it. An edit keeps it by default.
    spent: Option<Amount>,
    /// Percentages of the amount. Posted spending that reaches one emits an event, once a window. An edit keeps them by default.
    thresholds: Option<Thresholds>,
    /// The start of any one window. By default, windows follow the calendar.
    anchor: Option<ZonedTime>,
    /// The fixed offset of the calendar, such as +01:00. By default that of `anchor`, or UTC.
    utc_offset: Option<UtcOffset>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct LimitName {
    period: Period,
    spender: Option<SpenderOrClient>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewAlert {
    /// Compared with the posted funds plus the overdraft limit. Zero removes the alert.
    below: Amount,
    /// Funds must reach this before the next event. By default the threshold.
    rearm_at: Option<Amount>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct WalletQuery {
    /// Lists only the limits of spenders from this label on.
    from_spender: Option<SpenderOrClient>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Confirmation {
    /// Whether an earlier request applied it.
    replayed: bool,
    created_at: Timestamp,
}

type Change<T> = (Path<AccountRef>, Key, Json<T>);

fn change(key: Key, account: AccountRef, action: Action) -> wire::WalletChange {
    wire::WalletChange {
        key: key.0,
        account: account.0,
        action: Some(action),
        ..Default::default()
    }
}

async fn book(
    session: &Session,
    mut change: wire::WalletChange,
    notes: NewNotes,
) -> Result<Created<Receipt>, Problem> {
    change.description = notes.description.unwrap_or_default().0;
    change.metadata = notes.metadata.unwrap_or_default().0;
    let key = change.key.clone();
    match session.billing.change_wallet(change).await {
        Ok(applied) => Ok(Created(applied.result.into())),
        Err(error) => Err(Problem::of_key(&session.billing, &key, error).await),
    }
}

async fn set(
    session: &Session,
    mut change: wire::WalletChange,
) -> Result<Json<Confirmation>, Problem> {
    quoted_keys::resolve(session, KeyScope::WalletSetting, &mut change.key).await?;
    let result = session.billing.change_wallet(change).await?;
    Ok(Json(Confirmation {
        replayed: result.replayed,
        created_at: result.timestamp.into(),
    }))
}

pub(super) async fn get_wallet(
    session: Arc<Session>,
    (Path(account), Query(query)): (Path<AccountRef>, Query<WalletQuery>),
) -> Result<Json<Wallet>, Problem> {
    let view = session
        .billing
        .wallet_page(&account.0, &query.from_spender.unwrap_or_default().0)
        .await?;
    Ok(Json(
        view.ok_or_else(|| Problem::not_found("account"))?.into(),
    ))
}

pub(super) async fn grant_credit(
    session: Arc<Session>,
    (Path(account), mut key, Json(new)): Change<NewGrant>,
) -> Result<Created<Receipt>, Problem> {
    quoted_keys::resolve(&session, KeyScope::Transaction, &mut key.0).await?;
    let mut debit = Debit::score(
        &session,
        &new.from_account.0,
        &account.0,
        &new.amount.0,
        risk::context(new.risk_context)?,
    )
    .await?;
    debit.enforce(&session, &key.0).await?;
    let grant = wire::NewCreditGrant {
        from_account: new.from_account.0,
        amount: new.amount.0,
        expires_at: new.expires_at.map(|time| time.0),
        expires_in_s: new.expires_in_s.map(|seconds| seconds.0),
        priority: new.priority.map(|priority| priority.0),
        payee: new.payee.unwrap_or_default().0,
        payees: new
            .payees
            .into_iter()
            .flatten()
            .map(|payee| payee.0)
            .collect(),
        remainder_to: new.remainder_to.unwrap_or_default().0,
        suspense_account: new.suspense_account.unwrap_or_default().0,
        paid_from: String::new(),
        starts_at: new.starts_at.unwrap_or_default().0,
    };
    let notes = NewNotes {
        description: new.description,
        metadata: new.metadata,
    };
    let receipt = book(
        &session,
        change(key, account, Action::Grant(grant.guarded())),
        notes,
    )
    .await?;
    receipt.0.teach(&session, debit).await;
    Ok(receipt)
}

pub(super) async fn revoke_credit(
    session: Arc<Session>,
    (Path(id), mut key, Json(notes)): (Path<Id>, Key, Json<NewNotes>),
) -> Result<Created<Receipt>, Problem> {
    quoted_keys::resolve(&session, KeyScope::Administration, &mut key.0).await?;
    book(
        &session,
        change(key, AccountRef::default(), Action::Revoke(id.0)),
        notes,
    )
    .await
}

pub(super) async fn set_limit(
    session: Arc<Session>,
    (Path(account), key, Json(new)): Change<NewLimit>,
) -> Result<Json<Confirmation>, Problem> {
    // Nodes would take this for a removal.
    if new.amount.is_none() && new.spent.is_none() && new.thresholds.is_none() {
        return Err(Problem::malformed("expected amount, spent or thresholds"));
    }
    let offset = new
        .utc_offset
        .map(|offset| offset.0.parse::<chrono::FixedOffset>())
        .transpose();
    let offset = offset.map_err(|error| Problem::invalid(format!("utc_offset: {error}")))?;
    let limit = wire::SpendingLimitChange {
        period: new.period.0,
        spender: new.spender.unwrap_or_default().0,
        amount: new.amount.map(|amount| amount.0),
        spent: new.spent.map(|spent| spent.0),
        thresholds: new.thresholds.map(|list| wire::Thresholds {
            percents: list.0.into_iter().map(|percent| percent.0).collect(),
        }),
        anchor: new.anchor.map_or(0, |anchor| anchor.time.0),
        utc_offset_minutes: offset
            .or(new.anchor.and_then(|anchor| anchor.offset))
            .map(|offset| offset.local_minus_utc() / 60),
    };
    set(&session, change(key, account, Action::Limit(limit))).await
}

pub(super) async fn remove_limit(
    session: Arc<Session>,
    (Path(account), key, Json(name)): Change<LimitName>,
) -> Result<Json<Confirmation>, Problem> {
    let limit = wire::SpendingLimitChange {
        period: name.period.0,
        spender: name.spender.unwrap_or_default().0,
        ..Default::default()
    };
    set(&session, change(key, account, Action::Limit(limit))).await
}

pub(super) async fn set_alert(
    session: Arc<Session>,
    (Path(account), key, Json(new)): Change<NewAlert>,
) -> Result<Json<Confirmation>, Problem> {
    let alert = wire::LowBalanceAlert {
        below: new.below.0,
        rearm_at: new.rearm_at.unwrap_or_default().0,
        is_low: false,
    };
    set(&session, change(key, account, Action::Alert(alert))).await
}
