//! Opens and updates accounts.

use farthing_ledger::billing::{
    BillingStatus, Command, METADATA_KEY_BYTES_MAX, METADATA_PAIRS_MAX, OpenAccount, Row,
    UpdateAccount,
};
use farthing_ledger::{Account, AccountFlags, AccountId, CreateAccountStatus};
use farthing_proto::convert::{self, id::format_id};
use farthing_proto::error::Refused;
use farthing_proto::v1;

use super::commit::{Done, Needs, Prepared, REFUSED};
use super::hashes::{Fingerprint, Secret};
use super::input::{self, invalid};
use super::results::KEY_CONFLICT;
use super::{Call, Failure, Views};

pub(super) async fn open(
    call: &Call,
    accounts: &[v1::NewAccount],
) -> Result<v1::AccountResults, Failure> {
    input::count("accounts", accounts.len())?;
    let secret = call.secret().await?;
    let (results, log_index) = call
        .commit(
            accounts,
            |views, it| prepare_open(views, secret, it),
            finish,
        )
        .await?;
    Ok(v1::AccountResults { results, log_index })
}

pub(super) async fn update(
    call: &Call,
    updates: &[v1::AccountUpdate],
) -> Result<v1::AccountResults, Failure> {
    input::count("updates", updates.len())?;
    let secret = call.secret().await?;
    let (results, log_index) = call
        .commit(
            updates,
            |views, it| prepare_update(views, secret, &call.key_space, it),
            finish,
        )
        .await?;
    Ok(v1::AccountResults { results, log_index })
}

fn plain_account(secret: Secret, message: &v1::NewAccount) -> Result<Account, Failure> {
    let id = match (message.id.as_str(), message.name.as_str()) {
        ("", "") => return Err(invalid("name", "an account needs a name or an id")),
        ("", name) => format_id(secret.account_id(name)),
        (id, _) => id.to_owned(),
    };
    let plain = v1::Account {
        id,
        user_data_128: message.user_data_128.clone(),
        user_data_64: message.user_data_64,
        user_data_32: message.user_data_32,
        ledger: message.ledger,
        code: message.code.max(1),
        flags: message.flags.clone(),
        ..Default::default()
    };
    let mut account = convert::account::stored_from_wire(&plain, 0).map_err(|fields| {
        input::renamed(Refused::invalid(fields).into(), |it| {
            it.replace("accounts[0].", "")
        })
    })?;
    if account
        .flags
        .intersects(AccountFlags::LINKED.with(AccountFlags::IMPORTED))
    {
        return Err(invalid("flags", "linked and imported are not allowed here"));
    }
    if message.overdraft_limit.is_some() {
        account.flags = account
            .flags
            .with(AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS);
    }
    Ok(account)
}

fn prepare_open<'a>(
    views: &mut Views<'_>,
    secret: Secret,
    message: &'a v1::NewAccount,
) -> Result<Prepared<'a>, Failure> {
    let name = (!message.name.is_empty())
        .then(|| input::name(&message.name))
        .transpose()?;
    let notes = input::notes(&message.description, &message.metadata)?;
    let account = plain_account(secret, message)?;
    let ledger = views
        .ledger(account.ledger)?
        .ok_or_else(|| invalid("ledger", "the ledger does not exist; create it first"))?;
    let limit = message.overdraft_limit.as_deref().unwrap_or("0");
    let overdraft_limit = input::amount("overdraft_limit", limit, Some(ledger.scale))?;
    let fingerprint = Fingerprint::new(&notes)
        .text(Some(&message.name))
        .amount(Some(limit))
        .finish();
    let command = Command::Open(OpenAccount {
        account,
        fingerprint,
        name,
        overdraft_limit,
        notes,
    });
    Ok(Prepared::new(command, Needs::account(Some(&account))))
}

