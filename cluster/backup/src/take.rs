//! Taking a base.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use chrono::{SecondsFormat, Utc};
use farthing_client::backup::{BackupFile, BackupFiles, BackupRequest};
use farthing_client::{Client, Role, StatusReply, format_id};
use tokio::io::AsyncWriteExt as _;

use crate::base::Base;
use crate::catalog::Catalog;
use crate::check::corrupt_files;
use crate::error::Error;
use crate::place::Place;

/// The address of a node to take from: if possible one whose log still has entry `next`, because nodes that joined later have less of
/// it; of those a follower that has everything, else the leader.
pub(crate) fn source(
    nodes: &[(String, Result<StatusReply, farthing_client::Error>)],
    next: u64,
) -> Result<String, Error> {
    let mut found = Vec::new();
    let mut why = "no node is reachable".to_owned();
    for (endpoint, status) in nodes {
        match status {
            Ok(status) if is_cut_off(status) => why = format!("{endpoint} is out of date"),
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

fn is_cut_off(status: &StatusReply) -> bool {
    let signs = [
        "no quorum",
        "this node has been out of date",
        "the disk is stalled",
    ];
    status
        .alarms
        .iter()
        .any(|alarm| signs.iter().any(|sign| alarm.starts_with(sign)))
}

/// Takes the state as it is now. Files that an earlier base has brought are read back, and uploaded again only if they are
/// corrupt. `told` hears of bytes taken and of bytes there are.
///
/// # Errors
/// See [`Error`]; the next attempt keeps the files that are complete.
pub async fn take(
    client: &Client,
    place: &Place,
    told: impl Fn(u64, u64),
) -> Result<Arc<Base>, Error> {
    let cluster_id = client.cluster_id().map(format_id).unwrap_or_default();
    let catalog = Catalog::read(place).await?;
    catalog.check_cluster(place, &cluster_id)?;
    let client = catalog.bind(client);
    let (endpoint, mut request) = resume(place, &client.statuses().await).await?;
    let mut unread: HashSet<_> = request
        .held
        .iter()
        .map(|file| (file.name.clone(), file.crc32c))
        .collect();
    let mut base = loop {
        let mut files = client.backup(&endpoint, request.clone()).await?;
        let base = Base::new(cluster_id.clone(), files.header.clone());
        place.put(&marker(&base), Default::default()).await?;
        let (all, mut taken) = (base.length(), 0);
        let arrived = |taken| told(taken, all);
        while next_file(place, &base, &mut files, &mut taken, &arrived).await? {}
        let reused = base
            .files
            .iter()
            .filter(|file| unread.remove(&(file.name.clone(), file.crc32c)))
            .collect();
        let corrupt = corrupt_files(place, &base, reused).await?;
        if corrupt.is_empty() {
            break base;
        }
        // Overwriting a file also repairs the older bases that share it.
        (request.held, request.held_source) = (files.header.files, base.source.clone());
        for file in corrupt {
            tracing::warn!("{} is corrupt; uploading it again", base.file_object(file));
            request.held.retain(|held| held.name != file.name);
        }
    };
    check_complete(place, &base).await?;
    base.made_at = Utc::now().to_rfc3339_opts(SecondsFormat::Secs, true);
    let text = base.encode().map_err(|error| place.failed(error))?;
    place
        .put(&Base::object(base.log_index), text.into())
        .await?;
    // Credentials may lack the delete permission. A marker only delays pruning.
    let _ = place.delete(&marker(&base)).await;
    told(base.length(), base.length());
    Ok(Arc::new(base))
}

fn marker(base: &Base) -> String {
    format!("pending/{}", base.source)
}

/// Chooses the node of which the destination holds the most bytes, and lists those files, largest first. Nodes do not share files,
/// so any other choice would upload the whole state again.
async fn resume(
    place: &Place,
    nodes: &[(String, Result<StatusReply, farthing_client::Error>)],
) -> Result<(String, BackupRequest), Error> {
    let objects = place.list("files").await?;
    let mut sources = BTreeMap::<&str, Vec<BackupFile>>::new();
    for (source, file) in objects
        .iter()
        .filter_map(|(object, length)| parse_object(object, *length))
    {
        sources.entry(source).or_default().push(file);
    }
    let usable = nodes.chunks(1).filter_map(|node| {
        let endpoint = source(node, u64::MAX).ok()?;
        let status = node[0].1.as_ref().ok()?;
        let prefix = format!("{}-", status.node_id);
        // The node's newest generation.
        Some((
            endpoint,
            sources
                .iter()
                .rfind(|(source, _)| source.starts_with(&prefix))?,
        ))
    });
    let best =
        usable.max_by_key(|(_, (_, files))| files.iter().map(|file| file.length).sum::<u64>());
    let Some((endpoint, (source, files))) = best else {
        return Ok((source(nodes, u64::MAX)?, BackupRequest::default()));
    };
    let mut held = files.clone();
    held.sort_by_key(|file| std::cmp::Reverse(file.length));
    Ok((
        endpoint,
        BackupRequest {
            held,
            held_source: (*source).to_owned(),
        },
    ))
}

/// The reverse of [`Base::file_object`].
fn parse_object(object: &str, length: u64) -> Option<(&str, BackupFile)> {
    let (source, file) = object.strip_prefix("files/")?.split_once('/')?;
    let (checksum, name) = file.split_once('-')?;
    Some((
        source,
        BackupFile {
            name: name.to_owned(),
            length,
            crc32c: u32::from_str_radix(checksum, 16).ok()?,
        },
    ))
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
    let file = file.ok_or_else(|| damaged("an unannounced file"))?;
    let mut writer = place.writer(&base.file_object(file))?;
    let copied = async {
        let (mut length, mut sum) = (0, 0);
        loop {
            if (chunk.file as usize, chunk.offset) != (position, length) {
                return Err(damaged("bytes out of order"));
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
            chunk = next.ok_or_else(|| damaged("a truncated file"))?;
        }
        if (length, sum) != (file.length, file.crc32c) {
            return Err(damaged("a corrupt file; try another node"));
        }
        Ok(())
    };
    if let Err(error) = copied.await {
        // The parts of an unfinished multipart upload are billed until it is aborted.
        let _ = writer.abort().await;
        return Err(error);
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
    async fn an_interrupted_base_resumes_at_the_same_node() {
        let dir = tempfile::tempdir().unwrap();
        let place = Place::open(dir.path().to_str().unwrap()).unwrap();
        for object in [
            "files/1-00000001/000000aa-old.sst",
            "files/1-00000002/000000ff-MANIFEST-7",
        ] {
            place.put(object, "x".into()).await.unwrap();
        }
        let nodes = [(1, Role::Leader), (2, Role::Follower)].map(|(node_id, role)| {
            (
                format!("node{node_id}"),
                Ok(StatusReply {
                    node_id,
                    role: role.into(),
                    ..Default::default()
                }),
            )
        });
        let (endpoint, request) = resume(&place, &nodes).await.unwrap();
        assert_eq!((&*endpoint, &*request.held_source), ("node1", "1-00000002"));
        assert_eq!(
            request.held,
            [BackupFile {
                name: "MANIFEST-7".into(),
                length: 1,
                crc32c: 255
            }]
        );
        assert_eq!(
            resume(&place, &nodes[1..]).await.unwrap(),
            ("node2".to_owned(), BackupRequest::default())
        );
    }
}
