//! Statuses of transfers.

use farthing_ledger::CreateTransferStatus as Status;

use super::{Entry, Kind, Text, text};

pub(super) fn entries() -> Vec<Entry> {
    let entry = |status: &Status| {
        let mut entry = words(*status).entry(Kind::Transfer, Some(status.code()), status.name());
        if status.is_transient() {
            entry.advice.push_str(
                " The decline is final, so that a late duplicate cannot succeed: try again with a new key (for a plain transfer, a new id).",
            );
        }
        entry
    };
    Status::all().iter().map(entry).collect()
}

const OTHER_CONTENT: &str =
    "The id was reused, or the client changed the transfer between retries.";
const LOOK_AT_IT: &str =
    "Check the existing transfer (`farthing transfer get ID`). Each transfer needs a unique id.";
const NOT_FILLED_IN: &str = "The field was not set.";

fn words(status: Status) -> Text {
    match status {
        Status::Created => text(
            "The transfer was created.",
            "All checks passed and the balances were updated.",
            "Nothing.",
        ),
        Status::LinkedEventFailed => text(
            "This request did not create another item in the linked chain, so it did not create this one.",
            "Linked items succeed or fail together. A retried chain fails at its first item with `exists`.",
            "Find the item in the chain with a different status. If it is `exists`, look up the others by id: an earlier \
             attempt may have created them. Otherwise fix it and resend the chain.",
        ),
        Status::LinkedEventChainOpen => text(
            "The last item in the request has `linked` set.",
            "A chain ends with the first item without the flag, and must end within its request.",
            "Clear `linked` on the chain's last item.",
        ),
        Status::ImportedEventExpected => text(
            "The request's first account or transfer is imported, this one is not.",
            "A request cannot mix imported and other items.",
            "Send imported items in a separate request.",
        ),
        Status::ImportedEventNotExpected => text(
            "The request's first account or transfer is not imported, this one is.",
            "A request cannot mix imported and other items.",
            "Send imported items in a separate request.",
        ),
        Status::TimestampMustBeZero => text(
            "A timestamp is given, and the transfer is not imported.",
            "The cluster assigns timestamps, except to imported items.",
            "Send 0; store your own time in `user_data_64`.",
        ),
        Status::ImportedEventTimestampOutOfRange => text(
            "The imported timestamp is outside 1 to 2^63 - 1 nanoseconds.",
            "The timestamp is missing or in the wrong unit.",
            "Use nanoseconds since 1970.",
        ),
        Status::ImportedEventTimestampMustNotAdvance => text(
            "The imported timestamp is ahead of the cluster's clock.",
            "The unit is wrong, or the source's clock is ahead.",
            "Import only past events; check the unit (nanoseconds) and the time zone.",
        ),
        Status::ReservedFlag => text(
            "A reserved flag is set.",
            "The client is newer than the cluster, or sent a wrong value.",
            "Set only documented flags; upgrade the cluster if it is older than the client.",
        ),
        Status::IdMustNotBeZero => text(
            "The id is 0.",
            NOT_FILLED_IN,
            "Generate an id (`farthing id new`, or the SDK's `ids::new`) and store it before sending.",
        ),
        Status::IdMustNotBeIntMax => text(
            "The id is 2^128 - 1.",
            "The maximum value is reserved.",
            "Generate an id (`farthing id new`, or the SDK's `ids::new`).",
        ),
        Status::ExistsWithDifferentFlags => {
            text("The id exists with other flags.", OTHER_CONTENT, LOOK_AT_IT)
        }
        Status::ExistsWithDifferentPendingId => text(
            "The id exists with another `pending_id`.",
            OTHER_CONTENT,
            LOOK_AT_IT,
        ),
        Status::ExistsWithDifferentTimeout => text(
            "The id exists with another timeout.",
            OTHER_CONTENT,
            LOOK_AT_IT,
        ),
        Status::ExistsWithDifferentDebitAccountId => text(
            "The id exists with another debit account.",
            OTHER_CONTENT,
            LOOK_AT_IT,
        ),
        Status::ExistsWithDifferentCreditAccountId => text(
            "The id exists with another credit account.",
            OTHER_CONTENT,
            LOOK_AT_IT,
        ),
        Status::ExistsWithDifferentAmount => text(
            "The id exists with another amount.",
            OTHER_CONTENT,
            LOOK_AT_IT,
        ),
        Status::ExistsWithDifferentUserData128 => text(
            "The id exists with another `user_data_128`.",
            OTHER_CONTENT,
            LOOK_AT_IT,
        ),
        Status::ExistsWithDifferentUserData64 => text(
            "The id exists with another `user_data_64`.",
            OTHER_CONTENT,
            LOOK_AT_IT,
        ),
        Status::ExistsWithDifferentUserData32 => text(
            "The id exists with another `user_data_32`.",
            OTHER_CONTENT,
            LOOK_AT_IT,
        ),
        Status::ExistsWithDifferentLedger => text(
            "The id exists on another ledger.",
            OTHER_CONTENT,
            LOOK_AT_IT,
        ),
        Status::ExistsWithDifferentCode => text(
            "The id exists with another code.",
            OTHER_CONTENT,
            LOOK_AT_IT,
        ),
        Status::Exists => text(
            "An identical transfer already exists; nothing changed.",
            "A retry or a second run sent it again.",
            "Treat it as success.",
        ),
        Status::IdAlreadyFailed => text(
            "The id was declined earlier and cannot be reused.",
            "A declined id stays declined, so that a late duplicate cannot succeed after the \
             client saw it fail.",
            "To try again, use a new key (for a plain transfer, a new id).",
        ),
        Status::FlagsAreMutuallyExclusive => text(
            "Two flags conflict.",
            "A transfer is at most one of pending, post and void. Posts and voids cannot be balancing or closing.",
            "Choose one; `farthing help transfer create` lists valid combinations.",
        ),
        Status::DebitAccountIdMustNotBeZero => text(
            "The debit account is 0.",
            NOT_FILLED_IN,
            "Set the debit account.",
        ),
        Status::DebitAccountIdMustNotBeIntMax => text(
            "The debit account is 2^128 - 1.",
            "The maximum value is reserved.",
            "Set the debit account.",
        ),
        Status::CreditAccountIdMustNotBeZero => text(
            "The credit account is 0.",
            NOT_FILLED_IN,
            "Set the credit account.",
        ),
        Status::CreditAccountIdMustNotBeIntMax => text(
            "The credit account is 2^128 - 1.",
            "The maximum value is reserved.",
            "Set the credit account.",
        ),
        Status::AccountsMustBeDifferent => text(
            "Debit and credit account are the same.",
            "An account cannot pay itself.",
            "Use different accounts.",
        ),
        Status::PendingIdMustBeZero => text(
            "A `pending_id` is given, and the transfer is neither a post nor a void.",
            "Only posts and voids refer to a hold. A flag is missing, or the field was set by mistake.",
            "Set the flag for post or void, or leave the field 0.",
        ),
        Status::PendingIdMustNotBeZero => text(
            "A post or a void without a `pending_id`.",
            NOT_FILLED_IN,
            "Set it to the hold's id.",
        ),
        Status::PendingIdMustNotBeIntMax => text(
            "The `pending_id` is 2^128 - 1.",
            "The maximum value is reserved.",
            "Set it to the hold's id.",
        ),
        Status::PendingIdMustBeDifferent => text(
            "The `pending_id` is the transfer's own id.",
            "A transfer cannot resolve itself.",
            "Give the post or void its own id.",
        ),
        Status::TimeoutReservedForPendingTransfer => text(
            "A timeout is given, and the transfer is not a hold.",
            "Only holds expire.",
            "Leave the timeout 0, or make the transfer a hold.",
        ),
        Status::ClosingTransferMustBePending => text(
            "A transfer that closes an account is not pending.",
            "An account is reopened by voiding its closing transfer.",
            "Set `pending` with `closing_debit` or `closing_credit`.",
        ),
        Status::LedgerMustNotBeZero => text(
            "The ledger is 0.",
            NOT_FILLED_IN,
            "Set the accounts' ledger.",
        ),
        Status::CodeMustNotBeZero => text(
            "The code is 0.",
            NOT_FILLED_IN,
            "Set a nonzero code for the transfer's purpose.",
        ),
        Status::DebitAccountNotFound => text(
            "There is no such debit account.",
            "It was never created, or its name or id is wrong.",
            "Create the account, or correct its name or id.",
        ),
        Status::CreditAccountNotFound => text(
            "There is no such credit account.",
            "It was never created, or its name or id is wrong.",
            "Create the account, or correct its name or id.",
        ),
        Status::AccountsMustHaveTheSameLedger => text(
            "The accounts are on different ledgers.",
            "A ledger holds one asset; a transfer cannot convert currencies.",
            "Use a transaction with two legs, one on each ledger.",
        ),
        Status::TransferMustHaveTheSameLedgerAsAccounts => text(
            "The transfer's ledger differs from its accounts' ledger.",
            "The ledger or the accounts are wrong.",
            "Use the accounts' ledger (`farthing account get` shows it).",
        ),
        Status::PendingTransferNotFound => text(
            "There is no such hold.",
            "It was declined or never created, or its id is wrong.",
            "Create the hold first, or correct its id.",
        ),
        Status::PendingTransferNotPending => text(
            "The transfer to capture, settle or void is not a hold.",
            "It moved its amount at once.",
            "Correct the id. To undo a payment, refund it.",
        ),
        Status::PendingTransferHasDifferentDebitAccountId => text(
            "The hold has another debit account.",
            "Accounts set on a capture or void must match the hold.",
            "Omit or correct the accounts.",
        ),
        Status::PendingTransferHasDifferentCreditAccountId => text(
            "The hold has another credit account.",
            "Accounts set on a capture or void must match the hold.",
            "Omit or correct the accounts.",
        ),
        Status::PendingTransferHasDifferentLedger => text(
            "The hold is on another ledger.",
            "A ledger set on a capture or void must match the hold.",
            "Omit or correct the ledger.",
        ),
        Status::PendingTransferHasDifferentCode => text(
            "The hold has another code.",
            "A code set on a capture or void must match the hold.",
            "Omit or correct the code.",
        ),
        Status::ExceedsPendingTransferAmount => text(
            "The capture is for more than was held.",
            "A capture takes the held amount or less.",
            "Use `farthing hold settle`, which can exceed the hold.",
        ),
        Status::PendingTransferHasDifferentAmount => text(
            "The void's amount differs from the held amount.",
            "A void releases the whole hold.",
            "Omit the amount. Or capture part of the hold, which releases the rest.",
        ),
        Status::PendingTransferAlreadyPosted => text(
            "The hold is already captured or settled.",
            "A request with another key or id ended it.",
            "`farthing transfer get ID` shows what ended the hold. To undo that, refund it.",
        ),
        Status::PendingTransferAlreadyVoided => text(
            "The hold is already voided.",
            "A request with another key or id voided it.",
            "To move the money anyway, create a transaction, or settle the hold with `--incurred`.",
        ),
        Status::PendingTransferExpired => text(
            "The hold expired and its amount was released.",
            "It was not captured, settled or voided in time.",
            "Use `farthing hold settle`, which also works after the expiry. Give later holds a longer timeout.",
        ),
        Status::ImportedEventTimestampMustNotRegress => text(
            "The imported timestamp is not later than every transfer's, or equals an account's.",
            "Imported transfer timestamps must be unique and increasing.",
            "Sort by time before importing, and import the oldest first.",
        ),
        Status::ImportedEventTimestampMustPostdateDebitAccount => text(
            "The imported timestamp is not later than the debit account's.",
            "The account's timestamp is later.",
            "Import the account with its original opening time.",
        ),
        Status::ImportedEventTimestampMustPostdateCreditAccount => text(
            "The imported timestamp is not later than the credit account's.",
            "The account's timestamp is later.",
            "Import the account with its original opening time.",
        ),
        Status::ImportedEventTimeoutMustBeZero => text(
            "An imported transfer has a timeout.",
            "Imported transfers do not time out.",
            "Leave the timeout 0.",
        ),
        Status::DebitAccountAlreadyClosed => text(
            "The debit account is frozen or closed.",
            "The status is the same for both; `farthing account get` shows which it is.",
            "Run `farthing account unfreeze` or `reopen`. Book a cost or chargeback that has already happened with `--incurred`.",
        ),
        Status::CreditAccountAlreadyClosed => text(
            "The credit account is frozen or closed.",
            "The status is the same for both; `farthing account get` shows which it is.",
            "Run `farthing account unfreeze` or `reopen`. For a top-up that is already paid, pass `--suspense ACCOUNT`.",
        ),
        Status::OverflowsDebitsPending => {
            overflows("The debit account's pending debits would exceed 2^128 - 1.")
        }
        Status::OverflowsCreditsPending => {
            overflows("The credit account's pending credits would exceed 2^128 - 1.")
        }
        Status::OverflowsDebitsPosted => {
            overflows("The debit account's posted debits would exceed 2^128 - 1.")
        }
        Status::OverflowsCreditsPosted => {
            overflows("The credit account's posted credits would exceed 2^128 - 1.")
        }
        Status::OverflowsDebits => overflows(
            "The debit account's debits, pending and posted together, would exceed 2^128 - 1.",
        ),
        Status::OverflowsCredits => overflows(
            "The credit account's credits, pending and posted together, would exceed 2^128 - 1.",
        ),
        Status::OverflowsTimeout => text(
            "The expiry would exceed the maximum timestamp.",
            "The timeout is too long.",
            "Use a shorter timeout, or none.",
        ),
        Status::ExceedsCredits => text(
            "The paying account cannot cover the amount.",
            "Its available funds are too low, a spending limit is reached, or its granted credit cannot pay this payee. Holds count as spent.",
            "`farthing account declines ACCOUNT` shows which, and `farthing wallet get ACCOUNT` what is available. Top up the wallet, raise the limit or charge less. `--on-shortfall collect` takes what there is, and `--incurred` books a cost that has already happened.",
        ),
        Status::ExceedsDebits => text(
            "The credit account's credits would exceed its debits.",
            "The account has `credits_must_not_exceed_debits` set and too small a debit balance. Holds in its favour count.",
            "Debit the account first, or reduce the amount.",
        ),
    }
}

const fn overflows(meaning: &'static str) -> Text {
    text(
        meaning,
        "The amount is implausibly large: probably in the wrong unit, or converted from a negative number.",
        "Correct the amount.",
    )
}
