//! Which open payouts need an operator.

use farthing_rails::workflow::{Phase, Workflow};

/// A payout is stuck when its next step is five minutes overdue.
const STUCK_NS: u64 = 300_000_000_000;

/// Why a payout needs an operator.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Need {
    /// It awaits a review.
    Review,
    /// It has failed, and nobody has dismissed it.
    Failed,
    /// The ledger declines its next step, or no worker runs.
    Stuck,
}

/// `now` is in ns. `None` if the workers will finish it.
pub(super) fn need(workflow: &Workflow, now: u64) -> Option<Need> {
    match &workflow.phase {
        Phase::Review => Some(Need::Review),
        Phase::Failed { seen: false, .. } => Some(Need::Failed),
        _ => workflow
            .due()
            .is_some_and(|due| due.saturating_add(STUCK_NS) < now)
            .then_some(Need::Stuck),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use farthing_rails::order::Party;
    use farthing_rails::workflow::Payment;

    use super::*;

    const SECOND_NS: u64 = 1_000_000_000;

    fn started(at: u64) -> Workflow {
        let party = Party {
            name: "Payee".to_owned(),
            account: "1".to_owned(),
            bank: String::new(),
        };
        let payment = Payment {
            account: farthing_client::AccountId(1),
            ledger: 978,
            code: 1,
            currency: "EUR".parse().unwrap(),
            amount: 1,
            debtor: party.clone(),
            creditor: party,
            remittance: String::new(),
            deadline_s: 3_600,
            rail: None,
        };
        Workflow::new(7, payment, 1, 0, at)
    }

    #[test]
    fn a_payout_needs_an_operator_in_review_after_a_failure_and_when_overdue() {
        let mut payment = started(1_000 * SECOND_NS);
        assert_eq!(need(&payment, 1_299 * SECOND_NS), None);
        assert_eq!(need(&payment, 1_301 * SECOND_NS), Some(Need::Stuck));
        payment.phase = Phase::Review;
        assert_eq!(need(&payment, 1_001 * SECOND_NS), Some(Need::Review));
        let failed = |seen| Phase::Failed { at: 0, seen };
        payment.phase = failed(false);
        assert_eq!(need(&payment, 0), Some(Need::Failed));
        payment.phase = failed(true);
        assert_eq!(need(&payment, u64::MAX), None);
    }
}
