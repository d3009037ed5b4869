//! Compares the accounts, open holds and wallets with the end of the replay. It reads no ended hold and no old transfer.

use std::collections::BTreeMap;

use farthing_ledger::billing::closed_accounts;
use farthing_ledger::{
    Account, AccountFlags, Pending, PendingStatus, TransferFlags, TransferId, TransferRow,
};
use farthing_rules::invariants::{self, BillingAudit, LimitAudit};

use super::billing::{self, Draws};
use super::history::{BATCH_ROWS, hold_term};

use super::{Report, Watch, replay};
use crate::error::Error;
use crate::reader::{Change, Reader};
use crate::rows::pruned::Replayed;
use crate::rows::{self, current, family};

pub(super) fn check(
    reader: &Reader,
    point: &Replayed,
    report: &mut Report,
    watch: &mut Watch<'_>,
) -> Result<(), Error> {
    let deleted = reader.pruned().refund_totals;
    let mut audit = BillingAudit::from_sums(std::array::from_fn(|at| {
        point.billing[at].wrapping_add(deleted[at])
    }));
    let limits = accounts(reader, point, report, watch)?;
    explain_debts(reader, limits, report, watch)?;
    open_holds(reader, point, &mut audit, report, watch)?;
    billing::check(reader, report, audit, watch)
}

fn accounts(
    reader: &Reader,
    point: &Replayed,
    report: &mut Report,
    watch: &mut Watch<'_>,
) -> Result<LimitAudit, Error> {
    let counted = reader.applied().clock.account_count;
    watch.begin("accounts", 0, counted);
    // Each ledger's sums, modulo 2^128, as those of one account.
    let mut ledgers: BTreeMap<u32, Account> = BTreeMap::new();
    let (mut limits, mut balances) = (LimitAudit::default(), 0_u128);
    for account in reader.all_accounts()? {
        let account = account?;
        watch.row(Account::BYTES as u64)?;
        report.accounts += 1;
        report.invariant(invariants::balances_fit([&account]));
        balances = balances.wrapping_add(replay::term(account.id, &account.balances()));
        if account.overdrawn() == 0 || !reader.account_row(account.id)?.details().covers(&account) {
            limits.account(&account);
        }
        let sum = ledgers.entry(account.ledger).or_default();
        sum.ledger = account.ledger;
        sum.debits_pending = sum.debits_pending.wrapping_add(account.debits_pending);
        sum.debits_posted = sum.debits_posted.wrapping_add(account.debits_posted);
        sum.credits_pending = sum.credits_pending.wrapping_add(account.credits_pending);
        sum.credits_posted = sum.credits_posted.wrapping_add(account.credits_posted);
    }
    let found = report.accounts;
    report.expect(found == counted, || {
        format!("{found} accounts, the clock counted {counted}")
    });
    report.invariant(invariants::ledgers_balance(ledgers.values()));
    if balances != point.balances {
        let account = first_differing_account(reader, watch)?;
        let account = account.map_or("an account".into(), |account| {
            format!("account {}", account.id)
        });
        report.require(false, 8, || {
            format!("balances of {account} differ from the replay")
        });
    }
    Ok(limits)
}

fn first_differing_account(
    reader: &Reader,
    watch: &mut Watch<'_>,
) -> Result<Option<Account>, Error> {
    let clock = reader.applied().clock;
    watch.begin("account histories", 0, clock.account_count);
    for account in reader.all_accounts()? {
        let account = account?;
        watch.row(Account::BYTES as u64)?;
        let last = reader.last_change(account.id, clock.sequence)?;
        if last.map(|row| row.balances).unwrap_or_default() != account.balances() {
            return Ok(Some(account));
        }
    }
    Ok(None)
}

/// Reads the history below feature level 4, but only if an account is overdrawn without an overdraft limit.
fn explain_debts(
    reader: &Reader,
    mut limits: LimitAudit,
    report: &mut Report,
    watch: &mut Watch<'_>,
) -> Result<(), Error> {
    watch.begin("overdrafts", 0, 0);
    let mut changes = reader
        .old_changes()?
        .chain(reader.changes(reader.pruned_sequence() + 1)?);
    while limits.needs_history()
        && let Some(change) = changes.next()
    {
        watch.row(TransferRow::BYTES as u64)?;
        match change? {
            Change::Transfer(row) => limits.transfer(&row, reader)?,
            Change::Event(event) => limits.event(&event),
        }
    }
    let debtors = limits.finish();
    for account in debtors.iter().flatten() {
        tracing::warn!(
            account = %account.id,
            minor_units = %account.overdrawn(),
            "a payout overdrew this account at feature level 3; credit it or give it an overdraft limit"
        );
    }
    report.invariant(debtors.map(drop));
    Ok(())
}

/// Invariant 5: the open holds are exactly those that the history opened and did not end.
fn open_holds(
    reader: &Reader,
    point: &Replayed,
    audit: &mut BillingAudit,
    report: &mut Report,
    watch: &mut Watch<'_>,
) -> Result<(), Error> {
    watch.begin("open holds", 0, 0);
    let (mut sum, mut draws) = (0_u128, Draws::new(reader)?);
    let mut check = |hold: Pending| {
        watch.row(Pending::BYTES as u64)?;
        if hold.status != PendingStatus::Pending {
            return Ok(());
        }
        sum = sum.wrapping_add(hold_term(&hold.transfer, hold.sequence));
        for id in closed_accounts(&hold.transfer) {
            let flags = reader.account(id)?.unwrap_or_default().flags;
            report.require(flags.contains(AccountFlags::CLOSED), 8, || {
                format!("account {id} is open under a closing transfer")
            });
        }
        draws.add(&hold.transfer, hold.sequence);
        match draws.len() < BATCH_ROWS {
            true => Ok(()),
            false => draws.check(audit),
        }
    };
    match point.unindexed_holds {
        0 => each_indexed_hold(reader, &mut check)?,
        _ => reader.all_pendings()?.try_for_each(|hold| check(hold?))?,
    }
    draws.check(audit)?;
    report.require(sum == point.open_holds, 5, || {
        "the open holds differ from those that the history leaves open".into()
    });
    Ok(())
}

/// Gives each hold that was open at the last flush or is newer, once.
fn each_indexed_hold(
    reader: &Reader,
    each: &mut dyn FnMut(Pending) -> Result<(), Error>,
) -> Result<(), Error> {
    let mut index = reader.iterator(family::CURRENT, false)?;
    index.seek([current::TAG_OPEN_HOLD]);
    while let Some((key, value)) = index.item()
        && key.first() == Some(&current::TAG_OPEN_HOLD)
    {
        let id = value.try_into().map(u128::from_le_bytes);
        let id = id.map_err(|_| Error::damaged("open holds", "malformed row"))?;
        // A hold is listed under both of its accounts.
        if let Some(hold) = reader.pending(TransferId(id))?
            && rows::billing::open_hold_key(hold.transfer.debit_account_id, hold.sequence) == key
        {
            each(hold)?;
        }
        index.next();
    }
    index.status().map_err(Error::database("scan open holds"))?;
    for change in reader.changes(reader.committed_sequence() + 1)? {
        if let Change::Transfer(row) = change?
            && row.transfer.flags.contains(TransferFlags::PENDING)
            && let Some(hold) = reader.pending(row.transfer.id)?
        {
            each(hold)?;
        }
    }
    Ok(())
}
