//! Which bank account a pool is, and whether a way between two pools is safe. New rules, every round and every move get these checks.

use std::collections::BTreeSet;

use farthing_client::{Account, AccountId, Ledger, parse_id};
use farthing_treasury::operate::{Holds, MOVES_CODE, MoverError, PoolRule, Rules};
use farthing_treasury::plan::Way;

use super::BOOKS;
use crate::cash::bank_accounts::{BankAccount, list_in};
use crate::files::store::FileStore;
use crate::files::{Error, collection};
use crate::order::{Currency, Party};
use crate::payee::{self, Details, compact};
use crate::workflow::books::{OWED_CODE, RAIL_CODE, TRANSIT_CODE, rail_account};
use crate::workflow::{Payment, moves};

/// For how long a move is tried. A payout with this deadline may settle later, as it must over a weekend.
pub(super) const DEADLINE_S: u32 = 86_400;

pub(super) struct Banks<'a> {
    store: &'a dyn FileStore,
    accounts: Vec<BankAccount>,
    file_rails: BTreeSet<String>,
    ledgers: Vec<Ledger>,
}

pub(super) struct Pool<'a> {
    pub(super) rule: &'a PoolRule,
    pub(super) account: Account,
    pub(super) bank: Option<&'a BankAccount>,
    /// The account that money for this pool is booked to, or why it cannot receive any.
    pub(super) destination: Result<AccountId, String>,
    scale: u8,
}

/// A suspension ends when this text changes.
pub(super) fn address(party: &Party) -> String {
    format!(
        "{}/{}/{}",
        compact(&party.account),
        compact(&party.bank),
        party.name
    )
}

fn is_same_account(one: &Party, other: &Party) -> bool {
    let number = compact(&one.account);
    let is_iban = number.starts_with(char::is_alphabetic);
    // Two banks can use the same domestic number. A routing number cannot be compared with a BIC.
    let banks_differ =
        one.bank.len() == other.bank.len() && !one.bank.eq_ignore_ascii_case(&other.bank);
    number.trim_start_matches('0') == compact(&other.account).trim_start_matches('0')
        && (is_iban || !banks_differ)
}

pub(super) async fn account_of(
    store: &dyn FileStore,
    rule: &PoolRule,
) -> Result<Account, MoverError> {
    let missing = || format!("pool {}: there is no account {}", rule.id, rule.account);
    let id = parse_id(&rule.account).map_err(|_| missing())?;
    Ok(store.account(AccountId(id)).await?.ok_or_else(missing)?)
}

impl Pool<'_> {
    /// Converts the pool's minor units to the ledger's units.
    pub(super) fn units(&self, minor: u64) -> Result<u128, &'static str> {
        let more = self
            .scale
            .checked_sub(self.rule.digits)
            .ok_or("the pool's ledger cannot hold minor units")?;
        10_u128
            .checked_pow(more.into())
            .and_then(|unit| unit.checked_mul(minor.into()))
            .ok_or("the amount overflows the ledger")
    }

    fn is_at_bank(&self) -> bool {
        [RAIL_CODE, OWED_CODE, TRANSIT_CODE].contains(&self.account.code)
    }

    /// The account as a payer must address it.
    pub(super) fn party(&self) -> Result<Option<Party>, String> {
        let registered = self.bank.and_then(|bank| bank.party.clone());
        let Some(outside) = self.rule.outside.clone() else {
            return Ok(registered);
        };
        let mut party = Party {
            name: outside.name,
            account: outside.account,
            bank: outside.bank,
        };
        if let Some(registered) = registered {
            if !is_same_account(&party, &registered) {
                let [given, right] =
                    [party, registered].map(|party| format!("{} {}", party.account, party.bank));
                return Err(format!(
                    "pools.{}.outside is {}, but the rails of its bank account use {}: remove `outside`",
                    self.rule.id,
                    given.trim(),
                    right.trim()
                ));
            }
            if party.bank.is_empty() {
                party.bank = registered.bank;
            }
        }
        Ok(Some(party))
    }
}

