//! The legs of a transaction. Each says what the caller meant, and `state/payment` has one function for each.

use super::encoding::{layout, numbered, variants};
use super::wallet::{GRANT_CODE, NewGrant, PAYEES_MAX, Payee, Sweep};
use super::{SHARES_MAX, Share};
use crate::{AMOUNT_MAX, AccountId, Transfer, TransferFlags, TransferId};

/// One step of a transaction.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Leg {
    /// Its accounts and labels.
    pub route: Route,
    /// What it does with them.
    pub intent: Intent,
}
layout!(@fields Leg: route, intent);

/// The fields that the transfers of a leg share.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct Route {
    /// The account that it debits. In a refund, that is the original's payee.
    pub payer: AccountId,
    /// The account that it credits.
    pub payee: AccountId,
    /// The ledger of both.
    pub ledger: u32,
    /// The code of its transfers.
    pub code: u16,
    /// The caller's references.
    pub user_data: Option<UserData>,
}
layout!(@fields Route: payer, payee, ledger, code, user_data);

/// The fields of a [`Transfer`] with these names.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
#[allow(missing_docs)] // The names say it.
pub struct UserData {
    pub bits_128: u128,
    pub bits_64: u64,
    pub bits_32: u32,
}
layout!(@fields UserData: bits_128, bits_64, bits_32);

impl Route {
    /// The route that a transfer took.
    pub fn of(transfer: &Transfer) -> Self {
        let user_data = UserData {
            bits_128: transfer.user_data_128,
            bits_64: transfer.user_data_64,
            bits_32: transfer.user_data_32,
        };
        Self {
            payer: transfer.debit_account_id,
            payee: transfer.credit_account_id,
            ledger: transfer.ledger,
            code: transfer.code,
            user_data: (user_data != UserData::default()).then_some(user_data),
        }
    }

    /// A transfer along it, without an id.
    pub fn transfer(&self, amount: u128) -> Transfer {
        let user_data = self.user_data.unwrap_or_default();
        Transfer {
            debit_account_id: self.payer,
            credit_account_id: self.payee,
            amount,
            ledger: self.ledger,
            code: self.code,
            user_data_128: user_data.bits_128,
            user_data_64: user_data.bits_64,
            user_data_32: user_data.bits_32,
            ..Transfer::default()
        }
    }

    /// The same route between other accounts.
    #[must_use]
    pub fn between(&self, payer: AccountId, payee: AccountId) -> Self {
        Self {
            payer,
            payee,
            ..*self
        }
    }

    #[doc(hidden)]
    pub fn post(&self, hold: TransferId, amount: u128) -> Transfer {
        Transfer {
            pending_id: hold,
            flags: TransferFlags::POST_PENDING_TRANSFER,
            ..self.transfer(amount)
        }
    }

    #[doc(hidden)]
    pub fn void(&self, hold: TransferId) -> Transfer {
        Transfer {
            pending_id: hold,
            flags: TransferFlags::VOID_PENDING_TRANSFER,
            ..self.transfer(0)
        }
    }

    #[doc(hidden)]
    pub fn closing_hold(&self) -> Transfer {
        Transfer {
            flags: TransferFlags::PENDING.with(TransferFlags::CLOSING_CREDIT),
            ..self.transfer(0)
        }
    }

    /// The transfer that empties the payee of a closure.
    pub fn sweep(&self, recipient: AccountId) -> Transfer {
        Transfer {
            flags: TransferFlags::BALANCING_DEBIT,
            ..self.between(self.payee, recipient).transfer(AMOUNT_MAX)
        }
    }
}

