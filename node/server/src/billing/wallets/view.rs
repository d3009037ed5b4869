//! The messages that show wallets.

use farthing_ledger::AccountId;
use farthing_ledger::billing::wallet::{Exceeded, Grant, Limit, NEVER, Payee, spender_of};
use farthing_proto::convert::amount::format_difference;
use farthing_proto::convert::id::format_id;
use farthing_proto::v1;

use super::super::{Failure, Views};
use super::terms::bound_spender;
use crate::storage::Error;

const PAGE_SPENDERS: usize = 200;

/// `plus - minus` with all the decimals of the ledger, because these messages have no scale.
pub(in crate::billing) fn difference(plus: u128, minus: u128, scale: u8) -> String {
    let mut text = format_difference(plus, minus, scale);
    let decimals = text.split_once('.').map(|(_, decimals)| decimals.len());
    text.extend((decimals.is_none() && scale > 0).then_some('.'));
    text.extend((decimals.unwrap_or(0)..scale.into()).map(|_| '0'));
    text
}

pub(in crate::billing) fn fixed(amount: u128, scale: u8) -> String {
    difference(amount, 0, scale)
}

fn or_zero(time: u64) -> u64 {
    if time == NEVER { 0 } else { time }
}

fn limit(spender: &str, limit: &Limit, scale: u8) -> v1::SpendingLimit {
    v1::SpendingLimit {
        spender: spender.to_owned(),
        period: limit.period.name().to_owned(),
        amount: fixed(limit.amount, scale),
        spent: fixed(limit.spent, scale),
        remaining: fixed(limit.remaining(), scale),
        resets_at: or_zero(limit.resets_at),
        thresholds: limit
            .thresholds
            .unwrap_or_default()
            .percents
            .each()
            .map(u32::from)
            .collect(),
    }
}

/// The limit that declined a debit of this account, if the caller may see it.
pub(in crate::billing) fn exceeded(
    views: &mut Views<'_>,
    ledger: u32,
    account: AccountId,
    exceeded: Option<&Exceeded>,
) -> Result<Option<v1::SpendingLimit>, Error> {
    let scale = views.scale(ledger)?;
    let is_visible = |exceeded: &&Exceeded| {
        let principal = &views.call.principal;
        views.sees(ledger, account)
            || (!principal.is_empty() && *principal == exceeded.spender)
            || spender_of(principal) == Some(&exceeded.spender)
    };
    Ok(exceeded
        .filter(is_visible)
        .map(|exceeded| limit(&exceeded.spender, &exceeded.limit, scale)))
}

fn grant(views: &Views<'_>, grant: &Grant, scale: u8) -> Result<v1::CreditGrant, Error> {
    Ok(v1::CreditGrant {
        id: format_id(grant.id),
        amount: fixed(grant.amount, scale),
        remaining: fixed(grant.remaining, scale),
        held: fixed(grant.held, scale),
        expires_at: or_zero(grant.expires_at),
        starts_at: grant.starts_at,
        priority: grant.priority.into(),
        payee_id: grant
            .payee
            .filter(|_| !grant.has_listed_payees())
            .map(format_id)
            .unwrap_or_default(),
        payees: Vec::from_iter(
            views
                .reader
                .payees(grant)?
                .into_iter()
                .map(|payee| match payee {
                    Payee::Account(id) => format_id(id.0),
                    Payee::Prefix(prefix) => prefix,
                }),
        ),
        remainder_to_id: views
            .reader
            .remainder_account(grant.id)?
            .map(|id| format_id(id.0))
            .unwrap_or_default(),
    })
}

pub(super) fn get(
    views: &mut Views<'_>,
    request: &v1::GetWalletRequest,
) -> Result<v1::GetWalletReply, Failure> {
    views.call.access.pay(1)?;
    let (reader, from) = (
        views.reader,
        bound_spender("from_spender", &request.from_spender)?,
    );
    let applied_index = reader.applied_index();
    let Some(account) = views.find_visible("account", &request.account)? else {
        return Ok(v1::GetWalletReply {
            wallet: None,
            applied_index,
        });
    };
    let (wallet, scale, now) = (
        reader.wallet(&account)?,
        views.scale(account.ledger)?,
        views.now(),
    );
    let spenders = match wallet.spender_count {
        0 => Vec::new(),
        _ => reader.spenders(account.id, from, PAGE_SPENDERS + 1)?,
    };
    views.call.access.charge(spenders.len());
    let own = from.is_empty().then_some(("", &wallet.limits));
    let others = spenders
        .iter()
        .take(PAGE_SPENDERS)
        .map(|(label, row)| (label.as_str(), &row.limits));
    let view = v1::WalletView {
        account_id: format_id(account.id.0),
        name: views.name(account.ledger, account.id)?,
        currency: views.currency(account.ledger)?,
        cash: difference(account.credits_posted, wallet.committed(&account), scale),
        credit: fixed(wallet.credit(now), scale),
        grants: wallet
            .grants
            .iter()
            .filter(|each| now < each.expires_at)
            .map(|each| grant(views, each, scale))
            .collect::<Result<_, _>>()?,
        limits: own
            .into_iter()
            .chain(others)
            .flat_map(|(label, limits)| {
                limits
                    .iter()
                    .map(move |each| limit(label, &each.at(now), scale))
            })
            .collect(),
        next_spender: spenders
            .get(PAGE_SPENDERS)
            .map(|(label, _)| label.clone())
            .unwrap_or_default(),
        alert: wallet.alert.map(|alert| v1::LowBalanceAlert {
            below: fixed(alert.threshold, scale),
            rearm_at: fixed(alert.rearm_at, scale),
            is_low: alert.is_low,
        }),
    };
    Ok(v1::GetWalletReply {
        wallet: Some(view),
        applied_index,
    })
}
