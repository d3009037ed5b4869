//! A console in the browser: the nodes of a cluster and what they do, accounts, transfers, payments out of the ledger with their rails, the
//! treasury, events. It looks and changes nothing.
//!
//! It is a client of the cluster like any other, so it sees all nodes, outlives each of them, and shows what the certificate that it
//! was given may see. Pages are made here, and are whole without scripts; scripts only draw and keep figures new. It deliberately does
//! not know how a node works or where a cluster comes from. Start reading at [`serve`].

mod banks;
mod door;
mod edges;
mod kept;
mod labels;
mod pages;
pub mod payments;
mod shared;
mod text;
mod treasury;
mod watch;

use std::io;
use std::sync::Arc;

use axum::Router;
use axum::middleware::from_fn_with_state;
use axum::routing::get;
use farthing_backup::Place;
use farthing_client::Client;
use farthing_client::edge::EdgeClient;
use farthing_rails::registry::Registry;
use tokio::net::TcpListener;

use self::shared::Shared;

/// A key that nobody can guess: who has it may look.
///
/// # Errors
/// When the system gives no randomness.
pub fn new_key() -> io::Result<String> {
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes).map_err(|error| io::Error::other(error.to_string()))?;
    Ok(format!("{:032x}", u128::from_be_bytes(bytes)))
}

/// What a console shows beside the cluster.
#[derive(Default)]
pub struct Beside {
    /// Where the cluster's backups are.
    pub backups: Option<Place>,
    /// Edges that decide about payments.
    pub edges: Vec<EdgeClient>,
    /// Rails of which hours, limits and fees are shown.
    pub rails: Registry,
}

/// Serves the console until `stop` resolves, to whoever opens `/?key=KEY` first. It speaks plaintext: listen on loopback.
///
/// # Errors
/// When the listener fails.
pub async fn serve(
    listener: TcpListener,
    client: Client,
    beside: Beside,
    key: String,
    stop: impl Future<Output = ()> + Send + 'static,
) -> io::Result<()> {
    let port = listener.local_addr()?.port();
    let shared = Arc::new(Shared::new(client, beside, key, port));
    let watching = tokio::spawn(watch::keep(Arc::clone(&shared)));
    let watching_edges = tokio::spawn(edges::keep(Arc::clone(&shared)));
    let served = axum::serve(listener, router(shared))
        .with_graceful_shutdown(stop)
        .await;
    watching.abort();
    watching_edges.abort();
    served
}

fn router(shared: Arc<Shared>) -> Router {
    let door = from_fn_with_state(Arc::clone(&shared), door::pass);
    Router::new()
        .route("/", get(pages::overview::page))
        .route("/history", get(pages::overview::history))
        .route("/live", get(pages::overview::live))
        .route("/accounts", get(pages::accounts::list))
        .route("/accounts/{id}", get(pages::accounts::one))
        .route("/transfers", get(pages::transfers::list))
        .route("/transfers/{id}", get(pages::transfers::one))
        .route("/transactions", get(pages::transactions::list))
        .route("/transactions/{id}", get(pages::transactions::one))
        .route("/streams", get(pages::streams::list))
        .route("/streams/{id}", get(pages::streams::one))
        .route("/reports", get(pages::reports::page))
        .route("/search", get(pages::search::page))
        .route("/payments", get(pages::payments::list))
        .route("/payments/live", get(pages::payments::live))
        .route("/payments/{id}", get(pages::payment::page))
        .route("/treasury", get(pages::treasury::page))
        .route("/treasury/live", get(pages::treasury::live))
        .route("/rails", get(pages::rails::page))
        .route("/rails/live", get(pages::rails::live))
        .route("/events", get(pages::events::page))
        .route("/events/live", get(pages::events::live))
        .route("/edges", get(pages::edges::page))
        .route("/edges/live", get(pages::edges::live))
        .route("/backups", get(pages::backups::page))
        .route("/find", get(pages::find))
        .layer(door)
        // Nothing to hide, and the page that says who may come in needs them.
        .route("/assets/{name}", get(pages::asset))
        .with_state(shared)
}
