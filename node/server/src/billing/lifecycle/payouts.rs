//! Lists payouts, finished ones too. The first hold of each has the payout's id and is in the history of a transit account.

use farthing_ledger::custody::payout_key;
use farthing_ledger::{AccountId, Transfer};
use farthing_proto::access::Verb;
use farthing_proto::convert::amount::format_amount;
use farthing_proto::convert::id::format_id;
use farthing_proto::services::payout::{PHASES, Record, reason};
use farthing_proto::{services, v1};

use super::super::input::invalid;
use super::super::lists::page_of;
use super::super::{Call, Failure, Views};
use super::UNKNOWN_ACCOUNT;
use crate::access::Rights;
use crate::payouts::owner;
use crate::queries::token::Kind;
use crate::storage::query::Scope;

pub(in crate::billing) fn denial(rights: &Rights) -> Option<String> {
    (!rights.may(Verb::Settle) && !rights.only_requests_payouts() && !rights.supports())
        .then(|| "it needs `request_payouts` or `settle`, or `support` to only look".to_owned())
}

pub(in crate::billing) fn may_see(rights: &Rights, ledger: u32, payer: AccountId) -> bool {
    rights.may(Verb::Settle)
        || rights.may_request_payout(ledger, payer.0, 0)
        || rights.may_support(ledger, payer)
}

pub(in crate::billing) fn find(
    views: &mut Views<'_>,
    id: &str,
) -> Result<v1::FoundPayout, Failure> {
    views.call.access.pay(1)?;
    let hold = views
        .find_transfer("id", id)?
        .map(|row| row.transfer)
        .filter(|hold| {
            owner(hold) == Some(hold.id.0)
                && may_see(&views.call.rights, hold.ledger, hold.debit_account_id)
        });
    let payout = hold.map(|hold| view(views, &hold)).transpose()?.flatten();
    Ok(v1::FoundPayout { payout })
}

pub(super) fn list(
    call: &Call,
    views: &mut Views<'_>,
    mut request: v1::ListPayoutsRequest,
) -> Result<v1::PayoutPage, Failure> {
    call.access.pay(1)?;
    let page = request.page.take().unwrap_or_default();
    request.consistency = None;
    let asked = page_of(call, Kind::ListPayouts, &request, &page)?;
    if !request.status.is_empty() && !PHASES.contains(&request.status.as_str()) {
        return Err(invalid(
            "status",
            format!("expected one of {}", PHASES.join(", ")),
        ));
    }
    let sees = |ledger, payer| may_see(&call.rights, ledger, payer);
    let payer = match request.account.as_str() {
        "" => None,
        reference => {
            let found = views
                .find_account("account", reference)?
                .filter(|account| sees(account.ledger, account.id));
            Some(found.ok_or_else(|| invalid("account", UNKNOWN_ACCOUNT))?)
        }
    };
    let reader = views.reader;
    let ledgers: Vec<u32> = match (request.ledger, payer) {
        (0, None) => reader
            .ledgers()?
            .iter()
            .map(|ledger| ledger.ledger)
            .collect(),
        (0, Some(payer)) => vec![payer.ledger],
        (ledger, _) => vec![ledger],
    };
    let transit: Vec<_> = ledgers
        .into_iter()
        .map(|ledger| services::account("transit", Some(""), ledger))
        .collect();
    let transit: Vec<_> = reader
        .accounts(&transit)?
        .into_iter()
        .flatten()
        .map(|account| account.id)
        .collect();
    let payer = payer.map(|account| account.id);
    let scope = payer
        .map(Scope::of_account)
        .or_else(|| call.rights.payout_scope());
    let found = reader.transfers_of_any(&transit, scope.as_slice(), &asked.paging, |hold| {
        owner(hold) == Some(hold.id.0)
            && payer.is_none_or(|id| id == hold.debit_account_id)
            && sees(hold.ledger, hold.debit_account_id)
    })?;
    let mut payouts = Vec::new();
    for row in &found.rows {
        payouts.extend(
            view(views, &row.transfer)?
                .filter(|payout| request.status.is_empty() || payout.status == request.status),
        );
    }
    call.access.charge(payouts.len());
    Ok(v1::PayoutPage {
        payouts,
        next_page_token: asked.token(found.next),
        applied_index: reader.applied_index(),
    })
}

/// `None` if the hold only looks like that of a payout.
fn view(views: &mut Views<'_>, hold: &Transfer) -> Result<Option<v1::PayoutView>, Failure> {
    let row = payout_key(hold.id.0)
        .map(|key| views.reader.record(&key))
        .transpose()?
        .flatten();
    let Some(row) = row.filter(|row| !row.deleted) else {
        return Ok(None);
    };
    // A malformed record must not hide the funds that its payout holds.
    let mut record = Record::parse(&row.value).unwrap_or_default();
    let failure = record.history.pop().filter(|_| record.phase.is != "paid");
    let failure = failure.unwrap_or_default();
    let rail = match record.phase.attempt {
        Some(attempt) => attempt.rail,
        None if record.phase.is == "returned" => failure.rail.clone(),
        None => String::new(),
    };
    let scale = views.scale(hold.ledger)?;
    Ok(Some(v1::PayoutView {
        id: format_id(hold.id.0),
        status: record.phase.is,
        debit_account_id: format_id(hold.debit_account_id.0),
        ledger: hold.ledger,
        amount: format_amount(hold.amount, scale),
        currency: record.payment.currency,
        scale: scale.into(),
        payee_name: record.payment.creditor.name,
        payee_account: record.payment.creditor.account,
        remittance: record.payment.remittance,
        timestamp: hold.timestamp,
        debit_account_name: views.name(hold.ledger, hold.debit_account_id)?,
        rail,
        attempts: record.attempts,
        last_failure: reason::for_support(failure.reason()).to_owned(),
        part_ids: record.phase.parts,
    }))
}
