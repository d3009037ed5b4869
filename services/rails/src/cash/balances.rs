//! Bank accounts as commands and the HTTP API show them.

use farthing_client::{AccountId, Client, format_id};
use serde::Serialize;

use super::bank_accounts::{self, BankAccount};
use crate::adapter::Now;
use crate::files::Error;
use crate::order::Currency;
use crate::workflow::books::rail_account;
use crate::workflow::units_per_minor;

const ACCOUNTS_PER_LOOKUP: usize = 1_000;

/// The ledger account that holds a bank account's cash.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct CashAccount {
    /// Its id.
    pub id: AccountId,
    /// Its ledger.
    pub ledger: u32,
    /// The ledger's currency.
    pub currency: Currency,
}

/// A bank account's [`Position`](bank_accounts::Position) on one ledger. Amounts are signed decimals.
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
pub struct Balance {
    /// The ledger.
    pub ledger: u32,
    /// Its currency.
    pub currency: Currency,
    /// The id of the [`CashAccount`].
    pub account_id: String,
    /// What the ledger says is there.
    pub balance: String,
    /// Held for orders and conversions.
    pub reserved: String,
    /// Our own money on its way there.
    pub arriving: String,
    /// What the bank's reports support; `None` for an account without statements.
    pub confirmed: Option<String>,
}

/// The cash accounts of a bank account, by its name or a rail's. An unknown name has none.
///
/// # Errors
/// When a call fails.
pub async fn cash_accounts(client: &Client, name: &str) -> Result<Vec<CashAccount>, Error> {
    let name = bank_accounts::resolve(client, name).await?;
    let possible: Vec<_> = client
        .ledgers()
        .await?
        .iter()
        .filter_map(|ledger| {
            let currency = ledger.currency()?.parse().ok()?;
            units_per_minor(currency, ledger.scale)?;
            Some(CashAccount {
                id: rail_account(&name, ledger.ledger),
                ledger: ledger.ledger,
                currency,
            })
        })
        .collect();
    let mut existing = Vec::new();
    for accounts in possible.chunks(ACCOUNTS_PER_LOOKUP) {
        let ids: Vec<_> = accounts.iter().map(|account| account.id).collect();
        let found = accounts.iter().zip(client.lookup_accounts(&ids).await?);
        existing.extend(found.filter_map(|(account, found)| found.and(Some(*account))));
    }
    Ok(existing)
}

/// The balance on each ledger where the bank account has a cash account.
///
/// # Errors
/// When a call fails.
pub async fn of(client: &Client, account: &BankAccount, now: Now) -> Result<Vec<Balance>, Error> {
    let mut balances = Vec::new();
    for CashAccount {
        id,
        ledger,
        currency,
    } in cash_accounts(client, &account.name).await?
    {
        let position = bank_accounts::position(client, &account.name, ledger, now).await?;
        let text = |minor| decimal(minor, currency.digits().into());
        balances.push(Balance {
            ledger,
            currency,
            account_id: format_id(id.0),
            balance: text(position.balance),
            reserved: text(position.reserved),
            arriving: text(position.arriving),
            confirmed: position.confirmed.map(text),
        });
    }
    Ok(balances)
}

fn decimal(minor: i128, digits: usize) -> String {
    let mut text = format!(
        "{minor:0width$}",
        width = digits + 1 + usize::from(minor < 0)
    );
    if digits > 0 {
        text.insert(text.len() - digits, '.');
    }
    text
}

#[cfg(test)]
mod tests {
    #[test]
    fn amounts_keep_their_sign_and_decimals() {
        for (minor, digits, text) in [
            (-5, 2, "-0.05"),
            (0, 2, "0.00"),
            (1_500, 0, "1500"),
            (-1_500, 3, "-1.500"),
        ] {
            assert_eq!(super::decimal(minor, digits), text);
        }
    }
}
