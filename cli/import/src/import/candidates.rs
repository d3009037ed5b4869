//! Collects every booked transfer that a new row may copy.
//!
//! The original times have no range index. One pass over the cluster's transfers therefore serves a large file, and
//! indexed queries serve a file that is small for its cluster. Both find the same matches.

use std::collections::HashSet;

use farthing_client::Client;
use farthing_client::archives::Stored;
use farthing_ledger::{AccountId, Sides, Transfer, TransferFilter, TransferId};
use futures::future::try_join_all;

use super::bloom::Bloom;
use super::compare::lookup;
use super::derive::numbered;
use super::directory::Directory;
use super::listing::{is_worth_listing, retained_page, visit_all};
use super::parties::Parties;
use super::plan::Options;
use super::repeats::PARTITION_ROWS;
use super::rules::{Rule, has_seconds};
use super::scan::Scan;
use super::spool::{Payment, Spool, State, Writer};
use super::{spelling, time};
use crate::connect::patiently;
use crate::display::Display;
use crate::failure::Failure;

const QUERIES_IN_FLIGHT: usize = 8;

/// Booked transfers, some of them repeated or unrelated.
pub(super) struct Candidates {
    /// `state` is `Existing` in the import's ledger and `Changed` in another. `number` is set if the id spells a row's.
    pub(super) booked: Spool,
    /// No new row has seconds, so the file may have lost them.
    pub(super) shortened: bool,
    pub(super) parties: Parties,
}

struct Search<'a> {
    client: &'a Client,
    options: &'a Options,
    directory: &'a Directory,
    new: &'a Spool,
    /// The new rows' keys under `Rule::Time` and `Rule::Accounts`.
    keys: Bloom,
    shortened: bool,
    is_pruned: bool,
    found: Writer,
}

pub(super) async fn collect(
    client: &Client,
    options: &Options,
    directory: &Directory,
    scan: &Scan,
    new: &Spool,
) -> Result<Candidates, Failure> {
    let (mut keys, mut shortened) = (Bloom::new(), true);
    new.each(|_, row| {
        shortened &= !has_seconds(&row);
        let accounts = Rule::Accounts.key(&row).filter(|_| shortened);
        for key in Rule::Time.key(&row).into_iter().chain(accounts) {
            keys.insert(key);
        }
        Ok(())
    })?;
    let is_pruned = patiently(options.patience, |_| {}, || client.newest_archive())
        .await?
        .is_some();
    let mut search = Search {
        client,
        options,
        directory,
        new,
        keys,
        shortened,
        is_pruned,
        found: Writer::new()?,
    };

    let (mut ids, mut has_hashed_ids) = (Bloom::new(), false);
    let query = |token: String| async move {
        retained_page(client, &TransferFilter::default(), is_pruned, &token).await
    };
    let statuses = client.statuses().await;
    let mut nodes = statuses
        .iter()
        .filter_map(|(_, status)| status.as_ref().ok());
    let is_small = nodes.all(|node| is_worth_listing(node.transfer_count, new.count));
    let complete = is_small
        && visit_all(options, new.count, query, |transfer: Transfer| {
            ids.insert(transfer.id.0);
            has_hashed_ids |= numbered(transfer.id.0).is_none();
            search.offer(&transfer)
        })
        .await?;
    if complete && !is_pruned {
        search.by_spelling(Some(&ids), has_hashed_ids).await?;
    } else {
        search.by_spelling(None, true).await?;
    }
    if !complete {
        search
            .by_index(|row| Some(row.time_ns.into()), at_time)
            .await?;
        search
            .by_index(|row| time::legacy_ns(row.time_ns).map(u128::from), at_time)
            .await?;
        if shortened {
            search.by_index(|row| Some(row.debit), paid_by).await?;
            search
                .by_index(|row| directory.alias(row.debit), paid_by)
                .await?;
        }
    }
    let booked = search.found.finish()?;
    Ok(Candidates {
        parties: Parties::read(client, options, scan, &booked).await?,
        booked,
        shortened,
    })
}

fn at_time(time_ns: u128) -> TransferFilter {
    TransferFilter {
        user_data_64: Some(time_ns as u64),
        ..TransferFilter::default()
    }
}

fn paid_by(account: u128) -> TransferFilter {
    TransferFilter {
        account_id: Some(AccountId(account)),
        sides: Sides::Debits,
        ..TransferFilter::default()
    }
}

