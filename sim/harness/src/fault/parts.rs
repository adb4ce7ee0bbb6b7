//! Field types shared by faults: targets, effects, crash modes and downtimes.
//!
//! ```text
//!   unresolved, in a plan    NodeChoice, Victims, Again       node: any, a range of times
//!   resolved, in a run       Victim, Recrash, Turn            n3, 1.9 s
//! ```

use stormglass_world::NodeId;

use crate::yaml::{Latency, TimeRange};

/// The effect of a fault on matching messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MessageVerdict {
    /// They are lost.
    Drop,
    /// They are delayed by this additional latency.
    Delay(Latency),
    /// They are sent twice.
    Duplicate,
    /// They are corrupted: the receiver's checksum fails and the connection breaks.
    Corrupt,
}

/// A fault or operator action on the metadata Raft group. The leader is looked up at injection time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum MetadataFault {
    /// The leader loses power and restarts when the fault ends.
    CrashLeader,
    /// The leader is partitioned from all other nodes.
    IsolateLeader,
    /// The leader's tasks are paused.
    PauseLeader,
    /// The leader is paused and partitioned, and resumes before the partition heals.
    StrandLeader,
    /// Leadership is transferred to another voter.
    TransferLeader,
    /// A new epoch starts with unchanged data placement.
    NewEpoch,
    /// A node is drained, and the drain is cancelled when the fault ends. The voter set changes twice and data starts to move.
    Drain,
    /// One node's data moves to the others, and then the cluster rebalances.
    Rebalance,
}

impl MetadataFault {
    /// All variants, with their scenario name and timeline label.
    pub const ALL: [(&'static str, Self, &'static str); 8] = [
        ("crash_leader", Self::CrashLeader, "leader crashed"),
        ("isolate_leader", Self::IsolateLeader, "leader isolated"),
        ("pause_leader", Self::PauseLeader, "leader paused"),
        ("strand_leader", Self::StrandLeader, "leader stranded"),
        ("transfer_leader", Self::TransferLeader, "leadership transferred"),
        ("new_epoch", Self::NewEpoch, "new epoch"),
        ("drain", Self::Drain, "node drained"),
        ("rebalance", Self::Rebalance, "data moved"),
    ];

    /// The name used in scenarios.
    pub fn name(self) -> &'static str {
        Self::ALL.iter().find(|(_, fault, _)| *fault == self).map_or("", |(name, _, _)| name)
    }

    /// The timeline label.
    pub fn words(self) -> &'static str {
        Self::ALL.iter().find(|(_, fault, _)| *fault == self).map_or("", |(_, _, words)| words)
    }
}

/// The effect of a fault on all frames of a directed link.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WayVerdict {
    /// Frames are held until the fault ends, then delivered.
    Clog,
    /// Bandwidth is limited, and frames queue.
    Capacity {
        /// At least 1.
        bytes_per_second: u64,
    },
    /// One frame passes per interval.
    Drip {
        /// At least 1.
        every_micros: u64,
    },
    /// Frames are lost until either endpoint restarts.
    HalfOpen,
}

/// Repeated crashes during or soon after recovery.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Again {
    /// Delay between each restart and the next crash.
    pub after: TimeRange,
    /// Number of repeats; at least 1.
    pub times: u32,
}

/// The node that a fault targets.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NodeChoice {
    /// A specific node.
    Named(NodeId),
    /// A node chosen by the seed.
    Any,
}

/// The nodes that crash at once.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Victims {
    /// One node.
    One(NodeChoice),
    /// All nodes.
    All,
}

/// What a crash leaves on disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Power {
    /// The machine loses power: `disk.survival` determines which unsynced data survives.
    Lost,
    /// Only the process dies (`kill -9`): the page cache keeps everything it wrote.
    Kept,
}

/// One node's step in a rolling restart.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Turn {
    /// The node to restart.
    pub node: NodeId,
    /// Time from the start of the rolling restart until this node stops.
    pub after_micros: u64,
    /// Downtime.
    pub down_micros: u64,
}

/// A node that crashes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Victim {
    /// The node.
    pub node: NodeId,
    /// Downtime before the first restart.
    pub down_micros: u64,
    /// Subsequent crashes, in order.
    pub again: Vec<Recrash>,
}

/// The events that follow a crash, in time order: (time, node, true for a restart or false for another crash).
pub fn after_crash(victims: &[&Victim], crashed_micros: u64) -> Vec<(u64, NodeId, bool)> {
    let mut events: Vec<(u64, NodeId, bool)> = Vec::new();
    for victim in victims {
        let mut at = crashed_micros + victim.down_micros;
        events.push((at, victim.node, true));
        for again in &victim.again {
            at += again.after_micros;
            events.push((at, victim.node, false));
            at += again.down_micros;
            events.push((at, victim.node, true));
        }
    }
    // The sort is stable, so a node's simultaneous events keep their order.
    events.sort_by_key(|(at, _, _)| *at);
    events
}

/// A crash soon after a restart.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Recrash {
    /// Delay after the preceding restart.
    pub after_micros: u64,
    /// Downtime.
    pub down_micros: u64,
}

impl Victim {
    /// From the first crash to the last restart.
    pub fn outage_micros(&self) -> u64 {
        self.down_micros + self.again.iter().map(|again| again.after_micros + again.down_micros).sum::<u64>()
    }
}
