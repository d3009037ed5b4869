//! Moves from the second rail's bank to the site's.

use super::pair::{OTHER_ACCOUNT, Pair, SECOND};
use super::*;
use crate::ach::outgoing::identification;
use crate::workflow::moves;

const MOVE: u128 = 77;
const CENTS: i64 = 900_000;

async fn two_banks(more: &str) -> Pair {
    let mut pair = Pair::new(Site::sepa(more).await, OTHER_ACCOUNT, SECOND, "")
        .await
        .unwrap();
    pair.fund(SECOND, FUNDS);
    pair.end_day().await;
    pair
}

fn arrival(cents: i64) -> Entry {
    credit(cents, &format!("move {} liquidity", identification(MOVE)))
}

impl Pair {
    async fn start_move(&self, to: &str, cents: i64) {
        let world = &self.site.world;
        let account = moves::destination(&*world.ledger, to, LEDGER)
            .await
            .unwrap();
        let payment = Payment {
            account,
            amount: cents as u64,
            rail: Some(SECOND.into()),
            ..self.site.payment(MOVE)
        };
        moves::start(&*world.ledger, MOVE, payment, DAY_S, world.clock.now())
            .await
            .unwrap();
    }

    /// Orders the move, and lets the sending bank debit it.
    async fn send_move(&mut self, to: &str) -> Order {
        self.start_move(to, CENTS).await;
        let order = self.orders().await.remove(0);
        self.other.post(entry_for(&order, -CENTS, Mark::None));
        self.work().await;
        order
    }

    fn gained(&self) -> i64 {
        self.site.at_bank() as i64 - FUNDS
    }
}

