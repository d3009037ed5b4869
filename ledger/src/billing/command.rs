//! Commands in the log. Each is a chain of record items, one for each timestamp it needs, and has one result per item.

use super::encoding::{Field, layout};
use super::legacy::{self, Options};
use super::wallet::{SHORT_SPENDER_BYTES_MAX, UpdateWallet, WalletSetting, is_client, is_spender};
use super::{Import, NAMESPACE, Notes, StreamChange, Transaction, is_name};
use crate::account::Account;
use crate::entry::{Records, Request};
use crate::record::{RecordFlags, RecordItem};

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

/// A billing command. Its first result has its status; the result of a declined leg repeats that status.
#[derive(Clone, PartialEq, Eq, Debug)]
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
    /// Books a transfer under its own id.
    Import(Import<'a>),
    /// Changes a spending limit or an alert.
    Wallet(UpdateWallet<'a>),
    /// A transaction or import from below [`super::PAYMENTS_FEATURE_LEVEL`].
    Legacy(legacy::Transaction<'a>),
}

impl<'a> Command<'a> {
    /// The number of its items.
    pub fn item_count(&self) -> usize {
        match self {
            Self::Setup(_) | Self::Update(_) | Self::Wallet(_) => 1,
            Self::Open(_) | Self::Import(_) => 2,
            Self::Stream(_) => 3,
            Self::Transaction(it) => 1 + it.transfer_count(),
            Self::Legacy(it) => 1 + it.legs.len(),
        }
    }

    /// Whether it needs [`super::PAYMENTS_FEATURE_LEVEL`]. Such a command has no options.
    pub fn is_typed(&self) -> bool {
        matches!(
            self,
            Self::Transaction(_) | Self::Import(_) | Self::Wallet(_)
        )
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
            Self::Legacy(it) => (4, it.to_bytes()),
            Self::Stream(it) => (5, it.to_bytes()),
            Self::Transaction(it) => (6, it.to_bytes()),
            Self::Import(it) => (7, it.to_bytes()),
            Self::Wallet(it) => (8, it.to_bytes()),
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

    fn read(item: &RecordItem<'a>) -> Option<(Self, Options)> {
        let bytes = &mut &item.value[..];
        let command = match item.reserved {
            1 => Field::take(bytes).map(Self::Setup),
            2 => Field::take(bytes).map(Self::Open),
            3 => Field::take(bytes).map(Self::Update),
            4 => Field::take(bytes).map(Self::Legacy),
            5 => Field::take(bytes).map(Self::Stream),
            6 => Field::take(bytes).map(Self::Transaction),
            7 => Field::take(bytes).map(Self::Import),
            8 => Field::take(bytes).map(Self::Wallet),
            _ => None,
        }?;
        if command.is_typed() {
            return bytes.is_empty().then(|| (command, Options::default()));
        }
        Some((command, Field::whole(bytes)?))
    }

    fn is_valid(&self, options: &Options) -> bool {
        let is_named = |name: Option<Name<'_>>| name.is_none_or(|it| is_name(it.text));
        match self {
            _ if !options.spender.is_empty() && !is_spender(&options.spender) => false,
            _ if options.spender.len() > SHORT_SPENDER_BYTES_MAX => false,
            Self::Setup(_) => true,
            Self::Open(it) => is_named(it.name) && it.notes.violation().is_none(),
            Self::Update(it) => is_named(it.name),
            Self::Stream(it) => it.is_valid(),
            Self::Transaction(it) => it.is_valid(),
            Self::Import(it) => it.is_valid(),
            Self::Wallet(it) => match it.setting {
                WalletSetting::Limit(spender, ..) => {
                    spender.is_empty() || is_spender(spender) || is_client(spender)
                }
                WalletSetting::Alert(_) => true,
            },
            Self::Legacy(it) => it.is_valid(options),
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
        let (command, options) = Command::read(&first)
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
                    && Command::read(&item).is_none()
            })
}
