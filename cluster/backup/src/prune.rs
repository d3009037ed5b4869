//! Removing what no kept base needs.

use std::collections::HashSet;
use std::time::Duration;

use chrono::{DateTime, TimeDelta, Utc};

use crate::base::Base;
use crate::catalog::Catalog;
use crate::check::corrupt_files;
use crate::error::Error;
use crate::place::Place;

/// What was removed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Pruned {
    /// Bases.
    pub bases: u64,
    /// Files of bases.
    pub files: u64,
    /// Parts of the log.
    pub log: u64,
    /// Bytes in all.
    pub bytes: u64,
}

/// Which bases to keep: those that either rule asks for, and all without a rule.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Retention {
    /// The newest so many, at least one.
    pub count: Option<usize>,
    /// Those needed to restore to any time this recent.
    pub age: Option<Duration>,
}

impl Retention {
    /// The position of the oldest base to keep.
    fn first_kept(self, bases: &[Base]) -> usize {
        let by_count = self
            .count
            .map(|count| bases.len().saturating_sub(count.max(1)));
        let by_age = self.age.map(|age| {
            let age_of = |base: &Base| {
                Utc::now()
                    .signed_duration_since(DateTime::parse_from_rfc3339(&base.made_at).ok()?)
                    .to_std()
                    .ok()
            };
            bases
                .iter()
                .take_while(|base| age_of(base) >= Some(age))
                .count()
                .saturating_sub(1)
        });
        by_count.into_iter().chain(by_age).min().unwrap_or(0)
    }
}

/// Keeps the newest `keep` bases, at least one, and the log from the oldest of them on. Files of the last day stay: they may be of a
/// base that somebody is taking.
///
/// # Errors
/// When the place cannot be read or changed; what is kept is complete at every moment.
pub async fn prune(place: &Place, keep: usize) -> Result<Pruned, Error> {
    prune_with(
        place,
        Retention {
            count: Some(keep),
            age: None,
        },
    )
    .await
}

/// Like [`prune`]. Before it deletes a base, it reads the oldest one that stays, and keeps more if that one is corrupt.
///
/// # Errors
/// As [`prune`].
pub async fn prune_with(place: &Place, retention: Retention) -> Result<Pruned, Error> {
    if crate::Archive::read(place).await?.is_some() {
        return Err(place.failed("it is an archive, and the only copy of its history"));
    }
    // Before the catalog: a base that completes in between is then covered by one of the two.
    let pending = pending(place).await?;
    let (catalog, mut unreadable) = Catalog::survey(place).await?;
    let mut pruned = Pruned::default();
    let mut old = retention.first_kept(&catalog.bases);
    while old > 0 && !is_intact(place, &catalog.bases[old]).await? {
        tracing::warn!(
            "{} cannot be restored; keeping an older base",
            Base::object(catalog.bases[old].log_index)
        );
        old -= 1;
    }
    let (old, kept) = catalog.bases.split_at(old);
    let Some(first) = kept.first() else {
        return Ok(pruned);
    };
    // A base goes before its files: one without them would be a lie.
    let outdated = unreadable
        .extract_if(.., |base| base.log_index < first.log_index)
        .map(|base| base.log_index);
    let outdated: Vec<u64> = outdated
        .chain(old.iter().map(|base| base.log_index))
        .collect();
    for log_index in outdated {
        place.delete(&Base::object(log_index)).await?;
        pruned.bases += 1;
    }
    let needed: HashSet<String> = kept
        .iter()
        .flat_map(|base| base.files.iter().map(|file| base.file_object(file)))
        .collect();
    // What is younger may be of a base that somebody is taking: it belongs to none yet.
    let last = Utc::now() - TimeDelta::days(1);
    for (object, length) in place.list_until("files", last).await? {
        // An unreadable description may yet be recovered, and its files are unknown.
        if unreadable.is_empty()
            && !needed.contains(&object)
            && !pending.iter().any(|folder| object.starts_with(folder))
        {
            place.delete(&object).await?;
            pruned.files += 1;
            pruned.bytes += length;
        }
    }
    for part in &catalog.log {
        if part.last <= first.log_index {
            place.delete(&part.object()).await?;
            pruned.log += 1;
            pruned.bytes += part.length;
        }
    }
    Ok(pruned)
}

async fn is_intact(place: &Place, base: &Base) -> Result<bool, Error> {
    Ok(crate::manifest::check(base).is_ok()
        && corrupt_files(place, base, base.files.iter().collect())
            .await?
            .is_empty())
}

/// The file folders of bases that were begun in the last 30 days and are not complete.
async fn pending(place: &Place) -> Result<Vec<String>, Error> {
    let expired = place
        .list_until("pending", Utc::now() - TimeDelta::days(30))
        .await?;
    let markers = place
        .list("pending")
        .await?
        .into_iter()
        .filter(|it| !expired.contains(it));
    Ok(markers
        .map(|(name, _)| name.replacen("pending/", "files/", 1) + "/")
        .collect())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::time::SystemTime;

    use super::*;

    #[test]
    fn retention_by_age_keeps_the_base_before_the_window() {
        let bases = [40, 31, 20, 2].map(|days| Base {
            made_at: (Utc::now() - TimeDelta::days(days)).to_rfc3339(),
            ..Base::new(String::new(), Default::default())
        });
        for (count, days, first) in [
            (None, 30, 1),
            (None, 90, 0),
            (None, 1, 3),
            (Some(2), 1, 2),
            (Some(1), 30, 1),
        ] {
            let age = Some(Duration::from_secs(days * 86_400));
            assert_eq!(
                Retention { count, age }.first_kept(&bases),
                first,
                "{count:?}, {days} days"
            );
        }
    }

    #[tokio::test]
    async fn files_of_a_base_on_its_way_stay() {
        let dir = tempfile::tempdir().unwrap();
        let place = Place::open(dir.path().to_str().unwrap()).unwrap();
        let base = Base::new(String::new(), Default::default());
        let base = serde_json::to_vec(&base).unwrap();
        place.put(&Base::object(0), base.into()).await.unwrap();
        for object in ["files/2-1/old", "files/2-1/young"] {
            place.put(object, "x".into()).await.unwrap();
        }
        let old = std::fs::File::options()
            .write(true)
            .open(dir.path().join("files/2-1/old"));
        let before = SystemTime::now() - Duration::from_secs(2 * 86_400);
        old.unwrap().set_modified(before).unwrap();
        place.put("pending/2-1", "".into()).await.unwrap();
        assert_eq!(prune(&place, 1).await.unwrap().files, 0);
        place.delete("pending/2-1").await.unwrap();
        assert_eq!(prune(&place, 1).await.unwrap().files, 1);
        assert!(dir.path().join("files/2-1/young").exists());
    }
}
