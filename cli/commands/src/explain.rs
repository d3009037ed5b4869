//! What every status and stable code means, why it happens and what to do, for `farthing explain`.
//!
//! The data is the manual's page `docs/reference/errors.md`: a table under each [`Kind`]'s heading, and a row for each
//! [`Entry`]. A test compares its names, numbers and order with the ledger, the SDK and [`crate::failure`].

use serde::Serialize;

const PAGE: &str = include_str!("../../../docs/reference/errors.md");

/// What an entry is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, clap::ValueEnum)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    /// Status of one transfer in a request.
    Transfer,
    /// Status of one account in a request.
    Account,
    /// Status of one ledger in a request.
    Ledger,
    /// Status of one record in a request.
    Record,
    /// Reason a whole request was refused.
    Refusal,
    /// Error code of `farthing`.
    Failure,
    /// Exit status of `farthing-node`.
    NodeExit,
}

impl Kind {
    /// Every kind, in the order of the page.
    const ALL: [Self; 7] = [
        Self::Transfer,
        Self::Account,
        Self::Ledger,
        Self::Record,
        Self::Refusal,
        Self::Failure,
        Self::NodeExit,
    ];

    /// Heading on the page.
    const fn title(self) -> &'static str {
        match self {
            Self::Transfer => "Transfer statuses",
            Self::Account => "Account statuses",
            Self::Ledger => "Ledger statuses",
            Self::Record => "Record statuses",
            Self::Refusal => "Request errors",
            Self::Failure => "`farthing` errors",
            Self::NodeExit => "`farthing-node` exit statuses",
        }
    }

    /// What one entry of the kind is called.
    #[must_use]
    pub const fn noun(self) -> &'static str {
        match self {
            Self::Transfer => "transfer status",
            Self::Account => "account status",
            Self::Ledger => "ledger status",
            Self::Record => "record status",
            Self::Refusal => "request error",
            Self::Failure => "farthing error",
            Self::NodeExit => "farthing-node exit status",
        }
    }
}

/// One status or code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Entry {
    /// What it is about.
    pub kind: Kind,
    /// Its frozen number, an exit status among them; billing statuses and reasons of refused calls have none.
    pub number: Option<u32>,
    /// Its stable name.
    pub name: &'static str,
    /// What it says.
    pub meaning: &'static str,
    /// Why it happens.
    pub why: &'static str,
    /// What to do.
    pub advice: &'static str,
}

/// Every status and code, kind by kind, each kind in the order in which it is checked.
#[must_use]
pub fn all() -> Vec<Entry> {
    let mut entries = Vec::new();
    for section in PAGE.split("\n## ") {
        let heading = section.lines().next();
        if let Some(kind) = Kind::ALL
            .into_iter()
            .find(|kind| heading == Some(kind.title()))
        {
            entries.extend(section.lines().filter_map(|line| entry(kind, line)));
        }
    }
    entries
}

/// `None` for prose and for a table's header.
fn entry(kind: Kind, line: &'static str) -> Option<Entry> {
    let cells = line.strip_prefix('|')?.strip_suffix('|')?.split('|');
    let cells: Vec<&'static str> = cells.map(str::trim).collect();
    let (number, name, meaning, why, advice) = match cells[..] {
        [number, name, meaning, why, advice] => (number.parse().ok(), name, meaning, why, advice),
        [name, meaning, why, advice] => (None, name, meaning, why, advice),
        _ => return None,
    };
    Some(Entry {
        kind,
        number,
        name: name.strip_prefix('`')?.strip_suffix('`')?,
        meaning,
        why,
        advice,
    })
}

/// The entries of a name or of a number, in whatever case and with `-` for `_`.
#[must_use]
pub fn find(wanted: &str, kind: Option<Kind>) -> Vec<Entry> {
    let name = plain(wanted);
    let number: Option<u32> = wanted.parse().ok();
    let mut found = of_kind(kind);
    found.retain(|entry| plain(entry.name) == name || (number.is_some() && entry.number == number));
    found
}

/// Names that a mistyped one may have meant, at most five, the likeliest first.
#[must_use]
pub fn similar(wanted: &str, kind: Option<Kind>) -> Vec<&'static str> {
    let wanted = plain(wanted);
    let words: Vec<&str> = wanted.split('_').filter(|word| word.len() > 2).collect();
    let mut ranked: Vec<(usize, &'static str)> = of_kind(kind)
        .into_iter()
        .map(|entry| {
            let name = plain(entry.name);
            let whole = if name.contains(&wanted) { 100 } else { 0 };
            let same_beginning = name.bytes().zip(wanted.bytes());
            let same_beginning = same_beginning.take_while(|(a, b)| a == b).count();
            let shared = words.iter().filter(|word| name.contains(*word)).count();
            (whole + 4 * shared + same_beginning, entry.name)
        })
        .filter(|(score, _)| *score >= 4)
        .collect();
    ranked.sort_by_key(|(score, name)| (std::cmp::Reverse(*score), name.len(), *name));
    ranked.dedup_by_key(|(_, name)| *name);
    let best = ranked.first().map_or(0, |(score, _)| *score);
    ranked.retain(|(score, _)| 2 * score >= best);
    ranked.into_iter().map(|(_, name)| name).take(5).collect()
}