#[tokio::test(start_paused = true)]
async fn a_move_counts_once_in_any_order_of_reports() {
    for deposits in [
        String::new(),
        deposits_from("camt.054"),
        deposits_from("camt.053"),
    ] {
        for (days, naming) in [(0, 1), (0, 0), (1, 0)]
            .into_iter()
            .flat_map(|days| ["text", "id", "nothing"].map(|naming| (days, naming)))
        {
            let (debit_day, credit_day) = days;
            let mut pair = two_banks(&deposits).await;
            pair.start_move(RAIL, CENTS).await;
            let order = pair.orders().await.remove(0);
            for day in 0..2 {
                if day == debit_day {
                    pair.other.post(entry_for(&order, -CENTS, Mark::None));
                }
                if day == credit_day {
                    pair.site.bank.post(match naming {
                        "text" => arrival(CENTS),
                        "id" => entry_for(&order, CENTS, Mark::None),
                        _ => credit(CENTS, "Example BV"),
                    });
                }
                pair.end_day().await;
                let arrived = if day >= credit_day { CENTS } else { 0 };
                let is_done = moves::has_arrived(
                    &*pair.site.world.ledger,
                    MOVE,
                    books::incoming_account(RAIL, LEDGER),
                );
                assert_eq!(
                    (
                        pair.gained(),
                        pair.position(RAIL).await.arriving as i64,
                        is_done.await.unwrap(),
                        pair.site.exceptions().await
                    ),
                    (
                        arrived,
                        CENTS - arrived,
                        day >= debit_day.max(credit_day),
                        vec![]
                    ),
                    "{deposits} {days:?} {naming} {day}"
                );
            }
            pair.assert_clean(CENTS).await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn the_parts_of_a_split_move_arrive_one_by_one() {
    let mut pair = two_banks(&deposits_from("camt.054")).await;
    pair.start_move(RAIL, FUNDS).await;
    let orders = pair.orders().await;
    assert_eq!(orders.len(), 2);
    for order in orders {
        pair.other.post(entry_for(&order, -order.cents, Mark::None));
        pair.site.bank.post(credit(order.cents, ""));
    }
    pair.assert_clean(FUNDS).await;
}

#[tokio::test(start_paused = true)]
async fn a_move_that_never_arrives_fails_the_proof() {
    let mut pair = two_banks("").await;
    pair.send_move(RAIL).await;
    for _ in 0..7 {
        assert_eq!(pair.site.exceptions().await, [0; 0]);
        pair.end_day().await;
    }
    let proof = pair.site.proof().await;
    let lost = &proof.exceptions[0];
    assert_eq!(
        (lost.amount.minor, &*lost.reason, pair.gained()),
        (-900_000, "a move that has not arrived", 0)
    );
    assert!(proof.alert.is_some());
    pair.site
        .resolve(&lost.id, Resolution::Account(EQUITY))
        .await
        .unwrap();
    pair.assert_clean(0).await;
}

#[tokio::test(start_paused = true)]
async fn a_move_of_which_no_bank_reports_fails_the_proof() {
    let mut pair = two_banks("").await;
    pair.start_move(RAIL, CENTS).await;
    pair.orders().await;
    for _ in 0..7 {
        assert_eq!(pair.site.proof().await.alert, None);
        pair.end_day().await;
    }
    assert!(
        pair.site
            .proof()
            .await
            .alert
            .unwrap()
            .contains("in transit for too long")
    );
}

#[tokio::test(start_paused = true)]
async fn what_banks_deduct_from_a_move_is_a_fee() {
    for (arrives, returns) in [(false, true), (true, false), (true, true)] {
        let mut pair = two_banks(&deposits_from("camt.054")).await;
        let order = pair.send_move(RAIL).await;
        if arrives {
            pair.site
                .bank
                .post(arrival(if returns { CENTS } else { CENTS - 400 }));
            pair.end_day().await;
        }
        if returns {
            pair.other
                .post(entry_for(&order, CENTS - 400, Mark::Return));
            pair.work().await;
            assert_eq!(pair.gained(), 0);
        }
        if arrives && returns {
            pair.site.bank.post(Entry {
                mark: Mark::Reversal,
                ..credit(-CENTS, "")
            });
        }
        pair.assert_clean(if returns { 0 } else { CENTS - 400 })
            .await;
        assert_eq!(pair.fees(), 400);
    }
}

#[tokio::test(start_paused = true)]
async fn an_equal_credit_of_a_customer_is_not_lost() {
    let mut pair = two_banks(&deposits_from("camt.053")).await;
    pair.send_move(RAIL).await;
    for entry in [
        credit(CENTS, "users:8"),
        credit(CENTS, "Invoice 12"),
        arrival(CENTS),
    ] {
        pair.site.bank.post(entry);
        pair.end_day().await;
    }
    let surplus = pair.site.proof().await.exceptions.remove(0);
    assert_eq!(
        (surplus.amount.minor, &*surplus.remittance),
        (900_000, "Invoice 12")
    );
    pair.site
        .resolve(&surplus.id, Resolution::Account(AccountId(7)))
        .await
        .unwrap();
    pair.assert_clean(3 * CENTS).await;
    assert_eq!(
        [7, 8].map(|wallet| pair.site.balance(wallet)),
        [1_000_000; 2]
    );
}

#[tokio::test(start_paused = true)]
async fn without_statements_a_move_arrives_when_its_time_has_passed() {
    let mut pair = two_banks("").await;
    pair.site
        .world
        .ledger
        .apply(RequestBuilder::new(b"").accounts(&books::accounts("http", LEDGER, true)));
    pair.send_move("http").await;
    let (source, target) = (pair.position(SECOND).await, pair.position("http").await);
    assert_eq!(
        (source.confirmed.unwrap() - source.reserved, target.balance),
        (100_000, 0)
    );
    pair.end_day().await;
    pair.assert_clean(0).await;
    assert_eq!(pair.position("http").await.balance, 900_000);
}

#[tokio::test(start_paused = true)]
async fn funding_counts_once_if_it_is_recorded_after_its_credit() {
    let mut pair = two_banks(&deposits_from("camt.054")).await;
    pair.site.bank.post(credit(CENTS, "Capital"));
    pair.end_day().await;
    assert_eq!(pair.site.in_suspense(), 900_000);
    pair.fund(RAIL, CENTS);
    assert_eq!(pair.position(RAIL).await.confirmed, Some(1_900_000));
    pair.assert_clean(CENTS).await;
}

#[tokio::test(start_paused = true)]
async fn a_queued_move_is_not_sent_after_the_bank_reports_less() {
    let mut pair = two_banks("").await;
    pair.start_move(RAIL, CENTS).await;
    pair.carry().await;
    assert_eq!(pair.site.phase(MOVE).await, "sent");
    pair.other.post(credit(-500_000, "Tax"));
    // Only the operator knows of this.
    pair.fund(SECOND, 600_000);
    assert_eq!(pair.orders().await.len(), 0);
    let position = pair.position(SECOND).await;
    assert_eq!(
        (position.confirmed, position.unlisted, position.reserved),
        (Some(500_000), 600_000, 0)
    );
    pair.other.post(credit(600_000, ""));
    assert_eq!(pair.orders().await.len(), 1);
}

#[tokio::test(start_paused = true)]
async fn payouts_stay_within_the_reported_balance_and_the_overdraft() {
    for (overdraft, sent) in [(0, 1), (5_000, 2)] {
        let mut pair = two_banks(&format!("settings.overdraft = {overdraft}")).await;
        pair.site.bank.post(credit(15_000 - FUNDS, "Tax"));
        pair.end_day().await;
        for id in 1..=3 {
            pair.site.start(id, pair.site.payment(id)).await;
        }
        assert_eq!(pair.orders().await.len(), sent);
        pair.fund(RAIL, 20_000);
        assert_eq!(pair.orders().await.len(), 3 - sent);
    }
}

#[tokio::test(start_paused = true)]
async fn a_move_that_a_restore_lost_counts_once() {
    let mut pair = two_banks(&deposits_from("camt.054")).await;
    let backup = pair.site.world.backup();
    pair.start_move(RAIL, CENTS).await;
    let order = pair.orders().await.remove(0);
    pair.site.world.restore(&backup);
    pair.other.post(entry_for(&order, -CENTS, Mark::None));
    pair.site.bank.post(arrival(CENTS));
    pair.end_day().await;
    assert_eq!(pair.position(SECOND).await.confirmed, Some(100_000));
    let world = &pair.site.world;
    let proof = proof::of_in(&*world.ledger, SECOND, world.clock.now())
        .await
        .unwrap();
    let target = Resolution::Account(books::rail_account(RAIL, LEDGER));
    pair.site
        .resolve(&proof.exceptions[0].id, target)
        .await
        .unwrap();
    pair.assert_clean(CENTS).await;
}

#[tokio::test(start_paused = true)]
async fn a_credit_from_before_a_move_is_not_its_arrival() {
    for (deposits, right) in [
        (String::new(), vec![900_000, -900_000]),
        (deposits_from("camt.053"), vec![-900_000]),
    ] {
        let mut pair = two_banks(&deposits).await;
        pair.site.bank.post(credit(CENTS, "Invoice 55"));
        pair.end_day().await;
        pair.send_move(RAIL).await;
        for _ in 0..7 {
            pair.end_day().await;
        }
        assert_eq!(pair.site.exceptions().await, right);
    }
}

#[tokio::test(start_paused = true)]
async fn a_credit_that_a_returned_move_took_does_not_pass_to_the_next() {
    let mut pair = two_banks(&deposits_from("camt.053")).await;
    let order = pair.send_move(RAIL).await;
    pair.site.bank.post(credit(CENTS, "Invoice 55"));
    pair.end_day().await;
    pair.other.post(entry_for(&order, CENTS, Mark::Return));
    pair.work().await;
    let world = &pair.site.world;
    let payment = Payment {
        remittance: String::new(),
        ..world.payout(MOVE).await.unwrap().workflow.payment
    };
    moves::start(&*world.ledger, MOVE + 1, payment, DAY_S, world.clock.now())
        .await
        .unwrap();
    pair.work().await;
    let surplus = pair.site.proof().await.exceptions.remove(0);
    assert_eq!(
        (surplus.amount.minor, &*surplus.remittance, pair.gained()),
        (900_000, "Invoice 55", 0)
    );
}

#[tokio::test(start_paused = true)]
async fn an_unnamed_credit_of_a_similar_amount_fails_the_proof_at_once() {
    for (deposits, gap) in [
        (deposits_from("camt.054"), -200),
        (deposits_from("camt.053"), 200),
        (String::new(), -200),
    ] {
        let mut pair = two_banks(&deposits).await;
        pair.send_move(RAIL).await;
        pair.site.bank.post(credit(CENTS + gap, "FX"));
        pair.end_day().await;
        let exceptions = pair.site.proof().await.exceptions;
        let found = exceptions
            .iter()
            .find(|item| item.amount.minor == i128::from(gap))
            .unwrap();
        pair.site.resolve(&found.id, Resolution::Fee).await.unwrap();
        pair.assert_clean(CENTS + gap).await;
        assert_eq!(pair.fees(), i128::from(-gap));
    }
}
