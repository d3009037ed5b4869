//! The way to a cluster: connecting, patience while it has no leader, and the SDK's errors as failures for a person.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use farthing_client::{Builder, Client, Error, Reason};
use serde::Serialize;
use tokio::time::sleep;

use crate::failure::{Code, Failure};
use crate::output::{Report, Table};

/// Pause before the second attempt; it doubles up to [`PAUSE_MAX`].
const PAUSE_MIN: Duration = Duration::from_millis(50);
const PAUSE_MAX: Duration = Duration::from_secs(2);

/// Where a cluster is, and as whom it is called.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Way {
    /// Client addresses of nodes, `host:port`.
    pub endpoints: Vec<String>,
    /// The folder of the caller's certificate; plaintext without it.
    pub identity: Option<PathBuf>,
}

impl Way {
    /// Settings of a client that goes this way.
    pub fn client(&self) -> Builder {
        let builder = Client::builder().endpoints(&self.endpoints);
        match &self.identity {
            Some(folder) => builder.identity(folder),
            None => builder,
        }
    }
}

/// Connects to a cluster by any of its nodes.
///
/// # Errors
/// [`Code::NotReachable`] when none answers, [`Code::Usage`] when an address cannot be read.
pub async fn connect(way: &Way, deadline: Duration) -> Result<Client, Failure> {
    connect_with(way, deadline, 1).await
}

/// [`connect`] with a number of connections to the leader.
///
/// # Errors
/// As [`connect`].
pub async fn connect_with(
    way: &Way,
    deadline: Duration,
    connections: usize,
) -> Result<Client, Failure> {
    connect_by(
        way,
        way.client().deadline(deadline).connections(connections),
    )
    .await
}

/// [`connect`] with settings that started as [`Way::client`].
///
/// # Errors
/// As [`connect`].
pub async fn connect_by(way: &Way, settings: Builder) -> Result<Client, Failure> {
    settings
        .connect()
        .await
        .map_err(|error| {
            let failure = failure(error);
            if failure.code == Code::NotReachable {
                let identity = match &way.identity {
                    Some(folder) => format!("{} is a client identity for this cluster", folder.display()),
                    None => "the cluster does not use TLS; if it does, pass --identity".to_owned(),
                };
                failure.advise(format!(
                    "check that the nodes are running (`farthing cluster status`), that {} is correct, and that {identity}",
                    way.endpoints.join(",")
                ))
            } else {
                failure
            }
        })
}

/// The failure that says what an error of the SDK means to the person at the terminal.
#[must_use]
pub fn failure(error: Error) -> Failure {
    let text = error.to_string();
    match error {
        Error::UnknownOutcome { cause, .. } => Failure::new(
            Code::OutcomeUnknown,
            "the request was sent, but its outcome is unknown",
        )
        .because(cause)
        .advise("run the command again with the same ids: retries are idempotent"),
        Error::Deadline { cause } => Failure::new(
            Code::NotReachable,
            "the request timed out; nothing was done",
        )
        .because(cause)
        .advise("see `farthing cluster status`, or allow more time with --deadline"),
        Error::NotReachable { message } => Failure::new(
            Code::NotReachable,
            "no leader could be reached; nothing was done",
        )
        .because(message)
        .advise("see `farthing cluster status`"),
        Error::Overloaded { .. } => Failure::new(Code::RequestRefused, text)
            .because("the cluster is overloaded; nothing was done")
            .advise("retry later, or send fewer concurrent requests"),
        Error::CertificateRequired { .. } => Failure::new(Code::NotReachable, text)
            .advise("pass a client certificate directory with --identity"),
        Error::Identity { .. } => Failure::new(Code::Usage, text)
            .advise("pass a client certificate directory with --identity; `farthing cert client NAME` creates one, `farthing cert renew` renews it"),
        Error::InvalidRequest { .. } | Error::TooLarge { .. } | Error::Amount(_) => {
            Failure::new(Code::Usage, text)
        }
        Error::ClusterMismatch { .. } => Failure::new(Code::Usage, text)
            .because("the endpoints belong to another cluster")
            .advise("correct --endpoints or --dir"),
        Error::BrokenStream { .. } => Failure::new(Code::CheckFailed, text)
            .because("the node's state is inconsistent, or the server is not a node")
            .advise("run `farthing verify`; a retry uses another node"),
        _ if error.reason() == Some(Reason::HistoryMismatch) => Failure::new(Code::CheckFailed, text)
            .advise("stop the nodes, then mount their real disks or restore a backup. After a deliberate rollback, stop the services and delete `history-position` in --dir or --state-dir. See \"Another history\" in docs/operating/backup.md"),
        _ if error.is_archived() => Failure::new(Code::RequestRefused, text)
            .advise("see \"Read old history\" in docs/operating/archives.md"),
        _ => Failure::new(Code::RequestRefused, text),
    }
}

