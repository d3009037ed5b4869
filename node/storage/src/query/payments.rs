//! Finds payment streams and the holds of payouts.

use std::ops::ControlFlow;
use std::time::Instant;

use farthing_ledger::billing::{Stream, StreamState};
use farthing_ledger::{AccountId, Order, Transfer, TransferRow};

use super::walk::{Source, Walk};
use super::{Mark, Page, Paging, Scope};
use crate::error::Error;
use crate::reader::{Change, Reader};
use crate::rows::catalog::{self, Topic};
use crate::window::ListKey;

impl Reader {
    /// The ids of matching streams, oldest first. Each has a party in each of `scopes`.
    pub fn streams(
        &self,
        scopes: &[Scope],
        paging: &Paging,
        matches: impl Fn(&Stream) -> bool,
    ) -> Result<Page<u128>, Error> {
        let parties = self
            .few_accounts(scopes)?
            .map_or(vec![AccountId::ZERO], |found| {
                found.iter().map(|account| account.id).collect()
            });
        let openings = Source::any(
            self,
            parties
                .into_iter()
                .map(|id| ListKey::Catalog(Topic::Streams(id))),
        );
        let span = self.transfer_span(0, None)?.behind(paging);
        let walk = Walk::open(self, &[], paging.order, span)?.and(Some(openings));
        let page = self.walk_changes(walk, paging, |change| {
            let Change::Event(event) = change else {
                return ControlFlow::Continue(None);
            };
            ControlFlow::Continue(catalog::opened_stream(&event).and_then(|id| {
                let found = self
                    .stream(id.0)
                    .map(|stream| stream.filter(&matches).map(|_| id.0));
                found.transpose()
            }))
        })?;
        Ok(Page {
            rows: page.rows.into_iter().collect::<Result<_, _>>()?,
            next: page.next,
        })
    }

    /// Whether a stream may still move money from or to the account.
    pub fn has_unfinished_stream(&self, account: AccountId, until: Instant) -> Result<bool, Error> {
        let is_unfinished = |stream: &Stream| {
            let is_open = stream.state != StreamState::Closed;
            (stream.payer == account.0 && (is_open || stream.remaining() > 0))
                || (stream.payee == account.0 && (is_open || stream.due() > 0))
        };
        let mut paging = Paging {
            order: Order::Forward,
            after: None,
            limit: 1,
            until,
        };
        while Instant::now() < until {
            let page = self.streams(&[Scope::of_account(account)], &paging, is_unfinished)?;
            if !page.rows.is_empty() || page.next.is_none() {
                return Ok(!page.rows.is_empty());
            }
            paging.after = page.next;
        }
        Err(Error::Cancelled(
            "the search for the account's streams timed out",
        ))
    }

    /// The matching transfers of any of `accounts`, which are on different ledgers, in log order. Their other account is in each of `scopes`.
    pub fn transfers_of_any(
        &self,
        accounts: &[AccountId],
        scopes: &[Scope],
        paging: &Paging,
        matches: impl Fn(&Transfer) -> bool,
    ) -> Result<Page<TransferRow>, Error> {
        let others = self.few_accounts(scopes)?;
        let mut span = self.transfer_span(0, None)?.behind(paging);
        let mut merged = Page::<TransferRow>::empty();
        for account in accounts {
            let ledger = self.account(*account)?.unwrap_or_default().ledger;
            let shared = others.as_ref().map(|others| {
                let on_ledger = others.iter().filter(|other| other.ledger == ledger);
                Source::any(self, on_ledger.map(|other| ListKey::History(other.id.0)))
            });
            let walk =
                Walk::open(self, &[ListKey::History(account.0)], paging.order, span)?.and(shared);
            let page = self.walk_changes(walk, paging, |change| {
                ControlFlow::Continue(match change {
                    Change::Transfer(row) if matches(&row.transfer) => Some(row),
                    _ => None,
                })
            })?;
            merged.rows.extend(page.rows);
            merged.rows.sort_unstable_by_key(|row| row.sequence);
            if paging.order == Order::Reversed {
                merged.rows.reverse();
            }
            // The page ends where it is full, or where the first unfinished walk stopped.
            let full_at = merged
                .rows
                .get(paging.limit - 1)
                .map(|row| Mark::at(row.sequence));
            for mark in page.next.into_iter().chain(full_at) {
                match paging.order {
                    Order::Forward if mark.sequence <= span.high => span.high = mark.sequence,
                    Order::Reversed if mark.sequence >= span.low => span.low = mark.sequence,
                    _ => continue,
                }
                merged.next = Some(mark);
            }
            merged.rows.retain(|row| span.holds(row.sequence));
        }
        Ok(merged)
    }
}
