//! A run second by second.

use std::time::Duration;

use serde::Serialize;

use crate::latency::Latencies;

/// Windows kept at most. A run that is longer than so many seconds has windows of two seconds, then of four.
const WINDOWS_MAX: usize = 3_600;

/// What was answered in one window.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Window {
    /// Transfers, or accounts looked up.
    pub transfers: u64,
    /// Half of the calls took at most this long, in microseconds. In a window of several seconds: in the worst of them.
    pub p50: u64,
    /// 99 of 100, in the same way.
    pub p99: u64,
    /// The slowest.
    pub max: u64,
}

/// Throughput and latency over time.
#[derive(Clone, Debug, Serialize)]
pub struct Timeline {
    /// Length of a window, in seconds.
    pub window_s: u64,
    /// The windows, in order; a run rarely ends with a whole one.
    pub windows: Vec<Window>,
}

/// Collects what is answered, second by second.
#[derive(Debug)]
pub(super) struct Recorder {
    done: Timeline,
    /// The second that is being collected.
    second: u64,
    latencies: Latencies,
    transfers: u64,
}

impl Default for Recorder {
    fn default() -> Self {
        Self {
            done: Timeline {
                window_s: 1,
                windows: Vec::new(),
            },
            second: 0,
            latencies: Latencies::new(),
            transfers: 0,
        }
    }
}

impl Recorder {
    /// A call that was answered so long after the begin. Seconds in which nothing was answered have windows as well.
    pub(super) fn record(&mut self, at: Duration, transfers: u64, latency: Duration) {
        while self.second < at.as_secs() {
            self.close_second();
        }
        self.latencies.record(latency);
        self.transfers += transfers;
    }

    /// Everything so far.
    pub(super) fn finish(mut self) -> Timeline {
        if self.transfers > 0 {
            self.close_second();
        }
        self.done
    }

    fn close_second(&mut self) {
        let latency_us = self.latencies.percentiles();
        let second = Window {
            transfers: self.transfers,
            p50: latency_us.p50,
            p99: latency_us.p99,
            max: latency_us.max,
        };
        // Nothing was answered: nothing to forget either, and a long silence costs nothing.
        if self.transfers > 0 {
            self.latencies.clear();
        }
        self.transfers = 0;
        let windows = &mut self.done.windows;
        let begins_window = self.second.is_multiple_of(self.done.window_s);
        match windows.last_mut() {
            Some(last) if !begins_window => *last = last.and(&second),
            _ => windows.push(second),
        }
        self.second += 1;
        // Only when the last window is whole, so that halves stay in step with the seconds.
        if windows.len() >= WINDOWS_MAX && self.second.is_multiple_of(self.done.window_s) {
            *windows = windows
                .chunks(2)
                .map(|pair| pair.iter().fold(Window::default(), |a, b| a.and(b)))
                .collect();
            self.done.window_s *= 2;
        }
    }
}

impl Window {
    fn and(&self, other: &Self) -> Self {
        Self {
            transfers: self.transfers + other.transfers,
            p50: self.p50.max(other.p50),
            p99: self.p99.max(other.p99),
            max: self.max.max(other.max),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    #[test]
    fn silence_is_seen() {
        let mut recorder = Recorder::default();
        recorder.record(MS * 100, 5, MS);
        recorder.record(MS * 900, 5, MS * 3);
        recorder.record(MS * 3_500, 7, MS * 2_000);
        let timeline = recorder.finish();
        let transfers: Vec<u64> = timeline.windows.iter().map(|w| w.transfers).collect();
        assert_eq!(transfers, [10, 0, 0, 7]);
        assert_eq!((timeline.windows[1].max, timeline.window_s), (0, 1));
        assert!((3_000..3_100).contains(&timeline.windows[0].max));
    }

    #[test]
    fn a_long_run_has_longer_windows_and_loses_nothing() {
        let mut recorder = Recorder::default();
        for second in 0..20_000 {
            recorder.record(MS * 1_000 * second, 3, MS * (1 + second % 7));
        }
        let timeline = recorder.finish();
        assert_eq!(timeline.window_s, 8);
        assert_eq!(timeline.windows.len(), 2_500);
        assert!(timeline.windows.iter().all(|window| window.transfers == 24));
        assert!(timeline.windows.iter().all(|window| window.max >= 7_000));
    }
}
