//! Which transfers match.

use std::ops::ControlFlow;

use farthing_ledger::{Order, Transfer, TransferFilter, TransferRow};

use super::filter;
use super::scan::Scan;
use super::walk::{Source, Step, Walk};
use super::{Effort, Mark, Page, Paging, Scope, Span, before};
use crate::error::Error;
use crate::reader::{Change, Reader};
use crate::rows::postings::Posting;
use crate::window::ListKey;

/// Places that are gathered before their rows are read together.
const TOGETHER: usize = 256;
/// Jumps between looks at the clock.
const JUMPS: u64 = 1024;

impl Reader {
    /// The transfers that match a filter and that the caller `sees`, a page of them. What it may not see is passed over here and not
    /// taken out of the page later: the page's token would tell that there is something, and when it happened.
    /// The caller sees only transfers with an account in each of `scopes`.
    pub fn transfers_within(
        &self,
        filter: &TransferFilter,
        scopes: &[Scope],
        paging: &Paging,
        sees: impl Fn(&Transfer) -> bool,
    ) -> Result<Page<TransferRow>, Error> {
        let matches = |transfer: &Transfer| filter.matches(transfer) && sees(transfer);
        let span = self.transfer_span(filter.timestamp_min, filter.timestamp_max)?;
        let keys = filter::of_transfers(filter);
        let scopes = if filter.account_id.is_some() {
            &[]
        } else {
            scopes
        };
        self.within(scopes, paging, |paging, own| {
            let span = span.behind(paging);
            if span.is_empty() {
                return Ok(Page::empty());
            }
            if keys.is_empty() && own.is_none() {
                return self.scan_transfers(matches, paging, span);
            }
            let histories = own.map(|own| {
                Source::any(
                    self,
                    own.iter().map(|account| ListKey::History(account.id.0)),
                )
            });
            let walk = Walk::open(self, &keys, paging.order, span)?.and(histories);
            self.walk_changes(walk, paging, |change| {
                ControlFlow::Continue(match change {
                    Change::Transfer(row) if matches(&row.transfer) => Some(row),
                    _ => None,
                })
            })
        })
    }

    /// A page of what `keep` makes of the changes on a walk; it ends before a change at which `keep` breaks off.
    pub(super) fn walk_changes<T>(
        &self,
        mut walk: Walk<'_>,
        paging: &Paging,
        mut keep: impl FnMut(Change) -> ControlFlow<(), Option<T>>,
    ) -> Result<Page<T>, Error> {
        let mut effort = Effort::new(paging);
        let mut rows = vec![];
        loop {
            let mut places: Vec<Posting> = vec![];
            let together = TOGETHER.min(paging.limit - rows.len());
            let jumps = walk.jumps;
            let (mut at_end, mut archived) = (false, None);
            while places.len() < together && walk.jumps - jumps < JUMPS {
                match walk.next(JUMPS)? {
                    Step::Found(posting) => places.push(posting),
                    Step::Weary => break,
                    Step::Archived(sequence) => {
                        archived = Some(sequence);
                        break;
                    }
                    Step::End => {
                        at_end = true;
                        break;
                    }
                }
            }
            for change in self.changes_at(&places)? {
                let sequence = change.sequence();
                match keep(change) {
                    ControlFlow::Continue(row) => rows.extend(row),
                    ControlFlow::Break(()) => {
                        let next = Some(Mark::at(before(paging.order, sequence)));
                        return Ok(Page { rows, next });
                    }
                }
            }
            if at_end {
                return Ok(Page { rows, next: None });
            }
            // The retained rows come first, and the next page fails.
            if let Some(sequence) = archived.filter(|_| rows.is_empty() && !walk.begins_retained) {
                return Err(Error::Archived(sequence));
            }
            if archived.is_some() || effort.spent(walk.jumps - jumps) || rows.len() >= paging.limit
            {
                let next = walk.passed().map(Mark::at);
                return Ok(Page { rows, next });
            }
        }
    }

    pub(super) fn scan_transfers(
        &self,
        matches: impl Fn(&Transfer) -> bool,
        paging: &Paging,
        span: Span,
    ) -> Result<Page<TransferRow>, Error> {
        let mut effort = Effort::new(paging);
        let (pruned, first) = (self.pruned_sequence(), self.pruned().first_transfer.0);
        let needs_archive = first != 0 && span.low.max(first) <= span.high.min(pruned);
        if needs_archive && (paging.order == Order::Forward || span.high <= pruned) {
            return Err(Error::Archived(span.begin(paging.order).max(first)));
        }
        let mut scan = Scan::open(
            self,
            paging.order,
            Span {
                low: span.low.max(pruned + 1),
                ..span
            },
        )?;
        let rest = needs_archive.then_some(Mark::at(pruned + 1));
        let mut rows = vec![];
        while let Some(block) = scan.next_rows()? {
            let count = block.len() as u64;
            for row in block {
                let sequence = row.sequence;
                if matches(&row.transfer) {
                    rows.push(row);
                    if rows.len() >= paging.limit {
                        let next = (!span.past(paging.order, sequence).is_empty())
                            .then_some(Mark::at(sequence));
                        return Ok(Page { rows, next });
                    }
                }
            }
            if effort.spent(count) {
                let next = scan.passed().map(Mark::at).or(rest);
                return Ok(Page { rows, next });
            }
        }
        Ok(Page { rows, next: rest })
    }
}
