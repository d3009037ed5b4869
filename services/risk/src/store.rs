//! Baselines as bytes: written through whatever the caller gives, read back whole or not at all.

use std::io::{self, Read, Write};

use farthing_ledger::AccountId;
use xxhash_rust::xxh3::Xxh3;

use crate::baselines::Baselines;
use crate::bytes::PROFILE_BYTES;
use crate::payee::PayeeProfile;
use crate::payer::PayerProfile;
use crate::prior::Prior;
use crate::sparse::{Sparse, Words};
use crate::table::{Row, Table};

const MAGIC: [u8; 4] = *b"FRSK";
/// Version 2 appends the state of the version 2 features, and 3 the meters. Baselines keep their version until they are upgraded.
const VERSION: u16 = 3;
/// Header flag: the label delay and the sparse tables follow the retired section.
const EXTENDED: u8 = 1;
const HEADER_BYTES: usize = 64;
/// A retired section after the segments, which is written as zeros and ignored.
const RETIRED_BYTES: usize = 16 * 127 * 8;

/// Why baselines could not be read.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The reader failed, or the bytes end too early.
    #[error("cannot read risk baselines: {0}")]
    Io(#[from] io::Error),
    /// Written by another version.
    #[error("the baselines have format {0}, expected 1 to {VERSION}; rebuild them from events")]
    OtherVersion(u16),
    /// Not baselines, or changed since they were written.
    #[error("not a baselines file, or corrupt; rebuild it from events")]
    Damaged,
}

/// A row that is kept as 128 bytes.
pub(crate) trait Stored: Row {
    /// How many of them are written. The rest are zero.
    const BYTES: usize = PROFILE_BYTES;

    fn store(&self) -> [u8; PROFILE_BYTES];
    fn restore(bytes: &[u8; PROFILE_BYTES]) -> Option<Self>;
}

macro_rules! stored {
    ($($profile:ty),+) => {$(
        impl Stored for $profile {
            fn store(&self) -> [u8; PROFILE_BYTES] {
                self.to_bytes()
            }
            fn restore(bytes: &[u8; PROFILE_BYTES]) -> Option<Self> {
                Self::from_bytes(bytes)
            }
        }
    )+};
}
stored!(PayerProfile, PayeeProfile, Prior);

/// Passes bytes on and hashes them on the way.
struct Hashed<S> {
    stream: S,
    hash: Xxh3,
}

impl<S: Write> Hashed<S> {
    fn put(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.hash.update(bytes);
        self.stream.write_all(bytes)
    }

    fn put_sparse<R: Words>(&mut self, table: &Sparse<R>) -> io::Result<()> {
        self.put(&(table.rows().count() as u32).to_le_bytes())?;
        let mut bytes = Vec::new();
        for (at, mut row) in table.rows() {
            bytes.clear();
            bytes.extend((at as u32).to_le_bytes());
            bytes.extend(row.words().flat_map(|word| word.to_le_bytes()));
            self.put(&bytes)?;
        }
        Ok(())
    }

    fn put_counted<R: Stored>(&mut self, table: &Table<R>) -> io::Result<()> {
        self.put(&table.count().to_le_bytes())?;
        self.put(&table.hand().to_le_bytes())?;
        self.put_table(table)
    }

    fn put_table<R: Stored>(&mut self, table: &Table<R>) -> io::Result<()> {
        for (id, row) in table.rows() {
            self.put(&id.0.to_le_bytes())?;
            self.put(&row.store()[..R::BYTES])?;
        }
        Ok(())
    }
}

impl<S: Read> Hashed<S> {
    fn take<const N: usize>(&mut self) -> io::Result<[u8; N]> {
        let mut bytes = [0; N];
        self.stream.read_exact(&mut bytes)?;
        self.hash.update(&bytes);
        Ok(bytes)
    }

    /// Reads rows whose indexes are below `limit`.
    fn take_sparse<R: Words>(&mut self, limit: u32) -> Result<Sparse<R>, StoreError> {
        let mut table = Sparse::<R>::default();
        for _ in 0..u32::from_le_bytes(self.take()?) {
            let at = u32::from_le_bytes(self.take()?);
            if at >= limit {
                return Err(StoreError::Damaged);
            }
            for word in table.entry(at as usize).words() {
                *word = u32::from_le_bytes(self.take()?);
            }
        }
        Ok(table)
    }

    fn take_counted<R: Stored>(&mut self, table: &mut Table<R>) -> Result<(), StoreError> {
        let shape = [self.take()?, self.take()?].map(u32::from_le_bytes);
        self.take_table(table, shape)
    }

    fn take_table<R: Stored>(
        &mut self,
        table: &mut Table<R>,
        shape: [u32; 2],
    ) -> Result<(), StoreError> {
        let [count, hand] = shape;
        for _ in 0..count {
            let id = self.take()?;
            let mut profile = [0; PROFILE_BYTES];
            self.stream.read_exact(&mut profile[..R::BYTES])?;
            self.hash.update(&profile[..R::BYTES]);
            let profile = R::restore(&profile).ok_or(StoreError::Damaged)?;
            if !table.append(AccountId(u128::from_le_bytes(id)), profile) {
                return Err(StoreError::Damaged);
            }
        }
        if table.set_hand(hand) {
            Ok(())
        } else {
            Err(StoreError::Damaged)
        }
    }
}

/// What baselines knew at one moment, to be written while they go on.
pub struct Frozen(Baselines);

impl Frozen {
    /// As [`Baselines::save`].
    ///
    /// # Errors
    /// Those of the writer.
    pub fn save(&self, position: u64, out: impl Write) -> io::Result<()> {
        self.0.save(position, out)
    }
}

