//! Opens accounts with their details, and updates the details.

use std::collections::BTreeMap;

use farthing_ledger::billing::{
    AccountDetails, BillingStatus as Status, Name, OpenAccount, Outcome, Row, UpdateAccount,
};
use farthing_ledger::{Account, AccountFlags, AccountId, CreateAccountStatus, EventBody, Record};

use super::{put, record};
use crate::state::command::{Command as _, Scope};
use crate::state::overlay::next;
use crate::state::{Broken, Overlay, View};

pub(super) fn open<V: View>(
    overlay: &mut Overlay<'_, V>,
    command: OpenAccount<'_>,
    now: u64,
) -> Result<u32, Broken> {
    let OpenAccount {
        account,
        fingerprint,
        name,
        overdraft_limit,
        notes,
    } = command;
    let opened_by = Some(fingerprint);
    overlay.begin_chain();
    let status = match account.execute(overlay, &mut Scope::default(), now)?.status {
        0 => {
            let details = AccountDetails {
                overdraft_limit,
                opened_by,
                notes,
                ..AccountDetails::default()
            };
            store(overlay, &account, details, name, 1, now + 1)?.code()
        }
        status if status == CreateAccountStatus::Exists.code() => {
            let row = overlay.record(&Row::Account(account.id).key());
            match row.and_then(|it| AccountDetails::from_bytes(&it.value)) {
                Some(details) if details.opened_by == opened_by => Status::Repeated.code(),
                _ => Status::ExistsWithDifferentDetails.code(),
            }
        }
        status => status,
    };
    match status {
        0 => overlay.keep_chain(),
        _ => overlay.undo_chain(),
    }
    Ok(status)
}

/// Makes a change once for its key, and stores the result.
pub(super) fn update<V: View>(
    overlay: &mut Overlay<'_, V>,
    (id, fingerprint): (u128, u128),
    now: u64,
    change: impl FnOnce(&mut Overlay<'_, V>) -> Result<Status, Broken>,
) -> Result<u32, Broken> {
    if overlay.record(&Row::Outcome(id).key()).is_some() {
        return Ok(Status::Repeated.code());
    }
    let outcome = Outcome {
        fingerprint,
        status: change(overlay)?.code(),
        leg: 0,
    };
    put(overlay, Row::Outcome(id), outcome.to_bytes(), now);
    Ok(outcome.status)
}

pub(super) fn edit<V: View>(
    overlay: &mut Overlay<'_, V>,
    command: &UpdateAccount<'_>,
    now: u64,
) -> Result<Status, Broken> {
    let id = AccountId(command.account);
    let Some(slot) = (id != AccountId::ZERO)
        .then(|| overlay.find_account(id))
        .flatten()
    else {
        return Ok(Status::AccountNotFound);
    };
    let account = *overlay.account(slot);
    let row = overlay
        .record(&Row::Account(id).key())
        .cloned()
        .unwrap_or_default();
    if command.expected_version.is_some_and(|it| it != row.version) {
        return Ok(Status::VersionMismatch);
    }
    // Even a limit of zero must fail here: the caller would believe that the account cannot be overdrawn.
    if command.overdraft_limit.is_some() && !is_limited(&account) {
        return Ok(Status::AccountHasNoLimit);
    }
    let mut details = AccountDetails::from_bytes(&row.value).unwrap_or_default();
    let mut metadata: BTreeMap<_, _> = details.notes.metadata.into_iter().collect();
    metadata.retain(|key, _| !command.remove.contains(key));
    metadata.extend(command.set.iter().copied());
    details.notes.metadata = metadata.into_iter().collect();
    details.notes.description = command.description.unwrap_or(details.notes.description);
    details.overdraft_limit = command.overdraft_limit.unwrap_or(details.overdraft_limit);
    details.overdrawn = account.overdrawn();
    store(
        overlay,
        &account,
        details,
        command.name,
        next(row.version)?,
        now,
    )
}

fn is_limited(account: &Account) -> bool {
    account
        .flags
        .contains(AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS)
}

/// Checks and writes the details, and claims `name`. Changes nothing unless it returns [`Status::Ok`].
fn store<'a, V: View>(
    overlay: &mut Overlay<'_, V>,
    account: &Account,
    mut details: AccountDetails<'a>,
    name: Option<Name<'a>>,
    version: u64,
    now: u64,
) -> Result<Status, Broken> {
    if details.overdraft_limit > 0 && !is_limited(account) {
        return Ok(Status::AccountHasNoLimit);
    }
    if details.notes.violation().is_some() {
        return Ok(Status::MetadataTooLarge);
    }
    if let Some(name) = name.filter(|it| it.text != details.name) {
        if !details.name.is_empty() {
            return Ok(Status::NameAlreadySet);
        }
        if overlay.record(&Row::Name(name).key()).is_some() {
            return Ok(Status::NameTaken);
        }
        put(
            overlay,
            Row::Name(name),
            account.id.0.to_le_bytes().to_vec(),
            now,
        );
        details.name = name.text;
    }
    if details.overdraft_limit > 0 && overlay.record(&Row::Overdrafts.key()).is_none() {
        put(overlay, Row::Overdrafts, Vec::new(), now);
    }
    let key = Row::Account(account.id).key();
    let record = Record {
        version,
        ..record(details.to_bytes(), now)
    };
    overlay.set_record(key, record.clone());
    overlay.add_event(now, EventBody::RecordWritten { key, record })?;
    Ok(Status::Ok)
}
