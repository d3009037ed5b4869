//! Visits the accounts of a scope: prefixes by name, ledgers by age, and id ranges by id.

use farthing_ledger::billing::Row;
use farthing_ledger::{Account, AccountId, EventBody, Order, Record};

use super::details::{name, named_id};
use super::union::Union;
use super::{Effort, Mark, Paging, Scope};
use crate::reader::Change;
use crate::rows::catalog::Topic;
use crate::rows::{account_times, current, family};
use crate::window::ListKey;
use crate::{Error, Reader};

/// After skipping this many accounts, a visit continues over the tenant's own.
const SKIPPED_MAX: usize = 256;

pub(super) type Accounts<'a> = Box<dyn Iterator<Item = Result<Account, Error>> + 'a>;

impl Reader {
    /// Calls `each` with the accounts of `order` that `matches`, until it returns false or the page's effort is spent. `order` has
    /// one kind of set. `matches` must reject accounts outside it or outside one of `scopes`. The mark is the creation time of the
    /// last account, which reveals neither name nor id.
    pub fn each_account(
        &self,
        order: &Scope,
        scopes: &[Scope],
        paging: &Paging,
        matches: impl Fn(&Account) -> Result<bool, Error>,
        mut each: impl FnMut(Account) -> Result<bool, Error>,
    ) -> Result<Option<Mark>, Error> {
        let after = match paging
            .after
            .map(|mark| self.creation(mark.timestamp))
            .transpose()?
        {
            Some(None) => return Ok(None),
            found => found
                .flatten()
                .map(|(id, _)| self.existing_account(id))
                .transpose()?,
        };
        let (mut effort, mut skipped) = (Effort::new(paging), 0);
        let mut accounts = self.accounts_after(order, after.as_ref())?;
        while let Some(account) = accounts.next().transpose()? {
            let is_match = matches(&account)?;
            if (is_match && !each(account)?) || effort.spent(1) {
                return Ok(Some(Mark {
                    sequence: 0,
                    timestamp: account.timestamp,
                }));
            }
            skipped += usize::from(!is_match);
            if !is_match
                && skipped == SKIPPED_MAX
                && let Some(own) = self.few_accounts(scopes)?
            {
                let keyed = own
                    .into_iter()
                    .map(|own| Ok((self.sort_key(order, &own)?, own)));
                let mut rest =
                    keyed.collect::<Result<std::collections::BTreeMap<_, _>, Error>>()?;
                accounts = Box::new(
                    rest.split_off(&successor(self.sort_key(order, &account)?))
                        .into_values()
                        .map(Ok),
                );
            }
        }
        Ok(None)
    }

    fn sort_key(&self, order: &Scope, account: &Account) -> Result<Vec<u8>, Error> {
        Ok(if !order.prefixes.is_empty() {
            current::record_key(
                &Row::Name(name(self.account_row(account.id)?.details().name)).key(),
            )
        } else if !order.ledgers.is_empty() {
            account.timestamp.to_be_bytes().to_vec()
        } else {
            current::account_key(account.id).to_vec()
        })
    }

