//! What the partitions are known to hold, and where a sink resumes.

/// The end of one partition.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct End {
    /// The partition has received all its events up to this one; 0 if none.
    pub(super) last: u64,
    /// The offset of the next message.
    pub(super) offset: i64,
}

/// What reading a partition has shown.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Tail {
    /// The event in the newest confirmed message.
    pub(super) sequence: Option<u64>,
    pub(super) timestamp: Option<u64>,
    /// The first offset read. Without a confirmed message, retention has removed everything before it.
    pub(super) start: i64,
    /// The offset of the next message.
    pub(super) end: i64,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Checkpoint {
    /// The fingerprint of the brokers, topic, layout and source.
    pub(super) destination: u64,
    /// Every selected event up to this sequence is at or before its partition's [`End::last`].
    pub(super) sequence: u64,
    pub(super) ends: Vec<End>,
}

impl Checkpoint {
    pub(super) fn from_words(words: &[u64]) -> Option<Self> {
        let (&[destination, sequence], ends) = words.as_chunks().0.split_first()?;
        let ends = ends
            .iter()
            .map(|&[last, offset]| End {
                last,
                offset: offset as i64,
            })
            .collect();
        Some(Self {
            destination,
            sequence,
            ends,
        })
    }

    pub(super) fn words(&self) -> Vec<u64> {
        let ends = self
            .ends
            .iter()
            .flat_map(|end| [end.last, end.offset as u64]);
        [self.destination, self.sequence]
            .into_iter()
            .chain(ends)
            .collect()
    }

    /// Keeps what the partitions confirm, and adds what they have received since.
    pub(super) fn reconcile(&mut self, tails: &[Tail]) {
        self.ends.resize(tails.len(), End::default());
        let mut complete = u64::MAX;
        for (end, tail) in self.ends.iter_mut().zip(tails) {
            let expired = (tail.start >= end.offset).then_some(end.last);
            let last = tail.sequence.or(expired).unwrap_or(0);
            // A quiet partition that has lost nothing does not hold the others back.
            let is_intact = last >= end.last;
            complete = complete.min(if is_intact {
                last.max(self.sequence)
            } else {
                last
            });
            *end = End {
                last,
                offset: tail.end,
            };
        }
        self.sequence = complete;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sink_resumes_where_every_partition_is_complete() {
        // At event 100, one partition ended with event 40 at offset 9, and the other with event 100 at offset 89.
        let words = [7, 100, 40, 10, 100, 90];
        let tail = |sequence, start, end| Tail {
            sequence,
            timestamp: None,
            start,
            end,
        };
        for (case, first, expected) in [
            ("quiet", tail(Some(40), 0, 10), 100),
            ("ahead", tail(Some(110), 0, 12), 110),
            ("ahead of the other", tail(Some(130), 0, 12), 120),
            ("truncated", tail(Some(30), 0, 8), 30),
            ("expired", tail(None, 10, 10), 100),
            ("truncated and expired", tail(None, 8, 8), 0),
            ("recreated", tail(None, 0, 0), 0),
            ("recreated, with stray messages", tail(None, 0, 50), 0),
        ] {
            let mut checkpoint = Checkpoint::from_words(&words).unwrap_or_default();
            assert_eq!(checkpoint.words(), words);
            checkpoint.reconcile(&[first, tail(Some(120), 0, 99)]);
            assert_eq!(checkpoint.sequence, expected, "{case}");
        }
    }
}
