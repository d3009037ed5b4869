//! What the edge writes to the ledger so that a caller who falls back to it neither pays twice nor exceeds a cap.

use std::collections::HashSet;

use farthing_client::archives::Stored;
use farthing_client::edge::{ALLOWANCE_NAMESPACE, AllowanceId, caps_key};
use farthing_client::{
    AccountId, CreateTransferStatus, ITEMS_MAX, RecordFlags, RecordItem, Transfer, VERSION_ABSENT,
    ids,
};
use farthing_ledger::edge::Directive;

use super::{Shared, turns};
use crate::claims::Taken;
use crate::error::Error;
use crate::finish::ARCHIVED_ID;
use crate::turn::Items;

/// Claims the ids of a netted turn.
pub(super) async fn claim(shared: &Shared, id: AllowanceId, items: &Items) -> Result<Taken, Error> {
    let claims = shared.engine().claims(id, AccountId(ids::new()));
    let (mut found, mut archived) = (Vec::new(), HashSet::new());
    // One item is left for a directive.
    for claims in claims.chunks(ITEMS_MAX - 1) {
        let mut taken = Vec::new();
        for (claim, status) in claims.iter().zip(send_claims(shared, claims).await?) {
            if status == ARCHIVED_ID {
                archived.insert(claim.id);
            } else if status.is_of_another() {
                taken.push(claim.id);
            }
        }
        found.extend(
            shared
                .client
                .lookup_transfers(&taken)
                .await?
                .into_iter()
                .flatten(),
        );
    }
    let Some(first) = items
        .transfers
        .first()
        .filter(|_| !found.is_empty() || !archived.is_empty())
    else {
        return Ok(Taken::default());
    };
    // A release without claims may have applied this turn before it stopped. Abandoning it would settle everything again.
    if shared.client.lookup_stored(&[first.id]).await? != [Stored::Missing] {
        return Ok(Taken::default());
    }
    let engine = shared.engine();
    Ok(Taken {
        paid: engine.paid_elsewhere(id, &found),
        archived: engine.not_suspended(id, &archived),
    })
}

async fn send_claims(
    shared: &Shared,
    claims: &[Transfer],
) -> Result<Vec<CreateTransferStatus>, Error> {
    match shared.client.create_transfers(claims.to_vec()).await {
        // A settlement gets a status for each archived id.
        Err(error) if error.is_archived() => {
            let settlement = Directive::Settlement {
                floor: 0,
                needed: 0,
            };
            Ok(turns::submit(shared, &[settlement], &[], claims).await?.1)
        }
        outcomes => Ok(outcomes?.iter().map(|outcome| outcome.status).collect()),
    }
}

/// Adds the allowance to its account's list of capped allowances, or removes it. `force` reads the list even if it seems current.
pub(super) async fn list_caps(shared: &Shared, id: AllowanceId, force: bool) -> Result<(), Error> {
    let wanted = || {
        let engine = shared.engine();
        let allowance = engine.get(id).filter(|it| !it.saved.is_superseded)?;
        Some((
            caps_key(AccountId(allowance.saved.terms.account))?,
            allowance.is_capped(),
            allowance.saved.is_listed,
        ))
    };
    let Some((key, is_capped, _)) =
        wanted().filter(|(_, is_capped, is_listed)| force || is_capped != is_listed)
    else {
        return Ok(());
    };
    let own = id.0.to_le_bytes();
    for _ in 0..8 {
        let found = shared.client.lookup_records(&[key]).await?.pop().flatten();
        let mut listed: Vec<[u8; 16]> = found
            .as_ref()
            .map_or(Vec::new(), |it| it.value.as_chunks().0.to_vec());
        if listed.contains(&own) == is_capped {
            if let Some(allowance) = shared.engine().get_mut(id) {
                allowance.saved.is_listed = is_capped;
            }
            return Ok(());
        }
        listed.retain(|it| *it != own);
        listed.extend(is_capped.then_some(own));
        let item = RecordItem {
            operation_id: ids::new(),
            expected_version: found.map_or(VERSION_ABSENT, |it| it.version),
            namespace: ALLOWANCE_NAMESPACE,
            flags: RecordFlags::default(),
            reserved: 0,
            key: key.key(),
            value: listed.as_flattened(),
        };
        // The next round sees whether it won.
        shared.client.write_records(&[item]).await?;
    }
    Err(Error::Busy(
        "cannot record the caps in the ledger; an account has at most 256 capped allowances",
    ))
}
