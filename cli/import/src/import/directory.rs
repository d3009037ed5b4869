//! Finds the named account that each payer and payee stands for.
//!
//! Rows always hold derived account ids, and booked transfers are translated to those before they are compared. The checks
//! therefore recognise a payment whether it was booked to named accounts or to nameless ones.

use std::collections::HashMap;

use farthing_client::billing::{AccountFlag, AccountView};
use farthing_client::{Client, format_id, parse_id};
use farthing_ledger::billing::is_name;
use farthing_ledger::{AccountId, Transfer};
use foldhash::fast::RandomState;

use super::derive::Deriver;
use super::plan::{Options, Settings};
use super::scan::Scan;
use crate::connect::patiently;
use crate::failure::{Code, Failure};

/// Accounts in one billing request.
pub(super) const ACCOUNTS_PER_REQUEST: usize = 1_000;

type Ids = HashMap<u128, u128, RandomState>;

/// An account in the cluster.
#[derive(Clone, Copy, Debug)]
pub(super) struct Found {
    pub(super) id: u128,
    pub(super) ledger: u32,
    pub(super) has_name: bool,
    /// Whether its balance can make the ledger decline a transfer.
    pub(super) has_limit: bool,
}

/// A payer or payee whose text is a valid account name.
#[derive(Debug)]
pub(super) struct Party {
    pub(super) name: String,
    /// The first line with it.
    pub(super) line: u64,
    pub(super) is_payer: bool,
    pub(super) derived_id: u128,
    /// The account with its name.
    pub(super) named: Option<Found>,
    /// The account with its derived id. Only an import to named accounts looks for it.
    pub(super) derived: Option<Found>,
    /// The id that its text would have in the other account column.
    pub(super) opposite_id: u128,
}

#[derive(Debug, Default)]
pub(super) struct Directory {
    pub(super) parties: Vec<Party>,
    /// The id of the named account for each derived id, where they differ.
    accounts: Ids,
    /// The derived id of each named account, for each side.
    payers: Ids,
    payees: Ids,
}

impl Directory {
    pub(super) async fn read(
        client: &Client,
        options: &Options,
        settings: &Settings,
        scan: &Scan,
    ) -> Result<Self, Failure> {
        let mut parties = Vec::new();
        for (is_payer, prefix, cells) in [
            (true, &settings.debit_prefix, &scan.debits),
            (false, &settings.credit_prefix, &scan.credits),
        ] {
            let plan = &options.plan;
            let opposite = Deriver::new(
                &plan.namespace,
                if is_payer {
                    &plan.credit_kind
                } else {
                    &plan.debit_kind
                },
            );
            let all = cells.iter().map(|cell| Party {
                name: format!("{prefix}{}", cell.text),
                line: cell.line,
                is_payer,
                derived_id: cell.id,
                opposite_id: opposite.id(&cell.text),
                named: None,
                derived: None,
            });
            parties.extend(all.filter(|party| is_name(&party.name)));
        }
        for parties in parties.chunks_mut(ACCOUNTS_PER_REQUEST) {
            let names: Vec<_> = parties.iter().map(|party| party.name.clone()).collect();
            for (party, found) in parties.iter_mut().zip(find(client, options, &names).await?) {
                party.named = found;
            }
            if settings.named_accounts {
                let ids: Vec<_> = parties
                    .iter()
                    .map(|party| format_id(party.derived_id))
                    .collect();
                for (party, found) in parties.iter_mut().zip(find(client, options, &ids).await?) {
                    party.derived = found;
                }
            }
        }

        // A free name goes to the account that an earlier import opened for it, or else to its first derived id.
        let mut owners = HashMap::<&str, u128>::new();
        if settings.named_accounts {
            for party in parties
                .iter()
                .filter(|party| party.derived.is_some())
                .chain(&parties)
            {
                owners.entry(&party.name).or_insert(party.derived_id);
            }
        }
        let mut directory = Self::default();
        for party in &parties {
            let id = party
                .named
                .map(|account| account.id)
                .or_else(|| owners.get(party.name.as_str()).copied());
            if let Some(id) = id {
                if id != party.derived_id {
                    directory.accounts.insert(party.derived_id, id);
                }
                let side = if party.is_payer {
                    &mut directory.payers
                } else {
                    &mut directory.payees
                };
                side.insert(id, party.derived_id);
            }
        }
        Ok(Self {
            parties,
            ..directory
        })
    }

    /// The id of the named account that a derived id stands for, if it is another one.
    pub(super) fn alias(&self, derived_id: u128) -> Option<u128> {
        self.accounts.get(&derived_id).copied()
    }

    /// The account to which the import books the rows with a derived id.
    pub(super) fn target(&self, settings: &Settings, derived_id: u128) -> AccountId {
        AccountId(
            self.alias(derived_id)
                .filter(|_| settings.named_accounts)
                .unwrap_or(derived_id),
        )
    }

    /// A booked transfer with the account ids that its row would have. `is_refund` matters only for a name in both columns.
    pub(super) fn with_derived_ids(&self, booked: &Transfer, is_refund: bool) -> Transfer {
        let (mut debits, mut credits) = (&self.payers, &self.payees);
        if is_refund {
            (debits, credits) = (credits, debits);
        }
        let derived = |sides: [&Ids; 2], id: AccountId| {
            let found = sides.iter().find_map(|side| side.get(&id.0));
            found.copied().map_or(id, AccountId)
        };
        Transfer {
            debit_account_id: derived([debits, credits], booked.debit_account_id),
            credit_account_id: derived([credits, debits], booked.credit_account_id),
            ..*booked
        }
    }

    /// The derived ids under which an import to named accounts opens nothing.
    pub(super) fn resolved(&self) -> impl Iterator<Item = u128> {
        let existing = self
            .parties
            .iter()
            .filter(|party| party.named.or(party.derived).is_some());
        existing
            .map(|party| party.derived_id)
            .chain(self.accounts.keys().copied())
    }

    pub(super) fn has_limits(&self) -> bool {
        self.parties
            .iter()
            .filter_map(|party| party.named.or(party.derived))
            .any(|account| account.has_limit)
    }
}

/// Looks up 1 to [`ACCOUNTS_PER_REQUEST`] accounts by name or id.
pub(super) async fn find(
    client: &Client,
    options: &Options,
    references: &[String],
) -> Result<Vec<Option<Found>>, Failure> {
    let billing = client.billing();
    let call = || billing.accounts(references);
    let views = patiently(options.patience, |_| {}, call).await?;
    views
        .into_iter()
        .map(|view| view.map(found).transpose())
        .collect()
}

fn found(view: AccountView) -> Result<Found, Failure> {
    let account = view.account.unwrap_or_default();
    let id = parse_id(&account.id).map_err(|error| {
        Failure::new(Code::Internal, "a node sent an invalid account id").because(error)
    })?;
    let limits_credits = account
        .flags
        .contains(&AccountFlag::CreditsMustNotExceedDebits.into());
    Ok(Found {
        id,
        ledger: account.ledger,
        has_name: !view.name.is_empty(),
        has_limit: view.overdraft_limit.is_some() || limits_credits,
    })
}
