//! What a process of this machine has used, by the books of the system.

use std::collections::BTreeMap;
use std::fs;

/// Since the process began.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Usage {
    /// Processor time of all threads, those that have ended included, in microseconds.
    pub(super) cpu_us: u64,
    /// Of it, that of the threads that are there, by name.
    pub(super) threads: BTreeMap<String, u64>,
    /// Bytes written to disks.
    pub(super) written_bytes: u64,
}

/// What a process has used; `None` when it is not there, or where the system does not tell (Linux does).
pub(super) fn of(pid: i32) -> Option<Usage> {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    let ticks = cpu_ticks(&stat)?;
    let io = fs::read_to_string(format!("/proc/{pid}/io")).unwrap_or_default();
    Some(Usage {
        cpu_us: ticks * 1_000_000 / rustix::param::clock_ticks_per_second().max(1),
        threads: threads(pid),
        written_bytes: io
            .lines()
            .find_map(|line| line.strip_prefix("write_bytes: "))
            .and_then(|bytes| bytes.parse().ok())
            .unwrap_or(0),
    })
}

/// Time in user mode and in the kernel: fields 14 and 15 of the line.
fn cpu_ticks(stat: &str) -> Option<u64> {
    // The second field is the program's name in parentheses, which may itself hold spaces and parentheses.
    let mut fields = stat.rsplit_once(')')?.1.split_ascii_whitespace().skip(11);
    let user: u64 = fields.next()?.parse().ok()?;
    let kernel: u64 = fields.next()?.parse().ok()?;
    Some(user + kernel)
}

fn threads(pid: i32) -> BTreeMap<String, u64> {
    let mut threads = BTreeMap::new();
    for task in fs::read_dir(format!("/proc/{pid}/task"))
        .into_iter()
        .flatten()
        .flatten()
    {
        let read = |file| fs::read_to_string(task.path().join(file)).unwrap_or_default();
        let (name, times) = (read("comm"), read("schedstat"));
        let ns: u64 = times
            .split(' ')
            .next()
            .and_then(|ns| ns.parse().ok())
            .unwrap_or(0);
        // Threads of a pool are told apart by numbers.
        let name = name.trim().trim_end_matches(|c: char| c.is_ascii_digit());
        let name = name.trim_end_matches('-').to_owned();
        *threads.entry(name).or_default() += ns / 1_000;
    }
    threads
}

impl Usage {
    /// What was used since an earlier look at the same process.
    pub(super) fn since(&self, earlier: &Self) -> Self {
        let threads = self.threads.iter().map(|(name, us)| {
            let before = earlier.threads.get(name).copied().unwrap_or(0);
            (name.clone(), us.saturating_sub(before))
        });
        Self {
            cpu_us: self.cpu_us.saturating_sub(earlier.cpu_us),
            threads: threads.filter(|(_, us)| *us > 0).collect(),
            written_bytes: self.written_bytes.saturating_sub(earlier.written_bytes),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, Instant};

    use super::*;

    #[test]
    fn a_name_with_spaces_and_parentheses_does_not_shift_the_fields() {
        let stat = "42 (a (b) c) S 1 42 42 0 -1 4194560 900 0 0 0 17 5 0 0 20 0";
        assert_eq!(cpu_ticks(stat), Some(22));
        assert_eq!(cpu_ticks("42 (cut"), None);
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn work_is_seen_under_the_name_of_its_thread() {
        let pid = i32::try_from(std::process::id()).unwrap();
        let before = of(pid).unwrap();
        let work = std::thread::Builder::new().name("at-work-1".into());
        let (end, ends) = std::sync::mpsc::sync_channel::<()>(1);
        let work = work.spawn(move || {
            let begun = Instant::now();
            while begun.elapsed() < Duration::from_millis(100) {}
            // Stays until it was looked at.
            let _ = ends.recv();
        });
        std::thread::sleep(Duration::from_millis(150));
        let used = of(pid).unwrap().since(&before);
        drop(end);
        work.unwrap().join().unwrap();
        assert!(used.threads["at-work"] > 10_000, "{used:?}");
        assert!(used.cpu_us >= 10_000, "{used:?}");
    }
}
