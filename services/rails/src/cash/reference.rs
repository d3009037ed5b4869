//! A wallet's deposit reference, in the form of ISO 11649.
//!
//! An id does not fit its 21 characters. It holds the account's creation time, which is unique, and 35 bits of a hash of the id.
//! So it needs no record, and an error that the two check digits miss still names no other wallet.

use farthing_client::AccountId;

use crate::files::records::derived_id;
use crate::payee::creditor_reference;

/// Crockford's base 32, which has no letters that look like digits.
const DIGITS: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const HASH_BITS: u32 = 35;

/// The reference of the account with this id and creation timestamp. It never changes.
#[must_use]
pub fn of(id: AccountId, timestamp: u64) -> String {
    let bits = u128::from(timestamp) << HASH_BITS
        | derived_id(&["deposit reference", &id.0.to_string()]) >> (128 - HASH_BITS);
    let body: String = (0..20)
        .rev()
        .map(|at| char::from(DIGITS[(bits >> (5 * at)) as usize % 32]))
        .collect();
    creditor_reference(&body)
}

/// The valid references in a text, whatever their case, grouping and line breaks, each with its timestamp.
pub(crate) fn find(text: &str) -> Vec<(String, u64)> {
    let text: String = text
        .chars()
        .filter(char::is_ascii_alphanumeric)
        .map(|letter| letter.to_ascii_uppercase())
        .collect();
    let read = |(at, _)| {
        let reference = text.get(at..at + 24)?;
        let body = &reference[4..];
        let bits = body.bytes().try_fold(0, |bits, letter| {
            Some(bits << 5 | DIGITS.iter().position(|digit| *digit == letter)? as u128)
        })?;
        let timestamp = i64::try_from(bits >> HASH_BITS)
            .ok()
            .filter(|time| *time > 0)?;
        (creditor_reference(body) == reference)
            .then(|| (reference.to_owned(), timestamp.unsigned_abs()))
    };
    text.match_indices("RF").filter_map(read).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reference_survives_formatting_and_never_changes() {
        let timestamp = 1_772_445_600_000_000_007;
        let reference = of(AccountId(7), timestamp);
        assert_eq!(reference, "RF771H67XW7HV8G0745VEJEC");
        let typed = format!(
            "Top-up {} {}\n{} thanks",
            &reference[..4],
            &reference[4..9],
            &reference[9..]
        );
        assert_eq!(
            find(&typed.to_lowercase()),
            [(reference.clone(), timestamp)]
        );
        assert_eq!(find(&reference.replacen('H', "J", 1)), []);
    }
}
