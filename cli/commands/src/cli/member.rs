//! Assigns roles to a client. Its key space is fixed by its first assignment.

use farthing_client::Client;
use farthing_client::access::{Member, former_holder_key};
use farthing_client::edge::own_keys_key;

use super::key_spaces::{Assignments, RoleNames};
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::roles::{read, write};

/// Stores `member` for `holder`. `member.key_space` is the operator's choice, if any.
pub(super) async fn assign(
    client: &Client,
    holder: &str,
    mut member: Member,
) -> Result<(), Failure> {
    let roles = RoleNames::from_iter(member.roles.clone());
    match read(client, holder).await? {
        // An unreadable record is replaced.
        Some((_, text)) => {
            if let Ok(stored) = Member::read(&text) {
                if member.key_space.is_some() && member.key_space != stored.key_space {
                    return Err(fixed_key_space(holder, stored.key_space.as_deref()));
                }
                let left = RoleNames::from_iter(stored.roles.clone());
                if let Some(kept) = stored.key_space.as_ref().filter(|_| left != roles) {
                    if member.key_space.is_none()
                        && !roles.is_empty()
                        && !Assignments::read(client).await?.fits(kept, &roles)
                    {
                        return Err(foreign_key_space(holder, kept));
                    }
                    // The next client with those roles may repeat this one's requests.
                    if !left.is_empty() {
                        write(client, &former_holder_key(&left), Some(&text)).await?;
                    }
                }
                member.key_space = stored.key_space;
            }
        }
        None if member.key_space.is_some() => {}
        // A record without roles would fix the key space before the first role can choose it.
        None if roles.is_empty() => return Ok(()),
        None => {
            if holder.starts_with("client/") {
                check_edge_keys(client, holder).await?;
                let chosen = Assignments::read(client).await?.key_space_for(&roles);
                member.key_space = Some(chosen.map_err(|why| unclear_key_space(holder, why))?);
            }
        }
    }
    write(client, holder, Some(&member.write())).await
}

/// Refuses a first role for a client whose edge payments have keys outside any key space.
async fn check_edge_keys(client: &Client, holder: &str) -> Result<(), Failure> {
    let keys = Vec::from_iter(own_keys_key(holder));
    let found = client.lookup_records(&keys).await.map_err(failure)?;
    if found.iter().all(Option::is_none) {
        return Ok(());
    }
    Err(Failure::new(
        Code::Usage,
        format!("{holder} has paid by key at an edge without a role"),
    )
    .because("those keys are in no key space, so with a role it would pay them again at the ledger or at another edge")
    .advise("once it repeats none of those payments, add --key-space with `company` or its tenant's name"))
}

fn unclear_key_space(holder: &str, why: String) -> Failure {
    Failure::new(
        Code::Usage,
        format!("the key space of {holder} must be named"),
    )
    .because(why)
    .advise("add --key-space with that of the clients whose requests it may repeat, or with a new name; a request sent to two key spaces is paid twice")
}

fn foreign_key_space(holder: &str, kept: &str) -> Failure {
    Failure::new(
        Code::Usage,
        format!("these roles do not match the key space of {holder}"),
    )
    .because(format!(
        "it would keep the key space {kept}, and so share keys with the clients in it instead of those with these roles"
    ))
    .advise(format!(
        "assign the roles to a new client; or, if it belongs in its key space, add --key-space {kept:?}"
    ))
}

fn fixed_key_space(holder: &str, stored: Option<&str>) -> Failure {
    let reason = match stored {
        Some(name) => format!("its keys are in the key space {name}"),
        None => "it has keys of its own".to_owned(),
    };
    Failure::new(
        Code::Usage,
        format!("the key space of {holder} cannot change"),
    )
    .because(format!(
        "{reason}, and a retry in another key space would be applied twice"
    ))
    .advise("omit --key-space, or assign the roles to a new client")
}
