//! How long the steps of a request take, and how calls end, for whoever scrapes the node.

use std::sync::LazyLock;
use std::time::Duration;

use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};
use prometheus_client::registry::{Registry, Unit};

/// From 50 us to 26 s, each bound twice the one before.
const BUCKETS: (f64, f64, u16) = (50e-6, 2.0, 20);

/// A step in the life of a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stage {
    /// A write waits at the door until its entry is proposed.
    Queue,
    /// An entry from being proposed until it is on a majority and applied here.
    Commit,
    /// A batch of log records is written and synced.
    Sync,
    /// An entry is applied.
    Apply,
    /// A read waits until what it will see is known to be new enough.
    Cut,
    /// A write from being let in until it is answered: all of the above and what lies between.
    Write,
    /// An entry from being proposed until a majority has it and its turn to be applied has come.
    Replicate,
    /// The results of a write from being there until whoever answers the caller has them.
    Reply,
}

impl Stage {
    const ALL: [Self; 8] = [
        Self::Queue,
        Self::Commit,
        Self::Sync,
        Self::Apply,
        Self::Cut,
        Self::Write,
        Self::Replicate,
        Self::Reply,
    ];

    const fn name(self) -> &'static str {
        match self {
            Self::Queue => "queue",
            Self::Commit => "commit",
            Self::Sync => "sync",
            Self::Apply => "apply",
            Self::Cut => "cut",
            Self::Write => "write",
            Self::Replicate => "replicate",
            Self::Reply => "reply",
        }
    }
}

type Labels<const COUNT: usize> = [(&'static str, &'static str); COUNT];

struct Times {
    family: Family<Labels<1>, Histogram, fn() -> Histogram>,
    /// The same by stage, so that nobody searches for them.
    stages: [Histogram; Stage::ALL.len()],
    calls: Family<Labels<2>, Counter>,
}

static TIMES: LazyLock<Times> = LazyLock::new(|| {
    let family: Family<Labels<1>, Histogram, fn() -> Histogram> =
        Family::new_with_constructor(|| {
            let (start, factor, count) = BUCKETS;
            Histogram::new(exponential_buckets(start, factor, count))
        });
    let stages = Stage::ALL.map(|stage| family.get_or_create_owned(&[("stage", stage.name())]));
    Times {
        family,
        stages,
        calls: Family::default(),
    }
});

/// Notes how long a step took.
pub fn took(stage: Stage, time: Duration) {
    TIMES.stages[stage as usize].observe(time.as_secs_f64());
}

/// Counts a call by how it ended, in the names of gRPC.
pub fn answered(call: &'static str, code: &'static str) {
    let labels = [("call", call), ("code", code)];
    TIMES.calls.get_or_create(&labels).inc();
}

/// Shows them.
pub fn register(registry: &mut Registry) {
    registry.register_with_unit(
        "stage",
        "Latency by stage: queue (admission wait), commit (proposed to applied), sync (log fsync), apply (one entry), replicate (until a quorum has the entry), reply (returning results), cut (wait for a current read view), write (admission to response)",
        Unit::Seconds,
        TIMES.family.clone(),
    );
    registry.register(
        "calls",
        "Client calls by outcome; a stream counts when it opens, and each request on a stream of transactions counts as a call",
        TIMES.calls.clone(),
    );
}