impl Search<'_> {
    fn candidate(&self, transfer: &Transfer, number: Option<u64>) -> Payment {
        let transfer = self.directory.with_derived_ids(transfer, false);
        Payment {
            id: transfer.id.0,
            debit: transfer.debit_account_id.0,
            credit: transfer.credit_account_id.0,
            is_refund: false,
            amount: transfer.amount,
            time_ns: transfer.user_data_64,
            line: 0,
            number,
            state: if transfer.ledger == self.options.plan.ledger {
                State::Existing
            } else {
                State::Changed
            },
        }
    }

    /// Keeps a transfer if a new row may have its time and amount.
    fn offer(&mut self, transfer: &Transfer) -> Result<(), Failure> {
        let booked = self.candidate(transfer, None);
        let passes = |rule: Rule| {
            rule.booked_key(&booked)
                .is_some_and(|key| self.keys.may_contain(key))
        };
        let cuts = [time::MINUTE_NS, time::DAY_NS].map(Rule::Shortened);
        if passes(Rule::Time) || (self.shortened && cuts.into_iter().any(passes)) {
            self.found.push(booked)?;
        }
        Ok(())
    }

    /// Looks up the other spellings of each numeric id, except those that `booked_ids` rules out.
    async fn by_spelling(
        &mut self,
        booked_ids: Option<&Bloom>,
        has_hashed_ids: bool,
    ) -> Result<(), Failure> {
        let deriver = self.options.plan.transfer_ids();
        let mut display = Display::new("search ids", "rows", 0);
        for start in self.new.chunks(0) {
            let (mut rows, mut ids) = (Vec::new(), Vec::new());
            for row in self.new.read(start)? {
                let texts = match row.number {
                    Some(number) if has_hashed_ids => spelling::of_number(number),
                    // Every other spelling derives a hashed id.
                    Some(number) => vec![number.to_string()],
                    None => continue,
                };
                for text in texts {
                    let id = deriver.id(&text);
                    if id != row.id && booked_ids.is_none_or(|booked| booked.may_contain(id)) {
                        rows.push(row);
                        ids.push(TransferId(id));
                    }
                }
            }
            let transfers = lookup(self.client, self.options, &ids).await?;
            for ((row, id), stored) in rows.iter().zip(ids).zip(transfers) {
                let transfer = match stored {
                    Stored::Missing => continue,
                    Stored::Retained(transfer) => transfer,
                    // It cannot be compared, so it may be this row.
                    Stored::Archived => Transfer {
                        id,
                        ..self.options.plan.transfer(row)
                    },
                };
                let booked = self.candidate(&transfer, row.number);
                if Rule::Spelling.evidence(row, &booked).is_some() {
                    self.found.push(booked)?;
                }
            }
            display.show(start, start * 1_000 / self.new.count);
        }
        Ok(())
    }

    /// Runs one query for each distinct value among the new rows.
    async fn by_index(
        &mut self,
        value: impl Fn(&Payment) -> Option<u128> + Copy,
        filter: fn(u128) -> TransferFilter,
    ) -> Result<(), Failure> {
        let (client, timeout, is_pruned) = (self.client, self.options.patience, self.is_pruned);
        let parts = self
            .new
            .split(self.new.count.div_ceil(PARTITION_ROWS), value)?;
        for part in parts {
            let mut values = HashSet::<u128>::new();
            part.each(|_, row| {
                values.extend(value(&row));
                Ok(())
            })?;
            let mut pending: Vec<_> = values
                .into_iter()
                .map(|value| (value, String::new()))
                .collect();
            while !pending.is_empty() {
                let mut queries = Vec::new();
                for (value, token) in
                    pending.split_off(pending.len().saturating_sub(QUERIES_IN_FLIGHT))
                {
                    queries.push(async move {
                        let filter = filter(value);
                        let page = patiently(
                            timeout,
                            |_| {},
                            || retained_page(client, &filter, is_pruned, &token),
                        )
                        .await?;
                        Ok::<_, Failure>((value, page))
                    });
                }
                for (value, page) in try_join_all(queries).await? {
                    for transfer in &page.rows {
                        self.offer(transfer)?;
                    }
                    pending.extend(page.next.map(|token| (value, token)));
                }
            }
        }
        Ok(())
    }
}
