//! What a workflow is to pay.

use farthing_client::services::schedule::Wallet;
use farthing_ledger::AccountId;
use farthing_ledger::amount::{self, AmountError};
use serde::{Deserialize, Serialize};

use super::text;
use crate::order::{Currency, Party};

/// Characters of a name that reach every rail (ISO 20022 takes 140, SEPA 70).
const NAME_CHARACTERS_MAX: usize = 70;
/// Characters of an account as people write it: an IBAN has at most 34 and 8 spaces, an account of a partner's ledger 36.
const ACCOUNT_CHARACTERS_MAX: usize = 42;
/// Characters of a bank's BIC or routing number.
const BANK_CHARACTERS_MAX: usize = 11;
/// Characters of what the creditor reads.
const REMITTANCE_CHARACTERS_MAX: usize = 140;
/// Characters of a rail's name.
const RAIL_CHARACTERS_MAX: usize = 40;
/// Longest deadline: 30 days.
const DEADLINE_S_MAX: u32 = 30 * 86_400;

/// A payment out of the ledger.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Payment {
    /// The account that pays; its money is reserved until the payment's end.
    #[serde(with = "text::account")]
    pub account: AccountId,
    /// The account's ledger.
    pub ledger: u32,
    /// Code of the transfers it makes. Not zero.
    pub code: u16,
    /// What the ledger holds.
    pub currency: Currency,
    /// In the currency's minor units (cents). Not zero.
    pub amount: u64,
    /// Who pays, as the outside knows it.
    pub debtor: Party,
    /// Who is paid.
    pub creditor: Party,
    /// What the creditor reads about it; at most 140 characters.
    #[serde(default)]
    pub remittance: String,
    /// No attempt begins later than so many seconds after the start, 1 to 2,592,000 (30 days). From 86,400 up, the payment may
    /// settle later if no rail's calendar meets the deadline. Exactly 86,400 is an ordinary payout, which may settle on the next
    /// business day.
    pub deadline_s: u32,
    /// The one rail that it may take; any, when there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rail: Option<String>,
}

/// What is wrong with a payment.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{field}: {problem}")]
pub struct PaymentError {
    /// Which field.
    pub field: &'static str,
    /// What is wrong with it, and what is expected.
    pub problem: String,
}

impl Payment {
    /// A payout with the default deadline, from the rail's own bank account, over any rail.
    #[must_use]
    pub fn ordinary(wallet: Wallet, currency: Currency, amount: u64, payee: Party) -> Self {
        Self {
            account: wallet.account,
            ledger: wallet.ledger,
            code: 1,
            currency,
            amount,
            debtor: Party {
                name: "Farthing".to_owned(),
                account: "0".to_owned(),
                bank: String::new(),
            },
            creditor: payee,
            remittance: String::new(),
            deadline_s: 86_400,
            rail: None,
        }
    }

    /// Converts a decimal amount to the currency's minor units. Trailing zeros are allowed, because a ledger may have more decimals.
    ///
    /// # Errors
    /// [`PaymentError`] if the amount is malformed, too large, or has a fraction of a minor unit.
    pub fn parse_amount(text: &str, currency: Currency) -> Result<u64, PaymentError> {
        let invalid = |problem| PaymentError {
            field: "amount",
            problem,
        };
        let digits = currency.digits();
        let significant = match text.split_once('.') {
            Some((whole, decimals)) if !decimals.is_empty() => match decimals.trim_end_matches('0')
            {
                "" => whole,
                _ => text.trim_end_matches('0'),
            },
            _ => text,
        };
        match amount::parse(significant, digits) {
            Ok(units) => {
                u64::try_from(units).map_err(|_| invalid("too large for any rail".to_owned()))
            }
            Err(AmountError::TooManyDecimals) => Err(invalid(format!(
                "{currency} is paid out with at most {digits} decimals"
            ))),
            Err(error) => Err(invalid(error.to_string())),
        }
    }

    /// A deadline of a day or more is not urgent. The default is one day, which no next-day rail can meet.
    pub(crate) fn may_settle_late(&self) -> bool {
        self.deadline_s >= 86_400
    }

    /// Says what no rail could carry.
    ///
    /// # Errors
    /// [`PaymentError`] for the first field that is wrong.
    pub fn check(&self) -> Result<(), PaymentError> {
        let wrong = |field, problem: &str| {
            Err(PaymentError {
                field,
                problem: problem.to_owned(),
            })
        };
        if self.account.0 == 0 || self.account.0 == u128::MAX {
            return wrong("account", "an account is required");
        }
        if self.ledger == 0 {
            return wrong("ledger", "must not be 0");
        }
        if self.code == 0 {
            return wrong(
                "code",
                "must not be 0: choose a code for the payout's purpose",
            );
        }
        if self.amount == 0 {
            return wrong("amount", "must be greater than 0");
        }
        if !(1..=DEADLINE_S_MAX).contains(&self.deadline_s) {
            return wrong("deadline_s", "1 to 2,592,000 seconds (30 days)");
        }
        if self.remittance.chars().count() > REMITTANCE_CHARACTERS_MAX {
            return wrong("remittance", "at most 140 characters");
        }
        for (field, party) in [("debtor", &self.debtor), ("creditor", &self.creditor)] {
            let long = |text: &str, most| text.chars().count() > most;
            if party.name.trim().is_empty() || long(&party.name, NAME_CHARACTERS_MAX) {
                return wrong(field, "name must be 1 to 70 characters");
            }
            if party.account.is_empty() || long(&party.account, ACCOUNT_CHARACTERS_MAX) {
                return wrong(field, "account must be 1 to 42 characters");
            }
            if long(&party.bank, BANK_CHARACTERS_MAX) {
                return wrong(
                    field,
                    "bank must be a BIC or routing number of at most 11 characters",
                );
            }
            let control = |text: &str| text.chars().any(char::is_control);
            if control(&party.name) || control(&party.account) || control(&party.bank) {
                return wrong(
                    field,
                    "name and account must not contain control characters",
                );
            }
        }
        let rail = self.rail.as_deref();
        if rail.is_some_and(|rail| !(1..=RAIL_CHARACTERS_MAX).contains(&rail.len())) {
            return wrong("rail", "rail name must be 1 to 40 characters");
        }
        if self.remittance.chars().any(char::is_control) {
            return wrong("remittance", "one line without control characters");
        }
        Ok(())
    }
}

/// Units of a ledger in a minor unit of its currency; `None` when the ledger has fewer decimals than the currency is paid with.
#[must_use]
pub fn units_per_minor(currency: Currency, scale: u8) -> Option<u64> {
    let more = scale.checked_sub(currency.digits())?;
    10_u64.checked_pow(u32::from(more))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_may_have_trailing_zeros_but_no_fraction_of_a_cent() {
        let parse =
            |text: &str, currency: &str| Payment::parse_amount(text, currency.parse().unwrap());
        assert_eq!(parse("100.000000", "EUR"), Ok(10_000));
        assert_eq!(parse("100", "EUR"), Ok(10_000));
        assert_eq!(parse("0.100", "EUR"), Ok(10));
        assert_eq!(parse("100.00", "JPY"), Ok(100));
        assert_eq!(
            parse("100.001000", "EUR").unwrap_err().problem,
            "EUR is paid out with at most 2 decimals"
        );
        for text in ["", "1.", ".0", "1.0.0", "1.0e0", "-1.0"] {
            assert!(parse(text, "EUR").is_err(), "{text}");
        }
    }
}
