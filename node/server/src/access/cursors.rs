//! A cursor belongs to the principal that saves it first, or to those that an operator names.

use std::time::Instant;

use farthing_ledger::{Record, RecordKey, SectionKind, VERSION_ABSENT};
use farthing_proto::access::Verb;
use farthing_proto::error::{Reason, Refused};
use farthing_proto::services::CURSOR_OWNERS_PREFIX;

use super::super::own_records;
use super::contents::{CURSORS, written};
use super::{Access, Who};

/// A cursor, and the destination and checkpoint that a sink keeps under the same name.
const OWNED_PREFIXES: [&str; 3] = ["cursor/", "target/", "resume/"];

fn cursor_keys(sections: &[(SectionKind, usize, &[u8])]) -> Vec<RecordKey> {
    let items = written(sections).filter(|it| it.namespace == CURSORS);
    items
        .filter_map(|it| RecordKey::new(CURSORS, it.key))
        .collect()
}

impl Access {
    /// Refuses a request that moves or deletes another consumer's cursor.
    pub(crate) async fn check_cursors(
        &self,
        sections: &[(SectionKind, usize, &[u8])],
        until: Instant,
    ) -> Result<(), Refused> {
        if !matches!(self.who, Who::Known(_)) {
            return Ok(());
        }
        for key in cursor_keys(sections) {
            let key = key.key();
            if key.starts_with(CURSOR_OWNERS_PREFIX.as_bytes()) {
                self.require_govern("changing the owners of a cursor needs `govern`")
                    .await?;
                self.note_allowed("it changed the owners of a cursor");
            } else if let Some(name) = OWNED_PREFIXES
                .iter()
                .find_map(|prefix| key.strip_prefix(prefix.as_bytes()))
            {
                // Boxed because claiming a cursor submits a request itself.
                Box::pin(self.check_cursor(key, name, until)).await?;
            }
        }
        Ok(())
    }

    async fn check_cursor(&self, key: &[u8], name: &[u8], until: Instant) -> Result<(), Refused> {
        let owners_key = [CURSOR_OWNERS_PREFIX.as_bytes(), name].concat();
        let (caller, name) = (self.principal(), String::from_utf8_lossy(name));
        // The second round finds the winner of a race for the name.
        for _ in 0..2 {
            if let Some(owners) = self.cursor_record(&owners_key, until).await? {
                if owners
                    .value
                    .split(|byte| *byte == b' ')
                    .any(|it| it == caller.as_bytes())
                {
                    return Ok(());
                }
                let why = format!(
                    "cursor {name:?} belongs to another consumer (see `farthing role cursor`)"
                );
                return self.require_govern(&why).await;
            }
            // A sink resumes from whatever it finds, so a cursor created under its name would make it skip events.
            let own = format!("sink/{}", caller.rsplit('/').next().unwrap_or_default());
            let is_own = name
                .strip_prefix(&own)
                .is_some_and(|rest| rest.is_empty() || rest.starts_with('-'));
            if name.starts_with("sink/")
                && !is_own
                && self.cursor_record(key, until).await?.is_none()
            {
                let why = format!(
                    "new cursor {name:?} needs `follow` without limits, or the name {own} or {own}-*"
                );
                self.require(|rights| (!rights.may_anywhere(Verb::Follow)).then(|| why.clone()))
                    .await?;
            }
            if own_records::write(
                &self.context,
                (CURSORS, &owners_key),
                VERSION_ABSENT,
                caller.as_bytes(),
                until,
            )
            .await?
            {
                return Ok(());
            }
        }
        Err(Refused::new(
            Reason::Overloaded,
            "the cursor's owners are being changed; retry",
        ))
    }

    async fn cursor_record(&self, key: &[u8], until: Instant) -> Result<Option<Record>, Refused> {
        let found = own_records::read(&self.context, CURSORS, key, until).await?;
        Ok(found.filter(|it| !it.deleted))
    }

    async fn require_govern(&self, why: &str) -> Result<(), Refused> {
        self.require(|rights| (!rights.may(Verb::Govern)).then(|| why.to_owned()))
            .await
            .map(drop)
    }
}
