//! The two fault enums: [`Fault`] is a fault as planned, and [`ResolvedFault`] is the fully resolved fault that a run injects.
//!
//! ```text
//!   SlowDisk of node { factor: u32 } = "slow_disk"
//!     ├─▶ Fault::SlowDisk    { node: NodeChoice, factor: u32 }      node: any
//!     │     ╰── settled: the seed chooses the node ──╮
//!     ├─▶ ResolvedFault::SlowDisk { node: NodeId, factor: u32 }  ◀───────╯
//!     ╰─▶ both map to the declaration with that key; an undeclared key is a compile error
//! ```
//!
//! Most variants differ between the enums only in the type of their node, so the macro below generates them in both. Variants that
//! differ in more (which nodes crash, and when they restart) are listed separately for each enum, and `schedule` converts
//! them.

use stormglass_world::NodeId;

use super::declaration::Declaration;
use super::parts::{Again, MessageVerdict, MetadataFault, NodeChoice, Power, Turn, Victim, Victims, WayVerdict};
use super::{declared, disks, network};
use crate::yaml::{Latency, Member, TimeRange};
use stormglass_runtime::{DiskFault, FileKind, Hit, MessageClass};

/// Resolves a variant's declaration, either from a key at compile time or from an expression over its fields.
macro_rules! declaration {
    ($key:literal) => {
        const { declared($key) }
    };
    ({ $found:expr }) => {
        $found
    };
}

