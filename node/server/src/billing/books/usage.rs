//! Sums posted transfers by their details. It scans those that no stored sums cover.

use std::collections::{BTreeMap, HashMap};

use ethnum::I256;
use farthing_ledger::billing::{METADATA_KEY_BYTES_MAX, TransactionDetails};
use farthing_ledger::{AccountId, Record, TransferRow};
use farthing_proto::convert::id::format_optional_id;
use farthing_proto::usage_sums::METADATA_KEYS_MAX;
use farthing_proto::v1;

use super::super::input::invalid;
use super::super::{Failure, Views};
use super::amount::text;
use super::calendar::Calendar;
use super::cursor::Scan;
use super::report::{Period, Report, balance};
use super::selection::Selection;
use super::tallies::{Group, Key, Tally};
use super::usage_part::{CREDITS, DEBITS, Division, Part, REFUNDED_CREDITS, REFUNDED_DEBITS};
use super::usage_sources::{Sources, before_first_transfer};
use super::usage_sums::StoredSums;
use crate::queries::token::Kind;
use crate::storage::Error;
use crate::storage::query::{Mark, Paging};

/// Transfers whose details are read together.
pub(super) const BATCH: usize = 2_048;
/// A page ends once its rows have this many quantities.
const PAGE_QUANTITIES_MAX: usize = 16_000;
/// The label of the rows with the quantities that did not fit a group's own row.
const MORE_QUANTITIES: &str = "More quantities";

struct Usage<'q> {
    request: &'q v1::ListUsageRequest,
    division: Division<'q>,
    stored: Option<StoredSums>,
    /// The group of each account that this page has met, if it is selected.
    groups: HashMap<AccountId, Option<Group>>,
    /// The opening balance of a statement.
    opening: Option<I256>,
    rows: Vec<v1::UsageRow>,
    /// The unfinished rows with the label [`MORE_QUANTITIES`]. They end with the page.
    more: BTreeMap<Key, Tally>,
    /// Of all rows of this page.
    quantity_count: usize,
}

pub(super) fn list(
    views: &mut Views<'_>,
    mut request: v1::ListUsageRequest,
) -> Result<v1::UsagePage, Failure> {
    let (page, keys) = (request.page.take(), &request.metadata_keys);
    if keys.len() > METADATA_KEYS_MAX
        || keys
            .iter()
            .any(|key| !(1..=METADATA_KEY_BYTES_MAX).contains(&key.len()))
    {
        let why = format!(
            "expected at most {METADATA_KEYS_MAX} keys of 1 to {METADATA_KEY_BYTES_MAX} bytes"
        );
        return Err(invalid("metadata_keys", why));
    }
    let mut range = Calendar::of(&request.range.clone().unwrap_or_default())?;
    if let (calendar, start @ None, _) = &mut range
        && !request.by_booking_time
    {
        *start = before_first_transfer(views)?.map(|time| calendar.around(time).start);
    }
    let selection = Selection::new(views, request.accounts.clone().unwrap_or_default())?;
    let mut report = Report::open(views, &selection, (Kind::ListUsage, &request, page), range)?;
    let [start, end] = report.cursor.range;
    let [low, high] = [report.sequence_before(start)?, report.sequence_before(end)?];
    let division = Division {
        metadata_keys: &request.metadata_keys,
        spender_prefix: Some(request.spender_prefix.as_str())
            .filter(|prefix| request.by_spender || !prefix.is_empty()),
        by_transaction: request.by_transaction,
    };
    let mut usage = Usage {
        request: &request,
        stored: StoredSums::find(&report, &division, &request)?,
        division,
        groups: HashMap::new(),
        opening: None,
        rows: Vec::new(),
        more: BTreeMap::new(),
        quantity_count: 0,
    };
    let mut page = v1::UsagePage::default();
    if let Some(account) = &selection.account {
        let (opening, scale) = (
            balance(&report.balances(account, low)?),
            report.views.scale(account.ledger)?,
        );
        usage.opening = Some(opening);
        page.opening_balance = text(opening, scale);
        page.closing_balance = text(balance(&report.balances(account, high)?), scale);
    }

    let mut passed = low;
    if selection.is_by_account() && !request.by_transaction {
        report.each_period(|report, period| {
            passed = period.opening;
            let sources = Sources::of(report, period, request.by_booking_time)?;
            report.each_account(|report, account, group| {
                usage.groups.insert(account.id, Some(group));
                usage.scan(report, &sources, Some(&[account.id]), Some(account.id))
            })
        })?;
    } else {
        let listed = report
            .views
            .reader
            .listable_accounts(&selection.scopes(report.views.call))?;
        report.each_period(|report, period| {
            let sources = Sources::of(report, period, request.by_booking_time)?;
            let is_complete = usage.scan(report, &sources, listed.as_deref(), None)?;
            passed = report
                .cursor
                .scan
                .sequence
                .filter(|_| !is_complete)
                .unwrap_or(period.closing);
            Ok(is_complete)
        })?;
    }
    let fraction = passed.saturating_sub(low) as f64 / high.saturating_sub(low).max(1) as f64;
    (page.next_page_token, page.progress) = report.finish(Some(fraction));
    Ok(v1::UsagePage {
        rows: usage.rows,
        ..page
    })
}

