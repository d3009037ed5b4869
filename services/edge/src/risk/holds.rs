//! The scored holds whose cost the scorer has yet to learn. They are only in memory.

use std::collections::{HashMap, VecDeque};

use farthing_ledger::{NS_PER_S, TransferId};
use farthing_risk::Context;

const HOLDS_MAX: usize = 500_000;
const AGE_MAX_NS: u64 = 86_400 * NS_PER_S;

#[derive(Default)]
pub(crate) struct OpenHolds {
    contexts: HashMap<TransferId, Context>,
    /// When each was added, oldest first. It includes some that have ended.
    order: VecDeque<(u64, TransferId)>,
    /// None of them ended at or before this event. `None` while there are none.
    pub(crate) cursor: Option<u64>,
}

impl OpenHolds {
    /// The hold was open at the event `cursor`.
    pub(crate) fn add(&mut self, id: TransferId, context: Context, cursor: u64, now_ns: u64) {
        self.cursor.get_or_insert(cursor);
        self.contexts.insert(id, context);
        self.order.push_back((now_ns, id));
        self.trim(now_ns);
    }

    pub(crate) fn end(&mut self, id: TransferId) -> Option<Context> {
        self.contexts.remove(&id)
    }

    /// Forgets the holds that have ended, are too old, or are too many.
    pub(crate) fn trim(&mut self, now_ns: u64) {
        while let Some(&(added_ns, id)) = self.order.front()
            && (self.order.len() > HOLDS_MAX
                || now_ns.saturating_sub(added_ns) > AGE_MAX_NS
                || !self.contexts.contains_key(&id))
        {
            self.order.pop_front();
            self.contexts.remove(&id);
        }
        self.cursor.take_if(|_| self.order.is_empty());
    }
}
