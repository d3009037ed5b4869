//! grpc.health.v1: the write services serve on the leader only, reads wherever a leader is known.

use std::time::Duration;

use tokio::task::JoinHandle;
use tonic_health::ServingStatus;
use tonic_health::pb::health_server::{Health, HealthServer};
use tonic_health::server::HealthReporter;

use super::context::Context;
use crate::consensus::Role;

/// How often the state is looked at.
const PAUSE: Duration = Duration::from_millis(100);

/// Services that change something: clients find the leader by them.
const WRITE_SERVICES: [&str; 1] = ["farthing.v1.Write"];
const READ_SERVICES: [&str; 20] = [
    "",
    "farthing.v1.Packed",
    "farthing.v1.Ledgers",
    "farthing.v1.Transfers",
    "farthing.v1.Queries",
    "farthing.v1.Billing",
    "farthing.v1.Streams",
    "farthing.v1.Lifecycle",
    "farthing.v1.Wallets",
    "farthing.v1.Books",
    "farthing.v1.Relay",
    "farthing.v1.ImportChecks",
    "farthing.v1.Imports",
    "farthing.v1.Records",
    "farthing.v1.Events",
    "farthing.v1.DecodedEvents",
    "farthing.v1.Admin",
    "farthing.v1.Backups",
    "farthing.v1.Members",
    "farthing.v1.Time",
];

pub(super) async fn start(context: Context) -> (HealthServer<impl Health>, JoinHandle<()>) {
    let (reporter, server) = tonic_health::server::health_reporter();
    let mut told = Vec::new();
    report(&reporter, &context, &mut told).await;
    let task = tokio::spawn(async move {
        loop {
            tokio::time::sleep(PAUSE).await;
            report(&reporter, &context, &mut told).await;
        }
    });
    (server, task)
}

/// Sets what is not as it was told: whoever watches gets a message each time something is set, also to what it was.
async fn report(
    reporter: &HealthReporter,
    context: &Context,
    told: &mut Vec<(&'static str, ServingStatus)>,
) {
    let now = services(context);
    for (service, status) in now.iter().filter(|service| !told.contains(service)) {
        reporter.set_service_status(service, *status).await;
    }
    *told = now;
}

fn services(context: &Context) -> Vec<(&'static str, ServingStatus)> {
    let status = context.consensus().status();
    let outvoted = !context.consensus().verdict().serves();
    let lacks_quorum = context.consensus().health().lacks_quorum;
    let is_sick = context.stale_alarm().is_some() || context.consensus().vitals().is_stalled();
    let serving = |yes: bool| {
        if yes && !outvoted && !lacks_quorum && !is_sick {
            ServingStatus::Serving
        } else {
            ServingStatus::NotServing
        }
    };
    let writes = serving(status.role == Role::Leader);
    // While the state is made again every read is refused.
    let reads = serving(status.leader.is_some() && !context.consensus().is_rebuilding());
    WRITE_SERVICES
        .map(|service| (service, writes))
        .into_iter()
        .chain(READ_SERVICES.map(|service| (service, reads)))
        .collect()
}
