//! What a caller of the `Payments` service may do with each account. All such checks are here.

use farthing_client::edge::RightScope;
use farthing_client::parse_id;
use farthing_ledger::Transfer;
use farthing_proto::access::has_prefix;
use farthing_proto::error::{Reason, Refused};
use tonic::{Request, Status};

use super::access::{self, May, Who};
use super::{EdgeService, status};
use crate::clock::Now;
use crate::store::Account;

#[derive(Clone, Copy)]
pub(super) enum Action<'a> {
    /// Use the account's name, which reveals that it exists.
    Name,
    /// Make this payment from the account.
    Debit(&'a Transfer),
    /// Score or report a payment from or to the account, which reveals or changes its baselines.
    Assess,
}

pub(super) struct Caller<'a> {
    /// Empty without TLS.
    pub(super) principal: String,
    is_operator: bool,
    is_trusted: bool,
    has_token: bool,
    may: May,
    prefixes: Vec<&'a str>,
    now: Now,
}

pub(super) fn denied(message: &str) -> Status {
    Refused::new(Reason::PermissionDenied, message).into()
}

impl EdgeService {
    pub(super) fn caller<T>(
        &self,
        request: &Request<T>,
        token: &[u8],
    ) -> Result<Caller<'_>, Status> {
        let who = access::who(request);
        let principal = match &who {
            Who::Anybody => String::new(),
            Who::Known(principal) => principal.to_string(),
        };
        let limited = self
            .access
            .trusted
            .iter()
            .filter_map(|entry| entry.split_once('='));
        let own = limited.filter(|(name, prefix)| *name == principal && !prefix.is_empty());
        Ok(Caller {
            prefixes: own.map(|(_, prefix)| prefix).collect(),
            has_token: !token.is_empty(),
            is_operator: self.access.check_operator(&who).is_ok(),
            is_trusted: matches!(self.access.of(&self.handle, &who, &[])?, May::Everything),
            // A token from before a lost disk permits nothing, like a revoked one.
            may: self
                .access
                .of(&self.handle, &who, token)
                .unwrap_or(May::Nothing),
            now: self.handle.shared.clock.now(),
            principal,
        })
    }

    /// Whether the caller may credit the account that it gave as `reference`. A tenant's role decides about other accounts than its own.
    pub(super) async fn may_credit(
        &self,
        caller: &Caller<'_>,
        reference: &str,
        account: &Account,
    ) -> Result<bool, Status> {
        let is_tenant = !(caller.is_trusted || caller.has_token || caller.prefixes.is_empty());
        if is_tenant
            && !caller.owns(account)
            && let Some(payees) = self
                .handle
                .payees(&caller.principal)
                .await
                .map_err(status)?
        {
            let name = &account.name;
            return Ok(!name.is_empty() && payees.iter().any(|it| has_prefix(name, it)));
        }
        Ok(parse_id(reference).is_ok() || caller.permits(Action::Name, account))
    }
}

impl Caller<'_> {
    fn owns(&self, account: &Account) -> bool {
        let mut prefixes = self.prefixes.iter();
        self.is_trusted || prefixes.any(|prefix| has_prefix(&account.name, prefix))
    }

    /// The account has its name, whether the request gave that or the id.
    pub(super) fn permits(&self, action: Action<'_>, account: &Account) -> bool {
        let is_own = self.owns(account);
        match action {
            Action::Debit(transfer) if self.has_token => self.may.covers(transfer, &self.now),
            Action::Debit(_) => is_own,
            Action::Assess => is_own || self.is_operator,
            Action::Name => {
                is_own
                    || self.is_operator
                    || matches!(&self.may, May::Within(token) if mentions(token, account.id.0))
            }
        }
    }

    pub(super) fn sees_all(&self) -> bool {
        self.is_operator || self.is_trusted
    }

    pub(super) fn pays_any(&self) -> bool {
        self.is_trusted || !self.prefixes.is_empty()
    }

    pub(super) fn assesses_any(&self) -> bool {
        self.sees_all() || !self.prefixes.is_empty()
    }
}

fn mentions(token: &RightScope, account: u128) -> bool {
    token.account == account
        || token
            .limits
            .iter()
            .any(|limits| limits.payee == Some(account))
}
