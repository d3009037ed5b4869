//! Accounts as they are shown.

use std::collections::BTreeMap;

use farthing_client::billing::AccountView;
use farthing_client::{Client, convert};
use farthing_ledger::{Account, AccountFlags};
use farthing_views::{AccountDetails, Plain, Totals};
use serde::{Serialize, Serializer};

use super::items::{Freshness, scales_at};
use super::views::{LOOKUP_MAX, cell, fields_except, metadata_text, or, unless_zero, unreadable};
use crate::connect::failure;
use crate::failure::Failure;
use crate::output::{Align, Report, Table, uuid};

/// An account, its balances in the ledger's unit.
#[derive(Debug, Serialize)]
pub(super) struct AccountRow {
    id: String,
    ledger: u32,
    code: u16,
    flags: Vec<&'static str>,
    #[serde(flatten)]
    totals: Totals,
    user_data_128: String,
    user_data_64: u64,
    user_data_32: u32,
    timestamp: u64,
    /// Events have none.
    #[serde(flatten, serialize_with = "view_fields")]
    view: Option<farthing_views::Account<Plain>>,
}

fn view_fields<S: Serializer>(view: &impl Serialize, serializer: S) -> Result<S::Ok, S::Error> {
    fields_except(view, &["id", "ledger", "code", "totals"], serializer)
}

/// CSV's headings of an account's totals, and those for people.
pub(super) const TOTALS: [(&str, &str); 4] = [
    ("debits posted", "debits"),
    ("credits posted", "credits"),
    ("debits pending", "held"),
    ("credits pending", "incoming holds"),
];

/// In the order of [`TOTALS`].
pub(super) fn totals_cells(totals: &Totals) -> [String; 4] {
    [
        totals.debits_posted.to_string(),
        totals.credits_posted.to_string(),
        totals.debits_pending.to_string(),
        totals.credits_pending.to_string(),
    ]
}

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
        let (stored, scale) = (view.account.clone().unwrap_or_default(), view.scale as u8);
        let account = convert::account::stored_from_wire(&stored, scale).map_err(unreadable)?;
        Ok(Self {
            view: Some(view.into()),
            ..Self::of(&account, scale)
        })
    }

    fn new(account: &Account, scales: &BTreeMap<u32, u8>) -> Self {
        Self::of(account, scales.get(&account.ledger).copied().unwrap_or(0))
    }

    /// Of a ledger with so many decimals.
    pub(super) fn of(account: &Account, scale: u8) -> Self {
        Self {
            id: uuid(account.id.0),
            ledger: account.ledger,
            code: account.code,
            flags: FLAG_NAMES
                .iter()
                .filter(|(flag, _)| account.flags.contains(*flag))
                .map(|(_, name)| *name)
                .collect(),
            totals: Totals::of_units(&account.balances(), scale),
            user_data_128: uuid(account.user_data_128),
            user_data_64: account.user_data_64,
            user_data_32: account.user_data_32,
            timestamp: account.timestamp,
            view: None,
        }
    }

    fn is_frozen(&self) -> bool {
        self.view
            .as_ref()
            .is_some_and(|view| view.state == "frozen")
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
            if row.is_frozen() {
                flags = format!("{flags} (frozen)").trim_start().to_owned();
            }
            let mut cells = vec![row.id.clone(), row.ledger.to_string(), row.code.to_string()];
            cells.extend(totals_cells(&row.totals));
            cells.push(flags);
            if let Some(view) = &row.view {
                cells.extend([
                    view.details.name.clone(),
                    view.balance.to_string(),
                    view.available.to_string(),
                    cell(view.details.overdraft_limit.as_ref()),
                    view.details.description.clone(),
                    metadata_text(&view.details.metadata),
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
        let none = AccountDetails::from(AccountView::default());
        for row in &self.0 {
            let view = row.view.as_ref();
            let details = view.map_or(&none, |view| &view.details);
            let flags = row.flags.iter().filter_map(|flag| match *flag {
                "debits_must_not_exceed_credits" => Some("wallet"),
                // Below feature level 5, a frozen account has this flag.
                "closed" if row.is_frozen() => None,
                flag => Some(flag),
            });
            let flags = flags.chain(row.is_frozen().then_some("frozen"));
            table.row(vec![
                row.id.clone(),
                or(&details.name, &cell(details.label.as_ref())),
                or(&details.currency, &row.ledger.to_string()),
                if has_codes {
                    row.code.to_string()
                } else {
                    String::new()
                },
                row.totals.debits_posted.to_string(),
                row.totals.credits_posted.to_string(),
                cell(view.map(|view| &view.balance)),
                row.totals.debits_pending.to_string(),
                unless_zero(Some(&row.totals.credits_pending)),
                cell(view.map(|view| &view.available)),
                unless_zero(details.overdraft_limit.as_ref()),
                flags.collect::<Vec<_>>().join(" "),
                details.description.clone(),
                metadata_text(&details.metadata),
            ]);
        }
        table.without_empty(&optional.map(|(name, _)| name))
    }
}
