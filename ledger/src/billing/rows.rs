//! Keys and values of the billing rows and events.

use super::encoding::{Field, layout};
use super::wallet::{
    Counted, Decline, Draw, GrantState, Lapse, PostedCredit, SHORT_SPENDER_BYTES_MAX,
    SpenderLimits, StreamCredit, Sweep, Wallet, spender_hash,
};
use super::{Freeze, LegKind, NAMESPACE, Name, Notes, Stream, Usage};
use crate::event::{Event, EventBody};
use crate::ids::{AccountId, TransferId};
use crate::record::RecordKey;
use crate::transfer::{Transfer, TransferFlags};

/// Names a row. Its key is a tag and, for most, a big-endian id.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Row<'a> {
    /// [`Setup`].
    Setup,
    /// Empty. It exists once any account has had an overdraft; until then transfers read no limits.
    Overdrafts,
    /// [`AccountDetails`].
    Account(AccountId),
    /// The account's id, little-endian.
    Name(Name<'a>),
    /// The [`Outcome`] of a declined transaction.
    Declined(u128),
    /// The [`Outcome`] of an update.
    Outcome(u128),
    /// [`Refunds`].
    Refunds(TransferId),
    /// [`TransactionDetails`]. It never changes, so it is stored only as the event just before the transaction's transfers.
    Transaction(u128),
    /// [`Stream`].
    Stream(u128),
    /// [`super::StreamReceipt`].
    StreamReceipt(u128),
    /// [`super::HoldControl`].
    HoldControl(TransferId),
    /// [`Wallet`].
    Wallet(AccountId),
    /// [`SpenderLimits`], by account and label.
    Spender(AccountId, &'a str),
    /// [`Draw`].
    Draw(TransferId),
    /// [`Lapse`].
    Lapse(Sweep),
    /// The last [`Sweep`], after which the leader looks for the next.
    Swept,
    /// [`super::wallet::Notice`], stored only as an event.
    Notice(AccountId),
    /// The state of a grant outside its wallet's row.
    Grant(u128),
    /// What the account's limits have counted for the stream or payout with this id.
    Counted(AccountId, u128),
    /// Empty. Its timestamp is that of the last stream that was opened from or to the account.
    LastStream(AccountId),
    /// The id, little-endian, of the transfer that billed the rest of a hold's cost after another client had captured less.
    Supplement(TransferId),
    /// [`PostedCredit`], by the first sequence that it covers and its time. An account's rows sort newest first.
    PostedCredit(AccountId, u64, u64),
    /// [`DeclinedPayment`], by its time. An account's rows sort newest first.
    DeclineOf(AccountId, u64),
    /// [`Freeze`].
    Freeze(AccountId),
    /// The credit in the escrow of the stream with this id.
    StreamCredit(u128),
    /// The principal that opened the stream with this id, as text.
    StreamOpener(u128),
}

impl Row<'_> {
    /// Bytes of a name that its key contains. A longer name is completed by its hash.
    pub const NAME_BYTES: usize = 47;

    /// The record key.
    pub fn key(self) -> RecordKey {
        let key = |parts: &[&[u8]]| RecordKey::joined(NAMESPACE, parts);
        match self {
            Self::Wallet(id) => key(&[b"w", &id.0.to_be_bytes()]),
            Self::Spender(id, label) if label.len() <= SHORT_SPENDER_BYTES_MAX => {
                key(&[b"p", &id.0.to_be_bytes(), label.as_bytes()])
            }
            // No spender has a `#`, so this key is never that of a short one.
            Self::Spender(id, label) => key(&[
                b"p",
                &id.0.to_be_bytes(),
                &label.as_bytes()[..30],
                b"#",
                &spender_hash(label).to_be_bytes(),
            ]),
            Self::Draw(id) => key(&[b"u", &id.0.to_be_bytes()]),
            Self::Lapse(sweep) => key(&[
                b"x",
                &sweep.due_at.to_be_bytes(),
                &sweep.queued_at.to_be_bytes(),
                &sweep.grant.to_be_bytes(),
            ]),
            Self::Grant(id) => key(&[b"c", &id.to_be_bytes()]),
            Self::Counted(account, id) => key(&[b"l", &account.0.to_be_bytes(), &id.to_be_bytes()]),
            Self::LastStream(id) => key(&[b"e", &id.0.to_be_bytes()]),
            Self::Supplement(id) => key(&[b"m", &id.0.to_be_bytes()]),
            Self::PostedCredit(id, sequence, time) => key(&[
                b"q",
                &id.0.to_be_bytes(),
                &(!sequence).to_be_bytes(),
                &(!time).to_be_bytes(),
            ]),
            Self::DeclineOf(id, time) => key(&[b"z", &id.0.to_be_bytes(), &(!time).to_be_bytes()]),
            Self::Freeze(id) => key(&[b"b", &id.0.to_be_bytes()]),
            Self::StreamCredit(id) => key(&[b"i", &id.to_be_bytes()]),
            Self::StreamOpener(id) => key(&[b"j", &id.to_be_bytes()]),
            Self::Swept => key(&[b"y"]),
            Self::Notice(id) => key(&[b"v", &id.0.to_be_bytes()]),
            Self::Setup => key(&[b"s"]),
            Self::Overdrafts => key(&[b"o"]),
            Self::Account(id) => key(&[b"a", &id.0.to_be_bytes()]),
            Self::Name(name) if name.text.len() <= Self::NAME_BYTES => Self::names_from(name.text),
            Self::Name(name) => key(&[Self::names_from(name.text).key(), &name.hash.to_be_bytes()]),
            Self::Declined(id) => key(&[b"d", &id.to_be_bytes()]),
            Self::Outcome(id) => key(&[b"k", &id.to_be_bytes()]),
            Self::Refunds(id) => key(&[b"r", &id.0.to_be_bytes()]),
            Self::Transaction(id) => key(&[b"t", &id.to_be_bytes()]),
            Self::HoldControl(id) => key(&[b"h", &id.0.to_be_bytes()]),
            Self::Stream(id) => key(&[b"f", &id.to_be_bytes()]),
            Self::StreamReceipt(id) => key(&[b"g", &id.to_be_bytes()]),
        }
    }

    /// Whether a stored record decodes as the row that its key names. True outside the billing namespace.
    pub fn is_readable(key: &RecordKey, value: &[u8]) -> bool {
        key.namespace() != NAMESPACE
            || match key.key().first() {
                Some(b's') => Setup::from_bytes(value).is_some(),
                Some(b'o' | b'e') => value.is_empty(),
                Some(b'c') => GrantState::from_bytes(value).is_some(),
                Some(b'l') => Counted::from_bytes(value).is_some(),
                Some(b'a') => AccountDetails::from_bytes(value).is_some(),
                Some(b'n' | b'm') => value.len() == size_of::<u128>(),
                Some(b'd' | b'k') => Decline::split(value).is_some(),
                Some(b'w') => Wallet::from_bytes(value).is_some(),
                Some(b'p') => SpenderLimits::from_bytes(value).is_some(),
                Some(b'u') => Draw::from_bytes(value).is_some(),
                Some(b'q') => PostedCredit::from_bytes(value).is_some(),
                Some(b'z') => DeclinedPayment::from_bytes(value).is_some(),
                Some(b'x') => Lapse::from_bytes(value).is_some(),
                Some(b'y') => Sweep::from_bytes(value).is_some(),
                Some(b'r') => Refunds::from_bytes(value).is_some(),
                Some(b'h') => super::HoldControl::from_bytes(value).is_some(),
                Some(b'f') => Stream::from_bytes(value).is_some(),
                Some(b'g') => super::StreamReceipt::from_bytes(value).is_some(),
                Some(b'b') => Freeze::from_bytes(value).is_some(),
                Some(b'i') => StreamCredit::from_bytes(value).is_some(),
                Some(b'j') => str::from_utf8(value).is_ok(),
                _ => false,
            }
    }

    /// What the keys of all names with this prefix start with.
    pub fn names_from(prefix: &str) -> RecordKey {
        RecordKey::joined(
            NAMESPACE,
            &[
                b"n",
                &prefix.as_bytes()[..prefix.len().min(Self::NAME_BYTES)],
            ],
        )
    }
}

