//! The released fault types, which are exhaustive and never change, and their conversions to and from the working types.
//!
//! ```text
//!   Action ◀─▶ Fault        Injection ◀─▶ ResolvedFault        FaultPlan ◀─▶ FaultEntry
//! ```
//!
//! A fault that was added after the release has no counterpart here, so `released` returns `None` for it.

mod times;

use stormglass_runtime::{DiskFault, FileKind, Hit, MessageClass, MessageKind};
use stormglass_world::NodeId;

pub use self::times::{Happening, Times, Trigger};
use super::action::{Fault, ResolvedFault};
use super::entry::FaultEntry;
use super::parts::{Again, MessageVerdict, MetadataFault, NodeChoice, Power, Turn, Victim, Victims, WayVerdict};
use crate::yaml::{Latency, Member, TimeRange};

/// Converts a field of a released type to and from that of the working type. Most are the same.
trait Convert<Working>: Sized {
    fn to_working(self) -> Working;

    /// `None` for a value that was added after the release.
    fn from_working(working: Working) -> Option<Self>;
}

impl<T> Convert<T> for T {
    fn to_working(self) -> T {
        self
    }

    fn from_working(working: T) -> Option<T> {
        Some(working)
    }
}

impl Convert<Option<MessageClass>> for Option<MessageKind> {
    fn to_working(self) -> Option<MessageClass> {
        self.map(MessageClass::Kind)
    }

    fn from_working(working: Option<MessageClass>) -> Option<Self> {
        match working {
            None => Some(None),
            Some(MessageClass::Kind(kind)) => Some(Some(kind)),
            Some(_) => None,
        }
    }
}

