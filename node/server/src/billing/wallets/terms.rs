//! Checks the wallet fields of a request.

use farthing_ledger::AccountId;
use farthing_ledger::billing::wallet::{SERVICE_CODES_FROM, is_client, is_spender, spender_of};

use super::super::input::invalid;
use super::super::{Failure, Views};

pub(in crate::billing) fn spender<'a>(field: &str, label: &'a str) -> Result<&'a str, Failure> {
    match label.is_empty() || is_spender(label) {
        true => Ok(label),
        false => Err(invalid(
            field,
            "a label has up to 100 ASCII letters, digits and characters of \":_-.@+\"",
        )),
    }
}

/// What a limit binds: a label, a client, or the account if it is empty.
pub(super) fn bound_spender<'a>(field: &str, text: &'a str) -> Result<&'a str, Failure> {
    match is_client(text) {
        true => Ok(text),
        false => spender(field, text),
    }
}

/// Whether the caller itself has a spending limit on the account. The admin is exempt, so that it cannot lock itself out.
pub(in crate::billing) fn is_limited_spender(
    views: &Views<'_>,
    account: AccountId,
) -> Result<bool, Failure> {
    let (call, reader) = (views.call, views.reader);
    if call.rights.everything || !is_client(&call.principal) {
        return Ok(false);
    }
    let by_name = spender_of(&call.principal).map(|name| reader.spender(account, name));
    Ok(by_name.transpose()?.is_some_and(|row| row.binds_client())
        || !reader.spender(account, &call.principal)?.limits.is_empty())
}

/// An optional suspense or remainder account. A wrong one is refused now, long before money depends on it.
pub(in crate::billing) fn other_account(
    views: &mut Views<'_>,
    field: &str,
    reference: &str,
    ledger: u32,
) -> Result<Option<AccountId>, Failure> {
    if reference.is_empty() {
        return Ok(None);
    }
    match views.find_account(field, reference)? {
        Some(account) if account.ledger == ledger && account.code < SERVICE_CODES_FROM => {
            Ok(Some(account.id))
        }
        _ => Err(invalid(
            field,
            "expected an existing account on the same ledger that does not belong to a service",
        )),
    }
}
