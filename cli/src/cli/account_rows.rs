//! Accounts as they are shown.

use std::collections::BTreeMap;

use farthing_client::billing::AccountView;
use farthing_client::{Client, convert};
use farthing_ledger::{Account, AccountFlags};
use serde::Serialize;

use super::items::{Freshness, scales_at};
use super::views::{LOOKUP_MAX, metadata_text, padded, unreadable};
use crate::connect::failure;
use crate::failure::Failure;
use crate::output::{self, Align, Report, Table, uuid};

/// An account, its balances in the ledger's unit.
#[derive(Debug, Serialize)]
pub(super) struct AccountRow {
    id: String,
    ledger: u32,
    code: u16,
    flags: Vec<&'static str>,
    debits_posted: String,
    credits_posted: String,
    debits_pending: String,
    credits_pending: String,
    user_data_128: String,
    user_data_64: u64,
    user_data_32: u32,
    timestamp: u64,
    #[serde(flatten)]
    details: Option<Details>,
}

/// What the billing calls add to an account.
#[derive(Debug, Default, Serialize)]
struct Details {
    name: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    label: String,
    balance: String,
    available: String,
    overdraft_limit: Option<String>,
    description: String,
    metadata: BTreeMap<String, String>,
    version: u64,
    state: String,
    #[serde(skip)]
    currency: String,
}

/// CSV's headings of an account's totals, and those for people.
pub(super) const TOTALS: [(&str, &str); 4] = [
    ("debits posted", "debits"),
    ("credits posted", "credits"),
    ("debits pending", "held"),
    ("credits pending", "incoming holds"),
];

const FLAG_NAMES: [(AccountFlags, &str); 6] = [
    (AccountFlags::LINKED, "linked"),
    (
        AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS,
        "debits_must_not_exceed_credits",
    ),
    (
        AccountFlags::CREDITS_MUST_NOT_EXCEED_DEBITS,
        "credits_must_not_exceed_debits",
    ),
    (AccountFlags::HISTORY, "history"),
    (AccountFlags::IMPORTED, "imported"),
    (AccountFlags::CLOSED, "closed"),
];

impl AccountRow {
    fn from_view(view: AccountView) -> Result<Self, Failure> {
        let scale = view.scale;
        let account =
            convert::account::stored_from_wire(&view.account.unwrap_or_default(), scale as u8);
        Ok(Self {
            details: Some(Details {
                name: view.name,
                label: view.label,
                balance: padded(&view.balance, scale),
                available: padded(&view.available, scale),
                overdraft_limit: view.overdraft_limit.map(|limit| padded(&limit, scale)),
                description: view.description,
                metadata: view.metadata,
                version: view.version,
                state: view.state,
                currency: view.currency,
            }),
            ..Self::of(&account.map_err(unreadable)?, scale as u8)
        })
    }

    fn new(account: &Account, scales: &BTreeMap<u32, u8>) -> Self {
        Self::of(account, scales.get(&account.ledger).copied().unwrap_or(0))
    }

    /// Of a ledger with so many decimals.
    pub(super) fn of(account: &Account, scale: u8) -> Self {
        let text = |amount: u128| output::scaled(&amount.to_string(), scale);
        Self {
            id: uuid(account.id.0),
            ledger: account.ledger,
            code: account.code,
            flags: FLAG_NAMES
                .iter()
                .filter(|(flag, _)| account.flags.contains(*flag))
                .map(|(_, name)| *name)
                .collect(),
            debits_posted: text(account.debits_posted),
            credits_posted: text(account.credits_posted),
            debits_pending: text(account.debits_pending),
            credits_pending: text(account.credits_pending),
            user_data_128: uuid(account.user_data_128),
            user_data_64: account.user_data_64,
            user_data_32: account.user_data_32,
            timestamp: account.timestamp,
            details: None,
        }
    }
}

#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(super) struct Accounts(Vec<AccountRow>);