/// What a leg does.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Intent {
    /// Moves an amount.
    Pay(Pay),
    /// Reserves an amount.
    Hold(Hold),
    /// Charges the actual cost of what a hold estimated.
    Settle(Settle),
    /// Charges at most what an open hold reserves.
    Capture(Capture),
    /// Releases this hold.
    Void(TransferId),
    /// Returns money to the payer of an earlier transfer.
    Refund(Refund),
    /// Gives the payee credit.
    Grant(Box<Grant>),
    /// Ends the payer's grant with this id.
    Revoke(u128),
    /// Returns the credit of this entry in the queue. It is the only leg of its transaction.
    Expire(Sweep),
    /// Freezes the payee. The payer is the ledger's closure account.
    Freeze,
    /// Ends the payer's freeze. The payee is the ledger's closure account.
    Unfreeze,
    /// Closes the payee. The payer is the ledger's closure account.
    Close(Close),
}
variants!(Intent: 1 => Pay(leg), 2 => Hold(leg), 3 => Settle(leg), 4 => Capture(leg), 5 => Void(hold), 6 => Refund(leg),
    7 => Grant(leg), 8 => Revoke(grant), 9 => Expire(sweep), 10 => Freeze, 11 => Unfreeze, 12 => Close(leg));

/// The grants that may pay for a debit.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub enum Credit {
    /// None: it spends only cash.
    #[default]
    None = 1,
    /// Those that name the payee.
    Named = 2,
    /// Also those from below feature level 5 that name no payee.
    Any = 3,
}
numbered!(Credit: None, Named, Any);

/// What happens if funds or limits do not cover an amount.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub enum Shortfall {
    /// Nothing is booked.
    #[default]
    Decline = 1,
    /// It moves what it can, and reports the rest.
    Collect = 2,
    /// What limits admit is booked, as debt if need be.
    Debt = 3,
    /// It has already happened, so it is booked in full despite funds, limits, freezes and closures.
    Incurred = 4,
}
numbered!(Shortfall: Decline, Collect, Debt, Incurred);

/// See [`Intent::Pay`]. Amounts here and below are in minor units.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Pay {
    /// What to move.
    pub amount: u128,
    /// The grants that may pay.
    pub credit: Credit,
    /// It applies to the last account that is asked.
    pub shortfall: Shortfall,
    /// They pay, in order, what the payer cannot. Each has its own transfer.
    pub fallbacks: Vec<AccountId>,
    /// It receives the amount if the payee cannot.
    pub suspense: Option<AccountId>,
    /// Only without fallbacks and suspense.
    pub shares: Vec<Share>,
}
layout!(@fields Pay: amount, credit, shortfall, fallbacks, suspense, shares);

/// See [`Intent::Hold`].
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct Hold {
    /// What to reserve.
    pub amount: u128,
    /// The grants that it and its settlement may use.
    pub credit: Credit,
    /// It reserves less if funds or limits require that.
    pub collects: bool,
    /// 0 = it never expires.
    pub timeout_s: u32,
    /// Only the payee may end it.
    pub payee_controls: bool,
}
layout!(@fields Hold: amount, credit, collects, timeout_s, payee_controls);

impl Hold {
    #[doc(hidden)]
    pub fn transfer(&self, route: &Route) -> Transfer {
        Transfer {
            flags: TransferFlags::PENDING,
            timeout: self.timeout_s,
            ..route.transfer(self.amount)
        }
    }
}

/// See [`Intent::Settle`].
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Settle {
    /// The estimate.
    pub hold: TransferId,
    /// It may exceed the hold.
    pub cost: u128,
    /// The grants that may pay.
    pub credit: Credit,
    /// For the cost that the hold does not cover.
    pub shortfall: Shortfall,
    /// It may take the free funds of a frozen payer. Otherwise a customer could empty its frozen wallet through any old hold.
    pub despite_freeze: bool,
    /// Of what it collects.
    pub shares: Vec<Share>,
}
layout!(@fields Settle: hold, cost, credit, shortfall, despite_freeze, shares);

/// See [`Intent::Capture`].
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Capture {
    /// It must be open.
    pub hold: TransferId,
    /// At most that of the hold.
    pub amount: u128,
    /// The grants that may pay.
    pub credit: Credit,
    /// Of the amount.
    pub shares: Vec<Share>,
}
layout!(@fields Capture: hold, amount, credit, shares);

/// See [`Intent::Refund`].
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Refund {
    /// The transfer that moved the money.
    pub original: TransferId,
    /// `None` for all that remains.
    pub amount: Option<u128>,
    /// It also applies to the shares.
    pub shortfall: Shortfall,
    /// It reverses money that came in, so spending limits neither bind nor count it.
    pub skips_limits: bool,
    /// The original's shares, which come back in proportion. None if the payee bears the refund.
    pub shares: Vec<PaidShare>,
    /// For sold credit: the account that has received what expired.
    pub remainder: Option<AccountId>,
    /// The caller sent it as one leg with the refund before it. A settlement from below feature level 5 has several transfers.
    pub is_further: bool,
}
layout!(@fields Refund: original, amount, shortfall, skips_limits, shares, remainder, is_further);

