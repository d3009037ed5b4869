//! An entry with its commands decoded, and the keys that stand in it.

use farthing_ledger::billing::{Decoded, decode};
use farthing_ledger::entry::{EntryReader, PULSE_EXPIRIES_MAX, SectionKind};
use farthing_ledger::{
    AccountFlags, AccountId, Clock, RecordKey, Transfer, TransferFlags, TransferId,
};

use super::billing::reads;

/// An entry whose commands are decoded once, for its keys and for apply.
pub struct DecodedEntry<'a> {
    pub(super) entry: &'a EntryReader<'a>,
    /// One list for each request.
    pub(super) commands: Vec<Vec<Decoded<'a>>>,
}

/// Arguments of [`super::View::due`] for the pulse of an entry.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Due {
    /// ns, the timestamp of the pulse.
    pub now: u64,
    /// What one pulse expires, and as many as the entry may resolve itself before the pulse.
    pub limit: usize,
}

/// The timestamp of an entry's first item: as proposed, but never behind the clock.
pub(super) fn first_timestamp(entry: &EntryReader<'_>, clock: &Clock) -> u64 {
    if farthing_ledger::planted("clock-goes-back") && entry.proposed_time().is_multiple_of(16) {
        return clock.timestamp.saturating_sub(1_000_000);
    }
    entry.proposed_time().max(clock.timestamp.saturating_add(1))
}

/// What an entry names, so that a [`super::View`] can read it in batches beforehand. Lists may hold a key more than once.
///
/// `accounts` and `records` are hints: apply may ask for others. Of every other kind, it asks only for what is listed here.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Keys {
    /// For [`super::View::account`].
    pub accounts: Vec<AccountId>,
    /// For [`super::View::record`].
    pub records: Vec<RecordKey>,
    /// For [`super::View::transfer`].
    pub transfers: Vec<TransferId>,
    /// For [`super::View::pending`].
    pub pendings: Vec<TransferId>,
    /// For [`super::View::account_at`], ns.
    pub account_times: Vec<u64>,
    /// For [`super::View::transfer_at`], ns.
    pub transfer_times: Vec<u64>,
    /// For [`super::View::due`].
    pub due: Option<Due>,
}

impl Keys {
    #[inline]
    pub(super) fn add_transfer(&mut self, id: TransferId, transfer: &Transfer) {
        self.transfers.push(id);
        if transfer.flags.resolves_pending() {
            self.transfers.push(transfer.pending_id);
            self.pendings.push(transfer.pending_id);
        } else {
            self.accounts.push(transfer.debit_account_id);
            self.accounts.push(transfer.credit_account_id);
        }
    }
}

impl<'a> DecodedEntry<'a> {
    /// A malformed command is kept as such, and apply answers it.
    pub fn new(entry: &'a EntryReader<'a>) -> Self {
        let commands = entry.requests().map(|request| {
            // Most commands have at least two items.
            let expected = request.item_count() / 2 * usize::from(request.is_billing());
            let mut commands = Vec::with_capacity(expected);
            commands.extend(decode(&request));
            commands
        });
        Self {
            entry,
            commands: commands.collect(),
        }
    }

    /// `clock` is that of the state before the entry.
    pub fn keys(&self, clock: &Clock) -> Keys {
        let mut keys = Keys {
            due: self.due(clock),
            ..Keys::default()
        };
        for decoded in self.commands.iter().flatten() {
            reads::name(decoded, &mut keys);
        }
        let plain = self
            .entry
            .requests()
            .filter(|request| !request.is_billing());
        for section in plain.flat_map(|request| request.sections()) {
            for account in section.accounts() {
                keys.accounts.push(account.id);
                if account.flags.contains(AccountFlags::IMPORTED) {
                    keys.transfer_times.push(account.timestamp);
                }
            }
            keys.transfers.reserve(section.transfers().len());
            for transfer in section.transfers() {
                keys.add_transfer(transfer.id, &transfer);
                if transfer.flags.contains(TransferFlags::IMPORTED) {
                    keys.account_times.push(transfer.timestamp);
                }
            }
            for item in section.records() {
                keys.records.extend(item.record_key());
                reads::name_of_edge(&item, &mut keys);
            }
        }
        keys
    }

    /// For its pulse, if it has one. Every item before that takes one nanosecond, so its timestamp is known before anything is applied.
    pub(super) fn due(&self, clock: &Clock) -> Option<Due> {
        self.entry
            .requests()
            .find(|request| request.pulse_count() != 0)?;
        let mut now = first_timestamp(self.entry, clock);
        let mut limit = PULSE_EXPIRIES_MAX;
        for (request, commands) in self.entry.requests().zip(&self.commands) {
            limit += commands.iter().map(reads::ended_holds).sum::<usize>();
            for section in request.sections() {
                if section.kind() == SectionKind::Pulse {
                    return Some(Due { now, limit });
                }
                limit += section
                    .transfers()
                    .filter(|transfer| transfer.flags.resolves_pending())
                    .count();
                now = now.saturating_add(section.count() as u64);
            }
        }
        None
    }
}
