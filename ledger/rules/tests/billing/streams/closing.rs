//! The level 3 rules for closed accounts, and that they leave escrow accounts and lower levels alone.

use farthing_ledger::billing::UpdateAccount;
use farthing_ledger::billing::legacy::{Leg, Options, Transaction};
use farthing_ledger::{
    AMOUNT_MAX, CreateTransferStatus as Status, SETTING_FEATURE_LEVEL, SectionKind, Setting,
    TransferFlags as Flags,
};

use super::*;

const CLOSING: Flags = Flags::PENDING.with(Flags::CLOSING_DEBIT);

impl World {
    fn raise_level(&mut self) {
        let setting = Setting {
            setting: SETTING_FEATURE_LEVEL,
            reserved: 0,
            value: 3,
        };
        let request =
            RequestBuilder::new(b"").section(SectionKind::Configuration, 1, &setting.to_bytes());
        assert_eq!(self.submit(request.finish().unwrap()), 0);
    }

    fn set_limit(&mut self, limit: u128) {
        let update = UpdateAccount {
            id: self.id(),
            account: PAYER,
            overdraft_limit: Some(limit),
            ..UpdateAccount::default()
        };
        assert_eq!(self.submit(request(&[Command::Update(update)])), 0);
    }

    fn debit_closed(&mut self, transfer: Transfer) -> u32 {
        let (mut options, mut items) = (Options::default(), Vec::new());
        options.closed_debits = 1;
        let legs = vec![Leg {
            transfer,
            refund_of: None,
        }];
        Command::Legacy(Transaction {
            id: self.id(),
            legs,
            ..Transaction::default()
        })
        .write_with(&options, &mut items);
        self.submit(
            RequestBuilder::new(b"op")
                .billing(2, &items)
                .finish()
                .unwrap(),
        )
    }

    fn last_control(&self) -> Option<Vec<u8>> {
        self.state
            .record(&Row::HoldControl(TransferId(self.last_id)).key())
            .map(|row| row.value)
    }
}

fn debit(amount: u128, flags: Flags) -> Transfer {
    Transfer {
        flags,
        ..plain(PAYER, PAYEE, amount)
    }
}

#[test]
fn a_debtor_beyond_its_limit_closes_from_level_3() {
    let mut world = World::new(0);
    world.set_limit(50);
    assert_eq!(world.transfer(plain(PAYER, PAYEE, 30)), 0);
    world.set_limit(0);
    let exceeds = Status::ExceedsCredits.code();
    let attempts = [
        debit(0, Flags::default()),
        debit(1, CLOSING),
        debit(AMOUNT_MAX, Flags::BALANCING_DEBIT),
        debit(0, CLOSING),
    ];
    assert_eq!(
        attempts.map(|transfer| world.transfer(transfer)),
        [exceeds; 4]
    );
    world.raise_level();
    assert_eq!(
        attempts.map(|transfer| world.transfer(transfer)),
        [exceeds, exceeds, 0, 0]
    );
    world.verify();
}

#[test]
fn the_closed_debit_option_moves_only_reserved_funds() {
    let mut world = World::new(100);
    assert_eq!(world.change(change(Action::Open, 50, 1)), 0);
    let [capture, capture_closing] = [debit(10, Flags::PENDING), debit(0, CLOSING)].map(|hold| {
        assert_eq!((world.transfer(hold), world.last_control()), (0, None));
        Transfer {
            pending_id: TransferId(world.last_id),
            flags: Flags::POST_PENDING_TRANSFER,
            ..hold
        }
    });
    world.raise_level();
    for transfer in [
        plain(ESCROW, PAYEE, 1),
        plain(PAYER, PAYEE, 1),
        capture_closing,
    ] {
        assert_eq!(
            world.debit_closed(transfer),
            Status::DebitAccountAlreadyClosed.code()
        );
    }
    assert_eq!(world.debit_closed(capture), 0);
    assert_eq!(
        world.debit_closed(debit(0, Flags::PENDING.with(Flags::CLOSING_CREDIT))),
        0
    );
    assert_eq!(world.last_control().unwrap(), b"\x01\x02\0op");
    assert_eq!(world.balances(), [40, 50, 10]);
    world.verify();
}