impl Baselines {
    /// Keeps what is known now apart, in a millisecond or two for a million profiles.
    #[must_use]
    pub fn freeze(&self) -> Frozen {
        Frozen(Self {
            seed: self.seed,
            payers: self.payers.to_store(),
            payees: self.payees.to_store(),
            segments: self.segments.to_store(),
            devices: self.devices.clone(),
            unreported: self.unreported.clone(),
            label_delay_s: self.label_delay_s,
            is_upgraded: self.is_upgraded,
            v2: self.v2.to_store(),
            meters: self.meters.to_store(),
            lacks_spending: self.lacks_spending,
        })
    }

    /// Writes everything that is known; `position` is the caller's: how far in the stream of payments this is. Many small
    /// writes: give it a buffered writer.
    ///
    /// # Errors
    /// Those of the writer.
    pub fn save(&self, position: u64, out: impl Write) -> io::Result<()> {
        let mut out = Hashed {
            stream: out,
            hash: Xxh3::new(),
        };
        let mut header = [0; HEADER_BYTES];
        header[..4].copy_from_slice(&MAGIC);
        let version = match (self.is_upgraded, self.lacks_spending) {
            (false, _) => 1,
            (true, true) => 2,
            (true, false) => VERSION,
        };
        header[4..6].copy_from_slice(&version.to_le_bytes());
        if self.label_delay_s > 0
            || self.devices.payers.rows().next().is_some()
            || self.devices.buckets.rows().next().is_some()
        {
            header[6] = EXTENDED;
        }
        header[8..16].copy_from_slice(&self.seed.to_le_bytes());
        header[16..24].copy_from_slice(&position.to_le_bytes());
        let numbers = [
            self.payers.capacity(),
            self.payees.capacity(),
            self.payers.count(),
            self.payees.count(),
            self.segments.count(),
            self.payers.hand(),
            self.payees.hand(),
            self.segments.hand(),
        ];
        for (place, number) in header[24..].chunks_exact_mut(4).zip(numbers) {
            place.copy_from_slice(&number.to_le_bytes());
        }
        out.put(&header)?;
        out.put_table(&self.payers)?;
        out.put_table(&self.payees)?;
        out.put_table(&self.segments)?;
        out.put(&[0; RETIRED_BYTES])?;
        if header[6] == EXTENDED {
            out.put(&self.label_delay_s.to_le_bytes())?;
            out.put_sparse(&self.unreported)?;
            out.put_sparse(&self.devices.payers)?;
            out.put_sparse(&self.devices.buckets)?;
        }
        if self.is_upgraded {
            out.put_counted(&self.v2.segments)?;
            out.put_counted(&self.v2.payers)?;
            out.put_counted(&self.v2.origins)?;
            out.put_counted(&self.v2.devices)?;
        }
        if version == VERSION {
            out.put_counted(&self.meters)?;
        }
        let hash = out.hash.digest128();
        out.stream.write_all(&hash.to_le_bytes())?;
        out.stream.flush()
    }

    /// Reads [`Baselines::save`] and returns the position with them. Memory grows with what is read, not with what a header
    /// promises.
    ///
    /// # Errors
    /// When the bytes end early, are of another version, or are not exactly what was written.
    pub fn load(from: impl Read) -> Result<(Self, u64), StoreError> {
        let mut from = Hashed {
            stream: from,
            hash: Xxh3::new(),
        };
        let header: [u8; HEADER_BYTES] = from.take()?;
        let wide = |at: usize| {
            let mut bytes = [0; 8];
            bytes.copy_from_slice(&header[at..at + 8]);
            u64::from_le_bytes(bytes)
        };
        if header[..4] != MAGIC || header[6] > EXTENDED || header[7] != 0 {
            return Err(StoreError::Damaged);
        }
        let version = u16::from_le_bytes([header[4], header[5]]);
        if !(1..=VERSION).contains(&version) {
            return Err(StoreError::OtherVersion(version));
        }
        let mut numbers = [0_u32; 8];
        for (number, bytes) in numbers.iter_mut().zip(header[24..].chunks_exact(4)) {
            *number = u32::from_le_bytes([bytes[0], bytes[1], bytes[2], bytes[3]]);
        }
        let [payers_max, payees_max, payers, payees, segments, hands @ ..] = numbers;
        let mut read = Self::before_upgrade(payers_max, payees_max, wide(8));
        from.take_table(&mut read.payers, [payers, hands[0]])?;
        from.take_table(&mut read.payees, [payees, hands[1]])?;
        from.take_table(&mut read.segments, [segments, hands[2]])?;
        from.take::<RETIRED_BYTES>()?;
        if header[6] == EXTENDED {
            read.label_delay_s = u32::from_le_bytes(from.take()?);
            read.unreported = from.take_sparse(payees)?;
            read.devices.payers = from.take_sparse(payers)?;
            read.devices.buckets = from.take_sparse(read.devices.bucket_count)?;
        }
        if version >= 2 {
            read.is_upgraded = true;
            read.devices.payers = Sparse::default();
            from.take_counted(&mut read.v2.segments)?;
            from.take_counted(&mut read.v2.payers)?;
            from.take_counted(&mut read.v2.origins)?;
            from.take_counted(&mut read.v2.devices)?;
        }
        read.lacks_spending = version < VERSION;
        if !read.lacks_spending {
            from.take_counted(&mut read.meters)?;
        }
        let hash = from.hash.digest128();
        if from.take()? != hash.to_le_bytes() {
            return Err(StoreError::Damaged);
        }
        Ok((read, wide(16)))
    }
}
