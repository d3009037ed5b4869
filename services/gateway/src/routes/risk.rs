//! Fraud scores and reports. Both concern the baselines of payer and payee, so the caller must be able to read both accounts.

use std::sync::Arc;

use axum::http::StatusCode;
use farthing_client::billing::LegKind;
use farthing_client::edge::{CONTEXT_FIELD_BYTES_MAX, NamedPayment, PaymentContext, Score};
use farthing_client::{TransferId, parse_id};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::input::{Json, Path};
use crate::json::Object;
use crate::output::Created;
use crate::problem::Problem;
use crate::quoted_keys::{self, KeyScope};
use crate::scalars::{AccountRef, Amount, Code, Id, Key, Text};
use crate::scoring::{Context, RiskAdvice};
use crate::sessions::Session;

type Field = Option<Text<0, CONTEXT_FIELD_BYTES_MAX>>;

/// Where the customer pays from, for risk scoring. Lengths count UTF-8 bytes.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct RiskContext {
    /// A stable device id or fingerprint.
    device_id: Field,
    /// Such as an IP prefix or an AS number.
    network: Field,
    /// Such as DE.
    country: Field,
    /// Such as app or web.
    channel: Field,
    /// Your review found the payment genuine: it is booked whatever the advice, and its device becomes familiar.
    approved: Option<bool>,
}

