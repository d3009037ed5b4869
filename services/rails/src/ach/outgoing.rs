//! Files out of orders.

use chrono::NaiveDate;
use sha2::{Digest as _, Sha256};

use super::entry::{Addenda, Entry, TransactionCode};
use super::file::{Batch, File, ServiceClass};
use super::routing::RoutingNumber;
use crate::failure::{Class, Failure};
use crate::iso20022::text::{NoLetter, fold, fold_keeping, shortened};
use crate::order::{Order, Party};
use crate::payee::{Details, compact};

/// Trace sequence numbers run from 1 to this.
pub(crate) const TRACES: u64 = 9_999_999;

/// Who sends, and through which bank.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Originator {
    /// The bank that takes the files.
    pub bank: RoutingNumber,
    /// Its name.
    pub bank_name: String,
    /// By which the bank knows the company: at most 10 characters, as agreed with it.
    pub company_id: String,
    /// What receivers read as the sender; 16 characters of it fit.
    pub company_name: String,
    /// What receivers read as the purpose; at most 10 characters.
    pub description: String,
    /// True for payments to companies (CCD), false for those to people (PPD).
    pub to_companies: bool,
}

/// Which file of its day it is. A bank refuses a second file with the same three.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FileIdentity {
    /// The day.
    pub created: NaiveDate,
    /// The minute of the day, 0 to 1,439.
    pub minute: u16,
    /// A capital letter or a digit.
    pub modifier: char,
}

/// An order's name on the rail: 15 characters, which is what an entry has room for. They are the first 75 bits of the id's SHA-256
/// in the digits 0 to 9 and A to V: among a thousand million payments two have the same with a chance of about 1 in 75,000.
#[must_use]
pub fn identification(order: u128) -> String {
    let hash = Sha256::digest(order.to_be_bytes());
    let mut bits = hash
        .iter()
        .take(16)
        .fold(0_u128, |bits, byte| bits << 8 | u128::from(*byte));
    let mut text = String::with_capacity(15);
    for _ in 0..15 {
        let digit = (bits >> 123) as u32;
        text.push(
            char::from_digit(digit, 32)
                .unwrap_or('0')
                .to_ascii_uppercase(),
        );
        bits <<= 5;
    }
    text
}

/// A file with a credit for each order, in one batch, to be booked on `effective`.
///
/// Names are cut to the 22 characters and remittances to the 80 that an entry has room for; letters lose their accents.
///
/// # Errors
/// [`Failure`] for the first order that the rail does not take: another currency than the dollar, an amount of nothing or of more
/// than 99,999,999.99, a bank without a routing number, an account of more than 17 characters, or a script without Latin letters.
pub fn credits(
    from: &Originator,
    orders: &[Order],
    identity: FileIdentity,
    effective: NaiveDate,
) -> Result<File, Failure> {
    let bank = from.bank.identification();
    let entries = (1..)
        .zip(orders)
        .map(|(sequence, order)| entry(order, bank, sequence));
    let batch = Batch {
        service: ServiceClass::Credits,
        company_name: line(&from.company_name, 16)?,
        company_data: String::new(),
        company_id: from.company_id.clone(),
        entry_class: if from.to_companies { "CCD" } else { "PPD" }.to_owned(),
        description: line(&from.description, 10)?,
        descriptive_date: String::new(),
        effective: Some(effective),
        settlement: String::new(),
        originator_status: "1".to_owned(),
        originator: bank,
        number: 1,
        entries: entries.collect::<Result<_, _>>()?,
    };
    Ok(File {
        destination: from.bank.to_string(),
        origin: from.company_id.clone(),
        created: identity.created,
        created_minute: Some(identity.minute),
        modifier: identity.modifier,
        destination_name: line(&from.bank_name, 23)?,
        origin_name: line(&from.company_name, 23)?,
        reference: String::new(),
        batches: vec![batch],
    })
}

/// ACH has no field for a creditor reference, so it goes first in the addenda, where it is never truncated.
pub(crate) fn with_reference(order: &Order, details: &Details) -> Order {
    let mut order = order.clone();
    if let Some(reference) = &details.reference {
        order.remittance = format!("{} {}", compact(reference), order.remittance);
    }
    order
}

