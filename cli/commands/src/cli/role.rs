//! `farthing role`: which client may do what.

use std::collections::{BTreeMap, BTreeSet};
use std::process::ExitCode;

use clap::Subcommand;
use farthing_client::Client;
use farthing_client::access::{Member, NAMESPACE, Role};
use farthing_client::events::{CURSOR_NAMESPACE, EventBody, EventsOptions};
use farthing_client::services::CURSOR_OWNERS_PREFIX;
use farthing_tls::Principal;
use serde::Serialize;

use super::globals::Globals;
use super::grant::{Granted, account_names};
use super::key_spaces::Assignments;
use super::member::assign;
use super::service_roles::built_in;
use crate::certificates::OPERATOR;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{Align, Printer, Report, Table};
use crate::roles::{read, write, write_in};

#[derive(Debug, Subcommand)]
pub(super) enum RoleCommand {
    /// Create a role, or replace its grants.
    Set {
        /// Name: lower-case letters, digits, `.`, `-` and `_`.
        name: String,
        /// Independent grants, such as "read,transfer,open_prepaid prefix=acme: payees=fees:" or "transfer ledgers=840 accounts=1..99
        /// amount-max=5000". Permissions: read, transfer, open_prepaid, open_accounts, register_ledgers, use_records, follow, reserve,
        /// request_payouts, manage_payees, manage_wallets, record_debt, backdate_usage, refund, support, settle, backup, operate, govern. An omitted limit means unlimited. Accounts are ids, id ranges or names. Amounts are in
        /// minor units. With prefix, transfers may credit only the client's prefixes and payees. A limit that cannot restrict a
        /// permission of its grant is refused.
        #[arg(required = true, value_name = "GRANT")]
        grants: Vec<Granted>,
        /// Widen the role although its clients then have the same limits as clients of another key space. A request sent to both
        /// is paid twice.
        #[arg(long)]
        keep_key_spaces: bool,
    },
    /// Replace a client's roles, effective within a second or two. A client without roles has no access.
    Assign {
        /// The client, such as `client/alice`.
        holder: Principal,
        /// The roles. Farthing's services have built-in ones: service.backup, service.edge, service.payouts, service.sink and
        /// service.treasury.
        roles: Vec<String>,
        /// Rate limit: items (such as transfers or accounts) written or read per second.
        #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u32).range(1..))]
        items_per_s: Option<u32>,
        /// The clients that it shares idempotency keys with: `company`, or a tenant's name. Only its first assignment can set this
        /// [default: that of the clients with the same roles or limits; `company` for roles without a prefix, accounts or ledgers limit].
        #[arg(long, value_name = "NAME", value_parser = clap::builder::NonEmptyStringValueParser::new())]
        key_space: Option<String>,
    },
    /// List all roles and role assignments.
    ///
    /// Needs the `follow` permission as well as `govern`.
    List,
    /// Show the grants of roles and the roles of clients.
    Show {
        /// Names of roles and clients, such as `shop` and `client/alice`.
        #[arg(required = true)]
        names: Vec<String>,
    },
    /// Set the clients that may move a cursor. By default that is the client that saved it first.
    Cursor {
        /// The cursor, such as `sink/webhook`.
        name: String,
        /// Its owners, such as `client/alice`.
        #[arg(required = true)]
        owners: Vec<Principal>,
    },
    /// Delete a role, revoking it from all clients.
    Delete {
        /// Role name.
        name: String,
    },
}

/// What is under one name.
#[derive(Debug, Serialize)]
struct Shown {
    name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    role: Option<Role>,
    #[serde(skip_serializing_if = "Option::is_none")]
    member: Option<Member>,
    /// The names of the single accounts in the role's limits.
    #[serde(skip)]
    account_names: BTreeMap<u128, String>,
}

#[derive(Debug, Serialize)]
#[serde(transparent)]
struct All(Vec<Shown>);

impl Report for All {
    fn table(&self) -> Table {
        let mut table = Table::new(&[("name", Align::Left), ("has", Align::Left)]);
        for shown in &self.0 {
            let mut lines: Vec<String> = Vec::new();
            if let Some(role) = &shown.role {
                lines.extend(super::grant::lines(role, &shown.account_names));
            }
            if let Some(member) = &shown.member {
                let rate = member.items_per_s;
                let rate = rate.map(|rate| format!(", at most {rate} items per second"));
                let roles = match member.roles.as_slice() {
                    [] => "no role".to_owned(),
                    roles => format!("{}{}", roles.join(", "), rate.unwrap_or_default()),
                };
                lines.push(match &member.key_space {
                    Some(key_space) => format!("{roles}; key space: {key_space}"),
                    None => roles,
                });
            }
            for line in lines {
                table.row(vec![shown.name.clone(), line]);
            }
        }
        table
    }

    fn notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        for Shown { name, role, .. } in &self.0 {
            let removed = role.clone().map(|mut role| role.remove_unenforceable());
            notes.extend(removed.into_iter().flatten().map(|limit| {
                format!("Role {name}: {limit}, so the role does not grant it. Set the role again.")
            }));
        }
        notes
    }
}

