//! Commands in the log. Each is a chain of record items, one for each timestamp it needs, and has one result per item.

use super::encoding::{Field, layout, skip_text};
use super::{KEY_BYTES_MAX, LEGS_MAX, NAMESPACE, Notes, Options, StreamChange, is_name};
use crate::account::Account;
use crate::entry::{Records, Request};
use crate::ids::TransferId;
use crate::packed;
use crate::record::{RecordFlags, RecordItem};
use crate::transfer::Transfer;

/// An account name.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Name<'a> {
    /// See [`is_name`].
    pub text: &'a str,
    /// A collision-resistant hash of it, computed by the leader.
    pub hash: u128,
}
layout!(Name<'a>: text, hash);

/// Creates an account with its details. Two items.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct OpenAccount<'a> {
    /// As for a plain creation.
    pub account: Account,
    /// Hash of the fields below, which recognises a repeat after they were edited.
    pub fingerprint: u128,
    /// Its name.
    pub name: Option<Name<'a>>,
    /// Its overdraft limit.
    pub overdraft_limit: u128,
    /// Description and metadata.
    pub notes: Notes<'a>,
}
layout!(OpenAccount<'a>: account, fingerprint, name, overdraft_limit, notes);

/// Changes the given details of an account. One item.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct UpdateAccount<'a> {
    /// Derived from its idempotency key.
    pub id: u128,
    /// Hash of its content.
    pub fingerprint: u128,
    /// The account's id.
    pub account: u128,
    /// The version that the details must have.
    pub expected_version: Option<u64>,
    /// A name for an unnamed account.
    pub name: Option<Name<'a>>,
    /// The new limit.
    pub overdraft_limit: Option<u128>,
    /// The new description.
    pub description: Option<&'a str>,
    /// Metadata keys to remove.
    pub remove: Vec<&'a str>,
    /// Metadata to set after that.
    pub set: Vec<(&'a str, &'a str)>,
}
layout!(UpdateAccount<'a>: id, fingerprint, account, expected_version, name, overdraft_limit, description, remove, set);

/// One movement of a transaction.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct Leg {
    /// The state machine sets its id and its linked flag.
    pub transfer: Transfer,
    /// The transfer that it refunds. The accounts must be the original's, reversed; [`crate::AMOUNT_MAX`] means the rest.
    pub refund_of: Option<TransferId>,
}

impl Field<'_> for Leg {
    fn put(&self, out: &mut Vec<u8>) {
        packed::pack(&self.transfer.to_bytes(), out);
        self.refund_of.map(|id| id.0).put(out);
    }

    fn take(bytes: &mut &[u8]) -> Option<Self> {
        let (transfer, length) = packed::unpack(bytes)?;
        *bytes = &bytes[length..];
        let refund_of = <Option<u128> as Field<'_>>::take(bytes)?.map(TransferId);
        Some(Self {
            transfer: Transfer::from_bytes(&transfer),
            refund_of,
        })
    }
}

/// Applies all of its legs or none. One item, and one more for each leg.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Transaction<'a> {
    /// Derived from its key: a multiple of [`LEGS_MAX`]. With [`Options::imported`], any transfer id.
    pub id: u128,
    /// Hash of its content.
    pub fingerprint: u128,
    /// Its idempotency key.
    pub key: &'a str,
    /// A leg that the leader could not resolve, and its status. It is logged so that a late duplicate gets the same result.
    pub declined: Option<(u8, u32)>,
    /// In order.
    pub legs: Vec<Leg>,
    /// Description and metadata.
    pub notes: Notes<'a>,
}
layout!(Transaction<'a>: id, fingerprint, key, declined, legs, notes);

impl Transaction<'_> {
    /// Decodes it without key and notes, which cost the most.
    fn take_outline(bytes: &mut &[u8]) -> Option<Self> {
        let (id, fingerprint) = Field::take(bytes)?;
        skip_text(bytes)?;
        let (declined, legs) = Field::take(bytes)?;
        skip_text(bytes)?;
        for _ in 0..2 * usize::from(u16::take(bytes)?) {
            skip_text(bytes)?;
        }
        Some(Self {
            id,
            fingerprint,
            declined,
            legs,
            ..Self::default()
        })
    }
}

