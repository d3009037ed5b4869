//! Builders of transactions and their legs.

use std::time::SystemTime;

use super::{LegKind, Money, OnShortfall, Share, wire};
use crate::format_id;

/// Up to 64 legs, applied in order, atomically and at most once.
#[derive(Debug, Clone, PartialEq)]
#[must_use]
pub struct Transaction {
    message: wire::Transaction,
    spender: String,
    include_balances: bool,
}

impl Transaction {
    /// `key` is the idempotency key: 1 to 255 bytes, private to the caller's key space. Derive it from the business event, such as an
    /// invoice number, so that it survives a restart.
    pub fn new(key: impl Into<String>) -> Self {
        Self {
            message: wire::Transaction {
                key: key.into(),
                ..Default::default()
            },
            spender: String::new(),
            include_balances: false,
        }
    }

    /// Appends a leg.
    pub fn leg(mut self, leg: Leg) -> Self {
        // Most transactions have one leg, and `push` would allocate room for four.
        if self.message.legs.is_empty() {
            self.message.legs.reserve_exact(1);
        }
        self.message.legs.push(leg.0);
        self
    }

    /// Appends legs.
    pub fn legs(mut self, legs: impl IntoIterator<Item = Leg>) -> Self {
        self.message.legs.extend(legs.into_iter().map(|leg| leg.0));
        self
    }

    /// Sets the label whose spending limits apply.
    pub fn spender(mut self, label: impl Into<String>) -> Self {
        self.spender = label.into();
        self
    }

    /// Appends labels whose spending limits all apply, such as a member and an API key. A transaction has up to 6, each of up to
    /// 100 ASCII letters, digits and `:_-.@+`.
    pub fn spenders(mut self, labels: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.message
            .spenders
            .extend(labels.into_iter().map(Into::into));
        self
    }

    /// Adds or replaces a count of what was used, such as `input_tokens`. A transaction has up to 8, each below 2^53. A name has
    /// 1 to 32 ASCII letters, digits and underscores. With quantities, a transaction has at most 32 legs.
    pub fn quantity(mut self, name: impl Into<String>, count: u64) -> Self {
        self.message.quantities.insert(name.into(), count);
        self
    }

    /// States when the usage happened, up to 90 days ago. Usage reports and spending limits follow it. It needs
    /// `backdate_usage`.
    pub fn used_at(mut self, time: SystemTime) -> Self {
        // Zero means now, so a time that does not fit becomes one that the node refuses.
        let since = time
            .duration_since(SystemTime::UNIX_EPOCH)
            .unwrap_or_default();
        self.message.used_at = u64::try_from(since.as_nanos()).unwrap_or(u64::MAX).max(1);
        self
    }

    /// Asks for the resulting balances. To get them for a decline too, use [`super::Billing::decide`].
    pub fn include_balances(mut self) -> Self {
        self.include_balances = true;
        self
    }

    /// Sets the description, of up to 256 bytes.
    pub fn description(mut self, text: impl Into<String>) -> Self {
        self.message.description = text.into();
        self
    }

    /// Adds or replaces a metadata pair. The limit is 16 pairs and 2,048 bytes.
    pub fn metadata(mut self, key: impl Into<String>, value: impl Into<String>) -> Self {
        self.message.metadata.insert(key.into(), value.into());
        self
    }
}

impl From<Transaction> for wire::Transaction {
    fn from(builder: Transaction) -> Self {
        builder
            .message
            .with_options(builder.spender, builder.include_balances)
    }
}

/// One movement of money. Accounts are given by name or id.
#[derive(Debug, Clone, PartialEq)]
#[must_use]
pub struct Leg(wire::Leg);

impl Leg {
    /// Moves an amount from `debit` to `credit`.
    pub fn transfer(
        debit: impl Into<String>,
        credit: impl Into<String>,
        amount: impl Into<Money>,
    ) -> Self {
        Self(wire::Leg {
            debit_account: debit.into(),
            credit_account: credit.into(),
            amount: Some(amount.into().0),
            ..Default::default()
        })
    }

    /// Reserves an amount until it is captured, is voided or expires.
    pub fn hold(
        debit: impl Into<String>,
        credit: impl Into<String>,
        amount: impl Into<Money>,
    ) -> Self {
        let mut leg = Self::transfer(debit, credit, amount);
        leg.0.set_kind(LegKind::Hold);
        leg
    }

    /// A hold that only its payee, `credit`, can capture or void.
    pub fn payee_hold(
        debit: impl Into<String>,
        credit: impl Into<String>,
        amount: impl Into<Money>,
    ) -> Self {
        let mut leg = Self::hold(debit, "", amount);
        leg.0.controlling_payee = credit.into();
        leg
    }

    /// Posts a whole hold. With [`Leg::amount`], posts a part and releases the rest.
    pub fn capture(hold_id: impl Into<String>) -> Self {
        Self::of_original(LegKind::Capture, hold_id.into())
    }

