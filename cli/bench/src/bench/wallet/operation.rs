//! The operations of the wallet mix, and the outcomes that each may have.

use farthing_client::Outcome;
use farthing_ledger::CreateTransferStatus::{
    self, ExceedsCredits, Exists, IdAlreadyFailed, LinkedEventFailed,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Operation {
    /// A transfer linked to its fee.
    Payment,
    Hold,
    Capture,
    TopUp,
    /// More than any wallet can hold.
    Overdraft,
    /// A copy of the transfer that was acknowledged with this timestamp.
    Retry(u64),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    Applied,
    Declined,
    Duplicate,
    /// An outcome that fails the run, with its name in the report.
    Wrong(&'static str),
}

impl Operation {
    pub(super) fn transfer_count(self) -> usize {
        if self == Self::Payment { 2 } else { 1 }
    }

    /// Takes one outcome per transfer. After a failover the request may have been sent twice, so `exists` can mean
    /// applied, and `id_already_failed` declined. The final balance check confirms both.
    pub(super) fn judge(self, outcomes: &[Outcome<CreateTransferStatus>]) -> Verdict {
        let first = outcomes[0];
        if let Self::Retry(timestamp) = self {
            let exists = first.status == Exists || first.is_success() && first.by_earlier_attempt;
            return if exists && first.timestamp == timestamp {
                Verdict::Duplicate
            } else {
                Verdict::Wrong("retry_not_recognised")
            };
        }
        let created = outcomes.iter().filter(|it| it.is_success()).count();
        if created > 0 && created < outcomes.len() {
            return Verdict::Wrong("chain_partly_applied");
        }
        if first.is_success_or_exists() {
            return match self {
                Self::Overdraft => Verdict::Wrong("overdraft_accepted"),
                _ => Verdict::Applied,
            };
        }
        let cause = outcomes.iter().find(|it| it.status != LinkedEventFailed);
        match (self, cause.unwrap_or(&first).status) {
            (Self::Payment | Self::Hold | Self::Overdraft, ExceedsCredits | IdAlreadyFailed) => {
                Verdict::Declined
            }
            (_, status) => Verdict::Wrong(status.name()),
        }
    }
}
