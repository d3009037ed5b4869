//! Turns a leg with names and a decimal amount into a transfer.

use farthing_ledger::billing::wallet::SUSPENSE_CODE;
use farthing_ledger::billing::{BillingStatus, Leg};
use farthing_ledger::custody::TRANSIT_CODE;
use farthing_ledger::{AMOUNT_MAX, CreateTransferStatus, Transfer, TransferFlags};
use farthing_proto::convert::id::parse_optional_id;
use farthing_proto::services::{DEPOSIT_CODE, PAYOUT_ACCOUNT_CODES};
use farthing_proto::v1::{self, LegKind, OnShortfall};

use super::input::{self, invalid};
use super::wallets::terms::other_account;
use super::{Failure, Views};

/// The leg and the transfer whose permissions it needs, or the status for something that does not exist.
pub(super) type Resolved = Result<(Leg, Transfer), u32>;
/// The same with the most that the leg can move if it has no amount.
type Found = Result<(Leg, u128), u32>;

pub(super) fn resolve(views: &mut Views<'_>, leg: &v1::Leg) -> Result<Resolved, Failure> {
    let kind = check_fields(leg)?;
    let base = Transfer {
        user_data_128: parse_optional_id(&leg.user_data_128)
            .map_err(|error| invalid("user_data_128", error))?,
        user_data_64: leg.user_data_64,
        user_data_32: leg.user_data_32,
        timeout: leg.timeout_s,
        code: input::code(leg.code)?,
        flags: match kind {
            LegKind::Hold => TransferFlags::PENDING,
            LegKind::Capture => TransferFlags::POST_PENDING_TRANSFER,
            LegKind::Void => TransferFlags::VOID_PENDING_TRANSFER,
            LegKind::Transfer | LegKind::Refund => TransferFlags::default(),
        },
        ..Transfer::default()
    };
    let found = match kind {
        LegKind::Transfer | LegKind::Hold => movement(views, leg, base)?,
        _ => follow_up(views, leg, kind, base)?,
    };
    let scale = found
        .ok()
        .map(|(it, _)| views.scale(it.transfer.ledger))
        .transpose()?;
    let amount = leg
        .amount
        .as_deref()
        .map(|it| input::amount("amount", it, scale))
        .transpose()?;
    Ok(found.map(|(mut it, most)| {
        it.transfer.amount = amount.unwrap_or(it.transfer.amount);
        let needs = Transfer {
            amount: amount.unwrap_or(most),
            // A refund follows up on a transfer, as a capture does.
            pending_id: it.refund_of.unwrap_or(it.transfer.pending_id),
            ..it.transfer
        };
        if leg.ledger != 0 {
            it.transfer.ledger = leg.ledger;
        }
        (it, needs)
    }))
}

fn check_fields(leg: &v1::Leg) -> Result<LegKind, Failure> {
    let kind = LegKind::try_from(leg.kind).map_err(|error| invalid("kind", error))?;
    let moves = matches!(kind, LegKind::Transfer | LegKind::Hold);
    let policy =
        OnShortfall::try_from(leg.on_shortfall).map_err(|error| invalid("on_shortfall", error))?;
    let is_owed = leg.settle || kind == LegKind::Refund;
    let rules = [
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

fn movement(views: &mut Views<'_>, leg: &v1::Leg, base: Transfer) -> Result<Found, Failure> {
    // The state machine checks a given ledger against the accounts, so the debit account need not be read for its scale.
    let debit = match leg.ledger != 0 && views.ledger(leg.ledger)?.is_some() {
        true => views
            .find_id("debit_account", &leg.debit_account)?
            .map(|id| (id, leg.ledger)),
        false => views
            .find_with_ledger("debit_account", &leg.debit_account)?
            .map(|account| (account.id, account.ledger)),
    };
    let credit = match leg.controlling_payee.as_str() {
        "" => views.find_id("credit_account", &leg.credit_account)?,
        payee => views.find_id("controlling_payee", payee)?,
    };
    // Any other obstacle can change, so the state machine finds it.
    let (credit, base) = match (credit, debit) {
        (None, Some((_, ledger))) => (
            other_account(views, "suspense_account", &leg.suspense_account, ledger)?,
            Transfer {
                code: SUSPENSE_CODE,
                ..base
            },
        ),
        _ => (credit, base),
    };
    Ok(match (debit, credit) {
        (None, _) => Err(CreateTransferStatus::DebitAccountNotFound.code()),
        (_, None) => Err(CreateTransferStatus::CreditAccountNotFound.code()),
        (Some((debit_account_id, ledger)), Some(credit_account_id)) => {
            let transfer = Transfer {
                debit_account_id,
                credit_account_id,
                ledger,
                code: base.code.max(1),
                ..base
            };
            Ok((
                Leg {
                    transfer,
                    refund_of: None,
                },
                0,
            ))
        }
    })
}

/// A capture, void or refund of the whole original.
fn follow_up(
    views: &mut Views<'_>,
    leg: &v1::Leg,
    kind: LegKind,
    base: Transfer,
) -> Result<Found, Failure> {
    let is_refund = kind == LegKind::Refund;
    let Some(original) = super::edges::original(views, &leg.original_id)?.map(|it| it.transfer)
    else {
        return Ok(Err(match is_refund {
            true => BillingStatus::OriginalNotFound.code(),
            false => CreateTransferStatus::PendingTransferNotFound.code(),
        }));
    };
    if is_refund && moved_bank_money(views, &original)? {
        return Ok(Err(BillingStatus::NotRefundable.code()));
    }
    let Transfer {
        debit_account_id,
        credit_account_id,
        amount,
        ledger,
        ..
    } = original;
    let base = Transfer {
        ledger,
        code: if base.code == 0 {
            original.code
        } else {
            base.code
        },
        ..base
    };
    let transfer = match is_refund {
        true => Transfer {
            debit_account_id: credit_account_id,
            credit_account_id: debit_account_id,
            amount: AMOUNT_MAX,
            ..base
        },
        false => Transfer {
            debit_account_id,
            credit_account_id,
            amount,
            pending_id: original.id,
            ..base
        },
    };
    Ok(Ok((
        Leg {
            transfer,
            refund_of: is_refund.then_some(original.id),
        },
        amount,
    )))
}

/// Whether this transfer is part of a payout. It mirrors a movement at a bank, which a refund would not undo.
fn moved_bank_money(views: &mut Views<'_>, original: &Transfer) -> Result<bool, Failure> {
    if original.user_data_128 == 0 {
        return Ok(false);
    }
    for id in [original.debit_account_id, original.credit_account_id] {
        let code = views
            .account_by_id(Some(id))?
            .map_or(0, |account| account.code);
        if code == TRANSIT_CODE
            || (PAYOUT_ACCOUNT_CODES.contains(&code) && original.code != DEPOSIT_CODE)
        {
            return Ok(true);
        }
    }
    Ok(false)
}
