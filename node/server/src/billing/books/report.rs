//! One page of any report: its token, its periods, and the visit of its accounts.

use std::time::Instant;

use ethnum::I256;
use farthing_ledger::{Account, Balances, TIMESTAMP_MAX};
use farthing_proto::error::{Reason, Refused};
use farthing_proto::v1;
use prost::Message;

use super::super::input::invalid;
use super::super::{Failure, Views};
use super::calendar::Calendar;
use super::cursor::{Began, Cursor, Scan};
use super::pacing::PAGE_TIME;
use super::selection::Selection;
use super::tallies::Group;
use crate::queries::Asked;
use crate::queries::token::{Kind, Question};
use crate::storage::Error;
use crate::storage::query::{Mark, Paging};

/// The part of the range that lies in one period.
#[derive(Clone, Copy)]
pub(super) struct Period {
    pub(super) start: u64,
    pub(super) end: u64,
    /// The last sequence before it.
    pub(super) opening: u64,
    /// Its last sequence.
    pub(super) closing: u64,
}

pub(super) struct Report<'r, 'v> {
    pub(super) views: &'r mut Views<'v>,
    pub(super) selection: &'r Selection,
    pub(super) calendar: Calendar,
    pub(super) cursor: Cursor,
    pub(super) paging: Paging,
    /// The rows of this page so far.
    pub(super) row_count: usize,
    /// The start of the page token, which binds it to the request.
    prefix: String,
}

pub(super) fn balance(balances: &Balances) -> I256 {
    I256::from(balances.credits_posted) - I256::from(balances.debits_posted)
}

impl<'r, 'v> Report<'r, 'v> {
    /// `request` has neither page nor consistency. The range is as from [`Calendar::of`].
    pub(super) fn open(
        views: &'r mut Views<'v>,
        selection: &'r Selection,
        (kind, request, page): (Kind, &impl Message, Option<v1::PageRequest>),
        (calendar, start, end): (Calendar, Option<u64>, u64),
    ) -> Result<Self, Failure> {
        let (call, reader) = (views.call, views.reader);
        call.context
            .require_history_through(reader, Some(end.saturating_sub(1)))?;
        let v1::PageRequest { size, token, .. } = page.unwrap_or_default();
        let (token, state) = token.split_once('.').unwrap_or((&token, ""));
        let page = v1::PageRequest {
            size,
            token: token.to_owned(),
            reversed: false,
        };
        let question = Question::new(kind, request, false, selection.order_mark);
        let began = Instant::now();
        let resumed = Cursor::decode(state).filter(|_| !token.is_empty());
        // A page with many unfinished sums gets longer, so that its token does not take most of its time.
        let until = Instant::now() + PAGE_TIME.max(began.elapsed() * 8);
        let asked = Asked::new(question, &page, &call.rights, call.until.min(until))?;
        let clock = reader.applied().clock;
        let cursor = if token.is_empty() && state.is_empty() {
            let end = end.min(views.now() + 1);
            let start = match start {
                Some(start) => start,
                None => {
                    calendar
                        .around(reader.first_transfer_time()?.unwrap_or(end - 1.min(end)))
                        .start
                }
            };
            calendar.check_length(start, end)?;
            let start = start.min(end);
            Cursor {
                began: Began {
                    time: clock.timestamp,
                    account_time: clock.account_timestamp,
                    transfer_time: clock.transfer_timestamp,
                },
                range: [start, end],
                start,
                ..Cursor::default()
            }
        } else {
            resumed.ok_or_else(|| invalid("page.token", "invalid page token"))?
        };
        if cursor.began.time > clock.timestamp {
            let why = "this node is behind the first page of the report";
            return Err(Refused::new(Reason::IndexNotReached, why).into());
        }
        Ok(Self {
            prefix: asked.token(Some(Mark {
                sequence: 0,
                timestamp: 0,
            })),
            paging: Paging {
                after: None,
                ..asked.paging
            },
            row_count: 0,
            views,
            selection,
            calendar,
            cursor,
        })
    }

    pub(super) fn is_full(&self) -> bool {
        self.row_count >= self.paging.limit || Instant::now() >= self.paging.until
    }

    /// The last sequence before `time`. It never divides a transaction.
    pub(super) fn sequence_before(&self, time: u64) -> Result<u64, Error> {
        let last = time
            .min(TIMESTAMP_MAX)
            .saturating_sub(1)
            .min(self.cursor.began.transfer_time);
        self.views.reader.statement_boundary(Some(last))
    }

