//! Rails as data: what an operator writes down about each, in TOML. `rails.example.toml` is a worked one.
//!
//! All amounts are integers in the currency's minor units (cents): `1_500_00` is 1,500.00 EUR.

mod fee;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::ach::RoutingNumber;
use crate::calendar::{Calendar, HolidayRules};
use crate::iso20022::Profile;
use crate::order::{Currency, Party};
use crate::reasons::Rejections;

pub use fee::{Fee, Tier};

/// The most rails of a registry: sets of them fit a word.
pub const RAILS_MAX: usize = 64;

/// The most currencies of a rail.
pub const CURRENCIES_MAX: usize = 32;

/// Which adapter speaks to a rail.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    /// Ledger to ledger.
    Private,
    /// Files of the American clearing houses.
    Ach,
    /// Instant payments by ISO 20022.
    #[serde(alias = "sepa")]
    Instant,
    /// A rail that fails on demand, see [`crate::simulator`].
    Simulated,
}

impl Kind {
    /// Whether such a payee can have an account there. A rail that is asked for another says that there is none, which ends a payment.
    #[must_use]
    pub fn reaches(self, payee: &Party) -> bool {
        match self {
            Kind::Private => payee.ledger_account().is_some(),
            Kind::Ach => payee.bank.parse::<RoutingNumber>().is_ok(),
            Kind::Instant => payee.ledger_account().is_none(),
            Kind::Simulated => true,
        }
    }
}

/// What holds for one currency on one rail.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Terms {
    /// The smallest payment, in minor units.
    #[serde(default = "one")]
    pub amount_min: u64,
    /// The largest payment, in minor units.
    pub amount_max: u64,
    /// What a payment costs.
    #[serde(default)]
    pub fee: Fee,
    /// What it costs to bring money there again that was paid out, in hundredths of a percent.
    #[serde(default)]
    pub liquidity_bps: u32,
}

fn one() -> u64 {
    1
}

/// One way out of the ledger.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rail {
    /// Its name: 1 to 40 small letters, digits and hyphens.
    pub name: String,
    /// Which adapter speaks to it.
    pub adapter: Kind,
    /// The most orders without an outcome at a time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub in_flight_max: Option<u32>,
    /// Whether it takes only payments that name it, as the treasury's moves do: it is never chosen, whatever fails elsewhere.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub only_if_named: bool,
    /// What the adapter wants to know; it checks it itself.
    #[serde(default, skip_serializing_if = "toml::Table::is_empty")]
    pub settings: toml::Table,
    /// When it takes orders and settles.
    #[serde(default)]
    pub calendar: Calendar,
    /// What it takes, by currency.
    pub currencies: BTreeMap<Currency, Terms>,
}

impl Rail {
    /// The holidays of its scheme. A rail with its own working week does not follow the scheme's calendar.
    fn default_holidays(&self) -> Option<HolidayRules> {
        if self.calendar.business_days != Calendar::default().business_days {
            return None;
        }
        if self.adapter == Kind::Ach {
            return Some(HolidayRules::FederalReserve);
        }
        let profile = Profile::of_rail(self);
        self.currencies
            .keys()
            .all(|currency| profile.follows_target(*currency))
            .then_some(HolidayRules::Target)
    }
}

/// All rails, in the order in which they are written.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Registry {
    /// `[[rail]]`, one by one.
    #[serde(default, rename = "rail")]
    pub rails: Vec<Rail>,
}

/// Why text is no registry.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
pub enum RegistryError {
    /// It is not written as a registry is. The words show the line, the field and what is expected there.
    #[error("{rail}: {problem}")]
    Text {
        /// Which rail, when it is one's fault.
        rail: String,
        /// What the reader of TOML says.
        problem: toml::de::Error,
    },
    /// A field says what cannot be.
    #[error("rail \"{rail}\": {field}: expected {expected}")]
    Field {
        /// The rail's name.
        rail: String,
        /// The field, with those around it.
        field: String,
        /// What is expected there.
        expected: String,
    },
}

