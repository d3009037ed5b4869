//! The text form of a role's grants.

use std::collections::BTreeMap;
use std::str::FromStr;

use farthing_client::Client;
use farthing_client::access::{Grant, IdRange, Role};
use farthing_ledger::billing::is_name;

use super::account_ref::AccountRef;
use super::values::id;
use super::views::LOOKUP_MAX;
use crate::failure::Failure;
use crate::output::uuid;

/// A grant as it is typed, and the named accounts that it still lacks.
#[derive(Clone, Debug)]
pub(super) struct Granted {
    grant: Grant,
    names: Vec<AccountRef>,
}

impl Granted {
    pub(super) async fn add_to(mut self, role: &mut Role, client: &Client) -> Result<(), Failure> {
        for name in std::mem::take(&mut self.names) {
            let id = name.resolve(client).await?.0;
            self.grant
                .accounts
                .get_or_insert_default()
                .push(IdRange { from: id, to: id });
        }
        role.grants.push(self.grant);
        Ok(())
    }
}

impl FromStr for Granted {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let mut words = text.split_whitespace();
        let verbs = words.next().unwrap_or_default().split(',');
        let mut grant = Grant::default();
        let others = grant.flags_mut().map(|(other, is_given)| {
            *is_given = verbs.clone().any(|verb| verb == other);
            other
        });
        grant.verbs = verbs
            .filter(|verb| !others.contains(verb))
            .map(str::parse)
            .collect::<Result<_, _>>()
            .map_err(|error| format!("{error}, {}", others.join(", ")))?;
        let (mut names, mut seen) = (Vec::new(), Vec::new());
        for word in words {
            let (name, value) = word.split_once('=').unwrap_or((word, ""));
            if seen.contains(&name) {
                return Err(format!(
                    "`{name}` is given twice; separate several values with commas"
                ));
            }
            seen.push(name);
            let wrong = || {
                format!(
                    "invalid limit {word:?}: expected prefix=NAME,NAME payees=NAME,NAME ledgers=N,N accounts=ID..ID,ID or amount-max=N"
                )
            };
            match name {
                "ledgers" => {
                    let numbers = value.split(',').map(str::parse);
                    grant.ledgers = Some(numbers.collect::<Result<_, _>>().map_err(|_| wrong())?);
                }
                "accounts" => {
                    let range = |text: &str| -> Result<IdRange, String> {
                        let (from, to) = text.split_once("..").unwrap_or((text, text));
                        let (from, to) = (id(from)?, id(to)?);
                        (from <= to)
                            .then_some(IdRange { from, to })
                            .ok_or_else(wrong)
                    };
                    let mut ranges = Vec::new();
                    for text in value.split(',') {
                        match AccountRef::parse(text) {
                            Ok(name @ (AccountRef::Name(_) | AccountRef::Bank { .. }))
                                if !text.contains("..") =>
                            {
                                names.push(name)
                            }
                            _ => ranges.push(range(text)?),
                        }
                    }
                    grant.accounts = Some(ranges);
                }
                "prefix" => grant.prefixes = Some(name_prefixes(value)?),
                "payees" => grant.payees = Some(name_prefixes(value)?),
                "amount-max" => grant.amount_max = Some(value.parse().map_err(|_| wrong())?),
                _ => return Err(wrong()),
            }
        }
        if grant.prefixes.is_none() && grant.payees.is_some() {
            return Err(
                "payees needs a prefix; without one, a transfer may credit any account".to_owned(),
            );
        }
        let mut alone = Role::new(vec![grant.clone()]);
        match alone.remove_unenforceable().first() {
            Some(limit) => Err(format!(
                "{limit}. A separate grant without that limit would give the permission in full"
            )),
            None => Ok(Self { grant, names }),
        }
    }
}

fn name_prefixes(text: &str) -> Result<Vec<String>, String> {
    text.split(',')
        .map(|prefix| {
            is_name(prefix).then(|| prefix.to_owned()).ok_or_else(|| {
                format!("invalid prefix {prefix:?}: expected the start of a name, such as acme:")
            })
        })
        .collect()
}

