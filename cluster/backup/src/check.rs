//! Looking whether everything is there that the catalogue speaks of.

use std::collections::{HashMap, HashSet};

use futures::{StreamExt as _, TryStreamExt as _, stream};

use crate::base::{Base, BaseFile};
use crate::catalog::Catalog;
use crate::download::{self, Sum};
use crate::error::Error;
use crate::place::Place;

/// What was found.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Findings {
    /// Files of bases that were looked at; those that bases share count once.
    pub files: u64,
    /// Bytes in them.
    pub bytes: u64,
    /// What is wrong, in words.
    pub wrong: Vec<String>,
    /// Log that is missing before the newest base, in words: the moments in it cannot be had.
    pub gaps: Vec<String>,
}

/// Looks for every description and file of every base, and for the log after the oldest one. With `read`, it also verifies the
/// checksums of all of them. Whether a node can use them, only a restore can tell.
///
/// # Errors
/// When the place cannot be read.
pub async fn check(place: &Place, catalog: &Catalog, read: bool) -> Result<Findings, Error> {
    let (_, unreadable) = Catalog::survey(place).await?;
    let mut findings = check_objects(place, catalog, read).await?;
    findings
        .wrong
        .splice(..0, unreadable.into_iter().map(|base| base.why));
    Ok(findings)
}

/// [`check`] for only the bases in `catalog`.
pub(crate) async fn check_objects(
    place: &Place,
    catalog: &Catalog,
    read: bool,
) -> Result<Findings, Error> {
    let there: HashMap<String, u64> = place.list("files").await?.into_iter().collect();
    let mut findings = Findings::default();
    let mut seen = HashSet::new();
    for base in &catalog.bases {
        if let Err(error) = crate::manifest::check(base) {
            findings.wrong.push(error.to_string());
        }
        let mut present = Vec::new();
        for file in &base.files {
            let object = base.file_object(file);
            if !seen.insert(object.clone()) {
                continue;
            }
            findings.files += 1;
            findings.bytes += file.length;
            match there.get(&object) {
                None => findings.wrong.push(format!("{object} is missing")),
                Some(length) if *length != file.length => findings
                    .wrong
                    .push(format!("{object} has {length} bytes, not {}", file.length)),
                Some(_) => present.push(file),
            }
        }
        if read {
            let corrupt = corrupt_files(place, base, present).await?;
            findings.wrong.extend(
                corrupt
                    .into_iter()
                    .map(|file| format!("{} is corrupt", base.file_object(file))),
            );
        }
    }
    if let Some(first) = catalog.bases.first() {
        let needed = catalog
            .log
            .iter()
            .filter(|part| part.last > first.log_index && (read || part.length == 0));
        let checks: Vec<_> = needed
            .map(|part| download::unpack(place, part, &first.cluster_id, None))
            .collect();
        let mut checks = stream::iter(checks).buffered(download::AT_ONCE);
        while let Some(checked) = checks.next().await {
            match checked {
                Err(Error::Damaged(why)) => findings.wrong.push(why),
                other => other?,
            }
        }
        if let Some(part) = catalog
            .log
            .first()
            .filter(|part| part.last <= first.log_index)
        {
            findings.gaps.push(format!("entries {} to {} of the log have no base: one was deleted, or pruning was interrupted", part.first, first.log_index));
        }
        let mut reached = first.log_index;
        for part in &catalog.log {
            if part.first > reached + 1 {
                let (from, to) = (reached + 1, part.first - 1);
                let what = format!("entries {from} to {to} of the log are missing");
                // A base behind a gap begins anew, so that the gap costs the moments up to there and nothing else.
                if catalog.bases.iter().any(|base| base.log_index >= to) {
                    findings.gaps.push(what);
                } else {
                    findings.wrong.push(what);
                }
            }
            reached = reached.max(part.last);
        }
    }
    Ok(findings)
}

/// Reads these files of a base, and returns those that are missing or corrupt.
pub(crate) async fn corrupt_files<'a>(
    place: &Place,
    base: &Base,
    files: Vec<&'a BaseFile>,
) -> Result<Vec<&'a BaseFile>, Error> {
    let checks: Vec<_> = files
        .iter()
        .map(|file| is_intact(place, base, file))
        .collect();
    let intact: Vec<bool> = stream::iter(checks)
        .buffered(download::AT_ONCE)
        .try_collect()
        .await?;
    Ok(files
        .into_iter()
        .zip(intact)
        .filter_map(|(file, is_intact)| (!is_intact).then_some(file))
        .collect())
}

async fn is_intact(place: &Place, base: &Base, file: &BaseFile) -> Result<bool, Error> {
    let mut sum = Sum::default();
    match place
        .read(&base.file_object(file), 0, |piece| {
            sum.add(piece);
            Ok(())
        })
        .await
    {
        Err(Error::Damaged(_)) => Ok(false),
        read => read.map(|()| sum.matches(file)),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::catalog::LogPart;

    #[tokio::test]
    async fn a_gap_is_damage_until_a_base_is_behind_it() {
        let dir = tempfile::tempdir().unwrap();
        let place = Place::open(dir.path().to_str().unwrap()).unwrap();
        let base = |log_index| {
            let header = farthing_client::backup::BackupHeader {
                log_index,
                ..Default::default()
            };
            Base::new(String::new(), header)
        };
        let part = |first, last| LogPart {
            first,
            last,
            sequence: 0,
            timestamp: 0,
            length: 1,
        };
        let mut catalog = Catalog {
            bases: vec![base(10), base(20)],
            log: vec![part(11, 15), part(21, 30)],
        };
        let found = check(&place, &catalog, false).await.unwrap();
        assert_eq!(
            found.wrong,
            [10, 20].map(|at| format!("the manifest in bases/{at:020}.json is corrupt"))
        );
        assert_eq!(found.gaps.len(), 1);
        catalog.bases.pop();
        let found = check(&place, &catalog, false).await.unwrap();
        assert_eq!(
            found.wrong[1..],
            ["entries 16 to 20 of the log are missing"]
        );
    }
}
