//! A read-only web console: payments, accounts, payouts, reports, the treasury, events and nodes.
//!
//! It is an ordinary client of the cluster, and the nodes decide what it may read. Pages are rendered here and are complete without
//! scripts, which only refresh them. It does not know how a node works or where a cluster comes from. Start reading at
//! [`serve`] for one user, and at [`TeamConsole`] for a team.

mod banks;
mod door;
mod edges;
mod kept;
mod need;
mod operations;
mod pages;
mod shared;
mod sums;
mod team;
mod text;
mod treasury;
mod viewer;
mod watch;

use std::io;
use std::sync::Arc;

use axum::Router;
use axum::middleware::{from_fn_with_state, map_response};
use axum::routing::get;
use farthing_backup::Place;
use farthing_client::Client;
use farthing_client::edge::EdgeClient;
use farthing_rails::registry::Registry;
use tokio::net::TcpListener;

use self::door::Door;
use self::operations::Operations;
use self::shared::Shared;
pub use self::team::TeamConsole;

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
    let (operations, _sampling) = Operations::start(&client, beside);
    let door = Door::new(Shared::of_owner(client, operations), key, port);
    let pages = pages::router().layer(from_fn_with_state(Arc::new(door), door::pass));
    axum::serve(listener, finish(pages))
        .with_graceful_shutdown(stop)
        .await
}

/// Adds the security headers, and the assets, which the sign-in page needs too.
fn finish(router: Router) -> Router {
    router
        .layer(map_response(door::protect))
        .route("/assets/{name}", get(pages::asset))
}
