//! Decodes payouts and deposits. Any client can choose a transfer's code and user data, so only the accounts and records that
//! need the `settle` permission count as evidence.

use farthing_ledger::custody::{RAIL_CODE, TRANSIT_CODE, payout_key};
use farthing_ledger::{AccountId, RecordKey, Transfer};
use farthing_proto::decoded::Kind;
use farthing_proto::services::{DEPOSIT_CODE, PAYOUT_ACCOUNT_CODES, payout};
use serde::Deserialize;
use sha2::{Digest as _, Sha256};

use super::decoder::{Decoder, Described, non_empty};
use super::model::{Deposit, Object, Payout};
use super::scalars::{Decimal, Id};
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
    let hash = Sha256::digest(format!("deposit\0{}", deposit & !0xff));
    RecordKey::new(u32::from_be_bytes([0x18, 0, hash[0] & 0xf, hash[1]]), &hash)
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
        let payout = Payout {
            id: Id(id),
            status: stored.phase.is,
            amount: Decimal::new(units, self.views.scale(payment.ledger)?),
            currency: non_empty(self.views.currency(payment.ledger)?),
            ledger: payment.ledger,
            debit_account_id: Id(payment.account),
            debit_account_name: self.party(payment.ledger, AccountId(payment.account))?.name,
            payee_name: payment.creditor.name,
            remittance: payment.remittance,
            rail: stored.phase.attempt.map(|attempt| attempt.rail),
            last_failure: stored.history.pop().map(|note| note.class),
            parts: stored.phase.parts,
        };
        let kind = if version == 1 {
            Kind::PayoutCreated
        } else {
            Kind::PayoutUpdated
        };
        Ok((kind, Object::Payout(payout)))
    }

    /// The payout whose money a transfer moves.
    pub(super) fn payout_of(&self, transfer: &Transfer) -> Result<Option<Id>, Error> {
        let id = transfer.user_data_128;
        if id != 0
            && let Some(key) = payout_key(id)
            && self.views.reader.record(&key)?.is_some()
        {
            for account in [transfer.debit_account_id, transfer.credit_account_id] {
                if PAYOUT_ACCOUNT_CODES.contains(&self.code(account)?) {
                    return Ok(Some(Id(id)));
                }
            }
        }
        Ok(None)
    }

    /// `None` if the transfer is not a deposit. Suspense accounts have the transit code.
    pub(super) fn deposit(
        &self,
        transfer: &Transfer,
    ) -> Result<Option<(Kind, Object<'static>)>, Error> {
        // A payout can have any code too.
        if transfer.code != DEPOSIT_CODE || self.payout_of(transfer)?.is_some() {
            return Ok(None);
        }
        let (kind, id) = match (
            self.code(transfer.debit_account_id)?,
            self.code(transfer.credit_account_id)?,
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

    fn code(&self, account: AccountId) -> Result<u16, Error> {
        Ok(self
            .views
            .reader
            .account(account)?
            .map_or(0, |account| account.code))
    }
}
