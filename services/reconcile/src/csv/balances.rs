//! Checks a table's running balance and balance rows against its amounts. Rows may be oldest or newest first.

use crate::amount::Net;
use crate::statement::{Control, Ends};
use crate::time::Span;

/// Breaks in the running balance that are reported.
const BREAKS_MAX: usize = 100;

/// Which balance a row states.
#[derive(Clone, Copy, Debug)]
pub(super) enum End {
    Opening,
    Closing,
    /// One with an unknown description. It is checked as part of the running balance.
    Interim,
}

#[derive(Clone, Copy)]
struct Stated {
    line: u64,
    balance: Net,
}

/// The running balance in one order of the rows. Each row implies the balance above the first row, and all must agree.
#[derive(Default)]
struct Chain {
    first_implied: Option<Net>,
    last_implied: Option<Net>,
    break_count: u64,
    /// Each with the balance that was expected.
    breaks: Vec<(Stated, Net)>,
}

impl Chain {
    /// `change` leads from the balance above the first row to this one.
    fn push(&mut self, stated: Stated, change: Net) {
        let implied = stated.balance.minus(change);
        self.first_implied.get_or_insert(implied);
        if let Some(previous) = self.last_implied.replace(implied)
            && previous != implied
        {
            self.break_count += 1;
            if self.breaks.len() < BREAKS_MAX {
                self.breaks.push((stated, previous.plus(change)));
            }
        }
    }
}

pub(super) struct Balances {
    total: Net,
    oldest_first: Chain,
    newest_first: Chain,
    first_span: Option<Span>,
    dates_descend: bool,
    /// Entries that count as money although the bank's balance leaves them out.
    pending: Net,
    /// Opening and closing rows. The reader limits their number.
    rows: [Vec<Stated>; 2],
}

impl Balances {
    pub(super) fn new() -> Self {
        Self {
            total: Net::ZERO,
            oldest_first: Chain::default(),
            newest_first: Chain::default(),
            first_span: None,
            dates_descend: false,
            pending: Net::ZERO,
            rows: Default::default(),
        }
    }

    pub(super) fn push_entry(&mut self, line: u64, span: Span, change: Net, balance: Option<Net>) {
        self.dates_descend = span < *self.first_span.get_or_insert(span);
        if let Some(balance) = balance {
            self.push_running(Stated { line, balance }, change);
        }
        self.total = self.total.plus(change);
    }

    pub(super) fn push_pending(&mut self, change: Net) {
        self.pending = self.pending.plus(change);
    }

    pub(super) fn push_row(&mut self, line: u64, end: End, balance: Net) {
        let stated = Stated { line, balance };
        match end {
            End::Interim => self.push_running(stated, Net::ZERO),
            End::Opening | End::Closing => self.rows[end as usize].push(stated),
        }
    }

    fn push_running(&mut self, stated: Stated, change: Net) {
        self.oldest_first.push(stated, self.total.plus(change));
        self.newest_first.push(stated, Net::ZERO.minus(self.total));
    }

    /// How often the running balance does not follow from the amounts.
    pub(super) fn break_count(&self) -> u64 {
        self.oldest_first
            .break_count
            .min(self.newest_first.break_count)
    }

    pub(super) fn finish(self, scale: u8) -> (Ends, Vec<Control>) {
        let control = |kind, stated: Stated, found: Net| {
            Control::new(
                kind,
                stated.line,
                stated.balance.text(scale),
                found.text(scale),
            )
        };
        let order = self
            .newest_first
            .break_count
            .cmp(&self.oldest_first.break_count);
        let (chain, mut opening, mut closing);
        if order.is_lt() || (order.is_eq() && self.dates_descend) {
            chain = self.newest_first;
            opening = chain.last_implied.map(|top| top.minus(self.total));
            closing = chain.first_implied;
        } else {
            chain = self.oldest_first;
            opening = chain.first_implied;
            closing = chain.last_implied.map(|top| top.plus(self.total));
        }
        let mut controls: Vec<_> = chain
            .breaks
            .into_iter()
            .map(|(stated, found)| control("running_balance", stated, found))
            .collect();
        // Several rows of one kind belong to pages or days, not to the whole file.
        if let [stated] = self.rows[End::Opening as usize][..] {
            controls.extend(
                opening
                    .replace(stated.balance)
                    .map(|found| control("opening_balance", stated, found)),
            );
        }
        if let [stated] = self.rows[End::Closing as usize][..] {
            let found = closing
                .replace(stated.balance)
                .or(opening.map(|opening| opening.plus(self.total)));
            controls.extend(found.map(|found| control("closing_balance", stated, found)));
        }
        let closing = closing.map(|closing| closing.plus(self.pending));
        (Ends { opening, closing }, controls)
    }
}
