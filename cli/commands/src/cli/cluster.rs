//! `farthing cluster`: a cluster on this machine.

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, Subcommand};

use super::backup::Restored;
use super::elsewhere::{self, Elsewhere};
use super::env::{self, Environment};
use super::globals::Globals;
use super::health::HealthArgs;
use super::values::duration;
use crate::connect;
use crate::failure::{Code, Failure};
use crate::local::discard::discard_entry;
use crate::local::members;
use crate::local::operate::{self, UpOptions};
use crate::local::recover::{self, Loss};
use crate::local::upgrade;
use crate::local::{Actions, NODE_BIN_VARIABLE, Target};
use crate::output::{self, Printer, Report, Table};

#[derive(Debug, Subcommand)]
pub(super) enum ClusterCommand {
    /// Create the cluster if needed, start its stopped nodes, and wait until it is healthy.
    Up {
        /// Number of nodes in a new cluster, 1 to 9 [default: 3].
        #[arg(long, value_name = "COUNT")]
        nodes: Option<u64>,
        /// First client port of a new cluster. Nodes use PORT, PORT+10, PORT+20 and so on; each node's peer port is +1
        /// and its admin port +2 [default: random free ports].
        #[arg(long, value_name = "PORT", value_parser = clap::value_parser!(u16).range(1..))]
        port: Option<u16>,
        /// Disable TLS and authentication in a new cluster: every client has full access (loopback only).
        #[arg(long)]
        insecure: bool,
        #[command(flatten)]
        start: Start,
    },
    /// Print the connection settings of the cluster in --dir as shell exports.
    ///
    /// Load them with `eval "$(farthing cluster env)"`. The identity is that of client/admin.
    Env,
    /// Stop all nodes and keep their data.
    Down {
        /// Graceful shutdown timeout, after which a node is killed.
        #[arg(long, default_value = "20s", value_parser = duration, value_name = "TIME")]
        timeout: Duration,
    },
    /// Show the status of each node.
    Status(HealthArgs),
    /// Show the status, and fail if a node is down, there is no quorum, or any alarm is raised.
    Health(HealthArgs),
    /// Change the addresses of a member. Start the node at its new address first.
    #[command(group = clap::ArgGroup::new("address").required(true).multiple(true))]
    SetAddress {
        /// The node id.
        node: u64,
        /// The address that clients use.
        #[arg(long, group = "address", value_name = "HOST:PORT")]
        client_address: Option<String>,
        /// The address that the other nodes use.
        #[arg(long, group = "address", value_name = "HOST:PORT")]
        peer_address: Option<String>,
    },
    /// Kill nodes to simulate a crash (SIGKILL).
    Kill {
        /// A node id, `leader`, `follower` or `all`.
        target: Target,
    },
    /// Restart nodes, or start stopped ones.
    Restart {
        /// A node id, `leader`, `follower` or `all`.
        target: Target,
        #[command(flatten)]
        start: Start,
    },
    /// Apply a new binary or settings with a rolling restart, leader last, without downtime.
    Upgrade {
        #[command(flatten)]
        start: Start,
    },
    /// Pause nodes until they are resumed (SIGSTOP).
    Pause {
        /// A node id, `leader`, `follower` or `all`.
        target: Target,
    },
    /// Resume paused nodes (SIGCONT).
    Resume {
        /// A node id or `all`.
        target: Target,
    },
    /// Add a node as a learner, and promote it to voter once it has caught up.
    Add {
        #[command(flatten)]
        elsewhere: Elsewhere,
        #[command(flatten)]
        start: Start,
    },
    /// Remove a node permanently, stop it, and archive its directory.
    ///
    /// With `--endpoints` the node is remote, and you must stop it yourself.
    Remove {
        /// A node id, `leader` or `follower`.
        target: Target,
        /// Timeout for the membership change.
        #[arg(long, default_value = "60s", value_parser = duration, value_name = "TIME")]
        wait: Duration,
    },
    /// Replace a node with a new one in a single membership change.
    Replace {
        /// A node id, `leader` or `follower`.
        target: Target,
        #[command(flatten)]
        elsewhere: Elsewhere,
        #[command(flatten)]
        start: Start,
    },
    /// Recover from permanent quorum loss using one node's data. This can lose acknowledged writes.
    ///
    /// Stops the nodes, reports the known data loss, and asks for confirmation. The node then forms a single-node
    /// cluster with a new id and new certificates. Its old data and the other nodes' directories are archived. No node
    /// is started.
    Recover {
        /// Node to recover from: the one with the longest log.
        node: u64,
        /// Confirm without a prompt: the first eight characters of the cluster id.
        #[arg(long, value_name = "TEXT")]
        confirm: Option<String>,
        /// Node binary [default: farthing-node next to this binary, else on PATH].
        #[arg(long, env = NODE_BIN_VARIABLE, value_name = "FILE")]
        node_bin: Option<PathBuf>,
    },
    /// Discard a log entry that no node can apply (node exit status 9), and the entries after it.
    ///
    /// Try a newer node binary first. Otherwise run `farthing cluster down`, and stop the client that sent the entry.
    /// The command refuses if any node may have applied the entry, so no acknowledged write is lost. It saves the
    /// entries in each node's data directory. Repeat it after an interruption.
    DiscardEntry {
        /// Log index of the entry, from the node's log or `farthing inspect`.
        index: u64,
        /// A node without a usable directory, which must be replaced. If it applied the entry, acknowledged writes are
        /// lost.
        #[arg(long, value_name = "ID", value_delimiter = ',')]
        lost: Vec<u64>,
        /// A node that has no record of what it applied. If it applied the entry, acknowledged writes are lost.
        #[arg(long, value_name = "ID", value_delimiter = ',')]
        assume_unapplied: Vec<u64>,
        /// Node binary [default: farthing-node next to this binary, else on PATH].
        #[arg(long, env = NODE_BIN_VARIABLE, value_name = "FILE")]
        node_bin: Option<PathBuf>,
    },
    /// Raise the cluster's feature level after an upgrade. Older binaries can then no longer start.
    ///
    /// `farthing cluster upgrade` does this automatically.
    RaiseLevel,
    /// Set the cluster's time to the voters' system clocks after a large clock step.
    ///
    /// Check the clocks first. A forward step charges running streams and expires holds, and cannot be undone.
    /// After a backward step, streams and expiry are frozen until the clocks reach the ledger's last timestamp.
    AcceptTime {
        /// Refuse a step larger than this. `farthing cluster status` shows the step.
        #[arg(long, value_parser = duration, value_name = "TIME")]
        max_step: Duration,
    },
    /// Transfer leadership to another node.
    TransferLeader {
        /// The new leader [default: any up-to-date node].
        to: Option<u64>,
    },
}

