//! Makes the idempotency keys `"abc"` and `abc` the same key.
//!
//! The IETF draft for `Idempotency-Key` requires a quoted string (RFC 8941, section 3.3.3), and most clients omit the quotes. New
//! keys are stored without them. The ledger also holds keys with quotes, from release 0.4.0 and from the SDKs, and a repeat of
//! one of those must not be booked again. A key therefore keeps its quotes if it is already used with them.
//!
//! A key without quotes costs no extra call.

use farthing_client::billing::wire::{self, wallet_change::Action};
use farthing_client::billing::{Billing, Decision};
use farthing_client::services::payout_id;
use farthing_client::{Consistency, Error, LookedUpTransfer, Reason, TransferId, format_id};
use farthing_rails::workflow::DeskError;

use crate::problem::Problem;
use crate::sessions::Session;

/// Keys in one lookup. The response must fit even if every transaction has 64 legs.
const LOOKUP_KEYS_MAX: usize = 100;
/// No account or stream has this id. It differs from the id under which a denied stream change is stored.
const NOWHERE: u128 = u128::MAX - 2;

/// The kind of request. Each has its own keys.
#[derive(Clone, Copy)]
pub(crate) enum KeyScope {
    Transaction,
    /// A transaction that may need no `transfer` permission, such as a freeze.
    Administration,
    AccountUpdate,
    WalletSetting,
    Stream,
    Payout,
}

/// The content of a structured-field string without parameters; `None` for any other text, and if that content is empty.
pub(crate) fn string_content(text: &str) -> Option<String> {
    let mut letters = text.strip_prefix('"')?.strip_suffix('"')?.chars();
    let mut content = String::new();
    while let Some(letter) = letters.next() {
        content.push(match letter {
            '\\' => letters.next().filter(|next| matches!(next, '"' | '\\'))?,
            '"' => return None,
            _ => letter,
        });
    }
    (!content.is_empty()).then_some(content)
}

/// The other spelling of a quoted key. Content that is quoted again has none, because it would name a different key.
pub(crate) fn unquoted(key: &str) -> Option<String> {
    string_content(key).filter(|content| !(content.starts_with('"') && content.ends_with('"')))
}

/// Changes `key` to the spelling that the ledger knows it by.
pub(crate) async fn resolve(
    session: &Session,
    scope: KeyScope,
    key: &mut String,
) -> Result<(), Problem> {
    if let Some(bare) = unquoted(key)
        && !Box::pin(is_used(session, scope, key)).await?
    {
        *key = bare;
    }
    Ok(())
}

/// [`resolve`] for the keys of transactions and of their originals.
pub(crate) async fn resolve_all(
    session: &Session,
    transactions: &mut [wire::Transaction],
) -> Result<(), Problem> {
    let mut quoted = Vec::new();
    for transaction in transactions {
        let originals = transaction.legs.iter_mut().map(|leg| &mut leg.original_key);
        for key in originals.chain([&mut transaction.key]) {
            quoted.extend(unquoted(key).map(|bare| (key, bare)));
        }
    }
    for chunk in quoted.chunks_mut(LOOKUP_KEYS_MAX) {
        let keys: Vec<String> = chunk.iter().map(|(key, _)| key.to_string()).collect();
        let stored = Box::pin(session.billing.transactions(&keys)).await?;
        for ((key, bare), stored) in chunk.iter_mut().zip(stored) {
            if stored.is_none() {
                **key = std::mem::take(bare);
            }
        }
    }
    Ok(())
}

async fn is_used(session: &Session, scope: KeyScope, key: &str) -> Result<bool, Problem> {
    let billing = &session.billing;
    Ok(match scope {
        KeyScope::Transaction => is_transaction(billing, key).await?,
        KeyScope::Administration => match is_transaction(billing, key).await {
            // This caller cannot look keys up, and cannot pay. Keeping the quotes keeps its repeats safe.
            Err(error) if error.reason() == Some(Reason::PermissionDenied) => true,
            found => found?,
        },
        KeyScope::Payout => {
            let id = payout_id::derive(&billing.key_space().await?, key);
            match session.desk.show(id).await {
                // A declined payout has no record, but its hold has used up the id.
                Err(DeskError::NotFound) => {
                    let (client, ids) = (&session.client, [TransferId(id)]);
                    let found = client.look_up_transfer_ids_at(&ids, Consistency::Linearizable);
                    matches!(found.await?[..], [LookedUpTransfer::Refused])
                }
                found => found.map(|_| true)?,
            }
        }
        // The other keys cannot be looked up. A change to nothing is declined, and conflicts only with a real use of the key.
        KeyScope::AccountUpdate => {
            let update = wire::AccountUpdate {
                key: key.to_owned(),
                account: format_id(NOWHERE),
                ..Default::default()
            };
            conflicts(billing.update_account(update).await)?
        }
        KeyScope::WalletSetting => {
            let change = wire::WalletChange {
                key: key.to_owned(),
                account: format_id(NOWHERE),
                action: Some(Action::Limit(wire::SpendingLimitChange {
                    period: "day".to_owned(),
                    ..Default::default()
                })),
                ..Default::default()
            };
            conflicts(billing.change_wallet(change).await)?
        }
        KeyScope::Stream => {
            let change = wire::StreamChange {
                key: key.to_owned(),
                action: wire::StreamAction::Settle.into(),
                stream_id: format_id(NOWHERE),
                ..Default::default()
            };
            let decision = billing.decide_stream(change).await?;
            matches!(decision, Decision::Declined(result) if result.status == "key_conflict")
        }
    })
}

/// An archived key counts as used.
async fn is_transaction(billing: &Billing, key: &str) -> Result<bool, Error> {
    let stored = billing.transactions(&[key]).await?;
    Ok(stored.iter().any(Option::is_some))
}

fn conflicts<T>(result: Result<T, Error>) -> Result<bool, Error> {
    match result {
        Err(error) if error.declined().is_none() => Err(error),
        result => Ok(result.is_err_and(|error| error.is_key_conflict())),
    }
}

#[cfg(test)]
mod tests {
    use super::unquoted;

    #[test]
    fn only_a_quoted_string_loses_its_quotes() {
        assert_eq!(unquoted(r#""abc""#).as_deref(), Some("abc"));
        assert_eq!(unquoted(r#""a\"b\\c""#).as_deref(), Some(r#"a"b\c"#));
        for literal in [
            "abc", "\"", "\"\"", "\"abc", r#""a"b""#, r#""a\b""#, r#""a\""#,
        ] {
            assert_eq!(unquoted(literal), None, "{literal}");
        }
    }
}