/// True when the same call may succeed later, and making it again does no harm since its ids are the same.
#[must_use]
pub fn may_pass(error: &Error) -> bool {
    matches!(
        error,
        Error::UnknownOutcome { .. }
            | Error::Deadline { .. }
            | Error::NotReachable { .. }
            | Error::Overloaded { .. }
    )
}

/// Makes a call, again and again with growing pauses while [`may_pass`] says so, for at most `patience`. The items of
/// the call must keep their ids. `on_wait` hears of each error that is waited out.
///
/// # Errors
/// The last error, as a failure.
pub async fn patiently<T, F: Future<Output = Result<T, Error>>>(
    patience: Duration,
    mut on_wait: impl FnMut(&Error),
    call: impl Fn() -> F,
) -> Result<T, Failure> {
    let begun = Instant::now();
    let mut backoff = farthing_client::Backoff::between(PAUSE_MIN, PAUSE_MAX);
    loop {
        let pause = backoff.next(None);
        match call().await {
            Ok(answer) => return Ok(answer),
            Err(error) if may_pass(&error) && begun.elapsed() + pause < patience => {
                on_wait(&error);
                let hint = match &error {
                    Error::Overloaded { retry_after, .. } => *retry_after,
                    _ => None,
                };
                sleep(hint.unwrap_or(pause).min(PAUSE_MAX)).await;
            }
            Err(error) => return Err(failure(error)),
        }
    }
}

/// Who leads after a transfer of leadership.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct NewLeader {
    /// Node id.
    pub leader: u64,
    /// Raft term.
    pub term: u64,
}

impl Report for NewLeader {
    fn table(&self) -> Table {
        Table::pairs([
            ("leader", self.leader.to_string()),
            ("term", self.term.to_string()),
        ])
    }
}

/// Hands leadership to a node, or to any that is not behind.
///
/// # Errors
/// As [`failure`] says.
pub async fn transfer_leader(client: &Client, to: Option<u64>) -> Result<NewLeader, Failure> {
    let reply = client.transfer_leader(to).await.map_err(failure)?;
    Ok(NewLeader {
        leader: reply.leader_id,
        term: reply.term,
    })
}

/// What entries of the log may use.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Level {
    /// The level now.
    pub feature_level: u32,
    /// The highest that every node knows.
    pub known_by_all: u32,
}

impl Report for Level {
    fn table(&self) -> Table {
        Table::pairs([
            ("feature level", self.feature_level.to_string()),
            ("supported by all nodes", self.known_by_all.to_string()),
        ])
    }
}

/// Lets the log use what every node's program knows: the end of an upgrade, after which no older program can be started.
///
/// # Errors
/// [`Code::NotReachable`] when a node does not answer: it could be one of an older version.
pub async fn raise_level(client: &Client) -> Result<Level, Failure> {
    let mut known_by_all = u32::MAX;
    let mut feature_level = 0;
    for (endpoint, status) in client.statuses().await {
        let status = status.map_err(|error| {
            let what = format!("{endpoint} is unreachable, so its version is unknown");
            Failure::new(Code::NotReachable, what)
                .because(error)
                .advise("start the node, or remove it, and run `farthing cluster raise-level`")
        })?;
        known_by_all = known_by_all.min(status.feature_level_max);
        feature_level = feature_level.max(status.feature_level);
    }
    if known_by_all > feature_level {
        let raised = client.raise_feature_level(known_by_all).await;
        feature_level = raised.map_err(failure)?;
    }
    Ok(Level {
        feature_level,
        known_by_all,
    })
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::future::ready;

    use super::*;

    fn unreachable() -> Error {
        Error::NotReachable {
            message: "no one".into(),
        }
    }

    #[tokio::test]
    async fn patience_outlasts_an_election_but_not_for_ever() {
        let calls = Cell::new(0);
        let after_three = || {
            calls.set(calls.get() + 1);
            ready(if calls.get() < 3 {
                Err(unreachable())
            } else {
                Ok(7)
            })
        };
        assert_eq!(
            patiently(Duration::from_secs(10), |_| {}, after_three)
                .await
                .unwrap(),
            7
        );
        let never = || ready(Err::<(), _>(unreachable()));
        let failure = patiently(Duration::from_millis(200), |_| {}, never)
            .await
            .unwrap_err();
        assert_eq!(failure.code, Code::NotReachable);
    }

    #[tokio::test]
    async fn what_cannot_pass_is_not_tried_again() {
        let calls = Cell::new(0);
        let closed = || {
            calls.set(calls.get() + 1);
            ready(Err::<(), _>(Error::Closed))
        };
        assert!(
            patiently(Duration::from_secs(10), |_| {}, closed)
                .await
                .is_err()
        );
        assert_eq!(calls.get(), 1);
    }

    #[test]
    fn an_unknown_outcome_has_a_status_of_its_own() {
        let error = Error::UnknownOutcome {
            ids: vec![1],
            cause: "stream lost".into(),
        };
        let failure = failure(error);
        assert_eq!(failure.code.exit_status(), 4);
        assert!(failure.advice.unwrap().contains("same ids"));
    }
}
