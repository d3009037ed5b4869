//! `farthing cluster add|remove|replace` for nodes on other machines.

use std::time::Duration;

use clap::Args;

use super::globals::Globals;
use crate::failure::{Code, Failure};
use crate::local::elsewhere::{self, At};
use crate::local::{Actions, Target};

/// A new node that is not to run on this machine.
#[derive(Debug, Clone, Args)]
pub(super) struct Elsewhere {
    /// Remote host for the new node. The command prints what to copy there and waits for the node to start.
    #[arg(long, value_name = "ADDRESS")]
    pub(super) host: Option<String>,
    /// Client port of the new node.
    #[arg(long, default_value_t = 4001, requires = "host", value_name = "PORT")]
    client_port: u16,
    /// Peer port of the new node.
    #[arg(long, default_value_t = 4002, requires = "host", value_name = "PORT")]
    peer_port: u16,
}

impl Elsewhere {
    fn at(self) -> Option<At> {
        self.host.map(|host| At {
            host,
            client_port: self.client_port,
            peer_port: self.peer_port,
        })
    }

    /// Adds the node, if it is for another machine, in the place of `leaving` if that is given.
    pub(super) async fn add(
        self,
        globals: &Globals,
        leaving: Option<Target>,
        wait: Duration,
    ) -> Result<Option<Actions>, Failure> {
        let Some(at) = self.at() else {
            return Ok(None);
        };
        let leaving = leaving.map(named).transpose()?;
        let client = globals.connect().await?;
        let added = elsewhere::add(&globals.layout(), &client, &at, leaving, wait).await?;
        Ok(Some(added))
    }
}

/// Removes a node that no process of this machine is.
pub(super) async fn remove(
    globals: &Globals,
    target: Target,
    wait: Duration,
) -> Result<Actions, Failure> {
    let id = named(target)?;
    let client = globals.connect().await?;
    elsewhere::remove(&globals.layout(), &client, id, wait).await
}

fn named(target: Target) -> Result<u64, Failure> {
    match target {
        Target::Node(id) => Ok(id),
        _ => Err(Failure::new(
            Code::Usage,
            "specify the node to remove by its id",
        )),
    }
}
