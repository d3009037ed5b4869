//! A caller's permissions. Checks take account ids, and look up names where a grant is limited to a prefix, so one rule covers every API.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use farthing_ledger::{Account, AccountFlags, AccountId, Transfer, TransferId};
use farthing_proto::access::{Grant, Verb};
use farthing_proto::error::{Reason, Refused};
use farthing_proto::services::schedule::Wallet;

use super::super::names::Names;
use super::earlier::Period;
use crate::storage::query::Scope;

#[derive(Default)]
pub(crate) struct Rights {
    /// Whatever there is: without certificates, or as the cluster's first client.
    pub everything: bool,
    /// Items that may be sent in a second.
    pub(crate) items_per_s: Option<u32>,
    /// The principal has an assignment, with or without roles.
    pub(super) is_assigned: bool,
    /// As in its assignment.
    pub(crate) key_space: Option<String>,
    pub(super) grants: Vec<Grant>,
    /// When its assignment or one of its roles was last written, in ns.
    pub(super) changed_at: u64,
    pub(super) periods: OnceLock<Vec<Period>>,
    names: Option<Arc<Names>>,
    planned_names: BTreeMap<u128, Arc<str>>,
    has_failed: AtomicBool,
}

impl Rights {
    pub(super) fn new(
        grants: Vec<Grant>,
        items_per_s: Option<u32>,
        names: Option<Arc<Names>>,
    ) -> Self {
        Self {
            items_per_s,
            grants,
            names,
            ..Self::default()
        }
    }

    pub(super) fn all() -> Self {
        Self {
            everything: true,
            ..Self::default()
        }
    }

    /// The permissions once these accounts have these names. The caller chose them, so the result must authorise no read or write.
    pub(crate) fn assuming(&self, planned_names: BTreeMap<u128, Arc<str>>) -> Self {
        Self {
            everything: self.everything,
            planned_names,
            ..Self::new(self.grants.clone(), self.items_per_s, self.names.clone())
        }
    }

    /// The same permissions with further grants.
    pub(super) fn with(&self, grants: impl Iterator<Item = Grant>) -> Self {
        let mut rights = self.assuming(BTreeMap::new());
        rights.grants.extend(grants);
        rights
    }

    pub(super) fn is_known_wallet(&self, name: &str) -> bool {
        self.names
            .as_ref()
            .is_some_and(|names| names.is_known_wallet(name))
    }

    pub(super) fn name(&self, account: u128) -> Option<Arc<str>> {
        if let Some(name) = self.planned_names.get(&account) {
            return Some(Arc::clone(name));
        }
        self.names
            .as_ref()?
            .name(AccountId(account), &self.has_failed)
    }

    /// An account whose name could not be read is treated as hidden, so a response would lack rows.
    pub(crate) fn check_complete(&self) -> Result<(), Refused> {
        match self.has_failed.load(Ordering::Relaxed) {
            true => Err(Refused::new(
                Reason::Internal,
                "cannot read an account's name; try another node",
            )),
            false => Ok(()),
        }
    }

    /// Whether a grant that `gives` the permission covers this amount on this account.
    fn allows(
        &self,
        gives: impl Fn(&Grant) -> bool,
        ledger: u32,
        account: u128,
        amount: u128,
    ) -> bool {
        let covering = || {
            let grants = self.grants.iter();
            grants.filter(|grant| gives(grant) && grant.covers(ledger, account, amount))
        };
        covering().any(|grant| !grant.depends_on_names())
            || (covering().next().is_some()
                && self
                    .name(account)
                    .is_some_and(|name| covering().any(|grant| grant.covers_name(&name))))
    }

    /// Whether the caller has `verb` whatever the accounts' names, within limits that `covers` accepts.
    fn allows_any_name(&self, verb: Verb, covers: impl Fn(&Grant) -> bool) -> bool {
        let gives = |grant: &Grant| match verb {
            // `open_prepaid` is not enough.
            Verb::OpenAccounts => !grant.depends_on_names() && grant.verbs.contains(&verb),
            _ => !grant.depends_on_names() && grant.gives(verb),
        };
        self.everything
            || self
                .grants
                .iter()
                .any(|grant| gives(grant) && covers(grant))
    }

