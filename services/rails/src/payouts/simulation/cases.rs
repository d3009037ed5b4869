//! Single cases, each with its right result.

use farthing_rules::View as _;
use farthing_test_bank::Faults;

use super::world::{CENTS, HOUR_MS, RAILS, World};
use crate::failure::{Class, Failure};
use crate::workflow::heal::Adjustment;
use crate::workflow::operator::Action;
use crate::workflow::restore::mark_reconciled;
use crate::workflow::steps::Money;
use crate::workflow::worker::lock;
use crate::workflow::{Note, Phase, Workflow, books, chain, workflow_key};

const RESERVED: (i128, u128) = (0, CENTS as u128);
const CHARGED: (i128, u128) = (CENTS as i128, 0);
const FREE: (i128, u128) = (0, 0);

fn lagging(ms: u64) -> Faults {
    Faults {
        lag_ms: ms..=ms,
        ..Faults::default()
    }
}

/// Payout 1 after its first transmission.
async fn sent(rail: &str, deadline_s: u32, faults: Faults) -> World {
    let world = World::new(0, faults);
    world.start(1, Some(rail), deadline_s).await;
    world.work_after(0).await;
    world
}

#[track_caller]
fn assert_ends(world: &World, id: u128, balance: (i128, u128)) {
    assert_eq!((world.balance(id), world.check(id)), (balance, Ok(())));
}

