//! `farthing events tail`.

use std::collections::BTreeSet;
use std::io::{self, Write as _};
use std::process::ExitCode;

use clap::Args;
use clap::builder::PossibleValuesParser;
use farthing_client::billing::{DecodedKind, PollDecodedEventsRequest};
use farthing_client::events::{EventFilter, EventKind, EventsOptions, Subscription};
use farthing_client::{Client, Error};

use super::line::{Line, text};
use super::until::{Until, newest_sequence};
use crate::cli::account_ref::{AccountRef, expand_bank};
use crate::cli::ledger_ref::{LedgerRef, optional_ledger};
use crate::connect::{failure, may_pass};
use crate::failure::{Code, Failure};
use crate::output::{self, Format, Printer};

/// Shows events one a line: for people, or with `-o json` one JSON object a line. It follows the ledger until Ctrl-C and
/// outlives the nodes that serve it: no event is shown twice and none is left out.
#[derive(Debug, Args)]
pub(in crate::cli) struct Tail {
    /// The first sequence.
    #[arg(
        long,
        default_value_t = 1,
        value_name = "SEQUENCE",
        conflicts_with = "from_now"
    )]
    from: u64,
    /// Only new events.
    #[arg(long)]
    from_now: bool,
    /// Exit after this sequence, or with `now` after the newest event.
    #[arg(long, value_parser = Until::parse, value_name = "SEQUENCE")]
    until: Option<Until>,
    /// Only events for this account; repeatable.
    #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    account: Vec<AccountRef>,
    /// Only this ledger: its currency or number.
    #[arg(long, value_parser = LedgerRef::parse, value_name = "LEDGER")]
    ledger: Option<LedgerRef>,
    /// Only transfers or accounts with this code.
    #[arg(long, value_name = "NUMBER")]
    code: Option<u16>,
    /// Only events of this kind; repeatable. The first six are raw kinds, and the others need --decoded.
    #[arg(long, value_parser = kinds(), value_delimiter = ',', value_name = "KIND")]
    kind: Vec<String>,
    /// Show readable events: one per transaction, with names, metadata and balances.
    #[arg(long, conflicts_with = "code")]
    decoded: bool,
    /// Only decoded events with an account that has this name prefix; repeatable.
    #[arg(
        long,
        requires = "decoded",
        value_delimiter = ',',
        value_name = "PREFIX"
    )]
    name_prefix: Vec<String>,
    /// Include both accounts' balances after each transfer.
    #[arg(long)]
    balances: bool,
}

fn kinds() -> PossibleValuesParser {
    let decoded: BTreeSet<_> = DecodedKind::ALL
        .iter()
        .flat_map(|kind| [kind.family(), kind.name()])
        .collect();
    PossibleValuesParser::new(EventKind::ALL.iter().map(|kind| kind.name()).chain(decoded))
}

fn raw_kind(name: &str) -> Result<EventKind, Failure> {
    EventKind::parse(name)
        .ok_or_else(|| Failure::new(Code::Usage, format!("--kind {name} needs --decoded")))
}

impl Tail {
    async fn ledger(&self, client: &Client) -> Result<Option<u32>, Failure> {
        optional_ledger(self.ledger.as_ref(), client, Default::default()).await
    }

    async fn decoded_request(self, client: &Client) -> Result<PollDecodedEventsRequest, Failure> {
        if self.account.len() > 1 {
            return Err(Failure::new(Code::Usage, "--decoded takes one --account")
                .advise("select several accounts with --name-prefix"));
        }
        let until = Until::resolve(self.until, client).await?;
        if until == Some(0) {
            return Err(Failure::new(Code::Usage, "--until must be at least 1"));
        }
        let mut after_sequence = self.from.saturating_sub(1);
        if self.from_now {
            after_sequence = newest_sequence(client).await.map_err(failure)?;
        }
        let mut account = self
            .account
            .first()
            .map(ToString::to_string)
            .unwrap_or_default();
        expand_bank(client, &mut account).await?;
        Ok(PollDecodedEventsRequest {
            after_sequence,
            until_sequence: until.unwrap_or(0),
            account,
            ledger: self.ledger(client).await?.unwrap_or(0),
            kinds: self.kind,
            name_prefixes: self.name_prefix,
            size: 1_000,
            ..Default::default()
        })
    }

    pub(super) async fn run(self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        if printer.format() == Format::Csv {
            let failure = Failure::new(Code::Usage, "events have no common columns for CSV");
            return Err(failure.advise("use -o json: one object per line"));
        }
        if self.decoded {
            let request = self.decoded_request(client).await?;
            return tokio::select! {
                ended = super::decoded::follow(client, request, printer) => ended.map(|()| ExitCode::SUCCESS),
                _ = tokio::signal::ctrl_c() => Ok(ExitCode::SUCCESS),
            };
        }
        let from = if self.from_now {
            client
                .newest_sequence()
                .await
                .map_err(failure)?
                .saturating_add(1)
        } else {
            self.from
        };
        let mut accounts = Vec::new();
        for account in &self.account {
            accounts.push(account.resolve(client).await?);
        }
        let options = EventsOptions {
            from,
            filter: EventFilter {
                accounts,
                ledger: self.ledger(client).await?,
                code: self.code,
                kinds: self
                    .kind
                    .iter()
                    .map(|name| raw_kind(name))
                    .collect::<Result<_, _>>()?,
            },
            include_balances: self.balances,
            until: Until::resolve(self.until, client).await?,
            patience: Some(client.deadline()),
            ..EventsOptions::default()
        };
        let mut events = client.events(options);
        tokio::select! {
            ended = follow(&mut events, printer) => ended.map(|()| ExitCode::SUCCESS),
            _ = tokio::signal::ctrl_c() => Ok(ExitCode::SUCCESS),
        }
    }
}

/// Until there are no more, or whoever reads has gone.
async fn follow(events: &mut Subscription, printer: Printer) -> Result<(), Failure> {
    loop {
        let batch = match events.next().await {
            Ok(Some(batch)) => batch,
            Ok(None) => return Ok(()),
            Err(error) if may_pass(&error) => {
                output::tell(format!("no node is serving events, retrying: {error}"));
                continue;
            }
            Err(error) => return Err(read_failure(error)),
        };
        let mut lines = String::new();
        for event in &batch.events {
            match printer.format() {
                Format::Json => lines.push_str(&Line::new(event).to_json()?),
                Format::Table | Format::Csv => lines.push_str(&text(event)),
            }
            lines.push('\n');
        }
        if !write(&lines)? {
            return Ok(());
        }
    }
}

/// The node's message names the first retained change if the events are archived.
pub(super) fn read_failure(error: Error) -> Failure {
    match error.is_archived() {
        true => failure(error).advise(
            "pass that change as --from, or read older events with `farthing archive serve`",
        ),
        false => failure(error),
    }
}

/// Writes to standard output; false when nobody reads it any more.
pub(super) fn write(lines: &str) -> Result<bool, Failure> {
    let mut out = io::stdout().lock();
    match out.write_all(lines.as_bytes()).and_then(|()| out.flush()) {
        Ok(()) => Ok(true),
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(false),
        Err(error) => Err(Failure::new(Code::Io, "cannot write to standard output").because(error)),
    }
}
