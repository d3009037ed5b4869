//! Turns orders into the bytes of a file.

use chrono::DateTime;
use farthing_client::services::RESTORED;

use super::{Error, FileRail, Format};
use crate::ach::adapter::{days, file_numbers, numbered_identity};
use crate::ach::outgoing::{FileIdentity, TRACES, credits, stamp, with_reference};
use crate::adapter::Now;
use crate::failure::{Class, Failure};
use crate::iso20022::pain001;
use crate::order::Order;
use crate::payee::Details;
use crate::workflow::steps::SECOND_NS;
use crate::workflow::store::{self, shared_record, update_number};

/// Trace numbers left out after a restore, because lost files may have used them.
const RESTORE_GAP: u64 = 1_000_000;

#[derive(Default)]
struct Numbers {
    identity: Option<FileIdentity>,
    first_trace: u64,
    is_reinitiated: bool,
}

fn unwritable(error: impl ToString) -> Failure {
    Failure::new(Class::Permanent, "", error.to_string())
}

/// The last of `count` trace numbers after `last`. They must ascend within a file, so they wrap only between files.
fn reserve_traces(last: u64, count: u64) -> u64 {
    if last + count > TRACES {
        count
    } else {
        last + count
    }
}

impl FileRail {
    /// Whether the format can carry this order.
    pub(crate) fn check(&self, order: &Order, details: &Details, now: Now) -> Result<(), Failure> {
        self.encode(
            "CHECK",
            std::slice::from_ref(order),
            std::slice::from_ref(details),
            &Numbers::default(),
            now,
        )
        .map(drop)
    }

    /// `details` is parallel to `orders`.
    pub(super) async fn render(
        &self,
        file: &str,
        orders: &[Order],
        details: &[Details],
        is_reinitiated: bool,
    ) -> Result<Vec<u8>, Error> {
        let now = self.clock.now();
        let mut numbers = Numbers {
            is_reinitiated,
            ..Numbers::default()
        };
        if let Format::Ach(from) = &self.format {
            let busy = || Error::Refused("no ACH file number is free".to_owned());
            let (series, usable) = file_numbers(from, &self.calendar, now).ok_or_else(busy)?;
            // Consecutive files get consecutive modifiers, for banks that ignore the creation time.
            let next = |last: u64| {
                (usable.start.max(last + 1)..usable.end).find(|it| it % 36 == (last + 1) % 36)
            };
            let number =
                update_number(&*self.store, format!("files/{series}").as_bytes(), next).await?;
            numbers.identity = Some(numbered_identity(number.ok_or_else(busy)?));
            let count = orders.len() as u64;
            let restored = shared_record(&*self.store, RESTORED.1).await?;
            // The counter's digits above the trace number hold the time of the last restore that it has seen.
            let era = store::number(restored.as_ref()) / SECOND_NS * (TRACES + 1);
            let next = |counter: u64| {
                let mut last = counter % (TRACES + 1);
                if counter - last != era {
                    last = (last + RESTORE_GAP) % TRACES;
                }
                Some(era + reserve_traces(last, count))
            };
            let last =
                update_number(&*self.store, format!("traces/{series}").as_bytes(), next).await?;
            numbers.first_trace = last.ok_or_else(busy)? - era + 1 - count;
        }
        self.encode(file, orders, details, &numbers, now)
            .map_err(|failure| Error::Refused(failure.message))
    }

    fn encode(
        &self,
        name: &str,
        orders: &[Order],
        details: &[Details],
        numbers: &Numbers,
        now: Now,
    ) -> Result<Vec<u8>, Failure> {
        let payments = orders.iter().zip(Details::padded(details));
        match &self.format {
            Format::Ach(from) => {
                let (created, effective) = days(&self.calendar, now);
                let identity = numbers.identity.unwrap_or(FileIdentity {
                    created,
                    minute: 0,
                    modifier: 'A',
                });
                let orders: Vec<_> = payments
                    .map(|(order, details)| with_reference(order, details))
                    .collect();
                let mut file = credits(from, &orders, identity, effective)?;
                stamp(&mut file, numbers.first_trace, numbers.is_reinitiated);
                for batch in &mut file.batches {
                    name.clone_into(&mut batch.company_data);
                }
                file.write().map_err(unwritable)
            }
            Format::Pain001(profile) => {
                let transfers = payments
                    .map(|(order, details)| profile.transfer(order, details))
                    .collect::<Result<Vec<_>, _>>()?;
                let created =
                    DateTime::from_timestamp((now / SECOND_NS) as i64, 0).unwrap_or_default();
                pain001::write_as(
                    profile,
                    name,
                    created,
                    profile.execution_date(&self.calendar, self.currency, now),
                    &transfers,
                    details,
                )
                .map_err(unwritable)
            }
        }
    }

    /// When a file of this time settles. Without cut-offs, the calendar may say that is before its execution date.
    pub(crate) fn settles(&self, now: Now) -> Now {
        let date = match &self.format {
            Format::Ach(_) => days(&self.calendar, now).1,
            Format::Pain001(profile) => profile.execution_date(&self.calendar, self.currency, now),
        };
        let executed = date
            .and_time(chrono::NaiveTime::MIN)
            .and_utc()
            .timestamp()
            .unsigned_abs()
            * SECOND_NS;
        self.calendar
            .passage(now)
            .map_or(now, |passage| passage.settles)
            .max(executed)
    }

    /// The largest total that the format's control fields hold.
    pub(super) fn total_max(&self) -> u64 {
        match self.format {
            Format::Ach(_) => 999_999_999_999,
            Format::Pain001(_) => 999_999_999_999_999_999,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn trace_numbers_wrap_between_files() {
        assert_eq!(reserve_traces(TRACES - 5, 5), TRACES);
        assert_eq!(reserve_traces(TRACES - 5, 6), 6);
    }
}