/// Checked here, because a call that the scorer refuses counts as an outage and may let the payment through.
pub(super) fn context(given: Option<Object<RiskContext>>) -> Result<Option<Context>, Problem> {
    let Some(Object(given)) = given else {
        return Ok(None);
    };
    let text = |name: &str, field: Field| {
        let text = field.unwrap_or_default().0;
        (text.len() <= CONTEXT_FIELD_BYTES_MAX)
            .then_some(text)
            .ok_or_else(|| {
                Problem::invalid(format!(
                    "risk_context.{name}: longer than {CONTEXT_FIELD_BYTES_MAX} bytes"
                ))
            })
    };
    let fields = PaymentContext {
        device_id: text("device_id", given.device_id)?,
        network: text("network", given.network)?,
        country: text("country", given.country)?,
        channel: text("channel", given.channel)?,
    };
    Ok(Some(Context {
        fields,
        is_approved: given.approved == Some(true),
    }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewRiskScore {
    debit_account: AccountRef,
    credit_account: AccountRef,
    amount: Amount,
    /// 1 by default.
    code: Option<Code>,
    risk_context: Option<Object<RiskContext>>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct RiskScore {
    /// Probability of fraud, from 0 to 1.
    probability: f64,
    advice: RiskAdvice,
    /// Up to four features that moved the score most, largest first.
    reasons: Vec<RiskReason>,
    /// The first 16 hexadecimal digits of the model's SHA-256.
    model: String,
}

#[derive(Serialize, JsonSchema)]
struct RiskReason {
    feature: String,
    /// From -100 to 100. Positive suggests fraud.
    percent: i32,
}

#[derive(Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(super) enum NewFraudReport {
    /// One transfer or hold. A capture or void stands for its hold.
    TransferId(Id),
    /// Every leg of the transaction with this Idempotency-Key, except refunds and shares.
    Key(Key),
}

#[derive(Serialize, JsonSchema)]
pub(super) struct FraudReport {
    /// The transfers and holds that count as fraud.
    transfer_ids: Vec<String>,
    /// Whether all of them had been reported before.
    replayed: bool,
}

pub(super) async fn score_payment(
    session: Arc<Session>,
    Json(new): Json<NewRiskScore>,
) -> Result<Json<RiskScore>, Problem> {
    let payment = NamedPayment {
        debit_account: new.debit_account.0,
        credit_account: new.credit_account.0,
        amount: new.amount.0,
        code: new.code.unwrap_or_default().0,
        context: context(new.risk_context)?.map(|context| context.fields),
    };
    let views = session
        .billing
        .accounts(&[&payment.debit_account, &payment.credit_account])
        .await?;
    let ledgers: Vec<u32> = views
        .into_iter()
        .filter_map(|view| Some(view?.account?.ledger))
        .collect();
    match ledgers[..] {
        [debit, credit] if debit == credit => {}
        [_, _] => return Err(Problem::invalid("the accounts are on different ledgers")),
        _ => return Err(Problem::not_found("account")),
    }
    let assessment = session
        .scorer
        .assess(&[payment], &[])
        .await?
        .pop()
        .unwrap_or_default();
    let score = assessment
        .score
        .ok_or_else(|| Problem::invalid(assessment.error))?;
    Ok(Json(score.into()))
}

impl From<Score> for RiskScore {
    fn from(score: Score) -> Self {
        Self {
            probability: score.probability,
            advice: score.advice().into(),
            reasons: score
                .reasons
                .into_iter()
                .map(|reason| RiskReason {
                    feature: reason.feature,
                    percent: reason.percent,
                })
                .collect(),
            model: score.model,
        }
    }
}

pub(super) async fn get_advice(
    session: Arc<Session>,
    Path(id): Path<Id>,
) -> Result<Json<RiskScore>, Problem> {
    let view = session.billing.transfers(&[&id.0]).await?.pop().flatten();
    let transfer = view
        .and_then(|view| view.transfer)
        .ok_or_else(|| Problem::not_found("transfer"))?;
    let accounts = session
        .billing
        .accounts(&[transfer.debit_account_id, transfer.credit_account_id])
        .await?;
    if accounts.iter().any(Option::is_none) {
        return Err(Problem::new(
            StatusCode::FORBIDDEN,
            "permission_denied",
            "advice needs `read` for both accounts",
        ));
    }
    let id = parse_id(&transfer.id).map_err(|_| Problem::not_found("transfer"))?;
    let reply = session
        .scorer
        .edge()?
        .advice(TransferId(id))
        .await
        .map_err(|error| session.scorer.failed(&error))?;
    let score = reply
        .and_then(|reply| reply.score)
        .ok_or_else(|| Problem::not_found("advice"))?;
    Ok(Json(score.into()))
}

pub(super) async fn report_fraud(
    session: Arc<Session>,
    Json(new): Json<NewFraudReport>,
) -> Result<Created<FraudReport>, Problem> {
    let ids = match new {
        NewFraudReport::TransferId(id) => vec![id.0],
        NewFraudReport::Key(mut key) => {
            quoted_keys::resolve(&session, KeyScope::Transaction, &mut key.0).await?;
            let booked = session
                .billing
                .transaction(&key.0)
                .await?
                .filter(|result| result.status == "ok");
            booked
                .ok_or_else(|| Problem::not_found("booked transaction"))?
                .transfer_ids
        }
    };
    let mut report = FraudReport {
        transfer_ids: Vec::new(),
        replayed: true,
    };
    for id in reportable(&session, &ids).await? {
        let reply = session
            .scorer
            .edge()?
            .report(id)
            .await
            .map_err(|error| session.scorer.failed(&error))?;
        let reply = reply
            .ok_or_else(|| Problem::invalid("the scorer's role does not cover this transfer"))?;
        report.replayed &= reply.replayed;
        report.transfer_ids.push(reply.transfer_id);
    }
    Ok(Created(report))
}

/// The payments among these transfers, if they were booked in the caller's key space and it may read their accounts.
async fn reportable(session: &Session, ids: &[String]) -> Result<Vec<TransferId>, Problem> {
    let forbidden = || {
        Problem::new(
            StatusCode::FORBIDDEN,
            "permission_denied",
            "a payment is reported by a client in the key space that booked it, with `read` for both accounts",
        )
    };
    let missing = || Problem::not_found("transfer");
    let (mut payments, mut accounts) = (Vec::new(), Vec::new());
    for view in session.billing.transfers(ids).await? {
        let view = view.ok_or_else(missing)?;
        // The nodes show a key only within its key space.
        if view.key.is_empty() {
            return Err(forbidden());
        }
        if view.kind() != LegKind::Refund && view.share_of.is_empty() {
            let transfer = view.transfer.ok_or_else(missing)?;
            payments.push(TransferId(parse_id(&transfer.id).map_err(|_| missing())?));
            accounts.extend([transfer.debit_account_id, transfer.credit_account_id]);
        }
    }
    if payments.is_empty() {
        return Err(Problem::invalid(
            "a refund or a share cannot be reported; report the original payment",
        ));
    }
    if session
        .billing
        .accounts(&accounts)
        .await?
        .iter()
        .any(Option::is_none)
    {
        return Err(forbidden());
    }
    Ok(payments)
}