/// The names of the single accounts in a role's limits, by id. It omits those that the caller cannot read.
pub(super) async fn account_names(client: &Client, role: &Role) -> BTreeMap<u128, String> {
    let ranges = role
        .grants
        .iter()
        .flat_map(|grant| grant.accounts.iter().flatten());
    let ids: Vec<u128> = ranges
        .filter(|range| range.from == range.to)
        .map(|range| range.from)
        .collect();
    let mut names = BTreeMap::new();
    for ids in ids.chunks(LOOKUP_MAX) {
        let references: Vec<String> = ids.iter().copied().map(uuid).collect();
        let views = client
            .billing()
            .accounts(&references)
            .await
            .unwrap_or_default();
        for (id, view) in ids.iter().zip(views) {
            // A name with two dots would be read back as a range.
            if let Some(view) =
                view.filter(|view| !view.name.is_empty() && !view.name.contains(".."))
            {
                names.insert(*id, view.name);
            }
        }
    }
    names
}

/// Every grant of a role, as it is typed.
pub(super) fn lines(role: &Role, names: &BTreeMap<u128, String>) -> Vec<String> {
    role.grants
        .iter()
        .map(|grant| words(grant.clone(), names))
        .collect()
}

/// A grant as it is typed.
fn words(mut grant: Grant, names: &BTreeMap<u128, String>) -> String {
    let others = grant
        .flags_mut()
        .map(|(name, is_given)| is_given.then_some(name));
    let verbs: Vec<&str> = grant
        .verbs
        .iter()
        .map(|verb| verb.name())
        .chain(others.into_iter().flatten())
        .collect();
    let mut text = verbs.join(",");
    if let Some(ledgers) = &grant.ledgers {
        let ledgers: Vec<String> = ledgers.iter().map(u32::to_string).collect();
        text.push_str(&format!(" ledgers={}", ledgers.join(",")));
    }
    if let Some(ranges) = &grant.accounts {
        let word = |range: &IdRange| match names.get(&range.from) {
            Some(name) if range.from == range.to => name.clone(),
            _ => String::from(*range),
        };
        let ranges: Vec<String> = ranges.iter().map(word).collect();
        text.push_str(&format!(" accounts={}", ranges.join(",")));
    }
    if let Some(most) = grant.amount_max {
        text.push_str(&format!(" amount-max={most}"));
    }
    if let Some(prefixes) = grant.prefixes {
        text.push_str(&format!(" prefix={}", prefixes.join(",")));
    }
    if let Some(payees) = grant.payees.filter(|payees| !payees.is_empty()) {
        text.push_str(&format!(" payees={}", payees.join(",")));
    }
    text
}

#[cfg(test)]
mod tests {
    use farthing_client::access::Verb;

    use super::*;

    #[test]
    fn what_is_typed_is_what_is_shown() {
        let typed = "transfer,read ledgers=840,978 accounts=1..99,7 amount-max=5000";
        let Granted { grant, .. } = typed.parse().unwrap();
        assert_eq!(grant.verbs, [Verb::Transfer, Verb::Read]);
        assert_eq!(grant.ledgers.as_deref(), Some(&[840, 978][..]));
        assert_eq!(
            grant.accounts.as_ref().unwrap()[1],
            IdRange { from: 7, to: 7 }
        );
        let Granted { grant: again, .. } = words(grant.clone(), &BTreeMap::new()).parse().unwrap();
        assert_eq!(again, grant);
        for wrong in [
            "",
            "everything",
            "read ledgers=x",
            "read accounts=2..1",
            "transfer amount-max=1.5",
            "read for=ever",
            "read prefix=",
            "read prefix=a*",
            "settle prefix=a:",
            "transfer payees=a:",
            "read ledgers=1 ledgers=2",
        ] {
            assert!(wrong.parse::<Granted>().is_err(), "{wrong}");
        }
    }
}
