//! Reports by period. Nodes carry unfinished sums in their page tokens, which can be too long for a URL.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use farthing_client::billing::{
    self, Grouping, ListJournalRequest, ListLiabilitiesRequest, ListPeriodsRequest,
    ListUsageRequest, PageRequest, ReportAccounts, ReportProgress, ReportRange,
};
use farthing_views::{Decimal, Timestamp, non_empty};
use futures::TryStreamExt as _;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::range::AsOf;
use crate::api::Operation;
use crate::input::{Input, Json, Query, Received};
use crate::ledger_ref::LedgerFilter;
use crate::output::Download;
use crate::problem::Problem;
use crate::scalars::{AccountRef, Code, MetadataKey, Name, Number, Spender, Text};
use crate::sessions::Session;

const CURSOR_BYTES_MAX: usize = 8_192;
/// After this long, a response ends at the next token that fits a cursor.
const PAGE_TIME: Duration = Duration::from_secs(2);
const FILE_BYTES_MAX: usize = 16 << 20;

pub(super) type LocalTime = Text<1, 40>;
pub(super) type TimeZone = Text<1, 64>;

#[derive(Clone, Copy, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
enum GroupBy {
    Ledger,
    Code,
    Name,
    Account,
}

#[derive(Deserialize, JsonSchema)]
pub(super) struct Accounts {
    /// Only this account.
    account: Option<AccountRef>,
    name_prefix: Option<Name>,
    #[schemars(with = "crate::ledger_ref::LedgerRef")]
    ledger: Option<LedgerFilter>,
    code: Option<Code>,
    /// By ledger by default, and a journal by name.
    group_by: Option<GroupBy>,
    /// How many colon-separated parts of the name form a group; 1 by default.
    name_depth: Option<Number<1, 255>>,
    /// A key of account metadata. An account that has it is grouped by its value.
    account_key: Option<MetadataKey>,
}

impl Input for Accounts {
    fn read(received: &mut Received) -> Result<Self, Problem> {
        received.take_query(|name| {
            matches!(
                name,
                "account"
                    | "name_prefix"
                    | "ledger"
                    | "code"
                    | "group_by"
                    | "name_depth"
                    | "account_key"
            )
        })
    }

    fn describe(operation: &mut Operation<'_>) {
        operation.query::<Self>();
    }
}

impl Accounts {
    async fn request(self, session: &Session) -> Result<Option<ReportAccounts>, Problem> {
        let grouping = match self.group_by {
            Some(GroupBy::Ledger) | None => Grouping::Ledger,
            Some(GroupBy::Code) => Grouping::Code,
            Some(GroupBy::Name) => Grouping::Name,
            Some(GroupBy::Account) => Grouping::Account,
        };
        Ok(Some(ReportAccounts {
            account: self.account.unwrap_or_default().0,
            name_prefix: self.name_prefix.unwrap_or_default().0,
            ledger: LedgerFilter::resolve(self.ledger, &session.billing).await?,
            code: self.code.unwrap_or_default().0,
            group_by: grouping.into(),
            name_depth: self.name_depth.unwrap_or_default().0,
            account_key: self.account_key.unwrap_or_default().0,
        }))
    }
}

#[derive(Deserialize, JsonSchema)]
pub(super) struct Range {
    /// A month such as 2026-12, a day, a local time such as 2026-12-01T08:00, or an RFC 3339 time.
    since: Option<LocalTime>,
    /// A month or day is included in full, and a time is excluded. Now by default.
    until: Option<LocalTime>,
    /// `hour`, `day` or `month`. The whole range by default.
    period: Option<Text<1, 5>>,
    /// An IANA name, such as Europe/Berlin; UTC by default.
    time_zone: Option<TimeZone>,
}

impl Input for Range {
    fn read(received: &mut Received) -> Result<Self, Problem> {
        received.take_query(|name| matches!(name, "since" | "until" | "period" | "time_zone"))
    }

    fn describe(operation: &mut Operation<'_>) {
        operation.query::<Self>();
    }
}

impl Range {
    fn request(self) -> Option<ReportRange> {
        Some(ReportRange {
            since: self.since.unwrap_or_default().0,
            until: self.until.unwrap_or_default().0,
            period: self.period.unwrap_or_default().0,
            time_zone: self.time_zone.unwrap_or_default().0,
        })
    }
}

#[derive(Deserialize, JsonSchema)]
pub(super) struct ReportPaging {
    /// Rows after which the page ends; 250 by default. The rows of a period come together, so there can be more.
    limit: Option<Number<1, 1_000>>,
    /// The `next_cursor` of the previous page. Repeat the other parameters unchanged.
    cursor: Option<Text<0, CURSOR_BYTES_MAX>>,
}

