//! Checks new roles, and records in the audit trail who changed which role, assignment, API key, payee or payout schedule.

use std::time::Instant;

use farthing_ledger::{RecordFlags, RecordItem, RequestResults, SectionKind};
use farthing_proto::access::{KEY_SPACE_BYTES_MAX, Member, NAMESPACE, Role};
use farthing_proto::api_key::{RECORD_PREFIX, StoredKey};
use farthing_proto::convert::consistency::Consistency;
use farthing_proto::error::{Reason, Refused};
use farthing_tls::Principal;

use super::contents::written;
use super::{Access, Who};
use crate::context::{Context, storage_failed};

/// Refuses a request that stores a role with a limit that cannot be enforced.
pub(crate) fn check_roles(sections: &[(SectionKind, usize, &[u8])]) -> Result<(), Refused> {
    for item in written(sections).filter(|item| item.namespace == NAMESPACE) {
        if let Ok(mut role) = Role::read(item.value)
            && let Some(limit) = role.remove_unenforceable().first()
        {
            let key = String::from_utf8_lossy(item.key);
            return Err(Refused::new(
                Reason::InvalidField,
                format!("{key}: {limit}"),
            ));
        }
    }
    Ok(())
}

/// Refuses an assignment that changes a client's key space. Its retries would otherwise pay again.
pub(crate) async fn check_key_spaces(
    context: &Context,
    sections: &[(SectionKind, usize, &[u8])],
    until: Instant,
) -> Result<(), Refused> {
    let key_space = |value: &[u8]| Member::read(value).ok().and_then(|member| member.key_space);
    let failed = |error| storage_failed(context.storage(), &error);
    for item in written(sections).filter(|item| item.namespace == NAMESPACE) {
        let Some(key) = item.record_key().filter(|_| is_assignment(&item)) else {
            continue;
        };
        let reader = context.reader(Consistency::Linearizable, until).await?;
        let stored = reader
            .record(&key)
            .map_err(failed)?
            .filter(|record| !record.deleted);
        let why = match (stored, key_space(item.value)) {
            (Some(stored), wanted) if key_space(&stored.value) != wanted => {
                "a client keeps the key space that it got with its first role"
            }
            (None, Some(name))
                if !(1..=KEY_SPACE_BYTES_MAX).contains(&name.len())
                    || name.contains(char::is_control) =>
            {
                "a key space has a name of 1 to 128 bytes, without control characters"
            }
            _ => continue,
        };
        let name = String::from_utf8_lossy(item.key);
        return Err(Refused::new(Reason::InvalidField, format!("{name}: {why}")));
    }
    Ok(())
}

fn is_assignment(item: &RecordItem<'_>) -> bool {
    str::from_utf8(item.key).is_ok_and(|name| name.parse::<Principal>().is_ok())
}

impl Access {
    /// `results` is `None` if the outcome is unknown.
    pub(crate) fn note_changes(
        &self,
        sections: &[(SectionKind, usize, &[u8])],
        results: Option<&RequestResults>,
    ) {
        let Who::Known(principal) = &self.who else {
            return;
        };
        for (number, section) in sections.iter().enumerate() {
            for (position, item) in written(&[*section]).enumerate() {
                let change = match item.namespace {
                    NAMESPACE => Some(describe(&item)),
                    _ => super::payees::describe(&item),
                };
                let Some(change) = change.map(|text| text.replace(char::is_control, " ")) else {
                    continue;
                };
                let about =
                    match results.and_then(|results| results.sections.get(number)?.get(position)) {
                        Some(result) if result.status == 0 => change,
                        Some(_) => continue,
                        None => format!("possibly {change}"),
                    };
                tracing::info!(target: "audit", who = %principal, about, "permissions changed");
                self.context
                    .trail()
                    .note_change(principal.to_string(), self.call, &about);
            }
        }
    }
}

/// Never includes a key's hash.
fn describe(item: &RecordItem<'_>) -> String {
    let name = String::from_utf8_lossy(item.key);
    match (
        name.strip_prefix(RECORD_PREFIX),
        item.flags.contains(RecordFlags::DELETE),
    ) {
        (Some(id), true) => format!("revoked API key {id}"),
        (Some(id), false) => format!(
            "created API key {id} for {}",
            StoredKey::read(item.value)
                .map(|key| key.principal)
                .unwrap_or_default()
        ),
        (None, true) => format!("deleted {name}"),
        (None, false) => format!(
            "set {name} to {}",
            String::from_utf8_lossy(item.value).replacen(r#""version":1,"#, "", 1)
        ),
    }
}
