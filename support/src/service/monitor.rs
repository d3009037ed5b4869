//! A service's readiness and metrics.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use axum::Router;
use axum::http::StatusCode;
use axum::routing::get;
use prometheus_client::encoding::text;
use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;

use crate::{logs, metrics};

const CHECK_PERIOD: Duration = Duration::from_secs(2);

/// A service is ready once it has started, while none of its checks fails. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct Monitor {
    failing: Arc<Mutex<BTreeSet<&'static str>>>,
    registry: Arc<OnceLock<Registry>>,
}

impl Monitor {
    fn failing(&self) -> MutexGuard<'_, BTreeSet<&'static str>> {
        self.failing.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The service has started, and exports these metrics.
    pub fn started(&self, registry: Registry) {
        let _ = self.registry.set(registry);
    }

    /// Records whether a check fails, and returns whether that changed.
    pub fn report(&self, check: &'static str, fails: bool) -> bool {
        match fails {
            true => self.failing().insert(check),
            false => self.failing().remove(check),
        }
    }

    /// Repeats a check for ever, so that probes cost the dependency nothing.
    pub async fn watch<E: Display, F: Future<Output = Result<(), E>>>(
        &self,
        name: &'static str,
        check: impl Fn() -> F,
    ) {
        loop {
            let failure = check().await.err().map(|error| error.to_string());
            if self.report(name, failure.is_some()) {
                match failure {
                    Some(why) => tracing::warn!(check = name, why, "not ready"),
                    None => tracing::warn!(check = name, "ready again"),
                }
            }
            tokio::time::sleep(CHECK_PERIOD).await;
        }
    }

    fn obstacle(&self) -> Option<&'static str> {
        let starting = self.registry.get().is_none().then_some("startup");
        starting.or_else(|| self.failing().first().copied())
    }

    /// `/healthz` and `/readyz`. They name a failing check but not its cause, which may hold addresses or credentials.
    pub fn probes<S: Clone + Send + Sync + 'static>(&self) -> Router<S> {
        let monitor = self.clone();
        let ready = move || async move {
            match monitor.obstacle() {
                None => (StatusCode::OK, "ok\n".to_owned()),
                Some(check) => (
                    StatusCode::SERVICE_UNAVAILABLE,
                    format!("not ready: {check}\n"),
                ),
            }
        };
        Router::new()
            .route("/healthz", get(|| async { "ok\n" }))
            .route("/readyz", get(ready))
    }

    /// The service's own metrics, then those that every service has.
    pub fn page(&self) -> String {
        let mut page = String::new();
        if let Some(registry) = self.registry.get() {
            // Writing to a string cannot fail.
            let _ = text::encode_registry(&mut page, registry);
        }
        let mut common = metrics::registry();
        common.register(
            "service_ready",
            "1 while /readyz returns 200",
            ConstGauge::new(i64::from(self.obstacle().is_none())),
        );
        common.register(
            "log_lines_dropped",
            "Dropped log lines",
            ConstCounter::new(logs::dropped_lines()),
        );
        page + &metrics::page(&common)
    }
}
