//! Entries without a reference, while several items have their amount.

use farthing_ledger::TransferFlags;

use super::pair::{OTHER_ACCOUNT, Pair, SECOND};
use super::*;
use crate::workflow::moves;

const CENTS: i64 = 30_000;

/// Returns after the sending bank has debited both.
async fn two_moves(deposits: &str) -> (Pair, Vec<Order>) {
    let mut pair = Pair::new(Site::sepa(deposits).await, OTHER_ACCOUNT, SECOND, "")
        .await
        .unwrap();
    pair.fund(SECOND, FUNDS);
    pair.end_day().await;
    for id in [77, 78] {
        let payment = Payment {
            account: books::incoming_account(RAIL, LEDGER),
            amount: CENTS as u64,
            rail: Some(SECOND.into()),
            ..pair.site.payment(id)
        };
        let world = &pair.site.world;
        moves::start(&*world.ledger, id, payment, DAY_S, world.clock.now())
            .await
            .unwrap();
    }
    let orders = pair.orders().await;
    for order in &orders {
        pair.other.post(entry_for(order, -CENTS, Mark::None));
    }
    pair.work().await;
    pair.end_day().await;
    (pair, orders)
}

#[tokio::test(start_paused = true)]
async fn one_credit_counts_for_one_move_in_any_order_of_reports() {
    for deposits in [String::new(), deposits_from("camt.054")] {
        for (order_of_reports, other) in [([0, 1], 0), ([1, 0], 0), ([0, 1], 1), ([1, 0], 1)] {
            for is_returned in [false, true] {
                let (mut pair, orders) = two_moves(&deposits).await;
                pair.site.bank.post(credit(CENTS, ""));
                pair.site.bank.close_day();
                pair.other.close_day();
                pair.site.catch_up().await;
                let reports = pair.site.bank.reports();
                for at in order_of_reports {
                    pair.site.deliver(reports[at].clone());
                    pair.work().await;
                    assert!(
                        pair.site.at_bank() <= (FUNDS + CENTS).into(),
                        "{deposits} {order_of_reports:?}"
                    );
                }
                match is_returned {
                    true => pair
                        .other
                        .post(entry_for(&orders[other], CENTS, Mark::Return)),
                    false => pair
                        .site
                        .bank
                        .post(entry_for(&orders[other], CENTS, Mark::None)),
                }
                pair.end_day().await;
                pair.assert_clean(if is_returned { CENTS } else { 2 * CENTS })
                    .await;
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn an_unnamed_debit_is_not_a_payout_that_the_bank_dates_later() {
    let mut site = Site::sepa("").await;
    let (_, order) = site.pay(1).await;
    site.bank.post(credit(-order.cents, ""));
    site.bank.close_day();
    let statement = site.bank.reports().pop().unwrap();
    site.catch_up().await;
    site.post(&[entry_for(&order, -order.cents, Mark::None)])
        .await;
    site.read(statement).await;
    assert!(site.apply(site.transfer(EQUITY, books::rail_account(RAIL, LEDGER), order.cents)));
    site.assert_ends_with(90_000, &[]).await;
}

#[tokio::test(start_paused = true)]
async fn a_conversion_for_another_amount_gives_up_the_credit_of_an_equal_one() {
    for (changed, received) in [
        (0, CENTS - 400),
        (1, CENTS - 400),
        (0, CENTS + 400),
        (1, CENTS + 400),
    ] {
        let mut site = Site::sepa(&deposits_from("camt.053")).await;
        let bought = |site: &Site, cents| Transfer {
            code: moves::MOVE_CODE,
            ..site.transfer(books::incoming_account(RAIL, LEDGER), EQUITY, cents)
        };
        let legs = [(); 2].map(|()| Transfer {
            flags: TransferFlags::PENDING,
            ..bought(&site, CENTS)
        });
        assert!(legs.iter().all(|leg| site.apply(*leg)));
        site.post(&[credit(CENTS, ""), credit(received, "")]).await;
        site.end_day().await;
        for (at, leg) in legs.iter().enumerate() {
            let cents = if at == changed { received } else { CENTS };
            assert!(site.apply(Transfer {
                pending_id: leg.id,
                flags: TransferFlags::POST_PENDING_TRANSFER,
                ..bought(&site, cents.min(CENTS))
            }));
            if cents > CENTS {
                assert!(site.apply(Transfer {
                    user_data_128: leg.id.0,
                    ..bought(&site, cents - CENTS)
                }));
            }
        }
        site.work().await;
        site.assert_ends_with(100_000, &[]).await;
        assert_eq!(site.in_suspense(), 0);
    }
}

#[tokio::test(start_paused = true)]
async fn a_fee_is_not_the_equal_one_of_an_earlier_statement() {
    let mut site = Site::sepa("").await;
    let fee = Entry {
        mark: Mark::Fee,
        ..credit(-20, "")
    };
    site.bank.post(fee.clone());
    site.bank.close_day();
    site.catch_up().await;
    let [notification, statement] = site.bank.reports().try_into().unwrap();
    site.deliver(statement);
    site.post(&[fee]).await;
    assert_eq!(site.at_bank(), i128::from(FUNDS - 40));
    site.read(notification).await;
    site.assert_ends_with(100_000, &[]).await;
}
