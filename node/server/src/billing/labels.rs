//! Words for the accounts and transfers of Farthing's own services.
//!
//! Any client can choose a transfer's code and user data, so only protected accounts and rows count as evidence.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use farthing_ledger::billing::wallet::{
    DrawKind, GRANT_CODE, RETURN_CODE, SERVICE_CODES_FROM, SUSPENSE_CODE,
};
use farthing_ledger::billing::{CLOSE_CODE, CLOSURE_ACCOUNT_CODE, FREEZE_CODE, STREAM_CODE};
use farthing_ledger::custody::{
    ADJUSTMENT_CODE, INCURRED_ADJUSTMENT_CODE, MOVE_CODE, OWED_CODE, RAIL_CODE, TRANSIT_CODE,
    payout_key,
};
use farthing_ledger::{AccountId, RecordKey, Transfer, TransferFlags};
use farthing_proto::services::{self, DEPOSIT_CODE, PAYOUT_ACCOUNT_CODES};
use serde::de::DeserializeOwned;
use sha2::{Digest as _, Sha256};

use crate::storage::{Error, Reader};

const FEES_CODE: u16 = 60_002;

/// The key that payout workers give a record of the cash book.
pub(super) fn cash_book_key(text: &str) -> Option<RecordKey> {
    let hash = Sha256::digest(text);
    RecordKey::new(u32::from_be_bytes([0x18, 0, hash[0] & 0xf, hash[1]]), &hash)
}

/// What the accounts with this code are for; empty for an ordinary code.
pub(super) fn of_code(code: u16) -> &'static str {
    match code {
        TRANSIT_CODE => "Money in transit and unmatched deposits",
        FEES_CODE => "Rail fees",
        RAIL_CODE => "Funds in bank accounts",
        OWED_CODE => "Owed to banks",
        STREAM_CODE => "Stream escrow",
        CLOSURE_ACCOUNT_CODE => "Freezes and closures",
        _ => "",
    }
}

/// The accounts of one ledger whose ids derive from names: each with its label, and the name that completes it.
type Derived = HashMap<AccountId, (&'static str, String)>;

/// Labels from one read view.
pub(super) struct Labels<'a> {
    reader: &'a Reader,
    codes: HashMap<AccountId, u16>,
    derived: BTreeMap<u32, Derived>,
}

impl<'a> Labels<'a> {
    pub(super) fn new(reader: &'a Reader) -> Self {
        Self {
            reader,
            codes: HashMap::new(),
            derived: BTreeMap::new(),
        }
    }

    pub(super) fn code(&mut self, id: AccountId) -> Result<u16, Error> {
        if let Some(code) = self.codes.get(&id) {
            return Ok(*code);
        }
        let code = self.reader.account(id)?.map_or(0, |account| account.code);
        self.codes.insert(id, code);
        Ok(code)
    }

    fn cash_book<T: DeserializeOwned + Default>(&self, text: &str) -> Result<T, Error> {
        let record = cash_book_key(text)
            .map(|key| self.reader.record(&key))
            .transpose()?;
        let value = record.flatten().unwrap_or_default().value;
        Ok(serde_json::from_slice(&value).unwrap_or_default())
    }

    fn derive(&self, ledger: u32) -> Result<Derived, Error> {
        let mut derived = Derived::new();
        let mut add = |kind, name: Option<&str>, label| {
            let id = services::account(kind, name, ledger);
            derived.insert(id, (label, name.unwrap_or_default().to_owned()));
        };
        add("transit", Some(""), "Payouts in transit");
        add("position", None, "Treasury currency position");
        add("clearing", None, "Treasury clearing");
        // A rail may have had its own accounts before it joined a bank account.
        let rails: BTreeMap<String, String> = self.cash_book("shared rails")?;
        let banks: BTreeSet<String> = self.cash_book("bank accounts")?;
        for name in banks.iter().chain(rails.keys()) {
            add("rail", Some(name), "Funds in bank account");
            add("rail owed", Some(name), "Owed on bank account");
            add("incoming", Some(name), "In transit to bank account");
            add("suspense", Some(name), "Unmatched deposits in bank account");
        }
        for row in self
            .reader
            .records_with_prefix(farthing_proto::access::NAMESPACE, b"edge/")?
        {
            let (key, _) = row?;
            let name = String::from_utf8_lossy(&key.key()[b"edge/".len()..]);
            add("reserve", Some(&name), "Reserve of edge");
        }
        Ok(derived)
    }

