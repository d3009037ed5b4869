//! A caller's permissions. Checks take account ids, and look up names where a grant is limited to a prefix, so one rule covers every API.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use farthing_ledger::{Account, AccountFlags, AccountId, Transfer, TransferId};
use farthing_proto::access::{self, Grant, NarrowGrant, Verb};
use farthing_proto::error::{Reason, Refused};

use super::super::names::Names;
use crate::storage::query::Scope;

/// The methods of [`access::Rights`] that it does not redefine ignore narrow grants, which can only deny more.
#[derive(Default)]
pub(in crate::server) struct Rights {
    broad: access::Rights,
    narrow: Vec<NarrowGrant>,
    names: Option<Arc<Names>>,
    planned_names: BTreeMap<u128, Arc<str>>,
    has_failed: AtomicBool,
}

impl std::ops::Deref for Rights {
    type Target = access::Rights;

    fn deref(&self) -> &access::Rights {
        &self.broad
    }
}

impl From<access::Rights> for Rights {
    fn from(broad: access::Rights) -> Self {
        Self {
            broad,
            ..Self::default()
        }
    }
}

impl Rights {
    pub(super) fn new(broad: access::Rights, narrow: Vec<NarrowGrant>, names: Arc<Names>) -> Self {
        Self {
            narrow,
            names: Some(names),
            ..broad.into()
        }
    }

    pub(super) fn all() -> Self {
        access::Rights::all().into()
    }

    /// The permissions once these accounts have these names. The caller chose them, so the result must authorise no read or write.
    pub(in crate::server) fn assuming(&self, planned_names: BTreeMap<u128, Arc<str>>) -> Self {
        Self {
            narrow: self.narrow.clone(),
            names: self.names.clone(),
            planned_names,
            ..self.broad.clone().into()
        }
    }

    fn name(&self, account: u128) -> Option<Arc<str>> {
        if let Some(name) = self.planned_names.get(&account) {
            return Some(Arc::clone(name));
        }
        self.names
            .as_ref()?
            .name(AccountId(account), &self.has_failed)
    }

    /// An account whose name could not be read is treated as hidden, so a response would lack rows.
    pub(in crate::server) fn check_complete(&self) -> Result<(), Refused> {
        match self.has_failed.load(Ordering::Relaxed) {
            true => Err(Refused::new(
                Reason::Internal,
                "cannot read an account's name; try another node",
            )),
            false => Ok(()),
        }
    }

    fn narrowly(
        &self,
        gives: impl Fn(&NarrowGrant) -> bool,
        ledger: u32,
        account: u128,
        amount: u128,
    ) -> bool {
        let mut grants = self.narrow.iter().filter(|grant| gives(grant)).peekable();
        grants.peek().is_some()
            && self.name(account).is_some_and(|name| {
                grants.any(|grant| grant.covers(ledger, account, &name, amount))
            })
    }

    pub(in crate::server) fn may(&self, verb: Verb) -> bool {
        self.broad.may(verb) || self.narrow.iter().any(|grant| grant.gives(verb))
    }

    pub(in crate::server) fn may_with(&self, verb: Verb, ledger: u32, account: u128) -> bool {
        self.may_move(verb, ledger, account, 0)
    }

    pub(in crate::server) fn may_move(
        &self,
        verb: Verb,
        ledger: u32,
        account: u128,
        amount: u128,
    ) -> bool {
        self.broad.may_move(verb, ledger, account, amount)
            || self.narrowly(|grant| grant.gives(verb), ledger, account, amount)
    }

    pub(in crate::server) fn may_ask(
        &self,
        verb: Verb,
        ledger: Option<u32>,
        account: Option<u128>,
    ) -> bool {
        let gives = |grant: &NarrowGrant| {
            grant.gives(verb) && (ledger.is_some() || grant.grant.ledgers.is_none())
        };
        self.broad.may_ask(verb, ledger, account)
            || account.is_some_and(|account| self.narrowly(gives, ledger.unwrap_or(0), account, 0))
    }

