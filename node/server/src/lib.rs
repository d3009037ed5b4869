//! The clients' listener: gRPC in, decoded requests to admission, lookups to query, answers out.
//!
//! It checks shapes and identity and translates; it decides nothing about money. One file per service. Limits are
//! explicit: message sizes, streams per connection, requests under way on one stream.

#![allow(missing_docs)] // its public items serve only the other crates of the node

use farthing_listener as listener;
use farthing_node_base::{cold, planted, telemetry};
use farthing_node_consensus::{self as consensus, vitals};
use farthing_node_log as log;
use farthing_node_storage::{self as storage, state};

mod access;
mod admin;
pub mod admission;
mod archives;
mod backup;
mod billing;
mod context;
mod events;
mod forward;
mod freshness;
mod growth;
mod health;
mod history;
mod keys;
mod ledgers;
mod level;
mod members;
mod names;
mod numbered;
mod operators;
mod own_records;
mod packed;
mod payouts;
mod queries;
pub mod query;
mod records;
mod resent;
mod scales;
mod skew;
mod status;
mod transfers;
mod verify;

use std::time::Duration;

use farthing_proto::error::{Reason, Refused};
use farthing_proto::limits::MESSAGE_BYTES_MAX;
use farthing_proto::v1;
use tonic::service::interceptor::InterceptedService;
use tonic::{Request, Status};

/// So few items take less time than handing work to another thread.
const BRIEF_ITEMS_MAX: usize = 64;

/// Handing the worker's tasks to another thread costs more than the point reads of a small request, which are mostly cached.
fn blocking<T>(items: usize, work: impl FnOnce() -> T) -> T {
    if items <= BRIEF_ITEMS_MAX {
        work()
    } else {
        tokio::task::block_in_place(work)
    }
}

pub use self::access::needed;
pub use self::archives::is_read_only;
pub use self::context::{Context, Doors, Identity, Layers};
pub use self::ledgers::parse_token as parse_page_token;
pub use self::members::LAST_NODE_ID;
pub use self::operators::{CONNECTIONS_MAX as OPERATORS_MAX, serve as serve_operators};
use crate::listener::{HeldMax, Limits, Listener, Weigh};
pub use farthing_proto::services::RESTORED;

/// Flow control of client connections: small, because ten thousand idle ones must not cost memory.
const STREAM_WINDOW_BYTES: u32 = 1 << 20;
const CONNECTION_WINDOW_BYTES: u32 = 2 << 20;
/// Calls and streams under way on one connection.
const CONCURRENT_STREAMS_MAX: u32 = 1_024;
/// Bytes of one frame of a client.
const FRAME_BYTES: u32 = 16 << 10;

/// A request of the health or reflection service, which only names something.
const NAME_REQUEST_BYTES_MAX: usize = 4 << 10;

/// What clients may make the node hold: a connection as many requests of the largest size as the door lets in.
pub const HELD_MAX: HeldMax = HeldMax {
    connection_bytes: 64 << 20,
    all_bytes: 256 << 20,
};

/// What one connection of a client may do, asked for signs of life as the settings say.
#[must_use]
pub fn limits(keepalive_interval: Duration, keepalive_timeout: Duration) -> Limits {
    Limits {
        stream_window_bytes: STREAM_WINDOW_BYTES,
        connection_window_bytes: CONNECTION_WINDOW_BYTES,
        frame_bytes: FRAME_BYTES,
        streams_max: CONCURRENT_STREAMS_MAX,
        keepalive_interval,
        keepalive_timeout,
    }
}

/// Refuses callers that know another cluster.
fn check_cluster(context: Context) -> impl Fn(Request<()>) -> Result<Request<()>, Status> + Clone {
    move |request| context.check_cluster(request.metadata()).map(|()| request)
}

macro_rules! service {
    ($server:path, $implementation:expr, $context:expr) => {{
        let server = <$server>::new($implementation).max_decoding_message_size(MESSAGE_BYTES_MAX);
        InterceptedService::new(server, check_cluster($context.clone()))
    }};
}

/// When a caller that made the node hold too much may come back.
const HELD_RETRY_AFTER: Duration = Duration::from_millis(500);

/// What a caller is told that makes the node hold too much.
fn overloaded(message: String) -> Status {
    let refused = Refused::new(Reason::Overloaded, message);
    refused.with_retry_after(HELD_RETRY_AFTER).into()
}

