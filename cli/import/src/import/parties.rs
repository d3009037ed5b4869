//! Remembers digests of the names in imported files.
//!
//! A derived id hides its name, so other parties look like the same parties in another namespace. The digests tell them apart.
//! A transfer without any stays a possible copy.

use std::collections::{HashMap, HashSet};

use farthing_client::{Client, ids};
use farthing_ledger::{RecordFlags, RecordItem, RecordKey, VERSION_ANY};
use icu_normalizer::DecomposingNormalizerBorrowed;
use xxhash_rust::xxh3::xxh3_64;

use super::check::Checked;
use super::plan::Options;
use super::progress::PROGRESS_NAMESPACE;
use super::rules::has_seconds;
use super::scan::Scan;
use super::spelling;
use super::spool::{Payment, Spool};
use crate::connect::patiently;
use crate::failure::Failure;

/// For each side of a file. A billing run or a payroll has few names on one side, and one known side is enough.
const NAMES_MAX: usize = 100;
const LOOKUPS_MAX: usize = 100_000;
const KEYS_PER_REQUEST: usize = 1_000;

fn key(account: u128) -> Vec<u8> {
    [&b"import/party/"[..], &account.to_be_bytes()].concat()
}

/// Ignores case, accents, punctuation and leading zeros. It is stored, so it must not change.
fn digest(name: &str) -> [u8; 8] {
    let plain = spelling::number(name).map_or_else(
        || {
            let letters = DecomposingNormalizerBorrowed::new_nfd()
                .normalize(name)
                .to_lowercase();
            letters.replace(|letter: char| !letter.is_alphanumeric(), "")
        },
        |number| number.to_string(),
    );
    xxh3_64(plain.as_bytes()).to_be_bytes()
}

pub(super) async fn remember(client: &Client, checked: &Checked) -> Result<(), Failure> {
    let names = [&checked.scan.debits, &checked.scan.credits]
        .into_iter()
        .flat_map(|side| side.iter().take(NAMES_MAX));
    let records: HashMap<_, _> = names
        .map(|name| {
            (
                key(checked.directory.target(&checked.settings, name.id).0),
                digest(&name.text),
            )
        })
        .collect();
    let writes: Vec<_> = records
        .iter()
        .map(|(key, value)| RecordItem {
            operation_id: ids::new(),
            expected_version: VERSION_ANY,
            namespace: PROGRESS_NAMESPACE,
            flags: RecordFlags::default(),
            reserved: 0,
            key,
            value,
        })
        .collect();
    if !writes.is_empty() {
        patiently(
            checked.options.patience,
            |_| {},
            || client.write_records(&writes),
        )
        .await?;
    }
    Ok(())
}

/// For booked accounts whose names are remembered: whether the file has that name.
#[derive(Default)]
pub(super) struct Parties(HashMap<u128, bool>);

impl Parties {
    pub(super) async fn read(
        client: &Client,
        options: &Options,
        scan: &Scan,
        booked: &Spool,
    ) -> Result<Self, Failure> {
        let (mut accounts, mut parties) = (HashSet::new(), Self::default());
        booked.each(|_, transfer| {
            if !has_seconds(&transfer) && accounts.len() < LOOKUPS_MAX {
                accounts.extend([transfer.debit, transfer.credit]);
            }
            Ok(())
        })?;
        if accounts.is_empty() || scan.accounts_forgotten {
            return Ok(parties);
        }
        let names: HashSet<_> = scan
            .debits
            .iter()
            .chain(&scan.credits)
            .map(|name| digest(&name.text))
            .collect();
        let (accounts, keys): (Vec<_>, Vec<_>) = accounts
            .into_iter()
            .filter_map(|id| Some((id, RecordKey::new(PROGRESS_NAMESPACE, &key(id))?)))
            .unzip();
        for (accounts, keys) in accounts
            .chunks(KEYS_PER_REQUEST)
            .zip(keys.chunks(KEYS_PER_REQUEST))
        {
            let records =
                patiently(options.patience, |_| {}, || client.lookup_records(keys)).await?;
            parties.0.extend(
                accounts
                    .iter()
                    .zip(records)
                    .filter_map(|(id, record)| Some((*id, names.contains(&record?.value[..])))),
            );
        }
        Ok(parties)
    }

    /// Whether a transfer has a round time, and is known to be between other parties than the file's.
    pub(super) fn rule_out(&self, booked: &Payment) -> bool {
        !has_seconds(booked)
            && self.0.get(&booked.debit).max(self.0.get(&booked.credit)) == Some(&false)
    }
}
