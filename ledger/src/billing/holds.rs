//! Holds that their payer cannot simply end, and the closing holds that freeze and close accounts.

use super::encoding::layout;
use crate::{AccountId, Transfer, TransferFlags};

/// The code of the account that a ledger's freezes and closures debit. It is created closed and stays at zero.
pub const CLOSURE_ACCOUNT_CODE: u16 = 60_021;
/// The code of the transfers that begin and end a freeze. Below feature level 5, a freeze is a closing hold.
pub const FREEZE_CODE: u16 = 60_021;
/// The code of a closing hold that closes an account, and of the transfer that empties it first.
pub const CLOSE_CODE: u16 = 60_022;

/// Who may end a hold. It is written with the hold and never changes; nodes enforce it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct HoldControl<'a> {
    /// The principal that placed a closing hold, or a plain hold on a wallet; `None` for a hold that its payee controls.
    pub placed_by: Option<&'a str>,
}
layout!(HoldControl<'a>: placed_by);

/// The accounts that a hold closes.
pub fn closed_accounts(hold: &Transfer) -> impl Iterator<Item = AccountId> {
    [
        (TransferFlags::CLOSING_DEBIT, hold.debit_account_id),
        (TransferFlags::CLOSING_CREDIT, hold.credit_account_id),
    ]
    .into_iter()
    .filter_map(|(flag, account)| hold.flags.contains(flag).then_some(account))
}

/// Whether a hold closes an account.
pub fn is_closing(hold: &Transfer) -> bool {
    closed_accounts(hold).next().is_some()
}

/// Whether a transfer only marks the beginning or end of a freeze in an account's history.
pub fn marks_freeze(transfer: &Transfer) -> bool {
    transfer.code == FREEZE_CODE && transfer.amount == 0
}
