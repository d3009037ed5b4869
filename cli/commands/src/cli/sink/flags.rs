//! Flags that every sink has.

use std::time::Duration;

use clap::Args;
use farthing_sinks::{Options, Selection};

use super::super::events::until::Until;
use super::super::values::duration;

#[derive(Debug, Args)]
#[command(next_help_heading = "Running")]
pub struct RunFlags {
    /// Deliver readable events: one per transaction, with names, metadata and balances.
    #[arg(long)]
    decoded: bool,
    /// Only decoded events of this kind, such as hold.expired, or family, such as hold; repeatable.
    #[arg(long, requires = "decoded", value_delimiter = ',', value_name = "KIND")]
    kind: Vec<String>,
    /// Only decoded events with an account that has this name prefix; repeatable.
    #[arg(
        long,
        requires = "decoded",
        value_delimiter = ',',
        value_name = "PREFIX"
    )]
    name_prefix: Vec<String>,
    /// The first sequence for an empty destination. With --decoded, a sink that is further behind also skips to it.
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..), value_name = "SEQUENCE")]
    pub(super) from: u64,
    /// Exit after this sequence, or with `now` after the newest event [default: follow until stopped].
    #[arg(long, value_parser = Until::parse, value_name = "SEQUENCE")]
    pub(super) until: Option<Until>,
    /// Maximum events per batch [default: 2000; webhook: 500].
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=100_000), value_name = "COUNT")]
    batch_events: Option<u32>,
    /// Maximum bytes per batch, exceeded by at most one event. A sink uses about three times this in memory [default:
    /// 4194304; webhook: 1048576].
    #[arg(long, value_parser = clap::value_parser!(u32).range(1_024..=67_108_864), value_name = "BYTES")]
    batch_bytes: Option<u32>,
    /// How long a batch may wait for more events.
    #[arg(long, default_value = "10ms", value_parser = duration, value_name = "TIME")]
    linger: Duration,
    /// Exit with an error after delivery has failed for this long [default: retry forever].
    #[arg(long, value_parser = duration, value_name = "TIME")]
    patience: Option<Duration>,
    /// Progress interval. Progress goes to standard error, or with `-o json` to standard output as JSON Lines.
    #[arg(long, default_value = "10s", value_parser = duration, value_name = "TIME")]
    progress: Duration,
    #[command(flatten)]
    pub(in crate::cli) state: crate::cli::service::StateFlags,
    #[command(flatten)]
    pub(super) service: crate::cli::service::Flags,
}

impl RunFlags {
    /// `None` for raw events.
    pub(super) fn selection(&self) -> Option<Selection> {
        let mut selection = Selection::default();
        selection.kinds.extend(self.kind.iter().cloned());
        selection
            .name_prefixes
            .extend(self.name_prefix.iter().cloned());
        self.decoded.then_some(selection)
    }

    /// With the sizes of batches that suit the sink unless others are given.
    pub(super) fn options(&self, events: u32, bytes: u32) -> Options {
        let whole = |number: u32| usize::try_from(number).unwrap_or(usize::MAX);
        Options {
            events_max: whole(self.batch_events.unwrap_or(events)),
            bytes_max: whole(self.batch_bytes.unwrap_or(bytes)),
            linger: self.linger,
            patience: self.patience,
            report_every: self.progress,
        }
    }
}

/// A name under which the ledger keeps a sink's place.
pub(super) fn place_name(text: &str) -> Result<String, String> {
    match text.len() {
        1..=52 => Ok(text.to_owned()),
        _ => Err("the name must be 1 to 52 bytes".to_owned()),
    }
}
