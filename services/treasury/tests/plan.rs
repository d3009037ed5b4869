//! Plans: money is kept, bounds and deadlines hold, and what is said to be unmet is.

#![allow(clippy::unwrap_used)]

use std::collections::BTreeMap;

use farthing_treasury::plan::{
    MILLION, Plan, Pool, Problem, Quality, Reason, Search, Side, Way, Worth, plan,
};
use proptest::prelude::*;

fn pool(id: &str, currency: &str, balance: i64) -> Pool {
    Pool {
        id: id.to_owned(),
        currency: currency.to_owned(),
        balance,
        in_flight: 0,
        lowest: 100,
        target: 500,
        highest: 1_000,
        needed_within_s: None,
    }
}

fn way(from: &str, to: &str, rail: &str) -> Way {
    Way {
        from: from.to_owned(),
        to: to.to_owned(),
        rail: rail.to_owned(),
        least: 0,
        most: 10_000,
        cost_ppm: 100,
        fee: 0,
        spread_ppm: 0,
        takes_s: 10,
    }
}

fn made(pools: Vec<Pool>, ways: Vec<Way>) -> (Problem, Plan) {
    let prices = BTreeMap::from([("EUR".to_owned(), 1_100_000), ("USD".to_owned(), 1_000_000)]);
    let problem = Problem {
        pools,
        ways,
        prices,
        worth: Worth::default(),
    };
    let found = plan(&problem, Search::default()).unwrap();
    check(&problem, &found);
    (problem, found)
}

fn moved(plan: &Plan) -> Vec<(&str, u64, u64)> {
    plan.moves
        .iter()
        .map(|it| (it.rail.as_str(), it.amount, it.arriving))
        .collect()
}

/// Executes the moves in the order of their starts: ways hold what they carry, no pool pays what it has not got, and exactly the pools
/// that are out of their band in the end are said to be.
fn check(problem: &Problem, plan: &Plan) {
    let place = |id: &str| problem.pools.iter().position(|it| it.id == id).unwrap();
    let hold = |pool: &Pool| i128::from(pool.balance) + i128::from(pool.in_flight);
    let mut held: Vec<i128> = problem.pools.iter().map(hold).collect();
    // What comes after it is needed, and what is paid: it may travel on.
    let mut late = vec![0; held.len()];
    let mut paid = vec![0; held.len()];
    let mut events = Vec::new();
    for step in &plan.moves {
        let way = &problem.ways[step.way];
        assert!(
            (way.least.max(1)..=way.most).contains(&step.amount),
            "{step:?} by {way:?}"
        );
        let (Some(starts), Some(arrives)) = (step.starts_s, step.arrives_s) else {
            return;
        };
        assert_eq!(starts + way.takes_s, arrives);
        let to = place(&step.to);
        let pool = &problem.pools[to];
        if pool.needed_within_s.is_some_and(|within| arrives > within)
            && hold(pool) < pool.lowest.into()
        {
            late[to] += i128::from(step.arriving);
        }
        paid[place(&step.from)] += i128::from(step.amount);
        events.push((starts, 1, place(&step.from), -i128::from(step.amount)));
        events.push((arrives, 0, to, i128::from(step.arriving)));
    }
    events.sort_unstable();
    for (_, _, place, change) in events {
        held[place] += change;
        let pool = &problem.pools[place];
        let least = hold(pool).min(pool.lowest.into()).min(0);
        assert!(
            change > 0 || held[place] >= least,
            "{} holds {}",
            pool.id,
            held[place]
        );
    }
    let late = late
        .iter()
        .zip(paid)
        .map(|(&late, paid)| late - paid.min(late));
    for ((pool, held), late) in problem.pools.iter().zip(held).zip(late) {
        let said = plan.unmet.iter().find(|it| it.pool == pool.id);
        let said = said.map(|it| (it.side, i128::from(it.amount)));
        let (lowest, highest) = (i128::from(pool.lowest), i128::from(pool.highest));
        let found = if held - late < lowest {
            Some((Side::Missing, lowest - held + late))
        } else {
            (held > highest).then(|| (Side::Excess, held - highest))
        };
        assert_eq!(said, found, "{}", pool.id);
    }
}

#[test]
fn a_pool_under_its_band_is_brought_to_its_target_by_the_cheapest_way() {
    let dear = Way {
        cost_ppm: 900,
        ..way("bank", "shop", "card")
    };
    let cheap = Way {
        most: 300,
        ..way("bank", "shop", "transfer")
    };
    let (problem, plan) = made(
        vec![pool("bank", "EUR", 1_000), pool("shop", "EUR", 20)],
        vec![dear, cheap],
    );
    assert_eq!(moved(&plan), [("card", 180, 180), ("transfer", 300, 300)]);
    assert_eq!((plan.quality, plan.costs["EUR"]), (Quality::Exact, 2));
    assert_eq!(
        plan.explain(&problem, |_| 2).lines().next().unwrap(),
        "Move 1.80 EUR from bank to shop by card; it arrives in 10 s and costs 0.01 EUR. shop is 0.80 EUR under its lowest balance; \
         bank is within its band."
    );
}