    /// Ends a hold at its actual cost, which may exceed it. It also works once after the hold has expired. It takes the hold,
    /// then free funds, and reports the rest as a shortfall.
    pub fn settle(hold_id: impl Into<String>, cost: impl Into<Money>) -> Self {
        let mut leg = Self::capture(hold_id).amount(cost);
        leg.0.settle = true;
        leg
    }

    /// Releases a hold.
    pub fn void(hold_id: impl Into<String>) -> Self {
        Self::of_original(LegKind::Void, hold_id.into())
    }

    /// Returns all that remains of a payment, or with [`Leg::amount`] a part. The id is that of its charge, hold or settlement.
    pub fn refund(transfer_id: impl Into<String>) -> Self {
        Self::of_original(LegKind::Refund, transfer_id.into())
    }

    /// Like [`Leg::capture`], for the hold with `key`. An unknown key is an invalid request.
    pub fn capture_by_key(key: impl Into<String>) -> Self {
        Self::capture("").original_key(key.into())
    }

    /// Like [`Leg::settle`], for the hold with `key`.
    pub fn settle_by_key(key: impl Into<String>, cost: impl Into<Money>) -> Self {
        Self::settle("", cost).original_key(key.into())
    }

    /// Like [`Leg::void`], for the hold with `key`.
    pub fn void_by_key(key: impl Into<String>) -> Self {
        Self::void("").original_key(key.into())
    }

    /// Like [`Leg::refund`], for the payment whose charge, hold or settlement has `key`.
    pub fn refund_by_key(key: impl Into<String>) -> Self {
        Self::refund("").original_key(key.into())
    }

    /// Selects the original by its position in the `transfer_ids` of its key, from 0. Required if several transfers qualify.
    pub fn original_index(mut self, index: u32) -> Self {
        self.0.original_index = Some(index);
        self
    }

    fn original_key(mut self, key: String) -> Self {
        self.0.original_key = key;
        self
    }

    fn of_original(kind: LegKind, original_id: String) -> Self {
        Self(wire::Leg {
            kind: kind.into(),
            original_id,
            ..Default::default()
        })
    }

    /// Sets the amount of a partial capture or refund.
    pub fn amount(mut self, amount: impl Into<Money>) -> Self {
        self.0.amount = Some(amount.into().0);
        self
    }

    /// Appends shares to a transfer, capture or settlement: up to 16, and not with a fallback or suspense account. Each adds a
    /// transfer and counts as a leg.
    pub fn shares(mut self, shares: impl IntoIterator<Item = Share>) -> Self {
        self.0
            .shares
            .extend(shares.into_iter().map(wire::Share::from));
        self
    }

    /// Makes the payee pay all of a refund. Default: the payment's shares come back in proportion.
    pub fn payee_bears(mut self) -> Self {
        self.0.payee_bears = true;
        self
    }

    /// Appends an account that pays what the earlier accounts of a transfer cannot.
    pub fn fallback(mut self, account: impl Into<String>) -> Self {
        self.0.fallback_accounts.push(account.into());
        self
    }

    /// Sets what happens if funds or limits do not cover it. Default: a settlement collects what it can, and any other leg is
    /// declined.
    pub fn on_shortfall(mut self, policy: OnShortfall) -> Self {
        self.0.set_on_shortfall(policy);
        self
    }

    /// Marks a transfer, settlement or refund that has already happened. It is booked in full despite limits, freezes and
    /// closures, as debt if necessary. It needs `record_debt` and `read` on the debit account.
    pub fn incurred(mut self) -> Self {
        self.0.incurred = true;
        self
    }

    /// Credits this account if a transfer's credit account cannot take the amount. The movement is then `suspended`.
    pub fn suspense_account(mut self, account: impl Into<String>) -> Self {
        self.0.suspense_account = account.into();
        self
    }

    /// Keeps a transfer or hold from spending granted credit.
    pub fn cash_only(mut self) -> Self {
        self.0.cash_only = true;
        self
    }

    /// Sets the code. Default: that of the original, or 1.
    pub fn code(mut self, code: u16) -> Self {
        self.0.code = code.into();
        self
    }

    /// Makes a hold expire. Default: never.
    pub fn timeout_s(mut self, seconds: u32) -> Self {
        self.0.timeout_s = seconds;
        self
    }

    /// Makes the leg fail on any other ledger.
    pub fn ledger(mut self, ledger: u32) -> Self {
        self.0.ledger = ledger;
        self
    }

    /// Sets the 128-bit user data.
    pub fn user_data_128(mut self, value: u128) -> Self {
        self.0.user_data_128 = format_id(value);
        self
    }

    /// Sets the 64-bit user data.
    pub fn user_data_64(mut self, value: u64) -> Self {
        self.0.user_data_64 = value;
        self
    }

    /// Sets the 32-bit user data.
    pub fn user_data_32(mut self, value: u32) -> Self {
        self.0.user_data_32 = value;
        self
    }
}

impl From<Leg> for wire::Leg {
    fn from(builder: Leg) -> Self {
        builder.0
    }
}