impl<'a> Banks<'a> {
    pub(super) async fn load(store: &'a dyn FileStore) -> Result<Self, Error> {
        Ok(Self {
            store,
            file_rails: collection::rails(store).await?,
            accounts: list_in(store).await?,
            ledgers: store.ledgers().await?,
        })
    }

    /// The bank account that a rail pays from.
    pub(super) fn name_of(&'a self, rail: &'a str) -> &'a str {
        self.accounts
            .iter()
            .find(|bank| bank.rails.contains(rail))
            .map_or(rail, |bank| &bank.name)
    }

    pub(super) async fn pool(&'a self, rule: &'a PoolRule) -> Result<Pool<'a>, MoverError> {
        let account = account_of(self.store, rule).await?;
        let bank = self
            .accounts
            .iter()
            .find(|bank| rail_account(&bank.name, account.ledger) == account.id);
        let destination = match bank {
            Some(bank) => match moves::destination(self.store, &bank.name, account.ledger).await {
                Err(Error::NotFound(problem)) => Err(problem),
                found => Ok(found?),
            },
            None => Ok(account.id),
        };
        let scale = self
            .ledgers
            .iter()
            .find(|found| found.ledger == account.ledger)
            .map_or(0, |found| found.scale);
        Ok(Pool {
            rule,
            account,
            bank,
            destination,
            scale,
        })
    }

    pub(super) async fn pools(&'a self, rules: &'a Rules) -> Result<Vec<Pool<'a>>, MoverError> {
        let mut pools = Vec::new();
        for rule in &rules.pools {
            pools.push(self.pool(rule).await?);
        }
        Ok(pools)
    }

    /// Refuses a rail's name in place of its bank account's.
    pub(super) fn check_name(&self, rule: &PoolRule) -> Result<(), String> {
        self.check_own_account(rule, rule.account.split('@').next().unwrap_or_default())
    }

    fn check_own_account(&self, rule: &PoolRule, rail: &str) -> Result<(), String> {
        let name = self.name_of(rail);
        if name == rail {
            return Ok(());
        }
        Err(format!(
            "pools.{}.account: rail {rail} pays from bank account {name}: use one pool with account = \"{name}\"",
            rule.id
        ))
    }

    fn has_files(&self, bank: &BankAccount) -> bool {
        !bank.rails.is_disjoint(&self.file_rails)
    }

    pub(super) fn check_pool(&self, pool: &Pool<'_>, all: &[Pool<'_>]) -> Result<(), String> {
        let id = &pool.rule.id;
        if pool.account.code == RAIL_CODE && pool.rule.holds == Holds::Credits {
            return Err(format!(
                "pools.{id}.holds: a bank account holds debits: remove `holds`"
            ));
        }
        if let Some(bank) = pool.bank {
            // One statement cannot confirm two balances.
            let twin = all.iter().find(|other| {
                other.rule.id != *id
                    && other.bank == pool.bank
                    && other.rule.currency == pool.rule.currency
            });
            return match twin.filter(|_| self.has_files(bank)) {
                Some(twin) => Err(format!(
                    "pools {id} and {} are both bank account {}: merge the two pools",
                    twin.rule.id, bank.name
                )),
                None => Ok(()),
            };
        }
        let mut rails = self
            .accounts
            .iter()
            .flat_map(|bank| &bank.rails)
            .chain(&self.file_rails);
        if let Some(rail) =
            rails.find(|rail| rail_account(rail, pool.account.ledger) == pool.account.id)
        {
            self.check_own_account(pool.rule, rail)?;
            return Err(format!(
                "pools.{id}.account: no worker has registered the bank account of rail {rail}: upgrade or restart the payout workers"
            ));
        }
        Ok(())
    }

    /// Returns the way's destination.
    pub(super) fn check_way(&self, way: &Way, pools: &[Pool<'_>]) -> Result<String, String> {
        let find = |id: &str| {
            let pool = pools
                .iter()
                .find(|pool| pool.rule.id == id)
                .ok_or_else(|| format!("there is no pool {id}"))?;
            self.check_pool(pool, pools).map(|()| pool)
        };
        let payment = self.route(&way.rail, find(&way.from)?, find(&way.to)?)?;
        Ok(payment
            .map(|payment| address(&payment.creditor))
            .unwrap_or_default())
    }

    /// The payout that would carry one minor unit, or `None` for a safe move in the books.
    pub(super) fn route(
        &self,
        rail: &str,
        from: &Pool<'_>,
        to: &Pool<'_>,
    ) -> Result<Option<Payment>, String> {
        let destination = to.destination.clone()?;
        if rail != BOOKS {
            return self.payment(rail, from, to, destination).map(Some);
        }
        if from.rule.currency != to.rule.currency && from.account.ledger != to.account.ledger {
            return Ok(None);
        }
        for (pool, other) in [(from, to), (to, from)] {
            // A simulated bank has no other source of funds than the ledger.
            let is_play_money =
                pool.bank.is_some_and(|bank| bank.is_simulated) && !other.is_at_bank();
            if pool.is_at_bank() && !is_play_money {
                let advice = match from.bank.and_then(|bank| bank.rails.first()) {
                    Some(rail) => format!("set rail = \"{rail}\""),
                    None => format!(
                        "name a rail that pays from {}, or remove the way and use `farthing bank fund`",
                        from.rule.id
                    ),
                };
                return Err(format!(
                    "{} is a bank account, and rail = \"books\" tells no bank to move the money: {advice}",
                    pool.rule.id
                ));
            }
        }
        Ok(None)
    }

    fn payment(
        &self,
        rail: &str,
        from: &Pool<'_>,
        to: &Pool<'_>,
        destination: AccountId,
    ) -> Result<Payment, String> {
        let (ledger, source, target) = (from.account.ledger, &from.rule.id, &to.rule.id);
        if ledger != to.account.ledger {
            return Err("a rail cannot pay across ledgers".to_owned());
        }
        if from.account.id != rail_account(self.name_of(rail), ledger) {
            return Err(format!(
                "rail {rail} pays only from its own account, not from {source}: name one of that pool's rails"
            ));
        }
        if let Some(bank) = from.bank.filter(|bank| !bank.rails.contains(rail)) {
            return Err(format!(
                "{} is a bank account: name one of its rails, which `farthing bank accounts` lists",
                bank.name
            ));
        }
        let creditor = to.party()?.ok_or_else(|| {
            format!("the rules give no external account for {target}: set its `outside`")
        })?;
        let is_payee = |bank: &&BankAccount| {
            self.has_files(bank)
                && bank
                    .party
                    .as_ref()
                    .is_some_and(|party| is_same_account(party, &creditor))
        };
        if to.bank.is_none_or(|bank| bank.party.is_none())
            && let Some(bank) = self.accounts.iter().find(is_payee)
        {
            return Err(format!(
                "pools.{target}.outside is bank account {0}: set account = \"{0}\", or correct `outside`",
                bank.name
            ));
        }
        let currency = from
            .rule
            .currency
            .parse::<Currency>()
            .map_err(|error| error.to_string())?;
        // A rail pays in the currency's own minor units.
        if from.rule.digits != currency.digits() || to.rule.digits != currency.digits() {
            return Err(format!(
                "{currency} is paid with {} decimal places: set that in the rules for {source} and {target}",
                currency.digits()
            ));
        }
        if from.rule.holds != Holds::Debits || to.rule.holds != Holds::Debits {
            return Err("only asset accounts can be rebalanced over a rail".to_owned());
        }
        let payer = from
            .party()
            .ok()
            .flatten()
            .map_or("0".to_owned(), |party| party.account);
        let payment = Payment {
            account: destination,
            ledger,
            code: MOVES_CODE,
            currency,
            amount: 1,
            debtor: Party {
                name: creditor.name.clone(),
                account: payer,
                bank: String::new(),
            },
            creditor,
            remittance: format!("liquidity from {source} to {target}")
                .chars()
                .take(140)
                .collect(),
            deadline_s: DEADLINE_S,
            rail: Some(rail.to_owned()),
        };
        payment
            .check()
            .and_then(|()| payee::check(&payment, Details::NONE))
            .map_err(|error| error.to_string())?;
        Ok(payment)
    }
}
