//! The id of something that a command creates.

use farthing_client::services::payout_id;
use farthing_client::{AccountId, Client, TransferId, ids};
use farthing_ledger::billing::KEY_BYTES_MAX;

use super::values;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{self, uuid};

/// The value of `--id`.
#[derive(Debug, Clone, Copy)]
pub(super) struct NewId {
    value: u128,
    /// 32 digits are read as hexadecimal, but an SDK may have used them as a decimal number.
    decimal: Option<u128>,
}

impl NewId {
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let value = values::id(text)?;
        // A leading zero marks padded hexadecimal: decimal numbers are not printed with one.
        let decimal = text
            .parse()
            .ok()
            .filter(|decimal| *decimal != value && !text.starts_with('0'));
        Ok(Self { value, decimal })
    }
}

/// The commands whose key becomes an id. Each has keys of its own.
#[derive(Clone, Copy, Debug)]
pub(super) enum KeyScope {
    /// Shared with the gateway, so that either finds a payout that the other created.
    Payout,
    Queue,
}

pub(super) fn key(text: &str) -> Result<String, String> {
    match text.len() {
        1..=KEY_BYTES_MAX => Ok(text.to_owned()),
        _ => Err(format!("expected 1 to {KEY_BYTES_MAX} bytes")),
    }
}

/// The id that one of this client's keys stands for.
pub(super) async fn id_of_key(
    client: &Client,
    scope: KeyScope,
    key: &str,
) -> Result<u128, Failure> {
    let billing = client.billing();
    let owner = match scope {
        KeyScope::Payout => billing.key_space().await.map_err(failure)?,
        // No principal has this prefix.
        KeyScope::Queue => format!("queue/{}", billing.identify().await.map_err(failure)?),
    };
    Ok(payout_id::derive(&owner, key))
}

/// The given id, or a new one that is printed before anything is sent, so that the command can be repeated with it.
///
/// # Errors
/// When the given id is ambiguous and its other reading exists: creating it could pay twice.
pub(super) async fn chosen_id(
    client: &Client,
    what: &str,
    given: Option<NewId>,
) -> Result<u128, Failure> {
    let Some(NewId { value, decimal }) = given else {
        let id = ids::new();
        output::tell(format!("{what} id: {}", uuid(id)));
        return Ok(id);
    };
    if let Some(decimal) = decimal {
        let transfers = client
            .lookup_transfers(&[TransferId(decimal)])
            .await
            .map_err(failure)?;
        let accounts = client
            .lookup_accounts(&[AccountId(decimal)])
            .await
            .map_err(failure)?;
        if transfers.iter().any(Option::is_some) || accounts.iter().any(Option::is_some) {
            return Err(
                Failure::new(Code::Usage, format!("--id {decimal} is ambiguous"))
                    .because("32 digits are read as hexadecimal, but the decimal id already exists")
                    .advise(format!(
                        "write {} for the decimal id, or 0x{decimal} for the hexadecimal one",
                        uuid(decimal)
                    )),
            );
        }
    }
    Ok(value)
}
