//! Keeps the instances of a service in one key space while roles change. A request that reaches two key spaces is paid twice, and a
//! client's key space never changes, so it must be right at the first assignment.

use std::collections::{BTreeMap, BTreeSet};

use farthing_client::Client;
use farthing_client::access::{
    COMPANY, FORMER_HOLDER_PREFIX, Grant, IdRange, Member, NAMESPACE, Role, has_prefix,
    is_default_key_space, key_space_of,
};

use crate::connect::failure;
use crate::failure::{Code, Failure};

pub(super) type RoleNames = BTreeSet<String>;

/// A client, or the last one that gave up these roles. Its successor may repeat its requests.
struct Holder {
    /// `None` for a former holder.
    client: Option<String>,
    roles: RoleNames,
    key_space: Option<String>,
}

impl Holder {
    fn name(&self) -> &str {
        self.client.as_deref().unwrap_or("a former client")
    }

    /// Its key space, unless an operator has named it.
    fn default_key_space(&self) -> Option<&str> {
        let name = self.key_space.as_deref();
        name.filter(|name| is_default_key_space(name))
    }
}

/// The cluster's roles, and their holders.
pub(super) struct Assignments {
    roles: BTreeMap<String, Vec<Grant>>,
    holders: Vec<Holder>,
}

impl Assignments {
    /// Leaves out unreadable records, which grant nothing.
    pub(super) async fn read(client: &Client) -> Result<Self, Failure> {
        let (mut roles, mut holders) = (BTreeMap::new(), Vec::new());
        let mut next = Some(Vec::new());
        while let Some(after) = next {
            let page = client.list_records(NAMESPACE, b"", &after);
            let (records, last) = page.await.map_err(failure)?;
            next = last.map(|key| key.to_vec());
            for (key, record) in records {
                let key = String::from_utf8_lossy(&key).into_owned();
                let is_client = key.starts_with("client/");
                if let Some(name) = key.strip_prefix("role/") {
                    let role = Role::read(&record.value).ok();
                    roles.extend(role.map(|role| (name.to_owned(), role.grants)));
                } else if (is_client || key.starts_with(FORMER_HOLDER_PREFIX))
                    && let Ok(member) = Member::read(&record.value)
                {
                    holders.push(Holder {
                        client: is_client.then_some(key),
                        roles: member.roles.into_iter().collect(),
                        key_space: member.key_space,
                    });
                }
            }
        }
        Ok(Self { roles, holders })
    }

    fn grants(&self, roles: &RoleNames) -> Vec<Grant> {
        let grants = roles.iter().filter_map(|name| self.roles.get(name));
        grants.flatten().cloned().collect()
    }

    /// The name of the default key space of these roles, as they are now.
    fn limits(&self, roles: &RoleNames) -> Option<String> {
        key_space_of(&self.grants(roles))
    }

    /// The key spaces of the clients that could be instances of the same service: those with these roles, or else with the same limits.
    fn peer_key_spaces(&self, roles: &RoleNames, limits: &str) -> BTreeSet<&str> {
        let same_roles = self.holders.iter().filter(|holder| holder.roles == *roles);
        let spaces = BTreeSet::from_iter(same_roles.filter_map(|peer| peer.key_space.as_deref()));
        if !spaces.is_empty() || limits == COMPANY {
            return spaces;
        }
        let has_limits = |holder: &&Holder| self.limits(&holder.roles).as_deref() == Some(limits);
        let same_limits = self.holders.iter().filter(has_limits);
        same_limits.filter_map(Holder::default_key_space).collect()
    }

    /// The key space of a new client with these roles, or why the operator must name it.
    pub(super) fn key_space_for(&self, roles: &RoleNames) -> Result<String, String> {
        let grants = self.grants(roles);
        // A role that concerns no account takes no tenant's limits.
        let Some(limits) = key_space_of(&grants) else {
            return Ok(COMPANY.to_owned());
        };
        let spaces = self.peer_key_spaces(roles, &limits);
        if spaces.contains(limits.as_str()) {
            return Ok(limits);
        }
        match Vec::from_iter(spaces)[..] {
            [] => self.check_new_party(roles, &limits).map(|()| limits),
            // Whether the role is now a tenant's or the company's is the operator's decision.
            [space] if space == COMPANY || (limits == COMPANY && is_default_key_space(space)) => {
                Err(format!(
                    "clients with these limits use the key space {space}, although the default is {limits}"
                ))
            }
            [space] => Ok(space.to_owned()),
            ref several => Err(format!(
                "clients with these limits use several key spaces: {}",
                several.join(", ")
            )),
        }
    }

    /// Refuses the default key space `limits` for roles whose holders have none.
    fn check_new_party(&self, roles: &RoleNames, limits: &str) -> Result<(), String> {
        let grants = self.grants(roles);
        for holder in self.holders.iter().filter(|holder| holder.client.is_some()) {
            let name = holder.name();
            if holder.roles == *roles && grants.iter().any(Grant::moves_money) {
                return Err(format!(
                    "{name} has the same roles, and keys of its own that no other client can share"
                ));
            }
            if limits != COMPANY
                && holder.key_space.as_deref() == Some(limits)
                && are_disjoint(&grants, &self.grants(&holder.roles))
            {
                return Err(format!(
                    "{name} uses the key space {limits}, although its role now covers other accounts"
                ));
            }
        }
        Ok(())
    }