/// Serves until `stop` resolves; calls under way then get a few seconds to end.
///
/// # Errors
/// When the listener fails.
pub async fn serve(
    listener: Listener,
    limits: &Limits,
    context: Context,
    stop: impl Future<Output = ()> + Send + 'static,
) -> anyhow::Result<()> {
    use farthing_proto::v1::import_checks_server::ImportChecksServer;
    use farthing_proto::v1::{
        admin_server::AdminServer, backups_server::BackupsServer, billing_server::BillingServer,
        events_server::EventsServer, imports_server::ImportsServer, ledgers_server::LedgersServer,
        lifecycle_server::LifecycleServer, members_server::MembersServer,
        packed_server::PackedServer, queries_server::QueriesServer, records_server::RecordsServer,
        relay_server::RelayServer, streams_server::StreamsServer,
        transfers_server::TransfersServer, wallets_server::WalletsServer,
    };
    let ending = context.clone();
    let stop = async move {
        stop.await;
        ending.stop();
    };
    let address = listener.local_addr()?;
    let incoming = listener.accept()?;
    let (health, health_task) = health::start(context.clone()).await;
    let freshness_task = tokio::spawn(freshness::keep_checked(context.clone()));
    let level_task = tokio::spawn(level::keep_raising(context.clone()));
    let keys_task = tokio::spawn(keys::keep_written(context.clone()));
    let trail_task = tokio::spawn(access::keep_written(context.clone()));
    let reflection_v1 = reflection().build_v1()?;
    let reflection_alpha = reflection().build_v1alpha()?;
    tracing::info!(%address, "serving clients");
    let routes =
        tonic::service::Routes::new(health.max_decoding_message_size(NAME_REQUEST_BYTES_MAX))
            .add_service(reflection_v1.max_decoding_message_size(NAME_REQUEST_BYTES_MAX))
            .add_service(reflection_alpha.max_decoding_message_size(NAME_REQUEST_BYTES_MAX))
            .add_service(service!(
                WalletsServer<billing::Service>,
                billing::Service(context.clone()),
                context
            ))
            .add_service(service!(
                v1::books_server::BooksServer<billing::Service>,
                billing::Service(context.clone()),
                context
            ))
            .add_service(service!(
                ImportChecksServer<billing::Service>,
                billing::Service(context.clone()),
                context
            ))
            .add_service(service!(
                ImportsServer<billing::Service>,
                billing::Service(context.clone()),
                context
            ))
            .add_service(service!(
                farthing_proto::v1::decoded_events_server::DecodedEventsServer<billing::Service>,
                billing::Service(context.clone()),
                context
            ))
            .add_service(service!(
                RelayServer<billing::Service>,
                billing::Service(context.clone()),
                context
            ))
            .add_service(service!(
                LifecycleServer<billing::Service>,
                billing::Service(context.clone()),
                context
            ))
            .add_service(service!(
                StreamsServer<billing::Service>,
                billing::Service(context.clone()),
                context
            ))
            .add_service(service!(
                BillingServer<billing::Service>,
                billing::Service(context.clone()),
                context
            ))
            .add_service(service!(
                PackedServer<packed::Service>,
                packed::Service(context.clone()),
                context
            ))
            .add_service(service!(
                LedgersServer<ledgers::Service>,
                ledgers::Service(context.clone()),
                context
            ))
            .add_service(service!(
                TransfersServer<transfers::Service>,
                transfers::Service(context.clone()),
                context
            ))
            .add_service(service!(
                QueriesServer<queries::Service>,
                queries::Service(context.clone()),
                context
            ))
            .add_service(service!(
                RecordsServer<records::Service>,
                records::Service(context.clone()),
                context
            ))
            .add_service(service!(
                EventsServer<events::Service>,
                events::Service(context.clone()),
                context
            ))
            .add_service(service!(
                AdminServer<admin::Service>,
                admin::Service(context.clone()),
                context
            ))
            .add_service(service!(
                BackupsServer<admin::Service>,
                admin::Service(context.clone()),
                context
            ))
            .add_service(service!(
                v1::time_server::TimeServer<admin::Service>,
                admin::Service(context.clone()),
                context
            ))
            .add_service(service!(
                v1::archives_server::ArchivesServer<archives::Service>,
                archives::Service::new(context.clone()),
                context
            ))
            .add_service(service!(
                MembersServer<admin::Service>,
                admin::Service(context.clone()),
                context
            ));
    forward::accept(&context, routes.clone());
    let sweep_task = tokio::spawn(billing::keep_sweeping(context.clone()));
    let summing_task = tokio::spawn(billing::keep_summing(context.clone()));
    let freeing_task = tokio::spawn(archives::keep_freeing(context.clone()));
    let growth_task = tokio::spawn(growth::watch(context.clone()));
    let result = listener::server(limits)
        .layer(Weigh {
            refuse: overloaded,
            until_answered: true,
            decoding: farthing_proto::codec::reserving,
        })
        .layer(history::Guard::new(context.clone()))
        .layer(access::Gate(context.clone()))
        .add_routes(routes)
        .serve_with_incoming_shutdown(incoming, stop)
        .await;
    context.consensus().serve_forwarded(None);
    freeing_task.abort();
    growth_task.abort();
    sweep_task.abort();
    summing_task.abort();
    health_task.abort();
    level_task.abort();
    keys_task.abort();
    freshness_task.abort();
    trail_task.abort();
    Ok(result?)
}

/// Describes what this listener serves, and not the peers' service, which is on another.
fn reflection() -> tonic_reflection::server::Builder<'static> {
    let builder = tonic_reflection::server::Builder::configure()
        .register_encoded_file_descriptor_set(farthing_proto::FILE_DESCRIPTOR_SET)
        .register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET)
        .with_service_name("grpc.health.v1.Health");
    [
        "Packed",
        "Ledgers",
        "Transfers",
        "Queries",
        "Billing",
        "Streams",
        "Lifecycle",
        "Wallets",
        "Books",
        "ImportChecks",
        "Imports",
        "Relay",
        "Events",
        "DecodedEvents",
        "Records",
        "Admin",
        "Backups",
        "Members",
        "Time",
        "Archives",
    ]
    .iter()
    .fold(builder, |builder, service| {
        builder.with_service_name(format!("farthing.v1.{service}"))
    })
}

/// Results of one section, which a request of one section always has.
fn only_section(answer: crate::admission::Answer) -> (Vec<farthing_ledger::ItemResult>, u64) {
    (
        answer
            .results
            .sections
            .into_iter()
            .next()
            .unwrap_or_default(),
        answer.log_index,
    )
}

/// The role as the wire has it.
fn role(role: crate::consensus::Role) -> v1::Role {
    use crate::consensus::Role;
    match role {
        Role::Leader => v1::Role::Leader,
        Role::Follower => v1::Role::Follower,
        Role::Candidate => v1::Role::Candidate,
        Role::Learner => v1::Role::Learner,
        Role::Stopping => v1::Role::Unspecified,
    }
}