impl Accounts {
    /// Looks up the details of each account, if the node has the billing calls.
    pub(super) async fn describe(
        client: &Client,
        accounts: &[Account],
        freshness: Freshness,
    ) -> Result<Self, Failure> {
        let scales = scales_at(client, accounts.iter().map(|it| it.ledger), freshness).await?;
        let billing = freshness.billing(client);
        let mut rows = Vec::with_capacity(accounts.len());
        for part in accounts.chunks(LOOKUP_MAX) {
            let ids: Vec<String> = part.iter().map(|it| uuid(it.id.0)).collect();
            let views = billing.accounts(&ids).await.map_err(failure)?;
            for (account, view) in part.iter().zip(views) {
                rows.push(match view {
                    Some(view) => AccountRow::from_view(view)?,
                    None => AccountRow::new(account, &scales),
                });
            }
        }
        Ok(Self(rows))
    }

    pub(super) fn from_views(
        views: impl IntoIterator<Item = AccountView>,
    ) -> Result<Self, Failure> {
        let rows = views.into_iter().map(AccountRow::from_view);
        rows.collect::<Result<_, _>>().map(Self)
    }

    /// The released columns of CSV.
    fn tabulate(&self) -> Table {
        let mut table = Table::new(&[
            ("id", Align::Left),
            ("ledger", Align::Right),
            ("code", Align::Right),
            ("debits posted", Align::Right),
            ("credits posted", Align::Right),
            ("debits pending", Align::Right),
            ("credits pending", Align::Right),
            ("flags", Align::Left),
            ("name", Align::Left),
            ("balance", Align::Right),
            ("available", Align::Right),
            ("overdraft limit", Align::Right),
            ("description", Align::Left),
            ("metadata", Align::Left),
        ]);
        for row in &self.0 {
            let mut flags = row.flags.join(" ");
            if row
                .details
                .as_ref()
                .is_some_and(|details| details.state == "frozen")
            {
                flags.push_str(" (frozen)");
            }
            let mut cells = vec![
                row.id.clone(),
                row.ledger.to_string(),
                row.code.to_string(),
                row.debits_posted.clone(),
                row.credits_posted.clone(),
                row.debits_pending.clone(),
                row.credits_pending.clone(),
                flags,
            ];
            if let Some(details) = &row.details {
                cells.extend([
                    details.name.clone(),
                    details.balance.clone(),
                    details.available.clone(),
                    details.overdraft_limit.clone().unwrap_or_default(),
                    details.description.clone(),
                    metadata_text(&details.metadata),
                ]);
            }
            table.row(cells);
        }
        table
    }
}

impl Report for Accounts {
    fn table(&self) -> Table {
        self.tabulate()
    }

    fn display_table(&self) -> Table {
        let optional = [
            ("name", Align::Left),
            ("ledger", Align::Left),
            ("code", Align::Right),
            ("debits", Align::Right),
            ("credits", Align::Right),
            ("balance", Align::Right),
            ("held", Align::Right),
            ("incoming holds", Align::Right),
            ("available", Align::Right),
            ("overdraft limit", Align::Right),
            ("flags", Align::Left),
            ("description", Align::Left),
            ("metadata", Align::Left),
        ];
        let mut table = Table::new(&[&[("id", Align::Left)], &optional[..]].concat());
        let has_codes = self.0.iter().any(|row| row.code != 1);
        let none = Details::default();
        for row in &self.0 {
            let details = row.details.as_ref().unwrap_or(&none);
            let or =
                |text: &str, other: &str| if text.is_empty() { other } else { text }.to_owned();
            let unless_zero = |amount: &str| {
                if amount.trim_matches(['0', '.']).is_empty() {
                    ""
                } else {
                    amount
                }
                .to_owned()
            };
            let flags = row.flags.iter().map(|flag| match *flag {
                "debits_must_not_exceed_credits" => "wallet",
                "closed" if details.state == "frozen" => "frozen",
                flag => flag,
            });
            table.row(vec![
                row.id.clone(),
                or(&details.name, &details.label),
                or(&details.currency, &row.ledger.to_string()),
                if has_codes {
                    row.code.to_string()
                } else {
                    String::new()
                },
                row.debits_posted.clone(),
                row.credits_posted.clone(),
                details.balance.clone(),
                row.debits_pending.clone(),
                unless_zero(&row.credits_pending),
                details.available.clone(),
                unless_zero(details.overdraft_limit.as_deref().unwrap_or_default()),
                flags.collect::<Vec<_>>().join(" "),
                details.description.clone(),
                metadata_text(&details.metadata),
            ]);
        }
        table.without_empty(&optional.map(|(name, _)| name))
    }
}
