//! What a treasury is told: its pools, their bands, the ways between them, and how much it may do by itself.

use std::collections::{BTreeMap, BTreeSet};

use farthing_client::parse_id;
use farthing_ledger::AccountId;
use serde::{Deserialize, Serialize};

use crate::Money;
use crate::plan::{AMOUNT_MAX, Way, Worth};

/// Which side of an account says what the pool holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Holds {
    /// Debits: what we have at a bank or a rail.
    #[default]
    Debits,
    /// Credits: what somebody has with us.
    Credits,
}

/// A pool of money: one account of the ledger. All amounts are in minor units of its currency (cents).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PoolRule {
    /// Its name, unique.
    pub id: String,
    /// The name of a bank account (`pay`, or `pay@840` with its ledger), or the id of any account.
    pub account: String,
    /// The currency: `EUR`.
    pub currency: String,
    /// Digits behind the point in which the currency is paid.
    #[serde(default = "two")]
    pub digits: u8,
    /// Which side of the account counts.
    #[serde(default)]
    pub holds: Holds,
    /// Less must not be there.
    pub lowest: i64,
    /// What it is brought back to.
    pub target: i64,
    /// More need not be there.
    pub highest: i64,
    /// For how long ahead what usually leaves must be there beside `lowest`, in hours; 0: nothing is forecast.
    #[serde(default)]
    pub forecast_h: u32,
    /// Money that it lacks must arrive within so many seconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub needed_within_s: Option<u64>,
    /// Where the pool is outside of the ledger, for rails that bring money there. The default is the bank account in the rails' settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outside: Option<Outside>,
}

/// An account as a bank knows it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Outside {
    /// Whose it is.
    pub name: String,
    /// IBAN, or the number that the bank gave it.
    pub account: String,
    /// The bank, where the IBAN does not say it.
    #[serde(default)]
    pub bank: String,
}

fn two() -> u8 {
    2
}

/// How much happens without a person.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Limits {
    /// What moves may cost in 24 hours, in minor units of each currency; a currency that is not named may cost nothing.
    pub cost_per_day: BTreeMap<String, u64>,
    /// Between two moves from one pool to the same other, in seconds.
    pub cool_down_s: u64,
    /// Moves on their way at once, at most 400: the journal remembers a few more.
    pub in_flight_max: usize,
    /// Smaller moves are not worth a look, in minor units.
    pub amount_min: u64,
    /// Of 1,000 times in which money was needed, it shall have been there so often; 500 to 999.
    pub confidence_per_mille: u16,
    /// Until when `prices` are good, in seconds since 1970: later no money changes its currency. 0: for 24 hours after the
    /// rules were stored.
    pub prices_until_s: u64,
}

impl Default for Limits {
    fn default() -> Self {
        Limits {
            cost_per_day: BTreeMap::new(),
            cool_down_s: 600,
            in_flight_max: 20,
            amount_min: 1,
            confidence_per_mille: 950,
            prices_until_s: 0,
        }
    }
}

/// Bytes of names, so that a journal of moves between them fits into a document.
const NAME_BYTES_MAX: usize = 64;
/// Moves on their way at most.
const IN_FLIGHT_MAX: usize = 400;

/// All of it. It is kept in the ledger, so that every treasurer of a cluster has the same.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rules {
    /// How much happens without a person.
    #[serde(default)]
    pub limits: Limits,
    /// What disorder is worth.
    #[serde(default)]
    pub worth: Worth,
    /// What a minor unit of each currency is worth in a common unit; needed where ways join currencies.
    #[serde(default)]
    pub prices: BTreeMap<String, u64>,
    /// The pools.
    pub pools: Vec<PoolRule>,
    /// The ways between them.
    #[serde(default)]
    pub ways: Vec<Way>,
}

/// What is wrong with rules.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{place}: {problem}")]
pub struct RulesError {
    /// Where: `pools.bank-eur.account`.
    pub place: String,
    /// What, and what is expected.
    pub problem: String,
}

impl Rules {
    /// The decimals of a currency's minor units; 2 if no pool has the currency.
    #[must_use]
    pub fn digits(&self, currency: &str) -> u8 {
        let pool = self.pools.iter().find(|pool| pool.currency == currency);
        pool.map_or(2, |pool| pool.digits)
    }

    /// An amount in minor units of a currency, ready to print.
    #[must_use]
    pub fn money(&self, minor: impl Into<i128>, currency: &str) -> Money {
        Money::new(minor, self.digits(currency), currency)
    }

    /// Reads and checks TOML.
    ///
    /// # Errors
    /// [`RulesError`] for the first thing that is wrong.
    pub fn load(text: &str) -> Result<Self, RulesError> {
        let rules: Rules = toml::from_str(text).map_err(|error| RulesError {
            place: "rules".to_owned(),
            problem: error.to_string(),
        })?;
        rules.check()?;
        Ok(rules)
    }

    /// The TOML of these rules.
    #[must_use]
    pub fn to_toml(&self) -> String {
        // Tables of numbers and text, which TOML can hold.
        toml::to_string(self).unwrap_or_default()
    }