    /// Whether a client of the key space `kept` belongs with the other clients that have these roles.
    pub(super) fn fits(&self, kept: &str, roles: &RoleNames) -> bool {
        let Some(limits) = self.limits(roles) else {
            return true;
        };
        let spaces = self.peer_key_spaces(roles, &limits);
        if spaces.is_empty() {
            return kept == limits || (limits == COMPANY && !is_default_key_space(kept));
        }
        self.key_space_for(roles).is_ok_and(|space| space == kept)
    }

    /// Refuses an edit that lets a client pay what a client of another key space pays. Taking permissions away is never refused.
    pub(super) fn check_edit(mut self, name: &str, role: &Role) -> Result<(), Failure> {
        let holders = std::mem::take(&mut self.holders);
        let is_affected = |holder: &&Holder| holder.client.is_some() && holder.roles.contains(name);
        let affected = holders.iter().filter(is_affected);
        let affected = Vec::from_iter(affected.map(|holder| (holder, self.grants(&holder.roles))));
        self.roles.insert(name.to_owned(), role.grants.clone());
        // The key spaces that are in use for each set of limits.
        let mut used = BTreeMap::from([(COMPANY.to_owned(), BTreeSet::from([COMPANY]))]);
        for holder in &holders {
            let Some(space) = holder.default_key_space() else {
                continue;
            };
            let current = self.limits(&holder.roles);
            for limits in current.into_iter().chain([space.to_owned()]) {
                used.entry(limits).or_default().insert(space);
            }
        }
        for (holder, before) in &affected {
            let after = self.grants(&holder.roles);
            let Some(limits) = key_space_of(&after).filter(|_| pays_more(&after, before)) else {
                continue;
            };
            let mut rivals = used.get(&limits).into_iter().flatten();
            let is_split = match holder.key_space.as_deref() {
                Some(own) if own == limits || !is_default_key_space(own) => false,
                Some(own) => rivals.any(|space| *space != own),
                // Release 0.5.0 gave no key space to a client whose first role concerned no account.
                None => {
                    key_space_of(before).is_none()
                        && (rivals.next().is_some() || affected.len() > 1)
                }
            };
            if is_split {
                return Err(split(holder));
            }
        }
        Ok(())
    }
}

fn split(holder: &Holder) -> Failure {
    let name = holder.name();
    let kept = match &holder.key_space {
        Some(space) => format!("the key space {space}"),
        None => "keys of its own".to_owned(),
    };
    Failure::new(
        Code::Usage,
        format!("these grants do not match the key space of {name}"),
    )
    .because(format!(
        "it would keep {kept}, which other clients with the new limits do not share, so a request sent to both would be paid twice"
    ))
    .advise("give the grants to a new role and a new client; or, if they never get the same request, add --keep-key-spaces")
}

/// Whether `after` moves money of accounts whose money `before` does not move.
fn pays_more(after: &[Grant], before: &[Grant]) -> bool {
    let mut paying = after.iter().filter(|grant| grant.moves_money());
    paying.any(|new| {
        !before
            .iter()
            .any(|old| old.moves_money() && covers(old, new))
    })
}

fn covers(outer: &Grant, inner: &Grant) -> bool {
    fn within<T>(outer: Option<&[T]>, inner: Option<&[T]>, has: fn(&T, &T) -> bool) -> bool {
        let Some(outer) = outer else { return true };
        inner.is_some_and(|inner| {
            let is_covered = |item| outer.iter().any(|limit| has(limit, item));
            inner.iter().all(is_covered)
        })
    }
    let has_name = |limit: &String, prefix: &String| has_prefix(prefix, limit);
    let has_ids = |limit: &IdRange, ids: &IdRange| limit.from <= ids.from && ids.to <= limit.to;
    within(outer.ledgers.as_deref(), inner.ledgers.as_deref(), u32::eq)
        && within(
            outer.accounts.as_deref(),
            inner.accounts.as_deref(),
            has_ids,
        )
        && within(
            outer.prefixes.as_deref(),
            inner.prefixes.as_deref(),
            has_name,
        )
}

/// Whether both have name prefixes, and no name has one of each.
fn are_disjoint(one: &[Grant], other: &[Grant]) -> bool {
    fn prefixes(grants: &[Grant]) -> Vec<&String> {
        let lists = grants.iter().filter_map(|grant| grant.prefixes.as_ref());
        lists.flatten().collect()
    }
    let (one, other) = (prefixes(one), prefixes(other));
    let overlaps = |left: &&String| {
        let mut others = other.iter();
        others.any(|right| has_prefix(left, right) || has_prefix(right, left))
    };
    !one.is_empty() && !other.is_empty() && !one.iter().any(overlaps)
}