#[derive(Debug, Args)]
pub(super) struct Start {
    /// Node binary [default: farthing-node next to this binary, else on PATH].
    #[arg(long, env = NODE_BIN_VARIABLE, value_name = "FILE")]
    node_bin: Option<PathBuf>,
    /// Timeout for the cluster to become healthy. Extended while a new node makes progress.
    #[arg(long, default_value = "60s", value_parser = duration, value_name = "TIME")]
    wait: Duration,
}

impl Start {
    pub(super) fn options(self) -> UpOptions {
        UpOptions {
            nodes: None,
            insecure: false,
            node_bin: self.node_bin,
            wait: self.wait,
            tethers: None,
        }
    }
}

#[derive(serde::Serialize)]
struct AcceptedTime {
    step_ms: i64,
}

impl Report for AcceptedTime {
    fn table(&self) -> Table {
        Table::pairs([("step", format!("{:+.1} s", self.step_ms as f64 / 1e3))])
    }
}

/// Asks for what has to be typed, unless it was given.
fn confirmed(loss: &Loss, given: Option<String>) -> Result<(), Failure> {
    let typed = match given {
        Some(typed) => typed,
        None => {
            output::tell(format!(
                "Type {} (the first eight characters of the cluster id) to continue:",
                loss.confirmation
            ));
            let mut typed = String::new();
            let read = std::io::stdin().read_line(&mut typed);
            read.map_err(|error| {
                Failure::new(Code::Io, "cannot read the confirmation").because(error)
            })?;
            typed
        }
    };
    if typed.trim() == loss.confirmation {
        return Ok(());
    }
    let what = format!(
        "{:?} is not {:?}: nothing was done",
        typed.trim(),
        loss.confirmation
    );
    Err(Failure::new(Code::Usage, what)
        .advise("the nodes are stopped; `farthing cluster up` starts the remaining ones"))
}

