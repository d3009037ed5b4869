//! How close the state is to the limits that come with age. See `docs/operating/capacity.md`.

use std::sync::Arc;
use std::time::{Duration, Instant};

use farthing_ledger::{NAMESPACE_BYTES_MAX, NAMESPACE_ROWS_MAX, NamespaceTotals};

use super::context::Context;
use crate::{cold, storage};

/// What a snapshot manifest can list, at up to 25 bytes a file.
pub(super) const FILES_MAX: u64 = cold::MANIFEST_BYTES_MAX as u64 / 25;
/// The fullest namespaces are reported.
const NAMESPACES: usize = 10;
const ALARM_RATIO: f64 = 0.8;
const PAUSE_MIN: Duration = Duration::from_secs(10);

#[derive(Debug, Default)]
pub(super) struct Growth {
    pub(super) files: u64,
    /// The used share of the nearer limit, descending.
    pub(super) namespaces: Vec<(u32, f64)>,
    archive_alarms: Vec<String>,
}

impl Growth {
    fn measure(storage: &storage::Handle) -> Result<Self, storage::Error> {
        let mut growth = Self {
            files: storage.file_count()?,
            archive_alarms: super::archives::alarms(storage)?,
            namespaces: vec![],
        };
        for row in storage.reader()?.all_namespaces()? {
            growth.add(row?);
        }
        Ok(growth)
    }

    fn add(&mut self, (namespace, totals): (u32, NamespaceTotals)) {
        let used = f64::max(
            totals.rows as f64 / NAMESPACE_ROWS_MAX as f64,
            totals.bytes as f64 / NAMESPACE_BYTES_MAX as f64,
        );
        let at = self.namespaces.partition_point(|(_, other)| *other >= used);
        self.namespaces.insert(at, (namespace, used));
        self.namespaces.truncate(NAMESPACES);
    }

    pub(super) fn alarms(&self) -> Vec<String> {
        let files = (self.files as f64 >= ALARM_RATIO * FILES_MAX as f64)
            .then(|| format!("the state has {} files and the limit is {FILES_MAX}; see docs/operating/capacity.md", self.files));
        let full = self
            .namespaces
            .iter()
            .filter(|(_, used)| *used >= ALARM_RATIO);
        let full = full.map(|(id, used)| format!("record namespace {id} is {:.0} % full, deleted rows included; see docs/operating/capacity.md", 100.0 * used));
        files
            .into_iter()
            .chain(full)
            .chain(self.archive_alarms.clone())
            .collect()
    }
}

/// Measures for at most 1 % of the time.
pub(super) async fn watch(context: Context) {
    loop {
        let (began, storage) = (Instant::now(), context.storage().clone());
        match tokio::task::spawn_blocking(move || Growth::measure(&storage)).await {
            Ok(Ok(growth)) => context.growth().store(Arc::new(growth)),
            Ok(Err(error)) => tracing::warn!(%error, "cannot measure the state's growth"),
            Err(_) => return,
        }
        let pause = PAUSE_MIN.max(100 * began.elapsed());
        tokio::time::sleep(pause).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn alarms_come_before_the_limits() {
        let mut growth = Growth {
            archive_alarms: vec![],
            files: 100_000,
            namespaces: vec![],
        };
        (1..50).for_each(|id| {
            growth.add((
                id,
                NamespaceTotals {
                    rows: 800_000,
                    bytes: 1,
                },
            ))
        });
        assert!(growth.alarms().is_empty());
        growth.add((
            70,
            NamespaceTotals {
                rows: 900_000,
                bytes: 1,
            },
        ));
        growth.add((
            71,
            NamespaceTotals {
                rows: 1,
                bytes: 1 << 30,
            },
        ));
        growth.files = 600_000;
        let alarms = growth.alarms();
        assert_eq!(alarms.len(), 3);
        assert!(
            alarms[1].contains("71 is 100 %") && alarms[2].contains("70 is 86 %"),
            "{alarms:?}"
        );
    }
}
