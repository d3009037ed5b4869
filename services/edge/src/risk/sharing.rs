//! Applies marks, and with them the rows of other scorers, to the live baselines.

use std::collections::VecDeque;

use farthing_risk::Baselines;

use super::{Risk, Untold};
use crate::scorer::{Progress, Step};

impl Risk {
    pub(crate) fn baselines(&self) -> &Baselines {
        &self.baselines
    }

    /// Applies a step unless the baselines include it, and queues its mark for the ledger.
    pub(crate) fn apply(&mut self, step: &Step) {
        if step.mark.sequence > self.learned {
            step.teach(&mut self.baselines, self.time);
            self.learned = step.mark.sequence;
        }
        self.untold.push_back(Untold::Mark(step.mark));
    }

    pub(crate) fn restore_sharing(&mut self, progress: Progress, steps: VecDeque<Step>) {
        self.progress.merge(&progress);
        self.unrestored = steps;
    }

    /// Applies the stored marks before this sequence.
    pub(crate) fn restore_marks(&mut self, before: u64) {
        while self
            .unrestored
            .front()
            .is_some_and(|step| step.mark.sequence < before)
            && let Some(step) = self.unrestored.pop_front()
        {
            self.apply(&step);
        }
    }
}