    /// Whether something may be done to anything at all.
    pub(crate) fn may(&self, verb: Verb) -> bool {
        self.everything || self.grants.iter().any(|grant| grant.gives(verb))
    }

    /// Whether something may be done to everything.
    pub(crate) fn may_anywhere(&self, verb: Verb) -> bool {
        self.allows_any_name(verb, |grant| {
            grant.ledgers.is_none() && grant.accounts.is_none() && grant.amount_max.is_none()
        })
    }

    /// Whether an edge may book transactions under its callers' keys. It can then already move any money.
    pub(crate) fn acts_for_clients(&self) -> bool {
        self.may(Verb::Reserve) && self.may_anywhere(Verb::Transfer)
    }

    /// Whether something may be done on this ledger, whatever the accounts.
    pub(crate) fn may_on(&self, verb: Verb, ledger: u32) -> bool {
        self.allows_any_name(verb, |grant| grant.covers_ledger(ledger))
    }

    pub(crate) fn may_with(&self, verb: Verb, ledger: u32, account: u128) -> bool {
        self.may_move(verb, ledger, account, 0)
    }

    pub(crate) fn may_move(&self, verb: Verb, ledger: u32, account: u128, amount: u128) -> bool {
        self.everything || self.allows(|grant| grant.gives(verb), ledger, account, amount)
    }

    /// Whether everything that a query can find may be seen: `None` stands for any ledger, any account.
    pub(crate) fn may_ask(&self, verb: Verb, ledger: Option<u32>, account: Option<u128>) -> bool {
        let covers_ledger = |grant: &Grant| {
            ledger.map_or(grant.ledgers.is_none(), |ledger| {
                grant.covers_ledger(ledger)
            })
        };
        let Some(account) = account else {
            return self.allows_any_name(verb, |grant| {
                covers_ledger(grant) && grant.accounts.is_none()
            });
        };
        let gives = |grant: &Grant| grant.gives(verb) && covers_ledger(grant);
        self.everything || self.allows(gives, ledger.unwrap_or(0), account, 0)
    }

    /// Whether payouts are allowed by `request_payouts` alone.
    pub(crate) fn only_requests_payouts(&self) -> bool {
        self.grants.iter().any(|grant| grant.request_payouts) && !self.may(Verb::Settle)
    }

    pub(crate) fn may_request_payout(&self, ledger: u32, account: u128, amount: u128) -> bool {
        self.allows(|grant| grant.request_payouts, ledger, account, amount)
    }

    pub(crate) fn may_start_payouts_on(&self, ledger: u32) -> bool {
        let gives = |grant: &Grant| grant.request_payouts && grant.covers_ledger(ledger);
        self.may(Verb::Settle) || self.grants.iter().any(gives)
    }

    pub(crate) fn manages_wallets(&self) -> bool {
        self.everything || self.grants.iter().any(|grant| grant.manage_wallets)
    }

    pub(crate) fn may_manage_wallet(&self, ledger: u32, account: AccountId, amount: u128) -> bool {
        self.everything || self.allows(|grant| grant.manage_wallets, ledger, account.0, amount)
    }

    pub(crate) fn manages_payees(&self) -> bool {
        self.everything || self.grants.iter().any(|grant| grant.manage_payees)
    }

    pub(crate) fn may_manage_payee(&self, wallet: Wallet) -> bool {
        let Wallet { ledger, account } = wallet;
        self.everything || self.allows(|grant| grant.manage_payees, ledger, account.0, 0)
    }

    pub(crate) fn may_record_debt(&self, debit: &Transfer) -> bool {
        self.everything
            || self.allows(
                |grant| grant.record_debt,
                debit.ledger,
                debit.debit_account_id.0,
                debit.amount,
            )
    }

    pub(crate) fn may_backdate_usage(&self, ledger: u32, payer: AccountId) -> bool {
        self.everything || self.allows(|grant| grant.backdate_usage, ledger, payer.0, 0)
    }

