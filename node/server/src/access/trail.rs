//! What was decided about callers, on its way into the log: every refusal, and whatever somebody did to the cluster itself.
//!
//! Nodes tell each other; the leader writes down what the log does not have yet, as it does with keys. A decision stays with its
//! node until the node sees it in its own state, so that none is lost with a leader. Decisions of one caller about one call are
//! counted together, and told once a minute at most: whoever asks a thousand times a second fills no log.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use bytes::Bytes;
use farthing_ledger::{RecordKey, VERSION_ABSENT};
use farthing_proto::audit::{Decision, Decisions, NAMESPACE, key};
use farthing_proto::convert::consistency::Consistency;
use farthing_proto::error::Refused;

use super::super::context::{Context, storage_failed};
use super::super::own_records;
use crate::consensus::Role;

/// Between two looks at what there is to tell.
const PAUSE: Duration = Duration::from_millis(500);
/// The same of the same caller is told again after this time, with how often it was meanwhile.
const AGAIN_AFTER: Duration = Duration::from_secs(60);
/// Kinds remembered; one more is only in the node's own log.
const KINDS_MAX: usize = 2_000;
/// Decisions told at a time at most; a record may hold fewer.
const PART_MAX: usize = 40;
/// Bytes of the words about a decision.
const ABOUT_BYTES_MAX: usize = 200;
/// Longest time that one write may take.
const WRITE_MAX: Duration = Duration::from_secs(5);

