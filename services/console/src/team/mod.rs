//! Team mode: each person signs in with an API key, and every read carries that key.

mod sessions;
mod sign_in;

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse as _, Response};
use axum::routing::{get, post};
use farthing_client::{Client, Reason};
use farthing_gateway::{Config, Error, Keys, Service};
use tokio_util::sync::CancellationToken;

use self::sessions::Sessions;
use crate::operations::Operations;
use crate::pages::Failed;
use crate::viewer::{VIEWER, check_read};
use crate::{Beside, door};

/// A console for a team that is bound to its address.
#[non_exhaustive]
pub struct TeamConsole {
    service: Service,
    is_secure: bool,
    session_lifetime: Duration,
}

struct Team {
    keys: Keys,
    sessions: Sessions,
    operations: Arc<Operations>,
    cookie_name: String,
    /// Whether browsers reach the console over HTTPS.
    is_secure: bool,
}

impl TeamConsole {
    /// Binds the address under the gateway's rules for TLS and connections. A session ends `session_lifetime` after its sign-in.
    ///
    /// # Errors
    /// [`Error::Plaintext`] if API keys would cross the network unencrypted, and see [`Error`].
    pub async fn bind(config: Config, session_lifetime: Duration) -> Result<Self, Error> {
        Ok(Self {
            is_secure: config.tls.is_some() || config.allow_plaintext,
            service: Service::bind(config).await?,
            session_lifetime,
        })
    }

    /// The base URL, such as `https://127.0.0.1:8443`.
    #[must_use]
    pub fn url(&self) -> String {
        self.service.url()
    }

    /// Serves until `stop` is cancelled. `client` needs no permissions, except `read` to measure the lookup latency.
    pub async fn run(self, client: Client, beside: Beside, stop: CancellationToken) {
        let (operations, _sampling) = Operations::start(&client, beside);
        // Browsers share cookies between ports. The prefix keeps other hosts of the domain from setting this one.
        let url = self.url();
        let port = url.rsplit(':').next().unwrap_or_default();
        let prefix = if self.is_secure { "__Host-" } else { "" };
        let team = Arc::new(Team {
            keys: Keys::new(client),
            sessions: Sessions::new(self.session_lifetime),
            operations,
            cookie_name: format!("{prefix}farthing-{port}"),
            is_secure: self.is_secure,
        });
        let public = Router::new()
            .route("/sign-in", get(sign_in::page).post(sign_in::sign_in))
            .route("/sign-out", post(sign_in::sign_out))
            .with_state(Arc::clone(&team));
        let pages = crate::pages::router().layer(from_fn_with_state(team, admit));
        let router = crate::finish(pages.merge(public));
        self.service.run_router(router, stop).await;
    }
}

/// Runs a request as its session's viewer. The nodes check the key first, because some pages come from a cache.
async fn admit(State(team): State<Arc<Team>>, mut request: Request, next: Next) -> Response {
    let target = request.uri().path_and_query().map(ToString::to_string);
    let target = target.unwrap_or_default();
    let token = door::cookies(request.headers(), &team.cookie_name).next();
    let Some(session) = token.and_then(|token| team.sessions.get(token)) else {
        return sign_in::form(StatusCode::UNAUTHORIZED, "", &target);
    };
    if let Err(error) = check_read(session.shared.client()).await {
        if !matches!(
            error.reason(),
            Some(Reason::Unauthenticated | Reason::PermissionDenied)
        ) {
            let viewer = Arc::clone(&session.viewer);
            return VIEWER.sync_scope(viewer, || Failed::Client(error).into_response());
        }
        team.sessions.end(&session.token);
        let why = "Your session has ended, because its API key or role was revoked.";
        return sign_in::form(StatusCode::UNAUTHORIZED, why, &target);
    }
    request.extensions_mut().insert(Arc::clone(&session.shared));
    VIEWER
        .scope(Arc::clone(&session.viewer), next.run(request))
        .await
}
