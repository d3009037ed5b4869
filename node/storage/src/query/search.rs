//! Searches by metadata and refunded transfer.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::time::Instant;

use crate::Lead;
use farthing_ledger::billing::{BillingEvent, LEGS_MAX, Notes};
use farthing_ledger::{
    Account, AccountId, Event, Order, Transfer, TransferFilter, TransferId, TransferRow,
};

use super::union::Union;
use super::walk::{Source, Walk};
use super::{Mark, Page, Paging, Scope, Span};
use crate::error::Error;
use crate::reader::{Change, Reader};
use crate::rows::billing::Term;
use crate::rows::catalog::Topic;
use crate::rows::user_data::{Field, Of};
use crate::window::ListKey;

type Metadata = BTreeMap<String, String>;

fn has_all(notes: &Notes<'_>, wanted: &Metadata) -> bool {
    wanted
        .iter()
        .all(|(key, value)| notes.metadata.contains(&(key, value)))
}

impl Reader {
    /// A page of the rows, each with its sequence, that `expand` makes of the events with all of `terms`.
    pub(super) fn search<T>(
        &self,
        terms: &[Term<'_>],
        accounts: Option<Source<'_>>,
        span: Span,
        paging: &Paging,
        expand: impl Fn(&Event) -> Result<Vec<(u64, T)>, Error>,
    ) -> Result<Page<T>, Error> {
        let span = span.behind(paging);
        let lists: Vec<_> = terms
            .iter()
            .map(|it| ListKey::UserData(Field::Bits64, Of::Terms, it.hash()))
            .collect();
        // A page may start among the legs of a transaction, whose event precedes them.
        let retained = self.pruned_sequence() + 1;
        let lowest = if span.low >= retained { retained } else { 1 };
        let events = Span {
            low: span.low.saturating_sub(LEGS_MAX as u64).max(lowest),
            ..span
        };
        let (mut rows, mut end) = (vec![], Ok(None));
        let mut walk = Walk::open(self, &lists, paging.order, events)?;
        if terms
            .iter()
            .all(|term| matches!(term, Term::AccountPair(..) | Term::EdgeKey(..)))
        {
            walk = walk.unpruned();
        }
        let walk = walk.and(accounts);
        let walked = self.walk_changes(
            walk,
            &Paging {
                limit: usize::MAX,
                ..*paging
            },
            |change| {
                let Change::Event(event) = change else {
                    return ControlFlow::Continue(None::<()>);
                };
                let mut found = match expand(&event) {
                    Ok(found) => found,
                    Err(error) => {
                        end = Err(error);
                        return ControlFlow::Break(());
                    }
                };
                if paging.order == Order::Reversed {
                    found.reverse();
                }
                for (sequence, row) in found
                    .into_iter()
                    .filter(|(sequence, _)| span.holds(*sequence))
                {
                    rows.push(row);
                    end = Ok(Some(sequence));
                    if rows.len() >= paging.limit {
                        return ControlFlow::Break(());
                    }
                }
                ControlFlow::Continue(None)
            },
        )?;
        let next = match (end?, walked.next) {
            (Some(last), _) if rows.len() >= paging.limit => Some(Mark::at(last)),
            (Some(last), Some(mark)) if paging.order == Order::Forward => {
                Some(Mark::at(last.max(mark.sequence)))
            }
            (_, next) => next,
        };
        Ok(Page { rows, next })
    }

    /// Transfers by metadata or by the transfer they refund; at least one must be given.
    pub fn search_transfers(
        &self,
        filter: &TransferFilter,
        metadata: &Metadata,
        refund_of: Option<u128>,
        scopes: &[Scope],
        paging: &Paging,
        sees: impl Fn(&Transfer) -> bool,
    ) -> Result<Page<TransferRow>, Error> {
        let pairs = metadata
            .iter()
            .map(|(key, value)| Term::TransactionPair(key, value));
        let terms: Vec<_> = pairs.chain(refund_of.map(Term::RefundOf)).collect();
        let mut span = self.transfer_span(filter.timestamp_min, filter.timestamp_max)?;
        // Refunds follow their original, so those of a retained transfer need no archive.
        if let Some(original) = refund_of.filter(|_| span.low <= self.pruned_sequence()) {
            let row = self.transfer(TransferId(original))?.and_then(Lead::row);
            span.low = span.low.max(row.map_or(span.high + 1, |row| row.sequence));
        }
        let expand = |event: &Event| match BillingEvent::of(event) {
            Some(BillingEvent::Transaction(id, details)) if has_all(&details.notes, metadata) => {
                let legs = self
                    .legs(id.0, details.refunds.len())?
                    .into_iter()
                    .zip(details.refunds);
                let matches = |(row, original): &(TransferRow, _)| {
                    (refund_of.is_none() || refund_of == *original)
                        && filter.matches(&row.transfer)
                        && sees(&row.transfer)
                };
                Ok(legs
                    .filter(matches)
                    .map(|(row, _)| (row.sequence, row))
                    .collect())
            }
            _ => Ok(vec![]),
        };
        let search = |paging: &Paging, ids: Option<Vec<AccountId>>| {
            let legs = ids.map(|ids| {
                Source::BeforeAny(Box::new(Union::new(
                    self,
                    ids.into_iter().map(|id| ListKey::History(id.0)),
                )))
            });
            self.search(&terms, legs, span, paging, expand)
        };
        match filter.account_id {
            Some(id) => search(paging, Some(vec![id])),
            None => self.within(scopes, paging, |paging, own| {
                search(
                    paging,
                    own.map(|own| own.iter().map(|account| account.id).collect()),
                )
            }),
        }
    }

    /// Up to `limit` refunds of a transfer, oldest first.
    pub fn refunds_of(
        &self,
        original: TransferId,
        limit: usize,
        until: Instant,
    ) -> Result<Vec<TransferRow>, Error> {
        let mut paging = Paging {
            order: Order::Forward,
            after: None,
            limit,
            until,
        };
        let (filter, metadata, mut rows) = (TransferFilter::default(), Metadata::new(), Vec::new());
        loop {
            let page =
                self.search_transfers(&filter, &metadata, Some(original.0), &[], &paging, |_| {
                    true
                })?;
            rows.extend(page.rows);
            (paging.after, paging.limit) = (page.next, limit - rows.len());
            if page.next.is_none() || paging.limit == 0 {
                return Ok(rows);
            }
            if Instant::now() >= until {
                return Err(Error::Cancelled("the search for refunds timed out"));
            }
        }
    }

    /// Accounts by their metadata, which must not be empty, in the order of their last edit before the first page. The mark's
    /// `timestamp` is the sequence of that page, so that a later edit neither repeats an account nor hides one that still matches.
    pub fn search_accounts(
        &self,
        metadata: &Metadata,
        is_named: impl Fn(&str) -> bool,
        scopes: &[Scope],
        paging: &Paging,
        matches: impl Fn(&Account) -> bool,
    ) -> Result<Page<Account>, Error> {
        let terms: Vec<_> = metadata
            .iter()
            .map(|(key, value)| Term::AccountPair(key, value))
            .collect();
        let newest = self.applied().clock.sequence;
        let began = paging
            .after
            .map(|mark| mark.timestamp)
            .filter(|began| *began != 0)
            .unwrap_or(newest);
        let expand = |event: &Event| {
            let Some(BillingEvent::Account(id, _)) = BillingEvent::of(event) else {
                return Ok(vec![]);
            };
            let row = self.account_row(id)?;
            let details = row.details();
            let is_listed = has_all(&details.notes, metadata)
                && is_named(details.name)
                && (row.0.timestamp == event.timestamp
                    || (began < newest && self.last_edit(id, began)? == Some(event.sequence)));
            let account = if is_listed { self.account(id)? } else { None };
            Ok(account
                .into_iter()
                .filter(&matches)
                .map(|account| (event.sequence, account))
                .collect())
        };
        let page = self.within(scopes, paging, |paging, own| {
            let edits = own.map(|own| {
                Source::any(
                    self,
                    own.iter()
                        .map(|account| ListKey::Catalog(Topic::Details(account.id))),
                )
            });
            self.search(
                &terms,
                edits,
                Span {
                    low: 1,
                    high: began.min(newest),
                },
                paging,
                expand,
            )
        })?;
        Ok(Page {
            next: page.next.map(|mark| Mark {
                timestamp: began,
                ..mark
            }),
            ..page
        })
    }

    /// The sequence of an account's last edit up to `high`.
    fn last_edit(&self, id: AccountId, high: u64) -> Result<Option<u64>, Error> {
        let mut walk = Walk::open(
            self,
            &[ListKey::Catalog(Topic::Details(id))],
            Order::Reversed,
            Span { low: 1, high },
        )?;
        while let Some(posting) = walk.next_posting()? {
            if let Change::Event(event) = self.change_at(posting)?
                && matches!(BillingEvent::of(&event), Some(BillingEvent::Account(edited, _)) if edited == id)
            {
                return Ok(Some(posting.sequence));
            }
        }
        Ok(None)
    }
}
