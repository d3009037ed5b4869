//! `Billing.PollEvents`, which has one event per transfer. `decoded` has one per transaction.

mod changes;
mod closed;
mod decoded;
mod wait;

use farthing_ledger::billing::{BillingEvent, is_name};
use farthing_ledger::{Account, AccountId, EventBody, Transfer};
use farthing_proofs::Change;
use farthing_proto::access::Verb;
use farthing_proto::convert::query::page_size;
use farthing_proto::v1::{self, billing_event::Body};

use self::changes::{Feed, Log, SCANNED_MAX};
use self::wait::Page;
use super::{Call, Failure, Views};
use crate::storage::Error;

pub(super) async fn poll(
    call: &Call,
    request: &v1::PollEventsRequest,
) -> Result<v1::EventPage, Failure> {
    let page = wait::poll(
        call,
        request.after_sequence,
        u64::MAX,
        request.wait_ms,
        |call, views, after| scan(call, views, request, after),
    )
    .await?;
    Ok(v1::EventPage {
        events: page.events,
        last_sequence: page.last,
        newest_sequence: page.newest,
    })
}

fn scan(
    call: &Call,
    views: &mut Views<'_>,
    request: &v1::PollEventsRequest,
    after: u64,
) -> Result<Page<v1::BillingEvent>, Failure> {
    let mut page = Page::empty(views.reader, after);
    let account = match request.account.as_str() {
        "" => None,
        name if is_name(name) => match views.find_visible("account", name)? {
            Some(account) => Some(account.id),
            // An old account may still be given the name, so its events must not be passed over.
            None => {
                return Ok(Page {
                    newest: after.min(page.newest),
                    ..page
                });
            }
        },
        id => views.find_id("account", id)?,
    };
    let wanted = Wanted {
        account,
        ledger: request.ledger,
    };
    let mut feed = Feed {
        account,
        tenant: call.rights.scopes(Verb::Follow, request.ledger),
        after,
    };
    while page.last < page.newest && page.last - after < SCANNED_MAX {
        let (changes, last) = feed.next(views.reader, &page)?;
        let mut log = Log::new(views.reader, &changes);
        for change in &changes {
            page.events.extend(wanted.event(views, &mut log, change)?);
            if page.events.len() >= page_size(request.size) {
                return Ok(Page {
                    last: change.sequence(),
                    ..page
                });
            }
        }
        page.last = last;
    }
    Ok(page)
}

struct Wanted {
    account: Option<AccountId>,
    ledger: u32,
}

impl Wanted {
    fn has(&self, views: &Views<'_>, ledger: u32, id: AccountId) -> bool {
        [0, ledger].contains(&self.ledger)
            && self.account.is_none_or(|it| it == id)
            && views.sees(ledger, id)
    }

    fn has_transfer(&self, views: &Views<'_>, it: &Transfer) -> bool {
        self.has(views, it.ledger, it.debit_account_id)
            || self.has(views, it.ledger, it.credit_account_id)
    }

    fn event(
        &self,
        views: &mut Views<'_>,
        log: &mut Log<'_>,
        change: &Change,
    ) -> Result<Option<v1::BillingEvent>, Error> {
        let (timestamp, body) = match change {
            Change::Transfer(row) if self.has_transfer(views, &row.transfer) => (
                row.transfer.timestamp,
                Body::TransferCreated(views.described_transfer(&row.transfer, Some(row.sequence))?),
            ),
            Change::Transfer(_) => return Ok(None),
            Change::Event(event) => (
                event.timestamp,
                match (&event.body, BillingEvent::of(event)) {
                    (EventBody::TransferExpired { transfer, .. }, _)
                        if self.has_transfer(views, transfer) =>
                    {
                        Body::HoldExpired(views.described_transfer(transfer, None)?)
                    }
                    (EventBody::AccountCreated(it), _) if self.has(views, it.ledger, it.id) => {
                        let details = log.opening_details(it.id, event.sequence + 1)?;
                        Body::AccountCreated(
                            views.described_account(it, &details.unwrap_or_default())?,
                        )
                    }
                    (
                        EventBody::RecordWritten { record, .. },
                        Some(BillingEvent::Account(id, _)),
                    ) => {
                        let Some(now) = views
                            .reader
                            .account(id)?
                            .filter(|it| self.has(views, it.ledger, id))
                        else {
                            return Ok(None);
                        };
                        let flags = closed::flags_before(views.reader, &now, event.sequence)?;
                        let constant = Account {
                            debits_pending: 0,
                            debits_posted: 0,
                            credits_pending: 0,
                            credits_posted: 0,
                            flags,
                            ..now
                        };
                        Body::AccountUpdated(views.described_account(&constant, record)?)
                    }
                    _ => return Ok(None),
                },
            ),
        };
        Ok(Some(v1::BillingEvent {
            sequence: change.sequence(),
            timestamp,
            body: Some(body),
        }))
    }
}
