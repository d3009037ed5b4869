//! W3C trace context for the calls of one task.

use tonic::metadata::{AsciiMetadataValue, MetadataMap};

tokio::task_local! {
    static PARENT: Option<TraceParent>;
}

/// A valid `traceparent` header of version 00.
#[derive(Clone, Debug)]
pub struct TraceParent(AsciiMetadataValue);

impl TraceParent {
    /// `None` if the text is malformed.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let is_hex = |field: &str, length| {
            field.len() == length
                && field
                    .bytes()
                    .all(|digit| matches!(digit, b'0'..=b'9' | b'a'..=b'f'))
        };
        let is_id =
            |field: &str, length| is_hex(field, length) && field.bytes().any(|digit| digit != b'0');
        let (trace, rest) = text.strip_prefix("00-")?.split_once('-')?;
        let (span, flags) = rest.split_once('-')?;
        let is_valid = is_id(trace, 32) && is_id(span, 16) && is_hex(flags, 2);
        text.parse().ok().filter(|_| is_valid).map(Self)
    }

    /// The 32 hexadecimal digits that identify the trace.
    #[must_use]
    pub fn trace_id(&self) -> &str {
        self.0.to_str().map_or("", |text| &text[3..35])
    }

    /// Sends this header with the billing calls, queries, edge payments and payouts that `calls` makes. A request that merges several calls carries the
    /// header of one, preferring a sampled trace.
    pub async fn scope<F: Future>(self, calls: F) -> F::Output {
        PARENT.scope(Some(self), calls).await
    }

    pub(crate) fn as_bytes(&self) -> &[u8] {
        self.0.as_bytes()
    }

    fn is_sampled(&self) -> bool {
        self.0
            .as_bytes()
            .last()
            .is_some_and(|digit| b"13579bdf".contains(digit))
    }
}

pub(crate) fn current() -> Option<TraceParent> {
    PARENT.try_with(Clone::clone).ok().flatten()
}

/// Runs a merged request in the trace of one of its calls.
pub(crate) fn merged<'a, F: Future>(
    parents: impl Iterator<Item = &'a TraceParent>,
    request: F,
) -> tokio::task::futures::TaskLocalFuture<Option<TraceParent>, F> {
    PARENT.scope(
        parents.max_by_key(|parent| parent.is_sampled()).cloned(),
        request,
    )
}

pub(crate) fn stamp(metadata: &mut MetadataMap) {
    if let Some(parent) = current() {
        metadata.insert("traceparent", parent.0);
    }
}
