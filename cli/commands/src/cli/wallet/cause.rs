//! Says why a debit was declined.

use farthing_client::Client;
use farthing_client::billing::{DeclineCause, TransactionResult};
use farthing_client::edge::Terms;
use farthing_ledger::{CreateTransferStatus, Transfer, amount};
use farthing_views::{Format as _, Plain};

use super::time_text;
use crate::cli::items::scales;
use crate::failure::Failure;
use crate::output::{scaled, uuid};

pub(in crate::cli) fn text(cause: &DeclineCause) -> String {
    let DeclineCause::Limit(limit) = cause else {
        return cause.to_string();
    };
    let owner = match limit.spender.as_str() {
        "" => "the account",
        spender => spender,
    };
    format!(
        "{} remained of {owner}'s limit of {} per {}; resets: {}",
        limit.remaining,
        limit.amount,
        limit.period,
        time_text(Plain::unless_never(limit.resets_at))
    )
}

pub(in crate::cli) fn add(failure: Failure, cause: Option<String>) -> Failure {
    cause.into_iter().fold(failure, Failure::because)
}

/// What a status means. Its name can mislead: a frozen account is "already closed".
pub(in crate::cli) fn meaning(status: &str) -> Option<String> {
    let [entry] = &crate::explain::find(status, None)[..] else {
        return None;
    };
    let (first, rest) = entry.meaning.trim_end_matches('.').split_at_checked(1)?;
    Some(first.to_lowercase() + rest)
}

/// `first_amount` is that of the first leg, if known.
pub(in crate::cli) fn of_transaction(
    result: &TransactionResult,
    first_amount: Option<&str>,
) -> Option<String> {
    let cause = DeclineCause::of(result, first_amount)?;
    let is_funds = matches!(
        cause,
        DeclineCause::InsufficientFunds | DeclineCause::UnusableCredit
    );
    let Some(balance) = result.balances.first().filter(|_| is_funds) else {
        return Some(text(&cause));
    };
    let account = match balance.name.as_str() {
        "" => &balance.account_id,
        name => name,
    };
    Some(format!(
        "the balance of {account} was {}, with {} held; {cause}",
        balance.balance, balance.held
    ))
}

/// For a chain of plain transfers, up to the one that got `status`.
pub(in crate::cli) async fn of_transfers(
    client: &Client,
    chain: &[Transfer],
    status: CreateTransferStatus,
) -> Option<String> {
    let declined = chain
        .last()
        .filter(|_| status == CreateTransferStatus::ExceedsCredits)?;
    let account = declined.debit_account_id;
    let frees_funds =
        |link: &Transfer| link.credit_account_id == account || link.flags.resolves_pending();
    if chain.iter().any(frees_funds) {
        return Some(text(&DeclineCause::Unknown));
    }
    let debits = chain.iter().filter(|link| link.debit_account_id == account);
    let units = debits.map(|link| link.amount).fold(0, u128::saturating_add);
    let total = scaled(&units.to_string(), scale(client, declined.ledger).await?);
    Some(text(
        &client
            .billing()
            .explain_debit(&uuid(account.0), &total)
            .await,
    ))
}

/// Why an edge reserved nothing, or less than its minimum. `reserved` is decimal text.
pub(in crate::cli) async fn of_allowance(
    client: &Client,
    terms: &Terms,
    reserved: &str,
) -> Option<String> {
    let scale = scale(client, terms.ledger).await?;
    let missing = terms
        .amount_min
        .max(1)
        .saturating_sub(amount::parse(reserved, scale).ok()?);
    if missing == 0 {
        return None;
    }
    let (billing, account) = (client.billing(), uuid(terms.account));
    if let Ok(Some(wallet)) = billing.wallet(&account).await
        && wallet.limits.iter().any(|limit| !limit.spender.is_empty())
    {
        return Some("the account has spender limits, which an edge cannot enforce".to_owned());
    }
    Some(text(
        &billing
            .explain_debit(&account, &scaled(&missing.to_string(), scale))
            .await,
    ))
}

async fn scale(client: &Client, ledger: u32) -> Option<u8> {
    scales(client, std::iter::once(ledger))
        .await
        .ok()?
        .remove(&ledger)
}
