//! Finds what each customer pays in a transaction. However it is split, that is one purchase of each kind.

use std::sync::Arc;

use farthing_client::billing::LegKind;
use farthing_client::billing::wire::{Leg, share::Size};
use farthing_client::edge::scoring::{AccountFacts, PaymentKind};
use farthing_ledger::amount;

use super::ScoringRules;
use super::facts::{Facts, Original, units};

#[derive(Clone)]
pub(super) struct Purchase {
    /// The leg, payee and code are those of its largest part.
    pub(super) leg: usize,
    pub(super) payer: Arc<AccountFacts>,
    pub(super) payee: Arc<AccountFacts>,
    pub(super) code: u32,
    pub(super) units: u128,
    pub(super) kind: PaymentKind,
}

impl Purchase {
    /// The booked transfers of a charge or hold, each with its units. `ids` has no shares.
    pub(super) fn booked<'a>(&self, ids: &[String], facts: &'a Facts) -> Vec<(&'a String, u128)> {
        ids.iter()
            .filter_map(|id| facts.transfer(id))
            .filter(|transfer| transfer.debit_account_id == self.payer.id && transfer.is_payment)
            .filter(|transfer| transfer.is_hold == (self.kind == PaymentKind::Hold))
            .filter_map(|transfer| Some((&transfer.id, units(&transfer.amount, &self.payer)?)))
            .filter(|(_, units)| *units > 0)
            .collect()
    }
}

/// The index of a leg with an unknown account or hold, or an invalid amount.
pub(super) struct Unscorable(pub(super) usize);

/// Whether the leg may take money from a customer that no earlier score covered. An incurred cost cannot be prevented.
pub(super) fn may_charge(leg: &Leg, rules: &ScoringRules) -> bool {
    !leg.incurred
        && match leg.kind() {
            LegKind::Transfer | LegKind::Hold => payers(leg).any(|payer| rules.may_cover(payer)),
            _ => leg.settle,
        }
}

fn payers(leg: &Leg) -> impl Iterator<Item = &String> {
    std::iter::once(&leg.debit_account).chain(&leg.fallback_accounts)
}

/// What a leg moves.
struct Flow {
    /// One for each possible payer, since any of them may pay it all. That of a settlement within its hold is zero.
    parts: Vec<Purchase>,
    /// What the payee receives and keeps.
    credited: u128,
}

/// What the shares of a leg leave to its payee. The nodes refuse a share that is invalid.
fn kept(leg: &Leg, collected: u128, payer: &AccountFacts) -> u128 {
    const PERCENT_DECIMALS: u8 = 6;
    const WHOLE: u128 = 100_000_000;
    leg.shares.iter().fold(collected, |rest, share| {
        let shared = match &share.size {
            Some(Size::Percent(text)) => amount::parse(text, PERCENT_DECIMALS)
                .ok()
                .and_then(|percent| collected.checked_mul(percent))
                .map(|product| product / WHOLE),
            Some(Size::Amount(text)) => units(text, payer),
            None => None,
        };
        rest.saturating_sub(shared.unwrap_or(rest))
    })
}

fn flow(index: usize, leg: &Leg, facts: &Facts) -> Option<Flow> {
    let part = |payer: &str, payee: &str, code: u32, amount: &str| {
        let payer = Arc::clone(facts.account(payer)?);
        Some(Purchase {
            leg: index,
            units: units(amount, &payer)?,
            payer,
            payee: Arc::clone(facts.account(payee)?),
            code,
            kind: match leg.kind() {
                LegKind::Hold => PaymentKind::Hold,
                LegKind::Capture => PaymentKind::Settlement,
                _ => PaymentKind::Unspecified,
            },
        })
    };
    match (leg.kind(), facts.original(leg)) {
        (LegKind::Transfer | LegKind::Hold, _) => {
            let payee = [&*leg.credit_account, &leg.controlling_payee].concat();
            let parts: Vec<Purchase> = payers(leg)
                .map(|payer| part(payer, &payee, leg.code, leg.amount()))
                .collect::<Option<_>>()?;
            Some(Flow {
                credited: kept(leg, parts[0].units, &parts[0].payer),
                parts,
            })
        }
        (LegKind::Capture, Original::Hold(hold)) => {
            let cost = part(
                &hold.debit_account_id,
                &hold.credit_account_id,
                hold.code,
                leg.amount.as_ref().unwrap_or(&hold.amount),
            )?;
            let credited = kept(leg, cost.units, &cost.payer);
            let is_covered = cost.units <= units(&hold.amount, &cost.payer)?;
            let units = if is_covered { 0 } else { cost.units };
            Some(Flow {
                parts: vec![Purchase { units, ..cost }],
                credited,
            })
        }
        (LegKind::Capture, Original::Unknown) => None,
        _ => Some(Flow {
            parts: Vec::new(),
            credited: 0,
        }),
    }
}

/// Without prefixes, a customer is an account that pays more than it receives, not counting top-ups.
pub(super) fn find(
    legs: &[Leg],
    facts: &Facts,
    rules: &ScoringRules,
) -> Result<Vec<Purchase>, Unscorable> {
    let infers = rules.customer_prefixes.is_empty();
    let (mut parts, mut credits) = (Vec::new(), Vec::new());
    for (index, leg) in legs.iter().enumerate() {
        let charges = may_charge(leg, rules);
        let Some(mut flow) = flow(index, leg, facts) else {
            if charges {
                return Err(Unscorable(index));
            }
            continue;
        };
        if infers {
            // A top-up comes from an account without a limit, such as a bank, and goes to a wallet.
            flow.parts
                .retain(|part| part.payer.is_limited || !part.payee.is_limited);
            credits.extend(
                flow.parts
                    .first()
                    .filter(|part| part.payer.id != part.payee.id)
                    .map(|part| (part.payee.id.clone(), flow.credited)),
            );
        }
        parts.extend(
            flow.parts
                .into_iter()
                .filter(|part| charges && part.units > 0 && rules.covers(&part.payer.name)),
        );
    }
    parts.sort_by_key(|part| std::cmp::Reverse(part.units));
    let mut purchases: Vec<Purchase> = Vec::new();
    for part in parts {
        match purchases
            .iter_mut()
            .find(|purchase| purchase.payer.id == part.payer.id && purchase.kind == part.kind)
        {
            Some(purchase) => purchase.units = purchase.units.saturating_add(part.units),
            None => purchases.push(part),
        }
    }
    let paid = Vec::from_iter(purchases.iter().map(|it| (it.payer.id.clone(), it.units)));
    let total = |amounts: &[(String, u128)], id: &str| {
        let own = amounts.iter().filter(|(account, _)| account == id);
        own.fold(0, |sum: u128, (_, units)| sum.saturating_add(*units))
    };
    purchases
        .retain(|purchase| total(&paid, &purchase.payer.id) > total(&credits, &purchase.payer.id));
    Ok(purchases)
}
