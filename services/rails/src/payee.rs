//! The payee's address and reference, and the checks made when a payout starts.
//!
//! These checks do not know the rails. They refuse mistyped identifiers, and leave a scheme's own rules to its adapter.

mod address;
pub(crate) mod iban;
pub(crate) mod reference;
pub mod stored;

use serde::{Deserialize, Serialize};

pub use self::address::Address;
pub use self::reference::creditor_reference;
use crate::ach::RoutingNumber;
use crate::iso20022::parties::{is_bic, looks_like_iban};
use crate::iso20022::text::fold;
use crate::order::Party;
use crate::workflow::{Payment, PaymentError};

/// Optional data that is sent with a payout. Valid details take at most 700 bytes of JSON.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Details {
    /// The payee's postal address. ACH entries do not carry it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<Address>,
    /// An ISO 11649 creditor reference, such as `RF18 5390 0754 7034`. In ISO 20022 messages it replaces the remittance text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
}

impl Details {
    pub(crate) const NONE: &Self = &Self {
        address: None,
        reference: None,
    };

    /// Creates details without validating them; see [`check`].
    #[must_use]
    pub fn new(address: Option<Address>, reference: Option<String>) -> Self {
        Self { address, reference }
    }

    /// Whether there is neither an address nor a reference.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self == Self::NONE
    }

    /// These details, then empty ones without end, so that zipping them with orders never drops an order.
    pub(crate) fn padded(details: &[Self]) -> impl Iterator<Item = &Self> {
        (0_usize..).map(move |index| details.get(index).unwrap_or(Self::NONE))
    }
}

/// Checks the payee's name, IBAN, BIC or routing number, address and reference, and the remittance text.
///
/// # Errors
/// [`PaymentError`] for the first invalid field: `creditor`, `remittance`, `address` or `reference`.
pub fn check(payment: &Payment, details: &Details) -> Result<(), PaymentError> {
    let invalid = |field, problem| PaymentError { field, problem };
    check_party(&payment.creditor).map_err(|problem| invalid("creditor", problem))?;
    let latin = |field, text: &str| fold(text).map_err(|error| invalid(field, error.to_string()));
    if latin("creditor", &payment.creditor.name)?.is_empty() {
        return Err(invalid("creditor", "the name has no letters".to_owned()));
    }
    if payment.creditor.ledger_account().is_none() {
        latin("remittance", &payment.remittance)?;
    }
    if let Some(address) = &details.address {
        address
            .check()
            .map_err(|problem| invalid("address", problem))?;
    }
    if let Some(text) = &details.reference {
        reference::parse(text).map_err(|problem| invalid("reference", problem.to_owned()))?;
    }
    Ok(())
}

fn check_party(payee: &Party) -> Result<(), String> {
    // A ledger id can begin like an IBAN.
    if payee.ledger_account().is_some() {
        return Ok(());
    }
    let account = compact(payee.number());
    let bank = payee.bank.trim().to_ascii_uppercase();
    let is_numeric = bank.bytes().all(|byte| byte.is_ascii_digit());
    if is_numeric && bank.len() == 9 {
        bank.parse::<RoutingNumber>()
            .map_err(|error| error.to_string())?;
        // So can an ACH account number, which has up to 17 characters.
        if account.len() <= 17 {
            return Ok(());
        }
    }
    let has_iban = looks_like_iban(&account);
    if has_iban {
        iban::check(&account)?;
    } else if iban::is_mistyped(&account) {
        return Err(
            "an IBAN has a country, two check digits, and then only letters and digits".to_owned(),
        );
    }
    // Some national bank codes have letters too, such as India's HDFC0001234.
    let begins_like_bic = bank.bytes().take_while(u8::is_ascii_uppercase).count() >= 6;
    let has_letters = bank.chars().any(char::is_alphabetic);
    if (begins_like_bic || (has_iban && has_letters)) && !is_bic(&bank) {
        return Err(format!(
            "invalid BIC {bank:?}: expected 8 or 11 characters, such as COBADEFFXXX"
        ));
    }
    Ok(())
}

/// The electronic form of an IBAN or reference: upper case, without spaces.
pub(crate) fn compact(text: &str) -> String {
    text.to_ascii_uppercase().split_whitespace().collect()
}

/// ISO 7064 MOD 97-10, with the first four characters moved to the end. A valid IBAN or reference gives 1.
pub(crate) fn remainder(text: &str) -> u32 {
    let rotated = text.chars().skip(4).chain(text.chars().take(4));
    rotated
        .filter_map(|character| character.to_digit(36))
        .fold(0, |rest, value| {
            (rest * if value < 10 { 10 } else { 100 } + value) % 97
        })
}

/// Whether a space-separated list has this country code.
fn is_listed(list: &str, country: &str) -> bool {
    list.split(' ').any(|code| code == country)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn checked(account: &str, bank: &str) -> Result<(), String> {
        check_party(&Party {
            name: "Ada".to_owned(),
            account: account.to_owned(),
            bank: bank.to_owned(),
        })
    }

    #[test]
    fn accounts_that_some_rail_can_pay_are_accepted() {
        for (account, bank) in [
            ("de89 3704 0044 0532 0130 00", "cobadeff"),
            ("DE89370400440532013000", "37040044"),
            ("TR330006100519786457841326", ""),
            ("de890a5dac96774bbcceb302099a8057", "partner"),
            ("savings:12345678", "021000021"),
            ("AB1234567890123", "021000021"),
            ("12345678", "HDFC0001234"),
            ("EUR0001", ""),
        ] {
            assert_eq!(checked(account, bank), Ok(()), "{account}");
        }
    }

    #[test]
    fn mistyped_identifiers_are_refused() {
        for (account, bank, expected) in [
            ("DE88370400440532013000", "", "check digits"),
            ("DE8937040044053201300", "", "22 characters"),
            ("ZZ89370400440532013000", "", "country"),
            ("DE88-3704-0044-0532-0130-00", "", "only letters and digits"),
            ("DE8O370400440532013000", "", "two check digits"),
            ("DE89370400440532013000", "COBA", "BIC"),
            ("12345678", "COBADEFFX", "BIC"),
            ("12345678", "021000022", "routing number"),
        ] {
            let problem = checked(account, bank).unwrap_err();
            assert!(problem.contains(expected), "{problem}");
        }
    }
}
