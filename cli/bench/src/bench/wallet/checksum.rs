//! Checks every account's balances in constant memory.

use farthing_ledger::{Account, AccountId, Transfer, TransferFlags};

use crate::bench::accounts::hash;

/// For each of the four balances, a wrapping sum in which every account has its own pseudorandom weight.
/// Transfers give the same checksum, in any order, as the accounts that they produce.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::bench) struct Checksum {
    pending: [u128; 2],
    posted: [u128; 2],
}

impl Checksum {
    /// A capture must name its hold's accounts and full amount.
    pub(super) fn add_transfer(&mut self, transfer: &Transfer) {
        for (side, id) in [transfer.debit_account_id, transfer.credit_account_id]
            .into_iter()
            .enumerate()
        {
            if transfer.flags.contains(TransferFlags::PENDING) {
                add(&mut self.pending[side], id, transfer.amount);
            } else {
                add(&mut self.posted[side], id, transfer.amount);
            }
            if transfer.flags.resolves_pending() {
                add(&mut self.pending[side], id, transfer.amount.wrapping_neg());
            }
        }
    }

    pub(in crate::bench) fn add_account(&mut self, account: &Account) {
        add(&mut self.pending[0], account.id, account.debits_pending);
        add(&mut self.pending[1], account.id, account.credits_pending);
        add(&mut self.posted[0], account.id, account.debits_posted);
        add(&mut self.posted[1], account.id, account.credits_posted);
    }
}

fn add(sum: &mut u128, id: AccountId, amount: u128) {
    let weight = u128::from(hash(id.0 as u64) | 1);
    *sum = sum.wrapping_add(weight.wrapping_mul(amount));
}
