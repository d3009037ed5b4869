//! The settings of a file rail.

use farthing_reconcile::bookings::FORMATS;
use serde::Deserialize;

use crate::ach::outgoing::Originator;
use crate::iso20022::Profile;
use crate::order::Currency;
use crate::registry::Rail;

/// The format of outgoing files.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum Format {
    /// Nacha files.
    Ach(Originator),
    /// pain.001. The profile must have a debtor.
    Pain001(Profile),
}

/// The `files` table of a rail; see `docs/services/bank-files.md`.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Settings {
    pub(crate) outbox: String,
    pub(crate) staging: String,
    pub(crate) inbox: String,
    pub(crate) account: String,
    pub(super) poll_ms: u64,
    pub(super) lead_s: u32,
    pub(super) entries_max: usize,
    pub(crate) paid_unless_returned: bool,
    pub(super) watch_outbox: bool,
    pub(crate) fee_max: u64,
    pub(crate) statement_days: u32,
    pub(crate) overdraft: u64,
    pub(crate) deposits: Option<DepositSettings>,
}

#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct DepositSettings {
    pub(crate) ledger: u32,
    pub(crate) report: String,
    pub(crate) wallet_codes: Vec<u16>,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            outbox: String::new(),
            staging: String::new(),
            inbox: String::new(),
            account: String::new(),
            poll_ms: 60_000,
            lead_s: 1_800,
            entries_max: 2_000,
            paid_unless_returned: false,
            watch_outbox: true,
            fee_max: 500,
            statement_days: 5,
            overdraft: 0,
            deposits: None,
        }
    }
}

impl Settings {
    /// Fills in the defaults that depend on the rail, checks the result and returns the rail's currency.
    pub(crate) fn complete(&mut self, rail: &Rail, format: &Format) -> Result<Currency, String> {
        let currency = rail
            .currencies
            .keys()
            .next()
            .filter(|_| rail.currencies.len() == 1);
        let currency = *currency.ok_or("a file rail must have exactly one currency")?;
        match format {
            Format::Ach(_) if currency != Currency::USD => {
                return Err("ACH pays only USD".to_owned());
            }
            Format::Ach(from) => {
                if !(1..=10).contains(&from.company_id.len()) {
                    return Err("originator.company_id must have 1 to 10 characters".to_owned());
                }
            }
            Format::Pain001(profile) => {
                let debtor = profile
                    .debtor
                    .as_ref()
                    .ok_or("debtor is required: your name and account at the bank")?;
                profile.check(currency).map_err(|error| error.to_string())?;
                if self.account.is_empty() {
                    self.account.clone_from(&debtor.account);
                }
            }
        }
        self.account = self.account.replace(' ', "").to_ascii_uppercase();
        let is_known = |it: &DepositSettings| FORMATS.contains(&it.report.as_str());
        let problem = if self.outbox.is_empty() || self.staging.is_empty() || self.inbox.is_empty()
        {
            "files.outbox, files.staging and files.inbox are required"
        } else if self.inbox == self.outbox {
            "files.inbox and files.outbox must differ"
        } else if self.account.is_empty() {
            "files.account is required: your account number as statements show it"
        } else if !(1..=2_000).contains(&self.entries_max) {
            "files.entries_max must be 1 to 2,000"
        } else if !(10..=600_000).contains(&self.poll_ms) {
            "files.poll_ms must be 10 to 600,000"
        } else if u64::from(self.lead_s) * 1_000 < 2 * self.poll_ms {
            "files.lead_s must cover at least two polls"
        } else if !self.deposits.as_ref().is_none_or(is_known) {
            return Err(format!(
                "files.deposits.report must be one of {}",
                FORMATS.join(", ")
            ));
        } else {
            return Ok(currency);
        };
        Err(problem.to_owned())
    }
}
