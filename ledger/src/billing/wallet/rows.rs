//! What transfers did with credit, and the queue of credit to return.

use super::{Exceeded, Grant, Payee};
use crate::billing::Outcome;
use crate::billing::encoding::{Field, layout, numbered};

/// An amount of one grant.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct Part {
    /// The grant's id.
    pub grant: u128,
    /// ns. The grant's expiry.
    pub expires_at: u64,
    /// In minor units.
    pub amount: u128,
}
layout!(Part: grant, expires_at, amount);

/// What a transfer did with its parts.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub enum DrawKind {
    /// A charge or capture spent them.
    #[default]
    Spent = 1,
    /// An open hold reserves them.
    Held = 2,
    /// The hold has ended.
    Released = 3,
    /// A refund gave them back.
    Restored = 4,
    /// It granted them.
    Granted = 5,
    /// They left the wallet unspent: by expiry, revocation or a refund of their grant.
    Returned = 6,
    /// A closed stream gave them back.
    Unspent = 7,
    /// Like [`Self::Held`], for a hold that spending limits did not count. Its end gives nothing back to them.
    Exempt = 8,
}
numbered!(DrawKind: Spent, Held, Released, Restored, Granted, Returned, Unspent, Exempt);

/// The wallet details of a transfer. A transfer without any has no row.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Draw {
    /// What became of `parts`.
    pub kind: DrawKind,
    /// In spending order. The rest of the amount is cash.
    pub parts: Vec<Part>,
    /// The labels that it counts under.
    pub spenders: Vec<String>,
    /// How much less it moved than was asked for.
    pub shortfall: Option<u128>,
    /// How much of it became debt.
    pub debt: Option<u128>,
    /// The hold that it settles without posting it. On that hold, once ended: the transfer that settled it. On the refund of a grant: that grant.
    pub settlement: Option<u128>,
    /// Whether it is a hold whose settlement may spend no credit either.
    pub cash_only: bool,
    /// It took credit that had ended under an edge's reservation.
    pub was_reserved: bool,
}
layout!(Draw, usually 64: kind, parts, spenders, shortfall, debt, settlement, cash_only; was_reserved);

impl Draw {
    /// The sum of its parts.
    pub fn credit(&self) -> u128 {
        self.parts
            .iter()
            .fold(0, |sum, part| sum.saturating_add(part.amount))
    }
}

/// An entry in the queue of sweeps, which is ordered by time. Its sweep also takes what the grant has left, if that has expired.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct Lapse {
    /// The wallet.
    pub account: u128,
    /// The grant, and how much of [`super::Wallet::lapsed`] belongs to this entry.
    pub part: Part,
    /// Whether it was swept.
    pub is_done: bool,
}
layout!(Lapse: account, part, is_done);

/// The row of a grant that was sold, that lists its payees, or that had to make room for another.
#[derive(Default)]
pub struct GrantState {
    /// It is fully spent and not in its wallet's row, but has not ended. A refund puts it back.
    pub parked: Option<Grant>,
    #[doc(hidden)]
    pub sale: Option<Sale>,
    /// Empty unless the grant has [`super::LISTED_PAYEES`].
    pub payees: Vec<Payee>,
}
layout!(GrantState, usually 128: parked, sale; payees);

/// The credit in a stream's escrow.
#[derive(Default)]
pub struct StreamCredit {
    /// What the stream had accrued at that point.
    pub accrued: u128,
    /// In spending order.
    pub parts: Vec<Part>,
}
layout!(StreamCredit, usually 64: accrued, parts);

impl StreamCredit {
    /// What is left once the stream has accrued this much.
    pub fn after(mut self, accrued: u128) -> Self {
        super::posted::spend(&mut self.parts, accrued.saturating_sub(self.accrued));
        Self { accrued, ..self }
    }
}

/// What a refund of sold credit must know.
#[derive(Clone, Copy, Default)]
pub struct Sale {
    /// What the remainder account has received and not paid back.
    pub returned: u128,
    /// What refunds have taken from the wallet's cash. Credit that comes back or ends later repays that first.
    pub covered: u128,
    /// What refunds of charges have therefore given back as cash.
    pub repaid: Part,
}
layout!(@fields Sale: returned, covered, repaid);

/// What limits have counted for a stream or payout, and would get back if the money returned.
#[derive(Default)]
pub struct Counted {
    /// Oldest first.
    pub debits: Vec<CountedDebit>,
}
layout!(Counted, usually 64: debits);

#[doc(hidden)]
pub struct CountedDebit {
    /// ns.
    pub admitted_at: u64,
    #[doc(hidden)]
    pub amount: u128,
    #[doc(hidden)]
    pub spenders: Vec<String>,
}
layout!(@fields CountedDebit: admitted_at, amount, spenders);

/// What follows the [`Outcome`] of a transaction that was declined at feature level 3.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Decline {
    /// The debit account of the declined leg; 0 if it is unknown.
    pub account: u128,
    /// The last change before the decline, which determines the balances.
    pub sequence: u64,
    /// The limit that declined it, if one did.
    pub exceeded: Option<Exceeded>,
    /// Fallbacks and overruns up to the declined leg. The caller did not send them as legs.
    pub added_legs: u8,
    /// From feature level 5, if the status has several.
    pub cause: Option<Cause>,
}
layout!(Decline: account, sequence, exceeded, added_legs; cause);

/// Why a debit was declined.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Cause {
    /// The account lacked the money.
    Funds = 1,
    /// It had enough only with credit that this payment could not use.
    UnusableCredit = 2,
    /// A spending limit did not admit it.
    Limit = 3,
    /// The account was frozen.
    Freeze = 4,
    /// One of its accounts was closed.
    Closure = 5,
}
numbered!(Cause: Funds, UnusableCredit, Limit, Freeze, Closure);

impl Cause {
    /// Its name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Funds => "funds",
            Self::UnusableCredit => "unusable_credit",
            Self::Limit => "limit",
            Self::Freeze => "freeze",
            Self::Closure => "closure",
        }
    }
}

impl Decline {
    /// Decodes the row of an outcome of any feature level; `None` if it is malformed.
    pub fn split(mut bytes: &[u8]) -> Option<(Outcome, Self)> {
        let outcome = Field::take(&mut bytes)?;
        Some((
            outcome,
            if bytes.is_empty() {
                Self::default()
            } else {
                Field::whole(bytes)?
            },
        ))
    }
}
