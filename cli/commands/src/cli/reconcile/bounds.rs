//! The period as flags give it. A range excludes its end, and a day or a month means all of it.

use chrono::{NaiveDate, NaiveDateTime};
use farthing_reconcile::ZoneRules;
use farthing_support::time::{InvalidTime, Span, Zone};

/// The zone of `--time-zone`, for the statement reader.
#[derive(Debug)]
pub(super) struct Rules(pub(super) Zone);

impl ZoneRules for Rules {
    fn instant(&self, local: NaiveDateTime) -> u64 {
        self.0.instants(local)[0]
    }

    fn local(&self, ns: u64) -> NaiveDateTime {
        self.0.local(ns).naive_local()
    }
}

/// A value of `--from`, `--to` or `--month`.
#[derive(Clone, Debug)]
pub(super) struct Bound(String);

impl Bound {
    pub(super) fn parse(text: &str) -> Result<Self, InvalidTime> {
        Zone::UTC.span(text).map(|_| Self(text.to_owned()))
    }

    pub(super) fn parse_month(text: &str) -> Result<Self, &'static str> {
        NaiveDate::parse_from_str(&format!("{text}-01"), "%F")
            .ok()
            .and_then(|_| Self::parse(text).ok())
            .ok_or("expected a month such as 2026-11")
    }

    /// Its start and end in `zone`, or at a fixed offset if the zone is UTC.
    pub(super) fn span(&self, zone: Zone, utc_offset_s: i32) -> Span {
        let span = zone.span(&self.0).expect("the text was parsed before");
        // A timestamp has no hyphen, and an offset follows the date's ten characters.
        let is_local = self.0.contains('-')
            && !self
                .0
                .get(10..)
                .is_some_and(|clock| clock.contains(['Z', 'z', '+', '-']));
        let shift_ns = if is_local {
            -i64::from(utc_offset_s) * 1_000_000_000
        } else {
            0
        };
        Span {
            start: span.start.saturating_add_signed(shift_ns),
            end: span.end.saturating_add_signed(shift_ns),
        }
    }
}
