//! Declined transactions, and why they were declined.

use farthing_ledger::billing::wallet::Cause;
use farthing_ledger::billing::{CLOSE_CODE, DeclinedPayment, FREEZE_CODE, Row};
use farthing_ledger::{AMOUNT_MAX, AccountId, Record};
use farthing_proto::access::SUPPORT;
use farthing_proto::convert::id::{format_id, format_optional_id};
use farthing_proto::v1;

use super::super::dated_keys::sent_key;
use super::super::input::invalid;
use super::super::lifecycle::UNKNOWN_ACCOUNT;
use super::super::lists::page_of;
use super::super::results::{balance, reaches_decline, status_name};
use super::super::wallets::view;
use super::super::{Failure, Views};
use super::calendar::Calendar;
use crate::queries::token::Kind;
use crate::storage::query::Mark;
use crate::storage::{Error, unless_archived};

pub(super) fn list(
    views: &mut Views<'_>,
    mut request: v1::ListDeclinesRequest,
) -> Result<v1::DeclinePage, Failure> {
    let page = v1::PageRequest {
        reversed: true,
        ..request.page.take().unwrap_or_default()
    };
    let asked = page_of(views.call, Kind::ListDeclines, &request, &page)?;
    let range = request.range.unwrap_or_default();
    if !range.period.is_empty() {
        return Err(invalid("range.period", "declines have no periods"));
    }
    let (_, since, until) = Calendar::of(&range)?;
    let context = &views.call.context;
    context.require_history_through(views.reader, Some(until.saturating_sub(1)))?;
    let account = views.find_visible("account", &request.account)?;
    let account = account.ok_or_else(|| invalid("account", UNKNOWN_ACCOUNT))?;
    if !views.call.rights.may_support(account.ledger, account.id) {
        return Err(views
            .call
            .access
            .deny(&format!("it needs `{SUPPORT}` for this account"))
            .into());
    }
    let until = asked
        .paging
        .after
        .map_or(until, |mark| mark.timestamp.min(until));
    let mut rows = views.reader.declines(
        account.id,
        [since.unwrap_or(0), until],
        asked.paging.limit + 1,
    )?;
    let has_more = rows.len() > asked.paging.limit;
    rows.truncate(asked.paging.limit);
    views.call.access.charge(rows.len());
    let next = rows.last().filter(|_| has_more).map(|row| Mark {
        sequence: 0,
        timestamp: row.timestamp,
    });
    let declines = rows.iter().map(|row| {
        let payment = decode(row)?;
        let mut shown = describe(views, &payment, row.timestamp)?;
        // In the payee's list, the payer's balance would be taken for the payee's.
        if payment.credit == account.id.0 {
            shown.balance = None;
        }
        Ok::<_, Error>(shown)
    });
    Ok(v1::DeclinePage {
        declines: declines.collect::<Result<_, _>>()?,
        next_page_token: asked.token(next),
    })
}

fn decode(row: &Record) -> Result<DeclinedPayment<'_>, Error> {
    DeclinedPayment::from_bytes(&row.value)
        .ok_or_else(|| Error::damaged("record", "malformed decline"))
}

/// The decline of the transaction with this id, if the caller sent it or may support an account that lists it.
pub(super) fn find(
    views: &mut Views<'_>,
    id: u128,
    is_own: bool,
) -> Result<Option<v1::DeclineView>, Error> {
    let Some((outcome, decline, timestamp)) = views.reader.decline(id)? else {
        return Ok(None);
    };
    let (call, reader) = (views.call, views.reader);
    let listing = |id| reader.record(&Row::DeclineOf(AccountId(id), timestamp).key());
    let supports = |id| {
        let account = reader.account(AccountId(id))?.unwrap_or_default();
        Ok::<_, Error>(call.rights.may_support(account.ledger, account.id))
    };
    let row = listing(decline.account)?;
    let mut payment = row.as_ref().map(decode).transpose()?.unwrap_or_default();
    if row.is_none() {
        (payment.id, payment.status, payment.amount) = (id, outcome.status, AMOUNT_MAX);
        (payment.debit, payment.sequence) = (decline.account, decline.sequence);
    }
    let may_see = (is_own && reaches_decline(views, id)?)
        || supports(decline.account)?
        || (supports(payment.credit)? && listing(payment.credit)?.is_some());
    may_see
        .then(|| describe(views, &payment, timestamp))
        .transpose()
}

