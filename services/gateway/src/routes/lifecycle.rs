//! Freezes and closes accounts, and refunds whole transactions. Each is a transaction, and shares its idempotency keys.

use std::sync::Arc;

use farthing_client::billing::wire::{AccountAction, AccountStateChange, TransactionRefund};
use schemars::JsonSchema;
use serde::Deserialize;

use super::risk::{self, RiskContext};
use super::transactions::Receipt;
use crate::input::{Json, Path};
use crate::json::Object;
use crate::original::Original;
use crate::output::Created;
use crate::problem::Problem;
use crate::quoted_keys::{self, KeyScope};
use crate::scalars::{AccountRef, Description, Key, Metadata};
use crate::scoring::Debit;
use crate::sessions::Session;

/// They appear in the statements of the accounts.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewNotes {
    pub(super) description: Option<Description>,
    pub(super) metadata: Option<Metadata>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewClosure {
    risk_context: Option<Object<RiskContext>>,
    /// Receives a positive balance. Without it, the account must have no funds.
    sweep_to: Option<AccountRef>,
    description: Option<Description>,
    metadata: Option<Metadata>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewTransactionRefund {
    /// It has already happened: book it in full despite limits, freezes and closures, as debt if necessary. Needs `record_debt`.
    incurred: Option<bool>,
    description: Option<Description>,
    metadata: Option<Metadata>,
}

type Change<T> = (Path<AccountRef>, Key, Json<T>);
type Outcome = Result<Json<Receipt>, Problem>;

async fn apply(
    session: &Session,
    action: AccountAction,
    (Path(account), mut key, Json(notes)): Change<NewNotes>,
    sweep_to: Option<AccountRef>,
) -> Outcome {
    quoted_keys::resolve(session, KeyScope::Administration, &mut key.0).await?;
    let change = AccountStateChange {
        key: key.0,
        account: account.0,
        action: action.into(),
        sweep_to: sweep_to.unwrap_or_default().0,
        description: notes.description.unwrap_or_default().0,
        metadata: notes.metadata.unwrap_or_default().0,
    };
    Ok(Json(
        session
            .billing
            .change_account_state(change)
            .await?
            .result
            .into(),
    ))
}

pub(super) async fn freeze_account(session: Arc<Session>, change: Change<NewNotes>) -> Outcome {
    apply(&session, AccountAction::Freeze, change, None).await
}

pub(super) async fn unfreeze_account(session: Arc<Session>, change: Change<NewNotes>) -> Outcome {
    apply(&session, AccountAction::Unfreeze, change, None).await
}

pub(super) async fn reopen_account(session: Arc<Session>, change: Change<NewNotes>) -> Outcome {
    apply(&session, AccountAction::Reopen, change, None).await
}

pub(super) async fn close_account(
    session: Arc<Session>,
    (account, mut key, Json(new)): Change<NewClosure>,
) -> Outcome {
    let context = risk::context(new.risk_context)?;
    if let Some(payee) = &new.sweep_to
        && session.scorer.screens(context.is_some())
    {
        quoted_keys::resolve(&session, KeyScope::Administration, &mut key.0).await?;
        let Path(payer) = &account;
        let view = session
            .billing
            .account(&payer.0)
            .await?
            .ok_or_else(|| Problem::not_found("account"))?;
        if !view.balance.starts_with('-') {
            Debit::score(&session, &payer.0, &payee.0, &view.balance, context)
                .await?
                .enforce(&session, &key.0)
                .await?;
        }
    }
    let notes = NewNotes {
        description: new.description,
        metadata: new.metadata,
    };
    apply(
        &session,
        AccountAction::Close,
        (account, key, Json(notes)),
        new.sweep_to,
    )
    .await
}

pub(super) async fn refund_transaction(
    session: Arc<Session>,
    (original, mut key, Json(new)): (Original, Key, Json<NewTransactionRefund>),
) -> Result<Created<Receipt>, Problem> {
    let mut original_key = original.key.unwrap_or_default().0;
    quoted_keys::resolve(&session, KeyScope::Transaction, &mut original_key).await?;
    quoted_keys::resolve(&session, KeyScope::Transaction, &mut key.0).await?;
    let refund = TransactionRefund {
        key: key.0.clone(),
        original_id: original.id.unwrap_or_default().0,
        original_key,
        incurred: new.incurred == Some(true),
        description: new.description.unwrap_or_default().0,
        metadata: new.metadata.unwrap_or_default().0,
    };
    match session.billing.refund_transaction(refund).await {
        Ok(applied) => Ok(Created(applied.result.into())),
        Err(error) => Err(Problem::of_key(&session.billing, &key.0, error).await),
    }
}
