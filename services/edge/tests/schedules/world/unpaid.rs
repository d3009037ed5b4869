//! Freezes, retries and operators. In the end, accepted equals booked plus listed.

use super::*;
use crate::ledger::SOURCE;

impl Edge {
    pub(super) fn save_list(&mut self) {
        for (sequence, row) in self.engine.unpaid_list().take_changed() {
            match row {
                Some(row) => self.disk.unpaid.insert(sequence, row),
                None => self.disk.unpaid.remove(&sequence),
            };
        }
    }

    fn listed(&mut self) -> Vec<(Accepted, bool)> {
        self.engine
            .unpaid_list()
            .payments()
            .map(|(accepted, is_held)| (*accepted, is_held))
            .collect()
    }
}

impl World {
    pub(super) fn trouble(&mut self, edge: usize) {
        match self.random.random_range(0..400) {
            0..20 => {
                let account = [&PAYERS[..], &SHOPS].concat()[self.random.random_range(0..5)];
                self.books.set_frozen(account, self.random.random_bool(0.3));
            }
            20..40 if !self.attempts.is_empty() => {
                let delayed =
                    self.attempts[self.random.random_range(0..self.attempts.len())].clone();
                self.books.attempt(&delayed);
            }
            40..44 => self.cancel(edge, 1),
            44 => self.books.raise_level(5),
            // A partition outlasts the reservations, and a payer spends what they held.
            45 => {
                self.pass(70 * S);
                while self.books.pay(PAYERS[0], ELSEWHERE, 50) == CreateTransferStatus::Created {}
            }
            _ => {}
        }
    }

    fn cancel(&mut self, edge: usize, count: usize) {
        for (accepted, _) in self.edges[edge].listed().into_iter().take(count) {
            self.edges[edge]
                .engine
                .unpaid_list()
                .decide(accepted.sequence, true);
            self.cancelled.insert(mark(&accepted));
        }
        self.edges[edge].save_list();
    }

    pub(super) fn retry(&mut self, edge: usize) {
        let edge = &mut self.edges[edge];
        let now = edge.now(self.time);
        let attempts = edge
            .engine
            .unpaid_list()
            .due(edge.name, &now, || self.random.random());
        // Results are saved only before the next requests, so a crash can lose them.
        edge.save_list();
        for attempt in attempts {
            if edge.cut_off_until <= self.time && self.random.random_bool(0.9) {
                let (statuses, found) = self.books.attempt(&attempt);
                if self.random.random_bool(0.9) {
                    edge.engine.unpaid_list().finish(&attempt, &statuses, found);
                }
            }
            self.attempts.push(attempt);
        }
    }

    pub(super) fn run_for(&mut self, seconds: usize) {
        for _ in 0..seconds {
            (0..self.edges.len()).for_each(|edge| self.take_turns(edge));
            self.pass(S);
        }
    }

    pub(super) fn check_books(&mut self) {
        let listed: Vec<_> = self.edges.iter_mut().map(Edge::listed).collect();
        let mut booked = BTreeMap::new();
        for (edge, listed) in self.edges.iter().zip(listed) {
            assert_eq!(
                edge.engine.unsettled_count(),
                0,
                "payments are left at {}",
                edge.name
            );
            for (id, accepted) in &edge.promised {
                let is_refused = edge.apart.get(id).is_some_and(|status| {
                    ![CreateTransferStatus::Created, CreateTransferStatus::Exists].contains(status)
                });
                if self.has(accepted) || (self.terms.net && !is_refused) {
                    booked.insert(*id, accepted.transfer);
                } else if !self.cancelled.contains(id) {
                    let is_held = listed
                        .iter()
                        .find(|(listed, _)| mark(listed) == *id)
                        .map(|(_, is_held)| *is_held);
                    assert!(
                        is_refused && is_held.is_some(),
                        "neither booked nor listed: {accepted:?}"
                    );
                    assert!(
                        is_held == Some(true)
                            || accepted.transfer.amount == 0
                            || self.is_robbed
                            || self.lapsed > 0,
                        "its funds were freed: {accepted:?}"
                    );
                    self.listed[usize::from(is_held == Some(true))] += 1;
                }
            }
        }
        for shop in SHOPS {
            let paid = booked
                .values()
                .filter(|payment| payment.credit_account_id.0 == shop)
                .map(|payment| payment.amount);
            assert_eq!(
                self.books.received(shop),
                paid.sum(),
                "what shop {shop} got"
            );
        }
    }

    fn retry_all(&mut self) {
        for _ in 0..60 {
            self.time += 30 * S;
            (0..self.edges.len()).for_each(|edge| self.retry(edge));
        }
    }

    /// With every account open and funded, only keys that need an operator stay listed. Cancelling them empties the suspense.
    pub(super) fn resolve(&mut self) {
        for account in PAYERS.into_iter().chain(SHOPS) {
            self.books.set_frozen(account, false);
        }
        for payer in PAYERS {
            self.books.pay(SOURCE, payer, 100_000);
        }
        self.retry_all();
        self.check_books();
        for edge in 0..self.edges.len() {
            for (accepted, _) in self.edges[edge].listed() {
                let id = accepted.transfer.id;
                assert!(
                    is_keyed_id(id) && self.books.is_used(id),
                    "not retried: {accepted:?}"
                );
            }
            self.cancel(edge, usize::MAX);
        }
        self.retry_all();
        let received = SHOPS.map(|shop| self.books.received(shop));
        for delayed in std::mem::take(&mut self.attempts) {
            self.books.attempt(&delayed);
        }
        assert_eq!(
            SHOPS.map(|shop| self.books.received(shop)),
            received,
            "a cancelled payment was booked"
        );
        assert!(self.edges.iter_mut().all(|edge| edge.listed().is_empty()));
        assert_eq!(self.books.suspended(), [0; 0]);
        self.check_books();
    }
}
