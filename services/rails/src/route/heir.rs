//! A router that goes on with what another has learned.

use super::{Router, State};
use crate::registry::Registry;

impl Router {
    /// Goes on with what another has learned, before anything is sent; its draws stay its own.
    pub fn take_over(&mut self, learned: State) {
        let state = State {
            seed: self.seed,
            ..learned
        };
        let rails = self.rails.iter().map(|(_, rail, _)| rail.clone()).collect();
        // Registry and configuration were checked when this one was made.
        if let Ok(router) = Self::restore(&Registry { rails }, self.config.clone(), state) {
            *self = Router {
                preference: self.preference,
                ..router
            };
        }
    }
}
