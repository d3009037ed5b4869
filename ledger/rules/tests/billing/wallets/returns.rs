//! Money that comes back unspent frees its limit.

use farthing_ledger::billing::{StreamAction, StreamReceipt};
use farthing_ledger::custody::{RAIL_CODE, TRANSIT_CODE};

use super::crosses::{payout_step, stream};
use super::*;

#[test]
fn a_closed_stream_frees_the_limits_of_whoever_funded_it() {
    let mut world = World::new(100);
    world.all([
        limit(Period::Month, 60),
        limit(Period::Day, 50).by("shop"),
        stream(StreamAction::Open, 50),
    ]);
    assert_eq!(world.send(stream(StreamAction::TopUp, 1)), DECLINED);
    let (_, exceeded) =
        StreamReceipt::split(&world.row(Row::StreamReceipt(world.last_id))).unwrap();
    assert_eq!(exceeded.unwrap().spender, "shop");
    world.principal = "client/payee";
    world.all([stream(StreamAction::Close, 0), charge(50).by("shop")]);
    assert_eq!(world.spent(), 50);
}

#[test]
fn only_the_window_that_counted_a_deposit_gets_it_back() {
    let mut world = World::new(500);
    world.all([
        limit(Period::Hour, 100),
        stream(StreamAction::Open, 10),
        stream(StreamAction::Pause, 0),
    ]);
    world.all(vec![stream(StreamAction::TopUp, 1); 90]);
    world.wait(HOUR_S);
    world.all([
        charge(30),
        stream(StreamAction::TopUp, 20),
        stream(StreamAction::Close, 0),
    ]);
    assert_eq!((world.balance(WALLET), world.spent()), (470, 30));
}

#[test]
fn a_returned_payout_frees_its_window_once() {
    for (level, delay_s, spent) in [(4, 1, 7), (4, DAY_S, 7), (3, 1, 57)] {
        let mut world = World::at_level(level, 100);
        let [transit, rail] = [TRANSIT_CODE, RAIL_CODE].map(|code| world.open(code));
        world.ok(limit(Period::Day, 60));
        let held = Transfer {
            credit_account_id: AccountId(transit),
            user_data_128: 1,
            ..pending(50, 0)
        };
        assert_eq!(payout_step(&mut world, &[held]), 0);
        let paid = post(&world.last(), 50);
        assert_eq!(payout_step(&mut world, &[paid]), 0);
        world.wait(delay_s);
        world.ok(charge(7));
        let returned = Transfer {
            user_data_128: 1,
            ..payment(rail, WALLET, 50)
        };
        assert_eq!(payout_step(&mut world, &[returned; 2]), 0);
        assert_eq!(world.spent(), spent);
    }
}
