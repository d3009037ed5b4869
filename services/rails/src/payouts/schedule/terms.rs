//! What a schedule pays, and when.

use std::str::FromStr;

use farthing_client::access::has_prefix;
use farthing_ledger::billing::NAME_BYTES_MAX;
use farthing_ledger::billing::wallet::SERVICE_CODES_FROM;
use farthing_support::time::{Period, Span, Zone};
use serde::{Deserialize, Serialize};

use super::{Run, invalid};
use crate::adapter::Now;
use crate::iso20022::text::fold;
use crate::order::Currency;
use crate::workflow::DeskError;

const NAME_CHARACTERS_MAX: usize = 40;
/// Leaves space for the period within a payout's 140 characters.
const REMITTANCE_CHARACTERS_MAX: usize = 120;
const PAYEE_WAIT_S_MAX: u32 = 30 * 86_400;

/// The length of a period.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Every {
    /// From midnight.
    Day,
    /// From Monday.
    Week,
    /// From the first.
    Month,
}

/// Who bears the bank's fee for a payout.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FeeBearer {
    /// The payee gets all whole cents.
    Company,
    /// The fee is deducted from them.
    Payee,
}

impl Every {
    /// As users write it.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Day => "day",
            Self::Week => "week",
            Self::Month => "month",
        }
    }
}

impl FromStr for Every {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let mut all = [Self::Day, Self::Week, Self::Month].into_iter();
        all.find(|every| every.name() == text)
            .ok_or("expected day, week or month")
    }
}

impl FeeBearer {
    /// As users write it.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Company => "company",
            Self::Payee => "payee",
        }
    }
}

impl FromStr for FeeBearer {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let mut all = [Self::Company, Self::Payee].into_iter();
        all.find(|bearer| bearer.name() == text)
            .ok_or("expected company or payee")
    }
}

/// What an operator sets. An unknown field is an error, because it might change what is paid.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Terms {
    /// The wallets' ledger.
    pub ledger: u32,
    /// The prefix of their names.
    pub prefix: String,
    /// How often they are paid.
    pub every: Every,
    /// The time zone of the periods.
    #[serde(with = "crate::calendar::zone")]
    pub zone: Zone,
    /// A wallet with less free cash is not paid. In minor units, at least 1.
    pub minimum: u64,
    /// Who bears the fee.
    pub fees: FeeBearer,
    /// How long a changed payee waits for its first payout, up to 30 days.
    pub payee_wait_s: u32,
    /// What the payee reads, followed by the period. At most 120 characters.
    pub remittance: String,
    /// The code of the payouts' transfers, 1 to 59,999.
    pub code: u16,
}

/// A stored schedule.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Schedule {
    /// 1 to 40 lower-case letters, digits and hyphens.
    pub name: String,
    /// Its terms.
    pub terms: Terms,
    /// Its ledger's currency.
    pub currency: Currency,
    /// Periods that ended by this time, in ns, run only if an operator triggers them.
    pub(super) since: Now,
}

impl Terms {
    /// The defaults: monthly in UTC, from one whole unit of the currency, with fees on the company and three days for a changed
    /// payee.
    #[must_use]
    pub fn new(ledger: u32, currency: Currency, prefix: String) -> Self {
        Self {
            ledger,
            prefix,
            every: Every::Month,
            zone: Zone::UTC,
            minimum: 10_u64.pow(currency.digits().into()),
            fees: FeeBearer::Company,
            payee_wait_s: 3 * 86_400,
            remittance: "Payout".to_owned(),
            code: 1,
        }
    }

