//! Rounds act on confirmed cash and on waiting payouts.
#![allow(clippy::unwrap_used)]

use farthing_treasury::operate::{
    Entry, Funds, Inspection, Journal, Round, Rules, Seen, Standing, View, Waiting,
};
use proptest::prelude::*;

const SECOND_NS: u64 = 1_000_000_000;
const NOW: u64 = 1_772_445_600 * SECOND_NS;
const RULES: &str = "
limits = { cost_per_day = { EUR = 1000 }, cool_down_s = 0, amount_min = 500 }
pools = [
  { id = 'main', account = 'main', currency = 'EUR', lowest = 0, target = 50000, highest = 900000 },
  { id = 'pay', account = 'pay', currency = 'EUR', lowest = 2000, target = 10000, highest = 12000 },
]
ways = [
  { from = 'main', to = 'pay', rail = 'slow', most = 900000, fee = 1, takes_s = 86400 },
  { from = 'main', to = 'pay', rail = 'fast', most = 900000, fee = 30, takes_s = 10 },
  { from = 'pay', to = 'main', rail = 'back', most = 900000 },
]";

/// Reads a balance, followed by `name=amount` for what differs from a confirmed, idle pool.
fn funds(text: &str) -> Funds {
    let (mut words, mut funds) = (text.split(' '), Funds::default());
    funds.balance = words.next().unwrap().parse().unwrap();
    funds.confirmed = Some(funds.balance);
    for (name, amount) in words.map(|word| word.split_once('=').unwrap()) {
        let amount: i64 = amount.parse().unwrap();
        match name {
            "bank" => funds.confirmed = Some(amount),
            "unlisted" => funds.unlisted = amount,
            "reserved" => funds.reserved = amount,
            "arriving" => funds.arriving = amount,
            "demand" => funds.demand = amount,
            "ended" => funds.demand_ended = amount,
            "within_s" => funds.needed_by = Some(NOW + amount.unsigned_abs() * SECOND_NS),
            _ => panic!("{name}"),
        }
    }
    funds
}

fn round(rules: &str, journal: Journal, main: &str, pay: &str) -> Round {
    let view = View {
        rules: Rules::load(rules).unwrap(),
        seen: vec![Seen::default(); 2],
        journal,
        stopped: None,
    };
    let mut inspection = Inspection::new(&view);
    inspection.funds = vec![funds(main), funds(pay)];
    Round::decide(view, inspection, NOW).unwrap()
}

/// Each row is `main | pay | orders and obstacles`.
fn check(rules: &str, table: &str) {
    for row in table.lines() {
        let cells: Vec<_> = row.split('|').map(str::trim).collect();
        let round = round(rules, Journal::default(), cells[0], cells[1]);
        let orders = round
            .decision
            .moves
            .iter()
            .filter(|proposed| proposed.held.is_none())
            .map(|proposed| format!("{} {}", proposed.what.rail, proposed.what.amount));
        let found: Vec<_> = orders
            .chain(
                round
                    .closed
                    .iter()
                    .map(|way| way.obstacle.name().to_owned()),
            )
            .collect();
        assert_eq!(found.join(", "), cells[2], "{row}\n{}", round.explain());
    }
}

#[test]
fn only_confirmed_cash_is_ordered() {
    check(
        RULES,
        "90000                          | 1000             | slow 9000
         90000 bank=5000                | 1000             | unconfirmed
         90000 bank=0 unlisted=90000    | 1000             | unconfirmed
         90000 bank=5000 unlisted=85000 | 1000             | slow 4999
         90000 bank=89000               | 1000             | slow 9000
         90000 bank=5000                | 1000 demand=1500 | slow 2500
         5000 reserved=1000             | 0 demand=9000    | slow 3999",
    );
}

#[test]
fn expected_money_fills_a_pool_and_is_never_swept() {
    check(
        RULES,
        "90000 | 10000 bank=1000                | slow 9000
         90000 | 10000 bank=1000 unlisted=9000  |
         90000 | 1000 arriving=9000             |
         10000 | 19000                          | back 9000
         10000 | 19000 bank=10000               |
         10000 | 19000 bank=10000 unlisted=9000 |
         10000 | 10000 arriving=9000            |
         10000 | 13000 arriving=9000            | back 3000",
    );
}

#[test]
fn waiting_payouts_are_funded_once_and_in_time() {
    check(
        RULES,
        "90000 | 3000 demand=4000                 | slow 11000
         90000 | 3000 demand=4000 within_s=200000 | slow 11000
         90000 | 3000 demand=4000 within_s=3600   | fast 11000
         90000 | 13000 demand=20000               | slow 17000
         90000 | 3000 demand=4000 arriving=11000  |
         10000 | 14000 demand=4000                |
         10000 | 14000 ended=4000                 |",
    );
    check(
        &RULES.replace("EUR = 1000", "EUR = 5"),
        "90000 | 3000 demand=4000 within_s=3600 | slow 11000",
    );
}

