//! Which payments of a transaction are scored, and which transfers they became.

use farthing_client::billing::{LegKind, TransactionResult, wire};
use farthing_ledger::amount;

/// A transfer or hold with one of its possible payers. Any of them may end up paying the whole amount.
pub(super) struct ScoredPayment {
    pub(super) leg: usize,
    /// An index into the leg's fallback accounts; `None` for its debit account.
    fallback: Option<usize>,
}

impl ScoredPayment {
    pub(super) fn all(transaction: &wire::Transaction) -> Vec<Self> {
        let legs = transaction.legs.iter().enumerate();
        legs.filter(|(_, sent)| is_payment(sent))
            .flat_map(|(leg, sent)| {
                std::iter::once(None)
                    .chain((0..sent.fallback_accounts.len()).map(Some))
                    .map(move |fallback| Self { leg, fallback })
            })
            .collect()
    }

    pub(super) fn payer<'a>(&self, leg: &'a wire::Leg) -> &'a str {
        match self.fallback {
            Some(index) => &leg.fallback_accounts[index],
            None => &leg.debit_account,
        }
    }
}

/// The other kinds follow up on a payment that was scored when it was made. An incurred cost can no longer be prevented.
fn is_payment(leg: &wire::Leg) -> bool {
    matches!(leg.kind(), LegKind::Transfer | LegKind::Hold) && !leg.incurred
}

/// The ids of the transfers that the scorer learns from. One of zero is left out: every policy allows it, so it would
/// make any device familiar for free.
pub(super) fn booked<'a>(sent: &wire::Transaction, result: &'a TransactionResult) -> Vec<&'a str> {
    // A refund of sold credit has two transfers. If only some refunds do, the payments cannot be located, and none is learned.
    [1, 2]
        .into_iter()
        .find_map(|per_refund| locate(sent, result, per_refund))
        .unwrap_or_default()
}

/// `None` if the result does not have `per_refund` transfers for each refund.
fn locate<'a>(
    sent: &wire::Transaction,
    result: &'a TransactionResult,
    per_refund: usize,
) -> Option<Vec<&'a str>> {
    let (mut ids, mut first) = (Vec::new(), 0);
    for leg in &sent.legs {
        let has_overrun = leg.settle
            && result
                .movements
                .get(first)
                .and_then(|movement| leaves_overrun(leg, movement))
                == Some(true);
        let count = match leg.kind() {
            LegKind::Refund => per_refund,
            _ => 1 + leg.fallback_accounts.len() + usize::from(has_overrun),
        };
        for (index, id) in result
            .transfer_ids
            .iter()
            .enumerate()
            .skip(first)
            .take(count)
        {
            let moved = result
                .movements
                .get(index)
                .map_or(leg.amount(), |movement| &movement.amount);
            let is_unused = moved.trim_matches(['0', '.']).is_empty();
            if is_payment(leg) && !is_unused {
                ids.push(id.as_str());
            }
        }
        first += count;
    }
    (first == result.transfer_ids.len()).then_some(ids)
}

/// Whether a settlement's first transfer stands for less than the cost, so that a second one follows it.
fn leaves_overrun(leg: &wire::Leg, first: &wire::Movement) -> Option<bool> {
    // A movement shows all the decimals of its ledger, and a request may have further zeros.
    let decimals = first
        .amount
        .split_once('.')
        .map_or(0, |(_, fraction)| fraction.len());
    let scale = u8::try_from(decimals).ok()?;
    let units = |text: &str| {
        let text = match text.contains('.') {
            true => text.trim_end_matches('0').trim_end_matches('.'),
            false => text,
        };
        amount::parse(text, scale).ok()
    };
    let shortfall = first.draw.as_ref().and_then(|draw| units(&draw.shortfall));
    Some(units(&first.amount)?.saturating_add(shortfall.unwrap_or(0)) < units(leg.amount())?)
}
