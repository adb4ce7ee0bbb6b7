//! Types that describe the network and its faults: link endpoints and latencies.
//!
//! A link is directed, from one [`Member`] to another. A latency distribution is given by its median and p99, which users tend to
//! know for their networks and disks. The simulator fits the rest of the distribution to those points.

use std::fmt;

use stormglass_world::NodeId;

/// A latency distribution, given by its median and 99th percentile.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Latency {
    /// Microseconds.
    pub median_micros: u64,
    /// Microseconds; at least the median, and equal to it for a constant latency.
    pub p99_micros: u64,
}

/// An end of a link: a node or a client.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Member {
    /// `n1`.
    Node(NodeId),
    /// `c0`: the session with that number.
    Client(u32),
}

impl fmt::Display for Member {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Node(node) => node.fmt(formatter),
            Self::Client(number) => write!(formatter, "c{number}"),
        }
    }
}
