//! The credit in a stream's escrow. The stream spends it before its cash, and gives the rest back as credit.

use farthing_ledger::billing::wallet::{Draw, DrawKind, GRANTS_MAX, StreamCredit};
use farthing_ledger::billing::{Credit, PAYMENTS_FEATURE_LEVEL, Row, Stream};
use farthing_ledger::{AccountId, TransferId};

use super::{capacity, find, grants, load, put, read, store, written_draw};
use crate::state::{Overlay, View};

/// The slot of the payer and the unspent credit of its stream, if it can have any.
fn unspent<V: View>(
    overlay: &mut Overlay<'_, V>,
    id: u128,
    stream: &Stream,
) -> Option<(usize, StreamCredit)> {
    let slot = find(overlay, AccountId(stream.payer))?;
    if !overlay.account(slot).has_wallet() || !overlay.has_level(PAYMENTS_FEATURE_LEVEL) {
        return None;
    }
    let credit = read(overlay, Row::StreamCredit(id), |bytes| {
        StreamCredit::from_bytes(bytes)
    });
    Some((slot, credit.unwrap_or_default().after(stream.accrued())))
}

/// The grants that the next deposit may use. The stream's row has a bound.
pub(in crate::state) fn usable<V: View>(
    overlay: &mut Overlay<'_, V>,
    id: u128,
    stream: &Stream,
) -> Credit {
    match unspent(overlay, id, stream) {
        Some((_, credit)) if credit.parts.len() < GRANTS_MAX => Credit::Named,
        _ => Credit::None,
    }
}

/// Adds the credit that a deposit has spent. `stream` does not include the deposit yet.
pub(in crate::state) fn add<V: View>(
    overlay: &mut Overlay<'_, V>,
    id: u128,
    stream: &Stream,
    deposit: TransferId,
    now: u64,
) {
    let parts = written_draw(overlay, deposit).unwrap_or_default().parts;
    if let Some((_, mut credit)) = unspent(overlay, id, stream)
        && !parts.is_empty()
    {
        super::credit::merge(&mut credit.parts, parts);
        put(overlay, Row::StreamCredit(id), credit.to_bytes(), now);
    }
}

/// Restricts the part of a closed stream's refund that was credit.
pub(in crate::state) fn give_back<V: View>(
    overlay: &mut Overlay<'_, V>,
    id: u128,
    stream: &Stream,
    refund: TransferId,
    now: u64,
) {
    let Some((slot, StreamCredit { parts, .. })) = unspent(overlay, id, stream) else {
        return;
    };
    if parts.is_empty() {
        return;
    }
    let mut wallet = load(overlay, slot);
    wallet.is_irregular = true;
    for part in &parts {
        // Nothing may stop a stream from closing, so the credit lapses if the wallet has no room for its grant.
        capacity::revive_if_room(overlay, &mut wallet, *part, now);
        grants::give_back(overlay, AccountId(stream.payer), &mut wallet, *part, now);
    }
    store(overlay, slot, &wallet, now);
    put(
        overlay,
        Row::StreamCredit(id),
        StreamCredit::default().to_bytes(),
        now,
    );
    let draw = Draw {
        kind: DrawKind::Unspent,
        parts,
        ..Draw::default()
    };
    put(overlay, Row::Draw(refund), draw.to_bytes(), now);
}