/// Written once, before any other command.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Setup {
    /// Mixed into derived ids, so that no client can occupy another's.
    pub secret: u128,
    /// Holds are indexed after this sequence.
    pub sequence: u64,
}
layout!(Setup: secret, sequence);

/// What an account has beside its 128 bytes.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct AccountDetails<'a> {
    /// How far a new debit may take the account below zero.
    pub overdraft_limit: u128,
    /// How far below zero it was at the last update, which a lowered limit does not undo.
    pub overdrawn: u128,
    /// Fingerprint of the command that opened it, if one did.
    pub opened_by: Option<u128>,
    /// Empty without one.
    pub name: &'a str,
    /// Description and metadata.
    pub notes: Notes<'a>,
}
layout!(AccountDetails<'a>: overdraft_limit, overdrawn, opened_by, name, notes);

impl AccountDetails<'_> {
    /// Whether the account is overdrawn, and no further than its limits have allowed.
    pub fn covers(&self, account: &crate::Account) -> bool {
        (1..=self.overdraft_limit.max(self.overdrawn)).contains(&account.overdrawn())
    }
}

/// What a transaction has beside its transfers.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct TransactionDetails<'a> {
    /// Hash of its content.
    pub fingerprint: u128,
    /// Who sent it.
    pub principal: &'a str,
    /// Its idempotency key.
    pub key: &'a str,
    /// For each leg, the id of the transfer that it refunds.
    pub refunds: Vec<Option<u128>>,
    /// Description and metadata.
    pub notes: Notes<'a>,
    /// For each leg, what it was booked as. Empty for an import without a time of use, an edge payment, and below feature level 5.
    pub kinds: Vec<LegKind>,
    /// Quantities and time of use. Only with `kinds`.
    pub usage: Usage<'a>,
}
layout!(TransactionDetails<'a>, usually 192: fingerprint, principal, key, refunds, notes; kinds, usage);

impl TransactionDetails<'_> {
    /// What the transfer at this position was booked as. Without a stored kind, its flags tell.
    pub fn kind(&self, position: usize, transfer: &Transfer) -> LegKind {
        match (self.kinds.get(position), transfer.flags) {
            (Some(kind), _) => *kind,
            (_, flags) if flags.contains(TransferFlags::PENDING) => LegKind::Hold,
            (_, flags) if flags.contains(TransferFlags::POST_PENDING_TRANSFER) => LegKind::Capture,
            (_, flags) if flags.contains(TransferFlags::VOID_PENDING_TRANSFER) => LegKind::Void,
            _ if matches!(self.refunds.get(position), Some(Some(_))) => LegKind::Refund,
            _ => LegKind::Pay,
        }
    }

    /// Whether a list of transfers shows the quantities at this position: at the first that is no share, so that they add up.
    pub fn shows_quantities(&self, position: usize) -> bool {
        let is_share = |kind: &LegKind| matches!(kind, LegKind::Share | LegKind::ShareRefund);
        self.kinds.iter().position(|kind| !is_share(kind)) == Some(position)
    }

    /// The positions of the shares of the transfer at this position.
    pub fn shares(&self, position: usize) -> std::ops::Range<usize> {
        let later = self.kinds.iter().skip(position + 1);
        let count = later.take_while(|kind| **kind == LegKind::Share).count();
        match self.kinds.get(position) {
            Some(LegKind::Share) => 0..0,
            _ => position + 1..position + 1 + count,
        }
    }

    /// The position of the transfer that collected the share at this position.
    pub fn collector(&self, position: usize) -> Option<usize> {
        let earlier = self.kinds.get(..=position)?;
        let found = earlier.iter().rposition(|kind| *kind != LegKind::Share);
        found.filter(|collector| *collector != position)
    }
}

