//! Joins items that are the same money without sharing a reference: funding and its credit, a Nacha return and its entry, or one
//! entry in two formats. It moves no money, and leaves the sum of the items' differences unchanged.

use std::collections::{BTreeMap, BTreeSet};

use super::duplicates::explained_key;
use super::{Cash, Day, Flow, Item, Kind, STATED, TRANSIT_DAYS, day_of};
use crate::workflow::state::is_zero;

/// The items that one entry can settle in one chain.
const GROUP_MAX: usize = 2_500;

/// Items, each with the amount that a view lacks.
type Group = Vec<(u128, i128)>;

impl Item {
    /// An entry that nothing in the ledger accounts for.
    pub(crate) fn is_unexplained(&self) -> bool {
        matches!(self.kind, Kind::Entry | Kind::Fee)
            && self.booked.net() == 0
            && self.reported().net() != 0
    }

    /// Whether it may undo an entry of the opposite amount with this text and reference.
    pub(crate) fn may_reverse(&self, text: &str, reference: &str) -> bool {
        self.is_return
            && (self.text.contains(text) && !text.is_empty()
                || self.text.is_empty()
                || self.reference == reference)
    }

    fn reverses(&self, other: &Self) -> bool {
        self.may_reverse(&other.text, &other.reference) || (self.is_return && self.wallet != 0)
    }

    /// `complete_until` is the day up to which no statement is missing.
    fn may_be(&self, other: &Self, complete_until: Day) -> bool {
        let same_wallet = self.wallet == 0 || self.wallet == other.wallet;
        // A statement may date an entry later than its notification does, but not earlier.
        let follows_statement = other.views.contains_key(STATED)
            && !self.views.contains_key(STATED)
            && self.day() > other.day();
        match other.kind {
            Kind::Entry | Kind::Fee => {
                (same_wallet || other.wallet == 0)
                    && !follows_statement
                    && (self.is_return == other.is_return || self.wallet == other.wallet)
                    && self.day().abs_diff(other.day())
                        <= if other.day() <= complete_until {
                            TRANSIT_DAYS
                        } else {
                            0
                        }
            }
            Kind::Transfer => same_wallet,
            // A move that was never sent has nothing to reverse. The credit that it took by amount is another move's.
            Kind::Move
                if other.is_guessed
                    && other.parts.is_empty()
                    && self.reported().net() < 0
                    && !self.is_return =>
            {
                false
            }
            Kind::Move => {
                self.kind == Kind::Entry
                    && self.wallet == 0
                    && other.had_started(self.day())
                    && other.serial <= self.serial
                    && !(self.is_return && self.reported().net() > 0)
            }
            Kind::Order | Kind::Payout if self.kind != Kind::Entry => false,
            // The reversal of a credit pays no payout.
            Kind::Order | Kind::Payout if self.reported().net() < 0 => {
                // Another format has dated the payout's debit. Only if that day's statement lacks it can it come later.
                let is_dated = other.reported().debit > 0 && other.reported().credit == 0;
                let is_other_day =
                    other.bank_day != self.day() && other.bank_day > complete_until.min(self.day());
                self.wallet == 0
                    && !self.is_return
                    && !(is_dated && (is_other_day || follows_statement))
            }
            // Somebody else's money must not hide what the bank owes. An operator may have cleared the credit as already booked.
            Kind::Order | Kind::Payout => self.is_return || !is_zero(&self.booked),
            Kind::File | Kind::Gap | Kind::Accrual | Kind::Opening => false,
        }
    }
}

