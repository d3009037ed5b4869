//! Finds the wallet that a payer's text names. Banks wrap, cut and pad text, so every possible reading is tried, and a credit
//! reaches a wallet only if no reading leads to another account.

use std::collections::BTreeSet;

use farthing_client::{Account, AccountId, Error, parse_id};
use farthing_ledger::billing::is_name;

use super::reference;
use crate::files::config::DepositSettings;
use crate::files::store::FileStore;

/// Bounds the lookups that a payer's text can cause.
const CANDIDATES_MAX: usize = 16;
/// What payers and banks put before a reference. Any other prefix may be part of a name.
const LABELS: [&str; 8] = [
    "ref:",
    "ref.",
    "reference:",
    "rmt:",
    "svwz+",
    "eref+",
    "kref+",
    "purp+",
];
/// Quotes, brackets and emphasis. No name contains one.
const ENCLOSING: &str = "'\"`´‘’‚‛“”„‟′″«»‹›＇＂()[]{}<>（）［］｛｝＜＞「」『』【】〈〉《》〔〕*!";
/// A field of one of these lengths may have been cut.
const FIELD_LENGTHS: [usize; 4] = [16, 35, 80, 140];

/// The wallet, or the reason why the credit goes to suspense.
pub(crate) type Target = Result<Account, &'static str>;

#[derive(Debug, Default)]
struct Readings {
    /// Any of these may receive the credit.
    likely: BTreeSet<String>,
    /// These only make it ambiguous.
    possible: BTreeSet<String>,
    /// Those of `likely` that end a full field.
    cut: BTreeSet<String>,
}

fn words(text: &str) -> Vec<&str> {
    text.split(|letter: char| letter.is_whitespace() || "/,;".contains(letter))
        .filter(|word| !word.is_empty())
        .collect()
}

fn bare(word: &str) -> &str {
    word.trim_matches(|letter: char| {
        ENCLOSING.contains(letter) || ".:".contains(letter) || letter.is_whitespace()
    })
}

/// A word with and without its label, if it is unlikely to be anything but an account. "Invoice 100" must not top up account 100.
fn spellings(word: &str) -> Vec<String> {
    let word = bare(word);
    let unlabelled = LABELS.iter().find_map(|label| {
        let (start, rest) = word.split_at_checked(label.len())?;
        start.eq_ignore_ascii_case(label).then_some(bare(rest))
    });
    unlabelled
        .into_iter()
        .chain([word])
        .filter(|word| word.contains(':') || parse_id(word).is_ok())
        .map(str::to_owned)
        .collect()
}

fn readings(lines: &[String]) -> Readings {
    let mut found = Readings::default();
    if let [only] = lines {
        found.likely.insert(only.trim().to_owned());
        if only.contains(|letter| ENCLOSING.contains(letter)) && is_name(bare(only)) {
            found.likely.insert(bare(only).to_owned());
        }
    }
    found
        .likely
        .extend(words(&lines.concat()).into_iter().flat_map(spellings));
    for (at, line) in lines.iter().enumerate() {
        let mut words = words(line);
        let last = words.pop().unwrap_or_default();
        let continues = lines.get(at + 1).is_some_and(|next| {
            next.starts_with(|letter: char| letter.is_ascii_digit() || ":_-".contains(letter))
        });
        match continues && parse_id(last).is_err() {
            true => found.possible.extend(spellings(last)),
            false => words.push(last),
        }
        found.likely.extend(words.into_iter().flat_map(spellings));
        if FIELD_LENGTHS.contains(&line.chars().count())
            && !last.ends_with(|letter| ENCLOSING.contains(letter))
        {
            found.cut.extend(spellings(last));
        }
    }
    // A bank may have put a space where it wrapped the text.
    let text = lines.join(" ");
    let words = words(&text);
    found.possible.extend(
        words
            .windows(2)
            .chain(words.windows(3))
            .flat_map(|run| spellings(&run.concat())),
    );
    found
}

