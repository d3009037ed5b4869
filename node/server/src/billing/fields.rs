//! Checks and reads the fields of a leg that need no lookup.

use farthing_ledger::Transfer;
use farthing_ledger::billing::{Route, Shortfall};
use farthing_proto::convert::id::parse_optional_id;
use farthing_proto::v1::{self, LegKind, OnShortfall};

use super::Failure;
use super::input::{self, invalid};

/// A route with the leg's code and user data, and without accounts.
pub(super) fn labels(leg: &v1::Leg) -> Result<Route, Failure> {
    Ok(Route::of(&Transfer {
        user_data_128: parse_optional_id(&leg.user_data_128)
            .map_err(|error| invalid("user_data_128", error))?,
        user_data_64: leg.user_data_64,
        user_data_32: leg.user_data_32,
        code: input::code(leg.code)?,
        ..Transfer::default()
    }))
}

/// The route of a hold, with the labels that its end has set.
pub(super) fn inherited(labels: Route, hold: &Transfer) -> Route {
    fn or<T: Default + PartialEq>(own: T, inherited: T) -> T {
        if own == T::default() { inherited } else { own }
    }
    let own = labels.transfer(0);
    Route::of(&Transfer {
        code: or(own.code, hold.code),
        user_data_128: or(own.user_data_128, hold.user_data_128),
        user_data_64: or(own.user_data_64, hold.user_data_64),
        user_data_32: or(own.user_data_32, hold.user_data_32),
        ..*hold
    })
}

pub(super) fn amount(leg: &v1::Leg, scale: Option<u8>) -> Result<Option<u128>, Failure> {
    let text = leg.amount.as_deref();
    text.map(|text| input::amount("amount", text, scale))
        .transpose()
}

pub(super) fn shortfall(leg: &v1::Leg) -> Shortfall {
    match leg.on_shortfall() {
        _ if leg.incurred => Shortfall::Incurred,
        OnShortfall::Decline => Shortfall::Decline,
        OnShortfall::Collect => Shortfall::Collect,
        OnShortfall::Debt => Shortfall::Debt,
    }
}

pub(super) fn check(leg: &v1::Leg) -> Result<LegKind, Failure> {
    let kind = LegKind::try_from(leg.kind).map_err(|error| invalid("kind", error))?;
    let moves = matches!(kind, LegKind::Transfer | LegKind::Hold);
    let policy =
        OnShortfall::try_from(leg.on_shortfall).map_err(|error| invalid("on_shortfall", error))?;
    let is_owed = leg.settle || kind == LegKind::Refund;
    let is_direct = leg.fallback_accounts.is_empty() && leg.suspense_account.is_empty();
    let may_share = matches!(kind, LegKind::Transfer | LegKind::Capture) && is_direct;
    let rules = [
        (
            "original_index",
            leg.original_index.is_some() && leg.original_key.is_empty(),
            "needs original_key",
        ),
        (
            "original_key",
            moves && !leg.original_key.is_empty(),
            "is only for a capture, void or refund",
        ),
        (
            "shares",
            !leg.shares.is_empty() && !may_share,
            "is only for a capture, a settlement, or a transfer without fallback_accounts and suspense_account",
        ),
        (
            "payee_bears",
            leg.payee_bears && kind != LegKind::Refund,
            "is only for a refund",
        ),
        (
            "fallback_accounts",
            kind != LegKind::Transfer && !leg.fallback_accounts.is_empty(),
            "is only for a transfer",
        ),
        (
            "cash_only",
            leg.cash_only && !moves,
            "is only for a transfer or hold",
        ),
        (
            "settle",
            leg.settle && kind != LegKind::Capture,
            "is only for a capture",
        ),
        (
            "on_shortfall",
            policy == OnShortfall::Debt && !is_owed,
            "debt is only for a settlement or refund; set incurred to record usage that has already happened",
        ),
        (
            "incurred",
            leg.incurred && !is_owed && kind != LegKind::Transfer,
            "is only for a transfer, settlement or refund",
        ),
        (
            "incurred",
            leg.incurred && (policy == OnShortfall::Collect || !leg.fallback_accounts.is_empty()),
            "cannot be combined with collect or fallback_accounts",
        ),
        (
            "suspense_account",
            !leg.suspense_account.is_empty()
                && (kind != LegKind::Transfer || !leg.fallback_accounts.is_empty()),
            "is only for a transfer without fallback_accounts",
        ),
        (
            "on_shortfall",
            policy == OnShortfall::Collect && !is_owed && !moves,
            "is only for a transfer, hold, settlement or refund",
        ),
        ("amount", moves && leg.amount.is_none(), "is required"),
        (
            "amount",
            kind == LegKind::Void && leg.amount.is_some(),
            "a void releases the whole hold",
        ),
        (
            "original_id",
            moves && !leg.original_id.is_empty(),
            "is only for a capture, void or refund",
        ),
        (
            "debit_account",
            !moves && !leg.debit_account.is_empty(),
            "is only for a transfer or hold",
        ),
        (
            "credit_account",
            !moves && !leg.credit_account.is_empty(),
            "is only for a transfer or hold",
        ),
        (
            "controlling_payee",
            !leg.controlling_payee.is_empty()
                && (kind != LegKind::Hold || !leg.credit_account.is_empty()),
            "is only for a hold, in place of credit_account",
        ),
        (
            "timeout_s",
            kind != LegKind::Hold && leg.timeout_s != 0,
            "is only for a hold",
        ),
    ];
    rules
        .into_iter()
        .find(|it| it.1)
        .map_or(Ok(kind), |(field, _, why)| Err(invalid(field, why)))
}
