//! What a treasury may do by itself: the budget, the cool-down, the moves at once and the stop hold, whatever the plan says.

#![allow(clippy::unwrap_used)]

use farthing_treasury::Money;
use farthing_treasury::operate::{Entry, Held, Journal, Rules, Seen, Standing, decide};
use farthing_treasury::plan::Way;

const SECOND_NS: u64 = 1_000_000_000;
const NOW: u64 = 1_772_445_600 * SECOND_NS;

/// A bank with enough for two shops that are empty; each way costs 5.
fn rules(limits: &str) -> Rules {
    let pool = |id: &str, account: u32| {
        format!(
            "[[pools]]\nid = \"{id}\"\naccount = \"00000000-0000-0000-0000-00000000000{account}\"\ncurrency = \"EUR\"\nlowest = 500\ntarget = 1000\nhighest = 100000\n"
        )
    };
    let way = |to: &str| {
        format!(
            "[[ways]]\nfrom = \"bank\"\nto = \"{to}\"\nrail = \"books\"\nmost = 100000\nfee = 5\n"
        )
    };
    let parts = [
        format!("[limits]\n{limits}\n"),
        pool("bank", 1),
        pool("one", 2),
        pool("other", 3),
        way("one"),
        way("other"),
    ];
    Rules::load(&parts.concat()).unwrap()
}

fn held(rules: &Rules, journal: &Journal, stopped: Option<&str>) -> Vec<Option<Held>> {
    let seen = [50_000, 0, 0].map(|balance| Seen {
        balance,
        ..Seen::default()
    });
    let decision = decide(rules, &seen, journal, stopped, NOW).unwrap();
    decision.moves.into_iter().map(|it| it.held).collect()
}

/// A journal in which a move to `one` was made `ago_s` seconds ago.
fn moved(rules: &Rules, standing: Standing, ago_s: u64) -> Journal {
    let seen = [50_000, 0, 1_000].map(|balance| Seen {
        balance,
        ..Seen::default()
    });
    let decision = decide(rules, &seen, &Journal::default(), None, NOW).unwrap();
    let [proposed] = decision.moves.try_into().unwrap();
    assert_eq!(proposed.what.to, "one");
    let entry = Entry {
        id: "00000000-0000-0000-0000-000000000009".to_owned(),
        at: NOW - ago_s * SECOND_NS,
        currency: proposed.currency,
        what: proposed.what,
        standing,
    };
    Journal {
        moves: vec![entry],
        ..Journal::default()
    }
}

#[test]
fn the_budget_binds_within_a_look_and_over_a_day() {
    let none = Journal::default();
    let left = |cents| {
        Some(Held::Budget {
            left: Money::new(cents, 2, "EUR"),
        })
    };
    let cost = |euros| rules(&format!("cost_per_day = {{ EUR = {euros} }}"));
    assert_eq!(held(&cost(10), &none, None), [None, None]);
    assert_eq!(held(&cost(9), &none, None), [None, left(4)]);
    assert_eq!(held(&rules(""), &none, None), [left(0), left(0)]);

    let hour = 3_600;
    let spent = |standing, ago_s| {
        let rules = cost(9);
        held(&rules, &moved(&rules, standing, ago_s), None)
    };
    assert_eq!(spent(Standing::Done, hour), [left(4), left(4)]);
    // A rail keeps its fee for what it gives back.
    assert_eq!(spent(Standing::Returned, hour), [left(4), left(4)]);
    assert_eq!(spent(Standing::Failed, hour), [None, left(4)]);
    assert_eq!(spent(Standing::Done, 25 * hour), [None, left(4)]);
}

#[test]
fn moves_wait_for_each_other_and_for_whoever_has_stopped_them() {
    let rules = rules("cost_per_day = { EUR = 1000 }\ncool_down_s = 60\nin_flight_max = 1");
    let none = Journal::default();
    assert_eq!(held(&rules, &none, None), [None, Some(Held::InFlight)]);
    let stopped = Held::Stopped {
        why: "audit".to_owned(),
    };
    assert_eq!(
        held(&rules, &none, Some("audit")),
        [Some(stopped.clone()), Some(stopped)]
    );
    let after = |standing, ago_s| held(&rules, &moved(&rules, standing, ago_s), None);
    assert_eq!(
        after(Standing::Failed, 20),
        [Some(Held::CoolDown { for_s: 40 }), None]
    );
    assert_eq!(
        after(Standing::Moving, 60),
        [Some(Held::InFlight), Some(Held::InFlight)]
    );
    // The bank's balance does not show yet what has not begun.
    assert_eq!(
        after(Standing::Decided, 60),
        [Some(Held::Earlier), Some(Held::Earlier)]
    );
}

