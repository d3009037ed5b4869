//! `farthing backup restore`: a new local cluster, or the first node of a deployed one.

use std::path::{Path, PathBuf};

use clap::Args;
use farthing_backup::{Place, fetch};

use super::shown::Restored;
use super::{Shown, Until};
use crate::cli::globals::Globals;
use crate::failure::{Code, Failure};
use crate::local::NODE_BIN_VARIABLE;
use crate::local::restore::{RestoreOptions, Step, apply, failure, restore};
use crate::node_program::{Made, NodeProgram};
use crate::output::Printer;
use crate::settings::Settings;

/// Restore a backup to a new cluster, at any point in time since the oldest base backup.
///
/// Creates a cluster with a new id in --dir, which must not contain one. Start it with `farthing cluster up`. State and
/// digests are verified. Linked transfers are never split, so the restore may end a few changes before the requested
/// point. Repeat an interrupted restore with the same --dir to resume its download.
#[derive(Debug, Args)]
pub(in crate::cli) struct RestoreArgs {
    /// Backup directory or URL.
    #[arg(value_name = "DESTINATION")]
    place: String,
    #[command(flatten)]
    until: Until,
    /// Fill the empty data directory of a new cluster's first node, instead of --dir. The node's settings come from
    /// its `FARTHING_NODE_*` variables, or from the file in `FARTHING_NODE_CONFIG`.
    #[arg(long, conflicts_with_all = ["nodes", "insecure"])]
    into_node: bool,
    /// Number of nodes in the new cluster, 1 to 9.
    #[arg(long, default_value_t = 3, value_name = "COUNT")]
    nodes: u64,
    /// Disable TLS and authentication in the new cluster (loopback only).
    #[arg(long)]
    insecure: bool,
    /// Node binary [default: farthing-node next to this binary, else on PATH].
    #[arg(long, env = NODE_BIN_VARIABLE, value_name = "FILE")]
    node_bin: Option<PathBuf>,
}

impl RestoreArgs {
    pub(super) async fn run(self, globals: &Globals, printer: Printer) -> Result<(), Failure> {
        let place = Place::open_existing(&self.place).map_err(failure)?;
        let shown = Shown::default();
        let told = |step: Step<'_>| shown.step(&step);
        let (made, next) = if self.into_node {
            let next = "Start the nodes, without `init`.".to_owned();
            (self.fill_node(&place, told).await?, next)
        } else {
            let options = RestoreOptions {
                wanted: self.until.wanted(),
                nodes: self.nodes,
                insecure: self.insecure,
                node_bin: self.node_bin,
            };
            let layout = globals.layout();
            let next = format!(
                "Start it with `farthing --dir {} cluster up`.",
                layout.dir().display()
            );
            (restore(&layout, &place, &options, told).await?, next)
        };
        drop(shown);
        printer.print(&Restored(made))?;
        printer.say(&next)
    }

    async fn fill_node(
        &self,
        place: &Place,
        told: impl Fn(Step<'_>) + Send + Sync,
    ) -> Result<Made, Failure> {
        let program = NodeProgram::find(self.node_bin.as_deref())?;
        let settings: Settings = program.ask(["settings"])?;
        if !settings.ok {
            let problems = settings.problems.into_iter();
            let problems = problems
                .map(|problem| format!("{} {}", problem.key.unwrap_or_default(), problem.what));
            return Err(Failure::new(Code::Usage, "the node's settings are invalid")
                .because(problems.collect::<Vec<_>>().join("; ")));
        }
        let value = |key: &str| {
            let setting = settings.settings.iter().find(|setting| setting.key == key);
            setting
                .and_then(|setting| setting.value.as_deref())
                .unwrap_or_default()
        };
        // Two nodes that were restored to different points would disagree about the same log entries.
        if !value("members").starts_with(&format!("{}=", value("node_id"))) {
            return Err(Failure::new(
                Code::Usage,
                format!("node {} is not the first initial member", value("node_id")),
            )
            .advise("restore on the member with the lowest id; the other nodes copy its state"));
        }
        let dir = Path::new(value("dir"));
        if dir
            .read_dir()
            .is_ok_and(|mut entries| entries.next().is_some())
        {
            return Err(
                Failure::new(Code::Usage, format!("{} is not empty", dir.display()))
                    .advise("restore into a new volume, before the node first starts"),
            );
        }
        let (download, wanted) = (dir.with_added_extension("download"), self.until.wanted());
        let fetching = |done, total| told(Step::Fetching(done, total));
        let fetched = fetch(place, &wanted, &download, fetching)
            .await
            .map_err(failure)?;
        if fetched.base.cluster_id == value("cluster_id") {
            return Err(Failure::new(Code::Usage, "this node belongs to the cluster that wrote the backup")
                .because("a restored cluster needs a new id, so that old nodes and clients cannot mix with it")
                .advise("create new CAs with `farthing cert init`, and issue the node's certificate from them"));
        }
        let made = apply(&program, None, &download, &wanted, told)?;
        std::fs::remove_dir_all(&download)
            .map_err(|error| Failure::io("remove", &download, &error))?;
        Ok(made)
    }
}
