//! `farthing audit`.

use std::process::ExitCode;

use clap::Args;
use farthing_client::Client;
use farthing_client::audit::{Decision, Decisions, NAMESPACE};
use farthing_client::events::{Event, EventBody, EventsOptions};
use serde::Serialize;

use super::globals::Globals;
use super::values::moment_text;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{self, Format, Printer};

/// Show the audit trail of denied requests and administrative changes.
///
/// Entries, such as role and membership changes, are part of the signed event log. Repeated calls by one client are
/// aggregated and recorded at most once a minute. `-o json` prints one object per line.
#[derive(Debug, Args)]
pub(super) struct AuditArgs {
    /// First event sequence to read.
    #[arg(long, default_value_t = 1, value_name = "SEQUENCE")]
    from: u64,
    /// Follow new events until Ctrl-C.
    #[arg(long)]
    follow: bool,
    /// Only this caller, such as client/alice.
    #[arg(long, value_name = "NAME")]
    who: Option<String>,
    /// Only denied requests.
    #[arg(long)]
    refused: bool,
}

/// A decision with its place in the log.
#[derive(Debug, Serialize)]
struct Line {
    sequence: u64,
    timestamp: u64,
    node: String,
    #[serde(flatten)]
    decision: Decision,
}

impl Line {
    /// For people.
    fn text(&self) -> String {
        let Decision {
            who,
            call,
            allowed,
            about,
            count,
            at_ms,
            ..
        } = &self.decision;
        let verdict = if *allowed { "allowed" } else { "refused" };
        let times = match count {
            1 => String::new(),
            count => format!(" {count} times"),
        };
        let about = match about.as_str() {
            "" => String::new(),
            about => format!(": {about}"),
        };
        let moment = moment_text(at_ms.saturating_mul(1_000_000));
        format!(
            "{:>10}  {moment}  {who} {verdict}{times}  {call}{about}",
            self.sequence
        )
    }
}

impl AuditArgs {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        if printer.format() == Format::Csv {
            let failure = Failure::new(Code::Usage, "the audit trail has no CSV format");
            return Err(failure.advise("use -o json: one object per line"));
        }
        let client = globals.connect().await?;
        tokio::select! {
            ended = self.show(&client, printer) => ended.map(|()| ExitCode::SUCCESS),
            _ = tokio::signal::ctrl_c() => Ok(ExitCode::SUCCESS),
        }
    }

    async fn show(&self, client: &Client, printer: Printer) -> Result<(), Failure> {
        let newest = client.newest_sequence().await.map_err(failure)?;
        if !self.follow && newest < self.from {
            return Ok(());
        }
        let options = EventsOptions {
            from: self.from,
            until: (!self.follow).then_some(newest),

            // Whoever follows waits for the nodes, too.
            patience: (!self.follow).then(|| client.deadline()),
            ..EventsOptions::default()
        };
        let mut events = client.record_events(NAMESPACE, options);
        while let Some(event) = events.next_event().await.map_err(failure)? {
            for line in self.lines(&event)? {
                let mut text = match printer.format() {
                    Format::Json => serde_json::to_string(&line).map_err(|error| {
                        Failure::new(Code::Internal, "cannot encode an audit entry").because(error)
                    })?,
                    Format::Table | Format::Csv => line.text(),
                };
                text.push('\n');
                if !output::write_while_read(text.as_bytes())? {
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    /// What an event tells of decisions that are asked for.
    fn lines(&self, event: &Event) -> Result<Vec<Line>, Failure> {
        let EventBody::RecordWritten(written) = &event.body else {
            return Ok(Vec::new());
        };
        if written.namespace != NAMESPACE || written.deleted {
            return Ok(Vec::new());
        }
        let told = Decisions::read(&written.record.value).map_err(|why| {
            let what = format!("event {} cannot be read", event.sequence);
            let failure = Failure::new(Code::RequestRefused, what).because(why);
            failure.advise("use a newer `farthing`")
        })?;
        let asked_for = |decision: &Decision| {
            self.who.as_ref().is_none_or(|who| *who == decision.who)
                && !(self.refused && decision.allowed)
        };
        let decisions = told.decisions.into_iter().filter(asked_for);
        Ok(decisions
            .map(|decision| Line {
                sequence: event.sequence,
                timestamp: event.timestamp,
                node: String::from_utf8_lossy(&written.key).into_owned(),
                decision,
            })
            .collect())
    }
}
