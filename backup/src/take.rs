//! Taking a base.

use std::sync::Arc;

use chrono::{SecondsFormat, Utc};
use farthing_client::backup::{BackupFile, BackupFiles, BackupRequest};
use farthing_client::{Client, ITEMS_MAX, Role, StatusReply, format_id};
use tokio::io::AsyncWriteExt as _;

use crate::base::{Base, BaseFile};
use crate::catalog::Catalog;
use crate::error::Error;
use crate::place::Place;

/// The address of a node to take from: if possible one whose log still has entry `next`, because nodes that joined later have less of
/// it; of those a follower that has everything, else the leader.
pub(crate) fn source(
    nodes: &[(String, Result<StatusReply, farthing_client::Error>)],
    next: u64,
) -> Result<String, Error> {
    let mut found = Vec::new();
    let mut why = "no node answers".to_owned();
    for (endpoint, status) in nodes {
        match status {
            Ok(status) if status.suspect.is_empty() => match status.role() {
                role @ (Role::Follower | Role::Leader) => found.push((
                    status.purged_index < next,
                    role == Role::Follower,
                    status.applied_index,
                    endpoint,
                )),
                role => why = format!("{endpoint} is {}", role.as_str_name()),
            },
            Ok(status) => why = format!("{endpoint}: {}", status.suspect),
            Err(error) => why = error.to_string(),
        }
    }
    let best = found.into_iter().max();
    best.map(|(.., endpoint)| endpoint.clone())
        .ok_or(Error::NoNode(why))
}

/// Takes the state as it is now. Files that an earlier base has brought are not brought again. `told` hears of bytes taken and of
/// bytes there are.
///
/// # Errors
/// See [`Error`]; the next attempt begins anew.
pub async fn take(
    client: &Client,
    place: &Place,
    told: impl Fn(u64, u64),
) -> Result<Arc<Base>, Error> {
    let cluster_id = client.cluster_id().map(format_id).unwrap_or_default();
    let catalog = Catalog::read(place).await?;
    catalog.check_cluster(place, &cluster_id)?;
    let held = match catalog.bases.last() {
        Some(last) => held(place, last).await?,
        None => BackupRequest::default(),
    };
    let endpoint = source(&client.statuses().await, u64::MAX)?;
    let mut files = client.backup(&endpoint, held).await?;
    let mut base = Base::new(cluster_id, files.header.clone());
    let all = base.length();
    let mut taken = 0;
    let arrived = |taken| told(taken, all);
    while next_file(place, &base, &mut files, &mut taken, &arrived).await? {}
    check_complete(place, &base).await?;
    base.made_at = Utc::now().to_rfc3339_opts(SecondsFormat::Secs, true);
    let text = serde_json::to_vec_pretty(&base).map_err(|error| place.failed(error))?;
    place
        .put(&Base::object(base.log_index), text.into())
        .await?;
    told(all, all);
    Ok(Arc::new(base))
}

/// The files of a base that are really there.
async fn held(place: &Place, base: &Base) -> Result<BackupRequest, Error> {
    let there = place.list(&format!("files/{}", base.source)).await?;
    let is_there = |file: &&BaseFile| {
        let object = (base.file_object(file), file.length);
        there.binary_search(&object).is_ok()
    };
    let mut files: Vec<_> = base.files.iter().filter(is_there).collect();
    // A request names so many at most. What it leaves out is sent again, so let that be the smallest.
    files.sort_by_key(|file| std::cmp::Reverse(file.length));
    files.truncate(ITEMS_MAX);
    Ok(BackupRequest {
        held: files
            .into_iter()
            .map(|file| BackupFile {
                name: file.name.clone(),
                length: file.length,
                crc32c: file.crc32c,
            })
            .collect(),
        held_source: base.source.clone(),
    })
}

/// Brings the next file; false behind the last.
async fn next_file(
    place: &Place,
    base: &Base,
    files: &mut BackupFiles,
    taken: &mut u64,
    told: &impl Fn(u64),
) -> Result<bool, Error> {
    let Some(mut chunk) = files.next().await? else {
        return Ok(false);
    };
    let position = chunk.file as usize;
    let damaged = |why: &str| Error::Damaged(format!("the node sent {why}"));
    let file = base.files.get(position);
    let file = file.ok_or_else(|| damaged("a file that it had not announced"))?;
    let mut writer = place.writer(&base.file_object(file))?;
    let (mut length, mut sum) = (0, 0);
    loop {
        if (chunk.file as usize, chunk.offset) != (position, length) {
            return Err(damaged("bytes that do not follow the ones before"));
        }
        length += chunk.data.len() as u64;
        *taken += chunk.data.len() as u64;
        sum = crc32c::crc32c_append(sum, &chunk.data);
        let put = writer.put(chunk.data).await;
        put.map_err(|error| place.failed(error))?;
        told(*taken);
        if length >= file.length {
            break;
        }
        let next = files.next().await?;
        chunk = next.ok_or_else(|| damaged("half a file"))?;
    }
    if (length, sum) != (file.length, file.crc32c) {
        let _ = writer.abort().await;
        return Err(damaged("a damaged file; ask another node"));
    }
    let shut = writer.shutdown().await;
    shut.map_err(|error| place.failed(error))?;
    Ok(true)
}

/// Everything is there before the base is: also files without bytes, which are not sent.
async fn check_complete(place: &Place, base: &Base) -> Result<(), Error> {
    for file in base.files.iter().filter(|file| file.length == 0) {
        place
            .put(&base.file_object(file), Default::default())
            .await?;
    }
    let there = place.list(&format!("files/{}", base.source)).await?;
    for file in &base.files {
        let object = (base.file_object(file), file.length);
        if there.binary_search(&object).is_err() {
            return Err(Error::Damaged(format!("{} did not arrive", object.0)));
        }
    }
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_node_that_has_the_log_is_asked_before_one_that_joined_later() {
        let node = |address: &str, applied_index, purged_index| {
            let status = StatusReply {
                role: Role::Follower.into(),
                applied_index,
                purged_index,
                ..StatusReply::default()
            };
            (address.to_owned(), Ok(status))
        };
        let nodes = [node("old", 90, 10), node("new", 91, 20)];
        assert_eq!(source(&nodes, 16).unwrap(), "old");
        assert_eq!(source(&nodes, 21).unwrap(), "new");
    }

    #[tokio::test]
    async fn no_more_files_are_named_than_a_request_holds() {
        let dir = tempfile::tempdir().unwrap();
        let place = Place::open(dir.path().to_str().unwrap()).unwrap();
        let file = |number| BackupFile {
            name: format!("{number:06}.sst"),
            length: 1,
            crc32c: 0,
        };
        let header = farthing_client::backup::BackupHeader {
            source: "1-00000001".into(),
            files: (0..=ITEMS_MAX).map(file).collect(),
            ..Default::default()
        };
        let base = Base::new(String::new(), header);
        std::fs::create_dir_all(dir.path().join("files/1-00000001")).unwrap();
        for file in &base.files {
            std::fs::write(dir.path().join(base.file_object(file)), "x").unwrap();
        }
        assert_eq!(held(&place, &base).await.unwrap().held.len(), ITEMS_MAX);
    }
}
