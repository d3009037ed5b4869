//! What a reservation is made of, and whose calls the wallet's budgets keep from it.
//!
//! Cash pays any account, and credit only the payees of its grant. A reservation takes credit from grants that have the same payees,
//! so it has two parts at most. A payment *on credit* can use both, and any other needs the cash.

use farthing_client::parse_id;
use farthing_ledger::AccountId;
use farthing_ledger::billing::wallet::spender_of;
use farthing_ledger::billing::{RESERVED_PAYEES_MAX, ReservedCredit};
use serde::{Deserialize, Serialize};

/// A grant that can be spent now.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grant {
    /// Its id.
    pub id: u128,
    /// Account ids and name prefixes.
    pub payees: Vec<String>,
    /// ns since 1970.
    pub expires_at: u64,
}

/// What the ledger said of a wallet after a turn.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Wallet {
    /// In spending order.
    pub grants: Vec<Grant>,
    /// The labels and clients that have spending limits.
    pub limited: Vec<String>,
    /// There are more of those.
    pub is_partial: bool,
    /// The most by which its spending and holds exceed one of its own limits.
    pub over_limit: u128,
    /// By how much its holds exceed its cash.
    pub debt: u128,
}

/// Who asks for a payment. A payment by id has none.
#[derive(Debug, Clone, Copy, Default)]
pub struct Spender<'a> {
    /// The client.
    pub principal: &'a str,
    /// The labels of its transaction.
    pub labels: &'a [&'a str],
    /// Empty if the payee has none.
    pub payee_name: &'a str,
    /// Only the ledger can decide it.
    pub needs_ledger: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Funds {
    wallet: Wallet,
    last_payee: Option<(u128, String)>,
    /// It has been asked to pay an account that its credit cannot.
    has_other_payee: bool,
    pool: Option<Pool>,
}

/// The credit in a reservation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Pool {
    /// As in each of its grants.
    terms: Vec<String>,
    /// The accounts that are known to match them.
    payees: Vec<u128>,
    amount: u128,
    /// ns since 1970. It pays for usage before this time.
    until: u64,
}

/// An amount, by what may pay it.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Split {
    pub(crate) on_credit: u128,
    pub(crate) in_cash: u128,
}

/// What a turn does with credit.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Plan {
    grants: Vec<u128>,
    cash: u128,
    spend: u128,
    keep: u128,
    /// The cash that its payments and its reservation are sure to have together. `None` if it takes no credit.
    pub(crate) cash_bound: Option<u128>,
}

fn covers(terms: &[String], payee: u128, name: &str) -> bool {
    terms.iter().any(|text| match parse_id(text) {
        Ok(id) => id == payee,
        Err(_) => name.starts_with(text),
    })
}

impl Funds {
    pub(crate) fn credit(&self) -> u128 {
        self.pool.as_ref().map_or(0, |pool| pool.amount)
    }

    /// The part of a reservation that the wallet's rules no longer admit. An account that `is_limited` may not be overdrawn.
    pub(crate) fn excess(&self, reserved: u128, is_limited: bool) -> u128 {
        let cash = reserved.saturating_sub(self.credit());
        let uncovered = if is_limited {
            self.wallet.debt.min(cash)
        } else {
            0
        };
        uncovered.max(self.wallet.over_limit)
    }

    pub(crate) fn has_pool(&self) -> bool {
        self.pool.is_some()
    }

    /// Whether a budget may bind the payment, which only the ledger can count.
    pub(crate) fn is_limited(&self, spender: Option<&Spender<'_>>) -> bool {
        let limited = &self.wallet.limited;
        self.wallet.is_partial
            || spender.map_or(!limited.is_empty(), |spender| {
                let client = [Some(spender.principal), spender_of(spender.principal)];
                let mut names = client.iter().flatten().chain(spender.labels);
                names.any(|name| limited.iter().any(|limited| limited == name))
            })
    }

    /// Notes the payee of a payment before it is decided.
    pub(crate) fn meet(&mut self, AccountId(payee): AccountId, name: &str) {
        let is_known = |(id, known): &(u128, String)| *id == payee && known.len() >= name.len();
        if !self.last_payee.as_ref().is_some_and(is_known) {
            self.last_payee = Some((payee, name.to_owned()));
        }
        if let Some(pool) = self.pool.as_mut().filter(|it| !it.payees.contains(&payee)) {
            if covers(&pool.terms, payee, name) && pool.payees.len() < RESERVED_PAYEES_MAX {
                pool.payees.push(payee);
            } else {
                self.has_other_payee = true;
            }
        }
    }

