//! Finds credits that may have been booked under another bank reference.
//!
//! Each check records the credit before it reads what others have recorded. So of two racing copies, at least one sees the other.

use std::collections::{BTreeMap, BTreeSet};

use farthing_client::{AccountId, Error};
use sha2::{Digest as _, Sha256};

use super::Day;
use super::entries::Line;
use crate::adapter::Now;
use crate::files::FileRail;
use crate::files::records::{Key, load_all, update};
use crate::files::report::Report;
use crate::files::store::FileStore;
use crate::workflow::steps::SECOND_NS;

/// Starts the reference that we give to an entry without one.
pub(crate) const UNREFERENCED: &str = "(none) ";
const DAY_NS: u64 = 86_400 * SECOND_NS;
/// One format may give the booking date and another the value date, with a long weekend between them.
const DATES_DIFFER_NS: u64 = 5 * DAY_NS;
/// Fits a record. A report that repeats this many references is trusted to repeat the others.
const SIMILAR_MAX: usize = 80;

/// Digests of bank references, with amounts.
type Similar = Vec<(u64, u64)>;

pub(crate) fn digest(bytes: impl AsRef<[u8]>) -> u64 {
    let hash = Sha256::digest(bytes);
    u64::from_be_bytes(std::array::from_fn(|at| hash[at]))
}

/// The checks for one report in the format that books deposits.
pub(super) struct Screen {
    account: String,
    /// Digests of the report's references. Entries that one report lists side by side are distinct.
    listed: BTreeSet<u64>,
    /// The sum of its new credits.
    total: i128,
    /// Another format or account setting may have booked the credits before this time.
    pub(super) overlap: Now,
}

impl FileRail {
    /// `None` unless these credits may be deposits.
    pub(super) async fn screen(
        &self,
        report: &Report,
        format: &str,
        credits: &[Line<'_>],
    ) -> Result<Option<Screen>, Error> {
        if credits.is_empty()
            || self
                .settings
                .deposits
                .as_ref()
                .is_none_or(|deposits| deposits.report != format)
        {
            return Ok(None);
        }
        let mut screen = Screen {
            account: format!("{} {}", self.settings.account, self.currency),
            listed: report
                .bookings
                .iter()
                .map(|booking| digest(&booking.bank_reference))
                .collect(),
            total: credits.iter().map(|line| line.amount).sum(),
            overlap: 0,
        };
        let latest = credits
            .iter()
            .map(|line| u64::from(line.day) + 1)
            .max()
            .unwrap_or(0)
            .saturating_mul(DAY_NS)
            - 1;
        // A new format may spell the account differently, and a rail may be renamed.
        let source = format!("{format} {}", self.settings.account);
        for key in [
            Key::hashed(&["sources", &self.bank_account]),
            Key::hashed(&["sources", &screen.account]),
        ] {
            let mut sources = update(&*self.store, key, |all: &mut BTreeMap<String, Now>| {
                let until = all.entry(source.clone()).or_default();
                *until = latest.saturating_add(DATES_DIFFER_NS).max(*until);
            })
            .await?;
            sources.remove(&source);
            screen.overlap = sources.into_values().fold(screen.overlap, Now::max);
        }
        Ok(Some(screen))
    }
}

/// Exists once an operator has booked a credit of this day and amount from the list of exceptions.
pub(super) fn resolved_key(rail: &str, day: Day, amount: i128) -> Key {
    Key::hashed(&["resolved", rail, &format!("{day} {amount}")])
}

/// Exists once a statement's entry has been matched with something other than a deposit. A late notification may repeat it.
pub(super) fn explained_key(rail: &str, day: Day, amount: i128, wallet: u128) -> Key {
    Key::hashed(&["explained", rail, &format!("{day} {amount} {wallet}")])
}

impl Screen {
    /// Why this credit may be a duplicate.
    pub(crate) async fn doubt(
        &self,
        store: &dyn FileStore,
        line: &Line<'_>,
        wallet: Option<AccountId>,
    ) -> Result<Option<&'static str>, Error> {
        let (day, amount) = (line.day.to_string(), line.amount as u64);
        let key = |kind: &str| Key::hashed(&["similar", &self.account, &day, kind]);
        // An operator may have cleared an unmatched credit or a batch total to any wallet.
        let [unmatched, textless, batches] = [key(&amount.to_string()), key("total"), key("batch")];
        let own = match wallet {
            Some(wallet) => key(&format!("{amount} {}", wallet.0)),
            None if line.part.is_total => batches.clone(),
            None if line.part.remittance.is_empty() => textless.clone(),
            None => unmatched.clone(),
        };
        let item = (digest(&line.booking.bank_reference), amount);
        let mut similar = update(store, own, |all: &mut Similar| {
            if all.len() < SIMILAR_MAX && !all.contains(&item) {
                all.push(item);
            }
        })
        .await?;
        let mut others = load_all::<Similar>(store, &[unmatched, textless, batches]).await?;
        let batches = others
            .pop()
            .flatten()
            .map(|found| found.value)
            .unwrap_or_default();
        similar.extend(others.into_iter().flatten().flat_map(|found| found.value));
        similar.retain(|(_, other)| *other == amount || i128::from(*other) == self.total);
        similar.extend(batches.into_iter().filter(|(_, total)| *total >= amount));
        Ok(if line.booking.bank_reference.starts_with(UNREFERENCED) {
            Some("it has no bank reference")
        } else if similar
            .iter()
            .any(|(reference, _)| !self.listed.contains(reference))
        {
            Some("another report has an equal credit or a batch total on that day")
        } else {
            None
        })
    }
}
