//! Which devices, networks, countries and channels are familiar for a payer.

use super::burst::{BLOCK_PAYMENTS, Burst};
use super::{DAY_S, UNFAMILIAR_PAUSE_S};
use crate::bytes::{PROFILE_BYTES, Reader, Writer};
use crate::context::Context;
use crate::devices::promote;
use crate::store::Stored;
use crate::table::Row;

const VERSION: u8 = 2;
/// Days of use that make a device familiar.
const DAYS_OF_USE: u32 = 3;
/// Less than a day, because a nightly job does not start punctually.
const DAYS_APART_S: u32 = 20 * 3_600;
/// What a device must spend for a day to count, in typical amounts.
const DAY_SPENT_MIN: f32 = 0.5;

/// The numbers are stored.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(super) enum Standing {
    #[default]
    Unfamiliar = 0,
    Familiar = 1,
    /// Unfamiliar, and use does not change that.
    Reported = 2,
}

/// One device of one payer.
#[derive(Clone, Copy, Default)]
pub(crate) struct Device {
    pub(super) standing: Standing,
    pub(super) last_s: u32,
    payments: u32,
    days: u32,
    /// When the next day of use can start.
    next_day_s: u32,
    /// Since then, in typical amounts.
    spent: f32,
}

impl Device {
    /// Returns whether this payment made the device familiar.
    pub(super) fn learn(&mut self, ratio: f32, now_s: u32) -> bool {
        let idle_s = now_s.saturating_sub(self.last_s);
        self.last_s = self.last_s.max(now_s);
        if self.standing != Standing::Unfamiliar {
            return false;
        }
        // Otherwise a refused thief would gain a day each time that the flag expires.
        if idle_s > UNFAMILIAR_PAUSE_S && self.payments >= BLOCK_PAYMENTS {
            (self.days, self.payments) = (0, 0);
        }
        self.payments = self.payments.saturating_add(1);
        if now_s >= self.next_day_s {
            self.spent += ratio;
        }
        if self.spent >= DAY_SPENT_MIN {
            self.spent = 0.0;
            self.days = self.days.saturating_add(1);
            self.next_day_s = now_s.saturating_add(DAYS_APART_S);
        }
        if self.days >= DAYS_OF_USE {
            self.standing = Standing::Familiar;
        }
        self.standing == Standing::Familiar
    }
}

/// What a payer's familiar devices used, most recent first.
#[derive(Clone, Copy, Default)]
pub(crate) struct Origins {
    pub(super) last_s: u32,
    pub(super) has_device: bool,
    pub(super) networks: [u32; 8],
    pub(super) countries: [u32; 4],
    pub(super) channels: [u32; 4],
    /// From all unfamiliar devices together, so a new id for each call hides nothing.
    pub(super) burst: Burst,
}

impl Origins {
    /// A payer's first device is familiar. Owners then look the same to a new scorer as they did in training.
    pub(super) fn new_device(&self) -> Device {
        let standing = if self.has_device {
            Standing::Unfamiliar
        } else {
            Standing::Familiar
        };
        Device {
            standing,
            ..Device::default()
        }
    }

    pub(super) fn trust(&mut self, context: &Context) {
        self.has_device |= context.device != 0;
        for (recent, value) in [
            (&mut self.networks[..], context.network),
            (&mut self.countries[..], context.country),
            (&mut self.channels[..], context.channel),
        ] {
            if value != 0 {
                promote(recent, |known| *known == value, value);
            }
        }
    }

    pub(super) fn forget_network(&mut self, network: u32) {
        if let Some(at) = self.networks.iter().position(|known| *known == network) {
            self.networks[at] = 0;
            self.networks[at..].rotate_left(1);
        }
    }
}

impl Row for Device {
    /// A flood of new ids evicts other unfamiliar devices first.
    fn worth(&self) -> u64 {
        let bonus_s = u32::from(self.standing != Standing::Unfamiliar) * 365 * DAY_S;
        u64::from(self.last_s) + u64::from(bonus_s)
    }
}

impl Stored for Device {
    const BYTES: usize = 28;

    fn store(&self) -> [u8; PROFILE_BYTES] {
        let mut row = Writer::new(VERSION);
        row.words(&[self.standing as u32, self.last_s]);
        row.words(&[self.payments, self.days, self.next_day_s]);
        row.floats(&[self.spent]).finish()
    }

    fn restore(bytes: &[u8; PROFILE_BYTES]) -> Option<Self> {
        let mut row = Reader::new(bytes, VERSION)?;
        let [standing, last_s, payments, days, next_day_s] = row.words();
        let [spent] = row.floats()?;
        let standings = [Standing::Unfamiliar, Standing::Familiar, Standing::Reported];
        let standing = *standings.get(standing as usize)?;
        Some(Self {
            standing,
            last_s,
            payments,
            days,
            next_day_s,
            spent,
        })
    }
}

impl Row for Origins {
    fn worth(&self) -> u64 {
        u64::from(self.last_s)
    }
}

impl Stored for Origins {
    fn store(&self) -> [u8; PROFILE_BYTES] {
        let mut row = Writer::new(VERSION);
        row.words(&[self.last_s, u32::from(self.has_device)]);
        row.words(&self.networks)
            .words(&self.countries)
            .words(&self.channels);
        self.burst.write(&mut row);
        row.finish()
    }

    fn restore(bytes: &[u8; PROFILE_BYTES]) -> Option<Self> {
        let mut row = Reader::new(bytes, VERSION)?;
        let [last_s, has_device] = row.words();
        Some(Self {
            last_s,
            has_device: has_device != 0,
            networks: row.words(),
            countries: row.words(),
            channels: row.words(),
            burst: Burst::read(&mut row)?,
        })
    }
}
