//! What a client is told about archived rows. It is always an error, because any SDK may take an unknown status for a decline.

use chrono::{DateTime, SecondsFormat};
use farthing_ledger::archive::{ARCHIVED, ORIGINAL_ARCHIVED};
use farthing_ledger::{CreateTransferStatus, RequestResults, SectionKind, edge};
use farthing_proto::error::{FieldError, Reason, Refused};

use crate::access::namespaces;
use crate::storage;

/// Items that one error names. They travel in a header.
const NAMED_MAX: usize = 16;

/// Where the change with this sequence is. It has no place while it is only sealed.
fn place(storage: &storage::Handle, sequence: Option<u64>) -> String {
    let archives = storage
        .reader()
        .and_then(|reader| reader.archives())
        .unwrap_or_default();
    let found = sequence
        .filter(|sequence| *sequence != 0)
        .and_then(|sequence| {
            archives
                .iter()
                .find(|archive| archive.last_sequence >= sequence)
        });
    let (Some(archive), Some(newest)) = (found, archives.last()) else {
        return "see `farthing archive list`".to_owned();
    };
    // Rounded up, so that it can be typed into a query.
    let since = DateTime::from_timestamp(newest.until.div_ceil(1_000_000_000) as i64, 0)
        .unwrap_or_default();
    let later = match archive.last_sequence < newest.last_sequence {
        true => " A hold that is still open there may have ended in a later archive.",
        false => "",
    };
    format!(
        "it is in {}, which `farthing archive serve` opens.{later} This cluster has the history since {}, from change {}",
        archive.location,
        since.to_rfc3339_opts(SecondsFormat::Secs, true),
        newest.last_sequence + 1
    )
}

pub(crate) fn of_read(storage: &storage::Handle, sequence: u64) -> Refused {
    // A write may have looked up its own key, and `ARCHIVED` would tell its sender that it was applied.
    if sequence == 0 {
        return of_repeat(storage, sequence);
    }
    Refused::new(
        Reason::Archived,
        format!(
            "this needs archived history: {}",
            place(storage, Some(sequence))
        ),
    )
}

/// For a key whose transaction is archived. The sequence is 0 for an expired key, which may never have been used.
pub(crate) fn of_repeat(storage: &storage::Handle, sequence: u64) -> Refused {
    if sequence == 0 {
        let message = "this dated key is older than the retention, so nothing was booked now. An earlier attempt may have been: \
            before you send it under a new key, look it up with `farthing archive serve` in every archive that ends after its date";
        return Refused::new(Reason::KeyExpired, message);
    }
    let message = format!(
        "this key was applied, so do not send it under a new one. Its transaction is archived: {}",
        place(storage, Some(sequence))
    );
    Refused::new(Reason::Archived, message)
}

pub(crate) fn of_original(storage: &storage::Handle, sequence: Option<u64>) -> Refused {
    let message = format!(
        "nothing was booked and the key is unused; check the original's end and refunds in the newest archive that has it, then book a new transfer. The original is older than the retention: {}",
        place(storage, sequence)
    );
    Refused::new(Reason::OriginalArchived, message)
}

/// Fails a plain request in which a transfer met an archived one. The other items keep their effect.
///
/// An edge must settle what it has accepted, so it gets statuses. Timestamp 0 tells it that an id exists but was not compared.
pub(crate) fn check_results(
    sections: &[(SectionKind, usize, &[u8])],
    results: &mut RequestResults,
) -> Result<(), Refused> {
    let all = results.sections.iter_mut().flatten().enumerate();
    let mut met = all
        .filter(|(_, result)| matches!(result.status, ARCHIVED | ORIGINAL_ARCHIVED))
        .peekable();
    if met.peek().is_none() {
        return Ok(());
    }
    if namespaces(sections).any(|namespace| namespace == edge::NAMESPACE) {
        for (_, result) in met {
            result.timestamp = 0;
            result.status = match result.status {
                ARCHIVED => CreateTransferStatus::Exists,
                _ => CreateTransferStatus::PendingTransferExpired,
            }
            .code();
        }
        return Ok(());
    }
    let (mut reason, mut count, mut violations) = (Reason::OriginalArchived, 0, Vec::new());
    for (position, result) in met {
        let why = match result.status {
            ARCHIVED => {
                reason = Reason::Archived;
                "its id was applied and is archived, so do not send it under a new one"
            }
            _ => "its pending transfer has ended and is archived",
        };
        count += 1;
        violations.extend(
            (count <= NAMED_MAX).then(|| FieldError::new(format!("transfers[{position}]"), why)),
        );
    }
    let message = format!(
        "{} ({count} in all; see `farthing archive list`). The other items were processed: repeat them with the same ids for their results",
        violations[0]
    );
    Err(Refused {
        violations,
        ..Refused::new(reason, message)
    })
}
