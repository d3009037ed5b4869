//! A transaction inherits the metadata that the originals of its captures and refunds share, and the description of its holds.
//!
//! They are copied into its command, so searches and events need no special case. Its fingerprint covers only what was sent.

use std::collections::BTreeMap;

use farthing_ledger::TransferFlags;
use farthing_ledger::billing::Notes;

use super::originals::Original;

/// The notes to store. The transaction's own take precedence.
pub(super) fn notes<'a>(own: Notes<'a>, originals: &'a [Original]) -> Notes<'a> {
    let each = originals.iter().map(|original| {
        let mut notes = original.details().notes;
        // A refund does not describe the sale.
        if !original.row.transfer.flags.contains(TransferFlags::PENDING) {
            notes.description = "";
        }
        notes
    });
    let shared = each.reduce(|mut shared, next| {
        shared.metadata.retain(|pair| next.metadata.contains(pair));
        if shared.description != next.description {
            shared.description = "";
        }
        shared
    });
    let Some(shared) = shared else { return own };
    let description = match own.description {
        "" => shared.description,
        own => own,
    };
    if own.metadata.is_empty() {
        return Notes {
            description,
            ..shared
        };
    }
    let pairs: BTreeMap<_, _> = shared
        .metadata
        .iter()
        .chain(&own.metadata)
        .copied()
        .collect();
    let merged = Notes {
        description,
        metadata: pairs.into_iter().collect(),
    };
    // A transaction that is valid as sent must not fail because of its originals' pairs.
    match merged.violation() {
        None => merged,
        Some(_) => Notes { description, ..own },
    }
}