#[test]
fn a_move_that_waits_for_its_rail_holds_back_its_own_money_only() {
    let rules = rules("cost_per_day = { EUR = 1000 }");
    let journal = moved(&rules, Standing::Waiting, 60);
    // 1,000 are on their way to `one`, and the bank seems to have them still.
    let to_other = |bank| {
        let seen = [(bank, 0), (0, 1_000), (0, 0)].map(|(balance, in_flight)| Seen {
            balance,
            in_flight,
            ..Seen::default()
        });
        let decision = decide(&rules, &seen, &journal, None, NOW).unwrap();
        let [proposed] = decision.moves.try_into().unwrap();
        assert_eq!(proposed.what.to, "other");
        proposed.held
    };
    assert_eq!(to_other(50_000), None);
    assert_eq!(to_other(2_000), Some(Held::Earlier));
}

#[test]
fn a_surplus_that_waits_for_its_rail_is_not_moved_again() {
    let mut rules = rules("cost_per_day = { EUR = 1000 }");
    (rules.pools[0].target, rules.pools[0].highest) = (40_000, 45_000);
    let look = |journal: &Journal| {
        let seen = [50_000, 1_000, 1_000].map(|balance| Seen {
            balance,
            ..Seen::default()
        });
        decide(&rules, &seen, journal, None, NOW).unwrap().moves
    };
    let first = look(&Journal::default());
    assert!(!first.is_empty() && first.iter().all(|it| it.held.is_none()));
    let waiting = first.into_iter().map(|it| Entry {
        id: "00000000-0000-0000-0000-000000000009".to_owned(),
        at: NOW - 3_600 * SECOND_NS,
        currency: it.currency,
        what: it.what,
        standing: Standing::Waiting,
    });
    let journal = Journal {
        moves: waiting.collect(),
        ..Journal::default()
    };
    let again = look(&journal);
    let is_held = |it: &Option<Held>| *it == Some(Held::Earlier);
    assert!(again.iter().all(|it| is_held(&it.held)), "{again:?}");
}

#[test]
fn no_money_changes_its_currency_at_old_prices() {
    let pool = |id: &str, account: u32, currency: &str| {
        format!(
            "[[pools]]\nid = \"{id}\"\naccount = \"00000000-0000-0000-0000-00000000000{account}\"\ncurrency = \"{currency}\"\nlowest = 500\ntarget = 1000\nhighest = 100000\n"
        )
    };
    let held = |until_s: u64| {
        let parts = [
            format!("[limits]\nprices_until_s = {until_s}\ncost_per_day = {{ EUR = 1000 }}\n"),
            "[prices]\nEUR = 1000000\nUSD = 500000\n".to_owned(),
            pool("bank", 1, "EUR"),
            pool("dollars", 2, "USD"),
            "[[ways]]\nfrom = \"bank\"\nto = \"dollars\"\nrail = \"books\"\nmost = 100000\n"
                .to_owned(),
        ];
        let seen = [50_000, 0].map(|balance| Seen {
            balance,
            ..Seen::default()
        });
        let rules = Rules::load(&parts.concat()).unwrap();
        let decision = decide(&rules, &seen, &Journal::default(), None, NOW).unwrap();
        let moves = decision.moves.into_iter().map(|it| it.held);
        moves.collect::<Vec<_>>()
    };
    assert_eq!(held(0), [None]);
    assert_eq!(held(NOW / SECOND_NS), [None]);
    assert_eq!(held(NOW / SECOND_NS - 1), [Some(Held::Prices)]);
}

#[test]
fn a_way_that_has_just_failed_gives_way_to_a_dearer_one() {
    let mut rules = rules("cost_per_day = { EUR = 1000 }\ncool_down_s = 0");
    let dear = Way {
        rail: "dear".to_owned(),
        fee: 9,
        ..rules.ways[0].clone()
    };
    rules.ways.push(dear);
    let rail = |journal: &Journal| {
        let seen = [50_000, 0, 1_000].map(|balance| Seen {
            balance,
            ..Seen::default()
        });
        let decision = decide(&rules, &seen, journal, None, NOW).unwrap();
        let [proposed] = decision.moves.try_into().unwrap();
        assert_eq!(proposed.held, None);
        proposed.what.rail
    };
    assert_eq!(rail(&Journal::default()), "books");
    assert_eq!(rail(&moved(&rules, Standing::Failed, 60)), "dear");
    assert_eq!(rail(&moved(&rules, Standing::Failed, 3_600)), "books");
}

#[test]
fn moves_of_one_look_leave_what_waits_for_its_rail() {
    let rules = rules("cost_per_day = { EUR = 1000 }");
    let journal = moved(&rules, Standing::Waiting, 3_600);
    let seen = [3_400, 0, 0].map(|balance| Seen {
        balance,
        ..Seen::default()
    });
    let decision = decide(&rules, &seen, &journal, None, NOW).unwrap();
    let held: Vec<_> = decision.moves.into_iter().map(|it| it.held).collect();
    assert_eq!(held, [None, Some(Held::Earlier)]);
}
