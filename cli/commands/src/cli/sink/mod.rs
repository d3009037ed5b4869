//! `farthing sink`: every change of the ledger, delivered to where others read it.

mod file;
mod flags;
pub(super) mod kafka;
pub(super) mod nats;
mod start;
mod webhook;

use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::Subcommand;
use farthing_sinks::{Decoded, Error, Events, Origin, Progress, Sink, run};

use self::flags::RunFlags;
use self::start::StartingLater;
use super::connectors::Connectors;
use super::globals::Globals;
use crate::cli::events::until::Until;
use crate::cli::metrics::SinkMetrics;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{self, Format, Printer};

#[derive(Debug, Subcommand)]
pub(super) enum SinkCommand {
    /// Run a sink until SIGTERM or Ctrl-C. It resumes from its position after a crash.
    #[command(subcommand)]
    Run(Box<Kind>),
    Replay(webhook::ReplayFlags),
}

#[derive(Debug, Subcommand)]
pub(super) enum Kind {
    /// Write durable files, one CloudEvent per line, exactly once.
    #[command(mut_args = timeout_alias)]
    File(file::FileFlags),
    /// Post signed batches to a webhook, at least once, with dead letters.
    Webhook(webhook::WebhookFlags),
    /// Publish to a NATS JetStream stream, exactly once.
    #[command(mut_args = timeout_alias)]
    Nats(nats::NatsFlags),
    /// Produce to a Kafka topic, at least once. Consumers deduplicate by sequence.
    #[command(mut_args = timeout_alias)]
    Kafka(kafka::KafkaFlags),
}

impl Kind {
    pub(super) fn flags(&self) -> &RunFlags {
        match self {
            Self::File(flags) => &flags.run,
            Self::Webhook(flags) => &flags.run,
            Self::Nats(flags) => &flags.run,
            Self::Kafka(flags) => &flags.run,
        }
    }
}

/// Adds `--timeout` as an alias of `--patience`. Not for webhooks, where `--timeout` limits one request.
fn timeout_alias(arg: clap::Arg) -> clap::Arg {
    match arg.get_long() {
        Some("patience") => arg.visible_alias("timeout"),
        _ => arg,
    }
}

impl SinkCommand {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        if printer.format() == Format::Csv {
            let failure = Failure::new(Code::Usage, "sink progress has no CSV format");
            return Err(failure.advise("use -o json: one object per line"));
        }
        let kind = match self {
            Self::Run(kind) => *kind,
            Self::Replay(flags) => return flags.run(printer).await,
        };
        let flags = kind.flags();
        if matches!(flags.until, Some(Until::Sequence(until)) if until < flags.from) {
            return Err(Failure::new(Code::Usage, "--until is before --from"));
        }
        let (client, _position) = flags.state.connect(globals).await?;
        let until = Until::resolve(flags.until, &client).await?;
        let (origin, decoded) = match flags.selection() {
            Some(selection) => {
                let source = Decoded::open(&client, selection, until)
                    .await
                    .map_err(sink_failure)?;
                (source.origin(), Some(source))
            }
            None => (Events::origin(&client).map_err(sink_failure)?, None),
        };
        let with = With {
            client,
            origin,
            decoded,
            until,
            printer,
        };
        match kind {
            Kind::File(flags) => flags.run(with).await,
            Kind::Webhook(flags) => flags.run(with).await,
            Kind::Nats(flags) => (Connectors::get("NATS")?.nats)(flags, with).await,
            Kind::Kafka(flags) => (Connectors::get("Kafka")?.kafka)(flags, with).await,
        }
    }
}

/// What every sink is run with.
pub struct With {
    /// Connected to the cluster.
    pub client: farthing_client::Client,
    /// Where the events come from.
    pub origin: Origin,
    decoded: Option<Decoded>,
    until: Option<u64>,
    printer: Printer,
}

impl With {
    /// Runs a sink until it ends.
    pub async fn run(self, sink: &mut impl Sink, flags: &RunFlags) -> Result<ExitCode, Failure> {
        // Receivers of webhooks seldom take bodies of some megabytes.
        let mut options = match sink.kind() {
            "webhook" => flags.options(500, 1 << 20),
            _ => flags.options(2_000, 4 << 20),
        };
        let runtime = super::service::start_with(&flags.service, &self.client).await?;
        let stop = runtime.stop.clone();
        let format = self.printer.format();
        let metrics = SinkMetrics::default();
        runtime.monitor.started(metrics.registry());
        let (every, mut printed) = (options.report_every, Instant::now());
        if flags.service.metrics.is_some() {
            options.report_every = every.min(Duration::from_secs(1));
        }
        let mut printed_failure = None;
        let report = |progress: &Progress| {
            metrics.update(progress);
            runtime
                .monitor
                .report("delivery", progress.waiting_for.is_some());
            if every == options.report_every
                || printed.elapsed() >= every
                || progress.waiting_for != printed_failure
            {
                printed_failure.clone_from(&progress.waiting_for);
                printed = Instant::now();
                tell(progress, format);
            }
        };
        let ended = match self.decoded {
            Some(source) => {
                let mut source = StartingLater::new(source, flags.from, true);
                run(&mut source, sink, &options, report, &stop).await
            }
            None => {
                let source = Events::new(&self.client, self.until);
                let mut source = StartingLater::new(source, flags.from, false);
                run(&mut source, sink, &options, report, &stop).await
            }
        };
        let progress = ended.map_err(sink_failure)?;
        tell(&progress, format);
        if progress.dead_letters > 0 && !stop.is_cancelled() {
            return Err(Failure::new(
                Code::SinkFailed,
                format!("{} events were not delivered", progress.dead_letters),
            )
            .advise("fix the receiver, then run `farthing sink replay`"));
        }
        Ok(ExitCode::SUCCESS)
    }
}

/// A line of progress: for people on standard error, for programs on standard output.
fn tell(progress: &Progress, format: Format) {
    match (format, serde_json::to_string(progress)) {
        // Whoever read the lines may have gone: delivering goes on.
        (Format::Json, Ok(line)) => drop(output::write_stdout(format!("{line}\n").as_bytes())),
        _ => output::tell(progress.to_string()),
    }
}

/// What the user is told of a sink's error.
pub fn sink_failure(error: Error) -> Failure {
    match error {
        Error::Transient { message, .. } => {
            Failure::new(Code::NotReachable, "delivery timed out (--patience)")
                .because(message)
                .advise("check the cluster and the destination, then restart the sink to resume")
        }
        Error::Fenced { message } => Failure::new(Code::Fenced, message)
            .advise("leave the other sink running, or give this one its own name and destination"),
        Error::Permanent { message, advice } => {
            Failure::new(Code::SinkFailed, message).advise(advice)
        }
        Error::Client(error) if error.is_archived() => {
            Failure::new(Code::SinkFailed, "the sink's next event is archived")
                .because(error)
                .advise("to start a new sink at that change, pass it as --from. To catch up, see \"Archived events\" in docs/services/sinks.md")
        }
        Error::Client(error) => failure(error),
    }
}
