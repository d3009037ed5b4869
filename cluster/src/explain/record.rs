//! Statuses of records.

use farthing_ledger::WriteRecordStatus as Status;

use super::{Entry, Kind, Text, text};

pub(super) fn entries() -> Vec<Entry> {
    let entry =
        |status: &Status| words(*status).entry(Kind::Record, Some(status.code()), status.name());
    Status::all().iter().map(entry).collect()
}

fn words(status: Status) -> Text {
    match status {
        Status::Written => text(
            "The record was written or deleted.",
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
        Status::ReservedFlag => text(
            "A reserved flag is set.",
            "The client is newer than the cluster, or sent a wrong value.",
            "Set only `linked` and `delete`; upgrade the cluster if it is older than the client.",
        ),
        Status::ReservedField => text(
            "A reserved field is not 0.",
            "The client used the wrong layout, or is newer than the cluster.",
            "Send 0; upgrade the cluster if it is older than the client.",
        ),
        Status::OperationIdMustNotBeZero => text(
            "The operation id is 0.",
            "The field was not set.",
            "Generate an id and store it before sending, so that retries are idempotent.",
        ),
        Status::OperationIdMustNotBeIntMax => text(
            "The operation id is 2^128 - 1.",
            "The maximum value is reserved.",
            "Generate an id and store it before sending.",
        ),
        Status::NamespaceMustNotBeZero => text(
            "The namespace is 0.",
            "The field was not set.",
            "Use 1,000 or above; Farthing reserves lower numbers.",
        ),
        Status::KeyLengthOutOfRange => text(
            "The key is not 1 to 64 bytes.",
            "It is empty or too long.",
            "Shorten it, or use a hash of it.",
        ),
        Status::ValueTooLarge => text(
            "The value is longer than 4,096 bytes.",
            "Records are for small metadata.",
            "Store the value elsewhere and a reference here.",
        ),
        Status::DeleteWithValue => text(
            "A deletion carries a value.",
            "A deletion must have no value, to distinguish it from a write.",
            "Omit the value or the `delete` flag.",
        ),
        Status::Exists => text(
            "This write is identical to the row's last write; nothing changed.",
            "A retry or a second run sent it again.",
            "Treat it as success.",
        ),
        Status::ExistsWithDifferentContent => text(
            "The row's last write had this operation id but different content.",
            "The id was reused, or the client changed the write between retries.",
            "Read the row. Each write needs a unique operation id.",
        ),
        Status::NotFound => text(
            "There is no row to delete.",
            "It was never written, or is deleted already.",
            "Nothing, if you meant to delete it.",
        ),
        Status::VersionMismatch => text(
            "The row's version is not the expected one.",
            "Another client wrote it since you read it.",
            "Read the row again, recompute the write, and use the new version.",
        ),
        Status::NamespaceFull => text(
            "The namespace would exceed 1,048,576 rows or 1 GiB.",
            "Deleted rows count as well: their versions are kept.",
            "Use another namespace.",
        ),
    }
}
