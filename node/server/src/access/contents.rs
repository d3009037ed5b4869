//! What a request holds, item by item, and what of an answer may be seen.

use farthing_ledger::billing::closed_accounts;
use farthing_ledger::edge::Directive;
use farthing_ledger::{
    Account, Ledger, RecordItem, RecordKey, SectionKind, Transfer, TransferFlags,
};
use farthing_proto::access::{NAMESPACE, Verb};
use farthing_proto::services::schedule::{PAYEES, SUSPENSIONS};
use farthing_proto::services::{CAPS_PREFIX, OWN_KEYS_PREFIX};

use super::{Rights, payees};

/// Records of these namespaces and above are whoever's; below they are Farthing's own.
const FREE_NAMESPACE_MIN: u32 = 1_000;
/// Where edges keep what they do with allowances.
const ALLOWANCES: u32 = 7;
/// Payments out of the ledger and the treasury...
const SETTLEMENT: std::ops::RangeInclusive<u32> = 8..=10;
/// ...and the payments themselves, by day. Who writes here decides what is paid.
const PAYMENTS_OUT: std::ops::RangeInclusive<u32> = 0x1000_0000..=0x1fff_ffff;
/// Payments that wait for each other, and the layout of theirs that is known here (`farthing_treasury::queue`).
const QUEUE: u32 = 10;
const QUEUE_LAYOUT: u8 = 1;
/// Progress of imports, and cursors of those who follow the events.
const IMPORTS: u32 = 1;
pub(crate) const CURSORS: u32 = 4;

/// Why these sections may not be sent with these rights; `None` when they may.
pub(crate) fn refusal(rights: &Rights, sections: &[(SectionKind, usize, &[u8])]) -> Option<String> {
    if rights.everything {
        return None;
    }
    sections.iter().find_map(|(kind, _, items)| match kind {
        SectionKind::Accounts => accounts(rights, items),
        SectionKind::Transfers => transfers(rights, items).or_else(|| balancing(rights, items)),
        SectionKind::Ledgers => ledgers(rights, items),
        SectionKind::Records => records(rights, items),
        // No client can send them.
        SectionKind::Pulse | SectionKind::Configuration => Some("it is the nodes' own".to_owned()),
    })
}

/// Items of one length; what is left over, the door behind this one refuses.
fn items<const BYTES: usize>(bytes: &[u8]) -> impl Iterator<Item = (usize, &[u8; BYTES])> {
    let (items, _) = bytes.as_chunks::<BYTES>();
    items.iter().enumerate()
}

fn accounts(rights: &Rights, bytes: &[u8]) -> Option<String> {
    if rights.may_anywhere(Verb::OpenAccounts) {
        return None;
    }
    items::<{ Account::BYTES }>(bytes).find_map(|(number, item)| {
        let why = rights.refusal_of_edit(&super::AccountEdit::plain(&Account::from_bytes(item)))?;
        Some(format!("accounts[{number}] {why}"))
    })
}

fn transfers(rights: &Rights, bytes: &[u8]) -> Option<String> {
    if rights.may_anywhere(Verb::Transfer) {
        return None;
    }
    items::<{ Transfer::BYTES }>(bytes).find_map(|(number, item)| {
        let transfer = Transfer::from_bytes(item);
        let flags = transfer.flags;
        // A void moves nothing. A post must say what it posts: the state refuses it if that is not so.
        let moved = if flags.contains(TransferFlags::VOID_PENDING_TRANSFER) {
            0
        } else {
            transfer.amount
        };
        let ledger = transfer.ledger;
        let debited = transfer.debit_account_id.0;
        let closes = flags.contains(TransferFlags::CLOSING_CREDIT);
        let may = rights.may_move(Verb::Transfer, ledger, debited, moved)
            && (!closes
                || rights.may_with(Verb::Transfer, ledger, transfer.credit_account_id.0));
        if may && !rights.may_credit(&transfer) {
            return Some(format!("transfers[{number}] needs a credit account within the role's prefixes or payees"));
        }
        if may && closed_accounts(&transfer).any(|id| !rights.may_close_plainly(ledger, id)) {
            return Some(format!("transfers[{number}] closes an account, which needs `open_accounts` for it"));
        }
        let named = match flags.resolves_pending() && (ledger == 0 || debited == 0) {
            true => "; with limits a post or a void names its ledger and its debit account",
            false => "",
        };
        (!may).then(|| {
            format!("transfers[{number}] needs `transfer` for its ledger, its debit account and its amount{named}")
        })
    })
}

