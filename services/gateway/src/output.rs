//! What a handler can return.

use axum::body::Body;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use farthing_views::non_empty;
use schemars::JsonSchema;
use serde::Serialize;

use crate::api::Operation;
use crate::input::{Json, Paging};
use crate::problem::Problem;

pub(crate) trait Output: Send + 'static {
    fn respond(self) -> Response;
    fn describe(operation: &mut Operation<'_>);
}

pub(crate) fn respond(
    status: StatusCode,
    media_type: &'static str,
    value: &impl Serialize,
) -> Response {
    let mut body = Vec::with_capacity(256);
    if serde_json::to_writer(&mut body, value).is_err() {
        return StatusCode::INTERNAL_SERVER_ERROR.into_response();
    }
    body.push(b'\n');
    let mut response = Response::new(Body::from(body));
    *response.status_mut() = status;
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(media_type));
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

impl<T: Serialize + JsonSchema + Send + 'static> Output for Json<T> {
    fn respond(self) -> Response {
        respond(StatusCode::OK, "application/json", &self.0)
    }

    fn describe(operation: &mut Operation<'_>) {
        operation.response::<T>(StatusCode::OK, "application/json");
    }
}

/// Status 201, also for a repeat, which must look like the response that was lost.
pub(crate) struct Created<T>(pub(crate) T);

impl<T: Serialize + JsonSchema + Send + 'static> Output for Created<T> {
    fn respond(self) -> Response {
        respond(StatusCode::CREATED, "application/json", &self.0)
    }

    fn describe(operation: &mut Operation<'_>) {
        operation.response::<T>(StatusCode::CREATED, "application/json");
    }
}

/// A file of CSV or plain text.
pub(crate) struct Download<const IS_CSV: bool>(pub(crate) String);

impl<const IS_CSV: bool> Download<IS_CSV> {
    const MEDIA_TYPE: &str = if IS_CSV { "text/csv" } else { "text/plain" };
}

impl<const IS_CSV: bool> Output for Download<IS_CSV> {
    fn respond(self) -> Response {
        let media_type = format!("{}; charset=utf-8", Self::MEDIA_TYPE);
        let headers = [
            (header::CONTENT_TYPE, media_type.as_str()),
            (header::CACHE_CONTROL, "no-store"),
            (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        ];
        (headers, self.0).into_response()
    }

    fn describe(operation: &mut Operation<'_>) {
        operation.response::<String>(StatusCode::OK, Self::MEDIA_TYPE);
    }
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "{T}Page")]
pub(crate) struct Page<T> {
    /// May be short or empty before the last page.
    data: Vec<T>,
    /// Null on the last page.
    next_cursor: Option<String>,
    /// Why the page is empty, if a filter names an unknown account.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) warning: Option<String>,
}

pub(crate) fn page<R, T: From<R>>(rows: Vec<R>, token: String) -> Json<Page<T>> {
    Json(Page {
        data: rows.into_iter().map(T::from).collect(),
        next_cursor: non_empty(token),
        warning: None,
    })
}

/// One page of a list that is read whole. Its cursor is an offset.
pub(crate) fn page_of<R, T: From<R>>(
    all: Vec<R>,
    paging: Paging,
) -> Result<Json<Page<T>>, Problem> {
    let (size, offset) = paging.after(|cursor| cursor.parse::<u32>().ok())?;
    let offset = offset.unwrap_or(0) as usize;
    let next = (offset + size < all.len()).then(|| (offset + size).to_string());
    let rows = all.into_iter().skip(offset).take(size).collect();
    Ok(page(rows, next.unwrap_or_default()))
}
