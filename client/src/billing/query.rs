//! Paged queries.

use futures::future::BoxFuture;
use futures::stream::{self, BoxStream, StreamExt, TryStreamExt};

use super::{Billing, PageRequest, check_limit, service, unreadable, wire};
use crate::{Consistency, Error};

/// Most rows that one call collects in memory.
pub(super) const ROWS_MAX: usize = 1_000_000;
const PAGE_SIZE_MAX: u32 = 1_000;

/// A request that lists rows in pages. Not meant to be implemented outside this crate.
pub trait Query: Clone + Send + Sync + 'static {
    /// One response.
    type Page: Send + 'static;
    /// One row of a response.
    type Row: Send + 'static;

    #[doc(hidden)]
    fn fetch(self, billing: &Billing) -> BoxFuture<'_, Result<Self::Page, Error>>;
    #[doc(hidden)]
    fn paging(&mut self) -> &mut PageRequest;
    #[doc(hidden)]
    fn next_token(page: &Self::Page) -> &str;
    #[doc(hidden)]
    fn rows(page: Self::Page) -> Vec<Self::Row>;
}

macro_rules! queries {
    ($service:path; $($call:ident($request:ident) -> $page:ident { $rows:ident: $row:ident })+) => {$(
        impl Query for wire::$request {
            type Page = wire::$page;
            type Row = wire::$row;

            fn fetch(mut self, billing: &Billing) -> BoxFuture<'_, Result<Self::Page, Error>> {
                let consistency = match self.consistency.take() {
                    None => billing.consistency,
                    own => Consistency::from(own),
                };
                self.consistency = consistency.into();
                Box::pin(billing.read(consistency, self, |channel, request| async move {
                    $service(channel).$call(request).await
                }))
            }

            fn paging(&mut self) -> &mut PageRequest {
                self.page.get_or_insert_default()
            }

            fn next_token(page: &Self::Page) -> &str {
                &page.next_page_token
            }

            fn rows(page: Self::Page) -> Vec<Self::Row> {
                page.$rows
            }
        }
    )+};
}

queries! {
    service;
    list_accounts(ListAccountsRequest) -> AccountPage { accounts: AccountView }
    list_transfers(ListTransfersRequest) -> TransferPage { transfers: TransferView }
    list_holds(ListHoldsRequest) -> TransferPage { transfers: TransferView }
    list_totals(ListTotalsRequest) -> TotalsPage { rows: TotalsRow }
}

queries! {
    super::lifecycle::service;
    list_statement(ListStatementRequest) -> StatementPage { rows: BalanceChange }
    list_streams(ListStreamsRequest) -> StreamPage { streams: StreamView }
    list_payouts(ListPayoutsRequest) -> PayoutPage { payouts: PayoutView }
}

queries! {
    super::books::service;
    list_periods(ListPeriodsRequest) -> PeriodPage { rows: PeriodRow }
    list_liabilities(ListLiabilitiesRequest) -> LiabilityPage { rows: LiabilityRow }
    list_usage(ListUsageRequest) -> UsagePage { rows: UsageRow }
    list_journal(ListJournalRequest) -> JournalPage { lines: JournalLine }
    list_declines(ListDeclinesRequest) -> DeclinePage { declines: DeclineView }
}

impl Billing {
    /// One page. It may be empty and still have a next page.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn page<Q: Query>(&self, query: Q) -> Result<Q::Page, Error> {
        query.fetch(self).await
    }

    /// The rows of all pages, fetched as they are consumed. Each page has its own deadline. An error ends the stream.
    pub fn stream<Q: Query>(&self, query: Q) -> BoxStream<'static, Result<Q::Row, Error>> {
        self.pages(query)
            .map_ok(|page| stream::iter(Q::rows(page)).map(Ok::<_, Error>))
            .try_flatten()
            .boxed()
    }

    /// The rows of all pages.
    ///
    /// # Errors
    /// [`Error::TooLarge`] above 1,000,000 rows: use [`Billing::stream`].
    pub async fn all<Q: Query>(&self, query: Q) -> Result<Vec<Q::Row>, Error> {
        let mut pages = self.pages(query);
        let mut rows = Vec::new();
        while let Some(page) = pages.next().await {
            rows.extend(Q::rows(page?));
            check_limit("rows", rows.len(), ROWS_MAX)?;
        }
        Ok(rows)
    }

    /// All pages, fetched as they are consumed. Those of a report also have its progress.
    pub fn pages<Q: Query>(&self, mut query: Q) -> BoxStream<'static, Result<Q::Page, Error>> {
        if query.paging().size == 0 {
            query.paging().size = PAGE_SIZE_MAX;
        }
        let billing = self.clone();
        stream::try_unfold(Some(query), move |query| next_page(billing.clone(), query)).boxed()
    }
}

/// A page, and the query for the one after it.
type Step<Q> = (<Q as Query>::Page, Option<Q>);

async fn next_page<Q: Query>(billing: Billing, query: Option<Q>) -> Result<Option<Step<Q>>, Error> {
    let Some(mut query) = query else {
        return Ok(None);
    };
    let page = query.clone().fetch(&billing).await?;
    let token = Q::next_token(&page).to_owned();
    if token.is_empty() {
        return Ok(Some((page, None)));
    }
    if token == query.paging().token {
        return Err(unreadable("pagination does not advance"));
    }
    query.paging().token = token;
    Ok(Some((page, Some(query))))
}
