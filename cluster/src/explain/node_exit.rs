//! Exit statuses of a node.

use super::{Entry, Kind, text};

pub(super) fn entries() -> Vec<Entry> {
    ROWS.iter()
        .map(|(number, name, meaning, why, advice)| {
            text(meaning, why, advice).entry(Kind::NodeExit, Some(*number), name)
        })
        .collect()
}

type Row = (u32, &'static str, &'static str, &'static str, &'static str);

/// As `farthing-node` ends; the numbers are frozen.
const ROWS: [Row; 10] = [
    (
        0,
        "stopped",
        "The node shut down on request.",
        "SIGTERM or SIGINT.",
        "Nothing.",
    ),
    (
        1,
        "failed",
        "The node could not start or continue.",
        "An address or the data directory is in use, a DNS lookup failed, or the file system returned an error.",
        "Read the last lines of its log.",
    ),
    (
        2,
        "configuration",
        "A flag or setting is invalid.",
        "It is mistyped, missing, or out of range.",
        "Run `farthing config check FILE`.",
    ),
    (
        3,
        "sync_failed",
        "The disk failed while the node ran.",
        "A write or fsync failed. The state on disk is unknown, so the node stopped.",
        "Check the disk. Restart the node if the disk is healthy, or replace the node.",
    ),
    (
        4,
        "damaged",
        "The data is corrupt and no peer can repair it.",
        "The disk lost or changed data, and the node has no peers.",
        "Copy the directory, check it with `farthing inspect DIR --verify`, and restore a backup.",
    ),
    (
        5,
        "foreign",
        "The directory belongs to another node or cluster.",
        "`dir`, `node_id` or `cluster_id` is wrong.",
        "Correct the configuration; `farthing inspect DIR` shows the directory's owner.",
    ),
    (
        6,
        "forgot",
        "The data directory is older than the state the node acknowledged to its peers.",
        "It was restored from a copy or emptied, or its disk was rolled back.",
        "Do not restart it: replace the node (`farthing cluster replace ID`).",
    ),
    (
        7,
        "damaged_again",
        "The node found corruption that a restart repairs, but could not restart itself.",
        "It already restarted three times, or its binary is missing.",
        "Restart it. If the corruption recurs, replace the disk and then the node.",
    ),
    (
        8,
        "too_old",
        "This binary does not support the cluster's feature level.",
        "The feature level was raised after an upgrade, and this is the old binary.",
        "Run the same binary as the other nodes.",
    ),
    (
        9,
        "fatal_entry",
        "A log entry cannot be applied.",
        "The entry triggers a bug, or `discard-entry` was not finished. A restart fails in the same way.",
        "Upgrade first. If no binary applies it, follow \"Fatal log entries\" in the recovery guide; `farthing inspect DIR` names the entry.",
    ),
];
