//! What `farthing account` and `farthing transfer` have in common: one is made and answered by a status, several are
//! looked up.

use std::collections::BTreeMap;
use std::process::ExitCode;

use clap::Args;
use farthing_client::billing::{Billing, wire};
use farthing_client::convert::id::format_optional_id;
use farthing_client::{Client, Consistency};
use farthing_ledger::{CreateAccountStatus, CreateLedgerStatus, CreateTransferStatus};

use super::values::id;
use super::wallet::cause;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{Printer, uuid};

/// The three fields that link a record to the world outside.
#[derive(Debug, Args)]
pub(super) struct UserData {
    /// External reference, 128 bits.
    #[arg(long, value_parser = id, default_value = "0", hide_default_value = true, value_name = "ID")]
    pub(super) user_data_128: u128,
    /// External reference, 64 bits.
    #[arg(
        long,
        default_value_t = 0,
        hide_default_value = true,
        value_name = "NUMBER"
    )]
    pub(super) user_data_64: u64,
    /// External reference, 32 bits.
    #[arg(
        long,
        default_value_t = 0,
        hide_default_value = true,
        value_name = "NUMBER"
    )]
    pub(super) user_data_32: u32,
}

impl UserData {
    /// A leg with only these fields set.
    pub(super) fn leg(&self) -> wire::Leg {
        wire::Leg {
            user_data_128: format_optional_id(self.user_data_128),
            user_data_64: self.user_data_64,
            user_data_32: self.user_data_32,
            ..wire::Leg::default()
        }
    }
}

/// The status of one created item.
pub(super) enum Answer {
    Created,
    Exists,
    Refused { name: &'static str, number: u32 },
}

impl From<CreateAccountStatus> for Answer {
    fn from(status: CreateAccountStatus) -> Self {
        match status {
            CreateAccountStatus::Created => Self::Created,
            CreateAccountStatus::Exists => Self::Exists,
            refused => Self::Refused {
                name: refused.name(),
                number: refused as u32,
            },
        }
    }
}

impl From<CreateLedgerStatus> for Answer {
    fn from(status: CreateLedgerStatus) -> Self {
        match status {
            CreateLedgerStatus::Created => Self::Created,
            CreateLedgerStatus::Exists => Self::Exists,
            refused => Self::Refused {
                name: refused.name(),
                number: refused as u32,
            },
        }
    }
}

impl From<CreateTransferStatus> for Answer {
    fn from(status: CreateTransferStatus) -> Self {
        match status {
            CreateTransferStatus::Created => Self::Created,
            CreateTransferStatus::Exists => Self::Exists,
            refused => Self::Refused {
                name: refused.name(),
                number: refused as u32,
            },
        }
    }
}

/// Success for an item that is there as it was asked for, now or since before.
///
/// # Errors
/// By name and number of the status when it was refused.
pub(super) fn created_or_refused(
    what: &str,
    printer: Printer,
    answer: Option<Answer>,
) -> Result<(), Failure> {
    match answer {
        Some(Answer::Created) => Ok(()),
        Some(Answer::Exists) => printer.say(&format!("An identical {what} already exists.")),
        Some(Answer::Refused { name, number }) => {
            // The first use of the id may have paid, so a conflict is no decline.
            let outcome = if name.starts_with("exists_") {
                "conflicts with an earlier one"
            } else {
                "was declined"
            };
            let failure = Failure::new(
                Code::ItemRefused,
                format!("the {what} {outcome}: {name} ({number})"),
            );
            Err(cause::add(failure, cause::meaning(name))
                .advise(format!("see `farthing explain {name}`")))
        }
        None => Err(Failure::new(
            Code::Internal,
            format!("no response for the {what}"),
        )),
    }
}

/// The ids that were not found.
pub(super) fn missing<T>(ids: &[u128], found: &[Option<T>]) -> Vec<u128> {
    ids.iter()
        .zip(found)
        .filter(|(_, found)| found.is_none())
        .map(|(id, _)| *id)
        .collect()
}

/// Success, or the failure that names what is missing.
pub(super) fn missing_is_failure(what: &str, missing: &[u128]) -> Result<ExitCode, Failure> {
    if missing.is_empty() {
        return Ok(ExitCode::SUCCESS);
    }
    let listed: Vec<String> = missing.iter().map(|id| uuid(*id)).collect();
    Err(Failure::new(
        Code::NotFound,
        format!("{what} {} not found", listed.join(", ")),
    ))
}

/// How fresh an answer must be; by default it has everything that was acknowledged before.
#[derive(Clone, Copy, Debug, Default, Args)]
pub(super) struct Freshness {
    /// Allow stale reads from any node. Works without a leader.
    #[arg(long, conflicts_with = "min_log_index")]
    stale: bool,
    /// Read from any node that has applied this log index.
    #[arg(long, value_name = "INDEX")]
    min_log_index: Option<u64>,
}

impl Freshness {
    pub(super) fn billing(self, client: &Client) -> Billing {
        client.billing().with_consistency(self.consistency())
    }

    pub(super) fn consistency(self) -> Consistency {
        match self.min_log_index {
            Some(index) => Consistency::MinLogIndex(index),
            None if self.stale => Consistency::Stale,
            None => Consistency::Linearizable,
        }
    }
}

/// Decimals of ledgers; a number nobody registered has none.
pub(super) async fn scales(
    client: &Client,
    numbers: impl Iterator<Item = u32>,
) -> Result<BTreeMap<u32, u8>, Failure> {
    scales_at(client, numbers, Freshness::default()).await
}

/// The same, as fresh as that.
pub(super) async fn scales_at(
    client: &Client,
    numbers: impl Iterator<Item = u32>,
    freshness: Freshness,
) -> Result<BTreeMap<u32, u8>, Failure> {
    let mut numbers: Vec<u32> = numbers.collect();
    numbers.sort_unstable();
    numbers.dedup();
    let ledgers = client.lookup_ledgers_at(&numbers, freshness.consistency());
    let ledgers = ledgers.await.map_err(failure)?;
    let scale = |ledger: Option<farthing_ledger::Ledger>| ledger.map_or(0, |ledger| ledger.scale);
    Ok(numbers
        .into_iter()
        .zip(ledgers.into_iter().map(scale))
        .collect())
}
