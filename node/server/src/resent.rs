//! Compares resent chains with what is stored. The ledger stops at the first item that exists and says nothing about the others.

use farthing_ledger::{
    Account, AccountFlags, CreateAccountStatus, CreateTransferStatus, ItemResult, SectionKind,
    Transfer, TransferFlags,
};
use farthing_proto::resent::{AGE_MS_MAX, Resent, account_difference, transfer_difference};
use farthing_proto::v1::Comparison;

use super::context::Context;
use crate::storage::{Error, Lead, Reader};

/// For each item of a section, how it compares; empty when nothing was resent. `follows` says that the section follows another,
/// in which its first chain may have begun.
pub(super) fn compare(
    context: &Context,
    kind: SectionKind,
    items: &[u8],
    results: &[ItemResult],
    follows: bool,
) -> Vec<Resent> {
    let compared = match kind {
        SectionKind::Accounts => section::<Account>(context, items, results, follows),
        SectionKind::Transfers => section::<Transfer>(context, items, results, follows),
        _ => Ok(Vec::new()),
    };
    // The request was applied, so its statuses must reach the client even when this read fails.
    compared.unwrap_or_else(|error| {
        context.storage().note_damage(&error);
        tracing::warn!(%error, "cannot compare a resent chain");
        Vec::new()
    })
}

trait Item: Sized {
    const EXISTS: u32;
    fn read(bytes: &[u8; 128]) -> Self;
    fn is_linked(&self) -> bool;
    /// The timestamp of an imported item.
    fn own_timestamp(&self) -> Option<u64>;
    /// The timestamp of the identical stored item, or the difference.
    fn stored(&self, reader: &Reader) -> Result<Result<u64, Comparison>, Error>;
}

impl Item for Account {
    const EXISTS: u32 = CreateAccountStatus::Exists as u32;

    fn read(bytes: &[u8; 128]) -> Self {
        Self::from_bytes(bytes)
    }

    fn is_linked(&self) -> bool {
        self.flags.contains(AccountFlags::LINKED)
    }

    fn own_timestamp(&self) -> Option<u64> {
        self.flags
            .contains(AccountFlags::IMPORTED)
            .then_some(self.timestamp)
    }

    fn stored(&self, reader: &Reader) -> Result<Result<u64, Comparison>, Error> {
        Ok(match reader.account(self.id)? {
            Some(stored) => account_difference(self, &stored).map_or(Ok(stored.timestamp), Err),
            None => Err(Comparison::DifferentId),
        })
    }
}

impl Item for Transfer {
    const EXISTS: u32 = CreateTransferStatus::Exists as u32;

    fn read(bytes: &[u8; 128]) -> Self {
        Self::from_bytes(bytes)
    }

    fn is_linked(&self) -> bool {
        self.flags.contains(TransferFlags::LINKED)
    }

    fn own_timestamp(&self) -> Option<u64> {
        self.flags
            .contains(TransferFlags::IMPORTED)
            .then_some(self.timestamp)
    }

    fn stored(&self, reader: &Reader) -> Result<Result<u64, Comparison>, Error> {
        let Some(Lead::Transfer(row)) = reader.transfer(self.id)? else {
            return Ok(Err(Comparison::DifferentId));
        };
        let stored = row.transfer;
        let hold = if stored.flags.resolves_pending() {
            reader.pending(stored.pending_id)?
        } else {
            None
        };
        let hold = hold.map(|it| it.transfer).unwrap_or_default();
        Ok(transfer_difference(self, &stored, &hold).map_or(Ok(stored.timestamp), Err))
    }
}

fn section<T: Item>(
    context: &Context,
    bytes: &[u8],
    results: &[ItemResult],
    follows: bool,
) -> Result<Vec<Resent>, Error> {
    let exists = |result: &ItemResult| result.status == T::EXISTS;
    if !results.iter().any(exists) {
        return Ok(Vec::new());
    }
    let items: Vec<T> = bytes.as_chunks().0.iter().map(T::read).collect();
    let now = u128::from(context.consensus().estimated_time_ns());
    let applied = |item: &T, timestamp: u64| {
        let age_ms = now.saturating_sub(timestamp.into()) / 1_000_000;
        Resent {
            comparison: Comparison::AlreadyApplied,
            age_ms: item
                .own_timestamp()
                .map_or(age_ms.min(AGE_MS_MAX.into()) as u32, |_| 0),
        }
    };
    tokio::task::block_in_place(|| {
        let reader = context.storage().reader()?;
        let mut all = Vec::with_capacity(items.len());
        for chain in items.split_inclusive(|item| !item.is_linked()) {
            let results = &results[all.len()..all.len() + chain.len()];
            let is_partial = (follows && all.is_empty()) || chain.last().is_some_and(T::is_linked);
            if is_partial || !results.iter().any(exists) {
                all.extend(chain.iter().map(|_| Resent::default()));
                continue;
            }
            // For a single item the ledger has done the comparison.
            let differences = if chain.len() == 1 {
                Vec::new()
            } else {
                differences(&reader, chain)?
            };
            if differences.iter().all(Option::is_none) {
                all.extend(chain.iter().map(|item| applied(item, results[0].timestamp)));
            } else {
                all.extend(differences.into_iter().map(|difference| Resent {
                    comparison: difference.unwrap_or(Comparison::ChainDiffers),
                    age_ms: 0,
                }));
            }
        }
        Ok(all)
    })
}

fn differences<T: Item>(reader: &Reader, chain: &[T]) -> Result<Vec<Option<Comparison>>, Error> {
    let mut previous: Option<u64> = None;
    let mut differences = Vec::with_capacity(chain.len());
    for item in chain {
        let stored = item.stored(reader)?;
        // The items of one chain have consecutive timestamps, unless they brought their own.
        let expected = item.own_timestamp().or(previous.map(|it| it + 1));
        previous = stored.ok();
        differences.push(match stored {
            Ok(timestamp) if expected.is_some_and(|it| it != timestamp) => {
                Some(Comparison::DifferentTimestamp)
            }
            stored => stored.err(),
        });
    }
    Ok(differences)
}
