//! What may defer, by what was seen in the last second. It knows no clock and no system.

use std::collections::VecDeque;
use std::time::Duration;

/// Between two looks.
pub(super) const LOOK: Duration = Duration::from_millis(50);
/// Looks in a second.
const LOOKS: usize = 20;
/// What was committed so many looks ago must be applied, and what was applied then must be in the tree.
const LAG_LOOKS: usize = 4;
/// A machine has time to spare when so much of it is idle.
const SPARE_PERCENT: u64 = 10;
/// A node without a vote works for at least so much of a second on a machine without time to spare, in ticks of 10 ms.
const LEARNER_TICKS_MIN: u64 = 20;
/// When it had less, so many looks pass before it tries again.
const LEARNER_BACK_LOOKS: usize = 3 * LOOKS;

/// Which threads get a processor only when nobody else wants it.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub(super) enum Deferred {
    #[default]
    Nothing,
    /// Runs, merging, the tree, checks.
    Upkeep,
    /// Applying too: no payment waits for a follower's, and nobody reads here.
    UpkeepAndApply,
}

/// A node and its machine at one moment. Counts only rise.
#[derive(Clone, Copy, Default, Debug)]
pub(super) struct Look {
    /// It neither leads nor stands for election.
    pub(super) follows: bool,
    pub(super) votes: bool,
    /// Log indexes.
    pub(super) committed: u64,
    pub(super) applied: u64,
    /// Sequences: the last change, and the last one in the tree.
    pub(super) sequence: u64,
    pub(super) hashed: u64,
    /// Sealed windows whose run is not committed.
    pub(super) unwritten: usize,
    /// Times that somebody wanted an entry to be applied here.
    pub(super) asked: u64,
    /// Of all processors of the machine.
    pub(super) idle_ticks: u64,
    pub(super) all_ticks: u64,
    /// Of the threads that may defer.
    pub(super) worked_ticks: u64,
}

/// See the module.
#[derive(Default, Debug)]
pub(super) struct Rule {
    /// Since the work last had to be brought back, and of the last second; oldest first.
    looks: VecDeque<Look>,
    deferred: Deferred,
    /// Looks since anything deferred.
    back_looks: usize,
}

impl Rule {
    /// What defers until the next look.
    pub(super) fn after(&mut self, now: Look) -> Deferred {
        self.looks.push_back(now);
        self.back_looks = match self.deferred {
            Deferred::Nothing => self.back_looks + 1,
            _ => 0,
        };
        if self.looks.len() <= LOOKS {
            return self.deferred;
        }
        let lately = self.looks[LOOKS - LAG_LOOKS];
        let then = self.looks.pop_front().unwrap_or(now);
        let since = |count: fn(&Look) -> u64| count(&now).saturating_sub(count(&then));
        let has_spare = 100 * since(|it| it.idle_ticks) > SPARE_PERCENT * since(|it| it.all_ticks);
        let keeps_up = if now.votes {
            // Without entries nothing would show that a merge starves, perhaps with a lock that a reader needs.
            now.applied > then.applied
                && now.applied >= lately.committed
                && now.hashed >= lately.sequence
                && now.unwritten < 2
        } else {
            // It is behind by its nature.
            has_spare || since(|it| it.worked_ticks) >= LEARNER_TICKS_MIN
        };
        // The work itself may take all that is spare: once it is deferred, and always that of a node without a vote.
        let tries_again = !now.votes && self.back_looks >= LEARNER_BACK_LOOKS;
        let defers = keeps_up && (has_spare || tries_again || self.deferred != Deferred::Nothing);
        if !defers && self.deferred != Deferred::Nothing {
            self.looks.clear();
        }
        self.deferred = match defers {
            false => Deferred::Nothing,
            true if now.follows && now.asked == then.asked => Deferred::UpkeepAndApply,
            true => Deferred::Upkeep,
        };
        self.deferred
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A follower under load on a machine that is half idle.
    struct Node {
        rule: Rule,
        look: Look,
    }

    fn usual(look: &mut Look) {
        look.committed += 5;
        look.applied = look.committed - 1;
        look.sequence = 100 * look.applied;
        look.hashed = look.sequence - 100;
        look.all_ticks += 10;
        look.idle_ticks += 5;
    }

    fn on_a_full_machine(look: &mut Look) {
        usual(look);
        look.idle_ticks -= 5;
    }

    impl Node {
        fn new(votes: bool) -> Self {
            let look = Look {
                follows: true,
                votes,
                ..Look::default()
            };
            let mut node = Self {
                rule: Rule::default(),
                look,
            };
            assert_eq!(node.until(Deferred::UpkeepAndApply, usual), Some(LOOKS + 1));
            node
        }

        /// After how many looks that is deferred; `None` if not in ten seconds.
        fn until(&mut self, deferred: Deferred, change: impl Fn(&mut Look)) -> Option<usize> {
            (1..=10 * LOOKS).find(|_| {
                change(&mut self.look);
                self.rule.after(self.look) == deferred
            })
        }
    }

    #[test]
    fn work_that_falls_behind_is_back_within_a_quarter_of_a_second_and_stays_for_a_whole_one() {
        let unapplied = |look: &mut Look| look.committed += 5;
        let unhashed = |look: &mut Look| {
            let hashed = look.hashed;
            usual(look);
            look.hashed = hashed;
        };
        let unwritten = |look: &mut Look| look.unwritten = 2;
        for behind in [unapplied, unhashed, unwritten] {
            let mut node = Node::new(true);
            let looks = node.until(Deferred::Nothing, behind);
            assert!(looks.is_some_and(|looks| looks <= 5), "{looks:?}");
            node.look.unwritten = 1;
            assert_eq!(node.until(Deferred::UpkeepAndApply, usual), Some(LOOKS + 1));
        }
    }

    #[test]
    fn on_a_full_machine_it_goes_on_while_it_keeps_up_and_does_not_begin() {
        let mut node = Node::new(true);
        assert_eq!(node.until(Deferred::Nothing, on_a_full_machine), None);
        assert!(
            node.until(Deferred::Nothing, |_| {}).is_some(),
            "no entries"
        );
        assert_eq!(
            node.until(Deferred::UpkeepAndApply, on_a_full_machine),
            None
        );
    }

    #[test]
    fn applying_is_back_at_the_next_look_for_a_leader_and_for_a_reader() {
        let mut node = Node::new(true);
        node.look.asked += 1;
        assert_eq!(node.until(Deferred::Upkeep, usual), Some(1));
        assert_eq!(node.until(Deferred::UpkeepAndApply, usual), Some(LOOKS));
        node.look.follows = false;
        assert_eq!(node.until(Deferred::Upkeep, usual), Some(1));
        assert_eq!(node.until(Deferred::UpkeepAndApply, usual), None);
    }

    #[test]
    fn a_node_without_a_vote_may_be_behind_but_not_starve() {
        let mut node = Node::new(false);
        let starves = |look: &mut Look| {
            look.committed += 5;
            look.all_ticks += 10;
        };
        let works = |look: &mut Look| {
            starves(look);
            look.worked_ticks += 2;
        };
        assert_eq!(node.until(Deferred::Nothing, works), None);
        let looks = node.until(Deferred::Nothing, starves);
        assert!(looks.is_some_and(|looks| looks <= LOOKS), "{looks:?}");
        // It may be its own work that fills the machine.
        let looks = node.until(Deferred::UpkeepAndApply, works);
        assert_eq!(looks, Some(LEARNER_BACK_LOOKS));
    }
}
