//! Starts payouts for the workers of `farthing payout run`.

use std::collections::VecDeque;
use std::sync::Arc;

use axum::http::StatusCode;
use farthing_client::billing::ListPayoutsRequest;
use farthing_client::services::payout_id;
use farthing_client::{AccountId, CreateTransferStatus, Reason, format_id, parse_id};
use farthing_rails::order;
use farthing_rails::payee::{Address, Details};
use farthing_rails::workflow::{Clock, DeskError, Payment, Phase};
use farthing_views::{PayoutProgress, PayoutSummary, PostalAddress, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::risk::{self, RiskContext};
use crate::input::{Json, Order, Paging, Path, Query};
use crate::json::Object;
use crate::ledger_ref::LedgerFilter;
use crate::output::{Created, Page, page};
use crate::problem::Problem;
use crate::quoted_keys::{self, KeyScope};
use crate::scalars::{AccountRef, Amount, Code, Currency, Id, Key, Number, Text};
use crate::scoring::Debit;
use crate::sessions::Session;

/// Beyond this, parts that were divided again are shown as such.
const PARTS_MAX: usize = 256;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Party {
    name: Text<1, 70>,
    /// IBAN or account number.
    account: Text<1, 42>,
    /// BIC or routing number; not needed with an IBAN.
    bank: Option<Text<0, 11>>,
}

/// A postal address in Latin script.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewPostalAddress {
    street: Option<Text<0, 70>>,
    building_number: Option<Text<0, 16>>,
    postal_code: Option<Text<0, 16>>,
    town: Text<1, 35>,
    /// State or province.
    region: Option<Text<0, 35>>,
    /// An upper-case ISO 3166-1 code, such as CH.
    country: Text<2, 2>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewPayout {
    risk_context: Option<Object<RiskContext>>,
    debit_account: AccountRef,
    amount: Amount,
    /// An ISO 4217 code, which must be that of the account's ledger.
    currency: Currency,
    /// The sender, as banks know it.
    payer: Object<Party>,
    payee: Object<Party>,
    payee_address: Option<Object<NewPostalAddress>>,
    /// An ISO 11649 creditor reference, such as RF18539007547034. ISO 20022 rails send it instead of `remittance`.
    reference: Option<Text<1, 35>>,
    /// Shown to the payee.
    remittance: Option<Text<0, 140>>,
    /// Code of its transfers; 1 by default.
    code: Option<Code>,
    /// How long to keep trying. The default, a day, also allows a rail that settles on the next business day.
    deadline_s: Option<Number<1, 2_592_000>>,
    /// Use only this rail.
    rail: Option<Text<1, 40>>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Payout {
    id: String,
    #[serde(flatten)]
    progress: PayoutProgress,
    currency: String,
    debit_account_id: String,
    payee_name: String,
    payee_account: String,
    payee_address: Option<PostalAddress>,
    /// The ISO 11649 creditor reference.
    reference: Option<String>,
    remittance: String,
    /// The parts of a divided payout, which are paid separately.
    parts: Vec<PayoutProgress>,
    created_at: Timestamp,
}

async fn show(session: &Session, id: u128) -> Result<Payout, Problem> {
    let workflow = session.desk.show(id).await?.workflow;
    let details = session.desk.details(id).await?;
    let mut waiting = VecDeque::<u128>::new();
    if let Phase::Divided { parts } = &workflow.phase {
        waiting.extend(parts);
    }
    let mut shown = Vec::new();
    while let Some(id) = waiting.pop_front() {
        let part = session.desk.show(id).await?.workflow;
        match &part.phase {
            Phase::Divided { parts }
                if parts.len() > 1 && shown.len() + waiting.len() < PARTS_MAX =>
            {
                waiting.extend(parts)
            }
            _ => shown.push(PayoutProgress::from(&part)),
        }
    }
    Ok(Payout {
        id: format_id(id),
        progress: PayoutProgress::from(&workflow),
        currency: workflow.payment.currency.to_string(),
        debit_account_id: format_id(workflow.payment.account.0),
        payee_name: workflow.payment.creditor.name,
        payee_account: workflow.payment.creditor.account,
        payee_address: details.address.map(PostalAddress::from),
        reference: details.reference,
        remittance: workflow.payment.remittance,
        parts: shown,
        created_at: session.desk.created_at(id).await?.into(),
    })
}

async fn cluster_time(session: &Session) -> Result<u64, Problem> {
    let clock = Clock::of_cluster();
    clock.set(&session.client).await?;
    Ok(clock.now())
}

pub(super) fn party(Object(party): Object<Party>) -> order::Party {
    order::Party {
        name: party.name.0,
        account: party.account.0,
        bank: party.bank.unwrap_or_default().0,
    }
}

pub(super) fn postal_address(Object(new): Object<NewPostalAddress>) -> Address {
    let mut address = Address::new(new.town.0, new.country.0);
    address.street = new.street.unwrap_or_default().0;
    address.building_number = new.building_number.unwrap_or_default().0;
    address.postal_code = new.postal_code.unwrap_or_default().0;
    address.region = new.region.unwrap_or_default().0;
    address
}

pub(super) async fn create_payout(
    session: Arc<Session>,
    (mut key, Json(new)): (Key, Json<NewPayout>),
) -> Result<Created<Payout>, Problem> {
    let account = session.billing.account(&new.debit_account.0).await?;
    let account = account
        .and_then(|it| it.account)
        .ok_or_else(|| Problem::not_found("account"))?;
    let currency = order::Currency::try_from(new.currency.0)
        .map_err(|error| Problem::invalid(error.to_string()))?;
    let payment = Payment {
        account: AccountId(parse_id(&account.id).map_err(|_| Problem::not_found("account"))?),
        ledger: account.ledger,
        code: new.code.map_or(1, |it| it.0 as u16),
        currency,
        amount: Payment::parse_amount(&new.amount.0, currency)
            .map_err(|error| Problem::invalid(error.to_string()))?,
        debtor: party(new.payer),
        creditor: party(new.payee),
        remittance: new.remittance.unwrap_or_default().0,
        deadline_s: new.deadline_s.map_or(86_400, |it| it.0),
        rail: new.rail.map(|it| it.0),
    };
    let details = Details::new(
        new.payee_address.map(postal_address),
        new.reference.map(|text| text.0),
    );
    quoted_keys::resolve(&session, KeyScope::Payout, &mut key.0).await?;
    let id = payout_id::derive(&session.billing.key_space().await?, &key.0);
    // The payee is outside the ledger, so the payer stands in for it.
    let mut debit = Debit::score(
        &session,
        &account.id,
        &account.id,
        &new.amount.0,
        risk::context(new.risk_context)?,
    )
    .await?;
    if let Some(problem) = debit.refusal() {
        match session.desk.show(id).await {
            Err(DeskError::NotFound) => return Err(problem),
            found => found?,
        };
    }
    let now = cluster_time(&session).await?;
    let is_new = match session.desk.start_with(id, &payment, &details, now).await {
        Err(error @ DeskError::Refused(CreateTransferStatus::ExceedsCredits)) => {
            let cause = session
                .billing
                .explain_debit(&account.id, &new.amount.0)
                .await;
            return Err(Problem::from(error).caused_by(Some(cause)));
        }
        started => started?,
    };
    // A payout's first hold has its id.
    debit.booked(&session, &[format_id(id)], !is_new).await;
    // A 4xx would now tell the client that nothing was started.
    show(&session, id).await.map(Created).map_err(|_| {
        let detail = "the payout was started, but its status could not be read; retry with the same Idempotency-Key";
        Problem::new(StatusCode::GATEWAY_TIMEOUT, "unknown_outcome", detail)
    })
}

async fn owned(session: &Session, id: &Id) -> Result<u128, Problem> {
    // A revoked key must get 401 even if the id is wrong.
    let key_space = session.billing.key_space().await?;
    let id = parse_id(&id.0).map_err(|_| Problem::not_found("payout"))?;
    if payout_id::belongs_to(id, &key_space) {
        return Ok(id);
    }
    // A schedule's payout is in no key space, so only the caller's permissions decide.
    match session.desk.show(id).await {
        Ok(found) if found.workflow.run.is_some() => Ok(id),
        Err(DeskError::Client(error)) if error.reason() != Some(Reason::PermissionDenied) => {
            Err(error.into())
        }
        _ => Err(Problem::not_found("payout")),
    }
}

pub(super) async fn get_payout(
    session: Arc<Session>,
    Path(id): Path<Id>,
) -> Result<Json<Payout>, Problem> {
    let id = owned(&session, &id).await?;
    show(&session, id).await.map(Json)
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct PayoutSearch {
    /// The debit account.
    account: Option<AccountRef>,
    /// `ready`, `sent`, `review`, `paid`, `divided`, `failed`, `cancelled` or `returned`.
    status: Option<Text<1, 16>>,
    #[schemars(with = "crate::ledger_ref::LedgerRef")]
    ledger: Option<LedgerFilter>,
    /// Oldest first by default.
    order: Option<Order>,
}

impl PayoutSearch {
    pub(super) async fn request(
        self,
        session: &Session,
        paging: Paging,
    ) -> Result<ListPayoutsRequest, Problem> {
        Ok(ListPayoutsRequest {
            account: self.account.unwrap_or_default().0,
            status: self.status.unwrap_or_default().0,
            ledger: LedgerFilter::resolve(self.ledger, &session.billing).await?,
            page: Some(paging.request(self.order)),
            ..Default::default()
        })
    }
}

pub(super) async fn list_payouts(
    session: Arc<Session>,
    (paging, Query(search)): (Paging, Query<PayoutSearch>),
) -> Result<Json<Page<PayoutSummary>>, Problem> {
    let mut found = session
        .billing
        .page(search.request(&session, paging).await?)
        .await?;
    let key_space = session.billing.key_space().await?;
    found.payouts.retain(|payout| {
        parse_id(&payout.id).is_ok_and(|id| payout_id::belongs_to(id, &key_space))
    });
    Ok(page(found.payouts, found.next_page_token))
}

pub(super) async fn cancel_payout(
    session: Arc<Session>,
    Path(id): Path<Id>,
) -> Result<Json<Payout>, Problem> {
    let id = owned(&session, &id).await?;
    let now = cluster_time(&session).await?;
    match session.desk.cancel(id, now).await {
        Ok(_)
        | Err(DeskError::Phase {
            is: "cancelled", ..
        }) => {}
        Err(error) => return Err(error.into()),
    }
    show(&session, id).await.map(Json)
}

impl From<DeskError> for Problem {
    fn from(error: DeskError) -> Self {
        let detail = error.to_string();
        match error {
            DeskError::Client(error) => error.into(),
            DeskError::NotFound => Self::not_found("payout"),
            DeskError::Missing(what) => Self::not_found(what),
            DeskError::Suspended { .. } => {
                Self::new(StatusCode::CONFLICT, "payee_suspended", detail)
            }
            DeskError::IdTaken => Self::declined("key_conflict"),
            DeskError::Refused(status) => Self::declined(&status.to_string()),
            DeskError::Phase { .. } => Self::new(StatusCode::CONFLICT, "not_cancellable", detail),
            DeskError::Payment(_)
            | DeskError::Scale { .. }
            | DeskError::Currency { .. }
            | DeskError::NoLedger(_) => Self::invalid(detail),
            _ => Self::new(StatusCode::SERVICE_UNAVAILABLE, "unavailable", detail),
        }
    }
}
