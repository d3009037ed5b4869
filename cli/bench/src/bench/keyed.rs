//! The keyed mix: each transfer is a transaction with accounts by name, its own idempotency key and 100 bytes of metadata.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Instant;

use farthing_client::billing::{
    CreditGrant, LegKind, Money, Period, SpendingLimit, WalletChange, wire,
};
use farthing_client::convert::id::format_optional_id;
use farthing_client::{
    Account, AccountId, Client, CreateTransferStatus, Error, Transfer, TransferFlags, format_id,
};

use super::accounts::Accounts;
use super::options::BATCH_ITEMS_MAX;
use super::tally::Answer;

/// A transaction and its leg each count as an item of the request.
pub(super) const BATCH_MAX: u64 = BATCH_ITEMS_MAX / 2;
/// The amount of each grant and limit in the prepaid mix. No run reaches it.
pub(super) const GRANT: u128 = 1 << 48;
/// The metadata value that all transactions share.
const PRODUCT: &str = "metered-api/standard-plan/europe-west/monthly-billed";

/// The name prefixes of even and odd ids. A grant cannot name a prefix of its own wallet, so each group pays the other.
const GROUPS: [&str; 2] = ["bench:0:", "bench:1:"];

const fn group(id: AccountId) -> usize {
    (id.0 & 1) as usize
}

/// The low half of an id is enough to tell runs and accounts apart.
fn name(id: AccountId) -> String {
    let mut name = String::with_capacity(24);
    name.push_str(GROUPS[group(id)]);
    name.extend(
        (0..16)
            .rev()
            .filter_map(|digit| char::from_digit((id.0 >> (4 * digit)) as u32 & 15, 16)),
    );
    name
}

/// Gives accounts their names. It is safe to repeat.
pub(super) async fn name_accounts(client: &Client, accounts: Vec<Account>) -> Result<(), Error> {
    for batch in accounts.chunks(1_000) {
        let updates = batch.iter().map(|account| wire::AccountUpdate {
            key: name(account.id),
            account: format_id(account.id.0),
            name: Some(name(account.id)),
            ..Default::default()
        });
        for result in client.billing().update_accounts(updates.collect()).await? {
            result?;
        }
    }
    Ok(())
}

/// Gives each wallet two grants and two limits. It is safe to repeat.
pub(super) async fn equip_wallets(
    client: &Client,
    accounts: Accounts,
    indexes: Range<u64>,
) -> Result<(), Error> {
    let amount: Money = GRANT.to_string().parse()?;
    let changes = indexes.flat_map(|index| {
        let wallet = name(accounts.id(index));
        let grant = |days: u32| {
            let terms = CreditGrant::new(name(accounts.funding()), amount.clone())
                .payee(GROUPS[1 - group(accounts.id(index))])
                .expires_in_s(days * 86_400);
            WalletChange::grant(format!("{wallet}:{days}"), &wallet, terms)
        };
        let limit = |period: Period| {
            WalletChange::set_limit(
                format!("{wallet}:{}", period.name()),
                &wallet,
                amount.clone(),
                SpendingLimit::per(period),
            )
        };
        [
            grant(30),
            grant(60),
            limit(Period::Day),
            limit(Period::Month),
        ]
    });
    let changes: Vec<_> = changes.collect();
    for batch in changes.chunks(1_000) {
        for result in client.billing().change_wallets(batch.to_vec()).await? {
            result?;
        }
    }
    Ok(())
}

fn transaction(transfer: &Transfer) -> wire::Transaction {
    let key = format_id(transfer.id.0);
    let kind = if transfer.flags.contains(TransferFlags::PENDING) {
        LegKind::Hold
    } else {
        LegKind::Transfer
    };
    wire::Transaction {
        metadata: BTreeMap::from([
            ("order".to_owned(), key.clone()),
            ("product".to_owned(), PRODUCT.to_owned()),
        ]),
        key,

        legs: vec![wire::Leg {
            kind: kind.into(),
            debit_account: name(transfer.debit_account_id),
            credit_account: name(transfer.credit_account_id),
            amount: Some(transfer.amount.to_string()),
            code: transfer.code.into(),
            ledger: transfer.ledger,
            user_data_128: format_optional_id(transfer.user_data_128),
            user_data_64: transfer.user_data_64,
            user_data_32: transfer.user_data_32,
            ..wire::Leg::default()
        }],
        ..wire::Transaction::default()
    }
}

/// One attempt. Keys derive from the transfer ids, so it is safe to repeat.
pub(super) async fn send(
    client: &Client,
    transfers: &[Transfer],
    due: Instant,
) -> Result<Answer, Error> {
    let billing = client.billing();
    let results = if let [single] = transfers {
        vec![billing.transact(transaction(single)).await]
    } else {
        let batch: Vec<wire::Transaction> = transfers.iter().map(transaction).collect();
        billing.create_transactions(batch).await?
    };
    let mut answer = Answer {
        transfers: transfers.len() as u64,
        amount: 0,
        refused: BTreeMap::new(),
        latency: due.elapsed(),
    };
    for (transfer, result) in transfers.iter().zip(results) {
        match result {
            Ok(_) => answer.amount += transfer.amount,
            Err(Error::Declined { status, .. }) => {
                *answer.refused.entry(decline_name(&status)).or_default() += 1;
            }
            Err(error) => return Err(error),
        }
    }
    Ok(answer)
}

/// The name under which the report counts a decline.
pub(super) fn decline_name(status: &str) -> &'static str {
    let mut names = CreateTransferStatus::all()
        .iter()
        .map(|it| it.name())
        .chain(["key_conflict"]);
    names.find(|name| *name == status).unwrap_or("declined")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_metadata_has_100_bytes() {
        let metadata = transaction(&Transfer::default()).metadata;
        let bytes: usize = metadata
            .iter()
            .map(|(key, value)| key.len() + value.len())
            .sum();
        assert_eq!(bytes, 100);
    }
}
