//! Signing in and out.

use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse as _, Redirect, Response};
use farthing_client::{Error, Reason};
use farthing_gateway::{KeyError, api_key};
use maud::html;
use serde::Deserialize;

use super::Team;
use crate::door;
use crate::pages::layout::bare_document;
use crate::shared::Shared;
use crate::viewer::{Viewer, check_read};

const FORM_BYTES_MAX: usize = 16 << 10;
const FORM_TIMEOUT: Duration = Duration::from_secs(10);
const INVALID_KEY: &str = "This API key is invalid or was revoked.";
const CROSS_SITE: &str = "The request did not come from this console, so it was refused.";

#[derive(Default, Deserialize)]
#[serde(default)]
struct Form {
    api_key: String,
    /// The page to open afterwards.
    next: String,
}

struct Refusal(StatusCode, String);

impl From<Error> for Refusal {
    fn from(error: Error) -> Self {
        match error.reason() {
            Some(Reason::Unauthenticated) => Self(StatusCode::UNAUTHORIZED, INVALID_KEY.into()),
            Some(Reason::PermissionDenied) => Self(
                StatusCode::FORBIDDEN,
                "The console needs a role with the read permission.".into(),
            ),
            _ => Self(StatusCode::BAD_GATEWAY, error.to_string()),
        }
    }
}

impl From<KeyError> for Refusal {
    fn from(error: KeyError) -> Self {
        match error {
            KeyError::Client(error) => error.into(),
            KeyError::Refused => Self(StatusCode::UNAUTHORIZED, INVALID_KEY.into()),
            error => Self(StatusCode::TOO_MANY_REQUESTS, error.to_string()),
        }
    }
}

pub(super) async fn page() -> Response {
    form(StatusCode::OK, "", "/")
}

pub(super) fn form(status: StatusCode, problem: &str, next: &str) -> Response {
    let contents = html! {
        @if !problem.is_empty() { p.banner.bad role="alert" { (problem) } }
        form.fields method="post" action="/sign-in" {
            input type="hidden" name="next" value=(local_path(next));
            label { "API key " input type="password" name="api_key" size="32" autocomplete="current-password" required autofocus; }
            button { "Sign in" }
        }
        p { "An administrator creates your key with " code { "farthing api-key create client/NAME" } "." }
    };
    (status, bare_document("Sign in", &contents)).into_response()
}

pub(super) async fn sign_in(
    State(team): State<Arc<Team>>,
    headers: HeaderMap,
    body: Body,
) -> Response {
    if !is_same_origin(&headers) {
        return form(StatusCode::FORBIDDEN, CROSS_SITE, "/");
    }
    let body = tokio::time::timeout(FORM_TIMEOUT, to_bytes(body, FORM_BYTES_MAX)).await;
    let body = body.ok().and_then(Result::ok).unwrap_or_default();
    let sent: Form = serde_urlencoded::from_bytes(&body).unwrap_or_default();
    match start(&team, sent.api_key.trim()).await {
        Ok(token) => {
            end(&team, &headers);
            redirect(&team, &token, team.sessions.lifetime, &sent.next)
        }
        Err(Refusal(status, why)) => form(status, &why, &sent.next),
    }
}

pub(super) async fn sign_out(State(team): State<Arc<Team>>, headers: HeaderMap) -> Response {
    if !is_same_origin(&headers) {
        return form(StatusCode::FORBIDDEN, CROSS_SITE, "/");
    }
    end(&team, &headers);
    redirect(&team, "", Duration::ZERO, "/sign-in")
}

/// Starts a session, and returns its token.
async fn start(team: &Team, key: &str) -> Result<String, Refusal> {
    api_key::id(key).ok_or(KeyError::Refused)?;
    let principal = team.keys.identify(key).await?;
    let client = team.keys.client(key)?;
    check_read(&client).await?;
    let viewer = Viewer::of_member(&client, principal).await;
    let unavailable = |why: String| Refusal(StatusCode::SERVICE_UNAVAILABLE, why);
    let token = crate::new_key().map_err(|error| unavailable(error.to_string()))?;
    let shared = Shared::of_member(client, Arc::clone(&team.operations));
    match team.sessions.start(token.clone(), viewer, shared) {
        true => Ok(token),
        false => Err(unavailable("Too many people are signed in.".into())),
    }
}

fn end(team: &Team, headers: &HeaderMap) {
    for token in door::cookies(headers, &team.cookie_name) {
        team.sessions.end(token);
    }
}

/// The cookie is `Lax`, so that a link from a ticket opens its page. No page changes anything.
fn redirect(team: &Team, token: &str, lifetime: Duration, next: &str) -> Response {
    let cookie = format!(
        "{}={token}; HttpOnly; SameSite=Lax; Path=/; Max-Age={}{}",
        team.cookie_name,
        lifetime.as_secs(),
        if team.is_secure { "; Secure" } else { "" }
    );
    let to = Redirect::to(local_path(next));
    ([(header::SET_COOKIE, cookie)], to).into_response()
}

/// Browsers set both headers themselves. `Sec-Fetch-Site` comes first, because a proxy may rewrite `Host`.
fn is_same_origin(headers: &HeaderMap) -> bool {
    let text = |name: &str| headers.get(name)?.to_str().ok();
    match (text("sec-fetch-site"), text("origin"), text("host")) {
        (Some(site), ..) => site == "same-origin",
        (None, Some(origin), Some(host)) => origin
            .split_once("://")
            .is_some_and(|(_, authority)| authority == host),
        _ => false,
    }
}

/// The target if it is a path on this site, or else the home page. Browsers read `//` and `/\` as the start of another site.
fn local_path(target: &str) -> &str {
    let is_local = target.starts_with('/')
        && !target.starts_with("//")
        && target
            .bytes()
            .all(|byte| byte.is_ascii_graphic() && byte != b'\\');
    if is_local { target } else { "/" }
}
