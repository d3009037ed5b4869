//! Invariant 8: each change leads from an account's previous balances to those stored with it.

use std::collections::HashMap;

use farthing_ledger::{AccountId, Balances, Transfer, TransferFlags};
use xxhash_rust::xxh3::xxh3_128;

use crate::error::Error;
use crate::reader::Reader;

/// An account's term in [`crate::rows::pruned::Replayed::balances`]. Unused accounts have none.
pub(super) fn term(account: AccountId, balances: &Balances) -> u128 {
    if *balances == Balances::default() {
        return 0;
    }
    let mut bytes = [0; 16 + Balances::BYTES];
    bytes[..16].copy_from_slice(&account.0.to_le_bytes());
    bytes[16..].copy_from_slice(&balances.to_bytes());
    xxh3_128(&bytes)
}

/// What a change adds to one side of both its accounts, modulo 2^128.
#[derive(Clone, Copy, Default)]
pub(super) struct Movement {
    pending: u128,
    posted: u128,
}

impl Movement {
    pub(super) fn of(transfer: &Transfer) -> Self {
        let mut movement = Self::default();
        if transfer.flags.contains(TransferFlags::PENDING) {
            movement.pending = transfer.amount;
        } else if !transfer
            .flags
            .contains(TransferFlags::VOID_PENDING_TRANSFER)
        {
            movement.posted = transfer.amount;
        }
        movement
    }

    pub(super) fn releasing(mut self, amount: u128) -> Self {
        self.pending = self.pending.wrapping_sub(amount);
        self
    }
}

/// The balances of accounts during a replay.
pub(super) struct Replay<'a> {
    reader: &'a Reader,
    cached: HashMap<AccountId, Balances>,
    cached_max: usize,
    /// True while every account that has changed is cached.
    has_all: bool,
    /// The sum of each account's [`term`].
    pub(super) sum: u128,
}

impl<'a> Replay<'a> {
    /// Continues after the change `sequence`, at which the terms added up to `sum`.
    pub(super) fn after(reader: &'a Reader, sequence: u64, sum: u128, cached_max: usize) -> Self {
        Self {
            reader,
            cached: HashMap::new(),
            cached_max,
            has_all: sequence == 0,
            sum,
        }
    }

    /// Returns whether `stored`, the balances of the debit and the credit account after the change, are right.
    pub(super) fn change(
        &mut self,
        sequence: u64,
        transfer: &Transfer,
        movement: Movement,
        stored: [Balances; 2],
    ) -> Result<bool, Error> {
        let mut debit = self.replace(transfer.debit_account_id, sequence, stored[0])?;
        debit.debits_pending = debit.debits_pending.wrapping_add(movement.pending);
        debit.debits_posted = debit.debits_posted.wrapping_add(movement.posted);
        let mut credit = self.replace(transfer.credit_account_id, sequence, stored[1])?;
        credit.credits_pending = credit.credits_pending.wrapping_add(movement.pending);
        credit.credits_posted = credit.credits_posted.wrapping_add(movement.posted);
        Ok([debit, credit] == stored)
    }

    /// Returns the balances before the change.
    fn replace(&mut self, id: AccountId, sequence: u64, new: Balances) -> Result<Balances, Error> {
        if self.cached.len() >= self.cached_max && !self.cached.contains_key(&id) {
            self.cached.clear();
            self.has_all = false;
        }
        let old = match self.cached.insert(id, new) {
            Some(old) => old,
            None if self.has_all => Balances::default(),
            // The replay has checked that change already.
            None => {
                let last = self.reader.last_change(id, sequence.saturating_sub(1))?;
                last.map(|row| row.balances).unwrap_or_default()
            }
        };
        self.sum = self
            .sum
            .wrapping_sub(term(id, &old))
            .wrapping_add(term(id, &new));
        Ok(old)
    }
}
