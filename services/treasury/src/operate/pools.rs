//! Finds and reads the ledger accounts of pools.

use std::collections::BTreeMap;

use farthing_client::{Account, format_id, parse_id, services};

use super::decide::Seen;
use super::rules::{Holds, PoolRule, Rules};
use super::storage::Storage;
use super::treasurer::TreasuryError;
use crate::plan::AMOUNT_MAX;

/// How a pool names its account.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Reference<'a> {
    Id(u128),
    Bank {
        name: &'a str,
        currency: &'a str,
        ledger: Option<u32>,
    },
}

impl<'a> Reference<'a> {
    pub(super) fn of(pool: &'a PoolRule) -> Option<Self> {
        if let Ok(id) = parse_id(&pool.account) {
            return Some(Self::Id(id));
        }
        let (name, ledger) = match pool.account.split_once('@') {
            Some((name, ledger)) => (name, Some(ledger.parse().ok()?)),
            None => (pool.account.as_str(), None),
        };
        let is_name = (1..=40).contains(&name.len())
            && name
                .bytes()
                .all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'));
        is_name.then_some(Self::Bank {
            name,
            currency: &pool.currency,
            ledger,
        })
    }
}

/// What to do with a bank account that is on several ledgers of the pool's currency.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Ambiguity {
    Refuse,
    /// It was the only one when the rules were stored, so a new ledger does not change their meaning.
    TakeOldest,
}

/// Replaces the names of bank accounts with account ids.
pub(super) async fn resolve(
    storage: &dyn Storage,
    mut rules: Rules,
    ambiguity: Ambiguity,
) -> Result<Rules, TreasuryError> {
    let ledgers = storage.ledgers().await?;
    let mut owners = BTreeMap::new();
    for pool in &mut rules.pools {
        let wrong = |problem| TreasuryError::Pool {
            pool: pool.id.clone(),
            problem,
        };
        if let Some(Reference::Bank {
            name,
            currency,
            ledger,
        }) = Reference::of(pool)
        {
            let candidates = ledgers.iter().filter(|found| {
                ledger.map_or(found.currency() == Some(currency), |ledger| {
                    ledger == found.ledger
                })
            });
            let ids: Vec<_> = candidates
                .map(|found| services::account("rail", Some(name), found.ledger))
                .collect();
            let accounts = if ids.is_empty() {
                Vec::new()
            } else {
                storage.accounts(ids).await?
            };
            let Some(oldest) = accounts
                .iter()
                .flatten()
                .min_by_key(|account| account.timestamp)
            else {
                return Err(wrong(format!(
                    "there is no bank account {} in {currency}: start its payout worker, and see `farthing bank accounts`",
                    pool.account
                )));
            };
            if ambiguity == Ambiguity::Refuse && accounts.iter().flatten().count() > 1 {
                return Err(wrong(format!(
                    "{name} is on several {currency} ledgers: name one, as in account = \"{name}@{}\"",
                    oldest.ledger
                )));
            }
            pool.account = format_id(oldest.id.0);
        }
        if let Some(other) = owners.insert(parse_id(&pool.account).ok(), pool.id.clone()) {
            return Err(wrong(format!(
                "pool {other} has the same account: merge the two pools"
            )));
        }
    }
    Ok(rules)
}

/// The accounts of all pools, with the units of the ledger in a minor unit.
pub(super) async fn accounts(
    storage: &dyn Storage,
    rules: &Rules,
) -> Result<Vec<(Account, u64)>, TreasuryError> {
    let found = storage.accounts(rules.accounts()).await?;
    let ledgers = storage.ledgers().await?;
    let both = rules.pools.iter().zip(found);
    both.map(|(pool, account)| {
        let wrong = |problem: String| TreasuryError::Pool {
            pool: pool.id.clone(),
            problem,
        };
        let account =
            account.ok_or_else(|| wrong(format!("there is no account {}", pool.account)))?;
        let ledger = ledgers
            .iter()
            .find(|ledger| ledger.ledger == account.ledger);
        let named = ledger.and_then(|ledger| ledger.currency());
        if let Some(named) = named.filter(|named| *named != pool.currency) {
            let currency = &pool.currency;
            return Err(wrong(format!(
                "its account's ledger holds {named}, but the rules specify {currency}"
            )));
        }
        let scale = ledger.map_or(0, |ledger| ledger.scale);
        let more = scale.checked_sub(pool.digits);
        let unit = more.and_then(|more| 10_u64.checked_pow(more.into()));
        let unit = unit.ok_or_else(|| {
            wrong(format!(
                "its ledger has {scale} decimals, fewer than {}",
                pool.digits
            ))
        })?;
        Ok((account, unit))
    })
    .collect()
}

/// What an account says of a pool.
pub(super) fn see(pool: &PoolRule, account: &Account, unit: u64) -> Seen {
    let posted = (account.debits_posted, account.credits_posted);
    let pending = (account.debits_pending, account.credits_pending);
    let holds = |(debits, credits): (u128, u128)| match pool.holds {
        Holds::Debits => minor(debits, credits, unit),
        Holds::Credits => minor(credits, debits, unit),
    };
    Seen {
        balance: holds(posted),
        in_flight: holds(pending),
        leaves: 0,
    }
}

/// What is left of one total after another, in minor units: rounded down, so that nobody plans with money that is not there, and as far as
/// plans go. Totals only grow, so their difference is taken first.
fn minor(more: u128, less: u128, unit: u64) -> i64 {
    let size = i128::try_from(more.abs_diff(less)).unwrap_or(i128::MAX);
    let net = if more < less { -size } else { size };
    let most = i128::from(AMOUNT_MAX);
    let minor = net.div_euclid(unit.max(1).into()).clamp(-most, most);
    i64::try_from(minor).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::minor;
    use crate::plan::AMOUNT_MAX;

    #[test]
    fn balances_are_rounded_down_after_they_are_netted() {
        // 2.00 less 1.99 are no cent of a ledger that counts hundredths of cents.
        assert_eq!(minor(20_000, 19_999, 100), 0);
        assert_eq!(minor(19_999, 20_000, 100), -1);
        assert_eq!(minor(u128::MAX, u128::MAX - 700, 100), 7);
        assert_eq!(minor(u128::MAX, 0, 1), 1 << 60);
        assert_eq!(minor(0, u128::MAX, 1).unsigned_abs(), AMOUNT_MAX);
    }
}