/// A share that an earlier transaction paid.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PaidShare {
    /// Its transfer.
    pub transfer: TransferId,
    /// The account that received it.
    pub recipient: AccountId,
}
layout!(@fields PaidShare: transfer, recipient);

/// See [`Intent::Grant`].
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Grant {
    /// What to grant.
    pub amount: u128,
    /// ns. See [`NewGrant::expiry`].
    pub expiry: u64,
    /// Whether `expiry` counts from its start.
    pub is_relative: bool,
    /// Lower numbers are spent first.
    pub priority: u8,
    /// What it may pay: 1 to [`PAYEES_MAX`].
    pub payees: Vec<Payee>,
    /// For sold credit: the account that receives what expires or is revoked.
    pub remainder: Option<AccountId>,
    /// It receives the amount, as cash, if the wallet cannot take the grant.
    pub suspense: Option<AccountId>,
    /// ns. It cannot be spent before this time.
    pub starts_at: u64,
}
layout!(@fields Grant: amount, expiry, is_relative, priority, payees, remainder, suspense, starts_at);

impl Grant {
    #[doc(hidden)]
    pub fn transfer(&self, route: &Route) -> Transfer {
        Transfer {
            code: GRANT_CODE,
            user_data_128: self.remainder.map_or(0, |account| account.0),
            ..route.transfer(self.amount)
        }
    }

    #[doc(hidden)]
    pub fn terms(&self) -> NewGrant {
        NewGrant {
            expiry: self.expiry,
            is_relative: self.is_relative,
            priority: self.priority,
            payee: Some(Payee::in_wallet_row(&self.payees)),
        }
    }
}

/// See [`Intent::Close`].
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct Close {
    /// It first receives a positive balance, whatever the spending limits.
    pub sweep_to: Option<AccountId>,
    /// ns. The account had no unfinished stream at this time.
    pub planned_at: u64,
}
layout!(@fields Close: sweep_to, planned_at);

/// What a transfer of a transaction was booked as.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[allow(missing_docs)] // Each is named after its intent.
pub enum LegKind {
    Pay = 1,
    Hold = 2,
    Settle = 3,
    Capture = 4,
    Void = 5,
    Refund = 6,
    Grant = 7,
    /// The return of revoked or expired credit.
    Return = 8,
    /// A share of the nearest earlier transfer that is none.
    Share = 9,
    Freeze = 10,
    Unfreeze = 11,
    Close = 12,
    /// The part of a share that a refund takes back.
    ShareRefund = 13,
}
numbered!(LegKind: Pay, Hold, Settle, Capture, Void, Refund, Grant, Return, Share, Freeze, Unfreeze, Close, ShareRefund);

/// A transfer that a leg will book, with the most that it can move.
#[derive(Clone, Copy, Debug)]
pub struct Planned {
    /// It has no id.
    pub transfer: Transfer,
    /// What it is booked as.
    pub kind: LegKind,
    /// The transfer that it refunds.
    pub refund_of: Option<TransferId>,
}

