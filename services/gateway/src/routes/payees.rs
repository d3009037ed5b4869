//! The payees that wallets store for scheduled payouts.

use std::sync::Arc;

use farthing_client::services::schedule::Wallet;
use farthing_client::{AccountId, format_id, parse_id};
use farthing_rails::payee::Details;
use farthing_rails::payee::stored::{Payees, WalletPayee};
use farthing_rails::workflow::Clock;
use farthing_views::{Payee, SuspendedPayee};
use futures::{StreamExt as _, TryStreamExt as _};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::payouts::{NewPostalAddress, Party, party, postal_address};
use crate::input::{Json, Paging, Path};
use crate::json::Object;
use crate::output::{Page, page, page_of};
use crate::problem::Problem;
use crate::scalars::{AccountRef, Id, Text};
use crate::sessions::Session;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewPayee {
    payee: Object<Party>,
    payee_address: Option<Object<NewPostalAddress>>,
    /// An ISO 11649 creditor reference, such as RF18539007547034. ISO 20022 rails send it instead of the remittance text.
    reference: Option<Text<1, 35>>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Resumption {
    /// The payout that suspended the bank account; the wallet's stored payee by default.
    payout_id: Option<Id>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct PayeeStatus {
    #[schemars(extend("enum" = ["active", "erased"]))]
    status: &'static str,
}

pub(super) async fn set_payee(
    session: Arc<Session>,
    (Path(account), Json(new)): (Path<AccountRef>, Json<NewPayee>),
) -> Result<Json<Payee>, Problem> {
    let details = Details::new(
        new.payee_address.map(postal_address),
        new.reference.map(|text| text.0),
    );
    let payees = Payees::new(&session.client);
    let set = payees.set(&account.0, party(new.payee), details).await?;
    Ok(Json(set.into()))
}

pub(super) async fn get_payee(
    session: Arc<Session>,
    Path(account): Path<AccountRef>,
) -> Result<Json<Payee>, Problem> {
    let found = Payees::new(&session.client).get(&account.0).await?;
    Ok(Json(found.into()))
}

pub(super) async fn erase_payee(
    session: Arc<Session>,
    Path(account): Path<AccountRef>,
) -> Result<Json<PayeeStatus>, Problem> {
    Payees::new(&session.client).erase(&account.0).await?;
    Ok(Json(PayeeStatus { status: "erased" }))
}

pub(super) async fn resume_payee(
    session: Arc<Session>,
    (Path(account), Json(resumption)): (Path<AccountRef>, Json<Resumption>),
) -> Result<Json<PayeeStatus>, Problem> {
    let payout = resumption.payout_id.and_then(|id| parse_id(&id.0).ok());
    let payees = Payees::new(&session.client);
    payees.resume(&account.0, payout).await?;
    Ok(Json(PayeeStatus { status: "active" }))
}

fn wallet_of_cursor(cursor: &str) -> Option<Wallet> {
    let (ledger, account) = cursor.split_once('.')?;
    Some(Wallet {
        ledger: ledger.parse().ok()?,
        account: AccountId(parse_id(account).ok()?),
    })
}

pub(super) async fn list_payees(
    session: Arc<Session>,
    paging: Paging,
) -> Result<Json<Page<Payee>>, Problem> {
    let (size, after) = paging.after(wallet_of_cursor)?;
    let payees = Payees::new(&session.client);
    let found: Vec<WalletPayee> = payees.list(after).take(size).try_collect().await?;
    let next = found.get(size - 1).map(|last| {
        let Wallet { ledger, account } = last.wallet;
        format!("{ledger}.{}", format_id(account.0))
    });
    Ok(page(found, next.unwrap_or_default()))
}

pub(super) async fn list_suspended_payees(
    session: Arc<Session>,
    paging: Paging,
) -> Result<Json<Page<SuspendedPayee>>, Problem> {
    let payees = Payees::new(&session.client);
    page_of(payees.suspended(Clock::of_cluster().now()).await?, paging)
}
