//! Payment streams.

use std::sync::Arc;

use farthing_client::billing::wire::{StreamAction, StreamChange};
use farthing_client::billing::{Decision, ListStreamsRequest};
use farthing_views::{Stream, StreamReceipt};
use schemars::JsonSchema;
use serde::Deserialize;

use super::risk::{self, RiskContext};
use crate::input::{Json, Paging, Path, Query};
use crate::json::Object;
use crate::ledger_ref::LedgerFilter;
use crate::output::{Created, Page, page};
use crate::problem::Problem;
use crate::quoted_keys::{self, KeyScope};
use crate::scalars::{AccountRef, Amount, Id, Key, Text};
use crate::scoring::Debit;
use crate::sessions::Session;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("examples" = [{"payer": "users:42:wallet", "payee": "revenue", "amount": "5.00", "rate": "0.0004"}]))]
pub(super) struct NewStream {
    risk_context: Option<Object<RiskContext>>,
    payer: AccountRef,
    payee: AccountRef,
    /// The funding; above zero.
    amount: Amount,
    /// Per second and above zero, with up to nine decimals more than the ledger.
    rate: Amount,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct StreamTopUp {
    risk_context: Option<Object<RiskContext>>,
    /// Above zero. It covers arrears first.
    amount: Amount,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct StreamRate {
    /// Per second and above zero, with up to nine decimals more than the ledger.
    rate: Amount,
}

type Target = (Path<Id>, Key);
type Outcome = Result<Json<StreamReceipt>, Problem>;

fn change(action: StreamAction, (Path(id), key): Target) -> StreamChange {
    StreamChange {
        key: key.0,
        action: action.into(),
        stream_id: id.0,
        ..Default::default()
    }
}

async fn apply(session: &Session, mut change: StreamChange) -> Outcome {
    quoted_keys::resolve(session, KeyScope::Stream, &mut change.key).await?;
    let result = match session.billing.decide_stream(change.clone()).await? {
        Decision::Applied(applied) => applied.result,
        Decision::Declined(result) => {
            let cause = session.billing.explain_stream(&change, &result).await;
            return Err(
                Problem::declined_item(&result.status, None, result.replayed).caused_by(cause),
            );
        }
    };
    Ok(Json(result.into()))
}

/// Applies a change that takes money from the payer.
async fn fund(session: &Session, change: StreamChange, mut debit: Debit) -> Outcome {
    if let Some(problem) = debit.withheld() {
        return Err(problem);
    }
    if let Some(problem) = debit.refusal()
        && use_up(session, &change.key).await?
    {
        return Err(problem);
    }
    let receipt = apply(session, change).await?;
    debit
        .booked(session, &receipt.0.transfer_ids, receipt.0.replayed)
        .await;
    Ok(receipt)
}

/// Stores a decline under a key, so that it books nothing. Returns false if another change has used it.
/// Stream keys cannot be looked up, so this settles a stream that does not exist.
async fn use_up(session: &Session, key: &str) -> Result<bool, Problem> {
    let mut key = key.to_owned();
    quoted_keys::resolve(session, KeyScope::Stream, &mut key).await?;
    let change = StreamChange {
        key,
        action: StreamAction::Settle.into(),
        stream_id: farthing_client::format_id(u128::MAX - 1),
        ..Default::default()
    };
    let decided = session.billing.decide_stream(change).await?;
    Ok(!matches!(decided, Decision::Declined(result) if result.status == "key_conflict"))
}

pub(super) async fn open_stream(
    session: Arc<Session>,
    (key, Json(new)): (Key, Json<NewStream>),
) -> Result<Created<StreamReceipt>, Problem> {
    let debit = Debit::score(
        &session,
        &new.payer.0,
        &new.payee.0,
        &new.amount.0,
        risk::context(new.risk_context)?,
    )
    .await?;
    let open = StreamChange {
        key: key.0,
        action: StreamAction::Open.into(),
        payer: new.payer.0,
        payee: new.payee.0,
        amount: new.amount.0,
        rate: new.rate.0,
        ..Default::default()
    };
    Ok(Created(fund(&session, open, debit).await?.0))
}

pub(super) async fn get_stream(
    session: Arc<Session>,
    Path(id): Path<Id>,
) -> Result<Json<Stream>, Problem> {
    let found = session.billing.payment_stream(&id.0).await?;
    found
        .map(|it| Json(it.into()))
        .ok_or_else(|| Problem::not_found("stream"))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct StreamSearch {
    /// The payer or the payee.
    account: Option<AccountRef>,
    /// `running`, `dry`, `paused` or `closed`.
    state: Option<Text<1, 16>>,
    #[schemars(with = "crate::ledger_ref::LedgerRef")]
    ledger: Option<LedgerFilter>,
}

pub(super) async fn list_streams(
    session: Arc<Session>,
    (paging, Query(search)): (Paging, Query<StreamSearch>),
) -> Result<Json<Page<Stream>>, Problem> {
    let request = ListStreamsRequest {
        account: search.account.unwrap_or_default().0,
        state: search.state.unwrap_or_default().0,
        ledger: LedgerFilter::resolve(search.ledger, &session.billing).await?,
        page: Some(paging.request(None)),
        ..Default::default()
    };
    let found = session.billing.page(request).await?;
    Ok(page(found.streams, found.next_page_token))
}

pub(super) async fn top_up_stream(
    session: Arc<Session>,
    (target, Json(new)): (Target, Json<StreamTopUp>),
) -> Outcome {
    let top_up = StreamChange {
        amount: new.amount.0,
        ..change(StreamAction::TopUp, target)
    };
    let context = risk::context(new.risk_context)?;
    if !session.scorer.screens(context.is_some()) {
        return apply(&session, top_up).await;
    }
    let stream = session
        .billing
        .payment_stream(&top_up.stream_id)
        .await?
        .ok_or_else(|| Problem::declined("stream_not_found"))?;
    let debit = Debit::score(
        &session,
        &stream.payer_id,
        &stream.payee_id,
        &top_up.amount,
        context,
    )
    .await?;
    fund(&session, top_up, debit).await
}

pub(super) async fn set_stream_rate(
    session: Arc<Session>,
    (target, Json(new)): (Target, Json<StreamRate>),
) -> Outcome {
    let set_rate = StreamChange {
        rate: new.rate.0,
        ..change(StreamAction::SetRate, target)
    };
    apply(&session, set_rate).await
}

pub(super) async fn pause_stream(session: Arc<Session>, target: Target) -> Outcome {
    apply(&session, change(StreamAction::Pause, target)).await
}

pub(super) async fn resume_stream(session: Arc<Session>, target: Target) -> Outcome {
    apply(&session, change(StreamAction::Resume, target)).await
}

pub(super) async fn settle_stream(session: Arc<Session>, target: Target) -> Outcome {
    apply(&session, change(StreamAction::Settle, target)).await
}

pub(super) async fn close_stream(session: Arc<Session>, target: Target) -> Outcome {
    apply(&session, change(StreamAction::Close, target)).await
}
