//! Spreads reads that need no leader over the nodes, and avoids those that fail.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

/// How long after a failure, and then how often, an avoided node is probed.
const PROBE_INTERVAL: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(crate) struct Rotation(Mutex<State>);

#[derive(Default)]
struct State {
    turn: usize,
    /// When to probe each avoided address.
    avoided: HashMap<String, Instant>,
}

impl Rotation {
    /// The order in which to try the endpoints: another one first each time, and avoided ones last.
    pub(super) fn order(&self, endpoints: Vec<String>) -> Vec<String> {
        let mut state = self.state();
        state.turn = state.turn.wrapping_add(1);
        state
            .avoided
            .retain(|address, _| endpoints.contains(address));
        let (mut avoided, mut usable): (Vec<_>, Vec<_>) = endpoints
            .into_iter()
            .partition(|address| state.avoided.contains_key(address));
        for group in [&mut usable, &mut avoided] {
            let first = state.turn.checked_rem(group.len()).unwrap_or(0);
            group.rotate_left(first);
        }
        usable.append(&mut avoided);
        usable
    }

    /// The avoided addresses that the caller must probe now.
    pub(super) fn take_probes(&self) -> Vec<String> {
        let now = Instant::now();
        let mut due = Vec::new();
        for (address, probe_at) in &mut self.state().avoided {
            if *probe_at <= now {
                *probe_at = now + PROBE_INTERVAL;
                due.push(address.clone());
            }
        }
        due
    }

    pub(crate) fn attempt<'a>(&'a self, address: &'a str) -> Attempt<'a> {
        Attempt {
            rotation: self,
            address,
            is_usable: false,
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A request in flight. Dropping it counts as a failure, because that is how a caller's own timeout ends it.
pub(crate) struct Attempt<'a> {
    rotation: &'a Rotation,
    address: &'a str,
    is_usable: bool,
}

impl Attempt<'_> {
    pub(crate) fn finish(mut self, is_usable: bool) {
        self.is_usable = is_usable;
    }
}

impl Drop for Attempt<'_> {
    fn drop(&mut self) {
        let avoided = &mut self.rotation.state().avoided;
        if self.is_usable {
            avoided.remove(self.address);
        } else {
            avoided.insert(self.address.to_owned(), Instant::now() + PROBE_INTERVAL);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_silent_node_comes_last_until_it_passes_a_probe() {
        let rotation = Rotation::default();
        let order = || {
            rotation
                .order(["a", "b", "c"].map(String::from).into())
                .concat()
        };
        drop(rotation.attempt("a"));
        assert!(rotation.take_probes().is_empty());
        tokio::time::advance(PROBE_INTERVAL).await;
        assert_eq!(rotation.take_probes(), ["a"]);
        assert!(rotation.take_probes().is_empty());
        assert_eq!([order(), order()], ["cba", "bca"]);
        rotation.attempt("a").finish(true);
        assert_eq!([order(), order(), order()], ["abc", "bca", "cab"]);
    }
}
