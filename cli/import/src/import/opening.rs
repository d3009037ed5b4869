//! Decides which accounts an import opens or names, and refuses a file that would give one party two accounts.

use std::collections::{HashMap, HashSet};

use farthing_client::access::{NAMESPACE, Role, Verb};
use farthing_client::billing::{AccountResult, AccountUpdate, ItemResult, NewAccount};
use farthing_client::events::{EventBody, EventsOptions};
use farthing_client::{Client, Error, Reason, format_id, ids};
use farthing_ledger::AccountId;
use foldhash::fast::RandomState;

use super::directory::{ACCOUNTS_PER_REQUEST, Directory, Party, find};
use super::plan::{Options, Settings};
use super::spool::{Spool, State};
use crate::connect::{failure, patiently};
use crate::failure::{Code, Failure};
use crate::output;

/// An account that gets a name.
#[derive(Debug)]
pub(super) struct Naming {
    pub(super) name: String,
    pub(super) id: AccountId,
    opposite_id: u128,
    pub(super) code: u16,
    pub(super) line: u64,
}

/// The changes to accounts that precede the transfers.
#[derive(Debug, Default)]
pub(super) struct Opening {
    pub(super) new: Vec<Naming>,
    /// Accounts that an earlier import opened without names.
    pub(super) nameless: Vec<Naming>,
    pub(super) refusal: Option<Failure>,
}

impl Opening {
    /// Considers the new rows from index `from` on.
    pub(super) async fn plan(
        client: &Client,
        options: &Options,
        settings: &Settings,
        directory: &Directory,
        spool: &Spool,
        from: u64,
    ) -> Result<Self, Failure> {
        let mut opening = Self::default();
        if !settings.named_accounts && directory.parties.iter().all(|party| party.named.is_none()) {
            return Ok(opening);
        }
        let mut used = HashSet::<AccountId, RandomState>::default();
        spool.each(|index, row| {
            if index >= from && row.state == State::New {
                used.extend([row.debit, row.credit].map(|id| directory.target(settings, id)));
            }
            Ok(())
        })?;

        let (plan, mut planned) = (&options.plan, HashSet::new());
        for party in &directory.parties {
            let id = directory.target(settings, party.derived_id);
            if used.contains(&id) && opening.refusal.is_none() {
                opening.refusal = conflict(party, plan.ledger, settings);
            }
            if !settings.named_accounts
                || party.named.is_some()
                || id.0 != party.derived_id
                || !planned.insert(id)
            {
                continue;
            }
            let code = if party.is_payer {
                plan.debit_account_code
            } else {
                plan.credit_account_code
            };
            let naming = Naming {
                name: party.name.clone(),
                id,
                code,
                line: party.line,
                opposite_id: party.opposite_id,
            };
            match party.derived {
                Some(account) if !account.has_name && account.ledger == plan.ledger => {
                    opening.nameless.push(naming)
                }
                None if used.contains(&id) => opening.new.push(naming),
                _ => {}
            }
        }
        if opening.refusal.is_none() && !settings.exact_names {
            opening.refusal = opening.capitalised(client, options).await?;
        }
        if opening.refusal.is_none()
            && !settings.exact_names
            && settings.debit_prefix == settings.credit_prefix
        {
            opening.refusal = opening.changed_column(client, options).await?;
        }
        if opening.refusal.is_none() && !opening.new.is_empty() {
            opening.refusal = opening.of_tenant(client).await?;
        }
        Ok(opening)
    }

    /// Refuses a new name for which an earlier import opened a nameless account from the other column.
    async fn changed_column(
        &self,
        client: &Client,
        options: &Options,
    ) -> Result<Option<Failure>, Failure> {
        for accounts in self.new.chunks(ACCOUNTS_PER_REQUEST) {
            let ids: Vec<_> = accounts
                .iter()
                .map(|account| format_id(account.opposite_id))
                .collect();
            for ((Naming { name, line, .. }, id), found) in accounts
                .iter()
                .zip(&ids)
                .zip(find(client, options, &ids).await?)
            {
                if found.is_some_and(|twin| !twin.has_name && twin.ledger == options.plan.ledger) {
                    let what = format!(
                        "line {line}: an earlier import has {name} in the other column, as account {id}"
                    );
                    return Ok(Some(second_account(what).advise("import the earlier file again with --named-accounts, which names its accounts. Only if they are separate, pass --exact-names")));
                }
            }
        }
        Ok(None)
    }

    /// Refuses a new name under a tenant's prefix: the account would have no limit, so the tenant could create money with it.
    async fn of_tenant(&self, client: &Client) -> Result<Option<Failure>, Failure> {
        let roles = match roles(client).await {
            Err(error) if error.reason() == Some(Reason::PermissionDenied) => return Ok(None),
            found => found.map_err(failure)?,
        };
        let grants = roles
            .values()
            .flat_map(|role| &role.grants)
            .filter(|grant| grant.gives(Verb::Transfer));
        let prefixes: HashSet<&str> = grants
            .flat_map(|grant| grant.prefixes.iter().flatten())
            .map(String::as_str)
            .collect();
        let found = self.new.iter().find(|Naming { name, .. }| {
            (1..=name.len()).map(|end| &name[..end]).any(|start| {
                prefixes.contains(start) && farthing_client::access::has_prefix(name, start)
            })
        });
        Ok(found.map(|Naming { name, line, .. }| {
            Failure::new(
                Code::BadInput,
                format!("line {line}: {name} does not exist, and has a tenant's prefix"),
            )
            .because("it would be opened without a balance limit, so nothing was booked")
            .advise("correct the name, or create the account first")
        }))
    }