    pub(crate) fn supports(&self) -> bool {
        self.everything || self.grants.iter().any(|grant| grant.support)
    }

    pub(crate) fn supports_everything(&self) -> bool {
        let is_unlimited = |grant: &Grant| {
            grant.prefixes.is_none() && grant.ledgers.is_none() && grant.accounts.is_none()
        };
        self.may_anywhere(Verb::Read)
            && (self.everything || self.grants.iter().any(|it| it.support && is_unlimited(it)))
    }

    /// `support` adds to `read`, and never reaches further.
    pub(crate) fn may_support(&self, ledger: u32, account: AccountId) -> bool {
        self.may_with(Verb::Read, ledger, account.0)
            && (self.everything || self.allows(|grant| grant.support, ledger, account.0, 0))
    }

    /// Whether it has `open_accounts` for the account. `open_prepaid` is not enough.
    pub(crate) fn may_close(&self, ledger: u32, account: AccountId) -> bool {
        let gives = |grant: &Grant| grant.verbs.contains(&Verb::OpenAccounts);
        self.everything || self.allows(gives, ledger, account.0, 0)
    }

    /// Whether a plain transfer may close the account. A tenant could otherwise keep the company from posting its holds.
    pub(super) fn may_close_plainly(&self, ledger: u32, account: AccountId) -> bool {
        self.allows_any_name(Verb::Transfer, |grant| grant.covers(ledger, account.0, 0))
            || !self.grants.iter().any(|grant| grant.prefixes.is_some())
            || self.may_close(ledger, account)
    }

    /// Whether any permission covers this account. A key gives no access of its own, because a client keeps its key space when its
    /// role shrinks.
    pub(crate) fn reaches_account(&self, ledger: u32, account: AccountId) -> bool {
        self.everything || self.allows(is_about_accounts, ledger, account.0, 0)
    }

    /// The same for either account of a transfer.
    pub(crate) fn reaches(&self, transfer: &Transfer) -> bool {
        self.reaches_account(transfer.ledger, transfer.debit_account_id)
            || self.reaches_account(transfer.ledger, transfer.credit_account_id)
    }

    /// Whether the caller may use a name at all. One that has only prefixes must not learn which other names exist.
    pub(crate) fn may_name(&self, name: &str) -> bool {
        !self.grants.iter().any(Grant::depends_on_names)
            || self.grants.iter().any(|grant| {
                (grant.prefixes.is_none() && is_about_accounts(grant)) || grant.reaches(name)
            })
    }

    /// Whether an allowed debit may go to this credit account. A grant with prefixes reaches only the caller's prefixes and payees.
    /// A transfer with a `pending_id` ends a hold or refunds a wallet, so an earlier one chose its accounts.
    pub(super) fn may_credit(&self, transfer: &Transfer) -> bool {
        let covers = |grant: &Grant| {
            grant.covers(
                transfer.ledger,
                transfer.debit_account_id.0,
                transfer.amount,
            )
        };
        !self.grants.iter().any(Grant::depends_on_names)
            || transfer.pending_id != TransferId::ZERO
            || self.allows_any_name(Verb::Transfer, covers)
            || self
                .name(transfer.credit_account_id.0)
                .is_some_and(|name| self.grants.iter().any(|grant| grant.reaches(&name)))
    }

    /// The prefixes of the names that it may credit, as far as `asker` may use those names. `None` if its role does not limit them.
    pub(crate) fn payees_known_to(&self, asker: &Self) -> Option<Vec<String>> {
        let is_limited = match self.grants.is_empty() {
            true => self.is_assigned,
            false => self.grants.iter().any(Grant::depends_on_names),
        };
        (is_limited && !self.may_anywhere(Verb::Transfer)).then(|| {
            let grants = self.grants.iter().chain(&asker.grants);
            let prefixes = grants.flat_map(|it| it.prefixes.iter().chain(&it.payees).flatten());
            let shared = prefixes.filter(|prefix| {
                asker.may_name(prefix) && self.grants.iter().any(|it| it.reaches(prefix))
            });
            shared.cloned().collect()
        })
    }

