//! The fields of an entry that only [`crate::bookings`] needs.

use super::charges::Charges;
use super::names::Name;
use crate::bookings::{Booking, Part, reference};
use crate::statement::NewEntry;

#[derive(Debug, Default)]
pub(super) struct Fields {
    bank_reference: String,
    /// The bank's reference for the last transaction.
    transaction_reference: String,
    batch_ids: Vec<String>,
    /// Whether it announces several transactions.
    is_batch: bool,
    is_return: bool,
    is_fee: bool,
    is_other_family: bool,
    charges: Charges,
    current_charges: Charges,
    current: Part,
    parts: Vec<Part>,
}

impl Fields {
    /// Takes an element that ends, by its path inside `Ntry`. `amount` reads it in the entry's currency.
    pub(super) fn read(&mut self, path: &[Name], text: &str, amount: impl FnOnce() -> u128) {
        use Name::{
            AcctSvcrRef, BkTxCd, Btch, Cd, CdtrRefInf, Domn, EndToEndId, Fmly, MsgId, NbOfTxs,
            NtryDtls, PmtInfId, Ref, Refs, RmtInf, Rsn, RtrInf, Strd, SubFmlyCd, TxDtls, Ustrd,
        };
        let is_return = matches!(text, "RRTN" | "ARET" | "RPCR");
        let is_fee = matches!(text, "CHRG" | "COMM" | "FEES");
        // Issued credit transfers and the unspecific codes can be a payment file.
        let is_other_family = !matches!(text, "ICDT" | "IRCT" | "MDOP" | "OTHR" | "NTAV");
        match path {
            [BkTxCd, Domn, Fmly, Cd] => self.is_other_family = is_other_family,
            [Name::Chrgs, inner @ ..] => self.charges.read(inner, text, amount()),
            [AcctSvcrRef] => text.clone_into(&mut self.bank_reference),
            [BkTxCd, Domn, Fmly, SubFmlyCd] => (self.is_return, self.is_fee) = (is_return, is_fee),
            [NtryDtls, Btch, MsgId | PmtInfId] => self.batch_ids.push(text.to_owned()),
            [NtryDtls, Btch, NbOfTxs] => {
                self.is_batch |= text.parse::<u64>().is_ok_and(|it| it > 1);
            }
            [NtryDtls, TxDtls, inner @ ..] => match inner {
                [] => {
                    self.current.charges = std::mem::take(&mut self.current_charges).total();
                    self.parts.push(std::mem::take(&mut self.current));
                }
                [Name::Chrgs, inner @ ..] => self.current_charges.read(inner, text, amount()),
                [Refs, AcctSvcrRef] => {
                    text.clone_into(&mut self.transaction_reference);
                    reference(text).clone_into(&mut self.current.bank_reference);
                }
                [Refs, name @ (EndToEndId | MsgId | PmtInfId)] => {
                    self.current.is_single |= *name == EndToEndId && !reference(text).is_empty();
                    self.current.ids.push(text.to_owned());
                }
                [Refs, Name::MndtId] | [Name::RltdPties, Name::Cdtr | Name::CdtrAcct] => {
                    self.current.is_single = true;
                }
                [BkTxCd, Domn, Fmly, Cd] => self.current.is_single |= is_other_family,
                [RmtInf, Ustrd] | [RmtInf, Strd, CdtrRefInf, Ref] => {
                    self.current.remittance.push(text.to_owned())
                }
                [RtrInf, Rsn, Cd] => self.current.returned = Some(text.to_owned()),
                [BkTxCd, Domn, Fmly, SubFmlyCd] if !is_return => self.current.is_fee = is_fee,
                [RtrInf] | [BkTxCd, Domn, Fmly, SubFmlyCd] => {
                    self.current.returned.get_or_insert_default();
                }
                _ => {}
            },
            _ => {}
        }
    }

    pub(super) fn booking(&self, entry: &NewEntry<'_>) -> Booking {
        let mut parts = self.parts.clone();
        let mut left = Some(entry.amount);
        for (part, detail) in parts.iter_mut().zip(entry.details) {
            let amount = detail
                .amount
                .filter(|it| it.0 == entry.direction)
                .map(|it| it.1);
            part.amount = amount.unwrap_or(0);
            left = left
                .zip(amount)
                .and_then(|(left, amount)| left.checked_sub(amount));
        }
        if parts.len() != 1 && (parts.is_empty() || left != Some(0)) {
            // No single payer's text speaks for the total.
            let ids = parts.into_iter().flat_map(|it| it.ids).collect();
            parts = vec![Part {
                ids,
                is_total: self.parts.len() > 1,
                charges: self
                    .parts
                    .iter()
                    .map(|part| part.charges)
                    .fold(0, u128::saturating_add),
                ..Part::default()
            }];
        }
        if let [only] = &mut parts[..] {
            // Charges can make an entry smaller than its transaction. A larger entry includes other payers' money.
            if self.is_batch || (1..entry.amount).contains(&only.amount) {
                only.remittance.clear();
                only.is_total = true;
            }
            only.amount = entry.amount;
            // The entry's charges may repeat those of its transactions.
            only.charges = only.charges.max(self.charges.total());
            only.ids.extend_from_slice(&self.batch_ids);
        }
        for part in &mut parts {
            part.is_fee |= self.is_fee;
            part.is_single = self.is_other_family
                || (!part.is_total && (part.is_single || !part.remittance.is_empty()));
            part.is_reversal = entry.reversal && !self.is_return && part.returned.is_none();
            if self.is_return || entry.reversal {
                part.returned.get_or_insert_default();
            }
        }
        let reference = if self.bank_reference.is_empty() && self.parts.len() == 1 {
            &self.transaction_reference
        } else {
            &self.bank_reference
        };
        Booking::new(entry, reference, parts)
    }
}
