//! A snapshot's transfer continues where an interrupted one ended.

use super::compare::assert_equal;
use super::install::snapshot_of;
use super::workload::{Ids, log};
use super::*;
use crate::{Checkpoint, Incoming, Store};

/// Begins a transfer as the transport does.
fn begin(handle: &Handle, checkpoint: &Checkpoint) -> Incoming {
    let held = handle.held_files();
    let skipped = checkpoint.manifest().files.iter().map(|file| {
        let held = held.iter().find(|held| held.file == *file);
        held.map_or(0, |held| held.bytes)
    });
    let skipped: Vec<u64> = skipped.collect();
    Handle::resume(handle, checkpoint.manifest().clone(), &skipped).unwrap()
}

/// Sends up to `budget` bytes of SST files, which come first, and returns how many.
fn send(incoming: &mut Incoming, checkpoint: &Checkpoint, budget: u64) -> Result<u64, Error> {
    let mut sent = 0;
    while let Some((position, offset)) = incoming.next()
        && sent < budget
    {
        let name = &checkpoint.manifest().files[position].name;
        let bytes = std::fs::read(checkpoint.dir().join(name)).unwrap();
        let count = (bytes.len() as u64 - offset).min(budget - sent);
        incoming.write(
            position,
            offset,
            &bytes[offset as usize..][..count as usize],
        )?;
        sent += if name.ends_with(".sst") { count } else { 0 };
    }
    Ok(sent)
}

fn sst_bytes(checkpoint: &Checkpoint) -> u64 {
    let files = checkpoint.manifest().files.iter();
    let sorted = files.filter(|file| file.name.ends_with(".sst"));
    sorted.map(|file| file.length).sum()
}

fn transfers(dir: &Path) -> usize {
    std::fs::read_dir(dir.join("incoming")).unwrap().count()
}

#[test]
fn no_byte_is_sent_twice_across_interruptions_and_restarts() {
    let log = log(41, 120, 30, Ids::Random);
    let (source, dir) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let checkpoint = snapshot_of(source.path(), &log, 120);
    let (total, mut sent) = (sst_bytes(&checkpoint), 0);
    for _ in 0..3 {
        let (_writer, handle) = open(config(dir.path(), 100));
        // The first transfer still waits for its sender when the second begins.
        let mut abandoned = begin(&handle, &checkpoint);
        sent += send(&mut abandoned, &checkpoint, total / 7).unwrap();
        sent += send(&mut begin(&handle, &checkpoint), &checkpoint, total / 7).unwrap();
        assert!(send(&mut abandoned, &checkpoint, u64::MAX).is_err());
        assert_eq!(transfers(dir.path()), 1);
    }
    {
        // The node stops while it checks the complete snapshot.
        let (_writer, handle) = open(config(dir.path(), 100));
        let mut incoming = begin(&handle, &checkpoint);
        sent += send(&mut incoming, &checkpoint, u64::MAX).unwrap();
        incoming.finish().unwrap();
    }
    let (mut writer, handle) = open(config(dir.path(), 100));
    let mut incoming = begin(&handle, &checkpoint);
    sent += send(&mut incoming, &checkpoint, u64::MAX).unwrap();
    assert_eq!(sent, total);
    let (path, manifest) = incoming.finish().unwrap();
    writer.install(path, &manifest).unwrap();
    assert_equal(&handle.reader().unwrap(), &reference(&log, 120));
    assert_eq!(transfers(dir.path()), 0);
}

#[test]
fn a_newer_snapshot_reuses_the_files_of_an_older_one() {
    let log = log(42, 125, 30, Ids::Random);
    let (source, dir) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (mut sender, sender_handle) = open(config(source.path(), 10_000));
    let [older, newer] = [120, 125].map(|end| {
        replay(&mut sender, &log[..end]).unwrap();
        sender_handle
            .build_checkpoint(&sender.seal().unwrap())
            .unwrap()
    });
    let (mut writer, handle) = open(config(dir.path(), 100));
    let first = send(&mut begin(&handle, &older), &older, sst_bytes(&older) / 2).unwrap();
    let mut incoming = begin(&handle, &newer);
    let second = send(&mut incoming, &newer, u64::MAX).unwrap();
    assert_eq!(first + second, sst_bytes(&newer));
    let (path, manifest) = incoming.finish().unwrap();
    writer.install(path, &manifest).unwrap();
    assert_equal(&handle.reader().unwrap(), &reference(&log, 125));
}

#[test]
fn corrupt_held_bytes_are_sent_again() {
    let log = log(43, 120, 30, Ids::Random);
    let (source, dir) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let checkpoint = snapshot_of(source.path(), &log, 120);
    let (mut writer, handle) = open(config(dir.path(), 100));
    let mut first = begin(&handle, &checkpoint);
    let (position, _) = first.next().unwrap();
    first.write(position, 0, b"not the file").unwrap();
    drop(first);
    let failed = send(&mut begin(&handle, &checkpoint), &checkpoint, u64::MAX);
    assert!(matches!(failed, Err(Error::Snapshot(_))));
    assert_eq!(handle.held_files(), []);

    let mut claimed = vec![0; checkpoint.manifest().files.len()];
    claimed[position] = 5;
    let refused = Handle::resume(&handle, checkpoint.manifest().clone(), &claimed);
    assert!(matches!(refused, Err(Error::Snapshot(_))));

    let mut incoming = begin(&handle, &checkpoint);
    send(&mut incoming, &checkpoint, u64::MAX).unwrap();
    let (path, manifest) = incoming.finish().unwrap();
    writer.install(path, &manifest).unwrap();
    assert_equal(&handle.reader().unwrap(), &reference(&log, 120));
}

#[test]
fn held_files_go_when_the_node_has_caught_up_from_the_log() {
    let log = log(44, 120, 30, Ids::Random);
    let (source, dir) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let checkpoint = snapshot_of(source.path(), &log, 100);
    let (mut writer, handle) = open(config(dir.path(), 100));
    send(&mut begin(&handle, &checkpoint), &checkpoint, 5_000).unwrap();
    for (end, left) in [(50, 1), (120, 0)] {
        replay(&mut writer, &log[..end]).unwrap();
        handle.build_checkpoint(&writer.seal().unwrap()).unwrap();
        assert_eq!(transfers(dir.path()), left);
    }
}