/// A billing command. Its first result has its status; the result of a declined leg repeats that status.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Command<'a> {
    /// Stores this secret, unless there is one. One item.
    Setup(u128),
    /// Creates an account.
    Open(OpenAccount<'a>),
    /// Changes an account's details.
    Update(UpdateAccount<'a>),
    /// Moves money.
    Transaction(Transaction<'a>),
    /// Opens or changes a payment stream.
    Stream(StreamChange),
}

impl<'a> Command<'a> {
    /// The number of its items.
    pub fn item_count(&self) -> usize {
        match self {
            Self::Setup(_) | Self::Update(_) => 1,
            Self::Open(_) => 2,
            Self::Stream(_) => 3,
            Self::Transaction(it) => 1 + it.legs.len(),
        }
    }

    /// Appends its items, for [`crate::RequestBuilder::billing`].
    pub fn write_to(&self, out: &mut Vec<u8>) {
        self.write_with(&Options::default(), out);
    }

    /// The same with options. Any that is set needs [`super::OPTIONS_FEATURE_LEVEL`].
    pub fn write_with(&self, options: &Options, out: &mut Vec<u8>) {
        let (kind, mut value) = match self {
            Self::Setup(secret) => (1, secret.to_le_bytes().to_vec()),
            Self::Open(it) => (2, it.to_bytes()),
            Self::Update(it) => (3, it.to_bytes()),
            Self::Transaction(it) => (4, it.to_bytes()),
            Self::Stream(it) => (5, it.to_bytes()),
        };
        options.put(&mut value);
        let mut value = value.as_slice();
        for left in (0..self.item_count()).rev() {
            let item = RecordItem {
                operation_id: 0,
                expected_version: 0,
                namespace: NAMESPACE,
                flags: if left > 0 {
                    RecordFlags::LINKED
                } else {
                    RecordFlags::default()
                },
                reserved: kind,
                key: &[],
                value: std::mem::take(&mut value),
            };
            item.write_to(out);
        }
    }

    fn read(item: &RecordItem<'a>, is_outline: bool) -> Option<(Self, Options)> {
        let bytes = &mut &item.value[..];
        let command = match item.reserved {
            1 => Field::take(bytes).map(Self::Setup),
            2 => Field::take(bytes).map(Self::Open),
            3 => Field::take(bytes).map(Self::Update),
            4 if is_outline => Transaction::take_outline(bytes).map(Self::Transaction),
            4 => Field::take(bytes).map(Self::Transaction),
            5 => Field::take(bytes).map(Self::Stream),
            _ => None,
        };
        Some((command?, Field::whole(bytes)?))
    }

    fn is_valid(&self, options: &Options) -> bool {
        let is_named = |name: Option<Name<'_>>| name.is_none_or(|it| is_name(it.text));
        match self {
            _ if !options.spender.is_empty() && !super::wallet::is_spender(&options.spender) => {
                false
            }
            Self::Transaction(it)
                if options.moves_credit()
                    && !matches!(it.legs[..], [Leg { transfer, refund_of: None }] if transfer.flags.0 == 0) =>
            {
                false
            }
            Self::Setup(_) => true,
            Self::Open(it) => is_named(it.name) && it.notes.violation().is_none(),
            Self::Update(it) => is_named(it.name),
            Self::Stream(it) => it.is_valid(),
            Self::Transaction(it) if options.imported => it.imported_transfer().is_some(),
            Self::Transaction(it) => {
                it.id != 0
                    && it.id.is_multiple_of(LEGS_MAX as u128)
                    && it.key.len() <= KEY_BYTES_MAX
                    && !it.legs.is_empty()
                    && it
                        .declined
                        .is_none_or(|(leg, status)| usize::from(leg) < it.legs.len() && status != 0)
                    && it.notes.violation().is_none()
            }
        }
    }
}

/// The commands of a request, each with the number of its items. A malformed one is `None`.
pub fn commands<'a>(
    request: &Request<'a>,
) -> impl Iterator<Item = (Option<Command<'a>>, usize)> + use<'a> {
    decode(request).map(|decoded| (decoded.command, decoded.item_count))
}

/// A command as read from the log.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Decoded<'a> {
    /// `None` if it is malformed.
    pub command: Option<Command<'a>>,
    /// Its options.
    pub options: Options,
    /// The number of its items.
    pub item_count: usize,
}

/// The commands of a request, with their options.
pub fn decode<'a>(request: &Request<'a>) -> impl Iterator<Item = Decoded<'a>> + use<'a> {
    read_all(request, false)
}

/// Enough of each command to name the rows that it reads: transactions have no text.
pub(crate) fn outlines<'a>(request: &Request<'a>) -> impl Iterator<Item = Decoded<'a>> + use<'a> {
    read_all(request, true)
}

fn read_all<'a>(
    request: &Request<'a>,
    is_outline: bool,
) -> impl Iterator<Item = Decoded<'a>> + use<'a> {
    let section = request.sections().next().filter(|_| request.is_billing());
    let mut items: Option<Records<'a>> = section.map(|it| it.records());
    std::iter::from_fn(move || {
        let items = items.as_mut()?;
        let first = items.next()?;
        let (mut last, mut count) = (first, 1);
        while last.flags.contains(RecordFlags::LINKED)
            && let Some(next) = items.next()
        {
            (last, count) = (next, count + 1);
        }
        let (command, options) = Command::read(&first, is_outline)
            .filter(|(command, options)| command.item_count() == count && command.is_valid(options))
            .unzip();
        Some(Decoded {
            command,
            options: options.unwrap_or_default(),
            item_count: count,
        })
    })
}

/// Whether a request holds a command that this version cannot decode. Its author could, so a replica that skipped it would diverge.
pub fn has_unknown_command(request: &Request<'_>) -> bool {
    let mut is_first = true;
    request.is_billing()
        && request
            .sections()
            .flat_map(|section| section.records())
            .any(|item| {
                std::mem::replace(&mut is_first, !item.flags.contains(RecordFlags::LINKED))
                    && Command::read(&item, false).is_none()
            })
}
