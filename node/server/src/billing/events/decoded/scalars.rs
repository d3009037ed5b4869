//! Values that become text only if their event is selected.

use chrono::{DateTime, SecondsFormat};
use farthing_proto::convert::id::format_id;
use serde::{Serialize, Serializer, ser};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Id(pub(super) u128);

impl Id {
    pub(super) fn unless_zero(id: u128) -> Option<Self> {
        (id != 0).then_some(Self(id))
    }
}

impl Serialize for Id {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&format_id(self.0))
    }
}

/// In ns.
#[derive(Clone, Copy)]
pub(super) struct Time(pub(super) u64);

impl Serialize for Time {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let time = DateTime::from_timestamp_nanos(i64::try_from(self.0).unwrap_or(i64::MAX));
        serializer.serialize_str(&time.to_rfc3339_opts(SecondsFormat::Nanos, true))
    }
}

/// An amount with all its decimals. An event has a dozen, so they are formatted without allocating.
pub(super) struct Decimal {
    units: u128,
    scale: u8,
    is_negative: bool,
}

impl Decimal {
    pub(super) fn new(units: u128, scale: u8) -> Self {
        Self::difference(units, 0, scale)
    }

    pub(super) fn difference(plus: u128, minus: u128, scale: u8) -> Self {
        Self {
            units: plus.abs_diff(minus),
            scale,
            is_negative: plus < minus,
        }
    }

    /// Drops trailing zeros beyond a scale.
    pub(super) fn shortened(mut self, scale: u8) -> Self {
        while self.scale > scale && self.units.is_multiple_of(10) {
            self.units /= 10;
            self.scale -= 1;
        }
        self
    }
}

impl Serialize for Decimal {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // The longest text is a rate with 47 decimals.
        let mut buffer = [0; 64];
        let mut start = buffer.len();
        let mut prepend = |byte| {
            start -= 1;
            buffer[start] = byte;
        };
        let (mut rest, mut digits) = (self.units, 0);
        while rest > 0 || digits <= self.scale {
            prepend(b'0' + (rest % 10) as u8);
            (rest, digits) = (rest / 10, digits + 1);
            if digits == self.scale {
                prepend(b'.');
            }
        }
        if self.is_negative {
            prepend(b'-');
        }
        serializer.serialize_str(str::from_utf8(&buffer[start..]).map_err(ser::Error::custom)?)
    }
}

pub(super) struct Metadata<'a>(pub(super) Vec<(&'a str, &'a str)>);

impl Serialize for Metadata<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().copied())
    }
}
