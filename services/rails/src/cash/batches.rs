//! Matches a debit that names nothing with the payment file of that total, so that its orders become paid.
//!
//! The amount is the only evidence. So a file is paid only when every file that its debit could be for has a debit of its own.

use std::collections::{BTreeMap, BTreeSet};

use tracing::info;

use super::duplicates::explained_key;
use super::matching::members;
use super::{Cash, Error, Item, Kind, STATED, day_of};
use crate::files::collection::has_left_outbox;
use crate::files::orders::{Orders, State};
use crate::files::totals::{self, SentFile};
use crate::workflow::state::is_zero;

/// A file with the total of a debit.
struct Candidate {
    file: SentFile,
    orders: Orders,
    /// The items of the orders that add up to the total.
    members: Vec<Item>,
    /// If not, it still competes with the other files for a debit.
    may_be_paid: bool,
}

/// What a debit may be to a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fit {
    Unrelated,
    /// Another format has reported the file's debit on the same day.
    Repeat,
    /// Another format has reported it on another day, and the statements have yet to show whether there were two debits.
    Doubtful,
    New,
}

impl Item {
    fn is_unnamed_debit(&self) -> bool {
        let flow = self.reported();
        self.kind == Kind::Entry
            && flow.debit > 0
            && flow.credit == 0
            && self.views.values().all(|view| *view == flow)
            && is_zero(&self.booked)
            && is_zero(&self.before)
            && !self.is_return
            && !self.is_single
            && self.wallet == 0
    }
}

impl Candidate {
    fn fit(&self, debit: &Item) -> Fit {
        let is_debited_in = |view: &str| self.members.iter().any(|item| item.view(view).debit > 0);
        let is_in_time = self.file.recorded <= debit.since
            && (day_of(self.file.recorded)..=self.file.last_day).contains(&debit.bank_day);
        if !is_in_time || debit.views.keys().any(|view| is_debited_in(view)) {
            return Fit::Unrelated;
        }
        let reported = || self.members.iter().filter(|item| item.reported().debit > 0);
        let Some(day) = reported().map(|item| item.bank_day).min() else {
            return Fit::New;
        };
        // A statement may date an entry later than its notification does, but not earlier.
        let is_other_debit = (is_debited_in(STATED) && day < debit.bank_day)
            || (debit.views.contains_key(STATED) && day > debit.bank_day);
        if is_other_debit {
            Fit::Unrelated
        } else if day != debit.bank_day {
            Fit::Doubtful
        } else if reported().count() == self.members.len() {
            Fit::Repeat
        } else {
            Fit::New
        }
    }
}

/// Takes the files that each debit could be for, with the oldest debits and files first. Returns pairs of a debit and a file, but
/// only from groups of competing files in which every file has a debit.
fn assign(choices: &[Vec<usize>]) -> Vec<(usize, usize)> {
    let mut assigned = BTreeMap::new();
    let (mut rivals, mut tentative) = (BTreeSet::new(), BTreeMap::new());
    for (debit, files) in choices.iter().enumerate() {
        let free = files.iter().filter(|file| !assigned.contains_key(*file));
        let free: BTreeSet<usize> = free.copied().collect();
        if free.is_empty() {
            continue;
        }
        if rivals.is_disjoint(&free) {
            rivals.clear();
            tentative.clear();
        }
        if let Some(file) = free.iter().find(|file| !tentative.contains_key(*file)) {
            tentative.insert(*file, debit);
        }
        rivals.extend(free);
        if tentative.len() == rivals.len() {
            assigned.append(&mut tentative);
            rivals.clear();
        }
    }
    let pairs = assigned.into_iter();
    pairs.map(|(file, debit)| (debit, file)).collect()
}

