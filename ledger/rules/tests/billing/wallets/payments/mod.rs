//! The typed legs of feature level 5.

mod audit;
mod budgets;
mod exemption;
mod formats;
mod properties;
mod rules;
mod settlements;
mod upgrade;

use farthing_ledger::billing::wallet::{Cause, Draw, GRANT_CODE, Payee};
use farthing_ledger::billing::{
    BillingEvent, CLOSURE_ACCOUNT_CODE, Command, Credit, FREEZE_CODE, Grant, Hold, Intent, Leg,
    LegKind, PERCENT_WHOLE, PaidShare, Pay, Refund, Route, Settle, Share, ShareSize, Shortfall,
    StreamAction, Transaction,
};
use farthing_ledger::{Account, AccountFlags};

use super::*;

const CLOSURE: u128 = 1;
/// Two prepaid accounts that receive shares.
const PROVIDERS: [u128; 2] = [TEAM, 2];
const STREAM: u128 = 3;
const UNOPENED: u128 = 4;
const FROZEN: u32 = Status::DebitAccountAlreadyClosed.code();

fn world(cash: u128) -> World {
    world_at(5, cash)
}

fn world_at(level: u64, cash: u128) -> World {
    let mut world = World::at_level(level, cash);
    world.create(CLOSURE, CLOSURE_ACCOUNT_CODE, AccountFlags::CLOSED);
    world.create(
        PROVIDERS[1],
        1,
        AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS,
    );
    world
}

fn leg(payer: u128, payee: u128, intent: Intent) -> Leg {
    let route = Route::of(&payment(payer, payee, 0));
    Leg { route, intent }
}

fn coded(code: u16, mut leg: Leg) -> Leg {
    leg.route.code = code;
    leg
}

fn pay(payer: u128, payee: u128, amount: u128) -> Leg {
    let pay = Pay {
        amount,
        credit: Credit::Any,
        ..Pay::default()
    };
    leg(payer, payee, Intent::Pay(pay))
}

/// It expires after a minute.
fn reserve(amount: u128) -> Leg {
    let hold = Hold {
        amount,
        credit: Credit::Any,
        timeout_s: 60,
        ..Hold::default()
    };
    leg(WALLET, REVENUE, Intent::Hold(hold))
}

fn settle(hold: &Transfer, cost: u128, shortfall: Shortfall, shares: &[Share]) -> Leg {
    let settle = Settle {
        hold: hold.id,
        cost,
        credit: Credit::Any,
        shortfall,
        despite_freeze: true,
        shares: shares.to_vec(),
    };
    leg(WALLET, REVENUE, Intent::Settle(settle))
}

fn percent(recipient: u128, percent: u32) -> Share {
    Share {
        recipient: AccountId(recipient),
        size: ShareSize::Percent(PERCENT_WHOLE / 100 * percent),
    }
}

/// Refunds the first of these transfers, and takes back the others as its shares.
fn refund(paid: &[Transfer], amount: Option<u128>, shortfall: Shortfall) -> Leg {
    let shares = paid[1..].iter().map(|share| PaidShare {
        transfer: share.id,
        recipient: share.credit_account_id,
    });
    let refund = Refund {
        original: paid[0].id,
        amount,
        shortfall,
        shares: shares.collect(),
        ..Refund::default()
    };
    let (payer, payee) = (paid[0].credit_account_id, paid[0].debit_account_id);
    leg(payer.0, payee.0, Intent::Refund(refund))
}

fn grant_for(payees: &[Payee], amount: u128) -> Leg {
    let grant = Grant {
        amount,
        expiry: NEVER,
        payees: payees.to_vec(),
        ..Grant::default()
    };
    coded(
        GRANT_CODE,
        leg(PROMOTIONS, WALLET, Intent::Grant(grant.into())),
    )
}

fn credit(amount: u128) -> Leg {
    grant_for(&[Payee::Account(AccountId(REVENUE))], amount)
}

fn freezing(account: u128) -> Leg {
    coded(FREEZE_CODE, leg(CLOSURE, account, Intent::Freeze))
}

fn unfreezing(account: u128) -> Leg {
    coded(FREEZE_CODE, leg(account, CLOSURE, Intent::Unfreeze))
}

fn transaction(id: u128, legs: &[Leg]) -> Command<'static> {
    Command::Transaction(Transaction {
        id,
        legs: legs.to_vec(),
        ..Transaction::default()
    })
}

fn stream(action: StreamAction, amount: u128) -> Order {
    Order::stream(action, STREAM, WALLET, amount)
}

fn amounts(transfers: &[Transfer]) -> Vec<u128> {
    transfers.iter().map(|transfer| transfer.amount).collect()
}

impl World {
    fn create(&mut self, id: u128, code: u16, flags: AccountFlags) {
        let account = Account {
            id: AccountId(id),
            ledger: LEDGER,
            code,
            flags,
            ..Account::default()
        };
        assert_eq!(self.submit(self.request().accounts(&[account])), [0]);
    }

    /// Sends the leg under a new key, and returns its status.
    fn attempt(&mut self, leg: Leg) -> u32 {
        let id = self.id();
        self.batch([transaction(id, &[leg]).into()])[0]
    }

    /// Returns the leg's transfers, once it has succeeded.
    #[track_caller]
    fn book(&mut self, leg: Leg) -> Vec<Transfer> {
        let before = self.state.transfers().len();
        assert_eq!(self.attempt(leg), 0);
        let booked = self.state.transfers()[before..].iter();
        booked.map(|row| row.transfer).collect()
    }

    fn balances<const N: usize>(&self, accounts: [u128; N]) -> [i128; N] {
        accounts.map(|account| self.balance(account))
    }

    fn shortfall(&self, transfer: &Transfer) -> u128 {
        let draw = Draw::from_bytes(&self.row(Row::Draw(transfer.id)));
        draw.and_then(|draw| draw.shortfall).unwrap_or(0)
    }

    /// The kinds of the transfers of each transaction, from this event on.
    fn kinds_from(&self, event: usize) -> Vec<Vec<LegKind>> {
        let events = self.state.events()[event..].iter();
        events
            .filter_map(|event| match BillingEvent::of(event)? {
                BillingEvent::Transaction(_, details) => Some(details.kinds),
                _ => None,
            })
            .collect()
    }
}
