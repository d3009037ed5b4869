//! Decodes payouts and deposits. Any client can choose a transfer's code and user data, so only the accounts and records that
//! need the `settle` permission count as evidence.

use farthing_ledger::custody::{RAIL_CODE, TRANSIT_CODE};
use farthing_ledger::{AccountId, RecordKey, Transfer};
use farthing_proto::decoded::Kind;
use farthing_proto::services::schedule::Wallet;
use farthing_proto::services::{DEPOSIT_CODE, payout};
use serde::Deserialize;

use super::decoder::{Decoder, Described, non_empty};
use super::model::{Deposit, Object, Payout};
use super::scalars::{Decimal, Id};
use crate::billing::labels::cash_book_key;
use crate::billing::lifecycle::payouts;
use crate::storage::Error;

/// What the bank reported for a deposit. The record is written with the transfer and never changes.
#[derive(Default, Deserialize)]
struct StoredCredit {
    rail: String,
    bank_reference: String,
    remittance: String,
    reason: String,
}

/// The key that file rails give a [`StoredCredit`]. The last byte of a deposit's id counts its attempts.
fn credit_key(deposit: u128) -> Option<RecordKey> {
    cash_book_key(&format!("deposit\0{}", deposit & !0xff))
}

impl Decoder<'_, '_> {
    pub(super) fn payout(
        &mut self,
        id: u128,
        mut stored: payout::Record,
        version: u64,
    ) -> Described<'static> {
        let units = stored.units();
        let payment = stored.payment;
        let scale = self.views.scale(payment.ledger)?;
        let payee_fee = u128::from(payment.payee_fee) * u128::from(stored.unit);
        let (rights, ledger) = (&self.call.rights, payment.ledger);
        let account = AccountId(payment.account);
        let shows_payee = payouts::may_see(rights, ledger, account)
            || rights.may_manage_payee(Wallet { ledger, account });
        let payout = Payout {
            id: Id(id),
            status: stored.phase.is,
            amount: Decimal::new(units, scale),
            currency: non_empty(self.views.currency(payment.ledger)?),
            ledger: payment.ledger,
            debit_account_id: Id(payment.account),
            debit_account_name: self.party(payment.ledger, AccountId(payment.account))?.name,
            payee_name: if shows_payee {
                payment.creditor.name
            } else {
                String::new()
            },
            remittance: payment.remittance,
            rail: stored.phase.attempt.map(|attempt| attempt.rail),
            last_failure: stored.history.pop().map(|note| note.reason().to_owned()),
            parts: stored.phase.parts,
            run_id: stored.run,
            payee_fee: (payee_fee > 0).then(|| Decimal::new(payee_fee, scale)),
        };
        let kind = if version == 1 {
            Kind::PayoutCreated
        } else {
            Kind::PayoutUpdated
        };
        Ok((kind, Object::Payout(payout)))
    }

    /// `None` if the transfer is not a deposit. Suspense accounts have the transit code.
    pub(super) fn deposit(
        &mut self,
        transfer: &Transfer,
    ) -> Result<Option<(Kind, Object<'static>)>, Error> {
        // A payout can have any code too.
        if transfer.code != DEPOSIT_CODE || self.views.labels.payout(transfer)?.is_some() {
            return Ok(None);
        }
        let (kind, id) = match (
            self.views.labels.code(transfer.debit_account_id)?,
            self.views.labels.code(transfer.credit_account_id)?,
        ) {
            (RAIL_CODE, TRANSIT_CODE) => (Kind::DepositSuspended, transfer.id.0),
            (RAIL_CODE, _) => (Kind::DepositCredited, transfer.id.0),
            (TRANSIT_CODE, RAIL_CODE) => (Kind::DepositReversed, transfer.user_data_128),
            (TRANSIT_CODE, _) => (Kind::DepositCredited, transfer.user_data_128),
            _ => return Ok(None),
        };
        let record = credit_key(id)
            .map(|key| self.views.reader.record(&key))
            .transpose()?
            .flatten();
        // Release 0.2.0 stored no details.
        let credit: StoredCredit = record
            .and_then(|record| serde_json::from_slice(&record.value).ok())
            .unwrap_or_default();
        let deposit = Deposit {
            id: Id(id),
            rail: non_empty(credit.rail),
            bank_reference: non_empty(credit.bank_reference),
            remittance: non_empty(credit.remittance),
            reason: non_empty(credit.reason),
        };
        Ok(Some((kind, Object::Deposit(deposit))))
    }
}
