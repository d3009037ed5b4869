//! Collects what the treasury cannot see in its pools' ledger accounts.

use farthing_treasury::operate::{Funds, Inspection, MoverError, View, Waiting};
use farthing_treasury::plan::AMOUNT_MAX;

use super::outcome::setbacks;
use super::pools::{Banks, Pool};
use crate::adapter::Now;
use crate::cash::bank_accounts::position_in;
use crate::files::Error;
use crate::files::store::FileStore;
use crate::order::Currency;
use crate::workflow::books::rail_account;
use crate::workflow::demand;

pub(super) async fn inspect(
    store: &dyn FileStore,
    view: &View,
    now: Now,
) -> Result<Inspection, MoverError> {
    let banks = Banks::load(store).await?;
    let pools = banks.pools(&view.rules).await?;
    let mut inspection = Inspection::new(view);
    inspection.ways = view
        .rules
        .ways
        .iter()
        .map(|way| banks.check_way(way, &pools))
        .collect();

    let before = demand::waiting(store, now).await?;
    for (pool, funds) in pools.iter().zip(&mut inspection.funds) {
        *funds = funds_at_bank(store, pool, now).await?.unwrap_or(*funds);
    }
    // A payout that reserved its funds in between must not count as waiting too.
    let after = if before.is_empty() {
        Vec::new()
    } else {
        demand::waiting(store, now).await?
    };
    for demand in &before {
        let mut waiting = Waiting::default();
        waiting.deadline = demand.deadline;
        waiting.has_ended = after
            .binary_search_by_key(&demand.payout, |later| later.payout)
            .is_err();
        for need in &demand.needs {
            let account = rail_account(banks.name_of(&need.rail), demand.ledger);
            if let Some(index) = pools.iter().position(|pool| pool.account.id == account) {
                waiting.add_pool(index, rounded_up(&pools[index], need.amount.into()));
            }
        }
        inspection.waiting.push(waiting);
    }
    // Last, so that a round that sees returned money also sees why it came back.
    inspection.setbacks = setbacks(store, &view.journal, now).await?;
    Ok(inspection)
}

/// `None` if the pool is no bank account.
pub(super) async fn funds_at_bank(
    store: &dyn FileStore,
    pool: &Pool<'_>,
    now: Now,
) -> Result<Option<Funds>, Error> {
    let Some(bank) = pool.bank else {
        return Ok(None);
    };
    let position = position_in(store, &bank.name, pool.account.ledger, now).await?;
    let mut funds = Funds::default();
    funds.balance = rounded_down(pool, position.balance);
    funds.reserved = rounded_up(pool, position.reserved);
    funds.arriving = rounded_down(pool, position.arriving);
    funds.confirmed = position
        .confirmed
        .map(|confirmed| rounded_down(pool, confirmed));
    funds.unlisted = rounded_down(pool, position.unlisted);
    Ok(Some(funds))
}

/// Converts the currency's minor units to the pool's, whose `digits` may differ.
fn rounded_down(pool: &Pool<'_>, minor: i128) -> i64 {
    let digits = pool
        .rule
        .currency
        .parse()
        .map_or(pool.rule.digits, Currency::digits);
    let amount = minor
        .saturating_mul(10_i128.pow(pool.rule.digits.into()))
        .div_euclid(10_i128.pow(digits.into()));
    let most = i128::from(AMOUNT_MAX);
    amount.clamp(-most, most) as i64
}

fn rounded_up(pool: &Pool<'_>, minor: i128) -> i64 {
    -rounded_down(pool, -minor)
}
