//! Exports metrics in the OpenMetrics text format.

use std::fmt;

use prometheus_client::encoding::{DescriptorEncoder, NoLabelSet, text};
use prometheus_client::metrics::MetricType;
use prometheus_client::registry::Registry;

/// The media type of a [`page`].
pub const CONTENT_TYPE: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// The label names and values of one sample.
pub type Labels = Vec<(&'static str, String)>;

/// An empty registry with the prefix `farthing_`.
pub fn registry() -> Registry {
    Registry::with_prefix("farthing")
}

/// Renders the current values.
pub fn page(registry: &Registry) -> String {
    let mut page = String::new();
    // Writing to a string cannot fail.
    let _ = text::encode(&mut page, registry);
    page
}

/// Writes the metrics that a collector reads at scrape time.
pub struct Encoder<'a>(pub DescriptorEncoder<'a>);

impl Encoder<'_> {
    /// Writes a gauge.
    pub fn gauge(
        &mut self,
        name: &str,
        help: &str,
        values: impl IntoIterator<Item = (Labels, f64)>,
    ) -> fmt::Result {
        self.family(MetricType::Gauge, name, help, values)
    }

    /// Writes a counter, adding `_total` to its name. Counts above 2^53 lose precision, as in every scraper.
    pub fn counter(
        &mut self,
        name: &str,
        help: &str,
        values: impl IntoIterator<Item = (Labels, u64)>,
    ) -> fmt::Result {
        let values = values.into_iter().map(|(labels, n)| (labels, n as f64));
        self.family(MetricType::Counter, name, help, values)
    }

    /// Writes a counter or a gauge.
    pub fn family(
        &mut self,
        kind: MetricType,
        name: &str,
        help: &str,
        values: impl IntoIterator<Item = (Labels, f64)>,
    ) -> fmt::Result {
        let mut family = self.0.encode_descriptor(name, help, None, kind)?;
        for (labels, value) in values {
            let mut metric = family.encode_family(&labels)?;
            match kind {
                MetricType::Counter => metric.encode_counter::<NoLabelSet, _, u64>(&value, None)?,
                _ => metric.encode_gauge(&value)?,
            }
        }
        Ok(())
    }
}

/// A single sample without labels.
pub fn one<T>(value: T) -> [(Labels, T); 1] {
    [(Vec::new(), value)]
}
