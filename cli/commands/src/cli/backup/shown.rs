//! What the commands answer.

use farthing_backup::{Base, Catalog, Findings, Pruned};
use serde::Serialize;

use super::super::values::moment_text;
use crate::node_program::Made;
use crate::output::{Align, Report, Table, bytes, count};

/// A base, and how far a restore from it reaches.
#[derive(Debug, Serialize)]
struct Row {
    made_at: String,
    cluster_id: String,
    log_index: u64,
    sequence: u64,
    timestamp: u64,
    account_count: u64,
    transfer_count: u64,
    bytes: u64,
    digest: String,
    /// The last entry that can be restored from this base, and the last change in it; 0 where nobody knew.
    reaches_index: u64,
    reaches_sequence: u64,
    reaches_timestamp: u64,
}

#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(super) struct Bases(Vec<Row>);

impl Bases {
    pub(super) fn of(catalog: &Catalog) -> Self {
        Self(
            catalog
                .bases
                .iter()
                .map(|base| row(base, catalog))
                .collect(),
        )
    }

    pub(super) fn one(base: &Base) -> Self {
        Self(vec![row(base, &Catalog::default())])
    }
}

fn row(base: &Base, catalog: &Catalog) -> Row {
    let reaches = catalog.reaches(base.log_index);
    Row {
        made_at: base.made_at.clone(),
        cluster_id: base.cluster_id.clone(),
        log_index: base.log_index,
        sequence: base.sequence,
        timestamp: base.timestamp,
        account_count: base.account_count,
        transfer_count: base.transfer_count,
        bytes: base.length(),
        digest: base.digest.clone(),
        reaches_index: reaches.last,
        reaches_sequence: reaches.sequence.max(base.sequence),
        reaches_timestamp: reaches.timestamp.max(base.timestamp),
    }
}

impl Report for Bases {
    fn table(&self) -> Table {
        let mut table = Table::new(&[
            ("made", Align::Left),
            ("accounts", Align::Right),
            ("transfers", Align::Right),
            ("size", Align::Right),
            ("from change", Align::Right),
            ("to change", Align::Right),
            ("of", Align::Left),
        ]);
        for row in &self.0 {
            table.row(vec![
                row.made_at.clone(),
                count(row.account_count),
                count(row.transfer_count),
                bytes(row.bytes),
                row.sequence.to_string(),
                row.reaches_sequence.to_string(),
                moment_text(row.reaches_timestamp),
            ]);
        }
        table
    }
}

#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(in crate::cli) struct Restored(pub(in crate::cli) Made);

impl Report for Restored {
    fn table(&self) -> Table {
        let made = &self.0;
        let mut pairs = vec![
            ("cluster", made.cluster_id.clone()),
            ("accounts", count(made.account_count)),
            ("transfers", count(made.transfer_count)),
            ("last change", made.sequence.to_string()),
            ("of", moment_text(made.timestamp)),
            ("digest", made.digest.clone()),
            ("entries applied", count(made.entries)),
            ("digests compared", count(made.digests_compared)),
        ];
        if let Some(kept) = &made.kept {
            pairs.push(("kept", kept.clone()));
        }
        Table::pairs(pairs)
    }
}

#[derive(Debug, Serialize)]
pub(super) struct Verified {
    bases: usize,
    files: u64,
    bytes: u64,
    wrong: Vec<String>,
    gaps: Vec<String>,
    cold: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    restored: Option<Made>,
}

impl Verified {
    pub(super) fn new(catalog: &Catalog, findings: Findings, restored: Option<Made>) -> Self {
        Self {
            bases: catalog.bases.len(),
            files: findings.files,
            bytes: findings.bytes,
            wrong: findings.wrong,
            gaps: findings.gaps,
            cold: findings.cold,
            restored,
        }
    }
}

impl Report for Verified {
    fn table(&self) -> Table {
        let mut pairs = vec![
            ("bases", count(self.bases as u64)),
            ("files", count(self.files)),
            ("size", bytes(self.bytes)),
            ("wrong", count(self.wrong.len() as u64)),
        ];
        if let Some(made) = &self.restored {
            pairs.extend([
                ("restored up to change", made.sequence.to_string()),
                ("of", moment_text(made.timestamp)),
                ("digest", made.digest.clone()),
                ("digests compared", count(made.digests_compared)),
            ]);
        }
        Table::pairs(pairs)
    }

    fn notes(&self) -> Vec<String> {
        let wrong = self.wrong.iter().map(|what| format!("WRONG: {what}"));
        let gaps = self.gaps.iter().map(|what| format!("GAP: {what}"));
        let cold = self.cold.first().map(|object| {
            format!(
                "COLD: not read, and needed by some restore points: {} objects in cold storage, such as {object}",
                self.cold.len()
            )
        });
        wrong.chain(gaps).chain(cold).collect()
    }
}

#[derive(Debug, Serialize)]
pub(super) struct PrunedRow {
    bases: u64,
    files: u64,
    log_parts: u64,
    bytes: u64,
}

impl From<&Pruned> for PrunedRow {
    fn from(pruned: &Pruned) -> Self {
        Self {
            bases: pruned.bases,
            files: pruned.files,
            log_parts: pruned.log,
            bytes: pruned.bytes,
        }
    }
}

impl Report for PrunedRow {
    fn table(&self) -> Table {
        Table::pairs([
            ("bases removed", count(self.bases)),
            ("files removed", count(self.files)),
            ("parts of the log removed", count(self.log_parts)),
            ("bytes freed", bytes(self.bytes)),
        ])
    }
}
