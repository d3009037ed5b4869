//! The parts of a request that a handler can ask for. Whatever no part consumes is refused.

use std::collections::BTreeMap;
use std::time::Duration;

use axum::body::{Body, Bytes, HttpBody as _};
use axum::extract::{FromRequestParts as _, RawPathParams};
use axum::http::request::Parts;
use axum::http::{HeaderMap, StatusCode};
use farthing_client::billing::PageRequest;
use futures::TryStreamExt as _;
use schemars::JsonSchema;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use url::form_urlencoded;

use crate::api::Operation;
use crate::json;
use crate::problem::Problem;
use crate::quoted_keys::unquoted;
use crate::scalars::{Key, KeyHeader, MetadataPair, Number, Text};
use crate::sessions::Upload;

const BODY_BYTES_MAX: usize = 128 << 10;
const BULK_BYTES_MAX: usize = 2 << 20;

pub(crate) struct Received {
    headers: HeaderMap,
    /// No path has more than one parameter.
    path: String,
    query: Vec<(String, String)>,
    body: Bytes,
}

impl Received {
    pub(crate) async fn new(
        mut parts: Parts,
        body: Body,
        mut upload: Option<&mut Upload<'_>>,
        timeout: Duration,
    ) -> Result<Self, Problem> {
        let bytes_max = if upload.is_some() {
            BULK_BYTES_MAX
        } else {
            BODY_BYTES_MAX
        };
        let too_large = || {
            Problem::new(
                StatusCode::PAYLOAD_TOO_LARGE,
                "too_large",
                format!(
                    "the body must be complete and at most {} KiB",
                    bytes_max >> 10
                ),
            )
        };
        if body.size_hint().lower() > bytes_max as u64 {
            return Err(too_large());
        }
        let read = async {
            let (mut chunks, mut bytes) = (body.into_data_stream(), Vec::new());
            while let Some(chunk) = chunks.try_next().await.map_err(|_| too_large())? {
                if bytes.len() + chunk.len() > bytes_max {
                    return Err(too_large());
                }
                if let Some(upload) = &mut upload {
                    upload.reserve(chunk.len())?;
                }
                bytes.extend_from_slice(&chunk);
            }
            Ok(Bytes::from(bytes))
        };
        let body = tokio::time::timeout(timeout, read).await.map_err(|_| {
            Problem::new(
                StatusCode::REQUEST_TIMEOUT,
                "request_timeout",
                "the body did not arrive in time",
            )
        })??;
        let parameters = RawPathParams::from_request_parts(&mut parts, &()).await;
        let parameters = parameters.map_err(|error| Problem::malformed(error.body_text()))?;
        let path = parameters.iter().map(|(_, value)| value).collect();
        let query = form_urlencoded::parse(parts.uri.query().unwrap_or_default().as_bytes())
            .into_owned()
            .collect();
        Ok(Self {
            headers: parts.headers,
            path,
            query,
            body,
        })
    }

    pub(crate) fn parse<I: Input>(mut self) -> Result<I, Problem> {
        let input = I::read(&mut self)?;
        if let Some((name, _)) = self.query.first() {
            return Err(Problem::malformed(format!(
                "unknown query parameter `{name}`"
            )));
        }
        // Many HTTP clients always send a JSON body.
        let inside_braces = self
            .body
            .trim_ascii()
            .strip_prefix(b"{")
            .map(<[u8]>::trim_ascii);
        if !self.body.is_empty() && inside_braces != Some(b"}") {
            return Err(Problem::malformed("this operation takes no body"));
        }
        Ok(input)
    }

    pub(crate) fn header(&self, name: &str) -> Result<Option<&str>, Problem> {
        let mut values = self.headers.get_all(name).iter();
        match (
            values.next().map(|it| it.to_str()).transpose(),
            values.next(),
        ) {
            (Ok(value), None) => Ok(value),
            _ => Err(Problem::malformed(format!(
                "{name}: expected one ASCII header"
            ))),
        }
    }