impl Input for ReportPaging {
    fn read(received: &mut Received) -> Result<Self, Problem> {
        received.take_query(|name| matches!(name, "limit" | "cursor"))
    }

    fn describe(operation: &mut Operation<'_>) {
        operation.query::<Self>();
    }
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "{T}Report")]
pub(super) struct Report<T> {
    /// Each row is final. A page may be empty before the last.
    data: Vec<T>,
    /// Null on the last page.
    next_cursor: Option<String>,
    /// An estimate from 0 to 1.
    progress: f64,
}

impl ReportPaging {
    /// Joins the nodes' pages into one.
    async fn read<Q: billing::Query, T: From<Q::Row>>(
        self,
        session: &Session,
        mut query: Q,
        mut progress: impl FnMut(&Q::Page) -> Option<ReportProgress>,
    ) -> Result<Report<T>, Problem> {
        let (limit, began) = (self.limit.map_or(250, |limit| limit.0), Instant::now());
        let (mut data, mut token) = (Vec::new(), self.cursor.unwrap_or_default().0);
        loop {
            let is_due = |rows: usize| rows >= limit as usize || began.elapsed() >= PAGE_TIME;
            // A page of size 1 ends with the period, where no sums are unfinished.
            let size = if is_due(data.len()) {
                1
            } else {
                limit - data.len() as u32
            };
            *query.paging() = PageRequest {
                size,
                token,
                reversed: false,
            };
            let page = session.billing.page(query.clone()).await?;
            let progress = progress(&page).unwrap_or_default().fraction;
            token = Q::next_token(&page).to_owned();
            data.extend(Q::rows(page).into_iter().map(T::from));
            if token.is_empty() || (is_due(data.len()) && token.len() <= CURSOR_BYTES_MAX) {
                return Ok(Report {
                    data,
                    next_cursor: non_empty(token),
                    progress,
                });
            }
        }
    }
}

/// closing_balance = opening_balance + credits - debits.
#[derive(Serialize, JsonSchema)]
pub(super) struct PeriodRow {
    /// In local time, such as 2026-12-01. Null for the whole range.
    period: Option<String>,
    start: Timestamp,
    /// Excluded.
    end: Timestamp,
    ledger: u32,
    currency: Option<String>,
    group: String,
    account_id: Option<String>,
    account_count: u64,
    opening_balance: Decimal,
    debits: Decimal,
    credits: Decimal,
    closing_balance: Decimal,
}

impl From<billing::PeriodRow> for PeriodRow {
    fn from(row: billing::PeriodRow) -> Self {
        Self {
            period: non_empty(row.period),
            start: row.start.into(),
            end: row.end.into(),
            ledger: row.ledger,
            currency: non_empty(row.currency),
            group: row.group,
            account_id: non_empty(row.account_id),
            account_count: row.account_count,
            opening_balance: Decimal(row.opening_balance),
            debits: Decimal(row.debits),
            credits: Decimal(row.credits),
            closing_balance: Decimal(row.closing_balance),
        }
    }
}

pub(super) async fn get_periods(
    session: Arc<Session>,
    (paging, accounts, range): (ReportPaging, Accounts, Range),
) -> Result<Json<Report<PeriodRow>>, Problem> {
    let request = ListPeriodsRequest {
        accounts: accounts.request(&session).await?,
        range: range.request(),
        ..Default::default()
    };
    paging
        .read(&session, request, |page| page.progress)
        .await
        .map(Json)
}

/// balance = cash + credit + expired_credit + suspense + earned_by_streams - debt.
#[derive(Serialize, JsonSchema)]
pub(super) struct LiabilityRow {
    ledger: u32,
    currency: Option<String>,
    group: String,
    account_id: Option<String>,
    account_count: u64,
    cash: Decimal,
    /// Granted credit that had neither been spent nor ended.
    credit: Decimal,
    /// Expired or revoked credit that had not left the wallets yet.
    expired_credit: Decimal,
    /// Money that waited in suspense accounts. It is owed to customers, like cash.
    suspense: Decimal,
    /// What streams had earned and not yet paid to their payees. It is not owed to their payers.
    earned_by_streams: Decimal,
    debt: Decimal,
    balance: Decimal,
}

impl From<billing::LiabilityRow> for LiabilityRow {
    fn from(row: billing::LiabilityRow) -> Self {
        Self {
            ledger: row.ledger,
            currency: non_empty(row.currency),
            group: row.group,
            account_id: non_empty(row.account_id),
            account_count: row.account_count,
            cash: Decimal(row.cash),
            credit: Decimal(row.credit),
            expired_credit: Decimal(row.expired_credit),
            suspense: Decimal(row.suspense),
            earned_by_streams: Decimal(row.earned_by_streams),
            debt: Decimal(row.debt),
            balance: Decimal(row.balance),
        }
    }
}

