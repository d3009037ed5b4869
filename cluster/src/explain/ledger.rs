//! Statuses of ledgers.

use farthing_ledger::CreateLedgerStatus as Status;

use super::{Entry, Kind, Text, text};

pub(super) fn entries() -> Vec<Entry> {
    let entry =
        |status: &Status| words(*status).entry(Kind::Ledger, Some(status.code()), status.name());
    Status::all().iter().map(entry).collect()
}

fn words(status: Status) -> Text {
    match status {
        Status::Created => text(
            "The ledger was registered.",
            "All checks passed.",
            "Nothing.",
        ),
        Status::LinkedEventFailed => text(
            "Another item in the linked chain was declined, so this one was not applied.",
            "Linked items succeed or fail together.",
            "Find the item in the chain with a different status, fix it, and resend the chain.",
        ),
        Status::LinkedEventChainOpen => text(
            "The last item in the request has `linked` set.",
            "A chain ends with the first item without the flag, and must end within its request.",
            "Clear `linked` on the chain's last item.",
        ),
        Status::TimestampMustBeZero => text(
            "A timestamp is given.",
            "The cluster assigns ledger timestamps.",
            "Send 0; the cluster fills it in.",
        ),
        Status::ReservedField => text(
            "A reserved field is not 0.",
            "The client used the wrong layout, or is newer than the cluster.",
            "Send 0; upgrade the cluster if it is older than the client.",
        ),
        Status::ReservedFlag => text(
            "A reserved flag is set.",
            "Only the cluster sets `registered`; other flags are reserved.",
            "Set no flag except `linked`.",
        ),
        Status::LedgerMustNotBeZero => text(
            "The number is 0.",
            "The field was not set.",
            "Use a nonzero number, such as the currency's ISO 4217 code.",
        ),
        Status::CurrencyInvalid => text(
            "The currency is not 1 to 16 of `A-Z 0-9 . _ -`.",
            "It is empty, too long, or lowercase.",
            "Use uppercase, such as `EUR`.",
        ),
        Status::ScaleOutOfRange => text(
            "The scale is not 0 to 38.",
            "The scale is the number of decimal places: 2 for cents.",
            "Use the currency's number of decimal places.",
        ),
        Status::ExistsWithDifferentScale => text(
            "The number is registered with another scale.",
            "The scale is immutable: changing it would change the value of every amount.",
            "Use the existing scale (`farthing ledger get NUMBER`), or another number.",
        ),
        Status::ExistsWithDifferentCurrency => text(
            "The number is registered with another currency.",
            "A ledger's asset is immutable.",
            "Check the existing ledger (`farthing ledger get NUMBER`), or use another number.",
        ),
        Status::Exists => text(
            "An identical ledger is already registered; nothing changed.",
            "A retry or a second run sent it again.",
            "Treat it as success.",
        ),
        Status::LedgerInUseWithScaleZero => text(
            "Accounts were created on the number before it was registered, which fixed its scale at 0.",
            "The first account on an unregistered number creates a ledger with scale 0 and no currency.",
            "Register it with scale 0, or register another number before its first account.",
        ),
    }
}
