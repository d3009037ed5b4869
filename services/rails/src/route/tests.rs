use super::*;

const S: u64 = 1_000_000_000;
/// Monday 21 September 2026, 10:00 UTC.
const NOW: u64 = 1_789_984_800 * S;

const REGISTRY: &str = r#"
[[rail]]
name = "cheap"
adapter = "simulated"
currencies.EUR = { amount_max = 50_000, fee = [{ fixed = 5 }] }
[[rail]]
name = "dear"
adapter = "simulated"
in_flight_max = 2
currencies.EUR = { amount_min = 100, amount_max = 100_000, fee = [{ fixed = 30 }] }
[[rail]]
name = "slow"
adapter = "simulated"
calendar = { settlement = { business_days = 1, at = "08:00" } }
currencies.EUR = { amount_max = 100_000 }
currencies.USD = { amount_max = 100_000 }
"#;

const CHEAP: RailIndex = RailIndex(0);
const DEAR: RailIndex = RailIndex(1);
const SLOW: RailIndex = RailIndex(2);

fn registry() -> Registry {
    Registry::load(REGISTRY).unwrap()
}

fn router() -> Router {
    let mut router = Router::new(&registry(), Config::default(), 7).unwrap();
    router.prefer(Preference::Balanced);
    router
}

fn payment(amount: u64) -> Payment {
    Payment {
        currency: "EUR".parse().unwrap(),
        amount,
        value: 200,
        retry_cost: 20,
        now: NOW,
        deadline: Some(NOW + 60 * S),
        priority: Priority::Urgent,
        tried: RailSet::default(),
    }
}

fn tell(router: &mut Router, rail: RailIndex, now: u64, result: Result<Option<u64>, Class>) {
    router.sent(rail, now);
    router.learn(&Outcome {
        rail,
        currency: "EUR".parse().unwrap(),
        amount: 1_000,
        sent: now,
        ended: now + S / 10,
        result,
        retry_after_ms: None,
    });
}

fn reason(route: &Route, rail: RailIndex) -> Reason {
    route.candidates[usize::from(rail.0)].weighed.unwrap_err()
}

#[test]
fn the_rail_that_promises_most_is_taken_and_the_others_say_why_not() {
    let mut router = router();
    let route = router.route(&payment(1_000));
    assert_eq!(route.chosen, Some(CHEAP));
    assert!(matches!(reason(&route, SLOW), Reason::Late(_)));
    let numbers = route.choice().unwrap().1;
    let sum = numbers.probability * 200.0
        - 5.0
        - numbers.retry_cost
        - numbers.delay_cost
        - numbers.liquidity_cost;
    assert!((numbers.expected - sum).abs() < 1e-9);

    let route = router.route(&payment(60_000));
    assert_eq!(
        (route.chosen, reason(&route, CHEAP)),
        (Some(DEAR), Reason::AmountMax(50_000))
    );
    let small = router.route(&payment(99));
    assert_eq!(reason(&small, DEAR), Reason::AmountMin(100));
    let again = Payment {
        tried: RailSet::default().with(CHEAP),
        ..payment(1_000)
    };
    let route = router.route(&again);
    assert_eq!(
        (route.chosen, reason(&route, CHEAP)),
        (Some(DEAR), Reason::Tried)
    );
    let dollars = Payment {
        currency: "USD".parse().unwrap(),
        deadline: None,
        ..payment(1_000)
    };
    let route = router.route(&dollars);
    assert_eq!(
        (route.chosen, reason(&route, CHEAP)),
        (Some(SLOW), Reason::Currency)
    );
    router.sent(DEAR, NOW);
    router.sent(DEAR, NOW);
    let route = router.route(&payment(60_000));
    assert_eq!(
        (route.chosen, reason(&route, DEAR)),
        (None, Reason::Busy(2))
    );
}

#[test]
fn money_at_the_rail_bounds_what_is_sent_there_and_its_price_counts() {
    let mut router = router();
    let eur = "EUR".parse().unwrap();
    router.set_liquidity(
        CHEAP,
        eur,
        Liquidity {
            available: 1_004,
            price_bps: 0.0,
        },
    );
    assert_eq!(
        reason(&router.route(&payment(1_000)), CHEAP),
        Reason::Prefunding(1_004)
    );
    router.set_liquidity(
        CHEAP,
        eur,
        Liquidity {
            available: 1_005,
            price_bps: 0.0,
        },
    );
    assert_eq!(router.route(&payment(1_000)).chosen, Some(CHEAP));
    // 5 % to bring 1,000 there again are 50, more than the other rail's fee.
    router.set_liquidity(
        CHEAP,
        eur,
        Liquidity {
            available: u64::MAX,
            price_bps: 500.0,
        },
    );
    assert_eq!(router.route(&payment(1_000)).chosen, Some(DEAR));
}

