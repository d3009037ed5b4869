//! The rows to prefetch for billing commands and overdrafts.

use std::collections::BTreeMap;

use crate::account::AccountFlags;
use crate::billing::{
    Command, Decoded, Intent, LegKind, Name, Route, Row, StreamAction, Transaction, outlines,
};
use crate::entry::Request;
use crate::ids::{AccountId, TransferId};
use crate::record::RecordKey;
use crate::state::{Keys, View, legacy};
use crate::transfer::Transfer;

/// Round one of a billing request.
pub(in crate::state) fn first(request: &Request<'_>, keys: &mut Keys) {
    for decoded in outlines(request) {
        legacy::reads::announce(&decoded, keys);
        let Some(command) = &decoded.command else {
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
                    Row::Freeze(AccountId(it.payer)).key(),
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
            Command::Wallet(it) => {
                keys.accounts.push(it.account);
                keys.settings.push(crate::SETTING_FEATURE_LEVEL);
                keys.records
                    .extend([Row::Outcome(it.id), Row::Swept, Row::Overdrafts].map(Row::key));
            }
            Command::Import(it) => transfer(it.transfer.id, &it.transfer, None, keys),
            Command::Transaction(it) => transaction(it, keys),
            Command::Legacy(it) => legacy::reads::transaction(it, &decoded.options, keys),
        }
    }
}

fn transaction(transaction: &Transaction<'_>, keys: &mut Keys) {
    if transaction.needs_wallets() {
        keys.records.push(Row::Swept.key());
    }
    let mut number = 0;
    for leg in &transaction.legs {
        let id = transaction.id + number;
        leg.plan(|planned| {
            let id = TransferId(transaction.id + number);
            number += 1;
            transfer(id, &planned.transfer, planned.refund_of, keys);
        });
        keys.accounts.extend(leg.suspense());
        let Route { payer, payee, .. } = leg.route;
        let rows = match &leg.intent {
            Intent::Settle(_) | Intent::Capture(_) | Intent::Void(_) => {
                keys.accounts.extend([payer, payee]);
                continue;
            }
            Intent::Grant(_) => [Some(Row::Grant(id)), None],
            Intent::Revoke(grant) => [Some(Row::Grant(*grant)), None],
            Intent::Expire(sweep) => [Some(Row::Lapse(*sweep)), Some(Row::Grant(sweep.grant))],
            Intent::Freeze => [Some(Row::Freeze(payee)), None],
            Intent::Unfreeze => [Some(Row::Freeze(payer)), None],
            Intent::Close(_) => [Some(Row::LastStream(payee)), None],
            Intent::Pay(_) | Intent::Hold(_) | Intent::Refund(_) => continue,
        };
        keys.records
            .extend(rows.into_iter().flatten().map(Row::key));
    }
}

pub(in crate::state) fn transfer(
    id: TransferId,
    transfer: &Transfer,
    refund_of: Option<TransferId>,
    keys: &mut Keys,
) {
    keys.transfers.push(id);
    keys.transfers.extend(refund_of);
    keys.records
        .extend(refund_of.map(|id| Row::Refunds(id).key()));
    if transfer.timestamp != 0 {
        keys.account_times.push(transfer.timestamp);
    }
    if transfer.flags.resolves_pending() {
        keys.transfers.push(transfer.pending_id);
        keys.pendings.push(transfer.pending_id);
    } else {
        keys.accounts
            .extend([transfer.debit_account_id, transfer.credit_account_id]);
    }
}

fn account(id: AccountId, name: Option<Name<'_>>, keys: &mut Keys) {
    keys.accounts.push(id);
    keys.records
        .extend([Row::Account(id).key(), Row::Overdrafts.key()]);
    keys.records.extend(name.map(|it| Row::Name(it).key()));
}

/// A transfer with the accounts that a command uses first.
pub(in crate::state) fn first_transfer(decoded: &Decoded<'_>) -> Option<Transfer> {
    match decoded.command.as_ref()? {
        Command::Transaction(it) => Some(it.legs.first()?.route.transfer(0)),
        Command::Import(it) => Some(it.transfer),
        Command::Legacy(it) => Some(it.legs.first()?.transfer),
        _ => None,
    }
}

/// The transfers that a request's commands can book, with the most that each can move. A settlement is both a post and a debit.
pub(in crate::state) fn transfers(request: &Request<'_>) -> impl Iterator<Item = Transfer> {
    outlines(request).flat_map(|decoded| {
        let mut transfers = Vec::new();
        match decoded.command {
            Some(Command::Transaction(it)) => it.plan(|planned| {
                transfers.push(planned.transfer);
                if planned.kind == LegKind::Settle {
                    transfers.push(Route::of(&planned.transfer).transfer(planned.transfer.amount));
                }
            }),
            Some(Command::Import(it)) => transfers.push(it.transfer),
            Some(Command::Legacy(it)) => transfers.extend(it.legs.iter().map(|leg| leg.transfer)),
            _ => {}
        }
        transfers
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
                let debits = sum
                    .saturating_add(it.debits_pending)
                    .saturating_add(it.debits_posted);
                debits > it.credits_posted || debits == u128::MAX
            })
        };
        self.debits
            .into_iter()
            .filter(may_overdraw)
            .map(|(id, _)| Row::Account(id).key())
    }
}