#[test]
fn pools_within_their_bands_are_left_alone() {
    let pools = vec![pool("bank", "EUR", 1_000), pool("shop", "EUR", 100)];
    let free = Way {
        cost_ppm: 0,
        ..way("bank", "shop", "transfer")
    };
    assert_eq!(made(pools, vec![free]).1.moves, []);
}

#[test]
fn what_is_unmet_says_why() {
    let reason = |pools: Vec<Pool>, ways| {
        let (_, plan) = made(pools, ways);
        let unmet = plan
            .unmet
            .iter()
            .map(|it| (it.pool.clone(), it.reason))
            .collect::<Vec<_>>();
        assert_eq!(unmet.len(), 1, "{unmet:?}");
        assert_eq!(unmet[0].0, "shop");
        unmet[0].1
    };
    let pools = || vec![pool("bank", "EUR", 1_000), pool("shop", "EUR", 20)];
    let transfer = || way("bank", "shop", "transfer");
    assert_eq!(reason(pools(), vec![]), Reason::NoWay);
    assert_eq!(
        reason(
            pools(),
            vec![Way {
                most: 50,
                ..transfer()
            }]
        ),
        Reason::WaysFull
    );
    assert_eq!(
        reason(
            pools(),
            vec![Way {
                fee: 5_000,
                ..transfer()
            }]
        ),
        Reason::TooDear
    );
    let mut poor = pools();
    poor[0].balance = 100;
    assert_eq!(reason(poor, vec![transfer()]), Reason::NothingToSpare);
    let mut hurried = pools();
    hurried[1].needed_within_s = Some(9);
    assert_eq!(reason(hurried, vec![transfer()]), Reason::TooLate);
}

#[test]
fn moves_that_wait_for_each_other_are_in_time_or_not_made() {
    let mut pools = vec![
        pool("bank", "EUR", 1_000),
        pool("hub", "EUR", 0),
        pool("shop", "EUR", 0),
        pool("vault", "EUR", 1_000),
    ];
    (pools[1].lowest, pools[1].target) = (0, 0);
    pools[2].needed_within_s = Some(15);
    let slow = way("bank", "hub", "first");
    let then = way("hub", "shop", "second");
    let dear = Way {
        cost_ppm: 900,
        ..way("vault", "shop", "card")
    };
    let (_, plan) = made(
        pools.clone(),
        vec![slow.clone(), then.clone(), dear.clone()],
    );
    assert_eq!(moved(&plan), [("card", 500, 500)]);
    assert!(plan.hurried);
    pools[2].needed_within_s = Some(20);
    let (_, plan) = made(pools, vec![slow, then, dear]);
    assert_eq!(moved(&plan), [("first", 500, 500), ("second", 500, 500)]);
    assert_eq!(
        (plan.moves[1].starts_s, plan.moves[1].arrives_s),
        (Some(10), Some(20))
    );
}

#[test]
fn a_conversion_brings_at_least_what_is_needed() {
    let exchange = Way {
        spread_ppm: 5_000,
        ..way("euros", "dollars", "exchange")
    };
    let (_, plan) = made(
        vec![pool("euros", "EUR", 1_000), pool("dollars", "USD", 0)],
        vec![exchange],
    );
    // 100 dollars at 1.1 less half a percent are 91.4 euros. More, up to the target, is not worth the spread.
    assert_eq!(moved(&plan), [("exchange", 92, 100)]);
    assert!(plan.converted);
}

#[test]
fn nothing_is_paid_for_a_conversion_that_brings_nothing() {
    let exchange = Way {
        most: 1,
        ..way("dollars", "euros", "exchange")
    };
    let (_, plan) = made(
        vec![pool("dollars", "USD", 1_000), pool("euros", "EUR", 0)],
        vec![exchange],
    );
    // One cent is worth less than a euro cent.
    assert_eq!(moved(&plan), []);
}

#[test]
fn money_too_late_for_one_need_travels_on_to_another() {
    let hurried = Pool {
        needed_within_s: Some(10),
        ..pool("dollars", "USD", 0)
    };
    let pools = vec![
        pool("euros", "EUR", 1_000),
        hurried,
        pool("vault", "USD", 1_000),
        pool("shop", "EUR", 0),
    ];
    let slow = Way {
        takes_s: 20,
        ..way("euros", "dollars", "slow")
    };
    let in_time = Way {
        most: 100,
        ..way("vault", "dollars", "in time")
    };
    let (_, plan) = made(pools, vec![slow, in_time, way("dollars", "shop", "back")]);
    assert_eq!((moved(&plan).len(), plan.unmet), (3, vec![]));
}