    pub(in crate::server) fn only_requests_payouts(&self) -> bool {
        self.broad.only_requests_payouts()
            || (self.narrow.iter().any(|grant| grant.request_payouts) && !self.may(Verb::Settle))
    }

    pub(in crate::server) fn may_request_payout(
        &self,
        ledger: u32,
        account: u128,
        amount: u128,
    ) -> bool {
        self.broad.may_request_payout(ledger, account, amount)
            || self.narrowly(|grant| grant.request_payouts, ledger, account, amount)
    }

    pub(in crate::server) fn may_start_payouts_on(&self, ledger: u32) -> bool {
        let broad = self.grants.iter().filter(|grant| grant.verbs.is_empty());
        let narrow = self.narrow.iter().filter(|grant| grant.request_payouts);
        self.may(Verb::Settle)
            || broad
                .chain(narrow.map(|narrow| &narrow.grant))
                .any(|grant| {
                    grant
                        .ledgers
                        .as_ref()
                        .is_none_or(|ledgers| ledgers.contains(&ledger))
                })
    }

    pub(in crate::server) fn manages_wallets(&self) -> bool {
        self.everything || self.narrow.iter().any(|grant| grant.manage_wallets)
    }

    pub(in crate::server) fn may_manage_wallet(
        &self,
        ledger: u32,
        account: AccountId,
        amount: u128,
    ) -> bool {
        self.everything || self.narrowly(|grant| grant.manage_wallets, ledger, account.0, amount)
    }

    pub(in crate::server) fn may_record_debt(&self, debit: &Transfer) -> bool {
        self.everything
            || self.narrowly(
                |grant| grant.record_debt,
                debit.ledger,
                debit.debit_account_id.0,
                debit.amount,
            )
    }

    pub(in crate::server) fn supports(&self) -> bool {
        self.everything || self.narrow.iter().any(|grant| grant.support)
    }

    pub(in crate::server) fn supports_everything(&self) -> bool {
        let is_unlimited = |narrow: &NarrowGrant| {
            narrow.prefixes.is_none()
                && narrow.grant.ledgers.is_none()
                && narrow.grant.accounts.is_none()
        };
        self.may_anywhere(Verb::Read)
            && (self.everything || self.narrow.iter().any(|it| it.support && is_unlimited(it)))
    }

    /// `support` adds to `read`, and never reaches further.
    pub(in crate::server) fn may_support(&self, ledger: u32, account: AccountId) -> bool {
        self.may_with(Verb::Read, ledger, account.0)
            && (self.everything || self.narrowly(|grant| grant.support, ledger, account.0, 0))
    }

    /// Whether it has `open_accounts` for the account. `open_prepaid` is not enough.
    pub(in crate::server) fn may_close(&self, account: &Account) -> bool {
        let gives = |narrow: &NarrowGrant| narrow.grant.verbs.contains(&Verb::OpenAccounts);
        self.broad
            .may_with(Verb::OpenAccounts, account.ledger, account.id.0)
            || self.narrowly(gives, account.ledger, account.id.0, 0)
    }

    /// Whether the caller may use a name at all. One that has only prefixes must not learn which other names exist.
    pub(in crate::server) fn may_name(&self, name: &str) -> bool {
        let is_about_accounts = |grant: &Grant| {
            grant.verbs.is_empty()
                || grant
                    .verbs
                    .iter()
                    .any(|verb| NarrowGrant::VERBS.contains(verb))
        };
        // `support` reaches no account by itself.
        let names_accounts = |narrow: &NarrowGrant| {
            !narrow.grant.verbs.is_empty()
                || narrow.open_prepaid
                || narrow.request_payouts
                || narrow.manage_wallets
                || narrow.record_debt
        };
        self.narrow.is_empty()
            || self.narrow.iter().any(|grant| {
                (grant.prefixes.is_none() && names_accounts(grant)) || grant.reaches(name)
            })
            || self.grants.iter().any(is_about_accounts)
    }

