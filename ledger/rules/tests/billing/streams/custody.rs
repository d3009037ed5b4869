//! Only stream changes move the funding, and neither party can block the other.

use farthing_ledger::billing::UpdateAccount;
use farthing_ledger::billing::legacy::{Leg, Transaction};
use farthing_ledger::{CreateTransferStatus as Status, TransferFlags as Flags};

use super::*;

/// A stream of 100, of which 30 have accrued.
fn running() -> World {
    let mut world = World::new(100);
    assert_eq!(world.change(change(Action::Open, 100, PER_SECOND)), 0);
    world.time += 30 * NS_PER_S;
    world
}

fn allow_overdraft(world: &mut World, account: u128) {
    let update = UpdateAccount {
        id: world.id(),
        account,
        overdraft_limit: Some(50),
        ..UpdateAccount::default()
    };
    assert_eq!(world.submit(request(&[Command::Update(update)])), 0);
}

#[test]
fn no_other_command_reaches_the_escrow_account() {
    let mut world = running();
    let deposit = TransferId(world.last_id + 1);
    world.act(Action::Settle);
    let payment = TransferId(world.last_id);
    allow_overdraft(&mut world, ESCROW);
    let escrow = world.state.account(AccountId(ESCROW));
    for (transfer, original, status) in [
        (
            plain(ESCROW, PAYER, 1),
            deposit,
            Status::DebitAccountAlreadyClosed,
        ),
        (
            plain(PAYEE, ESCROW, 1),
            payment,
            Status::CreditAccountAlreadyClosed,
        ),
    ] {
        assert_eq!(world.transfer(transfer), status.code());
        // Every combination of hold, post, void, balancing and closing.
        for flags in (0..256).step_by(2).map(Flags) {
            let pending_id = if flags.resolves_pending() {
                original
            } else {
                TransferId::ZERO
            };
            assert_ne!(
                world.transfer(Transfer {
                    flags,
                    pending_id,
                    ..transfer
                }),
                0,
                "{flags:?}"
            );
        }
        let refund = Transaction {
            id: world.id(),
            legs: vec![Leg {
                transfer,
                refund_of: Some(original),
            }],
            ..Transaction::default()
        };
        assert_eq!(
            world.submit(request(&[Command::Legacy(refund)])),
            status.code()
        );
    }
    let (open, close) = (change(Action::Open, 1, 1), change(Action::Close, 0, 0));
    for (change, status) in [
        (
            StreamChange {
                stream: 9,
                payer: ESCROW,
                ..open
            },
            Status::DebitAccountAlreadyClosed.code(),
        ),
        (
            StreamChange {
                stream: 9,
                payee: ESCROW,
                ..open
            },
            Status::CreditAccountAlreadyClosed.code(),
        ),
        (
            StreamChange {
                payer: BANK,
                ..open
            },
            Status::IdAlreadyFailed.code(),
        ),
        (
            StreamChange {
                payer: BANK,
                ..close
            },
            BillingStatus::StreamNotFound.code(),
        ),
        (
            StreamChange {
                payee: PAYER,
                ..close
            },
            BillingStatus::StreamNotFound.code(),
        ),
        (change(Action::TopUp, 1, 0), Status::ExceedsCredits.code()),
    ] {
        assert_eq!(world.change(change), status, "{change:?}");
    }
    assert_eq!(world.state.account(AccountId(ESCROW)), escrow);
    assert_eq!(world.state.account(AccountId(9)), None);
    world.act(Action::Close);
    assert_eq!(world.balances(), [70, 0, 30]);
    world.verify();
}

#[test]
fn a_closed_account_delays_only_its_own_share() {
    for (party, meanwhile) in [(PAYER, [0, 70, 30]), (PAYEE, [70, 30, 0])] {
        let mut world = running();
        let nothing = plain(party, BANK, 0);
        assert_eq!(
            world.transfer(Transfer {
                flags: Flags::PENDING.with(Flags::CLOSING_DEBIT),
                ..nothing
            }),
            0
        );
        let pending_id = TransferId(world.last_id);
        assert_eq!(world.act(Action::Close), 0);
        world.time += 30 * NS_PER_S;
        assert_eq!(
            world.act(Action::Settle),
            Status::CreditAccountAlreadyClosed.code()
        );
        assert_eq!(world.balances(), meanwhile);
        assert_eq!(
            world.transfer(Transfer {
                flags: Flags::VOID_PENDING_TRANSFER,
                pending_id,
                ..nothing
            }),
            0
        );
        assert_eq!(world.act(Action::Settle), 0);
        assert_eq!(world.balances(), [70, 0, 30]);
        world.verify();
    }
}

#[test]
fn a_deposit_and_a_transfer_in_one_entry_share_the_overdraft() {
    let mut world = World::new(100);
    allow_overdraft(&mut world, PAYER);
    let open = StreamChange {
        id: world.id(),
        ..change(Action::Open, 120, 1)
    };
    let transfers = [
        plain(PAYER, BANK, 30),
        plain(PAYER, BANK, 1),
        plain(ESCROW, PAYER, 1),
    ]
    .map(|it| Transfer {
        id: TransferId(world.id()),
        ..it
    });
    let requests = [
        request(&[Command::Stream(open)]),
        RequestBuilder::new(b"")
            .transfers(&transfers)
            .finish()
            .unwrap(),
    ];
    let applied = step(
        &mut world.state,
        &mut world.applier,
        &entry(world.time, &requests),
    );
    let statuses: Vec<_> = applied.results[1].sections[0]
        .iter()
        .map(|it| it.status)
        .collect();
    assert_eq!(
        statuses,
        [
            0,
            Status::ExceedsCredits.code(),
            Status::DebitAccountAlreadyClosed.code()
        ]
    );
    world.act(Action::Close);
    assert_eq!(world.balances(), [70, 0, 0]);
    world.verify();
}