impl Leg {
    /// Visits its transfers in order. Their number does not depend on the state.
    pub fn plan(&self, mut visit: impl FnMut(Planned)) {
        let route = &self.route;
        let mut add = |transfer: Transfer, kind: LegKind, refund_of: Option<TransferId>| {
            visit(Planned {
                transfer,
                kind,
                refund_of,
            });
        };
        let (amount, shares) = match &self.intent {
            Intent::Pay(pay) => {
                for payer in std::iter::once(&route.payer).chain(&pay.fallbacks) {
                    let transfer = route.between(*payer, route.payee).transfer(pay.amount);
                    add(transfer, LegKind::Pay, None);
                }
                (pay.amount, &pay.shares)
            }
            Intent::Settle(settle) => {
                add(route.post(settle.hold, settle.cost), LegKind::Settle, None);
                (settle.cost, &settle.shares)
            }
            Intent::Capture(capture) => {
                let transfer = route.post(capture.hold, capture.amount);
                add(transfer, LegKind::Capture, None);
                (capture.amount, &capture.shares)
            }
            Intent::Refund(refund) => {
                let amount = refund.amount.unwrap_or(AMOUNT_MAX);
                for share in &refund.shares {
                    // Rounding can take one unit more than the refund.
                    let most = amount.saturating_add(1);
                    let transfer = route.between(share.recipient, route.payer).transfer(most);
                    add(transfer, LegKind::ShareRefund, Some(share.transfer));
                }
                for payer in std::iter::once(route.payer).chain(refund.remainder) {
                    let transfer = route.between(payer, route.payee).transfer(amount);
                    add(transfer, LegKind::Refund, Some(refund.original));
                }
                return;
            }
            Intent::Close(close) => {
                if let Some(recipient) = close.sweep_to {
                    add(route.sweep(recipient), LegKind::Pay, None);
                }
                return add(route.closing_hold(), LegKind::Close, None);
            }
            Intent::Hold(hold) => return add(hold.transfer(route), LegKind::Hold, None),
            Intent::Void(hold) => return add(route.void(*hold), LegKind::Void, None),
            Intent::Grant(grant) => return add(grant.transfer(route), LegKind::Grant, None),
            Intent::Revoke(_) | Intent::Expire(_) => {
                return add(route.transfer(0), LegKind::Return, None);
            }
            Intent::Freeze => return add(route.transfer(0), LegKind::Freeze, None),
            Intent::Unfreeze => return add(route.transfer(0), LegKind::Unfreeze, None),
        };
        for share in shares {
            let route = route.between(route.payee, share.recipient);
            add(route.transfer(share.of(amount)), LegKind::Share, None);
        }
    }

    /// The hold that it ends, or the transfer that it refunds.
    pub fn original(&self) -> Option<TransferId> {
        match &self.intent {
            Intent::Settle(Settle { hold, .. })
            | Intent::Capture(Capture { hold, .. })
            | Intent::Void(hold) => Some(*hold),
            Intent::Refund(refund) => Some(refund.original),
            _ => None,
        }
    }

    /// Whether it settles, captures or voids a hold.
    pub fn ends_hold(&self) -> bool {
        matches!(
            self.intent,
            Intent::Settle(_) | Intent::Capture(_) | Intent::Void(_)
        )
    }

    /// What it does if its payer cannot cover it.
    fn shortfall(&self) -> Shortfall {
        match &self.intent {
            Intent::Pay(Pay { shortfall, .. })
            | Intent::Settle(Settle { shortfall, .. })
            | Intent::Refund(Refund { shortfall, .. }) => *shortfall,
            Intent::Hold(Hold { collects: true, .. }) => Shortfall::Collect,
            _ => Shortfall::Decline,
        }
    }

    /// Whether the wallet rules apply even to accounts without a wallet row.
    pub fn needs_wallets(&self) -> bool {
        self.shortfall() != Shortfall::Decline
            || match &self.intent {
                Intent::Pay(pay) => !pay.fallbacks.is_empty(),
                Intent::Hold(hold) => hold.credit == Credit::None,
                Intent::Refund(refund) => refund.remainder.is_some(),
                Intent::Settle(_) | Intent::Grant(_) | Intent::Revoke(_) | Intent::Expire(_) => {
                    true
                }
                _ => false,
            }
    }

    pub(super) fn is_valid(&self) -> bool {
        self.original() != Some(TransferId::ZERO)
            && match &self.intent {
                Intent::Pay(pay) => {
                    let is_direct = pay.fallbacks.is_empty() && pay.suspense.is_none();
                    pay.shares.len() <= if is_direct { SHARES_MAX } else { 0 }
                }
                Intent::Settle(Settle { shares, .. }) | Intent::Capture(Capture { shares, .. }) => {
                    shares.len() <= SHARES_MAX
                }
                Intent::Grant(grant) => {
                    (1..=PAYEES_MAX).contains(&grant.payees.len())
                        && grant.payees.iter().all(Payee::is_valid)
                }
                _ => true,
            }
    }
}
