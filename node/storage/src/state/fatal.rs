//! A committed entry that this binary cannot apply.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind};

use serde::{Deserialize, Serialize};

use super::Error;
use crate::LogId;

thread_local! {
    static IS_APPLYING: Cell<bool> = const { Cell::new(false) };
}

/// The entry that stopped a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error(
    "log entry {index} (term {term}) cannot be applied: {reason}. Follow \"Fatal log entries\" in docs/operating/recovery.md"
)]
pub struct FatalEntry {
    pub index: u64,
    pub term: u64,
    pub reason: String,
}

impl FatalEntry {
    /// `None` if the cause is the disk rather than the entry.
    pub(super) fn new(LogId { index, term, .. }: LogId, error: &Error) -> Option<Self> {
        match error {
            Error::Broken { why, .. } | Error::Entry { why, .. } => Some(Self {
                index,
                term,
                reason: why.clone(),
            }),
            Error::Storage(_) | Error::Stopped => None,
        }
    }
}

/// Whether a panic on this thread will be reported as a fatal entry. The panic hook must then let it unwind.
#[doc(hidden)]
pub fn is_applying() -> bool {
    IS_APPLYING.get()
}

/// Reports every kind of bug in `apply` as [`Error::Broken`]. The state must take no further entry after that.
pub(super) fn catch_bugs<T>(
    index: u64,
    apply: impl FnOnce() -> Result<T, Error>,
) -> Result<T, Error> {
    IS_APPLYING.set(true);
    let result = catch_unwind(AssertUnwindSafe(apply));
    IS_APPLYING.set(false);
    let why = match result {
        Ok(Err(Error::Storage(crate::Error::Broken(why)))) => why,
        Ok(result) => return result,
        Err(panic) => match panic.downcast::<crate::Error>() {
            // A read of the view has failed.
            Ok(error) => return Err(Error::Storage(*error)),
            Err(panic) => {
                let formatted = panic.downcast_ref::<String>().map(String::as_str);
                let message = formatted.or(panic.downcast_ref::<&str>().copied());
                format!("panic: {}", message.unwrap_or("no message"))
            }
        },
    };
    Err(Error::Broken { index, why })
}

/// With `state.poison=return(KIND:AMOUNT)`, a transfer of that amount hits a bug: `broken`, `panic` or `unannounced`.
#[cfg(feature = "failpoints")]
pub(super) fn plant(
    index: u64,
    view: &impl farthing_rules::View,
    applied: &farthing_rules::Applied,
) -> Result<(), Error> {
    let setting = fail::eval("state.poison", |setting| setting).flatten();
    let Some((kind, amount)) = setting.as_ref().and_then(|text| text.split_once(':')) else {
        return Ok(());
    };
    let mut transfers = applied.changes.transfers.iter();
    if !transfers.any(|row| amount.parse() == Ok(row.transfer.amount)) {
        return Ok(());
    }
    assert!(kind != "panic", "planted bug");
    if kind == "unannounced" {
        let _ = view.pending(farthing_ledger::TransferId(u128::MAX - 1));
        return Ok(());
    }
    Err(Error::Broken {
        index,
        why: "planted bug".into(),
    })
}