pub(super) async fn get_liabilities(
    session: Arc<Session>,
    (paging, accounts, time): (ReportPaging, Accounts, AsOf),
) -> Result<Json<Report<LiabilityRow>>, Problem> {
    let request = ListLiabilitiesRequest {
        accounts: accounts.request(&session).await?,
        as_of: time.as_of.unwrap_or_default().0,
        time_zone: time.time_zone.unwrap_or_default().0,
        ..Default::default()
    };
    paging
        .read(&session, request, |page| page.progress)
        .await
        .map(Json)
}

#[derive(Deserialize, JsonSchema)]
struct UsageFlags {
    by_transaction: Option<bool>,
    by_spender: Option<bool>,
    /// Group by the first of a transfer's spenders that starts with this, such as `key:`.
    spender_prefix: Option<Spender>,
    /// Ignore times of use, as a statement must.
    by_booking_time: Option<bool>,
    /// A row has only the quantities that its group paid for, and not those that it was paid for.
    only_paid_quantities: Option<bool>,
}

/// Also any number of `metadata_key` parameters.
pub(super) struct UsageGroups(UsageFlags, Vec<String>);

impl Input for UsageGroups {
    fn read(received: &mut Received) -> Result<Self, Problem> {
        let flags = received.take_query(|name| {
            matches!(
                name,
                "by_transaction"
                    | "by_spender"
                    | "spender_prefix"
                    | "by_booking_time"
                    | "only_paid_quantities"
            )
        })?;
        Ok(Self(flags, received.take_repeated("metadata_key")))
    }

    fn describe(operation: &mut Operation<'_>) {
        operation.query::<UsageFlags>();
        operation.parameter::<Vec<MetadataKey>>("query", "metadata_key", false);
    }
}

/// A refund counts in its own period, under the label, spender and metadata of its original.
#[derive(Serialize, JsonSchema)]
pub(super) struct UsageRow {
    period: Option<String>,
    start: Timestamp,
    /// Excluded.
    end: Timestamp,
    ledger: u32,
    currency: Option<String>,
    group: String,
    account_id: Option<String>,
    /// Such as "Payout". Null for ordinary payments.
    label: Option<String>,
    spender: Option<String>,
    metadata: BTreeMap<String, String>,
    transaction_id: Option<String>,
    created_at: Option<Timestamp>,
    description: String,
    /// Without refunds.
    transaction_count: u64,
    /// Net of refunds, so it can be negative.
    debits: Decimal,
    /// Net of refunds, so it can be negative.
    credits: Decimal,
    refunded_debits: Decimal,
    refunded_credits: Decimal,
    /// credits - debits.
    net: Decimal,
    /// With `account`: the opening balance plus the net amounts up to this row. Null once a time of use has moved a transaction to another period.
    balance: Option<Decimal>,
    /// The part of the row's charges that granted credit paid, net of refunds.
    paid_by_credit: Decimal,
    /// Net of refunds. A transaction counts once in each row that has one of its transfers.
    #[schemars(extend("additionalProperties" = { "type": "integer" }))]
    quantities: BTreeMap<String, i128>,
}

