//! The commands that change a wallet, and the events that they cause.

use super::{Alert, Grant, Limit, Part, Percents, Period, Schedule};
use crate::billing::NAMESPACE;
use crate::billing::encoding::{Field, layout, variants};
use crate::{AccountId, Event, EventBody};

/// The terms of a grant.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct NewGrant {
    /// ns. See [`Grant::expires_at`].
    pub expiry: u64,
    /// Whether `expiry` counts from the time of the grant.
    pub is_relative: bool,
    /// See [`Grant::priority`].
    pub priority: u8,
    /// See [`Grant::payee`].
    pub payee: Option<u128>,
}
layout!(NewGrant: expiry, is_relative, priority, payee);

impl NewGrant {
    /// ns. Its expiry if it is granted at `now`.
    pub fn expires_at(&self, now: u64) -> u64 {
        if self.is_relative {
            now.saturating_add(self.expiry)
        } else {
            self.expiry
        }
    }
}

/// Names a [`super::Lapse`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Debug)]
pub struct Sweep {
    /// ns. When it is due.
    pub due_at: u64,
    /// ns. When it was queued.
    pub queued_at: u64,
    /// The grant's id.
    pub grant: u128,
}
layout!(Sweep: due_at, queued_at, grant);

impl Sweep {
    /// Reads the key of a [`super::Lapse`].
    pub fn of_key(key: &[u8]) -> Option<Self> {
        let (due_at, rest) = key.strip_prefix(b"x")?.split_first_chunk()?;
        let (queued_at, grant) = rest.split_first_chunk()?;
        Some(Self {
            due_at: u64::from_be_bytes(*due_at),
            queued_at: u64::from_be_bytes(*queued_at),
            grant: u128::from_be_bytes(grant.try_into().ok()?),
        })
    }
}

/// Sets or removes a limit.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LimitChange {
    /// Which limit.
    pub period: Period,
    /// `None` removes it.
    pub amount: Option<u128>,
    /// `None` keeps the schedule, or uses the calendar in UTC.
    pub schedule: Option<Schedule>,
}
layout!(LimitChange: period, amount, schedule);

/// What feature level 5 adds to a [`LimitChange`]. If it sets anything, a change without an amount keeps the limit.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct LimitEdit {
    /// The counter of the current window; `None` keeps it.
    pub spent: Option<u128>,
    /// `None` keeps them.
    pub thresholds: Option<Percents>,
}
layout!(@fields LimitEdit: spent, thresholds);

/// Changes a limit or the alert of an account. One item.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct UpdateWallet<'a> {
    /// Derived from its idempotency key, as that of any update.
    pub id: u128,
    /// Hash of its content.
    pub fingerprint: u128,
    /// The wallet.
    pub account: AccountId,
    /// What to change.
    pub setting: WalletSetting<'a>,
}
layout!(UpdateWallet<'a>, usually 128: id, fingerprint, account, setting);

/// What an [`UpdateWallet`] changes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum WalletSetting<'a> {
    /// A limit of this spender, or of the account if that is empty.
    Limit(&'a str, LimitChange, LimitEdit),
    /// The low-balance alert.
    Alert(Alert),
}
variants!(WalletSetting<'a>: 1 => Limit(spender, change, edit), 2 => Alert(alert));

/// A wallet's event. It follows the transfers that caused it, and is stored only as an event.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Notice {
    /// Credit was granted.
    Granted(Grant),
    /// Expired or lapsed credit was returned.
    Expired(Part),
    /// A grant was revoked, and this part returned.
    Revoked(Part),
    /// A limit was set for a spender, or for the account if that is empty.
    LimitSet(String, Limit),
    /// Such a limit was removed.
    LimitRemoved(String, Limit),
    /// The alert was set or removed.
    AlertSet(Alert),
    /// The funds fell below the threshold, to this amount.
    LowBalance(Alert, u128),
    /// An alert that ignores holds was set.
    PostedAlertSet(Alert),
    /// The posted spending under a limit reached this percentage of it.
    ThresholdReached(String, Limit, u8),
}

impl Notice {
    /// The wallet and notice of an event, if it is one.
    pub fn of(event: &Event) -> Option<(AccountId, Self)> {
        let EventBody::RecordWritten { key, record } = &event.body else {
            return None;
        };
        let id = key
            .key()
            .strip_prefix(b"v")
            .filter(|_| key.namespace() == NAMESPACE)?;
        let (kind, body) = record.value.split_first()?;
        let notice = match kind {
            1 => Field::whole(body).map(Self::Granted),
            2 => Field::whole(body).map(Self::Expired),
            3 => Field::whole(body).map(Self::Revoked),
            4 => Field::whole(body).map(|(spender, limit)| Self::LimitSet(spender, limit)),
            5 => Field::whole(body).map(|(spender, limit)| Self::LimitRemoved(spender, limit)),
            6 => Field::whole(body).map(Self::AlertSet),
            7 => Field::whole(body).map(|(alert, funds)| Self::LowBalance(alert, funds)),
            8 => Field::whole(body).map(Self::PostedAlertSet),
            9 => Field::whole(body)
                .map(|(spender, (limit, percent))| Self::ThresholdReached(spender, limit, percent)),
            _ => None,
        };
        Some((AccountId(u128::from_be_bytes(id.try_into().ok()?)), notice?))
    }

    #[doc(hidden)]
    pub fn into_bytes(self) -> Vec<u8> {
        let mut out = Vec::new();
        match self {
            Self::Granted(grant) => (1_u8, grant).put(&mut out),
            Self::Expired(part) => (2_u8, part).put(&mut out),
            Self::Revoked(part) => (3_u8, part).put(&mut out),
            Self::LimitSet(spender, limit) => (4_u8, (spender, limit)).put(&mut out),
            Self::LimitRemoved(spender, limit) => (5_u8, (spender, limit)).put(&mut out),
            Self::AlertSet(alert) => (6_u8, alert).put(&mut out),
            Self::LowBalance(alert, funds) => (7_u8, (alert, funds)).put(&mut out),
            Self::PostedAlertSet(alert) => (8_u8, alert).put(&mut out),
            Self::ThresholdReached(spender, limit, percent) => {
                (9_u8, (spender, (limit, percent))).put(&mut out)
            }
        }
        out
    }
}
