//! Reads all of a cluster's transfers or accounts, if that is cheaper than searching for each item of the file.

use farthing_client::queries::{Page, QueryOptions};
use farthing_client::{Client, Error};
use farthing_ledger::{Order, Transfer, TransferFilter};

use super::plan::Options;
use crate::connect::patiently;
use crate::failure::Failure;

/// A full page is taken to cost as much as the indexed searches for this many rows or names.
const SEARCHES_PER_PAGE: u64 = 16;
const PAGE_ROWS: u16 = 1_000;

/// Whether reading this many rows could be cheaper than the searches.
pub(super) fn is_worth_listing(rows: u64, searches: u64) -> bool {
    rows <= searches / SEARCHES_PER_PAGE * u64::from(PAGE_ROWS)
}

pub(super) fn full_pages() -> QueryOptions {
    QueryOptions {
        page_size: PAGE_ROWS.into(),
        ..QueryOptions::default()
    }
}

/// A page of the transfers that the cluster still has. A pruned cluster lists them only newest first.
pub(super) async fn retained_page(
    client: &Client,
    filter: &TransferFilter,
    is_pruned: bool,
    token: &str,
) -> Result<Page<Transfer>, Error> {
    let paging = QueryOptions {
        order: if is_pruned {
            Order::Reversed
        } else {
            Order::Forward
        },
        ..full_pages()
    };
    match client.list_transfers_page(filter, &paging, token).await {
        Err(error) if is_pruned && error.is_archived() => Ok(Page {
            rows: Vec::new(),
            next: None,
            applied_index: 0,
        }),
        page => page,
    }
}

/// Visits a query's rows until that has cost as much as `searches` would. Returns whether it visited all of them.
pub(super) async fn visit_all<T, F: Future<Output = Result<Page<T>, Error>>>(
    options: &Options,
    searches: u64,
    query: impl Fn(String) -> F,
    mut visit: impl FnMut(T) -> Result<(), Failure>,
) -> Result<bool, Failure> {
    let mut token = String::new();
    for _ in 0..searches / SEARCHES_PER_PAGE {
        let page = patiently(options.patience, |_| {}, || query(token.clone())).await?;
        page.rows.into_iter().try_for_each(&mut visit)?;
        let Some(next) = page.next else {
            return Ok(true);
        };
        token = next;
    }
    Ok(false)
}
