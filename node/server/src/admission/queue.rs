//! Requests that wait for an entry, in one line for each principal. The lines take turns, so that whoever sends much waits for
//! itself.

use std::collections::{HashMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::Notify;

use super::Waiting;

/// A turn ends when it has taken so many bytes.
const TURN_BYTES: usize = 64 << 10;

#[derive(Default)]
struct Lines {
    by: HashMap<Arc<str>, VecDeque<Waiting>>,
    /// Who has something waiting; the first has the turn.
    turns: VecDeque<Arc<str>>,
    /// Bytes that the turn has taken.
    taken: usize,
    count: usize,
    closed: bool,
}

struct Shared {
    lines: Mutex<Lines>,
    arrived: Notify,
    count_max: usize,
}

impl Shared {
    /// Nothing that can panic runs while it is held.
    fn lock(&self) -> MutexGuard<'_, Lines> {
        self.lines.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The end where requests come in. The queue closes with the last clone.
#[derive(Clone)]
pub(super) struct Sender(Arc<Open>);

struct Open(Arc<Shared>);

impl Drop for Open {
    fn drop(&mut self) {
        self.0.lock().closed = true;
        self.0.arrived.notify_one();
    }
}

/// The end where entries are made.
pub(super) struct Receiver(Arc<Shared>);

/// A queue of at most `count_max` requests.
pub(super) fn channel(count_max: usize) -> (Sender, Receiver) {
    let shared = Arc::new(Shared {
        lines: Mutex::default(),
        arrived: Notify::new(),
        count_max,
    });
    (
        Sender(Arc::new(Open(Arc::clone(&shared)))),
        Receiver(shared),
    )
}

impl Sender {
    /// Puts a request at the end of its line; false when there are as many as may be.
    pub(super) fn send(&self, waiting: Waiting) -> bool {
        let shared = &self.0.0;
        let mut lines = shared.lock();
        if lines.count >= shared.count_max {
            return false;
        }
        lines.count += 1;
        let who = Arc::clone(waiting.admitted.permit.client());
        let line = lines.by.entry(Arc::clone(&who)).or_default();
        let is_new = line.is_empty();
        line.push_back(waiting);
        if is_new {
            lines.turns.push_back(who);
        }
        drop(lines);
        shared.arrived.notify_one();
        true
    }

    /// Requests that wait.
    pub(super) fn count(&self) -> usize {
        self.0.0.lock().count
    }
}

impl Receiver {
    /// The next request, if one waits.
    pub(super) fn try_recv(&mut self) -> Option<Waiting> {
        let mut lines = self.0.lock();
        let lines = &mut *lines;
        let who = lines.turns.front()?;
        let line = lines.by.get_mut(who)?;
        let next = line.pop_front()?;
        lines.count -= 1;
        lines.taken += next.request.len();
        let is_empty = line.is_empty();
        if is_empty || lines.taken >= TURN_BYTES {
            lines.taken = 0;
            let who = lines.turns.pop_front()?;
            if is_empty {
                lines.by.remove(&who);
            } else {
                lines.turns.push_back(who);
            }
        }
        Some(next)
    }

    /// The first request of a line that has at most `bytes_max`, whoever has the turn.
    pub(super) fn try_recv_small(&mut self, bytes_max: usize) -> Option<Waiting> {
        let mut lines = self.0.lock();
        let lines = &mut *lines;
        let is_small = |who| {
            let first = lines.by.get(who).and_then(VecDeque::front);
            first.is_some_and(|first| first.request.len() <= bytes_max)
        };
        let at = lines.turns.iter().position(is_small)?;
        let who = lines.turns.remove(at)?;
        if at == 0 {
            lines.taken = 0;
        }
        let line = lines.by.get_mut(&who)?;
        let next = line.pop_front()?;
        lines.count -= 1;
        if line.is_empty() {
            lines.by.remove(&who);
        } else {
            lines.turns.push_back(who);
        }
        Some(next)
    }

    /// The next request; `None` when none will come any more.
    pub(super) async fn recv(&mut self) -> Option<Waiting> {
        loop {
            if let Some(next) = self.try_recv() {
                return Some(next);
            }
            if self.0.lock().closed {
                return None;
            }
            // A notification that came before this is kept, so that none is missed.
            self.0.arrived.notified().await;
        }
    }
}
