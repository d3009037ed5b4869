//! What the harness itself writes down: the run, final reads, digests, who is ready, what broke.

use farthing_client::Transfer;

use super::Collector;
use crate::check::dumps;
use crate::check::report::Checker;
use crate::check::trace::DigestSeen;
use crate::history::{Event, Function, Lookup, Value};

impl Collector {
    /// Takes in an event that is no call.
    pub(super) fn note(&mut self, index: u32, event: Event) {
        let node = event.facts.node;
        match (event.function, event.value) {
            (Function::Run, Value::Run(run)) => self.trace.run = *run,
            (Function::FinalRead, Value::FinalRead(read)) => {
                for row in &read.accounts {
                    self.saw_account(row.id.0, row.timestamp, index);
                }
                let slots = self.exist(&read.transfers, index, event.index);
                for id in &read.refused {
                    let slot = self.trace.items.ids.slot(*id);
                    self.transfer_row(slot, &Lookup::Refused, index);
                }
                match node {
                    Some(node) => dumps::part(
                        &mut self.trace,
                        node,
                        index,
                        &read,
                        &slots,
                        &mut self.findings,
                    ),
                    None => self.harness(event.index, "a final read without a node".into()),
                }
            }
            (Function::Followed, Value::Followed(part)) => {
                self.exist(&part.transfers, index, event.index);
                self.trace.streams.take(&part, event.index);
            }
            (Function::Digest, _) => {
                let facts = event.facts;
                if let (Some(node), Some(at), Some(digest)) = (node, facts.log_index, facts.digest)
                {
                    let seen = DigestSeen {
                        node,
                        digest,
                        event: index,
                    };
                    self.trace.digests.entry(at).or_default().push(seen);
                }
            }
            (Function::Heal, _) => {
                self.trace.healed = Some((event.time, event.index));
                self.trace.ready.clear();
                self.trace.availability.heal(event.time);
            }
            (Function::Ready, _) => {
                if let Some(node) = node {
                    self.trace.ready.entry(node).or_insert(event.time);
                }
            }
            (Function::Panic, Value::Text(text)) => {
                // Without a node it is what was found at the edges, in whole sentences.
                let message = match node {
                    Some(node) => format!("node {node} ended by itself: {text}"),
                    None => text.to_string(),
                };
                self.findings.add(Checker::C12, vec![event.index], message);
            }
            (Function::Coverage, Value::Coverage(points)) => {
                self.trace.has_coverage = true;
                for (point, count) in points {
                    *self.trace.coverage.entry(point).or_default() += count;
                }
            }
            (Function::Trouble, Value::Text(text)) => self.harness(event.index, text),
            (Function::Leader, _) => {}
            (function, _) => {
                let message = format!("a {} event that says nothing", function.name());
                self.harness(event.index, message);
            }
        }
    }

    /// These transfers were seen to exist. Returns their slots.
    fn exist(&mut self, transfers: &[Transfer], index: u32, event: u64) -> Vec<u32> {
        let ids = transfers.iter().map(|row| row.id.0);
        let found = self.trace.items.ids.find_all(ids);
        let mut slots = Vec::with_capacity(found.len());
        for (row, slot) in transfers.iter().zip(found) {
            let slot = slot.unwrap_or_else(|| {
                let id = row.id.0;
                let message = format!("transfer {id:x} exists and nobody ever asked for it");
                self.findings.add(Checker::C3, vec![event], message);
                self.trace.items.ids.slot(id)
            });
            self.transfer_row(slot, &Lookup::Found(*row), index);
            slots.push(slot);
        }
        slots
    }
}
