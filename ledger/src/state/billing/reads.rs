//! The rows to prefetch for billing commands and overdrafts.

use std::collections::BTreeMap;

use crate::account::AccountFlags;
use crate::billing::{Command, Leg, Name, Row, StreamAction, outlines};
use crate::entry::Request;
use crate::ids::{AccountId, TransferId};
use crate::record::RecordKey;
use crate::state::{Keys, View};
use crate::transfer::Transfer;

/// Round one of a billing request.
pub(in crate::state) fn first(request: &Request<'_>, keys: &mut Keys) {
    for decoded in outlines(request) {
        crate::state::wallet::announce(&decoded, keys);
        let Some(command) = decoded.command else {
            continue;
        };
        match command {
            Command::Setup(_) => keys.records.push(Row::Setup.key()),
            Command::Open(it) => {
                keys.ledgers.push(it.account.ledger);
                account(it.account.id, it.name, keys);
            }
            Command::Update(it) => {
                keys.records.push(Row::Outcome(it.id).key());
                account(AccountId(it.account), it.name, keys);
            }
            Command::Stream(it) => {
                keys.ledgers.push(it.ledger);
                keys.accounts
                    .extend([it.stream, it.payer, it.payee].map(AccountId));
                keys.transfers.extend([it.id, it.id + 1].map(TransferId));
                keys.records.extend([
                    Row::Stream(it.stream).key(),
                    Row::StreamReceipt(it.id).key(),
                ]);
                if it.action == StreamAction::Open {
                    keys.records.extend(
                        [it.payer, it.payee].map(|id| Row::LastStream(AccountId(id)).key()),
                    );
                }
                // `Overdrafts` does not count deposits, so this also serves the payer's other debits in the entry.
                if it.action.has_amount() {
                    keys.records.push(Row::Account(AccountId(it.payer)).key());
                }
            }
            Command::Transaction(it) => {
                for (
                    number,
                    Leg {
                        transfer,
                        refund_of,
                    },
                ) in (0..).zip(it.legs)
                {
                    keys.transfers.push(TransferId(it.id + number));
                    keys.transfers.extend(refund_of);
                    if decoded.options.closure_planned_at != 0 {
                        keys.records
                            .push(Row::LastStream(transfer.credit_account_id).key());
                    }
                    if transfer.timestamp != 0 {
                        keys.account_times.push(transfer.timestamp);
                    }
                    keys.records
                        .extend(refund_of.map(|id| Row::Refunds(id).key()));
                    if transfer.flags.resolves_pending() {
                        keys.transfers.push(transfer.pending_id);
                        keys.pendings.push(transfer.pending_id);
                    } else {
                        keys.accounts
                            .extend([transfer.debit_account_id, transfer.credit_account_id]);
                        if ((decoded.options.incurred & decoded.options.settles) >> number) & 1 == 1
                        {
                            keys.transfers.push(transfer.pending_id);
                            keys.pendings.push(transfer.pending_id);
                        }
                    }
                }
            }
        }
    }
}

fn account(id: AccountId, name: Option<Name<'_>>, keys: &mut Keys) {
    keys.accounts.push(id);
    keys.records
        .extend([Row::Account(id).key(), Row::Overdrafts.key()]);
    keys.records.extend(name.map(|it| Row::Name(it).key()));
}

/// The legs of a request's transactions.
pub(in crate::state) fn legs(request: &Request<'_>) -> impl Iterator<Item = Leg> {
    outlines(request).flat_map(|decoded| match decoded.command {
        Some(Command::Transaction(it)) => it.legs,
        _ => Vec::new(),
    })
}

/// Finds the accounts that an entry's debits could take below zero.
#[derive(Default)]
pub(in crate::state) struct Overdrafts {
    are_used: Option<bool>,
    debits: BTreeMap<AccountId, u128>,
}

impl Overdrafts {
    #[inline]
    pub(in crate::state) fn add(&mut self, transfer: &Transfer, view: &impl View) {
        let id = transfer.debit_account_id;
        if *self
            .are_used
            .get_or_insert_with(|| view.record(&Row::Overdrafts.key()).is_some())
            && view.account(id).is_none_or(|it| {
                it.flags
                    .contains(AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS)
            })
        {
            let sum = self.debits.entry(id).or_default();
            *sum = sum.saturating_add(transfer.amount);
        }
    }

    pub(in crate::state) fn rows(self, view: &impl View) -> impl Iterator<Item = RecordKey> {
        let may_overdraw = |(id, sum): &(AccountId, u128)| {
            view.account(*id).is_none_or(|it| {
                sum.saturating_add(it.debits_pending)
                    .saturating_add(it.debits_posted)
                    > it.credits_posted
            })
        };
        self.debits
            .into_iter()
            .filter(may_overdraw)
            .map(|(id, _)| Row::Account(id).key())
    }
}