impl ClusterCommand {
    /// Drops endpoints that `cluster env` exported, so that the local cluster is still managed as a local one.
    fn effective(&self, globals: &Globals) -> Globals {
        let is_local = env::exported_cluster(globals).is_some_and(|cluster| match self {
            Self::Remove {
                target: Target::Node(id),
                ..
            } => cluster.nodes.iter().any(|node| node.id == *id),
            _ => true,
        });
        let mut globals = globals.clone();
        if is_local {
            globals.endpoints.clear();
        }
        globals
    }

    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let globals = &self.effective(globals);
        let layout = globals.layout();
        if !globals.endpoints.is_empty()
            && !matches!(
                self,
                Self::Status(_)
                    | Self::Env
                    | Self::Health(_)
                    | Self::SetAddress { .. }
                    | Self::TransferLeader { .. }
                    | Self::RaiseLevel
                    | Self::AcceptTime { .. }
                    | Self::Remove { .. }
                    | Self::Add {
                        elsewhere: Elsewhere { host: Some(_), .. },
                        ..
                    }
                    | Self::Replace {
                        elsewhere: Elsewhere { host: Some(_), .. },
                        ..
                    }
            )
        {
            return Err(Failure::new(
                Code::Usage,
                "this command manages local processes and does not accept --endpoints",
            )
            .advise(
                "omit --endpoints and unset FARTHING_ENDPOINTS; use --dir for a local cluster, or --host for a new remote node",
            ));
        }
        let actions = match self {
            Self::Up {
                nodes,
                port,
                insecure,
                start,
            } => {
                let options = UpOptions {
                    nodes,
                    insecure,
                    ..start.options()
                };
                operate::up_on_port(&layout, &options, port).await?
            }
            Self::Env => {
                printer.print(&Environment::read(&layout)?)?;
                return Ok(ExitCode::SUCCESS);
            }
            Self::Down { timeout } => operate::down(&layout, timeout).await?,
            Self::Kill { target } => operate::kill(&layout, target).await?,
            Self::Restart { target, start } => {
                operate::restart(&layout, target, &start.options()).await?
            }
            Self::Upgrade { start } => upgrade::upgrade(&layout, &start.options()).await?,
            Self::Pause { target } => operate::pause(&layout, target).await?,
            Self::Resume { target } => operate::resume(&layout, target).await?,
            Self::Add { elsewhere, start } => {
                match elsewhere.add(globals, None, start.wait).await? {
                    Some(added) => added,
                    None => members::add(&layout, &start.options()).await?,
                }
            }
            Self::Remove { target, wait } if !globals.endpoints.is_empty() => {
                elsewhere::remove(globals, target, wait).await?
            }
            Self::Remove { target, wait } => members::remove(&layout, target, wait).await?,
            Self::Replace {
                target,
                elsewhere,
                start,
            } => match elsewhere.add(globals, Some(target), start.wait).await? {
                Some(replaced) => replaced,
                None => members::replace(&layout, target, &start.options()).await?,
            },
            Self::Status(args) => {
                printer.print(&args.read(globals).await?)?;
                return Ok(ExitCode::SUCCESS);
            }
            Self::Health(args) => {
                let health = args.read(globals).await?;
                printer.print(&health)?;
                health.check()?;
                globals.check_history().await?;
                return Ok(ExitCode::SUCCESS);
            }
            Self::SetAddress {
                node,
                client_address,
                peer_address,
            } => {
                let client = globals.connect().await?;
                client
                    .set_member_address(node, client_address.as_deref(), peer_address.as_deref())
                    .await
                    .map_err(connect::failure)?;
                let mut actions = Actions::default();
                actions.add(node, "address changed");
                actions
            }
            Self::Recover {
                node,
                confirm,
                node_bin,
            } => {
                match recover::begun(&layout, node_bin.as_deref())? {
                    Some(begun) => output::tell(format!(
                        "Resuming the interrupted recovery from node {begun}."
                    )),
                    None => {
                        let loss = recover::look(&layout, node, node_bin.clone()).await?;
                        output::tell(loss.prose());
                        confirmed(&loss, confirm)?;
                    }
                }
                let made = recover::recover(&layout, node, node_bin).await?;
                printer.print(&Restored(made))?;
                printer.say("Start it with `farthing cluster up`, then add nodes with `farthing cluster add`.")?;
                return Ok(ExitCode::SUCCESS);
            }
            Self::AcceptTime { max_step } => {
                let client = globals.connect().await?;
                let step_ms = client
                    .accept_time(max_step)
                    .await
                    .map_err(connect::failure)?;
                printer.print(&AcceptedTime { step_ms })?;
                return Ok(ExitCode::SUCCESS);
            }
            Self::DiscardEntry {
                index,
                lost,
                assume_unapplied,
                node_bin,
            } => {
                let actions = discard_entry(
                    &layout,
                    index,
                    &lost,
                    &assume_unapplied,
                    node_bin.as_deref(),
                )?;
                printer.print(&actions)?;
                printer.say(&format!("The entries are in discarded/{index}/entries.jsonl in each data directory. Stop the client that sent the fatal request, then run `farthing cluster up`."))?;
                return Ok(ExitCode::SUCCESS);
            }
            Self::RaiseLevel => {
                let client = globals.connect().await?;
                printer.print(&connect::raise_level(&client).await?)?;
                return Ok(ExitCode::SUCCESS);
            }
            Self::TransferLeader { to } => {
                let client = globals.connect().await?;
                let leader = connect::transfer_leader(&client, to).await?;
                printer.print(&leader)?;
                return Ok(ExitCode::SUCCESS);
            }
        };
        printer.print(&actions)?;
        Ok(ExitCode::SUCCESS)
    }
}
