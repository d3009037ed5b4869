//! Discarded log entries as JSON Lines: decoded for the operator, and byte for byte for a bug report.

use std::fmt::Write as _;
use std::io::{self, Write as _};
use std::path::Path;

use farthing_ledger::billing::{self, Command, Decoded};
use farthing_ledger::{EntryReader, RecordItem, Request, Section, SectionKind, Transfer};
use farthing_proto::convert::id::format_id;
use serde_json::{Value, json};

use crate::consensus::inspect::membership;
use crate::log::{Entry, EntryKind, Log};

const READ_BYTES_MAX: u64 = 4 << 20;

/// Visits the entries from index `next` on.
pub(super) fn each_entry(
    log: &Log,
    mut next: u64,
    mut visit: impl FnMut(&Entry) -> io::Result<()>,
) -> io::Result<()> {
    loop {
        let entries = log.read(next..u64::MAX, READ_BYTES_MAX)?;
        let Some(last) = entries.last() else {
            return Ok(());
        };
        next = last.log_id.index + 1;
        entries.iter().try_for_each(&mut visit)?;
    }
}

/// Writes the entries from `first` on. Only the owner can read the file, because entries can hold secrets.
pub(super) fn write(log: &Log, first: u64, path: &Path) -> io::Result<()> {
    farthing_support::files::replace_with(path, Some(0o600), |file| {
        each_entry(log, first, |found| writeln!(file, "{}", entry(found)))
    })
}

fn entry(
    Entry {
        log_id,
        kind,
        payload,
    }: &Entry,
) -> Value {
    let mut line = json!({"index": log_id.index, "term": log_id.term});
    match kind {
        EntryKind::Blank => {}
        EntryKind::Membership => line["membership"] = json!(membership(log_id.index, payload).ok()),
        // The bug that stopped the node may be in a decoder.
        EntryKind::Normal => match std::panic::catch_unwind(|| {
            EntryReader::new(payload).map(|entry| entry.requests().map(request).collect())
        }) {
            Ok(Ok(requests)) => line["requests"] = requests,
            _ => line["undecodable"] = true.into(),
        },
    }
    line["payload_hex"] = hex(payload).into();
    line
}

fn request(request: Request<'_>) -> Value {
    let items: Value = match request.is_billing() {
        true => billing::decode(&request).map(command).collect(),
        false => request.sections().flat_map(section).collect(),
    };
    json!({"principal": String::from_utf8_lossy(request.principal()), "items": items})
}

fn command(decoded: Decoded<'_>) -> Value {
    match decoded.command {
        Some(Command::Transaction(transaction)) => {
            let mut legs = Vec::new();
            transaction.plan(|planned| legs.push(transfer(planned.transfer)));
            json!({
                "key": transaction.key,
                "description": transaction.notes.description,
                "metadata": transaction.notes.metadata,
                "legs": legs,
            })
        }
        Some(Command::Legacy(transaction)) => json!({
            "key": transaction.key,
            "description": transaction.notes.description,
            "metadata": transaction.notes.metadata,
            "legs": transaction.legs.iter().map(|leg| transfer(leg.transfer)).collect::<Value>(),
        }),
        Some(other) => text(other),
        None => "malformed".into(),
    }
}

fn section(section: Section<'_>) -> Vec<Value> {
    match section.kind() {
        SectionKind::Transfers => section.transfers().map(transfer).collect(),
        SectionKind::Records => section.records().map(record).collect(),
        SectionKind::Accounts => section.accounts().map(text).collect(),
        SectionKind::Ledgers => section.ledgers().map(text).collect(),
        SectionKind::Configuration => section.settings().map(text).collect(),
        SectionKind::Pulse => vec!["expire pending transfers".into()],
    }
}

fn transfer(transfer: Transfer) -> Value {
    json!({
        "id": format_id(transfer.id.0),
        "debit_account_id": format_id(transfer.debit_account_id.0),
        "credit_account_id": format_id(transfer.credit_account_id.0),
        "amount_minor": transfer.amount.to_string(),
        "pending_id": format_id(transfer.pending_id.0),
        "ledger": transfer.ledger,
        "code": transfer.code,
        "flags": text(transfer.flags),
    })
}

fn record(record: RecordItem<'_>) -> Value {
    json!({
        "namespace": record.namespace,
        "key": record.key.escape_ascii().to_string(),
        "value": String::from_utf8_lossy(record.value),
        "flags": text(record.flags),
    })
}

fn text(item: impl std::fmt::Debug) -> Value {
    format!("{item:?}").into()
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().fold(String::new(), |mut text, byte| {
        let _ = write!(text, "{byte:02x}");
        text
    })
}
