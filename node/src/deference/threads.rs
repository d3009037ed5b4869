//! The threads of this process and the time of the machine, as Linux tells them (`proc(5)`, `sched(7)`).
//!
//! Threads are found by their names, because RocksDB starts its own.

use std::fs;
use std::sync::mpsc;

/// Numbers of the classes in `stat`.
const SCHED_OTHER: u64 = 0;
const SCHED_IDLE: u64 = 5;

#[derive(Debug)]
struct Thread {
    id: i32,
    name: String,
    /// Of 10 ms, on a processor.
    ticks: u64,
    class: u64,
}

impl Thread {
    fn read(stat: &std::path::Path) -> Option<Self> {
        let stat = fs::read_to_string(stat).ok()?;
        let (id, rest) = stat.split_once(" (")?;
        let (name, rest) = rest.rsplit_once(") ")?;
        // By their numbers in `proc(5)`; the third follows the name.
        let field = |number: usize| rest.split(' ').nth(number - 3)?.parse::<u64>().ok();
        Some(Self {
            id: id.parse().ok()?,
            name: name.into(),
            ticks: field(14)? + field(15)?,
            class: field(41)?,
        })
    }

    fn own() -> Option<Self> {
        Self::read("/proc/thread-self/stat".as_ref())
    }

    /// False when it is refused, or the thread has ended.
    #[cfg(target_os = "linux")]
    fn defer(&self, defers: bool) -> bool {
        use scheduler::Policy::{Idle, Other};
        scheduler::set_policy(self.id, if defers { Idle } else { Other }, 0).is_ok()
    }

    #[cfg(not(target_os = "linux"))]
    fn defer(&self, _: bool) -> bool {
        false
    }
}

/// Whether a thread that defers can be brought back, which takes a privilege; tried on one that does nothing. False too when
/// whoever started the process has chosen a class for it.
pub(super) fn may_return() -> bool {
    let (tell, told) = mpsc::sync_channel(1);
    let (_end, ended) = mpsc::sync_channel::<()>(1);
    let _ = std::thread::Builder::new().spawn(move || {
        let _ = tell.send(Thread::own());
        let _ = ended.recv();
    });
    let thread = told.recv().ok().flatten();
    thread.is_some_and(|it| it.class == SCHED_OTHER && it.defer(true) && it.defer(false))
}

/// Puts every thread into the class that its name asks for; `None` is that of all others, also for one that inherited another.
/// Returns the ticks that threads with an answer have had.
pub(super) fn arrange(defers: impl Fn(&str) -> Option<bool>) -> u64 {
    let tasks = fs::read_dir("/proc/self/task").into_iter().flatten();
    let threads = tasks.filter_map(|task| Thread::read(&task.ok()?.path().join("stat")));
    let mut ticks = 0;
    for thread in threads {
        let defers = defers(&thread.name);
        ticks += defers.map_or(0, |_| thread.ticks);
        let defers = defers.unwrap_or(false);
        if thread.class == if defers { SCHED_OTHER } else { SCHED_IDLE } {
            thread.defer(defers);
        }
    }
    ticks
}

/// Ticks of all processors since the machine started: with nothing to run, and all.
pub(super) fn machine_ticks() -> Option<(u64, u64)> {
    let stat = fs::read_to_string("/proc/stat").ok()?;
    // User, nice, system, idle, waiting for a disk, interrupts hard and soft, stolen.
    let ticks = stat.split_ascii_whitespace().skip(1).take(8);
    let ticks: Vec<u64> = ticks.map_while(|ticks| ticks.parse().ok()).collect();
    Some((ticks.get(3)? + ticks.get(4)?, ticks.iter().sum()))
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;

    #[test]
    fn a_thread_defers_by_its_name_and_comes_back_where_that_was_promised() {
        const NAME: &str = "odd) name (";
        let (tell, told) = mpsc::sync_channel(1);
        let (_end, ended) = mpsc::sync_channel::<()>(1);
        let thread = std::thread::Builder::new().name(NAME.into());
        let wait = move || {
            tell.send(Thread::own().unwrap().id).unwrap();
            let _ = ended.recv();
        };
        thread.spawn(wait).unwrap();
        let stat = format!("/proc/self/task/{}/stat", told.recv().unwrap());
        let class = || Thread::read(stat.as_ref()).unwrap().class;
        let promised = may_return();

        arrange(|name| (name == NAME).then_some(true));
        assert_eq!(class(), SCHED_IDLE);
        assert_eq!(Thread::own().unwrap().class, SCHED_OTHER);
        arrange(|_| None);
        assert_eq!(class() == SCHED_OTHER, promised);
    }

    #[test]
    fn the_machine_has_been_idle_for_a_part_of_its_time() {
        let (idle, all) = machine_ticks().unwrap();
        assert!(0 < idle && idle < all, "{idle} of {all}");
    }
}