/// One caller, one call, one answer, and the number of a change that is not counted together with others.
type Kind = (String, &'static str, bool, Option<u64>);

#[derive(Debug, Default)]
struct Counted {
    /// Since it was last told.
    count: u64,
    about: String,
    at_ms: u64,
    told: Option<Instant>,
}

#[derive(Debug, Default)]
struct Inner {
    /// When the node started, in ns since 1970; later than every start of it that the log knows.
    started: u64,
    kinds: HashMap<Kind, Counted>,
    numbers: u64,
    changes: u64,
    /// Told, and not yet seen in the log.
    told: Vec<Decision>,
}

/// What a node has decided since it started. See the module.
#[derive(Debug)]
pub(crate) struct Trail {
    inner: Mutex<Inner>,
}

fn since_1970() -> Duration {
    let since = SystemTime::now().duration_since(UNIX_EPOCH);
    since.unwrap_or_default()
}

impl Default for Trail {
    fn default() -> Self {
        let started = u64::try_from(since_1970().as_nanos()).unwrap_or(u64::MAX);
        Self {
            inner: Mutex::new(Inner {
                started,
                ..Inner::default()
            }),
        }
    }
}

impl Trail {
    /// Counts a decision.
    pub(super) fn note(&self, who: String, call: &'static str, allowed: bool, about: &str) {
        self.count((who, call, allowed, None), about);
    }

    /// Records a change of permissions by itself.
    pub(super) fn note_change(&self, who: String, call: &'static str, about: &str) {
        let number = {
            let mut inner = self.inner();
            inner.changes += 1;
            inner.changes
        };
        self.count((who, call, true, Some(number)), about);
    }

    fn count(&self, kind: Kind, about: &str) {
        let mut inner = self.inner();
        if inner.kinds.len() >= KINDS_MAX && !inner.kinds.contains_key(&kind) {
            inner.kinds.retain(|_, counted| !counted.is_over());
            if inner.kinds.len() >= KINDS_MAX {
                return;
            }
        }
        let counted = inner.kinds.entry(kind).or_default();
        counted.count += 1;
        counted.at_ms = u64::try_from(since_1970().as_millis()).unwrap_or(u64::MAX);
        counted.about.clear();
        counted
            .about
            .push_str(&about[..about.floor_char_boundary(ABOUT_BYTES_MAX)]);
    }

    fn is_quiet(&self) -> bool {
        let inner = self.inner();
        inner.told.is_empty() && !inner.kinds.values().any(Counted::is_due)
    }

    /// What is to be told now, when the log has this node's decisions as far as `written`.
    fn tell(&self, written: Option<&Decisions>) -> Bytes {
        let mut inner = self.inner();
        // The clock was set back since an earlier start: whoever writes would take all of this one for old.
        if let Some(later) = written.filter(|written| written.started > inner.started) {
            inner.started = later.started.saturating_add(1);
        }
        let started = inner.started;
        let through = written.filter(|written| written.started == started);
        let through = through.map_or(0, Decisions::last);
        inner.told.retain(|decision| decision.number > through);
        if inner.told.is_empty() {
            Self::gather(&mut inner);
        }
        match inner.told.as_slice() {
            [] => Bytes::new(),
            told => Decisions::new(started, told.to_vec()).write().into(),
        }
    }

    /// Takes what is due, oldest first, as much as a record holds.
    fn gather(inner: &mut Inner) {
        let Inner {
            started,
            kinds,
            numbers,
            told,
            ..
        } = inner;
        let mut due: Vec<_> = kinds.iter_mut().collect();
        due.retain(|(_, counted)| counted.is_due());
        due.sort_by_key(|((.., change), counted)| (counted.at_ms, *change));
        due.truncate(PART_MAX);
        let numbered = due.iter().zip(*numbers + 1..);
        let decisions = numbered.map(|(((who, call, allowed, _), counted), number)| Decision {
            number,
            who: who.clone(),
            call: (*call).to_owned(),
            allowed: *allowed,
            about: counted.about.clone(),
            count: counted.count,
            at_ms: counted.at_ms,
        });
        let decisions = Decisions::new(*started, decisions.collect());
        *told = decisions.within_a_record().decisions;
        for (_, counted) in due.iter_mut().take(told.len()) {
            (counted.count, counted.told) = (0, Some(Instant::now()));
        }
        *numbers += told.len() as u64;
        kinds.retain(|(.., change), counted| change.is_none() || counted.count > 0);
    }

    /// Nothing that can panic runs while it is held.
    fn inner(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Counted {
    fn was_told_lately(&self) -> bool {
        self.told.is_some_and(|told| told.elapsed() < AGAIN_AFTER)
    }

    fn is_due(&self) -> bool {
        self.count > 0 && !self.was_told_lately()
    }

    /// Nothing is lost with it.
    fn is_over(&self) -> bool {
        self.count == 0 && !self.was_told_lately()
    }
}

/// Tells the peers what this node decided; while it leads, writes down what all of them did. Never ends.
pub(crate) async fn keep_written(context: Context) {
    // Of what is known to be in the log; forgotten with leadership, because another leader may write.
    let mut written: BTreeMap<u64, Bytes> = BTreeMap::new();
    loop {
        tokio::time::sleep(PAUSE).await;
        let trail = context.trail();
        if !trail.is_quiet() {
            let seen = read_own(&context).await;
            // Without a state nothing is known to be in the log: it is told once more.
            let text = trail.tell(seen.ok().flatten().as_ref());
            context.consensus().vitals().tell_decisions(text);
        }
        let status = context.consensus().status();
        if status.role != Role::Leader {
            written.clear();
            continue;
        }
        for (id, text) in context.consensus().vitals().decisions() {
            if written.get(&id) == Some(&text) || status.member(id).is_none() {
                continue;
            }
            match write(&context, id, &text).await {
                Ok(true) => drop(written.insert(id, text)),
                // Somebody else wrote meanwhile; the next look shows what.
                Ok(false) => {}
                Err(refused) => tracing::debug!(
                    node = id,
                    ?refused,
                    "a node's audit records are not in the log yet"
                ),
            }
        }
    }
}

/// What this node's state has of its own decisions.
async fn read_own(context: &Context) -> Result<Option<Decisions>, Refused> {
    let until = Instant::now() + WRITE_MAX;
    let reader = context.reader(Consistency::Stale, until).await?;
    let key = key(context.identity().node_id);
    let Some(key) = RecordKey::new(NAMESPACE, key.as_bytes()) else {
        return Ok(None);
    };
    let found = tokio::task::block_in_place(|| reader.record(&key));
    let found = found.map_err(|error| storage_failed(context.storage(), &error))?;
    Ok(found.and_then(|record| Decisions::read(&record.value).ok()))
}

/// Whether the log has it afterwards.
async fn write(context: &Context, id: u64, text: &Bytes) -> Result<bool, Refused> {
    let Ok(told) = Decisions::read(text) else {
        tracing::warn!(node = id, "the node sent malformed audit records");
        return Ok(true);
    };
    let until = Instant::now() + WRITE_MAX;
    let at = key(id);
    let found = own_records::read(context, NAMESPACE, at.as_bytes(), until).await?;
    let version = found
        .as_ref()
        .map_or(VERSION_ABSENT, |record| record.version);
    let before = found.and_then(|record| Decisions::read(&record.value).ok());
    // A peer may not have seen yet that it is there, and what it said before may come late.
    let is_new =
        before.is_none_or(|before| (told.started, told.last()) > (before.started, before.last()));
    if !is_new {
        return Ok(true);
    }
    own_records::write(context, (NAMESPACE, at.as_bytes()), version, text, until).await
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn told(trail: &Trail, written: Option<&Decisions>) -> Option<Decisions> {
        let text = trail.tell(written);
        (!text.is_empty()).then(|| Decisions::read(&text).unwrap())
    }

    #[test]
    fn what_is_not_in_the_log_is_told_again_and_what_is_there_is_not() {
        let trail = Trail::default();
        assert!(trail.is_quiet() && told(&trail, None).is_none());
        for _ in 0..3 {
            trail.note("client/a".into(), "Snapshot", false, "it needs `operate`");
        }
        let first = told(&trail, None).unwrap();
        assert_eq!((first.last(), first.decisions[0].count), (1, 3));
        // Counted apart from what was told, and not told before it is time.
        trail.note("client/a".into(), "Snapshot", false, "it needs `operate`");
        trail.note("client/b".into(), "Snapshot", true, "");
        assert_eq!(told(&trail, None).unwrap(), first);
        let second = told(&trail, Some(&first)).unwrap();
        assert_eq!((second.last(), second.decisions.len()), (2, 1));
        assert_eq!(second.decisions[0].who, "client/b");
        assert!(told(&trail, Some(&second)).is_none() && trail.is_quiet());
    }

    #[test]
    fn a_start_before_says_nothing_about_this_one() {
        let trail = Trail::default();
        trail.note("client/a".into(), "Snapshot", false, "");
        let first = told(&trail, None).unwrap();
        let before = Decisions::new(first.started - 1, first.decisions.clone());
        assert_eq!(told(&trail, Some(&before)).unwrap(), first);
        // The clock was set back: this start still comes after the one in the log.
        let ahead = Decisions::new(first.started + 5, first.decisions.clone());
        assert!(told(&trail, Some(&ahead)).unwrap().started > ahead.started);
    }

    #[test]
    fn a_crowd_is_told_in_parts_and_none_is_left_out() {
        let trail = Trail::default();
        for number in 0..3 * KINDS_MAX {
            trail.note(
                format!("client/{number}"),
                "Snapshot",
                false,
                &"é".repeat(200),
            );
        }
        let (mut count, mut written) = (0, None);
        while let Some(part) = told(&trail, written.as_ref()) {
            assert!(part.write().len() <= farthing_proto::audit::BYTES_MAX);
            count += part.decisions.len();
            written = Some(part);
        }
        assert_eq!(count, KINDS_MAX);
    }
}
