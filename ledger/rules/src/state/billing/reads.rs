//! The keys that billing commands name.

use farthing_ledger::billing::{
    Command, Decoded, EdgeKind, EdgeTransaction, Name, Row, Transaction, legacy,
};
use farthing_ledger::edge::Directive;
use farthing_ledger::{AccountId, RecordItem, Transfer, TransferId};

use crate::state::Keys;

/// Adds the keys of one command.
pub(in crate::state) fn name(decoded: &Decoded<'_>, keys: &mut Keys) {
    match &decoded.command {
        None | Some(Command::Setup(_)) => {}
        Some(Command::Open(open)) => account(open.account.id, open.name, keys),
        Some(Command::Update(update)) => {
            keys.records.push(Row::Outcome(update.id).key());
            account(AccountId(update.account), update.name, keys);
        }
        Some(Command::Stream(change)) => {
            let accounts = [change.stream, change.payer, change.payee];
            keys.accounts.extend(accounts.map(AccountId));
            keys.transfers
                .extend([change.id, change.id + 1].map(TransferId));
            keys.records
                .extend([Row::Stream(change.stream), Row::StreamReceipt(change.id)].map(Row::key));
        }
        Some(Command::Wallet(update)) => {
            keys.accounts.push(update.account);
            keys.records.push(Row::Outcome(update.id).key());
        }
        Some(Command::Import(import)) => transfer(import.transfer.id, &import.transfer, None, keys),
        Some(Command::Transaction(sent)) => transaction(sent, keys),
        Some(Command::Legacy(sent)) => legacy_transaction(sent, &decoded.options, keys),
    }
}

/// Adds the keys of an edge's transaction that its items do not name.
pub(in crate::state) fn name_of_edge(item: &RecordItem<'_>, keys: &mut Keys) {
    if Directive::acts_for_client(item)
        && let Some(mut sent) = EdgeTransaction::from_bytes(item.value)
    {
        match sent.kind {
            EdgeKind::Charge => keys.transfers.push(sent.other_id),
            EdgeKind::Call => {}
            EdgeKind::Unpaid => {
                transaction(&sent.take_void(), keys);
                transaction(&sent.transaction, keys);
            }
        }
    }
}

fn transaction(transaction: &Transaction<'_>, keys: &mut Keys) {
    let mut id = transaction.id;
    transaction.plan(|planned| {
        transfer(TransferId(id), &planned.transfer, planned.refund_of, keys);
        id = id.wrapping_add(1);
    });
}

fn legacy_transaction(
    transaction: &legacy::Transaction<'_>,
    options: &legacy::Options,
    keys: &mut Keys,
) {
    for (number, leg) in (0..).zip(&transaction.legs) {
        let id = TransferId(transaction.id + number);
        transfer(id, &leg.transfer, leg.refund_of, keys);
        if ((options.incurred & options.settles) >> number) & 1 == 1 {
            keys.transfers.push(leg.transfer.pending_id);
            keys.pendings.push(leg.transfer.pending_id);
        }
    }
}

fn transfer(id: TransferId, transfer: &Transfer, refund_of: Option<TransferId>, keys: &mut Keys) {
    keys.add_transfer(id, transfer);
    keys.transfers.extend(refund_of);
    keys.records
        .extend(refund_of.map(|id| Row::Refunds(id).key()));
    if transfer.timestamp != 0 {
        keys.account_times.push(transfer.timestamp);
    }
}

fn account(id: AccountId, name: Option<Name<'_>>, keys: &mut Keys) {
    keys.accounts.push(id);
    keys.records.push(Row::Account(id).key());
    keys.records.extend(name.map(|name| Row::Name(name).key()));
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

/// The most holds that a command can end.
pub(in crate::state) fn ended_holds(decoded: &Decoded<'_>) -> usize {
    let mut count = 0;
    let mut add = |transfer: &Transfer| count += usize::from(transfer.flags.resolves_pending());
    match &decoded.command {
        Some(Command::Transaction(sent)) => sent.plan(|planned| add(&planned.transfer)),
        Some(Command::Legacy(sent)) => sent.legs.iter().for_each(|leg| add(&leg.transfer)),
        _ => {}
    }
    count
}