    /// Checks what the planner does not: it checks bands, ways and prices.
    ///
    /// # Errors
    /// [`RulesError`] for the first thing that is wrong.
    pub fn check(&self) -> Result<(), RulesError> {
        let wrong = |place: String, problem: &str| {
            Err(RulesError {
                place,
                problem: problem.to_owned(),
            })
        };
        let mut accounts = BTreeSet::new();
        let mut digits = BTreeMap::new();
        for pool in &self.pools {
            let place = |field| format!("pools.{}.{field}", pool.id);
            if pool.id.len() > NAME_BYTES_MAX || pool.currency.len() > NAME_BYTES_MAX {
                return wrong(place("id"), "names and currencies must be at most 64 bytes");
            }
            if *digits.entry(&pool.currency).or_insert(pool.digits) != pool.digits {
                return wrong(
                    place("digits"),
                    "another pool in this currency has different digits",
                );
            }
            let Some(account) = super::pools::Reference::of(pool) else {
                return wrong(
                    place("account"),
                    "expected a bank account, such as \"pay\" or \"pay@840\", or an id, such as a UUID",
                );
            };
            if !accounts.insert(account) {
                return wrong(place("account"), "another pool has the same account");
            }
            if pool.digits > 4 {
                return wrong(place("digits"), "0 to 4");
            }
            if pool.forecast_h > 14 * 24 {
                return wrong(place("forecast_h"), "at most 336 hours (14 days)");
            }
            if !(pool.lowest <= pool.target && pool.target <= pool.highest) {
                return wrong(
                    place("target"),
                    "lowest, target and highest must be in ascending order",
                );
            }
        }
        let holds: BTreeMap<&String, Holds> =
            self.pools.iter().map(|it| (&it.id, it.holds)).collect();
        for way in &self.ways {
            let place = || format!("ways.{}.{}", way.from, way.to);
            if way.rail.len() > NAME_BYTES_MAX {
                return wrong(place(), "a rail name must be at most 64 bytes");
            }
            // What we have somewhere and what we owe somebody grow and shrink together: nothing moves from one to the other.
            if let (Some(from), Some(to)) = (holds.get(&way.from), holds.get(&way.to))
                && from != to
            {
                return wrong(place(), "one pool holds debits and the other credits");
            }
        }
        if self.limits.in_flight_max > IN_FLIGHT_MAX {
            return wrong("limits.in_flight_max".to_owned(), "at most 400");
        }
        if !(500..=999).contains(&self.limits.confidence_per_mille) {
            return wrong("limits.confidence_per_mille".to_owned(), "500 to 999");
        }
        let problem = self.problem(&[]);
        crate::plan::plan(&problem, crate::plan::Search::default())
            .map(drop)
            .map_err(|error| RulesError {
                place: "rules".to_owned(),
                problem: error.to_string(),
            })
    }

    /// The account of each pool, in their order. It is 0 for a name that [`Treasurer::resolve`](super::Treasurer::resolve) has not replaced.
    #[must_use]
    pub fn accounts(&self) -> Vec<AccountId> {
        let id = |pool: &PoolRule| AccountId(parse_id(&pool.account).unwrap_or_default());
        self.pools.iter().map(id).collect()
    }

    /// What the planner is asked, with what was seen of each pool; of pools of which nothing was seen, that they are at their target.
    #[must_use]
    pub fn problem(&self, seen: &[super::Seen]) -> crate::plan::Problem {
        let pools = self.pools.iter().enumerate().map(|(at, rule)| {
            let seen = seen.get(at).copied().unwrap_or(super::Seen {
                balance: rule.target,
                ..super::Seen::default()
            });
            // A forecast beyond all that can be planned raises a band as far as that, and does not stop the plan for the others.
            let most = AMOUNT_MAX.cast_signed();
            let needed = i64::try_from(seen.leaves).unwrap_or(i64::MAX);
            let raised = |bound: i64| bound.saturating_add(needed).min(most.max(bound));
            crate::plan::Pool {
                id: rule.id.clone(),
                currency: rule.currency.clone(),
                balance: seen.balance,
                in_flight: seen.in_flight,
                lowest: raised(rule.lowest),
                target: raised(rule.target),
                highest: raised(rule.highest),
                needed_within_s: rule.needed_within_s,
            }
        });
        crate::plan::Problem {
            pools: pools.collect(),
            ways: self.ways.clone(),
            prices: self.prices.clone(),
            worth: self.worth,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused(way: &str, more: &str) -> Option<String> {
        let pool = |id: &str, account: u32, more: &str| {
            format!(
                "[[pools]]\nid = \"{id}\"\naccount = \"00000000-0000-0000-0000-00000000000{account}\"\ncurrency = \"JPY\"\nlowest = 1\ntarget = 2\nhighest = 3\n{more}\n"
            )
        };
        let text = pool("one", 1, "") + &pool("other", 2, more) + way;
        Rules::load(&text).err().map(|error| error.to_string())
    }

    #[test]
    fn pools_that_would_be_moved_the_wrong_way_or_by_the_wrong_amount_are_refused() {
        let way = "[[ways]]\nfrom = \"one\"\nto = \"other\"\nrail = \"books\"\nmost = 9\n";
        assert_eq!(refused(way, ""), None);
        assert_eq!(
            refused(way, "holds = \"credits\"").as_deref(),
            Some("ways.one.other: one pool holds debits and the other credits")
        );
        assert_eq!(
            refused(way, "digits = 0").as_deref(),
            Some("pools.other.digits: another pool in this currency has different digits")
        );
    }

    #[test]
    fn an_absurd_forecast_of_one_pool_does_not_stop_the_plan_for_all() {
        let rules = Rules {
            pools: vec![PoolRule {
                id: "one".to_owned(),
                account: "00000000-0000-0000-0000-000000000001".to_owned(),
                currency: "EUR".to_owned(),
                digits: 2,
                holds: Holds::Debits,
                lowest: 1,
                target: 2,
                highest: 3,
                forecast_h: 6,
                needed_within_s: None,
                outside: None,
            }],
            ..Rules::default()
        };
        let seen = super::super::Seen {
            balance: 5,
            in_flight: 0,
            leaves: u64::MAX,
        };
        let planned = crate::plan::plan(&rules.problem(&[seen]), crate::plan::Search::default());
        assert!(planned.is_ok(), "{planned:?}");
    }
}
