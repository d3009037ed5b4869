//! Access in single-user mode, where the key in the printed URL becomes a cookie, and the security headers of both modes.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Redirect, Response};
use maud::html;
use tokio::sync::OnceCell;

use super::pages::layout::bare_document;
use super::shared::Shared;
use super::viewer::{VIEWER, Viewer};

/// Pages load nothing from elsewhere and are shown in no frame.
const POLICY: &str =
    "default-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'self'";

pub(super) struct Door {
    shared: Arc<Shared>,
    /// Read for the first page, so that the console starts without a quorum.
    viewer: OnceCell<Arc<Viewer>>,
    key: String,
    cookie_name: String,
}

impl Door {
    pub(super) fn new(shared: Shared, key: String, port: u16) -> Self {
        Self {
            shared: Arc::new(shared),
            viewer: OnceCell::new(),
            key,
            // Browsers share cookies between ports, and two consoles may be open.
            cookie_name: format!("farthing-{port}"),
        }
    }
}

/// Lets requests through that show the key, and turns the key of an address into a cookie.
pub(super) async fn pass(
    State(door): State<Arc<Door>>,
    mut request: Request,
    next: Next,
) -> Response {
    let query = request.uri().query().unwrap_or_default();
    let told = query.split('&').find_map(|pair| pair.strip_prefix("key="));
    if told == Some(door.key.as_str()) {
        // The key leaves the address, which people copy.
        let cookie = format!(
            "{}={}; HttpOnly; SameSite=Strict; Path=/",
            door.cookie_name, door.key
        );
        let to = Redirect::to(request.uri().path());
        ([(header::SET_COOKIE, cookie)], to).into_response()
    } else if cookies(request.headers(), &door.cookie_name).any(|value| value == door.key) {
        request.extensions_mut().insert(Arc::clone(&door.shared));
        let read = async || Arc::new(Viewer::of_owner(door.shared.client()).await);
        let viewer = Arc::clone(door.viewer.get_or_init(read).await);
        VIEWER.scope(viewer, next.run(request)).await
    } else {
        let body = bare_document(
            "Access key required",
            &html! {
                p { "The console URL must include the access key." }
                p { "Run " code { "farthing console" } " and open the URL it prints." }
            },
        );
        (StatusCode::UNAUTHORIZED, body).into_response()
    }
}

/// Adds the security headers.
pub(super) async fn protect(mut response: Response) -> Response {
    let headers = response.headers_mut();
    for (name, value) in [
        (header::CONTENT_SECURITY_POLICY, POLICY),
        // With `no-referrer`, browsers would hide the origin of the sign-in form.
        (header::REFERRER_POLICY, "same-origin"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::CACHE_CONTROL, "no-store"),
    ] {
        headers.insert(name, HeaderValue::from_static(value));
    }
    response
}

/// The values of the cookies with this name.
pub(super) fn cookies<'a>(headers: &'a HeaderMap, name: &'a str) -> impl Iterator<Item = &'a str> {
    headers
        .get_all(header::COOKIE)
        .iter()
        .filter_map(|value| value.to_str().ok())
        .flat_map(|value| value.split(';'))
        .filter_map(move |pair| pair.trim().strip_prefix(name)?.strip_prefix('='))
}
