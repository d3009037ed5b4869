//! Compares a statement's opening and closing balances with the account's.

use farthing_ledger::Balances;
use serde::Serialize;

use super::summary::signed;
use super::{Report, SignedMoney};
use crate::amount::Net;
use crate::matching::Verdict;

/// One balance on both sides: credits less debits, in the statement's directions.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[non_exhaustive]
pub struct BalanceCheck {
    /// `opening` or `closing`.
    pub kind: &'static str,
    /// The statement's balance.
    pub statement: SignedMoney,
    /// The account's posted balance. A transfer that the statement lists counts within the period, whatever its time.
    pub ledger: SignedMoney,
    /// The statement less the ledger.
    pub difference: SignedMoney,
    /// Whether the difference is zero.
    pub passed: bool,
}

impl Report<'_> {
    /// Compares each balance that the statement has. After a difference, the report no longer agrees.
    ///
    /// `before` is the account's balance before the earliest of the ledger entries, which must have no gaps.
    pub fn compare_balances(&mut self, before: Balances) -> Vec<BalanceCheck> {
        let work = &self.work;
        let before = Net::new(before.debits_posted, before.credits_posted);
        let mut opening = Net::of(
            work.options.sides.translate(before.direction),
            before.amount,
        );
        let mut change = Net::ZERO;
        for group in work.groups.iter() {
            for rank in group.ledger {
                let (net, time) = (work.ledger_net(&[*rank]), work.ledger(*rank).timestamp);
                let is_listed =
                    matches!(group.verdict, Verdict::Matched(_) | Verdict::Different(_));
                match work.period.filter(|_| !is_listed) {
                    Some(period) if time < period.first_ns => opening = opening.plus(net),
                    Some(period) if time > period.last_ns => {}
                    _ => change = change.plus(net),
                }
            }
        }
        let (ends, scale) = (work.statement.ends(), work.statement.scale());
        let checks: Vec<_> = [
            ("opening", ends.opening, opening),
            ("closing", ends.closing, opening.plus(change)),
        ]
        .into_iter()
        .filter_map(|(kind, stated, ledger)| {
            let stated = stated?;
            Some(BalanceCheck {
                kind,
                statement: signed(stated, scale),
                ledger: signed(ledger, scale),
                difference: signed(stated.minus(ledger), scale),
                passed: stated == ledger,
            })
        })
        .collect();
        self.summary.agrees &= checks.iter().all(|check| check.passed);
        checks
    }
}
