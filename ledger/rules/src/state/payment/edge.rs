//! Books a client's transaction that an edge has decided.

use farthing_ledger::archive::ARCHIVED;
use farthing_ledger::billing::wallet::SERVICE_CODES_FROM;
use farthing_ledger::billing::{
    BillingStatus, EdgeKind, EdgeTransaction, Intent, Transaction, VOID_SUFFIX, dated,
};
use farthing_ledger::edge::{KEY_IS_HOLD, SHARE_UNPAYABLE};
use farthing_ledger::{
    CreateTransferStatus as Status, ItemResult, NS_PER_S, Transfer, TransferFlags,
};

use super::{apply, book};
use crate::state::policy::LegResult;
use crate::state::wallet::holds::Carry;
use crate::state::wallet::reserved::Reserved;
use crate::state::{Broken, Overlay, Seen, View, wallet};

/// A larger difference between the clocks is not the delay of a request.
const SKEW_MIN_NS: u64 = 60 * NS_PER_S;

/// The voided reservation that pays, and its terms for this payment.
pub(in crate::state) type Cover<'a> = (&'a Carry, Reserved<'a>);

/// `item` is its first, and `now` (ns) the tick before that. `None` if the key has already paid it.
pub(in crate::state) fn book_accepted<V: View>(
    overlay: &mut Overlay<'_, V>,
    sent: EdgeTransaction<'_>,
    item: &Transfer,
    cover: Option<Cover<'_>>,
    now: u64,
) -> Result<Option<LegResult>, Broken> {
    if let Some(status) = earlier_use(overlay, &sent, item, now) {
        return Ok((status != Status::Exists.code()).then(|| LegResult {
            status,
            ..LegResult::default()
        }));
    }
    let mut transaction = sent.transaction;
    transaction.fingerprint = sent.kind.mark(transaction.fingerprint);
    let used_at = &mut transaction.usage.used_at;
    if *used_at != 0 && sent.sent_at.abs_diff(now) > SKEW_MIN_NS {
        *used_at = now.saturating_sub(sent.sent_at.saturating_sub(*used_at));
    }
    let payer = wallet::find(overlay, item.debit_account_id);
    let posted = |overlay: &Overlay<'_, V>| payer.map_or(0, |it| overlay.account(it).debits_posted);
    let (before, is_alone) = (posted(overlay), !overlay.has_chain());
    if is_alone {
        overlay.begin_chain();
    }
    let result = match book(overlay, &mut transaction, sent.principal, cover, now)? {
        Ok(_) if posted(overlay) - before < item.amount => Status::ExceedsCredits.into(),
        Ok(carry) => LegResult {
            carry: cover.map(|(voided, terms)| {
                let carry = carry.unwrap_or_else(|| Box::new(voided.clone()));
                carry.after(&terms)
            }),
            ..LegResult::default()
        },
        Err((_, declined)) if declined.transfer.id != item.id => SHARE_UNPAYABLE.into(),
        // Its hold was voided, so the key stands for a call that was not billed.
        Err(_) if item.flags.resolves_pending() => Status::ExistsWithDifferentAmount.into(),
        Err((_, declined)) => declined.result,
    };
    match result.is_booked() {
        true if is_alone => overlay.keep_chain(),
        false if is_alone => overlay.undo_chain(),
        _ => {}
    }
    Ok(Some(result))
}

/// The status of a payment that cannot be booked under its id. `exists` if the key has already paid it.
fn earlier_use<V: View>(
    overlay: &mut Overlay<'_, V>,
    sent: &EdgeTransaction<'_>,
    item: &Transfer,
    now: u64,
) -> Option<u32> {
    let is_call = sent.kind == EdgeKind::Call;
    let compare = |earlier: &Transfer| match earlier {
        _ if earlier.debit_account_id != item.debit_account_id => {
            Status::ExistsWithDifferentDebitAccountId
        }
        _ if earlier.credit_account_id != item.credit_account_id => {
            Status::ExistsWithDifferentCreditAccountId
        }
        _ if earlier.flags.contains(TransferFlags::PENDING) && is_call => KEY_IS_HOLD,
        _ if is_call => Status::Exists,
        _ if earlier.flags.without(TransferFlags::LINKED) != TransferFlags::default()
            || (earlier.amount, earlier.code) != (item.amount, item.code) =>
        {
            Status::ExistsWithDifferentAmount
        }
        _ => Status::Exists,
    };
    match overlay.seen(item.id) {
        Some(_) if overlay.is_archived(item.id) => return Some(ARCHIVED),
        Some(Seen::Refused) => return Some(Status::IdAlreadyFailed.code()),
        Some(Seen::Applied { transfer, .. }) => return Some(compare(&transfer).code()),
        None => {}
    }
    if sent.kind == EdgeKind::Charge
        && let Some(Seen::Applied { transfer, .. }) = overlay.seen(sent.other_id)
        && !overlay.is_archived(sent.other_id)
        && compare(&transfer) == Status::Exists
    {
        return Some(Status::Exists.code());
    }
    if let Intent::Settle(settle) = &sent.transaction.legs[0].intent {
        if overlay.is_archived(settle.hold) {
            return Some(ARCHIVED);
        }
        let is_posted = overlay.find_pending(settle.hold).is_some_and(|slot| {
            overlay.pending(slot).status == farthing_ledger::PendingStatus::Posted
        });
        if is_posted || wallet::holds::is_settled_late(overlay, settle.hold) {
            return Some(Status::Exists.code());
        }
    }
    if is_ahead(item.id.0, now) {
        return Some(Status::ImportedEventTimestampMustNotAdvance.code());
    }
    (sent.transaction.transfer_count() > 1 && pays_service(overlay, item))
        .then_some(SHARE_UNPAYABLE.code())
}

fn pays_service<V: View>(overlay: &mut Overlay<'_, V>, item: &Transfer) -> bool {
    wallet::find(overlay, item.credit_account_id)
        .is_some_and(|slot| overlay.account(slot).code >= SERVICE_CODES_FROM)
}

/// Stores a decline, or a hold and any void of it, unless its key is used. `now` (ns) is the tick before its first item.
pub(in crate::state) fn store_unpaid<V: View>(
    overlay: &mut Overlay<'_, V>,
    mut sent: EdgeTransaction<'_>,
    item: &Transfer,
    now: u64,
) -> Result<LegResult, Broken> {
    if overlay.has_chain() {
        return Ok(Status::ReservedFlag.into());
    }
    if earlier_use(overlay, &sent, item, now).is_some() || pays_service(overlay, item) {
        return Ok(LegResult::default());
    }
    let key = [sent.transaction.key, VOID_SUFFIX].concat();
    let void = Transaction {
        key: &key,
        ..sent.take_void()
    };
    let mut results = [ItemResult {
        timestamp: now,
        status: 0,
    }];
    let status = apply(overlay, sent.transaction, sent.principal, now, &mut results)?;
    if status == BillingStatus::Ok.code() && void.is_valid() && !is_ahead(void.id, now) {
        apply(overlay, void, sent.principal, now + 1, &mut results)?;
    }
    Ok(LegResult::default())
}

/// Whether this id's key is dated too far after `now` (ns).
fn is_ahead(id: u128, now: u64) -> bool {
    dated::id_second(id) > Some(now / NS_PER_S + dated::AHEAD_MAX_S)
}
