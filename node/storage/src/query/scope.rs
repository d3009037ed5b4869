//! Keeps a tenant's queries from reading other tenants' rows.
//!
//! A query runs over everything for as long as it finds rows. When they become rare, it continues over the lists of the tenant's
//! own accounts. Both ways have the same order and marks, so the choice never shows in a result.

use std::time::Instant;

use farthing_ledger::{Account, AccountId};

use super::{Page, Paging};
use crate::{Error, Reader};

/// With more accounts, opening their lists would cost more than scanning a page.
const ACCOUNTS_MAX: usize = 16_384;
/// Steps that a query may take over everything, beyond one for every few rows that it finds.
const FREE_STEPS: usize = 2;
const ROWS_PER_STEP: usize = 4;

/// The accounts in any of these sets. It may hold more than the caller wants, who checks each row.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct Scope {
    pub ledgers: Vec<u32>,
    /// Inclusive ranges.
    pub ids: Vec<(u128, u128)>,
    pub prefixes: Vec<String>,
}

impl Scope {
    pub fn of_ledger(ledger: u32) -> Self {
        Self {
            ledgers: vec![ledger],
            ..Self::default()
        }
    }

    pub fn of_account(id: AccountId) -> Self {
        Self {
            ids: vec![(id.0, id.0)],
            ..Self::default()
        }
    }

    pub(crate) fn of_prefix(prefix: &str) -> Self {
        Self {
            prefixes: vec![prefix.to_owned()],
            ..Self::default()
        }
    }

    /// The names with `prefix`, within `tenant` if that consists of prefixes too.
    pub fn names_within(tenant: Option<&Self>, prefix: &str) -> Self {
        match tenant {
            Some(tenant) if tenant.ledgers.is_empty() && tenant.ids.is_empty() => {
                let related = tenant
                    .prefixes
                    .iter()
                    .filter(|own| own.starts_with(prefix) || prefix.starts_with(*own));
                Self {
                    prefixes: related
                        .map(|own| own.as_str().max(prefix).to_owned())
                        .collect(),
                    ..Self::default()
                }
            }
            _ => Self::of_prefix(prefix),
        }
    }

    /// A scope for each kind of set that it has.
    pub fn parts(&self) -> Vec<Self> {
        let parts = [
            Self {
                ledgers: self.ledgers.clone(),
                ..Self::default()
            },
            Self {
                ids: self.ids.clone(),
                ..Self::default()
            },
            Self {
                prefixes: self.prefixes.clone(),
                ..Self::default()
            },
        ];
        parts
            .into_iter()
            .filter(|part| *part != Self::default())
            .collect()
    }
}

impl Reader {
    /// The accounts of the smallest of `scopes`, by id; `None` if there are none, or all are too large.
    pub(super) fn few_accounts(&self, scopes: &[Scope]) -> Result<Option<Vec<Account>>, Error> {
        self.accounts_up_to(scopes, ACCOUNTS_MAX)
    }

    pub(super) fn accounts_up_to(
        &self,
        scopes: &[Scope],
        count_max: usize,
    ) -> Result<Option<Vec<Account>>, Error> {
        if scopes.is_empty() {
            return Ok(None);
        }
        let mut candidates = Vec::new();
        for scope in scopes {
            let parts = scope
                .parts()
                .iter()
                .map(|part| self.accounts_after(part, None))
                .collect::<Result<Vec<_>, _>>()?;
            candidates.push((parts.into_iter().flatten(), Vec::<Account>::new()));
        }
        for _ in 0..=count_max {
            for (rest, found) in &mut candidates {
                let Some(account) = rest.next() else {
                    found.sort_unstable_by_key(|account| account.id);
                    found.dedup();
                    return Ok(Some(std::mem::take(found)));
                };
                found.push(account?);
            }
        }
        Ok(None)
    }

    /// A page of `query`, whose rows all concern an account of each of `scopes`. See the module.
    pub(super) fn within<T>(
        &self,
        scopes: &[Scope],
        paging: &Paging,
        query: impl Fn(&Paging, Option<&[Account]>) -> Result<Page<T>, Error>,
    ) -> Result<Page<T>, Error> {
        if scopes.is_empty() {
            return query(paging, None);
        }
        let (mut page, mut steps) = (
            Page {
                rows: Vec::new(),
                next: paging.after,
            },
            0,
        );
        loop {
            let rest = Paging {
                after: page.next,
                limit: paging.limit - page.rows.len(),
                ..*paging
            };
            let mut is_rare = steps >= FREE_STEPS + page.rows.len() / ROWS_PER_STEP;
            let over_own = || query(&rest, self.few_accounts(scopes)?.as_deref());
            let is_archived = |part: &Result<Page<T>, Error>| {
                part.as_ref()
                    .is_err_and(|error| error.archived_sequence().is_some())
            };
            let mut part = match is_rare {
                true => over_own(),
                // A query that is out of time takes one step.
                false => query(
                    &Paging {
                        until: Instant::now(),
                        ..rest
                    },
                    None,
                ),
            };
            // The archived rows may all be those of other tenants.
            if !is_rare && is_archived(&part) {
                (part, is_rare) = (over_own(), true);
            }
            if steps > 0 && is_archived(&part) {
                return Ok(page);
            }
            let part = part?;
            page.rows.extend(part.rows);
            (page.next, steps) = (part.next, steps + 1);
            if is_rare
                || page.next.is_none()
                || page.rows.len() >= paging.limit
                || Instant::now() >= paging.until
            {
                return Ok(page);
            }
        }
    }
}