impl From<billing::UsageRow> for UsageRow {
    fn from(row: billing::UsageRow) -> Self {
        Self {
            period: non_empty(row.period),
            start: row.start.into(),
            end: row.end.into(),
            ledger: row.ledger,
            currency: non_empty(row.currency),
            group: row.group,
            account_id: non_empty(row.account_id),
            label: non_empty(row.label),
            spender: non_empty(row.spender),
            metadata: row.metadata,
            transaction_id: non_empty(row.transaction_id),
            created_at: (row.timestamp != 0).then(|| row.timestamp.into()),
            description: row.description,
            transaction_count: row.transaction_count,
            debits: Decimal(row.debits),
            credits: Decimal(row.credits),
            refunded_debits: Decimal(row.refunded_debits),
            refunded_credits: Decimal(row.refunded_credits),
            net: Decimal(row.net),
            balance: non_empty(row.balance).map(Decimal),
            paid_by_credit: Decimal(row.paid_by_credit),
            quantities: row
                .quantities
                .into_iter()
                .filter_map(|(name, sum)| Some((name, sum.parse().ok()?)))
                .collect(),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Usage {
    #[serde(flatten)]
    report: Report<UsageRow>,
    /// With `account`. It is the same on every page.
    opening_balance: Option<Decimal>,
    closing_balance: Option<Decimal>,
}

pub(super) async fn get_usage(
    session: Arc<Session>,
    ((paging, accounts, range), UsageGroups(flags, metadata_keys)): (
        (ReportPaging, Accounts, Range),
        UsageGroups,
    ),
) -> Result<Json<Usage>, Problem> {
    let request = ListUsageRequest {
        accounts: accounts.request(&session).await?,
        range: range.request(),
        by_transaction: flags.by_transaction.unwrap_or(false),
        by_spender: flags.by_spender.unwrap_or(false),
        spender_prefix: flags.spender_prefix.unwrap_or_default().0,
        by_booking_time: flags.by_booking_time.unwrap_or(false),
        only_paid_quantities: flags.only_paid_quantities.unwrap_or(false),
        metadata_keys,
        ..Default::default()
    };
    let mut ends = Default::default();
    let report = paging.read(&session, request, |page| {
        ends = [page.opening_balance.clone(), page.closing_balance.clone()];
        page.progress
    });
    let report = report.await?;
    let [opening_balance, closing_balance] = ends.map(|balance| non_empty(balance).map(Decimal));
    Ok(Json(Usage {
        report,
        opening_balance,
        closing_balance,
    }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct JournalOptions {
    /// Start with an entry for the balances before `since`.
    include_opening: Option<bool>,
    /// Those of the currency by default.
    decimals: Option<Number<0, 38>>,
}

#[derive(Deserialize, JsonSchema)]
pub(super) struct CsvOptions {
    /// Write the exact text, for an importer. By default, text that a spreadsheet would run or convert gets a leading apostrophe.
    raw: Option<bool>,
}

impl Input for CsvOptions {
    fn read(received: &mut Received) -> Result<Self, Problem> {
        received.take_query(|name| name == "raw")
    }

    fn describe(operation: &mut Operation<'_>) {
        operation.query::<Self>();
    }
}

type JournalInput = (Accounts, Range, Query<JournalOptions>);

async fn journal(
    session: &Session,
    (accounts, range, Query(options)): JournalInput,
    format: &str,
) -> Result<ListJournalRequest, Problem> {
    Ok(ListJournalRequest {
        accounts: accounts.request(session).await?,
        range: range.request(),
        include_opening: options.include_opening.unwrap_or(false),
        decimals: options.decimals.map(|decimals| decimals.0),
        format: format.to_owned(),
        ..Default::default()
    })
}

#[derive(Serialize, JsonSchema)]
pub(super) struct JournalLine {
    /// The same for all lines of an entry, such as 978/2026-12.
    entry: String,
    date: String,
    ledger: u32,
    currency: Option<String>,
    /// `account`, `debt` for what a group's wallets owe, `rounding`, or `other` for the accounts that the report does not cover.
    kind: String,
    account: String,
    debit: Decimal,
    credit: Decimal,
}

impl From<billing::JournalLine> for JournalLine {
    fn from(line: billing::JournalLine) -> Self {
        Self {
            entry: line.entry,
            date: line.date,
            ledger: line.ledger,
            currency: non_empty(line.currency),
            kind: line.kind,
            account: line.account,
            debit: Decimal(line.debit),
            credit: Decimal(line.credit),
        }
    }
}

pub(super) async fn get_journal(
    session: Arc<Session>,
    (paging, input): (ReportPaging, JournalInput),
) -> Result<Json<Report<JournalLine>>, Problem> {
    paging
        .read(&session, journal(&session, input, "").await?, |page| {
            page.progress
        })
        .await
        .map(Json)
}

async fn download(session: &Session, request: ListJournalRequest) -> Result<String, Problem> {
    let (mut pages, mut text) = (session.billing.pages(request), String::new());
    while let Some(page) = pages.try_next().await? {
        text.push_str(&page.text);
        if text.len() > FILE_BYTES_MAX {
            return Err(Problem::invalid(format!(
                "the journal exceeds {} MiB: shorten its range",
                FILE_BYTES_MAX >> 20
            )));
        }
    }
    Ok(text)
}

pub(super) async fn get_journal_csv(
    session: Arc<Session>,
    (options, input): (CsvOptions, JournalInput),
) -> Result<Download<true>, Problem> {
    let format = if options.raw == Some(true) {
        "csv-raw"
    } else {
        "csv"
    };
    download(&session, journal(&session, input, format).await?)
        .await
        .map(Download)
}

pub(super) async fn get_journal_hledger(
    session: Arc<Session>,
    input: JournalInput,
) -> Result<Download<false>, Problem> {
    download(&session, journal(&session, input, "hledger").await?)
        .await
        .map(Download)
}
