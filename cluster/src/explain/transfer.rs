//! Statuses of transfers.

use farthing_ledger::CreateTransferStatus as Status;

use super::{Entry, Kind, Text, text};

pub(super) fn entries() -> Vec<Entry> {
    let entry = |status: &Status| {
        let mut entry = words(*status).entry(Kind::Transfer, Some(status.code()), status.name());
        if status.is_transient() {
            entry.advice.push_str(
                " This id cannot be reused, so that a late duplicate cannot succeed: retry with a new id.",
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
            "The id failed earlier with a transient error and cannot be reused.",
            "An id refused because of the ledger's state stays refused, so that a late duplicate cannot succeed after the \
             client saw it fail.",
            "To retry the payment, use a new id.",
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
            "Only posts and voids refer to a pending transfer. A flag is missing, or the field was set by mistake.",
            "Set the flag for post or void, or leave the field 0.",
        ),
        Status::PendingIdMustNotBeZero => text(
            "A post or a void without a `pending_id`.",
            NOT_FILLED_IN,
            "Set it to the pending transfer's id.",
        ),
        Status::PendingIdMustNotBeIntMax => text(
            "The `pending_id` is 2^128 - 1.",
            "The maximum value is reserved.",
            "Set it to the pending transfer's id.",
        ),
        Status::PendingIdMustBeDifferent => text(
            "The `pending_id` is the transfer's own id.",
            "A transfer cannot resolve itself.",
            "Give the post or void its own id.",
        ),
        Status::TimeoutReservedForPendingTransfer => text(
            "A timeout is given, and the transfer is not pending.",
            "Only pending transfers expire.",
            "Leave the timeout 0, or make the transfer pending.",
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
            "It was never created, or the id is wrong.",
            "Create the account, or correct the id.",
        ),
        Status::CreditAccountNotFound => text(
            "There is no such credit account.",
            "It was never created, or the id is wrong.",
            "Create the account, or correct the id.",
        ),
        Status::AccountsMustHaveTheSameLedger => text(
            "The accounts are on different ledgers.",
            "A ledger holds one asset; a transfer cannot convert currencies.",
            "Use two linked transfers, one on each ledger.",
        ),
        Status::TransferMustHaveTheSameLedgerAsAccounts => text(
            "The transfer's ledger differs from its accounts' ledger.",
            "The ledger or the accounts are wrong.",
            "Use the accounts' ledger (`farthing account get` shows it).",
        ),
        Status::PendingTransferNotFound => text(
            "There is no such pending transfer.",
            "It was never created, or the `pending_id` is wrong.",
            "Create the pending transfer first, or correct the `pending_id`.",
        ),
        Status::PendingTransferNotPending => text(
            "The transfer named by `pending_id` was never pending.",
            "It was posted immediately.",
            "Correct the `pending_id`. To undo a posted transfer, create a reverse transfer.",
        ),
        Status::PendingTransferHasDifferentDebitAccountId => text(
            "The pending transfer has another debit account.",
            "Accounts set on a post or void must match the pending transfer.",
            "Omit or correct the accounts.",
        ),
        Status::PendingTransferHasDifferentCreditAccountId => text(
            "The pending transfer has another credit account.",
            "Accounts set on a post or void must match the pending transfer.",
            "Omit or correct the accounts.",
        ),
        Status::PendingTransferHasDifferentLedger => text(
            "The pending transfer is on another ledger.",
            "A ledger set on a post or void must match the pending transfer.",
            "Omit or correct the ledger.",
        ),
        Status::PendingTransferHasDifferentCode => text(
            "The pending transfer has another code.",
            "A code set on a post or void must match the pending transfer.",
            "Omit or correct the code.",
        ),
        Status::ExceedsPendingTransferAmount => text(
            "The post is for more than was reserved.",
            "A post takes the reserved amount or less.",
            "Post at most the reserved amount, and move the rest in a separate transfer.",
        ),
        Status::PendingTransferHasDifferentAmount => text(
            "The void's amount differs from the reserved amount.",
            "A void releases all that was reserved.",
            "Omit the amount. To capture part of it, post that part, which releases the rest.",
        ),
        Status::PendingTransferAlreadyPosted => text(
            "The pending transfer is already posted.",
            "A transfer with another id posted it.",
            "Check which post is correct. To undo a post, create a reverse transfer.",
        ),
        Status::PendingTransferAlreadyVoided => text(
            "The pending transfer is already voided.",
            "A transfer with another id voided it.",
            "To move the money anyway, create a separate transfer, or settle the hold with `--incurred`.",
        ),
        Status::PendingTransferExpired => text(
            "The pending transfer expired and its amount was released.",
            "It was neither posted nor voided in time.",
            "Reserve again, with a longer timeout.",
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
            "It was frozen or closed, or created closed.",
            "Run `farthing account unfreeze` or `reopen`. Book a cost or chargeback that has already happened with `--incurred`.",
        ),
        Status::CreditAccountAlreadyClosed => text(
            "The credit account is frozen or closed.",
            "It was frozen or closed, or created closed.",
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
            "The debit account's debits would exceed its credits.",
            "The account has `debits_must_not_exceed_credits` set and insufficient funds; pending debits count. Or a spending limit is reached, or its granted credit cannot pay this transfer.",
            "Check `farthing limit list` and `credit list`. Credit the account first, reduce the amount, or move the available balance (`--balancing-debit`). Book a cost that has already happened with `--incurred`.",
        ),
        Status::ExceedsDebits => text(
            "The credit account's credits would exceed its debits.",
            "The account has `credits_must_not_exceed_debits` set and an insufficient debit balance; pending credits count.",
            "Debit the account first, reduce the amount, or move the available balance (`--balancing-credit`).",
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
