//! What transfers did with credit, and the queue of credit to return.

use super::Exceeded;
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
    /// It returned them to the account that funded them.
    Returned = 6,
}
numbered!(DrawKind: Spent, Held, Released, Restored, Granted, Returned);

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
    /// The hold that it settles without posting it. On that hold, once expired: the transfer that settled it.
    pub settlement: Option<u128>,
    /// Whether it is a hold whose settlement may spend no credit either.
    pub cash_only: bool,
}
layout!(Draw, usually 64: kind, parts, spenders, shortfall, debt, settlement, cash_only);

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
}
layout!(Decline: account, sequence, exceeded, added_legs);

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
