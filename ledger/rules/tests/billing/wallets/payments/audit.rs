//! Invariants 17 and 18 notice wrong shares and freezes.

use farthing_ledger::EventBody;
use farthing_ledger::billing::{Freeze, TransactionDetails};
use farthing_rules::{Applier, invariants};

use super::*;
use crate::billing::wallets::audit::violated;
use crate::properties::entry;
use crate::support::step;

#[test]
fn a_share_must_come_from_what_the_payee_collected() {
    for (share, violation) in [
        (pay(REVENUE, TEAM, 5), None),
        (pay(REVENUE, TEAM, 6), Some(17)),
        (pay(BANK, TEAM, 1), Some(17)),
    ] {
        let mut world = world(10);
        let command = transaction(world.id(), &[pay(WALLET, REVENUE, 5), share]);
        let bytes = entry(world.time, &[crate::billing::request(&[command])]);
        let mut changes = step(&mut world.state.clone(), &mut Applier::new(), &bytes).changes;
        let EventBody::RecordWritten { record, .. } = &mut changes.events[0].body else {
            panic!("a transaction begins with its details");
        };
        let mut details = TransactionDetails::from_bytes(&record.value).unwrap();
        details.kinds[1] = LegKind::Share;
        record.value = details.to_bytes();
        let mut state = world.state.clone();
        state.absorb(&changes);
        let found = invariants::check_all(&state).err();
        assert_eq!(found.map(|found| found.invariant), violation);
    }
}

#[test]
fn a_freeze_must_agree_with_its_account() {
    let mut world = world(10);
    for (leg, since) in [(freezing(WALLET), None), (unfreezing(WALLET), Some(1))] {
        world.book(leg);
        let freeze = Freeze {
            since,
            ..Freeze::default()
        };
        let row = (Row::Freeze(AccountId(WALLET)), freeze.to_bytes());
        assert_eq!(violated(&world, &[row]), 18);
    }
}
