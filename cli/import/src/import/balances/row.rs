//! One account's opening state, and the keys and metadata under which it is booked.

use std::collections::{BTreeMap, BTreeSet};

use farthing_client::billing::Period;
use farthing_ledger::billing::KEY_BYTES_MAX;
use sha2::{Digest, Sha256};

use super::Options;
use super::columns::{BALANCE, CREDIT, EXPIRY, OVERDRAFT, PAYEES, limit_names};
use crate::import::time;

/// Amounts are in minor units, and only the balance may be negative.
#[derive(Debug)]
pub(super) struct Row {
    pub(super) line: u64,
    pub(super) account: String,
    /// Cash, without the credit.
    pub(super) balance: i128,
    pub(super) credit: Option<Credit>,
    pub(super) overdraft_limit: Option<i128>,
    pub(super) limits: Vec<Limit>,
}

#[derive(Debug)]
pub(super) struct Credit {
    pub(super) amount: i128,
    pub(super) payees: BTreeSet<String>,
    pub(super) expires_at_ns: Option<u64>,
}

impl Credit {
    pub(super) fn payees_text(&self) -> String {
        Vec::from_iter(self.payees.iter().map(String::as_str)).join(" ")
    }
}

#[derive(Debug)]
pub(super) struct Limit {
    pub(super) period: Period,
    pub(super) amount: i128,
    pub(super) spent: Option<i128>,
}

impl Row {
    /// The idempotency key of one part of the row. Keys are stored, so their form must never change.
    pub(super) fn key(&self, part: &str) -> String {
        let key = format!("opening-{part}:{}", self.account);
        if key.len() <= KEY_BYTES_MAX {
            return key;
        }
        let digest = Sha256::digest(&self.account);
        let digits = digest.iter().map(|byte| format!("{byte:02x}"));
        format!("opening-{part}#{}", String::from_iter(digits))
    }

    /// The row's values by column, in a form that does not depend on how the file spells them. It is stored too.
    pub(super) fn values(&self, options: &Options) -> BTreeMap<String, String> {
        let mut amounts = vec![
            (BALANCE, Some(self.balance)),
            (OVERDRAFT, self.overdraft_limit),
        ];
        for limit in &self.limits {
            let [amount, spent] = limit_names(limit.period);
            amounts.extend([(amount, Some(limit.amount)), (spent, limit.spent)]);
        }
        let mut values = BTreeMap::new();
        if let Some(credit) = &self.credit {
            amounts.push((CREDIT, Some(credit.amount)));
            values.insert(PAYEES.to_owned(), credit.payees_text());
            let expiry = credit.expires_at_ns.map(time::text);
            values.extend(expiry.map(|text| (EXPIRY.to_owned(), text)));
        }
        for (name, amount) in amounts {
            values.extend(amount.map(|units| (name.to_owned(), options.decimal(units))));
        }
        values
    }
}

/// What is equal in the spellings that a spreadsheet gives a name: `users:0042`, `users:42.0` and `Users:42`.
pub(super) fn folded(name: &str) -> String {
    let name = [".0", ".00"]
        .iter()
        .find_map(|end| name.strip_suffix(end))
        .unwrap_or(name);
    let stem = name.trim_end_matches(|last: char| last.is_ascii_digit());
    let number = match name[stem.len()..].trim_start_matches('0') {
        "" if stem.len() < name.len() => "0",
        digits => digits,
    };
    stem.trim_end_matches('+').to_ascii_lowercase() + number
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_keep_their_form_and_fit() {
        let key = |account: String| {
            let row = Row {
                line: 2,
                account,
                balance: 0,
                credit: None,
                overdraft_limit: None,
                limits: Vec::new(),
            };
            row.key(BALANCE)
        };
        assert_eq!(key("users:42".into()), "opening-balance:users:42");
        assert_eq!(key("a".repeat(255)).len(), "opening-balance#".len() + 64);
        assert_ne!(key("a".repeat(255)), key("a".repeat(254)));
    }

    #[test]
    fn only_spellings_of_one_name_fold_together() {
        for name in ["users:0042", "users:42.0", "Users:42", "users:+42"] {
            assert_eq!(folded(name), "users:42");
        }
        for name in ["users:0", "users:420", "users:", "users:4.2", "ann"] {
            assert_eq!(folded(name), name);
        }
    }
}
