//! Invariants 11 to 13, 17 and 18: refund totals, names, escrow balances, shares and freezes. They are checked in one pass and in constant memory.

use std::convert::Infallible;
use std::hash::{DefaultHasher, Hash, Hasher as _};

use farthing_ledger::billing::wallet::{Draw, PostedCredit};
use farthing_ledger::billing::{
    AccountDetails, BillingEvent, Freeze, NAMESPACE, Refunds, Row, Stream, TransactionDetails,
};
use farthing_ledger::{
    Account, AccountFlags, AccountId, Event, Record, RecordKey, Rows, Transfer, TransferId,
};

use super::Violation;
use crate::MemoryState;
use crate::state::{Seen, View};

/// Takes every event and every record of one state, in any order.
///
/// Two sets that must be equal are compared by a sum of hashes: one side adds to it and the other subtracts.
#[derive(Debug, Default)]
pub struct BillingAudit {
    refunds: u128,
    names: u128,
    wallets: super::wallets::WalletAudit,
    first: Option<Violation>,
}

/// Odd, so that multiplying by it keeps every difference.
pub(super) fn hash(value: impl Hash) -> u128 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    u128::from(hasher.finish() | 1)
}

/// The same for the [sums](BillingAudit::sums) that a pruned state stores. It is part of the format.
pub(super) fn stored_hash(id: u128, variant: u64) -> u128 {
    let mix =
        |word: u128| (word ^ word >> 67).wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835);
    mix(mix(mix(id) ^ u128::from(variant)).rotate_left(64)) | 1
}

/// Variants of [`stored_hash`].
const ORIGINAL: u64 = 1;
const REFUND: u64 = 2;

impl BillingAudit {
    fn expect(&mut self, holds: bool, invariant: u8, found: impl FnOnce() -> String) {
        if !holds {
            self.first.get_or_insert_with(|| Violation {
                invariant,
                found: found(),
            });
        }
    }

    /// Continues an audit from its [`BillingAudit::sums`].
    pub fn from_sums([refunds, credit, credit_refunds]: [u128; 3]) -> Self {
        let mut audit = Self {
            refunds,
            ..Self::default()
        };
        audit.wallets.credit = credit;
        audit.wallets.refunds = credit_refunds;
        audit
    }

    /// The state of an audit that has seen only events, draws and refund totals.
    ///
    /// # Errors
    /// A violation since the last call.
    pub fn sums(&mut self) -> Result<[u128; 3], Violation> {
        let sums = [self.refunds, self.wallets.credit, self.wallets.refunds];
        let violation = self.first.take().or_else(|| self.wallets.first.take());
        violation.map_or(Ok(sums), Err)
    }

    /// Takes a transfer's draw in place of its record.
    pub fn draw(&mut self, draw: &Draw, transfer: &Transfer) {
        self.wallets.draw(draw, transfer);
    }

    /// Counts the refunds of a transaction, and checks its shares.
    ///
    /// # Errors
    /// When a lookup fails.
    pub fn event<R: Rows>(&mut self, event: &Event, rows: &R) -> Result<(), R::Error> {
        let Some(BillingEvent::Transaction(first, details)) = BillingEvent::of(event) else {
            return Ok(());
        };
        self.shares(first, &details, rows)?;
        for (leg, original) in (0..).zip(details.refunds) {
            let Some(original) = original else { continue };
            let id = TransferId(first.0.wrapping_add(leg));
            let refund = rows.find_transfer(id)?;
            self.expect(refund.is_some(), 11, || {
                format!("refund {id} has no transfer")
            });
            let weighted = stored_hash(original, ORIGINAL)
                .wrapping_mul(refund.map_or(0, |refund| refund.amount));
            self.refunds = self
                .refunds
                .wrapping_add(weighted)
                .wrapping_add(stored_hash(id.0, REFUND));
        }
        Ok(())
    }

    fn shares<R: Rows>(
        &mut self,
        first: TransferId,
        details: &TransactionDetails<'_>,
        rows: &R,
    ) -> Result<(), R::Error> {
        let transfer = |position: usize| {
            let found = rows.find_transfer(TransferId(first.0.wrapping_add(position as u128)))?;
            Ok(found.unwrap_or_default())
        };
        for position in 0..details.kinds.len() {
            if details.shares(position).is_empty() {
                continue;
            }
            let payment: Transfer = transfer(position)?;
            let mut kept = Some(payment.amount);
            for share in details.shares(position) {
                let share = transfer(share)?;
                kept = kept
                    .and_then(|kept| kept.checked_sub(share.amount))
                    .filter(|_| share.debit_account_id == payment.credit_account_id);
            }
            self.expect(kept.is_some(), 17, || {
                format!(
                    "the shares of transfer {} exceed what its payee collected",
                    payment.id
                )
            });
        }
        Ok(())
    }