impl Registry {
    /// Reads and checks a registry. ACH and standard SEPA rails without `holiday_rules` get their scheme's.
    ///
    /// # Errors
    /// [`RegistryError`] names the rail, the field and what is expected.
    pub fn load(text: &str) -> Result<Self, RegistryError> {
        let mut registry: Registry =
            toml::from_str(text).map_err(|problem| RegistryError::Text {
                rail: culprit(text),
                problem,
            })?;
        registry.check()?;
        for rail in &mut registry.rails {
            rail.calendar.holiday_rules = rail
                .calendar
                .holiday_rules
                .or_else(|| rail.default_holidays());
        }
        Ok(registry)
    }

    /// The same as text, which [`Registry::load`] reads back.
    ///
    /// # Errors
    /// When a number is larger than TOML's, 2^63 - 1; one that was loaded has none.
    pub fn to_toml(&self) -> Result<String, toml::ser::Error> {
        toml::to_string(self)
    }

    /// A rail by its name.
    #[must_use]
    pub fn rail(&self, name: &str) -> Option<&Rail> {
        self.rails.iter().find(|rail| rail.name == name)
    }

    /// Checks what the types cannot; a registry that was not loaded from text is checked by this.
    ///
    /// # Errors
    /// [`RegistryError::Field`].
    pub fn check(&self) -> Result<(), RegistryError> {
        for (index, rail) in self.rails.iter().enumerate() {
            let wrong = |field: &str, expected: &str| {
                Err(RegistryError::Field {
                    rail: rail.name.clone(),
                    field: field.to_owned(),
                    expected: expected.to_owned(),
                })
            };
            let is_name =
                |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
            if !(1..=40).contains(&rail.name.len()) || !rail.name.bytes().all(is_name) {
                return wrong("name", "1 to 40 lowercase letters, digits and hyphens");
            }
            if self.rails[..index]
                .iter()
                .any(|other| other.name == rail.name)
            {
                return wrong("name", "a unique name");
            }
            if index >= RAILS_MAX {
                return wrong("name", "at most 64 rails");
            }
            if rail.in_flight_max == Some(0) {
                return wrong("in_flight_max", "at least 1, if set");
            }
            if !(1..=CURRENCIES_MAX).contains(&rail.currencies.len()) {
                return wrong("currencies", "1 to 32 currencies");
            }
            let is_dollar = |currency: &Currency| currency.as_str() == "USD";
            if rail.adapter == Kind::Ach && !rail.currencies.keys().all(is_dollar) {
                return wrong("currencies", "only USD for ACH");
            }
            if let Err(expected) = Rejections::of_rail(rail) {
                return wrong("settings.rejections", &expected);
            }
            if let Err(error) = rail.calendar.check() {
                return wrong(error.field, error.expected);
            }
            for (currency, terms) in &rail.currencies {
                let wrong = |field: &str, expected: &str| {
                    wrong(&format!("currencies.{currency}.{field}"), expected)
                };
                if terms.amount_min == 0 || terms.amount_min > terms.amount_max {
                    return wrong("amount_min", "1 minor unit to amount_max");
                }
                if let Some(problem) = terms.fee.problem() {
                    return wrong("fee", problem);
                }
            }
        }
        Ok(())
    }
}

/// Which rail cannot be read: the first that fails when each is read alone.
fn culprit(text: &str) -> String {
    let Ok(table) = toml::from_str::<toml::Table>(text) else {
        return "not TOML".to_owned();
    };
    let rails = table.get("rail").and_then(toml::Value::as_array);
    for (index, rail) in rails.into_iter().flatten().enumerate() {
        if rail.clone().try_into::<Rail>().is_err() {
            return match rail.get("name").and_then(toml::Value::as_str) {
                Some(name) => format!("rail \"{}\"", name.chars().take(40).collect::<String>()),
                None => format!("rail number {}", index + 1),
            };
        }
    }
    "not a list of rails".to_owned()
}

#[cfg(test)]
mod tests;