    /// Every value of a parameter that may be repeated.
    pub(crate) fn take_repeated(&mut self, wanted: &str) -> Vec<String> {
        let pairs = self.query.extract_if(.., |(name, _)| name == wanted);
        pairs.map(|(_, value)| value).collect()
    }

    pub(crate) fn take_query<T: DeserializeOwned>(
        &mut self,
        wanted: fn(&str) -> bool,
    ) -> Result<T, Problem> {
        let pairs = self.query.extract_if(.., |(name, _)| wanted(name));
        let text = form_urlencoded::Serializer::new(String::new())
            .extend_pairs(pairs)
            .finish();
        let pairs = serde_urlencoded::Deserializer::new(form_urlencoded::parse(text.as_bytes()));
        serde_path_to_error::deserialize(pairs)
            .map_err(|error| Problem::malformed(error.to_string()))
    }
}

pub(crate) trait Input: Sized + Send + 'static {
    const IS_BULK: bool = false;

    fn read(received: &mut Received) -> Result<Self, Problem>;
    fn describe(operation: &mut Operation<'_>);
}

macro_rules! tuple {
    ($($part:ident),+) => {
        impl<$($part: Input),+> Input for ($($part,)+) {
            fn read(received: &mut Received) -> Result<Self, Problem> {
                Ok(($($part::read(received)?,)+))
            }

            fn describe(operation: &mut Operation<'_>) {
                $($part::describe(operation);)+
            }
        }
    };
}
tuple!(A, B);
tuple!(A, B, C);

pub(crate) struct Path<T>(pub(crate) T);

impl<T: TryFrom<String, Error = String> + JsonSchema + Send + 'static> Input for Path<T> {
    fn read(received: &mut Received) -> Result<Self, Problem> {
        let value = T::try_from(std::mem::take(&mut received.path));
        value
            .map(Self)
            .map_err(|error| Problem::malformed(format!("path: {error}")))
    }

    fn describe(operation: &mut Operation<'_>) {
        operation.path_parameter::<T>();
    }
}

impl Input for Key {
    fn read(received: &mut Received) -> Result<Self, Problem> {
        let key = received.header("idempotency-key")?;
        let key =
            key.ok_or_else(|| Problem::malformed("the Idempotency-Key header is required"))?;
        let KeyHeader(key) = KeyHeader::try_from(key.to_owned())
            .map_err(|why| Problem::malformed(format!("Idempotency-Key: {why}")))?;
        // Quotes do not count towards the length. Handlers remove them otherwise: see `quoted_keys`.
        Self::try_from(key.clone())
            .or_else(|why| unquoted(&key).map_or(Err(why), Self::try_from))
            .map_err(Problem::malformed)
    }

    fn describe(operation: &mut Operation<'_>) {
        operation.parameter::<KeyHeader>("header", "Idempotency-Key", true);
    }
}

/// A request body, or a response with status 200.
pub(crate) struct Json<T>(pub(crate) T);

impl<T: DeserializeOwned + JsonSchema + Send + 'static> Input for Json<T> {
    fn read(received: &mut Received) -> Result<Self, Problem> {
        if received.body.is_empty() {
            return Err(Problem::malformed(
                "a JSON body is required, even if it is {}",
            ));
        }
        let media_type = received
            .header("content-type")?
            .and_then(|it| it.split(';').next());
        if !media_type.is_some_and(|it| it.trim().eq_ignore_ascii_case("application/json")) {
            let detail = "send `Content-Type: application/json`";
            return Err(Problem::new(
                StatusCode::UNSUPPORTED_MEDIA_TYPE,
                "unsupported_media_type",
                detail,
            ));
        }
        json::parse(&std::mem::take(&mut received.body)).map(Self)
    }

    fn describe(operation: &mut Operation<'_>) {
        operation.body::<T>();
    }
}