    /// Checks a billing row. Other records are ignored.
    ///
    /// # Errors
    /// When a lookup fails.
    pub fn record<R: Rows>(
        &mut self,
        key: &RecordKey,
        record: &Record,
        rows: &R,
    ) -> Result<(), R::Error> {
        let (NAMESPACE, Some((tag, rest))) = (key.namespace(), key.key().split_first()) else {
            return Ok(());
        };
        let id = rest.try_into().map_or(0, u128::from_be_bytes);
        let value = record.value.as_slice();
        self.wallets.record(*tag, rest, value, rows)?;
        match tag {
            b'r' => self.refund_total(TransferId(id), value, rows)?,
            b'a' => {
                let details = AccountDetails::from_bytes(value);
                self.expect(details.is_some(), 12, || {
                    format!("the details of account {} are malformed", AccountId(id))
                });
                if let Some(details) = details.filter(|details| !details.name.is_empty()) {
                    let key = Row::names_from(details.name);
                    self.names = self
                        .names
                        .wrapping_add(hash((key.key(), &id.to_le_bytes()[..])));
                }
            }
            b'n' => {
                let prefix = key.key().get(..=Row::NAME_BYTES).unwrap_or(key.key());
                self.names = self.names.wrapping_sub(hash((prefix, value)));
            }
            b'b' => {
                let both = Freeze::from_bytes(value).zip(rows.find_account(AccountId(id))?);
                let agrees = both
                    .is_some_and(|(freeze, account)| freeze.since.is_some() == account.is_frozen());
                self.expect(agrees, 18, || {
                    format!("account {} differs from its row of freezes", AccountId(id))
                });
            }
            b'f' => {
                let both = Stream::from_bytes(value).zip(rows.find_account(AccountId(id))?);
                let agrees = both.is_some_and(|(stream, escrow)| escrow_agrees(&stream, &escrow));
                self.expect(agrees, 13, || {
                    format!("stream {} differs from its escrow account", AccountId(id))
                });
            }
            _ => {}
        }
        Ok(())
    }

    fn refund_total<R: Rows>(
        &mut self,
        id: TransferId,
        value: &[u8],
        rows: &R,
    ) -> Result<(), R::Error> {
        let row = Refunds::from_bytes(value);
        self.expect(row.is_some(), 11, || {
            format!("the refund total of transfer {id} is malformed")
        });
        let total = row.and_then(|row| row.total);
        if let Some(total) = total {
            let fits = rows
                .find_transfer(id)?
                .is_some_and(|original| total <= original.amount);
            self.expect(fits, 11, || {
                format!("the refunds of transfer {id} exceed its amount")
            });
        }
        // A row without a total marks a refund.
        self.refunds =
            self.refunds
                .wrapping_sub(total.map_or(stored_hash(id.0, REFUND), |total| {
                    stored_hash(id.0, ORIGINAL).wrapping_mul(total)
                }));
        Ok(())
    }

    /// Ends the pass.
    ///
    /// # Errors
    /// The first invariant that does not hold.
    pub fn finish(mut self) -> Result<(), Violation> {
        self.expect(self.refunds == 0, 11, || {
            "the refund totals differ from the refunds in the history".to_owned()
        });
        self.expect(self.names == 0, 12, || {
            "the name index differs from the names of the accounts".to_owned()
        });
        self.first.map_or_else(|| self.wallets.finish(), Err)
    }
}

fn escrow_agrees(stream: &Stream, escrow: &Account) -> bool {
    escrow.flags.contains(AccountFlags::CLOSED)
        && (escrow.debits_pending, escrow.credits_pending) == (0, 0)
        && escrow.credits_posted == stream.funded
        && Some(escrow.debits_posted) == stream.paid.checked_add(stream.refunded)
        && stream.paid <= stream.accrued()
}

impl Rows for MemoryState {
    type Error = Infallible;

    fn find_draw(&self, id: TransferId) -> Result<Option<Draw>, Infallible> {
        Ok(self
            .record(&Row::Draw(id).key())
            .and_then(|row| Draw::from_bytes(&row.value)))
    }

    fn find_posted_credit(&self, id: AccountId) -> Result<Option<PostedCredit>, Infallible> {
        let [newest, oldest] = [u64::MAX, 0].map(|end| Row::PostedCredit(id, end, end).key());
        let row = self.first_record(newest..=oldest);
        let credit = row.and_then(|row| PostedCredit::from_bytes(&row.value));
        Ok(Some(credit.unwrap_or_default()))
    }

    fn find_account(&self, id: AccountId) -> Result<Option<Account>, Infallible> {
        Ok(self.account(id))
    }

    fn find_transfer(&self, id: TransferId) -> Result<Option<Transfer>, Infallible> {
        Ok(match self.transfer(id) {
            Some(Seen::Applied { transfer, .. }) => Some(transfer),
            _ => None,
        })
    }
}

pub(super) fn check(state: &MemoryState) -> Result<(), Violation> {
    let mut audit = BillingAudit::default();
    for event in state.events() {
        let Ok(()) = audit.event(event, state);
    }
    for (key, record) in state.records() {
        let Ok(()) = audit.record(key, record, state);
    }
    audit.finish()
}
