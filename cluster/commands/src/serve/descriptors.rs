//! Shares the process's file descriptors, so that clients cannot take those of the storage engines.
//!
//! ```text
//!   a quarter: tables │ 256: other files, probes, connections to peers │ the rest, up to 1,024 each: the node's port, and HTTP
//! ```

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// More than a node can use.
const WANTED: u64 = 1 << 18;
const RESERVED: u64 = 256;
const CONNECTIONS_MIN: u64 = 16;
const CONNECTIONS_MAX: u64 = 1_024;

/// Raises the soft limit as far as the hard one allows, and returns how many connections each port may have.
pub(super) fn connections_per_port() -> usize {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let mut limit = current.unwrap_or(WANTED);
    let raised = maximum.unwrap_or(WANTED).min(WANTED);
    if limit < raised && setrlimit(Resource::Nofile, Rlimit { current: Some(raised), maximum }).is_ok() {
        limit = raised;
    }
    let connections = share(limit);
    if connections < CONNECTIONS_MAX {
        tracing::warn!(
            "the limit of {limit} open files allows {connections} connections on each port; raise it to 4096 or more"
        );
    }
    connections as usize
}

fn share(limit: u64) -> u64 {
    ((limit - limit / 4).saturating_sub(RESERVED) / 2).clamp(CONNECTIONS_MIN, CONNECTIONS_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_ports_together_leave_room_for_the_tables_and_the_reserve() {
        assert_eq!([256, 1_024, 4_096, WANTED].map(share), [16, 256, 1_024, 1_024]);
    }
}