    /// `used_at` is in ns since 1970.
    pub(crate) fn is_on_credit(&self, payee: AccountId, used_at: u64) -> bool {
        let pool = self.pool.as_ref();
        pool.is_some_and(|pool| used_at < pool.until && pool.payees.contains(&payee.0))
    }

    /// The payees of the credit to reserve, if the reservation should change to other grants.
    pub(crate) fn better_terms(&self) -> Option<&[String]> {
        let fits = |terms: &[String]| {
            let last = self.last_payee.as_ref();
            last.is_none_or(|(payee, name)| covers(terms, *payee, name))
        };
        let mut fitting = self.wallet.grants.iter().filter(|it| fits(&it.payees));
        let current = self.pool.as_ref().map(|pool| &pool.terms);
        if fitting.clone().any(|grant| Some(&grant.payees) == current) {
            return None;
        }
        fitting.next().map(|grant| grant.payees.as_slice())
    }

    /// Changes to other grants. Call it only while nothing that is unsettled is on credit.
    pub(crate) fn change_terms(&mut self) {
        let Some(terms) = self.better_terms().map(<[String]>::to_vec) else {
            return;
        };
        let last = self.last_payee.as_ref().map(|(payee, _)| *payee);
        let exact = terms.iter().filter_map(|text| parse_id(text).ok());
        self.pool = Some(Pool {
            payees: exact.filter(|id| Some(*id) != last).chain(last).collect(),
            terms,
            amount: self.credit(),
            until: 0,
        });
        self.has_other_payee = false;
    }

    /// Plans a turn that books `paid` and leaves `left` of the reservation for `rest`. Lowers `floor` to what it is sure to reserve.
    pub(crate) fn plan(
        &self,
        [paid, rest]: [Split; 2],
        [left, wanted]: [u128; 2],
        floor: &mut u128,
        unix_ns: u64,
    ) -> Plan {
        let credit = self.credit().saturating_sub(paid.on_credit).min(left);
        let cash = left - credit;
        let Some(pool) = &self.pool else {
            *floor = left.min(*floor);
            return Plan::default();
        };
        let keep = match unix_ns < pool.until {
            true => credit,
            false => credit.min(rest.on_credit),
        };
        *floor = (cash + keep).min(*floor);
        let needs_cash = self.has_other_payee || self.last_payee.is_none();
        let cash_wanted = rest
            .in_cash
            .saturating_add(if needs_cash { wanted / 2 } else { 0 });
        let grants = self
            .wallet
            .grants
            .iter()
            .filter(|it| it.payees == pool.terms);
        Plan {
            grants: grants.map(|grant| grant.id).collect(),
            cash: cash_wanted,
            spend: paid.on_credit,
            keep,
            cash_bound: Some(paid.in_cash + cash.min(*floor).min(cash_wanted)),
        }
    }

    pub(crate) fn directive(&self, plan: &Plan) -> ReservedCredit {
        let payees = self.pool.iter().flat_map(|pool| &pool.payees);
        ReservedCredit {
            grants: plan.grants.clone(),
            cash: plan.cash,
            payees: payees.copied().map(AccountId).collect(),
            spend: plan.spend,
            keep: plan.keep,
        }
    }

    /// There is no reservation any more.
    pub(crate) fn lose_credit(&mut self) {
        if let Some(pool) = &mut self.pool {
            pool.amount = 0;
        }
    }

    /// Takes the wallet after a turn, and the new reservation's amount of each grant. `latest` (ns since 1970) is no earlier than
    /// any usage so far.
    pub(crate) fn see(&mut self, wallet: Wallet, reserved: &[(u128, u128)], latest: u64) {
        if let Some(pool) = &mut self.pool {
            let expiry = |(id, _): &(u128, u128)| {
                let grant = wallet.grants.iter().find(|grant| grant.id == *id);
                grant.map_or(0, |grant| grant.expires_at)
            };
            pool.amount = reserved.iter().map(|(_, amount)| amount).sum();
            // What was accepted on credit stays so.
            let expires_at = reserved.iter().map(expiry).min().unwrap_or(0);
            pool.until = expires_at.max(pool.until.min(latest + 1));
        }
        let has_grant = |pool: &Pool| wallet.grants.iter().any(|it| it.payees == pool.terms);
        self.pool
            .take_if(|pool| pool.amount == 0 && !has_grant(pool));
        self.wallet = wallet;
    }
}