#[test]
fn a_rail_that_fails_or_charges_more_than_it_said_loses_its_payments() {
    let mut failing = router();
    (0..40).for_each(|_| tell(&mut failing, DEAR, NOW, Ok(Some(30))));
    // Refusals are no reason for the breaker, only for a lower probability.
    (0..10).for_each(|_| tell(&mut failing, CHEAP, NOW, Err(Class::Permanent)));
    assert_eq!(failing.route(&payment(1_000)).chosen, Some(DEAR));
    // Accounts that do not exist are not the rail's fault.
    let mut innocent = router();
    (0..10).for_each(|_| tell(&mut innocent, CHEAP, NOW, Err(Class::InvalidDestination)));
    assert_eq!(innocent.route(&payment(1_000)).chosen, Some(CHEAP));
    let mut dear = router();
    tell(&mut dear, CHEAP, NOW, Ok(Some(70)));
    let route = dear.route(&payment(1_000));
    assert_eq!(route.chosen, Some(DEAR));
    let numbers = route.candidates[0].weighed.unwrap();
    assert_eq!((numbers.fee_scheduled, numbers.fee), (5, 70));
}

#[test]
fn a_broken_rail_is_left_alone_then_tried_by_one_payment() {
    let mut router = router();
    (0..30).for_each(|_| tell(&mut router, CHEAP, NOW - 100 * S, Ok(None)));
    while router.health(CHEAP, NOW).unwrap().gate == Gate::Closed {
        tell(&mut router, CHEAP, NOW, Err(Class::RailDown));
    }
    let route = router.route(&payment(1_000));
    assert_eq!(route.chosen, Some(DEAR));
    assert!(matches!(
        reason(&route, CHEAP),
        Reason::Breaker(Gate::Open { .. })
    ));
    let later = Payment {
        now: NOW + 31 * S,
        deadline: None,
        ..payment(1_000)
    };
    assert!(router.route(&later).candidates[0].weighed.is_ok());
    router.sent(CHEAP, later.now);
    assert_eq!(
        reason(&router.route(&later), CHEAP),
        Reason::Breaker(Gate::Trying)
    );
}

#[test]
fn the_same_seed_and_state_give_the_same_answer_also_after_a_restart() {
    let mut first = router();
    let ask = Payment {
        priority: Priority::Normal,
        deadline: None,
        ..payment(1_000)
    };
    for round in 0..500 {
        let rail = first.route(&ask).chosen.unwrap();
        tell(
            &mut first,
            rail,
            NOW + round * S,
            if round % 4 == 0 {
                Err(Class::Permanent)
            } else {
                Ok(Some(9))
            },
        );
    }
    let text = serde_json::to_string(&first.state()).unwrap();
    assert!(text.len() < 20_000, "{} bytes", text.len());
    let mut second = Router::restore(
        &registry(),
        Config::default(),
        serde_json::from_str(&text).unwrap(),
    )
    .unwrap();
    second.prefer(Preference::Balanced);
    for _ in 0..200 {
        let route = first.route(&ask);
        assert_eq!(first.replay(&ask, route.seed).candidates, route.candidates);
        assert_eq!(second.route(&ask), route);
    }
}

#[test]
fn exploration_is_bounded_and_never_done_with_urgent_payments() {
    let mut router = router();
    let ask = Payment {
        priority: Priority::Normal,
        deadline: None,
        value: 2_000,
        ..payment(1_000)
    };
    let explored = (0..5_000).filter(|_| router.route(&ask).explores).count();
    assert!((50..=800).contains(&explored), "{explored}");
    assert!((0..500).all(|_| !router.route(&payment(1_000)).explores));
}

#[test]
fn the_explanation_and_the_record_hold_every_number() {
    let route = router().route(&payment(1_000));
    let words = route.explain();
    for part in [
        "sent by cheap",
        "seed",
        "- fee 30 -",
        "slow: ineligible, it would settle in",
        "after the deadline",
    ] {
        assert!(words.contains(part), "\"{part}\" is not in: {words}");
    }
    let record = serde_json::to_value(&route).unwrap();
    assert_eq!(record["candidates"][0]["rail"], "cheap");
    assert_eq!(record["candidates"][0]["weighed"]["Ok"]["fee"], 5);
}

#[test]
fn states_and_numbers_from_outside_do_no_harm() {
    let mut router = router();
    for rail in [RailIndex(3), RailIndex(200)] {
        tell(&mut router, rail, NOW, Ok(None));
        assert_eq!(router.health(rail, NOW), None);
    }
    let wild = Payment {
        amount: u64::MAX,
        value: u64::MAX,
        retry_cost: u64::MAX,
        now: u64::MAX,
        deadline: Some(0),
        ..payment(1)
    };
    assert_eq!(router.route(&wild).chosen, None);
    let mut state = serde_json::to_value(router.state()).unwrap();
    state["rails"]["cheap"]["currencies"]["EUR"]["hours"] =
        serde_json::json!([[9_999_999_999_u64, [1.0, 1.0, 5]], [3, [-5.0, 1e30, 5]]]);
    state["rails"]["cheap"]["overall"] = serde_json::json!([-1.0, 1e35, 0]);
    let state = serde_json::from_value(state).unwrap();
    let mut restored = Router::restore(&registry(), Config::default(), state).unwrap();
    assert_eq!(restored.route(&payment(1_000)).chosen, Some(CHEAP));
}

#[test]
fn what_money_costs_at_a_rail_stands_in_the_registry() {
    let priced = "amount_max = 50_000, liquidity_bps = 500,";
    let text = REGISTRY.replacen("amount_max = 50_000,", priced, 1);
    let registry = Registry::load(&text).unwrap();
    let mut router = Router::new(&registry, Config::default(), 7).unwrap();
    // 5 % to bring 1,000 there again are 50, more than the other rail's fee.
    assert_eq!(router.route(&payment(1_000)).chosen, Some(DEAR));
}
