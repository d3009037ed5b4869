//! From feature level 6, spending limits neither bind nor count a scheduled payout.

use farthing_ledger::billing::wallet::{LimitChange, LimitEdit, UpdateWallet, WalletSetting};
use farthing_ledger::custody::{RAIL_CODE, TRANSIT_CODE, limit_exemption, payout_key};
use farthing_ledger::{RecordFlags, RecordItem, VERSION_ANY, WriteRecordStatus};

use super::*;

const PAYOUT: u128 = 77;

/// The wallet has 40, and has spent 4 of its monthly 10. Returns the transit account too.
fn limited(level: u64) -> (World, u128) {
    let mut world = world_at(level, 44);
    let change = LimitChange {
        period: Period::Month,
        amount: Some(10),
        schedule: None,
    };
    let update = UpdateWallet {
        id: world.id(),
        fingerprint: 0,
        account: AccountId(WALLET),
        setting: WalletSetting::Limit("", change, LimitEdit::default()),
    };
    assert_eq!(world.batch([Command::Wallet(update).into()]), [0]);
    world.book(pay(WALLET, REVENUE, 4));
    let transit = world.open(TRANSIT_CODE);
    (world, transit)
}

/// Writes the payout's record, these items and these transfers in one chain.
fn step(world: &mut World, items: &[RecordItem<'_>], transfers: &[Transfer]) -> u32 {
    let key = payout_key(PAYOUT).unwrap();
    let record = RecordItem {
        expected_version: VERSION_ANY,
        namespace: key.namespace(),
        reserved: 0,
        key: key.key(),
        value: b"{}",
        ..limit_exemption(AccountId(world.id()))
    };
    let request = world.request().records(&[&[record], items].concat());
    world.chain(request, transfers)
}

fn of_payout(debit: u128, credit: u128, amount: u128, flags: TransferFlags) -> Transfer {
    Transfer {
        flags,
        user_data_128: PAYOUT,
        ..payment(debit, credit, amount)
    }
}

#[test]
fn an_exempt_payout_neither_uses_nor_frees_the_budget() {
    let exemption = [limit_exemption(AccountId(WALLET))];
    for is_paid in [false, true] {
        let (mut world, transit) = limited(6);
        let hold = of_payout(WALLET, transit, 12, TransferFlags::PENDING);
        assert_eq!(step(&mut world, &exemption, &[hold]), 0);
        assert_eq!(world.spent(), 4);
        let flags = if is_paid {
            TransferFlags::POST_PENDING_TRANSFER
        } else {
            TransferFlags::VOID_PENDING_TRANSFER
        };
        let end = Transfer {
            pending_id: world.last().id,
            flags,
            ..hold
        };
        assert_eq!(step(&mut world, &[], &[end]), 0);
        if is_paid {
            let rail = world.open(RAIL_CODE);
            let returned = of_payout(rail, WALLET, 12, TransferFlags::default());
            assert_eq!(step(&mut world, &[], &[returned]), 0);
        }
        assert_eq!((world.balance(WALLET), world.spent()), (40, 4));
        assert_eq!(world.attempt(pay(WALLET, REVENUE, 7)), DECLINED);
        world.book(pay(WALLET, REVENUE, 6));
    }
}

#[test]
fn an_exemption_covers_only_funded_payout_holds_of_its_account() {
    let (mut world, transit) = limited(6);
    let exemption = limit_exemption(AccountId(WALLET));
    let hold = of_payout(WALLET, transit, 12, TransferFlags::PENDING);
    for (item, transfer) in [
        (limit_exemption(AccountId(TEAM)), hold),
        (exemption, Transfer { amount: 41, ..hold }),
        (exemption, payment(WALLET, transit, 12)),
        (
            exemption,
            of_payout(WALLET, REVENUE, 12, TransferFlags::PENDING),
        ),
    ] {
        assert_eq!(step(&mut world, &[item], &[transfer]), DECLINED);
    }
    assert_eq!(step(&mut world, &[], &[hold]), DECLINED);

    let reserved = WriteRecordStatus::ReservedField.code();
    let with_key = RecordItem {
        key: b"slot",
        ..exemption
    };
    assert_eq!(step(&mut world, &[with_key], &[hold]), reserved);
    let unlinked = RecordItem {
        flags: RecordFlags::default(),
        ..exemption
    };
    assert_eq!(step(&mut world, &[unlinked], &[hold]), DECLINED);
    let (mut earlier, _) = limited(5);
    assert_eq!(step(&mut earlier, &[exemption], &[hold]), reserved);
}