impl RoleCommand {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let client = globals.connect().await?;
        let names = match self {
            Self::Set {
                name,
                grants,
                keep_key_spaces,
            } => {
                if built_in(&name).is_some() {
                    return Err(
                        Failure::new(Code::Usage, format!("the role {name} is built in"))
                            .advise("choose another name"),
                    );
                }
                let mut role = Role::new(Vec::new());
                for granted in grants {
                    granted.add_to(&mut role, &client).await?;
                }
                let key = key(&name)?;
                if !keep_key_spaces {
                    Assignments::read(&client).await?.check_edit(&name, &role)?;
                }
                write(&client, &key, Some(&role.write())).await?;
                vec![name]
            }
            Self::Assign {
                holder,
                roles,
                items_per_s,
                key_space,
            } => {
                if holder == Principal::Client(OPERATOR.to_owned()) {
                    let what = format!(
                        "{holder} may always do everything, so it takes no role or rate limit"
                    );
                    return Err(Failure::new(Code::Usage, what)
                        .advise("issue another certificate with `farthing cert client`"));
                }
                let holder = holder.to_string();
                for name in &roles {
                    // Stored like any other role, so that every node version enforces it and the audit trail shows it.
                    if let Some(role) = built_in(name)
                        && read(&client, &key(name)?).await?.is_none()
                    {
                        write(&client, &key(name)?, Some(&role.write())).await?;
                    }
                    read_role(&client, name).await?;
                }
                let mut member = Member::new(roles, items_per_s);
                member.key_space = key_space;
                assign(&client, &holder, member).await?;
                vec![holder]
            }
            Self::List => {
                printer.print(&list(&client).await?)?;
                return Ok(ExitCode::SUCCESS);
            }
            Self::Show { names } => names,
            Self::Cursor { name, owners } => {
                let owners = owners
                    .iter()
                    .map(Principal::to_string)
                    .collect::<Vec<_>>()
                    .join(" ");
                let key = format!("{CURSOR_OWNERS_PREFIX}{name}");
                write_in(&client, CURSOR_NAMESPACE, &key, Some(owners.as_bytes())).await?;
                printer.say(&format!("cursor {name} belongs to {owners}"))?;
                return Ok(ExitCode::SUCCESS);
            }
            Self::Delete { name } => {
                let key = key(&name)?;
                if read(&client, &key).await?.is_none() {
                    return Err(not_found(&name));
                }
                write(&client, &key, None).await?;
                return Ok(ExitCode::SUCCESS);
            }
        };
        let mut all = Vec::new();
        for name in names {
            all.push(shown(&client, name).await?);
        }
        printer.print(&All(all))?;
        Ok(ExitCode::SUCCESS)
    }
}

async fn list(client: &Client) -> Result<All, Failure> {
    let mut all = Vec::new();
    for name in all_names(client).await? {
        match shown(client, name).await {
            // Deleted since the scan.
            Err(error) if error.code == Code::NotFound => {}
            found => all.push(found?),
        }
    }
    Ok(All(all))
}

/// Role names, then assigned clients, each sorted.
async fn all_names(client: &Client) -> Result<Vec<String>, Failure> {
    let keys = record_keys(client).await?;
    let roles = keys.iter().filter_map(|key| key.strip_prefix("role/"));
    let holders = keys
        .iter()
        .map(String::as_str)
        .filter(|key| key.parse::<Principal>().is_ok());
    Ok(roles.chain(holders).map(str::to_owned).collect())
}

/// The keys in the roles namespace. The API cannot enumerate records, so they come from their events.
pub(super) async fn record_keys(client: &Client) -> Result<BTreeSet<String>, Failure> {
    let newest = client.newest_sequence().await.map_err(failure)?;
    if newest == 0 {
        return Ok(BTreeSet::new());
    }
    let mut events = client.record_events(
        NAMESPACE,
        EventsOptions {
            from: 1,
            until: Some(newest),

            patience: Some(client.deadline()),
            ..EventsOptions::default()
        },
    );
    let mut keys = BTreeSet::<String>::new();
    while let Some(event) = events.next_event().await.map_err(failure)? {
        if let EventBody::RecordWritten(written) = &event.body
            && written.namespace == NAMESPACE
        {
            let key = String::from_utf8_lossy(&written.key).into_owned();
            if written.deleted {
                keys.remove(&key);
            } else {
                keys.insert(key);
            }
        }
    }
    Ok(keys)
}

fn key(name: &str) -> Result<String, Failure> {
    Role::key(name).map_err(|why| Failure::new(Code::Usage, why))
}

fn not_found(name: &str) -> Failure {
    Failure::new(Code::NotFound, format!("there is no role {name}"))
        .advise("create it with `farthing role set`")
}

fn unreadable(name: &str, why: String) -> Failure {
    Failure::new(
        Code::RequestRefused,
        format!("cannot read the permissions of {name}"),
    )
    .because(why)
    .advise("set it again; until then it grants nothing")
}

async fn read_role(client: &Client, name: &str) -> Result<Role, Failure> {
    let found = read(client, &key(name)?).await?;
    let (_, text) = found.ok_or_else(|| not_found(name))?;
    Role::read(&text).map_err(|why| unreadable(name, why))
}

async fn shown(client: &Client, name: String) -> Result<Shown, Failure> {
    if name.parse::<Principal>().is_ok() {
        let member = read(client, &name).await?;
        let member = member.map(|(_, text)| Member::read(&text)).transpose();
        let member = member.map_err(|why| unreadable(&name, why))?;
        let none = || Member::new(Vec::new(), None);
        return Ok(Shown {
            member: Some(member.unwrap_or_else(none)),
            role: None,
            account_names: BTreeMap::new(),
            name,
        });
    }
    let role = read_role(client, &name).await?;
    Ok(Shown {
        account_names: account_names(client, &role).await,
        role: Some(role),
        member: None,
        name,
    })
}