/// Generates both enums and their per-variant methods. `of node` adds a field that is a [`NodeChoice`] in an action and a
/// [`NodeId`] in an injection.
macro_rules! faults {
    (
        both {$(
            $(#[$about:meta])*
            $Name:ident $(of $node:ident)? { $($(#[$says:meta])* $field:ident: $Type:ty),* $(,)? } = $kind:tt
        )*}
        open {$(
            $(#[$open_about:meta])*
            $Open:ident $({ $($open:tt)* })? $(( $($open_only:tt)* ))? = $open_kind:tt
        )*}
        settled {$(
            $(#[$settled_about:meta])*
            $Settled:ident $({ $($settled:tt)* })? $(( $($settled_only:tt)* ))? = $settled_kind:tt
        )*}
    ) => {
        /// A fault as specified in a scenario.
        #[derive(Debug, Clone, PartialEq, Eq)]
        pub enum Fault {
            $($(#[$about])* $Name { $(/** Which, or any. */ $node: NodeChoice,)? $($(#[$says])* $field: $Type),* },)*
            $($(#[$open_about])* $Open $({ $($open)* })? $(( $($open_only)* ))?,)*
        }

        /// A [`Fault`] with all random choices resolved.
        #[derive(Debug, Clone, PartialEq, Eq)]
        pub enum ResolvedFault {
            $($(#[$about])* $Name { $($node: NodeId,)? $($(#[$says])* $field: $Type),* },)*
            $($(#[$settled_about])* $Settled $({ $($settled)* })? $(( $($settled_only)* ))?,)*
        }

        impl Fault {
            /// The declaration of this fault type.
            #[allow(unused_variables)] // Few need their fields to know what they are.
            pub fn declaration(&self) -> &'static Declaration {
                match self {
                    $(Self::$Name { $($field,)* .. } => declaration!($kind),)*
                    $(Self::$Open { .. } => declaration!($open_kind),)*
                }
            }

            /// Resolves the node. Returns `None` if `choose` fails or the variant needs more than a node resolved.
            fn with_node(&self, mut choose: impl FnMut(NodeChoice) -> Option<NodeId>) -> Option<ResolvedFault> {
                Some(match self.clone() {
                    $(Self::$Name { $($node,)? $($field),* } => {
                        ResolvedFault::$Name { $($node: choose($node)?,)? $($field),* }
                    })*
                    $(Self::$Open { .. } => return None,)*
                })
            }

            /// The node of a variant shared by both enums.
            fn node_of_both(&mut self) -> Option<&mut NodeChoice> {
                match self {
                    $(Self::$Name { $($node,)? .. } => None$(.or(Some($node)))?,)*
                    $(Self::$Open { .. } => None,)*
                }
            }
        }

        impl ResolvedFault {
            /// The declaration of this fault type.
            #[allow(unused_variables)] // Few need their fields to know what they are.
            pub fn declaration(&self) -> &'static Declaration {
                match self {
                    $(Self::$Name { $($field,)* .. } => declaration!($kind),)*
                    $(Self::$Settled { .. } => declaration!($settled_kind),)*
                }
            }

            /// Aims a fault that has one node at another.
            pub fn redirect(&mut self, to: NodeId) {
                match self {
                    $(Self::$Name { $($node,)? .. } => { $(*$node = to;)? })*
                    Self::ReplaceDisk { node, .. } => *node = to,
                    Self::Crash { victims, .. } => victims.iter_mut().for_each(|victim| victim.node = to),
                    _ => {}
                }
            }

            /// The node of a variant shared by both enums.
            fn node_of_both(&self) -> Option<NodeId> {
                match self {
                    $(Self::$Name { $($node,)? .. } => None$(.or(Some(*$node)))?,)*
                    $(Self::$Settled { .. } => None,)*
                }
            }
        }
    };
}

faults! {
    both {
        /// Blocks frames between groups. A member that is in no group can reach all others.
        Partition {
            /// At least two disjoint groups.
            groups: Vec<Vec<Member>>,
        } = "partition"
        /// Blocks frames from `from` to `to`; the other direction works.
        PartitionOneWay {
            /// Senders.
            from: Vec<Member>,
            /// Receivers, disjoint from `from`.
            to: Vec<Member>,
        } = "partition_one_way"
        /// Partitions a node from all other nodes; its clients can still reach it.
        Isolate of node {} = "isolate"
        /// An intermittent partition.
        Flapping {
            /// As for a partition.
            groups: Vec<Vec<Member>>,
            /// Duration of each partitioned phase, sampled each time.
            cut: TimeRange,
            /// Duration of each healed phase.
            whole: TimeRange,
        } = "flapping"
        /// Overrides the latency of the links from `from` to `to`.
        SlowLink {
            /// Senders.
            from: Vec<Member>,
            /// Receivers, disjoint from `from`.
            to: Vec<Member>,
            /// One-way latency.
            latency: Latency,
        } = "slow_link"
        /// Changes network-wide settings. At least one field is set; the other settings are unchanged.
        Network {
            /// One-way latency.
            latency: Option<Latency>,
            /// Frame loss rate, in parts per million.
            loss_ppm: Option<u32>,
            /// Frame duplication rate, in parts per million.
            duplicate_ppm: Option<u32>,
        } = "network"
        /// Drops, delays, duplicates or corrupts matching messages.
        Messages {
            /// The effect on matching messages.
            verdict: MessageVerdict,
            /// The message type; `None` matches every frame.
            message: Option<MessageClass>,
            /// Senders; empty matches any.
            from: Vec<Member>,
            /// Receivers; empty matches any.
            to: Vec<Member>,
            /// Which of the matching messages are affected.
            hit: Hit,
        } = { network::of_messages(*verdict) }
        /// Throttles or blocks all frames from `from` to `to`.
        Way {
            /// The effect on the frames.
            verdict: WayVerdict,
            /// Senders.
            from: Vec<Member>,
            /// Receivers, disjoint from `from`.
            to: Vec<Member>,
        } = { network::of_way(*verdict) }
        /// Injects a [`DiskFault`] into matching disk operations of a node.
        Disk of node {
            /// The fault, which also determines the operation.
            fault: DiskFault,
            /// The file type; `None` matches every file, and directories, which have no type.
            file: Option<FileKind>,
            /// Which of the matching operations are affected.
            hit: Hit,
        } = { disks::of_calls(*fault) }
        /// Limits the free space on a node's disk, as if another process had filled it.
        FullDisk of node {
            /// Free bytes when the fault starts.
            room_bytes: u64,
        } = "full_disk"
        /// Limits the throughput of a node's disk.
        ThrottledDisk of node {
            /// The limit for reads and appends.
            bytes_per_second: u64,
        } = "throttled_disk"
        /// Every disk operation of a node takes longer.
        SlowDisk of node {
            /// Slowdown factor; at least 2.
            factor: u32,
        } = "slow_disk"
        /// No disk operation of a node completes until the fault ends.
        StalledDisk of node {} = "stalled_disk"
        /// Makes a node's disk read-only.
        ReadOnlyDisk of node {} = "read_only_disk"
        /// Permanently flips bits in a node's files on the storage medium.
        BitRot of node {
            /// The file type; `None` for any engine file.
            file: Option<FileKind>,
            /// Number of bytes to corrupt, one bit in each.
            bytes: u64,
        } = "bit_rot"
        /// Steps a node's wall clock permanently.
        ClockStep of node {
            /// Nonzero step; negative moves the clock back.
            by_micros: i64,
        } = "clock_step"
        /// Offsets a node's wall clock until the fault ends.
        ClockSkew of node {
            /// Nonzero offset; negative puts the clock behind.
            by_micros: i64,
        } = "clock_skew"
        /// A node's clocks run too fast or too slow.
        ClockDrift of node {
            /// Parts per million; not 0.
            by_ppm: i64,
        } = "clock_drift"
        /// A node's wall clock jumps back and forth.
        ClockStrobe of node {
            /// Nonzero jump size; the sign gives the direction of the first jump.
            by_micros: i64,
            /// Interval between jumps.
            every_micros: u64,
        } = "clock_strobe"
        /// Pauses a node's tasks, which resume when the fault ends.
        Pause of node {} = "pause"
        /// A node runs with an empty disk, as if its own were not mounted, until the fault ends.
        Unmount of node {} = "unmount"
        /// Stops a node's tasks and clocks, as in a suspended virtual machine.
        Freeze of node {} = "freeze"
        /// Slows a node's disk and its inbound and outbound traffic.
        SlowNode of node {
            /// Slowdown factor; at least 2.
            factor: u32,
        } = "slow_node"
        /// Fails a node's calls on directories and their entries.
        DirectoryError of node {
            /// The name of the call; `None` matches all of them.
            operation: Option<&'static str>,
            /// Which of the matching calls fail.
            hit: Hit,
        } = "directory_error"
    }
    open {
        /// Partitions the other nodes into two halves that can both reach this node.
        Bridge {
            /// The bridge node. The cluster must have at least three nodes.
            node: NodeChoice,
        } = "bridge"
        /// A node loses power and its disk, and comes back with an empty one.
        Wipe {
            /// The target. Skipped if it is already out of service.
            node: NodeChoice,
            /// Downtime.
            down: TimeRange,
        } = "wipe"
        /// A node loses power and restarts with an earlier snapshot of its disk.
        RestoreBackup {
            /// The target. Skipped if it is already out of service.
            node: NodeChoice,
            /// Time of the snapshot, which precedes the fault.
            taken_micros: u64,
            /// Downtime.
            down: TimeRange,
        } = "restore_backup"
        /// Processes crash and restart.
        Crash {
            /// The targets. Nodes that are already out of service are skipped.
            victims: Victims,
            /// Whether unsynced data can be lost.
            power: Power,
            /// Downtime of each node.
            down: TimeRange,
            /// Crashes after the restart.
            again: Option<Again>,
        } = "crash"
        /// Every node is restarted, one after the other.
        RollingRestart {
            /// Whether unsynced data can be lost.
            power: Power,
            /// Downtime of each node.
            down: TimeRange,
            /// Delay between restarting one node and stopping the next.
            between: TimeRange,
        } = "rolling_restart"
        /// Each node can reach a different majority. Requires at least four nodes.
        MajoritiesRing = "majorities_ring"
        /// A fault or operator action on the metadata Raft group.
        Metadata(MetadataFault) = "metadata"
    }
    settled {
        /// Splits the other nodes into halves by blocking the directions in `ways`.
        Bridge { node: NodeId, ways: Vec<(Vec<Member>, Vec<Member>)> } = "bridge"
        /// Gives each node a different majority by blocking the directions in `ways`.
        MajoritiesRing { ways: Vec<(Vec<Member>, Vec<Member>)> } = "majorities_ring"
        /// Replaces the node's disk with an empty one, or with the snapshot from `taken_micros`.
        ReplaceDisk { node: NodeId, taken_micros: Option<u64>, down_micros: u64 } = "wipe"
        /// These nodes crash at once.
        Crash { power: Power, victims: Vec<Victim> } = "crash"
        /// These nodes crash, one after the other.
        RollingRestart { power: Power, turns: Vec<Turn> } = "rolling_restart"
        /// A fault or operator action on the metadata Raft group.
        Metadata(MetadataFault) = "metadata"
    }
}

impl Fault {
    /// The target node, if the fault has exactly one.
    pub fn node_mut(&mut self) -> Option<&mut NodeChoice> {
        match self {
            Self::Bridge { node }
            | Self::Wipe { node, .. }
            | Self::RestoreBackup { node, .. }
            | Self::Crash { victims: Victims::One(node), .. } => Some(node),
            other => other.node_of_both(),
        }
    }

    /// Whether a node comes back with an empty disk.
    pub fn loses_a_disk(&self) -> bool {
        matches!(self, Self::Wipe { .. } | Self::Unmount { .. })
    }

    /// Whether a node comes back with an empty disk, or with an old copy.
    pub fn replaces_a_disk(&self) -> bool {
        self.loses_a_disk() || matches!(self, Self::RestoreBackup { .. })
    }

    /// The target node, or all nodes if there is no single target.
    pub fn victims(&self) -> Victims {
        self.clone().node_mut().map_or(Victims::All, |node| Victims::One(*node))
    }

    /// The downtime, if the action takes a node down. It is also the duration of such an action.
    pub fn down_mut(&mut self) -> Option<&mut TimeRange> {
        match self {
            Self::Crash { down, .. }
            | Self::Wipe { down, .. }
            | Self::RestoreBackup { down, .. }
            | Self::RollingRestart { down, .. } => Some(down),
            _ => None,
        }
    }

    /// Renames or removes the members that the action refers to. Returns false if the action no longer applies.
    pub fn rename(&mut self, renamed: &dyn Fn(Member) -> Option<Member>) -> bool {
        let group = |members: &mut Vec<Member>| *members = members.iter().copied().filter_map(renamed).collect();
        if let Some(node) = self.node_mut() {
            let NodeChoice::Named(known) = node else { return true };
            let Some(Member::Node(new)) = renamed(Member::Node(*known)) else { return false };
            *known = new;
            return true;
        }
        match self {
            Self::Partition { groups } | Self::Flapping { groups, .. } => {
                groups.iter_mut().for_each(group);
                groups.retain(|group| !group.is_empty());
                groups.len() >= 2
            }
            Self::PartitionOneWay { from, to } | Self::SlowLink { from, to, .. } | Self::Way { from, to, .. } => {
                group(from);
                group(to);
                !from.is_empty() && !to.is_empty()
            }
            Self::Messages { from, to, .. } => {
                let named = |one: &Vec<Member>, other: &Vec<Member>| (one.is_empty(), other.is_empty());
                let before = named(from, to);
                group(from);
                group(to);
                // An emptied list would match any member.
                before == named(from, to)
            }
            _ => true,
        }
    }

    /// Whether this is a network fault, which ends with a heal event.
    pub fn is_of_the_network(&self) -> bool {
        self.declaration().is_of_the_network()
    }

    /// Resolves the action to an injection. Returns `None` if no node can be chosen, and for actions that take nodes out of
    /// service on their own schedule.
    pub fn settled(
        &self,
        nodes: &[NodeId],
        mut choose: impl FnMut(NodeChoice) -> Option<NodeId>,
    ) -> Option<ResolvedFault> {
        Some(match self {
            Self::Bridge { node } => {
                let node = choose(*node)?;
                ResolvedFault::Bridge { node, ways: network::halves(nodes, node) }
            }
            Self::MajoritiesRing => ResolvedFault::MajoritiesRing { ways: network::ring(nodes) },
            Self::Metadata(what) => ResolvedFault::Metadata(*what),
            other => return other.with_node(choose),
        })
    }
}

impl ResolvedFault {
    /// The target node, if the fault has exactly one.
    pub fn node(&self) -> Option<NodeId> {
        match self {
            Self::Bridge { node, .. } | Self::ReplaceDisk { node, .. } => Some(*node),
            Self::Crash { victims, .. } => match &victims[..] {
                [victim] => Some(victim.node),
                _ => None,
            },
            other => other.node_of_both(),
        }
    }

    /// The nodes that go down or are otherwise targeted.
    pub fn nodes(&self) -> Vec<NodeId> {
        match self {
            Self::Crash { victims, .. } => victims.iter().map(|victim| victim.node).collect(),
            Self::RollingRestart { turns, .. } => turns.iter().map(|turn| turn.node).collect(),
            other => other.node().into_iter().collect(),
        }
    }

    /// Whether this is a network fault, which ends with a heal event.
    pub fn is_of_the_network(&self) -> bool {
        self.declaration().is_of_the_network()
    }

    /// Whether the fault is instantaneous.
    pub fn is_instant(&self) -> bool {
        self.declaration().is_instant()
    }

    /// The name and targets shown on a timeline.
    pub fn label(&self) -> (String, String) {
        let label = self.declaration().label(self);
        (label.name, label.targets)
    }
}

impl std::fmt::Display for ResolvedFault {
    /// Formats as `crash n3 (power lost, back after 1.9s)`.
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let label = self.declaration().label(self);
        match label.phrase {
            Some(phrase) => formatter.write_str(&phrase),
            None => write!(formatter, "{} {}", label.name, label.targets),
        }
    }
}
