//! Reads the memory limit of the process's control group, in cgroup v1 or v2.
//! The limits of its ancestors apply too. Inside a container, only the root of the mount may exist.

use std::fs::read_to_string;
use std::path::Path;

/// Version 1 writes "no limit" as a number near 2^63.
const UNLIMITED: u64 = 1 << 60;

/// `None` if there is none.
pub(super) fn memory_limit() -> Option<usize> {
    lowest_limit(&read_to_string("/proc/self/cgroup").ok()?, |file| read_to_string(file).ok())
}

fn lowest_limit(memberships: &str, read: impl Fn(&Path) -> Option<String>) -> Option<usize> {
    let limits = memberships.lines().filter_map(|line| {
        let (controllers, group) = line.split_once(':')?.1.split_once(':')?;
        let (mount, file) = match controllers {
            "" => ("/sys/fs/cgroup", "memory.max"),
            "memory" => ("/sys/fs/cgroup/memory", "memory.limit_in_bytes"),
            _ => return None,
        };
        let groups = Path::new(group.trim_start_matches('/')).ancestors();
        groups.filter_map(|group| read(&Path::new(mount).join(group).join(file))?.trim().parse::<u64>().ok()).min()
    });
    limits.min().filter(|limit| *limit < UNLIMITED)?.try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lowest_limit_among_the_ancestors_counts() {
        let read = |file: &Path| {
            let text = match file.to_str()?.strip_prefix("/sys/fs/cgroup/")? {
                "a/b/memory.max" => "max",
                "a/memory.max" => "1000",
                "memory/memory.limit_in_bytes" => "9223372036854771712",
                "memory/c/memory.limit_in_bytes" => "2000",
                _ => return None,
            };
            Some(format!("{text}\n"))
        };
        let limits =
            ["0::/a/b", "0::/", "3:cpu:/a\n4:memory:/c", "4:memory:/d", ""].map(|text| lowest_limit(text, read));
        assert_eq!(limits, [Some(1000), None, Some(2000), None, None]);
    }
}
