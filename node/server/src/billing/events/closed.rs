//! Whether an account was closed in the past. Only the current flag is stored, so this reads the account's history.

use std::time::{Duration, Instant};

use farthing_ledger::custody::{RAIL_CODE, TRANSIT_CODE};
use farthing_ledger::{Account, AccountFlags, AccountId, Order, Transfer, TransferFlags};

use crate::storage::query::{BalanceRow, Cause, Mark, Paging};
use crate::storage::{Error, Reader, unless_archived};

/// The account's flags just before a sequence.
pub(super) fn flags_before(
    reader: &Reader,
    account: &Account,
    sequence: u64,
) -> Result<AccountFlags, Error> {
    Ok(match was_closed(reader, account, sequence)? {
        true => account.flags.with(AccountFlags::CLOSED),
        false => account.flags.without(AccountFlags::CLOSED),
    })
}

fn was_closed(reader: &Reader, account: &Account, sequence: u64) -> Result<bool, Error> {
    let is_closed_now = account.flags.contains(AccountFlags::CLOSED);
    if is_closed_now && reader.stream(account.id.0)?.is_some() {
        return Ok(true);
    }
    match unless_archived(first_proof(reader, account.id, Order::Reversed, sequence))? {
        Some(Some((is_closed, _))) => return Ok(is_closed),
        Some(None) => {}
        // It was closed if the next proof reopens it.
        None => {
            let reopens = |row: BalanceRow| {
                row.cause == Cause::Expiry
                    || row
                        .transfer
                        .flags
                        .contains(TransferFlags::VOID_PENDING_TRANSFER)
            };
            return Ok(first_proof(reader, account.id, Order::Forward, sequence)?
                .map_or(is_closed_now, |(_, row)| reopens(row)));
        }
    }
    // It was as it had been created. An account that is created closed stays so, and takes no transfers.
    Ok(is_closed_now && first_proof(reader, account.id, Order::Forward, sequence)?.is_none())
}

/// Whether a hold keeps the account closed while it is pending.
pub(super) fn closes(hold: &Transfer, account: AccountId) -> bool {
    (hold.debit_account_id == account && hold.flags.contains(TransferFlags::CLOSING_DEBIT))
        || (hold.credit_account_id == account && hold.flags.contains(TransferFlags::CLOSING_CREDIT))
}

/// The state after the nearest change that proves one, and that change. That is nearly always the first change read.
fn first_proof(
    reader: &Reader,
    account: AccountId,
    order: Order,
    sequence: u64,
) -> Result<Option<(bool, BalanceRow)>, Error> {
    let (mut after, mut limit) = (
        Some(Mark {
            sequence,
            timestamp: 0,
        }),
        1,
    );
    while after.is_some() {
        let paging = Paging {
            order,
            after,
            limit,
            until: Instant::now() + Duration::from_secs(1),
        };
        let page = reader.balance_changes(account, &paging)?;
        for row in &page.rows {
            if let Some(is_closed) = proof(reader, account, row)? {
                return Ok(Some((is_closed, *row)));
            }
        }
        (after, limit) = (page.next, (limit * 4).min(1_024));
    }
    Ok(None)
}

/// `None` for the changes that a closed account takes too: voids, expiries, captures of its funds and the steps of a payout.
/// A closed account can also be the debit side of a hold that closes another.
fn proof(reader: &Reader, account: AccountId, row: &BalanceRow) -> Result<Option<bool>, Error> {
    let transfer = &row.transfer;
    if row.cause == Cause::Expiry {
        return Ok(closes(transfer, account).then_some(false));
    }
    if transfer
        .flags
        .contains(TransferFlags::VOID_PENDING_TRANSFER)
    {
        let hold = reader.pending(transfer.pending_id)?;
        return Ok(hold
            .filter(|hold| closes(&hold.transfer, account))
            .map(|_| false));
    }
    if closes(transfer, account) {
        return Ok(Some(true));
    }
    let may_debit_closed = TransferFlags::POST_PENDING_TRANSFER.with(TransferFlags::CLOSING_CREDIT);
    if transfer.debit_account_id == account && transfer.flags.intersects(may_debit_closed) {
        return Ok(None);
    }
    let is_incoming_hold =
        transfer.flags.contains(TransferFlags::PENDING) && transfer.credit_account_id == account;
    if transfer.user_data_128 == 0 || is_incoming_hold {
        return Ok(Some(false));
    }
    let parties = reader.accounts(&[transfer.debit_account_id, transfer.credit_account_id])?;
    let may_be_step = parties
        .iter()
        .flatten()
        .any(|party| [TRANSIT_CODE, RAIL_CODE].contains(&party.code));
    Ok((!may_be_step).then_some(false))
}