#[tokio::test(start_paused = true)]
async fn funds_stay_reserved_past_the_deadline_until_the_bank_answers() {
    let replayed = |duplicate_codes| Faults {
        replay: 1.0,
        duplicate_codes,
        ..lagging(HOUR_MS)
    };
    for rail in RAILS {
        for faults in [
            Faults {
                lose_response: 1.0,
                ..lagging(HOUR_MS)
            },
            replayed(&["DUPL"]),
            replayed(&["AM05"]),
            replayed(&["UNKNOWN"]),
        ] {
            let world = sent(rail, 1_200, faults).await;
            for _ in 0..20 {
                world.work_after(120_000).await;
                assert_eq!(world.balance(1), RESERVED);
                assert!(
                    world.act(1, Action::Retry).await.is_err()
                        && world.act(1, Action::Cancel).await.is_err()
                );
            }
            assert!(
                world.payout(1).await.unwrap().needs_operator() && lock(&world.progress).stuck > 0
            );
            world.work_after(HOUR_MS).await;
            assert_ends(&world, 1, CHARGED);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn an_order_that_never_arrived_is_resent_unless_an_operator_stops_it() {
    for rail in RAILS {
        for stops in [false, true] {
            let world = sent(
                rail,
                86_400,
                Faults {
                    throttle: 1.0,
                    ..Faults::default()
                },
            )
            .await;
            lock(&world.bank).faults = Faults::default();
            if stops {
                let error = world.act(1, Action::Unpaid).await.unwrap_err();
                assert!(error.to_string().contains("has now stopped"), "{error}");
                world.work_after(HOUR_MS).await;
                world.act(1, Action::Unpaid).await.unwrap();
                world.act(1, Action::Cancel).await.unwrap();
            }
            world.work_after(HOUR_MS).await;
            assert_eq!(lock(&world.progress).orders, 1);
            assert_ends(&world, 1, if stops { FREE } else { CHARGED });
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_status_report_settles_from_the_response_or_the_mailbox() {
    let faults = Faults {
        status_report: 1.0,
        ..lagging(HOUR_MS)
    };
    assert_ends(&sent("iso", 60, faults.clone()).await, 1, CHARGED);
    let world = sent(
        "iso",
        60,
        Faults {
            lose_response: 1.0,
            ..faults
        },
    )
    .await;
    world.work_after(1_000).await;
    assert_ends(&world, 1, CHARGED);
}

#[tokio::test(start_paused = true)]
async fn a_return_after_a_year_is_booked_once() {
    let year = 365 * 24 * HOUR_MS;
    for (rail, return_fee, by_hand) in [
        ("iso", 0, false),
        ("ach", 0, false),
        ("iso", 150, false),
        ("ach", 0, true),
    ] {
        let world = sent(
            rail,
            60,
            Faults {
                give_back: 1.0,
                return_ms: year..=year,
                return_fee,
                ..Faults::default()
            },
        )
        .await;
        assert_eq!(world.balance(1), CHARGED);
        if by_hand {
            world.act(1, Action::Unpaid).await.unwrap();
        }
        for _ in 0..2 {
            world.work_after(year).await;
            assert_eq!(world.balance(1), (return_fee.into(), 0), "{rail}");
        }
        assert_eq!(lock(&world.progress).stuck, 0);
    }
}

#[tokio::test(start_paused = true)]
async fn after_a_restore_nothing_is_sent_or_refunded_unchecked() {
    for rail in RAILS {
        let world = World::new(0, lagging(HOUR_MS));
        world.start(1, None, 60).await;
        let backup = world.backup();
        world.start(2, Some(rail), 60).await;
        world.work_after(0).await;
        world.restore(&backup);
        assert!(world.act(1, Action::Cancel).await.is_err());
        world.work_after(60_000).await;
        let fresh = u128::from(world.now_ms()) << 80 | 7 << 76 | 2 << 62;
        for id in [2, 3, fresh] {
            world.start(id, Some(rail), 60).await;
        }
        mark_reconciled(&*world.ledger).await.unwrap();
        world.start(4, Some(rail), 60).await;
        world.work_after(0).await;
        assert_eq!(
            [1, 2, 3, 4, fresh].map(|id| world.balance(id)),
            [RESERVED, RESERVED, RESERVED, CHARGED, CHARGED]
        );
        world.work_after(HOUR_MS).await;
        assert_eq!(world.balance(3), RESERVED);
        world.act(3, Action::Unpaid).await.unwrap();
        world.act(3, Action::Retry).await.unwrap();
        world.work_after(0).await;
        for id in 1..=4 {
            assert_ends(&world, id, CHARGED);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_hold_voided_by_an_administrator_never_makes_a_free_payout() {
    for is_sent in [false, true] {
        let world = World::new(
            0,
            Faults {
                lose_response: 1.0,
                ..Faults::default()
            },
        );
        world.start(1, None, 3_600).await;
        if is_sent {
            world.work_after(0).await;
        }
        // Below feature level 3, a plain transfer could do this. Now the chain must also write the payout's record.
        let mut payout = world.payout(1).await.unwrap();
        payout.find_slot(&*world.ledger).await.unwrap();
        let void = books::transfers(&payout.workflow, &Money::GiveBack(None), || 99);
        let step = chain::write(&*world.ledger, &[&payout], void).await;
        assert_eq!(world.balance(1), (0, 0), "{step:?}");
        world.work_after(60_000).await;
        assert_ends(&world, 1, if is_sent { CHARGED } else { FREE });
    }
}

#[tokio::test(start_paused = true)]
async fn no_two_ach_files_share_an_identity() {
    let world = World::new(0, Faults::default());
    for id in 1..=40 {
        world.start(id, Some("ach"), 3_600).await;
    }
    let workers = [world.worker(), world.worker()];
    let steps = world
        .due()
        .into_iter()
        .zip(workers.iter().cycle())
        .map(|(entry, worker)| worker.carry(entry));
    futures::future::try_join_all(steps).await.unwrap();
    for id in 1..=40 {
        assert_ends(&world, id, CHARGED);
    }
}

/// Stores a workflow as release 4567548 did: without `safety`.
fn store_as_released(world: &World, workflow: &Workflow) {
    let key = workflow_key(workflow.id).unwrap();
    world.overwrite((key.namespace(), key.key()), &workflow.to_bytes());
}

#[tokio::test(start_paused = true)]
async fn a_payout_whose_order_the_previous_release_abandoned_is_held() {
    for (class, code, message) in [
        (Class::UnknownOutcome, "never", "the order never arrived"),
        (Class::RiskReview, "AM05", ""),
        (Class::RiskReview, "ZZ99", ""),
    ] {
        let world = World::new(0, Faults::default());
        world.start(1, None, 60).await;
        let mut workflow = world.payout(1).await.unwrap().workflow;
        workflow.history.push(Note::new(
            0,
            "iso",
            &Failure::new(class, code, message),
            Adjustment::Switch,
        ));
        store_as_released(&world, &workflow);
        for pause in [0, HOUR_MS] {
            world.work_after(pause).await;
            assert_eq!(world.balance(1), RESERVED);
        }
        world.act(1, Action::Paid(None, None)).await.unwrap();
        assert_eq!(world.balance(1), CHARGED);
    }
}

#[tokio::test(start_paused = true)]
async fn an_order_in_flight_is_safe_with_workers_of_both_releases() {
    let world = sent(
        "ach",
        86_400,
        Faults {
            lose_response: 1.0,
            ..lagging(HOUR_MS)
        },
    )
    .await;
    let record = lock(&world.ledger.state)
        .record(&workflow_key(1).unwrap())
        .unwrap();
    assert!(
        matches!(Workflow::from_bytes(&record.value).unwrap().phase, Phase::Sent(it) if it.accepted)
    );
    store_as_released(&world, &world.payout(1).await.unwrap().workflow);
    for pause in [60_000, HOUR_MS] {
        world.work_after(pause).await;
    }
    assert_ends(&world, 1, CHARGED);
}

#[tokio::test(start_paused = true)]
async fn an_operator_cannot_undo_what_the_bank_has_accepted_or_just_confirmed() {
    let world = World::new(
        0,
        Faults {
            booking_ms: HOUR_MS..=HOUR_MS,
            ..Faults::default()
        },
    );
    world.start(1, None, 86_400).await;
    let backup = world.backup();
    world.work_after(0).await;
    world.restore(&backup);
    for (pause, reason) in [
        (60_000, "may still pay"),
        (HOUR_MS, "confirmed it meanwhile"),
    ] {
        world.work_after(pause).await;
        let error = world.act(1, Action::Unpaid).await.unwrap_err();
        assert!(error.to_string().contains(reason), "{error}");
    }
    assert_ends(&world, 1, CHARGED);
    assert!(
        world
            .act(1, Action::Returned(Some(CENTS + 1)))
            .await
            .is_err()
    );
    world
        .act(1, Action::Returned(Some(CENTS - 150)))
        .await
        .unwrap();
    assert_eq!(world.balance(1), (150, 0));
}

#[tokio::test(start_paused = true)]
async fn a_payout_recorded_as_paid_still_gets_its_return() {
    for is_restored in [false, true] {
        let faults = Faults {
            lose_response: 1.0,
            give_back: 1.0,
            return_ms: HOUR_MS..=HOUR_MS,
            ..lagging(HOUR_MS)
        };
        let world = sent("ach", 60, faults).await;
        let reference =
            crate::ach::outgoing::identification(world.payout(1).await.unwrap().order_id(1));
        if is_restored {
            world.restore(&world.backup());
        }
        let paid = world
            .act(1, Action::Paid(Some("ach"), Some(&reference)))
            .await
            .unwrap();
        assert!(
            paid.due().is_some(),
            "it is not watched during the rail's finality"
        );
        world.work_after(HOUR_MS).await;
        assert_ends(&world, 1, FREE);
    }
}

#[tokio::test(start_paused = true)]
async fn a_deduction_learned_after_a_full_refund_is_booked_once_as_a_fee() {
    let world = sent(
        "iso",
        60,
        Faults {
            lose_response: 1.0,
            give_back: 1.0,
            return_fee: 150,
            return_ms: 60_000..=60_000,
            ..Faults::default()
        },
    )
    .await;
    for _ in 0..2 {
        world.work_after(HOUR_MS).await;
        assert_eq!(
            [1, books::fees_account(840).0].map(|id| world.balance(id)),
            [FREE, (150, 0)]
        );
    }
    assert_eq!(lock(&world.progress).stuck, 0);
}
