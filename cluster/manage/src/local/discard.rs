//! Runs the steps of `farthing-node discard-entry` on every node of a local cluster.

use std::ffi::OsString;
use std::path::Path;

use serde_json::Value;

use super::actions::Actions;
use super::layout::{Layout, write_whole};
use crate::failure::{Code, Failure};
use crate::node_program::NodeProgram;

/// Discards the log from entry `index` on, if no node has applied that entry. Repeating it finishes an interrupted run.
/// The operator vouches for the nodes in `lost`, which have no usable directory, and in `assume_unapplied`.
///
/// # Errors
/// [`Code::Usage`] while a node runs, [`Code::CheckFailed`] when a node may have applied the entry, [`Code::Io`].
pub fn discard_entry(
    layout: &Layout,
    index: u64,
    lost: &[u64],
    assume_unapplied: &[u64],
    node_bin: Option<&Path>,
) -> Result<Actions, Failure> {
    let ids: Vec<u64> = layout
        .existing()?
        .nodes
        .iter()
        .map(|node| node.id)
        .collect();
    let _lock = layout.lock()?;
    if let Some(id) = ids.iter().find(|id| layout.pid(**id).is_some()) {
        return Err(Failure::new(Code::Usage, format!("node {id} is running")).advise(
            "if the cluster still serves, replace the failed node instead; otherwise run `farthing cluster down` first",
        ));
    }
    let run = Discard {
        layout,
        program: NodeProgram::find(node_bin)?,
        index,
        lost,
        assume_unapplied,
    };
    let journal = layout.dir().join(format!("discard-{index}.jsonl"));
    // An earlier run may have committed on a node whose directory is unreadable now.
    let is_resumed = journal.exists();
    let mut prepared = Vec::new();
    let result = run.prepare(&ids, &mut prepared).and_then(|reports| {
        write_whole(&journal, reports.as_bytes())?;
        run.commit(&prepared, &journal)
    });
    let has_begun = |id: &u64| {
        layout
            .node_data(*id)
            .join(format!("discarded/{index}"))
            .exists()
    };
    if result.is_err() {
        let may_have_committed = ids.iter().any(has_begun) || (is_resumed && prepared != ids);
        if may_have_committed {
            return result;
        }
        for id in prepared {
            run.step("cancel", id, &[])?;
        }
    }
    let _ = std::fs::remove_file(journal);
    result
}

struct Discard<'a> {
    layout: &'a Layout,
    program: NodeProgram,
    index: u64,
    lost: &'a [u64],
    assume_unapplied: &'a [u64],
}

impl Discard<'_> {
    /// Returns the reports, one per line. `prepared` lists the prepared nodes even after a failure.
    fn prepare(&self, ids: &[u64], prepared: &mut Vec<u64>) -> Result<String, Failure> {
        let mut reports = Vec::new();
        for &id in ids {
            match self.step("prepare", id, &[self.index.to_string().into()]) {
                Ok(report) => {
                    prepared.push(id);
                    reports.push(report.to_string());
                }
                Err(failure) if failure.code == Code::Io && self.lost.contains(&id) => {}
                Err(failure) => return Err(failure),
            }
        }
        if reports.is_empty() {
            return Err(
                Failure::new(Code::CheckFailed, "every node is lost").advise("restore a backup")
            );
        }
        Ok(reports.join("\n"))
    }

    fn commit(&self, ids: &[u64], reports: &Path) -> Result<Actions, Failure> {
        let mut arguments = vec![OsString::from(reports)];
        for (flag, nodes) in [
            ("lost", self.lost),
            ("assume-unapplied", self.assume_unapplied),
        ] {
            arguments.extend(nodes.iter().map(|id| format!("--{flag}={id}").into()));
        }
        let mut actions = Actions::default();
        for &id in ids {
            let changed = self.step("commit", id, &arguments)?["changed"] == true;
            actions.add(
                id,
                if changed {
                    "discarded"
                } else {
                    "already discarded"
                },
            );
        }
        Ok(actions)
    }

    fn step(&self, step: &str, id: u64, arguments: &[OsString]) -> Result<Value, Failure> {
        let command: [OsString; 3] = [
            "discard-entry".into(),
            step.into(),
            self.layout.node_data(id).into(),
        ];
        let response: Value = self.program.ask(command.iter().chain(arguments))?;
        let code = match response["refused"].as_str() {
            None => return Ok(response),
            Some("unsafe") => Code::CheckFailed,
            Some(_) => Code::Io,
        };
        Err(
            Failure::new(code, format!("cannot discard entry {}", self.index))
                .because(response["what"].as_str().unwrap_or_default()),
        )
    }
}
