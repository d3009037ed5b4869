//! Sizes the threads and connections of long-running commands from the machine.

use clap::Args;
use farthing_client::{Builder, Client};
use farthing_support::machine;

use super::globals::Globals;
use crate::connect;
use crate::failure::Failure;

const THREADS_MAX: u16 = 1_024;
/// What a gateway plans for a connection: its headers, a request body and the response.
const CONNECTION_BYTES: u64 = 256 << 10;

/// Flags that every service has.
#[derive(Clone, Copy, Debug, Args)]
pub(super) struct Resources {
    /// Worker threads, 1 to 1024 [default: one per CPU, at least 2].
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=i64::from(THREADS_MAX)), value_name = "COUNT")]
    worker_threads: Option<u16>,
    /// Connections in each pool to the leader, 1 to 64 [default: one per four CPUs, at most 8].
    #[arg(long, value_parser = clap::value_parser!(u8).range(1..=64), value_name = "COUNT")]
    node_connections: Option<u8>,
}

impl Resources {
    pub(super) fn worker_threads(self) -> usize {
        let default = || machine::cpus().clamp(2, THREADS_MAX.into());
        self.worker_threads.map_or_else(default, usize::from)
    }

    fn node_connections(self) -> usize {
        let default = || Builder::connections_for_cpus(machine::cpus());
        self.node_connections.map_or_else(default, usize::from)
    }

    /// Connects without a log line, for a command whose first line on standard error tells scripts that it is ready.
    pub(super) async fn connect_quietly(self, globals: &Globals) -> Result<Client, Failure> {
        connect::connect_with(&globals.way()?, globals.deadline, self.node_connections()).await
    }

    /// Connects the service's client, and logs the sizes in effect.
    pub(super) async fn connect(self, globals: &Globals) -> Result<Client, Failure> {
        let node_connections = self.node_connections();
        let client = self.connect_quietly(globals).await?;
        // Inside `farthing repl`, the runtime already exists and --worker-threads has no effect.
        let worker_threads = tokio::runtime::Handle::current().metrics().num_workers();
        let cpus = machine::cpus();
        tracing::info!(target: "resources", cpus, worker_threads, node_connections, "resources");
        Ok(client)
    }
}

/// The gateway's default limit of HTTP connections: 512 per CPU, within half of the memory.
pub(super) fn http_connections_max(cpus: usize, memory_bytes: u64) -> usize {
    let by_memory = usize::try_from(memory_bytes / 2 / CONNECTION_BYTES).unwrap_or(usize::MAX);
    cpus.saturating_mul(512).min(by_memory).clamp(1_024, 16_384)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn connections_follow_the_machine_within_bounds() {
        for (cpus, memory_mib, node, http) in [
            (1, 256, 1, 1_024),
            (4, 8_192, 1, 2_048),
            (5, 8_192, 2, 2_560),
            (16, 1_024, 4, 2_048),
            (256, 1 << 20, 8, 16_384),
        ] {
            assert_eq!(Builder::connections_for_cpus(cpus), node);
            assert_eq!(http_connections_max(cpus, memory_mib << 20), http);
        }
    }
}
