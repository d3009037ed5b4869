//! Invariants 14 to 16 notice corrupted rows.

use farthing_ledger::billing::wallet::{Draw, Lapse, SpenderLimits, Sweep, Wallet};
use farthing_ledger::{Changes, RecordChange};
use farthing_rules::invariants;

use super::*;

/// The invariant that fails with these values.
pub(super) fn violated(world: &World, rows: &[(Row<'_>, Vec<u8>)]) -> u8 {
    let mut state = world.state.clone();
    let records = rows
        .iter()
        .map(|(row, value)| {
            let before = state.record(&row.key());
            let mut after = before.clone().unwrap();
            after.value.clone_from(value);
            RecordChange {
                key: row.key(),
                before,
                after,
            }
        })
        .collect();
    state.absorb(&Changes {
        clock_after: state.clock(),
        records,
        ..Changes::default()
    });
    invariants::check_all(&state).unwrap_err().invariant
}

#[test]
fn a_corrupted_wallet_is_found() {
    let mut world = World::new(10);
    let chargeback = Order::refund(&world.last(), 10).on_shortfall(Shortfall::Debt);
    world.all([
        limit(Period::Day, 50),
        charge(10),
        chargeback,
        grant(20, 60),
        hold(5, 0),
    ]);
    let with = |corrupt: fn(&mut Wallet)| {
        let mut wallet = world.wallet();
        corrupt(&mut wallet);
        violated(
            &world,
            &[(Row::Wallet(AccountId(WALLET)), wallet.to_bytes())],
        )
    };
    assert_eq!(with(|wallet| wallet.grants[0].remaining -= 1), 14);
    assert_eq!(with(|wallet| wallet.grants[0].expires_at += 1), 14);
    assert_eq!(with(|wallet| wallet.grants.clear()), 14);
    assert_eq!(with(|wallet| wallet.spender_count += 1), 14);
    assert_eq!(with(|wallet| wallet.alert = Some(Default::default())), 14);
    assert_eq!(with(|wallet| wallet.lapsed += 1), 15);
    assert_eq!(with(|wallet| wallet.debt_allowed -= 1), 15);
    assert_eq!(with(|wallet| wallet.limits[0].spent = 51), 16);
}

#[test]
fn corrupted_draws_queue_entries_and_spenders_are_found() {
    let mut world = World::new(10);
    world.ok(limit(Period::Day, 50).by("agent"));
    let granted = world.ok(grant(20, 60));
    let paid = world.ok(charge(5).by("agent"));
    let returned = world.ok(Order::revoke(&granted));
    let refund = world.ok(Order::refund(&paid, 2));
    let erased = |transfer: Transfer| (Row::Draw(transfer.id), Draw::default().to_bytes());
    for transfer in [granted, paid, returned, refund] {
        assert_eq!(violated(&world, &[erased(transfer)]), 14);
    }
    let sweep = Sweep {
        due_at: refund.timestamp,
        queued_at: refund.timestamp,
        grant: granted.id.0,
    };
    let dequeued = (Row::Lapse(sweep), Lapse::default().to_bytes());
    assert_eq!(violated(&world, std::slice::from_ref(&dequeued)), 14);
    // These three agree with each other that the refund was cash.
    let wallet = Wallet {
        lapsed: 0,
        ..world.wallet()
    };
    assert_eq!(
        violated(
            &world,
            &[
                erased(refund),
                dequeued,
                (Row::Wallet(AccountId(WALLET)), wallet.to_bytes())
            ]
        ),
        14
    );
    let row = Row::Spender(AccountId(WALLET), "agent");
    let mut spender = SpenderLimits::from_bytes(&world.row(row)).unwrap();
    spender.limits[0].amount = 4;
    assert_eq!(violated(&world, &[(row, spender.to_bytes())]), 16);
}
