//! The balances and times at the two ends of a statement.

use super::{Balance, Control, Statement};
use crate::amount::Net;
use crate::time::Span;

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Ends {
    pub(crate) opening: Option<Net>,
    pub(crate) closing: Option<Net>,
}

impl Statement {
    pub(crate) fn with_table_facts(
        self,
        table_ends: Ends,
        controls: Vec<Control>,
        skipped_span: Option<Span>,
    ) -> Self {
        Self {
            controls,
            table_ends,
            skipped_span,
            ..self
        }
    }

    /// From the first to the last table row that was skipped for its status or as a closing balance. The file covers these times too.
    #[must_use]
    pub const fn skipped_span(&self) -> Option<Span> {
        self.skipped_span
    }

    /// The closing balance includes pending entries that were read, because they are matched like booked ones.
    pub(crate) fn ends(&self) -> Ends {
        let net = |balance: Balance| Net::of(balance.direction, balance.amount);
        // A section in a skipped currency has neither balances nor entries.
        let sections = || {
            self.sections.iter().filter(|section| {
                section.opening.or(section.closing).is_some() || section.all != Default::default()
            })
        };
        let first = sections()
            .min_by_key(|section| section.period.map(|span| (span.last_ns, span.first_ns)));
        let last = sections()
            .max_by_key(|section| section.period.map(|span| (span.last_ns, span.first_ns)));
        let Some((first, last)) = first.zip(last) else {
            return self.table_ends;
        };
        let pending = sections().fold(Net::new(self.debits, self.credits), |rest, section| {
            rest.minus(Net::new(section.booked.debits, section.booked.credits))
        });
        Ends {
            opening: first.opening.map(net),
            closing: last.closing.map(|closing| net(closing).plus(pending)),
        }
    }

    /// Whether it states an opening or closing balance for [`Report::compare_balances`](crate::Report::compare_balances).
    #[must_use]
    pub fn has_balances(&self) -> bool {
        let ends = self.ends();
        ends.opening.or(ends.closing).is_some()
    }
}
