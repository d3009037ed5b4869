//! Gathers both sides of a reconciliation: a statement out of a file, and an account's settled transfers out of the cluster
//! at one read point. What is the same is decided by the library `farthing-reconcile`, which sees neither.
//!
//! The order is: the account and its ledger (their decimals and currency are needed to read amounts), the file, the period
//! that both are compared for, the transfers of that period and of the window around it.

mod coverage;
mod file;
mod opening;
mod period;
pub(crate) mod references;
mod transfers;

use std::path::PathBuf;

use farthing_client::Client;
use farthing_ledger::{AccountId, Balances, Ledger};
use farthing_reconcile::file::{Member, Options as FileOptions};
use farthing_reconcile::{LedgerEntry, Limits, OpeningDay, Options, Reading, Statement, ZoneRules};
use serde::Serialize;

pub(crate) use coverage::check_coverage;
pub use period::{Period, PeriodSource};
pub use transfers::Cut;

use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::uuid;

/// Every page of an MT940 statement counts as one, so a busy year has many.
const SECTIONS_MAX: usize = 100_000;

/// What is to be reconciled with what.
#[derive(Clone, Debug)]
pub struct Question {
    /// The account.
    pub account: AccountId,
    /// The statement: plain, zstd or gzip.
    pub file: PathBuf,
    /// What the statement calls the ledger's currency. `None`: as the ledger does.
    pub currency: Option<String>,
    /// Leave out entries in another currency.
    pub skip_other_currencies: bool,
    /// Seconds by which the statement's own zone is ahead of UTC.
    pub utc_offset_s: i32,
    /// The statement's named zone, which replaces `utc_offset_s`.
    pub zone_rules: Option<&'static dyn ZoneRules>,
    /// Where the statement's period begins, in ns. `None`: as it says.
    pub from: Option<u64>,
    /// Where it ends, included. `None`: as it says.
    pub to: Option<u64>,
    /// How the sides are compared.
    pub options: Options,
    /// Entries of the statement, and settled transfers of the account, at most.
    pub entries_max: usize,
}

/// Both sides.
#[derive(Debug)]
pub struct Gathered {
    /// The one side.
    pub statement: Statement,
    /// The other.
    pub transfers: Vec<LedgerEntry>,
    /// The options asked for, with the period.
    pub options: Options,
    /// Where both come from.
    pub origin: Origin,
}

/// Where both sides come from.
#[derive(Clone, Debug, Serialize)]
pub struct Origin {
    /// The statement's file.
    pub file: String,
    /// What it is in: `csv`, `xlsx`, `camt`, `mt940`, `bai2`, `ofx` or `zip`.
    pub format: &'static str,
    /// The account, as a UUID.
    pub account: String,
    /// Number of its ledger.
    pub ledger: u32,
    /// The time that is compared.
    pub period: Period,
    /// What was read of the ledger.
    pub cut: Cut,
}

/// What the command shows in addition to [`Gathered`].
pub(crate) struct Remarks {
    pub(crate) members: Vec<Member>,
    pub(crate) notes: Vec<String>,
}

/// Reads both sides.
///
/// # Errors
/// [`Code::NotFound`] for an account or a file that is not there, [`Code::BadInput`] for a statement that cannot be read or
/// is none of this account, [`Code::Usage`] for a period that ends before it begins or for more transfers than there may be,
/// and what [`failure`] says of a cluster that does not answer.
pub(crate) async fn gather(
    client: &Client,
    question: &Question,
    file_options: FileOptions,
) -> Result<(Gathered, Remarks), Failure> {
    let opened = file::open(&question.file, file_options.kind)?;
    let ledger = ledger_of(client, question.account).await?;
    let currency = question.currency.clone();
    let reading = Reading {
        scale: ledger.scale,
        // Ledgers may have other units than currencies; those no statement names.
        currency: currency.or_else(|| ledger.currency().filter(is_iso).map(str::to_owned)),
        skip_other_currencies: question.skip_other_currencies,
        utc_offset_s: question.utc_offset_s,
        zone_rules: question.zone_rules,
        limits: Limits {
            entries_max: question.entries_max,
            sections_max: SECTIONS_MAX,
            ..Limits::default()
        },
    };
    let contents = file::read(opened, &question.file, file_options, reading).await?;
    let (statement, notes) = (contents.statement, contents.notes);
    file::check_currency(&statement, &ledger, question)?;
    let mut period = period::of(&statement, question.from, question.to)?;
    let range = period
        .and_entries(&statement)
        .and_around(question.options.window_ns);
    let (transfers, cut) =
        transfers::read(client, question.account, range, question.entries_max).await?;
    if question.from.is_none()
        && let Some(OpeningDay { day, balance, .. }) = statement.opening_day()
        && day.last_ns < period.to
        && let Some(first) = transfers.iter().find(|it| day.contains(it.timestamp))
    {
        let before = transfers::balance_at(client, question.account, first.timestamp - 1).await?;
        let sides = question.options.sides;
        period.from = opening::start(day, balance, sides, before.unwrap_or_default(), &transfers)
            .ok_or_else(|| opening::undecided(day))?;
    }
    let options = Options {
        period: Some(period.span()),
        ..question.options.clone()
    };
    let gathered = Gathered {
        statement,
        transfers,
        options,
        origin: Origin {
            file: question.file.display().to_string(),
            format: contents.format,
            account: uuid(question.account.0),
            ledger: ledger.ledger,
            period,
            cut,
        },
    };
    let members = contents.members;
    Ok((gathered, Remarks { members, notes }))
}

/// The account's balance before the transfers that were read.
pub(crate) async fn balance_before(
    client: &Client,
    account: AccountId,
    cut: &Cut,
) -> Result<Balances, Failure> {
    Ok(match cut.from {
        // Time 0 would be asked as "now".
        0 | 1 => Balances::default(),
        from => transfers::balance_at(client, account, from - 1)
            .await?
            .unwrap_or_default(),
    })
}

/// The ledger of an account. One that nobody registered has no decimals and no currency.
async fn ledger_of(client: &Client, account: AccountId) -> Result<Ledger, Failure> {
    let found = client.lookup_accounts(&[account]).await.map_err(failure)?;
    let Some(number) = found.into_iter().flatten().map(|it| it.ledger).next() else {
        let what = format!("account {} not found", uuid(account.0));
        return Err(Failure::new(Code::NotFound, what)
            .advise("correct --account; see `farthing account list`"));
    };
    let found = client.lookup_ledgers(&[number]).await.map_err(failure)?;
    let found = found.into_iter().flatten().next();
    Ok(found.unwrap_or(Ledger {
        ledger: number,
        ..Ledger::default()
    }))
}

fn is_iso(currency: &&str) -> bool {
    currency.len() == 3 && currency.bytes().all(|byte| byte.is_ascii_uppercase())
}
