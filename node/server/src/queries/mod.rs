//! `farthing.v1.Queries`.

pub(super) mod token;

use std::time::{Duration, Instant};

use farthing_ledger::{AccountId, Order, TransferFilter};
use farthing_proto::convert;
use farthing_proto::convert::id::parse_id;
use farthing_proto::convert::query::page_size;
use farthing_proto::error::{FieldError, Refused};
use farthing_proto::v1;
use farthing_proto::v1::queries_server::Queries;
use tonic::{Request, Response, Status};

use self::token::{Kind, Question};
use super::access::{Access, visible_account};
use super::context::{Context, deadline, storage_failed};
use crate::access::Rights;
use crate::storage::query::{Chains, Group, Mark, Paging, Sums};
use crate::storage::{Error, Reader};

/// A page takes no longer, whatever the deadline: what is missing is on the next one.
const PAGE_TIME_MAX: Duration = Duration::from_millis(500);
const NS_PER_S: u64 = 1_000_000_000;

/// The service.
#[derive(Clone)]
pub(super) struct Service(pub(super) Context);

/// A question and its page.
pub(super) struct Asked {
    question: Question,
    pub(super) paging: Paging,
}

impl Asked {
    pub(super) fn new(
        question: Question,
        page: &v1::PageRequest,
        rights: &Rights,
        until: Instant,
    ) -> Result<Self, Refused> {
        let mut after = question.mark(&page.token)?;
        if let Some(mark) = &mut after
            && crate::planted::is("page-begins-late")
        {
            mark.sequence = mark.sequence.wrapping_add(1);
        }
        let paging = Paging {
            order: if page.reversed {
                Order::Reversed
            } else {
                Order::Forward
            },
            after,
            // A larger page would block a rate-limited caller for more than a second.
            limit: page_size(page.size).min(
                rights
                    .items_per_s
                    .map_or(usize::MAX, |rate| rate.max(1) as usize),
            ),
            until: until.min(Instant::now() + PAGE_TIME_MAX),
        };
        Ok(Self { question, paging })
    }

    pub(super) fn token(&self, next: Option<Mark>) -> String {
        self.question.token(next)
    }
}

impl Service {
    /// `last` is the last timestamp that the query covers, or `None` for now.
    async fn read<T>(
        &self,
        consistency: Option<v1::Consistency>,
        until: Instant,
        last: Option<u64>,
        ask: impl Fn(&Reader) -> Result<T, Error>,
    ) -> Result<(Reader, T), Refused> {
        let ask = |reader: &Reader| tokio::task::block_in_place(|| ask(reader));
        let (reader, found) = self.0.read(consistency.into(), until, ask).await?;
        self.0.require_history_through(&reader, last)?;
        match found {
            Ok(found) => Ok((reader, found)),
            Err(error) => Err(self.failed(&error)),
        }
    }

    fn failed(&self, error: &Error) -> Refused {
        storage_failed(self.0.storage(), error)
    }

    /// The ledger of an account, and its scale; `None`: there is no such account that the caller may see.
    fn account_scale(
        &self,
        rights: &Rights,
        reader: &Reader,
        account: AccountId,
    ) -> Result<Option<v1::LedgerScale>, Refused> {
        let account = reader
            .account(account)
            .map_err(|error| self.failed(&error))?
            .filter(|account| visible_account(rights, account));
        let Some(account) = account else {
            return Ok(None);
        };
        let ledger = account.ledger;
        let scales = self.0.scales().read(self.0.storage(), reader, &[ledger])?;
        let scale = scales.get(&ledger).copied().unwrap_or(0).into();
        Ok(Some(v1::LedgerScale { ledger, scale }))
    }
}

fn scale_of(scale: &v1::LedgerScale) -> u8 {
    u8::try_from(scale.scale).unwrap_or_default()
}

fn account_id(text: &str) -> Result<AccountId, Refused> {
    parse_id(text)
        .map(AccountId)
        .map_err(|error| Refused::invalid(vec![FieldError::new("account_id", error.to_string())]))
}

