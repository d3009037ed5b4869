//! Several lists walked together: what is in all of them.

use farthing_ledger::Order;
use farthing_ledger::billing::LEGS_MAX;

use super::list::{List, UNKNOWN};
use super::union::Union;
use super::{Span, before};
use crate::error::Error;
use crate::reader::Reader;
use crate::rows::postings::Posting;
use crate::window::ListKey;

/// One condition of a walk.
pub(super) enum Source<'a> {
    One(Box<List<'a>>),
    Any(Box<Union<'a>>),
    /// The sequences at which a transaction with a leg in the union could have its event. Another source must locate the event.
    BeforeAny(Box<Union<'a>>),
}

impl<'a> Source<'a> {
    pub(super) fn any(reader: &'a Reader, keys: impl IntoIterator<Item = ListKey>) -> Self {
        Self::Any(Box::new(Union::new(reader, keys)))
    }

    fn seek(&mut self, order: Order, from: u64) -> Result<Option<Posting>, Error> {
        const REACH: u64 = LEGS_MAX as u64;
        Ok(match (self, order) {
            (Self::One(list), _) => list.seek(order, from)?,
            (Self::Any(union), _) => union.seek(order, from)?,
            (Self::BeforeAny(union), Order::Forward) => {
                union.seek(order, from + 1)?.map(|leg| Posting {
                    sequence: from.max(leg.sequence.saturating_sub(REACH)),
                    ..leg
                })
            }
            (Self::BeforeAny(union), Order::Reversed) => {
                union.seek(order, from + REACH)?.map(|leg| Posting {
                    sequence: from.min(leg.sequence - 1),
                    ..leg
                })
            }
        })
    }
}

/// See the module.
pub(super) struct Walk<'a> {
    lists: Vec<Source<'a>>,
    order: Order,
    /// What is still to be walked.
    span: Span,
    /// Jumps so far.
    pub(super) jumps: u64,
    /// Whether it goes back in time from a retained change.
    pub(super) begins_retained: bool,
}

impl<'a> Walk<'a> {
    /// A walk over `keys`. Without any, it needs [`Walk::and`].
    pub(super) fn open(
        reader: &'a Reader,
        keys: &[ListKey],
        order: Order,
        span: Span,
    ) -> Result<Self, Error> {
        let lists = keys
            .iter()
            .map(|&key| List::open(reader, key).map(|list| Source::One(Box::new(list))));
        Ok(Self {
            lists: lists.collect::<Result<_, _>>()?,
            order,
            span,
            jumps: 0,
            begins_retained: order == Order::Reversed && span.high > reader.pruned_sequence(),
        })
    }

    /// Says that pruning leaves its lists whole.
    pub(super) fn unpruned(mut self) -> Self {
        for source in &mut self.lists {
            if let Source::One(list) = source {
                list.floor = 0;
            }
        }
        self
    }

    /// Adds a condition. It goes first, because a step returns the posting of the last.
    pub(super) fn and(mut self, source: Option<Source<'a>>) -> Self {
        self.lists.splice(..0, source);
        self
    }

    /// The next change that is in every list; `None` at the end. Gives up after `jumps_max` jumps, with the place up to
    /// which nothing was.
    pub(super) fn next(&mut self, jumps_max: u64) -> Result<Step, Error> {
        let end = self.jumps.saturating_add(jumps_max);
        'search: while !self.span.is_empty() {
            let from = self.span.begin(self.order);
            let (mut common, mut is_known) = (None, false);
            for list in &mut self.lists {
                self.jumps += 1;
                let found =
                    list.seek(self.order, common.map_or(from, |it: Posting| it.sequence))?;
                let Some(found) = found.filter(|it| self.span.holds(it.sequence)) else {
                    self.span = Span { low: 1, high: 0 };
                    return Ok(Step::End);
                };
                if common.is_some_and(|common: Posting| common.sequence != found.sequence) {
                    // Everything before it is not in this list.
                    self.span = self.span.from(self.order, found.sequence);
                    if self.jumps >= end {
                        return Ok(Step::Weary);
                    }
                    continue 'search;
                }
                is_known |= found.side & UNKNOWN == 0 && !matches!(list, Source::BeforeAny(_));
                common = Some(found);
            }
            let Some(common) = common else {
                return Ok(Step::End);
            };
            if !is_known {
                self.span = self.span.from(self.order, common.sequence);
                return Ok(Step::Archived(common.sequence));
            }
            self.span = self.span.past(self.order, common.sequence);
            return Ok(Step::Found(common));
        }
        Ok(Step::End)
    }

    /// The next change, however far it is. It fails if that may be archived.
    pub(super) fn next_posting(&mut self) -> Result<Option<Posting>, Error> {
        match self.next(u64::MAX)? {
            Step::Found(posting) => Ok(Some(posting)),
            Step::Archived(sequence) => Err(Error::Archived(sequence)),
            Step::Weary | Step::End => Ok(None),
        }
    }

    /// The last sequence that was passed, when there is more to walk.
    pub(super) fn passed(&self) -> Option<u64> {
        let begin = self.span.begin(self.order);
        (!self.span.is_empty()).then(|| before(self.order, begin))
    }
}

/// What a step of a walk came to.
pub(super) enum Step {
    /// A change that is in every list.
    Found(Posting),
    /// Nothing yet after many jumps.
    Weary,
    /// There is nothing more.
    End,
    /// The change with this sequence is next and was pruned, if it is one of the walk at all.
    Archived(u64),
}
