//! The results of a metered call's steps, in the ledger's form.

use farthing_client::format_id;
use farthing_ledger::TransferId;
use farthing_ledger::billing::BillingStatus;
use farthing_proto::edge::v1::MeterReply;
use farthing_proto::v1;

use crate::answer::Refusal;
use crate::call::{Call, Cost};
use crate::key::{End, UsedKey};
use crate::server::unpaid::decimal;
use crate::service::Known;
use crate::store::Account;

pub(super) const KEY_CONFLICT: &str = "key_conflict";

pub(super) fn reply(result: v1::TransactionResult) -> MeterReply {
    MeterReply {
        result: Some(result),
        ..Default::default()
    }
}

pub(super) fn status(name: &str) -> v1::TransactionResult {
    v1::TransactionResult {
        status: name.to_owned(),
        ..Default::default()
    }
}

pub(super) fn failed(name: &str) -> v1::TransactionResult {
    v1::TransactionResult {
        failed_leg: Some(0),
        ..status(name)
    }
}

pub(super) fn declined(why: Refusal, replayed: bool) -> v1::TransactionResult {
    let name = why.decline().unwrap_or(BillingStatus::Malformed).name();
    v1::TransactionResult {
        replayed,
        ..failed(name)
    }
}

/// The cost, and then each share of it.
pub(super) fn amounts(cost: &Cost<'_>) -> Vec<u128> {
    let mut kept = cost.amount;
    let shares = cost.shares.iter().map(|share| {
        let amount = share.of(cost.amount).min(kept);
        kept -= amount;
        amount
    });
    std::iter::once(cost.amount).chain(shares).collect()
}

/// `id` is that of the call's key, under which the ledger books the payment.
pub(super) fn booked(
    id: TransferId,
    timestamp: u64,
    amounts: &[u128],
    scale: u8,
) -> v1::TransactionResult {
    let movements = Vec::from_iter((0..).zip(amounts).map(|(at, amount)| v1::Movement {
        transfer_id: format_id(id.0 + at),
        amount: decimal(*amount, scale.into()),
        is_share: at > 0,
        ..Default::default()
    }));
    v1::TransactionResult {
        timestamp,
        transfer_ids: movements.iter().map(|it| it.transfer_id.clone()).collect(),
        movements,
        ..status(BillingStatus::Ok.name())
    }
}

/// The payer and payee of a call, and what it held and charged.
type Facts = ([u128; 2], [u128; 2]);

/// The status of the payment that has a key.
pub(super) fn state(known: &Known) -> (&'static str, Option<Facts>) {
    let of = |Call { transfer, .. }: &Call| {
        let accounts = [transfer.debit_account_id.0, transfer.credit_account_id.0];
        Some((accounts, [transfer.amount, 0]))
    };
    match known {
        Known::Open(call) => ("held", of(call)),
        Known::Expired(call) => ("expired", of(call)),
        Known::Used(UsedKey::Call(call)) => {
            let (status, amounts) = match call.end {
                End::Declined(_) => ("declined", [0, 0]),
                End::Voided => ("voided", [call.estimate, 0]),
                End::Settled { cost, .. } => ("paid", [call.estimate, cost]),
            };
            (status, Some(([call.payer, call.payee], amounts)))
        }
        Known::Used(UsedKey::Payment(paid)) if paid.answer.is_accepted() => ("paid", None),
        Known::Used(_) => ("declined", None),
    }
}

pub(super) fn describe(
    payment: &mut v1::PaymentView,
    payer: Account,
    payee: u128,
    [held, charged]: [u128; 2],
) {
    let text = |amount| decimal(amount, payer.scale.into());
    (payment.held, payment.charged) = (text(held), text(charged));
    for amount in [
        &mut payment.paid_by_credit,
        &mut payment.shared,
        &mut payment.refunded,
        &mut payment.shortfall,
        &mut payment.debt,
    ] {
        *amount = text(0);
    }
    (payment.payer_id, payment.payee_id) = (format_id(payer.id.0), format_id(payee));
    payment.payer_name = payer.name;
}
