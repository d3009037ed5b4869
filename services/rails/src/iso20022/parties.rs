//! Parties, their accounts and their banks.

use super::error::MessageError;
use super::fields::{ID, put, put_any, text};
use super::text::{fold, shortened};
use super::xml::Element;
use crate::order::Party;
use crate::payee::{Address, remainder};

/// What stands where the standard demands a bank or an id and nobody knows one.
const NOT_PROVIDED: &str = "NOTPROVIDED";
/// Characters of a name.
const NAME: usize = 140;
/// Characters of an account's number.
pub(super) const ACCOUNT: usize = 34;

/// Whether it has the form of an IBAN: two capital letters, two digits, 11 to 30 letters and digits. The shortest are Norway's. An account
/// number that only begins like one is none.
pub(crate) fn looks_like_iban(account: &str) -> bool {
    let bytes = account.as_bytes();
    (15..=34).contains(&bytes.len())
        && bytes[..2].iter().all(u8::is_ascii_uppercase)
        && bytes[2..4].iter().all(u8::is_ascii_digit)
        && bytes[4..].iter().all(u8::is_ascii_alphanumeric)
}

/// Whether it is an IBAN whose check digits are right (ISO 13616: the number that it stands for is 1 modulo 97).
pub(crate) fn is_iban(account: &str) -> bool {
    looks_like_iban(account) && remainder(account) == 1
}

/// Whether it has the form of a BIC (ISO 9362).
pub(crate) fn is_bic(bank: &str) -> bool {
    let bytes = bank.as_bytes();
    matches!(bytes.len(), 8 | 11)
        && bytes
            .iter()
            .all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit())
        && bytes[4..6].iter().all(u8::is_ascii_uppercase)
}

pub(super) fn put_name(element: &str, party: &Party) -> Result<Element, MessageError> {
    Ok(Element::new(element).with_each(put_any("Nm", &party.name, NAME)?))
}

/// The party's name, and its address if there is one.
pub(super) fn put_party(
    element: &str,
    party: &Party,
    address: Option<&Address>,
) -> Result<Element, MessageError> {
    Ok(put_name(element, party)?.with_each(address.map(put_address).transpose()?))
}

pub(super) fn check_address(name: &str, address: &Address) -> Result<(), MessageError> {
    address.check().map_err(|problem| {
        MessageError::field(
            &[name],
            format!("a valid address ({problem})"),
            &address.to_string(),
        )
    })
}

fn put_address(address: &Address) -> Result<Element, MessageError> {
    check_address("PstlAdr", address)?;
    let mut element = Element::new("PstlAdr");
    for field in address.fields() {
        let plain = fold(field.text)
            .map_err(|_| MessageError::field(&[field.element], "Latin letters", field.text))?;
        // Transliteration can lengthen a field.
        let plain = shortened(&plain, field.characters_max);
        element = element.with_each(put_any(field.element, &plain, field.characters_max)?);
    }
    Ok(element)
}

pub(super) fn put_account(element: &str, party: &Party) -> Result<Element, MessageError> {
    let id = if is_iban(&party.account) {
        Element::with_text("IBAN", party.account.as_str())
    } else {
        Element::new("Othr").with(put("Id", &party.account, ACCOUNT)?)
    };
    Ok(Element::new(element).with(Element::new("Id").with(id)))
}

pub(super) fn put_bank(element: &str, party: &Party) -> Result<Element, MessageError> {
    let bank = party.bank.as_str();
    let id = if bank.is_empty() {
        Element::new("Othr").with(Element::with_text("Id", NOT_PROVIDED))
    } else if is_bic(bank) {
        Element::with_text("BICFI", bank)
    } else {
        let american = bank.len() == 9 && bank.bytes().all(|byte| byte.is_ascii_digit());
        let system =
            american.then(|| Element::new("ClrSysId").with(Element::with_text("Cd", "USABA")));
        Element::new("ClrSysMmbId")
            .with_each(system)
            .with(put("MmbId", bank, ID)?)
    };
    Ok(Element::new(element).with(Element::new("FinInstnId").with(id)))
}

/// The party whose elements are called `Dbtr`, `DbtrAcct` and `DbtrAgt`, or `Cdtr` and so on.
pub(super) fn party(parent: &Element, role: &str) -> Result<Party, MessageError> {
    let (account, agent) = (format!("{role}Acct"), format!("{role}Agt"));
    let first = |paths: &[&[&str]], max| {
        let path = paths.iter().find(|path| !parent.text_at(path).is_empty());
        path.map_or(Ok(String::new()), |path| text(parent, path, max))
    };
    let bank = first(
        &[
            &[&agent, "FinInstnId", "BICFI"],
            &[&agent, "FinInstnId", "BIC"],
            &[&agent, "FinInstnId", "ClrSysMmbId", "MmbId"],
            &[&agent, "FinInstnId", "Othr", "Id"],
        ],
        ID,
    )?;
    let number = first(
        &[&[&account, "Id", "IBAN"], &[&account, "Id", "Othr", "Id"]],
        ACCOUNT,
    )?;
    if number.is_empty() {
        return Err(MessageError::field(
            &[&account, "Id"],
            "an IBAN or another number",
            "",
        ));
    }
    Ok(Party {
        name: text(parent, &[role, "Nm"], NAME)?,
        account: number,
        bank: if bank == NOT_PROVIDED {
            String::new()
        } else {
            bank
        },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ibans_are_told_by_their_check_digits() {
        // The examples of the registry of ISO 13616 for Germany, the Netherlands and Malta.
        for iban in [
            "DE89370400440532013000",
            "NL91ABNA0417164300",
            "MT84MALT011000012345MTLCAST001S",
        ] {
            assert!(is_iban(iban), "{iban}");
        }
        for other in [
            "DE88370400440532013000",
            "NL91ABNA0417164301",
            "1234567890",
            "DE89",
            "",
        ] {
            assert!(!is_iban(other), "{other}");
        }
    }
}
