//! How far the system clock and the ledger are from the cluster's time, for alarms and metrics.

use super::context::Context;
use crate::consensus::clocks::keeper::Problem;

/// Above the error of a sample and the margin of a proposal.
const ALARM_S: f64 = 1.0;

pub(super) struct Skew {
    /// Seconds by which this node's system clock is ahead.
    pub(super) system_s: f64,
    /// Seconds by which the ledger's last timestamp is ahead; never negative.
    pub(super) ledger_s: f64,
    /// Seconds by which the voters' system clocks are ahead.
    voters_s: f64,
    problem: Option<(Problem, String)>,
}

impl Skew {
    pub(super) fn of(context: &Context) -> Self {
        let consensus = context.consensus();
        let last_ns = context.storage().applied().clock.timestamp;
        let time = consensus.time();
        let ahead = |of_ns: u64| {
            time.map_or(0.0, |time| {
                (i128::from(of_ns) - i128::from(time.agreed_ns)) as f64 / 1e9
            })
        };
        Self {
            system_s: ahead(consensus.system_time_ns()),
            ledger_s: ahead(last_ns).max(0.0),
            voters_s: time.ok().and_then(|time| time.system_ns).map_or(0.0, ahead),
            problem: consensus.clock_problem(),
        }
    }

    pub(super) fn has(&self, problem: Problem) -> bool {
        self.problem
            .as_ref()
            .is_some_and(|(found, _)| *found == problem)
    }

    pub(super) fn alarms(&self) -> Vec<String> {
        let mut alarms = Vec::new();
        let is_shared = self.problem.is_some() && (self.system_s - self.voters_s).abs() <= ALARM_S;
        if self.system_s.abs() > ALARM_S && !is_shared {
            let direction = if self.system_s > 0.0 {
                "ahead of"
            } else {
                "behind"
            };
            alarms.push(format!(
                "clock skew: the system clock is {:.1} s {direction} the cluster's time and is ignored; check NTP on this node",
                self.system_s.abs()
            ));
        }
        if self.ledger_s > ALARM_S {
            alarms.push(format!(
                "clock skew: the ledger's time is {:.0} s ahead of the voters' clocks, so streams and expiry are frozen; see docs/operating/clocks.md",
                self.ledger_s
            ));
        }
        if let Some((_, text)) = &self.problem {
            alarms.push(format!("clock skew: {text}"));
        }
        alarms
    }
}