/// Generates both enums and their conversions. `of node` adds a field for the target node.
macro_rules! released {
    (
        both {$(
            $(#[$about:meta])*
            $Name:ident $(of $node:ident)? { $($(#[$field_about:meta])* $field:ident: $Type:ty),* $(,)? }
        )*}
        planned {$(
            $(#[$planned_about:meta])*
            $Planned:ident { $($(#[$planned_field_about:meta])* $planned_field:ident: $PlannedType:ty),* $(,)? }
        )*}
        resolved {$(
            $(#[$resolved_about:meta])*
            $Resolved:ident { $($resolved_field:ident: $ResolvedType:ty),* }
        )*}
    ) => {
        /// A fault as specified in a scenario.
        #[derive(Debug, Clone, PartialEq, Eq)]
        pub enum Action {
            $($(#[$about])* $Name { $(/** Which, or any. */ $node: NodeChoice,)? $($(#[$field_about])* $field: $Type),* },)*
            $($(#[$planned_about])* $Planned { $($(#[$planned_field_about])* $planned_field: $PlannedType),* },)*
            /// Each node can reach a different majority. Requires at least four nodes.
            MajoritiesRing,
            /// A fault or operator action on the metadata Raft group.
            Metadata(MetadataFault),
        }

        /// An [`Action`] with all random choices resolved.
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[allow(missing_docs)] // The fields are those of `Action`.
        pub enum Injection {
            $($(#[$about])* $Name { $($node: NodeId,)? $($(#[$field_about])* $field: $Type),* },)*
            $($(#[$resolved_about])* $Resolved { $($resolved_field: $ResolvedType),* },)*
            /// A fault or operator action on the metadata Raft group.
            Metadata(MetadataFault),
        }

        impl Action {
            fn working(&self) -> Fault {
                match self.clone() {
                    $(Self::$Name { $($node,)? $($field),* } => Fault::$Name { $($node,)? $($field: Convert::to_working($field)),* },)*
                    $(Self::$Planned { $($planned_field),* } => Fault::$Planned { $($planned_field),* },)*
                    Self::MajoritiesRing => Fault::MajoritiesRing,
                    Self::Metadata(fault) => Fault::Metadata(fault),
                }
            }

            /// The target node, if the fault has exactly one.
            pub fn node_mut(&mut self) -> Option<&mut NodeChoice> {
                match self {
                    $(Self::$Name { $($node,)? .. } => None$(.or(Some($node)))?,)*
                    Self::Bridge { node }
                    | Self::Wipe { node, .. }
                    | Self::RestoreBackup { node, .. }
                    | Self::Crash { victims: Victims::One(node), .. } => Some(node),
                    _ => None,
                }
            }
        }

        impl Injection {
            fn working(&self) -> ResolvedFault {
                match self.clone() {
                    $(Self::$Name { $($node,)? $($field),* } => ResolvedFault::$Name { $($node,)? $($field: Convert::to_working($field)),* },)*
                    $(Self::$Resolved { $($resolved_field),* } => ResolvedFault::$Resolved { $($resolved_field),* },)*
                    Self::Metadata(fault) => ResolvedFault::Metadata(fault),
                }
            }
        }

        impl Fault {
            #[allow(unreachable_patterns)] // The last arm is for later faults.
            fn released(&self) -> Option<Action> {
                Some(match self.clone() {
                    $(Self::$Name { $($node,)? $($field),* } => Action::$Name { $($node,)? $($field: Convert::from_working($field)?),* },)*
                    $(Self::$Planned { $($planned_field),* } => Action::$Planned { $($planned_field),* },)*
                    Self::MajoritiesRing => Action::MajoritiesRing,
                    Self::Metadata(fault) => Action::Metadata(fault),
                    _ => return None,
                })
            }
        }

        impl ResolvedFault {
            /// The released form, if there is one.
            #[allow(unreachable_patterns)] // The last arm is for later faults.
            pub fn released(&self) -> Option<Injection> {
                Some(match self.clone() {
                    $(Self::$Name { $($node,)? $($field),* } => Injection::$Name { $($node,)? $($field: Convert::from_working($field)?),* },)*
                    $(Self::$Resolved { $($resolved_field),* } => Injection::$Resolved { $($resolved_field),* },)*
                    Self::Metadata(fault) => Injection::Metadata(fault),
                    _ => return None,
                })
            }
        }
    };
}

released! {
    both {
        /// Blocks frames between groups. A member that is in no group can reach all others.
        Partition {
            /// At least two disjoint groups.
            groups: Vec<Vec<Member>>,
        }
        /// Blocks frames from `from` to `to`; the other direction works.
        PartitionOneWay {
            /// Senders.
            from: Vec<Member>,
            /// Receivers, disjoint from `from`.
            to: Vec<Member>,
        }
        /// Partitions a node from all other nodes; its clients can still reach it.
        Isolate of node {}
        /// An intermittent partition.
        Flapping {
            /// As for a partition.
            groups: Vec<Vec<Member>>,
            /// Duration of each partitioned phase, sampled each time.
            cut: TimeRange,
            /// Duration of each healed phase.
            whole: TimeRange,
        }
        /// Overrides the latency of the links from `from` to `to`.
        SlowLink {
            /// Senders.
            from: Vec<Member>,
            /// Receivers, disjoint from `from`.
            to: Vec<Member>,
            /// One-way latency.
            latency: Latency,
        }
        /// Changes network-wide settings. At least one field is set; the other settings are unchanged.
        Network {
            /// One-way latency.
            latency: Option<Latency>,
            /// Frame loss rate, in parts per million.
            loss_ppm: Option<u32>,
            /// Frame duplication rate, in parts per million.
            duplicate_ppm: Option<u32>,
        }
        /// Drops, delays, duplicates or corrupts matching messages.
        Messages {
            /// The effect on matching messages.
            verdict: MessageVerdict,
            /// The message type; `None` matches every frame.
            message: Option<MessageKind>,
            /// Senders; empty matches any.
            from: Vec<Member>,
            /// Receivers; empty matches any.
            to: Vec<Member>,
            /// Which of the matching messages are affected.
            hit: Hit,
        }
        /// Throttles or blocks all frames from `from` to `to`.
        Way {
            /// The effect on the frames.
            verdict: WayVerdict,
            /// Senders.
            from: Vec<Member>,
            /// Receivers, disjoint from `from`.
            to: Vec<Member>,
        }
        /// Injects a [`DiskFault`] into matching disk operations of a node.
        Disk of node {
            /// The fault, which also determines the operation.
            fault: DiskFault,
            /// The file type; `None` matches every file, and directories, which have no type.
            file: Option<FileKind>,
            /// Which of the matching operations are affected.
            hit: Hit,
        }
        /// Limits the free space on a node's disk, as if another process had filled it.
        FullDisk of node {
            /// Free bytes when the fault starts.
            room_bytes: u64,
        }
        /// Limits the throughput of a node's disk.
        ThrottledDisk of node {
            /// The limit for reads and appends.
            bytes_per_second: u64,
        }
        /// Every disk operation of a node takes longer.
        SlowDisk of node {
            /// Slowdown factor; at least 2.
            factor: u32,
        }
        /// No disk operation of a node completes until the fault ends.
        StalledDisk of node {}
        /// Makes a node's disk read-only.
        ReadOnlyDisk of node {}
        /// Permanently flips bits in a node's files on the storage medium.
        BitRot of node {
            /// The file type; `None` for any engine file.
            file: Option<FileKind>,
            /// Number of bytes to corrupt, one bit in each.
            bytes: u64,
        }
        /// Steps a node's wall clock permanently.
        ClockStep of node {
            /// Nonzero step; negative moves the clock back.
            by_micros: i64,
        }
        /// Offsets a node's wall clock until the fault ends.
        ClockSkew of node {
            /// Nonzero offset; negative puts the clock behind.
            by_micros: i64,
        }
        /// A node's clocks run too fast or too slow.
        ClockDrift of node {
            /// Parts per million; not 0.
            by_ppm: i64,
        }
        /// A node's wall clock jumps back and forth.
        ClockStrobe of node {
            /// Nonzero jump size; the sign gives the direction of the first jump.
            by_micros: i64,
            /// Interval between jumps.
            every_micros: u64,
        }
        /// Pauses a node's tasks, which resume when the fault ends.
        Pause of node {}
        /// A node runs with an empty disk, as if its own were not mounted, until the fault ends.
        Unmount of node {}
        /// Stops a node's tasks and clocks, as in a suspended virtual machine.
        Freeze of node {}
        /// Slows a node's disk and its inbound and outbound traffic.
        SlowNode of node {
            /// Slowdown factor; at least 2.
            factor: u32,
        }
    }
    planned {
        /// Partitions the other nodes into two halves that can both reach this node.
        Bridge {
            /// The bridge node. The cluster must have at least three nodes.
            node: NodeChoice,
        }
        /// A node loses power and its disk, and comes back with an empty one.
        Wipe {
            /// The target. Skipped if it is already out of service.
            node: NodeChoice,
            /// Downtime.
            down: TimeRange,
        }
        /// A node loses power and restarts with an earlier snapshot of its disk.
        RestoreBackup {
            /// The target. Skipped if it is already out of service.
            node: NodeChoice,
            /// Time of the snapshot, which precedes the fault.
            taken_micros: u64,
            /// Downtime.
            down: TimeRange,
        }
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
        }
        /// Every node is restarted, one after the other.
        RollingRestart {
            /// Whether unsynced data can be lost.
            power: Power,
            /// Downtime of each node.
            down: TimeRange,
            /// Delay between restarting one node and stopping the next.
            between: TimeRange,
        }
    }
    resolved {
        /// Splits the other nodes into halves by blocking the directions in `ways`.
        Bridge { node: NodeId, ways: Vec<(Vec<Member>, Vec<Member>)> }
        /// Gives each node a different majority by blocking the directions in `ways`.
        MajoritiesRing { ways: Vec<(Vec<Member>, Vec<Member>)> }
        /// Replaces the node's disk with an empty one, or with the snapshot from `taken_micros`.
        ReplaceDisk { node: NodeId, taken_micros: Option<u64>, down_micros: u64 }
        /// These nodes crash at once.
        Crash { power: Power, victims: Vec<Victim> }
        /// These nodes crash, one after the other.
        RollingRestart { power: Power, turns: Vec<Turn> }
    }
}

impl Action {
    /// Whether a node comes back with an empty disk.
    pub fn loses_a_disk(&self) -> bool {
        self.working().loses_a_disk()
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
        let mut fault = self.working();
        let applies = fault.rename(renamed);
        *self = fault.released().expect("renaming keeps the type of a fault");
        applies
    }

    /// Whether this is a network fault, which ends with a heal event.
    pub fn is_of_the_network(&self) -> bool {
        self.working().is_of_the_network()
    }
}

impl Injection {
    /// The target node, if the fault has exactly one.
    pub fn node(&self) -> Option<NodeId> {
        self.working().node()
    }

    /// Whether this is a network fault, which ends with a heal event.
    pub fn is_of_the_network(&self) -> bool {
        self.working().is_of_the_network()
    }

    /// Whether the fault is instantaneous.
    pub fn is_instant(&self) -> bool {
        self.working().is_instant()
    }

    /// The name and targets shown on a timeline.
    pub fn told(&self) -> (String, String) {
        self.working().label()
    }
}

impl std::fmt::Display for Injection {
    /// Formats as `crash n3 (power lost, back after 1.9s)`.
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.working().fmt(formatter)
    }
}

/// One entry under `faults`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FaultPlan {
    /// When it begins.
    pub times: Times,
    /// Duration. With `None`, the fault lasts until the workload ends, unless the action sets its own duration.
    pub lasts: Option<TimeRange>,
    /// What it does.
    pub action: Action,
}

impl From<&FaultPlan> for FaultEntry {
    fn from(FaultPlan { times, lasts, action }: &FaultPlan) -> Self {
        Self { times: times.working(), lasts: *lasts, action: action.working() }
    }
}

impl FaultEntry {
    /// The released form, if there is one.
    pub fn released(&self) -> Option<FaultPlan> {
        Some(FaultPlan { times: self.times.released()?, lasts: self.lasts, action: self.action.released()? })
    }
}

/// Serializes an entry under `faults` as one line of YAML.
pub fn fault_text(fault: &FaultPlan) -> String {
    FaultEntry::from(fault).to_yaml()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::all;

    #[test]
    fn every_example_round_trips_through_yaml_and_the_released_types() {
        let mut released_count = 0;
        for declared in all() {
            let entry = FaultEntry::from_yaml(&format!("{{ at: 2s, {}: {} }}", declared.key, declared.example));
            let entry = entry.unwrap_or_else(|| panic!("the example of `{}` is invalid", declared.key));
            assert_eq!(FaultEntry::from_yaml(&entry.to_yaml()).as_ref(), Some(&entry));
            if let Some(released) = entry.released() {
                assert_eq!(FaultEntry::from(&released), entry);
                released_count += 1;
            }
        }
        assert_eq!(released_count, 42);
    }
}
