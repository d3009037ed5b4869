//! What is agreed with the bank for all payments of a rail.

use chrono::{Datelike as _, NaiveDate, Weekday};

use super::adapter::execution;
use super::error::MessageError;
use super::fields::{ID, put_any};
use super::parties::{check_address, is_bic, is_iban, looks_like_iban, put_account, put_bank};
use super::transfer::{Transfer, party};
use super::xml::Element;
use crate::adapter::Now;
use crate::calendar::{Calendar, HolidayRules};
use crate::failure::{Class, Failure};
use crate::order::{Currency, Order, Party};
use crate::payee::iban::{self, Area};
use crate::payee::{Address, Details, compact, reference};
use crate::registry::{Kind, Rail};

/// The paying account and payment type of a rail.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Profile {
    /// Our account at the bank. It replaces each order's debtor.
    pub debtor: Option<Party>,
    /// A code such as `SEPA` or `NURG`; empty sends none. Default: `SEPA` for euros if `debtor` is set.
    pub service_level: Option<String>,
    /// A code such as `INST`.
    pub local_instrument: Option<String>,
    /// Our postal address. SEPA requires it for payees outside the EEA.
    pub debtor_address: Option<Address>,
}

impl Profile {
    /// The profile in a rail's settings, for routing. Invalid settings are skipped here and reported when the adapter is built.
    pub(crate) fn of_rail(rail: &Rail) -> Self {
        let setting = |name: &str| rail.settings.get(name).cloned();
        let text = |name: &str| setting(name)?.try_into::<String>().ok();
        if rail.adapter != Kind::Instant || text("message").as_deref() == Some("pacs.008") {
            return Self::default();
        }
        Self {
            debtor: setting("debtor").and_then(|value| value.try_into().ok()),
            service_level: text("service_level"),
            local_instrument: text("local_instrument"),
            debtor_address: setting("debtor_address").and_then(|value| value.try_into().ok()),
        }
    }

    /// Checks that payments in this currency can be written.
    ///
    /// # Errors
    /// [`MessageError::Field`] names what is wrong.
    pub fn check(&self, currency: Currency) -> Result<(), MessageError> {
        self.payment_type(currency)?;
        if let Some(address) = &self.debtor_address {
            check_address("debtor_address", address)?;
        }
        let Some(debtor) = &self.debtor else {
            return Ok(());
        };
        let debtor = party(debtor)
            .ok()
            .filter(|it| !it.name.is_empty())
            .ok_or_else(|| {
                MessageError::field(&["debtor.name"], "a name in Latin letters", &debtor.name)
            })?;
        let needs_iban = self.level(currency) == "SEPA" || looks_like_iban(&debtor.account);
        if needs_iban && !is_iban(&debtor.account) {
            return Err(MessageError::field(
                &["debtor.account"],
                "a valid IBAN",
                &debtor.account,
            ));
        }
        put_account("DbtrAcct", &debtor)?;
        put_bank("DbtrAgt", &debtor).map(drop)
    }

    fn level(&self, currency: Currency) -> &str {
        let is_sepa = self.debtor.is_some() && currency.as_str() == "EUR";
        self.service_level
            .as_deref()
            .unwrap_or(if is_sepa { "SEPA" } else { "" })
    }

    /// Whether payments settle only on TARGET business days.
    pub(crate) fn follows_target(&self, currency: Currency) -> bool {
        self.level(currency) == "SEPA" && self.local_instrument.as_deref() != Some("INST")
    }

    /// The requested execution date of a message created at `now`.
    pub(crate) fn execution_date(
        &self,
        calendar: &Calendar,
        currency: Currency,
        now: Now,
    ) -> NaiveDate {
        let earliest = execution(calendar, now);
        if !self.follows_target(currency) {
            return earliest;
        }
        let is_open = |day: &NaiveDate| {
            calendar.is_business_day(*day)
                && !matches!(day.weekday(), Weekday::Sat | Weekday::Sun)
                && !HolidayRules::Target.is_holiday(*day)
        };
        earliest
            .iter_days()
            .take(366)
            .find(is_open)
            .unwrap_or(earliest)
    }

    /// Why the scheme cannot pay this payee, if it cannot.
    pub(crate) fn refusal(&self, payee: &Party, currency: Currency) -> Option<String> {
        if let Err(problem) = super::text::fold(&payee.name) {
            return Some(format!("the payee's name: {problem}"));
        }
        if self.level(currency) != "SEPA" {
            return None;
        }
        let account = compact(payee.number());
        if !is_iban(&account) {
            return Some("SEPA requires the payee's IBAN".to_owned());
        }
        let country = iban::country(&account);
        match iban::area(&account) {
            Area::OutsideSepa => Some(format!("the payee's IBAN is in {country}, outside SEPA")),
            Area::SepaOutsideEea if self.debtor_address.is_none() => Some(format!(
                "SEPA payments to {country} require the rail setting debtor_address"
            )),
            Area::Eea | Area::SepaOutsideEea => None,
        }
    }

    pub(crate) fn transfer(&self, order: &Order, details: &Details) -> Result<Transfer, Failure> {
        let refused = |problem: &str| Failure::new(Class::Permanent, "", problem);
        // SEPA carries a structured reference or free text, never both.
        let remittance = match &details.reference {
            Some(text) => reference::parse(text).map_err(refused)?,
            None => order.remittance.clone(),
        };
        let mut transfer = Transfer::of(&Order {
            debtor: self.debtor.as_ref().unwrap_or(&order.debtor).clone(),
            remittance,
            ..order.clone()
        })?;
        // SEPA identifies a bank only by its BIC. A national bank code is part of the IBAN anyway.
        let may_be_sepa = self
            .service_level
            .as_deref()
            .map_or(order.currency.as_str() == "EUR", |level| level == "SEPA");
        for party in [&mut transfer.debtor, &mut transfer.creditor] {
            if may_be_sepa && is_iban(&party.account) && !is_bic(&party.bank) {
                party.bank.clear();
            }
        }
        match self.refusal(&order.creditor, order.currency) {
            Some(problem) => Err(refused(&problem)),
            None => Ok(transfer),
        }
    }

    pub(super) fn payment_type(&self, currency: Currency) -> Result<Option<Element>, MessageError> {
        let level = put_any("Cd", self.level(currency), 4)?;
        let instrument = put_any(
            "Cd",
            self.local_instrument.as_deref().unwrap_or_default(),
            ID,
        )?;
        let element = Element::new("PmtTpInf")
            .with_each(level.map(|code| Element::new("SvcLvl").with(code)))
            .with_each(instrument.map(|code| Element::new("LclInstrm").with(code)));
        Ok((!element.children.is_empty()).then_some(element))
    }
}

#[cfg(test)]
mod tests;