#[test]
fn a_fee_for_each_use_makes_one_way_out_of_two() {
    let first = Way {
        fee: 30,
        most: 300,
        ..way("bank", "shop", "narrow")
    };
    let second = Way {
        fee: 50,
        cost_ppm: 200,
        ..way("bank", "shop", "wide")
    };
    let (_, plan) = made(
        vec![pool("bank", "EUR", 1_000), pool("shop", "EUR", 0)],
        vec![first, second],
    );
    // Being at the target is worth little, being in the band ten times the amount: the cheap way, as far as it goes.
    assert_eq!(
        (moved(&plan), plan.quality),
        (vec![("narrow", 300, 300)], Quality::Searched)
    );
}

fn problems() -> impl Strategy<Value = Problem> {
    let bands = (
        0..200_i64,
        0..200_i64,
        0..200_i64,
        -50..900_i64,
        prop::option::weighted(0.2, 0..60_u64),
    );
    let pools = prop::collection::vec(bands, 6).prop_map(|pools| {
        let pools = pools.into_iter().enumerate().map(
            |(at, (lowest, target, highest, balance, within))| Pool {
                id: format!("pool {at}"),
                currency: if at < 4 { "EUR" } else { "USD" }.to_owned(),
                balance,
                in_flight: 0,
                lowest,
                target: lowest + target,
                highest: lowest + target + highest,
                needed_within_s: within,
            },
        );
        pools.collect::<Vec<_>>()
    });
    let way = (
        0..6_usize,
        1..6_usize,
        0..400_u64,
        0..2_000_u32,
        0..4_u64,
        0..40_u64,
        0..30_u64,
    );
    (pools, prop::collection::vec(way, 0..14)).prop_map(|(pools, ways)| {
        let ways = ways
            .into_iter()
            .map(|(from, step, most, cost_ppm, fee, least, takes_s)| {
                let to = (from + step) % 6;
                let (from, to) = (&pools[from], &pools[to]);
                Way {
                    from: from.id.clone(),
                    to: to.id.clone(),
                    rail: "rail".to_owned(),
                    least: if least < 20 { 0 } else { least.min(most) },
                    most,
                    cost_ppm,
                    fee: fee / 3,
                    spread_ppm: if from.currency == to.currency {
                        0
                    } else {
                        2_500
                    },
                    takes_s,
                }
            });
        let ways = ways.collect();
        let prices = BTreeMap::from([("EUR".to_owned(), 1_083_219), ("USD".to_owned(), 1_000_000)]);
        Problem {
            pools,
            ways,
            prices,
            worth: Worth::default(),
        }
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 1_000, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn money_is_kept_and_bounds_hold(problem in problems()) {
        let found = plan(&problem, Search::default()).unwrap();
        check(&problem, &found);
        prop_assert_eq!(plan(&problem, Search::default()).unwrap(), found);
    }
}

#[test]
fn the_largest_amounts_and_costs_do_not_overflow() {
    let most = 1_u64 << 60;
    let pools = (0..30).map(|at| Pool {
        balance: if at % 2 == 0 {
            most as i64
        } else {
            -(most as i64)
        },
        lowest: 0,
        target: (most / 2) as i64,
        highest: most as i64,
        ..pool(&at.to_string(), "EUR", 0)
    });
    let pools: Vec<Pool> = pools.collect();
    let ways = (0..29).map(|at| Way {
        most,
        fee: most,
        cost_ppm: MILLION,
        ..way(&at.to_string(), &(at + 1).to_string(), "rail")
    });
    let (ways, worth) = (
        ways.collect(),
        Worth {
            outside_ppm: 500 * MILLION,
            away_ppm: 500 * MILLION,
        },
    );
    let problem = Problem {
        pools,
        ways,
        worth,
        prices: BTreeMap::new(),
    };
    check(&problem, &plan(&problem, Search::default()).unwrap());
}

#[test]
fn a_problem_that_contradicts_itself_is_refused() {
    let refused = |pools: Vec<Pool>, ways| {
        let problem = Problem {
            pools,
            ways,
            ..Problem::default()
        };
        plan(&problem, Search::default()).unwrap_err().to_string()
    };
    let pools = || vec![pool("bank", "EUR", 0), pool("shop", "USD", 0)];
    assert!(refused(vec![pool("bank", "EUR", 0); 2], vec![]).contains("duplicate pool \"bank\""));
    assert!(refused(pools(), vec![way("bank", "till", "card")]).contains("names an unknown pool"));
    assert!(
        refused(pools(), vec![way("bank", "shop", "card")]).contains("no price between 1 and 2^32")
    );
    let crooked = Pool {
        target: 2_000,
        ..pool("bank", "EUR", 0)
    };
    assert!(refused(vec![crooked], vec![]).contains("lowest <= target <= highest"));
}