    /// The accounts of a scope with one kind of set, each once. Of a prefix, only the bytes that fit a key count.
    pub(super) fn accounts_after(
        &self,
        order: &Scope,
        after: Option<&Account>,
    ) -> Result<Accounts<'_>, Error> {
        if !order.ledgers.is_empty() {
            let topics = order
                .ledgers
                .iter()
                .map(|ledger| Topic::Ledger(*ledger))
                .collect();
            return self.listed_accounts(
                topics,
                Order::Forward,
                after.map(|account| account.timestamp),
            );
        }
        let id_key = |id| current::account_key(AccountId(id)).to_vec();
        let mut ranges: Vec<_> = order
            .ids
            .iter()
            .map(|&(from, to)| (id_key(from), successor(id_key(to))))
            .collect();
        for prefix in &order.prefixes {
            let start = current::record_key(&Row::names_from(prefix));
            ranges.push((start.clone(), [&start[..], &[u8::MAX; 17]].concat()));
        }
        ranges.sort_unstable();
        let mut next = after
            .map(|account| self.sort_key(order, account))
            .transpose()?
            .map(successor)
            .unwrap_or_default();
        let by_name = !order.prefixes.is_empty();
        let mut open = move |from: Vec<u8>, end: Vec<u8>| -> Result<Accounts<'_>, Error> {
            // Ranges may overlap.
            let from = from.max(next.clone());
            next = end.clone().max(from.clone());
            if !by_name {
                return Ok(Box::new(self.current_rows_between(
                    &from,
                    end,
                    |_, value| current::read_account(value),
                )?));
            }
            let ids = self.current_rows_between(&from, end, |_, value| {
                named_id(Record::from_bytes(value)?)
            })?;
            Ok(Box::new(ids.map(|id| self.existing_account(id?))))
        };
        Ok(Box::new(ranges.into_iter().flat_map(move |(from, end)| {
            open(from, end).unwrap_or_else(|error| Box::new(std::iter::once(Err(error))))
        })))
    }

    /// The accounts whose creation is listed under any of `topics`, past the one created at `after`.
    pub(super) fn listed_accounts(
        &self,
        topics: Vec<Topic>,
        order: Order,
        after: Option<u64>,
    ) -> Result<Accounts<'_>, Error> {
        let mut last = match after.map(|time| self.creation(time)).transpose()? {
            Some(Some((_, sequence))) => sequence,
            None if order == Order::Forward => 0,
            // Also for a mark that is ahead of this node.
            _ => self.applied().clock.sequence + 1,
        };
        let mut union = Union::new(self, topics.iter().copied().map(ListKey::Catalog));
        let mut next = move || {
            while let Some(posting) = union.seek(
                order,
                if order == Order::Forward {
                    last + 1
                } else {
                    last - 1
                },
            )? {
                last = posting.sequence;
                if let Some(Change::Event(event)) = self.change(last)?
                    && let EventBody::AccountCreated(account) = event.body
                    && (topics.contains(&Topic::Ledger(account.ledger))
                        || topics.contains(&Topic::Code(account.code)))
                {
                    return self.existing_account(account.id).map(Some);
                }
            }
            Ok(None)
        };
        Ok(Box::new(std::iter::from_fn(move || next().transpose())))
    }

    /// The ids of all accounts with one of these codes.
    pub fn accounts_with_codes(
        &self,
        codes: impl Iterator<Item = u16>,
    ) -> Result<Vec<AccountId>, Error> {
        self.listed_accounts(codes.map(Topic::Code).collect(), Order::Forward, None)?
            .map(|account| Ok(account?.id))
            .collect()
    }

    /// The account created at `time`, and the sequence of that event.
    pub(super) fn creation(&self, time: u64) -> Result<Option<(AccountId, u64)>, Error> {
        if let Some(row) = self
            .multi_get(family::ACCOUNT_TIMES, &[time.to_be_bytes()])?
            .pop()
            .flatten()
        {
            let (id, sequence) = account_times::read_value(&row)
                .ok_or_else(|| Error::damaged("account_times", "malformed row"))?;
            return Ok(
                (sequence <= self.applied().clock.sequence).then_some((AccountId(id), sequence))
            );
        }
        for window in &self.lookup().windows {
            let (list, mut from) = (window.list(ListKey::Catalog(Topic::CreatedAt(time)))?, 0);
            while let Some(sequence) = list.at_or_after(from) {
                if let Some(Change::Event(event)) = self.change(sequence)?
                    && let EventBody::AccountCreated(account) = event.body
                    && account.timestamp == time
                {
                    return Ok(Some((account.id, sequence)));
                }
                from = sequence + 1;
            }
        }
        Ok(None)
    }

    fn existing_account(&self, id: AccountId) -> Result<Account, Error> {
        self.account(id)?
            .ok_or_else(|| Error::damaged("account", format!("{} is missing", id.0)))
    }
}

/// The smallest key after `key`.
fn successor(mut key: Vec<u8>) -> Vec<u8> {
    key.push(0);
    key
}
