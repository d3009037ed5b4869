//! `farthing sink run webhook`.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use farthing_sinks::webhook::{Config, Replayed, Secret, Webhook, replay};

use super::super::values::duration;
use super::flags::{RunFlags, place_name};
use super::{With, sink_failure};
use crate::failure::{Code, Failure};
use crate::output::{Printer, Report, Table};

/// The variable that holds the secret when no file is named.
const SECRET: &str = "FARTHING_WEBHOOK_SECRET";
const NEXT_SECRET: &str = "FARTHING_WEBHOOK_NEXT_SECRET";
const GENERATE: &str = "generate one with: echo whsec_$(openssl rand -base64 32)";

/// Posts every event, in signed batches and in order, to a receiver.
///
/// A body is a JSON array of CloudEvents (application/cloudevents-batch+json). The header Farthing-Signature is v1= and the
/// hexadecimal HMAC-SHA256, by a secret that both sides know, of the header Farthing-Timestamp, a dot and the body. Standard Webhooks
/// headers are sent too.
///
/// Every event arrives at least once: how far the sink is, is saved in the ledger every second, and what was posted since comes
/// again after a crash. The receiver drops ids that it has seen. Any 2xx takes a batch; 404, 408, 425, 429, 5xx, no answer and no
/// connection are tried again, later if Retry-After says so.
///
/// Events that the receiver refuses (other 4xx) are found by halving the batch and put aside as dead letters; without a
/// directory for them the sink ends. A receiver that refuses everything is retried. Six redirects or responses 401, 403, 405,
/// 407, 410 or 415 in a row end the sink.
#[derive(Debug, Args)]
pub(in crate::cli) struct WebhookFlags {
    #[command(flatten)]
    receiver: Receiver,
    /// Sink name, which identifies its cursor. A new sink with the same name, URL and filters takes over.
    #[arg(long, default_value = "webhook", value_parser = place_name, value_name = "NAME")]
    name: String,
    /// Continue from the cursor after a change of URL or filters. Without this flag, the sink exits and prints the value.
    #[arg(long, value_parser = |text: &str| u64::from_str_radix(text, 16), value_name = "FINGERPRINT")]
    replaces: Option<u64>,
    /// Directory for refused events, as JSON Lines; created if missing.
    #[arg(long, value_name = "DIR")]
    dead_letters: Option<PathBuf>,
    /// Attempts before a failing event goes to --dead-letters [default: retry forever]. Connection failures and 404, 429, 502,
    /// 503 or 504 do not count.
    #[arg(long, requires = "dead_letters", value_parser = clap::value_parser!(u32).range(1..), value_name = "COUNT")]
    attempts: Option<u32>,
    #[command(flatten)]
    pub(super) run: RunFlags,
}

impl WebhookFlags {
    pub(super) async fn run(self, with: With) -> Result<ExitCode, Failure> {
        let config = Config {
            url: self.receiver.url.clone(),
            secret: self.receiver.secret()?,
            name: self.name,
            timeout: self.receiver.timeout,
            dead_letters: self.dead_letters,
            attempts_max: self.attempts,
        };
        let sink = Webhook::open(&with.client, config, with.origin.clone());
        let mut sink = sink.map_err(sink_failure)?;
        if let Some(fingerprint) = self.replaces {
            sink = sink.replacing(fingerprint);
        }
        with.run(&mut sink, &self.run).await
    }
}

/// Post a webhook sink's dead letters again.
///
/// Events that an earlier replay delivered are skipped. The sink may keep running. Fails if any event is refused again.
#[derive(Debug, Args)]
pub(in crate::cli) struct ReplayFlags {
    #[command(flatten)]
    receiver: Receiver,
    /// The sink's dead-letter directory.
    #[arg(long, value_name = "DIR")]
    dead_letters: PathBuf,
}

impl ReplayFlags {
    pub(super) async fn run(self, printer: Printer) -> Result<ExitCode, Failure> {
        let to = &self.receiver;
        let replayed = replay(&self.dead_letters, &to.url, to.secret()?, to.timeout)
            .await
            .map_err(sink_failure)?;
        printer.print(&ReplayReport(&replayed))?;
        match replayed.reason {
            None => Ok(ExitCode::SUCCESS),
            Some(reason) => Err(Failure::new(
                Code::SinkFailed,
                format!("{} events were refused again", replayed.refused),
            )
            .because(reason)),
        }
    }
}

#[derive(serde::Serialize)]
#[serde(transparent)]
struct ReplayReport<'a>(&'a Replayed);

impl Report for ReplayReport<'_> {
    fn table(&self) -> Table {
        Table::pairs([
            ("delivered", self.0.delivered.to_string()),
            ("refused", self.0.refused.to_string()),
        ])
    }
}

#[derive(Debug, Args)]
struct Receiver {
    /// Receiver URL, http or https.
    #[arg(long, value_name = "URL")]
    url: String,
    /// File with the signing secret, at least 16 bytes after trimming white space [default: the variable
    /// FARTHING_WEBHOOK_SECRET].
    #[arg(long, value_name = "FILE")]
    secret_file: Option<PathBuf>,
    /// File with a second secret that also signs each request, for rotation [default: the variable FARTHING_WEBHOOK_NEXT_SECRET].
    #[arg(long, value_name = "FILE")]
    next_secret_file: Option<PathBuf>,
    /// Timeout per request.
    #[arg(long, default_value = "10s", value_parser = duration, value_name = "TIME")]
    timeout: Duration,
}

impl Receiver {
    fn secret(&self) -> Result<Secret, Failure> {
        let secret = read_secret(self.secret_file.as_deref(), SECRET)?.ok_or_else(|| {
            Failure::new(Code::Usage, "a signing secret is required")
                .advise(format!("pass --secret-file or set {SECRET}; {GENERATE}"))
        })?;
        Ok(
            match read_secret(self.next_secret_file.as_deref(), NEXT_SECRET)? {
                Some(next) => secret.with_next(next),
                None => secret,
            },
        )
    }
}

fn read_secret(file: Option<&Path>, variable: &str) -> Result<Option<Secret>, Failure> {
    let bytes = match (file, std::env::var_os(variable)) {
        (Some(path), _) => {
            std::fs::read(path).map_err(|error| Failure::io("read", path, &error))?
        }
        (None, Some(value)) if !value.is_empty() => value.into_encoded_bytes(),
        (None, _) => return Ok(None),
    };
    Secret::new(&bytes)
        .map(Some)
        .map_err(|error| Failure::new(Code::Usage, error.to_string()).advise(GENERATE))
}