fn prepare_update<'a>(
    views: &mut Views<'_>,
    secret: Secret,
    key_space: &str,
    message: &'a v1::AccountUpdate,
) -> Result<Prepared<'a>, Failure> {
    let id = secret.update_id(key_space, input::key(&message.key)?);
    let (description, limit) = (
        message.description.as_deref(),
        message.overdraft_limit.as_deref(),
    );
    let notes = input::notes(description.unwrap_or_default(), &message.metadata)?;
    let mut remove: Vec<&str> = message.remove_metadata.iter().map(String::as_str).collect();
    if remove.len() > METADATA_PAIRS_MAX
        || remove.iter().any(|it| it.len() > METADATA_KEY_BYTES_MAX)
    {
        return Err(invalid(
            "remove_metadata",
            "the limit is 16 keys of up to 64 bytes",
        ));
    }
    remove.sort_unstable();
    let account = views.find_account("account", &message.account)?;
    let scale = account.map(|it| views.scale(it.ledger)).transpose()?;

    let mut content = Fingerprint::new(&notes);
    content
        .reference(&message.account)
        .text(message.name.as_deref())
        .text(description)
        .amount(limit);
    content
        .number(message.expected_version.is_some())
        .number(message.expected_version.unwrap_or(0));
    for key in &remove {
        content.text(Some(key));
    }
    let update = UpdateAccount {
        id,
        fingerprint: content.finish(),
        // An account that appears before the command is applied was not authorised, so it must not be found then either.
        account: account.map_or(0, |it| it.id.0),
        expected_version: message.expected_version,
        name: message.name.as_deref().map(input::name).transpose()?,
        overdraft_limit: limit
            .map(|it| input::amount("overdraft_limit", it, scale))
            .transpose()?,
        description,
        remove,
        set: notes.metadata,
    };
    let needs = Needs::account(account.as_ref());
    Ok(Prepared::new(Command::Update(update), needs))
}

/// Whether this repeats the opening of an account that differs only by a later freeze or closure.
fn was_closed_since(
    views: &Views<'_>,
    sent: &OpenAccount<'_>,
    status: u32,
) -> Result<bool, Failure> {
    if status != CreateAccountStatus::ExistsWithDifferentFlags.code() {
        return Ok(false);
    }
    let found = views.reader.account(sent.account.id)?.unwrap_or_default();
    let fields = |account: &Account| {
        (
            account.ledger,
            account.code,
            account.user_data_128,
            account.user_data_64,
            account.user_data_32,
        )
    };
    Ok(fields(&found) == fields(&sent.account)
        && found.flags.without(AccountFlags::CLOSED) == sent.account.flags
        && views.reader.account_row(found.id)?.details().opened_by == Some(sent.fingerprint)
        && views.reader.closing_hold(&found)?.is_some())
}

fn finish(views: &mut Views<'_>, done: Done<'_, '_>) -> Result<v1::AccountResult, Failure> {
    let status = |name: &str| v1::AccountResult {
        status: name.to_owned(),
        ..Default::default()
    };
    let repeated = BillingStatus::Repeated.code();
    let (id, code, replayed) = match &done {
        Ok((Command::Open(it), [first, ..]))
            if first.status == repeated || was_closed_since(views, it, first.status)? =>
        {
            (it.account.id.0, 0, true)
        }
        Ok((Command::Open(it), [first, ..])) => (it.account.id.0, first.status, false),
        Ok((Command::Update(it), [first])) => match views.reader.outcome(Row::Outcome(it.id))? {
            Some((outcome, _)) if outcome.fingerprint == it.fingerprint => {
                (it.account, outcome.status, first.status == repeated)
            }
            _ => return Ok(status(KEY_CONFLICT)),
        },
        _ => {
            return Ok(v1::AccountResult {
                refusal: done.err(),
                ..status(REFUSED)
            });
        }
    };
    let name = BillingStatus::from_code(code)
        .map(BillingStatus::name)
        .or(CreateAccountStatus::from_code(code).map(CreateAccountStatus::name));
    let mut result = v1::AccountResult {
        replayed,
        ..status(name.unwrap_or_default())
    };
    if code == 0 {
        result.id = format_id(id);
        let visible = views
            .reader
            .account(AccountId(id))?
            .filter(|it| views.sees(it.ledger, it.id));
        result.account = visible.map(|it| views.account(&it)).transpose()?;
    }
    Ok(result)
}