/// A request body with the larger limit.
pub(crate) struct Bulk<T>(pub(crate) T);

impl<T: DeserializeOwned + JsonSchema + Send + 'static> Input for Bulk<T> {
    const IS_BULK: bool = true;

    fn read(received: &mut Received) -> Result<Self, Problem> {
        Json::read(received).map(|Json(body)| Self(body))
    }

    fn describe(operation: &mut Operation<'_>) {
        Json::<T>::describe(operation);
    }
}

/// All remaining query parameters, so it comes last.
pub(crate) struct Query<T>(pub(crate) T);

impl<T: DeserializeOwned + JsonSchema + Send + 'static> Input for Query<T> {
    fn read(received: &mut Received) -> Result<Self, Problem> {
        received.take_query(|_| true).map(Self)
    }

    fn describe(operation: &mut Operation<'_>) {
        operation.query::<T>();
    }
}

#[derive(Deserialize, JsonSchema)]
pub(crate) struct Paging {
    /// Maximum rows; 100 by default.
    limit: Option<Number<1, 250>>,
    /// The `next_cursor` of the previous page. Repeat the other parameters unchanged.
    cursor: Option<Text<0, 2048>>,
}

#[derive(Clone, Copy, PartialEq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
pub(crate) enum Order {
    Asc,
    Desc,
}

impl Paging {
    /// For a list that the gateway pages itself: the page's size, and its cursor as `parse` reads it.
    pub(crate) fn after<T>(
        self,
        parse: impl FnOnce(&str) -> Option<T>,
    ) -> Result<(usize, Option<T>), Problem> {
        let request = self.request(None);
        let invalid = || Problem::invalid("cursor: not a next_cursor of this list");
        let cursor = (!request.token.is_empty()).then(|| parse(&request.token).ok_or_else(invalid));
        Ok((request.size as usize, cursor.transpose()?))
    }

    pub(crate) fn request(self, order: Option<Order>) -> PageRequest {
        PageRequest {
            size: self.limit.map_or(100, |it| it.0),
            token: self.cursor.unwrap_or_default().0,
            reversed: order == Some(Order::Desc),
        }
    }
}

impl Input for Paging {
    fn read(received: &mut Received) -> Result<Self, Problem> {
        received.take_query(|name| matches!(name, "limit" | "cursor"))
    }

    fn describe(operation: &mut Operation<'_>) {
        operation.query::<Self>();
    }
}

/// Any number of `metadata=KEY=VALUE` parameters, and `metadata_json`.
pub(crate) struct MetadataFilter(pub(crate) BTreeMap<String, String>);

#[derive(Deserialize, JsonSchema)]
struct MetadataJson {
    /// More pairs, as a JSON object of strings. Use it for a key that contains `=`.
    metadata_json: Option<String>,
}

impl Input for MetadataFilter {
    fn read(received: &mut Received) -> Result<Self, Problem> {
        let MetadataJson { metadata_json } = received.take_query(|name| name == "metadata_json")?;
        let mut pairs: BTreeMap<String, String> =
            serde_json::from_str(metadata_json.as_deref().unwrap_or("{}"))
                .map_err(|error| Problem::invalid(format!("metadata_json: {error}")))?;
        for text in received.take_repeated("metadata") {
            let MetadataPair(pair) = MetadataPair::try_from(text).map_err(Problem::malformed)?;
            let (key, value) = pair.split_once('=').unwrap_or_default();
            if pairs
                .insert(key.to_owned(), value.to_owned())
                .is_some_and(|it| it != value)
            {
                return Err(Problem::invalid(format!(
                    "metadata: `{key}` cannot equal two values"
                )));
            }
        }
        Ok(Self(pairs))
    }

    fn describe(operation: &mut Operation<'_>) {
        operation.parameter::<Vec<MetadataPair>>("query", "metadata", false);
        operation.query::<MetadataJson>();
    }
}
