//! `farthing probe`: a health check for container engines, which need no shell to run it.

use std::error::Error;
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use http_body_util::{BodyExt as _, Limited};
use hyper_util::client::legacy::Client;
use hyper_util::rt::TokioExecutor;

use super::values::duration;
use crate::failure::{Code, Failure};
use crate::output::Printer;

/// A probe's response is one line.
const BODY_BYTES_MAX: usize = 4096;

/// Check that a node or a service is ready, for a container's health check.
///
/// Prints `ready` if the URL responds with 200. Otherwise it exits with status 1.
#[derive(Debug, Args)]
pub(super) struct ProbeArgs {
    /// The probe's URL, without TLS, such as `http://127.0.0.1:4003/readyz`.
    url: String,
    /// How long to wait for the response.
    #[arg(long, default_value = "3s", value_parser = duration, value_name = "TIME")]
    timeout: Duration,
}

impl ProbeArgs {
    pub(super) async fn run(self, printer: Printer) -> Result<ExitCode, Failure> {
        let checked = tokio::time::timeout(self.timeout, check(&self.url)).await;
        checked
            .unwrap_or_else(|_| Err("timed out".into()))
            .map_err(|error| {
                let causes =
                    std::iter::successors(Some(&*error as &dyn Error), |&error| error.source());
                let causes: Vec<String> = causes.map(ToString::to_string).collect();
                Failure::new(Code::CheckFailed, format!("{} is not ready", self.url))
                    .because(causes.join(": "))
            })?;
        printer.say("ready")?;
        Ok(ExitCode::SUCCESS)
    }
}

async fn check(url: &str) -> Result<(), Box<dyn Error + Send + Sync>> {
    let client = Client::builder(TokioExecutor::new()).build_http::<String>();
    let response = client.get(url.parse()?).await?;
    let status = response.status();
    if status == 200 {
        return Ok(());
    }
    let body = Limited::new(response.into_body(), BODY_BYTES_MAX)
        .collect()
        .await?
        .to_bytes();
    Err(format!("{status}: {}", String::from_utf8_lossy(&body).trim()).into())
}