fn describe(
    views: &mut Views<'_>,
    payment: &DeclinedPayment<'_>,
    timestamp: u64,
) -> Result<v1::DeclineView, Error> {
    let status = status_name(payment.status);
    let mut shown = v1::DeclineView {
        transaction_id: format_id(payment.id),
        timestamp,
        status: status.to_owned(),
        key: sent_key(payment.id, payment.key).into_owned(),
        client: payment.principal.to_owned(),
        description: payment.description.to_owned(),
        ..Default::default()
    };
    let [debit, credit] = [payment.debit, payment.credit].map(AccountId);
    let sides = views.reader.accounts(&[debit, credit])?;
    if let Some(payer) = sides[0].filter(|payer| views.sees(payer.ledger, payer.id)) {
        if let Some(last) = unless_archived(views.reader.last_change(payer.id, payment.sequence))? {
            let balances = last.map(|change| change.balances).unwrap_or_default();
            shown.balance = Some(balance(views, payer.ledger, payer.id, &balances)?);
        }
        shown.spender = payment.spender.to_owned();
    }
    let visible = sides
        .iter()
        .flatten()
        .find(|side| views.sees(side.ledger, side.id));
    if let Some(ledger) = visible.map(|side| side.ledger) {
        if payment.amount != AMOUNT_MAX {
            shown.amount = view::fixed(payment.amount, views.scale(ledger)?);
        }
        shown.currency = views.currency(ledger)?;
        (shown.debit_account_id, shown.credit_account_id) =
            (format_optional_id(debit.0), format_optional_id(credit.0));
        // The accounts of a declined leg can be on different ledgers.
        for (side, name) in sides.iter().zip([
            &mut shown.debit_account_name,
            &mut shown.credit_account_name,
        ]) {
            if let Some(side) = side {
                *name = views.name(side.ledger, side.id)?;
            }
        }
    }
    let stored = views
        .reader
        .decline(payment.id)?
        .map(|(_, decline, _)| decline)
        .unwrap_or_default();
    let exceeded = stored.exceeded;
    // The cause tells the state of the account.
    let sees_payer = sides[0].is_some_and(|payer| views.sees(payer.ledger, payer.id));
    let cause = stored.cause.filter(|_| sees_payer);
    shown.cause = cause.map_or("", Cause::name).to_owned();
    if let Some(payer) = sides[0] {
        shown.exceeded_limit = view::exceeded(views, payer.ledger, payer.id, exceeded.as_ref())?;
    }
    let closed = match status {
        "debit_account_already_closed" => sides[0],
        "credit_account_already_closed" => sides[1],
        _ => None,
    };
    let hold = match closed.filter(|side| views.sees(side.ledger, side.id)) {
        Some(side) => views.reader.closing_hold_at(side.id, payment.sequence)?,
        None => None,
    };
    let state = match hold.map(|hold| hold.code) {
        _ if cause == Some(Cause::Freeze) => "frozen",
        Some(FREEZE_CODE) => "frozen",
        Some(CLOSE_CODE) => "closed",
        _ => "frozen or closed",
    };
    shown.reason = match cause {
        Some(Cause::UnusableCredit) => {
            "The paying account had enough only with credit that this payment could not use"
                .to_owned()
        }
        _ => reason(status, shown.exceeded_limit.as_ref(), state),
    };
    Ok(shown)
}

/// `state` describes an account that was not open.
fn reason(status: &str, limit: Option<&v1::SpendingLimit>, state: &str) -> String {
    if let Some(v1::SpendingLimit {
        spender,
        period,
        amount,
        spent,
        ..
    }) = limit
    {
        let whose = if spender.is_empty() {
            "The account's".to_owned()
        } else {
            format!("Spender {spender}'s")
        };
        let period = if period == "lifetime" {
            "in total".to_owned()
        } else {
            format!("per {period}")
        };
        return format!(
            "{whose} limit is {amount} {period}, and {spent} was already spent or held"
        );
    }
    let text = match status {
        "exceeds_credits" => "The paying account did not have enough funds",
        "exceeds_debits" => "The receiving account was at its limit",
        "debit_account_already_closed" => return format!("The paying account was {state}"),
        "credit_account_already_closed" => return format!("The receiving account was {state}"),
        "debit_account_not_found" => "The paying account did not exist",
        "credit_account_not_found" => "The receiving account did not exist",
        "risk_denied" => "Risk scoring denied the payment",
        "risk_review" => "Risk scoring asked for a review",
        "risk_not_scored" => "The payment could not be scored for risk",
        "over_cap" => "The payment exceeded a cap at an edge",
        "exceeds_refundable" => "The refund was more than what remained of the payment",
        "exceeds_pending_transfer_amount" => "The capture was more than its hold",
        "pending_transfer_expired" => "The hold had expired",
        "pending_transfer_already_posted" => "The hold had already been captured",
        "pending_transfer_already_voided" => "The hold had been voided",
        _ => {
            let mut words = status.replace('_', " ");
            words.get_mut(..1).map(str::make_ascii_uppercase);
            return words;
        }
    };
    text.to_owned()
}