    /// Why an account may not be opened or edited.
    pub(crate) fn refusal_of_edit(&self, edit: &AccountEdit<'_>) -> Option<String> {
        let AccountEdit {
            ledger,
            id,
            name,
            chooses_id,
            creates_money,
        } = *edit;
        if self.allows_any_name(Verb::OpenAccounts, |grant| grant.covers(ledger, id, 0)) {
            return None;
        }
        let stored = name.is_none().then(|| self.name(id)).flatten();
        let name = name.or(stored.as_deref()).unwrap_or_default();
        let mut why = format!("needs `open_accounts` for its id and ledger {ledger}");
        for grant in self
            .grants
            .iter()
            .filter(|grant| grant.depends_on_names() && grant.gives(Verb::OpenAccounts))
        {
            why = if !(grant.covers(ledger, id, 0) && grant.covers_name(name)) {
                format!("needs `open_accounts` or `open_prepaid` for its name and ledger {ledger}")
            } else if chooses_id && grant.prefixes.is_some() && grant.accounts.is_none() {
                "must not have an id, because a grant with a prefix covers only ids derived from names".to_owned()
            } else if creates_money && !grant.verbs.contains(&Verb::OpenAccounts) {
                "needs an overdraft limit of 0, because the role has only `open_prepaid`".to_owned()
            } else {
                return None;
            };
        }
        Some(why)
    }

    /// Sets that each hold every account on `ledger` (0 = any) that `verb` covers, for a query to start from.
    pub(crate) fn scopes(&self, verb: Verb, ledger: u32) -> Vec<Scope> {
        self.scope(verb)
            .into_iter()
            .chain((ledger != 0).then(|| Scope::of_ledger(ledger)))
            .collect()
    }

    /// `None` if `verb` covers every account.
    pub(crate) fn scope(&self, verb: Verb) -> Option<Scope> {
        self.scope_of(|grant| grant.gives(verb))
    }

    /// The same for the accounts whose payouts the caller may list.
    pub(crate) fn payout_scope(&self) -> Option<Scope> {
        self.scope_of(|grant| grant.request_payouts || grant.support)
            .filter(|_| !self.may(Verb::Settle))
    }

    fn scope_of(&self, gives: impl Fn(&Grant) -> bool) -> Option<Scope> {
        let mut scope = Scope::default();
        for grant in self.grants.iter().filter(|grant| gives(grant)) {
            match (&grant.prefixes, &grant.accounts) {
                (Some(prefixes), _) => scope.prefixes.extend_from_slice(prefixes),
                (None, Some(ranges)) => scope
                    .ids
                    .extend(ranges.iter().map(|range| (range.from, range.to))),
                (None, None) => scope.ledgers.extend(grant.ledgers.as_ref()?),
            }
        }
        (!self.everything).then_some(scope)
    }
}

/// `support` reaches no account by itself.
fn is_about_accounts(grant: &Grant) -> bool {
    Grant::ACCOUNT_VERBS.iter().any(|verb| grant.gives(*verb))
        || grant.request_payouts
        || grant.manage_wallets
        || grant.manage_payees
        || grant.record_debt
        || grant.refund
}

/// The opening or an edit of an account.
#[derive(Clone, Copy)]
pub(crate) struct AccountEdit<'a> {
    pub ledger: u32,
    pub id: u128,
    /// The name of a new account; `None` for the stored one.
    pub name: Option<&'a str>,
    /// The caller chose the id, and could occupy or probe another tenant's.
    pub(crate) chooses_id: bool,
    /// It lets the account go below zero.
    pub(crate) creates_money: bool,
}

impl AccountEdit<'_> {
    /// The creation of an account without a name.
    pub(crate) fn plain(account: &Account) -> Self {
        Self {
            ledger: account.ledger,
            id: account.id.0,
            name: Some(""),
            chooses_id: true,
            creates_money: !account
                .flags
                .contains(AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS),
        }
    }
}