    /// Refuses a new name that also exists in lower case. Spreadsheets capitalise typed text.
    async fn capitalised(
        &self,
        client: &Client,
        options: &Options,
    ) -> Result<Option<Failure>, Failure> {
        let new: HashSet<&str> = self
            .new
            .iter()
            .map(|account| account.name.as_str())
            .collect();
        let suspects: Vec<_> = self
            .new
            .iter()
            .filter(|account| account.name.contains(char::is_uppercase))
            .collect();
        for accounts in suspects.chunks(ACCOUNTS_PER_REQUEST) {
            let names: Vec<_> = accounts
                .iter()
                .map(|account| account.name.to_lowercase())
                .collect();
            let found = find(client, options, &names).await?;
            for ((account, lower), found) in accounts.iter().zip(names).zip(found) {
                if found.is_some() || new.contains(lower.as_str()) {
                    let what = format!(
                        "line {}: {} differs from the account {lower} only in case",
                        account.line, account.name
                    );
                    return Ok(Some(second_account(what).advise(
                        "use one spelling. Only if they are separate accounts, pass --exact-names",
                    )));
                }
            }
        }
        Ok(None)
    }

    /// Names and opens the accounts. Returns how many it opened.
    pub(super) async fn apply(&self, client: &Client, options: &Options) -> Result<u64, Failure> {
        let billing = client.billing();
        for accounts in self.nameless.chunks(ACCOUNTS_PER_REQUEST) {
            let updates: Vec<_> = accounts
                .iter()
                .map(|account| {
                    AccountUpdate::new(format_id(ids::new()), format_id(account.id.0))
                        .name(&account.name)
                })
                .collect();
            let call = || billing.update_accounts(updates.clone());
            check_results(accounts, patiently(options.patience, |_| {}, call).await?)?;
        }
        for accounts in self.new.chunks(ACCOUNTS_PER_REQUEST) {
            let new: Vec<_> = accounts
                .iter()
                .map(|account| {
                    NewAccount::named(&account.name, options.plan.ledger)
                        .id(account.id)
                        .code(account.code)
                })
                .collect();
            let results = patiently(
                options.patience,
                |_| {},
                || billing.open_accounts(new.clone()),
            )
            .await?;
            check_results(accounts, results)?;
        }
        Ok(self.new.len() as u64)
    }
}

/// The API cannot enumerate records, so roles come from their events.
async fn roles(client: &Client) -> Result<HashMap<Vec<u8>, Role>, Error> {
    let (mut roles, newest) = (HashMap::new(), client.newest_sequence().await?);
    let options = EventsOptions {
        from: 1,
        until: Some(newest),
        patience: Some(client.deadline()),
        ..EventsOptions::default()
    };
    let mut events = client.record_events(NAMESPACE, options);
    while newest > 0
        && let Some(event) = events.next_event().await?
    {
        if let EventBody::RecordWritten(written) = &event.body
            && written.namespace == NAMESPACE
            && written.key.starts_with(b"role/")
        {
            match serde_json::from_slice(&written.record.value) {
                Ok(role) => roles.insert(written.key.to_vec(), role),
                Err(_) => roles.remove(&written.key[..]),
            };
        }
    }
    Ok(roles)
}

fn second_account(what: String) -> Failure {
    Failure::new(Code::BadInput, what)
        .because("it would get a second account, so nothing was booked")
}

/// Why new rows cannot be booked for a party.
fn conflict(party: &Party, ledger: u32, settings: &Settings) -> Option<Failure> {
    let Party { name, line, .. } = party;
    if !settings.named_accounts {
        let has_twin = party
            .named
            .is_some_and(|account| account.ledger == ledger && account.id != party.derived_id);
        return (has_twin && !settings.exact_names).then(|| {
            second_account(format!("line {line}: {name} is the name of an account"))
                .advise("pass --named-accounts to book to it. Only if you want a separate, nameless account, pass --exact-names")
        });
    }
    let account = party.named.or(party.derived)?;
    if account.ledger != ledger {
        let what = format!(
            "line {line}: the account of {name} is on ledger {}, not {ledger}; nothing was booked",
            account.ledger
        );
        return Some(Failure::new(Code::ItemRefused, what).advise("set --ledger, --currency and --scale to the account's. For separate accounts, set other prefixes and kinds"));
    }
    (party.named.is_none() && account.has_name).then(|| {
        second_account(format!("line {line}: {name} was imported under another name, as account {}", output::uuid(account.id)))
            .advise("use the --debit-prefix and --credit-prefix of the first import. For separate accounts, set --debit-kind and --credit-kind")
    })
}

fn check_results(
    accounts: &[Naming],
    results: Vec<ItemResult<AccountResult>>,
) -> Result<(), Failure> {
    for (Naming { name, line, .. }, result) in accounts.iter().zip(results) {
        let mut failure = match result {
            Ok(_) => continue,
            Err(Error::Declined { status, .. }) => Failure::new(Code::ItemRefused, status)
                .advise("check that your role may read the account, and run the import again"),
            Err(error) if error.reason() == Some(Reason::PermissionDenied) => failure(error).advise("create the account first. An import must be able to read every account in its file"),
Err(error) => failure(error),
        };
        failure.what = format!(
            "line {line}: cannot open {name}, so nothing was booked: {}",
            failure.what
        );
        return Err(failure);
    }
    Ok(())
}
