//! Lists a run's faults and the harness's own events in `timeline.txt`.

use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::Path;

use super::folder::HISTORY;
use crate::history::{Function, Process, Reader, Value};

pub(super) fn write(dir: &Path) -> anyhow::Result<()> {
    let mut out = BufWriter::new(File::create(dir.join("timeline.txt"))?);
    for event in Reader::open(&dir.join(HISTORY))? {
        let event = event?;
        let is_summary = matches!(
            event.function,
            Function::FinalRead | Function::Followed | Function::Coverage
        );
        if is_summary || matches!(event.process, Process::Worker(_)) {
            continue;
        }
        let at_s = event.time as f64 / 1e9;
        write!(out, "{at_s:9.3} {}", event.function.name())?;
        if let Some(node) = event.facts.node {
            write!(out, " node {node}")?;
        }
        if let Some(term) = event.facts.term {
            write!(out, " term {term}")?;
        }
        match &event.value {
            Value::Fault(fault) => {
                writeln!(out, " {:?} {:?} {}", fault.phase, fault.nodes, fault.detail)?;
            }
            Value::Text(text) => writeln!(out, " {text}")?,
            _ => writeln!(out)?,
        }
    }
    Ok(out.flush()?)
}
