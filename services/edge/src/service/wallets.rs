//! Reads what a turn has reserved, and the grants and budgets of its wallet.

use farthing_client::billing::WalletView;
use farthing_client::{AccountId, Error, TransferId, format_id, parse_id};
use farthing_proto::convert::amount::parse_amount;

use super::Shared;
use crate::funds::{Grant, Wallet};

#[derive(Default)]
pub(super) struct Seen {
    pub(super) amount: u128,
    /// The part of each grant in it.
    pub(super) grants: Vec<(u128, u128)>,
    pub(super) wallet: Wallet,
}

pub(super) async fn read(
    shared: &Shared,
    account: AccountId,
    reservation: TransferId,
) -> Result<Seen, Error> {
    let (billing, account) = (shared.client.billing(), format_id(account.0));
    let (ids, id) = ([reservation], format_id(reservation.0));
    let (found, view) = tokio::try_join!(
        shared.client.lookup_retained(&ids),
        billing.wallet(&account)
    )?;
    let mut seen = Seen {
        wallet: wallet(view, shared.clock.now().unix_ns),
        ..Seen::default()
    };
    // An archived reservation has ended.
    let Some(transfer) = found.first().copied().flatten() else {
        return Ok(seen);
    };
    seen.amount = transfer.amount;
    if shared
        .engine()
        .may_reserve_credit(transfer.debit_account_id, transfer.ledger)
    {
        let view = billing.transfer(&id).await?.unwrap_or_default();
        for part in view.draw.unwrap_or_default().grants {
            let amount = parse_amount(&part.amount, view.scale as u8).unwrap_or(transfer.amount);
            seen.grants
                .push((parse_id(&part.grant_id).unwrap_or(0), amount));
        }
    }
    Ok(seen)
}

/// A wallet that the edge may not read could have any budget.
fn wallet(view: Option<WalletView>, unix_ns: u64) -> Wallet {
    let is_partial = view.as_ref().is_none_or(|it| !it.next_spender.is_empty());
    let view = view.unwrap_or_default();
    // Every amount in it has all the decimals of its ledger.
    let units = |amount: &str| amount.replace('.', "").parse().unwrap_or(0_u128);
    let own = view.limits.iter().filter(|limit| limit.spender.is_empty());
    let over = own.map(|limit| units(&limit.spent).saturating_sub(units(&limit.amount)));
    let over_limit = over.max().unwrap_or(0);
    let usable = view.grants.into_iter().filter(|grant| {
        let is_spent = units(&grant.remaining) == 0 && units(&grant.held) == 0;
        !is_spent && !grant.payees.is_empty() && grant.starts_at <= unix_ns
    });
    let grants = usable.filter_map(|grant| {
        Some(Grant {
            id: parse_id(&grant.id).ok()?,
            payees: grant.payees,
            expires_at: Some(grant.expires_at)
                .filter(|at| *at > 0)
                .unwrap_or(u64::MAX),
        })
    });
    let mut limited = Vec::from_iter(view.limits.into_iter().map(|limit| limit.spender));
    limited.retain(|spender| !spender.is_empty());
    limited.dedup();
    Wallet {
        grants: grants.collect(),
        limited,
        is_partial,
        over_limit,
        debt: view.cash.strip_prefix('-').map_or(0, units),
    }
}
