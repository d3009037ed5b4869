//! Removing what no kept base needs.

use std::collections::HashSet;

use chrono::{DateTime, TimeDelta, Utc};

use crate::base::Base;
use crate::catalog::{Catalog, Description};
use crate::check::read_files;
use crate::error::Error;
use crate::folder::Marker;
use crate::place::Place;
use crate::retention::{Retention, confirmed_now};

/// What was removed.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Pruned {
    /// Bases.
    pub bases: u64,
    /// Files of bases.
    pub files: u64,
    /// Parts of the log.
    pub log: u64,
    /// Bytes in all.
    pub bytes: u64,
    /// The first delete that the destination refused, with its reason. A later run deletes what is still locked.
    pub refused: Option<String>,
}

impl Pruned {
    /// Whether the object is gone.
    async fn delete(&mut self, place: &Place, object: &str) -> Result<bool, Error> {
        match place.delete(object).await {
            Err(error) if error.is_refusal() => {
                self.refused.get_or_insert_with(|| {
                    format!("the destination refuses to delete {object}, because of a lock or a missing permission: {error}")
                });
                Ok(false)
            }
            deleted => deleted.map(|()| true),
        }
    }
}

/// A base that retention counts.
struct Candidate<'a> {
    log_index: u64,
    made: Option<DateTime<Utc>>,
    /// `None` if its description is in cold storage.
    base: Option<&'a Base>,
}

fn candidates(catalog: &Catalog) -> Vec<Candidate<'_>> {
    let readable = catalog.bases.iter().map(|base| Candidate {
        log_index: base.log_index,
        made: base.made(),
        base: Some(base),
    });
    let cold = catalog.cold.iter().map(|base| Candidate {
        log_index: base.log_index,
        made: Some(base.made),
        base: None,
    });
    let mut all: Vec<_> = readable.chain(cold).collect();
    all.sort_by_key(|candidate| candidate.log_index);
    all
}

/// Keeps the bases that `retention` asks for, at least one, and the log from the oldest of them on. Files of the last day stay: they may
/// be of a base that somebody is taking. Before it deletes a base, it reads the oldest one that stays, and keeps more if that one is corrupt.
///
/// # Errors
/// When the place cannot be read or reached; what is kept is complete at every moment.
pub async fn prune(place: &Place, retention: Retention) -> Result<Pruned, Error> {
    if crate::Archive::read(place).await?.is_some() {
        return Err(place.failed("it is an archive, and the only copy of its history"));
    }
    // Before the markers: a base that starts in between then loses no file, whatever the clock says.
    let files = place.objects("files").await?;
    // Before the catalog: a base that completes in between is then covered by one of the two.
    let markers = place.objects("pending").await?;
    let (catalog, unreadable) = Catalog::survey(place).await?;
    let mut pruned = Pruned::default();
    let Some(mut first) = first_intact(place, &catalog, retention).await? else {
        return Ok(pruned);
    };
    // A description goes before its files, and one that the destination keeps also keeps its files and log.
    for description in Description::list(place).await? {
        if description.log_index < first {
            match pruned.delete(place, &description.object.name).await? {
                true => pruned.bases += u64::from(!description.is_superseded),
                false => first = description.log_index,
            }
        } else if description.is_superseded {
            // It is never read, so it may stay.
            let _ = place.delete(&description.object.name).await;
        }
    }
    let mut pending = Vec::new();
    let abandoned_before = confirmed_now(&catalog) - TimeDelta::days(30);
    for object in &markers {
        let marker = Marker::parse(&object.name);
        if object.modified < abandoned_before
            || catalog.bases.iter().any(|base| marker.is_ended_by(base))
        {
            let _ = place.delete(&object.name).await;
        } else {
            pending.push(format!("files/{}/", marker.folder));
        }
    }
    let unknown = unreadable.iter().map(|base| base.log_index);
    let mut unknown = unknown.chain(catalog.cold.iter().map(|base| base.log_index));
    if let Some(log_index) = unknown.find(|log_index| *log_index >= first) {
        tracing::warn!(
            "keeping all state files, because the description of base {log_index} is corrupt or in cold storage"
        );
    } else {
        let kept = catalog.bases.iter().filter(|base| base.log_index >= first);
        let needed: HashSet<String> = kept
            .flat_map(|base| base.files.iter().map(|file| base.file_object(file)))
            .collect();
        // A younger file may belong to a base that is being taken.
        let last = Utc::now() - TimeDelta::days(1);
        for file in files {
            if file.modified <= last
                && !needed.contains(&file.name)
                && !pending.iter().any(|folder| file.name.starts_with(folder))
                && pruned.delete(place, &file.name).await?
            {
                pruned.files += 1;
                pruned.bytes += file.length;
            }
        }
    }
    for part in &catalog.log {
        if part.last <= first && pruned.delete(place, &part.object()).await? {
            pruned.log += 1;
            pruned.bytes += part.length;
        }
    }
    Ok(pruned)
}

/// The log index of the oldest base to keep. What is in cold storage cannot be read, and counts as intact.
async fn first_intact(
    place: &Place,
    catalog: &Catalog,
    retention: Retention,
) -> Result<Option<u64>, Error> {
    let candidates = candidates(catalog);
    let made: Vec<_> = candidates.iter().map(|base| base.made).collect();
    let mut first = retention.first_kept(&made, confirmed_now(catalog));
    while first > 0
        && let Some(base) = candidates[first].base
        && !is_intact(place, base).await?
    {
        tracing::warn!(
            "{} cannot be restored; keeping an older base",
            base.object()
        );
        first -= 1;
    }
    Ok(candidates.get(first).map(|base| base.log_index))
}

async fn is_intact(place: &Place, base: &Base) -> Result<bool, Error> {
    Ok(crate::manifest::check(base).is_ok()
        && read_files(place, base, base.files.iter().collect())
            .await?
            .corrupt
            .is_empty())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::time::{Duration, SystemTime};

    use super::*;

    #[tokio::test]
    async fn files_of_a_base_on_its_way_stay() {
        let dir = tempfile::tempdir().unwrap();
        let place = Place::open(dir.path().to_str().unwrap()).unwrap();
        let base = Base::new(String::new(), Default::default());
        let text = serde_json::to_vec(&base).unwrap();
        place.put(&base.object(), text.into()).await.unwrap();
        for object in ["files/2-1/old", "files/2-1/young"] {
            place.put(object, "x".into()).await.unwrap();
        }
        let old = std::fs::File::options()
            .write(true)
            .open(dir.path().join("files/2-1/old"));
        let before = SystemTime::now() - Duration::from_secs(2 * 86_400);
        old.unwrap().set_modified(before).unwrap();
        let newest = Retention {
            count: Some(1),
            age: None,
        };
        for marker in ["pending/2-1", "pending/2-1_00000000000000000007"] {
            place.put(marker, "".into()).await.unwrap();
            assert_eq!(prune(&place, newest).await.unwrap().files, 0);
            place.delete(marker).await.unwrap();
        }
        assert_eq!(prune(&place, newest).await.unwrap().files, 1);
        assert!(dir.path().join("files/2-1/young").exists());
    }
}