/// A balancing transfer is stored with the amount it moved, which reveals the balance of the account that limited it.
fn balancing(rights: &Rights, bytes: &[u8]) -> Option<String> {
    if rights.may_anywhere(Verb::Read) {
        return None;
    }
    items::<{ Transfer::BYTES }>(bytes).find_map(|(number, item)| {
        let transfer = Transfer::from_bytes(item);
        let sides = [
            (
                "debit",
                TransferFlags::BALANCING_DEBIT,
                transfer.debit_account_id,
            ),
            (
                "credit",
                TransferFlags::BALANCING_CREDIT,
                transfer.credit_account_id,
            ),
        ];
        let (side, ..) = sides.into_iter().find(|(_, flag, account)| {
            transfer.flags.contains(*flag)
                && !rights.may_with(Verb::Read, transfer.ledger, account.0)
        })?;
        Some(format!(
            "transfers[{number}] with balancing_{side} needs `read` for its {side} account"
        ))
    })
}

fn ledgers(rights: &Rights, bytes: &[u8]) -> Option<String> {
    if rights.may_anywhere(Verb::RegisterLedgers) {
        return None;
    }
    items::<{ Ledger::BYTES }>(bytes).find_map(|(number, item)| {
        let ledger = Ledger::from_bytes(item).ledger;
        let may = rights.may_on(Verb::RegisterLedgers, ledger);
        (!may).then(|| format!("ledgers[{number}] needs `register_ledgers` for ledger {ledger}"))
    })
}

fn records(rights: &Rights, mut bytes: &[u8]) -> Option<String> {
    while let Some((item, rest)) = RecordItem::split_from(bytes) {
        let why = match item.namespace {
            _ if payees::is_change(&item) => payees::refusal(rights, &item),
            namespace => record(rights, namespace)
                .or_else(|| payees::schedule_refusal(rights, namespace, Verb::Transfer))
                .or_else(|| queued(rights, &item)),
        };
        if why.is_some() {
            return why;
        }
        if Directive::acts_for_client(&item) && !rights.acts_for_clients() {
            return Some(
                "an edge books its callers' transactions only with `transfer` without limits"
                    .to_owned(),
            );
        }
        bytes = rest;
    }
    None
}

/// Why a payment may not wait: whoever settles the queue pays what stands there, with rights of its own. Of a layout that is not known here
/// nobody can say whom it debits.
fn queued(rights: &Rights, item: &RecordItem<'_>) -> Option<String> {
    // Other keys are no places, and what is taken back has no value.
    let is_payment = item.namespace == QUEUE && item.key.len() == 4 && !item.value.is_empty();
    if !is_payment || rights.may_anywhere(Verb::Transfer) {
        return None;
    }
    let number = |at: usize| {
        let bytes = item.value.get(at..at + 16)?;
        Some(u128::from_le_bytes(bytes.try_into().ok()?))
    };
    let ledger = item.value.get(4..8).and_then(|it| it.try_into().ok());
    let ledger = ledger.map(u32::from_le_bytes);
    let read = ledger.zip(number(32)).zip(number(64));
    let may = item.value.first() == Some(&QUEUE_LAYOUT)
        && read.is_some_and(|((ledger, debit), amount)| {
            rights.may_move(Verb::Transfer, ledger, debit, amount)
        });
    (!may).then(|| {
        "a payment that waits needs `transfer` for its ledger, its debit account and its amount"
            .to_owned()
    })
}

/// Namespaces of the records that sections write.
pub(crate) fn namespaces(sections: &[(SectionKind, usize, &[u8])]) -> impl Iterator<Item = u32> {
    written(sections).map(|item| item.namespace)
}

