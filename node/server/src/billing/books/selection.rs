//! Which accounts a report covers, and their groups.

use farthing_ledger::Account;
use farthing_ledger::billing::{METADATA_KEY_BYTES_MAX, STREAM_CODE};
use farthing_proto::access::{Verb, has_prefix};
use farthing_proto::convert::id::format_id;
use farthing_proto::v1::{self, Grouping};

use super::super::input::{self, invalid};
use super::super::lifecycle::UNKNOWN_ACCOUNT;
use super::super::{Call, Failure, Views, labels, totals};
use super::cursor::Began;
use super::tallies::Group;
use crate::storage::Error;
use crate::storage::query::Scope;

pub(super) struct Selection {
    request: v1::ReportAccounts,
    pub(super) account: Option<Account>,
    /// The accounts to visit, in order.
    pub(super) order: Scope,
    /// Binds a page token to that order.
    pub(super) order_mark: u64,
}

impl Selection {
    pub(super) fn new(views: &mut Views<'_>, request: v1::ReportAccounts) -> Result<Self, Failure> {
        input::code(request.code)?;
        Grouping::try_from(request.group_by)
            .map_err(|error| invalid("accounts.group_by", error))?;
        if request.account_key.len() > METADATA_KEY_BYTES_MAX {
            return Err(invalid(
                "accounts.account_key",
                format!("expected at most {METADATA_KEY_BYTES_MAX} bytes"),
            ));
        }
        let account = match request.account.as_str() {
            "" => None,
            reference => {
                let found = views.find_visible("accounts.account", reference)?;
                Some(found.ok_or_else(|| invalid("accounts.account", UNKNOWN_ACCOUNT))?)
            }
        };
        let (order, order_mark) = match account {
            Some(account) => (Scope::of_account(account.id), 0),
            None => totals::order(views.call, &request.name_prefix, request.ledger)?,
        };
        Ok(Self {
            request,
            account,
            order,
            order_mark,
        })
    }

    /// Whether each account is its own group, whose rows are final before the next account's begin.
    pub(super) fn is_by_account(&self) -> bool {
        self.request.group_by() == Grouping::Account && self.request.account_key.is_empty()
    }

    /// Sets that each hold every selected account.
    pub(super) fn scopes(&self, call: &Call) -> Vec<Scope> {
        let mut scopes = call.rights.scopes(Verb::Read, self.request.ledger);
        if self.account.is_some() || !self.request.name_prefix.is_empty() {
            scopes.push(self.order.clone());
        }
        scopes
    }

    /// Checks all but the name.
    pub(super) fn may_cover(&self, call: &Call, account: &Account, began: Began) -> bool {
        [0, account.ledger].contains(&self.request.ledger)
            && [0, account.code.into()].contains(&self.request.code)
            && self.account.is_none_or(|only| only.id == account.id)
            && account.timestamp <= began.account_time
            && call
                .rights
                .may_with(Verb::Read, account.ledger, account.id.0)
    }

    /// The account's group by the name that it had when the report began; `None` if that name lacks the prefix.
    pub(super) fn group(
        &self,
        views: &mut Views<'_>,
        account: &Account,
        began: Began,
    ) -> Result<Option<Group>, Error> {
        let (request, grouping) = (&self.request, self.request.group_by());
        let name = match grouping {
            Grouping::Ledger | Grouping::Code if request.name_prefix.is_empty() => String::new(),
            _ => views.reader.name_at(account.id, began.time)?,
        };
        if !has_prefix(&name, &request.name_prefix) {
            return Ok(None);
        }
        let name = match (self.value(views, account)?, grouping) {
            (Some(value), _) => value,
            (None, Grouping::Ledger) => String::new(),
            (None, Grouping::Code) => match labels::of_code(account.code) {
                "" => account.code.to_string(),
                label => label.to_owned(),
            },
            (None, Grouping::Name) if !name.is_empty() => {
                totals::first_parts(&name, request.name_depth)
            }
            (None, Grouping::Account) if !name.is_empty() => name,
            (None, Grouping::Name) if account.code == STREAM_CODE => {
                labels::of_code(STREAM_CODE).to_owned()
            }
            (None, _) => match views.labels.account(account.ledger, account.id, true)? {
                label if !label.is_empty() => label,
                _ if grouping == Grouping::Account => format_id(account.id.0),
                _ => "Unnamed accounts".to_owned(),
            },
        };
        Ok(Some(Group {
            ledger: account.ledger,
            name,
            account: if self.is_by_account() {
                account.id.0
            } else {
                0
            },
        }))
    }

    fn value(&self, views: &Views<'_>, account: &Account) -> Result<Option<String>, Error> {
        if self.request.account_key.is_empty() {
            return Ok(None);
        }
        let row = views.reader.account_row(account.id)?;
        let mut pairs = row.details().notes.metadata.into_iter();
        let pair = pairs.find(|(key, value)| *key == self.request.account_key && !value.is_empty());
        Ok(pair.map(|(_, value)| value.to_owned()))
    }
}
