//! Brings what the next transfers will look at into the processor's cache. It changes nothing.
//!
//! Finding an account is a chain of up to five loads, and the accounts of a full request fit no cache that is near. Transfer by
//! transfer each load is waited for alone; step by step for several transfers, the waits overlap.

use farthing_ledger::{AccountId, Transfer};

use super::{Overlay, View};

/// Transfers at a time: what they touch fits the nearest cache.
pub(in crate::state) const WARM_TRANSFERS: usize = 32;

impl<V: View> Overlay<'_, V> {
    /// Takes the next [`WARM_TRANSFERS`] of them.
    pub(in crate::state) fn warm(&self, transfers: &mut impl Iterator<Item = Transfer>) {
        let mut ids = [0; WARM_TRANSFERS];
        let mut accounts = [[AccountId::ZERO; 2]; WARM_TRANSFERS];
        let mut count = 0;
        for transfer in transfers.take(WARM_TRANSFERS) {
            ids[count] = transfer.id.0;
            accounts[count] = [transfer.debit_account_id, transfer.credit_account_id];
            count += 1;
        }
        let accounts = accounts[..count].as_flattened();
        self.places.transfers.warm(ids[..count].iter().copied());
        self.places.accounts.warm(accounts.iter().map(|id| id.0));

        let (mut slots, mut slot_count) = ([0; 2 * WARM_TRANSFERS], 0);
        let (mut others, mut other_count) = ([AccountId::ZERO; 2 * WARM_TRANSFERS], 0);
        for &id in accounts {
            if let Some(slot) = self.places.accounts.get(id.0, |_| true) {
                slots[slot_count] = slot as usize;
                slot_count += 1;
            } else {
                others[other_count] = id;
                other_count += 1;
            }
        }
        for &slot in &slots[..slot_count] {
            self.accounts[slot].after.warm();
        }
        self.view.warm_accounts(&others[..other_count]);
    }
}