    pub(super) fn check(&self, name: &str) -> Result<(), DeskError> {
        let require = |is_valid: bool, field: &'static str, problem: &str| {
            is_valid.then_some(()).ok_or(invalid(field, problem))
        };
        let is_plain = |byte: u8| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-');
        require(
            (1..=NAME_CHARACTERS_MAX).contains(&name.len()) && name.bytes().all(is_plain),
            "name",
            "use 1 to 40 lower-case letters, digits and hyphens",
        )?;
        let is_in_names = |byte: u8| byte.is_ascii_alphanumeric() || b":_.@+-".contains(&byte);
        require(
            self.prefix.starts_with(char::is_alphabetic)
                && self.prefix.len() <= NAME_BYTES_MAX
                && self.prefix.bytes().all(is_in_names),
            "prefix",
            "use the start of an account name, such as providers:",
        )?;
        require(self.minimum > 0, "minimum", "must be greater than 0")?;
        require(
            self.payee_wait_s <= PAYEE_WAIT_S_MAX,
            "payee_wait",
            "at most 30 days",
        )?;
        require(
            self.remittance.chars().count() <= REMITTANCE_CHARACTERS_MAX
                && !self.remittance.contains(char::is_control)
                && fold(&self.remittance).is_ok(),
            "remittance",
            "one line of at most 120 characters, in Latin script",
        )?;
        let codes = 1..SERVICE_CODES_FROM;
        require(codes.contains(&self.code), "code", "1 to 59999")
    }

    /// Whether one of its wallets could also be under this prefix.
    pub(super) fn overlaps(&self, ledger: u32, prefix: &str) -> bool {
        self.ledger == ledger
            && (has_prefix(&self.prefix, prefix) || has_prefix(prefix, &self.prefix))
    }
}

impl Schedule {
    fn period(&self) -> Period {
        match self.terms.every {
            Every::Day => Period::Day,
            Every::Week => Period::Week,
            Every::Month => Period::Month,
        }
    }

    pub(super) fn current_period(&self, now: Now) -> Span {
        self.terms.zone.around(self.period(), now)
    }

    /// The name of the period that ended last. Its run can create payouts until the current period ends.
    pub(super) fn last_period(&self, now: Now) -> String {
        let last_moment = self.current_period(now).start.saturating_sub(1);
        self.terms.zone.period_name(self.period(), last_moment)
    }

    /// The id of that period's run.
    pub(super) fn last_run(&self, now: Now) -> String {
        Run::id_of(&self.name, &self.last_period(now))
    }

    /// Whether a period has ended since the schedule was created.
    pub(super) fn has_begun(&self, now: Now) -> bool {
        self.current_period(now).start > self.since
    }

    /// When the current period ends, in ns.
    #[must_use]
    pub fn next_run_at(&self, now: Now) -> Now {
        self.current_period(now).end
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn terms(prefix: &str) -> Terms {
        Terms::new(978, "EUR".parse().unwrap(), prefix.to_owned())
    }

    #[test]
    fn a_run_is_named_after_the_period_that_ended_in_its_zone() {
        let at = |text| Zone::UTC.span(text).unwrap().start;
        for (every, now, period, has_begun) in [
            (Every::Month, "2027-01-31T22:59:59Z", "2026-12", false),
            (Every::Month, "2027-01-31T23:00:00Z", "2027-01", true),
            (Every::Week, "2027-01-10T22:59:59Z", "2026-W53", false),
            (Every::Week, "2027-01-10T23:00:00Z", "2027-W01", true),
            (Every::Day, "2027-03-28T22:00:00Z", "2027-03-28", true),
        ] {
            let schedule = Schedule {
                name: "providers".to_owned(),
                terms: Terms {
                    every,
                    zone: "Europe/Berlin".parse().unwrap(),
                    ..terms("providers:")
                },
                currency: "EUR".parse().unwrap(),
                since: at("2027-01-08T12:00:00Z"),
            };
            assert_eq!(schedule.last_period(at(now)), period);
            assert_eq!(schedule.has_begun(at(now)), has_begun, "{now}");
        }
    }

    #[test]
    fn prefixes_overlap_if_a_name_can_have_both() {
        for (other, overlaps) in [
            ("providers", true),
            ("providers:eu:", true),
            ("providers-eu:", false),
            ("prov", false),
        ] {
            assert_eq!(
                terms("providers:").overlaps(terms(other).ledger, other),
                overlaps
            );
        }
    }
}
