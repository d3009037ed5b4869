//! pain.001: what a company asks its bank to pay.

use chrono::{DateTime, NaiveDate, Utc};

use super::NAMESPACE;
use super::amount;
use super::error::MessageError;
use super::fields::{ID, put, put_any, put_date, put_moment, put_money};
use super::parties::{put_account, put_bank, put_name, put_party};
use super::profile::Profile;
use super::transfer::{Transfer, put_end_to_end_id, put_remittance};
use super::xml::{Document, Element};
use crate::payee::{Address, Details};

/// What is written.
pub const VERSION: &str = "pain.001.001.09";

/// A message with these transfers, to be paid on `execution`. Neighbours of one debtor and currency share a batch, which is named
/// after its first transfer. `message_id` has 1 to 35 characters; a bank refuses a second message with the same.
///
/// # Errors
/// [`MessageError::Field`] for what the schema does not allow.
pub fn write(
    message_id: &str,
    created: DateTime<Utc>,
    execution: NaiveDate,
    transfers: &[Transfer],
) -> Result<Vec<u8>, MessageError> {
    write_as(
        &Profile::default(),
        message_id,
        created,
        execution,
        transfers,
        &[],
    )
}

/// Like [`write()`]. If the profile has a debtor, a single batch is named after the message, whose header repeats its sum.
/// `details` is parallel to `transfers`, or empty.
pub(crate) fn write_as(
    profile: &Profile,
    message_id: &str,
    created: DateTime<Utc>,
    execution: NaiveDate,
    transfers: &[Transfer],
    details: &[Details],
) -> Result<Vec<u8>, MessageError> {
    let Some(first) = transfers.first() else {
        return Err(MessageError::field(
            &["CdtTrfTxInf"],
            "at least one transfer",
            "",
        ));
    };
    let share_batch = |one: &Transfer, next: &Transfer| {
        one.debtor == next.debtor && one.currency == next.currency
    };
    let is_single = profile.debtor.is_some() && transfers.iter().all(|it| share_batch(first, it));
    let mut start = 0_usize;
    let batches = transfers
        .chunk_by(share_batch)
        .map(|transfers| {
            let details = details.get(start..).unwrap_or_default();
            start += transfers.len();
            batch(
                profile,
                is_single.then_some(message_id),
                transfers,
                details,
                execution,
            )
        })
        .collect::<Result<Vec<_>, _>>()?;
    let header = Element::new("GrpHdr")
        .with(put("MsgId", message_id, ID)?)
        .with(put_moment("CreDtTm", created)?)
        .with(Element::with_text("NbOfTxs", transfers.len().to_string()))
        .with_each(batches[0].at(&["CtrlSum"]).filter(|_| is_single).cloned())
        .with(put_name("InitgPty", &first.debtor)?);
    let body = Element::new("CstmrCdtTrfInitn")
        .with(header)
        .with_each(batches);
    let namespace = format!("{NAMESPACE}{VERSION}");
    Ok(Document {
        namespace,
        root: Element::new("Document").with(body),
    }
    .write())
}

fn batch(
    profile: &Profile,
    name: Option<&str>,
    transfers: &[Transfer],
    details: &[Details],
    execution: NaiveDate,
) -> Result<Element, MessageError> {
    let first = &transfers[0];
    let sum: u64 = transfers
        .iter()
        .try_fold(0_u64, |sum, transfer| sum.checked_add(transfer.amount))
        .unwrap_or(u64::MAX);
    let sum_text = amount::format(sum, first.currency);
    if sum > 999_999_999_999_999_999 {
        return Err(MessageError::field(
            &["PmtInf", "CtrlSum"],
            "at most 18 digits; split the message",
            &sum_text,
        ));
    }
    let transfers_written = transfers
        .iter()
        .zip(Details::padded(details))
        .map(|(transfer, details)| write_one(transfer, details.address.as_ref()))
        .collect::<Result<Vec<_>, _>>()?;
    Ok(Element::new("PmtInf")
        .with(put("PmtInfId", name.unwrap_or(&first.end_to_end_id), ID)?)
        .with(Element::with_text("PmtMtd", "TRF"))
        // Asks for an entry for each order. Banks default to one total, which may carry no reference.
        .with(Element::with_text("BtchBookg", "false"))
        .with(Element::with_text("NbOfTxs", transfers.len().to_string()))
        .with(Element::with_text("CtrlSum", sum_text))
        .with_each(profile.payment_type(first.currency)?)
        .with(Element::new("ReqdExctnDt").with(put_date("Dt", execution)?))
        .with(put_party(
            "Dbtr",
            &first.debtor,
            profile.debtor_address.as_ref(),
        )?)
        .with(put_account("DbtrAcct", &first.debtor)?)
        .with(put_bank("DbtrAgt", &first.debtor)?)
        .with(Element::with_text("ChrgBr", "SLEV"))
        .with_each(transfers_written))
}

/// Whether a message can carry this transfer.
pub(crate) fn check(transfer: &Transfer, address: Option<&Address>) -> Result<(), MessageError> {
    write_one(transfer, address).map(drop)
}

fn write_one(transfer: &Transfer, address: Option<&Address>) -> Result<Element, MessageError> {
    let id = Element::new("PmtId")
        .with_each(put_any("InstrId", &transfer.transaction_id, ID)?)
        .with(put_end_to_end_id(transfer)?);
    let amount = put_money("InstdAmt", transfer.amount, transfer.currency)?;
    // The IBAN says the creditor's bank; only one that is known is named.
    let bank = if transfer.creditor.bank.is_empty() {
        None
    } else {
        Some(put_bank("CdtrAgt", &transfer.creditor)?)
    };
    Ok(Element::new("CdtTrfTxInf")
        .with(id)
        .with(Element::new("Amt").with(amount))
        .with_each(bank)
        .with(put_party("Cdtr", &transfer.creditor, address)?)
        .with(put_account("CdtrAcct", &transfer.creditor)?)
        .with_each(put_remittance(transfer)?))
}