impl Cash<'_> {
    /// Spreads unexplained debits over the orders of the files that they are for, and commits.
    pub(super) async fn match_batches(&mut self) -> Result<(), Error> {
        let mut by_total = BTreeMap::<i128, Vec<u128>>::new();
        for id in self.select(Item::is_unnamed_debit) {
            let total = self.items[&id].reported().debit;
            by_total.entry(total).or_default().push(id);
        }
        for (total, mut debits) in by_total {
            debits.sort_by_key(|id| (self.items[id].bank_day, self.items[id].since));
            let days = Vec::from_iter(debits.iter().map(|id| self.items[id].bank_day));
            let found = totals::find(self.store, &self.names, total, &days).await?;
            let Some(mut files) = found.filter(|files| !files.is_empty()) else {
                continue;
            };
            files.sort_by_key(|file| (file.last_day, file.recorded));
            let mut candidates = Vec::new();
            for file in files {
                candidates.extend(self.candidate(file, total).await?);
            }
            // Formats describe the same money, so each one's debits are counted apart.
            let views = debits.iter().flat_map(|id| self.items[id].views.keys());
            let views: BTreeSet<_> = views.filter(|view| *view != STATED).cloned().collect();
            for view in [STATED].into_iter().chain(views.iter().map(String::as_str)) {
                self.match_view(view, &debits, &mut candidates).await?;
            }
        }
        Ok(())
    }

    /// `None` if its orders no longer add up to the total, or the bank is known to pay none of them.
    async fn candidate(&mut self, file: SentFile, total: i128) -> Result<Option<Candidate>, Error> {
        let orders = self.orders(&self.contents(&file.id).await?).await?;
        let Some(names) = members(&orders, -total, 0) else {
            return Ok(None);
        };
        let states = || names.iter().map(|name| &orders[*name].value.state);
        if states().all(|state| matches!(state, State::Rejected(_) | State::Withdrawn)) {
            return Ok(None);
        }
        // The amount of a single payment is too likely to be that of an unrelated debit.
        let may_be_paid = names.len() > 1
            && states().all(|state| *state != State::Withdrawn)
            && has_left_outbox(self.store, &file.rail, &file.id).await?;
        let ids: Vec<_> = names.iter().map(|name| self.order_id(name)).collect();
        self.fetch(ids.clone()).await?;
        let members = ids
            .iter()
            .map(|id| self.items.get(id).cloned().unwrap_or_default());
        Ok(Some(Candidate {
            members: members.collect(),
            file,
            orders,
            may_be_paid,
        }))
    }

    async fn match_view(
        &mut self,
        view: &str,
        debits: &[u128],
        candidates: &mut [Candidate],
    ) -> Result<(), Error> {
        let mut new = Vec::new();
        for id in debits {
            let debit = self.items.get(id);
            let Some(debit) = debit.filter(|debit| debit.views.contains_key(view)) else {
                continue;
            };
            // A statement that covers a notification's date has listed its debit already.
            let is_new =
                debit.views.contains_key(STATED) || debit.bank_day > self.head.statements.day;
            let repeated = candidates
                .iter_mut()
                .find(|candidate| candidate.fit(debit) == Fit::Repeat);
            if let Some(candidate) = repeated {
                self.add_batch(*id, candidate).await?;
            } else if is_new {
                new.push(*id);
            }
        }
        let choices = new.iter().map(|id| {
            (0..candidates.len())
                .filter(|at| candidates[*at].fit(&self.items[id]) != Fit::Unrelated)
                .collect()
        });
        for (debit, file) in assign(&Vec::from_iter(choices)) {
            let (id, candidate) = (new[debit], &mut candidates[file]);
            if candidate.may_be_paid && candidate.fit(&self.items[&id]) == Fit::New {
                self.add_batch(id, candidate).await?;
                info!(
                    bank_account = self.rail,
                    file = candidate.file.id,
                    "a debit without references matches the total of a payment file"
                );
            }
        }
        Ok(())
    }

    /// Moves a debit to the file's orders in one chain.
    async fn add_batch(&mut self, id: u128, candidate: &mut Candidate) -> Result<(), Error> {
        let debit = self.items[&id].clone();
        let (amount, day) = (debit.reported().net(), debit.bank_day);
        let views: Vec<_> = debit.views.keys().map(String::as_str).collect();
        let rest = self
            .spread(&candidate.orders, amount, 0, &views, day)
            .await?;
        assert_eq!(rest, Some(0), "a candidate's orders add up to the debit");
        self.edit(id).views.clear();
        if views.contains(&STATED) {
            self.chain
                .set(explained_key(self.rail, day, amount, 0), &true);
        }
        let names = members(&candidate.orders, amount, 0).into_iter().flatten();
        candidate.members = names
            .map(|name| self.items[&self.order_id(name)].clone())
            .collect();
        self.commit().await
    }
}

#[cfg(test)]
mod tests {
    use super::assign;

    #[test]
    fn files_are_assigned_only_when_each_rival_has_a_debit() {
        assert_eq!(assign(&[vec![0, 1]]), []);
        assert_eq!(assign(&[vec![0, 1], vec![0, 1]]), [(0, 0), (1, 1)]);
        // The second debit is for something else.
        assert_eq!(assign(&[vec![0], vec![0]]), [(0, 0)]);
        // The first debit was booked before the other files were sent.
        assert_eq!(assign(&[vec![0], vec![0, 1, 2]]), [(0, 0)]);
        assert_eq!(assign(&[vec![0, 1], vec![1, 2]]), []);
        // An old doubt does not block later files.
        assert_eq!(assign(&[vec![0, 1], vec![], vec![2]]), [(2, 2)]);
    }
}