/// Numbers the entries from `first_trace`, and gives reinitiated entries the description that Nacha requires.
pub(crate) fn stamp(file: &mut File, first_trace: u64, is_reinitiated: bool) {
    let mut sequence = first_trace;
    for batch in &mut file.batches {
        if is_reinitiated {
            "RETRY PYMT".clone_into(&mut batch.description);
        }
        for entry in &mut batch.entries {
            entry.trace = u64::from(batch.originator) * 10_000_000 + sequence;
            sequence += 1;
        }
    }
}

pub(crate) fn entry(order: &Order, bank: u32, sequence: u64) -> Result<Entry, Failure> {
    let refused = |class, message: String| Failure::new(class, "", message);
    if order.currency.as_str() != "USD" {
        let message = format!("ACH pays in USD, not in {}", order.currency);
        return Err(refused(Class::Permanent, message));
    }
    if order.amount == 0 {
        return Err(refused(Class::Permanent, "an amount of nothing".to_owned()));
    }
    if order.amount > 9_999_999_999 {
        return Err(refused(
            Class::LimitExceeded,
            "ACH has room for 99,999,999.99 USD".to_owned(),
        ));
    }
    let account = order.creditor.number();
    if account.is_empty()
        || account.len() > 17
        || !account.bytes().all(|byte| byte.is_ascii_graphic())
    {
        let message = "the creditor's account is none of 1 to 17 letters and digits".to_owned();
        return Err(refused(Class::InvalidDestination, message));
    }
    let receiver = order.creditor.bank.parse::<RoutingNumber>();
    // Addenda may hold ANSI X12 segments, whose delimiters are `*` and `\` or `~`.
    let information = fold_keeping(&order.remittance, |character| character.is_ascii_graphic());
    let information = shortened(&information.map_err(not_latin)?, 80);
    Ok(Entry {
        code: if order.creditor.account.starts_with(Party::SAVINGS) {
            TransactionCode::SAVINGS_CREDIT
        } else {
            TransactionCode::CHECKING_CREDIT
        },
        receiver: receiver
            .map_err(|error| refused(Class::InvalidDestination, error.to_string()))?,
        account: account.to_owned(),
        amount: order.amount,
        identification: identification(order.id),
        name: line(&order.creditor.name, 22)?,
        discretionary: String::new(),
        trace: u64::from(bank) * 10_000_000 + sequence % 10_000_000,
        addenda: if information.is_empty() {
            Vec::new()
        } else {
            vec![Addenda::Information(information)]
        },
    })
}

/// In letters that the rail has, cut to a width.
fn line(text: &str, width: usize) -> Result<String, Failure> {
    Ok(shortened(&fold(text).map_err(not_latin)?, width))
}

fn not_latin(error: NoLetter) -> Failure {
    Failure::new(Class::Permanent, "", error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn identifications_differ_and_do_not_change() {
        // The first 75 bits of: printf "%032x" 1 | xxd -r -p | sha256sum
        assert_eq!(identification(1), "FGUCQ45RFR1NMHM");
        assert_ne!(identification(1), identification(2));
    }

    #[test]
    fn addenda_keep_delimiters_and_carry_the_reference() {
        for (text, reference, expected) in [
            (r"RMR*IV*7**100.00\", None, r"RMR*IV*7**100.00\"),
            ("März", Some("RF18 5390 0754 7034"), "RF18539007547034 Marz"),
            ("", Some("RF18539007547034"), "RF18539007547034"),
        ] {
            let order = Order {
                id: 1,
                currency: "USD".parse().unwrap(),
                amount: 100,
                debtor: Party::default(),
                creditor: Party {
                    name: "Nguyễn Thị Lan".to_owned(),
                    account: "12345678".to_owned(),
                    bank: "021000021".to_owned(),
                },
                remittance: text.to_owned(),
                valid_until: u64::MAX,
            };
            let details = Details::new(None, reference.map(str::to_owned));
            let written = entry(&with_reference(&order, &details), 1, 1).unwrap();
            assert_eq!(written.name, "Nguyen Thi Lan");
            assert_eq!(written.addenda, [Addenda::Information(expected.to_owned())]);
        }
    }
}
