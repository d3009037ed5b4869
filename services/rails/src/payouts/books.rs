//! The accounts that payments out of a ledger go through, and the transfers of each step.
//!
//! | step | debit | credit | what |
//! |---|---|---|---|
//! | start | payer | transit | pending: the payer's money is kept |
//! | before an order is sent | transit | rail | pending: the rail's money is kept, fee included |
//! | settled | | | both are posted; fees are debited for what the rail took, and credited with what the payer bears |
//! | refused | | | the rail's part is voided |
//! | given up | | | both are voided |
//! | given back later | rail | payer | the refund |
//!
//! A rail's account holds what we have there: it is debited when money is moved to the rail. Created with `prefunded`, it cannot pay more
//! than it has, and the ledger itself refuses an order before it is sent.

use farthing_client::services;
use farthing_ledger::{Account, AccountFlags, AccountId, Transfer, TransferFlags, TransferId};

use super::record::Record;
use super::returns::order_key;
use super::state::{Attempt, Workflow};
use super::steps::Money;

/// Codes of the accounts.
pub const TRANSIT_CODE: u16 = farthing_ledger::custody::TRANSIT_CODE;
/// Of accounts that are debited with fees.
pub const FEES_CODE: u16 = 60_002;
/// Of what we have at a rail.
pub const RAIL_CODE: u16 = farthing_ledger::custody::RAIL_CODE;
/// Of what we owe to a rail beside that.
pub const OWED_CODE: u16 = farthing_ledger::custody::OWED_CODE;

/// Where money is between payer and rail; it stands at zero but for payments on their way.
#[must_use]
pub fn transit_account(ledger: u32) -> AccountId {
    services::account("transit", Some(""), ledger)
}

/// What rails took for their work.
#[must_use]
pub fn fees_account(ledger: u32) -> AccountId {
    services::account("rail fees", Some(""), ledger)
}

/// What we have at a rail.
#[must_use]
pub fn rail_account(rail: &str, ledger: u32) -> AccountId {
    services::account("rail", Some(rail), ledger)
}

/// What a rail took beyond the fee that was expected: it is owed, since nothing was kept for it.
#[must_use]
pub fn owed_account(rail: &str, ledger: u32) -> AccountId {
    services::account("rail owed", Some(rail), ledger)
}

/// Our own money that has left another account for this bank account, and has not arrived.
#[must_use]
pub fn incoming_account(bank_account: &str, ledger: u32) -> AccountId {
    services::account("incoming", Some(bank_account), ledger)
}

/// The accounts of a rail on a ledger, and those that all rails share; creating them again changes nothing.
#[must_use]
pub fn accounts(rail: &str, ledger: u32, prefunded: bool) -> Vec<Account> {
    let account = |id, code, flags| Account {
        id,
        ledger,
        code,
        flags,
        ..Account::default()
    };
    let none = AccountFlags::default();
    let limited = if prefunded {
        AccountFlags::CREDITS_MUST_NOT_EXCEED_DEBITS
    } else {
        none
    };
    vec![
        account(transit_account(ledger), TRANSIT_CODE, none),
        account(fees_account(ledger), FEES_CODE, none),
        account(rail_account(rail, ledger), RAIL_CODE, limited),
        account(owed_account(rail, ledger), OWED_CODE, none),
        account(incoming_account(rail, ledger), TRANSIT_CODE, none),
    ]
}

/// The pending transfer that keeps a payer's money.
#[must_use]
pub fn hold(workflow: &Workflow) -> Transfer {
    Record::from(workflow.clone()).hold_transfer()
}

/// A transfer of this payment. Ids that the record does not name are new: the record's version lets each chain happen once.
fn transfer(id: u128, workflow: &Workflow, amount: u128) -> Transfer {
    Transfer {
        id: TransferId(id),
        amount,
        user_data_128: workflow.id,
        ledger: workflow.payment.ledger,
        code: workflow.payment.code,
        ..Transfer::default()
    }
}

