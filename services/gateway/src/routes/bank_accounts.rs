//! Shows bank accounts, their proofs of cash and their credits in suspense.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::http::StatusCode;
use farthing_rails::cash::proof;
use farthing_rails::cash::{balances, bank_accounts, suspense};
use farthing_rails::files::Error;
use farthing_rails::workflow::Clock;
use farthing_views::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;

use crate::input::{Json, Paging, Path};
use crate::output::{Page, page, page_of};
use crate::problem::Problem;
use crate::scalars::Text;
use crate::sessions::Session;

#[derive(Serialize, JsonSchema)]
pub(super) struct BankAccount {
    name: String,
    /// The rails that pay or have paid from it.
    rails: BTreeSet<String>,
    /// Its IBAN or account number, if a rail's settings give it.
    number: Option<String>,
    /// One for each ledger.
    positions: Vec<BankPosition>,
}

/// Amounts are signed decimals.
#[derive(Serialize, JsonSchema)]
struct BankPosition {
    ledger: u32,
    currency: String,
    /// The ledger account that holds the cash.
    account_id: String,
    balance: String,
    /// Held for orders and conversions.
    reserved: String,
    /// Your own money on its way there.
    arriving: String,
    /// The part of `balance` that the bank's reports support. Null for an account without statements.
    confirmed: Option<String>,
}

/// `bank_balance` is `our_balance` plus `in_transit`, `exceptions` and `remainder`. Amounts are signed decimals.
#[derive(Serialize, JsonSchema)]
pub(super) struct ProofOfCash {
    bank_account: String,
    currency: String,
    /// There is a statement, and no exception or alert.
    passed: bool,
    statement_date: Option<String>,
    /// Null before the first statement.
    bank_balance: Option<String>,
    our_balance: String,
    /// Differences in timing.
    in_transit: Vec<CashDifference>,
    /// Differences that need an operator.
    exceptions: Vec<CashDifference>,
    /// Not zero when a statement is missing.
    remainder: Option<String>,
    alert: Option<String>,
    /// Your own money on its way in. It is not part of the sum.
    moves: Vec<CashDifference>,
}

#[derive(Serialize, JsonSchema)]
struct CashDifference {
    id: String,
    date: Option<String>,
    amount: String,
    reason: String,
    /// The bank's reference, or the id of the order or transfer.
    reference: String,
    remittance: String,
    payout_id: Option<String>,
    account_id: Option<String>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct SuspenseCredit {
    id: String,
    bank_account: String,
    amount: String,
    currency: String,
    bank_reference: String,
    /// What the payer wrote.
    remittance: String,
    /// Why no wallet was credited.
    reason: String,
    booked_at: Option<Timestamp>,
}

impl From<suspense::Credit> for SuspenseCredit {
    fn from(credit: suspense::Credit) -> Self {
        Self {
            id: credit.id,
            bank_account: credit.rail,
            amount: credit.amount,
            currency: credit.currency.to_string(),
            bank_reference: credit.bank_reference,
            remittance: credit.remittance,
            reason: credit.reason,
            booked_at: (credit.booked_at != 0).then(|| credit.booked_at.into()),
        }
    }
}

fn position(cash: balances::Balance) -> BankPosition {
    BankPosition {
        ledger: cash.ledger,
        currency: cash.currency.to_string(),
        account_id: cash.account_id,
        balance: cash.balance,
        reserved: cash.reserved,
        arriving: cash.arriving,
        confirmed: cash.confirmed,
    }
}

fn differences(items: Vec<proof::Difference>) -> Vec<CashDifference> {
    items
        .into_iter()
        .map(|item| CashDifference {
            id: item.id,
            date: item.date,
            amount: item.amount.to_string(),
            reason: item.reason,
            reference: item.reference,
            remittance: item.remittance,
            payout_id: item.payout,
            account_id: item.account,
        })
        .collect()
}

fn problem(error: Error) -> Problem {
    match error {
        Error::Client(error) => error.into(),
        Error::NotFound(_) => Problem::not_found("bank account with statements"),
        error => Problem::new(
            StatusCode::SERVICE_UNAVAILABLE,
            "unavailable",
            error.to_string(),
        ),
    }
}

pub(super) async fn list_bank_accounts(
    session: Arc<Session>,
    paging: Paging,
) -> Result<Json<Page<BankAccount>>, Problem> {
    let (request, now) = (paging.request(None), Clock::of_cluster().now());
    let mut accounts = bank_accounts::list(&session.client)
        .await
        .map_err(problem)?;
    accounts.retain(|account| account.name >= request.token);
    let next = accounts
        .get(request.size as usize)
        .map(|account| account.name.clone());
    let mut rows = Vec::new();
    for account in accounts.into_iter().take(request.size as usize) {
        let cash = balances::of(&session.client, &account, now)
            .await
            .map_err(problem)?;
        rows.push(BankAccount {
            name: account.name,
            rails: account.rails,
            number: account.party.map(|party| party.account),
            positions: cash.into_iter().map(position).collect(),
        });
    }
    Ok(page(rows, next.unwrap_or_default()))
}

pub(super) async fn get_proof_of_cash(
    session: Arc<Session>,
    Path(name): Path<Text<1, 40>>,
) -> Result<Json<ProofOfCash>, Problem> {
    let proof = proof::of(&session.client, &name.0, Clock::of_cluster().now())
        .await
        .map_err(problem)?;
    Ok(Json(ProofOfCash {
        passed: proof.passes(),
        bank_account: proof.rail,
        currency: proof.currency.to_string(),
        statement_date: proof.statement_date,
        bank_balance: proof.bank_balance.map(|amount| amount.to_string()),
        our_balance: proof.our_balance.to_string(),
        in_transit: differences(proof.in_transit),
        exceptions: differences(proof.exceptions),
        remainder: proof.remainder.map(|amount| amount.to_string()),
        alert: proof.alert,
        moves: differences(proof.moves),
    }))
}

pub(super) async fn list_suspense(
    session: Arc<Session>,
    paging: Paging,
) -> Result<Json<Page<SuspenseCredit>>, Problem> {
    page_of(
        suspense::list(&session.client).await.map_err(problem)?,
        paging,
    )
}
