//! Decides from the members' reports whether an entry may be discarded. Every member reaches the same result.
//!
//! A node responds to a request only after applying its entry, and applies entries in order. If no member applied an
//! entry, no client has seen a result of it or of any later one.

use std::collections::{BTreeMap, BTreeSet};

use super::last_run::Position;
use super::report::Report;

/// The members for which the operator vouches, because they have no proof.
#[derive(Debug, Default)]
pub(super) struct Waivers {
    pub(super) lost: Vec<u64>,
    pub(super) assume_unapplied: Vec<u64>,
}

/// What every member writes.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Plan {
    /// Higher than every member's term, so that no new entry reuses the log id of a discarded one.
    pub(super) term: u64,
    /// Each member's start counter after its commit. A directory with a lower one may still hold the entry.
    pub(super) starts: BTreeMap<u64, u64>,
}

/// Refuses if the member is known to have applied the entry.
pub(super) fn check_unapplied(node: u64, applied: Option<u64>, index: u64) -> Result<(), String> {
    if applied >= Some(index) {
        return Err(format!(
            "node {node} has applied entry {index}, so it may have been acknowledged. Run a binary that can apply it, or replace the nodes that cannot"
        ));
    }
    Ok(())
}

/// The plan, or the reason for refusing.
pub(super) fn decide(own: &Report, reports: &[Report], waivers: &Waivers) -> Result<Plan, String> {
    let index = own.index;
    if !reports.contains(own) {
        return Err(format!(
            "the current report of node {} is missing: collect all reports again",
            own.node_id
        ));
    }
    let mut starts = BTreeMap::new();
    for report in reports {
        let node = report.node_id;
        if (&report.cluster_id, report.index) != (&own.cluster_id, index) {
            return Err(format!(
                "the report of node {node} is for another cluster or entry"
            ));
        }
        if starts
            .insert(node, report.last_run.incarnation.saturating_add(1))
            .is_some()
        {
            return Err(format!("node {node} has two reports"));
        }
        check_unapplied(node, report.last_run.applied, index)?;
        let mut seen = reports
            .iter()
            .filter_map(|other| other.starts_seen.get(&node));
        if seen.any(|starts| *starts > report.last_run.incarnation) {
            return Err(format!(
                "the report of node {node} is stale, or its directory was emptied or rolled back"
            ));
        }
    }
    // A node that failed at the entry has applied all earlier ones, so it knows the membership.
    let failed = reports.iter().find_map(|report| {
        let fatal = report.last_run.fatal_entry.as_ref()?;
        (fatal.index == index).then_some((
            report,
            Position {
                term: fatal.term,
                index,
            },
        ))
    });
    let Some((witness, entry)) = failed else {
        return Err(format!(
            "no node exited with status 9 at entry {index}; `farthing inspect` shows a node's fatal entry"
        ));
    };
    let later_members = reports.iter().flat_map(|report| &report.later_members);
    let members = witness.members.iter().chain(later_members).copied();
    let absent: BTreeSet<u64> = members.filter(|node| !starts.contains_key(node)).collect();
    if let Some(node) = absent.iter().find(|node| !waivers.lost.contains(node)) {
        return Err(format!(
            "node {node} has no report, and may have applied entry {index}"
        ));
    }
    if 2 * absent.intersection(&witness.voters).count() >= witness.voters.len() {
        return Err("a majority of the voters must report; otherwise restore a backup".into());
    }
    for Report {
        node_id, last_run, ..
    } in reports
    {
        if last_run.unknown_through >= Some(entry) && !waivers.assume_unapplied.contains(node_id) {
            return Err(format!(
                "node {node_id} may have applied entry {index}: it crashed, was killed or ran an older release while it had that entry. See \"Fatal log entries\" in docs/operating/recovery.md"
            ));
        }
    }
    starts.extend(absent.into_iter().map(|node| (node, u64::MAX)));
    let term = reports
        .iter()
        .map(|report| report.term)
        .fold(entry.term, u64::max);
    Ok(Plan {
        term: term.saturating_add(1),
        starts,
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::state::FatalEntry;

    /// Three voters, of which the first failed at entry 10.
    fn reports() -> Vec<Report> {
        let report = |node_id| Report {
            node_id,
            index: 10,
            term: 1 + node_id,
            voters: [1, 2, 3].into(),
            members: [1, 2, 3].into(),
            ..Report::default()
        };
        let mut reports = vec![report(1), report(2), report(3)];
        reports[0].last_run.fatal_entry = Some(FatalEntry {
            index: 10,
            term: 2,
            reason: String::new(),
        });
        reports
    }

    #[test]
    fn every_gap_in_the_proof_is_refused() {
        let refused = |change: fn(&mut Vec<Report>), expected: &str| {
            let mut reports = reports();
            change(&mut reports);
            let reason = decide(&reports[0], &reports, &Waivers::default()).unwrap_err();
            assert!(reason.contains(expected), "{reason}");
        };
        refused(
            |all| all[2].last_run.applied = Some(10),
            "node 3 has applied",
        );
        refused(
            |all| all[1].last_run.unknown_through = Some(Position { term: 2, index: 10 }),
            "node 2 may have applied",
        );
        refused(|all| all[0].starts_seen.extend([(3, 1)]), "node 3 is stale");
        refused(|all| all.truncate(2), "node 3 has no report");
        refused(|all| all[0].members.extend([4]), "node 4 has no report");
        refused(
            |all| all[2].later_members.extend([5]),
            "node 5 has no report",
        );
        refused(|all| all[0].last_run.fatal_entry = None, "no node exited");
        refused(|all| all[1].index = 11, "another cluster or entry");
        refused(
            |all| all[1].cluster_id.push('x'),
            "another cluster or entry",
        );
        refused(|all| all[2].node_id = 2, "two reports");
    }

    #[test]
    fn waivers_cover_neither_a_majority_nor_an_applied_entry() {
        let mut reports = reports();
        let waivers = Waivers {
            lost: vec![2, 3],
            assume_unapplied: vec![2],
        };
        reports[1].last_run.unknown_through = Some(Position { term: 3, index: 11 });
        let plan = Plan {
            term: 4,
            starts: [(1, 1), (2, 1), (3, u64::MAX)].into(),
        };
        assert_eq!(decide(&reports[0], &reports[..2], &waivers), Ok(plan));
        assert!(decide(&reports[0], &reports[..1], &waivers).is_err());
        reports[1].last_run.applied = Some(10);
        assert!(decide(&reports[0], &reports, &waivers).is_err());
    }
}
