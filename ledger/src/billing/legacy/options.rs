//! Optional fields that follow a command's body from feature level 3 on.
//!
//! Each is a tag and a value, in ascending order of tags, and is left out at its default. A command without options therefore
//! has the bytes of level 2. A replica stops at a tag that it does not know, as it does at an unknown command.

use crate::AccountId;
use crate::billing::encoding::Field;
use crate::billing::wallet::{Alert, LimitChange, NewGrant, Sweep};

/// Declares the options. Tags are part of the disk format: never change or reuse one.
macro_rules! options {
    ($($(#[$doc:meta])* $tag:literal => $field:ident: $kind:ty,)+) => {
        /// The options of one command.
        #[derive(Clone, PartialEq, Eq, Default, Debug)]
        #[non_exhaustive]
        pub struct Options {
            $($(#[$doc])* pub $field: $kind,)+
        }

        impl Field<'_> for Options {
            fn put(&self, out: &mut Vec<u8>) {
                $(if self.$field != <$kind>::default() {
                    out.push($tag);
                    self.$field.put(out);
                })+
            }

            fn take(bytes: &mut &[u8]) -> Option<Self> {
                let mut options = Self::default();
                $(if let Some(rest) = bytes.strip_prefix(&[$tag]) {
                    *bytes = rest;
                    options.$field = <$kind as Field<'_>>::take(bytes).filter(|value| *value != <$kind>::default())?;
                })+
                Some(options)
            }
        }
    };
}

options! {
    /// The transaction is one imported transfer. Its caller chose the id, and it has the statuses of a plain transfer.
    1 => imported: bool,
    /// Bit n is set if leg n is a hold that its payee controls.
    8 => payee_holds: u64,
    /// Bit n is set if leg n may debit a closed account: the capture of such a hold, or a closing hold from the closure account.
    9 => closed_debits: u64,
    /// The label that a transaction spends under, or whose limit an update changes.
    16 => spender: String,
    /// Bit n is set if leg n moves what funds and limits allow, up to its amount.
    17 => up_to: u64,
    /// Bit n is set if leg n asks only for what the leg before it could not move.
    18 => takes_rest: u64,
    /// Bit n is set if leg n may take the account's cash below its overdraft limit.
    19 => debt: u64,
    /// Bit n is set if leg n settles a hold: a post that also works after the expiry, or the overrun that follows it.
    /// On a refund, it marks a further transfer of one refunded settlement.
    20 => settles: u64,
    /// Bit n is set if leg n spends no credit.
    21 => cash_only: u64,
    /// Bit n is set if spending limits neither bind nor count leg n.
    22 => unlimited: u64,
    /// The only leg grants credit. This and the following are boxed, because every command carries the struct.
    23 => grant: Option<Box<NewGrant>>,
    /// The only leg returns what is left of the grant with this id.
    24 => revoke: Option<Box<u128>>,
    /// The only leg returns the credit of this entry in the queue.
    25 => sweep: Option<Box<Sweep>>,
    /// The update changes a limit, and no details.
    26 => limit: Option<Box<LimitChange>>,
    /// The update changes the alert, and no details.
    27 => alert: Option<Box<Alert>>,
    /// Bit n is set if leg n records what has happened, so that funds, limits and closures cannot decline it. This and the
    /// following need [`crate::billing::wallet::RULES_FEATURE_LEVEL`].
    32 => incurred: u64,
    /// Legs by number, each with the account that it credits if its own cannot take the amount.
    33 => suspense: Vec<(u8, u128)>,
    /// Held funds count for the alert.
    34 => alert_ignores_holds: bool,
    /// ns. The transaction closes an account that had no unfinished stream at this time. Its sweep skips spending limits.
    35 => closure_planned_at: u64,
}

impl Options {
    #[doc(hidden)]
    pub fn suspense_of(&self, leg: u8) -> Option<AccountId> {
        let found = self.suspense.iter().find(|(number, _)| *number == leg);
        found.map(|(_, account)| AccountId(*account))
    }

    /// Whether the transaction grants or returns credit.
    pub fn moves_credit(&self) -> bool {
        self.grant.is_some() || self.revoke.is_some() || self.sweep.is_some()
    }

    /// Whether the wallet rules apply even to accounts without a wallet row.
    pub fn needs_wallets(&self) -> bool {
        self.up_to | self.takes_rest | self.debt | self.settles | self.cash_only | self.incurred
            != 0
            || !self.spender.is_empty()
            || self.moves_credit()
            || self.limit.is_some()
            || self.alert.is_some()
    }
}
