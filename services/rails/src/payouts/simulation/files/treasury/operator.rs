//! What only an operator can do.

use farthing_treasury::trade::Trade;

use super::company::equity;
use super::*;
use crate::workflow::Phase;
use crate::workflow::returns::names_order;

#[derive(Debug, Clone, Copy)]
enum Step {
    Debit,
    Credit {
        days: u32,
    },
    /// Both banks deliver all their reports.
    Report,
    Confirm,
    Reject,
}

/// A conversion that the treasury asked for.
pub(super) struct Conversion {
    trade: Trade,
    from: &'static str,
    to: &'static str,
    received: i64,
    /// What remains to happen.
    steps: &'static [Step],
}

const COURSES: [(&str, &[Step]); 5] = {
    use Step::{Confirm, Credit, Debit, Reject, Report};
    [
        (
            "conversions confirmed before the reports",
            &[Confirm, Debit, Credit { days: 1 }],
        ),
        (
            "conversions confirmed after the reports",
            &[Debit, Credit { days: 0 }, Report, Confirm],
        ),
        (
            "conversions confirmed after the debit",
            &[Debit, Confirm, Credit { days: 0 }],
        ),
        (
            "conversions confirmed after the credit",
            &[Credit { days: 0 }, Confirm, Debit],
        ),
        ("rejected conversions", &[Reject]),
    ]
};

impl Run {
    pub(super) async fn operate(&mut self) {
        self.decide_uploads().await;
        self.find_conversions().await;
        for (id, mut conversion) in std::mem::take(&mut self.conversions) {
            if !self.fault(2) {
                self.advance(&mut conversion).await;
            }
            if !conversion.steps.is_empty() {
                self.conversions.insert(id, conversion);
            }
        }
        if !self.is_faulty || self.random.one_in(8) {
            self.book_debits().await;
            for (from, to) in std::mem::take(&mut self.closed) {
                if self.company.treasury.resume(&from, &to).await.unwrap() > 0 {
                    self.note("resumed routes", (from, to));
                }
            }
        }
    }

    async fn decide_uploads(&mut self) {
        let store = self.company.world.ledger.clone();
        for upload in quarantine::list_in(&*store).await.unwrap() {
            let Some((rail, id)) = upload.file.split_once('-') else {
                continue;
            };
            self.note("interrupted uploads", &upload.file);
            ACCOUNTS.iter().for_each(|account| self.collect(account));
            match self.received.contains(&id[..15]) {
                true => quarantine::dismiss_in(&*store, rail, &upload.file)
                    .await
                    .unwrap(),
                false => quarantine::release_in(&*store, rail, &upload.file)
                    .await
                    .unwrap(),
            }
        }
    }

    /// The ids of all moves and customer payouts.
    pub(super) async fn payout_ids(&self) -> Vec<u128> {
        let moves = self.company.treasury.journal().await.unwrap().moves;
        let ids = moves
            .iter()
            .map(|entry| farthing_client::parse_id(&entry.id).unwrap());
        ids.chain(self.payouts.keys().copied()).collect()
    }

    /// A worker can fail between recording an order and queuing it. If none resends it by its deadline, it raises an alert.
    pub(super) async fn decide_unsent(&mut self) {
        let store = self.company.world.ledger.clone();
        for payout in Payout::load_all(&*store, &self.payout_ids().await)
            .await
            .unwrap()
        {
            if let Phase::Sent(attempt) = &payout.workflow.phase
                && payout.needs_operator()
                && !attempt.accepted
                && self.company.world.clock.now() > attempt.at + 4 * DAY_S * 1_000_000_000
                && !self
                    .received
                    .iter()
                    .any(|id| names_order(id, attempt.order))
            {
                let id = payout.workflow.id;
                self.note("orders that were never queued", id);
                withdraw(&*store, id).await.unwrap();
                // The first call only stops the resending, if there was any.
                if self.company.world.act(id, Action::Unpaid).await.is_err() {
                    self.company.world.act(id, Action::Unpaid).await.unwrap();
                }
            }
        }
    }

    async fn book_debits(&mut self) {
        for account in ACCOUNTS {
            if !self.unbooked.iter().any(|(name, _)| *name == account.name) {
                continue;
            }
            for exception in self.company.proof(account).await.exceptions {
                if self
                    .unbooked
                    .remove(&(account.name, exception.amount.minor))
                {
                    let (world, id) = (
                        &self.company.world,
                        farthing_client::parse_id(&exception.id).unwrap(),
                    );
                    proof::resolve_in(
                        &*world.ledger,
                        id,
                        &Resolution::Account(equity(account)),
                        world.clock.now(),
                    )
                    .await
                    .unwrap();
                    self.note("booked debits", (account.name, exception.amount.minor));
                }
            }
        }
    }

    async fn find_conversions(&mut self) {
        for (_, trade) in self.company.treasury.trades().await.unwrap() {
            if self.conversions.contains_key(&trade.sold.id.0) {
                continue;
            }
            let (from, to) = match trade.sold.ledger == MAIN.ledger {
                true => (MAIN.name, ABROAD.name),
                false => (ABROAD.name, MAIN.name),
            };
            let (course, steps) = self
                .random
                .pick(&COURSES[..if self.is_faulty { 5 } else { 4 }]);
            let received = trade.bought.amount as i64
                * self.random.pick(&[9_900, 9_995, 10_000, 10_030])
                / 10_000;
            self.note(
                course,
                (from, trade.sold.amount, to, trade.bought.amount, received),
            );
            self.conversions.insert(
                trade.sold.id.0,
                Conversion {
                    trade,
                    from,
                    to,
                    received,
                    steps,
                },
            );
        }
    }

    async fn advance(&mut self, conversion: &mut Conversion) {
        let Conversion {
            trade,
            from,
            to,
            received,
            steps,
        } = *conversion;
        conversion.steps = &steps[1..];
        self.note("steps of conversions", (steps[0], trade.sold.amount));
        match steps[0] {
            Step::Debit => {
                let known = self.known_at(from, trade.sold.timestamp);
                self.banks.sell(from, trade.sold.amount as i64, known);
            }
            Step::Credit { days } => {
                self.banks.buy(to, received, days);
                match received - trade.bought.amount as i64 {
                    ..0 => self.note("conversions for less", received),
                    0 => {}
                    1.. => self.note("conversions for more", received),
                }
            }
            Step::Report => [from, to]
                .iter()
                .for_each(|account| self.report_all(account)),
            Step::Confirm => assert!(
                self.company
                    .treasury
                    .confirm(&trade, received as u128)
                    .await
                    .unwrap()
            ),
            Step::Reject => assert!(self.company.treasury.reject(&trade).await.unwrap()),
        }
    }
}
