//! The CPUs and memory that this process may use.

use std::fs::read_to_string;
use std::path::Path;

/// Assumed on systems without `/proc`.
const UNKNOWN_MEMORY_BYTES: u64 = 4 << 30;

/// CPUs within the process's affinity mask and cgroup quota.
pub fn cpus() -> usize {
    std::thread::available_parallelism().map_or(1, usize::from)
}

/// Physical memory, or the lowest limit of the process's cgroup and its ancestors if that is less.
pub fn memory_bytes() -> u64 {
    memory_under(Path::new("/"))
}

fn memory_under(root: &Path) -> u64 {
    let text = |path| read_to_string(root.join(path)).unwrap_or_default();
    let physical = text("proc/meminfo").lines().find_map(|line| {
        let kib = line.strip_prefix("MemTotal:")?.split_whitespace().next()?;
        kib.parse::<u64>().ok()?.checked_mul(1024)
    });
    let mut lowest = physical.unwrap_or(UNKNOWN_MEMORY_BYTES);
    for line in text("proc/self/cgroup").lines() {
        let (mount, files, group): (_, &[_], _) = match line.splitn(3, ':').collect::<Vec<_>>()[..]
        {
            [_, "", group] => ("sys/fs/cgroup", &["memory.max", "memory.high"], group),
            [_, "memory", group] => ("sys/fs/cgroup/memory", &["memory.limit_in_bytes"], group),
            _ => continue,
        };
        // A container mounts its own group as the root, which is the last ancestor.
        for group in Path::new(group.trim_start_matches('/')).ancestors() {
            let dir = root.join(mount).join(group);
            let limit = |file| read_to_string(dir.join(file)).ok()?.trim().parse().ok();
            lowest = files.iter().filter_map(limit).fold(lowest, u64::min);
        }
    }
    lowest
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;

    #[test]
    fn the_lowest_limit_applies() {
        for (cgroup, limit, value, expected) in [
            ("0::/a/b", "a/b/memory.max", "max", 8_192),
            ("0::/a/b", "a/b/memory.max", "1000", 1_000),
            ("0::/a/b", "a/memory.high", "2000", 2_000),
            ("0::/a/b", "a/c/memory.max", "1000", 8_192),
            ("0::/", "memory.max", "9000", 8_192),
            (
                "4:memory:/docker/x\n0::/",
                "memory/memory.limit_in_bytes",
                "3000",
                3_000,
            ),
        ] {
            let root = tempfile::tempdir().unwrap();
            for (path, text) in [
                ("proc/meminfo", "MemTotal:       8 kB"),
                ("proc/self/cgroup", cgroup),
                (&format!("sys/fs/cgroup/{limit}"), value),
            ] {
                let path = root.path().join(path);
                std::fs::create_dir_all(path.parent().unwrap()).unwrap();
                std::fs::write(path, format!("{text}\n")).unwrap();
            }
            assert_eq!(memory_under(root.path()), expected, "{limit}");
        }
    }
}
