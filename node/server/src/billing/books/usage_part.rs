//! What one posted transfer adds to a usage report. Scans and stored sums both count with it.

use ethnum::I256;
use farthing_ledger::billing::TransactionDetails;
use farthing_ledger::billing::wallet::DrawKind;
use farthing_ledger::{Transfer, TransferId};

use super::super::Views;
use super::super::wallets::details::WalletDetails;
use super::tallies::{Group, Key, Quantities, Tally};
use crate::storage::Error;

/// The positions of a tally's sums.
pub(super) const DEBITS: usize = 0;
pub(super) const CREDITS: usize = 1;
pub(super) const REFUNDED_DEBITS: usize = 2;
pub(super) const REFUNDED_CREDITS: usize = 3;

/// What divides the transfers of a group into rows.
pub(super) struct Division<'a> {
    pub(super) metadata_keys: &'a [String],
    pub(super) spender_prefix: Option<&'a str>,
    pub(super) by_transaction: bool,
}

pub(super) struct Part<'a> {
    /// Without its group.
    pub(super) key: Key,
    amount: u128,
    is_refund: bool,
    /// It pays a share, or takes one back.
    is_share: bool,
    paid_by_credit: I256,
    /// Of the transaction, which it identifies.
    timestamp: u64,
    details: &'a TransactionDetails<'a>,
}

impl<'a> Part<'a> {
    /// `transfer` is that `leg` of the transaction with these `details` and this `timestamp`.
    pub(super) fn of(
        views: &mut Views<'_>,
        division: &Division<'_>,
        transfer: &Transfer,
        (details, leg, timestamp): (&'a TransactionDetails<'a>, usize, u64),
    ) -> Result<Self, Error> {
        let refund_of = details.refunds.get(leg).copied().flatten();
        let draw = views.draw(transfer)?;
        let (key, is_share) = key(views, division, transfer, (details, leg), refund_of)?;
        Ok(Self {
            key,
            is_share,
            amount: transfer.amount,
            is_refund: refund_of.is_some(),
            paid_by_credit: match draw.kind {
                DrawKind::Spent => I256::from(draw.credit()),
                DrawKind::Restored | DrawKind::Unspent => -I256::from(draw.credit()),
                _ => I256::ZERO,
            },
            timestamp,
            details,
        })
    }

    /// Adds its debit (`side` 0) or credit. `is_one_row` if both go to this tally.
    pub(super) fn add_to(&self, tally: &mut Tally, side: usize, is_one_row: bool) {
        let sums = match self.is_refund {
            false => [DEBITS, CREDITS],
            true => [REFUNDED_CREDITS, REFUNDED_DEBITS],
        };
        tally.sums[sums[side]].add(self.amount);
        if !is_one_row || side == 0 {
            tally.credit.add(self.paid_by_credit);
        }
        if !self.is_refund && self.is_first(&mut tally.counted) {
            tally.count = tally.count.saturating_add(1);
        }
    }

    /// Whether the account on this side pays for the usage, or gets its payment back.
    pub(super) fn is_payer(&self, side: usize) -> bool {
        !self.is_share && side == usize::from(self.is_refund)
    }

    /// Adds its transaction's quantities, unless another leg has. Returns the bytes of those that are new.
    pub(super) fn add_quantities(&self, sums: &mut Quantities) -> usize {
        let quantities = self.quantities(&mut sums.last);
        quantities.map(|(name, value)| sums.add(name, value)).sum()
    }

    /// Its transaction's quantities, negative for a refund. There are none if `last` shows that another leg has given them.
    pub(super) fn quantities(
        &self,
        last: &mut u64,
    ) -> impl Iterator<Item = (&'a str, I256)> + use<'a> {
        let (is_first, sign) = (self.is_first(last), if self.is_refund { -1 } else { 1 });
        let quantities = self.details.usage.quantities.iter();
        quantities
            .filter(move |_| is_first)
            .map(move |(name, value)| (*name, (sign * i128::from(*value)).into()))
    }

    fn is_first(&self, last: &mut u64) -> bool {
        std::mem::replace(last, self.timestamp) != self.timestamp
    }
}

/// All of a transfer's key but its group, and whether it or its original is a share.
fn key(
    views: &mut Views<'_>,
    division: &Division<'_>,
    transfer: &Transfer,
    (details, leg): (&TransactionDetails<'_>, usize),
    refund_of: Option<u128>,
) -> Result<(Key, bool), Error> {
    let reader = views.reader;
    let original = refund_of
        .map(|id| reader.transfer(TransferId(id)))
        .transpose()?;
    let original = original.flatten().and_then(|lead| lead.row());
    let record = original
        .map(|row| reader.transaction_of(row.transfer.id, row.sequence))
        .transpose()?;
    let (record, position) = record.flatten().unwrap_or_default();
    let refunded = TransactionDetails::from_bytes(&record.value).unwrap_or_default();
    let inherited = &refunded.notes.metadata;
    let value = |wanted: &String| {
        let mut pairs = inherited.iter().chain(&details.notes.metadata);
        pairs
            .find(|(key, _)| key == wanted)
            .map(|(_, value)| (*value).to_owned())
    };
    let (id, collector, position) = match &original {
        Some(row) => (row.transfer.id.0, refunded.collector(position), position),
        None => (transfer.id.0, details.collector(leg), leg),
    };
    let spender = match division.spender_prefix {
        Some(prefix) => {
            // A share belongs to the row of its payment, which then has the quantities once.
            let payment = collector.map(|collector| id - (position - collector) as u128);
            WalletDetails::of(views, transfer, payment.or(refund_of))?.spender(prefix)
        }
        None => String::new(),
    };
    let labelled = original.as_ref().map_or(transfer, |row| &row.transfer);
    let label = match views.labels.transfer(labelled)? {
        "" if division.by_transaction && refund_of.is_some() => "Refund",
        label => label,
    };
    let key = Key {
        group: Group::default(),
        label: label.to_owned(),
        spender,
        metadata: division.metadata_keys.iter().map(value).collect(),
    };
    Ok((key, collector.is_some()))
}