    /// Empty for an ordinary account. Only `in_full` does it say which bank account, edge or stream.
    pub(super) fn account(
        &mut self,
        ledger: u32,
        id: AccountId,
        in_full: bool,
    ) -> Result<String, Error> {
        if !self.derived.contains_key(&ledger) {
            self.derived.insert(ledger, self.derive(ledger)?);
        }
        let (label, name) = match self.derived[&ledger].get(&id) {
            Some(known) => known.clone(),
            None => {
                let label = match self.code(id)? {
                    TRANSIT_CODE => "Unmatched deposits or incoming moves",
                    RAIL_CODE => "Funds in bank account",
                    OWED_CODE => "Owed on bank account",
                    STREAM_CODE if self.reader.stream(id.0)?.is_some() => "Escrow of stream",
                    code @ (FEES_CODE | CLOSURE_ACCOUNT_CODE) => {
                        return Ok(of_code(code).to_owned());
                    }
                    _ => return Ok(String::new()),
                };
                (label, format!("{:08x}", id.0 >> 96))
            }
        };
        Ok(match in_full && !name.is_empty() {
            true => format!("{label} {name}"),
            false => label.to_owned(),
        })
    }

    /// The payout whose money a transfer moves.
    pub(super) fn payout(&mut self, transfer: &Transfer) -> Result<Option<u128>, Error> {
        let id = transfer.user_data_128;
        if id != 0
            && self
                .sides(transfer)?
                .iter()
                .any(|code| PAYOUT_ACCOUNT_CODES.contains(code))
            && let Some(key) = payout_key(id)
        {
            return Ok(self.reader.record(&key)?.map(|_| id));
        }
        Ok(None)
    }

    fn sides(&mut self, transfer: &Transfer) -> Result<[u16; 2], Error> {
        Ok([
            self.code(transfer.debit_account_id)?,
            self.code(transfer.credit_account_id)?,
        ])
    }

    /// Empty for an ordinary payment.
    pub(super) fn transfer(&mut self, transfer: &Transfer) -> Result<&'static str, Error> {
        if transfer.code < SERVICE_CODES_FROM && transfer.user_data_128 == 0 {
            return Ok("");
        }
        let sides = self.sides(transfer)?;
        if self.payout(transfer)?.is_some() {
            return Ok(match sides {
                [FEES_CODE, _] | [_, FEES_CODE] => "Rail fee",
                _ if transfer.code == MOVE_CODE => "Treasury move",
                [RAIL_CODE | OWED_CODE, _] => "Returned payout",
                _ => "Payout",
            });
        }
        let is_void = transfer
            .flags
            .contains(TransferFlags::VOID_PENDING_TRANSFER);
        let has_bank = sides.iter().any(|code| PAYOUT_ACCOUNT_CODES.contains(code));
        Ok(match (transfer.code, sides) {
            (FREEZE_CODE, [CLOSURE_ACCOUNT_CODE, _]) if is_void => "End of freeze",
            (FREEZE_CODE, [CLOSURE_ACCOUNT_CODE, _]) => "Freeze",
            (FREEZE_CODE, [_, CLOSURE_ACCOUNT_CODE]) => "End of freeze",
            (CLOSE_CODE, [CLOSURE_ACCOUNT_CODE, _]) if is_void => "Reopening",
            (CLOSE_CODE, [CLOSURE_ACCOUNT_CODE, _]) => "Closure",
            (CLOSE_CODE, _) => "Balance at closure",
            (DEPOSIT_CODE, [RAIL_CODE, TRANSIT_CODE]) => "Unmatched deposit",
            (DEPOSIT_CODE, [_, RAIL_CODE]) => "Reversed deposit",
            (DEPOSIT_CODE, [RAIL_CODE | TRANSIT_CODE, _]) => "Bank deposit",
            (ADJUSTMENT_CODE | INCURRED_ADJUSTMENT_CODE, _) if has_bank => "Bank adjustment",
            (STREAM_CODE, [_, STREAM_CODE]) => "Stream deposit",
            (STREAM_CODE, [STREAM_CODE, _]) => {
                match self.reader.stream(transfer.debit_account_id.0)? {
                    Some(stream) if stream.payer == transfer.credit_account_id.0 => "Stream refund",
                    _ => "Stream payment",
                }
            }
            (GRANT_CODE | RETURN_CODE, _) => match self.reader.draw(transfer.id)? {
                Some(draw) if draw.kind == DrawKind::Granted => "Credit grant",
                Some(draw) if draw.kind == DrawKind::Returned => match draw.settlement {
                    Some(_) => "Refunded credit",
                    None => "Expired or revoked credit",
                },
                _ => "",
            },
            _ if self.reader.is_reservation(transfer)? => "Edge reservation",
            (SUSPENSE_CODE, _) => "Suspense",
            (MOVE_CODE, _) if has_bank => "Treasury move",
            _ => "",
        })
    }
}