#[test]
fn a_payout_counts_at_the_first_of_its_pools_that_can_be_funded() {
    // Ways 0 and 1 lead to `pay`, and way 2 to `main`.
    for (closed, has_ended, demand, ended) in [
        (&[][..], false, [0, 4_001], [0, 0]),
        (&[0], false, [0, 4_001], [0, 0]),
        (&[0, 1], false, [4_030, 0], [0, 0]),
        (&[0, 1], true, [0, 0], [4_030, 0]),
        (&[0, 1, 2], false, [0, 4_001], [0, 0]),
    ] {
        let view = View {
            rules: Rules::load(RULES).unwrap(),
            seen: vec![Seen::default(); 2],
            journal: Journal::default(),
            stopped: None,
        };
        let (mut inspection, mut payout) = (Inspection::new(&view), Waiting::default());
        payout.has_ended = has_ended;
        payout.add_pool(1, 4_001);
        payout.add_pool(0, 4_030);
        inspection.waiting.push(payout);
        for way in closed {
            inspection.ways[*way] = Err("unsafe".to_owned());
        }
        let funds = Round::decide(view, inspection, NOW).unwrap().funds;
        assert_eq!([funds[0].demand, funds[1].demand], demand, "{closed:?}");
        assert_eq!([funds[0].demand_ended, funds[1].demand_ended], ended);
    }
}

#[test]
fn a_payout_gets_its_last_cent() {
    let rules = RULES.replace(
        "2000, target = 10000, highest = 12000",
        "0, target = 0, highest = 0",
    );
    check(
        &rules.replace("fee = 1,", "fee = 20,"),
        "90000 | 3999 demand=4000 | slow 20",
    );
    check(
        &rules.replace("fee =", "least = 700, fee ="),
        "90000 | 3999 demand=4000 | slow 700",
    );
}

proptest! {
    #[test]
    fn successive_rounds_never_order_more_than_the_bank_confirms(
        bank in 0..30_000_u64, unlisted in 0..30_000_u64, reserved in 0..9_000_u64, demand in 0..30_000_u64, most in 1_000..20_000_u64,
    ) {
        let rules = RULES.replace("most = 900000", &format!("most = {most}"));
        let main = format!("60000 bank={bank} unlisted={unlisted} reserved={reserved}");
        let mut journal = Journal::default();
        for _ in 0..3 {
            let round = round(&rules, journal.clone(), &main, &format!("0 demand={demand}"));
            for proposed in round.decision.moves.into_iter().filter(|proposed| proposed.held.is_none()) {
                let (what, currency) = (proposed.what, proposed.currency);
                journal.moves.push(Entry { id: String::new(), at: NOW, currency, what, standing: Standing::Waiting });
            }
        }
        let ordered: u64 = journal.moves.iter().map(|entry| entry.what.amount + entry.what.cost).sum();
        prop_assert!(ordered <= bank.saturating_sub(reserved));
    }
}

#[test]
fn the_example_rules_are_valid() {
    assert_eq!(
        Rules::load(include_str!("../rules.example.toml"))
            .unwrap()
            .pools[1]
            .account,
        "pay"
    );
}

#[test]
fn explanations_give_amounts_with_their_decimals() {
    let explain = |rules: &str, main, pay| round(rules, Journal::default(), main, pay).explain();
    let without_budget = RULES
        .replace("EUR = 1000", "EUR = 3")
        .replace("fee = 1,", "fee = 5,");
    let in_yen = RULES
        .replace("'EUR'", "'JPY', digits = 0")
        .replace("EUR", "JPY");
    for (text, sentences) in [
        (
            explain(RULES, "90000", "3000 demand=400"),
            &["Payouts are waiting for 4.00 EUR in pay."][..],
        ),
        (
            explain(&in_yen, "90000", "3000 demand=400"),
            &["Payouts are waiting for 400 JPY in pay."],
        ),
        (
            explain(RULES, "90000 bank=5000", "1000"),
            &[
                "the bank confirms only 50.00 EUR as available in main",
                "The bank has not confirmed 850.00 EUR in main.",
                "pay stays 10.00 EUR under its lowest balance",
            ],
        ),
        (
            explain(RULES, "10000", "19000"),
            &["pay is 70.00 EUR over its highest balance"],
        ),
        (
            explain(&without_budget, "90000", "1000"),
            &[
                "Total cost: 0.05 EUR.",
                "The move of 90.00 EUR from main to pay is held back: only 0.03 EUR of the daily cost budget is left.",
            ],
        ),
    ] {
        for sentence in sentences {
            assert!(text.contains(sentence), "{sentence}\n{text}");
        }
    }
}
