//! Traces: a span for each request, with the parts of its way, sent by OTLP to a collector. Only in builds with the feature `otlp`;
//! otherwise nothing of this costs anything.
//!
//! Where the collector is and how many requests are traced is said in the environment, in the names of OpenTelemetry
//! (`OTEL_EXPORTER_OTLP_ENDPOINT`, `OTEL_TRACES_SAMPLER` ...). A caller's `traceparent` makes its span the parent.

use std::time::Duration;

/// A request that was answered just now.
#[derive(Debug, Clone, Copy)]
pub struct Answered<'a> {
    /// As in `farthing.v1.Packed/Submit`.
    pub call: &'a str,
    /// Who asked; empty when nobody knows.
    pub who: &'a str,
    /// The caller's `traceparent`, if it has one.
    pub parent: Option<&'a str>,
    /// How long it took.
    pub took: Duration,
    /// Parts of its way: name, from when on, how long.
    pub parts: &'a [(&'static str, Duration, Duration)],
    /// Numbers that belong to it.
    pub numbers: &'a [(&'static str, u64)],
}

#[cfg(not(feature = "otlp"))]
mod nowhere {
    /// Nothing.
    pub fn start() {}

    /// Nothing.
    pub fn note(_: &super::Answered<'_>) {}

    /// Nothing.
    pub fn stop() {}
}
#[cfg(not(feature = "otlp"))]
pub use nowhere::{note, start, stop};

#[cfg(feature = "otlp")]
mod collector {
    use std::collections::HashMap;
    use std::sync::OnceLock;
    use std::time::SystemTime;

    use opentelemetry::propagation::TextMapPropagator as _;
    use opentelemetry::trace::{
        Span as _, SpanKind, TraceContextExt as _, Tracer as _, TracerProvider as _,
    };
    use opentelemetry::{Context, KeyValue};
    use opentelemetry_sdk::Resource;
    use opentelemetry_sdk::propagation::TraceContextPropagator;
    use opentelemetry_sdk::trace::{SdkTracer, SdkTracerProvider};

    use super::Answered;

    static TRACES: OnceLock<(SdkTracerProvider, SdkTracer)> = OnceLock::new();

    /// Begins to send; call it once, on the runtime.
    pub fn start() {
        let exporter = opentelemetry_otlp::SpanExporter::builder()
            .with_tonic()
            .build();
        let exporter = match exporter {
            Ok(exporter) => exporter,
            Err(error) => return tracing::error!(%error, "trace export is disabled"),
        };
        let provider = SdkTracerProvider::builder()
            .with_batch_exporter(exporter)
            .with_resource(
                Resource::builder()
                    .with_service_name("farthing-node")
                    .build(),
            )
            .build();
        let tracer = provider.tracer("farthing-node");
        let _ = TRACES.set((provider, tracer));
        tracing::info!("sending traces by OTLP");
    }

    /// Makes the spans of a request.
    pub fn note(it: &Answered<'_>) {
        let Some((_, tracer)) = TRACES.get() else {
            return;
        };
        let now = SystemTime::now();
        let begun = now - it.took;
        let headers = it
            .parent
            .map(|parent| ("traceparent".to_owned(), parent.to_owned()));
        let headers: HashMap<String, String> = headers.into_iter().collect();
        let parent = TraceContextPropagator::new().extract_with_context(&Context::new(), &headers);
        let numbers = it.numbers.iter();
        let numbers = numbers
            .map(|(name, value)| KeyValue::new(*name, i64::try_from(*value).unwrap_or(i64::MAX)));
        let who = KeyValue::new("farthing.principal", it.who.to_owned());
        let mut span = tracer
            .span_builder(it.call.to_owned())
            .with_kind(SpanKind::Server)
            .with_start_time(begun)
            .with_attributes(numbers.chain([who]).collect::<Vec<_>>())
            .start_with_context(tracer, &parent);
        let within = Context::new().with_remote_span_context(span.span_context().clone());
        for (name, after, took) in it.parts {
            let mut part = tracer
                .span_builder(*name)
                .with_start_time(begun + *after)
                .start_with_context(tracer, &within);
            part.end_with_timestamp(begun + *after + *took);
        }
        span.end_with_timestamp(now);
    }

    /// Sends what is left.
    pub fn stop() {
        if let Some((provider, _)) = TRACES.get()
            && let Err(error) = provider.shutdown()
        {
            tracing::warn!(%error, "cannot flush the last traces");
        }
    }
}
#[cfg(feature = "otlp")]
pub use collector::{note, start, stop};