impl Usage<'_> {
    /// Sums the period's transfers of the `listed` accounts, for the selected accounts or `only` one. Returns whether it is complete.
    fn scan(
        &mut self,
        report: &mut Report<'_, '_>,
        sources: &Sources,
        listed: Option<&[AccountId]>,
        only: Option<AccountId>,
    ) -> Result<bool, Failure> {
        loop {
            let is_read = self.read(report, sources, listed, only)?;
            let more = std::mem::take(&mut self.more);
            self.add_rows(report, sources.period, more)?;
            if !is_read {
                return Ok(false);
            }
            let Scan {
                account,
                summed,
                is_for_more_quantities,
                ..
            } = report.cursor.scan;
            let mut next = Scan {
                account,
                ..Scan::default()
            };
            if !is_for_more_quantities && report.cursor.tallies.has_full_quantities() {
                (next.summed, next.is_for_more_quantities) = (summed, true);
            } else {
                self.flush(report, sources.period)?;
                if !report.cursor.tallies.next_pass() {
                    return Ok(true);
                }
            }
            report.cursor.scan = next;
            if report.is_full() {
                return Ok(false);
            }
        }
    }

    /// Continues one reading of those transfers. Returns whether it has reached their end.
    fn read(
        &mut self,
        report: &mut Report<'_, '_>,
        sources: &Sources,
        listed: Option<&[AccountId]>,
        only: Option<AccountId>,
    ) -> Result<bool, Failure> {
        let (reader, period) = (report.views.reader, sources.period);
        if report.cursor.scan.summed.is_none() {
            let mut summed = 0;
            if let Some(account) = only.or(report.selection.account.map(|account| account.id))
                && let Some(group) = self.group(report, account)?
                && let Some(stored) = &self.stored
            {
                summed = stored.add(report, period, account, &group)?;
            }
            report.cursor.scan.summed = Some(summed);
        }
        loop {
            let after = report.cursor.scan.sequence.map(|sequence| Mark {
                sequence,
                timestamp: 0,
            });
            let paging = Paging {
                after,
                limit: BATCH,
                ..report.paging
            };
            let Some(page) = sources.page(reader, &report.cursor.scan, listed, &paging)? else {
                return Ok(true);
            };
            let (mut rows, mut sides) = (Vec::new(), Vec::new());
            for row in page.rows {
                let [debit, credit] = [
                    row.transfer.debit_account_id,
                    row.transfer.credit_account_id,
                ]
                .map(|id| {
                    if only.is_none_or(|only| only == id) {
                        self.group(report, id)
                    } else {
                        Ok(None)
                    }
                });
                if let groups @ ([Some(_), _] | [_, Some(_)]) = [debit?, credit?] {
                    rows.push(row);
                    sides.push(groups);
                }
            }
            for ((row, groups), details) in
                rows.iter().zip(sides).zip(reader.transactions_of(&rows)?)
            {
                self.add(report, period, row, groups, details)?;
                report.note_read(1);
                if report.row_count >= report.paging.limit {
                    report.cursor.scan.sequence = Some(row.sequence);
                    return Ok(false);
                }
            }
            report.cursor.scan.sequence = page.next.map(|next| next.sequence);
            if page.next.is_none() {
                report.cursor.scan.part += 1;
                continue;
            }
            if report.is_full() {
                return Ok(false);
            }
        }
    }

    fn group(
        &mut self,
        report: &mut Report<'_, '_>,
        id: AccountId,
    ) -> Result<Option<Group>, Error> {
        let (selection, began) = (report.selection, report.cursor.began);
        if selection.account.is_some_and(|only| only.id != id) {
            return Ok(None);
        }
        if let Some(known) = self.groups.get(&id) {
            return Ok(known.clone());
        }
        let group = match report.views.reader.account(id)? {
            Some(account) if selection.may_cover(report.views.call, &account, began) => {
                selection.group(report.views, &account, began)?
            }
            _ => None,
        };
        self.groups.insert(id, group.clone());
        Ok(group)
    }

    fn add(
        &mut self,
        report: &mut Report<'_, '_>,
        period: Period,
        TransferRow {
            transfer, sequence, ..
        }: &TransferRow,
        [debit, credit]: [Option<Group>; 2],
        transaction: Option<(Record, usize)>,
    ) -> Result<(), Failure> {
        let timestamp = transaction
            .as_ref()
            .map_or(transfer.timestamp, |(record, _)| record.timestamp);
        let (record, leg) = transaction.unwrap_or_default();
        let details = TransactionDetails::from_bytes(&record.value).unwrap_or_default();
        let is_booked_within = *sequence <= period.closing;
        let is_within = match details.usage.used_at {
            used_at if used_at == 0 || self.request.by_booking_time => is_booked_within,
            used_at => (period.start..period.end).contains(&used_at),
        };
        report.cursor.is_shifted |= is_within != is_booked_within;
        if !is_within {
            return Ok(());
        }
        let id = transfer.id.0 - leg as u128;
        if self.request.by_transaction && report.cursor.scan.transaction.0 != id {
            self.flush(report, period)?;
            report.cursor.scan.transaction = (id, timestamp, details.notes.description.to_owned());
        }
        let transaction = (&details, leg, timestamp);
        let part = Part::of(report.views, &self.division, transfer, transaction)?;
        let is_one_row = debit == credit;
        for (side, group) in [debit, credit].into_iter().enumerate() {
            let Some(group) = group else { continue };
            let key = Key {
                group,
                ..part.key.clone()
            };
            let has_quantities = !self.request.only_paid_quantities || part.is_payer(side);
            if report.cursor.scan.is_for_more_quantities {
                if has_quantities {
                    self.add_more(report, period, key, &part)?;
                }
            } else if let Some(tally) = report.cursor.tallies.of(key) {
                part.add_to(tally, side, is_one_row);
                if has_quantities {
                    let bytes = part.add_quantities(&mut tally.quantities);
                    report.cursor.tallies.note_quantities(bytes);
                }
            }
        }
        Ok(())
    }

    /// Adds the quantities of a transfer that its finished row lacks.
    fn add_more(
        &mut self,
        report: &mut Report<'_, '_>,
        period: Period,
        mut key: Key,
        part: &Part<'_>,
    ) -> Result<(), Failure> {
        let Some(kept) = report.cursor.tallies.full_quantities(&key) else {
            return Ok(());
        };
        let quantities = part.quantities(&mut kept.last);
        let missing = Vec::from_iter(quantities.filter(|(name, _)| !kept.sums.contains_key(*name)));
        MORE_QUANTITIES.clone_into(&mut key.label);
        for (name, value) in missing {
            let more = &mut self.more.entry(key.clone()).or_default().quantities;
            let is_new = more.add(name, value) > 0;
            if more.is_full() {
                let row = self.more.remove_entry(&key);
                self.add_rows(report, period, row)?;
            }
            self.count_quantities(report, usize::from(is_new));
        }
        Ok(())
    }

    fn count_quantities(&mut self, report: &mut Report<'_, '_>, count: usize) {
        self.quantity_count += count;
        if self.quantity_count >= PAGE_QUANTITIES_MAX {
            report.paging.limit = report.paging.limit.min(report.row_count.max(1));
        }
    }

    fn flush(&mut self, report: &mut Report<'_, '_>, period: Period) -> Result<(), Failure> {
        let tallies = report.cursor.tallies.take();
        let count = tallies.values().map(|it| it.quantities.sums.len()).sum();
        self.add_rows(report, period, tallies)?;
        self.count_quantities(report, count);
        report.cursor.scan.transaction = Default::default();
        Ok(())
    }

    fn add_rows(
        &mut self,
        report: &mut Report<'_, '_>,
        period: Period,
        tallies: impl IntoIterator<Item = (Key, Tally)>,
    ) -> Result<(), Failure> {
        let (id, timestamp, description) = report.cursor.scan.transaction.clone();
        let mut tallies = Vec::from_iter(tallies);
        if self.opening.is_some() {
            // Money in comes first, so that the running balance shows no debt that never existed.
            tallies.sort_by_key(|(_, tally)| {
                let sums = tally.sums.map(|sum| sum.get());
                sums[CREDITS] + sums[REFUNDED_DEBITS] < sums[DEBITS] + sums[REFUNDED_CREDITS]
            });
        }
        for (key, tally) in tallies {
            let (currency, scale) = report.unit(key.group.ledger)?;
            let sums = tally.sums.map(|sum| sum.get());
            let debits = sums[DEBITS] - sums[REFUNDED_DEBITS];
            let credits = sums[CREDITS] - sums[REFUNDED_CREDITS];
            report.cursor.net.add(credits - debits);
            let balance = self
                .opening
                .filter(|_| !report.cursor.is_shifted)
                .map(|opening| text(opening + report.cursor.net.get(), scale));
            let pairs = self.request.metadata_keys.iter().zip(key.metadata);
            self.rows.push(v1::UsageRow {
                period: report.calendar.name(period.start),
                start: period.start,
                end: period.end,
                ledger: key.group.ledger,
                currency,
                group: key.group.name,
                account_id: format_optional_id(key.group.account),
                label: key.label,
                spender: key.spender,
                metadata: pairs
                    .filter_map(|(key, value)| Some((key.clone(), value?)))
                    .collect(),
                transaction_id: format_optional_id(id),
                timestamp,
                description: description.clone(),
                transaction_count: tally.count,
                debits: text(debits, scale),
                credits: text(credits, scale),
                refunded_debits: text(sums[REFUNDED_DEBITS], scale),
                refunded_credits: text(sums[REFUNDED_CREDITS], scale),
                net: text(credits - debits, scale),
                balance: balance.unwrap_or_default(),
                quantities: tally
                    .quantities
                    .sums
                    .into_iter()
                    .map(|(name, sum)| (name, text(sum.get(), 0)))
                    .collect(),
                paid_by_credit: text(tally.credit.get(), scale),
            });
        }
        report.row_count = self.rows.len();
        Ok(())
    }
}
