//! Accounts, transfers and pending transfers of the entry.

use std::convert::Infallible;

use farthing_ledger::archive::Seal;
use farthing_ledger::billing::dated;
use farthing_ledger::{
    Account, AccountChange, AccountId, Pending, PendingChange, Transfer, TransferId, TransferRow,
};

use super::journal::Undo;
use super::{Broken, Overlay, Seen, View, next, slot_number};

impl<V: View> Overlay<'_, V> {
    /// The slot of an account that exists.
    #[inline]
    pub(in crate::state) fn find_account(&mut self, id: AccountId) -> Option<usize> {
        let holds = |slot| self.accounts[slot as usize].after.id == id;
        if let Some(slot) = self.places.accounts.get(id.0, holds) {
            return Some(slot as usize);
        }
        let account = self.view.account(id)?;
        let slot = self.accounts.len();
        self.places.accounts.add(id.0, slot_number(slot));
        self.accounts.push(AccountChange {
            before: Some(account),
            after: account,
        });
        Some(slot)
    }

    #[inline]
    pub(in crate::state) fn account(&self, slot: usize) -> &Account {
        &self.accounts[slot].after
    }

    #[inline]
    pub(in crate::state) fn set_account(&mut self, slot: usize, account: Account) {
        self.journal(|overlay| Undo::Account {
            slot,
            former: overlay.accounts[slot].after,
        });
        self.accounts[slot].after = account;
    }

    /// Notes that a wallet's funds may have changed.
    pub(in crate::state) fn touch(&mut self, slot: usize) {
        if self.touched.last() != Some(&slot) {
            self.touched.push(slot);
        }
    }

    /// The slots that were touched since the last call, if any.
    #[inline]
    pub(in crate::state) fn take_touched(&mut self) -> Option<Vec<usize>> {
        (!self.touched.is_empty()).then(|| std::mem::take(&mut self.touched))
    }

    /// Adds an account that [`Self::find_account`] did not find.
    pub(in crate::state) fn add_account(&mut self, account: Account) -> Result<(), Broken> {
        if account.timestamp <= self.clock.account_timestamp {
            return Err(Broken::TimestampRegresses {
                timestamp: account.timestamp,
            });
        }
        // Always a new slot, also when the id has one from a creation that was rolled back: new accounts leave the
        // entry in the order of their timestamps.
        let slot = self.accounts.len();
        self.places.accounts.add(account.id.0, slot_number(slot));
        self.accounts.push(AccountChange {
            before: None,
            after: Account::default(),
        });
        self.set_account(slot, account);
        self.account_times.push(account.timestamp);
        self.clock.account_timestamp = account.timestamp;
        self.clock.account_count = next(self.clock.account_count)?;
        Ok(())
    }

    /// True when an account has this timestamp.
    pub(in crate::state) fn account_at(&self, timestamp: u64) -> bool {
        self.account_times.binary_search(&timestamp).is_ok() || self.view.account_at(timestamp)
    }

    #[inline]
    pub(in crate::state) fn seen(&self, id: TransferId) -> Option<Seen> {
        let stored = self.stored(id);
        // A node may have forgotten it.
        if stored.is_none() && self.is_expired(id) {
            return Some(Seen::Refused);
        }
        stored
    }

    #[inline]
    fn stored(&self, id: TransferId) -> Option<Seen> {
        // Most ids are made by time, and above all before them.
        if id > self.highest_id {
            return self.view.transfer(id);
        }
        let holds = |slot| self.transfers[slot as usize].transfer.id == id;
        if let Some(slot) = self.places.transfers.get(id.0, holds) {
            let row = &self.transfers[slot as usize];
            return Some(Seen::Applied {
                transfer: row.transfer,
                sequence: row.sequence,
            });
        }
        let holds = |slot| self.refused[slot as usize] == id;
        match self.places.refused.get(id.0, holds) {
            Some(_) => Some(Seen::Refused),
            None => self.view.transfer(id),
        }
    }

    #[inline]
    pub(in crate::state) fn is_archived(&self, id: TransferId) -> bool {
        self.view.is_archived(id)
            || (self.is_expired(id) && !matches!(self.stored(id), Some(Seen::Applied { .. })))
    }

    /// See [`Seal::expires`].
    #[inline]
    pub(in crate::state) fn is_expired(&self, id: TransferId) -> bool {
        dated::id_second(id.0).is_some() && self.seal().expires(id)
    }

    /// The seal before the entry.
    pub(in crate::state) fn seal(&self) -> &Seal {
        self.seal.get_or_init(|| {
            let Ok(seal) = Seal::read(|setting| Ok::<_, Infallible>(self.view.setting(setting)));
            seal
        })
    }

    /// Adds a transfer that was not seen before and returns its sequence.
    #[inline]
    pub(in crate::state) fn add_transfer(
        &mut self,
        transfer: Transfer,
        debit: usize,
        credit: usize,
    ) -> Result<u64, Broken> {
        if transfer.timestamp <= self.clock.transfer_timestamp {
            return Err(Broken::TimestampRegresses {
                timestamp: transfer.timestamp,
            });
        }
        let sequence = next(self.clock.sequence)?;
        self.clock.sequence = sequence;
        self.clock.transfer_timestamp = transfer.timestamp;
        self.clock.transfer_count = next(self.clock.transfer_count)?;
        let slot = slot_number(self.transfers.len());
        self.places.transfers.add(transfer.id.0, slot);
        self.highest_id = self.highest_id.max(transfer.id);
        self.journal(|_| Undo::Transfer);
        self.transfers.push(TransferRow {
            sequence,
            transfer,
            debit_after: self.accounts[debit].after.balances(),
            credit_after: self.accounts[credit].after.balances(),
        });
        Ok(sequence)
    }

    /// Uses up an id that was not seen before. Never undone.
    pub(in crate::state) fn refuse(&mut self, id: TransferId) -> Result<(), Broken> {
        let slot = slot_number(self.refused.len());
        self.places.refused.add(id.0, slot);
        self.highest_id = self.highest_id.max(id);
        self.refused.push(id);
        self.clock.refused_count = next(self.clock.refused_count)?;
        Ok(())
    }

    /// True when a transfer has this timestamp. Those of the entry are in order of time.
    pub(in crate::state) fn transfer_at(&self, timestamp: u64) -> bool {
        self.transfers
            .binary_search_by_key(&timestamp, |row| row.transfer.timestamp)
            .is_ok()
            || self.view.transfer_at(timestamp)
    }

    /// The slot of a pending transfer that exists.
    pub(in crate::state) fn find_pending(&mut self, id: TransferId) -> Option<usize> {
        if let Some(slot) = self.pending_slot(id) {
            return Some(slot);
        }
        let pending = self.view.pending(id)?;
        Some(self.load_pending(pending))
    }

    fn pending_slot(&self, id: TransferId) -> Option<usize> {
        let holds = |slot| self.pendings[slot as usize].after.transfer.id == id;
        let slot = self.places.pendings.get(id.0, holds)?;
        Some(slot as usize)
    }

    /// The slot of a pending transfer the view has given unasked.
    pub(in crate::state) fn load_pending(&mut self, pending: Pending) -> usize {
        let id = pending.transfer.id;
        if let Some(slot) = self.pending_slot(id) {
            return slot;
        }
        let slot = self.pendings.len();
        self.places.pendings.add(id.0, slot_number(slot));
        self.pendings.push(PendingChange {
            before: Some(pending),
            after: pending,
        });
        slot
    }

    pub(in crate::state) fn pending(&self, slot: usize) -> &Pending {
        &self.pendings[slot].after
    }

    pub(in crate::state) fn set_pending(&mut self, slot: usize, pending: Pending) {
        self.journal(|overlay| Undo::Pending {
            slot,
            former: overlay.pendings[slot].after,
        });
        self.pendings[slot].after = pending;
    }

    /// Adds a pending transfer that was not there.
    pub(in crate::state) fn add_pending(&mut self, pending: Pending) -> Result<(), Broken> {
        let id = pending.transfer.id.0;
        let slot = self.pendings.len();
        self.places.pendings.add(id, slot_number(slot));
        let none = Pending {
            transfer: Transfer::default(),
            ..pending
        };
        self.pendings.push(PendingChange {
            before: None,
            after: none,
        });
        self.set_pending(slot, pending);
        self.clock.pending_count = next(self.clock.pending_count)?;
        Ok(())
    }

    /// The holds that this entry created after a sequence, newest first.
    pub(in crate::state) fn holds_after(&self, sequence: u64) -> impl Iterator<Item = Transfer> {
        // An entry without holds is not read again.
        let rows = if self.pendings.is_empty() {
            &[]
        } else {
            self.transfers.as_slice()
        };
        rows.iter()
            .rev()
            .take_while(move |row| row.sequence > sequence)
            .map(|row| row.transfer)
            .filter(|transfer| {
                transfer
                    .flags
                    .contains(farthing_ledger::TransferFlags::PENDING)
            })
    }

    /// What is due, without regard to what the entry has changed.
    pub(in crate::state) fn due(&self, now: u64, limit: usize) -> Vec<Pending> {
        self.view.due(now, limit)
    }
}