    /// Calls `each` until the page is full. It returns whether its period is complete.
    pub(super) fn each_period(
        &mut self,
        mut each: impl FnMut(&mut Self, Period) -> Result<bool, Failure>,
    ) -> Result<(), Failure> {
        let mut opening = self.sequence_before(self.cursor.start)?;
        while self.cursor.start < self.cursor.range[1] {
            let start = self.cursor.start;
            let end = self.calendar.around(start).end.min(self.cursor.range[1]);
            let closing = self.sequence_before(end)?;
            if !each(
                self,
                Period {
                    start,
                    end,
                    opening,
                    closing,
                },
            )? {
                break;
            }
            if !self.cursor.tallies.next_pass() {
                (opening, self.cursor.start) = (closing, end);
            }
            (self.cursor.account, self.cursor.scan) = (None, Scan::default());
            if self.is_full() {
                break;
            }
        }
        Ok(())
    }

    /// Calls `each` with the remaining accounts until the page is full, and returns whether none remains. `each` returns whether it
    /// is done with its account. Otherwise the next page gives it that account again.
    pub(super) fn each_account(
        &mut self,
        mut each: impl FnMut(&mut Self, &Account, Group) -> Result<bool, Failure>,
    ) -> Result<bool, Failure> {
        let (call, reader, selection) = (self.views.call, self.views.reader, self.selection);
        let began = self.cursor.began;
        let after = self.cursor.account.map(|timestamp| Mark {
            sequence: 0,
            timestamp,
        });
        let paging = Paging {
            after,
            ..self.paging
        };
        let mut is_done = Ok(true);
        let matches = |account: &Account| Ok(selection.may_cover(call, account, began));
        let next = reader.each_account(
            &selection.order,
            &selection.scopes(call),
            &paging,
            matches,
            |account| {
                if let Some(group) = selection.group(self.views, &account, began)? {
                    if self.cursor.scan.account != account.timestamp {
                        self.cursor.scan = Scan {
                            account: account.timestamp,
                            ..Scan::default()
                        };
                    }
                    is_done = each(self, &account, group);
                }
                if !matches!(is_done, Ok(true)) {
                    return Ok(false);
                }
                self.cursor.account = Some(account.timestamp);
                self.note_read(1);
                Ok(self.row_count < self.paging.limit)
            },
        )?;
        if is_done? {
            self.cursor.account = next.map(|mark| mark.timestamp);
        }
        Ok(next.is_none())
    }

    pub(super) fn note_read(&mut self, rows: usize) {
        self.cursor.rows_read = self.cursor.rows_read.saturating_add(rows as u64);
    }

    /// The account's posted amounts at a sequence.
    pub(super) fn balances(&self, account: &Account, sequence: u64) -> Result<Balances, Error> {
        if sequence == self.views.reader.applied().clock.sequence {
            return Ok(account.balances());
        }
        let change = self.views.reader.last_change(account.id, sequence)?;
        Ok(change.map(|change| change.balances).unwrap_or_default())
    }

    /// The account's posted amounts at both ends of a period; `None` if it did not exist yet.
    pub(super) fn ends(
        &self,
        account: &Account,
        period: Period,
    ) -> Result<Option<[Balances; 2]>, Error> {
        let reader = self.views.reader;
        Ok(match reader.last_change(account.id, period.closing)? {
            // Imported history can precede the creation of its account.
            None => (account.timestamp < period.end).then(Default::default),
            Some(last) if last.sequence <= period.opening => Some([last.balances; 2]),
            Some(last) => Some([self.balances(account, period.opening)?, last.balances]),
        })
    }

    /// The currency and scale of a ledger.
    pub(super) fn unit(&mut self, ledger: u32) -> Result<(String, u8), Error> {
        Ok((self.views.currency(ledger)?, self.views.scale(ledger)?))
    }

    /// The token of the next page, and the progress. `fraction` overrides the estimate from the periods.
    pub(super) fn finish(self, fraction: Option<f64>) -> (String, Option<v1::ReportProgress>) {
        self.views.call.access.charge(self.row_count);
        let Cursor {
            range: [first, end],
            start,
            rows_read,
            ..
        } = self.cursor;
        if start >= end {
            return (
                String::new(),
                Some(v1::ReportProgress {
                    fraction: 1.0,
                    rows_read,
                }),
            );
        }
        let fraction = fraction
            .unwrap_or((start - first) as f64 / (end - first) as f64)
            .clamp(0.0, 0.999);
        (
            format!("{}.{}", self.prefix, self.cursor.encode()),
            Some(v1::ReportProgress {
                fraction,
                rows_read,
            }),
        )
    }
}
