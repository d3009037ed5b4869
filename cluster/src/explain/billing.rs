//! Statuses that only the billing calls return. The API gives them names but no numbers.

use super::{Entry, Kind, text};

pub(super) fn transfer_entries() -> Vec<Entry> {
    vec![
        text(
            "The idempotency key was used with other content.",
            "The key was reused, or a retry changed the transaction or account update. A name and its id count as different.",
            "Check the first result (`farthing transaction get --key KEY`). Send retries unchanged.",
        )
        .entry(Kind::Transfer, None, "key_conflict"),
        text(
            "You have no transaction with this key.",
            "It has not arrived, or another principal sent it.",
            "Send the transaction again with the same key.",
        )
        .entry(Kind::Transfer, None, "key_not_found"),
        text(
            "Risk scoring denied the payment.",
            "Fraud is too likely for this amount.",
            "See the reasons with `farthing risk score`. A new attempt needs a new key.",
        )
        .entry(Kind::Transfer, None, "risk_denied"),
        text(
            "Risk scoring asked for a manual review.",
            "A review costs less than the expected fraud or a denial.",
            "After the review, send it with a new key and without `risk_context`.",
        )
        .entry(Kind::Transfer, None, "risk_review"),
        text(
            "The scorer could not read the payment's accounts.",
            "An account did not exist, or the edge's role does not cover it.",
            "Check the accounts and the edge's role, then use a new key.",
        )
        .entry(Kind::Transfer, None, "risk_not_scored"),
        text(
            "The transfer to refund does not exist.",
            "The id is wrong, or that transfer was declined.",
            "Check the id with `farthing transfer get ID`.",
        )
        .entry(Kind::Transfer, None, "original_not_found"),
        text(
            "The original cannot be refunded.",
            "It is a hold, a void, a refund, returned credit, or a grant without `remainder_to`.",
            "Void an open hold, or refund its capture. End a free grant with `farthing credit revoke`.",
        )
        .entry(Kind::Transfer, None, "not_refundable"),
        text(
            "The refunds would add up to more than the original moved.",
            "The amount is too large, or nothing remains to refund. An id names one transfer, and a settlement above its hold books two.",
            "`farthing transaction get ID` shows each transfer and what was refunded of it. Refund them one by one, or name the payment by its key.",
        )
        .entry(Kind::Transfer, None, "exceeds_refundable"),
        text(
            "The payment stream does not exist.",
            "The id is wrong.",
            "Repeat `farthing stream open` with its original key to get the id.",
        )
        .entry(Kind::Transfer, None, "stream_not_found"),
        text(
            "The payment stream is closed and can only be settled.",
            "The payer or the payee closed it.",
            "Check it with `farthing stream get ID`, or open a new stream.",
        )
        .entry(Kind::Transfer, None, "stream_closed"),
    ]
}

pub(super) fn account_entries() -> Vec<Entry> {
    vec![
        text(
            "Another account has this name.",
            "Names are unique across all ledgers and are never released.",
            "Use that account, or choose another name.",
        )
        .entry(Kind::Account, None, "name_taken"),
        text(
            "The account was created with another name, description, metadata or overdraft limit.",
            "The id or name was reused, or a retry changed the request.",
            "Change the account with `farthing account update`.",
        )
        .entry(Kind::Account, None, "exists_with_different_details"),
        text(
            "The account to update does not exist.",
            "The name or id is wrong.",
            "Create the account, then update it with a new key.",
        )
        .entry(Kind::Account, None, "account_not_found"),
        text(
            "The account already has another name.",
            "Names are permanent.",
            "Keep changeable labels in the description or metadata.",
        )
        .entry(Kind::Account, None, "name_already_set"),
        text(
            "The account is not at the expected version.",
            "Another update came first.",
            "Read the account again, and retry with its version and a new key.",
        )
        .entry(Kind::Account, None, "version_mismatch"),
        text(
            "The account cannot have an overdraft limit.",
            "It lacks `debits_must_not_exceed_credits`, so its debits are unlimited.",
            "Create an account with an overdraft limit, which may be 0.",
        )
        .entry(Kind::Account, None, "account_has_no_limit"),
        text(
            "The metadata would exceed 16 pairs or 2,048 bytes.",
            "An update adds to the existing pairs.",
            "Remove other keys in the same update.",
        )
        .entry(Kind::Account, None, "metadata_too_large"),
        text(
            "The account to close still has funds.",
            "Closing would strand its balance.",
            "Move the funds out, or close it with `--sweep-to ACCOUNT`. Revoke its credit grants first.",
        )
        .entry(Kind::Account, None, "account_not_empty"),
        text(
            "Open holds reserve funds of the account to close.",
            "A hold, a payout or an edge allowance has not ended.",
            "End what `farthing hold list` lists, or freeze the account instead.",
        )
        .entry(Kind::Account, None, "account_has_holds"),
        text(
            "The account to close pays or receives an unfinished stream.",
            "The stream is not closed, or its escrow account still has funds.",
            "Close and settle what `farthing stream list --account ACCOUNT` shows, then use a new key.",
        )
        .entry(Kind::Account, None, "account_has_streams"),
        text(
            "The account is closed.",
            "A closed account cannot be frozen. One that was created closed, such as an escrow account, never changes.",
            "Check it with `farthing account get`.",
        )
        .entry(Kind::Account, None, "account_closed"),
        text(
            "The account is not frozen.",
            "It is open or closed.",
            "Use `farthing account reopen` for a closed account.",
        )
        .entry(Kind::Account, None, "account_not_frozen"),
        text(
            "The account is not closed.",
            "It is open or frozen.",
            "Use `farthing account unfreeze` for a frozen account.",
        )
        .entry(Kind::Account, None, "account_not_closed"),
        text(
            "The wallet has no such credit grant.",
            "The id is wrong, or the grant has expired or was revoked.",
            "List the grants with `farthing credit list`.",
        )
        .entry(Kind::Account, None, "grant_not_found"),
        text(
            "The wallet has no room for another grant.",
            "It has 16 unexpired grants that are not fully spent.",
            "Revoke one, and grant again with a new key. For credit that is already paid for, pass `--suspense ACCOUNT`.",
        )
        .entry(Kind::Account, None, "too_many_grants"),
        text(
            "The grant would already have expired.",
            "Its expiry is not after the ledger's time.",
            "Grant it with a later expiry and a new key.",
        )
        .entry(Kind::Account, None, "expiry_in_past"),
        text(
            "There is no such spending limit.",
            "A limit is identified by its account, period and spender.",
            "List the limits with `farthing limit list`.",
        )
        .entry(Kind::Account, None, "limit_not_found"),
    ]
}

#[cfg(test)]
mod tests {
    use farthing_ledger::billing::BillingStatus as Status;

    #[test]
    fn every_decline_is_explained() {
        // Clients see these as success, a replay or an invalid request.
        let internal = [Status::Ok, Status::Repeated, Status::Malformed];
        for status in Status::all().iter().filter(|it| !internal.contains(it)) {
            assert!(
                !crate::explain::find(status.name(), None).is_empty(),
                "{status}"
            );
        }
    }
}
