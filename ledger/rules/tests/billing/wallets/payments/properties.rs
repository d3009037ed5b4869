//! A bill depends on the cost and the refunds, and on nothing that happened on the way.

use farthing_testkit::{Random, sized};

use super::*;

/// What the customer owes and gets back.
#[derive(Debug)]
struct Bill {
    cash: u128,
    credit: u128,
    limit: Option<u128>,
    cost: u128,
    shortfall: Shortfall,
    shares: Vec<Share>,
    refunded: u128,
}

/// How the bill came about.
#[derive(Default, Debug)]
struct Course {
    estimate: u128,
    is_late: bool,
    is_frozen: bool,
    /// Where the refund is split.
    cuts: Vec<u128>,
}

fn below(random: &mut Random, end: u128) -> u128 {
    random.below(end as u64).into()
}

fn shares(random: &mut Random) -> Vec<Share> {
    let count = random.below(4);
    let share = |_| Share {
        recipient: AccountId(random.pick(&PROVIDERS)),
        size: match random.one_in(3) {
            true => ShareSize::Amount(below(random, 40)),
            false => ShareSize::Percent(random.below(u64::from(PERCENT_WHOLE) / 3) as u32),
        },
    };
    (0..count).map(share).collect()
}

fn run(bill: &Bill, course: &Course) -> impl PartialEq + std::fmt::Debug + use<> {
    let mut world = world(bill.cash);
    if bill.credit > 0 {
        world.book(credit(bill.credit));
    }
    world.all(bill.limit.map(|amount| limit(Period::Day, amount)));
    let hold = world.book(reserve(course.estimate))[0];
    if course.is_frozen {
        world.book(freezing(WALLET));
    }
    world.wait(if course.is_late { 61 } else { 1 });
    let first = world.state.events().len();
    let state = |world: &World| {
        let payees = world.balances([REVENUE, PROVIDERS[0], PROVIDERS[1]]);
        (
            world.cash_and_credit(),
            payees,
            bill.limit.map(|_| world.spent()),
        )
    };

    let paid = world.book(settle(&hold, bill.cost, bill.shortfall, &bill.shares));
    let settled = (state(&world), amounts(&paid), world.shortfall(&paid[0]));
    let total = bill.refunded.min(paid[0].amount);
    let mut done = 0;
    for cut in course.cuts.iter().chain([&total]) {
        let part = total.min(*cut) - done;
        world.book(refund(&paid, Some(part), Shortfall::Decline));
        done += part;
    }

    // The settlement and each part of the refund have one event, and the parts have the same legs.
    let mut kinds = world.kinds_from(first);
    assert_eq!(kinds.len(), 2 + course.cuts.len());
    assert_eq!(world.state.events().len() - first, kinds.len());
    kinds.dedup();
    (settled, state(&world), kinds)
}

#[test]
fn estimate_lateness_freeze_and_split_do_not_change_a_bill() {
    for seed in 0..sized(150, 5_000) {
        let random = &mut Random::new(seed);
        let bill = Bill {
            cash: below(random, 100),
            credit: below(random, 2) * below(random, 60),
            limit: random.one_in(3).then(|| below(random, 120)),
            cost: below(random, 150),
            shortfall: random.pick(&[Shortfall::Collect, Shortfall::Debt, Shortfall::Incurred]),
            shares: shares(random),
            refunded: below(random, 120),
        };
        let affordable = (bill.cash + bill.credit).min(bill.limit.unwrap_or(u128::MAX));
        let plain = Course::default();
        let expected = run(&bill, &plain);
        for _ in 0..4 {
            let mut course = Course {
                estimate: below(random, affordable + 1),
                is_late: random.one_in(2),
                is_frozen: random.one_in(2),
                cuts: (0..random.below(4)).map(|_| below(random, 120)).collect(),
            };
            course.cuts.sort_unstable();
            assert_eq!(
                run(&bill, &course),
                expected,
                "seed {seed}: {bill:?} {course:?}"
            );
        }
    }
}

#[test]
fn the_parts_of_a_refund_add_up_exactly_for_every_share() {
    for seed in 0..sized(150, 5_000) {
        let random = &mut Random::new(seed);
        let cost = 1 + below(random, 300) * random.pick(&[1, 1, 1_000_003, 1 << 100]);
        let mut world = world(cost);
        // A prepaid payee shows that no part takes more than it has kept.
        world.create(UNOPENED, 1, AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS);
        let pay = Pay {
            amount: cost,
            shares: shares(random),
            ..Pay::default()
        };
        let paid = world.book(leg(WALLET, UNOPENED, Intent::Pay(pay)));
        let (mut rest, mut left) = (cost, amounts(&paid[1..]));
        while rest > 0 {
            let part = (rest / random.pick(&[1, 2, 3, 7, u128::MAX])).max(1);
            let back = amounts(&world.book(refund(&paid, Some(part), Shortfall::Decline)));
            assert_eq!(back.last(), Some(&part));
            rest -= part;
            for ((left, back), share) in left.iter_mut().zip(back).zip(&paid[1..]) {
                *left -= back;
                if let Some(product) = share.amount.checked_mul(rest) {
                    assert_eq!(*left, product / cost, "seed {seed}");
                }
            }
        }
        let balances = world.balances([WALLET, UNOPENED, PROVIDERS[0], PROVIDERS[1]]);
        assert_eq!(balances, [cost as i128, 0, 0, 0], "seed {seed}");
    }
}
