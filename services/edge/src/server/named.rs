//! Turns a payment with names and a decimal amount into a transfer.

use farthing_ledger::{Transfer, amount};
use farthing_proto::edge::v1::NamedPayment;
use farthing_proto::error::FieldError;

use crate::store::Account;

/// The transfer has no id.
pub(super) fn transfer(
    payment: &NamedPayment,
    payer: &Account,
    payee: &Account,
) -> Result<Transfer, FieldError> {
    let code = u16::try_from(payment.code.max(1));
    Ok(Transfer {
        debit_account_id: payer.id,
        credit_account_id: payee.id,
        amount: units(&payment.amount, payer.scale)
            .map_err(|error| FieldError::new("amount", error.to_string()))?,
        ledger: payer.ledger,
        code: code.map_err(|_| FieldError::new("code", "expected at most 65535"))?,
        ..Transfer::default()
    })
}

/// Like [`transfer`], and refuses what could never settle.
pub(super) fn payable(
    payment: &NamedPayment,
    payer: &Account,
    payee: &Account,
) -> Result<Transfer, FieldError> {
    if payer.id == payee.id || payer.ledger != payee.ledger {
        return Err(FieldError::new(
            "credit_account",
            "expected another account on the payer's ledger",
        ));
    }
    transfer(payment, payer, payee)
}

/// As in a transaction, zeros beyond the scale are allowed.
pub(super) fn units(text: &str, scale: u8) -> Result<u128, amount::AmountError> {
    match amount::parse(text, scale) {
        Err(amount::AmountError::TooManyDecimals) => {
            amount::parse(text.trim_end_matches('0').trim_end_matches('.'), scale)
        }
        parsed => parsed,
    }
}