    /// Whether an allowed debit may go to this credit account. A grant with prefixes reaches only the caller's prefixes and payees.
    /// A transfer with a `pending_id` follows up on an earlier one, which chose the accounts.
    pub(super) fn may_credit(&self, transfer: &Transfer) -> bool {
        self.narrow.is_empty()
            || transfer.pending_id != TransferId::ZERO
            || self.broad.may_move(
                Verb::Transfer,
                transfer.ledger,
                transfer.debit_account_id.0,
                transfer.amount,
            )
            || self
                .name(transfer.credit_account_id.0)
                .is_some_and(|name| self.narrow.iter().any(|grant| grant.reaches(&name)))
    }

    /// Why an account may not be opened or edited.
    pub(in crate::server) fn refusal_of_edit(&self, edit: &AccountEdit<'_>) -> Option<String> {
        let AccountEdit {
            ledger,
            id,
            name,
            chooses_id,
            creates_money,
        } = *edit;
        if self.broad.may_with(Verb::OpenAccounts, ledger, id) {
            return None;
        }
        let stored = name.is_none().then(|| self.name(id)).flatten();
        let name = name.or(stored.as_deref()).unwrap_or_default();
        let mut why = format!("needs `open_accounts` for its id and ledger {ledger}");
        for grant in self
            .narrow
            .iter()
            .filter(|grant| grant.gives(Verb::OpenAccounts))
        {
            why = if !grant.covers(ledger, id, name, 0) {
                format!("needs `open_accounts` or `open_prepaid` for its name and ledger {ledger}")
            } else if chooses_id && grant.prefixes.is_some() && grant.grant.accounts.is_none() {
                "must not have an id, because a grant with a prefix covers only ids derived from names".to_owned()
            } else if creates_money && !grant.grant.verbs.contains(&Verb::OpenAccounts) {
                "needs an overdraft limit of 0, because the role has only `open_prepaid`".to_owned()
            } else {
                return None;
            };
        }
        Some(why)
    }

    /// Sets that each hold every account on `ledger` (0 = any) that `verb` covers, for a query to start from.
    pub(in crate::server) fn scopes(&self, verb: Verb, ledger: u32) -> Vec<Scope> {
        self.scope(verb)
            .into_iter()
            .chain((ledger != 0).then(|| Scope::of_ledger(ledger)))
            .collect()
    }

    /// `None` if `verb` covers every account.
    pub(in crate::server) fn scope(&self, verb: Verb) -> Option<Scope> {
        self.scope_of(
            |grant| grant.verbs.contains(&verb),
            |grant| grant.gives(verb),
        )
    }

    /// The same for the accounts whose payouts the caller may list.
    pub(in crate::server) fn payout_scope(&self) -> Option<Scope> {
        self.scope_of(
            |grant| grant.verbs.is_empty(),
            |grant| grant.request_payouts || grant.support,
        )
        .filter(|_| !self.may(Verb::Settle))
    }

    fn scope_of(
        &self,
        broad_gives: impl Fn(&access::Grant) -> bool,
        narrow_gives: impl Fn(&NarrowGrant) -> bool,
    ) -> Option<Scope> {
        let broad = self
            .grants
            .iter()
            .filter(|grant| broad_gives(grant))
            .map(|grant| (grant, None));
        let narrow = self
            .narrow
            .iter()
            .filter(|grant| narrow_gives(grant))
            .map(|narrow| (&narrow.grant, narrow.prefixes.as_ref()));
        let mut scope = Scope::default();
        for (grant, prefixes) in broad.chain(narrow) {
            match (prefixes, &grant.accounts) {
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

/// The opening or an edit of an account.
#[derive(Clone, Copy)]
pub(in crate::server) struct AccountEdit<'a> {
    pub(in crate::server) ledger: u32,
    pub(in crate::server) id: u128,
    /// The name of a new account; `None` for the stored one.
    pub(in crate::server) name: Option<&'a str>,
    /// The caller chose the id, and could occupy or probe another tenant's.
    pub(in crate::server) chooses_id: bool,
    /// It lets the account go below zero.
    pub(in crate::server) creates_money: bool,
}

impl AccountEdit<'_> {
    /// The creation of an account without a name.
    pub(in crate::server) fn plain(account: &Account) -> Self {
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
