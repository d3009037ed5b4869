//! Credit, limits, settlements and alerts in the state machine.

mod alerts;
mod archive;
mod audit;
mod calendar;
mod crosses;
mod estimates;
mod formats;
mod grants;
mod incurred;
mod limits;
mod payments;
mod random;
mod returns;
mod sales;
mod shortfalls;
mod stranded;
mod world;

use farthing_ledger::billing::wallet::{NEVER, NewGrant, Period};
use farthing_ledger::billing::{BillingStatus, Row};
use farthing_ledger::{
    AMOUNT_MAX, AccountId, CreateTransferStatus as Status, NS_PER_S, RequestBuilder, Transfer,
    TransferFlags, TransferId,
};
use farthing_models::wallets::{
    BANK, LEDGER, Order, PROMOTIONS, REVENUE, Shortfall, TEAM, WALLET, payment,
};
use farthing_rules::View as _;

use world::World;

const DECLINED: u32 = Status::ExceedsCredits.code();
const HOUR_S: u64 = 3_600;
const DAY_S: u64 = 24 * HOUR_S;

fn charge(amount: u128) -> Order {
    Order::charge(&[WALLET], amount)
}

fn limit(period: Period, amount: u128) -> Order {
    Order::limit(WALLET, period, Some(amount))
}

fn lasting(seconds: u64) -> NewGrant {
    NewGrant {
        expiry: seconds * NS_PER_S,
        is_relative: true,
        priority: 50,
        payee: None,
    }
}

fn grant(amount: u128, seconds: u64) -> Order {
    Order::grant(WALLET, amount, lasting(seconds))
}

fn pending(amount: u128, timeout: u32) -> Transfer {
    Transfer {
        flags: TransferFlags::PENDING,
        timeout,
        ..payment(WALLET, REVENUE, amount)
    }
}

fn hold(amount: u128, timeout: u32) -> Order {
    Order::book(&[pending(amount, timeout)])
}

fn post(hold: &Transfer, amount: u128) -> Transfer {
    Transfer {
        flags: TransferFlags::POST_PENDING_TRANSFER,
        amount,
        ..void(hold)
    }
}

fn void(hold: &Transfer) -> Transfer {
    Transfer {
        pending_id: hold.id,
        flags: TransferFlags::VOID_PENDING_TRANSFER,
        ..Transfer::default()
    }
}

fn freeze(account: u128) -> Order {
    Order::book(&[Transfer {
        flags: TransferFlags::PENDING.with(TransferFlags::CLOSING_CREDIT),
        ..payment(BANK, account, 0)
    }])
}