/// The first result of a key.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Outcome {
    /// Hash of the content.
    pub fingerprint: u128,
    /// See [`super::BillingStatus`].
    pub status: u32,
    /// The declined leg.
    pub leg: u8,
}
layout!(Outcome: fingerprint, status, leg);

/// A declined transaction in the list of one of its accounts, from feature level 4.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct DeclinedPayment<'a> {
    /// The transaction's id.
    pub id: u128,
    /// See [`super::BillingStatus`].
    pub status: u32,
    /// The last change before the decline, which determines the balances.
    pub sequence: u64,
    /// The debit account of the declined leg; 0 if it is unknown.
    pub debit: u128,
    /// Its credit account; 0 if it is unknown.
    pub credit: u128,
    /// What that leg asked for.
    pub amount: u128,
    /// Who sent it.
    pub principal: &'a str,
    /// Its idempotency key.
    pub key: &'a str,
    /// The first label that it was sent with.
    pub spender: &'a str,
    /// Its description.
    pub description: &'a str,
}
layout!(DeclinedPayment<'a>, usually 192: id, status, sequence, debit, credit, amount, principal, key, spender, description);

/// The refunds of one transfer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Refunds {
    /// Their sum; `None` if the transfer is itself a refund.
    pub total: Option<u128>,
}
layout!(Refunds: total);

/// A decoded `record_written` event of the billing namespace.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum BillingEvent<'a> {
    /// An account was opened or updated.
    Account(AccountId, AccountDetails<'a>),
    /// A transaction was applied. Its transfers follow, with ids that count up from this one.
    Transaction(TransferId, TransactionDetails<'a>),
    /// The stream with this escrow account was opened or changed. The transfers of that change precede the event.
    Stream(AccountId, Stream),
}

impl<'a> BillingEvent<'a> {
    /// Decodes a record's key and value; `None` for anything else.
    pub fn read(key: &[u8], value: &'a [u8]) -> Option<Self> {
        let (tag, id) = key.split_first()?;
        let id = u128::from_be_bytes(id.try_into().ok()?);
        match tag {
            b'a' => Some(Self::Account(AccountId(id), Field::whole(value)?)),
            b'f' => Some(Self::Stream(AccountId(id), Field::whole(value)?)),
            b't' => Some(Self::Transaction(TransferId(id), Field::whole(value)?)),
            _ => None,
        }
    }

    /// Decodes any event; `None` if it is not a billing event.
    pub fn of(event: &'a Event) -> Option<Self> {
        match &event.body {
            EventBody::RecordWritten { key, record } if key.namespace() == NAMESPACE => {
                Self::read(key.key(), &record.value)
            }
            _ => None,
        }
    }
}