fn of_kind(kind: Option<Kind>) -> Vec<Entry> {
    let mut entries = all();
    entries.retain(|entry| kind.is_none_or(|kind| entry.kind == kind));
    entries
}

fn plain(name: &str) -> String {
    name.trim().to_lowercase().replace('-', "_")
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use farthing_client::Reason;
    use farthing_ledger::billing::BillingStatus;
    use farthing_ledger::{
        CreateAccountStatus, CreateLedgerStatus, CreateTransferStatus, WriteRecordStatus,
    };

    use super::*;
    use crate::failure::Code;

    #[test]
    fn every_status_is_explained_with_its_number_and_in_its_order() {
        macro_rules! numbered {
            ($status:ty) => {
                Vec::from_iter(
                    <$status>::all()
                        .iter()
                        .map(|it| (Some(it.code()), it.name())),
                )
            };
        }
        let failures = Code::ALL.map(|code| (Some(u32::from(code.exit_status())), code.name()));
        let reasons = Reason::ALL.iter().map(|reason| (None, reason.as_str()));
        for (kind, expected) in [
            (Kind::Transfer, numbered!(CreateTransferStatus)),
            (Kind::Account, numbered!(CreateAccountStatus)),
            (Kind::Ledger, numbered!(CreateLedgerStatus)),
            (Kind::Record, numbered!(WriteRecordStatus)),
            (Kind::Refusal, reasons.collect()),
            (Kind::Failure, failures.to_vec()),
        ] {
            let mut found = of_kind(Some(kind));
            // Billing statuses have no number.
            found.retain(|entry| entry.number.is_some() || kind == Kind::Refusal);
            let found = found.iter().map(|entry| (entry.number, entry.name));
            assert_eq!(Vec::from_iter(found), expected);
        }
        // Clients see these as success, a replay or an invalid request.
        let internal = [
            BillingStatus::Ok,
            BillingStatus::Repeated,
            BillingStatus::Malformed,
        ];
        for status in BillingStatus::all()
            .iter()
            .filter(|it| !internal.contains(it))
        {
            assert!(!find(status.name(), None).is_empty(), "{status}");
        }
    }

    #[test]
    fn every_row_is_read_once_and_every_text_is_a_sentence() {
        let entries = all();
        let names: BTreeSet<_> = entries.iter().map(|e| (e.kind, e.name)).collect();
        let rows = PAGE.lines().filter(|line| line.starts_with('|')).count();
        assert_eq!(names.len(), rows - 2 * Kind::ALL.len());
        for entry in &entries {
            for words in [entry.meaning, entry.why, entry.advice] {
                assert!(
                    words.ends_with('.') && words.len() >= 8,
                    "{}: {words:?}",
                    entry.name
                );
            }
        }
    }

    #[test]
    fn found_by_name_by_number_and_by_kind() {
        let by_number = find("54", None);
        assert_eq!(by_number.len(), 1);
        assert_eq!(
            (by_number[0].kind, by_number[0].name),
            (Kind::Transfer, "exceeds_credits")
        );
        assert_eq!(find("Exceeds-Credits", None), by_number);
        let kinds: Vec<Kind> = find("exists", None).iter().map(|e| e.kind).collect();
        assert_eq!(
            kinds,
            [Kind::Transfer, Kind::Account, Kind::Ledger, Kind::Record]
        );
        assert_eq!(find("exists", Some(Kind::Ledger)).len(), 1);
        assert_eq!(find("NOT_REACHABLE", None)[0].kind, Kind::Failure);
        assert!(find("no_such_status", None).is_empty());
    }

    #[test]
    fn a_slip_of_the_fingers_is_understood() {
        assert_eq!(similar("exceeds_credit", None)[0], "exceeds_credits");
        assert!(similar("pending_expired", None).contains(&"pending_transfer_expired"));
        assert!(similar("zzz", None).is_empty());
    }

    #[test]
    fn a_passing_refusal_says_that_the_id_is_used_up() {
        for entry in all() {
            let passing = CreateTransferStatus::from_code(entry.number.unwrap_or(0))
                .is_some_and(|status| entry.kind == Kind::Transfer && status.is_transient());
            assert_eq!(
                entry.advice.contains("new id"),
                passing || entry.name == "id_already_failed",
                "{}",
                entry.name
            );
        }
    }
}
