//! Leaves that are hashed side by side: vector instructions take up to sixteen messages for the time of two or three.

use crate::HASH_BYTES;

/// Fewer messages are hashed sooner one by one.
const TOGETHER_MIN: usize = 4;
/// So many leaves fill all lanes on the levels that cost most, and stay in the processor's cache.
const LEAVES_MAX: usize = 512;
/// A change may be large.
const BYTES_MAX: usize = 128 << 10;

/// The bytes of leaves that wait for [`Frontier::extend`](crate::Frontier::extend).
#[derive(Clone, Debug, Default)]
pub struct Leaves {
    bytes: Vec<u8>,
    ends: Vec<usize>,
}

impl Leaves {
    /// Adds a leaf: what `write` appends.
    #[inline]
    pub fn push(&mut self, write: impl FnOnce(&mut Vec<u8>)) {
        write(&mut self.bytes);
        self.ends.push(self.bytes.len());
    }

    /// How many wait.
    pub fn count(&self) -> u64 {
        self.ends.len() as u64
    }

    /// Whether more would take memory and save no time.
    pub fn is_full(&self) -> bool {
        self.ends.len() >= LEAVES_MAX || self.bytes.len() >= BYTES_MAX
    }

    /// Their hashes; none waits afterwards.
    pub(crate) fn take(&mut self) -> Vec<[u8; HASH_BYTES]> {
        let mut start = 0;
        let ends = self.ends.drain(..);
        let leaves = ends.map(|end| &self.bytes[std::mem::replace(&mut start, end)..end]);
        let hashes = hashes(0, &leaves.collect::<Vec<_>>());
        self.bytes.clear();
        hashes
    }
}

/// The node above each two.
pub(crate) fn parents(children: &[[u8; HASH_BYTES]]) -> Vec<[u8; HASH_BYTES]> {
    let pairs = children.as_flattened().chunks_exact(2 * HASH_BYTES);
    hashes(1, &pairs.collect::<Vec<_>>())
}

/// SHA-256 of a byte and each of the messages behind it.
fn hashes(first: u8, messages: &[&[u8]]) -> Vec<[u8; HASH_BYTES]> {
    // Development builds do not optimise the vector code, which would take two minutes.
    if messages.len() < TOGETHER_MIN || cfg!(debug_assertions) {
        let alone = |message: &&[u8]| crate::hash::of(first, message).0;
        return messages.iter().map(alone).collect();
    }
    together(first, messages)
}

fn together(first: u8, messages: &[&[u8]]) -> Vec<[u8; HASH_BYTES]> {
    let mut hashes = vec![[0; HASH_BYTES]; messages.len()];
    tape_sha256::hash_many_prefixed(&[first], messages, &mut hashes);
    hashes
}

#[cfg(test)]
mod tests {
    #[test]
    fn messages_have_the_same_hashes_together_as_alone() {
        let bytes = Vec::from_iter((0..4_000_u32).map(|at| (at * 31 % 251) as u8));
        for count in (1..70).chain([512]) {
            let equal = Vec::from_iter((0..count).map(|at| &bytes[at..at + 64]));
            let mixed =
                Vec::from_iter((0..count).map(|at| &bytes[at..at + (at * 37 + count) % 700]));
            for (first, messages) in [(1, equal), (0, mixed)] {
                let alone = messages.iter().map(|it| crate::hash::of(first, it).0);
                assert_eq!(super::together(first, &messages), Vec::from_iter(alone));
            }
        }
    }
}