impl Cash<'_> {
    /// Makes one pass. With `is_bounded`, it stops when the chain is full.
    pub(crate) fn offset(&mut self, is_bounded: bool) {
        let has_room = |cash: &Self| !(is_bounded && cash.is_full());
        self.attribute_payouts(has_room);
        let unexplained = self.open_items().filter(|(_, item)| item.is_unexplained());
        let views: BTreeSet<_> = unexplained
            .flat_map(|(_, item)| item.views.keys().cloned())
            .collect();
        for view in [STATED].into_iter().chain(views.iter().map(String::as_str)) {
            self.explain(view, has_room);
        }
        self.reassign_arrivals(has_room);
        self.cancel_pairs(has_room);
        self.settle_opening(has_room);
        let day = self.head.statements.day;
        let lapsed = self
            .items
            .iter()
            .filter(|(_, item)| item.slot.is_some() && !item.is_open(day));
        for id in Vec::from_iter(lapsed.map(|(id, _)| *id)) {
            if has_room(self) {
                self.edit(id);
            }
        }
    }

    /// Moves both sides of one item into another.
    pub(crate) fn merge(&mut self, from: u128, into: u128) {
        let source = self.edit(from);
        let (views, booked, before) = (
            std::mem::take(&mut source.views),
            std::mem::take(&mut source.booked),
            std::mem::take(&mut source.before),
        );
        let target = self.edit(into);
        target.booked += booked;
        target.before += before;
        for (view, flow) in views {
            *target.views.entry(view).or_default() += flow;
        }
    }

    /// Gives what was booked without an order to the order that the bank reports for that payout.
    fn attribute_payouts(&mut self, has_room: impl Fn(&Self) -> bool) {
        for id in
            self.select(|item| item.kind == Kind::Order && item.payout != 0 && !item.is_rejected)
        {
            let order = &self.items[&id];
            let from = self.id("payout", order.payout);
            let Some(payout) = self.items.get(&from) else {
                continue;
            };
            let moved = payout
                .booked
                .beyond(payout.reported())
                .min(order.reported().beyond(order.booked));
            if !is_zero(&moved) && has_room(self) {
                self.edit(from).booked = payout.booked.beyond(moved);
                self.edit(id).booked += moved;
            }
        }
    }

    /// What a view lacks, by amount: single items first, then files and batches, then a day's or all items of a kind.
    fn expectations(&self, view: &str) -> BTreeMap<i128, Vec<Group>> {
        let (mut by_amount, mut groups) = (
            BTreeMap::<_, Vec<Group>>::new(),
            BTreeMap::<_, Group>::new(),
        );
        let mut open: Vec<_> = self
            .open_items()
            .filter(|(_, item)| !matches!(item.kind, Kind::Opening | Kind::Accrual))
            .collect();
        // Of equal moves, every format must choose the same one, or one credit would count for two.
        open.sort_by_key(|(_, item)| {
            let is_move = item.kind == Kind::Move;
            (
                item.suspended != 0,
                is_move,
                is_move && item.reported_elsewhere(view) == 0,
                item.day(),
            )
        });
        for (id, item) in open {
            let lacks = item.lacks(view);
            for part in item.parts.iter().filter(|part| **part < lacks.credit) {
                by_amount.entry(*part).or_default().push(vec![(id, *part)]);
            }
            for amount in [-lacks.debit, lacks.credit]
                .into_iter()
                .filter(|amount| *amount != 0)
            {
                by_amount
                    .entry(amount)
                    .or_default()
                    .push(vec![(id, amount)]);
                for scope in [(0, item.group.as_str(), 0), (1, "", item.day()), (2, "", 0)] {
                    groups
                        .entry((scope, item.kind, amount > 0))
                        .or_default()
                        .push((id, amount));
                }
            }
        }
        for group in groups
            .into_values()
            .filter(|group| (2..=GROUP_MAX).contains(&group.len()))
        {
            by_amount
                .entry(group.iter().map(|(_, amount)| amount).sum())
                .or_default()
                .push(group);
        }
        by_amount
    }

    /// The last statement's day if none before it is missing, or else 0.
    pub(super) fn complete_until(&self) -> Day {
        let statements = &self.head.statements;
        if statements.closing() == Some(statements.running) {
            statements.day
        } else {
            0
        }
    }

    fn explain(&mut self, view: &str, has_room: impl Fn(&Self) -> bool) {
        let mut sources = self.select(|item| {
            item.is_unexplained()
                && item.views.contains_key(view)
                && is_zero(&item.before)
                && (view == STATED || !item.views.contains_key(STATED))
        });
        if sources.is_empty() {
            return;
        }
        sources.sort_by_key(|id| self.items[id].wallet == 0);
        let complete_until = self.complete_until();
        let mut expectations = self.expectations(view);
        for id in sources {
            let source = self.items[&id].clone();
            let amount = source.view(view).net();
            let fits = |(other, amount): &(u128, i128)| {
                let target = &self.items[other];
                *other != id
                    && source.may_be(target, complete_until)
                    && (target.kind != Kind::Move
                        || self.may_arrive(target, view, *amount, source.day()))
                    && is_zero(&Flow::of(*amount).beyond(target.lacks(view)))
            };
            let Some(groups) = expectations.get_mut(&amount).filter(|_| has_room(self)) else {
                continue;
            };
            // A credit that is not marked as a return counts as one only if nothing else expects it.
            let is_last_resort = |group: &Group| {
                amount > 0
                    && !source.is_return
                    && matches!(self.items[&group[0].0].kind, Kind::Order | Kind::Payout)
            };
            let best = groups
                .iter()
                .position(|group| !is_last_resort(group) && group.iter().all(fits));
            let any = || groups.iter().position(|group| group.iter().all(fits));
            let Some(at) = best.or_else(any) else {
                continue;
            };
            if view == STATED && self.items[&groups[at][0].0].kind != Kind::Entry {
                self.chain.set(
                    explained_key(self.rail, source.bank_day, amount, source.wallet),
                    &true,
                );
            }
            for (other, amount) in groups.remove(at) {
                if self.items[&other].kind == Kind::Move {
                    self.note_guess(other, view, amount, source.serial, &source.text);
                }
                for name in source.views.keys() {
                    let flow = Flow::of(amount).min(self.items[&other].lacks(name));
                    self.report(other, name, flow, source.bank_day);
                }
            }
            let source = self.edit(id);
            (source.views, source.booked) = Default::default();
        }
    }

    /// An entry and its reversal, a transfer and its correction, or two equal rejected orders of which a batch debit included one.
    fn cancel_pairs(&mut self, has_room: impl Fn(&Self) -> bool) {
        let mut waiting = BTreeMap::<_, Vec<u128>>::new();
        for id in self.select(|_| true) {
            let item = &self.items[&id];
            let (wallet, amount) = match item.kind {
                Kind::Entry if item.is_unexplained() => (item.wallet, item.reported().net()),
                Kind::Gap => (0, item.difference()),
                Kind::Transfer if item.views.is_empty() => (item.wallet, item.difference()),
                Kind::Order
                    if item.is_rejected
                        && item.booked.net() == 0
                        && item.itemised == 0
                        && item.difference() != 0 =>
                {
                    (0, item.difference())
                }
                _ => continue,
            };
            let others = waiting.entry((item.kind, wallet, -amount)).or_default();
            let found = others.iter().position(|other| {
                item.kind != Kind::Entry
                    || item.reverses(&self.items[other])
                    || self.items[other].reverses(item)
            });
            match found.filter(|_| has_room(self)) {
                Some(at) => self.merge(id, others.remove(at)),
                None => waiting
                    .entry((item.kind, wallet, amount))
                    .or_default()
                    .push(id),
            }
        }
    }

    fn count_as_opening(&mut self, id: u128, flow: Flow) {
        self.edit(id).before += flow;
        self.opening().before += Flow::of(-flow.net());
    }

    /// No statement will list what happened before the first. Without statements, that keeps the open items few.
    fn settle_opening(&mut self, has_room: impl Fn(&Self) -> bool) {
        let statements = self.head.statements.clone();
        let is_early = |item: &Item| match statements.day {
            0 => {
                item.ledger_day.max(item.bank_day).max(day_of(item.since)) + TRANSIT_DAYS
                    < day_of(self.now)
                    && item.since != 0
                    && item.exception(0) == 0
            }
            _ => item.day() < statements.first_day,
        };
        for id in self.select(|item| {
            !matches!(item.kind, Kind::Opening | Kind::Accrual)
                && !item.is_moving()
                && is_early(item)
        }) {
            let item = &self.items[&id];
            let flow = item.reported().max(item.booked).beyond(item.view(STATED));
            if !is_zero(&flow) && has_room(self) {
                self.count_as_opening(id, flow);
            }
        }
        let difference = self.opening().exception(statements.day);
        if difference == 0 || !has_room(self) {
            return;
        }
        // A statement is booked a day late, and release 0.2.0 kept no record of its entries.
        let earlier = self.select(|item| {
            !matches!(item.kind, Kind::Opening | Kind::Accrual)
                && item.views.is_empty()
                && item.ledger_day <= statements.first_day.max(self.head.since)
        });
        // Funding may be recorded after the bank's balance includes it, or before a statement lists it.
        if let Some(groups) = self.expectations(STATED).remove(&difference) {
            for (id, amount) in &groups[0] {
                self.count_as_opening(*id, Flow::of(*amount));
            }
        } else if earlier.len() <= GROUP_MAX
            && earlier
                .iter()
                .map(|id| self.items[id].difference())
                .sum::<i128>()
                == -difference
        {
            for id in earlier {
                self.count_as_opening(id, self.items[&id].booked.beyond(self.items[&id].before));
            }
        } else if let Some(id) = self
            .select(|item| item.is_unexplained() && item.difference() == -difference)
            .pop()
        {
            self.merge(id, self.id("opening", ""));
        }
    }
}