fn timestamp(field: &str, time: u64) -> Result<u64, Refused> {
    convert::time::timestamp(time)
        .map_err(|why| Refused::invalid(vec![FieldError::new(field, why)]))
}

/// The last timestamp that a list of accounts needs. Without a time range it needs no history, like a lookup.
pub(super) fn accounts_through(filter: &v1::AccountFilter) -> Option<u64> {
    Some(filter.timestamp_max).filter(|last| *last != 0 || filter.timestamp_min == 0)
}

fn transfer_filter(filter: &v1::TransferFilter) -> Result<TransferFilter, Refused> {
    convert::query::transfers_from_wire(filter).map_err(Refused::invalid)
}

#[tonic::async_trait]
impl Queries for Service {
    async fn balance_at(
        &self,
        request: Request<v1::BalanceAtRequest>,
    ) -> Result<Response<v1::BalanceAtReply>, Status> {
        let until = deadline(request.metadata());
        let access = Access::of(&request)?;
        let rights = access.rights().await?;
        let request = request.into_inner();
        let account = account_id(&request.account_id)?;
        let last = Some(timestamp("timestamp", request.timestamp)?).filter(|time| *time != 0);
        let (reader, found) = self
            .read(request.consistency, until, last, |reader| match last {
                None => Ok(reader.account(account)?.map(|account| account.balances())),
                Some(time) => reader.balances_at(
                    account,
                    reader.end_of_transaction(time, Chains::Split)?,
                    until,
                ),
            })
            .await?;
        let scale = self.account_scale(&rights, &reader, account)?;
        let digits = scale.as_ref().map_or(0, scale_of);
        let found = found.filter(|_| scale.is_some());
        Ok(self.0.reply(v1::BalanceAtReply {
            balances: found.map(|found| convert::query::balances_to_wire(&found, digits)),
            applied_index: reader.applied_index(),
            scale,
        }))
    }

    async fn sum_transfers(
        &self,
        request: Request<v1::SumTransfersRequest>,
    ) -> Result<Response<v1::SumTransfersReply>, Status> {
        let until = deadline(request.metadata());
        let access = Access::of(&request)?;
        let rights = access.rights().await?;
        let request = request.into_inner();
        let message = request.filter.unwrap_or_default();
        let filter = transfer_filter(&message)?;
        let Some(account) = filter.account_id else {
            let field = FieldError::new("filter.account_id", "is required for sums");
            return Err(Refused::invalid(vec![field]).into());
        };
        let page = request.page.unwrap_or_default();
        let rest = u64::from(request.period_s) << 1 | u64::from(request.by_code);
        let question = Question::new(Kind::Sums, &message, page.reversed, rest);
        let asked = Asked::new(question, &page, &rights, until)?;
        let period_ns = u64::from(request.period_s) * NS_PER_S;
        let (reader, found) = self
            .read(request.consistency, until, filter.timestamp_max, |reader| {
                reader.sums(&filter, request.by_code, period_ns, &asked.paging)
            })
            .await?;
        let scale = self.account_scale(&rights, &reader, account)?;
        if scale.is_none() {
            return Ok(self.0.reply(v1::SumTransfersReply {
                applied_index: reader.applied_index(),
                ..v1::SumTransfersReply::default()
            }));
        }
        let digits = scale.as_ref().map_or(0, scale_of);
        access.charge(found.rows.len());
        let amount = |amount| convert::amount::format_amount(amount, digits);
        let row = |(group, sums): &(Group, Sums)| v1::SumRow {
            period_start: group.period_start,
            code: group.code.into(),
            debit_count: sums.debit_count,
            debits_posted: amount(sums.debits_posted),
            credit_count: sums.credit_count,
            credits_posted: amount(sums.credits_posted),
        };
        Ok(self.0.reply(v1::SumTransfersReply {
            rows: found.rows.iter().map(row).collect(),
            next_page_token: asked.token(found.next),
            applied_index: reader.applied_index(),
            scale,
        }))
    }
}