/// The transfers of a step, in the order in which no account falls below its limit. `new_id` makes ids.
#[must_use]
pub fn transfers(
    workflow: &Workflow,
    money: &Money,
    mut new_id: impl FnMut() -> u128,
) -> Vec<Transfer> {
    let ledger = workflow.payment.ledger;
    // With its debit account, because rights that are limited to accounts ask for it.
    let payer = workflow.payment.account;
    let transit = transit_account(ledger);
    let mut resolve = |debit, pending: u128, flag, amount| Transfer {
        debit_account_id: debit,
        pending_id: TransferId(pending),
        flags: flag,
        amount,
        ..transfer(new_id(), workflow, 0)
    };
    let (post, void) = (
        TransferFlags::POST_PENDING_TRANSFER,
        TransferFlags::VOID_PENDING_TRANSFER,
    );
    match money {
        Money::Stay | Money::Divide { attempt: None, .. } => Vec::new(),
        Money::Hold => vec![hold(workflow)],
        Money::Settle { attempt, fee } => {
            let taken = workflow.in_units((*fee).min(attempt.fee));
            let more = workflow.in_units(fee.saturating_sub(attempt.fee));
            let borne = workflow.in_units(workflow.payee_fee);
            let mut transfers = vec![
                resolve(payer, workflow.hold, post, workflow.units() + borne),
                // A reserve of release 4567548 has no key of its own.
                Transfer {
                    user_data_64: order_key(attempt.order),
                    ..resolve(transit, attempt.reserve, post, workflow.units() + taken)
                },
            ];
            let fees = fees_account(ledger);
            for (amount, debit, credit) in [
                (taken, fees, transit),
                (more, fees, owed_account(&attempt.rail, ledger)),
                (borne, transit, fees),
            ] {
                if amount > 0 {
                    transfers.push(Transfer {
                        debit_account_id: debit,
                        credit_account_id: credit,
                        ..transfer(new_id(), workflow, amount)
                    });
                }
            }
            transfers
        }
        Money::Release(attempt)
        | Money::Divide {
            attempt: Some(attempt),
            ..
        } => {
            vec![resolve(transit, attempt.reserve, void, 0)]
        }
        Money::GiveBack(attempt) => {
            let reserve = attempt.iter().map(|attempt| (transit, attempt.reserve));
            let pendings = reserve.chain([(payer, workflow.hold)]);
            pendings
                .map(|(debit, pending)| resolve(debit, pending, void, 0))
                .collect()
        }
        Money::Refund(attempt) => vec![Transfer {
            debit_account_id: rail_account(&attempt.rail, ledger),
            credit_account_id: workflow.payment.account,
            user_data_64: order_key(attempt.order),
            ..transfer(new_id(), workflow, workflow.units())
        }],
    }
}

/// The pending transfer that keeps a rail's money for an order.
#[must_use]
pub fn reserve(workflow: &Workflow, attempt: &Attempt) -> Transfer {
    let ledger = workflow.payment.ledger;
    let amount = workflow.units() + workflow.in_units(attempt.fee);
    Transfer {
        flags: TransferFlags::PENDING,
        debit_account_id: transit_account(ledger),
        credit_account_id: rail_account(&attempt.rail, ledger),
        user_data_64: order_key(attempt.order),
        ..transfer(attempt.reserve, workflow, amount)
    }
}

/// What a rail deducted from a return. Its id follows from the order, so it is booked once.
pub(super) fn return_fee(workflow: &Workflow, rail: &str, order_key: u64, minor: u64) -> Transfer {
    let ledger = workflow.payment.ledger;
    Transfer {
        debit_account_id: fees_account(ledger),
        credit_account_id: owed_account(rail, ledger),
        ..transfer(
            workflow.id ^ u128::from(order_key) << 64,
            workflow,
            workflow.in_units(minor),
        )
    }
}

/// What a bank deducted from a returned move. The receiving account never had it.
pub(super) fn move_fee(id: u128, workflow: &Workflow, minor: u64) -> Transfer {
    Transfer {
        debit_account_id: fees_account(workflow.payment.ledger),
        credit_account_id: workflow.payment.account,
        ..transfer(id, workflow, workflow.in_units(minor))
    }
}

/// Links transfers to each other: all but the last.
pub(crate) fn link(transfers: &mut [Transfer]) {
    if let Some((_, all_but_last)) = transfers.split_last_mut() {
        for transfer in all_but_last {
            transfer.flags = transfer.flags.with(TransferFlags::LINKED);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::payment;
    use super::*;

    #[test]
    fn what_gives_a_payers_money_back_names_the_payer() {
        let workflow = Workflow::new(2, payment(), 1, 0, 0);
        let made = transfers(&workflow, &Money::GiveBack(None), || 3);
        let named = made.iter().map(|it| (it.pending_id, it.debit_account_id));
        // Rights with limits on accounts ask for it.
        assert_eq!(
            named.collect::<Vec<_>>(),
            [(TransferId(2), payment().account)]
        );
    }
}
