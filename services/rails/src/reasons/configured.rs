//! The rejection codes that an operator has classified for one rail, in `settings.rejections`.

use std::collections::BTreeMap;

use super::{CODE, UNKNOWN_CODE, failure, is_definite, is_duplicate};
use crate::adapter::Standing;
use crate::failure::{Class, Failure};
use crate::registry::Rail;

/// Statuses and reasons under which the bank has paid an order, or still may.
const INCONCLUSIVE: &[&str] = &[
    "ACCC", "ACCP", "ACFC", "ACIS", "ACPD", "ACSC", "ACSP", "ACTC", "ACWC", "ACWP", "AG09", "BLCK",
    "DS01", "DS03", "DS05", "DS06", "DS07", "DS15", "DT06", "FF08", "G000", "G001", "G002", "G003",
    "G004", "G005", "G006", "NARR", "PART", "PATC", "PDNG", "RCVD",
];

#[derive(Debug, Clone, Default)]
pub(crate) struct Rejections(BTreeMap<String, Class>);

impl Rejections {
    /// Reads the setting. The error says what is expected.
    pub(crate) fn of_rail(rail: &Rail) -> Result<Self, String> {
        let Some(setting) = rail.settings.get("rejections") else {
            return Ok(Self::default());
        };
        let table = setting
            .as_table()
            .ok_or("a table of codes and their classes")?;
        let rows = table
            .iter()
            .map(|(code, class)| Ok((code.clone(), class_of(code, class)?)));
        rows.collect::<Result<_, _>>().map(Self)
    }

    /// The definite failure that the bank's rejection of an order stands for, if its code is classified.
    pub(crate) fn classify(&self, code: &str, message: &str) -> Option<Failure> {
        Some(Failure::new(*self.0.get(code)?, code, message))
    }

    /// Makes a rejection definite if only its code was unknown. Every other response stays as it is.
    pub(crate) fn apply(&self, heard: Result<Standing, Failure>) -> Result<Standing, Failure> {
        heard.or_else(|failure| {
            let message = failure.message.strip_prefix(UNKNOWN_CODE);
            let definite = message.and_then(|message| self.classify(&failure.code, message));
            definite.map(Standing::Refused).ok_or(failure)
        })
    }
}

fn class_of(code: &str, name: &toml::Value) -> Result<Class, String> {
    if !(1..=CODE).contains(&code.len()) || code.trim() != code {
        return Err(format!("a code of 1 to {CODE} characters, not {code:?}"));
    }
    let upper = code.to_ascii_uppercase();
    if is_duplicate(&upper)
        || INCONCLUSIVE.contains(&upper.as_str())
        || upper.contains("DUPL")
        || upper.contains("PENDING")
    {
        return Err(format!(
            "codes that prove an order unpaid; with {code} the bank may still pay it"
        ));
    }
    let classes = Class::ALL
        .into_iter()
        .filter(|class| !matches!(class, Class::Network | Class::UnknownOutcome));
    let Some(class) = classes
        .clone()
        .find(|class| Some(class.name()) == name.as_str())
    else {
        let names: Vec<_> = classes.map(Class::name).collect();
        return Err(format!("one of {} for {code}", names.join(", ")));
    };
    let known = failure(code, "").class;
    if is_definite(code) && known != class {
        return Err(format!(
            "no entry for {code}, which is built in as {}",
            known.name()
        ));
    }
    Ok(class)
}

#[cfg(test)]
mod tests {
    use super::super::{rejection, unclear};
    use super::*;
    use crate::registry::{Registry, RegistryError};

    fn load(rows: &str) -> Result<Registry, RegistryError> {
        Registry::load(&format!(
            "[[rail]]\nname = 'rtp'\nadapter = 'instant'\ncurrencies.USD.amount_max = 1\nsettings.rejections = {{ {rows} }}"
        ))
    }

    #[test]
    fn only_a_rejection_of_the_order_itself_becomes_definite() {
        let codes = Rejections::of_rail(&load("503 = 'rail_down'").unwrap().rails[0]).unwrap();
        assert_eq!(
            codes.apply(rejection(failure("503", "off"))),
            Ok(Standing::Refused(Failure::new(
                Class::RailDown,
                "503",
                "off"
            )))
        );
        for heard in [
            rejection(failure("504", "")),
            unclear(failure("503", "")),
            Err(Failure::new(
                Class::UnknownOutcome,
                "503",
                "the bank answers 503",
            )),
            Ok(Standing::Accepted),
        ] {
            assert_eq!(codes.apply(heard.clone()), heard);
        }
    }

    #[test]
    fn unsafe_entries_are_refused() {
        for (row, problem) in [
            ("AM05 = 'permanent'", "may still pay"),
            ("Duplicate = 'permanent'", "may still pay"),
            ("pdng = 'permanent'", "may still pay"),
            ("NARR = 'permanent'", "may still pay"),
            ("'' = 'permanent'", "1 to 35"),
            ("X1 = 'network'", "one of"),
            ("RR04 = 'rail_down'", "built in as risk_review"),
        ] {
            let error = load(row).unwrap_err().to_string();
            assert!(error.contains(problem), "{error}");
        }
    }
}
