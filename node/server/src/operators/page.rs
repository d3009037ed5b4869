//! The page for scrapers: what is measured while it happens, and what is read when they ask.

use std::fmt;

use farthing_support::metrics::{Encoder, page, registry};
use prometheus_client::collector::Collector;
use prometheus_client::encoding::DescriptorEncoder;

use super::super::context::Context;
use super::figures::{self, Figure};
use crate::storage;
use crate::telemetry::times;

/// The page as it is now.
///
/// # Errors
/// When the state does not say how large it is.
pub(super) fn of(context: &Context) -> Result<String, storage::Error> {
    let mut registry = registry();
    times::register(&mut registry);
    registry.register_collector(Box::new(Read(figures::of(context)?)));
    Ok(page(&registry))
}

/// Figures as they were read.
#[derive(Debug)]
struct Read(Vec<Figure>);

impl Collector for Read {
    fn encode(&self, encoder: DescriptorEncoder<'_>) -> Result<(), fmt::Error> {
        let mut encoder = Encoder(encoder);
        for figure in &self.0 {
            let values = figure.values.iter().cloned();
            encoder.family(figure.kind, figure.name, figure.about, values)?;
        }
        Ok(())
    }
}
