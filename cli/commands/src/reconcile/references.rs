//! Reads the keys and metadata of the transfers that are reconciled.

use std::collections::BTreeSet;

use farthing_client::billing::{LegKind, TransferView};
use farthing_client::{Client, format_id};
use farthing_reconcile::{LedgerEntry, References};

use crate::connect::failure;
use crate::failure::{Code, Failure};

const LOOKUP_MAX: usize = 1_000;

/// Returns the references, and a note for each metadata key that no transfer has. Fails if no transfer has any of them.
pub(crate) async fn read(
    client: &Client,
    transfers: &[LedgerEntry],
    with_keys: bool,
    metadata_keys: &[String],
) -> Result<(References, Vec<String>), Failure> {
    let mut references = References::new();
    let mut unused: BTreeSet<_> = metadata_keys.iter().collect();
    if !with_keys && unused.is_empty() {
        return Ok((references, Vec::new()));
    }
    for chunk in transfers.chunks(LOOKUP_MAX) {
        let mut found = views(
            client,
            chunk.iter().map(|entry| (entry.id, format_id(entry.id))),
        )
        .await?;
        // A statement may name a capture by the key or metadata of its hold.
        let captures = found
            .iter()
            .filter(|(_, view)| view.kind() == LegKind::Capture);
        let holds: Vec<_> = captures
            .map(|(id, view)| (*id, view.original_id.clone()))
            .collect();
        found.extend(views(client, holds).await?);
        for (id, view) in found {
            if with_keys {
                references.add_key(id, &view.key);
                // An imported row has its reference in place of a key.
                if let (Some(false), Some(reference)) =
                    (view.has_key, view.metadata.get("reference"))
                    && !metadata_keys.iter().any(|key| key == "reference")
                {
                    references.add_metadata(id, reference);
                }
                if view.has_key() && view.key.is_empty() {
                    references.hide_key(id);
                }
            }
            for key in metadata_keys {
                if let Some(value) = view.metadata.get(key) {
                    references.add_metadata(id, value);
                    unused.remove(key);
                }
            }
        }
    }
    // With a misspelled key, entries would match by amount and time although their references differ.
    if let Some(key) = metadata_keys.first()
        && !transfers.is_empty()
        && metadata_keys.iter().all(|key| unused.contains(key))
    {
        let what = format!("no transfer of the period has the metadata key {key:?}");
        return Err(
            Failure::new(Code::Usage, what).advise("correct --match-metadata, or leave it out")
        );
    }
    let note =
        |key| format!("no transfer of the period has the metadata key {key:?} (--match-metadata)");
    Ok((references, unused.into_iter().map(note).collect()))
}

/// Looks up transfers, each on behalf of a reconciled one.
async fn views(
    client: &Client,
    wanted: impl IntoIterator<Item = (u128, String)>,
) -> Result<Vec<(u128, TransferView)>, Failure> {
    let (owners, ids): (Vec<_>, Vec<_>) = wanted.into_iter().unzip();
    if ids.is_empty() {
        return Ok(Vec::new());
    }
    let views = client.billing().transfers(&ids).await.map_err(failure)?;
    Ok(owners
        .into_iter()
        .zip(views)
        .filter_map(|(owner, view)| Some((owner, view?)))
        .collect())
}