/// What in a text could name a wallet, in one spelling.
pub(super) fn tokens(lines: &[String]) -> BTreeSet<String> {
    let names = readings(lines)
        .likely
        .into_iter()
        .filter(|text| is_name(text) || id_in(text).is_some());
    let references = reference::find(&lines.concat())
        .into_iter()
        .map(|(text, _)| text);
    names
        .chain(references)
        .map(|text| text.to_ascii_lowercase())
        .collect()
}

fn id_in(text: &str) -> Option<AccountId> {
    let id = parse_id(text).ok().or_else(|| text.parse().ok())?;
    (1..u128::MAX).contains(&id).then_some(AccountId(id))
}

/// Banks and payers change the case of text. If both spellings exist, the credit is ambiguous.
async fn resolve(
    store: &dyn FileStore,
    texts: &BTreeSet<String>,
) -> Result<BTreeSet<AccountId>, Error> {
    let texts: BTreeSet<_> = texts
        .iter()
        .flat_map(|text| [text.clone(), text.to_ascii_lowercase()])
        .collect();
    let mut ids = BTreeSet::new();
    for text in &texts {
        ids.extend(id_in(text));
        if is_name(text) {
            ids.extend(store.account_named(text).await?);
        }
    }
    Ok(ids)
}

/// Whether another account has this name in some case. Names are indexed exactly, so it follows the prefixes that exist.
async fn has_namesake(store: &dyn FileStore, name: &str, wallet: AccountId) -> Result<bool, Error> {
    let mut prefixes = vec![String::new()];
    for (at, letter) in name.char_indices() {
        let cases = BTreeSet::from([letter.to_ascii_lowercase(), letter.to_ascii_uppercase()]);
        for prefix in std::mem::take(&mut prefixes) {
            for letter in &cases {
                let longer = format!("{prefix}{letter}");
                if cases.len() == 1
                    || at + 1 == name.len()
                    || store.has_longer_name(&longer).await?
                {
                    prefixes.push(longer);
                }
            }
        }
        if prefixes.len() > CANDIDATES_MAX {
            return Ok(true);
        }
    }
    for name in &prefixes {
        if store
            .account_named(name)
            .await?
            .is_some_and(|id| id != wallet)
        {
            return Ok(true);
        }
    }
    Ok(false)
}

pub(crate) async fn find(
    store: &dyn FileStore,
    settings: &DepositSettings,
    lines: &[String],
) -> Result<Target, Error> {
    let (readings, references) = (readings(lines), reference::find(&lines.concat()));
    if readings.likely.len() + references.len() > CANDIDATES_MAX
        || readings.possible.len() > 4 * CANDIDATES_MAX
    {
        return Ok(Err("it has too many references"));
    }
    let mut ids = resolve(store, &readings.likely).await?;
    for (text, timestamp) in references {
        let account = store.account_created_at(timestamp).await?;
        ids.extend(
            account
                .map(|account| account.id)
                .filter(|id| reference::of(*id, timestamp) == text),
        );
    }
    let mut accounts = Vec::new();
    for id in ids {
        accounts.extend(store.account(id).await?);
    }
    let wallet = match accounts[..] {
        [account]
            if account.ledger == settings.ledger
                && settings.wallet_codes.contains(&account.code) =>
        {
            account
        }
        [] | [_] => return Ok(Err("it names no wallet")),
        _ => return Ok(Err("it names several wallets")),
    };
    if resolve(store, &readings.possible)
        .await?
        .iter()
        .any(|id| *id != wallet.id)
    {
        return Ok(Err(
            "its reference may be wrapped, and then names another wallet",
        ));
    }
    for text in readings
        .likely
        .iter()
        .filter(|text| is_name(text) && text.contains(char::is_uppercase))
    {
        let is_as_written =
            text.contains(char::is_lowercase) && store.account_named(text).await?.is_some();
        if !is_as_written && has_namesake(store, text, wallet.id).await? {
            return Ok(Err("it fits several names that differ only in case"));
        }
    }
    for text in &readings.cut {
        for name in BTreeSet::from([text.clone(), text.to_ascii_lowercase()]) {
            if is_name(&name)
                && store.account_named(&name).await? == Some(wallet.id)
                && store.has_longer_name(&name).await?
            {
                return Ok(Err("its reference may be the start of a longer name"));
            }
        }
    }
    Ok(Ok(wallet))
}
