//! What a rails file says about bank accounts.

use std::collections::BTreeSet;

use toml::Value;

use super::Error;
use crate::order::Party;
use crate::payee::compact;
use crate::registry::{Rail, Registry};

/// The settings of a `files` table that describe the bank account.
const SHARED: [&str; 5] = [
    "account",
    "deposits",
    "fee_max",
    "statement_days",
    "overdraft",
];

/// The name of the bank account that a rail pays from.
#[must_use]
pub fn name_of(rail: &Rail) -> &str {
    rail.settings
        .get("bank_account")
        .and_then(Value::as_str)
        .unwrap_or(&rail.name)
}

fn setting<'a>(rail: &'a Rail, table: &str, key: &str) -> Option<&'a Value> {
    rail.settings.get(table)?.get(key)
}

fn text(rail: &Rail, table: &str, key: &str) -> Option<String> {
    Some(setting(rail, table, key)?.as_str()?.to_owned())
}

fn has_files(rail: &Rail) -> bool {
    rail.settings.contains_key("files")
}

/// The account as a payer must address it, if the rail's settings say.
pub(super) fn party(rail: &Rail) -> Option<Party> {
    match rail.settings.get("debtor") {
        Some(debtor) => debtor.clone().try_into().ok(),
        None => Some(Party {
            name: text(rail, "originator", "company_name")?,
            account: text(rail, "files", "account")?,
            bank: text(rail, "originator", "bank")?,
        }),
    }
}

/// `None` if either rail gives no account number.
fn is_same_account(rails: [&Rail; 2]) -> Option<bool> {
    let [ours, theirs] = rails.map(|rail| {
        let numbers = ["files", "debtor"]
            .into_iter()
            .filter_map(|table| text(rail, table, "account"));
        BTreeSet::from_iter(
            numbers.map(|number| compact(&number).trim_start_matches('0').to_owned()),
        )
    });
    if ours.is_empty() || theirs.is_empty() {
        return None;
    }
    // Two banks can use the same domestic number. A routing number cannot be compared with a BIC.
    let [our_bank, their_bank] = rails.map(|rail| compact(&party(rail).unwrap_or_default().bank));
    let banks_differ = (our_bank.len() == 9) == (their_bank.len() == 9)
        && our_bank
            .get(..8)
            .zip(their_bank.get(..8))
            .is_some_and(|(ours, theirs)| ours != theirs);
    Some(
        ours.intersection(&theirs)
            .any(|number| !banks_differ || number.starts_with(char::is_alphabetic)),
    )
}

pub(super) fn check_name(rail: &Rail) -> Result<(), Error> {
    let is_name = |name: &str| {
        (1..=40).contains(&name.len())
            && name
                .bytes()
                .all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'))
    };
    match rail.settings.get("bank_account") {
        Some(name) if !name.as_str().is_some_and(is_name) => Err(Error::Settings(format!(
            "bank_account of rail {}: expected 1 to 40 lowercase letters, digits and hyphens",
            rail.name
        ))),
        _ => Ok(()),
    }
}

fn check_pair(first: &Rail, second: &Rail) -> Result<(), String> {
    let (name, is_same) = (name_of(first), is_same_account([first, second]));
    let shares_currency = first
        .currencies
        .keys()
        .any(|currency| second.currencies.contains_key(currency));
    if name != name_of(second) {
        // Without statements, two balances are only two budgets.
        if is_same == Some(true) && shares_currency && (has_files(first) || has_files(second)) {
            let (owner, other) = if has_files(first) {
                (first, second)
            } else {
                (second, first)
            };
            return Err(format!(
                "they pay from the same bank account, whose statements cannot prove two balances: set bank_account = \"{}\" in the settings of {}",
                name_of(owner),
                other.name
            ));
        }
        return Ok(());
    }
    if is_same == Some(false) {
        return Err(format!(
            "they share bank account {name}, but their account numbers or banks differ"
        ));
    }
    if has_files(first) && has_files(second) && !shares_currency {
        return Err(format!(
            "they share bank account {name}, but their currencies differ: use one name for each currency"
        ));
    }
    for key in SHARED {
        if let [Some(ours), Some(theirs)] = [first, second].map(|rail| setting(rail, "files", key))
            && ours != theirs
        {
            return Err(format!(
                "they share bank account {name}, but files.{key} differs: set it on only one of them"
            ));
        }
    }
    Ok(())
}

/// Checks how the rails share bank accounts, and gives each file rail the account's settings that another of its rails has.
///
/// # Errors
/// [`Error::Settings`] says what to change.
pub fn complete(registry: &Registry) -> Result<Registry, Error> {
    let mut completed = registry.clone();
    for (at, rail) in registry.rails.iter().enumerate() {
        check_name(rail)?;
        for earlier in &registry.rails[..at] {
            check_pair(earlier, rail).map_err(|problem| {
                Error::Settings(format!(
                    "rails {} and {}: {problem}",
                    earlier.name, rail.name
                ))
            })?;
        }
        let Some(Value::Table(files)) = completed.rails[at].settings.get_mut("files") else {
            continue;
        };
        for sibling in registry
            .rails
            .iter()
            .filter(|other| name_of(other) == name_of(rail))
        {
            files.extend(
                SHARED.into_iter().filter_map(|key| {
                    Some((key.to_owned(), setting(sibling, "files", key)?.clone()))
                }),
            );
        }
    }
    Ok(completed)
}

#[cfg(test)]
mod tests {
    use super::*;

    const DEBTOR: &str = "debtor = { name = 'Us', account = 'NL91ABNA0417164300' }";

    fn pair(first: &str, second: &str) -> Result<Registry, String> {
        let rail = |name, settings| {
            format!(
                "[[rail]]\nname = '{name}'\nadapter = 'sepa'\ncurrencies.EUR.amount_max = 9\nsettings = {{ {settings} }}\n"
            )
        };
        let registry = Registry::load(&(rail("a", first) + &rail("b", second))).unwrap();
        complete(&registry).map_err(|error| error.to_string())
    }

    #[test]
    fn one_statement_cannot_prove_two_balances() {
        let files = format!("{DEBTOR}, files = {{}}");
        let spaced = files.replace("NL91ABNA", "nl91 abna ");
        assert!(
            pair(&files, &spaced)
                .unwrap_err()
                .ends_with("set bank_account = \"a\" in the settings of b")
        );
        assert!(
            pair(DEBTOR, &files)
                .unwrap_err()
                .ends_with("set bank_account = \"b\" in the settings of a")
        );
        pair(DEBTOR, DEBTOR).unwrap();
        let domestic = |bank| {
            format!("debtor = {{ name = 'Us', account = '1234', bank = '{bank}' }}, files = {{}}")
        };
        pair(&domestic("091000019"), &domestic("021000021")).unwrap();
        pair(&domestic("091000019"), &domestic("WFBIUS6S")).unwrap_err();
    }

    #[test]
    fn rails_of_one_account_have_the_same_account_settings() {
        let first = format!("{DEBTOR}, files.fee_max = 7");
        let second = |files| format!("{DEBTOR}, bank_account = 'a', files = {{ {files} }}");
        let completed = pair(&first, &second("")).unwrap();
        assert_eq!(
            setting(&completed.rails[1], "files", "fee_max"),
            Some(&7.into())
        );
        for (second, problem) in [
            (second("fee_max = 8"), "files.fee_max differs"),
            (second("").replace("NL91", "NL92"), "account numbers"),
            ("bank_account = 7".to_owned(), "lowercase"),
        ] {
            assert!(
                pair(&first, &second).unwrap_err().contains(problem),
                "{problem}"
            );
        }
    }
}