/// The record writes of a request.
pub(crate) fn written<'a>(
    sections: &[(SectionKind, usize, &'a [u8])],
) -> impl Iterator<Item = RecordItem<'a>> {
    let records = sections
        .iter()
        .filter(|(kind, ..)| *kind == SectionKind::Records);
    records.flat_map(|(_, _, items)| {
        let mut rest = *items;
        std::iter::from_fn(move || {
            let (item, behind) = RecordItem::split_from(rest)?;
            rest = behind;
            Some(item)
        })
    })
}

/// Why a record may not be read. A payer must be able to see whether an edge caps its account.
pub(crate) fn lookup(rights: &Rights, key: &RecordKey) -> Option<String> {
    if rights.only_requests_payouts() && crate::payouts::requests::may_look_up(key) {
        return None;
    }
    if payees::may_read(rights, key) {
        return None;
    }
    // Whoever gives a client its first role checks this.
    let is_own_keys = key.namespace() == ALLOWANCES && key.key().starts_with(OWN_KEYS_PREFIX);
    if is_own_keys && rights.may(Verb::Govern) {
        return None;
    }
    let is_caps = key.namespace() == ALLOWANCES
        && key
            .key()
            .strip_prefix(CAPS_PREFIX)
            .is_some_and(|id| id.len() == 16);
    record(rights, key.namespace()).filter(|_| !(is_caps && rights.may(Verb::Transfer)))
}

/// Why a namespace may not be listed. The list then has only the records that [`lookup`] allows.
pub(crate) fn listing(rights: &Rights, namespace: u32) -> Option<String> {
    let is_manager = matches!(namespace, PAYEES | SUSPENSIONS) && rights.manages_payees();
    // Every tenant has records here, under names that the others must not learn.
    let shared_by = match namespace {
        IMPORTS => Some(Verb::Transfer),
        CURSORS => Some(Verb::Follow),
        _ => None,
    };
    if let Some(verb) = shared_by
        && !rights.may_anywhere(verb)
        && !rights.may(Verb::UseRecords)
    {
        return Some(format!(
            "listing namespace {namespace} needs `{verb}` without limits"
        ));
    }
    record(rights, namespace).filter(|_| !is_manager)
}

/// Whether the namespace belongs to payouts, bank files or the treasury.
pub(super) fn is_settlement(namespace: u32) -> bool {
    SETTLEMENT.contains(&namespace) || PAYMENTS_OUT.contains(&namespace)
}

/// Why records of a namespace may be neither written nor seen.
fn record(rights: &Rights, namespace: u32) -> Option<String> {
    let (verb, instead) = match namespace {
        NAMESPACE => (Verb::Govern, None),
        IMPORTS => (Verb::Transfer, Some(Verb::UseRecords)),
        CURSORS => (Verb::Follow, Some(Verb::UseRecords)),
        ALLOWANCES => (Verb::Reserve, None),
        _ if is_settlement(namespace) => (Verb::Settle, None),
        0..FREE_NAMESPACE_MIN => (Verb::Operate, None),
        FREE_NAMESPACE_MIN.. => (Verb::UseRecords, None),
    };
    let may = rights.may(verb) || instead.is_some_and(|verb| rights.may(verb));
    if matches!(namespace, PAYEES | SUSPENSIONS) && !may {
        return Some("a payee needs `manage_payees` for its wallet".to_owned());
    }
    if verb == Verb::Settle && rights.only_requests_payouts() {
        return Some("`request_payouts` only starts payouts, within its ledgers, accounts and amount; anything else needs `settle`".to_owned());
    }
    (!may)
        .then(|| format!("records of namespace {namespace} need `{verb}`"))
        .or_else(|| payees::schedule_refusal(rights, namespace, Verb::Read))
}

/// Whether an account may be seen.
pub(crate) fn visible_account(rights: &Rights, account: &Account) -> bool {
    rights.may_with(Verb::Read, account.ledger, account.id.0)
}

/// Whether a transfer may be seen: by whoever may see one of its accounts.
pub(crate) fn visible_transfer(rights: &Rights, transfer: &Transfer) -> bool {
    let sees = |account| rights.may_with(Verb::Read, transfer.ledger, account);
    rights.everything || sees(transfer.debit_account_id.0) || sees(transfer.credit_account_id.0)
}
